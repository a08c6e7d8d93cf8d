var __defProp = Object.defineProperty;
var __export = (target, all2) => {
  for (var name in all2)
    __defProp(target, name, { get: all2[name], enumerable: true });
};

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
function d2(n3, t5) {
  var u4 = m2(4);
  !e2.__s && C2(u4.__H, t5) && (u4.__P = false, u4.__ = n3, u4.u = t5, r2.__h.push(u4));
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
function d3(i4) {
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
  var i4 = d3(this);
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
  var i4 = d3(this);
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

// src/heard.ts
var keyOf = ({ code, message }) => `${code} ${message}`;
var distinct = (all2) => [
  ...new Map(all2.map((warning) => [keyOf(warning), warning])).values()
];
var ofChanges = y3([]);
var announce = (warnings) => {
  if (warnings.length > 0) ofChanges.value = distinct([...ofChanges.peek(), ...warnings]);
};
var byAddress = y3(/* @__PURE__ */ new Map());
var ofScreen = p3(() => distinct([...byAddress.value.values()].flat()));
var remark = (address, warnings) => {
  if (warnings.length > 0 || byAddress.peek().get(address)?.length) {
    byAddress.value = new Map(byAddress.peek()).set(address, warnings);
  }
};
addEventListener("hashchange", () => {
  byAddress.value = /* @__PURE__ */ new Map();
});
var inHeaders = ({ headers }) => headers.get("wizefs-warning-list")?.split(",").map((field) => JSON.parse(decodeURIComponent(field.trim()))) ?? [];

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
var Silence = class extends Failure {
  constructor(message) {
    super("unreachable", message);
  }
};
var failureOf = (error) => {
  if (error instanceof Failure) return error;
  return new Failure("page", error instanceof Error ? error.message : String(error));
};
var fromBody = (text, status, kind = "failed") => {
  try {
    const { error } = JSON.parse(text);
    if (error?.kind) return new Failure(error.kind, error.message ?? "", error.hint ?? null);
  } catch {
  }
  return new Failure(status === 401 ? "unauthorised" : kind, text.slice(0, 200) || `HTTP ${status}`);
};
var goneSince = y3(null);
var awaited = y3(null);
var clockOffset = -Infinity;
var MAX_DELAY = 1e4;
var readClock = (reply2) => {
  const time = reply2.headers.get("wizefs-time");
  const offset = Number(time) - Date.now();
  if (time && (offset > clockOffset || offset < clockOffset - MAX_DELAY)) clockOffset = offset;
};
var nodeTime = () => Math.max(0, Date.now() + clockOffset);
var heads = (more) => token ? { ...more, authorization: `Bearer ${token}` } : more;
var signIn = () => Promise.resolve(false);
var onRefusal = (ask2) => {
  signIn = ask2;
};
var hear = (path, { method = "GET", showsWarnings }, warnings = []) => {
  if (showsWarnings) return;
  if (method === "GET") remark(path, warnings);
  else announce(warnings);
};
var request = async (path, options = {}) => {
  const { json, headers = {}, kinds, showsWarnings: _5, isFinal, ...rest } = options;
  const body = json === void 0 ? rest.body : JSON.stringify(json);
  let reply2;
  try {
    reply2 = await fetch(path, { ...rest, ...body === void 0 ? {} : { body }, headers: heads(headers) });
  } catch (error) {
    if (rest.signal?.aborted) throw new Failure("cancelled", "cancelled");
    goneSince.value ??= /* @__PURE__ */ new Date();
    throw new Silence(failureOf(error).message);
  }
  if (goneSince.value) awaited.value = null;
  goneSince.value = null;
  readClock(reply2);
  const need = reply2.headers.get("wizefs-sign-in");
  if (need && !isFinal && await signIn(need)) return request(path, { ...options, isFinal: true });
  if (!reply2.ok) throw fromBody(await reply2.text(), reply2.status, kinds?.[reply2.status]);
  hear(`${path}#headers`, options, inHeaders(reply2));
  return reply2;
};
var ask = async (path, options = {}) => {
  const reply2 = await (await request(path, options)).json();
  hear(path, options, reply2?.warning_list);
  return reply2;
};
var post = async (path, json) => ask(path, { method: "POST", json });
var pieces = async function* pieces2(reply2, mark) {
  const reader = reply2.body?.getReader();
  const decoder = new TextDecoder();
  let text = "";
  for (; ; ) {
    const { done, value } = await reader?.read() ?? { done: true, value: void 0 };
    if (done) break;
    text += decoder.decode(value, { stream: true });
    const found = text.split(mark);
    text = found.pop() ?? "";
    yield* found;
  }
  if (text) yield text;
};
var lines = async function* lines2(path, options = {}) {
  for await (const line of pieces(await request(path, options), "\n")) {
    const value = JSON.parse(line);
    if (value.error?.kind) throw fromBody(line, 500);
    if (value.warning_list) hear(path, options, value.warning_list);
    yield value;
  }
};
var all = async (path, options = {}) => {
  const found = [];
  for await (const line of lines(path, options)) found.push(line);
  return found;
};
var upload = (path, content, options = {}) => new Promise((resolve, reject) => {
  if (options.signal?.aborted) throw new Failure("cancelled", "cancelled");
  const sending = new XMLHttpRequest();
  sending.open("PUT", path);
  for (const [name, value] of Object.entries(heads(options.headers ?? {}))) sending.setRequestHeader(name, value);
  sending.upload.addEventListener("progress", (event) => options.sent?.(event.loaded));
  sending.addEventListener("load", () => {
    if (sending.status < 300) resolve(sending.responseText);
    else reject(fromBody(sending.responseText, sending.status));
  });
  sending.addEventListener("error", () => reject(new Silence("the upload was interrupted")));
  sending.addEventListener("abort", () => reject(new Failure("cancelled", "cancelled")));
  options.signal?.addEventListener("abort", () => sending.abort());
  sending.send(content);
});
var fileUrl = (bucket, path) => `/v1/buckets/${bucket}/files/${path}`;

// src/role.ts
var me = y3(null);
var may = (need) => {
  const { role, buckets, account } = me.value?.permissions ?? {};
  if (account) return need === "read" || need === "write" && role !== "read";
  if (!role || role === "owner") return true;
  if (role === "monitor") return need === "monitor";
  if (need === "monitor" || need === "ledger") return !buckets?.length;
  return need === "read" || need === "whole" || need === role;
};
var SCREENS = [
  ["monitor", "status"],
  ["ledger", "ledger"],
  ["read", "activity check deleted deleted-below deleted-file file folders past past-file search"]
];
var maySee = (screen) => screen === "settings" || may(SCREENS.find(([, names]) => names.split(" ").includes(screen))?.[0] ?? "owner");

// src/session.ts
var KEPT = "wizefs-session";
var access = y3("asking");
var hasScreen = y3(false);
access.subscribe((now2) => {
  if (now2 === "open") hasScreen.value = true;
});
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
  const hear2 = (event) => {
    if (event.data.token) resolve(event.data.token);
  };
  tabs.addEventListener("message", hear2);
  tabs.postMessage({ wanted: true });
  setTimeout(() => {
    tabs.removeEventListener("message", hear2);
    resolve("");
  }, 300);
});
var isIn = async () => {
  try {
    me.value = await ask("/v1/me", { isFinal: true });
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
var openOwnSession = async () => {
  const { ticket } = await ask("/v1/sessions", { method: "POST", isFinal: true });
  await useTicket(ticket);
  await isIn();
};
var enter = async () => {
  if (!await isIn()) return false;
  if (!me.value?.is_owner && !me.value?.name) await openOwnSession();
  return true;
};
var untilOpen = () => new Promise((resolve) => {
  const stop2 = access.subscribe((now2) => {
    if (now2 !== "open") return;
    resolve();
    queueMicrotask(() => stop2());
  });
});
var recover = async (need) => {
  const isEntered = await enter();
  if (!isEntered) access.value = "closed";
  else if (need === "owner" && !me.value?.is_owner) access.value = "owner";
  await untilOpen();
  return true;
};
var recovering = null;
onRefusal((need) => {
  recovering ??= recover(need).finally(() => {
    recovering = null;
  });
  return recovering;
});
var begin = async (place = "") => {
  const [, ticket, named2] = /^#ticket=([0-9a-f]+)(\/.*)?$/.exec(location.hash) ?? [];
  if (ticket) history.replaceState(null, "", location.pathname + (named2 ? `#${named2}` : place));
  setToken(sessionStorage.getItem(KEPT) ?? "");
  if (ticket) await useTicket(ticket);
  if (await (usedTicket ? isIn() : enter())) {
    access.value = usedTicket ? "used" : "open";
    return;
  }
  keep(usedTicket ? "" : await askOtherTabs());
  if (getToken() && await isIn()) access.value = "open";
  else access.value = usedTicket ? "used" : "closed";
};
var signIn2 = async (token2) => {
  const earlier = getToken();
  keep("");
  const headers = { authorization: `Bearer ${token2.trim()}` };
  const { ticket } = await ask("/v1/sessions", { method: "POST", headers, isFinal: true }).catch(
    (error) => {
      keep(earlier);
      throw error;
    }
  );
  await useTicket(ticket);
  const before = me.value;
  if (!await isIn()) return;
  if (before && before.name !== me.value?.name && !me.value?.is_owner) location.reload();
  else access.value = "open";
};
var signOut = async () => {
  await ask("/v1/sessions/own", { method: "DELETE", isFinal: true });
  keep("");
  location.reload();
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
var closeIfEnded = async () => {
  const isOpen = await isIn().catch(() => true);
  if (!isOpen) access.value = "closed";
};
var notice = (error) => {
  const failure = failureOf(error);
  if (failure.kind === "unauthorised") void closeIfEnded();
  return failure;
};

// src/unshown.ts
var unshown = y3([]);
var dismiss = (failure) => {
  unshown.value = unshown.peek().filter((other) => other !== failure);
};
var report = (failure) => {
  if (failure.kind !== "cancelled") unshown.value = [...unshown.peek(), failure];
};

// src/live.ts
var news = y3(0);
var letters = y3(0);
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
var MAX_SILENCE = 45e3;
var listen = async (ended) => {
  const line = new AbortController();
  const cut = () => line.abort();
  let watchdog;
  const expectMore = () => {
    clearTimeout(watchdog);
    watchdog = setTimeout(cut, MAX_SILENCE);
  };
  ended.addEventListener("abort", cut);
  try {
    const reply2 = await request("/v1/events", { signal: line.signal });
    expectMore();
    ring();
    letters.value += 1;
    for await (const event of pieces(reply2, "\n\n")) {
      expectMore();
      if (event.includes("event:")) ring();
      if (/^event: ?message$/m.test(event)) letters.value += 1;
    }
  } finally {
    clearTimeout(watchdog);
    ended.removeEventListener("abort", cut);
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
var hiddenListeners = 0;
var look = () => {
  const isWanted = (document.visibilityState === "visible" || hiddenListeners > 0) && access.value === "open";
  if (isWanted && !stream) void follow();
  if (!isWanted) {
    stream?.abort();
    stream = null;
  }
};
var listenHidden = () => {
  hiddenListeners += 1;
  look();
  return () => {
    hiddenListeners -= 1;
    look();
  };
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
    const timer2 = setInterval(() => {
      if (document.visibilityState === "visible") reload();
    }, 1e3);
    return () => clearInterval(timer2);
  }, [isGoing]);
};
var REST = 3;
var MOST_REST = 5e3;
var keepFresh = async (loader, load3, show) => {
  loader.isLoading = true;
  while (loader.isStale && !loader.isOver) {
    await inView();
    await untilOpen();
    loader.isStale = false;
    const began = performance.now();
    const [data, failure] = await load3().then(
      (found) => [found, null],
      (error) => [null, notice(error)]
    );
    if (!loader.isOver) show(data, failure);
    await pause(Math.min((performance.now() - began) * REST, MOST_REST));
  }
  loader.isLoading = false;
};
var EXPECTED = /* @__PURE__ */ new Set([
  "not-found",
  "file-missing",
  "bucket-unknown",
  "unauthorised",
  "passphrase",
  "unreachable",
  "stopping"
]);
var useData = (load3, needs, isLive = true) => {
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
    void keepFresh(loader, load3, (data, failure2) => {
      const keeps = failure2 && !["passphrase", "unauthorised", "bucket-unknown", "file-missing"].includes(failure2.kind);
      setState((old) => ({ loader, data: keeps && old.loader === loader ? old.data : data, failure: failure2 }));
    });
  }, [loader, again, isLive ? news.value : 0]);
  const reload = () => setAgain((value) => value + 1);
  const isShown = state.loader === loader;
  const failure = isShown ? state.failure : null;
  const isHandled = _2(false);
  y2(() => {
    if (!failure || isHandled.current || EXPECTED.has(failure.kind)) return void 0;
    report(failure);
    return () => dismiss(failure);
  }, [failure]);
  return {
    data: isShown ? state.data : null,
    get failure() {
      isHandled.current = true;
      return failure;
    },
    reload
  };
};

// src/calls/recent.ts
var RINGS = "wizefs-rings";
var AGAIN = 5e3;
var recentCalls = y3([]);
var incoming = p3(() => recentCalls.value.filter(({ mine, state }) => !mine && state === "ringing"));
var hasCalled = y3(false);
var ringsHidden = y3(localStorage.getItem(RINGS) !== null);
var setRingsHidden = (isOn) => {
  if (isOn) localStorage.setItem(RINGS, "");
  else localStorage.removeItem(RINGS);
  ringsHidden.value = isOn;
};
var isLoading = false;
var isStale = false;
var timer;
var load = async () => {
  isStale = true;
  if (isLoading) return;
  isLoading = true;
  clearTimeout(timer);
  while (isStale) {
    isStale = false;
    try {
      recentCalls.value = (await ask("/v1/calls")).calls;
    } catch (error) {
      notice(error);
      recentCalls.value = [];
    }
  }
  isLoading = false;
  if (incoming.value.length > 0) hasCalled.value = true;
  if (recentCalls.value.some(({ state }) => state === "ringing")) timer = setTimeout(load, AGAIN);
};
var listenInOneTab = () => {
  const wanted3 = new AbortController();
  const listen2 = () => new Promise((resolve) => {
    if (wanted3.signal.aborted) return resolve();
    const end = listenHidden();
    return wanted3.signal.addEventListener("abort", () => resolve(end()));
  });
  navigator.locks?.request(RINGS, { signal: wanted3.signal }, listen2).catch(() => void 0);
  return () => wanted3.abort();
};
var followCalls = () => {
  letters.subscribe((count) => count > 0 && may("owner") && void load());
  addEventListener("storage", () => {
    ringsHidden.value = localStorage.getItem(RINGS) !== null;
  });
  x3(() => ringsHidden.value && access.value === "open" ? listenInOneTab() : void 0);
  const isRinging = p3(() => incoming.value.length > 0);
  x3(() => isRinging.value ? listenHidden() : void 0);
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
var setScheme = (wanted3) => {
  localStorage.setItem(SCHEME, wanted3);
  applyScheme();
};

// src/texts.ts
var LANGUAGES = { en: "English", de: "Deutsch" };
var wanted = [localStorage.getItem(LANGUAGE) ?? "", ...navigator.languages];
var known = wanted.map((tag) => tag.split("-")[0] ?? "").find((tag) => tag in LANGUAGES);
var language = known ?? "en";
var region = navigator.languages.find((tag) => tag.startsWith(language)) ?? language;
var t4 = (await import(`/ui/${language}.js`))[language];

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
  for (let start2 = 0; ; start2 += 64) {
    const blockLen = Math.min(64, Math.max(0, len - start2));
    let pos = 0;
    for (; pos + 4 <= blockLen; pos += 4) {
      const offset = start2 + pos;
      W[pos >>> 2] = input[offset] << 24 | input[offset + 1] << 16 | input[offset + 2] << 8 | input[offset + 3];
    }
    for (let i4 = pos >>> 2; i4 < 16; i4++)
      W[i4] = 0;
    let word = 0;
    let shift = 24;
    for (; pos < blockLen; pos++, shift -= 8)
      word |= input[start2 + pos] << shift;
    if (len >= start2 && blockLen < 64)
      W[pos >>> 2] = word | 128 << shift;
    const last2 = len - start2 < 56;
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
    await progress(Math.min(1, (at + PIECE) / file.size));
  }
  return hex(hash.digest());
};
var subtle = () => globalThis.crypto?.subtle;
var digestOf = async (bytes) => {
  const own = subtle();
  return hex(own ? new Uint8Array(await own.digest("SHA-256", bytes)) : sha256(bytes));
};
var digest = async (file, progress = () => {
}) => {
  if (!subtle() || file.size > AT_ONCE) return inPieces(sha256.create(), file, progress);
  const found = await digestOf(new Uint8Array(await file.arrayBuffer()));
  await progress(1);
  return found;
};

// src/format.ts
var later = (make) => {
  let made;
  return () => made ??= make();
};
var numbers = later(() => new Intl.NumberFormat(region));
var tenths = later(() => new Intl.NumberFormat(region, { maximumFractionDigits: 1 }));
var relative = later(() => new Intl.RelativeTimeFormat(region, { numeric: "auto" }));
var dates = later(() => new Intl.DateTimeFormat(region, { dateStyle: "medium", timeStyle: "medium" }));
var minutes = later(() => new Intl.DateTimeFormat(region, { dateStyle: "long", timeStyle: "short" }));
var days = later(() => new Intl.DateTimeFormat(region, { dateStyle: "medium" }));
var weekdays = later(() => new Intl.DateTimeFormat(region, { dateStyle: "full" }));
var clocks = later(() => new Intl.DateTimeFormat(region, { timeStyle: "short" }));
var dayClocks = later(
  () => new Intl.DateTimeFormat(region, { weekday: "short", hour: "numeric", minute: "2-digit" })
);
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
var minute = (time) => minutes().format(new Date(time));
var calendarDay = (time) => days().format(time);
var weekday = (time) => weekdays().format(time);
var clock = (time) => clocks().format(new Date(time));
var dayAndClock = (time) => dayClocks().format(new Date(time));
var exact = (time) => {
  const date = new Date(time);
  return t4.checker.localAndUtc(
    dates().format(date),
    date.toISOString().replace("T", " ").replace(/\.\d+Z$/, "")
  );
};
var spelled = (char) => `\\u{${char.codePointAt(0)?.toString(16) ?? ""}}`;
var INVISIBLE = /(?!(?<=[\p{sc=Arabic}\p{M}\p{ExtPict}\p{EMod}])\p{Join_C}[\p{Lo}\p{ExtPict}])[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu;
var safe = (name) => name.replace(INVISIBLE, spelled);
var safeText = (text) => text.replace(/(?![\t\n\r])[\p{Cc}\p{Bidi_Control}]/gu, spelled);
var short = (hash) => hash.slice(0, 12);

// src/labels.ts
var labels = y3(/* @__PURE__ */ new Map());
var isAsked = false;
var loadBuckets = async () => {
  isAsked = true;
  const reply2 = await ask("/v1/buckets");
  labels.value = new Map(Object.entries(reply2.labels ?? {}));
  return reply2;
};
var useLabels = () => {
  useData(async () => isAsked || !may("read") || loadBuckets(), [], false);
};
var plainLabelOf = (bucket) => labels.value.get(bucket) ?? bucket;
var labelOf = (bucket) => safe(plainLabelOf(bucket));
var setLabel = async (bucket, label) => {
  if (label === plainLabelOf(bucket) && !labels.value.has(bucket)) return;
  await ask(`/v1/buckets/${bucket}/label`, { method: "PUT", json: { label: label === bucket ? "" : label } });
  await loadBuckets();
};

// src/icons.tsx
var SHEET = "M6 3h8l5 5v13H6zM14 3v5h5";
var PATHS = {
  folders: "M3 5h6l2 3h10v11H3z",
  check: "M12 3l8 3v6c0 4-3 7.5-8 9-5-1.5-8-5-8-9V6zM8.5 12l2.5 2.5 4.5-5",
  messages: "M4 5h16v11H10l-4 4v-4H4z",
  sites: "M12 3a9 9 0 100 18 9 9 0 000-18zM3 12h18M12 3c-5 5-5 13 0 18M12 3c5 5 5 13 0 18",
  tokens: "M3 4h8l10 10-7 7L3 11zM8 8.5h.01",
  ledger: "M5 19V5a2 2 0 012-2h12v18H7a2 2 0 010-4h12M9 8h6",
  computers: "M3 5h18v11H3zM8 20h8M12 16v4",
  wallet: "M4 8h16v11H4V5h13v3M16 13.5h.01",
  status: "M3 12h4l3-7 4 14 3-7h4",
  settings: "M4 8h9m4 0h3M4 16h3m4 0h9M15 6a2 2 0 100 4 2 2 0 000-4zM9 14a2 2 0 100 4 2 2 0 000-4z",
  backup: "M7 19a4.5 4.5 0 01-.5-9 6 6 0 0111.5 1 4 4 0 01-.5 8M12 20v-8M9 15l3-3 3 3",
  more: "M5 11.5v1h1v-1zM11.5 11.5v1h1v-1zM18 11.5v1h1v-1z",
  upload: "M12 16V4M7 9l5-5 5 5M4 16v4h16v-4",
  uploadFolder: "M3 5h6l2 3h10v11H3zM12 17v-6M9.5 13.5L12 11l2.5 2.5",
  newFolder: "M3 5h6l2 3h10v11H3zM12 11v5M9.5 13.5h5",
  file: SHEET,
  text: `${SHEET}M9 13h7M9 17h5`,
  pdf: `${SHEET}M9 13h7v4H9z`,
  table: "M4 5h16v14H4zM4 10h16M4 14.5h16M10 5v14",
  picture: "M4 5h16v14H4zM4 16l5-5 5 5 2-2 4 4M15.5 9h.01",
  sound: "M9 18V6l10-2v12M9 18a2 2 0 11-2-2h2M19 16a2 2 0 11-2-2h2",
  film: "M4 5h16v14H4zM10 9l5 3-5 3z",
  archive: "M3 5h18v4H3zM5 9v10h14V9M10 13h4",
  link: "M4 19c0-7 4-10 15-10M15 5l4 4-4 4"
};
var ENDINGS = [
  ["text", /\.(txt|md|rtf|log|docx?|odt|html?|xml|json)$/i],
  ["pdf", /\.pdf$/i],
  ["table", /\.([ct]sv|xlsx?|ods)$/i],
  ["picture", /\.(png|jpe?g|gif|webp|avif|bmp|svg|tiff?|heic)$/i],
  ["sound", /\.(mp3|wav|ogg|opus|flac|m4a)$/i],
  ["film", /\.(mp4|webm|mov|mkv|avi)$/i],
  ["archive", /\.(zip|7z|rar|tar|t?gz|xz|zst|bz2)$/i]
];
var iconOf = (kind, path) => {
  if (kind === "directory") return "folders";
  if (kind === "symlink") return "link";
  return ENDINGS.find(([, ending]) => ending.test(path))?.[0] ?? "file";
};
var Icon = ({ name }) => /* @__PURE__ */ a4("svg", { class: "icon", "data-icon": name, viewBox: "0 0 24 24", "aria-hidden": "true", children: /* @__PURE__ */ a4("path", { d: PATHS[name] }) });

// src/unread.ts
var SEEN = "wizefs-seen-";
var contacts = y3([]);
var isUnread = ({ mine, from, id }) => !mine && localStorage.getItem(SEEN + from) !== id;
var unread = p3(() => contacts.value.filter(({ last: last2 }) => last2 && isUnread(last2)).length);
var recount = () => {
  contacts.value = [...contacts.peek()];
};
addEventListener("storage", recount);
var markRead = ({ mine, from, id }) => {
  if (!mine) localStorage.setItem(SEEN + from, id);
  recount();
};
var load2 = async () => {
  if (may("owner")) contacts.value = (await ask("/v1/contacts")).contacts;
};
var useUnread = () => {
  const { reload } = useData(load2, [], false);
  y2(reload, [letters.value]);
  return unread.value;
};

// src/parts.tsx
var sinceNow = (time) => ago(time, Math.max(now.value, Date.now()));
var Time = ({ of }) => /* @__PURE__ */ a4("time", { dateTime: of, title: exact(of), children: sinceNow(of) });
var Moment = ({ of }) => /* @__PURE__ */ a4("time", { dateTime: of, title: exact(of), children: [
  local(of),
  " ",
  /* @__PURE__ */ a4("small", { children: [
    "(",
    sinceNow(of),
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
  const count = unread.value > 0 ? `(${unread.value}) ` : "";
  y2(() => {
    document.title = isGone ? t4.nodeGone : `${count}${title.current?.textContent} - wizefs`;
  });
  return /* @__PURE__ */ a4("h1", { ref: title, tabIndex: -1, children });
};
var NodeText = ({ children }) => language === "en" ? /* @__PURE__ */ a4("div", { children }) : /* @__PURE__ */ a4("details", { children: [
  /* @__PURE__ */ a4("summary", { children: t4.details }),
  /* @__PURE__ */ a4("div", { lang: "en", children })
] });
var Trouble = ({
  failure,
  text,
  again,
  isOpen
}) => {
  if (!failure || failure.kind === "cancelled") return null;
  const kind = failure instanceof Silence ? "silent" : failure.kind;
  const known2 = text ?? t4.kinds[kind] ?? t4.kinds.failed;
  return /* @__PURE__ */ a4("div", { class: "trouble", role: "alert", children: [
    /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4(Mark, { state: "bad", children: known2 }) }),
    /* @__PURE__ */ a4("details", { open: isOpen && language === "en", children: [
      /* @__PURE__ */ a4("summary", { children: t4.details }),
      /* @__PURE__ */ a4("p", { class: "copy", lang: "en", children: [
        safeText(failure.message),
        " ",
        /* @__PURE__ */ a4("code", { children: failure.kind })
      ] }),
      failure.hint && /* @__PURE__ */ a4("p", { class: "copy", lang: "en", children: safeText(failure.hint) })
    ] }),
    again && /* @__PURE__ */ a4("button", { type: "button", onClick: again, children: t4.tryAgain })
  ] });
};
var useWork = () => {
  const [busy, setBusy] = s2(false);
  const [failure, setFailure] = s2(null);
  const isClosed = _2(false);
  y2(
    () => () => {
      isClosed.current = true;
    },
    []
  );
  const run = (work3) => {
    setBusy(true);
    setFailure(null);
    work3().catch((error) => (isClosed.current ? report : setFailure)(notice(error))).finally(() => setBusy(false));
  };
  return { busy, failure, run };
};
var Dialog = ({ title, close, children }) => {
  const box = _2(null);
  d2(() => {
    const { current } = box;
    if (current?.isConnected) current.showModal();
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
var Said = ({ text, done }) => {
  const [said, say] = s2(text);
  const latest = _2(text);
  latest.current = text;
  y2(() => {
    say(text);
    if (done) return void 0;
    const timer2 = setInterval(() => say(latest.current), 5e3);
    return () => clearInterval(timer2);
  }, [done, done && text]);
  return /* @__PURE__ */ a4("p", { class: "unseen", role: "status", children: said });
};
var CopyButton = ({ text, label }) => {
  const [result, setResult] = s2(null);
  const copy = async () => {
    try {
      await navigator.clipboard.writeText(text);
      setResult(t4.copied);
    } catch {
      setResult(t4.notCopied);
    }
  };
  return /* @__PURE__ */ a4("button", { type: "button", onClick: copy, children: result ?? label });
};
var Command = ({ text }) => /* @__PURE__ */ a4("p", { class: "command", children: [
  /* @__PURE__ */ a4("code", { children: safeText(text) }),
  " ",
  /* @__PURE__ */ a4(CopyButton, { text, label: t4.copy })
] });
var More = ({ label, isSmall, children }) => {
  const box = _2(null);
  const close = () => {
    if (box.current) box.current.open = false;
  };
  const leave = (event) => {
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
    /* @__PURE__ */ a4("details", { class: "more", ref: box, onFocusOut: leave, onKeyDown: key, children: [
      /* @__PURE__ */ a4("summary", { "aria-label": label, children: isSmall ? /* @__PURE__ */ a4(Icon, { name: "more" }) : t4.more }),
      /* @__PURE__ */ a4("div", { onClick: close, children })
    ] })
  );
};

// src/past.ts
var routeOf = (bucket, route2, path) => `/v1/buckets/${bucket}/${route2}${path && `/${path}`}`;
var atQuery = (at) => `at=${encodeURIComponent(at)}`;
var pastLink = (bucket, at, path, isFile = false) => link(isFile ? "past-file" : "past", bucket, encodeURIComponent(at).replaceAll("%3A", ":"), path);
var work = async (path, options, watch) => {
  for await (const line of lines(path, options)) {
    if ("progress" in line) watch(line);
    else return line;
  }
  throw new Failure("interrupted", "the reply ended before its result");
};
var explained = async (failure, bucket, at) => {
  if (failure.kind !== "usage" || !/^\d{4}-/.test(at)) return failure;
  const time = Date.parse(at);
  if (time > Date.now()) return new Failure("in-future", failure.message);
  const [creation] = await all(`${routeOf(bucket, "log", "")}?from=0&n=1`);
  if (creation && time < Date.parse(creation.time)) {
    return new Failure("before-folder", t4.past.begins(local(creation.time)));
  }
  return failure;
};
var momentOf = (bucket, at, watch) => work(`/v1/buckets/${bucket}/moment?${atQuery(at)}`, {}, ({ progress }) => watch(progress.files)).catch(
  async (error) => {
    throw await explained(failureOf(error), bucket, at);
  }
);
var useFolder = (bucket) => {
  const { data, reload } = useData(() => ask("/v1/status"), []);
  return { folder: data?.buckets.find(({ origin }) => origin === bucket) ?? null, reload };
};
var canRestore = (folder) => may("write") && !!folder && folder.kind !== "zip";
var wanted2 = y3(null);

// src/path.ts
var encodeBytes = (base642) => Array.from(atob(base642), (char) => {
  const isPlain = /[A-Za-z0-9._~/-]/.test(char);
  return isPlain ? char : `%${char.charCodeAt(0).toString(16).padStart(2, "0").toUpperCase()}`;
}).join("");
var encode = (path) => path.split("/").map(encodeURIComponent).join("/");
var pathOf = (named2) => named2.path_b64 ? encodeBytes(named2.path_b64) : encode(named2.path ?? "");
var bytesOf = (path) => {
  const bytes = [];
  const text = new TextEncoder();
  for (const piece of path.match(/%[0-9A-Fa-f]{2}|[^%]+|%/g) ?? []) {
    if (/^%[0-9A-Fa-f]{2}$/.test(piece)) bytes.push(Number.parseInt(piece.slice(1), 16));
    else bytes.push(...text.encode(piece));
  }
  return Uint8Array.from(bytes);
};
var decode = (path) => new TextDecoder().decode(bytesOf(path));
var named = (path) => decode(path).includes("�") ? { path_b64: btoa(String.fromCharCode(...bytesOf(path))) } : { path: decode(path) };
var parent = (path) => path.split("/").slice(0, -1).join("/");
var last = (path) => path.split("/").at(-1) ?? "";
var join = (folder, name) => folder ? `${folder}/${name}` : name;

// src/save.ts
var save = (url, name) => {
  const anchor = document.createElement("a");
  anchor.href = url;
  anchor.download = name;
  anchor.click();
};
var saveAs = (name, content, media = "application/octet-stream") => {
  const url = URL.createObjectURL(new Blob([content], { type: media }));
  save(url, name);
  setTimeout(() => URL.revokeObjectURL(url), 6e4);
};
var POLL_INTERVAL = 1e3;
var POLLS_UNTIL_BEGUN = 60;
var downloadFrom = async ({ url }) => {
  save(url, "");
  for (let polls = 0; ; polls += 1) {
    await new Promise((resolve) => {
      setTimeout(resolve, POLL_INTERVAL);
    });
    const address = `/v1/downloads/results/${url.split("/").at(-1)}`;
    const { running: running2, warning_list: warnings = [] } = await ask(address, { showsWarnings: true });
    if (running2 === false) return warnings;
    if (!running2 && polls >= POLLS_UNTIL_BEGUN)
      throw new Failure("cancelled", "the browser has not begun the download");
  }
};
var saveFrom = (address) => {
  downloadFrom(address).then(announce, (error) => {
    const failure = failureOf(error);
    if (failure.kind !== "unreachable") report(failure);
  });
};
var download = async (bucket, path, at) => saveFrom(await post("/v1/downloads", { bucket, at, ...named(path) }));
var downloadArchive = async (bucket, folder, paths) => saveFrom(await post("/v1/archives", { bucket, folder: named(folder), paths: paths.map(named) }));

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
var Caption = ({ icon, text }) => /* @__PURE__ */ a4($, { children: [
  icon && /* @__PURE__ */ a4(Icon, { name: icon }),
  icon ? /* @__PURE__ */ a4("span", { class: "caption", children: text }) : text
] });
var AskButton = ({ icon, label, disabled, ...dialog }) => {
  const [asks, setAsks] = s2(false);
  return /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4("button", { type: "button", disabled, onClick: () => setAsks(true), children: /* @__PURE__ */ a4(Caption, { icon, text: label ?? dialog.title }) }),
    asks && /* @__PURE__ */ a4(Ask, { ...dialog, close: () => setAsks(false) })
  ] });
};
var Tick = ({ label, is, set }) => /* @__PURE__ */ a4("label", { class: "tick", children: [
  /* @__PURE__ */ a4("input", { type: "checkbox", checked: is, onChange: (event) => set(event.currentTarget.checked) }),
  label
] });
var patternsIn = (text) => text.match(/^[^#\s].*/gm) ?? [];
var PatternField = ({ set }) => /* @__PURE__ */ a4("label", { children: [
  t4.patterns,
  /* @__PURE__ */ a4(
    "textarea",
    {
      name: "patterns",
      placeholder: "node_modules\n*.iso",
      onInput: (event) => set?.(event.currentTarget.value)
    }
  )
] });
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
var Choose = ({ icon, label, isMain, isFolder, multiple, take }) => {
  const input = _2(null);
  const change2 = (field) => {
    const [first, ...others] = field.files ?? [];
    field.value = "";
    if (first) take([first, ...others]);
  };
  return /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4("button", { type: "button", class: isMain ? "main" : "", onClick: () => input.current?.click(), children: /* @__PURE__ */ a4(Caption, { icon, text: label }) }),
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

// src/upload.ts
var uploading = y3(null);
var AT_ONCE2 = 4;
var LARGE = 1 << 20;
var hearAnswer = null;
var lastQuestion = Promise.resolve("skip");
var stop = new AbortController();
var change = (by) => {
  const old = uploading.value;
  if (old) uploading.value = { ...old, ...by(old) };
};
var askPerson = (job) => {
  const question = (resolve) => {
    const known2 = stop.signal.aborted ? "skip" : job.batch.answer;
    if (known2) return resolve(known2);
    hearAnswer = resolve;
    return change(() => ({ asked: job }));
  };
  lastQuestion = lastQuestion.then(() => new Promise(question));
  return lastQuestion;
};
var reply = (answer, isForAll) => {
  const batch = uploading.value?.asked?.batch;
  if (batch && isForAll) {
    batch.answer = answer;
    batch.answeredAt = nodeTime();
  }
  change(() => ({ asked: null }));
  hearAnswer?.(answer);
};
var numbered = (path, count) => {
  const dot = path.lastIndexOf(".");
  const hasEnding = dot > path.lastIndexOf("/") + 1;
  return hasEnding ? `${path.slice(0, dot)} (${count})${path.slice(dot)}` : `${path} (${count})`;
};
var entriesAt = async (bucket, path) => {
  try {
    return (await ask(`/v1/buckets/${bucket}/entries/${path}?n=1`, { signal: stop.signal })).entries;
  } catch (error) {
    if (failureOf(error).kind === "file-missing") return null;
    throw error;
  }
};
var conditionsFor = (path, replaced) => {
  if (!replaced) return { "if-none-match": "*" };
  const { entry } = replaced;
  const hasTag = entry?.blake3 && ["ok", "recorded"].includes(entry.state ?? "ok") && pathOf(entry) === path;
  return hasTag ? { "if-match": `"${entry.blake3}"` } : {};
};
var expectReadable = (file) => file.slice(0, 1).arrayBuffer().catch((error) => Promise.reject(new Failure("unreadable-file", String(error))));
var send = async ({ batch: { bucket, folder }, file }, path, replaced) => {
  let before = 0;
  if (!replaced && file.size > LARGE && await entriesAt(bucket, path))
    throw new Failure("precondition", "the name is taken");
  const count = (bytes) => {
    const more = Math.min(bytes, file.size) - before;
    before += more;
    change((old) => ({ sent: old.sent + more }));
  };
  const headers = conditionsFor(path, replaced);
  const existing = folder ? folder.split("/").length : 0;
  const query = `modified=${file.lastModified}&existing=${existing}${replaced ? `&seen_ms=${replaced.seenAt}` : ""}`;
  try {
    const stored = await upload(`${fileUrl(bucket, path)}?${query}`, file, {
      headers,
      sent: count,
      signal: stop.signal
    });
    count(file.size);
    const { warning_list: warnings } = JSON.parse(stored);
    if (warnings) change((old) => ({ warnings: [...old.warnings, ...warnings] }));
  } catch (error) {
    count(0);
    await expectReadable(file);
    throw error;
  }
};
var store = async (job) => {
  const { file, path } = job;
  const { bucket, folder } = job.batch;
  const target = (name) => join(folder, encode(name));
  for (let count = 1; ; count += 1) {
    try {
      await send(job, target(count === 1 ? path : numbered(path, count)));
      return;
    } catch (error) {
      if (failureOf(error).kind !== "precondition") throw error;
    }
    const { answer, answeredAt = 0 } = job.batch;
    const entries = count === 1 && (answer ?? "replace") === "replace" ? await entriesAt(bucket, target(path)) : null;
    const seenAt = answer ? answeredAt : nodeTime();
    const given = count === 1 ? await askPerson(job) : "both";
    if (given === "skip") {
      change((old) => ({ skipped: old.skipped + 1, sent: old.sent + file.size }));
      return;
    }
    if (given === "replace") {
      await send(job, target(path), { entry: entries?.[0], seenAt });
      return;
    }
  }
};
var left = [];
var running = null;
var work2 = async () => {
  for (let job = left.pop(); job && !stop.signal.aborted; job = left.pop()) {
    try {
      await store(job);
    } catch (error) {
      const failed = { job, failure: notice(error) };
      change((old) => ({ failures: [...old.failures, failed] }));
    }
    change((old) => ({ done: old.done + 1 }));
  }
};
var workAll = async () => {
  while (left.length > 0) await Promise.all(Array.from({ length: AT_ONCE2 }, work2));
  running = null;
};
var enqueue = async (jobs) => {
  if (stop.signal.aborted) await running;
  if (!running) stop = new AbortController();
  if (!running && !uploading.value?.failures.length)
    uploading.value = { files: 0, bytes: 0, done: 0, skipped: 0, sent: 0, asked: null, failures: [], warnings: [] };
  change((old) => ({
    files: old.files + jobs.length,
    bytes: old.bytes + jobs.reduce((sum, { file }) => sum + file.size, 0)
  }));
  left = [...jobs.toReversed(), ...left];
  running ??= workAll();
  return running;
};
var start = async (bucket, folder, items) => {
  if (items.length === 0) throw new Failure("no-files", "there is no file to store");
  const batch = { bucket, folder, count: items.length, answer: null };
  return enqueue(items.map((item) => ({ ...item, batch })));
};
var retry = () => {
  const jobs = uploading.value?.failures.map(({ job }) => job) ?? [];
  for (const { batch } of jobs) batch.answer = null;
  uploading.value = null;
  return enqueue(jobs);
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
    found.items.push({ file, path: entry.fullPath.slice(1) });
    return;
  }
  const entries = await readAll(entry);
  if (entries.length === 0) found.emptyFolders.push(entry.fullPath.slice(1));
  for (const below of entries) await walk(below, found);
};
var dropped = async (data) => {
  const entries = Array.from(data.items, (item) => item.webkitGetAsEntry()).filter((entry) => entry !== null);
  const found = { items: entries.length === 0 ? chosen(data.files) : [], emptyFolders: [] };
  for (const entry of entries) await walk(entry, found);
  return found;
};
var chosen = (files) => Array.from(files, (file) => ({ file, path: file.webkitRelativePath || file.name }));
addEventListener("beforeunload", (event) => {
  const now2 = uploading.value;
  if (now2 && now2.done < now2.files) event.preventDefault();
});

// src/screens/passphrase.tsx
var base64 = (bytes) => btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
var inBase64 = (passphrase) => base64(new TextEncoder().encode(passphrase.normalize("NFC")));
var randomPassphrase = () => {
  const signs = Array.from(
    crypto.getRandomValues(new Uint8Array(16)),
    (byte) => "abcdefghijkmnpqrstuvwxyz23456789"[byte % 32]
  );
  return signs.join("").replace(/.{4}(?!$)/g, "$&-");
};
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
  const letters2 = Array.from(passphrase.normalize("NFC").trim());
  const isWeak = passphrase !== "" && (letters2.length < 12 || new Set(letters2).size < 5);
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
    asks && /* @__PURE__ */ a4(Dialog, { title: t4.unlockTitle(labelOf(bucket)), close, children: isLost ? /* @__PURE__ */ a4(WithFile, { bucket, open: connect2, done: finish, close }) : /* @__PURE__ */ a4(WithPassphrase, { open: connect2, done: finish, close, lost: () => setLost(true) }) })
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
  return /* @__PURE__ */ a4(Dialog, { title: t4.changePassphrase, close, children: isDone ? /* @__PURE__ */ a4("p", { role: "status", children: /* @__PURE__ */ a4(Mark, { state: "ok", children: t4.passphraseChanged(labelOf(bucket)) }) }) : /* @__PURE__ */ a4("form", { onSubmit: send2, children: [
    /* @__PURE__ */ a4(PassphraseField, { label: t4.oldPassphrase, value: old, change: setOld }),
    fields,
    /* @__PURE__ */ a4(Trouble, { failure }),
    /* @__PURE__ */ a4("div", { class: "row", children: [
      /* @__PURE__ */ a4("button", { type: "submit", class: "main", disabled: busy || !chosen2, children: t4.changePassphrase }),
      /* @__PURE__ */ a4("button", { type: "button", onClick: close, children: t4.cancel })
    ] })
  ] }) });
};

// src/proof/text.ts
var encodingOf = (bytes) => {
  if (bytes[0] === 255 && bytes[1] === 254) return "utf-16le";
  return bytes[0] === 254 && bytes[1] === 255 ? "utf-16be" : "utf-8";
};
var decode2 = (bytes) => new TextDecoder(encodingOf(bytes)).decode(bytes);
var MOST_NOTE = 1 << 20;
var MOST_SAVED_NOTE = 4 * MOST_NOTE;

// src/screens/witnesses.tsx
var URL2 = "/v1/witnesses";
var DIGICERT = "digicert";
var PART = "witnesses";
var WITNESSES = link("settings", PART);
var add = (name, json) => ask(`${URL2}/${name}`, { method: "PUT", json });
var Witnesses = () => {
  const { data, failure, reload } = useData(() => ask(URL2), []);
  const { busy, failure: undone, run } = useWork();
  const [isAdding, setIsAdding] = s2(false);
  const title = _2(null);
  const isWanted = data !== null && route.value.rest[0] === PART;
  y2(() => {
    if (!isWanted) return;
    title.current?.focus();
    title.current?.parentElement?.scrollIntoView({ block: "nearest" });
  }, [isWanted]);
  const words = t4.witnesses;
  const all2 = data?.witnesses ?? [];
  const offersDigiCert = data && !all2.some(({ name }) => name === DIGICERT);
  return /* @__PURE__ */ a4("section", { class: "card", children: [
    /* @__PURE__ */ a4("h2", { ref: title, tabIndex: -1, children: words.title }),
    /* @__PURE__ */ a4("p", { children: words.explained }),
    data && all2.length === 0 && /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4(Mark, { state: "warn", children: words.none }) }),
    all2.length > 0 && /* @__PURE__ */ a4("ul", { class: "results", children: all2.map((witness) => /* @__PURE__ */ a4(One, { witness, reload }, witness.name)) }),
    data && /* @__PURE__ */ a4("p", { children: words.learns(data.every) }),
    offersDigiCert && /* @__PURE__ */ a4("p", { children: words.aboutDigiCert }),
    /* @__PURE__ */ a4(Trouble, { failure: undone ?? failure, isOpen: true }),
    /* @__PURE__ */ a4("div", { class: "row", children: [
      offersDigiCert && /* @__PURE__ */ a4("button", { type: "button", disabled: busy, onClick: () => run(() => add(DIGICERT, {}).then(reload)), children: words.addDigiCert }),
      /* @__PURE__ */ a4("button", { type: "button", disabled: busy, onClick: () => setIsAdding(true), children: words.addAnother }),
      all2.length > 0 && /* @__PURE__ */ a4("button", { type: "button", disabled: busy, onClick: () => run(() => post(URL2).then(reload)), children: words.askNow }),
      /* @__PURE__ */ a4("span", { role: "status", children: busy && /* @__PURE__ */ a4(Mark, { state: "busy", children: words.asking }) })
    ] }),
    isAdding && /* @__PURE__ */ a4(Another, { done: reload, close: () => setIsAdding(false) })
  ] });
};
var One = ({ witness, reload }) => {
  const { name, url, confirmed_time: time, unconfirmed, problem } = witness;
  const [isAsked3, setIsAsked] = s2(false);
  const remove = () => ask(`${URL2}/${name}`, { method: "DELETE" }).then(reload);
  const words = t4.witnesses;
  return /* @__PURE__ */ a4("li", { children: [
    /* @__PURE__ */ a4("div", { class: "finding", children: [
      /* @__PURE__ */ a4("span", { children: [
        /* @__PURE__ */ a4("b", { children: name }),
        " ",
        /* @__PURE__ */ a4("code", { children: safe(url) })
      ] }),
      /* @__PURE__ */ a4("button", { type: "button", "aria-label": words.removeOne(name), onClick: () => setIsAsked(true), children: words.remove })
    ] }),
    /* @__PURE__ */ a4("p", { children: [
      time && unconfirmed === 0 ? /* @__PURE__ */ a4(Mark, { state: "ok", children: words.hasAll }) : /* @__PURE__ */ a4(Mark, { state: "none", children: time ? words.unconfirmed(unconfirmed) : words.hasNothing }),
      " ",
      time && /* @__PURE__ */ a4("small", { children: [
        "(",
        words.lastSuccess,
        " ",
        /* @__PURE__ */ a4(Time, { of: time }),
        ")"
      ] })
    ] }),
    problem && /* @__PURE__ */ a4("p", { children: [
      /* @__PURE__ */ a4(Mark, { state: "warn", children: words.failed }),
      " ",
      /* @__PURE__ */ a4("small", { children: [
        "(",
        safe(problem),
        ")"
      ] })
    ] }),
    isAsked3 && /* @__PURE__ */ a4(Ask, { title: words.removeOne(name), action: words.remove, isFinal: true, send: remove, close: () => setIsAsked(false), children: /* @__PURE__ */ a4("p", { children: words.removeText }) })
  ] });
};
var pemOf = async (file) => {
  const bytes = new Uint8Array(await file.slice(0, 1 << 20).arrayBuffer());
  if (bytes[0] !== 48 || (bytes[1] ?? 0) < 128) return decode2(bytes);
  const encoded = btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
  return `-----BEGIN CERTIFICATE-----
${encoded.replace(/.{1,64}/g, "$&\n")}-----END CERTIFICATE-----
`;
};
var Another = ({ done, close }) => {
  const root = _2(null);
  const send2 = async (field) => {
    const file = root.current?.files?.[0];
    const key = field("key").trim();
    await add(field("name"), { url: field("url").trim(), ...file && { ca: await pemOf(file) }, ...key && { key } });
    done();
  };
  const words = t4.witnesses;
  return /* @__PURE__ */ a4(Ask, { title: words.addAnother, action: words.add, send: send2, close, children: [
    /* @__PURE__ */ a4("label", { children: [
      words.name,
      /* @__PURE__ */ a4("input", { name: "name", required: true, pattern: "[a-z0-9._\\-]{1,64}", autocapitalize: "off", "aria-describedby": "witness-name" })
    ] }),
    /* @__PURE__ */ a4("p", { id: "witness-name", children: /* @__PURE__ */ a4("small", { children: words.nameRule }) }),
    /* @__PURE__ */ a4("label", { children: [
      words.address,
      /* @__PURE__ */ a4("input", { name: "url", type: "url", required: true })
    ] }),
    /* @__PURE__ */ a4("label", { children: [
      words.root,
      /* @__PURE__ */ a4("input", { ref: root, type: "file" })
    ] }),
    /* @__PURE__ */ a4("label", { children: [
      words.key,
      /* @__PURE__ */ a4("input", { name: "key", spellcheck: false })
    ] })
  ] });
};

// src/screens/keeping.tsx
var useChange = (bucket, done) => {
  const { busy, failure, run } = useWork();
  const [progress, setProgress] = s2({ files: 0, bytes: 0 });
  const change2 = (json) => run(async () => {
    setProgress({ files: 0, bytes: 0 });
    const url = `/v1/buckets/${bucket}/versions`;
    await work(url, { method: "PUT", json }, (line) => setProgress(line.progress));
    done();
  });
  const text = t4.keeping.storing(progress.files, size(progress.bytes));
  const state = busy ? /* @__PURE__ */ a4($, { children: [
    /* @__PURE__ */ a4(Said, { text, done: false }),
    /* @__PURE__ */ a4("p", { "aria-hidden": "true", children: /* @__PURE__ */ a4(Mark, { state: "busy", children: text }) })
  ] }) : /* @__PURE__ */ a4(Trouble, { failure, isOpen: true });
  return { busy, state, change: change2 };
};
var NotKept = ({ bucket, problem }) => /* @__PURE__ */ a4($, { children: [
  /* @__PURE__ */ a4(Mark, { state: "warn", children: t4.keeping.problem }),
  " ",
  language === "en" && /* @__PURE__ */ a4("small", { children: [
    "(",
    safe(problem),
    ")"
  ] }),
  " ",
  may("owner") && /* @__PURE__ */ a4("a", { href: link("versions", bucket), children: t4.safety.fix })
] });
var Keeping = ({ folder, done }) => {
  const { origin, versions } = folder;
  const { busy, state, change: change2 } = useChange(origin, done);
  const invites = may("owner") && versions?.is_undecided && folder.kind !== "zip" && !folder.importing && !busy;
  return /* @__PURE__ */ a4($, { children: [
    versions?.problem && !busy && !folder.importing && /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4(NotKept, { bucket: origin, problem: versions.problem }) }),
    versions?.hold && /* @__PURE__ */ a4("p", { children: /* @__PURE__ */ a4(Mark, { state: "none", children: t4.keeping.isHeld(safe(versions.hold.reason)) }) }),
    invites && /* @__PURE__ */ a4("div", { class: "banner", children: [
      /* @__PURE__ */ a4("p", { children: [
        t4.keeping.invitation,
        " ",
        /* @__PURE__ */ a4("small", { children: t4.keeping.switchOnTakes(size(folder.bytes)) })
      ] }),
      /* @__PURE__ */ a4("div", { class: "row", children: [
        /* @__PURE__ */ a4("button", { type: "button", onClick: () => change2({ mode: "on" }), children: t4.keeping.switchOn }),
        !versions.hold && /* @__PURE__ */ a4("button", { type: "button", class: "plain", onClick: () => change2({ mode: "off" }), children: t4.noThanks })
      ] })
    ] }),
    state
  ] });
};

// src/screens/problems.tsx
var RELOAD_MILLISECONDS = 1e4;
var TIMEOUT_MILLISECONDS = 2e4;
var useProblems = (alsoReload) => {
  const loaded = useData(
    () => ask("/v1/problems", { signal: AbortSignal.timeout(TIMEOUT_MILLISECONDS) }),
    []
  );
  y2(() => {
    const timer2 = setInterval(() => {
      loaded.reload();
      alsoReload?.();
    }, RELOAD_MILLISECONDS);
    return () => clearInterval(timer2);
  }, []);
  return loaded;
};
var stateOf = ({ severity }) => severity === "error" ? "bad" : "warn";
var ProblemTitle = ({ problem }) => {
  const titles = t4.health.titles;
  return /* @__PURE__ */ a4(Mark, { state: stateOf(problem), children: titles[problem.code] ?? problem.code });
};
var isOfBackup = ({ area, code, subject }) => area === "offsite" || code === "replica-damaged" && ["", "offsite"].includes(subject);
var Headline = ({ list: { data, failure } }) => {
  if (failure) return /* @__PURE__ */ a4(Mark, { state: "warn", children: t4.health.unknown });
  if (!data) return null;
  const [worst] = data.problems;
  if (!worst) return /* @__PURE__ */ a4(Mark, { state: "ok", children: t4.nodeWorks });
  return /* @__PURE__ */ a4(Mark, { state: stateOf(worst), children: t4.health.count(data.problems.length) });
};
var ProblemLine = ({ list }) => {
  if (!list.failure && !list.data?.problems.length) return null;
  return /* @__PURE__ */ a4("p", { children: [
    /* @__PURE__ */ a4(Headline, { list }),
    " ",
    /* @__PURE__ */ a4("a", { href: link("status"), children: t4.health.show })
  ] });
};

// src/screens/recording.tsx
var connect = (bucket, key = {}) => post(`/v1/buckets/${bucket}/mount?at_start=true`, key);
var missesChanges = (status) => !!status.not_recording?.some(({ reason }) => reason !== "passphrase");
var Stopped = ({ why }) => /* @__PURE__ */ a4($, { children: [
  /* @__PURE__ */ a4(Mark, { state: why.reason === "mounting" ? "busy" : why.reason === "failed" ? "bad" : "warn", children: t4.notRecording }),
  /* @__PURE__ */ a4("br", {}),
  why.reason === "elsewhere" ? safe(why.message) : t4.whyNotRecording[why.reason],
  why.reason === "failed" && /* @__PURE__ */ a4($, { children: [
    " ",
    safe(why.message)
  ] })
] });
var LeftOut = ({ left: left2 }) => /* @__PURE__ */ a4("details", { children: [
  /* @__PURE__ */ a4("summary", { children: /* @__PURE__ */ a4(Mark, { state: "bad", children: t4.notImported(left2.count, number(left2.count)) }) }),
  /* @__PURE__ */ a4("ul", { class: "results", children: left2.unread.map(({ path, problem }) => /* @__PURE__ */ a4("li", { children: [
    safe(path ?? ""),
    ": ",
    /* @__PURE__ */ a4("small", { children: safe(problem) })
  ] }, path)) })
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

// src/rescuing.ts
var rescuing = y3(null);

// src/screens/checkpoint.tsx
var Checkpoint = ({ status, done }) => {
  const { busy, failure, run } = useWork();
  const { witnessed, witnessed_time: time } = status.ledger;
  const keep2 = () => run(async () => {
    const reply2 = await request("/log/checkpoint");
    const note = await reply2.text();
    saveAs(`checkpoint-${(/* @__PURE__ */ new Date()).toISOString().slice(0, 10)}.txt`, note, "text/plain");
    await request("/v1/log/witnessed", { method: "POST", body: note });
    done();
  });
  if (!may("owner")) return null;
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

// src/others.tsx
var hasOthers = y3(false);
var isAsked2 = false;
var loadStatus = async () => {
  isAsked2 = true;
  const status = await ask("/v1/status");
  hasOthers.value = (status.nodes?.length ?? 0) > 1;
  return status;
};
var useOthers = () => {
  useData(async () => isAsked2 || loadStatus(), [], false);
};
var Loaded = ({ addsFolder = false }) => {
  const { data, failure } = useData(() => import("./later.js"), [], false);
  if (!data) return /* @__PURE__ */ a4(Trouble, { failure, again: () => location.reload() });
  return /* @__PURE__ */ a4(data.StakeNotices, { addsFolder });
};
var FromOthers = (props) => hasOthers.value && may("owner") ? /* @__PURE__ */ a4(Loaded, { ...props }) : null;

// src/conflict.tsx
var Conflict = ({ bucket, name, hasMore, mayReplace, reply: reply2 }) => {
  const [isForAll, setForAll] = s2(false);
  const { folder } = useFolder(bucket);
  const hasVersions = folder?.versions?.mode === "on" && !folder.versions.problem;
  const button = (answer, label) => /* @__PURE__ */ a4(
    "button",
    {
      type: "button",
      class: answer === "both" ? "main" : "",
      onClick: ({ detail }) => detail < 2 && reply2(answer, isForAll),
      children: label
    }
  );
  return /* @__PURE__ */ a4(Dialog, { title: t4.nameTaken, close: () => reply2("skip", true), children: [
    /* @__PURE__ */ a4("p", { children: t4.nameTakenText(name) }),
    mayReplace && folder && /* @__PURE__ */ a4("p", { children: hasVersions ? t4.replacedStays : t4.replacedIsLost }),
    hasMore && /* @__PURE__ */ a4(Tick, { label: t4.applyToAll, is: isForAll, set: setForAll }),
    /* @__PURE__ */ a4("div", { class: "row", children: [
      button("both", t4.keepBoth),
      mayReplace && button("replace", t4.replaceAll),
      button("skip", t4.skipAll)
    ] })
  ] });
};

export {
  __export,
  $,
  J,
  s2 as s,
  y2 as y,
  _2 as _,
  A2 as A,
  y3 as y2,
  keyOf,
  ofChanges,
  announce,
  ofScreen,
  Failure,
  Silence,
  failureOf,
  goneSince,
  awaited,
  nodeTime,
  request,
  ask,
  post,
  lines,
  all,
  upload,
  fileUrl,
  me,
  may,
  maySee,
  access,
  hasScreen,
  begin,
  signIn2 as signIn,
  signOut,
  goOn,
  endAll,
  notice,
  unshown,
  dismiss,
  report,
  now,
  listenHidden,
  followNode,
  useProgress,
  useData,
  recentCalls,
  incoming,
  hasCalled,
  ringsHidden,
  setRingsHidden,
  followCalls,
  sha256,
  digest,
  LANGUAGE,
  scheme,
  applyScheme,
  setScheme,
  LANGUAGES,
  language,
  region,
  t4 as t,
  number,
  size,
  local,
  minute,
  calendarDay,
  weekday,
  clock,
  dayAndClock,
  exact,
  safe,
  safeText,
  short,
  loadBuckets,
  useLabels,
  plainLabelOf,
  labelOf,
  setLabel,
  a4 as a,
  iconOf,
  Icon,
  isUnread,
  markRead,
  useUnread,
  Time,
  Moment,
  Mark,
  Title,
  NodeText,
  Trouble,
  useWork,
  Dialog,
  Said,
  CopyButton,
  Command,
  More,
  route,
  link,
  go,
  followAddress,
  routeOf,
  atQuery,
  pastLink,
  work,
  momentOf,
  useFolder,
  canRestore,
  wanted2 as wanted,
  encode,
  pathOf,
  decode,
  named,
  parent,
  last,
  join,
  saveAs,
  downloadFrom,
  download,
  downloadArchive,
  Ask,
  AskButton,
  Tick,
  patternsIn,
  PatternField,
  Until,
  untilOf,
  Choose,
  uploading,
  reply,
  start,
  retry,
  cancel,
  dropped,
  chosen,
  inBase64,
  randomPassphrase,
  PassphraseField,
  Weakness,
  useNewPassphrase,
  Unlock,
  ChangePassphrase,
  MOST_SAVED_NOTE,
  WITNESSES,
  Witnesses,
  useChange,
  Keeping,
  Conflict,
  useProblems,
  ProblemTitle,
  isOfBackup,
  Headline,
  ProblemLine,
  connect,
  missesChanges,
  Stopped,
  LeftOut,
  LoginQuestion,
  rescuing,
  Checkpoint,
  hasOthers,
  loadStatus,
  useOthers,
  FromOthers
};
