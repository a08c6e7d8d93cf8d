// node_modules/preact/dist/preact.mjs
var n;
var t;
var r;
var i;
var f;
var u;
var o;
var e;
var l;
var c;
var a;
var s;
var h = /* @__PURE__ */ Symbol.for("pv");
var p = {};
var y = [];
var v = /^m(i|n|o|s|text|space)$/;
var w = Array.isArray;
var d = y.slice;
var _ = Object.assign;
function g(n3) {
  n3 && n3.parentNode && n3.remove();
}
function k(n3, t5, r4) {
  var i4, f5, u4, o5 = {}, e4 = arguments.length;
  for (u4 in t5) "key" == u4 ? i4 = t5[u4] : "ref" == u4 && "function" != typeof n3 ? f5 = t5[u4] : o5[u4] = t5[u4];
  return e4 > 2 && (o5.children = e4 > 3 ? d.call(arguments, 2) : r4), m(n3, o5, i4, f5, null);
}
function m(r4, i4, f5, u4, o5) {
  var e4 = { type: r4, props: i4, key: f5, ref: u4, __k: null, __: null, __b: 0, __e: null, __c: null, constructor: h, __v: o5 || ++t, __i: -1, __u: 0 };
  return !o5 && n.vnode && n.vnode(e4), e4;
}
function $(n3) {
  return n3.children;
}
function x(n3, t5) {
  this.props = n3, this.context = t5, this.__g = 0;
}
function S(n3, t5) {
  if (null != t5) {
    for (var r4; t5 < n3.__k.length; t5++) if ((r4 = n3.__k[t5]) && r4.__e) return r4.__e;
    if ("function" != typeof n3.type || n3.props.__P) return null;
  }
  return n3.__ && S(n3.__, n3.__i + 1);
}
function C(t5) {
  (8 & t5.__g || (t5.__g |= 8, i.push(t5), u++)) && f == n.debounceRendering || ((f = n.debounceRendering) || queueMicrotask)(j);
}
function j() {
  try {
    for (var t5, r4, e4, l4, c4, a5, s4, p4 = 1; i.length; ) if (n.__k && n.__k(), i.length > p4 && i.sort(o), t5 = i.shift(), p4 = i.length, t5 && 8 & t5.__g && (c4 = t5.__P) && (l4 = (r4 = t5.__v).__e, a5 = [], s4 = [], (e4 = _({ constructor: h }, r4)).__v = r4.__v + 1, n.vnode && n.vnode(e4), N(c4, e4, r4, t5.__n, c4.namespaceURI, 32 & r4.__u ? [l4] : null, a5, l4 || S(r4), 32 & r4.__u, s4), e4.__v = r4.__v, e4.__.__k[e4.__i] = e4, B(a5, e4, s4), r4.__ = r4.__e = null, e4.__e != l4)) for (; (e4 = e4.__) && e4.__c && !e4.props.__P; ) e4.__e = null, e4.__k.some(function(n3) {
      return n3 && (e4.__e = n3.__e);
    });
  } finally {
    (u = i.length) && (f || queueMicrotask)(j);
  }
}
function L(n3, t5, r4, i4, f5, u4, o5, e4, l4, c4, a5) {
  var s4, h4, v4, d4, _5, g4, k4, b3 = i4.__k || y;
  for (w(t5) || (t5 = [t5]), l4 = H(r4, t5, b3, l4, g4 = t5.length), s4 = 0; s4 < g4; s4++) null != (v4 = r4.__k[s4]) && (h4 = ~v4.__i && b3[v4.__i] || p, v4.__i = s4, k4 = N(n3, v4, h4, f5, u4, o5, e4, l4, c4, a5), d4 = v4.__e, (h4.ref != v4.ref || 8 & h4.__u) && (h4.ref && E(h4.ref, null, v4, h4), v4.ref && a5.push(v4.ref, v4.__c || d4, v4)), _5 = _5 || d4, !(4 & v4.__u) || v4.__v && l4 && l4 == h4.__e && "function" == typeof v4.type ? "function" == typeof v4.type && void 0 !== k4 ? l4 = k4 : d4 && (l4 = d4.nextSibling) : l4 = I(v4, l4, n3, !h4.__v), h4.__ && (h4.__ = h4.__e = null), v4.__u &= -21);
  return r4.__e = _5, l4;
}
function H(n3, t5, r4, i4, f5) {
  var u4, o5, e4, l4, c4, a5, s4, p4, y5, v4 = r4.length, d4 = v4, _5 = 0, g4 = 0, k4 = n3.__k = Array(f5);
  for (u4 = 0; u4 < f5; u4++) null != (o5 = t5[u4]) && "boolean" != typeof o5 && "function" != typeof o5 ? ("object" != typeof o5 || o5.constructor === String ? o5 = k4[u4] = m(null, o5) : w(o5) ? o5 = k4[u4] = m($, { children: o5 }) : o5.constructor === h && o5.__b ? o5 = k4[u4] = m(o5.type, o5.props, o5.key, o5.ref, o5.__v) : k4[u4] = o5, l4 = u4 + _5, o5.__ = n3, o5.__b = n3.__b + 1, e4 = null, ~(c4 = o5.__i = A(o5, r4, l4, d4)) && (d4--, (e4 = r4[c4]) && (e4.__u |= 2)), e4 && e4.__v ? (o5.__u |= 16, c4 == l4 - 1 ? _5-- : c4 == l4 + 1 ? _5++ : c4 != l4 && (c4 > l4 ? _5-- : _5++, g4 = 1)) : (~c4 || (f5 > v4 ? _5-- : f5 < v4 && _5++), "function" != typeof o5.type && (o5.__u |= 4))) : k4[u4] = null;
  if (g4) {
    for (a5 = [], s4 = [], u4 = 0; u4 < f5; u4++) if ((o5 = k4[u4]) && 16 & o5.__u) {
      for (_5 = 0, p4 = a5.length; _5 < p4; ) a5[y5 = _5 + p4 >> 1] < o5.__i ? _5 = y5 + 1 : p4 = y5;
      a5[_5] = o5.__i, s4[u4] = _5 + 1;
    }
    for (_5 = a5.length; u4--; ) s4[u4] && (s4[u4] == _5 ? _5-- : k4[u4].__u |= 4);
  }
  if (d4) for (u4 = 0; u4 < v4; u4++) !(e4 = r4[u4]) || 2 & e4.__u || (e4.__e == i4 && (i4 = S(e4)), F(e4, e4));
  return i4;
}
function I(n3, t5, r4, i4) {
  var f5, u4, o5, e4, l4;
  if ("function" == typeof n3.type) {
    if (n3.props.__P) return t5;
    if (f5 = n3.__k) for (u4 = 0; u4 < f5.length; u4++) (o5 = f5[u4]) && (o5.__ = n3, t5 = I(o5, t5, r4, false));
    return t5;
  }
  for (t5 && !t5.parentNode && (t5 = S(n3)) && !t5.parentNode && (t5 = null), e4 = n3.__e, l4 = t5; l4 && 8 == l4.nodeType; ) l4 = l4.nextSibling;
  for (e4 != l4 && (!i4 && r4.moveBefore && e4.parentNode ? r4.moveBefore(e4, t5) : r4.insertBefore(e4, t5 || null)), t5 = e4; (t5 = t5 && t5.nextSibling) && 8 == t5.nodeType && !t5.data.startsWith("$s"); ) ;
  return t5;
}
function A(n3, t5, r4, i4) {
  var f5, u4 = n3.key, o5 = n3.type, e4 = t5[r4], l4 = e4 && !(2 & e4.__u);
  if (null === e4 && null == u4 || l4 && u4 == e4.key && o5 == e4.type) return r4;
  if (i4 > (l4 ? 1 : 0)) {
    for (f5 = r4 - 1; f5 >= 0; f5--) if ((e4 = t5[f5]) && !(2 & e4.__u) && u4 == e4.key && o5 == e4.type) return f5;
    for (f5 = r4 + 1; f5 < t5.length; f5++) if ((e4 = t5[f5]) && !(2 & e4.__u) && u4 == e4.key && o5 == e4.type) return f5;
  }
  return -1;
}
function O(n3, t5, r4) {
  null == r4 && (r4 = ""), "-" == t5[0] ? n3.setProperty(t5, r4) : n3[t5] = r4;
}
function P(n3, t5, r4, i4, f5) {
  var u4, o5;
  if ("style" == t5) if ("string" == typeof r4) n3.style.cssText = r4;
  else {
    if ("string" == typeof i4 && (n3.style.cssText = i4 = ""), i4) for (t5 in i4) r4 && t5 in r4 || O(n3.style, t5);
    if (r4) for (t5 in r4) i4 && r4[t5] === i4[t5] || O(n3.style, t5, r4[t5]);
  }
  else if ("o" == t5[0] && "n" == t5[1]) "function" != typeof r4 && (r4 = null), (n3.__e || (n3.__e = {}))[t5] = r4, r4 && "function" == typeof i4 || (o5 = a[t5] || (a[t5] = T(t5)), (n3.__a || (n3.__a = {}))[t5] = c, u4 = t5 != (t5 = t5.replace(l, "$1")), (t5 = t5.slice(2))[0] < "a" && (t5 = t5.toLowerCase()), r4 ? n3.addEventListener(t5, o5, u4) : n3.removeEventListener(t5, o5, u4));
  else {
    if ("http://www.w3.org/2000/svg" == f5) t5 = t5.replace(/xlink(H|:h)/, "h").replace(/sName$/, "s");
    else if ("width" != t5 && "height" != t5 && "href" != t5 && "list" != t5 && "form" != t5 && "tabIndex" != t5 && "download" != t5 && "rowSpan" != t5 && "colSpan" != t5 && "role" != t5 && "popover" != t5 && t5 in n3) try {
      return void (n3[t5] = null == r4 ? "" : r4);
    } catch (n4) {
    }
    if ("function" == typeof r4) return;
    null == r4 || false === r4 && "-" != t5[4] ? n3.removeAttribute(t5) : n3.setAttribute(t5, "popover" == t5 && 1 == r4 ? "" : r4);
  }
}
function T(t5) {
  return function(r4) {
    var i4 = this.__e;
    if (i4) {
      if (i4 = i4[t5], null == r4[e]) r4[e] = c++;
      else if (r4[e] < this.__a[t5]) return;
      return i4(n.event ? n.event(r4) : r4);
    }
  };
}
function N(t5, r4, i4, f5, u4, o5, e4, l4, c4, a5) {
  var s4, p4, v4, w4, d4, k4, b3, m5, M, C4, j4, H2, I2, q2, A4, O4, P4, T3, N2 = r4.type;
  if (r4.constructor !== h) return null;
  128 & i4.__u && (c4 = 32 & i4.__u, s4 = i4.__c.__z) && (r4.__u |= c4, p4 = o5 = [], 8 == s4.nodeType ? l4 = V(s4, o5) : o5.push(s4), l4 = o5[0] || l4), (s4 = n.__b) && s4(r4);
  n: if ("function" == typeof N2) {
    v4 = e4.length;
    try {
      if (m5 = r4.props, M = (s4 = N2.prototype) && s4.render, C4 = (s4 = N2.contextType) && f5[s4.__c], j4 = s4 ? C4 ? C4.props.value : s4.__ : f5, (w4 = i4.__c) ? (r4.__c = w4, 2 & w4.__g && (w4.__g |= 1)) : (M ? r4.__c = w4 = new N2(m5, j4) : (r4.__c = w4 = new x(m5, j4), w4.constructor = N2, w4.render = G), C4 && C4.sub(w4), w4.state || (w4.state = {}), w4.__n = f5, w4.__g |= 8, w4.__h = [], w4.__k = []), M && (w4.__s || (w4.__s = w4.state), N2.getDerivedStateFromProps && (w4.__s == w4.state && (w4.__s = _({}, w4.__s)), _(w4.__s, N2.getDerivedStateFromProps(m5, w4.__s)))), d4 = w4.props, k4 = w4.state, w4.__v = r4, i4.__c) {
        if (m5 !== d4 && M && !N2.getDerivedStateFromProps && w4.componentWillReceiveProps && w4.componentWillReceiveProps(m5, j4), r4.__v == i4.__v && !(8 & w4.__g) || !(4 & w4.__g) && w4.shouldComponentUpdate && false === w4.shouldComponentUpdate(m5, w4.__s, j4)) {
          r4.__v != i4.__v && (w4.props = m5, w4.state = w4.__s, w4.__g &= -9), r4.__e = i4.__e, r4.__k = i4.__k, r4.__k.some(function(n3) {
            n3 && (n3.__ = r4);
          }), y.push.apply(w4.__h, w4.__k), w4.__k = [], w4.__h.length && e4.push(w4), l4 = S(i4);
          break n;
        }
        w4.componentWillUpdate && w4.componentWillUpdate(m5, w4.__s, j4), M && w4.componentDidUpdate && w4.__h.push(function() {
          w4.componentDidUpdate(d4, k4, b3);
        });
      } else M && !N2.getDerivedStateFromProps && w4.componentWillMount && w4.componentWillMount(), M && w4.componentDidMount && w4.__h.push(w4.componentDidMount);
      w4.context = j4, w4.props = m5, w4.__P = t5, w4.__g &= -5, H2 = n.__r, I2 = M ? 1 : 25;
      do {
        w4.__g &= -9, H2 && H2(r4), s4 = w4.render(w4.props, w4.state = w4.__s, w4.context);
      } while (8 & w4.__g && --I2);
      M && (y.push.apply(w4.__h, w4.__k), w4.__k = []), w4.state = w4.__s, w4.getChildContext && (f5 = _({}, f5, w4.getChildContext())), M && i4.__c && w4.getSnapshotBeforeUpdate && (b3 = w4.getSnapshotBeforeUpdate(d4, k4)), q2 = s4 && s4.type === $ && null == s4.key ? s4.props.children : s4, m5.__P && (s4 = l4, u4 = (t5 = m5.__P).namespaceURI, c4 = o5 = null, i4.props && i4.props.__P != t5 && (i4.__k.some(function(n3) {
        n3 && F(n3, n3);
      }), i4.__k = null), l4 = i4.__k && S(i4, 0)), l4 = L(t5, q2, r4, i4, f5, u4, o5, e4, l4, c4, a5), m5.__P && (r4.__e = null, l4 = s4), r4.__u &= -161, p4 && p4.some(g), w4.__h.length && e4.push(w4), 1 & w4.__g && (w4.__g &= -4);
    } catch (t6) {
      if (e4.length = v4, r4.__v = null, c4 || o5) if (t6 && t6.then) {
        if (r4.__u |= 128 | c4, o5) {
          for (~(P4 = o5.indexOf(l4 || void 0)) || (P4 = o5.length); (T3 = o5[P4 - 1]) && 8 == T3.nodeType; ) P4--;
          for (; P4 < o5.length; P4++) if (T3 = o5[P4]) if (o5[P4] = null, A4) {
            if (T3 == O4) break;
          } else {
            if (8 != T3.nodeType) break;
            T3.data.startsWith("$s") && (O4 = V(A4 = T3));
          }
        }
        if (!A4) {
          for (; l4 && 8 == l4.nodeType && l4.nextSibling; ) l4 = l4.nextSibling;
          A4 = l4;
        }
        (s4 = V(A4 = r4.__c.__z || (r4.__c.__z = A4))) ? (r4.__e = A4, l4 = s4) : r4.__e = l4, l4 = l4 && l4.nextSibling;
      } else o5 && o5.some(g);
      else r4.__e = i4.__e;
      r4.__k || (r4.__k = i4.__k || []), r4.__k.some(function(n3) {
        n3 && (n3.__ = r4);
      }), t6 && t6.then || z(r4), (s4 = i4.__c) && s4.__v != r4 && ((r4.__c = s4).__v = r4), n.__e(t6, r4, i4);
    }
  } else l4 = r4.__e = D(i4.__e, r4, i4, f5, u4, o5, e4, c4, a5, t5);
  return (s4 = n.diffed) && s4(r4), l4;
}
function V(n3, t5) {
  if (n3 && 8 == n3.nodeType && n3.data.startsWith("$s")) for (var r4 = 1; n3 = n3.nextSibling; ) {
    if (8 == n3.nodeType) {
      if (n3.data.startsWith("$s")) r4++;
      else if (n3.data.startsWith("/$s") && !--r4) return n3;
    }
    t5 && t5.push(n3);
  }
}
function z(n3) {
  n3 && (n3.__c && (n3.__c.__g |= 4), n3.__k && n3.__k.some(z));
}
function B(t5, r4, i4) {
  for (var f5 = 0; f5 < i4.length; ) E(i4[f5++], i4[f5++], i4[f5++]);
  n.__c && n.__c(r4, t5), t5.some(function(r5) {
    try {
      t5 = r5.__h, r5.__h = [], t5.some(function(n3) {
        n3.call(r5);
      });
    } catch (t6) {
      n.__e(t6, r5.__v);
    }
  });
}
function D(t5, r4, i4, f5, u4, o5, e4, l4, c4, a5) {
  var s4, h4, y5, w4, _5, k4, b3, m5, M = i4.props || p, $2 = r4.props, x4 = r4.type;
  if ("svg" == x4 ? u4 = "http://www.w3.org/2000/svg" : "math" == x4 ? u4 = "http://www.w3.org/1998/Math/MathML" : u4 || (u4 = "http://www.w3.org/1999/xhtml"), o5) {
    for (s4 = 0; s4 < o5.length; s4++) if ((_5 = o5[s4]) && (x4 ? _5.localName == x4 : 3 == _5.nodeType)) {
      t5 = _5, o5[s4] = null;
      break;
    }
  }
  if (!t5) {
    if (m5 = a5.ownerDocument || document, !x4) return m5.createTextNode($2);
    t5 = m5.createElementNS(u4, x4, $2.is ? $2 : a5), l4 && (n.__m && n.__m(r4, o5), l4 = false), o5 = null;
  }
  if (x4) {
    if (a5 = "template" == x4 && t5.content || t5, o5 = "textarea" == x4 && null != $2.defaultValue ? null : o5 && d.call(a5.childNodes), !l4 && o5) for (M = {}, s4 = 0; s4 < t5.attributes.length; s4++) M[(_5 = t5.attributes[s4]).name] = _5.value;
    for (s4 in M) _5 = M[s4], "dangerouslySetInnerHTML" == s4 ? y5 = _5 : "children" == s4 || s4 in $2 || "value" == s4 && "defaultValue" in $2 || "checked" == s4 && "defaultChecked" in $2 || P(t5, s4, null, _5, u4);
    for (s4 in $2) _5 = $2[s4], "children" == s4 ? w4 = _5 : "dangerouslySetInnerHTML" == s4 ? h4 = _5 : "value" == s4 ? k4 = _5 : "checked" == s4 ? b3 = _5 : l4 && "function" != typeof _5 || M[s4] === _5 || P(t5, s4, _5, M[s4], u4);
    h4 ? (l4 || y5 && (h4.__html == y5.__html || h4.__html == t5.innerHTML) || (t5.innerHTML = h4.__html), r4.__k = []) : (y5 && (t5.textContent = ""), ("foreignObject" == x4 || "http://www.w3.org/1998/Math/MathML" == u4 && v.test(x4)) && (u4 = "http://www.w3.org/1999/xhtml"), L(a5, w4, r4, i4, f5, u4, o5, e4, o5 ? o5[0] : i4.__k && S(i4, 0), l4, c4), o5 && o5.some(g)), l4 && "textarea" != x4 || (s4 = "value", "progress" == x4 && null == k4 ? t5.removeAttribute(s4) : null == k4 || k4 === t5[s4] && ("progress" != x4 || k4) || P(t5, s4, k4, M[s4], u4), s4 = "checked", null != b3 && b3 != t5[s4] && P(t5, s4, b3, M[s4], u4));
  } else M === $2 || l4 && t5.data == $2 || (t5.data = $2);
  return t5;
}
function E(t5, r4, i4, f5) {
  try {
    "function" == typeof t5 ? r4 ? r4.__x = t5(r4) || 1 : f5 && (f5 = f5.__c || f5.__e) && (r4 = f5.__x) && (f5.__x = null, "function" == typeof r4 ? r4() : t5(null)) : t5.current = r4;
  } catch (t6) {
    n.__e(t6, i4);
  }
}
function F(t5, r4, i4) {
  var f5, u4, o5, e4;
  if (n.unmount && n.unmount(t5), !(f5 = t5.ref) || f5.current && f5.current != t5.__e || E(f5, null, r4, t5), f5 = t5.__c) {
    if (f5.componentWillUnmount) try {
      f5.componentWillUnmount();
    } catch (t6) {
      n.__e(t6, r4);
    }
    f5.__P = f5.__n = null;
  }
  if (f5 = t5.__k) for (e4 = 0; e4 < f5.length; e4++) f5[e4] && F(f5[e4], r4, "function" != typeof t5.type || i4 && !t5.props.__P);
  i4 || ((f5 = t5.__c) && (f5 = f5.__z) && (u4 = V(f5, o5 = [])) && (f5 == t5.__e && o5.some(g), g(u4), g(f5)), g(t5.__e)), t5.__e = t5.__c = t5.__ = null;
}
function G(n3, t5, r4) {
  return this.constructor(n3, r4);
}
function J(t5, r4) {
  var i4, f5, u4, o5;
  n.__ && n.__(t5, r4), 9 == r4.nodeType && (r4 = r4.documentElement), f5 = (i4 = t5 && 32 & t5.__u) ? null : r4.__k, r4.__k = m($, { children: [t5] }), u4 = [], o5 = [], N(r4, r4.__k, f5 || p, p, r4.namespaceURI, f5 ? null : r4.firstChild ? d.call(r4.childNodes) : null, u4, f5 ? f5.__e : r4.firstChild, i4, o5), B(u4, r4.__k, o5), r4.__k.props.children = null;
}
n = { __e: function(n3, t5, r4, i4) {
  for (var f5, o5, e4; t5 = t5.__; ) if ((f5 = t5.__c) && (t5 = f5.__v) && !(1 & f5.__g)) {
    f5.__g |= 4;
    try {
      if ((e4 = (o5 = f5.constructor) && o5.getDerivedStateFromError) && f5.setState(o5.getDerivedStateFromError(n3)), f5.componentDidCatch && (f5.componentDidCatch(n3, i4 || {}), e4 = 1), e4 && 8 & f5.__g) return void (f5.__g |= 2);
    } catch (t6) {
      n3 = t6;
    }
  }
  throw u = 0, n3;
} }, t = 0, r = function(n3) {
  return null != n3 && n3.constructor === h;
}, x.prototype.setState = function(n3, t5) {
  var r4 = this.__s;
  r4 && r4 != this.state || (r4 = this.__s = _({}, this.state)), "function" == typeof n3 && (n3 = n3(_({}, r4), this.props)), n3 && (_(r4, n3), this.__v && (t5 && this.__k.push(t5), C(this)));
}, x.prototype.forceUpdate = function(n3) {
  this.__v && (this.__g |= 4, n3 && this.__h.push(n3), C(this));
}, x.prototype.render = $, i = [], u = 0, o = function(n3, t5) {
  return n3.__v.__b - t5.__v.__b;
}, e = /* @__PURE__ */ Symbol(), l = /(PointerCapture)$|Capture$/i, c = 0, a = {}, s = 0;

// node_modules/preact/hooks/dist/hooks.mjs
var t2;
var r2;
var u2;
var o2 = Object.is;
var i2 = 0;
var f2 = [];
var c2 = [];
var e2 = n;
var a2 = e2.__r;
var v2 = e2.diffed;
var l2 = e2.__c;
var h2 = e2.unmount;
function m2(n3) {
  var u4 = t2++;
  e2.__h && e2.__h(r2, u4, i2 || n3), i2 = 0;
  var o5 = r2.__H || (r2.__H = { __: [], __h: [] });
  return o5.__[u4] || (o5.__[u4] = {});
}
function s2(n3) {
  return i2 = 1, p2(D2, n3);
}
function p2(n3, t5, u4) {
  var i4, f5 = m2(2);
  return f5.t = n3, f5.__c || (f5.__ = [u4 ? u4(t5) : D2(void 0, t5), function(n4) {
    var t6 = (f5.__N || f5.__)[0], r4 = f5.t(t6, n4);
    o2(t6, r4) || (f5.__N = [r4, f5.__[1]], f5.__c.setState({}));
  }], f5.__c = r2, r2.__f || (r2.__f = true, r2.shouldComponentUpdate = (i4 = r2.shouldComponentUpdate, function(n4, t6, r4) {
    var u5 = this.__H;
    if (!u5) return true;
    var f6 = false, c4 = this.props != n4;
    if (u5.__.some(function(n5) {
      n5.__N && (f6 = true, o2(n5.__[0], n5.__N[0]) || (c4 = true));
    }), i4) {
      var e4 = i4.call(this, n4, t6, r4);
      return f6 ? e4 || c4 : e4;
    }
    return !f6 || c4;
  }))), f5.__;
}
function y2(n3, t5) {
  var u4 = m2(3);
  !e2.__s && C2(u4.__H, t5) && (u4.__P = true, u4.__ = n3, u4.u = t5, r2.__H.__h.push(u4));
}
function _2(n3) {
  return i2 = 5, A2(function() {
    return { current: n3 };
  }, []);
}
function A2(n3, t5) {
  var r4 = m2(7);
  return C2(r4.__H, t5) && (r4.__ = n3(), r4.__H = t5), r4.__;
}
function x2(n3) {
  for (var t5, r4 = [], u4 = function() {
    try {
      z2(t5);
    } catch (u5) {
      n3 ? e2.__e(u5, { __: (t5 = t5.__P) && t5.__v }) : (t5.__c = function() {
        throw u5;
      }, r4.push(t5));
    }
  }; t5 = c2.shift(); ) u4();
  c2 = r4;
}
function O2() {
  var n3;
  do {
    for (x2(1); n3 = f2.shift(); ) {
      var t5 = n3.__H;
      if (n3.__P && t5) try {
        t5.__h.some(z2), t5.__h.some(B2), t5.__h = [];
      } catch (r4) {
        t5.__h = [], e2.__e(r4, n3.__v);
      }
    }
  } while (c2.length);
}
e2.__k = x2, e2.__r = function(n3) {
  a2 && a2(n3);
  var u4 = n3.__c, o5 = u4.__H;
  o5 && (r2 == u4 ? u4.__h = [] : (o5.__h.some(z2), o5.__h.some(B2)), o5.__h = [], o5.__.some(function(n4) {
    n4.__N && (n4.__ = n4.__N), n4.u = n4.__N = void 0;
  })), r2 = u4, t2 = 0;
}, e2.diffed = function(n3) {
  v2 && v2(n3);
  var t5 = n3.__c;
  t5 && t5.__H && (t5.__H.__h.length && k2(f2.push(t5)), t5.__H.__.some(function(n4) {
    n4.u && (n4.__H = n4.u);
  })), r2 = null;
}, e2.__c = function(n3, t5) {
  t5.some(function(n4) {
    try {
      n4.__h.some(z2), n4.__h = n4.__h.filter(function(n5) {
        return !n5.__ || B2(n5);
      });
    } catch (t6) {
      n4.__h = [function() {
        throw t6;
      }];
    }
  }), l2 && l2(n3, t5);
}, e2.unmount = function(n3) {
  h2 && h2(n3);
  var t5, r4, u4 = n3.__c;
  u4 && u4.__H && (u4.__H.__.some(function(u5) {
    try {
      if (u5.__P && u5.__c) {
        if (void 0 === r4) {
          for (r4 = n3.__; r4 && (!r4.__c || !r4.__c.__P); ) r4 = r4.__;
          r4 = r4 && r4.__c;
        }
        u5.__P = r4, k2(c2.push(u5));
      } else z2(u5);
    } catch (n4) {
      t5 = n4;
    }
  }), u4.__H = void 0, t5 && e2.__e(t5, u4.__v));
};
var P2 = "function" == typeof requestAnimationFrame;
function g2(n3) {
  var t5 = function() {
    clearTimeout(r4), P2 && cancelAnimationFrame(u4), setTimeout(n3);
  }, r4 = setTimeout(t5, 35), u4 = P2 && requestAnimationFrame(t5);
}
function k2(n3) {
  1 != n3 && u2 == e2.requestAnimationFrame || ((u2 = e2.requestAnimationFrame) || g2)(O2);
}
function z2(n3) {
  var t5 = n3.__c;
  "function" == typeof t5 && (n3.__c = void 0, t5());
}
function B2(n3) {
  n3.__c = n3.__();
}
function C2(n3, t5) {
  return !n3 || n3.length != t5.length || t5.some(function(t6, r4) {
    return !o2(t6, n3[r4]);
  });
}
function D2(n3, t5) {
  return "function" == typeof t5 ? t5(n3) : t5;
}

// node_modules/@preact/signals-core/dist/signals-core.module.js
var i3 = /* @__PURE__ */ Symbol.for("preact-signals");
function t3() {
  if (!(e3 > 1)) {
    var i4, t5 = false;
    !(function() {
      var i5 = c3;
      c3 = void 0;
      while (void 0 !== i5) {
        var t6 = i5.S;
        if (t6.v === i5.v) {
          for (var n4 = t6.t; void 0 !== n4; n4 = n4.x) if (n4.i === i5.i) n4.i = t6.i;
        }
        i5 = i5.o;
      }
    })();
    while (void 0 !== v3) {
      var n3 = v3;
      v3 = void 0;
      h3++;
      while (void 0 !== n3) {
        var r4 = n3.u;
        n3.u = void 0;
        n3.f &= -3;
        if (!(8 & n3.f) && w2(n3)) try {
          n3.c();
        } catch (n4) {
          if (!t5) {
            i4 = n4;
            t5 = true;
          }
        }
        n3 = r4;
      }
    }
    h3 = 0;
    e3--;
    if (t5) throw i4;
  } else e3--;
}
function n2(i4) {
  if (e3 > 0) return i4();
  u3 = ++s3;
  e3++;
  try {
    return i4();
  } finally {
    t3();
  }
}
var r3;
var o3 = void 0;
function f3(i4) {
  var t5 = o3, n3 = r3;
  o3 = void 0;
  r3 = void 0;
  try {
    return i4();
  } finally {
    o3 = t5;
    r3 = n3;
  }
}
var v3 = void 0;
var e3 = 0;
var h3 = 0;
var s3 = 0;
var u3 = 0;
var c3 = void 0;
var a3 = 0;
function d2(i4) {
  if (void 0 !== o3) {
    var t5 = i4.n;
    if (void 0 === t5 || t5.t !== o3) {
      t5 = { i: 0, S: i4, p: o3.s, n: void 0, t: o3, e: void 0, x: void 0, r: t5 };
      if (void 0 !== o3.s) o3.s.n = t5;
      o3.s = t5;
      i4.n = t5;
      if (32 & o3.f) i4.S(t5);
      return t5;
    } else if (-1 === t5.i) {
      t5.i = 0;
      if (void 0 !== t5.n) {
        t5.n.p = t5.p;
        if (void 0 !== t5.p) t5.p.n = t5.n;
        t5.p = o3.s;
        t5.n = void 0;
        o3.s.n = t5;
        o3.s = t5;
      }
      return t5;
    }
  }
}
function l3(i4, t5) {
  this.v = i4;
  this.i = 0;
  this.n = void 0;
  this.t = void 0;
  this.l = 0;
  this.W = null == t5 ? void 0 : t5.watched;
  this.Z = null == t5 ? void 0 : t5.unwatched;
  this.name = null == t5 ? void 0 : t5.name;
}
l3.prototype.brand = i3;
l3.prototype.h = function() {
  return true;
};
l3.prototype.S = function(i4) {
  var t5 = this, n3 = this.t;
  if (n3 !== i4 && void 0 === i4.e) {
    i4.x = n3;
    this.t = i4;
    if (void 0 !== n3) n3.e = i4;
    else f3(function() {
      var i5;
      null == (i5 = t5.W) || i5.call(t5);
    });
  }
};
l3.prototype.U = function(i4) {
  var t5 = this;
  if (void 0 !== this.t) {
    var n3 = i4.e, r4 = i4.x;
    if (void 0 !== n3) {
      n3.x = r4;
      i4.e = void 0;
    }
    if (void 0 !== r4) {
      r4.e = n3;
      i4.x = void 0;
    }
    if (i4 === this.t) {
      this.t = r4;
      if (void 0 === r4) f3(function() {
        var i5;
        null == (i5 = t5.Z) || i5.call(t5);
      });
    }
  }
};
l3.prototype.subscribe = function(i4) {
  var t5 = this;
  return x3(function() {
    var n3 = t5.value;
    f3(function() {
      return i4(n3);
    });
  }, { name: "sub" });
};
l3.prototype.valueOf = function() {
  return this.value;
};
l3.prototype.toString = function() {
  return this.value + "";
};
l3.prototype.toJSON = function() {
  return this.value;
};
l3.prototype.peek = function() {
  var i4 = this;
  return f3(function() {
    return i4.value;
  });
};
Object.defineProperty(l3.prototype, "value", { get: function() {
  var i4 = d2(this);
  if (void 0 !== i4) i4.i = this.i;
  return this.v;
}, set: function(i4) {
  if (i4 !== this.v) {
    if (h3 > 100) throw new Error("Cycle detected");
    !(function(i5) {
      if (0 !== e3 && 0 === h3) {
        if (i5.l !== u3) {
          i5.l = u3;
          c3 = { S: i5, v: i5.v, i: i5.i, o: c3 };
        }
      }
    })(this);
    this.v = i4;
    this.i++;
    a3++;
    e3++;
    try {
      for (var n3 = this.t; void 0 !== n3; n3 = n3.x) n3.t.N();
    } finally {
      t3();
    }
  }
} });
function y3(i4, t5) {
  return new l3(i4, t5);
}
function w2(i4) {
  for (var t5 = i4.s; void 0 !== t5; t5 = t5.n) if (t5.S.i !== t5.i || !t5.S.h() || t5.S.i !== t5.i) return true;
  return false;
}
function b(i4) {
  for (var t5 = i4.s; void 0 !== t5; t5 = t5.n) {
    var n3 = t5.S.n;
    if (void 0 !== n3) t5.r = n3;
    t5.S.n = t5;
    t5.i = -1;
    if (void 0 === t5.n) {
      i4.s = t5;
      break;
    }
  }
}
function _3(i4) {
  var t5 = i4.s, n3 = void 0;
  while (void 0 !== t5) {
    var r4 = t5.p;
    if (-1 === t5.i) {
      t5.S.U(t5);
      if (void 0 !== r4) r4.n = t5.n;
      if (void 0 !== t5.n) t5.n.p = r4;
    } else n3 = t5;
    t5.S.n = t5.r;
    if (void 0 !== t5.r) t5.r = void 0;
    t5 = r4;
  }
  i4.s = n3;
}
function j2(i4, t5) {
  l3.call(this, void 0, t5);
  this.x = i4;
  this.s = void 0;
  this.g = a3 - 1;
  this.f = 4;
}
j2.prototype = new l3();
j2.prototype.h = function() {
  this.f &= -3;
  if (1 & this.f) return false;
  if (32 == (36 & this.f)) return true;
  this.f &= -5;
  if (this.g === a3) return true;
  this.g = a3;
  this.f |= 1;
  if (this.i > 0 && !w2(this)) {
    this.f &= -2;
    return true;
  }
  var i4 = o3;
  try {
    b(this);
    o3 = this;
    var t5 = this.x();
    if (16 & this.f || this.v !== t5 || 0 === this.i) {
      this.v = t5;
      this.f &= -17;
      this.i++;
    }
  } catch (i5) {
    this.v = i5;
    this.f |= 16;
    this.i++;
  }
  o3 = i4;
  _3(this);
  this.f &= -2;
  return true;
};
j2.prototype.S = function(i4) {
  if (void 0 === this.t) {
    this.f |= 36;
    for (var t5 = this.s; void 0 !== t5; t5 = t5.n) t5.S.S(t5);
  }
  l3.prototype.S.call(this, i4);
};
j2.prototype.U = function(i4) {
  if (void 0 !== this.t) {
    l3.prototype.U.call(this, i4);
    if (void 0 === this.t) {
      this.f &= -33;
      for (var t5 = this.s; void 0 !== t5; t5 = t5.n) t5.S.U(t5);
    }
  }
};
j2.prototype.N = function() {
  if (!(2 & this.f)) {
    this.f |= 6;
    for (var i4 = this.t; void 0 !== i4; i4 = i4.x) i4.t.N();
  }
};
Object.defineProperty(j2.prototype, "value", { get: function() {
  if (1 & this.f) throw new Error("Cycle detected");
  var i4 = d2(this);
  this.h();
  if (void 0 !== i4) i4.i = this.i;
  if (16 & this.f) throw this.v;
  return this.v;
} });
function p3(i4, t5) {
  return new j2(i4, t5);
}
function O3(i4) {
  var n3 = i4.j;
  i4.j = void 0;
  if ("function" == typeof n3) {
    e3++;
    var r4 = o3;
    o3 = void 0;
    try {
      n3();
    } catch (t5) {
      i4.x = void 0;
      i4.f &= -2;
      i4.f |= 8;
      m3(i4);
      throw t5;
    } finally {
      o3 = r4;
      t3();
    }
  }
}
function m3(i4) {
  for (var t5 = i4.s; void 0 !== t5; t5 = t5.n) t5.S.U(t5);
  i4.s = void 0;
  O3(i4);
}
function g3(i4) {
  if (o3 !== this) throw new Error("Out-of-order effect");
  _3(this);
  o3 = i4;
  this.f &= -2;
  try {
    if (8 & this.f) m3(this);
  } finally {
    t3();
  }
}
function S2(i4, t5) {
  this.x = i4;
  this.j = void 0;
  this.s = void 0;
  this.u = void 0;
  this.f = 32;
  this.name = null == t5 ? void 0 : t5.name;
  if (r3) r3.push(this);
}
S2.prototype.c = function() {
  var i4 = this.S();
  try {
    if (8 & this.f) return;
    if (void 0 === this.x) return;
    var t5 = this.x();
    if ("function" == typeof t5) this.j = t5;
  } finally {
    i4();
  }
};
S2.prototype.S = function() {
  if (1 & this.f) throw new Error("Cycle detected");
  this.f |= 1;
  this.f &= -9;
  O3(this);
  b(this);
  e3++;
  var i4 = o3;
  o3 = this;
  return g3.bind(this, i4);
};
S2.prototype.N = function() {
  if (!(2 & this.f)) {
    this.f |= 2;
    this.u = v3;
    v3 = this;
  }
};
S2.prototype.d = function() {
  this.x = void 0;
  this.f |= 8;
  if (!(1 & this.f)) m3(this);
};
S2.prototype.dispose = function() {
  this.d();
};
function x3(i4, t5) {
  var n3 = new S2(i4, t5);
  try {
    n3.c();
  } catch (i5) {
    n3.d();
    throw i5;
  }
  var r4 = n3.d.bind(n3);
  r4[Symbol.dispose] = r4;
  return r4;
}

// node_modules/@preact/signals/dist/signals.module.js
var m4;
var y4;
var _4;
var b2 = "undefined" != typeof window && !!window.__PREACT_SIGNALS_DEVTOOLS__;
var w3 = [];
x3(function() {
  m4 = this.N;
})();
function k3(n3, i4) {
  n[n3] = i4.bind(null, n[n3] || function() {
  });
}
function A3(n3) {
  if (_4) {
    var i4 = _4;
    _4 = void 0;
    i4();
  }
  _4 = n3 && n3.S();
}
function q(n3) {
  var i4 = this, r4 = n3.data, t5 = useSignal(r4);
  t5.name = "ReactiveDom";
  t5.value = r4;
  var e4 = A2(function() {
    var n4 = i4, r5 = i4.__v;
    while (r5 = r5.__) if (r5.__c) {
      r5.__c.__$f |= 4;
      break;
    }
    var f5 = p3(function() {
      var n5 = t5.value.value;
      return 0 === n5 ? 0 : true === n5 ? "" : n5 || "";
    }), e5 = p3(function() {
      return !Array.isArray(f5.value) && !r(f5.value);
    }), u5 = x3(function() {
      this.N = C3;
      if (e5.value) {
        var i5 = f5.value;
        if (n4.__v && n4.__v.__e && 3 === n4.__v.__e.nodeType) n4.__v.__e.data = i5;
      }
    }), a6 = i4.__$u.d;
    i4.__$u.d = function() {
      u5();
      a6.call(this);
    };
    return [e5, f5];
  }, []), u4 = e4[0], a5 = e4[1];
  return u4.value ? a5.peek() : a5.value;
}
q.displayName = "ReactiveTextNode";
Object.defineProperties(l3.prototype, { constructor: { configurable: true, value: k($, null).constructor }, type: { configurable: true, value: q }, props: { configurable: true, get: function() {
  var n3 = this;
  return { data: { get value() {
    return n3.value;
  } } };
} }, __b: { configurable: true, value: 1 } });
k3("__b", function(n3, i4) {
  A3();
  y4 = void 0;
  if ("string" == typeof i4.type) {
    var r4, t5 = i4.props;
    for (var o5 in t5) if ("children" !== o5) {
      var f5 = t5[o5];
      if (f5 instanceof l3) {
        if (!r4) i4.__np = r4 = {};
        r4[o5] = f5;
        t5[o5] = f5.peek();
      }
    }
  }
  n3(i4);
});
k3("__r", function(n3, r4) {
  n3(r4);
  if (r4.type !== $) {
    A3();
    var t5, o5 = r4.__c;
    if (o5) {
      o5.__$f &= -2;
      if (void 0 === (t5 = o5.__$u)) o5.__$u = t5 = (function(n4, i4) {
        var r5;
        x3(function() {
          r5 = this;
        }, { name: i4 });
        r5.c = n4;
        return r5;
      })(/* @__PURE__ */ (function(n4) {
        return function() {
          var i4;
          if (b2) null == (i4 = this.y) || i4.call(this);
          n4.__$f |= 1;
          n4.setState({});
        };
      })(o5), "function" == typeof r4.type ? r4.type.displayName || r4.type.name : "");
    }
    y4 = o5;
    A3(t5);
  }
});
k3("__e", function(n3, i4, r4, t5) {
  A3();
  y4 = void 0;
  n3(i4, r4, t5);
});
k3("diffed", function(n3, i4) {
  A3();
  y4 = void 0;
  var r4;
  if ("string" == typeof i4.type && (r4 = i4.__e)) {
    var t5 = i4.__np, o5 = i4.props, f5 = r4.U;
    if (f5) for (var e4 in f5) {
      var u4 = f5[e4];
      if (!(void 0 === u4 || t5 && e4 in t5)) {
        u4.d();
        f5[e4] = void 0;
      }
    }
    if (t5) {
      if (!f5) {
        f5 = {};
        r4.U = f5;
      }
      for (var a5 in t5) {
        var c4 = f5[a5], v4 = t5[a5];
        if (void 0 === c4) {
          c4 = S3(r4, a5, v4, o5);
          f5[a5] = c4;
        } else c4.o(v4, o5);
      }
    }
  }
  n3(i4);
});
function S3(n3, i4, r4, t5) {
  var o5 = i4 in n3 && void 0 === n3.ownerSVGElement, f5 = y3(r4);
  return { o: function(n4, i5) {
    f5.value = n4;
    t5 = i5;
  }, d: x3(function() {
    this.N = C3;
    var r5 = f5.value.value;
    if (t5[i4] !== r5) {
      t5[i4] = r5;
      if (o5) n3[i4] = r5;
      else if (null != r5 && (false !== r5 || "-" === i4[4])) n3.setAttribute(i4, r5);
      else n3.removeAttribute(i4);
    }
  }) };
}
k3("unmount", function(n3, i4) {
  if ("string" == typeof i4.type) {
    var r4 = i4.__e;
    if (r4) {
      var t5 = r4.U;
      if (t5) {
        r4.U = void 0;
        for (var o5 in t5) {
          var f5 = t5[o5];
          if (f5) f5.d();
        }
      }
    }
    var e4 = i4.__np;
    if (e4) {
      var u4 = i4.props;
      for (var a5 in e4) u4[a5] = e4[a5];
    }
    i4.__np = void 0;
  } else {
    var c4 = i4.__c;
    if (c4) {
      c4.__$f |= 8;
      var v4 = c4.__$u;
      if (v4) {
        c4.__$u = void 0;
        v4.d();
      }
      var s4 = c4.__$m;
      if (s4) {
        c4.__$m = void 0;
        var l4;
        while (l4 = s4.pop()) if (l4[Symbol.dispose]) l4[Symbol.dispose]();
      }
    }
  }
  n3(i4);
});
k3("__k", function(n3) {
  return f3(n3);
});
k3("__h", function(n3, i4, r4, t5) {
  if (t5 < 3) i4.__$f |= 2;
  n3(i4, r4, t5);
});
x.prototype.shouldComponentUpdate = function(n3, i4) {
  if (this.__R) return true;
  var r4 = this.__$u, t5 = r4 && void 0 !== r4.s;
  for (var o5 in i4) return true;
  if (this.__f || "boolean" == typeof this.u && true === this.u) {
    var f5 = 2 & this.__$f;
    if (!(t5 || f5 || 4 & this.__$f)) return true;
    if (1 & this.__$f) return true;
  } else {
    if (!(t5 || 4 & this.__$f)) return true;
    if (3 & this.__$f) return true;
  }
  for (var e4 in n3) if ("__source" !== e4 && n3[e4] !== this.props[e4]) return true;
  for (var u4 in this.props) if (!(u4 in n3)) return true;
  return false;
};
function useSignal(n3, i4) {
  return A2(function() {
    return y3(n3, i4);
  }, []);
}
var F2 = function(n3) {
  queueMicrotask(function() {
    queueMicrotask(n3);
  });
};
function j3() {
  n2(function() {
    var n3;
    while (n3 = w3.shift()) m4.call(n3);
  });
}
function C3() {
  if (1 === w3.push(this)) (n.requestAnimationFrame || F2)(j3);
}

// src/api.ts
var token = "";
var setToken = (value) => {
  token = value;
};
var getToken = () => token;
var Failure = class extends Error {
  kind;
  hint;
  constructor(kind, message, hint = null) {
    super(message);
    this.name = "Failure";
    this.kind = kind;
    this.hint = hint;
  }
};
var failureOf = (error) => {
  if (error instanceof Failure) return error;
  return new Failure("page", error instanceof Error ? error.message : String(error));
};
var fromBody = (text2, status) => {
  try {
    const { error } = JSON.parse(text2);
    if (error?.kind) return new Failure(error.kind, error.message ?? "", error.hint ?? null);
  } catch {
  }
  return new Failure(status === 401 ? "unauthorised" : "failed", text2.slice(0, 200) || `HTTP ${status}`);
};
var goneSince = y3(null);
var awaited = y3(null);
var heads = (more) => token ? { ...more, authorization: `Bearer ${token}` } : more;
var request = async (path2, options = {}) => {
  const { json, headers = {}, ...rest } = options;
  const body = json === void 0 ? rest.body : JSON.stringify(json);
  let reply2;
  try {
    reply2 = await fetch(path2, { ...rest, ...body === void 0 ? {} : { body }, headers: heads(headers) });
  } catch (error) {
    if (rest.signal?.aborted) throw new Failure("cancelled", "cancelled");
    goneSince.value ??= /* @__PURE__ */ new Date();
    throw new Failure("unreachable", failureOf(error).message);
  }
  if (goneSince.value) awaited.value = null;
  goneSince.value = null;
  if (!reply2.ok) throw fromBody(await reply2.text(), reply2.status);
  return reply2;
};
var ask = async (path2, options = {}) => await (await request(path2, options)).json();
var post = async (path2, json) => ask(path2, { method: "POST", json });
var pieces = async function* pieces2(reply2, mark) {
  const reader = reply2.body?.getReader();
  const decoder = new TextDecoder();
  let text2 = "";
  for (; ; ) {
    const { done, value } = await reader?.read() ?? { done: true, value: void 0 };
    if (done) break;
    text2 += decoder.decode(value, { stream: true });
    const found = text2.split(mark);
    text2 = found.pop() ?? "";
    yield* found;
  }
  if (text2) yield text2;
};
var lines = async function* lines2(path2, options = {}) {
  for await (const line of pieces(await request(path2, options), "\n")) {
    const value = JSON.parse(line);
    if (value.error?.kind) throw fromBody(line, 500);
    yield value;
  }
};
var all = async (path2, options = {}) => {
  const found = [];
  for await (const line of lines(path2, options)) found.push(line);
  return found;
};
var upload = (path2, content, options = {}) => new Promise((resolve, reject) => {
  const sending = new XMLHttpRequest();
  sending.open("PUT", path2);
  for (const [name, value] of Object.entries(heads(options.headers ?? {}))) sending.setRequestHeader(name, value);
  sending.upload.addEventListener("progress", (event) => options.sent?.(event.loaded));
  sending.addEventListener("load", () => {
    if (sending.status < 300) resolve(sending.responseText);
    else reject(fromBody(sending.responseText, sending.status));
  });
  sending.addEventListener("error", () => reject(new Failure("unreachable", "the upload was interrupted")));
  sending.addEventListener("abort", () => reject(new Failure("cancelled", "cancelled")));
  options.signal?.addEventListener("abort", () => sending.abort());
  sending.send(content);
});
var fileUrl = (bucket, path2) => `/v1/buckets/${bucket}/files/${path2}`;

// node_modules/@noble/hashes/_u64.js
var fromNumH = (n3) => n3 / 2 ** 32 | 0;
var fromNumL = (n3) => n3 >>> 0;
function setU64FromNum(view, byteOffset, n3, isLE) {
  const h4 = fromNumH(n3);
  const l4 = fromNumL(n3);
  view.setUint32(byteOffset, isLE ? l4 : h4, isLE);
  view.setUint32(byteOffset + 4, isLE ? h4 : l4, isLE);
}

// node_modules/@noble/hashes/utils.js
function isBytes(a5) {
  return a5 instanceof Uint8Array || ArrayBuffer.isView(a5) && a5.constructor.name === "Uint8Array" && "BYTES_PER_ELEMENT" in a5 && a5.BYTES_PER_ELEMENT === 1;
}
var atitle = (title) => title ? `"${title}" ` : "";
function anumber(n3, title = "") {
  if (typeof n3 !== "number")
    throw new TypeError(atitle(title) + "expected number, got " + typeof n3);
  if (!Number.isSafeInteger(n3) || n3 < 0)
    throw new RangeError(atitle(title) + "expected integer >= 0, got " + n3);
  return n3;
}
function abool(value, title = "") {
  if (typeof value !== "boolean")
    throw new TypeError(atitle(title) + "expected boolean, got type=" + typeof value);
  return value;
}
function abytes(value, length, title = "") {
  if (isBytes(value) && (length === void 0 || value.length === length))
    return value;
  if (length !== void 0)
    anumber(length, "length");
  const bytes = isBytes(value);
  const ofLen = length !== void 0 ? ` of length ${length}` : "";
  const got = bytes ? `length=${value.length}` : `type=${typeof value}`;
  const message = atitle(title) + "expected Uint8Array" + ofLen + ", got " + got;
  if (!bytes)
    throw new TypeError(message);
  throw new RangeError(message);
}
function aexists(instance, checkFinished = true) {
  if (checkFinished !== true && checkFinished !== false)
    throw new TypeError('"checkFinished" expected boolean, got type=' + typeof checkFinished);
  if (instance.destroyed)
    throw new Error("hash was destroyed");
  if (checkFinished && instance.finished)
    throw new Error("digest() was already called");
}
function aoutput(out, instance) {
  abytes(out, void 0, "output");
  const min = instance.outputLen;
  if (!(out.length >= min)) {
    throw new RangeError('"output" expected length >= ' + min);
  }
}
function createView(arr) {
  return new DataView(arr.buffer, arr.byteOffset, arr.byteLength);
}
function _wrapShortHash(stateful, maxLen, direct, onlyDefaultOpts = false) {
  const U8_PROTOTYPE = Uint8Array.prototype;
  const GET_PROTOTYPE = Object.getPrototypeOf;
  const IS_VIEW = ArrayBuffer.isView;
  const HAS_OWN = Object.prototype.hasOwnProperty;
  const GET_TAG = Object.getOwnPropertyDescriptor(GET_PROTOTYPE(U8_PROTOTYPE), Symbol.toStringTag).get;
  const oneShot = (msg, opts) => (
    // These intrinsic checks cannot invoke input-controlled code: Proxies fail isView before
    // getPrototypeOf, while subclasses, Buffer, cross-realm views, and forged metadata stay on the
    // stateful path. Passing all checks guarantees a plain Uint8Array, so abytes(msg) is skipped.
    onlyDefaultOpts && opts !== void 0 || !IS_VIEW(msg) || GET_PROTOTYPE(msg) !== U8_PROTOTYPE || GET_TAG.call(msg) !== "Uint8Array" || HAS_OWN.call(msg, "length") || HAS_OWN.call(msg, "buffer") || HAS_OWN.call(msg, "byteOffset") || HAS_OWN.call(msg, "byteLength") || msg.length > maxLen ? stateful(msg, opts) : direct(msg, msg.length)
  );
  return Object.freeze(Object.assign(oneShot, stateful));
}
function _initHasher(hashC, hashCons, info) {
  const tmp = hashCons(void 0);
  hashC.outputLen = tmp.outputLen;
  hashC.blockLen = tmp.blockLen;
  hashC.canXOF = tmp.canXOF;
  hashC.create = (opts) => hashCons(opts);
  if (info)
    Object.assign(hashC, info);
  return Object.freeze(hashC);
}
function _createHasher(hashCons, info) {
  const hashC = (msg, opts) => {
    const h4 = hashCons(opts);
    try {
      return h4.update(msg).digest();
    } catch (error) {
      h4.destroy();
      throw error;
    }
  };
  return _initHasher(hashC, hashCons, info);
}
var oidNist = (suffix) => ({
  // Current NIST hashAlgs suffixes used here fit in one DER subidentifier octet.
  // Larger suffix values would need base-128 OID encoding and a different length byte.
  oid: Uint8Array.from([6, 9, 96, 134, 72, 1, 101, 3, 4, 2, suffix])
});

// node_modules/@noble/hashes/_md.js
var HashMD = class {
  blockLen;
  outputLen;
  canXOF = false;
  padOffset;
  isLE;
  // For partial updates less than block size
  buffer;
  view;
  finished = false;
  length = 0;
  pos = 0;
  destroyed = false;
  constructor(blockLen, outputLen, padOffset, isLE) {
    anumber(blockLen, "blockLen");
    anumber(outputLen, "outputLen");
    anumber(padOffset, "padOffset");
    abool(isLE, "isLE");
    this.blockLen = blockLen;
    this.outputLen = outputLen;
    this.padOffset = padOffset;
    this.isLE = isLE;
    this.buffer = new Uint8Array(blockLen);
    this.view = createView(this.buffer);
  }
  update(data) {
    aexists(this);
    abytes(data);
    const { view, buffer, blockLen } = this;
    const len = data.length;
    let processed = false;
    for (let pos = 0; pos < len; ) {
      const take = Math.min(blockLen - this.pos, len - pos);
      if (take === blockLen) {
        if (len - pos < 2 * blockLen && data.byteLength - pos >= blockLen) {
          buffer.set(len === blockLen ? data : data.subarray(pos, pos + blockLen));
          this.process(view, 0);
          buffer.fill(0);
          pos += blockLen;
          processed = true;
          continue;
        }
        const dataView = createView(data);
        for (; blockLen <= len - pos; pos += blockLen)
          this.process(dataView, pos);
        processed = true;
        continue;
      }
      buffer.set(pos === 0 && take === len ? data : data.subarray(pos, pos + take), this.pos);
      this.pos += take;
      pos += take;
      if (this.pos === blockLen) {
        this.process(view, 0);
        this.pos = 0;
        processed = true;
      }
    }
    this.length += data.length;
    if (processed)
      this.roundClean();
    return this;
  }
  digestInto(out) {
    aexists(this);
    aoutput(out, this);
    this.finished = true;
    const { buffer, view, blockLen, isLE } = this;
    let { pos } = this;
    buffer[pos++] = 128;
    buffer.fill(0, pos);
    if (this.padOffset > blockLen - pos) {
      this.process(view, 0);
      buffer.fill(0);
    }
    setU64FromNum(view, blockLen - 8, this.length * 8, isLE);
    this.process(view, 0);
    this.roundClean();
    const len = this.outputLen;
    const outLen = len / 4;
    const state = this.get();
    if (len % 4 || outLen > state.length)
      throw new Error("invalid outputLen");
    for (let i4 = 0, p4 = 0; i4 < outLen; i4++, p4 += 4) {
      const w4 = state[i4];
      if (isLE) {
        out[p4] = w4;
        out[p4 + 1] = w4 >>> 8;
        out[p4 + 2] = w4 >>> 16;
        out[p4 + 3] = w4 >>> 24;
      } else {
        out[p4] = w4 >>> 24;
        out[p4 + 1] = w4 >>> 16;
        out[p4 + 2] = w4 >>> 8;
        out[p4 + 3] = w4;
      }
    }
  }
  digest() {
    const { buffer, outputLen } = this;
    this.digestInto(buffer);
    const res = buffer.slice(0, outputLen);
    this.destroy();
    return res;
  }
  _cloneIntoMeta(to) {
    const { buffer, length, finished, destroyed, pos } = this;
    to.destroyed = destroyed;
    to.finished = finished;
    to.length = length;
    to.pos = pos;
    if (pos)
      to.buffer.set(buffer);
    return to;
  }
  clone() {
    return this._cloneInto();
  }
};
function _primeRoots(out, fn, check) {
  let h4 = 0;
  for (let p4 = 2, i4 = 0; i4 < out.length; p4++) {
    let d4 = 2;
    while (p4 % d4)
      d4++;
    if (d4 === p4) {
      const w4 = fn(p4) % 1 * 2 ** 32 | 0;
      out[i4++] = w4;
      h4 = (h4 << 5) - h4 + w4 | 0;
    }
  }
  if (h4 !== check)
    throw new Error("invalid SHA2 constants");
  return out;
}
var SHA256_IV = /* @__PURE__ */ _primeRoots(
  /* @__PURE__ */ new Uint32Array(8),
  Math.sqrt,
  -1516613119
);

// node_modules/@noble/hashes/sha2.js
var SHA256_K = /* @__PURE__ */ _primeRoots(
  /* @__PURE__ */ new Int32Array(64),
  Math.cbrt,
  -366505483
);
var SHA256_W = /* @__PURE__ */ new Int32Array(/* @__PURE__ */ new ArrayBuffer(64));
var sha256OneShotBusy = false;
function setBig32(out, pos, word) {
  out[pos] = word >>> 24;
  out[pos + 1] = word >>> 16;
  out[pos + 2] = word >>> 8;
  out[pos + 3] = word;
}
var SHA256_S = /* @__PURE__ */ new Int32Array(8);
function sha256Compress(S4, W) {
  let A4 = S4[0], B3 = S4[1], C4 = S4[2], D3 = S4[3], E3 = S4[4], F3 = S4[5], G2 = S4[6], H2 = S4[7];
  let T1 = 0, T22 = 0;
  for (let i4 = 0; i4 < 64; i4 += 2) {
    const j4 = i4 & 15;
    let w0 = W[j4];
    if (i4 >= 16) {
      const W15 = W[j4 + 1 & 15], W2 = W[j4 + 14 & 15];
      w0 = (w0 + ((W15 >>> 7 | W15 << 25) ^ (W15 >>> 18 | W15 << 14) ^ W15 >>> 3) | 0) + (W[j4 + 9 & 15] + ((W2 >>> 17 | W2 << 15) ^ (W2 >>> 19 | W2 << 13) ^ W2 >>> 10) | 0) | 0;
      W[j4] = w0;
    }
    T1 = ((H2 + SHA256_K[i4] | 0) + w0 | 0) + (G2 ^ E3 & (F3 ^ G2)) | 0;
    T1 = T1 + ((E3 >>> 6 | E3 << 26) ^ (E3 >>> 11 | E3 << 21) ^ (E3 >>> 25 | E3 << 7)) | 0;
    T22 = ((A4 >>> 2 | A4 << 30) ^ (A4 >>> 13 | A4 << 19) ^ (A4 >>> 22 | A4 << 10)) + (A4 & B3 ^ C4 & (A4 ^ B3)) | 0;
    H2 = G2;
    G2 = F3;
    F3 = E3;
    E3 = D3 + T1 | 0;
    D3 = C4;
    C4 = B3;
    B3 = A4;
    A4 = T1 + T22 | 0;
    const j1 = i4 + 1 & 15;
    let w1 = W[j1];
    if (i4 >= 16) {
      const W15 = W[j1 + 1 & 15], W2 = W[j1 + 14 & 15];
      w1 = (w1 + ((W15 >>> 7 | W15 << 25) ^ (W15 >>> 18 | W15 << 14) ^ W15 >>> 3) | 0) + (W[j1 + 9 & 15] + ((W2 >>> 17 | W2 << 15) ^ (W2 >>> 19 | W2 << 13) ^ W2 >>> 10) | 0) | 0;
      W[j1] = w1;
    }
    T1 = ((H2 + SHA256_K[i4 + 1] | 0) + w1 | 0) + (G2 ^ E3 & (F3 ^ G2)) | 0;
    T1 = T1 + ((E3 >>> 6 | E3 << 26) ^ (E3 >>> 11 | E3 << 21) ^ (E3 >>> 25 | E3 << 7)) | 0;
    T22 = ((A4 >>> 2 | A4 << 30) ^ (A4 >>> 13 | A4 << 19) ^ (A4 >>> 22 | A4 << 10)) + (A4 & B3 ^ C4 & (A4 ^ B3)) | 0;
    H2 = G2;
    G2 = F3;
    F3 = E3;
    E3 = D3 + T1 | 0;
    D3 = C4;
    C4 = B3;
    B3 = A4;
    A4 = T1 + T22 | 0;
  }
  S4[0] = A4 + S4[0] | 0;
  S4[1] = B3 + S4[1] | 0;
  S4[2] = C4 + S4[2] | 0;
  S4[3] = D3 + S4[3] | 0;
  S4[4] = E3 + S4[4] | 0;
  S4[5] = F3 + S4[5] | 0;
  S4[6] = G2 + S4[6] | 0;
  S4[7] = H2 + S4[7] | 0;
}
function sha256OneShotCore(input, len, IV, outputLen, W, S4) {
  S4.set(IV);
  for (let start3 = 0; ; start3 += 64) {
    const blockLen = Math.min(64, Math.max(0, len - start3));
    let pos = 0;
    for (; pos + 4 <= blockLen; pos += 4) {
      const offset = start3 + pos;
      W[pos >>> 2] = input[offset] << 24 | input[offset + 1] << 16 | input[offset + 2] << 8 | input[offset + 3];
    }
    for (let i4 = pos >>> 2; i4 < 16; i4++)
      W[i4] = 0;
    let word = 0;
    let shift = 24;
    for (; pos < blockLen; pos++, shift -= 8)
      word |= input[start3 + pos] << shift;
    if (len >= start3 && blockLen < 64)
      W[pos >>> 2] = word | 128 << shift;
    const last2 = len - start3 < 56;
    if (last2)
      W[15] = len * 8;
    sha256Compress(S4, W);
    if (last2)
      break;
  }
  const out = new Uint8Array(outputLen);
  for (let pos = 0; pos < outputLen; pos += 4)
    setBig32(out, pos, S4[pos >>> 2]);
  return out;
}
function sha256HashOneShot(input, len, IV, outputLen) {
  const shared = !sha256OneShotBusy;
  const W = shared ? SHA256_W : new Int32Array(16);
  const S4 = shared ? SHA256_S : new Int32Array(8);
  if (shared)
    sha256OneShotBusy = true;
  try {
    return sha256OneShotCore(input, len, IV, outputLen, W, S4);
  } finally {
    for (let i4 = 0; i4 < 16; i4++)
      W[i4] = 0;
    for (let i4 = 0; i4 < 8; i4++)
      S4[i4] = 0;
    if (shared)
      sha256OneShotBusy = false;
  }
}
function sha256Wrap(stateful, IV) {
  const outputLen = stateful.outputLen;
  return _wrapShortHash(stateful, 119, (input, len) => sha256HashOneShot(input, len, IV, outputLen));
}
var SHA2_32B = class extends HashMD {
  // Chaining value in one Int32Array(8), updated in place by the shared sha256Compress().
  S;
  constructor(outputLen, IV) {
    super(64, outputLen, 8, false);
    const S4 = new Int32Array(8);
    S4.set(IV);
    this.S = S4;
  }
  get() {
    return this.S;
  }
  _cloneInto(to) {
    (to ||= new this.constructor()).S.set(this.S);
    return this._cloneIntoMeta(to);
  }
  process(view, offset) {
    for (let i4 = 0; i4 < 16; i4++, offset += 4)
      SHA256_W[i4] = view.getInt32(offset, false);
    sha256Compress(this.S, SHA256_W);
  }
  roundClean() {
    for (let i4 = 0; i4 < 16; i4++)
      SHA256_W[i4] = 0;
  }
  destroy() {
    this.destroyed = true;
    this.buffer.fill(0);
    for (let i4 = 0; i4 < 8; i4++)
      this.S[i4] = 0;
  }
};
var _SHA256 = class extends SHA2_32B {
  constructor() {
    super(32, SHA256_IV);
  }
};
var sha256 = /* @__PURE__ */ sha256Wrap(
  /* @__PURE__ */ _createHasher(() => new _SHA256(), /* @__PURE__ */ oidNist(1)),
  SHA256_IV
);

// src/hash.ts
var AT_ONCE = 512 << 20;
var PIECE = 8 << 20;
var hex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
var inPieces = async (hash, file, progress) => {
  for (let at = 0; at < file.size; at += PIECE) {
    hash.update(new Uint8Array(await file.slice(at, at + PIECE).arrayBuffer()));
    progress(Math.min(1, (at + PIECE) / file.size));
  }
  return hex(hash.digest());
};
var digest = async (file, progress = () => {
}) => {
  const own = globalThis.crypto?.subtle;
  if (own && file.size <= AT_ONCE) {
    const found = new Uint8Array(await own.digest("SHA-256", await file.arrayBuffer()));
    progress(1);
    return hex(found);
  }
  return inPieces(sha256.create(), file, progress);
};

// src/settings.ts
var LANGUAGE = "wizefs-language";
var SCHEME = "wizefs-scheme";
var scheme = () => {
  const kept = localStorage.getItem(SCHEME);
  return kept === "light" || kept === "dark" ? kept : "system";
};
var applyScheme = () => {
  document.documentElement.dataset["scheme"] = scheme();
};
var setScheme = (wanted2) => {
  localStorage.setItem(SCHEME, wanted2);
  applyScheme();
};

// src/texts.ts
var LANGUAGES = { en: "English", de: "Deutsch" };
var wanted = [localStorage.getItem(LANGUAGE) ?? "", ...navigator.languages];
var known = wanted.map((tag) => tag.split("-")[0] ?? "").find((tag) => tag in LANGUAGES);
var language = known ?? "en";
var region = navigator.languages.find((tag) => tag.startsWith(language)) ?? language;
var t4 = (await import(`/ui/${language}.js`))[language];

// src/format.ts
var later = (make2) => {
  let made;
  return () => made ??= make2();
};
var numbers = later(() => new Intl.NumberFormat(region));
var tenths = later(() => new Intl.NumberFormat(region, { maximumFractionDigits: 1 }));
var relative = later(() => new Intl.RelativeTimeFormat(region, { numeric: "auto" }));
var dates = later(() => new Intl.DateTimeFormat(region, { dateStyle: "medium", timeStyle: "medium" }));
var number = (value) => Number.isInteger(value) && value >= 0 && value < 1e3 ? String(value) : numbers().format(value);
var UNITS = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
var size = (bytes) => {
  let at = 0;
  let value = bytes;
  while (value >= 1024 && at < UNITS.length - 1) {
    value /= 1024;
    at += 1;
  }
  return `${at > 0 && value < 100 ? tenths().format(value) : number(Math.round(value))} ${UNITS[at]}`;
};
var STEPS = [
  ["second", 60],
  ["minute", 60],
  ["hour", 24],
  ["day", 30],
  ["month", 12],
  ["year", Infinity]
];
var ago = (time, now2) => {
  let value = (Date.parse(time) - now2) / 1e3;
  if (Math.abs(value) < 5) return t4.justNow;
  for (const [unit, next] of STEPS) {
    if (Math.abs(value) < next) return relative().format(Math.round(value), unit);
    value /= next;
  }
  return exact(time);
};
var local = (time) => dates().format(new Date(time));
var exact = (time) => {
  const date = new Date(time);
  return t4.checker.localAndUtc(
    dates().format(date),
    date.toISOString().replace("T", " ").replace(/\.\d+Z$/, "")
  );
};
var spelled = (char) => `\\u{${char.codePointAt(0)?.toString(16) ?? ""}}`;
var safe = (name) => name.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, spelled);
var safeText = (text2) => text2.replace(/(?![\t\n\r])[\p{Cc}\p{Bidi_Control}]/gu, spelled);
var short = (hash) => hash.slice(0, 12);

// src/session.ts
var KEPT = "wizefs-session";
var access = y3("asking");
var usedTicket = "";
var keep = (token2) => {
  setToken(token2);
  if (token2) sessionStorage.setItem(KEPT, token2);
  else sessionStorage.removeItem(KEPT);
};
var tabs = new BroadcastChannel(KEPT);
tabs.addEventListener("message", (event) => {
  if (event.data.wanted && getToken()) tabs.postMessage({ token: getToken() });
});
var askOtherTabs = () => new Promise((resolve) => {
  const hear = (event) => {
    if (event.data.token) resolve(event.data.token);
  };
  tabs.addEventListener("message", hear);
  tabs.postMessage({ wanted: true });
  setTimeout(() => {
    tabs.removeEventListener("message", hear);
    resolve("");
  }, 300);
});
var isIn = async () => {
  try {
    await ask("/v1/trace");
    return true;
  } catch (error) {
    if (failureOf(error).kind === "unauthorised") return false;
    throw error;
  }
};
var useTicket = async (ticket) => {
  try {
    const { token: token2 } = await post("/v1/sessions/open", { ticket });
    keep(token2);
  } catch (error) {
    const { kind } = failureOf(error);
    if (kind === "refused") usedTicket = ticket;
    else if (kind !== "unauthorised") throw error;
  }
};
var begin = async (place2 = "") => {
  const ticket = /^#ticket=([0-9a-f]+)$/.exec(location.hash)?.[1];
  if (ticket) history.replaceState(null, "", location.pathname + place2);
  setToken(sessionStorage.getItem(KEPT) ?? "");
  if (ticket) await useTicket(ticket);
  if (await isIn()) {
    access.value = usedTicket ? "used" : "open";
    return;
  }
  keep(usedTicket ? "" : await askOtherTabs());
  if (getToken() && await isIn()) access.value = "open";
  else access.value = usedTicket ? "used" : "closed";
};
var goOn = () => {
  access.value = "open";
};
var endAll = async () => {
  if (usedTicket) await post("/v1/sessions/open", { ticket: usedTicket, end_all: true });
  else await ask("/v1/sessions", { method: "DELETE" });
  usedTicket = "";
  keep("");
  access.value = await isIn() ? "open" : "closed";
};
var notice = (error) => {
  const failure = failureOf(error);
  if (failure.kind === "unauthorised") access.value = "closed";
  return failure;
};

// src/live.ts
var news = y3(0);
var now = y3(Date.now());
var stream = null;
var pause = (milliseconds) => new Promise((resolve) => {
  setTimeout(resolve, milliseconds);
});
var inView = async () => {
  while (document.visibilityState !== "visible") {
    await new Promise((resolve) => {
      document.addEventListener("visibilitychange", resolve, { once: true });
    });
  }
};
var rung = false;
var ring = () => {
  if (rung) return;
  rung = true;
  setTimeout(() => {
    rung = false;
    now.value = Date.now();
    news.value += 1;
  }, 500);
};
var listen = async (ended) => {
  const reply2 = await request("/v1/events", { signal: ended });
  ring();
  for await (const event of pieces(reply2, "\n\n")) {
    if (event.includes("event:")) ring();
  }
};
var follow = async () => {
  const own = new AbortController();
  stream?.abort();
  stream = own;
  while (!own.signal.aborted) {
    try {
      await listen(own.signal);
    } catch (error) {
      const { kind } = notice(error);
      if (kind === "unauthorised" || kind === "cancelled") return;
    }
    if (!own.signal.aborted) goneSince.value ??= /* @__PURE__ */ new Date();
    await pause(1e3);
  }
};
var look = () => {
  const isWanted = document.visibilityState === "visible" && access.value === "open";
  if (isWanted && !stream) void follow();
  if (!isWanted) {
    stream?.abort();
    stream = null;
  }
};
var followNode = () => {
  document.addEventListener("visibilitychange", look);
  access.subscribe(look);
  setInterval(() => {
    if (document.visibilityState === "visible") now.value = Date.now();
  }, 1e4);
};
var useProgress = (isGoing, reload) => {
  y2(() => {
    if (!isGoing) return void 0;
    const timer = setInterval(() => {
      if (document.visibilityState === "visible") reload();
    }, 1e3);
    return () => clearInterval(timer);
  }, [isGoing]);
};
var REST = 3;
var MOST_REST = 5e3;
var keepFresh = async (loader, load4, show) => {
  loader.isLoading = true;
  while (loader.isStale && !loader.isOver) {
    await inView();
    loader.isStale = false;
    const began = performance.now();
    const [data, failure] = await load4().then(
      (found) => [found, null],
      (error) => [null, notice(error)]
    );
    if (!loader.isOver) show(data, failure);
    await pause(Math.min((performance.now() - began) * REST, MOST_REST));
  }
  loader.isLoading = false;
};
var useData = (load4, needs, isLive = true) => {
  const [state, setState] = s2({ loader: null, data: null, failure: null });
  const [again, setAgain] = s2(0);
  const loader = A2(() => ({ isLoading: false, isStale: false, isOver: false }), [JSON.stringify(needs)]);
  y2(
    () => () => {
      loader.isOver = true;
    },
    [loader]
  );
  y2(() => {
    loader.isStale = true;
    if (loader.isLoading) return;
    void keepFresh(loader, load4, (data, failure) => {
      setState((old) => ({ loader, data: failure && old.loader === loader ? old.data : data, failure }));
    });
  }, [loader, again, isLive ? news.value : 0]);
  const reload = () => setAgain((value) => value + 1);
  const isShown = state.loader === loader;
  return { data: isShown ? state.data : null, failure: isShown ? state.failure : null, reload };
};

// node_modules/preact/jsx-runtime/dist/jsxRuntime.mjs
var f4 = /* @__PURE__ */ Symbol.for("pv");
var o4 = 0;
function a4(t5, e4, n3, u4, a5, i4) {
  e4 || (e4 = {});
  var c4, l4, p4 = e4;
  if ("ref" in p4 && "function" != typeof t5) for (l4 in p4 = {}, e4) "ref" == l4 ? c4 = e4[l4] : p4[l4] = e4[l4];
  var s4 = { type: t5, props: p4, key: n3, ref: c4, __k: null, __: null, __b: 0, __e: null, __c: null, constructor: f4, __v: --o4, __i: -1, __u: 0 };
  return (a5 || i4) && (s4.__source = a5, s4.__self = i4), n.vnode && n.vnode(s4), s4;
}

// src/parts.tsx
var Time = ({ of }) => /* @__PURE__ */ a4("time", { dateTime: of, title: exact(of), children: ago(of, now.value) });
var Moment = ({ of }) => /* @__PURE__ */ a4("time", { dateTime: of, title: exact(of), children: [
  local(of),
  " ",
  /* @__PURE__ */ a4("small", { children: [
    "(",
    ago(of, now.value),
    ")"
  ] })
] });
var MARKS = { ok: "✓", bad: "✗", warn: "!", none: "–", busy: "…" };
var Mark = ({ state, children }) => /* @__PURE__ */ a4("span", { class: `mark ${state}`, children: [
  /* @__PURE__ */ a4("span", { "aria-hidden": "true", children: MARKS[state] }),
  " ",
  children
] });
var Title = ({ children }) => {
  const title = _2(null);
  y2(() => title.current?.focus({ preventScroll: true }), []);
  const isGone = goneSince.value !== null;
  y2(() => {
    document.title = isGone ? t4.nodeGone : `${title.current?.textContent} - wizefs`;
  });
  return /* @__PURE__ */ a4("h1", { ref: title, tabIndex: -1, children });
};
var Trouble = ({
  failure,
  again,
  isOpen
}) => {
  if (!failure || failure.kind === "cancelled") return null;
  const known2 = t4.kinds[failure.kind] ?? t4.kinds.failed;
  return /* @__PURE__ */ a4("div", { class: "trouble", role: "alert", children: [
    /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4(Mark, { state: "bad", children: known2 }) }),
    /* @__PURE__ */ a4("details", { open: isOpen, children: [
      /* @__PURE__ */ a4("summary", { children: t4.details }),
      /* @__PURE__ */ a4("p", { class: "copy", children: [
        safeText(failure.message),
        " ",
        /* @__PURE__ */ a4("code", { children: failure.kind })
      ] }),
      failure.hint && /* @__PURE__ */ a4("p", { class: "copy", children: safeText(failure.hint) })
    ] }),
    again && /* @__PURE__ */ a4("button", { type: "button", onClick: again, children: t4.tryAgain })
  ] });
};
var useWork = () => {
  const [busy, setBusy] = s2(false);
  const [failure, setFailure] = s2(null);
  const run = (work2) => {
    setBusy(true);
    setFailure(null);
    work2().catch((error) => setFailure(notice(error))).finally(() => setBusy(false));
  };
  return { busy, failure, run };
};
var Dialog = ({ title, close, children }) => {
  const box = _2(null);
  y2(() => {
    const { current } = box;
    current?.showModal();
    current?.querySelector("input, select, textarea")?.focus();
    return () => current?.close();
  }, []);
  return /* @__PURE__ */ a4("dialog", { ref: box, onCancel: close, "aria-label": title, children: [
    /* @__PURE__ */ a4("header", { children: [
      /* @__PURE__ */ a4("h2", { children: title }),
      /* @__PURE__ */ a4("button", { type: "button", class: "plain", onClick: close, children: t4.close })
    ] }),
    children
  ] });
};
var Said = ({ text: text2, done }) => {
  const [said, say] = s2(text2);
  const latest = _2(text2);
  latest.current = text2;
  y2(() => {
    say(text2);
    if (done) return void 0;
    const timer = setInterval(() => say(latest.current), 5e3);
    return () => clearInterval(timer);
  }, [done, done && text2]);
  return /* @__PURE__ */ a4("p", { class: "unseen", role: "status", children: said });
};
var Command = ({ text: text2 }) => {
  const [copied, setCopied] = s2(false);
  const copy = () => {
    navigator.clipboard.writeText(text2).then(
      () => setCopied(true),
      (error) => notice(failureOf(error))
    );
  };
  return /* @__PURE__ */ a4("p", { class: "command", children: [
    /* @__PURE__ */ a4("code", { children: safeText(text2) }),
    " ",
    /* @__PURE__ */ a4("button", { type: "button", onClick: copy, children: copied ? t4.copied : t4.copy })
  ] });
};
var More = ({ label, children }) => {
  const box = _2(null);
  const close = () => {
    if (box.current) box.current.open = false;
  };
  const leave2 = (event) => {
    if (!box.current?.contains(event.relatedTarget)) close();
  };
  const key = (event) => {
    if (event.key !== "Escape" || !box.current?.open) return;
    event.stopPropagation();
    close();
    box.current.querySelector("summary")?.focus();
  };
  return (
    // The element is a button and its list by itself; the handlers only close it.
    /* @__PURE__ */ a4("details", { class: "more", ref: box, onFocusOut: leave2, onKeyDown: key, children: [
      /* @__PURE__ */ a4("summary", { "aria-label": label, children: t4.more }),
      /* @__PURE__ */ a4("div", { onClick: close, children })
    ] })
  );
};

// src/route.ts
var read = () => {
  const [screen = "", ...rest] = location.hash.replace(/^#\/?/, "").split("/");
  return { screen: screen || "folders", rest };
};
var route = y3(read());
var link = (...parts) => `#/${parts.filter(Boolean).join("/")}`;
var go = (...parts) => {
  location.hash = link(...parts);
};
var followAddress = () => {
  route.value = read();
  addEventListener("hashchange", () => {
    route.value = read();
  });
};

// src/screens/passphrase.tsx
var base64 = (bytes) => btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
var inBase64 = (passphrase) => base64(new TextEncoder().encode(passphrase.normalize("NFC")));
var PassphraseField = ({ label, value, change: change2, isNew, isShown }) => {
  const common = {
    value,
    required: true,
    spellcheck: false,
    autocomplete: isNew ? "new-password" : "current-password",
    onInput: (event) => change2(event.currentTarget.value)
  };
  return /* @__PURE__ */ a4("label", { children: [
    label,
    isShown ? /* @__PURE__ */ a4("input", { type: "text", ...common }) : /* @__PURE__ */ a4("input", { type: "password", ...common })
  ] });
};
var Weakness = ({ passphrase }) => {
  const letters = Array.from(passphrase.normalize("NFC").trim());
  const isWeak = passphrase !== "" && (letters.length < 12 || new Set(letters).size < 5);
  return /* @__PURE__ */ a4("p", { role: "status", children: isWeak && /* @__PURE__ */ a4(Mark, { state: "warn", children: t4.passphraseWeak }) });
};
var useNewPassphrase = () => {
  const [first, setFirst] = s2("");
  const [again, setAgain] = s2("");
  const [isShown, setShown] = s2(false);
  const fields = /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4(PassphraseField, { label: t4.newPassphrase, value: first, change: setFirst, isNew: true, isShown }),
    /* @__PURE__ */ a4(Weakness, { passphrase: first }),
    /* @__PURE__ */ a4(PassphraseField, { label: t4.passphraseAgain, value: again, change: setAgain, isNew: true, isShown }),
    /* @__PURE__ */ a4("label", { class: "tick", children: [
      /* @__PURE__ */ a4("input", { type: "checkbox", checked: isShown, onChange: (event) => setShown(event.currentTarget.checked) }),
      t4.showPassphrase
    ] }),
    /* @__PURE__ */ a4("p", { role: "status", children: again !== "" && first !== again && /* @__PURE__ */ a4(Mark, { state: "bad", children: t4.passphrasesDiffer }) })
  ] });
  return { fields, chosen: first !== "" && first === again ? first : null };
};
var Unlock = ({ bucket, done, open }) => {
  const [asks, setAsks] = s2(false);
  const [isLost, setLost] = s2(false);
  const close = () => {
    setAsks(false);
    setLost(false);
  };
  const connect2 = open ?? ((passphrase) => post(`/v1/buckets/${bucket}/mount?at_start=true`, { passphrase: inBase64(passphrase) }));
  const finish = () => {
    close();
    done();
  };
  return /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4("button", { type: "button", class: "main", onClick: () => setAsks(true), children: t4.unlock }),
    asks && /* @__PURE__ */ a4(Dialog, { title: t4.unlockTitle(bucket), close, children: isLost ? /* @__PURE__ */ a4(WithFile, { bucket, open: connect2, done: finish, close }) : /* @__PURE__ */ a4(WithPassphrase, { open: connect2, done: finish, close, lost: () => setLost(true) }) })
  ] });
};
var WithPassphrase = ({ open, done, close, lost }) => {
  const { busy, failure, run } = useWork();
  const [passphrase, setPassphrase] = s2("");
  const send2 = (event) => {
    event.preventDefault();
    run(async () => {
      await open(passphrase);
      done();
    });
  };
  return /* @__PURE__ */ a4("form", { onSubmit: send2, children: [
    /* @__PURE__ */ a4(PassphraseField, { label: t4.passphrase, value: passphrase, change: setPassphrase }),
    /* @__PURE__ */ a4(Trouble, { failure }),
    /* @__PURE__ */ a4("div", { class: "row", children: [
      /* @__PURE__ */ a4("button", { type: "submit", class: "main", disabled: busy, children: t4.unlock }),
      /* @__PURE__ */ a4("button", { type: "button", onClick: close, children: t4.cancel })
    ] }),
    /* @__PURE__ */ a4("button", { type: "button", class: "plain", onClick: lost, children: t4.passphraseForgotten })
  ] });
};
var refused = (error, instead) => {
  const { kind, message, hint } = failureOf(error);
  throw new Failure(kind === "passphrase" ? instead : kind, message, hint);
};
var WithFile = ({ bucket, open, done, close }) => {
  const { busy, failure, run } = useWork();
  const [file, setFile] = s2(null);
  const [typed, setTyped] = s2("");
  const { fields, chosen: chosen2 } = useNewPassphrase();
  const key = file ?? (typed.trim() === "" ? null : new Blob([typed]));
  const send2 = (event) => {
    event.preventDefault();
    if (!key || !chosen2) return;
    run(async () => {
      const content = base64(new Uint8Array(await key.slice(0, 4096).arrayBuffer()));
      const json = { recovery_content: content, new: inBase64(chosen2) };
      await ask(`/v1/buckets/${bucket}/passphrase`, { method: "PUT", json }).catch(
        (error) => refused(error, file ? "not-recovery" : "mistyped-key")
      );
      await open(chosen2);
      done();
    });
  };
  return /* @__PURE__ */ a4("form", { onSubmit: send2, children: [
    /* @__PURE__ */ a4("p", { children: t4.withFileText }),
    /* @__PURE__ */ a4("label", { children: [
      t4.recoveryFile,
      /* @__PURE__ */ a4("input", { type: "file", onChange: (event) => setFile(event.currentTarget.files?.[0] ?? null) })
    ] }),
    !file && /* @__PURE__ */ a4("label", { children: [
      t4.typeRecoveryKey,
      /* @__PURE__ */ a4(
        "textarea",
        {
          rows: 3,
          value: typed,
          placeholder: "WIZE1-",
          spellcheck: false,
          autocomplete: "off",
          autocapitalize: "characters",
          onInput: (event) => setTyped(event.currentTarget.value)
        }
      )
    ] }),
    fields,
    /* @__PURE__ */ a4(Trouble, { failure }),
    /* @__PURE__ */ a4("div", { class: "row", children: [
      /* @__PURE__ */ a4("button", { type: "submit", class: "main", disabled: busy || !key || !chosen2, children: t4.unlock }),
      /* @__PURE__ */ a4("button", { type: "button", onClick: close, children: t4.cancel })
    ] })
  ] });
};
var ChangePassphrase = ({ bucket, close }) => {
  const { busy, failure, run } = useWork();
  const [old, setOld] = s2("");
  const { fields, chosen: chosen2 } = useNewPassphrase();
  const [isDone, setDone] = s2(false);
  const send2 = (event) => {
    event.preventDefault();
    if (!chosen2) return;
    run(async () => {
      await ask(`/v1/buckets/${bucket}/passphrase`, {
        method: "PUT",
        json: { old: inBase64(old), new: inBase64(chosen2) }
      });
      setDone(true);
    });
  };
  return /* @__PURE__ */ a4(Dialog, { title: t4.changePassphrase, close, children: isDone ? /* @__PURE__ */ a4("p", { role: "status", children: /* @__PURE__ */ a4(Mark, { state: "ok", children: t4.passphraseChanged(bucket) }) }) : /* @__PURE__ */ a4("form", { onSubmit: send2, children: [
    /* @__PURE__ */ a4(PassphraseField, { label: t4.oldPassphrase, value: old, change: setOld }),
    fields,
    /* @__PURE__ */ a4(Trouble, { failure }),
    /* @__PURE__ */ a4("div", { class: "row", children: [
      /* @__PURE__ */ a4("button", { type: "submit", class: "main", disabled: busy || !chosen2, children: t4.changePassphrase }),
      /* @__PURE__ */ a4("button", { type: "button", onClick: close, children: t4.cancel })
    ] })
  ] }) });
};

// src/screens/recording.tsx
var connect = (bucket, key = {}) => post(`/v1/buckets/${bucket}/mount?at_start=true`, key);
var Stopped = ({ why }) => /* @__PURE__ */ a4($, { children: [
  /* @__PURE__ */ a4(Mark, { state: why.reason === "mounting" ? "busy" : why.reason === "failed" ? "bad" : "warn", children: t4.notRecording }),
  /* @__PURE__ */ a4("br", {}),
  t4.whyNotRecording[why.reason],
  why.reason === "failed" && /* @__PURE__ */ a4($, { children: [
    " ",
    safe(why.message)
  ] })
] });
var LeftOut = ({ left: left2 }) => /* @__PURE__ */ a4("details", { children: [
  /* @__PURE__ */ a4("summary", { children: /* @__PURE__ */ a4(Mark, { state: "bad", children: t4.notImported(left2.count, number(left2.count)) }) }),
  /* @__PURE__ */ a4("ul", { class: "results", children: left2.unread.map(({ path: path2, problem }) => /* @__PURE__ */ a4("li", { children: [
    safe(path2 ?? ""),
    ": ",
    /* @__PURE__ */ a4("small", { children: safe(problem) })
  ] }, path2)) })
] });
var DECLINED = "wizefs-no-login";
var LoginQuestion = () => {
  const { data, reload } = useData(() => ask("/v1/settings"), []);
  const { busy, failure, run } = useWork();
  const [isDeclined, setDeclined] = s2(localStorage.getItem(DECLINED) !== null);
  if (isDeclined || data?.login !== false || data.mount.length === 0) return null;
  const agree = () => run(() => ask("/v1/settings", { method: "PATCH", json: { login: true } }).then(reload));
  const decline = () => {
    localStorage.setItem(DECLINED, "true");
    setDeclined(true);
  };
  return /* @__PURE__ */ a4("section", { class: "card", "aria-label": t4.startAtLogin, children: [
    /* @__PURE__ */ a4("p", { children: t4.loginWhy }),
    /* @__PURE__ */ a4(Trouble, { failure }),
    /* @__PURE__ */ a4("div", { class: "row", children: [
      /* @__PURE__ */ a4("button", { type: "button", class: "main", disabled: busy, onClick: agree, children: t4.startAtLogin }),
      /* @__PURE__ */ a4("button", { type: "button", onClick: decline, children: t4.noThanks })
    ] })
  ] });
};

// src/path.ts
var encodeBytes = (base642) => Array.from(atob(base642), (char) => {
  const isPlain = /[A-Za-z0-9._~/-]/.test(char);
  return isPlain ? char : `%${char.charCodeAt(0).toString(16).padStart(2, "0").toUpperCase()}`;
}).join("");
var encode = (path2) => path2.split("/").map(encodeURIComponent).join("/");
var pathOf = (named2) => named2.path_b64 ? encodeBytes(named2.path_b64) : encode(named2.path ?? "");
var bytesOf = (path2) => {
  const bytes = [];
  const text2 = new TextEncoder();
  for (const piece of path2.match(/%[0-9A-Fa-f]{2}|[^%]+|%/g) ?? []) {
    if (/^%[0-9A-Fa-f]{2}$/.test(piece)) bytes.push(Number.parseInt(piece.slice(1), 16));
    else bytes.push(...text2.encode(piece));
  }
  return Uint8Array.from(bytes);
};
var decode = (path2) => new TextDecoder().decode(bytesOf(path2));
var named = (path2) => decode(path2).includes("�") ? { path_b64: btoa(String.fromCharCode(...bytesOf(path2))) } : { path: decode(path2) };
var parent = (path2) => path2.split("/").slice(0, -1).join("/");
var last = (path2) => path2.split("/").at(-1) ?? "";
var join = (folder, name) => folder ? `${folder}/${name}` : name;

// src/save.ts
var save = (url2, name) => {
  const anchor = document.createElement("a");
  anchor.href = url2;
  anchor.download = name;
  anchor.click();
};
var saveAs = (name, content, media = "application/octet-stream") => {
  const url2 = URL.createObjectURL(new Blob([content], { type: media }));
  save(url2, name);
  setTimeout(() => URL.revokeObjectURL(url2), 6e4);
};
var download = async (bucket, path2) => save((await post("/v1/downloads", { bucket, ...named(path2) })).url, "");

// src/screens/recovery.tsx
var justChosen = null;
var remember = (bucket, passphrase) => {
  justChosen = { bucket, passphrase };
};
var Recovery = ({ bucket, next }) => {
  const [known2] = s2(justChosen?.bucket === bucket ? justChosen.passphrase : null);
  const [passphrase, setPassphrase] = s2(known2 ?? "");
  const [isSaved, setSaved] = s2(false);
  const [key, setKey] = s2(null);
  const { busy, failure, run } = useWork();
  y2(
    () => () => {
      justChosen = null;
    },
    []
  );
  const withKey = (use) => run(async () => {
    const { content } = await post(`/v1/buckets/${bucket}/recovery`, { passphrase: inBase64(passphrase) });
    use(atob(content));
  });
  const save2 = (event) => {
    event.preventDefault();
    withKey((text2) => {
      saveAs(`${bucket}.recovery`, new TextEncoder().encode(text2));
      setSaved(true);
    });
  };
  const isKept = isSaved || key !== null;
  return /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4(Title, { children: t4.recoveryTitle(bucket) }),
    key !== null && /* @__PURE__ */ a4("section", { class: "card narrow", children: [
      /* @__PURE__ */ a4("p", { children: t4.recoveryKeyText(bucket) }),
      /* @__PURE__ */ a4(Command, { text: key.trim() }),
      /* @__PURE__ */ a4("button", { type: "button", onClick: () => window.print(), children: t4.printRecoveryKey })
    ] }),
    /* @__PURE__ */ a4("form", { class: "narrow", onSubmit: save2, children: [
      /* @__PURE__ */ a4("p", { children: t4.recoveryText }),
      known2 === null && /* @__PURE__ */ a4(PassphraseField, { label: t4.passphrase, value: passphrase, change: setPassphrase }),
      /* @__PURE__ */ a4(Trouble, { failure }),
      /* @__PURE__ */ a4("p", { role: "status", children: isSaved && /* @__PURE__ */ a4(Mark, { state: "ok", children: t4.recoverySaved(`${bucket}.recovery`) }) }),
      /* @__PURE__ */ a4("div", { class: "row", children: [
        /* @__PURE__ */ a4("button", { type: "submit", class: isKept ? "" : "main", disabled: busy, children: t4.saveRecovery }),
        key === null && /* @__PURE__ */ a4("button", { type: "button", disabled: busy || passphrase === "", onClick: () => withKey(setKey), children: t4.showRecoveryKey }),
        /* @__PURE__ */ a4("a", { class: isKept ? "button main" : "button", href: link(next, bucket), children: isKept ? t4.openFolder(bucket) : t4.withoutRecovery })
      ] })
    ] })
  ] });
};

// src/screens/add-folder.tsx
var nameFor = (place2, taken2) => {
  const plain = place2.normalize("NFKD").replace(/[^A-Za-z0-9._-]+/g, "-").replace(/^[.-]+|-+$/g, "").slice(0, 60);
  const first = plain || "folder";
  let name = first;
  for (let count = 2; taken2.includes(name); count += 1) name = `${first}-${count}`;
  return name;
};
var taken = async () => (await ask("/v1/buckets")).buckets.map((bucket) => bucket.origin);
var keyOf = ({ encrypts, passphrase }) => encrypts && passphrase ? { passphrase: inBase64(passphrase) } : {};
var leave = (origin, { encrypts, passphrase }, next) => {
  if (!encrypts || !passphrase) return go(next, origin);
  remember(origin, passphrase);
  return go("recovery", origin, next);
};
var AddFolder = () => {
  const [isNew, setIsNew] = s2(false);
  const [encrypts, setEncrypts] = s2(false);
  const { fields, chosen: chosen2 } = useNewPassphrase();
  const wanted2 = { encrypts, passphrase: chosen2 };
  const encryption = /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4("label", { class: "tick", children: [
      /* @__PURE__ */ a4("input", { type: "checkbox", checked: encrypts, onChange: (event) => setEncrypts(event.currentTarget.checked) }),
      t4.encrypt
    ] }),
    encrypts && /* @__PURE__ */ a4("div", { class: "narrow", children: [
      /* @__PURE__ */ a4("p", { children: t4.encryptText }),
      fields
    ] })
  ] });
  return /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4(Title, { children: t4.whichFolder }),
    /* @__PURE__ */ a4("p", { children: t4.whichFolderWhy }),
    /* @__PURE__ */ a4("div", { class: "tabs", role: "group", "aria-label": t4.whichFolder, children: [
      /* @__PURE__ */ a4("button", { type: "button", "aria-pressed": !isNew, onClick: () => setIsNew(false), children: t4.oneOfMine }),
      /* @__PURE__ */ a4("button", { type: "button", "aria-pressed": isNew, onClick: () => setIsNew(true), children: t4.aNewOne })
    ] }),
    isNew ? /* @__PURE__ */ a4(NewFolder, { wanted: wanted2, children: encryption }) : /* @__PURE__ */ a4($, { children: [
      encryption,
      /* @__PURE__ */ a4(Choose, { wanted: wanted2 })
    ] })
  ] });
};
var NewFolder = ({ wanted: wanted2, children }) => {
  const { busy, failure, run } = useWork();
  const [name, setName] = s2("");
  const send2 = (event) => {
    event.preventDefault();
    run(async () => {
      const origin = nameFor(name, await taken());
      await post("/v1/buckets", { origin, ...keyOf(wanted2) });
      await connect(origin, keyOf(wanted2));
      leave(origin, wanted2, "folders");
    });
  };
  return /* @__PURE__ */ a4("form", { class: "narrow", onSubmit: send2, children: [
    /* @__PURE__ */ a4("label", { children: [
      t4.nameOfFolder,
      /* @__PURE__ */ a4("input", { value: name, onInput: (event) => setName(event.currentTarget.value), required: true, autocomplete: "off" })
    ] }),
    children,
    /* @__PURE__ */ a4(Trouble, { failure }),
    /* @__PURE__ */ a4("button", { type: "submit", class: "main", disabled: busy || wanted2.encrypts && !wanted2.passphrase, children: t4.makeFolder })
  ] });
};
var Choose = ({ wanted: wanted2 }) => {
  const [path2, setPath] = s2("");
  const { busy, failure, run } = useWork();
  const { data, failure: unread } = useData(
    () => ask(`/v1/places?path=${encodeURIComponent(path2)}`),
    [path2],
    false
  );
  const choose = (place2) => run(async () => {
    const origin = nameFor(place2.split("/").at(-1) ?? "", await taken());
    await post("/v1/buckets?detached=true&mount=true", { origin, from: place2, ...keyOf(wanted2) });
    leave(origin, wanted2, "begun");
  });
  const waits = busy || wanted2.encrypts && !wanted2.passphrase;
  const places = data?.places.filter((place2) => !(wanted2.encrypts && place2.archive)) ?? [];
  const label = wanted2.encrypts ? t4.encryptFolder : t4.recordFolder;
  return /* @__PURE__ */ a4("section", { class: "choose", children: [
    /* @__PURE__ */ a4(Trouble, { failure: unread, again: () => setPath("") }),
    data && /* @__PURE__ */ a4($, { children: [
      /* @__PURE__ */ a4("header", { class: "row", children: [
        /* @__PURE__ */ a4("button", { type: "button", disabled: !data.parent, onClick: () => setPath(data.parent ?? ""), children: t4.folderAbove }),
        /* @__PURE__ */ a4("code", { children: safe(data.path) })
      ] }),
      /* @__PURE__ */ a4(Trouble, { failure }),
      /* @__PURE__ */ a4("ul", { class: "places", children: places.map((place2) => /* @__PURE__ */ a4(
        OnePlace,
        {
          place: place2,
          label: label(safe(place2.name)),
          open: () => setPath(place2.path),
          choose: () => choose(place2.path),
          busy: waits
        },
        place2.path
      )) }),
      places.length === 0 && /* @__PURE__ */ a4("p", { children: t4.noPlaces }),
      data.usable && /* @__PURE__ */ a4("button", { type: "button", class: "main", disabled: waits, onClick: () => choose(data.path), children: label(safe(data.path.split("/").at(-1) ?? "")) }),
      /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4("small", { children: wanted2.encrypts ? t4.encryptCopies : t4.staysThere }) })
    ] })
  ] });
};
var OnePlace = ({ place: place2, label, open, choose, busy }) => {
  const name = safe(place2.name);
  return /* @__PURE__ */ a4("li", { children: [
    place2.archive ? /* @__PURE__ */ a4("span", { children: name }) : /* @__PURE__ */ a4("button", { type: "button", class: "plain", onClick: open, children: name }),
    place2.used ? /* @__PURE__ */ a4(Mark, { state: "none", children: t4.alreadyHere }) : /* @__PURE__ */ a4("button", { type: "button", disabled: busy, onClick: choose, "aria-label": label, children: t4.record })
  ] });
};

// src/screens/commands.tsx
var COMMANDS = {
  archive: "wizefs create NAME --kind lz",
  mount: "wizefs mount FOLDER PLACE --read-only",
  part: "wizefs proof FOLDER/FILE --range 0-999 -o part.proof",
  sharePart: "wizefs share FOLDER/FILE CONTACT --range 0-999",
  shareFolder: "wizefs share FOLDER/SUBFOLDER CONTACT",
  boxes: "wizefs box list",
  copies: "wizefs bucket copies FOLDER 2",
  repair: "wizefs repair FOLDER",
  rebuild: "wizefs stop; wizefs integrity --rebuild",
  exportKey: "wizefs wallet export default -o default.key",
  importKey: "wizefs wallet import NAME default.key",
  stop: "wizefs stop",
  help: "wizefs --help"
};
var Commands = () => /* @__PURE__ */ a4("details", { class: "card", children: [
  /* @__PURE__ */ a4("summary", { children: t4.inTerminal }),
  /* @__PURE__ */ a4("p", { children: t4.inTerminalText }),
  /* @__PURE__ */ a4("dl", { children: Object.entries(COMMANDS).map(([id, text2]) => /* @__PURE__ */ a4("div", { children: [
    /* @__PURE__ */ a4("dt", { children: t4.commands[id] }),
    /* @__PURE__ */ a4("dd", { children: /* @__PURE__ */ a4(Command, { text: text2 }) })
  ] }, id)) })
] });

// src/screens/settings.tsx
var changeLanguage = (wanted2) => {
  localStorage.setItem(LANGUAGE, wanted2);
  location.reload();
};
var Look = () => {
  const [colours, setColours] = s2(scheme());
  const change2 = (wanted2) => {
    setScheme(wanted2);
    setColours(wanted2);
  };
  return /* @__PURE__ */ a4("section", { class: "card", children: [
    /* @__PURE__ */ a4("h2", { children: t4.thisBrowser }),
    /* @__PURE__ */ a4("label", { children: [
      t4.language,
      /* @__PURE__ */ a4("select", { value: language, onChange: (event) => changeLanguage(event.currentTarget.value), children: Object.entries(LANGUAGES).map(([tag, name]) => /* @__PURE__ */ a4("option", { value: tag, lang: tag, children: name }, tag)) })
    ] }),
    /* @__PURE__ */ a4("label", { children: [
      t4.colours,
      /* @__PURE__ */ a4("select", { value: colours, onChange: (event) => change2(event.currentTarget.value), children: [
        /* @__PURE__ */ a4("option", { value: "system", children: t4.asSystem }),
        /* @__PURE__ */ a4("option", { value: "light", children: t4.light }),
        /* @__PURE__ */ a4("option", { value: "dark", children: t4.dark })
      ] })
    ] })
  ] });
};
var Settings = () => {
  const { data, failure, reload } = useData(() => ask("/v1/settings"), []);
  const { busy, failure: unsaved, run } = useWork();
  const change2 = (json) => run(async () => {
    await ask("/v1/settings", { method: "PATCH", json });
    reload();
  });
  return /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4(Title, { children: t4.screens.settings }),
    /* @__PURE__ */ a4(Look, {}),
    /* @__PURE__ */ a4(Trouble, { failure: failure ?? unsaved, again: reload }),
    data && /* @__PURE__ */ a4(Start, { settings: data, busy, change: change2 }),
    data && /* @__PURE__ */ a4(Addresses, { settings: data }),
    /* @__PURE__ */ a4("section", { class: "card", children: [
      /* @__PURE__ */ a4("h2", { children: t4.sessions }),
      /* @__PURE__ */ a4("p", { children: t4.sessionsText }),
      /* @__PURE__ */ a4("button", { type: "button", disabled: busy, onClick: () => run(endAll), children: t4.signOutAll })
    ] }),
    /* @__PURE__ */ a4(Commands, {})
  ] });
};
var LoginOffer = () => {
  const { data, reload } = useData(() => ask("/v1/settings"), []);
  const { busy, failure, run } = useWork();
  if (!data || data.login === null) return null;
  const change2 = (login) => run(async () => {
    await ask("/v1/settings", { method: "PATCH", json: { login } });
    reload();
  });
  return /* @__PURE__ */ a4("section", { class: "card", "aria-label": t4.startAtLogin, children: [
    /* @__PURE__ */ a4("label", { class: "tick", children: [
      /* @__PURE__ */ a4(
        "input",
        {
          type: "checkbox",
          checked: data.login,
          disabled: busy,
          onChange: (event) => change2(event.currentTarget.checked)
        }
      ),
      t4.startAtLogin
    ] }),
    /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4("small", { children: t4.loginWhy }) }),
    /* @__PURE__ */ a4(Trouble, { failure })
  ] });
};
var Start = ({ settings, busy, change: change2 }) => {
  const { data } = useData(() => ask("/v1/buckets"), []);
  const connected = settings.mount;
  const offered = data?.buckets.filter((bucket) => typeof bucket.locked !== "boolean") ?? [];
  const toggle = (name, wanted2) => {
    change2({ mount: wanted2 ? [...connected, name] : connected.filter((other) => other !== name) });
  };
  return /* @__PURE__ */ a4("section", { class: "card", children: [
    /* @__PURE__ */ a4("h2", { children: t4.whenStarted }),
    /* @__PURE__ */ a4("label", { class: "tick", children: [
      /* @__PURE__ */ a4(
        "input",
        {
          type: "checkbox",
          checked: settings.login === true,
          disabled: busy || settings.login === null,
          onChange: (event) => change2({ login: event.currentTarget.checked })
        }
      ),
      t4.startAtLogin
    ] }),
    /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4("small", { children: settings.login === null ? t4.noLogin : t4.loginWhy }) }),
    /* @__PURE__ */ a4("fieldset", { children: [
      /* @__PURE__ */ a4("legend", { children: t4.connectAtStart }),
      offered.map(({ origin }) => /* @__PURE__ */ a4("label", { class: "tick", children: [
        /* @__PURE__ */ a4(
          "input",
          {
            type: "checkbox",
            checked: connected.includes(origin),
            disabled: busy,
            onChange: (event) => toggle(origin, event.currentTarget.checked)
          }
        ),
        origin
      ] }, origin))
    ] }),
    /* @__PURE__ */ a4("label", { children: [
      t4.checkEvery,
      /* @__PURE__ */ a4(
        "select",
        {
          value: String(settings.verify_every),
          disabled: busy,
          onChange: (event) => change2({ verify_every: Number(event.currentTarget.value) }),
          children: [.../* @__PURE__ */ new Set([0, 1, 7, 30, settings.verify_every])].map((days) => /* @__PURE__ */ a4("option", { value: String(days), children: t4.everyDays(days) }, days))
        }
      )
    ] })
  ] });
};
var Addresses = ({ settings }) => /* @__PURE__ */ a4("section", { class: "card", children: [
  /* @__PURE__ */ a4("h2", { children: t4.thisNode }),
  /* @__PURE__ */ a4("dl", { children: [
    /* @__PURE__ */ a4("div", { children: [
      /* @__PURE__ */ a4("dt", { children: t4.rootFolder }),
      /* @__PURE__ */ a4("dd", { children: /* @__PURE__ */ a4("code", { children: settings.root }) })
    ] }),
    /* @__PURE__ */ a4("div", { children: [
      /* @__PURE__ */ a4("dt", { children: "REST" }),
      /* @__PURE__ */ a4("dd", { children: /* @__PURE__ */ a4("code", { children: settings.rest ?? t4.off }) })
    ] }),
    /* @__PURE__ */ a4("div", { children: [
      /* @__PURE__ */ a4("dt", { children: "gRPC" }),
      /* @__PURE__ */ a4("dd", { children: /* @__PURE__ */ a4("code", { children: settings.grpc ?? t4.off }) })
    ] }),
    /* @__PURE__ */ a4("div", { children: [
      /* @__PURE__ */ a4("dt", { children: t4.token }),
      /* @__PURE__ */ a4("dd", { children: settings.token ? t4.on : t4.off })
    ] }),
    /* @__PURE__ */ a4("div", { children: [
      /* @__PURE__ */ a4("dt", { children: t4.users }),
      /* @__PURE__ */ a4("dd", { children: settings.users ? settings.users.join(", ") : t4.everybody })
    ] })
  ] }),
  /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4("small", { children: t4.changedInConf }) })
] });

// src/chart.tsx
var WIDTH = 300;
var HEIGHT = 80;
var ROWS = 24;
var path = (points, least, most) => {
  const first = Date.parse(points[0]?.time ?? "");
  const span = Date.parse(points.at(-1)?.time ?? "") - first || 1;
  const at = ({ time, value }) => {
    const x4 = (Date.parse(time) - first) / span * WIDTH;
    const y5 = HEIGHT - (value - least) / (most - least || 1) * (HEIGHT - 4) - 2;
    return `${x4.toFixed(1)} ${y5.toFixed(1)}`;
  };
  return `M${points.map(at).join("L")}`;
};
var Chart = ({ title, points, show }) => {
  const values = points.map((point) => point.value);
  const [least, most] = [Math.min(...values), Math.max(...values)];
  const step = Math.max(1, Math.ceil(points.length / ROWS));
  const now2 = points.at(-1);
  return /* @__PURE__ */ a4("figure", { class: "chart", children: [
    /* @__PURE__ */ a4("figcaption", { children: [
      title,
      " ",
      /* @__PURE__ */ a4("b", { children: now2 ? show(now2.value) : "–" })
    ] }),
    points.length > 1 && /* @__PURE__ */ a4($, { children: [
      /* @__PURE__ */ a4("svg", { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: "none", "aria-hidden": "true", children: /* @__PURE__ */ a4("path", { d: path(points, least, most), "vector-effect": "non-scaling-stroke" }) }),
      /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4("small", { children: t4.between(show(least), show(most)) }) })
    ] }),
    /* @__PURE__ */ a4("details", { children: [
      /* @__PURE__ */ a4("summary", { children: t4.asTable }),
      /* @__PURE__ */ a4("table", { children: [
        /* @__PURE__ */ a4("thead", { children: /* @__PURE__ */ a4("tr", { children: [
          /* @__PURE__ */ a4("th", { scope: "col", children: t4.when }),
          /* @__PURE__ */ a4("th", { scope: "col", children: title })
        ] }) }),
        /* @__PURE__ */ a4("tbody", { children: points.filter((_5, at) => at % step === 0).map((point) => /* @__PURE__ */ a4("tr", { children: [
          /* @__PURE__ */ a4("td", { children: exact(point.time) }),
          /* @__PURE__ */ a4("td", { children: show(point.value) })
        ] }, point.time)) })
      ] })
    ] })
  ] });
};

// src/screens/status.tsx
var Status = () => {
  const { data, failure, reload } = useData(() => ask("/v1/status"), []);
  const node = data?.node;
  const ledger = data?.ledger;
  const stopped = data?.not_recording ?? [];
  return /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4(Title, { children: t4.screens.status }),
    /* @__PURE__ */ a4(Trouble, { failure, again: reload }),
    node && /* @__PURE__ */ a4("p", { class: "big", children: node.problem ? /* @__PURE__ */ a4(Mark, { state: "bad", children: safe(node.problem) }) : stopped.length > 0 ? /* @__PURE__ */ a4(Mark, { state: "warn", children: t4.foldersNotRecording(stopped.length) }) : /* @__PURE__ */ a4(Mark, { state: "ok", children: t4.nodeWorks }) }),
    stopped.map((why) => /* @__PURE__ */ a4("p", { children: [
      /* @__PURE__ */ a4("a", { href: link("folders"), children: why.bucket }),
      ": ",
      /* @__PURE__ */ a4(Stopped, { why })
    ] }, why.bucket)),
    node && ledger && /* @__PURE__ */ a4("dl", { children: [
      /* @__PURE__ */ a4("div", { children: [
        /* @__PURE__ */ a4("dt", { children: t4.version }),
        /* @__PURE__ */ a4("dd", { children: node.version })
      ] }),
      /* @__PURE__ */ a4("div", { children: [
        /* @__PURE__ */ a4("dt", { children: t4.runsSince }),
        /* @__PURE__ */ a4("dd", { children: node.since && /* @__PURE__ */ a4(Time, { of: node.since }) })
      ] }),
      /* @__PURE__ */ a4("div", { children: [
        /* @__PURE__ */ a4("dt", { children: t4.transactions }),
        /* @__PURE__ */ a4("dd", { children: number(ledger.transactions) })
      ] }),
      /* @__PURE__ */ a4("div", { children: [
        /* @__PURE__ */ a4("dt", { children: t4.waitingNow }),
        /* @__PURE__ */ a4("dd", { children: number(ledger.pending + ledger.unsettled) })
      ] })
    ] }),
    data && /* @__PURE__ */ a4(Checkpoint, { status: data, done: reload }),
    /* @__PURE__ */ a4(Day, {}),
    /* @__PURE__ */ a4(DoctorList, {})
  ] });
};
var Checkpoint = ({ status, done }) => {
  const { busy, failure, run } = useWork();
  const { witnessed, witnessed_time: time } = status.ledger;
  const keep2 = () => run(async () => {
    const note = await (await request("/log/checkpoint")).text();
    saveAs(`checkpoint-${(/* @__PURE__ */ new Date()).toISOString().slice(0, 10)}.txt`, note, "text/plain");
    await request("/v1/log/witnessed", { method: "POST", body: note });
    done();
  });
  return /* @__PURE__ */ a4("section", { class: "card", children: [
    /* @__PURE__ */ a4("h2", { children: t4.checkpoint }),
    /* @__PURE__ */ a4("p", { children: t4.checkpointWhy }),
    /* @__PURE__ */ a4("p", { children: typeof witnessed === "number" ? /* @__PURE__ */ a4(Mark, { state: "ok", children: [
      t4.checkpointKept(number(witnessed)),
      " ",
      time && /* @__PURE__ */ a4(Time, { of: time })
    ] }) : /* @__PURE__ */ a4(Mark, { state: "warn", children: t4.checkpointNone }) }),
    typeof witnessed === "number" && /* @__PURE__ */ a4("p", { children: t4.checkpointWhere }),
    /* @__PURE__ */ a4(Trouble, { failure }),
    /* @__PURE__ */ a4("button", { type: "button", disabled: busy, onClick: keep2, children: t4.keepCheckpoint })
  ] });
};
var Day = () => {
  const { data, failure } = useData(() => ask("/v1/samples"), []);
  const samples = data?.samples ?? [];
  const charts = [
    [t4.recordedChart, (sample) => sample.transactions, number],
    [t4.waitingChart, (sample) => sample.pending + sample.unsettled, number],
    [t4.memoryChart, (sample) => sample.memory, size],
    [t4.diskChart, (sample) => sample.free, size]
  ];
  return /* @__PURE__ */ a4("section", { "aria-label": t4.lastDay, children: [
    /* @__PURE__ */ a4("h2", { children: t4.lastDay }),
    /* @__PURE__ */ a4(Trouble, { failure }),
    /* @__PURE__ */ a4("div", { class: "charts", children: charts.map(([title, value, show]) => /* @__PURE__ */ a4(
      Chart,
      {
        title,
        points: samples.map((sample) => ({ time: sample.time, value: value(sample) })),
        show
      },
      title
    )) })
  ] });
};
var STATES = { ok: "ok", fixed: "ok", warning: "warn", error: "bad" };
var Findings = ({ checks }) => /* @__PURE__ */ a4("ul", { class: "results", children: checks.map((check) => /* @__PURE__ */ a4("li", { children: [
  /* @__PURE__ */ a4(Mark, { state: STATES[check.status] ?? "none", children: t4.checks[check.check] ?? check.check }),
  ": ",
  safe(check.message),
  check.hint && /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4("br", {}),
    /* @__PURE__ */ a4("small", { children: safe(check.hint) })
  ] })
] }, check.check + check.message)) });
var DoctorList = () => {
  const { data, failure, reload } = useData(() => ask("/v1/doctor"), [], false);
  const { busy, failure: unfixed, run } = useWork();
  const fix = () => run(async () => {
    await post("/v1/doctor/fix");
    reload();
  });
  const checks = data?.checks ?? [];
  const bad = checks.filter((check) => STATES[check.status] !== "ok");
  const fine = checks.filter((check) => STATES[check.status] === "ok");
  return /* @__PURE__ */ a4("section", { "aria-label": t4.doctor, children: [
    /* @__PURE__ */ a4("h2", { children: t4.doctor }),
    /* @__PURE__ */ a4(Trouble, { failure: failure ?? unfixed, again: reload }),
    bad.length > 0 && /* @__PURE__ */ a4(Findings, { checks: bad }),
    bad.length > 0 && /* @__PURE__ */ a4("button", { type: "button", disabled: busy, onClick: fix, children: t4.fix }),
    fine.length > 0 && /* @__PURE__ */ a4("details", { children: [
      /* @__PURE__ */ a4("summary", { children: t4.checksFine(fine.length) }),
      /* @__PURE__ */ a4(Findings, { checks: fine })
    ] })
  ] });
};

// src/screens/begun.tsx
var text = (bucket) => {
  const files = bucket.importing?.progress?.files ?? bucket.files;
  const bytes = bucket.importing?.progress?.bytes ?? bucket.bytes;
  const counted = t4.files(files, number(files));
  return bucket.importing ? t4.importing(counted, size(bytes)) : t4.imported(counted, size(bytes));
};
var Begun = ({ bucket: name }) => {
  const { data, failure, reload } = useData(() => ask("/v1/buckets"), []);
  const { data: status } = useData(() => ask("/v1/status"), []);
  const bucket = data?.buckets.find((one) => one.origin === name);
  const isDone = !!bucket && !bucket.importing;
  const stopped = data?.not_recording?.find((one) => one.bucket === name && one.reason === "failed");
  const left2 = data?.not_imported?.find((one) => one.bucket === name);
  useProgress(!isDone, reload);
  return /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4(Title, { children: name }),
    /* @__PURE__ */ a4(Trouble, { failure, again: reload }),
    bucket && /* @__PURE__ */ a4($, { children: [
      /* @__PURE__ */ a4(Said, { text: text(bucket), done: isDone }),
      /* @__PURE__ */ a4("p", { class: "big", "aria-hidden": "true", children: /* @__PURE__ */ a4(Mark, { state: !isDone ? "busy" : stopped ?? left2 ? "warn" : "ok", children: text(bucket) }) }),
      left2 && /* @__PURE__ */ a4(LeftOut, { left: left2 }),
      stopped && /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4(Stopped, { why: stopped }) }),
      bucket.importing?.failure && /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4(Mark, { state: "bad", children: bucket.importing.failure }) }),
      !isDone && /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4("small", { children: t4.mayClose }) })
    ] }),
    /* @__PURE__ */ a4("h2", { children: t4.offers }),
    /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4("a", { class: "button main", href: link("folders", name), children: t4.openFolder(name) }) }),
    status && /* @__PURE__ */ a4(Checkpoint, { status, done: reload }),
    /* @__PURE__ */ a4(LoginOffer, {})
  ] });
};

// src/proof/text.ts
var MOST_NOTE = 1 << 20;
var MOST_SAVED_NOTE = 4 * MOST_NOTE;

// src/screens/check.tsx
var load = () => import("./proof.js");
var Check = () => {
  const place2 = _2(null);
  const { failure, run } = useWork();
  y2(
    () => run(async () => {
      const { showChecker } = await load();
      if (place2.current) showChecker(place2.current, t4.checker, region);
    }),
    []
  );
  return /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4("header", { class: "head", children: [
      /* @__PURE__ */ a4(Title, { children: t4.screens.check }),
      /* @__PURE__ */ a4("a", { class: "button", href: "/ui/check.html", download: "check.html", children: t4.saveChecker })
    ] }),
    /* @__PURE__ */ a4("p", { children: t4.whereProofs }),
    /* @__PURE__ */ a4(Trouble, { failure }),
    /* @__PURE__ */ a4("div", { class: "checker", ref: place2 }),
    /* @__PURE__ */ a4(Kept, {})
  ] });
};
var since = async (size2) => {
  try {
    return (await ask(`/v1/log/since/${size2}`)).proof;
  } catch (error) {
    if (error instanceof Failure && error.kind === "usage") return null;
    throw error;
  }
};
var Kept = () => {
  const input = _2(null);
  const [result, setResult] = s2(null);
  const { busy, failure, run } = useWork();
  const compare = ({ currentTarget: chooser }) => {
    const file = chooser.files?.[0];
    if (!file) return;
    chooser.value = "";
    setResult(null);
    run(async () => {
      const { compareKept } = await load();
      const { ledger } = await ask("/v1/status");
      setResult(
        await compareKept(new Uint8Array(await file.slice(0, MOST_SAVED_NOTE).arrayBuffer()), ledger.vkey, since)
      );
    });
  };
  return /* @__PURE__ */ a4("section", { class: "card", children: [
    /* @__PURE__ */ a4("h2", { children: t4.keptCheckpoint }),
    /* @__PURE__ */ a4("p", { children: t4.keptCheckpointText }),
    /* @__PURE__ */ a4("button", { type: "button", disabled: busy, onClick: () => input.current?.click(), children: t4.chooseCheckpoint }),
    /* @__PURE__ */ a4("input", { ref: input, type: "file", hidden: true, "aria-label": t4.chooseCheckpoint, onChange: compare }),
    /* @__PURE__ */ a4("p", { role: "status", children: [
      result?.verdict === "continued" && /* @__PURE__ */ a4(Mark, { state: "ok", children: t4.onlyGrew(number(result.size)) }),
      result && result.verdict !== "continued" && /* @__PURE__ */ a4(Mark, { state: "bad", children: t4.notContinued[result.verdict] })
    ] }),
    /* @__PURE__ */ a4(Trouble, { failure })
  ] });
};

// src/screens/copies.tsx
var Copies = ({ nodes }) => {
  const { data, failure, reload } = useData(
    () => ask("/v1/nodes/copies"),
    [nodes.map((node) => [node.name, node.reachable])]
  );
  const buckets = data?.buckets ?? [];
  useProgress(
    buckets.some(({ copies }) => copies.some(({ state }) => state === "copying")),
    reload
  );
  return /* @__PURE__ */ a4("section", { "aria-label": t4.whichWhere, children: [
    /* @__PURE__ */ a4("h2", { children: t4.whichWhere }),
    /* @__PURE__ */ a4(Trouble, { failure, again: reload }),
    data && buckets.length === 0 && /* @__PURE__ */ a4("p", { children: t4.noSharedFolder }),
    buckets.length > 0 && /* @__PURE__ */ a4("table", { class: "boxed", children: [
      /* @__PURE__ */ a4("thead", { children: /* @__PURE__ */ a4("tr", { children: [
        /* @__PURE__ */ a4("th", { scope: "col", children: t4.folder }),
        /* @__PURE__ */ a4("th", { scope: "col", children: t4.changedOn }),
        /* @__PURE__ */ a4("th", { scope: "col", children: t4.copiesOn }),
        /* @__PURE__ */ a4("th", { scope: "col", children: /* @__PURE__ */ a4("span", { class: "unseen", children: t4.more }) })
      ] }) }),
      /* @__PURE__ */ a4("tbody", { children: buckets.map((bucket) => /* @__PURE__ */ a4(Row, { bucket, nodes, done: reload }, bucket.bucket)) })
    ] })
  ] });
};
var CopyState = ({ copy }) => {
  switch (copy.state) {
    case "complete":
      return /* @__PURE__ */ a4(Mark, { state: "ok", children: copy.node });
    case "copying":
      return /* @__PURE__ */ a4(Mark, { state: "busy", children: t4.beingCopied(copy.node) });
    default:
      return /* @__PURE__ */ a4(Mark, { state: "none", children: t4.notAsked(copy.node) });
  }
};
var Row = ({ bucket, nodes, done }) => {
  const [hands, setHands] = s2(false);
  const [taken2, setTaken] = s2(null);
  const home = nodes.find((node) => node.name === bucket.home);
  const others = nodes.filter((node) => node !== home && node.reachable);
  return /* @__PURE__ */ a4("tr", { children: [
    /* @__PURE__ */ a4("th", { scope: "row", children: bucket.bucket }),
    /* @__PURE__ */ a4("td", { children: [
      home ? home.name : t4.hasLeft,
      home?.own && /* @__PURE__ */ a4("small", { children: [
        " ",
        t4.thatIsHere
      ] })
    ] }),
    /* @__PURE__ */ a4("td", { children: bucket.copies.length === 0 ? t4.noCopy : bucket.copies.map((copy) => /* @__PURE__ */ a4("div", { children: /* @__PURE__ */ a4(CopyState, { copy }) }, copy.node)) }),
    /* @__PURE__ */ a4("td", { class: "num", children: [
      home?.own && others.length > 0 && /* @__PURE__ */ a4("button", { type: "button", onClick: () => setHands(true), children: t4.handOver }),
      !home?.reachable && /* @__PURE__ */ a4("button", { type: "button", onClick: () => setHands(true), children: t4.takeOver }),
      hands && home?.own && /* @__PURE__ */ a4(HandOver, { bucket, others, close: () => setHands(false), done }),
      hands && !home?.own && /* @__PURE__ */ a4(
        TakeOver,
        {
          bucket,
          own: nodes.find((node) => node.own)?.name ?? "",
          close: () => setHands(false),
          done: (reply2) => {
            setTaken(reply2);
            done();
          }
        }
      ),
      taken2 && taken2.missing > 0 && /* @__PURE__ */ a4(Missing, { taken: taken2, close: () => setTaken(null) })
    ] })
  ] });
};
var hand = async (name, node) => {
  const { buckets } = await ask("/v1/buckets");
  const isConnected = buckets.some((bucket) => bucket.origin === name && bucket.state === "mounted");
  if (isConnected) await post(`/v1/buckets/${name}/unmount`);
  try {
    await ask(`/v1/buckets/${name}/home`, { method: "PUT", json: { node } });
  } finally {
    if (isConnected) await post(`/v1/buckets/${name}/mount`, {});
  }
};
var HandOver = ({ bucket, others, close, done }) => {
  const { busy, failure, run } = useWork();
  const [chosen2, setChosen] = s2(others[0]?.name ?? "");
  const send2 = (event) => {
    event.preventDefault();
    run(async () => {
      await hand(bucket.bucket, chosen2);
      close();
      done();
    });
  };
  return /* @__PURE__ */ a4(Dialog, { title: t4.handOverTitle(bucket.bucket), close, children: /* @__PURE__ */ a4("form", { onSubmit: send2, children: [
    /* @__PURE__ */ a4("label", { children: [
      t4.handTo,
      /* @__PURE__ */ a4("select", { value: chosen2, onChange: (event) => setChosen(event.currentTarget.value), children: others.map((node) => /* @__PURE__ */ a4("option", { value: node.name, children: node.name }, node.name)) })
    ] }),
    /* @__PURE__ */ a4("p", { children: t4.handOverText(chosen2) }),
    /* @__PURE__ */ a4(Trouble, { failure }),
    /* @__PURE__ */ a4("div", { class: "row", children: [
      /* @__PURE__ */ a4("button", { type: "submit", class: "main", disabled: busy, children: busy ? t4.handingOver : t4.handOver }),
      /* @__PURE__ */ a4("button", { type: "button", onClick: close, children: t4.cancel })
    ] })
  ] }) });
};
var TakeOver = ({ bucket, own, close, done }) => {
  const { busy, failure, run } = useWork();
  const take = () => run(async () => {
    const json = { node: own, force: true };
    const reply2 = await ask(`/v1/buckets/${bucket.bucket}/home`, { method: "PUT", json });
    close();
    done(reply2);
  });
  return /* @__PURE__ */ a4(Dialog, { title: t4.takeOverTitle(bucket.bucket), close, children: [
    /* @__PURE__ */ a4("p", { children: t4.takeOverText(bucket.home ?? t4.hasLeft) }),
    /* @__PURE__ */ a4(Trouble, { failure }),
    /* @__PURE__ */ a4("div", { class: "row", children: [
      /* @__PURE__ */ a4("button", { type: "button", class: "danger", disabled: busy, onClick: take, children: t4.takeOver }),
      /* @__PURE__ */ a4("button", { type: "button", onClick: close, children: t4.cancel })
    ] })
  ] });
};
var Missing = ({ taken: taken2, close }) => /* @__PURE__ */ a4(Dialog, { title: t4.takenWithout(taken2.bucket, taken2.missing), close, children: /* @__PURE__ */ a4("ul", { children: taken2.lacking?.map(({ path: path2 }) => /* @__PURE__ */ a4("li", { children: safe(path2) }, path2)) }) });

// src/screens/join.tsx
var LINE = /^(?:wizefs join )?((?:[\w.-]+|\[[\da-f:.]+\]):\d{1,5}\/[1-9A-HJ-NP-Za-km-z]{40,60})$/i;
var invitationIn = (text2) => LINE.exec(text2.trim().replace(/\s+/g, " "))?.[1] ?? null;
var Join = () => {
  const { data: status } = useData(() => ask("/v1/status"), []);
  const { data } = useData(() => ask("/v1/buckets"), []);
  const [begun, setBegun] = s2(null);
  const pid = status?.node.pid ?? null;
  const hasFailed = begun !== null && pid !== begun.pid;
  return /* @__PURE__ */ a4("section", { class: "card", "aria-label": t4.joinOthers, children: [
    /* @__PURE__ */ a4("h2", { children: t4.joinOthers }),
    begun && !hasFailed && /* @__PURE__ */ a4("p", { role: "status", children: /* @__PURE__ */ a4(Mark, { state: "busy", children: t4.isJoining(begun.host) }) }),
    hasFailed && /* @__PURE__ */ a4("p", { role: "alert", children: /* @__PURE__ */ a4(Mark, { state: "bad", children: t4.joinFailed(begun.host) }) }),
    data && data.buckets.length > 0 && /* @__PURE__ */ a4("p", { children: [
      t4.joinNeedsNone,
      " ",
      /* @__PURE__ */ a4("a", { href: link("folders"), children: t4.folders })
    ] }),
    data?.buckets.length === 0 && (!begun || hasFailed) && /* @__PURE__ */ a4(Line, { begun: (host) => setBegun({ host, pid }) })
  ] });
};
var Line = ({ begun }) => {
  const { busy, failure, run } = useWork();
  const [text2, setText] = s2("");
  const [name, setName] = s2("");
  const invitation = invitationIn(text2);
  const send2 = (event) => {
    event.preventDefault();
    run(async () => {
      const { host } = await post("/v1/nodes/join", {
        invitation,
        ...name.trim() ? { name: name.trim() } : {}
      });
      awaited.value = t4.isJoining(host);
      begun(host);
    });
  };
  const isByHand = failure?.kind === "unsupported" && invitation;
  return /* @__PURE__ */ a4("form", { class: "narrow", onSubmit: send2, children: [
    /* @__PURE__ */ a4("p", { children: t4.joinText }),
    /* @__PURE__ */ a4("label", { children: [
      t4.joinLine,
      /* @__PURE__ */ a4(
        "input",
        {
          value: text2,
          required: true,
          autocomplete: "off",
          spellcheck: false,
          onInput: (event) => setText(event.currentTarget.value)
        }
      )
    ] }),
    /* @__PURE__ */ a4("p", { role: "status", children: text2.trim() && !invitation && /* @__PURE__ */ a4(Mark, { state: "bad", children: t4.noInvitation }) }),
    /* @__PURE__ */ a4("label", { children: [
      t4.nameOfComputer,
      /* @__PURE__ */ a4(
        "input",
        {
          value: name,
          autocomplete: "off",
          pattern: "[A-Za-z0-9][A-Za-z0-9._\\-]*",
          onInput: (event) => setName(event.currentTarget.value)
        }
      )
    ] }),
    isByHand ? /* @__PURE__ */ a4($, { children: [
      /* @__PURE__ */ a4("p", { children: t4.joinByHand }),
      /* @__PURE__ */ a4(Command, { text: `wizefs join ${invitation}` })
    ] }) : /* @__PURE__ */ a4(Trouble, { failure }),
    /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4("small", { children: t4.joinMeans }) }),
    /* @__PURE__ */ a4("button", { type: "submit", class: "main", disabled: busy || !invitation, children: t4.join })
  ] });
};

// src/screens/computers.tsx
var Computers = () => {
  const { data, failure, reload } = useData(() => ask("/v1/nodes"), []);
  const { data: status } = useData(() => ask("/v1/status"), []);
  const [invites, setInvites] = s2(false);
  useProgress(true, reload);
  const nodes = data?.nodes ?? [];
  return /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4("header", { class: "head", children: [
      /* @__PURE__ */ a4(Title, { children: t4.screens.computers }),
      /* @__PURE__ */ a4("button", { type: "button", class: "main", onClick: () => setInvites(true), children: t4.addComputer })
    ] }),
    /* @__PURE__ */ a4(Trouble, { failure, again: reload }),
    data && nodes.length < 2 && /* @__PURE__ */ a4($, { children: [
      /* @__PURE__ */ a4("p", { class: "empty", children: t4.onlyThisComputer }),
      /* @__PURE__ */ a4(Join, {})
    ] }),
    nodes.length > 1 && /* @__PURE__ */ a4($, { children: [
      /* @__PURE__ */ a4("p", { class: "big", children: /* @__PURE__ */ a4(Agreement, { nodes, pending: status?.ledger.pending ?? 0 }) }),
      /* @__PURE__ */ a4("ul", { class: "cards", children: nodes.map((node) => /* @__PURE__ */ a4(Card, { node, done: reload }, node.number)) }),
      /* @__PURE__ */ a4(Copies, { nodes }),
      !hasMajority(nodes) && /* @__PURE__ */ a4(GoOnAlone, { done: reload })
    ] }),
    invites && /* @__PURE__ */ a4(Invite, { close: () => setInvites(false) })
  ] });
};
var hasMajority = (nodes) => {
  const voters = nodes.filter((node) => node.role !== "follower" && node.role !== "wallet");
  return voters.filter((node) => node.reachable).length * 2 > voters.length;
};
var Agreement = ({ nodes, pending }) => {
  if (!hasMajority(nodes)) return /* @__PURE__ */ a4(Mark, { state: "warn", children: t4.tooFewComputers });
  if (pending > 0) return /* @__PURE__ */ a4(Mark, { state: "busy", children: t4.notFinalYet(pending, number(pending)) });
  return /* @__PURE__ */ a4(Mark, { state: "ok", children: t4.allFinal });
};
var StateOf = ({ node }) => {
  if (node.own) return /* @__PURE__ */ a4(Mark, { state: "ok", children: t4.thisComputer });
  if (!node.reachable) return /* @__PURE__ */ a4(Mark, { state: "bad", children: t4.isAway });
  if (node.behind) return /* @__PURE__ */ a4(Mark, { state: "busy", children: t4.isBehind(node.behind, number(node.behind)) });
  return /* @__PURE__ */ a4(Mark, { state: "ok", children: t4.hasHistory });
};
var Card = ({ node, done }) => {
  const [leaves, setLeaves] = s2(false);
  return /* @__PURE__ */ a4("li", { class: "card", children: [
    /* @__PURE__ */ a4("h2", { children: node.name }),
    /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4(StateOf, { node }) }),
    /* @__PURE__ */ a4("p", { class: "where", children: node.address ? /* @__PURE__ */ a4("code", { children: node.address }) : t4.noAddressYet }),
    /* @__PURE__ */ a4("div", { class: "row", children: /* @__PURE__ */ a4(More, { label: t4.moreOf(node.name), children: /* @__PURE__ */ a4("button", { type: "button", onClick: () => setLeaves(true), children: t4.takeAway }) }) }),
    leaves && /* @__PURE__ */ a4(TakeAway, { node, close: () => setLeaves(false), done })
  ] });
};
var TakeAway = ({ node, close, done }) => {
  const { busy, failure, run } = useWork();
  const leave2 = () => run(async () => {
    await ask(`/v1/nodes/${encodeURIComponent(node.name)}`, { method: "DELETE" });
    close();
    done();
  });
  return /* @__PURE__ */ a4(Dialog, { title: t4.takeAwayTitle(node.name), close, children: [
    /* @__PURE__ */ a4("p", { children: t4.takeAwayText(node.name) }),
    /* @__PURE__ */ a4(Trouble, { failure }),
    /* @__PURE__ */ a4("div", { class: "row", children: [
      /* @__PURE__ */ a4("button", { type: "button", class: "danger", disabled: busy, onClick: leave2, children: t4.takeAwayTitle(node.name) }),
      /* @__PURE__ */ a4("button", { type: "button", onClick: close, children: t4.cancel })
    ] })
  ] });
};
var Invite = ({ close }) => {
  const { busy, failure, run } = useWork();
  const [at, setAt] = s2("");
  const [made, setMade] = s2(null);
  const invite = (event) => {
    event.preventDefault();
    run(async () => setMade(await post("/v1/nodes/invite", at.trim() ? { at: at.trim() } : {})));
  };
  return /* @__PURE__ */ a4(Dialog, { title: t4.addComputer, close, children: made ? /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4("p", { children: t4.inviteLine }),
    /* @__PURE__ */ a4(Command, { text: `wizefs join ${made.invitation}` }),
    /* @__PURE__ */ a4("p", { children: [
      t4.inviteOnce,
      " ",
      /* @__PURE__ */ a4(Time, { of: made.until }),
      "."
    ] }),
    /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4("small", { children: t4.inviteSees }) })
  ] }) : /* @__PURE__ */ a4("form", { onSubmit: invite, children: [
    /* @__PURE__ */ a4("p", { children: t4.inviteText }),
    /* @__PURE__ */ a4("details", { children: [
      /* @__PURE__ */ a4("summary", { children: t4.inviteAddress }),
      /* @__PURE__ */ a4("label", { children: [
        t4.inviteAt,
        /* @__PURE__ */ a4(
          "input",
          {
            value: at,
            placeholder: "office.example",
            autocomplete: "off",
            spellcheck: false,
            onInput: (event) => setAt(event.currentTarget.value)
          }
        )
      ] })
    ] }),
    /* @__PURE__ */ a4(Trouble, { failure }),
    /* @__PURE__ */ a4("div", { class: "row", children: /* @__PURE__ */ a4("button", { type: "submit", class: "main", disabled: busy, children: t4.makeInvitation }) })
  ] }) });
};
var GoOnAlone = ({ done }) => {
  const { busy, failure, run } = useWork();
  const [asks, setAsks] = s2(false);
  const recover = () => run(async () => {
    await post("/v1/nodes/recover");
    setAsks(false);
    done();
  });
  return /* @__PURE__ */ a4("section", { class: "card", children: [
    /* @__PURE__ */ a4("h2", { children: t4.lostForGood }),
    /* @__PURE__ */ a4("p", { children: t4.lostForGoodText }),
    /* @__PURE__ */ a4("button", { type: "button", onClick: () => setAsks(true), children: t4.goOnAlone }),
    asks && /* @__PURE__ */ a4(Dialog, { title: t4.goOnAlone, close: () => setAsks(false), children: [
      /* @__PURE__ */ a4("p", { children: t4.goOnAloneText }),
      /* @__PURE__ */ a4(Trouble, { failure }),
      /* @__PURE__ */ a4("div", { class: "row", children: [
        /* @__PURE__ */ a4("button", { type: "button", class: "danger", disabled: busy, onClick: recover, children: t4.goOnAlone }),
        /* @__PURE__ */ a4("button", { type: "button", onClick: () => setAsks(false), children: t4.cancel })
      ] })
    ] })
  ] });
};

// src/form.tsx
var Ask = ({ title, action, isFinal, send: send2, close, children }) => {
  const { busy, failure, run } = useWork();
  const submit = (event) => {
    event.preventDefault();
    const form = new FormData(event.target);
    run(() => send2((name) => String(form.get(name) ?? "")).then(close));
  };
  return /* @__PURE__ */ a4(Dialog, { title, close, children: /* @__PURE__ */ a4("form", { onSubmit: submit, autocomplete: "off", children: [
    children,
    /* @__PURE__ */ a4(Trouble, { failure, isOpen: true }),
    /* @__PURE__ */ a4("div", { class: "row", children: [
      /* @__PURE__ */ a4("button", { type: "submit", class: isFinal ? "danger" : "main", disabled: busy, children: action }),
      /* @__PURE__ */ a4("button", { type: "button", onClick: close, children: t4.cancel })
    ] })
  ] }) });
};
var Until = ({ label, required }) => (
  // Swedish dates have the form that the field wants.
  /* @__PURE__ */ a4("label", { children: [
    label,
    /* @__PURE__ */ a4(
      "input",
      {
        type: "date",
        name: "until",
        min: new Date(now.value).toLocaleDateString("sv"),
        max: "9998-12-31",
        required
      }
    )
  ] })
);
var untilOf = (field) => field("until") ? (/* @__PURE__ */ new Date(`${field("until")}T23:59:59`)).toISOString() : null;
var Choose2 = ({ label, isMain, isFolder, multiple, take }) => {
  const input = _2(null);
  const change2 = (field) => {
    const [first, ...others] = field.files ?? [];
    field.value = "";
    if (first) take([first, ...others]);
  };
  return /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4("button", { type: "button", class: isMain ? "main" : "", onClick: () => input.current?.click(), children: label }),
    /* @__PURE__ */ a4(
      "input",
      {
        ref: input,
        type: "file",
        hidden: true,
        "aria-label": label,
        ...{ multiple, webkitdirectory: isFolder },
        onChange: (event) => change2(event.currentTarget)
      }
    )
  ] });
};

// src/screens/attach.tsx
var MOST = 100;
var namesIn = async ([bucket, ...folder], filter) => {
  if (!bucket)
    return (await ask("/v1/buckets")).buckets.map(({ origin }) => `${origin}/`).filter((name) => name.includes(filter));
  const { entries } = await ask(
    `/v1/buckets/${bucket}/entries/${encode(folder.join("/"))}?n=${MOST}&name=${encodeURIComponent(filter)}`
  );
  return entries.map(({ path: path2, kind }) => last(path2 ?? "") + (kind === "directory" ? "/" : ""));
};
var Attach = ({ take, close }) => {
  const [place2, setPlace] = s2([]);
  const [filter, setFilter] = s2("");
  const field = _2(null);
  const { data, failure } = useData(() => namesIn(place2, filter), [place2, filter], false);
  const { busy, failure: unstored, run } = useWork();
  const [bucket = "", ...folder] = place2;
  const enter = (next) => {
    setPlace(next);
    setFilter("");
    field.current?.focus();
  };
  const choose = (name) => {
    take({ bucket, path: [...folder, name].join("/") });
    close();
  };
  const store2 = async (file) => {
    await upload(fileUrl(bucket, encode([...folder, file.name].join("/"))), file, {
      headers: { "if-none-match": "*" }
    }).catch((error) => {
      throw failureOf(error).kind === "precondition" ? new Failure("file-exists", file.name) : error;
    });
    choose(file.name);
  };
  return /* @__PURE__ */ a4(Dialog, { title: safe(place2.join("/")) || t4.chooseInFolders, close, children: [
    /* @__PURE__ */ a4("label", { children: [
      t4.filter,
      /* @__PURE__ */ a4("input", { ref: field, type: "search", value: filter, onInput: (event) => setFilter(event.currentTarget.value) })
    ] }),
    bucket && /* @__PURE__ */ a4("div", { class: "row", children: [
      /* @__PURE__ */ a4("button", { type: "button", onClick: () => enter(place2.slice(0, -1)), children: t4.folderAbove }),
      /* @__PURE__ */ a4(Choose2, { label: t4.mail.storeHere, take: ([file]) => run(() => store2(file)) })
    ] }),
    busy && /* @__PURE__ */ a4("progress", { "aria-label": t4.upload }),
    /* @__PURE__ */ a4(Trouble, { failure: failure ?? unstored }),
    /* @__PURE__ */ a4("ul", { class: "places", children: data?.map((name) => /* @__PURE__ */ a4("li", { children: /* @__PURE__ */ a4(
      "button",
      {
        type: "button",
        class: "plain",
        onClick: () => name.endsWith("/") ? enter([...place2, name.slice(0, -1)]) : choose(name),
        children: safe(name)
      }
    ) }, name)) }),
    data?.length === MOST && /* @__PURE__ */ a4("p", { children: t4.mail.moreNames })
  ] });
};

// src/screens/letter.tsx
var ANYBODY = "passphrase";
var SEEN = "wizefs-seen-";
var passphrases = /* @__PURE__ */ new Map();
var IN_PAGE = 32 << 20;
var nameOf = (who) => who === ANYBODY ? t4.mail.anybody : safe(who);
var STATES2 = { waiting: "busy", posted: "busy", "by-hand": "warn", received: "ok", failed: "bad" };
var Delivery = ({
  message: { state, ended, removed, until, problem, mine }
}) => {
  if (ended)
    return /* @__PURE__ */ a4(Mark, { state: "none", children: [
      t4.mail.ended(local(ended)),
      " ",
      mine && removed && t4.mail.removed
    ] });
  return /* @__PURE__ */ a4($, { children: [
    mine && /* @__PURE__ */ a4(Mark, { state: STATES2[state], children: t4.mail.states[state] }),
    " ",
    problem && safe(problem),
    " ",
    until && t4.mail.until(local(until))
  ] });
};
var linkTo = ({ bucket, path: path2 }) => link("file", bucket, encode(path2));
var Attached = ({ file: { name, at, range, proven, size: bytes } }) => /* @__PURE__ */ a4("p", { class: "attached", children: [
  at ? /* @__PURE__ */ a4("a", { href: linkTo(at), children: safe(name) }) : safe(name),
  " ",
  /* @__PURE__ */ a4("small", { children: [
    size(bytes),
    range && `, ${t4.mail.part(number(range[0] ?? 0), number(range[1] ?? 0))}`,
    at && proven && `, ${t4.mail.proven}`,
    at && !proven && !range && `, ${t4.mail.foreign}`
  ] })
] });
var Letter = ({ message, reload }) => {
  const { id, who, mine, text: text2, files, sealed, state, ended } = message;
  const [ends, setEnds] = s2(false);
  const end = () => ask(`/v1/messages/${encodeURIComponent(who)}/${id}`, { method: "DELETE" }).then(reload);
  return /* @__PURE__ */ a4("li", { class: mine ? "card mine" : "card", children: [
    /* @__PURE__ */ a4("p", { class: "where", children: [
      /* @__PURE__ */ a4("b", { children: mine ? t4.mail.you : nameOf(who) }),
      " ",
      /* @__PURE__ */ a4(Moment, { of: message.time })
    ] }),
    text2 && /* @__PURE__ */ a4("p", { class: "written", dir: "auto", children: safeText(text2) }),
    files.map((file) => /* @__PURE__ */ a4(Attached, { file }, file.name)),
    /* @__PURE__ */ a4("p", { class: "where", children: /* @__PURE__ */ a4(Delivery, { message }) }),
    sealed && state === "by-hand" && !ended && /* @__PURE__ */ a4(ByHand, { message, sealed }),
    /* @__PURE__ */ a4("p", { class: "command where", children: [
      /* @__PURE__ */ a4("a", { href: linkTo(message.note), children: t4.mail.note }),
      mine && files.length > 0 && !ended && /* @__PURE__ */ a4("button", { type: "button", class: "plain", onClick: () => setEnds(true), children: t4.mail.end })
    ] }),
    ends && /* @__PURE__ */ a4(Ask, { title: t4.mail.end, action: t4.mail.end, isFinal: true, send: end, close: () => setEnds(false), children: /* @__PURE__ */ a4("p", { children: state === "by-hand" ? t4.mail.endByHand : t4.mail.endText }) })
  ] });
};
var inPage = async (name, sealed) => {
  const bytes = new Uint8Array(await sealed.arrayBuffer());
  let text2 = "";
  for (let at = 0; at < bytes.length; at += 8192) text2 += String.fromCharCode(...bytes.subarray(at, at + 8192));
  const page = await (await request("/ui/open.html")).text();
  return page.replace("<main>", () => `<main data-name="${encodeURIComponent(name)}" data-sealed="${btoa(text2)}">`);
};
var ByHand = ({
  message: {
    id,
    who,
    files: [file]
  },
  sealed
}) => {
  const { busy, failure, run } = useWork();
  const name = file ? last(file.name) : id;
  const content = async () => (await request(fileUrl(sealed.bucket, encode(sealed.path)))).blob();
  const savePage = async () => saveAs(`${name}.html`, await inPage(name, await content()), "text/html");
  const [fits, passphrase] = [(file?.size ?? 0) <= IN_PAGE, passphrases.get(id)];
  return /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4("div", { class: "row", children: [
      who === ANYBODY && fits && /* @__PURE__ */ a4("button", { type: "button", class: "main", disabled: busy, onClick: () => run(savePage), children: t4.proofAsPage }),
      /* @__PURE__ */ a4("button", { type: "button", disabled: busy, onClick: () => run(async () => saveAs(`${name}.age`, await content())), children: t4.mail.saveSealed }),
      who === ANYBODY && !fits && /* @__PURE__ */ a4("a", { class: "button", href: "/ui/open.html", download: "open.html", children: t4.mail.saveOpener })
    ] }),
    passphrase && /* @__PURE__ */ a4($, { children: [
      /* @__PURE__ */ a4("p", { children: t4.mail.tellPassphrase }),
      /* @__PURE__ */ a4(Command, { text: passphrase })
    ] }),
    /* @__PURE__ */ a4(Trouble, { failure })
  ] });
};

// src/screens/messages.tsx
var openSealed = async (file) => {
  const { messages } = JSON.parse(await upload("/v1/letters", file));
  go("messages", encodeURIComponent(messages[0]?.who ?? ""));
};
var Messages = () => {
  const { data, failure, reload } = useData(() => ask("/v1/contacts"), []);
  const { busy, failure: unopened, run } = useWork();
  const [asks, setAsks] = s2(null);
  const close = () => setAsks(null);
  return /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4("header", { class: "head", children: [
      /* @__PURE__ */ a4(Title, { children: t4.screens.messages }),
      /* @__PURE__ */ a4("div", { class: "row", children: [
        /* @__PURE__ */ a4(Choose2, { label: t4.mail.openSealed, take: ([file]) => run(() => openSealed(file)) }),
        /* @__PURE__ */ a4("button", { type: "button", onClick: () => setAsks("card"), children: t4.mail.myCard }),
        /* @__PURE__ */ a4("button", { type: "button", class: "main", onClick: () => setAsks("contact"), children: t4.mail.addContact })
      ] })
    ] }),
    /* @__PURE__ */ a4("p", { children: t4.mail.explained }),
    busy && /* @__PURE__ */ a4(Mark, { state: "busy", children: t4.hashing }),
    failure?.kind === "passphrase" ? /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4("a", { href: link("folders"), children: t4.mail.locked }) }) : /* @__PURE__ */ a4(Trouble, { failure, again: reload }),
    /* @__PURE__ */ a4(Trouble, { failure: unopened, isOpen: true }),
    data?.problems?.map((problem) => /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4(Mark, { state: "warn", children: safe(problem) }) }, problem)),
    data?.contacts.length === 0 && /* @__PURE__ */ a4("p", { class: "empty", children: t4.mail.nobodyYet }),
    /* @__PURE__ */ a4("ul", { class: "cards", children: data?.contacts.map((contact) => /* @__PURE__ */ a4(Person, { contact }, contact.name)) }),
    /* @__PURE__ */ a4(Shares, {}),
    /* @__PURE__ */ a4(Box, {}),
    asks === "card" && /* @__PURE__ */ a4(MyCard, { close }),
    asks === "contact" && /* @__PURE__ */ a4(AddContact, { close })
  ] });
};
var Person = ({ contact: { name, request: request2, card_name: claimed, last: last2 } }) => /* @__PURE__ */ a4("li", { class: "card", children: [
  /* @__PURE__ */ a4("h2", { children: /* @__PURE__ */ a4("a", { href: link("messages", encodeURIComponent(name)), children: request2 ? t4.mail.stranger(safe(claimed ?? name)) : safe(name) }) }),
  /* @__PURE__ */ a4("p", { children: last2 ? safe((last2.text || last2.files[0]?.name || "").slice(0, 100).replace(/\s+/g, " ")) : t4.nothingYet }),
  last2 && /* @__PURE__ */ a4("p", { class: "where", children: [
    !last2.mine && localStorage.getItem(SEEN + last2.from) !== last2.id && /* @__PURE__ */ a4(Mark, { state: "warn", children: t4.mail.isNew }),
    " ",
    /* @__PURE__ */ a4(Time, { of: last2.time })
  ] })
] });
var saveCard = async (field) => {
  const { name, card } = await post("/v1/card", { name: field("name").trim() || null });
  saveAs(`${name}.card`, card);
};
var MyCard = ({ close }) => /* @__PURE__ */ a4(Ask, { title: t4.mail.myCard, action: t4.mail.saveCard, send: saveCard, close, children: [
  /* @__PURE__ */ a4("p", { children: t4.mail.cardText }),
  /* @__PURE__ */ a4("label", { children: [
    t4.mail.nameOnCard,
    /* @__PURE__ */ a4("input", { name: "name" })
  ] })
] });
var LARGEST_CARD = 1 << 20;
var AddContact = ({ stranger, close }) => {
  const [file, setFile] = s2(void 0);
  const send2 = async (field) => {
    if (file && file.size > LARGEST_CARD) throw new Failure("too-large", "this file is too large for a card");
    const who = encodeURIComponent(field("name").trim());
    await ask(`/v1/contacts/${who}`, { method: "PUT", json: { card: file ? await textOf(file) : stranger } });
    go("messages", who);
  };
  return /* @__PURE__ */ a4(Ask, { title: t4.mail.addContact, action: t4.mail.add, send: send2, close, children: [
    !stranger && /* @__PURE__ */ a4("label", { children: [
      t4.mail.theirCard,
      /* @__PURE__ */ a4("input", { type: "file", required: true, onChange: (event) => setFile(event.currentTarget.files?.[0]) })
    ] }),
    /* @__PURE__ */ a4("label", { children: [
      t4.mail.theirName,
      /* @__PURE__ */ a4("input", { name: "name", required: true })
    ] })
  ] });
};
var textOf = (file) => new Promise((resolve, reject) => {
  const reader = new FileReader();
  reader.addEventListener("loadend", () => reader.error ? reject(reader.error) : resolve(String(reader.result)));
  reader.readAsText(file);
});
var Shares = () => {
  const { data } = useData(() => ask("/v1/shares"), []);
  if (!data?.messages.length) return null;
  return /* @__PURE__ */ a4("section", { class: "card", children: [
    /* @__PURE__ */ a4("h2", { children: t4.mail.given }),
    /* @__PURE__ */ a4("ul", { class: "results", children: data.messages.toReversed().map((message) => /* @__PURE__ */ a4("li", { children: [
      /* @__PURE__ */ a4("a", { href: link("messages", encodeURIComponent(message.who)), children: [
        nameOf(message.who),
        ": ",
        t4.mail.andMore(safe(message.files[0]?.name ?? ""), message.files.length - 1)
      ] }),
      /* @__PURE__ */ a4("br", {}),
      /* @__PURE__ */ a4("small", { children: /* @__PURE__ */ a4(Delivery, { message }) })
    ] }, message.id)) })
  ] });
};
var Box = () => {
  const { data, reload } = useData(() => ask("/v1/boxes"), []);
  const [asks, setAsks] = s2(false);
  const send2 = (field) => post("/v1/boxes", {
    line: field("line").replace(/wizefs box use|'/g, "").trim()
  }).then(reload);
  return data && /* @__PURE__ */ a4("section", { class: "card", children: [
    /* @__PURE__ */ a4("h2", { children: t4.mail.box }),
    data.used.length === 0 && /* @__PURE__ */ a4("p", { children: t4.mail.noBox }),
    data.used.map(({ id, at, problem }) => /* @__PURE__ */ a4("p", { children: [
      /* @__PURE__ */ a4(Mark, { state: problem ? "warn" : "ok", children: t4.mail.waitsAt(safe(at)) }),
      " ",
      problem && safe(problem)
    ] }, id)),
    /* @__PURE__ */ a4("button", { type: "button", onClick: () => setAsks(true), children: t4.mail.chooseBox }),
    asks && /* @__PURE__ */ a4(Ask, { title: t4.mail.chooseBox, action: t4.save, send: send2, close: () => setAsks(false), children: [
      /* @__PURE__ */ a4("p", { children: t4.mail.boxText }),
      /* @__PURE__ */ a4(Command, { text: "wizefs box add NAME" }),
      /* @__PURE__ */ a4("label", { children: [
        t4.mail.boxLine,
        /* @__PURE__ */ a4("input", { name: "line", required: true, spellcheck: false })
      ] })
    ] })
  ] });
};

// src/screens/conversation.tsx
var PAGE = 50;
var Conversation = ({ who }) => {
  const [count, setCount] = s2(PAGE);
  const { data, failure, reload } = useData(() => ask(`/v1/messages/${who}?n=${count}`), [who, count]);
  const contact = useData(() => ask("/v1/contacts"), []).data?.contacts.find(
    ({ name }) => name === decode(who)
  );
  const newest2 = data?.messages.at(-1);
  y2(() => {
    if (newest2 && !newest2.mine) localStorage.setItem(SEEN + newest2.from, newest2.id);
    if (count === PAGE) scrollTo(0, document.body.scrollHeight);
  }, [newest2?.id, contact?.name]);
  return /* @__PURE__ */ a4("div", { class: "talk", children: [
    /* @__PURE__ */ a4("header", { class: "head", children: /* @__PURE__ */ a4("nav", { "aria-label": t4.path, class: "crumbs", children: [
      /* @__PURE__ */ a4("a", { href: link("messages"), children: t4.screens.messages }),
      /* @__PURE__ */ a4(Title, { children: nameOf(decode(who)) })
    ] }) }),
    who === ANYBODY && /* @__PURE__ */ a4("p", { children: t4.mail.anybodyText }),
    contact && /* @__PURE__ */ a4(About, { who, contact }),
    /* @__PURE__ */ a4(Trouble, { failure, again: reload }),
    data?.problems.map((problem) => /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4(Mark, { state: "warn", children: safe(problem) }) }, problem)),
    data?.messages.length === count && /* @__PURE__ */ a4("button", { type: "button", onClick: () => setCount(count * 2), children: t4.mail.older }),
    data && /* @__PURE__ */ a4("ol", { "aria-live": "polite", "aria-relevant": "additions", children: data.messages.map((message) => /* @__PURE__ */ a4(Letter, { message, reload }, message.id)) }),
    contact && !contact.request && /* @__PURE__ */ a4(Write, { who, done: reload })
  ] });
};
var About = ({ who, contact }) => {
  const [asks, setAsks] = s2(null);
  const close = () => setAsks(null);
  const remove = () => ask(`/v1/contacts/${who}`, { method: "DELETE" }).then(() => go("messages"));
  const { title, text: text2 } = contact.request ? t4.mail.refuse : t4.mail.remove;
  return /* @__PURE__ */ a4("details", { open: contact.request, children: [
    /* @__PURE__ */ a4("summary", { children: t4.mail.whoIsIt }),
    contact.request && /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4(Mark, { state: "warn", children: t4.mail.stranger(safe(contact.card_name ?? "")) }) }),
    contact.code && /* @__PURE__ */ a4("p", { children: [
      t4.mail.codeText,
      /* @__PURE__ */ a4("br", {}),
      /* @__PURE__ */ a4("code", { children: contact.code })
    ] }),
    /* @__PURE__ */ a4("div", { class: "row", children: [
      contact.request && /* @__PURE__ */ a4("button", { type: "button", class: "main", onClick: () => setAsks("add"), children: t4.mail.accept }),
      /* @__PURE__ */ a4("button", { type: "button", onClick: () => setAsks("remove"), children: title })
    ] }),
    asks === "add" && /* @__PURE__ */ a4(AddContact, { stranger: contact.name, close }),
    asks === "remove" && /* @__PURE__ */ a4(Ask, { title, action: title, isFinal: true, send: remove, close, children: /* @__PURE__ */ a4("p", { children: text2 }) })
  ] });
};
var placeOf = (file) => safe(`${file.bucket}/${file.path}`);
var Write = ({ who, done }) => {
  const [text2, setText] = s2("");
  const [files, setFiles] = s2([]);
  const [attaches, setAttaches] = s2(false);
  const { busy, failure, run } = useWork();
  const isReady = !busy && (text2.trim() !== "" || files.length > 0);
  const without = (file) => files.filter((other) => placeOf(other) !== placeOf(file));
  const send2 = () => run(async () => {
    await post(`/v1/messages/${who}`, { text: text2, files });
    setText("");
    setFiles([]);
    done();
  });
  return /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4("label", { children: [
      t4.mail.write(nameOf(decode(who))),
      /* @__PURE__ */ a4(
        "textarea",
        {
          rows: 3,
          value: text2,
          readOnly: busy,
          onInput: (event) => setText(event.currentTarget.value),
          onKeyDown: (event) => event.key === "Enter" && event.ctrlKey && isReady && send2()
        }
      )
    ] }),
    files.map((file) => /* @__PURE__ */ a4("p", { class: "attached", children: [
      placeOf(file),
      " ",
      /* @__PURE__ */ a4("button", { type: "button", class: "plain", onClick: () => setFiles(without(file)), children: t4.mail.detach })
    ] }, placeOf(file))),
    /* @__PURE__ */ a4(Trouble, { failure, isOpen: true }),
    /* @__PURE__ */ a4("div", { class: "row", children: [
      /* @__PURE__ */ a4("button", { type: "button", class: "main", disabled: !isReady, onClick: send2, children: t4.send }),
      /* @__PURE__ */ a4("button", { type: "button", disabled: busy, onClick: () => setAttaches(true), children: t4.mail.attach })
    ] }),
    attaches && /* @__PURE__ */ a4(Attach, { take: (file) => setFiles([...without(file), file]), close: () => setAttaches(false) })
  ] });
};

// src/dav.ts
var url = (bucket, path2) => `/dav/${bucket}/${path2}`;
var makeFolder = async (bucket, folder, name) => {
  await request(url(bucket, join(folder, encode(name))), { method: "MKCOL" });
};
var rename = async (bucket, path2, name) => {
  const target = name.startsWith("/") ? encode(name.slice(1)) : join(parent(path2), encode(name));
  const headers = { destination: url(bucket, target), overwrite: "F" };
  await request(url(bucket, path2), { method: "MOVE", headers });
  return target;
};

// src/rows.tsx
var PAGE2 = 200;
var ROW = 41;
var AROUND = 800;
var Page = ({ page, load: load4, needs, row, columns, height }) => {
  const { data } = useData(load4, needs);
  return /* @__PURE__ */ a4("tbody", { "data-page": page, children: data ? data.map(row) : /* @__PURE__ */ a4(Space, { columns, height }) });
};
var Space = ({ columns, height }) => /* @__PURE__ */ a4("tr", { "aria-hidden": "true", children: /* @__PURE__ */ a4("td", { colSpan: columns, style: { height: `${height}px`, padding: 0, border: 0 } }) });
var arrows = (event) => {
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  const row = event.target instanceof HTMLElement ? event.target.closest("tr") : null;
  if (!step || !row) return;
  const rows = row.closest("table")?.rows;
  const next = rows?.[row.rowIndex + step]?.querySelector("a");
  if (!next) return;
  event.preventDefault();
  next.focus();
};
var nearView = (top, pages, heightOf) => {
  let [at, first] = [top, 0];
  while (first < pages - 1 && at + heightOf(first) < -AROUND) {
    at += heightOf(first);
    first += 1;
  }
  let last2 = first;
  while (last2 < pages - 1 && at + heightOf(last2) < innerHeight + AROUND) {
    at += heightOf(last2);
    last2 += 1;
  }
  return { first, last: last2 };
};
var Rows = ({ total, load: load4, needs, columns, row, first }) => {
  const pages = Math.ceil(total / PAGE2);
  const start3 = _2(null);
  const heights = _2([]);
  const [near, setNear] = s2({ first: 0, last: 0 });
  const heightOf = (page) => heights.current[page] ?? Math.min(PAGE2, total - page * PAGE2) * ROW;
  const between = (from, end) => {
    let sum = 0;
    for (let page = from; page < end; page += 1) sum += heightOf(page);
    return sum;
  };
  y2(() => {
    const look2 = () => {
      const place2 = start3.current?.getBoundingClientRect();
      if (!place2?.width) return;
      const drawn = start3.current?.parentElement?.querySelectorAll("tbody[data-page]") ?? [];
      for (const body of drawn) heights.current[Number(body.dataset["page"])] = body.offsetHeight;
      const now2 = nearView(place2.top, pages, heightOf);
      setNear((old) => old.first === now2.first && old.last === now2.last ? old : now2);
    };
    look2();
    addEventListener("scroll", look2, { passive: true });
    addEventListener("resize", look2);
    return () => {
      removeEventListener("scroll", look2);
      removeEventListener("resize", look2);
    };
  });
  const last2 = Math.min(near.last, pages - 1);
  const shown = Array.from({ length: Math.max(0, last2 - near.first + 1) }, (_5, at) => near.first + at);
  return /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4("tbody", { ref: start3, children: /* @__PURE__ */ a4(Space, { columns, height: between(0, near.first) }) }),
    shown.map((page) => {
      const from = page * PAGE2;
      if (page === 0 && first)
        return /* @__PURE__ */ a4("tbody", { "data-page": page, children: first.map(row) }, page);
      return /* @__PURE__ */ a4(
        Page,
        {
          page,
          load: () => load4(from, PAGE2),
          needs: [...needs, from],
          columns,
          row,
          height: heightOf(page)
        },
        page
      );
    }),
    /* @__PURE__ */ a4("tbody", { children: /* @__PURE__ */ a4(Space, { columns, height: between(last2 + 1, pages) }) })
  ] });
};

// src/state.tsx
var StateOf2 = ({ entry }) => {
  if (entry.kind === "directory") return null;
  if (entry.kind === "special") return /* @__PURE__ */ a4(Mark, { state: "none", children: t4.notRecordedKind });
  switch (entry.state) {
    case "ok":
      return /* @__PURE__ */ a4(Mark, { state: "ok", children: t4.matches });
    case "damaged":
      return /* @__PURE__ */ a4(Mark, { state: "bad", children: t4.isDamaged });
    case "foreign":
      return /* @__PURE__ */ a4(Mark, { state: "warn", children: t4.isForeign });
    case "pending":
      return /* @__PURE__ */ a4(Mark, { state: "busy", children: t4.isPending });
    default:
      return /* @__PURE__ */ a4(Mark, { state: "none", children: t4.isRecorded });
  }
};

// src/upload.ts
var uploading = y3(null);
var AT_ONCE2 = 4;
var LARGE = 1 << 20;
var answer = null;
var hearAnswer = null;
var waiting = null;
var stop = new AbortController();
var change = (by) => {
  const old = uploading.value;
  if (old) uploading.value = { ...old, ...by(old) };
};
var askPerson = (path2) => {
  if (answer) return Promise.resolve(answer);
  waiting ??= new Promise((resolve) => {
    hearAnswer = resolve;
    change(() => ({ asked: path2 }));
  });
  return waiting;
};
var reply = (given) => {
  answer = given;
  change(() => ({ asked: null }));
  hearAnswer?.(given);
};
var numbered = (path2, count) => {
  const dot = path2.lastIndexOf(".");
  const hasEnding = dot > path2.lastIndexOf("/") + 1;
  return hasEnding ? `${path2.slice(0, dot)} (${count})${path2.slice(dot)}` : `${path2} (${count})`;
};
var isTaken = async (bucket, path2) => {
  try {
    await ask(`/v1/buckets/${bucket}/entries/${path2}`);
    return true;
  } catch (error) {
    if (failureOf(error).kind === "file-missing") return false;
    throw error;
  }
};
var send = async (bucket, path2, file, isNew) => {
  let before = 0;
  if (isNew && file.size > LARGE && await isTaken(bucket, path2))
    throw new Failure("precondition", "the name is taken");
  const count = (bytes) => {
    const more = Math.min(bytes, file.size) - before;
    before += more;
    change((old) => ({ sent: old.sent + more }));
  };
  const headers = isNew ? { "if-none-match": "*" } : {};
  try {
    await upload(fileUrl(bucket, path2), file, { headers, sent: count, signal: stop.signal });
    count(file.size);
  } catch (error) {
    count(0);
    throw error;
  }
};
var store = async ({ bucket, folder, file, path: path2 }) => {
  const target = (name) => join(folder, encode(name));
  for (let count = 1; ; count += 1) {
    try {
      await send(bucket, target(count === 1 ? path2 : numbered(path2, count)), file, true);
      return;
    } catch (error) {
      if (failureOf(error).kind !== "precondition") throw error;
    }
    const given = await askPerson(path2);
    if (given === "skip") {
      change((old) => ({ skipped: old.skipped + 1, sent: old.sent + file.size }));
      return;
    }
    if (given === "replace") {
      await send(bucket, target(path2), file, false);
      return;
    }
  }
};
var left = [];
var running = null;
var work = async () => {
  for (let job = left.pop(); job && !stop.signal.aborted; job = left.pop()) {
    const { path: path2 } = job;
    try {
      await store(job);
    } catch (error) {
      const failure = failureOf(error);
      change((old) => ({ failures: [...old.failures, { path: path2, failure }] }));
    }
    change((old) => ({ done: old.done + 1 }));
  }
};
var workAll = async () => {
  while (left.length > 0) await Promise.all(Array.from({ length: AT_ONCE2 }, work));
  running = null;
};
var start = async (bucket, folder, items) => {
  if (items.length === 0) throw new Failure("no-files", "there is no file to store");
  if (stop.signal.aborted) await running;
  const bytes = items.reduce((sum, item) => sum + item.file.size, 0);
  const jobs = items.map((item) => ({ ...item, bucket, folder }));
  left = [...jobs.toReversed(), ...left];
  if (running) {
    change((old) => ({ files: old.files + items.length, bytes: old.bytes + bytes }));
    return running;
  }
  uploading.value = { files: items.length, bytes, done: 0, skipped: 0, sent: 0, asked: null, failures: [] };
  [answer, waiting, stop] = [null, null, new AbortController()];
  running = workAll();
  return running;
};
var cancel = () => {
  left = [];
  uploading.value = null;
  stop.abort();
  hearAnswer?.("skip");
};
var readAll = (folder) => {
  const reader = folder.createReader();
  const found = [];
  return new Promise((resolve, reject) => {
    const next = () => reader.readEntries((some) => {
      if (some.length === 0) resolve(found);
      else {
        found.push(...some);
        next();
      }
    }, reject);
    next();
  });
};
var walk = async (entry, found) => {
  if (entry.isFile) {
    const file = await new Promise((resolve, reject) => {
      entry.file(resolve, reject);
    });
    found.push({ file, path: entry.fullPath.slice(1) });
    return;
  }
  for (const below of await readAll(entry)) await walk(below, found);
};
var dropped = async (data) => {
  const entries = Array.from(data.items, (item) => item.webkitGetAsEntry()).filter((entry) => entry !== null);
  const plain = chosen(data.files);
  if (entries.length === 0) return plain;
  const found = [];
  for (const entry of entries) await walk(entry, found);
  return found;
};
var chosen = (files) => Array.from(files, (file) => ({ file, path: file.webkitRelativePath || file.name }));
addEventListener("beforeunload", (event) => {
  const now2 = uploading.value;
  if (now2 && now2.done < now2.files) event.preventDefault();
});

// src/sentence.tsx
var OWN = "default";
var signer = (line) => {
  if (line.wallet) return line.wallet === OWN ? t4.thisNodeSigned : line.wallet;
  return line.author ? `${line.author.slice(0, 8)}…` : t4.nobody;
};
var signature = (line) => line.wallet === OWN ? t4.signedHere : t4.signedBy(signer(line));
var verb = (line) => t4.ops[line.op] ?? line.op;
var What = ({ line }) => /* @__PURE__ */ a4($, { children: [
  /* @__PURE__ */ a4("b", { children: line.token && line.sha256 ? /* @__PURE__ */ a4("a", { href: link("token", line.sha256), children: verb(line) }) : verb(line) }),
  line.from && /* @__PURE__ */ a4($, { children: [
    " ",
    t4.from(safe(line.from))
  ] }),
  typeof line.size === "number" && /* @__PURE__ */ a4($, { children: [
    ", ",
    size(line.size)
  ] }),
  (line.cause === "foreign" || line.op === "accept") && /* @__PURE__ */ a4($, { children: [
    " (",
    t4.causeForeign,
    ")"
  ] })
] });
var amountOf = (line) => line.to?.length ? line.to.reduce((sum, { amount }) => sum + amount, 0) : line.amount ?? null;
var Sentence = ({ line }) => {
  const amount = amountOf(line);
  if (!line.bucket)
    return /* @__PURE__ */ a4("span", { class: "aside", children: [
      signer(line),
      " ",
      /* @__PURE__ */ a4(What, { line }),
      amount !== null && /* @__PURE__ */ a4($, { children: [
        " ",
        t4.coins(amount)
      ] })
    ] });
  return /* @__PURE__ */ a4($, { children: [
    line.path && /* @__PURE__ */ a4($, { children: [
      /* @__PURE__ */ a4("a", { href: link("file", line.bucket, pathOf(line)), children: safe(line.path) }),
      " ",
      t4.inFolder,
      " "
    ] }),
    /* @__PURE__ */ a4("a", { href: link("folders", line.bucket), children: line.bucket }),
    ": ",
    /* @__PURE__ */ a4(What, { line }),
    line.wallet !== OWN && /* @__PURE__ */ a4($, { children: [
      ", ",
      signature(line)
    ] })
  ] });
};
var Standing = ({ line }) => /* @__PURE__ */ a4("small", { children: [
  line.block === null || line.block === void 0 ? t4.notFinal : /* @__PURE__ */ a4("a", { href: link("ledger", "block", String(line.block)), children: t4.block(line.block) }),
  ", ",
  signature(line),
  line.blake3 && /* @__PURE__ */ a4($, { children: [
    ", ",
    /* @__PURE__ */ a4("code", { title: line.blake3, children: short(line.blake3) })
  ] })
] });

// src/screens/damage.tsx
var Bar = ({ ranges, size: size2 }) => /* @__PURE__ */ a4("svg", { viewBox: "0 0 100 4", preserveAspectRatio: "none", class: "bar", role: "img", "aria-label": t4.whereDamaged, children: [
  /* @__PURE__ */ a4("rect", { width: "100", height: "4" }),
  ranges.map(([first, end]) => {
    const width = Math.max(1, (end - first + 1) / size2 * 100);
    return /* @__PURE__ */ a4("rect", { class: "hurt", x: Math.min(first / size2 * 100, 100 - width), width, height: "4" }, first);
  })
] });
var Difference = ({ entry }) => {
  const isForeign = entry.state === "foreign";
  const ranges = entry.ranges ?? [];
  return /* @__PURE__ */ a4($, { children: [
    !isForeign && /* @__PURE__ */ a4("p", { children: t4.damagedText }),
    isForeign && /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4(Mark, { state: "warn", children: t4.foreignText }) }),
    !isForeign && ranges.length === 0 && /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4(Mark, { state: "bad", children: t4.allDiffers }) }),
    ranges.slice(0, 3).map(([first, end]) => /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4(Mark, { state: "bad", children: t4.bytesDiffer(number(first), number(end), entry.block ?? 0) }) }, first)),
    ranges.length > 3 && /* @__PURE__ */ a4("p", { children: t4.moreRanges(ranges.length - 3) }),
    ranges.length > 0 && /* @__PURE__ */ a4(Bar, { ranges, size: entry.size })
  ] });
};
var restoreWith = async (bucket, path2, copy) => {
  try {
    return JSON.parse(await upload(`/v1/buckets/${bucket}/restore/${path2}`, copy)).saved ?? null;
  } catch (error) {
    throw failureOf(error).kind === "precondition" ? new Failure("other-copy", copy.name) : error;
  }
};
var Damage = ({ bucket, path: path2, entry }) => {
  const { busy, failure, run } = useWork();
  const input = _2(null);
  const [outcome, setOutcome] = s2(null);
  if (entry.state !== "damaged" && entry.state !== "foreign") return outcome && /* @__PURE__ */ a4("p", { role: "status", children: outcome });
  const checkAgain = () => post(`/v1/buckets/${bucket}/verify/${path2}`);
  const accept2 = () => run(async () => {
    const { warning } = await post(`/v1/buckets/${bucket}/accept/${path2}`);
    setOutcome(warning ? /* @__PURE__ */ a4(Mark, { state: "warn", children: safe(warning) }) : null);
    await checkAgain();
  });
  const restore = (file) => {
    if (!file) return;
    run(async () => {
      const saved = await restoreWith(bucket, path2, file);
      setOutcome(
        saved ? /* @__PURE__ */ a4($, { children: [
          t4.replacedSaved,
          " ",
          /* @__PURE__ */ a4("code", { children: safe(saved) })
        ] }) : null
      );
      await checkAgain();
    });
  };
  return /* @__PURE__ */ a4("section", { class: "damage", "aria-label": t4.state, children: [
    /* @__PURE__ */ a4(Difference, { entry }),
    /* @__PURE__ */ a4(Trouble, { failure }),
    /* @__PURE__ */ a4("div", { class: "row", children: [
      entry.blake3 && /* @__PURE__ */ a4("button", { type: "button", class: "main", disabled: busy, onClick: () => input.current?.click(), children: t4.haveRightCopy }),
      /* @__PURE__ */ a4("button", { type: "button", disabled: busy, onClick: accept2, children: t4.signIt }),
      /* @__PURE__ */ a4("button", { type: "button", disabled: busy, onClick: () => run(checkAgain), children: t4.checkAgain })
    ] }),
    /* @__PURE__ */ a4(
      "input",
      {
        ref: input,
        type: "file",
        hidden: true,
        "aria-label": t4.haveRightCopy,
        onChange: (event) => restore(event.currentTarget.files?.[0])
      }
    )
  ] });
};

// src/screens/give.tsx
var suggestion = () => {
  const signs = Array.from(
    crypto.getRandomValues(new Uint8Array(16)),
    (byte) => "abcdefghijkmnpqrstuvwxyz23456789"[byte % 32]
  );
  return signs.join("").replace(/.{4}(?!$)/g, "$&-");
};
var Give = ({ bucket, path: path2, close }) => {
  const { data } = useData(() => ask("/v1/contacts"), [], false);
  const [who, setWho] = s2("");
  const [chosen2, setChosen] = s2(suggestion);
  const send2 = async (field) => {
    const passphrase = field("passphrase");
    const wanted2 = passphrase ? { passphrase: inBase64(passphrase) } : { text: field("text"), until: untilOf(field) };
    const { messages } = await post(`/v1/messages/${encodeURIComponent(who)}`, {
      files: [{ bucket, path: decode(path2) }],
      ...wanted2
    });
    for (const { id } of messages) passphrases.set(id, passphrase);
    go("messages", encodeURIComponent(who));
  };
  return /* @__PURE__ */ a4(Ask, { title: t4.mail.giveTitle(safe(decode(last(path2)))), action: t4.mail.giveNow, send: send2, close, children: [
    /* @__PURE__ */ a4("label", { children: [
      t4.mail.toWhom,
      /* @__PURE__ */ a4("select", { value: who, required: true, onChange: (event) => setWho(event.currentTarget.value), children: [
        /* @__PURE__ */ a4("option", { value: "" }),
        data?.contacts.filter(({ request: request2 }) => !request2).map(({ name }) => /* @__PURE__ */ a4("option", { value: name, children: safe(name) }, name)),
        /* @__PURE__ */ a4("option", { value: ANYBODY, children: t4.mail.anybody })
      ] })
    ] }),
    who === ANYBODY && /* @__PURE__ */ a4($, { children: [
      /* @__PURE__ */ a4("label", { children: [
        t4.mail.passphrase,
        /* @__PURE__ */ a4(
          "input",
          {
            name: "passphrase",
            required: true,
            spellcheck: false,
            value: chosen2,
            onInput: (event) => setChosen(event.currentTarget.value)
          }
        )
      ] }),
      /* @__PURE__ */ a4(Weakness, { passphrase: chosen2 })
    ] }),
    data?.contacts.some(({ name, address }) => name === who && address) && /* @__PURE__ */ a4($, { children: [
      /* @__PURE__ */ a4("label", { children: [
        t4.mail.withText,
        /* @__PURE__ */ a4("textarea", { name: "text", rows: 2 })
      ] }),
      /* @__PURE__ */ a4(Until, { label: t4.mail.lastDay, required: false })
    ] }),
    /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4("small", { children: t4.mail.giveText }) })
  ] });
};

// src/screens/make-proof.tsx
var escape = (text2) => text2.replace(/[&<>"']/g, (char) => `&#${char.charCodeAt(0)};`);
var onePage = async (name, proof, vkey) => {
  const page = await (await request("/ui/check.html")).text();
  const open = proof.open ? ` data-open="${escape(proof.open)}"` : "";
  const given = `<div hidden id="given" data-proof="${escape(proof.proof ?? "")}" data-state="${escape(proof.state ?? "")}"${open}></div>`;
  const facts = [t4.proofOf(name), t4.proofMade(exact((/* @__PURE__ */ new Date()).toISOString())), t4.proofKey(vkey)];
  const shown = facts.map((fact) => `<p>${escape(fact)}</p>`).join("");
  return page.replace('<div id="checker">', () => `${given}${shown}<div id="checker">`);
};
var make = async (bucket, path2) => {
  const { ledger, buckets } = await ask("/v1/status");
  const isEncrypted = buckets.some(({ origin, locked }) => origin === bucket && typeof locked === "boolean");
  const url2 = `/v1/buckets/${bucket}/proof/${path2}?open=${isEncrypted}`;
  const newest2 = await ask(`${url2}&state=true`);
  return {
    vkey: ledger.vkey,
    newest: newest2,
    first: newest2.unchanged_since ? await ask(`${url2}&first=true`) : null
  };
};
var MakeProof = ({
  bucket,
  path: path2,
  close
}) => {
  const { data: made, failure } = useData(() => make(bucket, path2), [bucket, path2]);
  const [wantsFirst, setWantsFirst] = s2(false);
  const data = wantsFirst && made?.first || made?.newest;
  const { busy, failure: unsaved, run } = useWork();
  const plain = decode(last(path2));
  const name = safe(plain);
  const vkey = made?.vkey ?? "";
  const saveFiles = () => {
    if (!data?.proof) return;
    saveAs(`${plain}.tlog-proof`, data.proof);
    if (data.state) saveAs(`${plain}.tlog-proof.state`, data.state);
    if (data.open) saveAs(`${plain}.tlog-proof.open`, data.open);
    saveAs("log.vkey", `${vkey}
`);
  };
  const savePage = () => run(async () => {
    if (data) saveAs(`${plain}.proof.html`, await onePage(name, data, vkey), "text/html");
  });
  return /* @__PURE__ */ a4(Dialog, { title: t4.makeProof, close, children: [
    /* @__PURE__ */ a4("p", { children: t4.proofShows(name) }),
    made?.first?.time && /* @__PURE__ */ a4("label", { class: "tick", children: [
      /* @__PURE__ */ a4(
        "input",
        {
          type: "checkbox",
          checked: wantsFirst,
          onChange: (event) => setWantsFirst(event.currentTarget.checked)
        }
      ),
      t4.proofFirst(local(made.first.time))
    ] }),
    data?.time && /* @__PURE__ */ a4("p", { children: t4.proofDate(local(data.time)) }),
    data?.open && /* @__PURE__ */ a4("p", { children: t4.proofOpens }),
    /* @__PURE__ */ a4(Trouble, { failure: failure ?? unsaved }),
    /* @__PURE__ */ a4("div", { class: "row", children: [
      /* @__PURE__ */ a4("button", { type: "button", class: "main", disabled: busy || !data?.proof || !vkey, onClick: savePage, children: t4.proofAsPage }),
      /* @__PURE__ */ a4("button", { type: "button", disabled: !data?.proof || !vkey, onClick: saveFiles, children: t4.proofAsFiles })
    ] }),
    /* @__PURE__ */ a4("p", { children: t4.proofKeep }),
    vkey && /* @__PURE__ */ a4("details", { children: [
      /* @__PURE__ */ a4("summary", { children: t4.ownKey }),
      /* @__PURE__ */ a4("p", { children: t4.ownKeyText }),
      /* @__PURE__ */ a4(Command, { text: vkey })
    ] })
  ] });
};

// src/screens/preview.tsx
var TYPES = {
  png: ["picture", "image/png"],
  jpg: ["picture", "image/jpeg"],
  jpeg: ["picture", "image/jpeg"],
  gif: ["picture", "image/gif"],
  webp: ["picture", "image/webp"],
  avif: ["picture", "image/avif"],
  bmp: ["picture", "image/bmp"],
  svg: ["picture", "image/svg+xml"],
  pdf: ["pdf", "application/pdf"],
  mp3: ["sound", "audio/mpeg"],
  wav: ["sound", "audio/wav"],
  ogg: ["sound", "audio/ogg"],
  flac: ["sound", "audio/flac"],
  m4a: ["sound", "audio/mp4"],
  mp4: ["film", "video/mp4"],
  webm: ["film", "video/webm"]
};
var MOST2 = 256 << 20;
var TEXT = 256 << 10;
var EDITABLE = 1 << 20;
var contentOf = (reply2) => reply2.arrayBuffer().catch((error) => {
  throw new Failure("broken-off", String(error));
});
var load2 = async (bucket, path2, bytes) => {
  const name = last(path2).toLowerCase();
  const [kind, media] = TYPES[name.split(".").at(-1) ?? ""] ?? ["text", "text/plain"];
  const url2 = fileUrl(bucket, path2);
  if (kind !== "text") {
    if (bytes > MOST2 || kind === "pdf" && !navigator.pdfViewerEnabled) return null;
    const content2 = await contentOf(await request(url2));
    return { kind, url: URL.createObjectURL(new Blob([content2], { type: media })), text: "", tag: null };
  }
  const isWhole = bytes <= EDITABLE;
  const reply2 = await request(url2, isWhole ? {} : { headers: { range: `bytes=0-${TEXT - 1}` } });
  const content = new Uint8Array(await contentOf(reply2));
  if (content.includes(0)) return null;
  try {
    const text2 = new TextDecoder("utf-8", { fatal: true }).decode(content, { stream: !isWhole });
    return { kind, url: "", text: text2, tag: isWhole ? reply2.headers.get("etag") : null };
  } catch {
    return null;
  }
};
var Preview = ({ bucket, path: path2, bytes, blake3 }) => {
  const [shown, setShown] = s2(null);
  const [failure, setFailure] = s2(null);
  y2(() => {
    let [isWanted, url2] = [true, ""];
    setFailure(null);
    load2(bucket, path2, bytes).then(
      (found) => {
        url2 = found?.url ?? "";
        if (isWanted) setShown(found);
        else URL.revokeObjectURL(url2);
      },
      (error) => isWanted && setFailure(notice(error))
    );
    return () => {
      isWanted = false;
      URL.revokeObjectURL(url2);
    };
  }, [bucket, path2, blake3]);
  if (failure) return /* @__PURE__ */ a4(Trouble, { failure });
  if (!shown)
    return /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4("small", { children: t4.noPreview }) });
  const name = t4.previewOf(safe(decode(last(path2))));
  switch (shown.kind) {
    case "picture":
      return /* @__PURE__ */ a4("img", { class: "preview", src: shown.url, alt: name });
    case "pdf":
      return /* @__PURE__ */ a4("iframe", { class: "preview", src: shown.url, title: name });
    case "sound":
      return /* @__PURE__ */ a4("audio", { class: "preview", src: shown.url, controls: true, "aria-label": name });
    case "film":
      return /* @__PURE__ */ a4("video", { class: "preview", src: shown.url, controls: true, "aria-label": name });
    default:
      return /* @__PURE__ */ a4(Text, { bucket, path: path2, shown, bytes }, shown.tag);
  }
};
var Text = ({
  bucket,
  path: path2,
  shown,
  bytes
}) => {
  const { busy, failure, run } = useWork();
  const [draft, setDraft] = s2(null);
  const save2 = () => run(async () => {
    const headers = { "if-match": shown.tag ?? "*" };
    await request(fileUrl(bucket, path2), { method: "PUT", body: draft ?? "", headers });
    setDraft(null);
  });
  const label = t4.previewOf(safe(decode(last(path2))));
  if (draft !== null) {
    return /* @__PURE__ */ a4("div", { class: "edit", children: [
      /* @__PURE__ */ a4("textarea", { "aria-label": label, value: draft, rows: 12, onInput: (event) => setDraft(event.currentTarget.value) }),
      /* @__PURE__ */ a4(Trouble, { failure }),
      /* @__PURE__ */ a4("div", { class: "row", children: [
        /* @__PURE__ */ a4("button", { type: "button", class: "main", disabled: busy, onClick: save2, children: t4.save }),
        /* @__PURE__ */ a4("button", { type: "button", onClick: () => setDraft(null), children: t4.cancel })
      ] })
    ] });
  }
  return /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4("pre", { class: "preview", role: "region", "aria-label": label, tabIndex: 0, children: safeText(shown.text) }),
    bytes > EDITABLE && /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4("small", { children: t4.beginning(size(TEXT)) }) }),
    shown.tag && /* @__PURE__ */ a4("button", { type: "button", onClick: () => setDraft(shown.text), children: t4.edit })
  ] });
};

// src/screens/tokens.tsx
var titleOf = (token2) => safe(token2.name) || short(token2.sha256);
var ownerOf = (token2) => token2.wallet ? t4.tokens.yours(token2.wallet) : t4.tokens.ownedBy(safe(token2.owner_name ?? token2.owner));
var Tokens = ({ after }) => {
  const { data, failure, reload } = useData(() => ask(`/v1/tokens?n=120${after && `&after=${after}`}`), [after]);
  const { busy, failure: unread, run } = useWork();
  return /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4("header", { class: "head", children: [
      /* @__PURE__ */ a4(Title, { children: t4.screens.tokens }),
      /* @__PURE__ */ a4(Choose2, { label: t4.tokens.lookUp, take: ([file]) => run(async () => go("token", await digest(file))) })
    ] }),
    /* @__PURE__ */ a4("p", { children: t4.tokens.explained }),
    busy && /* @__PURE__ */ a4(Mark, { state: "busy", children: t4.hashing }),
    /* @__PURE__ */ a4(Trouble, { failure: failure ?? unread, again: reload }),
    data?.tokens.length === 0 && /* @__PURE__ */ a4("div", { class: "empty", children: [
      /* @__PURE__ */ a4("p", { children: t4.tokens.howTo }),
      /* @__PURE__ */ a4("a", { class: "button", href: link("folders"), children: t4.chooseInFolders })
    ] }),
    /* @__PURE__ */ a4("ul", { class: "cards", children: data?.tokens.map((token2) => /* @__PURE__ */ a4("li", { class: "card", children: [
      /* @__PURE__ */ a4("h2", { children: /* @__PURE__ */ a4("a", { href: link("token", token2.sha256), children: titleOf(token2) }) }),
      /* @__PURE__ */ a4("p", { children: ownerOf(token2) }),
      /* @__PURE__ */ a4("p", { class: "where", children: t4.tokens.seatsTaken(token2.users.length, token2.seats) })
    ] }, token2.sha256)) }),
    data?.next && /* @__PURE__ */ a4("a", { class: "button", href: link("tokens", data.next), children: t4.tokens.next })
  ] });
};
var TokenLink = ({ sha256: sha2562 }) => {
  const { data } = useData(() => ask(`/v1/tokens/${sha2562}`), [sha2562], false);
  return data && /* @__PURE__ */ a4("p", { children: [
    /* @__PURE__ */ a4("a", { href: link("token", sha2562), children: t4.tokens.hasToken(titleOf(data)) }),
    ". ",
    ownerOf(data)
  ] });
};
var Mint = ({ bucket, path: path2, close }) => {
  const { data } = useData(() => ask("/v1/buckets"), [], false);
  const isEncrypted = data?.buckets.some(({ origin, locked }) => origin === bucket && typeof locked === "boolean");
  const send2 = async (field) => {
    const wanted2 = {
      bucket,
      ...named(path2),
      title: field("title"),
      seats: Number(field("seats")),
      open: field("open") !== ""
    };
    go("token", (await post("/v1/tokens", wanted2)).sha256);
  };
  return /* @__PURE__ */ a4(Ask, { title: t4.tokens.mint, action: t4.tokens.mintNow, send: send2, close, children: [
    /* @__PURE__ */ a4("p", { children: t4.tokens.mintText }),
    /* @__PURE__ */ a4("label", { children: [
      t4.tokens.title,
      /* @__PURE__ */ a4("input", { name: "title", required: true, defaultValue: decode(last(path2)) })
    ] }),
    /* @__PURE__ */ a4("label", { children: [
      t4.tokens.seats,
      /* @__PURE__ */ a4("input", { name: "seats", type: "number", required: true, min: 0, max: 64, defaultValue: "1" })
    ] }),
    isEncrypted && /* @__PURE__ */ a4("label", { class: "tick", children: [
      /* @__PURE__ */ a4("input", { type: "checkbox", name: "open", required: true }),
      t4.tokens.reveals
    ] })
  ] });
};

// src/screens/file.tsx
var OneFile = ({ bucket, path: path2 }) => {
  const { data, failure } = useData(() => ask(`/v1/buckets/${bucket}/entries/${path2}`), [bucket, path2]);
  const entry = data?.entries[0];
  const name = safe(decode(last(path2)));
  const title = _2(null);
  y2(() => title.current?.focus({ preventScroll: true }), []);
  const key = (event) => {
    const isElsewhere = event.target instanceof HTMLElement && event.target.closest("dialog, textarea");
    if (event.key === "Escape" && !isElsewhere) go("folders", bucket, parent(path2));
  };
  return /* @__PURE__ */ a4("aside", { "aria-label": name, class: "file", onKeyDown: key, children: [
    /* @__PURE__ */ a4("header", { class: "head", children: [
      /* @__PURE__ */ a4("h2", { ref: title, tabIndex: -1, children: name }),
      /* @__PURE__ */ a4("a", { class: "button", href: link("folders", bucket, parent(path2)), children: t4.close })
    ] }),
    /* @__PURE__ */ a4(Trouble, { failure }),
    entry && /* @__PURE__ */ a4($, { children: [
      /* @__PURE__ */ a4("p", { children: [
        size(entry.size),
        ", ",
        /* @__PURE__ */ a4(StateOf2, { entry })
      ] }),
      entry.sha256 && /* @__PURE__ */ a4(TokenLink, { sha256: entry.sha256 }),
      /* @__PURE__ */ a4(Damage, { bucket, path: path2, entry }),
      /* @__PURE__ */ a4(Actions, { bucket, path: path2, entry }),
      entry.state !== "damaged" && /* @__PURE__ */ a4(Preview, { bucket, path: path2, bytes: entry.size, blake3: entry.blake3 ?? null })
    ] }),
    /* @__PURE__ */ a4(History, { bucket, path: path2 })
  ] });
};
var Actions = ({ bucket, path: path2, entry }) => {
  const { busy, failure, run } = useWork();
  const [asks, setAsks] = s2(null);
  const close = () => setAsks(null);
  const prove = () => run(async () => {
    const { findings } = await post(`/v1/buckets/${bucket}/verify/${path2}`);
    const found = findings.find((one) => pathOf(one) === pathOf(entry) && one.difference !== "foreign");
    setAsks(found && found.fields.join() !== "mode" ? "differs" : "proof");
  });
  return /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4("div", { class: "row", children: [
      entry.blake3 && /* @__PURE__ */ a4("button", { type: "button", class: entry.state === "damaged" ? "" : "main", disabled: busy, onClick: prove, children: t4.makeProof }),
      /* @__PURE__ */ a4("button", { type: "button", disabled: busy, onClick: () => run(() => download(bucket, path2)), children: t4.download }),
      entry.blake3 && /* @__PURE__ */ a4("button", { type: "button", onClick: () => setAsks("give"), children: t4.mail.give }),
      /* @__PURE__ */ a4(More, { label: t4.moreOf(safe(decode(last(path2)))), children: [
        /* @__PURE__ */ a4("button", { type: "button", onClick: () => setAsks("mint"), children: t4.tokens.mint }),
        /* @__PURE__ */ a4("button", { type: "button", onClick: () => setAsks("rename"), children: t4.rename }),
        /* @__PURE__ */ a4("button", { type: "button", onClick: () => setAsks("delete"), children: t4.deleteFile })
      ] })
    ] }),
    /* @__PURE__ */ a4(Trouble, { failure }),
    asks === "mint" && /* @__PURE__ */ a4(Mint, { bucket, path: path2, close }),
    asks === "give" && /* @__PURE__ */ a4(Give, { bucket, path: path2, close }),
    asks === "rename" && /* @__PURE__ */ a4(Rename, { bucket, path: path2, close }),
    asks === "delete" && /* @__PURE__ */ a4(Remove, { bucket, path: path2, close }),
    asks === "differs" && /* @__PURE__ */ a4(Dialog, { title: t4.makeProof, close, children: [
      /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4(Mark, { state: "bad", children: t4.allDiffers }) }),
      /* @__PURE__ */ a4("p", { children: t4.proofOfEarlier }),
      /* @__PURE__ */ a4("button", { type: "button", onClick: () => setAsks("proof"), children: t4.proveEarlier })
    ] }),
    asks === "proof" && /* @__PURE__ */ a4(MakeProof, { bucket, path: path2, close })
  ] });
};
var Rename = ({ bucket, path: path2, close }) => {
  const { busy, failure, run } = useWork();
  const [name, setName] = s2(decode(last(path2)));
  const send2 = (event) => {
    event.preventDefault();
    run(async () => {
      const target = await rename(bucket, path2, name);
      close();
      go("file", bucket, target);
    });
  };
  return /* @__PURE__ */ a4(Dialog, { title: t4.rename, close, children: /* @__PURE__ */ a4("form", { onSubmit: send2, children: [
    /* @__PURE__ */ a4("label", { children: [
      t4.newName,
      /* @__PURE__ */ a4("input", { value: name, required: true, onInput: (event) => setName(event.currentTarget.value) })
    ] }),
    /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4("small", { children: t4.moveHint }) }),
    /* @__PURE__ */ a4(Trouble, { failure }),
    /* @__PURE__ */ a4("button", { type: "submit", class: "main", disabled: busy, children: t4.rename })
  ] }) });
};
var Remove = ({ bucket, path: path2, close }) => {
  const { busy, failure, run } = useWork();
  const name = safe(decode(last(path2)));
  const remove = () => run(async () => {
    await request(fileUrl(bucket, path2), { method: "DELETE" });
    close();
    go("folders", bucket, parent(path2));
  });
  return /* @__PURE__ */ a4(Dialog, { title: t4.deleteFileTitle(name), close, children: [
    /* @__PURE__ */ a4("p", { children: t4.deleteFileText }),
    /* @__PURE__ */ a4(Trouble, { failure }),
    /* @__PURE__ */ a4("div", { class: "row", children: [
      /* @__PURE__ */ a4("button", { type: "button", class: "danger", disabled: busy, onClick: remove, children: t4.deleteFileTitle(name) }),
      /* @__PURE__ */ a4("button", { type: "button", onClick: close, children: t4.cancel })
    ] })
  ] });
};
var versionsOf = async (bucket, history2, copy) => {
  const sha2562 = await digest(copy);
  const isEncrypted = history2.some((line) => line.blake3 && !line.sha256);
  const found = isEncrypted ? await all(`/v1/search?pattern=${sha2562}&bucket=${bucket}`) : [];
  const isSame = (line) => line.sha256 === sha2562 || found.some((one) => one.txid === line.txid && !one.path?.includes(sha2562));
  return history2.filter(isSame).map((line) => line.txid);
};
var History = ({ bucket, path: path2 }) => {
  const { data, failure } = useData(() => all(`/v1/buckets/${bucket}/log/${path2}?n=200`), [bucket, path2]);
  const [old, setOld] = s2(null);
  const { busy, failure: unread, run } = useWork();
  const input = _2(null);
  const compare = (file) => {
    if (file && data) run(async () => setOld({ name: file.name, versions: await versionsOf(bucket, data, file) }));
  };
  const drop = (event) => {
    event.preventDefault();
    event.stopPropagation();
    compare(event.dataTransfer?.files[0]);
  };
  return /* @__PURE__ */ a4("section", { "aria-label": t4.history, onDragOver: (event) => event.preventDefault(), onDrop: drop, children: [
    /* @__PURE__ */ a4("h3", { children: t4.history }),
    /* @__PURE__ */ a4(Trouble, { failure: failure ?? unread }),
    /* @__PURE__ */ a4("ol", { class: "line", children: data?.map((line) => /* @__PURE__ */ a4("li", { class: old?.versions.includes(line.txid) ? "found" : "", children: [
      /* @__PURE__ */ a4(Moment, { of: line.time }),
      /* @__PURE__ */ a4("br", {}),
      /* @__PURE__ */ a4(What, { line }),
      /* @__PURE__ */ a4("br", {}),
      /* @__PURE__ */ a4(Standing, { line }),
      old?.versions.includes(line.txid) && /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4(Mark, { state: "ok", children: t4.isThisVersion(safe(old.name)) }) })
    ] }, line.txid)) }),
    /* @__PURE__ */ a4("p", { role: "status", children: old?.versions.length === 0 && /* @__PURE__ */ a4(Mark, { state: "warn", children: t4.isNoVersion(safe(old.name)) }) }),
    /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4("small", { children: t4.oldCopy }) }),
    /* @__PURE__ */ a4("button", { type: "button", disabled: busy, onClick: () => input.current?.click(), children: t4.compareCopy }),
    /* @__PURE__ */ a4(
      "input",
      {
        ref: input,
        type: "file",
        hidden: true,
        "aria-label": t4.compareCopy,
        onChange: (event) => compare(event.currentTarget.files?.[0])
      }
    )
  ] });
};

// src/screens/files.tsx
var entriesUrl = (bucket, folder, name, from, count) => `/v1/buckets/${bucket}/entries/${folder}?skip=${from}&n=${count}&name=${encodeURIComponent(name)}`;
var Files = ({ bucket, path: path2, isFile }) => {
  const folder = isFile ? parent(path2) : path2;
  const [filter, setFilter] = s2("");
  const load4 = (from, count) => ask(entriesUrl(bucket, folder, filter, from, count));
  const { data, failure, reload } = useData(() => load4(0, PAGE2), [bucket, folder, filter]);
  const isLocked = failure?.kind === "passphrase";
  const total = data?.total ?? 0;
  const list = _2(null);
  const opened = _2("");
  y2(() => {
    if (!isFile && opened.current)
      list.current?.querySelector(`a[href="${CSS.escape(opened.current)}"]`)?.focus();
    opened.current = isFile ? link("file", bucket, path2) : "";
  }, [isFile, path2]);
  return /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4(Head, { bucket, folder, done: reload }),
    /* @__PURE__ */ a4("div", { class: isFile ? "split picked" : "split", children: [
      /* @__PURE__ */ a4(Drop, { bucket, folder, children: [
        (total > 0 || filter) && /* @__PURE__ */ a4("label", { class: "filter", children: [
          t4.filter,
          /* @__PURE__ */ a4("input", { type: "search", value: filter, onInput: (event) => setFilter(event.currentTarget.value) })
        ] }),
        isLocked ? /* @__PURE__ */ a4("div", { class: "empty", children: [
          /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4(Mark, { state: "none", children: t4.isLocked }) }),
          /* @__PURE__ */ a4(Unlock, { bucket, done: reload })
        ] }) : /* @__PURE__ */ a4(Trouble, { failure, again: reload }),
        total > 0 && /* @__PURE__ */ a4("table", { ref: list, onKeyDown: arrows, children: [
          /* @__PURE__ */ a4(Columns, {}),
          /* @__PURE__ */ a4(
            Rows,
            {
              total,
              first: data?.entries ?? [],
              needs: [bucket, folder, filter],
              load: async (from, count) => (await load4(from, count)).entries,
              columns: 4,
              row: (entry) => /* @__PURE__ */ a4(Row2, { bucket, entry, picked: isFile ? path2 : null }, pathOf(entry))
            }
          )
        ] }),
        data && total === 0 && /* @__PURE__ */ a4("p", { class: "empty", children: filter ? t4.noMatch : t4.emptyFolder }),
        total > 0 && /* @__PURE__ */ a4("p", { class: "sum", children: /* @__PURE__ */ a4("small", { children: [
          t4.entries(total, number(total)),
          ". ",
          t4.statesExplained
        ] }) })
      ] }),
      isFile && /* @__PURE__ */ a4(OneFile, { bucket, path: path2 }, path2)
    ] })
  ] });
};
var Columns = () => /* @__PURE__ */ a4("thead", { children: /* @__PURE__ */ a4("tr", { children: [
  /* @__PURE__ */ a4("th", { scope: "col", children: t4.name }),
  /* @__PURE__ */ a4("th", { scope: "col", class: "num", children: t4.size }),
  /* @__PURE__ */ a4("th", { scope: "col", class: "wide", children: t4.changed }),
  /* @__PURE__ */ a4("th", { scope: "col", children: t4.state })
] }) });
var Row2 = ({ bucket, entry, picked }) => {
  const path2 = pathOf(entry);
  const isFolder = entry.kind === "directory";
  const name = safe(decode(last(path2)));
  return /* @__PURE__ */ a4("tr", { "aria-current": path2 === picked ? "true" : void 0, children: [
    /* @__PURE__ */ a4("th", { scope: "row", children: /* @__PURE__ */ a4("a", { href: link(isFolder ? "folders" : "file", bucket, path2), children: isFolder ? `${name}/` : name }) }),
    /* @__PURE__ */ a4("td", { class: "num", children: isFolder ? "" : size(entry.size) }),
    /* @__PURE__ */ a4("td", { class: "wide", children: /* @__PURE__ */ a4(Time, { of: entry.modified }) }),
    /* @__PURE__ */ a4("td", { children: /* @__PURE__ */ a4(StateOf2, { entry }) })
  ] });
};
var Head = ({ bucket, folder, done }) => {
  const steps = folder ? folder.split("/") : [];
  const { failure, run } = useWork();
  const [names, setNames] = s2(false);
  const add = (files) => run(async () => {
    await start(bucket, folder, chosen(files));
    done();
  });
  const title = decode(steps.at(-1) ?? bucket);
  return /* @__PURE__ */ a4("header", { class: "head", children: [
    /* @__PURE__ */ a4("nav", { "aria-label": t4.path, class: "crumbs", children: [
      /* @__PURE__ */ a4("a", { href: link("folders"), children: t4.folders }),
      steps.length > 0 && /* @__PURE__ */ a4("a", { href: link("folders", bucket), children: bucket }),
      steps.slice(0, -1).map((step, at) => /* @__PURE__ */ a4("a", { href: link("folders", bucket, ...steps.slice(0, at + 1)), children: safe(decode(step)) }, steps.slice(0, at + 1).join("/"))),
      /* @__PURE__ */ a4(Title, { children: safe(title) }, folder)
    ] }),
    /* @__PURE__ */ a4("div", { class: "row", children: [
      /* @__PURE__ */ a4("button", { type: "button", onClick: () => setNames(true), children: t4.newSubfolder }),
      /* @__PURE__ */ a4(Choose2, { label: t4.addFiles, take: add, isMain: true, multiple: true }),
      /* @__PURE__ */ a4(Choose2, { label: t4.addWholeFolder, take: add, isFolder: true })
    ] }),
    /* @__PURE__ */ a4(Trouble, { failure }),
    names && /* @__PURE__ */ a4(NewSubfolder, { bucket, folder, close: () => setNames(false), done })
  ] });
};
var NewSubfolder = ({ bucket, folder, close, done }) => {
  const { busy, failure, run } = useWork();
  const [name, setName] = s2("");
  const send2 = (event) => {
    event.preventDefault();
    run(async () => {
      await makeFolder(bucket, folder, name);
      close();
      done();
    });
  };
  return /* @__PURE__ */ a4(Dialog, { title: t4.newSubfolder, close, children: /* @__PURE__ */ a4("form", { onSubmit: send2, children: [
    /* @__PURE__ */ a4("label", { children: [
      t4.name,
      /* @__PURE__ */ a4("input", { value: name, required: true, onInput: (event) => setName(event.currentTarget.value) })
    ] }),
    /* @__PURE__ */ a4(Trouble, { failure }),
    /* @__PURE__ */ a4("button", { type: "submit", class: "main", disabled: busy, children: t4.makeFolder })
  ] }) });
};
var Drop = ({
  bucket,
  folder,
  children
}) => {
  const [isOver, setIsOver] = s2(false);
  const { failure, run } = useWork();
  const over = (event) => {
    event.preventDefault();
    setIsOver(true);
  };
  const drop = (event) => {
    event.preventDefault();
    setIsOver(false);
    const files = event.dataTransfer && dropped(event.dataTransfer);
    if (files) run(async () => start(bucket, folder, await files));
  };
  return /* @__PURE__ */ a4(
    "section",
    {
      class: "drop",
      "aria-label": t4.files0,
      "data-over": isOver,
      onDragOver: over,
      onDragLeave: () => setIsOver(false),
      onDrop: drop,
      children: [
        /* @__PURE__ */ a4(Trouble, { failure }),
        children
      ]
    }
  );
};

// src/screens/findings.tsx
var STATES3 = {
  damaged: ["bad", t4.isDamaged],
  removed: ["bad", t4.isMissing],
  changed: ["warn", t4.isForeign],
  new: ["warn", t4.isNew]
};
var MOST3 = 1e3;
var ORDER = ["removed", "changed", "new"];
var accept = async (bucket, changes) => {
  const left2 = [];
  const removed = changes.filter(({ change: change2 }) => change2 === "removed").toReversed();
  const paths = [...removed, ...changes.filter(({ change: change2 }) => change2 !== "removed")].toSorted(
    (a5, b3) => ORDER.indexOf(a5.change) - ORDER.indexOf(b3.change)
  );
  for (let from = 0; from < paths.length; from += MOST3) {
    const reply2 = await post(`/v1/buckets/${bucket}/accept`, { paths: paths.slice(from, from + MOST3) });
    left2.push(...reply2.left.map(({ problem }) => safe(problem)));
  }
  if (left2.length > 0) throw new Failure("not-accepted", left2.join("; "));
};
var load3 = async (bucket) => {
  const found = await ask(`/v1/buckets/${bucket}/findings`);
  return { ...found, ...await ask(`/v1/buckets/${bucket}/changes`) };
};
var Findings2 = ({ bucket }) => {
  const { data, failure, reload } = useData(() => load3(bucket), [bucket]);
  const { busy, failure: undone, run } = useWork();
  useProgress(!!data?.checking, reload);
  const act = (work2) => run(() => work2().finally(reload));
  const changes = data?.changes ?? [];
  const damaged = changes.filter((one) => one.change === "damaged");
  const edits = changes.filter((one) => one.change !== "damaged");
  const checked = data?.checked;
  const unnamed = checked ? checked.damaged + checked.missing + checked.foreign - changes.length : 0;
  return /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4("header", { class: "head", children: [
      /* @__PURE__ */ a4("nav", { "aria-label": t4.path, class: "crumbs", children: [
        /* @__PURE__ */ a4("a", { href: link("folders"), children: t4.folders }),
        /* @__PURE__ */ a4("a", { href: link("folders", bucket), children: bucket }),
        /* @__PURE__ */ a4(Title, { children: t4.findings })
      ] }),
      /* @__PURE__ */ a4(
        "button",
        {
          type: "button",
          disabled: busy || !!data?.checking,
          onClick: () => act(() => post(`/v1/buckets/${bucket}/verify`)),
          children: t4.checkNow
        }
      )
    ] }),
    /* @__PURE__ */ a4(Trouble, { failure: failure ?? undone, again: reload, isOpen: !!undone }),
    data && /* @__PURE__ */ a4(Summary, { found: data, isClean: changes.length === 0 && unnamed <= 0 }),
    unnamed > 0 && /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4(Mark, { state: "bad", children: t4.unnamedFindings(number(unnamed)) }) }),
    damaged.length > 0 && /* @__PURE__ */ a4("p", { children: t4.whatToDo }),
    /* @__PURE__ */ a4(List, { bucket, changes: damaged, busy, act }),
    edits.length > 0 && /* @__PURE__ */ a4(AcceptAll, { edits, busy, agree: (seen) => act(() => accept(bucket, seen)) }),
    /* @__PURE__ */ a4(List, { bucket, changes: edits, busy, act })
  ] });
};
var Summary = ({ found: { checked, checking }, isClean }) => /* @__PURE__ */ a4("p", { children: checking ? /* @__PURE__ */ a4(Mark, { state: "busy", children: t4.checking(t4.files(checking.files, number(checking.files))) }) : checked ? /* @__PURE__ */ a4($, { children: [
  t4.checkedEntries(t4.entries(checked.files, number(checked.files))),
  " ",
  /* @__PURE__ */ a4(Time, { of: checked.time }),
  isClean && /* @__PURE__ */ a4($, { children: [
    ". ",
    t4.nothingOpen
  ] })
] }) : /* @__PURE__ */ a4(Mark, { state: "none", children: t4.neverChecked }) });
var AcceptAll = ({ edits, busy, agree }) => {
  const [asked, setAsked] = s2(null);
  const count = (change2) => number((asked ?? edits).filter((one) => one.change === change2).length);
  const sum = t4.changesSum(count("changed"), count("new"), count("removed"));
  const close = () => setAsked(null);
  return /* @__PURE__ */ a4("section", { class: "card", "aria-label": t4.changesAreMine, children: [
    /* @__PURE__ */ a4("p", { children: sum }),
    /* @__PURE__ */ a4("button", { type: "button", class: "main", disabled: busy, onClick: () => setAsked(edits), children: t4.changesAreMine }),
    asked && /* @__PURE__ */ a4(Dialog, { title: t4.changesAreMine, close, children: [
      /* @__PURE__ */ a4("p", { children: sum }),
      /* @__PURE__ */ a4("p", { children: t4.acceptText }),
      /* @__PURE__ */ a4("div", { class: "row", children: [
        /* @__PURE__ */ a4(
          "button",
          {
            type: "button",
            class: "main",
            onClick: () => {
              close();
              agree(asked);
            },
            children: t4.signThem
          }
        ),
        /* @__PURE__ */ a4("button", { type: "button", onClick: close, children: t4.cancel })
      ] })
    ] })
  ] });
};
var List = ({ bucket, changes, busy, act }) => /* @__PURE__ */ a4("ul", { class: "results", children: [
  changes.slice(0, MOST3).map((one) => {
    const [state, text2] = STATES3[one.change];
    const path2 = pathOf(one);
    const isRemoved = one.change === "removed";
    return /* @__PURE__ */ a4("li", { class: "finding", children: [
      /* @__PURE__ */ a4("span", { children: [
        /* @__PURE__ */ a4(Mark, { state, children: text2 }),
        " ",
        isRemoved ? safe(one.path ?? "") : /* @__PURE__ */ a4("a", { href: link("file", bucket, path2), children: safe(one.path ?? "") })
      ] }),
      /* @__PURE__ */ a4("button", { type: "button", class: "plain", disabled: busy, onClick: () => act(() => accept(bucket, [one])), children: isRemoved ? t4.signGone : t4.signIt }),
      /* @__PURE__ */ a4(
        "button",
        {
          type: "button",
          class: "plain",
          disabled: busy,
          onClick: () => act(() => post(`/v1/buckets/${bucket}/verify/${path2}`)),
          children: t4.checkAgain
        }
      )
    ] }, path2);
  }),
  changes.length > MOST3 && /* @__PURE__ */ a4("li", { children: t4.andMore(number(changes.length - MOST3)) })
] });

// src/screens/folders.tsx
var Folders = () => {
  const { data, failure, reload } = useData(() => ask("/v1/buckets"), []);
  useProgress(!!data?.buckets.some((bucket) => bucket.checking || bucket.importing?.progress), reload);
  if (data?.buckets.length === 0) return /* @__PURE__ */ a4(AddFolder, {});
  return /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4("header", { class: "head", children: [
      /* @__PURE__ */ a4(Title, { children: t4.folders }),
      /* @__PURE__ */ a4("a", { class: "button", href: link("add"), children: t4.addFolder })
    ] }),
    /* @__PURE__ */ a4(Trouble, { failure, again: reload }),
    data && /* @__PURE__ */ a4("p", { children: t4.checkExplained }),
    /* @__PURE__ */ a4("ul", { class: "cards", children: data?.buckets.map((bucket) => /* @__PURE__ */ a4(
      Card2,
      {
        bucket,
        stopped: data.not_recording?.find((one) => one.bucket === bucket.origin),
        left: data.not_imported?.find((one) => one.bucket === bucket.origin),
        bypass: data.mounted_elsewhere?.find((one) => one.bucket === bucket.origin)?.folder,
        reload
      },
      bucket.origin
    )) }),
    data && /* @__PURE__ */ a4(LoginQuestion, {})
  ] });
};
var Differences = ({ origin, checked }) => {
  const { data, failure } = useData(() => ask(`/v1/buckets/${origin}/changes`), [origin, checked], false);
  if (!data && !failure) return null;
  const count = (change2) => data?.changes.filter((one) => one.change === change2).length ?? 0;
  const all2 = checked.damaged + checked.missing + checked.foreign;
  const [removed, edits] = [count("removed"), count("new") + count("changed")];
  const damaged = Math.min(checked.damaged, all2 - removed - edits);
  if (damaged > 0) return /* @__PURE__ */ a4(Mark, { state: "bad", children: t4.damagedFiles(damaged, number(damaged)) });
  if (all2 === checked.missing) return /* @__PURE__ */ a4(Mark, { state: "bad", children: t4.missingFiles(all2, number(all2)) });
  return /* @__PURE__ */ a4(Mark, { state: "warn", children: t4.foreignFiles(all2, number(all2)) });
};
var FolderState = ({ bucket, isRecording }) => {
  const { checked, checking, importing } = bucket;
  if (importing?.progress && !importing.failure) {
    const { files, bytes } = importing.progress;
    return /* @__PURE__ */ a4(Mark, { state: "busy", children: t4.importing(t4.files(files, number(files)), size(bytes)) });
  }
  if (importing)
    return /* @__PURE__ */ a4(Mark, { state: "bad", children: [
      t4.importFailed,
      importing.failure && `: ${importing.failure}`
    ] });
  if (bucket.locked) return /* @__PURE__ */ a4(Mark, { state: "none", children: t4.isLocked });
  if (checking) return /* @__PURE__ */ a4(Mark, { state: "busy", children: t4.checking(t4.files(checking.files, number(checking.files))) });
  if (!checked) return /* @__PURE__ */ a4(Mark, { state: "none", children: t4.neverChecked });
  const { damaged, missing, foreign, time } = checked;
  return /* @__PURE__ */ a4($, { children: [
    damaged + missing + foreign > 0 ? /* @__PURE__ */ a4(Differences, { origin: bucket.origin, checked }) : isRecording ? /* @__PURE__ */ a4(Mark, { state: "ok", children: t4.allMatches }) : t4.lastChecked,
    " ",
    /* @__PURE__ */ a4("small", { children: /* @__PURE__ */ a4(Time, { of: time }) })
  ] });
};
var Card2 = ({ bucket, stopped, left: left2, bypass, reload }) => {
  const { busy, failure, run } = useWork();
  const [deletes, setDeletes] = s2(false);
  const [changes, setChanges] = s2(false);
  const { origin, kind, state, importing } = bucket;
  const act = (work2) => () => run(() => work2().then(reload));
  const request2 = (what, json) => act(() => post(`/v1/buckets/${origin}/${what}`, json));
  const isConnected = state === "mounted";
  const isEncrypted = typeof bucket.locked === "boolean";
  const goOn2 = (key = {}) => post("/v1/buckets?detached=true&mount=true", { origin, from: importing?.from, ...key });
  const open = importing ? { open: (passphrase) => goOn2({ passphrase: inBase64(passphrase) }) } : {};
  return /* @__PURE__ */ a4("li", { class: "card", children: [
    /* @__PURE__ */ a4(Description, { bucket, stopped, left: left2, bypass }),
    /* @__PURE__ */ a4(Trouble, { failure }),
    /* @__PURE__ */ a4("div", { class: "row", children: [
      /* @__PURE__ */ a4(FindingsLink, { bucket }),
      importing && !importing.progress && !bucket.locked && /* @__PURE__ */ a4("button", { type: "button", disabled: busy, onClick: act(() => goOn2()), children: t4.tryAgain }),
      !importing && !bucket.locked && /* @__PURE__ */ a4("button", { type: "button", disabled: busy || !!bucket.checking, onClick: request2("verify"), children: t4.checkNow }),
      bucket.locked && /* @__PURE__ */ a4(Unlock, { bucket: origin, done: reload, ...open }),
      !importing && !isConnected && !bucket.locked && /* @__PURE__ */ a4("button", { type: "button", class: stopped ? "main" : "", disabled: busy, onClick: act(() => connect(origin)), children: t4.connect }),
      /* @__PURE__ */ a4(More, { label: t4.moreOf(origin), children: [
        isConnected && /* @__PURE__ */ a4("button", { type: "button", disabled: busy, onClick: request2("unmount?not_at_start=true"), children: isEncrypted ? t4.lock : t4.disconnect }),
        isEncrypted && /* @__PURE__ */ a4("button", { type: "button", onClick: () => setChanges(true), children: t4.changePassphrase }),
        isEncrypted && /* @__PURE__ */ a4("a", { class: "button", href: link("recovery", origin, "folders"), children: t4.saveRecovery }),
        kind === "lz" && /* @__PURE__ */ a4("button", { type: "button", disabled: busy, onClick: request2("compact"), children: t4.compact }),
        !bucket.home && /* @__PURE__ */ a4("button", { type: "button", onClick: () => setDeletes(true), children: t4.deleteFolder })
      ] })
    ] }),
    changes && /* @__PURE__ */ a4(ChangePassphrase, { bucket: origin, close: () => setChanges(false) }),
    deletes && /* @__PURE__ */ a4(Delete, { bucket, close: () => setDeletes(false), done: reload })
  ] });
};
var Description = ({ bucket, stopped, left: left2, bypass }) => {
  const { origin, kind, state, mountpoint } = bucket;
  const isRecording = state === "mounted" || kind === "zip" || !!bucket.home;
  return /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4("h2", { children: [
      /* @__PURE__ */ a4("a", { href: link("folders", origin), children: origin }),
      kind !== "loopback" && /* @__PURE__ */ a4("small", { children: [
        " ",
        t4.archive
      ] })
    ] }),
    /* @__PURE__ */ a4("p", { children: [
      t4.files(bucket.files, number(bucket.files)),
      ", ",
      size(bucket.bytes)
    ] }),
    stopped && /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4(Stopped, { why: stopped }) }),
    !(stopped && bucket.locked) && /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4(FolderState, { bucket, isRecording: isRecording && !left2 }) }),
    left2 && /* @__PURE__ */ a4(LeftOut, { left: left2 }),
    bucket.home && /* @__PURE__ */ a4("p", { children: t4.copyOf(bucket.home) }),
    bucket.problem && /* @__PURE__ */ a4("p", { class: "bad", children: safe(bucket.problem) }),
    state === "mounted" && /* @__PURE__ */ a4("p", { class: "where", children: [
      t4.connected,
      " ",
      /* @__PURE__ */ a4("code", { children: safe(mountpoint ?? "") })
    ] }),
    bypass && /* @__PURE__ */ a4("p", { class: "where", children: [
      /* @__PURE__ */ a4(Mark, { state: "warn", children: t4.workThere }),
      " ",
      /* @__PURE__ */ a4("code", { children: safe(bypass) })
    ] }),
    !isRecording && !stopped && !bucket.locked && !bucket.importing && /* @__PURE__ */ a4("p", { class: "where", children: t4.notConnected })
  ] });
};
var FindingsLink = ({ bucket: { origin, checked } }) => checked && checked.damaged + checked.missing + checked.foreign > 0 ? /* @__PURE__ */ a4("a", { class: "button", href: link("findings", origin), children: t4.seeIt }) : null;
var Delete = ({ bucket, close, done }) => {
  const { busy, failure, run } = useWork();
  const [typed, setTyped] = s2("");
  const { data } = useData(() => ask(`/v1/buckets/${bucket.origin}/check`), []);
  const files = t4.files(bucket.files, number(bucket.files));
  const send2 = (event) => {
    event.preventDefault();
    run(async () => {
      await ask(`/v1/buckets/${bucket.origin}?unmount=true`, { method: "DELETE" });
      close();
      done();
    });
  };
  return /* @__PURE__ */ a4(Dialog, { title: t4.deleteTitle(bucket.origin), close, children: /* @__PURE__ */ a4("form", { onSubmit: send2, children: [
    /* @__PURE__ */ a4("p", { children: data?.adopted ? t4.deleteKeeps(data.backing) : t4.deleteErases(files) }),
    /* @__PURE__ */ a4("label", { children: [
      t4.typeName(bucket.origin),
      /* @__PURE__ */ a4(
        "input",
        {
          value: typed,
          onInput: (event) => setTyped(event.currentTarget.value),
          autocomplete: "off",
          spellcheck: false
        }
      )
    ] }),
    /* @__PURE__ */ a4(Trouble, { failure }),
    /* @__PURE__ */ a4("div", { class: "row", children: [
      /* @__PURE__ */ a4("button", { type: "submit", class: "danger", disabled: busy || typed !== bucket.origin, children: data?.adopted ? t4.release : t4.deleteFiles(files) }),
      /* @__PURE__ */ a4("button", { type: "button", onClick: close, children: t4.cancel })
    ] })
  ] }) });
};

// src/screens/ledger.tsx
var Ledger = ({ kind, id }) => {
  if (kind === "block") return /* @__PURE__ */ a4(OneBlock, { id }, id);
  if (kind === "transaction") return /* @__PURE__ */ a4(OneTransaction, { id }, id);
  return /* @__PURE__ */ a4(Newest, {});
};
var newest = async (from, count) => {
  const { ledger } = await ask("/v1/status");
  return all(`/v1/log?before=${ledger.transactions - from}&n=${count}`);
};
var Newest = () => {
  const { data, failure, reload } = useData(() => ask("/v1/heads?n=12"), []);
  const { data: status } = useData(() => ask("/v1/status"), []);
  const total = status?.ledger.transactions ?? 0;
  return /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4("header", { class: "head", children: [
      /* @__PURE__ */ a4(Title, { children: t4.screens.ledger }),
      /* @__PURE__ */ a4(CheckAll, {})
    ] }),
    /* @__PURE__ */ a4("p", { children: t4.ledgerExplained }),
    /* @__PURE__ */ a4(Trouble, { failure, again: reload }),
    /* @__PURE__ */ a4("ol", { class: "blocks", "aria-label": t4.newestBlocks, children: data?.blocks.map((block) => /* @__PURE__ */ a4("li", { children: /* @__PURE__ */ a4("a", { href: link("ledger", "block", String(block.height)), children: [
      /* @__PURE__ */ a4("b", { children: t4.block(number(block.height)) }),
      /* @__PURE__ */ a4("span", { children: t4.entries(block.count, number(block.count)) }),
      /* @__PURE__ */ a4(Time, { of: block.time })
    ] }) }, block.height)) }),
    /* @__PURE__ */ a4("p", { children: [
      t4.inAll(number(total)),
      " ",
      status && status.ledger.pending > 0 && t4.waiting(number(status.ledger.pending))
    ] }),
    /* @__PURE__ */ a4("table", { class: "log", onKeyDown: arrows, children: [
      /* @__PURE__ */ a4("thead", { children: /* @__PURE__ */ a4("tr", { children: [
        /* @__PURE__ */ a4("th", { scope: "col", children: t4.what }),
        /* @__PURE__ */ a4("th", { scope: "col", class: "wide", children: t4.when })
      ] }) }),
      /* @__PURE__ */ a4(
        Rows,
        {
          total,
          needs: [],
          columns: 2,
          load: newest,
          row: (line) => /* @__PURE__ */ a4(LogRow, { line }, line.txid)
        }
      )
    ] })
  ] });
};
var LogRow = ({ line }) => /* @__PURE__ */ a4("tr", { children: [
  /* @__PURE__ */ a4("td", { children: /* @__PURE__ */ a4(Sentence, { line }) }),
  /* @__PURE__ */ a4("td", { class: "wide", children: /* @__PURE__ */ a4("a", { href: link("ledger", "transaction", line.txid), children: /* @__PURE__ */ a4(Time, { of: line.time }) }) })
] });
var CheckAll = () => {
  const [at, setAt] = s2(null);
  const [result, setResult] = s2(null);
  const { busy, failure, run } = useWork();
  const check = () => run(async () => {
    setResult(null);
    for await (const line of lines("/v1/integrity?progress=true")) {
      if (line.progress) setAt(line.progress);
      else setResult(line);
    }
    setAt(null);
  });
  const text2 = at ? t4.checkedSoFar(number(at.done), number(at.total)) : "";
  return /* @__PURE__ */ a4("div", { class: "check", children: [
    /* @__PURE__ */ a4("button", { type: "button", disabled: busy, onClick: check, children: t4.checkLedger }),
    /* @__PURE__ */ a4(Said, { text: text2, done: !busy }),
    at && /* @__PURE__ */ a4("progress", { max: at.total || 1, value: at.done, "aria-label": t4.checkLedger }),
    /* @__PURE__ */ a4("p", { role: "status", children: [
      result?.ok && /* @__PURE__ */ a4(Mark, { state: "ok", children: t4.ledgerFine(number(result.transactions)) }),
      result && !result.ok && /* @__PURE__ */ a4(Mark, { state: "bad", children: t4.ledgerDamaged(result.problems.length) })
    ] }),
    result?.problems.slice(0, 20).map((problem) => /* @__PURE__ */ a4("p", { children: safe(problem.problem) }, problem.problem)),
    /* @__PURE__ */ a4(Trouble, { failure })
  ] });
};
var OneBlock = ({ id }) => {
  const { data, failure } = useData(() => ask(`/v1/blocks/${id}`), [id]);
  return /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4("header", { class: "head", children: /* @__PURE__ */ a4("nav", { "aria-label": t4.path, class: "crumbs", children: [
      /* @__PURE__ */ a4("a", { href: link("ledger"), children: t4.screens.ledger }),
      /* @__PURE__ */ a4(Title, { children: t4.block(id) })
    ] }) }),
    /* @__PURE__ */ a4(Trouble, { failure }),
    data && /* @__PURE__ */ a4($, { children: [
      /* @__PURE__ */ a4("p", { children: [
        /* @__PURE__ */ a4(Moment, { of: data.time }),
        ", ",
        t4.signedBy(data.sealer)
      ] }),
      /* @__PURE__ */ a4("ol", { class: "line", children: data.transactions.map((line) => /* @__PURE__ */ a4("li", { children: [
        /* @__PURE__ */ a4(Sentence, { line }),
        " ",
        /* @__PURE__ */ a4("a", { href: link("ledger", "transaction", line.txid), children: t4.details })
      ] }, line.txid)) }),
      /* @__PURE__ */ a4("details", { children: [
        /* @__PURE__ */ a4("summary", { children: t4.fields }),
        /* @__PURE__ */ a4("dl", { children: Object.entries(data).filter(([, value]) => typeof value !== "object").map(([name, value]) => /* @__PURE__ */ a4("div", { children: [
          /* @__PURE__ */ a4("dt", { children: name }),
          /* @__PURE__ */ a4("dd", { children: /* @__PURE__ */ a4("code", { children: safe(String(value)) }) })
        ] }, name)) })
      ] })
    ] })
  ] });
};
var OneTransaction = ({ id }) => {
  const { data, failure } = useData(() => ask(`/v1/transactions/${id}`), [id]);
  const line = data?.line;
  return /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4("header", { class: "head", children: /* @__PURE__ */ a4("nav", { "aria-label": t4.path, class: "crumbs", children: [
      /* @__PURE__ */ a4("a", { href: link("ledger"), children: t4.screens.ledger }),
      /* @__PURE__ */ a4(Title, { children: t4.transaction(short(id)) })
    ] }) }),
    /* @__PURE__ */ a4(Trouble, { failure }),
    line && /* @__PURE__ */ a4($, { children: [
      /* @__PURE__ */ a4("p", { class: "sentence", children: /* @__PURE__ */ a4(Sentence, { line }) }),
      /* @__PURE__ */ a4("p", { children: [
        /* @__PURE__ */ a4(Moment, { of: line.time }),
        ", ",
        /* @__PURE__ */ a4(Standing, { line })
      ] }),
      /* @__PURE__ */ a4("details", { children: [
        /* @__PURE__ */ a4("summary", { children: t4.fields }),
        /* @__PURE__ */ a4("dl", { children: Object.entries(line).filter(([, value]) => value !== null && typeof value !== "object").map(([name, value]) => /* @__PURE__ */ a4("div", { children: [
          /* @__PURE__ */ a4("dt", { children: name }),
          /* @__PURE__ */ a4("dd", { children: /* @__PURE__ */ a4("code", { children: safe(String(value)) }) })
        ] }, name)) })
      ] }),
      /* @__PURE__ */ a4("details", { children: [
        /* @__PURE__ */ a4("summary", { children: t4.rawBytes }),
        /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4("code", { children: data.bytes }) })
      ] }),
      line.path && line.block !== null && /* @__PURE__ */ a4(Forget, { txid: line.txid })
    ] })
  ] });
};
var Forget = ({ txid }) => {
  const [isAsked, setIsAsked] = s2(false);
  const { busy, failure, run } = useWork();
  const url2 = `/v1/transactions/${txid}/forget`;
  const look2 = () => run(async () => {
    await post(`${url2}?dry_run=true`);
    setIsAsked(true);
  });
  const erase = () => run(async () => {
    await post(url2);
    setIsAsked(false);
  });
  return /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4("button", { type: "button", disabled: busy, onClick: look2, children: t4.erase }),
    !isAsked && /* @__PURE__ */ a4(Trouble, { failure }),
    isAsked && /* @__PURE__ */ a4(Dialog, { title: t4.erase, close: () => setIsAsked(false), children: [
      /* @__PURE__ */ a4("p", { children: t4.eraseText }),
      /* @__PURE__ */ a4(Trouble, { failure }),
      /* @__PURE__ */ a4("div", { class: "row", children: [
        /* @__PURE__ */ a4("button", { type: "button", class: "danger", disabled: busy, onClick: erase, children: t4.eraseNow }),
        /* @__PURE__ */ a4("button", { type: "button", onClick: () => setIsAsked(false), children: t4.cancel })
      ] })
    ] })
  ] });
};

// src/screens/search.tsx
var MOST4 = 500;
var isHash = (text2) => /^[0-9a-f]{64}$/i.test(text2);
var blockOf = async (text2) => {
  if (!/^\d{1,15}$/.test(text2) && !isHash(text2)) return null;
  try {
    return (await ask(`/v1/blocks/${text2}`)).height;
  } catch {
    return null;
  }
};
var find = async (text2) => {
  const matches = [];
  try {
    for await (const found of lines(`/v1/search?pattern=${encodeURIComponent(text2)}`)) matches.push(found);
  } catch (error) {
    if (failureOf(error).kind !== "passphrase") throw error;
    return { matches, hasLocked: true };
  }
  return { matches, hasLocked: false };
};
var Search = ({ text: text2, file }) => {
  const { data, failure, reload } = useData(() => find(text2), [text2], false);
  const { data: block } = useData(() => blockOf(text2), [text2], false);
  const isAddress2 = /^1[1-9A-HJ-NP-Za-km-z]{25,40}$/.test(text2);
  return /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4(Title, { children: file ? t4.whereRecorded(safe(file)) : t4.resultsFor(isHash(text2) ? short(text2) : safe(text2)) }, file),
    /* @__PURE__ */ a4(Trouble, { failure, again: reload }),
    typeof block === "number" && /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4("a", { href: link("ledger", "block", String(block)), children: t4.block(block) }) }),
    isHash(text2) && /* @__PURE__ */ a4(TokenLink, { sha256: text2.toLowerCase() }),
    isAddress2 && /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4("a", { href: link("wallet", text2), children: t4.addressOf(text2) }) }),
    data?.hasLocked && /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4(Mark, { state: "warn", children: t4.lockedNotSearched }) }),
    data?.matches.length === 0 && !data.hasLocked && /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4(Mark, { state: "none", children: isHash(text2) ? t4.contentUnknown : t4.noMatch }) }),
    /* @__PURE__ */ a4("ul", { class: "results", children: [
      data?.matches.slice(0, MOST4).map((found) => /* @__PURE__ */ a4(Result, { found }, found.txid + pathOf(found))),
      data && data.matches.length > MOST4 && /* @__PURE__ */ a4("li", { children: t4.andMore(number(data.matches.length - MOST4)) })
    ] })
  ] });
};
var Result = ({ found }) => {
  const name = safe(found.path ?? "");
  return /* @__PURE__ */ a4("li", { children: [
    found.current && found.bucket ? /* @__PURE__ */ a4("a", { href: link(found.kind === "directory" ? "folders" : "file", found.bucket, pathOf(found)), children: name }) : /* @__PURE__ */ a4("span", { children: name }),
    " ",
    /* @__PURE__ */ a4("small", { children: [
      found.bucket && /* @__PURE__ */ a4($, { children: [
        t4.inFolder,
        " ",
        found.bucket,
        ",",
        " "
      ] }),
      typeof found.size === "number" && /* @__PURE__ */ a4($, { children: [
        size(found.size),
        ", "
      ] }),
      found.time && /* @__PURE__ */ a4(Time, { of: found.time }),
      found.block !== null && found.block !== void 0 && /* @__PURE__ */ a4($, { children: [
        ", ",
        /* @__PURE__ */ a4("a", { href: link("ledger", "transaction", found.txid), children: t4.block(found.block) })
      ] })
    ] }),
    " ",
    /* @__PURE__ */ a4(Mark, { state: "none", children: found.current ? t4.isThereNow : t4.wasThere })
  ] });
};

// src/screens/sites.tsx
var MOST_FILES = 1e5;
var isHidden = (path2) => path2.split("/").some((part) => part.startsWith(".") && part !== ".well-known");
var draftOf = (given) => {
  const first = `${given[0]?.path.split("/")[0]}/`;
  const top = given.every(({ path: path2 }) => path2.startsWith(first)) ? first : "";
  const items = given.map(({ file, path: path2 }) => ({ file, path: path2.slice(top.length) })).filter(({ path: path2 }) => !isHidden(path2));
  if (items.length === 0) throw new Failure("no-files", "there is no file to publish");
  if (items.length > MOST_FILES) throw new Failure("too-large", "a site has at most 100,000 files");
  const words = top.toLowerCase().normalize("NFD").replace(/\p{M}/gu, "").match(/[a-z0-9]+/g) ?? [];
  return { name: words.join("-"), items, hidden: given.length - items.length, base: null };
};
var Sites = () => {
  const { data, failure, reload } = useData(() => ask("/v1/sites"), []);
  const { failure: unread, run } = useWork();
  const [draft, setDraft] = s2(null);
  const [last2, setLast] = s2(null);
  const take = (items) => run(async () => setDraft(draftOf(await items)));
  const drop = (event) => {
    event.preventDefault();
    if (event.dataTransfer) take(dropped(event.dataTransfer));
  };
  const done = (published) => {
    setLast(published);
    reload();
  };
  return /* @__PURE__ */ a4("div", { onDragOver: (event) => event.preventDefault(), onDrop: drop, children: [
    /* @__PURE__ */ a4("header", { class: "head", children: /* @__PURE__ */ a4(Title, { children: t4.screens.sites }) }),
    /* @__PURE__ */ a4("p", { children: t4.sites.explained }),
    /* @__PURE__ */ a4("div", { class: "zone", children: [
      /* @__PURE__ */ a4("p", { children: t4.sites.drop }),
      /* @__PURE__ */ a4(Choose2, { label: t4.sites.choose, isFolder: true, take: (files) => take(chosen(files)) })
    ] }),
    /* @__PURE__ */ a4(Trouble, { failure: failure ?? unread }),
    /* @__PURE__ */ a4("div", { role: "status", children: [
      last2 && /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4(Mark, { state: "ok", children: t4.sites.published(last2.name) }) }),
      !!last2?.hidden && /* @__PURE__ */ a4("p", { children: t4.sites.hiddenLeftOut(last2.hidden) }),
      last2?.base && /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4(Mark, { state: "warn", children: t4.sites.linksLeave(safe(last2.base)) }) })
    ] }),
    last2?.base && /* @__PURE__ */ a4("button", { type: "button", onClick: () => setDraft(last2), children: t4.sites.keepLinks }),
    /* @__PURE__ */ a4("ul", { class: "cards", children: data?.sites.map((site) => /* @__PURE__ */ a4(Card3, { site, reload }, site.name)) }),
    /* @__PURE__ */ a4("details", { children: [
      /* @__PURE__ */ a4("summary", { children: t4.sites.forOthers }),
      /* @__PURE__ */ a4("p", { children: t4.sites.forOthersText }),
      /* @__PURE__ */ a4(Command, { text: "wizefs stop; wizefs node --site-listen 127.0.0.1:8080 --name example.org" }),
      /* @__PURE__ */ a4("p", { children: t4.sites.followText }),
      /* @__PURE__ */ a4(Command, { text: "wizefs follow https://blog.example.org/" })
    ] }),
    draft && data && /* @__PURE__ */ a4(Publish, { draft, sites: data.sites, close: () => setDraft(null), done })
  ] });
};
var Card3 = ({ site, reload }) => {
  const { failure, run } = useWork();
  const change2 = site.served ? { method: "DELETE" } : { method: "PUT", json: { serve: true } };
  return /* @__PURE__ */ a4("li", { class: "card", children: [
    /* @__PURE__ */ a4("h2", { children: site.name }),
    /* @__PURE__ */ a4("p", { children: site.served && site.url ? /* @__PURE__ */ a4("a", { href: site.url, target: "_blank", rel: "noreferrer", children: site.url }) : /* @__PURE__ */ a4(Mark, { state: "none", children: t4.sites.stopped }) }),
    site.from && /* @__PURE__ */ a4("p", { class: "where", children: t4.sites.copyOf(safe(site.from)) }),
    /* @__PURE__ */ a4(Trouble, { failure }),
    /* @__PURE__ */ a4("div", { class: "row", children: [
      /* @__PURE__ */ a4("a", { class: "button", href: link("folders", site.name), children: t4.sites.files }),
      /* @__PURE__ */ a4("button", { type: "button", onClick: () => run(() => ask(`/v1/buckets/${site.name}/site`, change2).then(reload)), children: site.served ? t4.sites.stop : t4.sites.start })
    ] })
  ] });
};
var Publish = ({
  draft: { items, hidden, base, name: suggested },
  sites,
  close,
  done
}) => {
  const [name, setName] = s2(suggested);
  const [sent, setSent] = s2(0);
  const stop2 = A2(() => new AbortController(), []);
  y2(() => () => stop2.abort(), []);
  const bytes = items.reduce((sum, { file }) => sum + file.size, 0);
  const replaces = sites.some((site) => site.name === name && site.filled && !site.from);
  const send2 = async () => {
    const form = new FormData();
    for (const { file, path: path2 } of items) form.append("filename", file, encode(path2));
    const url2 = `/v1/sites/${name}${base ? `?base=${encodeURIComponent(base)}` : ""}`;
    const reply2 = await upload(url2, form, { sent: setSent, signal: stop2.signal }).finally(() => setSent(0));
    done({ name, items, hidden, base: JSON.parse(reply2).links_to ?? null });
  };
  const title = t4.sites.publishTitle(t4.files(items.length, number(items.length)), size(bytes));
  return /* @__PURE__ */ a4(Ask, { title, action: replaces ? t4.sites.replace(name) : t4.sites.publish, send: send2, close, children: [
    /* @__PURE__ */ a4("label", { children: [
      t4.sites.name,
      /* @__PURE__ */ a4(
        "input",
        {
          value: name,
          required: true,
          pattern: "[a-z0-9]([a-z0-9\\-]{0,61}[a-z0-9])?",
          onInput: (event) => setName(event.currentTarget.value)
        }
      )
    ] }),
    /* @__PURE__ */ a4("p", { role: "status", children: replaces && /* @__PURE__ */ a4(Mark, { state: "warn", children: t4.sites.replaces(name) }) }),
    !items.some(({ path: path2 }) => path2 === "index.html") && /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4(Mark, { state: "warn", children: t4.sites.noIndex }) }),
    sent > 0 && /* @__PURE__ */ a4("progress", { max: bytes, value: sent, "aria-label": t4.upload })
  ] });
};

// src/screens/token.tsx
var loadPeople = async () => {
  const { wallets } = await ask("/v1/wallets");
  const { contacts } = await ask("/v1/contacts").catch(() => ({ contacts: [] }));
  return [...wallets, ...contacts.flatMap(({ name, address }) => address ? [{ name, address }] : [])];
};
var OneToken = ({ id }) => {
  const { data, failure, reload } = useData(() => ask(`/v1/tokens/${id}`), [id]);
  const people = useData(loadPeople, [], false).data ?? [];
  const [step, setStep] = s2(null);
  const isMissing = failure?.kind === "not-found";
  const token2 = isMissing ? null : data;
  return /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4("header", { class: "head", children: /* @__PURE__ */ a4("nav", { "aria-label": t4.path, class: "crumbs", children: [
      /* @__PURE__ */ a4("a", { href: link("tokens"), children: t4.screens.tokens }),
      token2 ? /* @__PURE__ */ a4(Title, { children: titleOf(token2) }) : /* @__PURE__ */ a4(Title, { children: isMissing ? t4.tokens.none : t4.loading })
    ] }) }),
    isMissing ? /* @__PURE__ */ a4("p", { children: [
      t4.tokens.noneText,
      " ",
      t4.tokens.howTo
    ] }) : /* @__PURE__ */ a4(Trouble, { failure, again: reload }),
    token2 && /* @__PURE__ */ a4($, { children: [
      /* @__PURE__ */ a4(Facts, { token: token2, begin: setStep }),
      /* @__PURE__ */ a4(Users, { token: token2, begin: setStep })
    ] }),
    /* @__PURE__ */ a4(History2, { id, people }),
    token2 && step && /* @__PURE__ */ a4(Change, { token: token2, step, people, close: () => setStep(null), done: reload })
  ] });
};
var Facts = ({ token: token2, begin: begin2 }) => {
  const { failure, run } = useWork();
  const prove = async () => saveAs(`${titleOf(token2)}.token`, await (await request(`/v1/tokens/${token2.sha256}/proof`)).text());
  return /* @__PURE__ */ a4("section", { class: "card", children: [
    /* @__PURE__ */ a4("h2", { children: ownerOf(token2) }),
    token2.status === "pending" && /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4(Mark, { state: "busy", children: t4.notFinal }) }),
    /* @__PURE__ */ a4("dl", { children: [
      /* @__PURE__ */ a4("div", { children: [
        /* @__PURE__ */ a4("dt", { children: t4.tokens.minted }),
        /* @__PURE__ */ a4("dd", { children: token2.minted && /* @__PURE__ */ a4(Moment, { of: token2.minted }) })
      ] }),
      token2.bucket && token2.path && /* @__PURE__ */ a4("div", { children: [
        /* @__PURE__ */ a4("dt", { children: t4.tokens.mintedFrom }),
        /* @__PURE__ */ a4("dd", { children: [
          /* @__PURE__ */ a4("a", { href: link("file", token2.bucket, pathOf(token2)), children: [
            token2.bucket,
            "/",
            safe(token2.path)
          ] }),
          ", ",
          size(token2.size)
        ] })
      ] }),
      /* @__PURE__ */ a4("div", { children: [
        /* @__PURE__ */ a4("dt", { children: t4.tokens.address }),
        /* @__PURE__ */ a4("dd", { children: /* @__PURE__ */ a4("code", { children: token2.owner }) })
      ] }),
      /* @__PURE__ */ a4("div", { children: [
        /* @__PURE__ */ a4("dt", { children: t4.tokens.hash }),
        /* @__PURE__ */ a4("dd", { children: /* @__PURE__ */ a4("code", { children: token2.sha256 }) })
      ] })
    ] }),
    /* @__PURE__ */ a4(Trouble, { failure }),
    /* @__PURE__ */ a4("div", { class: "row", children: [
      /* @__PURE__ */ a4("button", { type: "button", class: "main", onClick: () => run(prove), children: t4.tokens.prove }),
      token2.wallet && /* @__PURE__ */ a4("button", { type: "button", onClick: () => begin2({ op: "give" }), children: t4.tokens.give.title }),
      token2.wallet && /* @__PURE__ */ a4("button", { type: "button", onClick: () => begin2({ op: "burn" }), children: t4.tokens.burn.title })
    ] }),
    /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4("small", { children: t4.tokens.proofText }) })
  ] });
};
var Users = ({ token: token2, begin: begin2 }) => /* @__PURE__ */ a4("section", { class: "card", children: [
  /* @__PURE__ */ a4("h2", { children: t4.tokens.users }),
  /* @__PURE__ */ a4("p", { children: t4.tokens.seatsTaken(token2.users.length, token2.seats) }),
  token2.users.map(({ address, name, until, expired }) => /* @__PURE__ */ a4("p", { class: "command", children: [
    /* @__PURE__ */ a4(Mark, { state: expired ? "warn" : "ok", children: (expired ? t4.tokens.expired : t4.tokens.mayUse)(safe(name ?? address), local(until)) }),
    token2.wallet && /* @__PURE__ */ a4("button", { type: "button", onClick: () => begin2({ op: "end", to: address }), children: t4.tokens.end.title })
  ] }, address)),
  token2.wallet && token2.seats > 0 && /* @__PURE__ */ a4("button", { type: "button", onClick: () => begin2({ op: "lend" }), children: t4.tokens.lend.title })
] });
var Change = ({ token: token2, step: { op, to }, people, close, done }) => {
  const send2 = async (field) => {
    const typed = field("to").trim();
    const wanted2 = {
      give: { to: typed },
      lend: { to: typed, until: untilOf(field) },
      end: { to, end: true },
      burn: {}
    }[op];
    await post(`/v1/tokens/${token2.sha256}/${op === "end" ? "lend" : op}`, {
      ...wanted2,
      passphrase: field("passphrase") || null
    });
    done();
  };
  const { title, text: text2 } = t4.tokens[op];
  return /* @__PURE__ */ a4(Ask, { title: titleOf(token2), action: title, isFinal: op === "give" || op === "burn", send: send2, close, children: [
    /* @__PURE__ */ a4("p", { children: text2 }),
    (op === "give" || op === "lend") && /* @__PURE__ */ a4("label", { children: [
      t4.tokens.toWhom,
      /* @__PURE__ */ a4("input", { name: "to", required: true, list: "people", spellcheck: false })
    ] }),
    /* @__PURE__ */ a4("datalist", { id: "people", children: people.filter(({ address }) => address !== token2.owner).map(({ name }) => /* @__PURE__ */ a4("option", { value: name }, name)) }),
    op === "lend" && /* @__PURE__ */ a4(Until, { label: t4.tokens.lastDay, required: true }),
    people.some(({ name, sealed }) => sealed && name === token2.wallet) && /* @__PURE__ */ a4("label", { children: [
      t4.passphrase,
      /* @__PURE__ */ a4("input", { name: "passphrase", type: "password", required: true })
    ] })
  ] });
};
var sentence = (happened, people) => {
  const who = (address) => {
    const name = people.find((person) => person.address === address)?.name;
    return name === OWN ? t4.mail.you : name ?? address;
  };
  if (happened.event === "UpdateUser") {
    const { user, expires } = happened.args;
    return expires ? t4.tokens.wasLent(who(user), local(expires * 1e3)) : t4.tokens.wasEnded(who(user));
  }
  const { from, to } = happened.args;
  if (!to) return t4.tokens.wasBurnt;
  return from ? t4.tokens.wasGiven(who(to)) : t4.tokens.wasMinted(who(to));
};
var History2 = ({ id, people }) => {
  const { data } = useData(() => ask(`/v1/tokens/${id}/events`), [id]);
  if (!data?.events.length) return null;
  return /* @__PURE__ */ a4("section", { children: [
    /* @__PURE__ */ a4("h2", { children: t4.history }),
    /* @__PURE__ */ a4("ol", { class: "line", children: data.events.map((event) => /* @__PURE__ */ a4("li", { children: [
      /* @__PURE__ */ a4(Moment, { of: event.time }),
      /* @__PURE__ */ a4("br", {}),
      /* @__PURE__ */ a4("a", { href: link("ledger", "transaction", event.txid), children: sentence(event, people) })
    ] }, event.txid)) })
  ] });
};

// src/address.ts
var ALPHABET = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz";
var LENGTH = 25;
var isAddress = (text2) => {
  if (!text2.startsWith("1") || text2.length > 40) return false;
  let value = 0n;
  for (const char of text2) {
    const digit = ALPHABET.indexOf(char);
    if (digit < 0) return false;
    value = value * 58n + BigInt(digit);
  }
  const bytes = new Uint8Array(LENGTH);
  for (let at = LENGTH - 1; at >= 0; at -= 1) {
    bytes[at] = Number(value % 256n);
    value /= 256n;
  }
  const sum = sha256(sha256(bytes.subarray(0, 21)));
  return value === 0n && bytes[0] === 0 && bytes.subarray(21).every((byte, at) => byte === sum[at]);
};

// src/screens/wallet.tsx
var Wallet = ({ name }) => {
  const { data, failure, reload } = useData(() => ask("/v1/wallets"), []);
  const [makes, setMakes] = s2(false);
  const { busy, failure: unsealed, run } = useWork();
  const shown = name || data?.wallets[0]?.name;
  return /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4("header", { class: "head", children: [
      /* @__PURE__ */ a4(Title, { children: t4.screens.wallet }),
      /* @__PURE__ */ a4("div", { class: "row", children: [
        /* @__PURE__ */ a4("button", { type: "button", onClick: () => setMakes(true), children: t4.newWallet }),
        /* @__PURE__ */ a4(More, { label: t4.moreOf(t4.screens.wallet), children: /* @__PURE__ */ a4("button", { type: "button", disabled: busy, onClick: () => run(() => post("/v1/mine")), children: t4.sealNow }) })
      ] })
    ] }),
    /* @__PURE__ */ a4("p", { children: t4.coinsExplained }),
    /* @__PURE__ */ a4(Trouble, { failure: failure ?? unsealed, again: reload }),
    /* @__PURE__ */ a4("ul", { class: "cards", children: data?.wallets.map((wallet) => /* @__PURE__ */ a4(Card4, { wallet, done: reload }, wallet.name)) }),
    shown && /* @__PURE__ */ a4(Came, { name: shown, coins: data?.wallets.map((wallet) => wallet.balance) ?? [] }, shown),
    makes && /* @__PURE__ */ a4(NewWallet, { close: () => setMakes(false), done: reload })
  ] });
};
var Card4 = ({ wallet, done }) => {
  const [sends, setSends] = s2(false);
  const [rotates, setRotates] = s2(false);
  const [isRotated, setRotated] = s2(false);
  const rotate = (field) => post(`/v1/wallets/${wallet.name}/rotate`, { passphrase: field("passphrase") || null }).then(() => setRotated(true));
  return /* @__PURE__ */ a4("li", { class: "card", children: [
    /* @__PURE__ */ a4("h2", { children: /* @__PURE__ */ a4("a", { href: link("wallet", wallet.name), children: wallet.name }) }),
    /* @__PURE__ */ a4("p", { class: "big", children: t4.coins(wallet.balance) }),
    /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4("code", { children: wallet.address }) }),
    wallet.sealed && /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4("small", { children: t4.hasPassphrase }) }),
    /* @__PURE__ */ a4("div", { class: "row", children: [
      /* @__PURE__ */ a4("button", { type: "button", disabled: wallet.balance === 0, onClick: () => setSends(true), children: t4.send }),
      /* @__PURE__ */ a4("button", { type: "button", onClick: () => void navigator.clipboard.writeText(wallet.address), children: t4.copyAddress }),
      /* @__PURE__ */ a4("button", { type: "button", onClick: () => setRotates(true), children: t4.rotate })
    ] }),
    /* @__PURE__ */ a4("p", { role: "status", children: isRotated && /* @__PURE__ */ a4(Mark, { state: "ok", children: t4.rotated }) }),
    isRotated && /* @__PURE__ */ a4(Command, { text: `wizefs wallet export ${wallet.name} -o new.key` }),
    rotates && /* @__PURE__ */ a4(Ask, { title: t4.rotate, action: t4.rotate, isFinal: true, send: rotate, close: () => setRotates(false), children: [
      /* @__PURE__ */ a4("p", { children: t4.rotateText }),
      wallet.sealed && /* @__PURE__ */ a4("label", { children: [
        t4.passphrase,
        /* @__PURE__ */ a4("input", { name: "passphrase", type: "password", required: true })
      ] })
    ] }),
    sends && /* @__PURE__ */ a4(Send, { wallet, close: () => setSends(false), done })
  ] });
};
var Send = ({ wallet, close, done }) => {
  const [to, setTo] = s2("");
  const [amount, setAmount] = s2("");
  const [passphrase, setPassphrase] = s2("");
  const { busy, failure, run } = useWork();
  const coins = /^[1-9]\d{0,14}$/.test(amount) ? Number(amount) : 0;
  const rest = wallet.balance - coins;
  const isValid = isAddress(to) && coins > 0 && rest >= 0;
  const send2 = (event) => {
    event.preventDefault();
    run(async () => {
      const given = wallet.sealed ? { passphrase } : {};
      await post(`/v1/wallets/${wallet.name}/send`, { to, amount: coins, ...given });
      close();
      done();
    });
  };
  return /* @__PURE__ */ a4(Dialog, { title: t4.sendFrom(wallet.name), close, children: /* @__PURE__ */ a4("form", { onSubmit: send2, children: [
    /* @__PURE__ */ a4(Receiver, { to, setTo }),
    /* @__PURE__ */ a4("label", { children: [
      t4.amount,
      /* @__PURE__ */ a4(
        "input",
        {
          value: amount,
          required: true,
          inputmode: "numeric",
          onInput: (event) => setAmount(event.currentTarget.value)
        }
      )
    ] }),
    wallet.sealed && /* @__PURE__ */ a4("label", { children: [
      t4.passphrase,
      /* @__PURE__ */ a4(
        "input",
        {
          type: "password",
          value: passphrase,
          required: true,
          onInput: (event) => setPassphrase(event.currentTarget.value)
        }
      )
    ] }),
    /* @__PURE__ */ a4("p", { role: "status", children: coins > 0 && (rest < 0 ? /* @__PURE__ */ a4(Mark, { state: "bad", children: t4.tooMuch(number(wallet.balance)) }) : t4.remains(number(coins), number(rest))) }),
    /* @__PURE__ */ a4(Trouble, { failure }),
    /* @__PURE__ */ a4("div", { class: "row", children: [
      /* @__PURE__ */ a4("button", { type: "submit", class: "main", disabled: busy || !isValid, children: t4.sendCoins(number(coins)) }),
      /* @__PURE__ */ a4("button", { type: "button", onClick: close, children: t4.cancel })
    ] })
  ] }) });
};
var Receiver = ({ to, setTo }) => /* @__PURE__ */ a4($, { children: [
  /* @__PURE__ */ a4("label", { children: [
    t4.receiver,
    /* @__PURE__ */ a4(
      "input",
      {
        value: to,
        required: true,
        autocomplete: "off",
        spellcheck: false,
        onInput: (event) => setTo(event.currentTarget.value.trim())
      }
    )
  ] }),
  to && !isAddress(to) && /* @__PURE__ */ a4("p", { role: "status", children: /* @__PURE__ */ a4(Mark, { state: "bad", children: t4.noAddress }) })
] });
var NewWallet = ({ close, done }) => {
  const [name, setName] = s2("");
  const [passphrase, setPassphrase] = s2("");
  const { busy, failure, run } = useWork();
  const make2 = (event) => {
    event.preventDefault();
    run(async () => {
      await post("/v1/wallets", { name, ...passphrase ? { passphrase } : {} });
      close();
      done();
    });
  };
  return /* @__PURE__ */ a4(Dialog, { title: t4.newWallet, close, children: /* @__PURE__ */ a4("form", { onSubmit: make2, children: [
    /* @__PURE__ */ a4("label", { children: [
      t4.name,
      /* @__PURE__ */ a4("input", { value: name, required: true, autocomplete: "off", onInput: (event) => setName(event.currentTarget.value) })
    ] }),
    /* @__PURE__ */ a4("label", { children: [
      t4.passphraseIfWanted,
      /* @__PURE__ */ a4(
        "input",
        {
          type: "password",
          value: passphrase,
          autocomplete: "new-password",
          onInput: (event) => setPassphrase(event.currentTarget.value)
        }
      )
    ] }),
    /* @__PURE__ */ a4(Weakness, { passphrase }),
    /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4("small", { children: t4.passphraseLost }) }),
    /* @__PURE__ */ a4(Trouble, { failure }),
    /* @__PURE__ */ a4("button", { type: "submit", class: "main", disabled: busy, children: t4.newWallet })
  ] }) });
};
var Came = ({ name, coins }) => {
  const { data, failure } = useData(() => all(`/v1/wallets/${name}/log?n=100`), [name, coins], false);
  return /* @__PURE__ */ a4("section", { "aria-label": t4.cameAndWent, children: [
    /* @__PURE__ */ a4("h2", { children: t4.cameAndWentOf(name) }),
    /* @__PURE__ */ a4(Trouble, { failure }),
    data?.length === 0 && /* @__PURE__ */ a4("p", { children: t4.nothingYet }),
    /* @__PURE__ */ a4("ol", { class: "line", children: data?.map((line) => /* @__PURE__ */ a4("li", { children: [
      /* @__PURE__ */ a4(Time, { of: line.time }),
      ": ",
      /* @__PURE__ */ a4(Sentence, { line }),
      line.to?.map((receiver) => /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4("small", { children: [
        t4.coins(receiver.amount),
        " → ",
        /* @__PURE__ */ a4("code", { children: receiver.address })
      ] }) }, receiver.address))
    ] }, line.txid)) })
  ] });
};

// src/upload-bar.tsx
var UploadBar = () => {
  const now2 = uploading.value;
  if (!now2) return null;
  const isDone = now2.done === now2.files;
  const stored = now2.done - now2.skipped - now2.failures.length;
  const text2 = isDone ? t4.uploaded(t4.files(stored, number(stored)), now2.skipped, now2.failures.length) : t4.uploadingNow(number(now2.done), number(now2.files), size(now2.sent), size(now2.bytes));
  return /* @__PURE__ */ a4("section", { class: "upload", "aria-label": t4.upload, children: [
    /* @__PURE__ */ a4(Said, { text: text2, done: isDone }),
    /* @__PURE__ */ a4("p", { "aria-hidden": "true", children: text2 }),
    !isDone && /* @__PURE__ */ a4("progress", { max: Math.max(now2.bytes, 1), value: now2.sent, "aria-label": t4.upload }),
    now2.failures.slice(0, 5).map(({ path: path2, failure }) => /* @__PURE__ */ a4("div", { children: [
      /* @__PURE__ */ a4("b", { children: safe(path2) }),
      /* @__PURE__ */ a4(Trouble, { failure })
    ] }, path2)),
    /* @__PURE__ */ a4("button", { type: "button", onClick: cancel, children: isDone ? t4.close : t4.cancel }),
    now2.asked !== null && /* @__PURE__ */ a4(Dialog, { title: t4.nameTaken, close: () => reply("skip"), children: [
      /* @__PURE__ */ a4("p", { children: t4.nameTakenText(safe(now2.asked)) }),
      /* @__PURE__ */ a4("div", { class: "row", children: [
        /* @__PURE__ */ a4("button", { type: "button", class: "main", onClick: () => reply("replace"), children: t4.replaceAll }),
        /* @__PURE__ */ a4("button", { type: "button", onClick: () => reply("both"), children: t4.keepBoth }),
        /* @__PURE__ */ a4("button", { type: "button", onClick: () => reply("skip"), children: t4.skipAll })
      ] })
    ] })
  ] });
};

// src/app.tsx
var MENU = [
  "folders",
  "check",
  "messages",
  "ledger",
  "sites",
  "tokens",
  "computers",
  "status",
  "wallet",
  "settings"
];
var Screen = () => {
  const { screen, rest } = route.value;
  const [bucket = "", ...path2] = rest;
  switch (screen) {
    case "add":
      return /* @__PURE__ */ a4(AddFolder, {});
    case "file":
      return /* @__PURE__ */ a4(Files, { bucket, path: path2.join("/"), isFile: true }, bucket);
    case "begun":
      return /* @__PURE__ */ a4(Begun, { bucket });
    case "recovery":
      return /* @__PURE__ */ a4(Recovery, { bucket, next: path2[0] === "begun" ? "begun" : "folders" });
    case "findings":
      return /* @__PURE__ */ a4(Findings2, { bucket }, bucket);
    case "check":
      return /* @__PURE__ */ a4(Check, {});
    case "ledger":
      return /* @__PURE__ */ a4(Ledger, { kind: rest[0] ?? "", id: rest[1] ?? "" });
    case "wallet":
      return /* @__PURE__ */ a4(Wallet, { name: bucket });
    case "messages":
      return bucket ? /* @__PURE__ */ a4(Conversation, { who: bucket }, bucket) : /* @__PURE__ */ a4(Messages, {});
    case "sites":
      return /* @__PURE__ */ a4(Sites, {});
    case "tokens":
      return /* @__PURE__ */ a4(Tokens, { after: bucket });
    case "token":
      return /* @__PURE__ */ a4(OneToken, { id: bucket }, bucket);
    case "status":
      return /* @__PURE__ */ a4(Status, {});
    case "computers":
      return /* @__PURE__ */ a4(Computers, {});
    case "settings":
      return /* @__PURE__ */ a4(Settings, {});
    case "search":
      return /* @__PURE__ */ a4(Search, { text: decodeURIComponent(bucket), file: decodeURIComponent(path2[0] ?? "") }, bucket);
    default:
      return bucket ? /* @__PURE__ */ a4(Files, { bucket, path: path2.join("/"), isFile: false }, bucket) : /* @__PURE__ */ a4(Folders, {});
  }
};
var Menu = () => {
  const [isWhole, setWhole] = s2(false);
  const { screen } = route.value;
  const here = MENU.find((id) => id === screen) ?? (screen === "token" ? "tokens" : "folders");
  return /* @__PURE__ */ a4("nav", { "aria-label": t4.menu, class: isWhole ? "menu whole" : "menu", children: [
    /* @__PURE__ */ a4("b", { children: "wizefs" }),
    MENU.map((id) => /* @__PURE__ */ a4("a", { href: link(id), "aria-current": here === id ? "page" : void 0, onClick: () => setWhole(false), children: t4.screens[id] }, id)),
    /* @__PURE__ */ a4("button", { type: "button", "aria-expanded": isWhole, onClick: () => setWhole(!isWhole), children: isWhole ? t4.close : t4.more })
  ] });
};
var SearchField = () => {
  const field = _2(null);
  const [text2, setText] = s2("");
  const { busy, failure, run } = useWork();
  const search = (event) => {
    event.preventDefault();
    if (text2.trim()) go("search", encodeURIComponent(text2.trim()));
  };
  const drop = (event) => {
    event.preventDefault();
    const file = event.dataTransfer?.files[0];
    if (file) run(async () => go("search", await digest(file), encodeURIComponent(file.name)));
  };
  return /* @__PURE__ */ a4("form", { role: "search", onSubmit: search, onDragOver: (event) => event.preventDefault(), onDrop: drop, children: [
    /* @__PURE__ */ a4(
      "input",
      {
        ref: field,
        type: "search",
        id: "search",
        value: text2,
        "aria-label": t4.search,
        placeholder: t4.search,
        onInput: (event) => setText(event.currentTarget.value)
      }
    ),
    busy && /* @__PURE__ */ a4(Mark, { state: "busy", children: t4.hashing }),
    /* @__PURE__ */ a4(Trouble, { failure })
  ] });
};
var Gone = () => {
  const since2 = goneSince.value;
  if (!since2) return null;
  if (awaited.value)
    return /* @__PURE__ */ a4("div", { class: "gone", role: "status", children: /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4(Mark, { state: "busy", children: awaited.value }) }) });
  return /* @__PURE__ */ a4("div", { class: "gone", role: "alert", children: [
    /* @__PURE__ */ a4("p", { children: [
      /* @__PURE__ */ a4(Mark, { state: "bad", children: t4.nodeGone }),
      " ",
      /* @__PURE__ */ a4(Time, { of: since2.toISOString() })
    ] }),
    /* @__PURE__ */ a4("p", { children: t4.startIt }),
    /* @__PURE__ */ a4(Command, { text: "wizefs ui" })
  ] });
};
var Closed = () => {
  const { busy, failure, run } = useWork();
  const isUsed = access.value === "used";
  return /* @__PURE__ */ a4("main", { id: "main", class: "closed", children: [
    /* @__PURE__ */ a4(Title, { children: isUsed ? t4.linkUsed : t4.noSession }),
    /* @__PURE__ */ a4("p", { children: isUsed ? t4.linkUsedText : t4.noSessionText }),
    /* @__PURE__ */ a4(Command, { text: "wizefs ui" }),
    /* @__PURE__ */ a4(Trouble, { failure }),
    isUsed && /* @__PURE__ */ a4("div", { class: "row", children: [
      /* @__PURE__ */ a4("button", { type: "button", disabled: busy, onClick: () => run(endAll), children: t4.signOutAll }),
      /* @__PURE__ */ a4("button", { type: "button", onClick: goOn, children: t4.goOn })
    ] })
  ] });
};
var shortcut = (event) => {
  const isTyping = event.target instanceof HTMLElement && event.target.matches("input, textarea, select");
  if (event.key !== "/" || isTyping || event.ctrlKey || event.metaKey || event.altKey) return;
  event.preventDefault();
  document.querySelector("#search")?.focus();
};
addEventListener("keydown", shortcut);
var App = () => {
  if (access.value === "asking")
    return /* @__PURE__ */ a4("main", { id: "main", children: [
      /* @__PURE__ */ a4(Gone, {}),
      /* @__PURE__ */ a4("p", { role: "status", children: t4.loading })
    ] });
  if (access.value !== "open") return /* @__PURE__ */ a4(Closed, {});
  return /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4("a", { class: "skip", href: "#main", onClick: skip, children: t4.skip }),
    /* @__PURE__ */ a4(Menu, {}),
    /* @__PURE__ */ a4("main", { id: "main", tabIndex: -1, children: [
      /* @__PURE__ */ a4(SearchField, {}),
      /* @__PURE__ */ a4(Gone, {}),
      /* @__PURE__ */ a4(Screen, {}),
      /* @__PURE__ */ a4(UploadBar, {})
    ] })
  ] });
};
var skip = (event) => {
  event.preventDefault();
  document.querySelector("#main")?.focus();
};

// src/main.tsx
document.documentElement.lang = language;
applyScheme();
var place = document.createElement("div");
place.id = "app";
document.body.replaceChildren(place);
var start2 = async () => {
  await begin();
  followAddress();
  followNode();
};
addEventListener("hashchange", ({ oldURL }) => {
  if (location.hash.startsWith("#ticket=")) begin(new URL(oldURL).hash).catch(notice);
});
start2().catch(notice);
J(/* @__PURE__ */ a4(App, {}), place);
