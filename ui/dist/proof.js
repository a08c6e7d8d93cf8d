// node_modules/@noble/hashes/_u64.js
var fromNumH = (n) => n / 2 ** 32 | 0;
var fromNumL = (n) => n >>> 0;
function setU64FromNum(view, byteOffset, n, isLE2) {
  const h = fromNumH(n);
  const l = fromNumL(n);
  view.setUint32(byteOffset, isLE2 ? l : h, isLE2);
  view.setUint32(byteOffset + 4, isLE2 ? h : l, isLE2);
}

// node_modules/@noble/hashes/utils.js
function isBytes(a) {
  return a instanceof Uint8Array || ArrayBuffer.isView(a) && a.constructor.name === "Uint8Array" && "BYTES_PER_ELEMENT" in a && a.BYTES_PER_ELEMENT === 1;
}
var atitle = (title) => title ? `"${title}" ` : "";
var hasOwn = (o, k) => Object.prototype.hasOwnProperty.call(o, k);
function anumber(n, title = "") {
  if (typeof n !== "number")
    throw new TypeError(atitle(title) + "expected number, got " + typeof n);
  if (!Number.isSafeInteger(n) || n < 0)
    throw new RangeError(atitle(title) + "expected integer >= 0, got " + n);
  return n;
}
function _checkOutputLength(length, title = "outputLen") {
  anumber(length, title);
  if (length >= 2 ** 29)
    throw new RangeError(atitle(title) + "expected fewer than 2^29 bytes");
  return length;
}
function abool(value2, title = "") {
  if (typeof value2 !== "boolean")
    throw new TypeError(atitle(title) + "expected boolean, got type=" + typeof value2);
  return value2;
}
function abytes(value2, length, title = "") {
  if (isBytes(value2) && (length === void 0 || value2.length === length))
    return value2;
  if (length !== void 0)
    anumber(length, "length");
  const bytes = isBytes(value2);
  const ofLen = length !== void 0 ? ` of length ${length}` : "";
  const got = bytes ? `length=${value2.length}` : `type=${typeof value2}`;
  const message = atitle(title) + "expected Uint8Array" + ofLen + ", got " + got;
  if (!bytes)
    throw new TypeError(message);
  throw new RangeError(message);
}
function copyBytes(bytes) {
  return Uint8Array.from(abytes(bytes));
}
function ahash(h) {
  if (typeof h !== "function" || typeof h.create !== "function")
    throw new TypeError("expected hash wrapped by utils.createHasher");
  if (Object.prototype.hasOwnProperty.call(h, "tupleMode") && h.tupleMode)
    throw new TypeError("expected a byte-stream hash");
  anumber(h.outputLen);
  anumber(h.blockLen);
  if (h.outputLen < 1 || h.blockLen < 1)
    throw new Error("hash blockLen / outputLen must be >= 1");
}
var aobject = (value2, label) => {
  if (value2 === null || typeof value2 !== "object" || Array.isArray(value2) || Object.prototype.toString.call(value2) !== "[object Object]")
    throw new TypeError(atitle(label === "object" ? "" : label) + "expected object, got type=" + typeof value2);
};
var aopts = (value2, label) => {
  aobject(value2, label);
  if (ArrayBuffer.isView(value2))
    throw new TypeError(`"${label}" expected object, got ArrayBuffer view`);
  if (hasOwn(value2, "__proto__"))
    throw new TypeError(`"${label}.__proto__" is not allowed`);
};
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
function u8(arr) {
  return new Uint8Array(arr.buffer, arr.byteOffset, arr.byteLength);
}
function u32(arr) {
  return new Uint32Array(arr.buffer, arr.byteOffset, Math.floor(arr.byteLength / 4));
}
function clean(...arrays) {
  for (let i = 0; i < arrays.length; i++) {
    arrays[i].fill(0);
  }
}
function createView(arr) {
  return new DataView(arr.buffer, arr.byteOffset, arr.byteLength);
}
var isLE = /* @__PURE__ */ (() => new Uint8Array(new Uint32Array([287454020]).buffer)[0] === 68)();
function byteSwap(word) {
  return word << 24 & 4278190080 | word << 8 & 16711680 | word >>> 8 & 65280 | word >>> 24 & 255;
}
var swap8IfBE = isLE ? (n) => n : (n) => byteSwap(n) >>> 0;
function byteSwap32(arr) {
  for (let i = 0; i < arr.length; i++) {
    arr[i] = byteSwap(arr[i]);
  }
  return arr;
}
var swap32IfBE = isLE ? (u) => u : byteSwap32;
var hasHexBuiltin = /* @__PURE__ */ (() => (
  // @ts-ignore
  typeof Uint8Array.from([]).toHex === "function" && typeof Uint8Array.fromHex === "function"
))();
var hexes = /* @__PURE__ */ Array.from({ length: 256 }, (_, i) => i.toString(16).padStart(2, "0"));
function bytesToHex(bytes) {
  abytes(bytes);
  if (hasHexBuiltin)
    return bytes.toHex();
  const batch = [];
  let hex3 = "";
  for (const byte of bytes) {
    batch.push(hexes[byte]);
    if (batch.length === 4096) {
      hex3 += batch.join("");
      batch.length = 0;
    }
  }
  return hex3 + batch.join("");
}
function asciiToBase16(ch) {
  return ch >= 48 && ch <= 57 ? ch - 48 : ch >= 65 && ch <= 70 ? ch - (65 - 10) : ch >= 97 && ch <= 102 ? ch - (97 - 10) : void 0;
}
function hexToBytes(hex3) {
  if (typeof hex3 !== "string")
    throw new TypeError("hex string expected, got " + typeof hex3);
  if (hasHexBuiltin) {
    try {
      return Uint8Array.fromHex(hex3);
    } catch (error) {
      if (error instanceof SyntaxError)
        throw new RangeError(error.message);
      throw error;
    }
  }
  const hl = hex3.length;
  const al = hl / 2;
  if (hl % 2)
    throw new RangeError("hex string expected, got unpadded hex of length " + hl);
  const array = new Uint8Array(al);
  for (let ai = 0, hi = 0; ai < al; ai++, hi += 2) {
    const n1 = asciiToBase16(hex3.charCodeAt(hi));
    const n2 = asciiToBase16(hex3.charCodeAt(hi + 1));
    if (n1 === void 0 || n2 === void 0) {
      const char = hex3[hi] + hex3[hi + 1];
      throw new RangeError('hex string expected, got non-hex character "' + char + '" at index ' + hi);
    }
    array[ai] = n1 * 16 + n2;
  }
  return array;
}
function concatBytes(...arrays) {
  let sum = 0;
  for (let i = 0; i < arrays.length; i++) {
    const a = arrays[i];
    abytes(a);
    sum += a.length;
  }
  const res = new Uint8Array(sum);
  for (let i = 0, pad = 0; i < arrays.length; i++) {
    const a = arrays[i];
    res.set(a, pad);
    pad += a.length;
  }
  return res;
}
function checkOpts(defaults, opts, title = "opts", keys = []) {
  aopts(defaults, "defaults");
  if (opts !== void 0)
    aopts(opts, title);
  const merged = Object.assign(/* @__PURE__ */ Object.create(null), defaults, opts);
  if (opts === void 0)
    return merged;
  const proto = Object.getPrototypeOf(opts);
  if ((proto === Object.prototype || proto === null) && Object.getOwnPropertyNames(opts).length === Object.keys(opts).length)
    return merged;
  for (const k of keys.concat(Object.keys(defaults))) {
    if (hasOwn(opts, k)) {
      if (!Object.prototype.propertyIsEnumerable.call(opts, k))
        merged[k] = opts[k];
    } else if (k in opts) {
      for (let p = proto; p !== null; p = Object.getPrototypeOf(p)) {
        if (!hasOwn(p, k))
          continue;
        if (p === Object.prototype)
          break;
        throw new TypeError(`"${k}" option must be an own property`);
      }
    }
  }
  return merged;
}
function _hashOnce(hash2, message) {
  try {
    _checkOutputLength(hash2.outputLen);
    return hash2.update(message).digest();
  } catch (error) {
    hash2.destroy();
    throw error;
  }
}
function _digestOutput(hash2) {
  let out;
  try {
    out = new Uint8Array(_checkOutputLength(hash2.outputLen));
    hash2.digestInto(out);
    return out;
  } catch (error) {
    if (out)
      clean(out);
    hash2.destroy();
    throw error;
  }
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
    const h = hashCons(opts);
    try {
      return h.update(msg).digest();
    } catch (error) {
      h.destroy();
      throw error;
    }
  };
  return _initHasher(hashC, hashCons, info);
}
function _createXOFHasher(hashCons, info) {
  const hashC = (msg, opts) => _hashOnce(hashCons(opts), msg);
  return _initHasher(hashC, hashCons, info);
}
function randomBytes(bytesLength = 32) {
  anumber(bytesLength, "bytesLength");
  const cr = typeof globalThis === "object" ? globalThis.crypto : null;
  if (typeof cr?.getRandomValues !== "function")
    throw new Error("crypto.getRandomValues must be defined");
  if (bytesLength > 65536)
    throw new RangeError(`"bytesLength" expected <= 65536, got ${bytesLength}`);
  return cr.getRandomValues(new Uint8Array(bytesLength));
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
  constructor(blockLen, outputLen, padOffset, isLE2) {
    anumber(blockLen, "blockLen");
    anumber(outputLen, "outputLen");
    anumber(padOffset, "padOffset");
    abool(isLE2, "isLE");
    this.blockLen = blockLen;
    this.outputLen = outputLen;
    this.padOffset = padOffset;
    this.isLE = isLE2;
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
    const { buffer, view, blockLen, isLE: isLE2 } = this;
    let { pos } = this;
    buffer[pos++] = 128;
    buffer.fill(0, pos);
    if (this.padOffset > blockLen - pos) {
      this.process(view, 0);
      buffer.fill(0);
    }
    setU64FromNum(view, blockLen - 8, this.length * 8, isLE2);
    this.process(view, 0);
    this.roundClean();
    const len = this.outputLen;
    const outLen = len / 4;
    const state = this.get();
    if (len % 4 || outLen > state.length)
      throw new Error("invalid outputLen");
    for (let i = 0, p = 0; i < outLen; i++, p += 4) {
      const w = state[i];
      if (isLE2) {
        out[p] = w;
        out[p + 1] = w >>> 8;
        out[p + 2] = w >>> 16;
        out[p + 3] = w >>> 24;
      } else {
        out[p] = w >>> 24;
        out[p + 1] = w >>> 16;
        out[p + 2] = w >>> 8;
        out[p + 3] = w;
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
function _primeRoots(out, fn, check2) {
  let h = 0;
  for (let p = 2, i = 0; i < out.length; p++) {
    let d = 2;
    while (p % d)
      d++;
    if (d === p) {
      const w = fn(p) % 1 * 2 ** 32 | 0;
      out[i++] = w;
      h = (h << 5) - h + w | 0;
    }
  }
  if (h !== check2)
    throw new Error("invalid SHA2 constants");
  return out;
}
var SHA256_IV = /* @__PURE__ */ _primeRoots(
  /* @__PURE__ */ new Uint32Array(8),
  Math.sqrt,
  -1516613119
);
var SHA384_IV = /* @__PURE__ */ Uint32Array.from([
  3418070365,
  3238371032,
  1654270250,
  914150663,
  2438529370,
  812702999,
  355462360,
  4144912697,
  1731405415,
  4290775857,
  2394180231,
  1750603025,
  3675008525,
  1694076839,
  1203062813,
  3204075428
]);
var SHA512_IV = /* @__PURE__ */ Uint32Array.from([
  1779033703,
  4089235720,
  3144134277,
  2227873595,
  1013904242,
  4271175723,
  2773480762,
  1595750129,
  1359893119,
  2917565137,
  2600822924,
  725511199,
  528734635,
  4215389547,
  1541459225,
  327033209
]);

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
function sha256Compress(S, W) {
  let A = S[0], B = S[1], C = S[2], D = S[3], E = S[4], F = S[5], G = S[6], H = S[7];
  let T1 = 0, T2 = 0;
  for (let i = 0; i < 64; i += 2) {
    const j = i & 15;
    let w0 = W[j];
    if (i >= 16) {
      const W15 = W[j + 1 & 15], W2 = W[j + 14 & 15];
      w0 = (w0 + ((W15 >>> 7 | W15 << 25) ^ (W15 >>> 18 | W15 << 14) ^ W15 >>> 3) | 0) + (W[j + 9 & 15] + ((W2 >>> 17 | W2 << 15) ^ (W2 >>> 19 | W2 << 13) ^ W2 >>> 10) | 0) | 0;
      W[j] = w0;
    }
    T1 = ((H + SHA256_K[i] | 0) + w0 | 0) + (G ^ E & (F ^ G)) | 0;
    T1 = T1 + ((E >>> 6 | E << 26) ^ (E >>> 11 | E << 21) ^ (E >>> 25 | E << 7)) | 0;
    T2 = ((A >>> 2 | A << 30) ^ (A >>> 13 | A << 19) ^ (A >>> 22 | A << 10)) + (A & B ^ C & (A ^ B)) | 0;
    H = G;
    G = F;
    F = E;
    E = D + T1 | 0;
    D = C;
    C = B;
    B = A;
    A = T1 + T2 | 0;
    const j1 = i + 1 & 15;
    let w1 = W[j1];
    if (i >= 16) {
      const W15 = W[j1 + 1 & 15], W2 = W[j1 + 14 & 15];
      w1 = (w1 + ((W15 >>> 7 | W15 << 25) ^ (W15 >>> 18 | W15 << 14) ^ W15 >>> 3) | 0) + (W[j1 + 9 & 15] + ((W2 >>> 17 | W2 << 15) ^ (W2 >>> 19 | W2 << 13) ^ W2 >>> 10) | 0) | 0;
      W[j1] = w1;
    }
    T1 = ((H + SHA256_K[i + 1] | 0) + w1 | 0) + (G ^ E & (F ^ G)) | 0;
    T1 = T1 + ((E >>> 6 | E << 26) ^ (E >>> 11 | E << 21) ^ (E >>> 25 | E << 7)) | 0;
    T2 = ((A >>> 2 | A << 30) ^ (A >>> 13 | A << 19) ^ (A >>> 22 | A << 10)) + (A & B ^ C & (A ^ B)) | 0;
    H = G;
    G = F;
    F = E;
    E = D + T1 | 0;
    D = C;
    C = B;
    B = A;
    A = T1 + T2 | 0;
  }
  S[0] = A + S[0] | 0;
  S[1] = B + S[1] | 0;
  S[2] = C + S[2] | 0;
  S[3] = D + S[3] | 0;
  S[4] = E + S[4] | 0;
  S[5] = F + S[5] | 0;
  S[6] = G + S[6] | 0;
  S[7] = H + S[7] | 0;
}
function sha256OneShotCore(input, len, IV, outputLen, W, S) {
  S.set(IV);
  for (let start = 0; ; start += 64) {
    const blockLen = Math.min(64, Math.max(0, len - start));
    let pos = 0;
    for (; pos + 4 <= blockLen; pos += 4) {
      const offset = start + pos;
      W[pos >>> 2] = input[offset] << 24 | input[offset + 1] << 16 | input[offset + 2] << 8 | input[offset + 3];
    }
    for (let i = pos >>> 2; i < 16; i++)
      W[i] = 0;
    let word = 0;
    let shift = 24;
    for (; pos < blockLen; pos++, shift -= 8)
      word |= input[start + pos] << shift;
    if (len >= start && blockLen < 64)
      W[pos >>> 2] = word | 128 << shift;
    const last = len - start < 56;
    if (last)
      W[15] = len * 8;
    sha256Compress(S, W);
    if (last)
      break;
  }
  const out = new Uint8Array(outputLen);
  for (let pos = 0; pos < outputLen; pos += 4)
    setBig32(out, pos, S[pos >>> 2]);
  return out;
}
function sha256HashOneShot(input, len, IV, outputLen) {
  const shared = !sha256OneShotBusy;
  const W = shared ? SHA256_W : new Int32Array(16);
  const S = shared ? SHA256_S : new Int32Array(8);
  if (shared)
    sha256OneShotBusy = true;
  try {
    return sha256OneShotCore(input, len, IV, outputLen, W, S);
  } finally {
    for (let i = 0; i < 16; i++)
      W[i] = 0;
    for (let i = 0; i < 8; i++)
      S[i] = 0;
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
    const S = new Int32Array(8);
    S.set(IV);
    this.S = S;
  }
  get() {
    return this.S;
  }
  _cloneInto(to) {
    (to ||= new this.constructor()).S.set(this.S);
    return this._cloneIntoMeta(to);
  }
  process(view, offset) {
    for (let i = 0; i < 16; i++, offset += 4)
      SHA256_W[i] = view.getInt32(offset, false);
    sha256Compress(this.S, SHA256_W);
  }
  roundClean() {
    for (let i = 0; i < 16; i++)
      SHA256_W[i] = 0;
  }
  destroy() {
    this.destroyed = true;
    this.buffer.fill(0);
    for (let i = 0; i < 8; i++)
      this.S[i] = 0;
  }
};
var _SHA256 = class extends SHA2_32B {
  constructor() {
    super(32, SHA256_IV);
  }
};
var SHA512_K = /* @__PURE__ */ (() => {
  const K = new Uint32Array(160);
  const big = BigInt;
  const _2n6 = big(2);
  const _3n3 = big(3);
  const _2_32n = big(2 ** 32);
  for (let p = 2, i = 0; i < 160; p++) {
    let d = 2;
    while (p % d)
      d++;
    if (d < p)
      continue;
    const n = big(p) << big(192);
    let y = big(Math.ceil(Math.cbrt(p) * 2 ** 40)) << big(24);
    let x;
    do {
      x = y;
      y = (_2n6 * x + n / (x * x)) / _3n3;
    } while (y < x);
    K[i++] = Number(x / _2_32n);
    K[i++] = Number(x % _2_32n);
  }
  return K;
})();
var SHA512_W_H = /* @__PURE__ */ new Uint32Array(16);
var SHA512_W_L = /* @__PURE__ */ new Uint32Array(16);
var SHA512_S = /* @__PURE__ */ new Int32Array(16);
var sha512OneShotBusy = false;
function sha512Compress(S, Wh, Wl) {
  let Ah = S[0] | 0;
  let Al = S[1] | 0;
  let Bh = S[2] | 0;
  let Bl = S[3] | 0;
  let Ch = S[4] | 0;
  let Cl = S[5] | 0;
  let Dh = S[6] | 0;
  let Dl = S[7] | 0;
  let Eh = S[8] | 0;
  let El = S[9] | 0;
  let Fh = S[10] | 0;
  let Fl = S[11] | 0;
  let Gh = S[12] | 0;
  let Gl = S[13] | 0;
  let Hh = S[14] | 0;
  let Hl = S[15] | 0;
  for (let i = 0; i < 80; i++) {
    const j = i & 15;
    if (i >= 16) {
      const xh = Wh[j + 1 & 15];
      const xl = Wl[j + 1 & 15];
      const yh = Wh[j + 14 & 15];
      const yl = Wl[j + 14 & 15];
      const s0h = xh >>> 1 ^ xl << 31 ^ xh >>> 8 ^ xl << 24 ^ xh >>> 7;
      const s0l = xh << 31 ^ xl >>> 1 ^ xh << 24 ^ xl >>> 8 ^ xh << 25 ^ xl >>> 7;
      const s1h = yh >>> 19 ^ yl << 13 ^ yh << 3 ^ yl >>> 29 ^ yh >>> 6;
      const s1l = yh << 13 ^ yl >>> 19 ^ yh >>> 29 ^ yl << 3 ^ yh << 26 ^ yl >>> 6;
      const lo = Wl[j + 9 & 15] + Wl[j] + (s0l >>> 0) + (s1l >>> 0);
      Wh[j] = Wh[j + 9 & 15] + Wh[j] + s0h + s1h + (lo / 2 ** 32 | 0);
      Wl[j] = lo;
    }
    const S1h = Eh >>> 14 ^ El << 18 ^ Eh >>> 18 ^ El << 14 ^ Eh << 23 ^ El >>> 9;
    const S1l = Eh << 18 ^ El >>> 14 ^ Eh << 14 ^ El >>> 18 ^ Eh >>> 9 ^ El << 23;
    const t1l = (Hl >>> 0) + SHA512_K[2 * i + 1] + Wl[j] + ((Gl ^ El & (Fl ^ Gl)) >>> 0) + (S1l >>> 0);
    const T1h = Hh + SHA512_K[2 * i] + Wh[j] + (Gh ^ Eh & (Fh ^ Gh)) + S1h;
    const S0h = Ah >>> 28 ^ Al << 4 ^ Ah << 30 ^ Al >>> 2 ^ Ah << 25 ^ Al >>> 7;
    const S0l = Ah << 4 ^ Al >>> 28 ^ Ah >>> 2 ^ Al << 30 ^ Ah >>> 7 ^ Al << 25;
    const MAJh = Ah & Bh ^ Ch & (Ah ^ Bh);
    const MAJl = Al & Bl ^ Cl & (Al ^ Bl);
    Hh = Gh;
    Hl = Gl;
    Gh = Fh;
    Gl = Fl;
    Fh = Eh;
    Fl = El;
    const el = (Dl >>> 0) + t1l;
    Eh = Dh + T1h + (el / 2 ** 32 | 0) | 0;
    El = el | 0;
    Dh = Ch;
    Dl = Cl;
    Ch = Bh;
    Cl = Bl;
    Bh = Ah;
    Bl = Al;
    const al = t1l + (S0l >>> 0) + (MAJl >>> 0);
    Ah = T1h + S0h + MAJh + (al / 2 ** 32 | 0) | 0;
    Al = al | 0;
  }
  let l = (S[1] >>> 0) + (Al >>> 0);
  S[0] += Ah + (l / 2 ** 32 | 0);
  S[1] = l;
  l = (S[3] >>> 0) + (Bl >>> 0);
  S[2] += Bh + (l / 2 ** 32 | 0);
  S[3] = l;
  l = (S[5] >>> 0) + (Cl >>> 0);
  S[4] += Ch + (l / 2 ** 32 | 0);
  S[5] = l;
  l = (S[7] >>> 0) + (Dl >>> 0);
  S[6] += Dh + (l / 2 ** 32 | 0);
  S[7] = l;
  l = (S[9] >>> 0) + (El >>> 0);
  S[8] += Eh + (l / 2 ** 32 | 0);
  S[9] = l;
  l = (S[11] >>> 0) + (Fl >>> 0);
  S[10] += Fh + (l / 2 ** 32 | 0);
  S[11] = l;
  l = (S[13] >>> 0) + (Gl >>> 0);
  S[12] += Gh + (l / 2 ** 32 | 0);
  S[13] = l;
  l = (S[15] >>> 0) + (Hl >>> 0);
  S[14] += Hh + (l / 2 ** 32 | 0);
  S[15] = l;
}
function sha512PaddedWord(input, len, pos) {
  if (pos + 4 <= len)
    return input[pos] << 24 | input[pos + 1] << 16 | input[pos + 2] << 8 | input[pos + 3];
  let word = 0;
  for (let k = 0; k < 4 && pos + k <= len; k++)
    word |= (pos + k < len ? input[pos + k] : 128) << 24 - 8 * k;
  return word;
}
function sha512OneShotCore(input, len, IV, outputLen, S, Wh, Wl) {
  S.set(IV);
  const end = len < 112 ? 128 : 256;
  for (let block = 0; block < end; block += 128) {
    for (let i = 0; i < 16; i++) {
      Wh[i] = sha512PaddedWord(input, len, block + i * 8);
      Wl[i] = sha512PaddedWord(input, len, block + i * 8 + 4);
    }
    if (block + 128 === end)
      Wl[15] = len * 8;
    sha512Compress(S, Wh, Wl);
  }
  const out = new Uint8Array(outputLen);
  for (let pos = 0; pos < outputLen; pos += 4)
    setBig32(out, pos, S[pos >>> 2]);
  return out;
}
function sha512HashOneShot(input, len, IV, outputLen) {
  const shared = !sha512OneShotBusy;
  const S = shared ? SHA512_S : new Int32Array(16);
  const Wh = shared ? SHA512_W_H : new Uint32Array(16);
  const Wl = shared ? SHA512_W_L : new Uint32Array(16);
  if (shared)
    sha512OneShotBusy = true;
  try {
    return sha512OneShotCore(input, len, IV, outputLen, S, Wh, Wl);
  } finally {
    clean(S, Wh, Wl);
    if (shared)
      sha512OneShotBusy = false;
  }
}
function sha512Wrap(stateful, IV) {
  const outputLen = stateful.outputLen;
  return _wrapShortHash(stateful, 239, (input, len) => sha512HashOneShot(input, len, IV, outputLen));
}
var SHA2_64B = class extends HashMD {
  // Chaining value as sixteen high/low u32 halves: Ah, Al, Bh, Bl, ..., Hh, Hl. The shared
  // compressor updates it in place, so `process()` copies no state in or out. Int32Array matches
  // the compressor's other callers (one element type at every call site).
  S;
  constructor(outputLen, IV) {
    super(128, outputLen, 16, false);
    this.S = new Int32Array(IV);
  }
  get() {
    return this.S;
  }
  _cloneInto(to) {
    (to ||= new this.constructor()).S.set(this.S);
    return this._cloneIntoMeta(to);
  }
  process(view, offset) {
    for (let i = 0; i < 16; i++, offset += 8) {
      SHA512_W_H[i] = view.getUint32(offset);
      SHA512_W_L[i] = view.getUint32(offset + 4);
    }
    sha512Compress(this.S, SHA512_W_H, SHA512_W_L);
  }
  roundClean() {
    clean(SHA512_W_H, SHA512_W_L);
  }
  destroy() {
    this.destroyed = true;
    clean(this.buffer, this.S);
  }
};
var _SHA512 = class extends SHA2_64B {
  constructor() {
    super(64, SHA512_IV);
  }
};
var _SHA384 = class extends SHA2_64B {
  constructor() {
    super(48, SHA384_IV);
  }
};
var sha256 = /* @__PURE__ */ sha256Wrap(
  /* @__PURE__ */ _createHasher(() => new _SHA256(), /* @__PURE__ */ oidNist(1)),
  SHA256_IV
);
var sha512 = /* @__PURE__ */ sha512Wrap(
  /* @__PURE__ */ _createHasher(() => new _SHA512(), /* @__PURE__ */ oidNist(3)),
  SHA512_IV
);
var sha384 = /* @__PURE__ */ sha512Wrap(
  /* @__PURE__ */ _createHasher(() => new _SHA384(), /* @__PURE__ */ oidNist(2)),
  SHA384_IV
);

// node_modules/@noble/curves/utils.js
function aarray(item, title, inner = () => {
}) {
  if (!Array.isArray(item))
    throw new TypeError(`"${title}" expected array, got type=${typeof item}`);
  for (let i = 0; i < item.length; i++)
    inner(item[i], `${title}[${i}]`);
  return item;
}
var abytes2 = (value2, length, title) => abytes(value2, length, title);
var anumber2 = anumber;
function astring(value2, title = "") {
  if (typeof value2 !== "string") {
    const prefix = title && `"${title}" `;
    throw new TypeError(prefix + "expected string, got type=" + typeof value2);
  }
  return value2;
}
function aobject2(value2, title = "object") {
  if (value2 === null || typeof value2 !== "object" || Array.isArray(value2) || ArrayBuffer.isView(value2) || Object.prototype.toString.call(value2) !== "[object Object]")
    throw new TypeError(title === "object" ? "expected valid options object" : `"${title}" expected object, got type=${typeof value2}`);
  return value2;
}
var hasOwn2 = (o, k) => Object.prototype.hasOwnProperty.call(o, k);
function _getOwnOption(options, key) {
  const o = options;
  if (hasOwn2(o, key))
    return options[key];
  if (!(key in o))
    return void 0;
  for (let p = Object.getPrototypeOf(o); p !== null; p = Object.getPrototypeOf(p)) {
    if (!hasOwn2(p, key))
      continue;
    if (p === Object.prototype)
      return void 0;
    throw new TypeError(`param "${String(key)}" is invalid: expected own property`);
  }
  return void 0;
}
function afunction(value2, title) {
  if (typeof value2 !== "function")
    throw new TypeError(`"${title}" is invalid: expected function, got ${typeof value2}`);
  return value2;
}
var bytesToHex2 = bytesToHex;
var concatBytes2 = (...arrays) => concatBytes(...arrays);
var hexToBytes2 = (hex3) => hexToBytes(hex3);
var isBytes2 = isBytes;
var randomBytes2 = (bytesLength) => randomBytes(bytesLength);
var _0n = /* @__PURE__ */ BigInt(0);
var _1n = /* @__PURE__ */ BigInt(1);
var atitle2 = (title) => title ? `"${title}" ` : "";
function abool2(value2, title = "") {
  if (typeof value2 !== "boolean")
    throw new TypeError(atitle2(title) + "expected boolean, got type=" + typeof value2);
  return value2;
}
function abignumber(n) {
  if (typeof n === "bigint") {
    if (!isPosBig(n))
      throw new RangeError("positive bigint expected, got " + n);
  } else
    anumber2(n);
  return n;
}
function asafenumber(value2, title = "") {
  if (typeof value2 !== "number") {
    const prefix = title && `"${title}" `;
    throw new TypeError(prefix + "expected number, got type=" + typeof value2);
  }
  if (!Number.isSafeInteger(value2)) {
    const prefix = title && `"${title}" `;
    throw new RangeError(prefix + "expected safe integer, got " + value2);
  }
}
function numberToHexUnpadded(num) {
  const hex3 = abignumber(num).toString(16);
  return hex3.length & 1 ? "0" + hex3 : hex3;
}
function hexToNumber(hex3) {
  if (typeof hex3 !== "string")
    throw new TypeError("hex string expected, got " + typeof hex3);
  return hex3 === "" ? _0n : BigInt("0x" + hex3);
}
function bytesToNumberBE(bytes) {
  return hexToNumber(bytesToHex(bytes));
}
function bytesToNumberLE(bytes) {
  return hexToNumber(bytesToHex(copyBytes2(abytes(bytes)).reverse()));
}
function numberToBytesBE(n, len) {
  anumber(len);
  if (len === 0)
    throw new Error("zero output length is invalid");
  n = abignumber(n);
  const expectedLen = len * 2;
  const hex3 = n.toString(16);
  if (hex3.length > expectedLen)
    throw new RangeError("number is too large");
  return hexToBytes(hex3.padStart(expectedLen, "0"));
}
function numberToBytesLE(n, len) {
  return numberToBytesBE(n, len).reverse();
}
function copyBytes2(bytes) {
  return Uint8Array.from(abytes2(bytes));
}
function isPosBig(n) {
  return typeof n === "bigint" && _0n <= n;
}
function inRange(n, min, max) {
  return isPosBig(n) && isPosBig(min) && isPosBig(max) && min <= n && n < max;
}
function aInRange(title, n, min, max) {
  if (!inRange(n, min, max))
    throw new RangeError("expected valid " + title + ": " + min + " <= n < " + max + ", got " + n);
}
function bitLen(n) {
  if (n < _0n)
    throw new Error("expected non-negative bigint, got " + n);
  return n === _0n ? 0 : n.toString(2).length;
}
var bitMask = (n) => {
  anumber2(n, "n");
  return (_1n << BigInt(n)) - _1n;
};
function createHmacDrbg(hashLen, qByteLen, hmacFn) {
  anumber(hashLen, "hashLen");
  anumber(qByteLen, "qByteLen");
  if (typeof hmacFn !== "function")
    throw new TypeError("hmacFn must be a function");
  const u8n = (len) => new Uint8Array(len);
  const NULL2 = Uint8Array.of();
  const byte0 = Uint8Array.of(0);
  const byte1 = Uint8Array.of(1);
  const _maxDrbgIters = 1e3;
  let v = u8n(hashLen);
  let k = u8n(hashLen);
  let i = 0;
  const reset = () => {
    v.fill(1);
    k.fill(0);
    i = 0;
  };
  const h = (...msgs) => hmacFn(k, concatBytes2(v, ...msgs));
  const reseed = (seed = NULL2) => {
    k = h(byte0, seed);
    v = h();
    if (seed.length === 0)
      return;
    k = h(byte1, seed);
    v = h();
  };
  const gen = () => {
    if (i++ >= _maxDrbgIters)
      throw new Error("drbg: tried max amount of iterations");
    let len = 0;
    const out = [];
    while (len < qByteLen) {
      v = h();
      const sl = v.slice();
      out.push(sl);
      len += v.length;
    }
    return concatBytes2(...out);
  };
  const genUntil = (seed, pred) => {
    reset();
    reseed(seed);
    let res = void 0;
    while ((res = pred(gen())) === void 0)
      reseed();
    reset();
    return res;
  };
  return genUntil;
}
function validateObject(object, fields2 = {}, optFields = {}, title = "object") {
  aobject2(object, title);
  aobject2(fields2, "fields");
  aobject2(optFields, "optFields");
  function checkField(fieldName, expectedType, isOpt) {
    const label = title === "object" ? `param "${String(fieldName)}"` : `"${title}.${String(fieldName)}"`;
    let val;
    if (!isOpt && expectedType === "function") {
      val = object[fieldName];
    } else {
      try {
        val = _getOwnOption(object, fieldName);
      } catch {
        throw new TypeError(`${label} is invalid: expected own property`);
      }
    }
    if (isOpt && val === void 0)
      return;
    const current = typeof val;
    if (current !== expectedType || val === null)
      throw new TypeError(`${label} is invalid: expected ${expectedType}, got ${current}`);
  }
  const iter = (f, isOpt) => Object.entries(f).forEach(([k, v]) => checkField(k, v, isOpt));
  iter(fields2, false);
  iter(optFields, true);
}

// node_modules/@noble/curves/abstract/modular.js
var _0n2 = /* @__PURE__ */ BigInt(0);
var _1n2 = /* @__PURE__ */ BigInt(1);
var _2n = /* @__PURE__ */ BigInt(2);
var _3n = /* @__PURE__ */ BigInt(3);
var _4n = /* @__PURE__ */ BigInt(4);
var _5n = /* @__PURE__ */ BigInt(5);
var _7n = /* @__PURE__ */ BigInt(7);
var _8n = /* @__PURE__ */ BigInt(8);
var _9n = /* @__PURE__ */ BigInt(9);
var _15n = /* @__PURE__ */ BigInt(15);
var _16n = /* @__PURE__ */ BigInt(16);
var POW_WINDOWED_MIN = /* @__PURE__ */ BigInt("0x10000000000000000");
function mod(a, b) {
  if (b <= _0n2)
    throw new Error("mod: expected positive modulus, got " + b);
  const result = a % b;
  return result >= _0n2 ? result : b + result;
}
function pow(num, power, modulo) {
  if (modulo <= _1n2)
    throw new Error("pow: expected modulus > 1, got " + modulo);
  if (typeof power !== "bigint")
    throw new TypeError("invalid exponent: expected bigint, got " + typeof power);
  if (power < _0n2)
    throw new Error("invalid exponent, negatives unsupported");
  if (power === _0n2)
    return _1n2;
  if (power === _1n2)
    return num;
  let d = num % modulo;
  if (d < _0n2)
    d += modulo;
  if (power < POW_WINDOWED_MIN) {
    let p2 = _1n2;
    while (power > _0n2) {
      if (power & _1n2)
        p2 = p2 * d % modulo;
      d = d * d % modulo;
      power >>= _1n2;
    }
    return p2;
  }
  const digits = [];
  while (power > _0n2) {
    digits.push(Number(power & _15n));
    power >>= _4n;
  }
  const table = new Array(16);
  table[0] = _1n2;
  table[1] = d;
  for (let i = 2; i < 16; i++)
    table[i] = table[i - 1] * d % modulo;
  let p = table[digits[digits.length - 1]];
  for (let w = digits.length - 2; w >= 0; w--) {
    p = p * p % modulo;
    p = p * p % modulo;
    p = p * p % modulo;
    p = p * p % modulo;
    const digit = digits[w];
    if (digit !== 0)
      p = p * table[digit] % modulo;
  }
  return p;
}
function pow2(x, power, modulo) {
  if (modulo <= _1n2)
    throw new Error("pow2: expected modulus > 1, got " + modulo);
  if (power < _0n2)
    throw new Error("pow2: expected non-negative exponent, got " + power);
  let res = x;
  while (power-- > _0n2) {
    res *= res;
    res %= modulo;
  }
  return res;
}
function invert(number, modulo) {
  if (number === _0n2)
    throw new Error("invert: expected non-zero number");
  if (modulo <= _1n2)
    throw new Error("invert: expected modulus > 1, got " + modulo);
  let a = mod(number, modulo);
  let b = modulo;
  let x = _0n2, u = _1n2;
  while (a !== _0n2) {
    const q = b / a;
    const r = b - a * q;
    const m = x - u * q;
    b = a, a = r, x = u, u = m;
  }
  const gcd = b;
  if (gcd !== _1n2)
    throw new Error("invert: does not exist");
  return mod(x, modulo);
}
function invertCt(a, prime) {
  if (prime <= _1n2)
    throw new Error("invertCt: expected prime modulus > 1, got " + prime);
  const an = mod(a, prime);
  if (an === _0n2)
    throw new Error("invertCt: expected non-zero number");
  const inverse = pow(an, prime - _2n, prime);
  if (mod(an * inverse, prime) !== _1n2)
    throw new Error("invertCt: does not exist");
  return inverse;
}
function assertIsSquare(Fp2, root, n) {
  const F = Fp2;
  if (!F.eql(F.sqr(root), n))
    throw new Error("Cannot find square root");
}
function aoddModulus(order, fnName) {
  if ((order & _1n2) === _0n2)
    throw new Error(fnName + ": expected odd modulus, got " + order);
}
function sqrt3mod4(Fp2, n) {
  const F = Fp2;
  const p1div4 = (F.ORDER + _1n2) / _4n;
  const root = F.pow(n, p1div4);
  assertIsSquare(F, root, n);
  return root;
}
function sqrt5mod8(Fp2, n) {
  const F = Fp2;
  const p5div8 = (F.ORDER - _5n) / _8n;
  const n2 = F.mul(n, _2n);
  const v = F.pow(n2, p5div8);
  const nv = F.mul(n, v);
  const i = F.mul(F.mul(nv, _2n), v);
  const root = F.mul(nv, F.sub(i, F.ONE));
  assertIsSquare(F, root, n);
  return root;
}
function sqrt9mod16(P) {
  const Fp_ = Field(P);
  const tn = tonelliShanks(P);
  const c1 = tn(Fp_, Fp_.neg(Fp_.ONE));
  const c2 = tn(Fp_, c1);
  const c3 = tn(Fp_, Fp_.neg(c1));
  const c4 = (P + _7n) / _16n;
  return ((Fp2, n) => {
    const F = Fp2;
    let tv1 = F.pow(n, c4);
    let tv2 = F.mul(tv1, c1);
    const tv3 = F.mul(tv1, c2);
    const tv4 = F.mul(tv1, c3);
    const e1 = F.eql(F.sqr(tv2), n);
    const e2 = F.eql(F.sqr(tv3), n);
    tv1 = F.cmov(tv1, tv2, e1);
    tv2 = F.cmov(tv4, tv3, e2);
    const e3 = F.eql(F.sqr(tv2), n);
    const root = F.cmov(tv1, tv2, e3);
    assertIsSquare(F, root, n);
    return root;
  });
}
function tonelliShanks(P) {
  if (P < _3n)
    throw new Error("sqrt is not defined for small field");
  aoddModulus(P, "tonelliShanks");
  let Q = P - _1n2;
  let S = 0;
  while (Q % _2n === _0n2) {
    Q /= _2n;
    S++;
  }
  let Z = _2n;
  const _Fp = Field(P);
  while (FpLegendre(_Fp, Z) === 1) {
    if (Z++ > 1e3)
      throw new Error("Cannot find square root: probably non-prime P");
  }
  if (S === 1)
    return sqrt3mod4;
  let cc = _Fp.pow(Z, Q);
  const Q1div2 = (Q + _1n2) / _2n;
  return function tonelliSlow(Fp2, n) {
    const F = Fp2;
    if (F.is0(n))
      return n;
    if (FpLegendre(F, n) !== 1)
      throw new Error("Cannot find square root");
    let M = S;
    let c = F.mul(F.ONE, cc);
    let t = F.pow(n, Q);
    let R = F.pow(n, Q1div2);
    while (!F.eql(t, F.ONE)) {
      if (F.is0(t))
        throw new Error("Cannot find square root: probably non-prime P");
      let i = 1;
      let t_tmp = F.sqr(t);
      while (!F.eql(t_tmp, F.ONE)) {
        i++;
        t_tmp = F.sqr(t_tmp);
        if (i === M)
          throw new Error("Cannot find square root");
      }
      const exponent = _1n2 << BigInt(M - i - 1);
      const b = F.pow(c, exponent);
      M = i;
      c = F.sqr(b);
      t = F.mul(t, c);
      R = F.mul(R, b);
    }
    return R;
  };
}
function FpSqrt(P) {
  aoddModulus(P, "Fp.sqrt");
  if (P % _4n === _3n)
    return sqrt3mod4;
  if (P % _8n === _5n)
    return sqrt5mod8;
  if (P % _16n === _9n)
    return sqrt9mod16(P);
  return tonelliShanks(P);
}
var isNegativeLE = (num, modulo) => (mod(num, modulo) & _1n2) === _1n2;
var FIELD_FIELDS = [
  "create",
  "isValid",
  "is0",
  "neg",
  "inv",
  "sqrt",
  "sqr",
  "eql",
  "add",
  "sub",
  "mul",
  "pow",
  "div",
  "addN",
  "subN",
  "mulN",
  "sqrN"
];
function validateField(field) {
  aobject2(field, "field");
  if (typeof field.ORDER !== "bigint")
    throw new TypeError('param "ORDER" is invalid: expected bigint, got ' + typeof field.ORDER);
  asafenumber(field.BYTES, "BYTES");
  asafenumber(field.BITS, "BITS");
  for (const name of FIELD_FIELDS)
    afunction(field[name], "field." + name);
  if (field.BYTES < 1 || field.BITS < 1)
    throw new Error("invalid field: expected BYTES/BITS > 0");
  if (field.ORDER <= _1n2)
    throw new Error("invalid field: expected ORDER > 1, got " + field.ORDER);
  return field;
}
function FpInvertBatch(Fp2, nums, passZero = false) {
  validateField(Fp2);
  aarray(nums, "nums");
  abool2(passZero, "passZero");
  const F = Fp2;
  const inverted = new Array(nums.length).fill(passZero ? F.ZERO : void 0);
  const multipliedAcc = nums.reduce((acc, num, i) => {
    if (F.is0(num))
      return acc;
    inverted[i] = acc;
    return F.mul(acc, num);
  }, F.ONE);
  const invertedAcc = F.inv(multipliedAcc);
  nums.reduceRight((acc, num, i) => {
    if (F.is0(num))
      return acc;
    inverted[i] = F.mul(acc, inverted[i]);
    return F.mul(acc, num);
  }, invertedAcc);
  return inverted;
}
function FpLegendre(Fp2, n) {
  validateField(Fp2);
  const F = Fp2;
  aoddModulus(F.ORDER, "FpLegendre");
  const p1mod2 = (F.ORDER - _1n2) / _2n;
  const powered = F.pow(n, p1mod2);
  const yes = F.eql(powered, F.ONE);
  const zero = F.eql(powered, F.ZERO);
  const no = F.eql(powered, F.neg(F.ONE));
  if (!yes && !zero && !no)
    throw new Error("invalid Legendre symbol result");
  return yes ? 1 : zero ? 0 : -1;
}
function nLength(n, nBitLength) {
  if (nBitLength !== void 0)
    anumber2(nBitLength);
  if (n <= _0n2)
    throw new Error("invalid n length: expected positive n, got " + n);
  if (nBitLength !== void 0 && nBitLength < 1)
    throw new Error("invalid n length: expected positive bit length, got " + nBitLength);
  const bits = bitLen(n);
  if (nBitLength !== void 0 && nBitLength < bits)
    throw new Error(`invalid n length: expected nBitLength (${nBitLength}) >= bitLen(n) (${bits})`);
  const _nBitLength = nBitLength !== void 0 ? nBitLength : bits;
  const nByteLength = Math.ceil(_nBitLength / 8);
  return { nBitLength: _nBitLength, nByteLength };
}
var FIELD_SQRT = /* @__PURE__ */ new WeakMap();
var _Field = class {
  ORDER;
  BITS;
  BYTES;
  isLE;
  ZERO = _0n2;
  ONE = _1n2;
  _lengths;
  _mod;
  constructor(ORDER, opts = {}) {
    if (ORDER <= _1n2)
      throw new Error("invalid field: expected ORDER > 1, got " + ORDER);
    let _nbitLength = void 0;
    this.isLE = false;
    validateObject(opts, {}, {
      BITS: "number",
      sqrt: "function",
      isLE: "boolean",
      allowedLengths: "object",
      modFromBytes: "boolean"
    });
    const BITS2 = _getOwnOption(opts, "BITS");
    const sqrt = _getOwnOption(opts, "sqrt");
    const isLE2 = _getOwnOption(opts, "isLE");
    const allowedLengths = _getOwnOption(opts, "allowedLengths");
    const modFromBytes = _getOwnOption(opts, "modFromBytes");
    if (typeof BITS2 === "number")
      _nbitLength = BITS2;
    if (typeof sqrt === "function")
      Object.defineProperty(this, "sqrt", { value: sqrt, enumerable: true });
    if (typeof isLE2 === "boolean")
      this.isLE = isLE2;
    if (allowedLengths)
      this._lengths = Object.freeze(allowedLengths.slice());
    if (typeof modFromBytes === "boolean")
      this._mod = modFromBytes;
    const { nBitLength, nByteLength } = nLength(ORDER, _nbitLength);
    if (nByteLength > 2048)
      throw new Error("invalid field: expected ORDER of <= 2048 bytes");
    this.ORDER = ORDER;
    this.BITS = nBitLength;
    this.BYTES = nByteLength;
    Object.freeze(this);
  }
  create(num) {
    return mod(num, this.ORDER);
  }
  isValid(num) {
    if (typeof num !== "bigint")
      throw new TypeError("invalid field element: expected bigint, got " + typeof num);
    return _0n2 <= num && num < this.ORDER;
  }
  is0(num) {
    return num === _0n2;
  }
  // is valid and invertible
  isValidNot0(num) {
    return !this.is0(num) && this.isValid(num);
  }
  isOdd(num) {
    return (num & _1n2) === _1n2;
  }
  neg(num) {
    return mod(-num, this.ORDER);
  }
  eql(lhs, rhs) {
    return lhs === rhs;
  }
  sqr(num) {
    return mod(num * num, this.ORDER);
  }
  add(lhs, rhs) {
    return mod(lhs + rhs, this.ORDER);
  }
  sub(lhs, rhs) {
    return mod(lhs - rhs, this.ORDER);
  }
  mul(lhs, rhs) {
    return mod(lhs * rhs, this.ORDER);
  }
  pow(num, power) {
    return pow(num, power, this.ORDER);
  }
  div(lhs, rhs) {
    return mod(lhs * invert(rhs, this.ORDER), this.ORDER);
  }
  // Same as above, but doesn't normalize
  sqrN(num) {
    return num * num;
  }
  addN(lhs, rhs) {
    return lhs + rhs;
  }
  subN(lhs, rhs) {
    return lhs - rhs;
  }
  mulN(lhs, rhs) {
    return lhs * rhs;
  }
  inv(num) {
    return invert(num, this.ORDER);
  }
  sqrt(num) {
    let sqrt = FIELD_SQRT.get(this);
    if (!sqrt)
      FIELD_SQRT.set(this, sqrt = FpSqrt(this.ORDER));
    return sqrt(this, num);
  }
  toBytes(num) {
    return this.isLE ? numberToBytesLE(num, this.BYTES) : numberToBytesBE(num, this.BYTES);
  }
  fromBytes(bytes, skipValidation = false) {
    abytes2(bytes);
    abool2(skipValidation, "skipValidation");
    const { _lengths: allowedLengths, BYTES, isLE: isLE2, ORDER, _mod: modFromBytes } = this;
    if (allowedLengths) {
      if (bytes.length < 1 || !allowedLengths.includes(bytes.length) || bytes.length > BYTES) {
        throw new Error("Field.fromBytes: expected " + allowedLengths + " bytes, got " + bytes.length);
      }
      const padded = new Uint8Array(BYTES);
      padded.set(bytes, isLE2 ? 0 : padded.length - bytes.length);
      bytes = padded;
    }
    if (bytes.length !== BYTES)
      throw new Error("Field.fromBytes: expected " + BYTES + " bytes, got " + bytes.length);
    let scalar = isLE2 ? bytesToNumberLE(bytes) : bytesToNumberBE(bytes);
    if (modFromBytes)
      scalar = mod(scalar, ORDER);
    if (!skipValidation) {
      if (!this.isValid(scalar))
        throw new Error("invalid field element: outside of range 0..ORDER");
    }
    return scalar;
  }
  // TODO: we don't need it here, move out to separate fn
  invertBatch(lst) {
    return FpInvertBatch(this, lst, true);
  }
  // We can't move this out because Fp6, Fp12 implement it
  // and it's unclear what to return in there.
  cmov(a, b, condition) {
    abool2(condition, "condition");
    return condition ? b : a;
  }
};
function Field(ORDER, opts = {}) {
  Object.freeze(_Field.prototype);
  return new _Field(ORDER, opts);
}
function getFieldBytesLength(fieldOrder) {
  if (typeof fieldOrder !== "bigint")
    throw new Error("field order must be bigint");
  if (fieldOrder <= _1n2)
    throw new Error("field order must be greater than 1");
  const bitLength = bitLen(fieldOrder - _1n2);
  return Math.ceil(bitLength / 8);
}
function getMinHashLength(fieldOrder) {
  const length = getFieldBytesLength(fieldOrder);
  return length + Math.ceil(length / 2);
}
function mapHashToField(key, fieldOrder, isLE2 = false) {
  abytes2(key);
  abool2(isLE2, "isLE");
  const len = key.length;
  const fieldLen = getFieldBytesLength(fieldOrder);
  const minLen = Math.max(getMinHashLength(fieldOrder), 16);
  if (len < minLen || len > 1024)
    throw new Error("expected " + minLen + "-1024 bytes of input, got " + len);
  const num = isLE2 ? bytesToNumberLE(key) : bytesToNumberBE(key);
  const reduced = mod(num, fieldOrder - _1n2) + _1n2;
  return isLE2 ? numberToBytesLE(reduced, fieldLen) : numberToBytesBE(reduced, fieldLen);
}

// node_modules/@noble/curves/abstract/curve.js
var _0n3 = /* @__PURE__ */ BigInt(0);
var _1n3 = /* @__PURE__ */ BigInt(1);
var _4n2 = /* @__PURE__ */ BigInt(4);
var BLIND_BYTES = 16;
var BLIND_BITS = 128;
var FW_WINDOW = 5;
var TABLE_BYTES_MAX = /* @__PURE__ */ (() => 2 ** 31)();
function validatePointCons(Point) {
  const pc = Point;
  if (typeof pc !== "function")
    throw new TypeError('"Point" expected constructor, got type=' + typeof Point);
  afunction(pc.fromAffine, "Point.fromAffine");
  afunction(pc.fromBytes, "Point.fromBytes");
  afunction(pc.fromHex, "Point.fromHex");
  aobject2(pc.BASE, "Point.BASE");
  aobject2(pc.ZERO, "Point.ZERO");
  validateField(pc.Fp);
  validateField(pc.Fn);
}
function normalizeZ(c, points) {
  validatePointCons(c);
  validateMSMPoints(points, c);
  const invertedZs = FpInvertBatch(c.Fp, points.map((p) => p.Z));
  return points.map((p, i) => c.fromAffine(p.toAffine(invertedZs[i])));
}
function validateW(W, bits, min = 1) {
  anumber2(W, "windowSize");
  if (W < min || W > bits)
    throw new RangeError("invalid window size, expected [" + min + ".." + bits + "], got W=" + W);
}
function validateTableBytes(numPoints, fpBytes) {
  const bytes = numPoints * (4 * fpBytes + 128);
  if (bytes > TABLE_BYTES_MAX)
    throw new RangeError("invalid window size: table would need ~" + Math.ceil(bytes / 2 ** 20) + " MiB, max " + TABLE_BYTES_MAX / 2 ** 20 + " MiB");
}
function probeRandomBytes(randomBytes3, length) {
  if (randomBytes3 === void 0)
    return void 0;
  afunction(randomBytes3, "randomBytes");
  try {
    const probe = randomBytes3(length);
    if (!isBytes2(probe) || probe.length !== length)
      return void 0;
  } catch {
    return void 0;
  }
  return randomBytes3;
}
function validateMSMPoints(points, c) {
  aarray(points, "points");
  points.forEach((p, i) => {
    if (!(p instanceof c))
      throw new Error("invalid point at index " + i);
  });
}
function validateMSMScalars(scalars, field, maxScalar) {
  if (!Array.isArray(scalars))
    throw new Error("array of scalars expected");
  scalars.forEach((s, i) => {
    const ok2 = maxScalar === void 0 ? field.isValid(s) : isPosBig(s) && s < maxScalar;
    if (!ok2)
      throw new Error("invalid scalar at index " + i);
  });
}
var pointWindowSizes = /* @__PURE__ */ new WeakMap();
function getWindowSize(P) {
  return pointWindowSizes.get(P) || 1;
}
function oddMultiples(p, size) {
  const dbl = p.double();
  const t = [p];
  for (let j = 1; j < size; j++)
    t.push(t[j - 1].add(dbl));
  return t;
}
function wnafDigits(n, W) {
  const size = 2 ** W;
  const half = size / 2;
  const mask = BigInt(size - 1);
  const d = [];
  while (n > _0n3) {
    let w = 0;
    if (n & _1n3) {
      w = Number(n & mask);
      if (w >= half)
        w -= size;
      n -= BigInt(w);
    }
    d.push(w);
    n >>= _1n3;
  }
  return d;
}
function signedWindowDigits(n, W, windows) {
  const size = 2 ** W;
  const half = size / 2;
  const mask = BigInt(size - 1);
  const shiftBy = BigInt(W);
  const d = [];
  for (let w = 0; w < windows; w++) {
    let v = Number(n & mask);
    n >>= shiftBy;
    if (v > half) {
      v -= size;
      n += _1n3;
    }
    d.push(v);
  }
  if (n !== _0n3)
    throw new Error("invalid wnaf");
  return d;
}
function wnafWalk(zero, tables, digits) {
  let max = 0;
  for (const d of digits)
    max = Math.max(max, d.length);
  let acc = zero;
  for (let bit2 = max - 1; bit2 >= 0; bit2--) {
    if (bit2 !== max - 1)
      acc = acc.double();
    for (let i = 0; i < digits.length; i++) {
      const w = digits[i][bit2];
      if (w) {
        const item = tables[i][Math.abs(w) - 1 >> 1];
        acc = acc.add(w < 0 ? item.negate() : item);
      }
    }
  }
  return acc;
}
var ScalarMultiplier = class {
  Point;
  BASE;
  ZERO;
  randomBytes;
  wnafPrecomputes = /* @__PURE__ */ new WeakMap();
  baseCanBeBlinded;
  bits;
  // Parametrized with a given Point class (not individual point)
  constructor(Point, randomBytes3) {
    validatePointCons(Point);
    this.randomBytes = probeRandomBytes(randomBytes3, BLIND_BYTES);
    this.Point = Point;
    this.BASE = Point.BASE;
    this.ZERO = Point.ZERO;
    this.bits = Point.Fn.BITS;
  }
  /**
   * Creates a signed fixed-window wNAF precomputation table: for every window w, the
   * multiples `[1..2^(W−1)]⋅2^(w⋅W)⋅P`, flattened. All doublings are baked into the table,
   * so cached multiplication is additions-only. `windows = ceil(bits/W) + 1`: the extra
   * window absorbs the final carry of signed-digit recoding.
   * For a 256-bit curve and W=6, the table is 44⋅32 = 1408 points.
   * @param point - Point instance
   * @param W - window size
   * @param bits - scalar bitlength the table must cover
   */
  buildWnafTable(point, W, bits) {
    const windows = Math.ceil(bits / W) + 1;
    const half = 2 ** (W - 1);
    const comp = [];
    let base = point;
    for (let w = 0; w < windows; w++) {
      let acc = base;
      for (let i = 0; i < half; i++) {
        comp.push(acc);
        acc = acc.add(base);
      }
      base = comp[comp.length - 1].double();
    }
    return { W, bits, windows, comp };
  }
  /**
   * Implements ec multiplication using precomputed signed fixed-window wNAF tables.
   * Constant-time: fixed window count with one table addition per window — zero digits feed
   * the fake accumulator — and no doublings; the lookup scans the whole window slice.
   * Scalar bounds are validated by the public entry points ({@link ScalarMultiplier.mulCT},
   * {@link ScalarMultiplier.mulCTBlinded}, {@link ScalarMultiplier.mulUnsafe});
   * signedWindowDigits throws if `n` exceeds the table.
   * @returns real and fake (for const-time) points
   */
  wnafCachedCT(precomputes, n) {
    const { W, windows, comp } = precomputes;
    const half = 2 ** (W - 1);
    const digits = signedWindowDigits(n, W, windows);
    let p = this.ZERO;
    let f = this.BASE;
    for (let w = 0; w < windows; w++) {
      const digit = digits[w];
      const start = w * half;
      const idx = Math.abs(digit) - 1;
      let sel = comp[start];
      for (let i = 1; i < half; i++)
        sel = i === idx ? comp[start + i] : sel;
      const neg = sel.negate();
      if (digit === 0)
        f = f.add(comp[start]);
      else
        p = p.add(digit < 0 ? neg : sel);
    }
    return { p, f };
  }
  // Cache key is point identity plus (W, bits); at most two entries exist per point (public-width
  // `Fn.BITS` and blinded `Fn.BITS + BLIND_BITS`). Callers must not reuse the same point with
  // incompatible `transform(...)` layouts and expect a separate cache entry.
  getWnafPrecomputes(W, point, bits, transform) {
    let entries = this.wnafPrecomputes.get(point);
    let comp = entries?.find((entry) => entry.W === W && entry.bits === bits);
    if (!comp) {
      comp = this.buildWnafTable(point, W, bits);
      if (typeof transform === "function")
        comp = { ...comp, comp: transform(comp.comp) };
      if (!entries) {
        entries = [];
        this.wnafPrecomputes.set(point, entries);
      }
      entries.push(comp);
    }
    return comp;
  }
  assertPoint(point) {
    if (!(point instanceof this.Point))
      throw new TypeError('"point" expected Point instance, got type=' + typeof point);
  }
  // Shared prologue of the constant-time entry points. Rejects scalar 0: in key/signature-style
  // callers a zero scalar means broken upstream plumbing, and concrete Points already reject it.
  // Uses inRange instead of Fn.isValidNot0: validateField() only certifies the arithmetic subset.
  validateMulInput(point, scalar) {
    this.assertPoint(point);
    if (!inRange(scalar, _1n3, this.Point.Fn.ORDER))
      throw new Error("invalid scalar");
  }
  // Constant-time dispatch shared by mulCT / mulCTBlinded. Un-precomputed points (W===1, e.g.
  // ECDH peer keys) skip building a throwaway cached table in favor of a small fixed-window
  // multiply. `n` must be < 2^bits.
  runCT(point, n, bits, transform) {
    const W = getWindowSize(point);
    if (W === 1)
      return this.fixedWindowCT(point, n, bits);
    return this.wnafCachedCT(this.getWnafPrecomputes(W, point, bits, transform), n);
  }
  mulCT(point, scalar, transform) {
    this.validateMulInput(point, scalar);
    return this.runCT(point, scalar, this.bits, transform);
  }
  mulCTBlinded(point, scalar, transform) {
    this.validateMulInput(point, scalar);
    if (this.randomBytes === void 0)
      throw new Error("randomBytes is required for scalar blinding");
    const bits = this.Point.Fn.BITS + BLIND_BITS;
    const blind = this.randomBytes(BLIND_BYTES);
    if (!isBytes2(blind) || blind.length !== BLIND_BYTES)
      throw new Error("randomBytes returned invalid byte array");
    blind[0] = blind[0] & 63 | 128;
    const n = scalar + bytesToNumberBE(blind) * this.Point.Fn.ORDER;
    return this.runCT(point, n, bits, transform);
  }
  /**
   * Constant-time multiplication `n*point` for an un-precomputed point, via a small fixed window.
   * A cached wNAF table only pays off when reused; a flat 2^FW_WINDOW table (`size-1` adds) is
   * far cheaper to build for a single use. The point-operation sequence is independent of `n`:
   * build the table, then per window exactly FW_WINDOW doublings, a data-oblivious scan over
   * every table entry, and one addition (adds the identity when the window digit is 0 — never
   * skipped).
   *
   * `n` must be `< 2^bits`. Assumes complete addition (adding the identity costs the same as any
   * add), which holds for the Weierstrass/Edwards point types used here. The table is left in
   * projective form (no normalizeZ): normalizing this small a table costs more than the
   * mixed-add savings it would buy for a single multiply.
   * @returns real point `p`; `f` duplicates it only to match {@link wnafCachedCT}'s return shape
   * (this path needs no fake accumulator — its op-count is already scalar-independent).
   */
  fixedWindowCT(point, n, bits) {
    const W = FW_WINDOW;
    const size = 1 << W;
    const mask = bitMask(W);
    const table = new Array(size);
    table[0] = this.ZERO;
    for (let i = 1; i < size; i++)
      table[i] = table[i - 1].add(point);
    const windows = Math.ceil(bits / W);
    let acc = this.ZERO;
    for (let window = windows - 1; window >= 0; window--) {
      if (window !== windows - 1)
        for (let d = 0; d < W; d++)
          acc = acc.double();
      const digit = Number(n >> BigInt(window * W) & mask);
      let sel = table[0];
      for (let i = 1; i < size; i++)
        sel = i === digit ? table[i] : sel;
      acc = acc.add(sel);
    }
    return { p: acc, f: acc };
  }
  shouldBlind(point, cofactor) {
    if (this.randomBytes === void 0)
      return false;
    if (cofactor === _1n3)
      return true;
    if (point !== this.BASE)
      return false;
    if (this.baseCanBeBlinded === void 0)
      this.baseCanBeBlinded = this.mulUnsafe(this.BASE, this.Point.Fn.ORDER).is0();
    return this.baseCanBeBlinded;
  }
  mulSecret(point, scalar, cofactor, transform) {
    return this.shouldBlind(point, cofactor) ? this.mulCTBlinded(point, scalar, transform) : this.mulCT(point, scalar, transform);
  }
  mulUnsafe(point, scalar, transform) {
    this.assertPoint(point);
    if (!isPosBig(scalar))
      throw new Error("invalid scalar");
    const W = getWindowSize(point);
    if (W === 1 || scalar >= this.Point.Fn.ORDER)
      return mulAddUnsafe(this.Point, [point], [scalar], true);
    const precomputes = this.getWnafPrecomputes(W, point, this.bits, transform);
    return this.wnafCachedCT(precomputes, scalar).p;
  }
  // Remembers the window size used for precomputed wNAF multiplication of the given point
  // and drops any previously built tables. Usually only the base point is precomputed.
  // W=1 resets the point to the un-precomputed (table-less) paths.
  // W is additionally capped so tables stay under ~2 GiB ({@link TABLE_BYTES_MAX}).
  setWindowSize(point, W) {
    this.assertPoint(point);
    validateW(W, this.bits);
    const windows = Math.ceil((this.bits + BLIND_BITS) / W) + 1;
    validateTableBytes(windows * 2 ** (W - 1), this.Point.Fp.BYTES);
    pointWindowSizes.set(point, W);
    this.wnafPrecomputes.delete(point);
  }
  // True when a window size is set: tables themselves are built lazily on first multiply.
  hasWindowSize(point) {
    return getWindowSize(point) !== 1;
  }
};
function mulAddUnsafe(c, points, scalars, allowOversized = false) {
  validatePointCons(c);
  validateMSMPoints(points, c);
  abool2(allowOversized, "allowOversized");
  validateMSMScalars(scalars, c.Fn, allowOversized ? c.Fn.ORDER ** _4n2 : void 0);
  if (points.length !== scalars.length)
    throw new Error("arrays of points and scalars must have equal length");
  const tables = points.map((p) => oddMultiples(p, 4));
  const digits = scalars.map((n) => wnafDigits(n, 4));
  return wnafWalk(c.ZERO, tables, digits);
}
function createField(order, field, isLE2) {
  if (field) {
    if (field.ORDER !== order)
      throw new Error("Field.ORDER must match order: Fp == p, Fn == n");
    validateField(field);
    return field;
  } else {
    return Field(order, { isLE: isLE2 });
  }
}
function createCurveFields(type, CURVE, curveOpts = {}, FpFnLE) {
  if (type !== "weierstrass" && type !== "edwards")
    throw new Error('expected curve type "weierstrass" or "edwards"');
  if (FpFnLE === void 0)
    FpFnLE = type === "edwards";
  if (!CURVE || typeof CURVE !== "object")
    throw new Error(`expected valid ${type} CURVE object`);
  validateObject(curveOpts);
  const _b = type === "weierstrass" ? "b" : "d";
  const own = {};
  for (const p of ["p", "n", "h", "Gx", "Gy", "a", _b]) {
    const val = _getOwnOption(CURVE, p);
    if (val !== void 0)
      own[p] = val;
  }
  for (const p of ["p", "n", "h"]) {
    const val = own[p];
    if (!(isPosBig(val) && val !== _0n3))
      throw new Error(`CURVE.${p} must be positive bigint`);
  }
  const Fp2 = createField(own.p, _getOwnOption(curveOpts, "Fp"), FpFnLE);
  const Fn = createField(own.n, _getOwnOption(curveOpts, "Fn"), FpFnLE);
  for (const p of ["Gx", "Gy", "a", _b]) {
    if (!Fp2.isValid(own[p]))
      throw new Error(`CURVE.${p} must be valid field element of CURVE.Fp`);
  }
  CURVE = Object.freeze({ ...CURVE, ...own });
  return { CURVE, Fp: Fp2, Fn };
}
function createKeygen(randomSecretKey, getPublicKey) {
  return function keygen(seed) {
    const secretKey = randomSecretKey(seed);
    return { secretKey, publicKey: getPublicKey(secretKey) };
  };
}

// node_modules/@noble/curves/abstract/edwards.js
var _0n4 = /* @__PURE__ */ BigInt(0);
var _1n4 = /* @__PURE__ */ BigInt(1);
var _2n2 = /* @__PURE__ */ BigInt(2);
var _4n3 = /* @__PURE__ */ BigInt(4);
var _8n2 = /* @__PURE__ */ BigInt(8);
function isEdValidXY(Fp2, CURVE, x, y) {
  const x2 = Fp2.sqr(x);
  const y2 = Fp2.sqr(y);
  const left = Fp2.add(Fp2.mul(CURVE.a, x2), y2);
  const right = Fp2.add(Fp2.ONE, Fp2.mul(CURVE.d, Fp2.mul(x2, y2)));
  return Fp2.eql(left, right);
}
function edwards(params, extraOpts = {}) {
  validateObject(extraOpts, {}, { FpFnLE: "boolean" }, "extraOpts");
  const opts = extraOpts;
  const validated2 = createCurveFields("edwards", params, opts, _getOwnOption(opts, "FpFnLE"));
  const { Fp: Fp2, Fn } = validated2;
  let CURVE = validated2.CURVE;
  const { h: cofactor } = CURVE;
  if (FpLegendre(Fp2, CURVE.a) !== 1)
    throw new Error("edwards: CURVE.a must be a square in Fp for complete addition formulas");
  if (FpLegendre(Fp2, CURVE.d) !== -1)
    throw new Error("edwards: CURVE.d must be a non-square in Fp for complete addition formulas");
  validateObject(opts, {}, { uvRatio: "function", randomBytes: "function" });
  const randomBytes3 = _getOwnOption(opts, "randomBytes") ?? randomBytes2;
  const uvRatioOpt = _getOwnOption(opts, "uvRatio");
  const MASK = _2n2 << BigInt(Fp2.BYTES * 8) - _1n4;
  if (!Fp2.isLE)
    throw new RangeError("edwards: Fp must be little-endian");
  if (Fp2.ORDER >= MASK >> _1n4)
    throw new RangeError("edwards: Fp needs a spare top bit for the sign of x, use wider Fp");
  function isOdd(n) {
    if (!Fp2.isOdd)
      throw new Error("Field does not have .isOdd()");
    return Fp2.isOdd(n);
  }
  const uvRatio2 = uvRatioOpt === void 0 ? (u, v) => {
    try {
      return { isValid: true, value: Fp2.sqrt(Fp2.div(u, v)) };
    } catch (e) {
      return { isValid: false, value: _0n4 };
    }
  } : uvRatioOpt;
  if (!isEdValidXY(Fp2, CURVE, CURVE.Gx, CURVE.Gy))
    throw new Error("bad curve params: generator point");
  const mulA = Fp2.eql(CURVE.a, Fp2.neg(Fp2.ONE)) ? (x) => Fp2.neg(x) : Fp2.eql(CURVE.a, Fp2.ONE) ? (x) => x : (x) => Fp2.mul(CURVE.a, x);
  function acoord(title, n, banZero = false) {
    const min = banZero ? _1n4 : _0n4;
    aInRange("coordinate " + title, n, min, Fp2.ORDER);
    return n;
  }
  function aedpoint(other) {
    if (!(other instanceof Point))
      throw new Error("EdwardsPoint expected");
  }
  class Point {
    static BASE = new Point(CURVE.Gx, CURVE.Gy, Fp2.ONE, Fp2.mul(CURVE.Gx, CURVE.Gy));
    static ZERO = new Point(Fp2.ZERO, Fp2.ONE, Fp2.ONE, Fp2.ZERO);
    static Fp = Fp2;
    static Fn = Fn;
    X;
    Y;
    Z;
    T;
    constructor(X, Y, Z, T) {
      this.X = acoord("x", X);
      this.Y = acoord("y", Y);
      this.Z = acoord("z", Z, true);
      this.T = acoord("t", T);
      Object.freeze(this);
    }
    static CURVE() {
      return CURVE;
    }
    /**
     * Create one extended Edwards point from affine coordinates.
     * Does NOT validate that the point is on-curve or torsion-free.
     * Use `.assertValidity()` on adversarial inputs.
     */
    static fromAffine(p) {
      if (p instanceof Point)
        throw new Error("extended point not allowed");
      const { x, y } = p || {};
      acoord("x", x);
      acoord("y", y);
      return new Point(x, y, Fp2.ONE, Fp2.mul(x, y));
    }
    // Uses algo from RFC8032 5.1.3.
    static fromBytes(bytes, zip215 = false) {
      const len = Fp2.BYTES;
      const { a, d } = CURVE;
      bytes = copyBytes2(abytes2(bytes, len, "point"));
      abool2(zip215, "zip215");
      const normed = copyBytes2(bytes);
      const lastByte = bytes[len - 1];
      normed[len - 1] = lastByte & ~128;
      const y = bytesToNumberLE(normed);
      const max = zip215 ? MASK : Fp2.ORDER;
      aInRange("point.y", y, _0n4, max);
      const y2 = Fp2.sqr(y);
      const u = Fp2.sub(y2, Fp2.ONE);
      const v = Fp2.sub(Fp2.mulN(d, y2), a);
      let { isValid, value: x } = uvRatio2(u, v);
      if (!isValid)
        throw new RangeError("bad point: invalid y coordinate");
      const isXOdd = isOdd(x);
      const isLastByteOdd = (lastByte & 128) !== 0;
      if (!zip215 && Fp2.is0(x) && isLastByteOdd)
        throw new RangeError("bad point: x=0 and x_0=1");
      if (isLastByteOdd !== isXOdd)
        x = Fp2.neg(x);
      return Point.fromAffine({ x, y: zip215 ? Fp2.create(y) : y });
    }
    static fromHex(hex3, zip215 = false) {
      return Point.fromBytes(hexToBytes2(hex3), zip215);
    }
    get x() {
      return this.toAffine().x;
    }
    get y() {
      return this.toAffine().y;
    }
    precompute(windowSize = 6, isLazy = true) {
      abool2(isLazy, "isLazy");
      wnaf.setWindowSize(this, windowSize);
      if (!isLazy)
        this.multiply(_2n2);
      return this;
    }
    // Useful in fromAffine() - not for fromBytes(), which always created valid points.
    assertValidity() {
      const p = this;
      const { a, d } = CURVE;
      if (p.is0())
        throw new RangeError("bad point: ZERO");
      const { X, Y, Z, T } = p;
      const X2 = Fp2.sqr(X);
      const Y2 = Fp2.sqr(Y);
      const Z2 = Fp2.sqr(Z);
      const Z4 = Fp2.sqr(Z2);
      const aX2 = Fp2.mul(X2, a);
      const left = Fp2.mul(Fp2.add(aX2, Y2), Z2);
      const right = Fp2.add(Z4, Fp2.mul(d, Fp2.mul(X2, Y2)));
      if (!Fp2.eql(left, right))
        throw new RangeError("bad point: equation left != right (1)");
      const XY = Fp2.mul(X, Y);
      const ZT = Fp2.mul(Z, T);
      if (!Fp2.eql(XY, ZT))
        throw new RangeError("bad point: equation left != right (2)");
    }
    // Compare one point to another.
    equals(other) {
      aedpoint(other);
      const { X: X1, Y: Y1, Z: Z1 } = this;
      const { X: X2, Y: Y2, Z: Z2 } = other;
      const X1Z2 = Fp2.mul(X1, Z2);
      const X2Z1 = Fp2.mul(X2, Z1);
      const Y1Z2 = Fp2.mul(Y1, Z2);
      const Y2Z1 = Fp2.mul(Y2, Z1);
      return Fp2.eql(X1Z2, X2Z1) && Fp2.eql(Y1Z2, Y2Z1);
    }
    is0() {
      return this.equals(Point.ZERO);
    }
    negate() {
      return new Point(Fp2.neg(this.X), this.Y, this.Z, Fp2.neg(this.T));
    }
    // Fast algo for doubling Extended Point.
    // https://hyperelliptic.org/EFD/g1p/auto-twisted-extended.html#doubling-dbl-2008-hwcd
    // Cost: 4M + 4S + 1*a + 6add + 1*2.
    double() {
      const { X: X1, Y: Y1, Z: Z1 } = this;
      const A = Fp2.sqr(X1);
      const B = Fp2.sqr(Y1);
      const C = Fp2.mul(Fp2.sqr(Z1), _2n2);
      const D = mulA(A);
      const x1y1 = Fp2.addN(X1, Y1);
      const E = Fp2.sub(Fp2.subN(Fp2.sqr(x1y1), A), B);
      const G = Fp2.addN(D, B);
      const F = Fp2.subN(G, C);
      const H = Fp2.subN(D, B);
      const X3 = Fp2.mul(E, F);
      const Y3 = Fp2.mul(G, H);
      const T3 = Fp2.mul(E, H);
      const Z3 = Fp2.mul(F, G);
      return new Point(X3, Y3, Z3, T3);
    }
    // Fast algo for adding 2 Extended Points.
    // https://hyperelliptic.org/EFD/g1p/auto-twisted-extended.html#addition-add-2008-hwcd
    // Cost: 9M + 1*a + 1*d + 7add.
    add(other) {
      aedpoint(other);
      const { d } = CURVE;
      const { X: X1, Y: Y1, Z: Z1, T: T1 } = this;
      const { X: X2, Y: Y2, Z: Z2, T: T2 } = other;
      const A = Fp2.mul(X1, X2);
      const B = Fp2.mul(Y1, Y2);
      const C = Fp2.mul(Fp2.mulN(T1, d), T2);
      const D = Fp2.mul(Z1, Z2);
      const E = Fp2.sub(Fp2.subN(Fp2.mulN(Fp2.addN(X1, Y1), Fp2.addN(X2, Y2)), A), B);
      const F = Fp2.subN(D, C);
      const G = Fp2.addN(D, C);
      const H = Fp2.sub(B, mulA(A));
      const X3 = Fp2.mul(E, F);
      const Y3 = Fp2.mul(G, H);
      const T3 = Fp2.mul(E, H);
      const Z3 = Fp2.mul(F, G);
      return new Point(X3, Y3, Z3, T3);
    }
    subtract(other) {
      aedpoint(other);
      return this.add(other.negate());
    }
    // Constant-time multiplication.
    multiply(scalar) {
      if (!Fn.isValidNot0(scalar))
        throw new RangeError("invalid scalar: expected 1 <= sc < curve.n");
      const { p, f } = wnaf.mulSecret(this, scalar, cofactor, normalize);
      return normalize([p, f])[0];
    }
    // Non-constant-time multiplication. Uses double-and-add algorithm.
    // It's faster, but should only be used when you don't care about
    // an exposed private key e.g. sig verification.
    // Keeps the same subgroup-scalar contract: 0 is allowed for public-scalar callers, but
    // n and larger values are rejected instead of being reduced mod n to the identity point.
    multiplyUnsafe(scalar) {
      if (!Fn.isValid(scalar))
        throw new RangeError("invalid scalar: expected 0 <= sc < curve.n");
      if (scalar === _0n4)
        return Point.ZERO;
      if (this.is0() || scalar === _1n4)
        return this;
      return wnaf.mulUnsafe(this, scalar, normalize);
    }
    // Checks if point is of small order.
    // If you add something to small order point, you will have "dirty"
    // point with torsion component.
    // Clears cofactor and checks if the result is 0.
    isSmallOrder() {
      return this.clearCofactor().is0();
    }
    // Multiplies point by curve order and checks if the result is 0.
    // Returns `false` is the point is dirty.
    isTorsionFree() {
      return wnaf.mulUnsafe(this, CURVE.n).is0();
    }
    // Converts Extended point to default (x, y) coordinates.
    // Can accept precomputed Z^-1 - for example, from invertBatch.
    toAffine(invertedZ) {
      const p = this;
      let iz = invertedZ;
      if (iz != null && typeof iz !== "bigint")
        throw new TypeError('"invertedZ" expected bigint, got type=' + typeof iz);
      const { X, Y, Z } = p;
      const is0 = p.is0();
      if (iz == null)
        iz = is0 ? Fp2.create(_8n2) : Fp2.inv(Z);
      const x = Fp2.mul(X, iz);
      const y = Fp2.mul(Y, iz);
      const zz = Fp2.mul(Z, iz);
      if (is0)
        return { x: Fp2.ZERO, y: Fp2.ONE };
      if (!Fp2.eql(zz, Fp2.ONE))
        throw new Error("invZ was invalid");
      return { x, y };
    }
    clearCofactor() {
      if (cofactor === _1n4)
        return this;
      if (cofactor === _2n2)
        return this.double();
      if (cofactor === _4n3)
        return this.double().double();
      if (cofactor === _8n2)
        return this.double().double().double();
      return this.multiplyUnsafe(cofactor);
    }
    toBytes() {
      const { x, y } = this.toAffine();
      const bytes = Fp2.toBytes(y);
      bytes[bytes.length - 1] |= isOdd(x) ? 128 : 0;
      return bytes;
    }
    toHex() {
      return bytesToHex2(this.toBytes());
    }
    toString() {
      return `<Point ${this.is0() ? "ZERO" : this.toHex()}>`;
    }
  }
  const normalize = (points) => normalizeZ(Point, points);
  const wnaf = new ScalarMultiplier(Point, randomBytes3);
  if (wnaf.bits >= 6)
    Point.BASE.precompute(6);
  Object.freeze(Point.prototype);
  Object.freeze(Point);
  return Point;
}
function eddsa(Point, cHash, eddsaOpts = {}) {
  validatePointCons(Point);
  if (typeof cHash !== "function")
    throw new Error('"hash" function param is required');
  const hash2 = cHash;
  const opts = eddsaOpts;
  validateObject(opts, {}, {
    adjustScalarBytes: "function",
    randomBytes: "function",
    domain: "function",
    prehash: "function",
    zip215: "boolean",
    mapToCurve: "function",
    toMontgomery: "function",
    toMontgomerySecret: "function"
  });
  const prehash = _getOwnOption(opts, "prehash");
  const { BASE, Fp: Fp2, Fn } = Point;
  if (!Fn.isLE)
    throw new RangeError("eddsa: Fn must be little-endian");
  const outputLen = hash2.outputLen;
  const expectedLen = 2 * Fp2.BYTES;
  if (outputLen !== void 0) {
    asafenumber(outputLen, "hash.outputLen");
    if (outputLen !== expectedLen)
      throw new Error(`hash.outputLen must be ${expectedLen}, got ${outputLen}`);
  }
  const randomBytes3 = _getOwnOption(opts, "randomBytes") ?? randomBytes2;
  const toMontgomery2 = _getOwnOption(opts, "toMontgomery");
  const toMontgomerySecret2 = _getOwnOption(opts, "toMontgomerySecret");
  const adjustScalarBytesOpt = _getOwnOption(opts, "adjustScalarBytes");
  const adjustScalarBytes2 = adjustScalarBytesOpt === void 0 ? (bytes) => bytes : adjustScalarBytesOpt;
  const domainOpt = _getOwnOption(opts, "domain");
  const domain = domainOpt === void 0 ? (data, ctx, phflag) => {
    abool2(phflag, "phflag");
    if (ctx.length || phflag)
      throw new Error("Contexts/pre-hash are not supported");
    return data;
  } : domainOpt;
  function modN_LE(hash3) {
    return Fn.create(bytesToNumberLE(hash3));
  }
  function getPrivateScalar(key) {
    const len = lengths.secretKey;
    abytes2(key, lengths.secretKey, "secretKey");
    const hashed = abytes2(hash2(key), 2 * len, "hashedSecretKey");
    const head = adjustScalarBytes2(hashed.slice(0, len));
    const prefix = hashed.slice(len, 2 * len);
    const scalar = modN_LE(head);
    return { head, prefix, scalar };
  }
  function getExtendedPublicKey(secretKey) {
    const { head, prefix, scalar } = getPrivateScalar(secretKey);
    const point = BASE.multiply(scalar);
    const pointBytes = point.toBytes();
    return { head, prefix, scalar, point, pointBytes };
  }
  function getPublicKey(secretKey) {
    return getExtendedPublicKey(secretKey).pointBytes;
  }
  function hashDomainToScalar(context = Uint8Array.of(), ...msgs) {
    const msg = concatBytes2(...msgs);
    return modN_LE(hash2(domain(msg, abytes2(context, void 0, "context"), !!prehash)));
  }
  function sign(msg, secretKey, options = {}) {
    validateObject(options, {}, {}, "options");
    msg = copyBytes2(abytes2(msg, void 0, "message"));
    let context = _getOwnOption(options, "context");
    if (context !== void 0)
      context = copyBytes2(abytes2(context, void 0, "context"));
    if (prehash)
      msg = prehash(msg);
    const { prefix, scalar, pointBytes } = getExtendedPublicKey(secretKey);
    const r = hashDomainToScalar(context, prefix, msg);
    const R = BASE.multiply(r).toBytes();
    const k = hashDomainToScalar(context, R, pointBytes, msg);
    const s = Fn.create(r + k * scalar);
    if (!Fn.isValid(s))
      throw new Error("sign failed: invalid s");
    const rs = concatBytes2(R, Fn.toBytes(s));
    return abytes2(rs, lengths.signature, "result");
  }
  const verifyOpts = {
    zip215: _getOwnOption(opts, "zip215")
  };
  function verify(sig, msg, publicKey, options = verifyOpts) {
    validateObject(options);
    const context = _getOwnOption(options, "context");
    const zip215Option = _getOwnOption(options, "zip215");
    const zip215 = zip215Option === void 0 ? !!verifyOpts.zip215 : zip215Option;
    const len = lengths.signature;
    sig = copyBytes2(abytes2(sig, len, "signature"));
    msg = abytes2(msg, void 0, "message");
    publicKey = copyBytes2(abytes2(publicKey, lengths.publicKey, "publicKey"));
    if (zip215 !== void 0)
      abool2(zip215, "zip215");
    domain(Uint8Array.of(), context === void 0 ? Uint8Array.of() : abytes2(context, void 0, "context"), !!prehash);
    if (prehash)
      msg = prehash(msg);
    const mid = len / 2;
    const r = sig.subarray(0, mid);
    const s = bytesToNumberLE(sig.subarray(mid, len));
    let A, R, SB;
    try {
      A = Point.fromBytes(publicKey, zip215);
      R = Point.fromBytes(r, zip215);
      SB = BASE.multiplyUnsafe(s);
    } catch (error) {
      return false;
    }
    if (!zip215 && A.isSmallOrder())
      return false;
    const k = hashDomainToScalar(context, r, publicKey, msg);
    const RkA = R.add(A.multiplyUnsafe(k));
    return RkA.subtract(SB).clearCofactor().is0();
  }
  const _size = Fp2.BYTES;
  const lengths = {
    secretKey: _size,
    publicKey: _size,
    signature: 2 * _size,
    seed: _size
  };
  function randomSecretKey(seed) {
    seed = seed === void 0 ? randomBytes3(lengths.seed) : seed;
    return abytes2(seed, lengths.seed, "seed");
  }
  function isValidSecretKey(key) {
    return isBytes2(key) && key.length === lengths.secretKey;
  }
  function isValidPublicKey(key, zip215) {
    if (zip215 !== void 0)
      abool2(zip215, "zip215");
    try {
      return !!Point.fromBytes(key, zip215 === void 0 ? verifyOpts.zip215 : zip215);
    } catch (error) {
      return false;
    }
  }
  const utils = {
    getExtendedPublicKey,
    randomSecretKey,
    isValidSecretKey,
    isValidPublicKey,
    /** Converts an Edwards public key to a companion Montgomery public key. */
    toMontgomery(publicKey) {
      if (toMontgomery2 === void 0)
        throw new Error("Montgomery conversion is not supported for this curve");
      return toMontgomery2(Point.fromBytes(publicKey));
    },
    toMontgomerySecret(secretKey) {
      if (toMontgomerySecret2 === void 0)
        throw new Error("Montgomery conversion is not supported for this curve");
      return toMontgomerySecret2(secretKey);
    }
  };
  Object.freeze(lengths);
  Object.freeze(utils);
  return Object.freeze({
    keygen: createKeygen(randomSecretKey, getPublicKey),
    getPublicKey,
    sign,
    verify,
    utils,
    Point,
    lengths
  });
}

// node_modules/@noble/curves/ed25519.js
var _1n5 = /* @__PURE__ */ BigInt(1);
var _2n3 = /* @__PURE__ */ BigInt(2);
var _5n2 = /* @__PURE__ */ BigInt(5);
var _8n3 = /* @__PURE__ */ BigInt(8);
var ed25519_CURVE_p = /* @__PURE__ */ BigInt("0x7fffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffed");
var ed25519_CURVE = /* @__PURE__ */ (() => ({
  p: ed25519_CURVE_p,
  n: BigInt("0x1000000000000000000000000000000014def9dea2f79cd65812631a5cf5d3ed"),
  h: _8n3,
  a: BigInt("0x7fffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffec"),
  d: BigInt("0x52036cee2b6ffe738cc740797779e89800700a4d4141d8ab75eb4dca135978a3"),
  Gx: BigInt("0x216936d3cd6e53fec0a4e231fdd6dc5c692cc7609525a7b2c9562d608f25d51a"),
  Gy: BigInt("0x6666666666666666666666666666666666666666666666666666666666666658")
}))();
function ed25519_pow_2_252_3(x) {
  const _10n = BigInt(10), _20n = BigInt(20), _40n = BigInt(40), _80n = BigInt(80);
  const P = ed25519_CURVE_p;
  const x2 = x * x % P;
  const b2 = x2 * x % P;
  const b4 = pow2(b2, _2n3, P) * b2 % P;
  const b5 = pow2(b4, _1n5, P) * x % P;
  const b10 = pow2(b5, _5n2, P) * b5 % P;
  const b20 = pow2(b10, _10n, P) * b10 % P;
  const b40 = pow2(b20, _20n, P) * b20 % P;
  const b80 = pow2(b40, _40n, P) * b40 % P;
  const b160 = pow2(b80, _80n, P) * b80 % P;
  const b240 = pow2(b160, _80n, P) * b80 % P;
  const b250 = pow2(b240, _10n, P) * b10 % P;
  const pow_p_5_8 = pow2(b250, _2n3, P) * x % P;
  return { pow_p_5_8, b2 };
}
function adjustScalarBytes(bytes) {
  bytes[0] &= 248;
  bytes[31] &= 127;
  bytes[31] |= 64;
  return bytes;
}
var ED25519_SQRT_M1 = /* @__PURE__ */ BigInt("19681161376707505956807079304988542015446066515923890162744021073123829784752");
function uvRatio(u, v) {
  const P = ed25519_CURVE_p;
  const v3 = mod(v * v * v, P);
  const v7 = mod(v3 * v3 * v, P);
  const pow3 = ed25519_pow_2_252_3(u * v7).pow_p_5_8;
  let x = mod(u * v3 * pow3, P);
  const vx2 = mod(v * x * x, P);
  const root1 = x;
  const root2 = mod(x * ED25519_SQRT_M1, P);
  const useRoot1 = vx2 === u;
  const useRoot2 = vx2 === mod(-u, P);
  const noRoot = vx2 === mod(-u * ED25519_SQRT_M1, P);
  if (useRoot1)
    x = root1;
  if (useRoot2 || noRoot)
    x = root2;
  if (isNegativeLE(x, P))
    x = mod(-x, P);
  return { isValid: useRoot1 || useRoot2, value: x };
}
var ed25519_Point = /* @__PURE__ */ edwards(ed25519_CURVE, { uvRatio });
var Fp = /* @__PURE__ */ (() => ed25519_Point.Fp)();
function toMontgomery(point) {
  const { y } = point;
  return Fp.toBytes(Fp.div(_1n5 + y, _1n5 - y));
}
function toMontgomerySecret(secretKey) {
  const size = ed25519_Point.Fp.BYTES;
  abytes(secretKey, size);
  return adjustScalarBytes(sha512(secretKey.subarray(0, size))).slice(0, size);
}
function ed(opts) {
  return eddsa(ed25519_Point, sha512, Object.assign({ adjustScalarBytes, toMontgomery, toMontgomerySecret, zip215: true }, opts));
}
var ed25519 = /* @__PURE__ */ ed({});

// node_modules/@noble/hashes/legacy.js
var SHA1_IV = /* @__PURE__ */ Uint32Array.from([
  1732584193,
  4023233417,
  2562383102,
  271733878,
  3285377520
]);
var SHA1_W = /* @__PURE__ */ new Int32Array(/* @__PURE__ */ new ArrayBuffer(64));
var _SHA1 = class extends HashMD {
  A = SHA1_IV[0] | 0;
  B = SHA1_IV[1] | 0;
  C = SHA1_IV[2] | 0;
  D = SHA1_IV[3] | 0;
  E = SHA1_IV[4] | 0;
  constructor() {
    super(64, 20, 8, false);
  }
  get() {
    const { A, B, C, D, E } = this;
    return [A, B, C, D, E];
  }
  set(A, B, C, D, E) {
    this.A = A | 0;
    this.B = B | 0;
    this.C = C | 0;
    this.D = D | 0;
    this.E = E | 0;
  }
  _cloneInto(to) {
    (to ||= new this.constructor()).set(...this.get());
    return this._cloneIntoMeta(to);
  }
  // BEGIN generated SHA-1 compression
  // Generated by test/misc/unrolled-legacy.js from RFC 3174. Do not edit by hand.
  // prettier-ignore
  process(view, offset) {
    for (let i = 0; i < 16; i++, offset += 4)
      SHA1_W[i] = view.getInt32(offset, false);
    let { A, B, C, D, E } = this;
    let x, W;
    for (let i = 0; i < 15; i += 5) {
      E = (((E + 1518500249 | 0) + SHA1_W[i] | 0) + (D ^ B & (C ^ D)) | 0) + (A << 5 | A >>> 27) | 0;
      B = B << 30 | B >>> 2;
      D = (((D + 1518500249 | 0) + SHA1_W[i + 1] | 0) + (C ^ A & (B ^ C)) | 0) + (E << 5 | E >>> 27) | 0;
      A = A << 30 | A >>> 2;
      C = (((C + 1518500249 | 0) + SHA1_W[i + 2] | 0) + (B ^ E & (A ^ B)) | 0) + (D << 5 | D >>> 27) | 0;
      E = E << 30 | E >>> 2;
      B = (((B + 1518500249 | 0) + SHA1_W[i + 3] | 0) + (A ^ D & (E ^ A)) | 0) + (C << 5 | C >>> 27) | 0;
      D = D << 30 | D >>> 2;
      A = (((A + 1518500249 | 0) + SHA1_W[i + 4] | 0) + (E ^ C & (D ^ E)) | 0) + (B << 5 | B >>> 27) | 0;
      C = C << 30 | C >>> 2;
    }
    E = (((E + 1518500249 | 0) + SHA1_W[15] | 0) + (D ^ B & (C ^ D)) | 0) + (A << 5 | A >>> 27) | 0;
    B = B << 30 | B >>> 2;
    x = SHA1_W[13] ^ SHA1_W[8] ^ SHA1_W[2] ^ SHA1_W[0];
    W = SHA1_W[0] = x << 1 | x >>> 31;
    D = (((D + 1518500249 | 0) + W | 0) + (C ^ A & (B ^ C)) | 0) + (E << 5 | E >>> 27) | 0;
    A = A << 30 | A >>> 2;
    x = SHA1_W[14] ^ SHA1_W[9] ^ SHA1_W[3] ^ SHA1_W[1];
    W = SHA1_W[1] = x << 1 | x >>> 31;
    C = (((C + 1518500249 | 0) + W | 0) + (B ^ E & (A ^ B)) | 0) + (D << 5 | D >>> 27) | 0;
    E = E << 30 | E >>> 2;
    x = SHA1_W[15] ^ SHA1_W[10] ^ SHA1_W[4] ^ SHA1_W[2];
    W = SHA1_W[2] = x << 1 | x >>> 31;
    B = (((B + 1518500249 | 0) + W | 0) + (A ^ D & (E ^ A)) | 0) + (C << 5 | C >>> 27) | 0;
    D = D << 30 | D >>> 2;
    x = SHA1_W[0] ^ SHA1_W[11] ^ SHA1_W[5] ^ SHA1_W[3];
    W = SHA1_W[3] = x << 1 | x >>> 31;
    A = (((A + 1518500249 | 0) + W | 0) + (E ^ C & (D ^ E)) | 0) + (B << 5 | B >>> 27) | 0;
    C = C << 30 | C >>> 2;
    for (let i = 20; i < 40; i += 5) {
      x = SHA1_W[i + 13 & 15] ^ SHA1_W[i + 8 & 15] ^ SHA1_W[i + 2 & 15] ^ SHA1_W[i & 15];
      W = SHA1_W[i & 15] = x << 1 | x >>> 31;
      E = (((E + 1859775393 | 0) + W | 0) + (B ^ (C ^ D)) | 0) + (A << 5 | A >>> 27) | 0;
      B = B << 30 | B >>> 2;
      x = SHA1_W[i + 14 & 15] ^ SHA1_W[i + 9 & 15] ^ SHA1_W[i + 3 & 15] ^ SHA1_W[i + 1 & 15];
      W = SHA1_W[i + 1 & 15] = x << 1 | x >>> 31;
      D = (((D + 1859775393 | 0) + W | 0) + (A ^ (B ^ C)) | 0) + (E << 5 | E >>> 27) | 0;
      A = A << 30 | A >>> 2;
      x = SHA1_W[i + 15 & 15] ^ SHA1_W[i + 10 & 15] ^ SHA1_W[i + 4 & 15] ^ SHA1_W[i + 2 & 15];
      W = SHA1_W[i + 2 & 15] = x << 1 | x >>> 31;
      C = (((C + 1859775393 | 0) + W | 0) + (E ^ (A ^ B)) | 0) + (D << 5 | D >>> 27) | 0;
      E = E << 30 | E >>> 2;
      x = SHA1_W[i & 15] ^ SHA1_W[i + 11 & 15] ^ SHA1_W[i + 5 & 15] ^ SHA1_W[i + 3 & 15];
      W = SHA1_W[i + 3 & 15] = x << 1 | x >>> 31;
      B = (((B + 1859775393 | 0) + W | 0) + (D ^ (E ^ A)) | 0) + (C << 5 | C >>> 27) | 0;
      D = D << 30 | D >>> 2;
      x = SHA1_W[i + 1 & 15] ^ SHA1_W[i + 12 & 15] ^ SHA1_W[i + 6 & 15] ^ SHA1_W[i + 4 & 15];
      W = SHA1_W[i + 4 & 15] = x << 1 | x >>> 31;
      A = (((A + 1859775393 | 0) + W | 0) + (C ^ (D ^ E)) | 0) + (B << 5 | B >>> 27) | 0;
      C = C << 30 | C >>> 2;
    }
    for (let i = 40; i < 60; i += 5) {
      x = SHA1_W[i + 13 & 15] ^ SHA1_W[i + 8 & 15] ^ SHA1_W[i + 2 & 15] ^ SHA1_W[i & 15];
      W = SHA1_W[i & 15] = x << 1 | x >>> 31;
      E = (((E + (2400959708 | 0) | 0) + W | 0) + (B & C | D & (B | C)) | 0) + (A << 5 | A >>> 27) | 0;
      B = B << 30 | B >>> 2;
      x = SHA1_W[i + 14 & 15] ^ SHA1_W[i + 9 & 15] ^ SHA1_W[i + 3 & 15] ^ SHA1_W[i + 1 & 15];
      W = SHA1_W[i + 1 & 15] = x << 1 | x >>> 31;
      D = (((D + (2400959708 | 0) | 0) + W | 0) + (A & B | C & (A | B)) | 0) + (E << 5 | E >>> 27) | 0;
      A = A << 30 | A >>> 2;
      x = SHA1_W[i + 15 & 15] ^ SHA1_W[i + 10 & 15] ^ SHA1_W[i + 4 & 15] ^ SHA1_W[i + 2 & 15];
      W = SHA1_W[i + 2 & 15] = x << 1 | x >>> 31;
      C = (((C + (2400959708 | 0) | 0) + W | 0) + (E & A | B & (E | A)) | 0) + (D << 5 | D >>> 27) | 0;
      E = E << 30 | E >>> 2;
      x = SHA1_W[i & 15] ^ SHA1_W[i + 11 & 15] ^ SHA1_W[i + 5 & 15] ^ SHA1_W[i + 3 & 15];
      W = SHA1_W[i + 3 & 15] = x << 1 | x >>> 31;
      B = (((B + (2400959708 | 0) | 0) + W | 0) + (D & E | A & (D | E)) | 0) + (C << 5 | C >>> 27) | 0;
      D = D << 30 | D >>> 2;
      x = SHA1_W[i + 1 & 15] ^ SHA1_W[i + 12 & 15] ^ SHA1_W[i + 6 & 15] ^ SHA1_W[i + 4 & 15];
      W = SHA1_W[i + 4 & 15] = x << 1 | x >>> 31;
      A = (((A + (2400959708 | 0) | 0) + W | 0) + (C & D | E & (C | D)) | 0) + (B << 5 | B >>> 27) | 0;
      C = C << 30 | C >>> 2;
    }
    for (let i = 60; i < 80; i += 5) {
      x = SHA1_W[i + 13 & 15] ^ SHA1_W[i + 8 & 15] ^ SHA1_W[i + 2 & 15] ^ SHA1_W[i & 15];
      W = SHA1_W[i & 15] = x << 1 | x >>> 31;
      E = (((E + (3395469782 | 0) | 0) + W | 0) + (B ^ (C ^ D)) | 0) + (A << 5 | A >>> 27) | 0;
      B = B << 30 | B >>> 2;
      x = SHA1_W[i + 14 & 15] ^ SHA1_W[i + 9 & 15] ^ SHA1_W[i + 3 & 15] ^ SHA1_W[i + 1 & 15];
      W = SHA1_W[i + 1 & 15] = x << 1 | x >>> 31;
      D = (((D + (3395469782 | 0) | 0) + W | 0) + (A ^ (B ^ C)) | 0) + (E << 5 | E >>> 27) | 0;
      A = A << 30 | A >>> 2;
      x = SHA1_W[i + 15 & 15] ^ SHA1_W[i + 10 & 15] ^ SHA1_W[i + 4 & 15] ^ SHA1_W[i + 2 & 15];
      W = SHA1_W[i + 2 & 15] = x << 1 | x >>> 31;
      C = (((C + (3395469782 | 0) | 0) + W | 0) + (E ^ (A ^ B)) | 0) + (D << 5 | D >>> 27) | 0;
      E = E << 30 | E >>> 2;
      x = SHA1_W[i & 15] ^ SHA1_W[i + 11 & 15] ^ SHA1_W[i + 5 & 15] ^ SHA1_W[i + 3 & 15];
      W = SHA1_W[i + 3 & 15] = x << 1 | x >>> 31;
      B = (((B + (3395469782 | 0) | 0) + W | 0) + (D ^ (E ^ A)) | 0) + (C << 5 | C >>> 27) | 0;
      D = D << 30 | D >>> 2;
      x = SHA1_W[i + 1 & 15] ^ SHA1_W[i + 12 & 15] ^ SHA1_W[i + 6 & 15] ^ SHA1_W[i + 4 & 15];
      W = SHA1_W[i + 4 & 15] = x << 1 | x >>> 31;
      A = (((A + (3395469782 | 0) | 0) + W | 0) + (C ^ (D ^ E)) | 0) + (B << 5 | B >>> 27) | 0;
      C = C << 30 | C >>> 2;
    }
    this.set(A + this.A | 0, B + this.B | 0, C + this.C | 0, D + this.D | 0, E + this.E | 0);
  }
  // END generated SHA-1 compression
  roundClean() {
    for (let i = 0; i < 16; i++)
      SHA1_W[i] = 0;
  }
  destroy() {
    this.destroyed = true;
    this.set(0, 0, 0, 0, 0);
    this.buffer.fill(0);
  }
};
var sha1 = /* @__PURE__ */ _createHasher(() => new _SHA1());
var BUF_160 = /* @__PURE__ */ new Int32Array(/* @__PURE__ */ new ArrayBuffer(64));
var RIPEMD160_W1 = /* @__PURE__ */ new Int32Array(32);
var RIPEMD160_S1 = /* @__PURE__ */ new Int32Array(/* @__PURE__ */ new ArrayBuffer(20));
var RIPEMD160_IV = /* @__PURE__ */ Int32Array.from([
  1732584193,
  4023233417,
  2562383102,
  271733878,
  3285377520
]);
function setLittle32(out, pos, word) {
  out[pos] = word;
  out[pos + 1] = word >>> 8;
  out[pos + 2] = word >>> 16;
  out[pos + 3] = word >>> 24;
}
function ripemd160Compress(S, W) {
  let al = S[0], ar = al, bl = S[1], br = bl, cl = S[2], cr = cl, dl = S[3], dr = dl, el = S[4], er = el, x, t;
  x = (al + W[0] | 0) + (bl ^ (cl ^ dl)) | 0;
  t = (x << 11 | x >>> 21) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1352829926 | 0) + W[5] | 0) + (br ^ (cr | ~dr)) | 0;
  t = (x << 8 | x >>> 24) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = (al + W[1] | 0) + (bl ^ (cl ^ dl)) | 0;
  t = (x << 14 | x >>> 18) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1352829926 | 0) + W[14] | 0) + (br ^ (cr | ~dr)) | 0;
  t = (x << 9 | x >>> 23) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = (al + W[2] | 0) + (bl ^ (cl ^ dl)) | 0;
  t = (x << 15 | x >>> 17) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1352829926 | 0) + W[7] | 0) + (br ^ (cr | ~dr)) | 0;
  t = (x << 9 | x >>> 23) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = (al + W[3] | 0) + (bl ^ (cl ^ dl)) | 0;
  t = (x << 12 | x >>> 20) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1352829926 | 0) + W[0] | 0) + (br ^ (cr | ~dr)) | 0;
  t = (x << 11 | x >>> 21) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = (al + W[4] | 0) + (bl ^ (cl ^ dl)) | 0;
  t = (x << 5 | x >>> 27) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1352829926 | 0) + W[9] | 0) + (br ^ (cr | ~dr)) | 0;
  t = (x << 13 | x >>> 19) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = (al + W[5] | 0) + (bl ^ (cl ^ dl)) | 0;
  t = (x << 8 | x >>> 24) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1352829926 | 0) + W[2] | 0) + (br ^ (cr | ~dr)) | 0;
  t = (x << 15 | x >>> 17) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = (al + W[6] | 0) + (bl ^ (cl ^ dl)) | 0;
  t = (x << 7 | x >>> 25) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1352829926 | 0) + W[11] | 0) + (br ^ (cr | ~dr)) | 0;
  t = (x << 15 | x >>> 17) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = (al + W[7] | 0) + (bl ^ (cl ^ dl)) | 0;
  t = (x << 9 | x >>> 23) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1352829926 | 0) + W[4] | 0) + (br ^ (cr | ~dr)) | 0;
  t = (x << 5 | x >>> 27) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = (al + W[8] | 0) + (bl ^ (cl ^ dl)) | 0;
  t = (x << 11 | x >>> 21) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1352829926 | 0) + W[13] | 0) + (br ^ (cr | ~dr)) | 0;
  t = (x << 7 | x >>> 25) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = (al + W[9] | 0) + (bl ^ (cl ^ dl)) | 0;
  t = (x << 13 | x >>> 19) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1352829926 | 0) + W[6] | 0) + (br ^ (cr | ~dr)) | 0;
  t = (x << 7 | x >>> 25) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = (al + W[10] | 0) + (bl ^ (cl ^ dl)) | 0;
  t = (x << 14 | x >>> 18) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1352829926 | 0) + W[15] | 0) + (br ^ (cr | ~dr)) | 0;
  t = (x << 8 | x >>> 24) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = (al + W[11] | 0) + (bl ^ (cl ^ dl)) | 0;
  t = (x << 15 | x >>> 17) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1352829926 | 0) + W[8] | 0) + (br ^ (cr | ~dr)) | 0;
  t = (x << 11 | x >>> 21) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = (al + W[12] | 0) + (bl ^ (cl ^ dl)) | 0;
  t = (x << 6 | x >>> 26) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1352829926 | 0) + W[1] | 0) + (br ^ (cr | ~dr)) | 0;
  t = (x << 14 | x >>> 18) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = (al + W[13] | 0) + (bl ^ (cl ^ dl)) | 0;
  t = (x << 7 | x >>> 25) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1352829926 | 0) + W[10] | 0) + (br ^ (cr | ~dr)) | 0;
  t = (x << 14 | x >>> 18) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = (al + W[14] | 0) + (bl ^ (cl ^ dl)) | 0;
  t = (x << 9 | x >>> 23) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1352829926 | 0) + W[3] | 0) + (br ^ (cr | ~dr)) | 0;
  t = (x << 12 | x >>> 20) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = (al + W[15] | 0) + (bl ^ (cl ^ dl)) | 0;
  t = (x << 8 | x >>> 24) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1352829926 | 0) + W[12] | 0) + (br ^ (cr | ~dr)) | 0;
  t = (x << 6 | x >>> 26) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + 1518500249 | 0) + W[7] | 0) + (dl ^ bl & (cl ^ dl)) | 0;
  t = (x << 7 | x >>> 25) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1548603684 | 0) + W[6] | 0) + (br & dr | cr & ~dr) | 0;
  t = (x << 9 | x >>> 23) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + 1518500249 | 0) + W[4] | 0) + (dl ^ bl & (cl ^ dl)) | 0;
  t = (x << 6 | x >>> 26) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1548603684 | 0) + W[11] | 0) + (br & dr | cr & ~dr) | 0;
  t = (x << 13 | x >>> 19) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + 1518500249 | 0) + W[13] | 0) + (dl ^ bl & (cl ^ dl)) | 0;
  t = (x << 8 | x >>> 24) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1548603684 | 0) + W[3] | 0) + (br & dr | cr & ~dr) | 0;
  t = (x << 15 | x >>> 17) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + 1518500249 | 0) + W[1] | 0) + (dl ^ bl & (cl ^ dl)) | 0;
  t = (x << 13 | x >>> 19) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1548603684 | 0) + W[7] | 0) + (br & dr | cr & ~dr) | 0;
  t = (x << 7 | x >>> 25) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + 1518500249 | 0) + W[10] | 0) + (dl ^ bl & (cl ^ dl)) | 0;
  t = (x << 11 | x >>> 21) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1548603684 | 0) + W[0] | 0) + (br & dr | cr & ~dr) | 0;
  t = (x << 12 | x >>> 20) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + 1518500249 | 0) + W[6] | 0) + (dl ^ bl & (cl ^ dl)) | 0;
  t = (x << 9 | x >>> 23) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1548603684 | 0) + W[13] | 0) + (br & dr | cr & ~dr) | 0;
  t = (x << 8 | x >>> 24) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + 1518500249 | 0) + W[15] | 0) + (dl ^ bl & (cl ^ dl)) | 0;
  t = (x << 7 | x >>> 25) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1548603684 | 0) + W[5] | 0) + (br & dr | cr & ~dr) | 0;
  t = (x << 9 | x >>> 23) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + 1518500249 | 0) + W[3] | 0) + (dl ^ bl & (cl ^ dl)) | 0;
  t = (x << 15 | x >>> 17) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1548603684 | 0) + W[10] | 0) + (br & dr | cr & ~dr) | 0;
  t = (x << 11 | x >>> 21) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + 1518500249 | 0) + W[12] | 0) + (dl ^ bl & (cl ^ dl)) | 0;
  t = (x << 7 | x >>> 25) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1548603684 | 0) + W[14] | 0) + (br & dr | cr & ~dr) | 0;
  t = (x << 7 | x >>> 25) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + 1518500249 | 0) + W[0] | 0) + (dl ^ bl & (cl ^ dl)) | 0;
  t = (x << 12 | x >>> 20) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1548603684 | 0) + W[15] | 0) + (br & dr | cr & ~dr) | 0;
  t = (x << 7 | x >>> 25) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + 1518500249 | 0) + W[9] | 0) + (dl ^ bl & (cl ^ dl)) | 0;
  t = (x << 15 | x >>> 17) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1548603684 | 0) + W[8] | 0) + (br & dr | cr & ~dr) | 0;
  t = (x << 12 | x >>> 20) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + 1518500249 | 0) + W[5] | 0) + (dl ^ bl & (cl ^ dl)) | 0;
  t = (x << 9 | x >>> 23) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1548603684 | 0) + W[12] | 0) + (br & dr | cr & ~dr) | 0;
  t = (x << 7 | x >>> 25) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + 1518500249 | 0) + W[2] | 0) + (dl ^ bl & (cl ^ dl)) | 0;
  t = (x << 11 | x >>> 21) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1548603684 | 0) + W[4] | 0) + (br & dr | cr & ~dr) | 0;
  t = (x << 6 | x >>> 26) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + 1518500249 | 0) + W[14] | 0) + (dl ^ bl & (cl ^ dl)) | 0;
  t = (x << 7 | x >>> 25) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1548603684 | 0) + W[9] | 0) + (br & dr | cr & ~dr) | 0;
  t = (x << 15 | x >>> 17) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + 1518500249 | 0) + W[11] | 0) + (dl ^ bl & (cl ^ dl)) | 0;
  t = (x << 13 | x >>> 19) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1548603684 | 0) + W[1] | 0) + (br & dr | cr & ~dr) | 0;
  t = (x << 13 | x >>> 19) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + 1518500249 | 0) + W[8] | 0) + (dl ^ bl & (cl ^ dl)) | 0;
  t = (x << 12 | x >>> 20) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1548603684 | 0) + W[2] | 0) + (br & dr | cr & ~dr) | 0;
  t = (x << 11 | x >>> 21) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + 1859775393 | 0) + W[3] | 0) + ((bl | ~cl) ^ dl) | 0;
  t = (x << 11 | x >>> 21) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1836072691 | 0) + W[15] | 0) + ((br | ~cr) ^ dr) | 0;
  t = (x << 9 | x >>> 23) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + 1859775393 | 0) + W[10] | 0) + ((bl | ~cl) ^ dl) | 0;
  t = (x << 13 | x >>> 19) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1836072691 | 0) + W[5] | 0) + ((br | ~cr) ^ dr) | 0;
  t = (x << 7 | x >>> 25) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + 1859775393 | 0) + W[14] | 0) + ((bl | ~cl) ^ dl) | 0;
  t = (x << 6 | x >>> 26) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1836072691 | 0) + W[1] | 0) + ((br | ~cr) ^ dr) | 0;
  t = (x << 15 | x >>> 17) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + 1859775393 | 0) + W[4] | 0) + ((bl | ~cl) ^ dl) | 0;
  t = (x << 7 | x >>> 25) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1836072691 | 0) + W[3] | 0) + ((br | ~cr) ^ dr) | 0;
  t = (x << 11 | x >>> 21) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + 1859775393 | 0) + W[9] | 0) + ((bl | ~cl) ^ dl) | 0;
  t = (x << 14 | x >>> 18) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1836072691 | 0) + W[7] | 0) + ((br | ~cr) ^ dr) | 0;
  t = (x << 8 | x >>> 24) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + 1859775393 | 0) + W[15] | 0) + ((bl | ~cl) ^ dl) | 0;
  t = (x << 9 | x >>> 23) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1836072691 | 0) + W[14] | 0) + ((br | ~cr) ^ dr) | 0;
  t = (x << 6 | x >>> 26) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + 1859775393 | 0) + W[8] | 0) + ((bl | ~cl) ^ dl) | 0;
  t = (x << 13 | x >>> 19) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1836072691 | 0) + W[6] | 0) + ((br | ~cr) ^ dr) | 0;
  t = (x << 6 | x >>> 26) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + 1859775393 | 0) + W[1] | 0) + ((bl | ~cl) ^ dl) | 0;
  t = (x << 15 | x >>> 17) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1836072691 | 0) + W[9] | 0) + ((br | ~cr) ^ dr) | 0;
  t = (x << 14 | x >>> 18) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + 1859775393 | 0) + W[2] | 0) + ((bl | ~cl) ^ dl) | 0;
  t = (x << 14 | x >>> 18) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1836072691 | 0) + W[11] | 0) + ((br | ~cr) ^ dr) | 0;
  t = (x << 12 | x >>> 20) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + 1859775393 | 0) + W[7] | 0) + ((bl | ~cl) ^ dl) | 0;
  t = (x << 8 | x >>> 24) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1836072691 | 0) + W[8] | 0) + ((br | ~cr) ^ dr) | 0;
  t = (x << 13 | x >>> 19) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + 1859775393 | 0) + W[0] | 0) + ((bl | ~cl) ^ dl) | 0;
  t = (x << 13 | x >>> 19) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1836072691 | 0) + W[12] | 0) + ((br | ~cr) ^ dr) | 0;
  t = (x << 5 | x >>> 27) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + 1859775393 | 0) + W[6] | 0) + ((bl | ~cl) ^ dl) | 0;
  t = (x << 6 | x >>> 26) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1836072691 | 0) + W[2] | 0) + ((br | ~cr) ^ dr) | 0;
  t = (x << 14 | x >>> 18) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + 1859775393 | 0) + W[13] | 0) + ((bl | ~cl) ^ dl) | 0;
  t = (x << 5 | x >>> 27) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1836072691 | 0) + W[10] | 0) + ((br | ~cr) ^ dr) | 0;
  t = (x << 13 | x >>> 19) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + 1859775393 | 0) + W[11] | 0) + ((bl | ~cl) ^ dl) | 0;
  t = (x << 12 | x >>> 20) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1836072691 | 0) + W[0] | 0) + ((br | ~cr) ^ dr) | 0;
  t = (x << 13 | x >>> 19) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + 1859775393 | 0) + W[5] | 0) + ((bl | ~cl) ^ dl) | 0;
  t = (x << 7 | x >>> 25) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1836072691 | 0) + W[4] | 0) + ((br | ~cr) ^ dr) | 0;
  t = (x << 7 | x >>> 25) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + 1859775393 | 0) + W[12] | 0) + ((bl | ~cl) ^ dl) | 0;
  t = (x << 5 | x >>> 27) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 1836072691 | 0) + W[13] | 0) + ((br | ~cr) ^ dr) | 0;
  t = (x << 5 | x >>> 27) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + (2400959708 | 0) | 0) + W[1] | 0) + (bl & dl | cl & ~dl) | 0;
  t = (x << 11 | x >>> 21) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 2053994217 | 0) + W[8] | 0) + (dr ^ br & (cr ^ dr)) | 0;
  t = (x << 15 | x >>> 17) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + (2400959708 | 0) | 0) + W[9] | 0) + (bl & dl | cl & ~dl) | 0;
  t = (x << 12 | x >>> 20) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 2053994217 | 0) + W[6] | 0) + (dr ^ br & (cr ^ dr)) | 0;
  t = (x << 5 | x >>> 27) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + (2400959708 | 0) | 0) + W[11] | 0) + (bl & dl | cl & ~dl) | 0;
  t = (x << 14 | x >>> 18) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 2053994217 | 0) + W[4] | 0) + (dr ^ br & (cr ^ dr)) | 0;
  t = (x << 8 | x >>> 24) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + (2400959708 | 0) | 0) + W[10] | 0) + (bl & dl | cl & ~dl) | 0;
  t = (x << 15 | x >>> 17) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 2053994217 | 0) + W[1] | 0) + (dr ^ br & (cr ^ dr)) | 0;
  t = (x << 11 | x >>> 21) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + (2400959708 | 0) | 0) + W[0] | 0) + (bl & dl | cl & ~dl) | 0;
  t = (x << 14 | x >>> 18) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 2053994217 | 0) + W[3] | 0) + (dr ^ br & (cr ^ dr)) | 0;
  t = (x << 14 | x >>> 18) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + (2400959708 | 0) | 0) + W[8] | 0) + (bl & dl | cl & ~dl) | 0;
  t = (x << 15 | x >>> 17) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 2053994217 | 0) + W[11] | 0) + (dr ^ br & (cr ^ dr)) | 0;
  t = (x << 14 | x >>> 18) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + (2400959708 | 0) | 0) + W[12] | 0) + (bl & dl | cl & ~dl) | 0;
  t = (x << 9 | x >>> 23) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 2053994217 | 0) + W[15] | 0) + (dr ^ br & (cr ^ dr)) | 0;
  t = (x << 6 | x >>> 26) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + (2400959708 | 0) | 0) + W[4] | 0) + (bl & dl | cl & ~dl) | 0;
  t = (x << 8 | x >>> 24) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 2053994217 | 0) + W[0] | 0) + (dr ^ br & (cr ^ dr)) | 0;
  t = (x << 14 | x >>> 18) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + (2400959708 | 0) | 0) + W[13] | 0) + (bl & dl | cl & ~dl) | 0;
  t = (x << 9 | x >>> 23) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 2053994217 | 0) + W[5] | 0) + (dr ^ br & (cr ^ dr)) | 0;
  t = (x << 6 | x >>> 26) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + (2400959708 | 0) | 0) + W[3] | 0) + (bl & dl | cl & ~dl) | 0;
  t = (x << 14 | x >>> 18) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 2053994217 | 0) + W[12] | 0) + (dr ^ br & (cr ^ dr)) | 0;
  t = (x << 9 | x >>> 23) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + (2400959708 | 0) | 0) + W[7] | 0) + (bl & dl | cl & ~dl) | 0;
  t = (x << 5 | x >>> 27) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 2053994217 | 0) + W[2] | 0) + (dr ^ br & (cr ^ dr)) | 0;
  t = (x << 12 | x >>> 20) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + (2400959708 | 0) | 0) + W[15] | 0) + (bl & dl | cl & ~dl) | 0;
  t = (x << 6 | x >>> 26) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 2053994217 | 0) + W[13] | 0) + (dr ^ br & (cr ^ dr)) | 0;
  t = (x << 9 | x >>> 23) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + (2400959708 | 0) | 0) + W[14] | 0) + (bl & dl | cl & ~dl) | 0;
  t = (x << 8 | x >>> 24) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 2053994217 | 0) + W[9] | 0) + (dr ^ br & (cr ^ dr)) | 0;
  t = (x << 12 | x >>> 20) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + (2400959708 | 0) | 0) + W[5] | 0) + (bl & dl | cl & ~dl) | 0;
  t = (x << 6 | x >>> 26) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 2053994217 | 0) + W[7] | 0) + (dr ^ br & (cr ^ dr)) | 0;
  t = (x << 5 | x >>> 27) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + (2400959708 | 0) | 0) + W[6] | 0) + (bl & dl | cl & ~dl) | 0;
  t = (x << 5 | x >>> 27) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 2053994217 | 0) + W[10] | 0) + (dr ^ br & (cr ^ dr)) | 0;
  t = (x << 15 | x >>> 17) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + (2400959708 | 0) | 0) + W[2] | 0) + (bl & dl | cl & ~dl) | 0;
  t = (x << 12 | x >>> 20) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = ((ar + 2053994217 | 0) + W[14] | 0) + (dr ^ br & (cr ^ dr)) | 0;
  t = (x << 8 | x >>> 24) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + (2840853838 | 0) | 0) + W[4] | 0) + (bl ^ (cl | ~dl)) | 0;
  t = (x << 9 | x >>> 23) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = (ar + W[12] | 0) + (br ^ (cr ^ dr)) | 0;
  t = (x << 8 | x >>> 24) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + (2840853838 | 0) | 0) + W[0] | 0) + (bl ^ (cl | ~dl)) | 0;
  t = (x << 15 | x >>> 17) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = (ar + W[15] | 0) + (br ^ (cr ^ dr)) | 0;
  t = (x << 5 | x >>> 27) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + (2840853838 | 0) | 0) + W[5] | 0) + (bl ^ (cl | ~dl)) | 0;
  t = (x << 5 | x >>> 27) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = (ar + W[10] | 0) + (br ^ (cr ^ dr)) | 0;
  t = (x << 12 | x >>> 20) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + (2840853838 | 0) | 0) + W[9] | 0) + (bl ^ (cl | ~dl)) | 0;
  t = (x << 11 | x >>> 21) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = (ar + W[4] | 0) + (br ^ (cr ^ dr)) | 0;
  t = (x << 9 | x >>> 23) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + (2840853838 | 0) | 0) + W[7] | 0) + (bl ^ (cl | ~dl)) | 0;
  t = (x << 6 | x >>> 26) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = (ar + W[1] | 0) + (br ^ (cr ^ dr)) | 0;
  t = (x << 12 | x >>> 20) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + (2840853838 | 0) | 0) + W[12] | 0) + (bl ^ (cl | ~dl)) | 0;
  t = (x << 8 | x >>> 24) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = (ar + W[5] | 0) + (br ^ (cr ^ dr)) | 0;
  t = (x << 5 | x >>> 27) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + (2840853838 | 0) | 0) + W[2] | 0) + (bl ^ (cl | ~dl)) | 0;
  t = (x << 13 | x >>> 19) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = (ar + W[8] | 0) + (br ^ (cr ^ dr)) | 0;
  t = (x << 14 | x >>> 18) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + (2840853838 | 0) | 0) + W[10] | 0) + (bl ^ (cl | ~dl)) | 0;
  t = (x << 12 | x >>> 20) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = (ar + W[7] | 0) + (br ^ (cr ^ dr)) | 0;
  t = (x << 6 | x >>> 26) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + (2840853838 | 0) | 0) + W[14] | 0) + (bl ^ (cl | ~dl)) | 0;
  t = (x << 5 | x >>> 27) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = (ar + W[6] | 0) + (br ^ (cr ^ dr)) | 0;
  t = (x << 8 | x >>> 24) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + (2840853838 | 0) | 0) + W[1] | 0) + (bl ^ (cl | ~dl)) | 0;
  t = (x << 12 | x >>> 20) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = (ar + W[2] | 0) + (br ^ (cr ^ dr)) | 0;
  t = (x << 13 | x >>> 19) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + (2840853838 | 0) | 0) + W[3] | 0) + (bl ^ (cl | ~dl)) | 0;
  t = (x << 13 | x >>> 19) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = (ar + W[13] | 0) + (br ^ (cr ^ dr)) | 0;
  t = (x << 6 | x >>> 26) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + (2840853838 | 0) | 0) + W[8] | 0) + (bl ^ (cl | ~dl)) | 0;
  t = (x << 14 | x >>> 18) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = (ar + W[14] | 0) + (br ^ (cr ^ dr)) | 0;
  t = (x << 5 | x >>> 27) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + (2840853838 | 0) | 0) + W[11] | 0) + (bl ^ (cl | ~dl)) | 0;
  t = (x << 11 | x >>> 21) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = (ar + W[0] | 0) + (br ^ (cr ^ dr)) | 0;
  t = (x << 15 | x >>> 17) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + (2840853838 | 0) | 0) + W[6] | 0) + (bl ^ (cl | ~dl)) | 0;
  t = (x << 8 | x >>> 24) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = (ar + W[3] | 0) + (br ^ (cr ^ dr)) | 0;
  t = (x << 13 | x >>> 19) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + (2840853838 | 0) | 0) + W[15] | 0) + (bl ^ (cl | ~dl)) | 0;
  t = (x << 5 | x >>> 27) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = (ar + W[9] | 0) + (br ^ (cr ^ dr)) | 0;
  t = (x << 11 | x >>> 21) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  x = ((al + (2840853838 | 0) | 0) + W[13] | 0) + (bl ^ (cl | ~dl)) | 0;
  t = (x << 6 | x >>> 26) + el | 0;
  al = el;
  el = dl;
  dl = cl << 10 | cl >>> 22;
  cl = bl;
  bl = t;
  x = (ar + W[11] | 0) + (br ^ (cr ^ dr)) | 0;
  t = (x << 11 | x >>> 21) + er | 0;
  ar = er;
  er = dr;
  dr = cr << 10 | cr >>> 22;
  cr = br;
  br = t;
  t = (S[1] + cl | 0) + dr | 0;
  S[1] = (S[2] + dl | 0) + er | 0;
  S[2] = (S[3] + el | 0) + ar | 0;
  S[3] = (S[4] + al | 0) + br | 0;
  S[4] = (S[0] + bl | 0) + cr | 0;
  S[0] = t;
}
function ripemd160OneShotCore(input, len, W, S) {
  let pos = 0;
  for (; pos + 4 <= len; pos += 4)
    W[pos >>> 2] = input[pos] | input[pos + 1] << 8 | input[pos + 2] << 16 | input[pos + 3] << 24;
  let word = 0, shift = 0;
  for (; pos < len; pos++, shift += 8)
    word |= input[pos] << shift;
  W[pos >>> 2] = word | 128 << shift;
  const two = len > 55;
  W[two ? 30 : 14] = len * 8;
  S.set(RIPEMD160_IV);
  ripemd160Compress(S, W);
  if (two) {
    for (let i = 0; i < 16; i++)
      W[i] = W[i + 16];
    ripemd160Compress(S, W);
  }
  const out = new Uint8Array(20);
  for (let i = 0; i < 5; i++)
    setLittle32(out, 4 * i, S[i]);
  return out;
}
function ripemd160HashOneShot(input, len) {
  try {
    return ripemd160OneShotCore(input, len, RIPEMD160_W1, RIPEMD160_S1);
  } finally {
    const used = len > 55 ? 32 : 16;
    for (let i = 0; i < used; i++)
      RIPEMD160_W1[i] = 0;
    for (let i = 0; i < 5; i++)
      RIPEMD160_S1[i] = 0;
  }
}
var _RIPEMD160 = class extends HashMD {
  S = RIPEMD160_IV.slice();
  constructor() {
    super(64, 20, 8, true);
  }
  get() {
    return this.S;
  }
  _cloneInto(to) {
    (to ||= new this.constructor()).S.set(this.S);
    return this._cloneIntoMeta(to);
  }
  process(view, offset) {
    for (let i = 0; i < 16; i++, offset += 4)
      BUF_160[i] = view.getInt32(offset, true);
    ripemd160Compress(this.S, BUF_160);
  }
  roundClean() {
    for (let i = 0; i < 16; i++)
      BUF_160[i] = 0;
  }
  destroy() {
    this.destroyed = true;
    this.buffer.fill(0);
    for (let i = 0; i < 5; i++)
      this.S[i] = 0;
  }
};
var ripemd160Stateful = /* @__PURE__ */ _createHasher(() => new _RIPEMD160());
function ripemd160Wrap(stateful) {
  return _wrapShortHash(stateful, 119, ripemd160HashOneShot);
}
var ripemd160 = /* @__PURE__ */ ripemd160Wrap(ripemd160Stateful);

// src/proof/bytes.ts
var Refused = class extends Error {
  why;
  constructor(why) {
    super(why);
    this.name = "Refused";
    this.why = why;
  }
};
var need = (condition, why) => {
  if (!condition) throw new Refused(why);
};
var unlessRefused = (read2) => {
  try {
    return read2();
  } catch (error) {
    if (error instanceof Refused) return null;
    throw error;
  }
};
var text = new TextEncoder();
var hash = (...parts) => sha256(join(...parts));
var join = (...parts) => {
  const whole = new Uint8Array(parts.reduce((length, part) => length + part.length, 0));
  let at = 0;
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
  }
  return whole;
};
var hex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
var fromHex = (digits) => {
  need(/^[0-9a-f]{64}$/.test(digits), "malformed");
  return Uint8Array.from(digits.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16));
};
var same = (a, b) => a.length === b.length && a.every((byte, at) => byte === b[at]);
var base64 = (encoded) => {
  let plain2 = "";
  try {
    plain2 = atob(encoded);
  } catch {
    need(false, "malformed");
  }
  need(btoa(plain2) === encoded, "malformed");
  return Uint8Array.from(plain2, (char) => char.charCodeAt(0));
};
var decimal = (digits) => {
  need(/^(0|[1-9][0-9]{0,14})$/.test(digits), "malformed");
  return Number(digits);
};
var LATEST = 864e13;
var Reader = class {
  #bytes;
  #view;
  #at = 0;
  constructor(bytes) {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }
  take(length) {
    need(this.#at + length <= this.#bytes.length, "malformed");
    this.#at += length;
    return this.#bytes.subarray(this.#at - length, this.#at);
  }
  u8() {
    return this.take(1)[0] ?? 0;
  }
  u32() {
    this.take(4);
    return this.#view.getUint32(this.#at - 4, true);
  }
  u64() {
    this.take(8);
    return this.#view.getBigUint64(this.#at - 8, true);
  }
  /** Microseconds since 1970. */
  time() {
    return new Date(Math.min(Number(this.u64() / 1000n), LATEST));
  }
  bytes() {
    return this.take(this.u32());
  }
  /** One byte 0, or 1 and a value. */
  option(read2) {
    const tag = this.u8();
    need(tag < 2, "malformed");
    return tag === 1 ? read2() : null;
  }
  list(read2) {
    return Array.from({ length: this.u32() }, read2);
  }
  /** What is not read yet. */
  rest() {
    return this.#bytes.subarray(this.#at);
  }
  end() {
    need(this.#at === this.#bytes.length, "malformed");
  }
};
var ALPHABET = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz";
var keyHash = (key) => ripemd160(sha256(key));
var address = (key) => addressOf(keyHash(key));
var addressOf = (hashed) => {
  const payload = join(Uint8Array.of(0), hashed);
  let value2 = BigInt(`0x${hex(join(payload, hash(hash(payload)).subarray(0, 4)))}`);
  let encoded = "";
  while (value2 > 0n) {
    encoded = `${ALPHABET[Number(value2 % 58n)] ?? ""}${encoded}`;
    value2 /= 58n;
  }
  return `1${encoded}`;
};

// src/proof/text.ts
var encodingOf = (bytes) => {
  if (bytes[0] === 255 && bytes[1] === 254) return "utf-16le";
  return bytes[0] === 254 && bytes[1] === 255 ? "utf-16be" : "utf-8";
};
var decode = (bytes) => new TextDecoder(encodingOf(bytes)).decode(bytes);
var BLANKS = " 	 \uFEFF";
var trim = (line2) => {
  let start = 0;
  let end = line2.length;
  while (start < end && BLANKS.includes(line2.charAt(start))) start += 1;
  while (start < end && BLANKS.includes(line2.charAt(end - 1))) end -= 1;
  return line2.slice(start, end);
};
var linesOf = (saved) => saved.split(/\r\n|\r|\n/).map(trim);
var tidy = (saved) => {
  const lines = linesOf(saved).filter((line2, at, all) => line2 !== "" || Boolean(all[at - 1]));
  if (lines.at(-1) === "") lines.pop();
  return lines.map((line2) => `${line2}
`).join("");
};
var pageOf = (read2) => ({
  proof: tidy(read2("proof") ?? ""),
  state: tidy(read2("state") ?? ""),
  open: tidy(read2("open") ?? "")
});
var unescaped = (value2) => value2.replace(/&#(\d{1,5});/g, (_, code) => String.fromCharCode(Number(code)));
var inPage = (text2) => {
  const start = text2.startsWith("<") ? text2.search(/id="given"\sdata-proof="/) : -1;
  const end = text2.indexOf('">', start);
  if (start < 0 || end < 0) return null;
  const tag = text2.slice(start, end);
  return pageOf((name) => unescaped(tag.split(` data-${name}="`)[1]?.split('"')[0] ?? ""));
};
var MOST_NOTE = 1 << 20;
var MOST_SAVED_NOTE = 4 * MOST_NOTE;

// src/proof/log.ts
var node = (left, right) => hash(Uint8Array.of(1), left, right);
var isChainOf = (reader, origin) => `wizefs.invalid/${hex(reader.take(32))}` === origin;
var rootFromPath = (index, size, leaf, path) => {
  need(index < size, "notInLog");
  let [first, last, root] = [BigInt(index), BigInt(size) - 1n, leaf];
  for (const sibling of path) {
    need(last !== 0n, "notInLog");
    if (first % 2n === 1n || first === last) {
      root = node(sibling, root);
      while (first % 2n === 0n && first !== 0n) [first, last] = [first / 2n, last / 2n];
    } else {
      root = node(root, sibling);
    }
    [first, last] = [first / 2n, last / 2n];
  }
  need(last === 0n, "notInLog");
  return root;
};
var signatureOf = (line2) => {
  need(line2.startsWith("— "), "malformed");
  const [, name = "", ...encoded] = line2.split(" ");
  const raw = unlessRefused(() => base64(encoded.join(" ")));
  return raw && raw.length >= 4 ? [{ name, id: hex(raw.subarray(0, 4)), signature: raw.subarray(4) }] : [];
};
var hashOf = (line2) => {
  const found = base64(line2);
  need(found.length === 32, "malformed");
  return found;
};
var checkpoint = (note) => {
  const bytes = text.encode(note);
  need(bytes.length <= MOST_NOTE && bytes.every((byte) => byte >= 32 || byte === 10), "malformed");
  const cut = note.lastIndexOf("\n\n");
  need(cut > 0 && note.endsWith("\n"), "malformed");
  const body = note.slice(0, cut + 1);
  const [origin = "", size = "", root = ""] = body.split("\n");
  const signatures = note.slice(cut + 2, -1).split("\n").flatMap(signatureOf);
  return { origin, size: decimal(size), root: hashOf(root), body, signatures };
};
var split = (proof) => {
  const cut = proof.indexOf("\n\n");
  need(cut > 0, "malformed");
  return [proof.slice(0, cut).split("\n"), proof.slice(cut + 2)];
};
var isLogProof = (proof) => proof.startsWith("c2sp.org/tlog-proof@");
var logProof = (proof) => {
  const [[first, extra = "", place = "", ...path], note] = split(proof);
  need(first === "c2sp.org/tlog-proof@v1", "notProof");
  need(extra.startsWith("extra ") && place.startsWith("index "), "malformed");
  const bytes = base64(extra.slice(6));
  const index = decimal(place.slice(6));
  const head = { ...checkpoint(note), index };
  const leaf = hash(Uint8Array.of(0), bytes);
  need(same(rootFromPath(index, head.size, leaf, path.map(hashOf)), head.root), "notInLog");
  return { bytes, txid: hex(leaf), head };
};

// src/proof/stake.ts
var HEADER_BYTES = 239;
var STAKE_PREFIX = text.encode("wizefs stake v1\0");
var PRECOMMIT = 3;
var STAKED = 3;
var votersOf = (reader) => {
  const start = reader.rest();
  reader.u64();
  const since = reader.u64();
  const list3 = reader.list(() => [reader.take(32), reader.u64()]);
  return { id: hash(start.subarray(0, 20 + 40 * list3.length)), since, list: list3 };
};
var votesOf = (reader) => ({
  round: reader.take(4),
  signatures: reader.list(() => [reader.u8(), reader.take(64)])
});
var shareOf = (voters, { round, signatures }, { chain, height, id, next }) => {
  const value2 = hash(text.encode("wizefs value v1\0"), id, next);
  const step = join(chain, voters.id, height, round, Uint8Array.of(PRECOMMIT));
  const message = join(text.encode("wizefs vote v1\0"), step, Uint8Array.of(1), value2, Uint8Array.of(0));
  let [last, signed] = [-1, 0n];
  for (const [place, signature] of signatures) {
    const voter = voters.list[place];
    need(place > last && voter && ed25519.verify(signature, message, voter[0], { zip215: false }), "malformed");
    [last, signed] = [place, signed + voter[1]];
  }
  const total = voters.list.reduce((sum, [, weight]) => sum + weight, 0n);
  need(3n * signed > 2n * total, "malformed");
  return 100n * signed / total;
};
var headerOf = (bytes, head) => {
  const reader = new Reader(bytes);
  need(reader.u8() === 1 && isChainOf(reader, head.origin), "otherLog");
  const height = reader.take(8);
  reader.take(32);
  const time = reader.time();
  reader.take(64);
  const first = reader.u64();
  reader.u32();
  need(reader.u64() === BigInt(head.size) && same(reader.take(32), head.root), "otherLog");
  reader.take(32 + 1);
  need(reader.u8() === STAKED, "malformed");
  return { height, time, first };
};
var validChanges = /* @__PURE__ */ new Set();
var certifiedBy = (key, line2, head) => {
  const reader = new Reader(line2);
  const chain = fromHex(head.origin.slice(-64));
  let voters = votersOf(reader);
  const { since } = voters;
  need(same(join(STAKE_PREFIX, voters.id), key), "malformed");
  for (let changes = reader.u32(); changes > 0; changes -= 1) {
    const start = reader.rest();
    const [height2, id, votes, after] = [reader.take(8), reader.take(32), votesOf(reader), votersOf(reader)];
    const change = hex(hash(chain, voters.id, start.subarray(0, start.length - reader.rest().length)));
    if (!validChanges.has(change)) shareOf(voters, votes, { chain, height: height2, id, next: after.id });
    validChanges.add(change);
    voters = after;
  }
  const [header, next] = [reader.take(HEADER_BYTES), reader.take(32)];
  const { height, time, first } = headerOf(header, head);
  const percent = shareOf(voters, votesOf(reader), { chain, height, id: hash(header), next });
  reader.end();
  const { index } = head;
  const entry = index === void 0 ? "earlier" : index < since ? "before-switch" : index < first ? "earlier" : "in";
  return { block: new Reader(height).u64(), time, percent, entry };
};
var claimsStake = ({ origin, signatures }) => signatures.some(({ name, signature }) => name === origin && signature.length > HEADER_BYTES);

// src/proof/policy.ts
var LOG = 1;
var COSIGNER = 4;
var ML_DSA = 6;
var STAKE = 255;
var LENGTHS = { [LOG]: 32, [COSIGNER]: 32, [ML_DSA]: 1312, [STAKE]: 48 };
var MOST_DEPTH = 16;
var KEYWORD = /^(log|witness|group|quorum)$/i;
var BadPolicy = class extends Error {
  line;
  constructor(line2) {
    super(`line ${line2}`);
    this.name = "BadPolicy";
    this.line = line2;
  }
};
var fingerprintIn = (digest2) => hex(digest2).slice(0, 24).replace(/.{4}\B/g, "$& ");
var keyOf = (line2, types) => {
  const [name = "", id = "", ...rest] = line2.split("+");
  const typed = base64(rest.join("+"));
  const type = typed[0] ?? 0;
  need(/^\S+$/.test(name) && types.includes(type) && typed.length - 1 === LENGTHS[type], "malformed");
  need(type !== STAKE || same(typed.subarray(1, -32), STAKE_PREFIX), "malformed");
  const digest2 = hash(text.encode(`${name}
`), typed);
  need(hex(digest2).slice(0, 8) === id, "malformed");
  return { name, id, fingerprint: fingerprintIn(digest2), type, key: typed.subarray(1) };
};
var fingerprintOf = (key) => keyOf(key, [LOG, STAKE]).fingerprint;
var statements = (saved) => linesOf(saved).flatMap((line2, at) => line2 === "" || line2.startsWith("#") ? [] : [[at + 1, line2.split(/[ \t]+/)]]);
var cosignersIn = (saved) => {
  const witnesses = [];
  for (const [, words] of statements(saved)) {
    const word = /^witness$/i.test(words[0] ?? "") ? words[2] : words[words.indexOf("--key") + 1];
    const key = unlessRefused(() => keyOf((word ?? "").replaceAll("'", ""), [COSIGNER, ML_DSA]));
    if (!key) return null;
    witnesses.push([key.fingerprint, key]);
  }
  return witnesses.length > 0 ? { logs: [], witnesses, quorum: null, hasOtherWitnesses: false } : null;
};
var isPolicy = (saved) => {
  const [first = "", ...rest] = statements(saved)[0]?.[1] ?? [];
  const hasKey = /\+[0-9a-f]{8}\+/.test(KEYWORD.test(first) ? saved : first);
  return hasKey || !!cosignersIn(saved) || rest.length === 0 && /^wizefs\.invalid\/[0-9a-f]*\+/.test(first);
};
var Reading = class {
  logs = [];
  members = /* @__PURE__ */ new Map();
  /** What may appear only once. */
  #taken = /* @__PURE__ */ new Set();
  quorum = null;
  needsQuorum = false;
  #once(what) {
    need(!this.#taken.has(what), "malformed");
    this.#taken.add(what);
  }
  #define(name, member) {
    need(name !== "none" && !this.members.has(name), "malformed");
    this.members.set(name, member);
  }
  #group([count = "", ...names]) {
    const members = names.map((name) => {
      const member = this.members.get(name);
      need(member, "malformed");
      this.#once(`member ${name}`);
      return member;
    });
    need(/^(any|all|[1-9][0-9]*)$/.test(count), "malformed");
    const needed = count === "any" ? 1 : count === "all" ? members.length : Number(count);
    const depth = members.reduce((most, member) => Math.max(most, "depth" in member ? member.depth : 0), 0) + 1;
    need(needed > 0 && needed <= members.length && depth <= MOST_DEPTH, "malformed");
    return { needed, members, depth };
  }
  add([first = "", ...words]) {
    const isBare = words.length === 0 && !this.needsQuorum;
    const keyword = first.toLowerCase();
    const [name = "", ...rest] = words;
    this.needsQuorum = !isBare;
    if (isBare || keyword === "log" && rest.length <= 1) {
      const key = keyOf(isBare ? first : name, [LOG, STAKE]);
      this.#once(`log ${hex(key.key)}`);
      this.logs.push(key);
    } else if (keyword === "witness" && rest.length <= 2) {
      const key = keyOf(rest[0] ?? "", [COSIGNER, ML_DSA]);
      this.#once(`witness ${hex(key.key)}`);
      this.#define(name, key);
    } else if (keyword === "group") {
      this.#define(name, this.#group(rest));
    } else {
      need(keyword === "quorum" && rest.length === 0 && this.quorum === null, "malformed");
      need(name === "none" || this.members.has(name), "malformed");
      this.quorum = name;
    }
  }
};
var policyOf = (saved) => {
  const cosigners = cosignersIn(saved);
  if (cosigners) return cosigners;
  const reading = new Reading();
  const lines = statements(saved);
  for (const [number, words] of lines) {
    try {
      reading.add(words);
    } catch (error) {
      throw error instanceof Refused ? new BadPolicy(number) : error;
    }
  }
  const { logs, members, quorum, needsQuorum } = reading;
  if (needsQuorum && quorum === null) throw new BadPolicy(lines.at(-1)?.[0] ?? 1);
  const witnesses = [...members].filter((named) => "type" in named[1]);
  const hasOtherWitnesses = witnesses.some(([, { type }]) => type === ML_DSA);
  return { logs, witnesses, quorum: members.get(quorum ?? "none") ?? null, hasOtherWitnesses };
};
var holds = ({ type, key }, body, signature) => {
  if (signature.length !== (type === LOG ? 64 : 72)) return false;
  const time = new DataView(signature.buffer, signature.byteOffset).getBigInt64(0);
  const message = type === LOG ? body : `cosignature/v1
time ${time}
${body}`;
  return (type === LOG || time >= 0n) && ed25519.verify(signature.subarray(-64), text.encode(message), key, { zip215: false });
};
var hasSigned = (key, head) => {
  const isOwn = ({ name, id }) => name === key.name && id === key.id;
  const own = key.type === ML_DSA ? [] : head.signatures.filter(isOwn);
  need(
    own.every(({ signature }) => holds(key, head.body, signature)),
    "badLogSignature"
  );
  return own.length > 0;
};
var cosignerOf = ({ witnesses }, { name, id, signature }, body) => {
  const found = witnesses.find(([, key2]) => key2.name === name && key2.id === id);
  if (!found) return null;
  const [, key] = found;
  const isChecked = key.type !== ML_DSA;
  need(!isChecked || holds(key, body, signature), "badTime");
  return { fingerprint: key.fingerprint, isChecked };
};
var hasSeen = (member, head) => "members" in member ? member.members.filter((one) => hasSeen(one, head)).length >= member.needed : hasSigned(member, head);
var stakeLinesOf = (keys, head) => head.signatures.flatMap(({ name, id, signature }) => {
  const own = keys.find((key) => key.name === name && key.id === id);
  if (!own) return [];
  const certified = unlessRefused(() => certifiedBy(own.key, signature, head));
  need(certified, "badLogSignature");
  return [[own, certified]];
});
var judgementOf = ({ logs, quorum }, head) => {
  const keys = logs.filter(({ name }) => name === head.origin);
  const stakeKeys = keys.filter(({ type }) => type === STAKE);
  const [stakeKey, certified] = stakeLinesOf(stakeKeys, head)[0] ?? [];
  if (!certified && stakeKeys.length > 0) return { signer: "unchecked", needsStake: true };
  const { fingerprint } = stakeKey ?? keys.find((key) => hasSigned(key, head)) ?? {};
  if (!fingerprint) return { signer: "unchecked" };
  return { signer: !quorum || hasSeen(quorum, head) ? "trusted" : "too-few-witnesses", certified, fingerprint };
};

// src/proof/growth.ts
var isGrowth = (proof) => /^old \d+\n/.test(proof) && proof.includes("\nwizefs.invalid/");
var growthOf = (proof) => {
  const [[first = "", ...path], note] = split(proof);
  return { old: decimal(first.slice("old ".length)), path: path.map(hashOf), head: checkpoint(note) };
};
var continues = ({ old: size, path: given, head: now }, old) => {
  if (old.origin !== now.origin || old.size !== size) return false;
  if (old.size === 0) return given.length === 0;
  if (old.size === now.size) return given.length === 0 && same(old.root, now.root);
  let [first, last] = [BigInt(old.size) - 1n, BigInt(now.size) - 1n];
  const isPower = (first & first + 1n) === 0n;
  const path = isPower ? [old.root, ...given] : given;
  while (first % 2n === 1n) [first, last] = [first / 2n, last / 2n];
  const [start, ...rest] = path;
  if (!start || old.size > now.size) return false;
  let [before, after] = [start, start];
  for (const sibling of rest) {
    if (last === 0n) return false;
    if (first % 2n === 1n || first === last) {
      [before, after] = [node(sibling, before), node(sibling, after)];
      while (first % 2n === 0n && first !== 0n) [first, last] = [first / 2n, last / 2n];
    } else {
      after = node(after, sibling);
    }
    [first, last] = [first / 2n, last / 2n];
  }
  return last === 0n && same(before, old.root) && same(after, now.root);
};

// src/proof/kept.ts
var accusation = (old, vkey, verdict) => {
  const policy = policyOf(vkey);
  if (policy.logs[0]?.name !== old.origin) return { verdict: "otherLog" };
  return { verdict: unlessRefused(() => judgementOf(policy, old).signer) === "trusted" ? verdict : "altered" };
};
var compareKept = async (saved, vkey, since) => {
  const old = unlessRefused(() => checkpoint(tidy(decode(saved))));
  if (!old) return { verdict: "notCheckpoint" };
  const proof = await since(old.size);
  if (proof === null) return accusation(old, vkey, "shorter");
  const growth = growthOf(proof);
  return continues(growth, old) ? { verdict: "continued", size: growth.head.size } : accusation(old, vkey, "rewritten");
};

// src/dom.ts
var element = (name, attributes, ...children) => {
  const made = document.createElement(name);
  for (const [attribute, value2] of Object.entries(attributes)) made.setAttribute(attribute, value2);
  made.append(...children);
  return made;
};
var line = (state, mark, text2) => element("p", { class: `mark ${state}` }, element("span", { "aria-hidden": "true" }, mark), ` ${text2}`);
var safe = (name) => name.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, "�");
var receive = (zone, take) => {
  zone.addEventListener("dragover", (event) => event.preventDefault());
  zone.addEventListener("drop", (event) => {
    event.preventDefault();
    take(Array.from(event.dataTransfer?.files ?? []));
  });
};

// src/texts/de-package.ts
var de = {
  drop: "Um ein Beweispaket zu prüfen, legen Sie sein Zip-Archiv und den Schlüssel des Besitzers ab.",
  choose: "Oder legen Sie den Ordner eines Beweispakets unten ab, oder wählen Sie ihn aus. Ihr Browser nennt das vielleicht Hochladen, aber nichts wird gesendet:",
  unpack: "Ist es ein Beweispaket? Dann ist sein Zip-Archiv unvollständig, oder es ist entpackt: Geben Sie den ganzen Ordner in das zweite Feld.",
  unsupported: "Dieses Archiv ist verschlüsselt oder so komprimiert, dass ein Browser es nicht lesen kann. Entpacken Sie es, etwa mit 7-Zip, und wählen Sie den Ordner.",
  stages: {
    list: "Die Dateien werden gesucht",
    log: "Die Signaturen im Protokoll werden geprüft",
    tables: "Die Tabellen werden mit dem Protokoll verglichen",
    files: "Die Dateien werden verglichen",
    times: "Die Zeugen werden geprüft"
  },
  nameless: "Ein leerer Ordner",
  noPackage: "Das ist kein Paket. Wählen Sie den Ordner mit bagit.txt.",
  unreadable: "Eine Datei des Pakets kann nicht gelesen werden, deshalb gibt es kein Ergebnis. Beginnen Sie neu. Unter Windows hilft vielleicht ein kürzerer Pfad.",
  invalid: "Dieses Paket ist nicht gültig",
  nothingConfirmed: "Nichts darin ist bestätigt: weder der Unterzeichner noch die Dateien, die hier nicht stehen.",
  unusedKey: (name) => `Dieses Ergebnis beruht nicht auf dem Schlüssel in ${name}. Wenn Sie ihn meinten, beginnen Sie neu und geben Sie nur ihn an`,
  row: (table, row) => `Zeile ${row} von ${table}`,
  why: {
    "line-ends": (name) => `${name} hat nur andere Zeilenenden, wie nach git oder einer Übertragung im Textmodus.`,
    ambiguous: (name) => `${name} ist doppelt vorhanden, oder Programme würden es verschieden entpacken.`,
    encoding: (name) => `${name} hat einen Namen in einer Codepage, der nicht genau einen signierten Namen ergibt.`,
    stray: () => "Das Archiv hat Bytes außerhalb seiner Dateien, also können Programme es verschieden entpacken.",
    missing: (name) => `${name} fehlt.`,
    added: (name) => `${name} gehört nicht zum Paket.`,
    changed: (name) => `${name} ist nicht das, was signiert wurde: Der Inhalt ist ein anderer.`,
    malformed: (name) => `${name} ist abgeschnitten, wurde verändert oder braucht ein neueres Prüfprogramm.`,
    notInLog: (name) => `${name} stammt nicht aus dem Protokoll, das signiert wurde.`,
    untrue: (name) => `${name} sagt nicht, was das Protokoll sagt.`,
    badTime: (name) => `Was ein Zeuge in ${name} über die Zeit sagt, ist falsch.`,
    badSignature: (name) => `Eine Signatur in ${name} passt nicht zu dem Schlüssel, den Sie angegeben haben.`
  },
  notCovered: (count) => `Systemdateien, die diese Prüfung nicht erfasst: ${count}`,
  files: (count) => count === 1 ? "1 Datei" : `${count.toLocaleString("de")} Dateien`,
  untrusted: "Die Teile dieses Pakets passen zusammen, aber jeder kann es erstellt haben",
  claims: (name, files) => `Es enthält angeblich ${files} des Ordners ${name}.`,
  exactly: (name, change, files) => `Das ist genau der Ordner ${name} nach Änderung ${change}, mit ${files}. Keine frühere Änderung fehlt.`,
  recorded: (name, files) => `Das Paket enthält ${files}, genau wie im Ordner ${name} aufgezeichnet`,
  asSigned: (name, files) => `Das Paket enthält ${files}, wie vom Absender für den Ordner ${name} signiert`,
  tables: "files.csv und audit.csv sagen, was das Protokoll sagt",
  tablesWithMoves: "files.csv und audit.csv sagen, was das Protokoll sagt und was der Absender über Verschiebungen angibt",
  unmet: "Die Teile dieses Pakets passen zusammen, aber es fehlen Signaturen, die Ihre Richtlinie verlangt",
  partial: "In diesem Paket fehlen Dateien. Die Ausnahmen nennen sie",
  hash: "Hash des Pakets:",
  member: (name, address2) => `Mitglied ${name} (${address2})`,
  signers: (authors, exporter) => `Aufgezeichnet von ${authors}; exportiert von ${exporter}`,
  unlogged: "Das geprüfte Protokoll hat den Verlauf, aber nicht diesen Export: Nur der Absender hat signiert, wo er endet",
  exceptionsTitle: "Ausnahmen",
  none: "Keine.",
  more: (count) => `und ${count} weitere`,
  exceptions: {
    "old-format": "Ein älteres wizefs hat dieses Paket erstellt, deshalb nennt es weder einen gewählten Zeitpunkt noch spätere Änderungen oder bekannte Abweichungen",
    "earlier-moment": "Das ist der Ordner zu einem früheren Zeitpunkt, also vielleicht nicht sein heutiger Stand",
    "later-changes": "Änderungen nach diesem Zeitpunkt, die das Paket nicht zeigt",
    "changed-later": "Dateien, die später geändert, verschoben oder gelöscht wurden",
    "later-notes": "Notizen nach diesem Zeitpunkt, die das Paket nicht zeigt",
    deleted: "Der Ordner wurde vor dem Export gelöscht",
    namesakes: "Andere Ordner mit demselben Namen, die das Paket nicht zeigt",
    "other-path": "Beim Export hatte eine andere Datei oder ein anderer Ordner diesen Pfad",
    "second-history": "Ein Gegenzeichner, eine Hauptkette oder eine Sicherung hat einen anderen Verlauf dieses Protokolls gesehen",
    differs: "Pfade, die beim Export beschädigt oder außerhalb von wizefs geändert waren",
    "not-compared": "Der exportierende Computer konnte den Ordner nicht mit dem Verlauf vergleichen, also können neue Änderungen fehlen",
    "not-final": "Änderungen und Notizen, die noch nicht endgültig waren und fehlen",
    part: "Das ist ein Teil des Ordners, und nur der Absender sagt, dass er vollständig ist",
    "history-begins": "Zeitpunkte, an denen der Verlauf dieses Teils beginnt oder wieder einsetzt. Was unter einem anderen Pfad oder mit Vorgängern geschah, fehlt",
    "around-part": "Weitere Änderungen und Notizen zu den Pfaden dieses Teils oder zu Ordnern darüber, die das Paket nicht zeigt",
    moves: "Verschiebungen in diesen Teil oder aus ihm heraus, die nur der Absender angibt",
    "moved-in": "Dateien, die in diesen Teil verschoben wurden. Nur der Absender sagt, was für sie aufgezeichnet wurde",
    exclusions: "Muster für Pfade, die ausgeschlossen sind oder waren. Ihre Inhalte werden weder aufbewahrt noch geprüft",
    excluded: "Dateien, die fehlen, weil sie ausgeschlossen sind",
    trashed: "Dateien, die fehlen, weil sie im Papierkorb sind",
    damaged: "Dateien, die fehlen, weil sie beschädigt sind",
    "not-kept": "Dateien, die fehlen, weil ihr Inhalt nicht verfügbar ist",
    unprovable: "Dateien, die fehlen, weil eine Änderung in ihrem Verlauf gelöscht ist",
    "left-out": "Dateien, die ohne Begründung fehlen",
    unlisted: "Dateien, die der Verlauf hat, die aber im Paket fehlen",
    withheld: "Gelöschte oder zurückgehaltene Änderungen",
    gaps: "Pfade mit einer früheren Änderung, die gelöscht ist oder nicht gezeigt wird",
    "withheld-notes": "Gelöschte oder zurückgehaltene Notizen",
    erasures: "Der Ordner hat gelöschte Änderungen oder Notizen, die diese Dateien betreffen können",
    foreign: "Dateien von außerhalb von wizefs, für die niemand einsteht",
    accepted: "Dateien von außerhalb von wizefs, die der Besitzer bestätigt hat",
    recovered: "Dateien, die nach einem Absturz gefunden wurden",
    "outside-changes": "Weitere Änderungen, die von außerhalb von wizefs kamen oder nach einem Absturz gefunden wurden",
    unfinished: "Dateien, die gerade geschrieben wurden und unvollständig sein können",
    "not-snapshot": "Das ist kein Snapshot, also können geöffnete Dateien inkonsistent sein",
    encrypted: "Der Ordner ist verschlüsselt, also sind die Namen der Dateien nur Angaben des Besitzers",
    "no-author": "Änderungen und Notizen ohne aufgezeichneten Benutzer",
    unconfirmed: "Einträge, deren Zeit nur die Uhr des Besitzers angibt",
    "confirmed-late": "Einträge, die mehr als einen Tag nach dem Datum des Besitzers bestätigt wurden",
    "dated-ahead": "Einträge, die mehr als einen Tag vor dem Datum des Besitzers bestätigt wurden",
    backwards: "Einträge, die früher datiert sind als die vorige Änderung"
  },
  ownersClock: (created, changed, exported) => `Nach der Uhr des Besitzers: angelegt ${created}, letzte gezeigte Änderung ${changed}, exportiert ${exported}`,
  witness: (name, by) => `Was der Besitzer in den Tabellen „${name}“ nennt, ist ${by}`,
  fromOwner: "dessen Schlüssel mit dem Schlüssel des Besitzers kam",
  uncheckedDates: (name) => `Einige Zeiten von ${name} in den Tabellen sind ungeprüft, weil Sie deren Schlüssel nicht angegeben haben`,
  unchecked: (name, count, all) => `Verlassen Sie sich nicht auf die Zeiten des Zeugen „${name}“ in den Tabellen. Ungeprüfte Aussagen: ${count} von ${all}`,
  sealed: (time, by) => `Das Paket selbst existierte spätestens ${time}, sagt ${by}`,
  checked: (time) => `Geprüft am ${time}, nach der Uhr dieses Computers`,
  print: "Ergebnis drucken",
  notShown: "Was das nicht zeigt",
  limits: [
    "Dass sich der Ordner seit dem Export nicht geändert hat, oder dass die Ausnahmen vollständig sind, wenn der Besitzer wizefs verändert hat.",
    "Dass die Inhalte wahr sind oder wer sie geschrieben hat. Benutzer, Programme und Notizen sind Angaben des Computers des Besitzers.",
    "Dass der Besitzer kein zweites Protokoll hat. Dagegen spricht nur ein Zeuge in Ihrer Richtlinie oder ein Prüfpunkt, den Sie aufbewahrt haben.",
    "Dass report.html und bag-info.txt wahr sind. Das sind Texte des Absenders, und nur ihre Hashes wurden verglichen."
  ],
  hiddenLinks: "Dass nichts neben diesen Dateien liegt. Ein Browser verbirgt Verknüpfungen und manche ungewöhnlichen Namen vor dieser Seite; wizefs verify sieht sie."
};

// src/texts/en-package.ts
var en = {
  drop: "To check an evidence package, drop its zip archive and the key of its owner.",
  choose: "Or drop the folder of an evidence package below, or choose it. Your browser may call that an upload, but nothing is sent:",
  unpack: "Is it an evidence package? Then its zip archive is incomplete, or it is unpacked: give its whole folder to the second field.",
  unsupported: "This archive is encrypted, or compressed in a way that a browser cannot read. Unpack it, for example with 7-Zip, and choose its folder.",
  stages: {
    list: "Looking for the files",
    log: "Checking the signatures in the ledger",
    tables: "Comparing the tables with the ledger",
    files: "Comparing the files",
    times: "Checking the witnesses"
  },
  nameless: "An empty folder",
  noPackage: "This is not a package. Choose the folder that has bagit.txt.",
  unreadable: "A file of the package cannot be read, so there is no verdict. Start over. On Windows, a shorter path may help.",
  invalid: "This package is not valid",
  nothingConfirmed: "Nothing in it is confirmed: neither its signer, nor the files that are not listed.",
  unusedKey: (name) => `This verdict does not rest on the key in ${name}. If you meant that one, start over and give no other`,
  row: (table, row) => `Row ${row} of ${table}`,
  why: {
    "line-ends": (name) => `${name} differs only in its line ends, as after git or a transfer in text mode.`,
    ambiguous: (name) => `${name} is there twice, or programs would unpack it differently.`,
    encoding: (name) => `${name} has a name in a code page that does not give exactly one signed name.`,
    stray: () => "The archive has bytes outside its members, so programs may unpack it differently.",
    missing: (name) => `${name} is missing.`,
    added: (name) => `${name} does not belong to the package.`,
    changed: (name) => `${name} is not what was signed: its content differs.`,
    malformed: (name) => `${name} is cut off, was changed, or needs a newer checker.`,
    notInLog: (name) => `${name} is not from the ledger that was signed.`,
    untrue: (name) => `${name} does not say what the ledger says.`,
    badTime: (name) => `What a witness says about the time in ${name} is wrong.`,
    badSignature: (name) => `A signature in ${name} is wrong for the key that you gave.`
  },
  notCovered: (count) => `System files that are not covered by this check: ${count}`,
  files: (count) => count === 1 ? "1 file" : `${count.toLocaleString("en")} files`,
  untrusted: "The parts of this package fit together, but anybody can have made it",
  claims: (name, files) => `It claims to have ${files} of the folder ${name}.`,
  exactly: (name, change, files) => `This is exactly the folder ${name} after change ${change}, with ${files}. No earlier change is missing.`,
  recorded: (name, files) => `The package has ${files}, exactly as recorded in the folder ${name}`,
  asSigned: (name, files) => `The package has ${files}, as the exporter has signed for the folder ${name}`,
  tables: "files.csv and audit.csv say what the ledger says",
  tablesWithMoves: "files.csv and audit.csv say what the ledger says, and what the exporter states about moves",
  unmet: "The parts of this package fit together, but it lacks signatures that your policy requires",
  partial: "This package leaves out files. The exceptions name them",
  hash: "Package hash:",
  member: (name, address2) => `the member ${name} (${address2})`,
  signers: (authors, exporter) => `Recorded by ${authors}; exported by ${exporter}`,
  unlogged: "The trusted ledger has the history, but not this export: only the exporter has signed where it ends",
  exceptionsTitle: "Exceptions",
  none: "None.",
  more: (count) => `and ${count} more`,
  exceptions: {
    "old-format": "An older wizefs made this package, so it does not report a chosen moment, later changes or known differences",
    "earlier-moment": "This is the folder at an earlier moment, which may not be its present state",
    "later-changes": "Changes after that moment, which the package does not show",
    "changed-later": "Files that were changed, moved or removed later",
    "later-notes": "Notes after that moment, which the package does not show",
    deleted: "The folder was deleted before the export",
    namesakes: "Other folders with the same name, which the package does not show",
    "other-path": "Another file or folder had this path at the time of the export",
    "second-history": "A cosigner, a main chain or a backup has seen another history of this log",
    differs: "Paths that were damaged or changed outside wizefs at the time of the export",
    "not-compared": "The exporting machine could not compare the folder with its history, so recent changes may be missing",
    "not-final": "Changes and notes that were not final yet, and are left out",
    part: "This is a part of the folder, and only the exporter says that it is complete",
    "history-begins": "Times at which the history of this part begins or resumes. What happened to it under another path, or to what had its path, is not shown",
    "around-part": "Other changes and notes about the paths of this part, or the folders above it, which the package does not show",
    moves: "Moves into or out of this part, which only the exporter states",
    "moved-in": "Files that were moved into this part, so that only the exporter says what was recorded for them",
    exclusions: "Patterns of paths that are or were excluded, so that their contents are neither kept nor checked",
    excluded: "Files left out because they are excluded",
    trashed: "Files left out because they are in the trash",
    damaged: "Files left out because they are damaged",
    "not-kept": "Files left out because their content is not available",
    unprovable: "Files left out because a change that leads to them is erased",
    "left-out": "Files left out without a reason",
    unlisted: "Files that the history has, but the package lacks",
    withheld: "Changes that are erased or withheld",
    gaps: "Paths with an earlier change that is erased or not shown",
    "withheld-notes": "Notes that are erased or withheld",
    erasures: "The folder has erased changes or notes, which may concern these files",
    foreign: "Files from outside wizefs, for which nobody vouches",
    accepted: "Files from outside wizefs, which the owner has accepted",
    recovered: "Files that were found after a crash",
    "outside-changes": "Other changes that came from outside wizefs, or were found after a crash",
    unfinished: "Files that were being written, and may be unfinished",
    "not-snapshot": "This is not a snapshot, so files that were open may be inconsistent",
    encrypted: "The folder is encrypted, so the names of its files are only the owner's word",
    "no-author": "Changes and notes without a recorded user",
    unconfirmed: "Entries for which only the owner's clock says when",
    "confirmed-late": "Entries that were confirmed more than a day after the owner's date",
    "dated-ahead": "Entries that were confirmed more than a day before the owner's date",
    backwards: "Entries that are dated before the previous change"
  },
  ownersClock: (created, changed, exported) => `By the owner's clock: created ${created}, last change shown ${changed}, exported ${exported}`,
  witness: (name, by) => `What the owner calls "${name}" in the tables is ${by}`,
  fromOwner: "whose key came with the owner's key",
  uncheckedDates: (name) => `Some times of ${name} in the tables are not checked, because you have not given their key`,
  unchecked: (name, count, all) => `Do not rely on the times of the witness "${name}" in the tables. Unchecked statements: ${count} of ${all}`,
  sealed: (time, by) => `The package itself existed by ${time}, says ${by}`,
  checked: (time) => `Checked on ${time}, by the clock of this computer`,
  print: "Print this verdict",
  notShown: "What this does not show",
  limits: [
    "That the folder has not changed since the export, or that the exceptions are complete if the owner has modified wizefs.",
    "That the contents are true, or who wrote them. Users, programs and notes are the word of the owner's computer.",
    "That the owner has no second history. Only a cosigner in your policy, or a checkpoint that you kept, speaks against that.",
    "That report.html and bag-info.txt are true. They are texts of the exporter, and only their hashes were compared."
  ],
  hiddenLinks: "That nothing lies beside these files. A browser hides links and some odd names from this page; wizefs verify sees them."
};

// src/proof/path.ts
var MOST_PATH = 16383;
var MOST_NAME = 255;
var isName = (name) => !["", ".", ".."].includes(name) && name.length <= MOST_NAME && !name.includes("\0");
var charsOf = (bytes) => String.fromCharCode(...bytes);
var pathOf = (bytes) => {
  need(bytes.length <= MOST_PATH, "malformed");
  const path = charsOf(bytes);
  need(path === "" || path.split("/").every(isName), "malformed");
  return path;
};
var bytesOf = (path) => Uint8Array.from(path, (char) => char.charCodeAt(0));
var readable = (path) => new TextDecoder().decode(bytesOf(path));
var isBelow = (path, folder) => `${path}/`.startsWith(`${folder}/`);

// node_modules/@noble/hashes/hmac.js
var _HMAC = class {
  oHash;
  iHash;
  blockLen;
  outputLen;
  canXOF = false;
  finished = false;
  destroyed = false;
  constructor(hash2, key) {
    ahash(hash2);
    abytes(key, void 0, "key");
    this.iHash = hash2.create();
    if (typeof this.iHash.update !== "function")
      throw new Error("expected Hash instance");
    this.blockLen = this.iHash.blockLen;
    this.outputLen = this.iHash.outputLen;
    const blockLen = this.blockLen;
    const pad = new Uint8Array(blockLen);
    let hashedKey;
    let oHash;
    try {
      if (key.length > blockLen) {
        const keyHash2 = hash2.create();
        try {
          hashedKey = new Uint8Array(_checkOutputLength(keyHash2.outputLen));
          keyHash2.update(key).digestInto(hashedKey);
        } finally {
          keyHash2.destroy();
        }
      }
      pad.set(hashedKey ?? key);
      for (let i = 0; i < pad.length; i++)
        pad[i] ^= 54;
      this.iHash.update(pad);
      this.oHash = oHash = hash2.create();
      for (let i = 0; i < pad.length; i++)
        pad[i] ^= 54 ^ 92;
      oHash.update(pad);
    } catch (error) {
      this.iHash.destroy();
      oHash?.destroy();
      throw error;
    } finally {
      clean(pad);
      if (hashedKey)
        clean(hashedKey);
    }
  }
  update(buf) {
    aexists(this);
    this.iHash.update(buf);
    return this;
  }
  digestInto(out) {
    aexists(this);
    aoutput(out, this);
    this.finished = true;
    const buf = out.subarray(0, this.outputLen);
    this.iHash.digestInto(buf);
    this.oHash.update(buf);
    this.oHash.digestInto(buf);
    this.destroy();
  }
  digest() {
    aexists(this);
    return _digestOutput(this);
  }
  _cloneInto(to) {
    const existing = to;
    to ||= Object.create(Object.getPrototypeOf(this), {});
    const { oHash, iHash, finished, destroyed, blockLen, outputLen, canXOF } = this;
    to = to;
    to.finished = finished;
    to.destroyed = destroyed;
    to.blockLen = blockLen;
    to.outputLen = outputLen;
    to.canXOF = canXOF;
    to.oHash = oHash._cloneInto(existing?.oHash);
    to.iHash = iHash._cloneInto(existing?.iHash);
    return to;
  }
  clone() {
    return this._cloneInto();
  }
  destroy() {
    this.destroyed = true;
    this.oHash.destroy();
    this.iHash.destroy();
  }
};
var hmac = /* @__PURE__ */ (() => {
  const hmac_ = ((hash2, key, message) => _hashOnce(new _HMAC(hash2, key), message));
  hmac_.create = (hash2, key) => new _HMAC(hash2, key);
  return hmac_;
})();

// node_modules/@noble/curves/abstract/der.js
var _0n5 = /* @__PURE__ */ BigInt(0);
var DERErr = class extends Error {
  constructor(m = "") {
    super(m);
  }
};
var _DER = {
  // asn.1 DER encoding utils
  Err: DERErr,
  // Basic building block is TLV (Tag-Length-Value)
  _tlv: {
    encode: (tag, data) => {
      const { Err: E } = _DER;
      asafenumber(tag, "tag");
      if (tag < 0 || tag > 255)
        throw new E("tlv.encode: wrong tag");
      astring(data, "data");
      if (data.length & 1)
        throw new E("tlv.encode: unpadded data");
      const dataLen = data.length / 2;
      const len = numberToHexUnpadded(dataLen);
      if (len.length / 2 & 128)
        throw new E("tlv.encode: long form length too big");
      const lenLen = dataLen > 127 ? numberToHexUnpadded(len.length / 2 | 128) : "";
      const t = numberToHexUnpadded(tag);
      return t + lenLen + len + data;
    },
    // v - value, l - left bytes (unparsed)
    decode(tag, data) {
      const { Err: E } = _DER;
      data = abytes2(data, void 0, "DER data");
      let pos = 0;
      if (tag < 0 || tag > 255)
        throw new E("tlv.decode: wrong tag");
      if (data.length < 2 || data[pos++] !== tag)
        throw new E("tlv.decode: wrong tlv");
      const first = data[pos++];
      const isLong = !!(first & 128);
      let length = 0;
      if (!isLong)
        length = first;
      else {
        const lenLen = first & 127;
        if (!lenLen)
          throw new E("tlv.decode(long): indefinite length not supported");
        if (lenLen > 4)
          throw new E("tlv.decode(long): byte length is too big");
        const lengthBytes = data.subarray(pos, pos + lenLen);
        if (lengthBytes.length !== lenLen)
          throw new E("tlv.decode: length bytes not complete");
        if (lengthBytes[0] === 0)
          throw new E("tlv.decode(long): zero leftmost byte");
        for (const b of lengthBytes)
          length = length << 8 | b;
        pos += lenLen;
        if (length < 128)
          throw new E("tlv.decode(long): not minimal encoding");
      }
      const v = data.subarray(pos, pos + length);
      if (v.length !== length)
        throw new E("tlv.decode: wrong value length");
      return { v, l: data.subarray(pos + length) };
    }
  },
  // https://crypto.stackexchange.com/a/57734 Leftmost bit of first byte is 'negative' flag,
  // since we always use positive integers here. It must always be empty:
  // - add zero byte if exists
  // - if next byte doesn't have a flag, leading zero is not allowed (minimal encoding)
  _int: {
    encode(num) {
      const { Err: E } = _DER;
      abignumber(num);
      if (num < _0n5)
        throw new E("integer: negative integers are not allowed");
      let hex3 = numberToHexUnpadded(num);
      if (Number.parseInt(hex3[0], 16) & 8)
        hex3 = "00" + hex3;
      if (hex3.length & 1)
        throw new E("unexpected DER parsing assertion: unpadded hex");
      return hex3;
    },
    decode(data) {
      const { Err: E } = _DER;
      if (data.length < 1)
        throw new E("invalid signature integer: empty");
      if (data[0] & 128)
        throw new E("invalid signature integer: negative");
      if (data.length > 1 && data[0] === 0 && !(data[1] & 128))
        throw new E("invalid signature integer: unnecessary leading zero");
      return bytesToNumberBE(data);
    }
  },
  toSig(bytes, maxScalarBytes) {
    const { Err: E, _int: int, _tlv: tlv } = _DER;
    if (maxScalarBytes !== void 0) {
      anumber2(maxScalarBytes, "maxScalarBytes");
      if (maxScalarBytes < 1)
        throw new E("invalid signature: maxScalarBytes must be positive");
    }
    const data = abytes2(bytes, void 0, "signature");
    const { v: seqBytes, l: seqLeftBytes } = tlv.decode(48, data);
    if (seqLeftBytes.length)
      throw new E("invalid signature: left bytes after parsing");
    const { v: rBytes, l: rLeftBytes } = tlv.decode(2, seqBytes);
    const { v: sBytes, l: sLeftBytes } = tlv.decode(2, rLeftBytes);
    if (sLeftBytes.length)
      throw new E("invalid signature: left bytes after parsing");
    if (maxScalarBytes !== void 0 && (rBytes.length > maxScalarBytes || sBytes.length > maxScalarBytes))
      throw new E("invalid signature: integer too large");
    return { r: int.decode(rBytes), s: int.decode(sBytes) };
  },
  hexFromSig(sig) {
    const { _tlv: tlv, _int: int } = _DER;
    validateObject(sig, { r: "bigint", s: "bigint" }, {}, "sig");
    const rs = tlv.encode(2, int.encode(sig.r));
    const ss = tlv.encode(2, int.encode(sig.s));
    const seq = rs + ss;
    return tlv.encode(48, seq);
  }
};
var DER = /* @__PURE__ */ (() => {
  Object.freeze(_DER._tlv);
  Object.freeze(_DER._int);
  return Object.freeze(_DER);
})();

// node_modules/@noble/curves/abstract/weierstrass.js
var divNearest = (num, den) => (num + (num >= 0 ? den : -den) / _2n4) / den;
function _splitEndoScalar(k, basis, n) {
  aInRange("scalar", k, _0n6, n);
  const [[a1, b1], [a2, b2]] = basis;
  const c1 = divNearest(b2 * k, n);
  const c2 = divNearest(-b1 * k, n);
  let k1 = k - c1 * a1 - c2 * a2;
  let k2 = -c1 * b1 - c2 * b2;
  const k1neg = k1 < _0n6;
  const k2neg = k2 < _0n6;
  if (k1neg)
    k1 = -k1;
  if (k2neg)
    k2 = -k2;
  const MAX_NUM = bitMask(Math.ceil(bitLen(n) / 2)) + _1n6;
  if (k1 < _0n6 || k1 >= MAX_NUM || k2 < _0n6 || k2 >= MAX_NUM) {
    throw new Error("splitScalar (endomorphism): failed for k");
  }
  return { k1neg, k1, k2neg, k2 };
}
function validateSigFormat(format) {
  if (typeof format !== "string")
    throw new TypeError("Signature format must be a string, got type=" + typeof format);
  if (!["compact", "recovered", "der"].includes(format))
    throw new RangeError('Signature format must be "compact", "recovered", or "der"');
  return format;
}
function validateSigOpts(opts, def) {
  validateObject(opts);
  const optsn = {};
  for (let optName of Object.keys(def)) {
    const value2 = _getOwnOption(opts, optName);
    optsn[optName] = value2 === void 0 ? def[optName] : value2;
  }
  abool2(optsn.lowS, "lowS");
  abool2(optsn.prehash, "prehash");
  if (optsn.format !== void 0)
    validateSigFormat(optsn.format);
  return optsn;
}
var _0n6 = /* @__PURE__ */ BigInt(0);
var _1n6 = /* @__PURE__ */ BigInt(1);
var _2n4 = /* @__PURE__ */ BigInt(2);
var _3n2 = /* @__PURE__ */ BigInt(3);
var _4n4 = /* @__PURE__ */ BigInt(4);
function weierstrass(params, extraOpts = {}) {
  const validated2 = createCurveFields("weierstrass", params, extraOpts);
  const Fp2 = validated2.Fp;
  const Fn = validated2.Fn;
  let CURVE = validated2.CURVE;
  const { h: cofactor, n: CURVE_ORDER } = CURVE;
  validateObject(extraOpts, {}, {
    allowInfinityPoint: "boolean",
    clearCofactor: "function",
    isTorsionFree: "function",
    fromBytes: "function",
    toBytes: "function",
    endo: "object",
    randomBytes: "function"
  });
  const endoOpts = _getOwnOption(extraOpts, "endo");
  const allowInfinityPoint = _getOwnOption(extraOpts, "allowInfinityPoint");
  const clearCofactor = _getOwnOption(extraOpts, "clearCofactor");
  const isTorsionFree = _getOwnOption(extraOpts, "isTorsionFree");
  const fromBytes = _getOwnOption(extraOpts, "fromBytes");
  const toBytes = _getOwnOption(extraOpts, "toBytes");
  const randomBytes3 = _getOwnOption(extraOpts, "randomBytes") ?? randomBytes2;
  let endo;
  if (endoOpts) {
    const beta = _getOwnOption(endoOpts, "beta");
    const basises = _getOwnOption(endoOpts, "basises");
    if (!Fp2.is0(CURVE.a) || typeof beta !== "bigint" || !Array.isArray(basises)) {
      throw new Error('invalid endo: expected "beta": bigint and "basises": array');
    }
    endo = { beta, basises: basises.map((basis) => [...basis]) };
  }
  const lengths = getWLengths(Fp2, Fn);
  function assertCompressionIsSupported() {
    if (!Fp2.isOdd)
      throw new Error("compression is not supported: Field does not have .isOdd()");
  }
  function pointToBytes(_c, point, isCompressed) {
    if (point.is0()) {
      if (!allowInfinityPoint)
        throw new RangeError("bad point: ZERO");
      return Uint8Array.of(0);
    }
    const { x, y } = point.toAffine();
    const bx = Fp2.toBytes(x);
    abool2(isCompressed, "isCompressed");
    if (isCompressed) {
      assertCompressionIsSupported();
      const hasEvenY = !Fp2.isOdd(y);
      return concatBytes2(pprefix(hasEvenY), bx);
    } else {
      return concatBytes2(Uint8Array.of(4), bx, Fp2.toBytes(y));
    }
  }
  function pointFromBytes(bytes) {
    abytes2(bytes, void 0, "Point");
    const { publicKey: comp, publicKeyUncompressed: uncomp } = lengths;
    const length = bytes.length;
    const head = bytes[0];
    const tail = bytes.subarray(1);
    if (allowInfinityPoint && length === 1 && head === 0)
      return { x: Fp2.ZERO, y: Fp2.ZERO };
    if (length === comp && (head === 2 || head === 3)) {
      const x = Fp2.fromBytes(tail);
      if (!Fp2.isValid(x))
        throw new RangeError("bad point: is not on curve, wrong x");
      const y2 = weierstrassEquation(x);
      let y;
      try {
        y = Fp2.sqrt(y2);
      } catch (sqrtError) {
        const err = sqrtError instanceof Error ? ": " + sqrtError.message : "";
        throw new RangeError("bad point: is not on curve, sqrt error" + err);
      }
      if (Fp2.is0(y))
        throw new RangeError("bad point: y=0");
      assertCompressionIsSupported();
      const evenY = Fp2.isOdd(y);
      const evenH = (head & 1) === 1;
      if (evenH !== evenY)
        y = Fp2.neg(y);
      return { x, y };
    } else if (length === uncomp && head === 4) {
      const L = Fp2.BYTES;
      const x = Fp2.fromBytes(tail.subarray(0, L));
      const y = Fp2.fromBytes(tail.subarray(L, L * 2));
      if (!isValidXY(x, y))
        throw new RangeError("bad point: is not on curve");
      if (Fp2.is0(y))
        throw new RangeError("bad point: y=0");
      return { x, y };
    } else {
      throw new RangeError(`bad point: got length ${length}, expected compressed=${comp} or uncompressed=${uncomp}`);
    }
  }
  const encodePoint = toBytes === void 0 ? pointToBytes : toBytes;
  const decodePoint = fromBytes === void 0 ? pointFromBytes : fromBytes;
  const b3 = Fp2.mul(CURVE.b, _3n2);
  const mulA = Fp2.is0(CURVE.a) ? (_) => Fp2.ZERO : (x) => Fp2.mul(CURVE.a, x);
  const isAm3 = Fp2.eql(CURVE.a, Fp2.neg(Fp2.mul(Fp2.ONE, _3n2)));
  const B = CURVE.b;
  function weierstrassEquation(x) {
    const x2 = Fp2.sqr(x);
    const x3 = Fp2.mul(x2, x);
    return Fp2.add(Fp2.add(x3, Fp2.mul(x, CURVE.a)), CURVE.b);
  }
  function isValidXY(x, y) {
    const left = Fp2.sqr(y);
    const right = weierstrassEquation(x);
    return Fp2.eql(left, right);
  }
  if (!isValidXY(CURVE.Gx, CURVE.Gy))
    throw new Error("bad curve params: generator point");
  const _4a3 = Fp2.mul(Fp2.pow(CURVE.a, _3n2), _4n4);
  const _27b2 = Fp2.mul(Fp2.sqr(CURVE.b), BigInt(27));
  if (Fp2.is0(Fp2.add(_4a3, _27b2)))
    throw new Error("bad curve params: a or b");
  function acoord(title, n, banZero = false) {
    if (!Fp2.isValid(n) || banZero && Fp2.is0(n))
      throw new RangeError(`bad point coordinate ${title}`);
    return typeof n === "object" && n !== null ? Fp2.create(n) : n;
  }
  function aprjpoint(other) {
    if (!(other instanceof Point))
      throw new Error("Weierstrass Point expected");
  }
  function splitEndoScalarN(k) {
    if (!endo || !endo.basises)
      throw new Error("no endo");
    return _splitEndoScalar(k, endo.basises, Fn.ORDER);
  }
  function pushWnafPair(points, scalars, p, k) {
    if (!Fn.isValid(k))
      throw new RangeError("invalid scalar: out of range");
    if (endo) {
      const { k1neg, k1, k2neg, k2 } = splitEndoScalarN(k);
      const psi = new Point(Fp2.mul(p.X, endo.beta), p.Y, p.Z);
      points.push(k1neg ? p.negate() : p, k2neg ? psi.negate() : psi);
      scalars.push(k1, k2);
    } else {
      points.push(p);
      scalars.push(k);
    }
  }
  const validityCache = /* @__PURE__ */ new WeakSet();
  class Point {
    static BASE = new Point(CURVE.Gx, CURVE.Gy, Fp2.ONE);
    static ZERO = new Point(Fp2.ZERO, Fp2.ONE, Fp2.ZERO);
    static Fp = Fp2;
    static Fn = Fn;
    X;
    Y;
    Z;
    /** Does NOT validate if the point is valid. Use `.assertValidity()`. */
    constructor(X, Y, Z) {
      this.X = acoord("x", X);
      this.Y = acoord("y", Y, true);
      this.Z = acoord("z", Z);
      Object.freeze(this);
    }
    static CURVE() {
      return CURVE;
    }
    /** Does NOT validate if the point is valid. Use `.assertValidity()`. */
    static fromAffine(p) {
      const { x, y } = p || {};
      if (!p || !Fp2.isValid(x) || !Fp2.isValid(y))
        throw new Error("invalid affine point");
      if (p instanceof Point)
        throw new Error("projective point not allowed");
      if (Fp2.is0(x) && Fp2.is0(y))
        return Point.ZERO;
      return new Point(x, y, Fp2.ONE);
    }
    static fromBytes(bytes) {
      const P = Point.fromAffine(decodePoint(abytes2(bytes, void 0, "point")));
      P.assertValidity();
      return P;
    }
    static fromHex(hex3) {
      return Point.fromBytes(hexToBytes2(hex3));
    }
    get x() {
      return this.toAffine().x;
    }
    get y() {
      return this.toAffine().y;
    }
    /**
     * @param isLazy - true will defer table computation until the first multiplication
     */
    precompute(windowSize = 6, isLazy = true) {
      abool2(isLazy, "isLazy");
      wnaf.setWindowSize(this, windowSize);
      if (!isLazy)
        this.multiply(_3n2);
      return this;
    }
    // TODO: return `this`
    /** A point on curve is valid if it conforms to equation. */
    assertValidity() {
      const p = this;
      if (p.is0()) {
        if (allowInfinityPoint && Fp2.is0(p.X) && Fp2.is0(p.Z))
          return;
        throw new RangeError("bad point: ZERO");
      }
      if (validityCache.has(p))
        return;
      const { X, Y, Z } = p;
      const Z2 = Fp2.sqr(Z);
      const left = Fp2.mul(Fp2.sqr(Y), Z);
      const X3 = Fp2.mul(Fp2.sqr(X), X);
      const right = Fp2.add(Fp2.add(X3, mulA(Fp2.mul(X, Z2))), Fp2.mul(CURVE.b, Fp2.mul(Z2, Z)));
      if (!Fp2.eql(left, right))
        throw new RangeError("bad point: equation left != right");
      if (!p.isTorsionFree())
        throw new RangeError("bad point: not in prime-order subgroup");
      validityCache.add(p);
    }
    hasEvenY() {
      const { y } = this.toAffine();
      if (!Fp2.isOdd)
        throw new Error("Field doesn't support isOdd");
      return !Fp2.isOdd(y);
    }
    /** Compare one point to another. */
    equals(other) {
      aprjpoint(other);
      const { X: X1, Y: Y1, Z: Z1 } = this;
      const { X: X2, Y: Y2, Z: Z2 } = other;
      const U1 = Fp2.eql(Fp2.mul(X1, Z2), Fp2.mul(X2, Z1));
      const U2 = Fp2.eql(Fp2.mul(Y1, Z2), Fp2.mul(Y2, Z1));
      return U1 && U2;
    }
    /** Flips point to one corresponding to (x, -y) in Affine coordinates. */
    negate() {
      return new Point(this.X, Fp2.neg(this.Y), this.Z);
    }
    // Renes-Costello-Batina exception-free doubling formula.
    // There is 30% faster Jacobian formula, but it is not complete.
    // https://eprint.iacr.org/2015/1060, algorithm 3
    // Cost: 8M + 3S + 3*a + 2*b3 + 15add.
    double() {
      const { X: X1, Y: Y1, Z: Z1 } = this;
      if (isAm3) {
        let t02 = Fp2.sqr(X1), t12 = Fp2.sqr(Y1), t22 = Fp2.sqr(Z1);
        let t32 = Fp2.mul(X1, Y1);
        t32 = Fp2.addN(t32, t32);
        let Z32 = Fp2.mul(X1, Z1);
        Z32 = Fp2.addN(Z32, Z32);
        let Y32 = Fp2.mul(B, t22);
        Y32 = Fp2.subN(Y32, Z32);
        let X32 = Fp2.addN(Y32, Y32);
        Y32 = Fp2.addN(X32, Y32);
        X32 = Fp2.subN(t12, Y32);
        Y32 = Fp2.addN(t12, Y32);
        Y32 = Fp2.mul(X32, Y32);
        X32 = Fp2.mul(X32, t32);
        t32 = Fp2.addN(t22, t22);
        t22 = Fp2.addN(t22, t32);
        Z32 = Fp2.mul(B, Z32);
        Z32 = Fp2.subN(Z32, t22);
        Z32 = Fp2.subN(Z32, t02);
        t32 = Fp2.addN(Z32, Z32);
        Z32 = Fp2.addN(Z32, t32);
        t32 = Fp2.addN(t02, t02);
        t02 = Fp2.addN(t32, t02);
        t02 = Fp2.subN(t02, t22);
        t02 = Fp2.mul(t02, Z32);
        Y32 = Fp2.add(Y32, t02);
        t02 = Fp2.mul(Y1, Z1);
        t02 = Fp2.addN(t02, t02);
        Z32 = Fp2.mul(t02, Z32);
        X32 = Fp2.sub(X32, Z32);
        Z32 = Fp2.mul(t02, t12);
        Z32 = Fp2.add(Z32, Z32);
        Z32 = Fp2.add(Z32, Z32);
        return new Point(X32, Y32, Z32);
      }
      let X3 = Fp2.ZERO, Y3 = Fp2.ZERO, Z3 = Fp2.ZERO;
      let t0 = Fp2.mul(X1, X1);
      let t1 = Fp2.mul(Y1, Y1);
      let t2 = Fp2.mul(Z1, Z1);
      let t3 = Fp2.mul(X1, Y1);
      t3 = Fp2.add(t3, t3);
      Z3 = Fp2.mul(X1, Z1);
      Z3 = Fp2.add(Z3, Z3);
      X3 = mulA(Z3);
      Y3 = Fp2.mul(b3, t2);
      Y3 = Fp2.add(X3, Y3);
      X3 = Fp2.sub(t1, Y3);
      Y3 = Fp2.add(t1, Y3);
      Y3 = Fp2.mul(X3, Y3);
      X3 = Fp2.mul(t3, X3);
      Z3 = Fp2.mul(b3, Z3);
      t2 = mulA(t2);
      t3 = Fp2.sub(t0, t2);
      t3 = mulA(t3);
      t3 = Fp2.add(t3, Z3);
      Z3 = Fp2.add(t0, t0);
      t0 = Fp2.add(Z3, t0);
      t0 = Fp2.add(t0, t2);
      t0 = Fp2.mul(t0, t3);
      Y3 = Fp2.add(Y3, t0);
      t2 = Fp2.mul(Y1, Z1);
      t2 = Fp2.add(t2, t2);
      t0 = Fp2.mul(t2, t3);
      X3 = Fp2.sub(X3, t0);
      Z3 = Fp2.mul(t2, t1);
      Z3 = Fp2.add(Z3, Z3);
      Z3 = Fp2.add(Z3, Z3);
      return new Point(X3, Y3, Z3);
    }
    // Renes-Costello-Batina exception-free addition formula.
    // There is 30% faster Jacobian formula, but it is not complete.
    // https://eprint.iacr.org/2015/1060, algorithm 1
    // Cost: 12M + 0S + 3*a + 3*b3 + 23add.
    add(other) {
      aprjpoint(other);
      const { X: X1, Y: Y1, Z: Z1 } = this;
      const { X: X2, Y: Y2, Z: Z2 } = other;
      if (isAm3) {
        let t02 = Fp2.mul(X1, X2), t12 = Fp2.mul(Y1, Y2), t22 = Fp2.mul(Z1, Z2);
        let t32 = Fp2.addN(X1, Y1);
        let t42 = Fp2.addN(X2, Y2);
        t32 = Fp2.mul(t32, t42);
        t42 = Fp2.addN(t02, t12);
        t32 = Fp2.subN(t32, t42);
        t42 = Fp2.addN(Y1, Z1);
        let X32 = Fp2.addN(Y2, Z2);
        t42 = Fp2.mul(t42, X32);
        X32 = Fp2.addN(t12, t22);
        t42 = Fp2.subN(t42, X32);
        X32 = Fp2.addN(X1, Z1);
        let Y32 = Fp2.addN(X2, Z2);
        X32 = Fp2.mul(X32, Y32);
        Y32 = Fp2.addN(t02, t22);
        Y32 = Fp2.subN(X32, Y32);
        let Z32 = Fp2.mul(B, t22);
        X32 = Fp2.subN(Y32, Z32);
        Z32 = Fp2.addN(X32, X32);
        X32 = Fp2.addN(X32, Z32);
        Z32 = Fp2.subN(t12, X32);
        X32 = Fp2.addN(t12, X32);
        Y32 = Fp2.mul(B, Y32);
        t12 = Fp2.addN(t22, t22);
        t22 = Fp2.addN(t12, t22);
        Y32 = Fp2.subN(Y32, t22);
        Y32 = Fp2.subN(Y32, t02);
        t12 = Fp2.addN(Y32, Y32);
        Y32 = Fp2.addN(t12, Y32);
        t12 = Fp2.addN(t02, t02);
        t02 = Fp2.addN(t12, t02);
        t02 = Fp2.subN(t02, t22);
        t12 = Fp2.mul(t42, Y32);
        t22 = Fp2.mul(t02, Y32);
        Y32 = Fp2.mul(X32, Z32);
        Y32 = Fp2.add(Y32, t22);
        X32 = Fp2.mul(t32, X32);
        X32 = Fp2.sub(X32, t12);
        Z32 = Fp2.mul(t42, Z32);
        t12 = Fp2.mul(t32, t02);
        Z32 = Fp2.add(Z32, t12);
        return new Point(X32, Y32, Z32);
      }
      let X3 = Fp2.ZERO, Y3 = Fp2.ZERO, Z3 = Fp2.ZERO;
      let t0 = Fp2.mul(X1, X2);
      let t1 = Fp2.mul(Y1, Y2);
      let t2 = Fp2.mul(Z1, Z2);
      let t3 = Fp2.add(X1, Y1);
      let t4 = Fp2.add(X2, Y2);
      t3 = Fp2.mul(t3, t4);
      t4 = Fp2.add(t0, t1);
      t3 = Fp2.sub(t3, t4);
      t4 = Fp2.add(X1, Z1);
      let t5 = Fp2.add(X2, Z2);
      t4 = Fp2.mul(t4, t5);
      t5 = Fp2.add(t0, t2);
      t4 = Fp2.sub(t4, t5);
      t5 = Fp2.add(Y1, Z1);
      X3 = Fp2.add(Y2, Z2);
      t5 = Fp2.mul(t5, X3);
      X3 = Fp2.add(t1, t2);
      t5 = Fp2.sub(t5, X3);
      Z3 = mulA(t4);
      X3 = Fp2.mul(b3, t2);
      Z3 = Fp2.add(X3, Z3);
      X3 = Fp2.sub(t1, Z3);
      Z3 = Fp2.add(t1, Z3);
      Y3 = Fp2.mul(X3, Z3);
      t1 = Fp2.add(t0, t0);
      t1 = Fp2.add(t1, t0);
      t2 = mulA(t2);
      t4 = Fp2.mul(b3, t4);
      t1 = Fp2.add(t1, t2);
      t2 = Fp2.sub(t0, t2);
      t2 = mulA(t2);
      t4 = Fp2.add(t4, t2);
      t0 = Fp2.mul(t1, t4);
      Y3 = Fp2.add(Y3, t0);
      t0 = Fp2.mul(t5, t4);
      X3 = Fp2.mul(t3, X3);
      X3 = Fp2.sub(X3, t0);
      t0 = Fp2.mul(t3, t1);
      Z3 = Fp2.mul(t5, Z3);
      Z3 = Fp2.add(Z3, t0);
      return new Point(X3, Y3, Z3);
    }
    subtract(other) {
      aprjpoint(other);
      return this.add(other.negate());
    }
    is0() {
      return this.equals(Point.ZERO);
    }
    /**
     * Constant time multiplication.
     * Uses precomputed tables (signed fixed-window wNAF) when available.
     * Uses scalar blinding and avoids endomorphism splitting in the secret-scalar path.
     * @param scalar - by which the point would be multiplied
     * @returns New point
     */
    multiply(scalar) {
      if (!Fn.isValidNot0(scalar))
        throw new RangeError("invalid scalar: out of range");
      const { p, f } = wnaf.mulSecret(this, scalar, cofactor, normalize);
      return normalize([p, f])[0];
    }
    /**
     * Non-constant-time multiplication. Uses width-4 wNAF with GLV endomorphism splitting
     * when available (two half-width scalars sharing one halved doubling chain).
     * It's faster, but should only be used when you don't care about
     * an exposed secret key e.g. sig verification, which works over *public* keys.
     */
    multiplyUnsafe(scalar) {
      const p = this;
      const sc = scalar;
      if (!Fn.isValid(sc))
        throw new RangeError("invalid scalar: out of range");
      if (sc === _0n6 || p.is0())
        return Point.ZERO;
      if (sc === _1n6)
        return p;
      if (wnaf.hasWindowSize(this))
        return wnaf.mulUnsafe(p, sc, normalize);
      const points = [];
      const scalars = [];
      pushWnafPair(points, scalars, p, sc);
      return mulAddUnsafe(Point, points, scalars);
    }
    /**
     * Non-constant-time double-scalar multiplication `a⋅this + b⋅other` (Strauss–Shamir).
     * Both walks share one doubling chain via {@link mulAddUnsafe}, and GLV endomorphism
     * (when available) halves the chain again by splitting each scalar into two half-width
     * parts. Used by ECDSA verification and public-key recovery for `R = u1⋅G + u2⋅P`.
     * Only for public scalars.
     */
    mulAddUnsafe(a, other, b) {
      aprjpoint(other);
      const points = [];
      const scalars = [];
      pushWnafPair(points, scalars, this, a);
      pushWnafPair(points, scalars, other, b);
      return mulAddUnsafe(Point, points, scalars);
    }
    /**
     * Converts Projective point to affine (x, y) coordinates.
     * (X, Y, Z) ∋ (x=X/Z, y=Y/Z).
     * @param invertedZ - Z^-1 (inverted zero) - optional, precomputation is useful for invertBatch
     */
    toAffine(invertedZ) {
      const p = this;
      let iz = invertedZ;
      if (iz != null && !Fp2.isValid(iz))
        throw new RangeError('"invertedZ" expected valid field element');
      const { X, Y, Z } = p;
      if (Fp2.eql(Z, Fp2.ONE))
        return { x: X, y: Y };
      const is0 = p.is0();
      if (iz == null)
        iz = is0 ? Fp2.ONE : Fp2.inv(Z);
      const x = Fp2.mul(X, iz);
      const y = Fp2.mul(Y, iz);
      const zz = Fp2.mul(Z, iz);
      if (is0)
        return { x: Fp2.ZERO, y: Fp2.ZERO };
      if (!Fp2.eql(zz, Fp2.ONE))
        throw new Error("invZ was invalid");
      return { x, y };
    }
    /**
     * Checks whether Point is free of torsion elements (is in prime subgroup).
     * Always torsion-free for cofactor=1 curves.
     */
    isTorsionFree() {
      if (cofactor === _1n6)
        return true;
      if (isTorsionFree)
        return isTorsionFree(Point, this);
      return wnaf.mulUnsafe(this, CURVE_ORDER).is0();
    }
    clearCofactor() {
      if (cofactor === _1n6)
        return this;
      if (clearCofactor)
        return clearCofactor(Point, this);
      return cofactor < Fn.ORDER ? this.multiplyUnsafe(cofactor) : wnaf.mulUnsafe(this, cofactor, normalize);
    }
    isSmallOrder() {
      if (cofactor === _1n6)
        return this.is0();
      return this.clearCofactor().is0();
    }
    toBytes(isCompressed = true) {
      abool2(isCompressed, "isCompressed");
      this.assertValidity();
      return encodePoint(Point, this, isCompressed);
    }
    toHex(isCompressed = true) {
      return bytesToHex2(this.toBytes(isCompressed));
    }
    toString() {
      return `<Point ${this.is0() ? "ZERO" : this.toHex()}>`;
    }
  }
  const normalize = (points) => normalizeZ(Point, points);
  const wnaf = new ScalarMultiplier(Point, randomBytes3);
  if (wnaf.bits >= 6)
    Point.BASE.precompute(6);
  Object.freeze(Point.prototype);
  Object.freeze(Point);
  return Point;
}
function pprefix(hasEvenY) {
  return Uint8Array.of(hasEvenY ? 2 : 3);
}
function getWLengths(Fp2, Fn) {
  return {
    secretKey: Fn.BYTES,
    publicKey: 1 + Fp2.BYTES,
    publicKeyUncompressed: 1 + 2 * Fp2.BYTES,
    publicKeyHasPrefix: true,
    // Raw compact `(r || s)` signature width; DER and recovered signatures use
    // different lengths outside this helper.
    signature: 2 * Fn.BYTES
  };
}
function ecdh(Point, ecdhOpts = {}) {
  validatePointCons(Point);
  validateObject(ecdhOpts, {}, { randomBytes: "function" });
  const { Fn } = Point;
  const randomBytes_ = _getOwnOption(ecdhOpts, "randomBytes") ?? randomBytes2;
  const lengths = Object.assign(getWLengths(Point.Fp, Fn), {
    seed: Math.max(getMinHashLength(Fn.ORDER), 16)
  });
  function isValidSecretKey(secretKey) {
    try {
      const num = Fn.fromBytes(secretKey);
      return Fn.isValidNot0(num);
    } catch (error) {
      return false;
    }
  }
  function isValidPublicKey(publicKey, isCompressed) {
    const { publicKey: comp, publicKeyUncompressed } = lengths;
    if (isCompressed !== void 0)
      abool2(isCompressed, "isCompressed");
    try {
      const l = publicKey.length;
      if (isCompressed === true && l !== comp)
        return false;
      if (isCompressed === false && l !== publicKeyUncompressed)
        return false;
      return !Point.fromBytes(publicKey).is0();
    } catch (error) {
      return false;
    }
  }
  function randomSecretKey(seed) {
    seed = seed === void 0 ? randomBytes_(lengths.seed) : seed;
    return mapHashToField(abytes2(seed, lengths.seed, "seed"), Fn.ORDER);
  }
  function getPublicKey(secretKey, isCompressed = true) {
    return Point.BASE.multiply(Fn.fromBytes(secretKey)).toBytes(isCompressed);
  }
  function isProbPub(item) {
    const { secretKey, publicKey, publicKeyUncompressed } = lengths;
    const allowedLengths = Fn._lengths;
    if (!isBytes2(item))
      return void 0;
    const l = abytes2(item, void 0, "key").length;
    const isPub = l === publicKey || l === publicKeyUncompressed;
    const isSec = l === secretKey || !!allowedLengths?.includes(l);
    if (isPub && isSec)
      return void 0;
    return isPub;
  }
  function getSharedSecret(secretKeyA, publicKeyB, isCompressed = true) {
    if (isProbPub(secretKeyA) === true)
      throw new Error("first arg must be private key");
    if (isProbPub(publicKeyB) === false)
      throw new Error("second arg must be public key");
    const s = Fn.fromBytes(secretKeyA);
    const b = Point.fromBytes(publicKeyB);
    if (b.is0())
      throw new Error("invalid public key: point at infinity");
    return b.multiply(s).toBytes(isCompressed);
  }
  const utils = {
    isValidSecretKey,
    isValidPublicKey,
    randomSecretKey
  };
  const keygen = createKeygen(randomSecretKey, getPublicKey);
  Object.freeze(utils);
  Object.freeze(lengths);
  return Object.freeze({ getPublicKey, getSharedSecret, keygen, Point, utils, lengths });
}
function ecdsa(Point, hash2, ecdsaOpts = {}) {
  validatePointCons(Point);
  const hash_ = hash2;
  ahash(hash_);
  validateObject(ecdsaOpts, {}, {
    hmac: "function",
    lowS: "boolean",
    randomBytes: "function",
    bits2int: "function",
    bits2int_modN: "function"
  });
  const opts = /* @__PURE__ */ Object.create(null);
  for (const k of ["hmac", "lowS", "randomBytes", "bits2int", "bits2int_modN"]) {
    const v = _getOwnOption(ecdsaOpts, k);
    if (v !== void 0)
      opts[k] = v;
  }
  const randomBytes3 = opts.randomBytes === void 0 ? randomBytes2 : opts.randomBytes;
  const hmac2 = opts.hmac === void 0 ? (key, msg) => hmac(hash_, key, msg) : opts.hmac;
  const { Fp: Fp2, Fn } = Point;
  const { ORDER: CURVE_ORDER, BITS: fnBits } = Fn;
  const blindLength = getMinHashLength(CURVE_ORDER);
  const csprng = probeRandomBytes(randomBytes3, blindLength);
  const { keygen, getPublicKey, getSharedSecret, utils, lengths } = ecdh(Point, opts);
  const defaultSigOpts = {
    prehash: true,
    lowS: typeof opts.lowS === "boolean" ? opts.lowS : true,
    format: "compact",
    extraEntropy: false
  };
  const hasLargeRecoveryLifts = CURVE_ORDER * _2n4 + _1n6 < Fp2.ORDER;
  function isBiggerThanHalfOrder(number) {
    const HALF = CURVE_ORDER >> _1n6;
    return number > HALF;
  }
  function validateRS(title, num) {
    if (!Fn.isValidNot0(num))
      throw new Error(`invalid signature ${title}: out of range 1..Point.Fn.ORDER`);
    return num;
  }
  function assertFieldSignIsSupported() {
    if (!Fp2.isOdd)
      throw new Error("Field doesn't support isOdd");
  }
  function getRecoveryBit(x, y, r) {
    assertFieldSignIsSupported();
    return (x === r ? 0 : 2) | Number(Fp2.isOdd(y));
  }
  function assertRecoverableCurve() {
    if (hasLargeRecoveryLifts)
      throw new Error('"recovered" sig type is not supported for cofactor >2 curves');
  }
  function validateSigLength(bytes, format) {
    validateSigFormat(format);
    const size = lengths.signature;
    const sizer = format === "compact" ? size : format === "recovered" ? size + 1 : void 0;
    return abytes2(bytes, sizer);
  }
  class Signature {
    r;
    s;
    recovery;
    constructor(r, s, recovery) {
      this.r = validateRS("r", r);
      this.s = validateRS("s", s);
      if (recovery != null) {
        assertRecoverableCurve();
        if (![0, 1, 2, 3].includes(recovery))
          throw new Error("invalid recovery id");
        this.recovery = recovery;
      }
      Object.freeze(this);
    }
    static fromBytes(bytes, format = defaultSigOpts.format) {
      validateSigLength(bytes, format);
      let recid;
      if (format === "der") {
        if (bytes.length > 2 * Fn.BYTES + 16)
          throw new DER.Err("invalid signature: DER signature too long");
        const { r: r2, s: s2 } = DER.toSig(abytes2(bytes), Fn.BYTES + 1);
        return new Signature(r2, s2);
      }
      if (format === "recovered") {
        recid = bytes[0];
        format = "compact";
        bytes = bytes.subarray(1);
      }
      const L = lengths.signature / 2;
      const r = bytes.subarray(0, L);
      const s = bytes.subarray(L, L * 2);
      return new Signature(Fn.fromBytes(r), Fn.fromBytes(s), recid);
    }
    static fromHex(hex3, format) {
      return this.fromBytes(hexToBytes2(hex3), format);
    }
    assertRecovery() {
      const { recovery } = this;
      if (recovery == null)
        throw new Error("invalid recovery id: must be present");
      return recovery;
    }
    addRecoveryBit(recovery) {
      return new Signature(this.r, this.s, recovery);
    }
    // Unlike the top-level helper below, this method expects a digest that has
    // already been hashed to the curve's message representative.
    recoverPublicKey(messageHash) {
      const { r, s } = this;
      const recovery = this.assertRecovery();
      const radj = recovery === 2 || recovery === 3 ? r + CURVE_ORDER : r;
      if (!Fp2.isValid(radj))
        throw new Error("invalid recovery id: sig.r+curve.n != R.x");
      const x = Fp2.toBytes(radj);
      const R = Point.fromBytes(concatBytes2(pprefix((recovery & 1) === 0), x));
      const ir = Fn.inv(radj);
      const h = bits2int_modN(abytes2(messageHash, void 0, "msgHash"));
      const u1 = Fn.create(-h * ir);
      const u2 = Fn.create(s * ir);
      const Q = Point.BASE.mulAddUnsafe(u1, R, u2);
      if (Q.is0())
        throw new Error("invalid recovery: point at infinify");
      Q.assertValidity();
      return Q;
    }
    // Signatures should be low-s, to prevent malleability.
    hasHighS() {
      return isBiggerThanHalfOrder(this.s);
    }
    toBytes(format = defaultSigOpts.format) {
      validateSigFormat(format);
      if (format === "der")
        return hexToBytes2(DER.hexFromSig(this));
      const { r, s } = this;
      const rb = Fn.toBytes(r);
      const sb = Fn.toBytes(s);
      if (format === "recovered") {
        assertRecoverableCurve();
        return concatBytes2(Uint8Array.of(this.assertRecovery()), rb, sb);
      }
      return concatBytes2(rb, sb);
    }
    toHex(format) {
      return bytesToHex2(this.toBytes(format));
    }
  }
  Object.freeze(Signature.prototype);
  Object.freeze(Signature);
  const bits2int = opts.bits2int === void 0 ? function bits2int_def(bytes) {
    if (bytes.length > 8192)
      throw new Error("input is too large");
    const num = bytesToNumberBE(bytes);
    const delta = bytes.length * 8 - fnBits;
    return delta > 0 ? num >> BigInt(delta) : num;
  } : opts.bits2int;
  const bits2int_modN = opts.bits2int_modN === void 0 ? function bits2int_modN_def(bytes) {
    return Fn.create(bits2int(bytes));
  } : opts.bits2int_modN;
  const ORDER_MASK = bitMask(fnBits);
  function int2octets(num) {
    aInRange("num < 2^" + fnBits, num, _0n6, ORDER_MASK);
    return Fn.toBytes(num);
  }
  function validateMsgAndHash(message, prehash) {
    abytes2(message, void 0, "message");
    return prehash ? abytes2(hash_(message), void 0, "prehashed message") : message;
  }
  function prepSig(message, secretKey, opts2) {
    const { lowS, prehash, extraEntropy, format } = validateSigOpts(opts2, defaultSigOpts);
    message = validateMsgAndHash(message, prehash);
    const h1int = bits2int_modN(message);
    const d = Fn.fromBytes(secretKey);
    if (!Fn.isValidNot0(d))
      throw new Error("invalid private key");
    const seedArgs = [int2octets(d), int2octets(h1int)];
    if (extraEntropy !== false) {
      const e = extraEntropy === true ? randomBytes3(lengths.secretKey) : extraEntropy;
      seedArgs.push(abytes2(e, void 0, "extraEntropy"));
    }
    const seed = concatBytes2(...seedArgs);
    const m = h1int;
    function k2sig(kBytes) {
      const k = bits2int(kBytes);
      if (!Fn.isValidNot0(k))
        return;
      const q = Point.BASE.multiply(k).toAffine();
      const r = Fn.create(q.x);
      if (r === _0n6)
        return;
      let s;
      if (csprng !== void 0) {
        const b = bytesToNumberBE(mapHashToField(csprng(blindLength), CURVE_ORDER));
        const ibk = Fn.inv(Fn.mul(b, k));
        const bm = Fn.mul(b, m);
        const bd = Fn.mul(b, d);
        s = Fn.create(ibk * Fn.create(bm + bd * r));
      } else {
        const ik = invertCt(k, CURVE_ORDER);
        s = Fn.create(ik * Fn.create(m + r * d));
      }
      if (s === _0n6)
        return;
      let recovery = getRecoveryBit(q.x, q.y, r);
      let normS = s;
      if (lowS && isBiggerThanHalfOrder(s)) {
        normS = Fn.neg(s);
        recovery ^= 1;
      }
      return new Signature(r, normS, hasLargeRecoveryLifts ? void 0 : recovery);
    }
    return { seed, k2sig, format };
  }
  function sign(message, secretKey, opts2 = {}) {
    const { seed, k2sig, format } = prepSig(message, secretKey, opts2);
    const drbg = createHmacDrbg(hash_.outputLen, Fn.BYTES, hmac2);
    const sig = drbg(seed, k2sig);
    return sig.toBytes(format);
  }
  let publicKeyLengths;
  function getPublicKeyLengths() {
    if (publicKeyLengths !== void 0)
      return publicKeyLengths;
    const res = [];
    const encodings = [
      [Point.BASE, true],
      [Point.BASE, false],
      [Point.ZERO, true]
    ];
    for (const [p, isCompressed] of encodings) {
      try {
        const len = p.toBytes(isCompressed).length;
        if (!res.includes(len))
          res.push(len);
      } catch {
      }
    }
    return publicKeyLengths = res;
  }
  function verify(signature, message, publicKey, opts2 = {}) {
    const { lowS, prehash, format } = validateSigOpts(opts2, defaultSigOpts);
    publicKey = abytes2(publicKey, void 0, "publicKey");
    const pubLens = getPublicKeyLengths();
    if (!pubLens.includes(publicKey.length))
      throw new RangeError(`"publicKey" expected Uint8Array of length ${pubLens.join(" or ")}, got length=${publicKey.length}`);
    message = validateMsgAndHash(message, prehash);
    if (!isBytes2(signature)) {
      const end = signature instanceof Signature ? ", use sig.toBytes()" : "";
      throw new TypeError("verify expects Uint8Array signature" + end);
    }
    validateSigLength(signature, format);
    try {
      const sig = Signature.fromBytes(signature, format);
      const P = Point.fromBytes(publicKey);
      if (P.is0())
        return false;
      if (lowS && sig.hasHighS())
        return false;
      const { r, s } = sig;
      const h = bits2int_modN(message);
      const is = Fn.inv(s);
      const u1 = Fn.create(h * is);
      const u2 = Fn.create(r * is);
      const R = Point.BASE.mulAddUnsafe(u1, P, u2);
      if (R.is0())
        return false;
      const q = R.toAffine();
      const v = Fn.create(q.x);
      if (v !== r)
        return false;
      if (format === "recovered" && sig.recovery !== getRecoveryBit(q.x, q.y, r))
        return false;
      return true;
    } catch (e) {
      return false;
    }
  }
  function recoverPublicKey(signature, message, opts2 = {}) {
    const { prehash } = validateSigOpts(opts2, defaultSigOpts);
    message = validateMsgAndHash(message, prehash);
    return Signature.fromBytes(signature, "recovered").recoverPublicKey(message).toBytes();
  }
  return Object.freeze({
    keygen,
    getPublicKey,
    getSharedSecret,
    utils,
    lengths,
    Point,
    sign,
    verify,
    recoverPublicKey,
    Signature,
    hash: hash_
  });
}

// node_modules/@noble/curves/secp256k1.js
var secp256k1_CURVE = {
  p: BigInt("0xfffffffffffffffffffffffffffffffffffffffffffffffffffffffefffffc2f"),
  n: BigInt("0xfffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141"),
  h: BigInt(1),
  a: BigInt(0),
  b: BigInt(7),
  Gx: BigInt("0x79be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798"),
  Gy: BigInt("0x483ada7726a3c4655da4fbfc0e1108a8fd17b448a68554199c47d08ffb10d4b8")
};
var secp256k1_ENDO = {
  beta: BigInt("0x7ae96a2b657c07106e64479eac3434e99cf0497512f58995c1396c28719501ee"),
  basises: [
    [BigInt("0x3086d221a7d46bcde86c90e49284eb15"), -BigInt("0xe4437ed6010e88286f547fa90abfe4c3")],
    [BigInt("0x114ca50f7a8e2f3f657c1108d9d44cfd8"), BigInt("0x3086d221a7d46bcde86c90e49284eb15")]
  ]
};
var _2n5 = /* @__PURE__ */ BigInt(2);
function sqrtMod(y) {
  const P = secp256k1_CURVE.p;
  const _3n3 = BigInt(3), _6n = BigInt(6), _11n = BigInt(11), _22n = BigInt(22);
  const _23n = BigInt(23), _44n = BigInt(44), _88n = BigInt(88);
  const b2 = y * y * y % P;
  const b3 = b2 * b2 * y % P;
  const b6 = pow2(b3, _3n3, P) * b3 % P;
  const b9 = pow2(b6, _3n3, P) * b3 % P;
  const b11 = pow2(b9, _2n5, P) * b2 % P;
  const b22 = pow2(b11, _11n, P) * b11 % P;
  const b44 = pow2(b22, _22n, P) * b22 % P;
  const b88 = pow2(b44, _44n, P) * b44 % P;
  const b176 = pow2(b88, _88n, P) * b88 % P;
  const b220 = pow2(b176, _44n, P) * b44 % P;
  const b223 = pow2(b220, _3n3, P) * b3 % P;
  const t1 = pow2(b223, _23n, P) * b22 % P;
  const t2 = pow2(t1, _6n, P) * b2 % P;
  const root = pow2(t2, _2n5, P);
  if (!Fpk1.eql(Fpk1.sqr(root), y))
    throw new Error("Cannot find square root");
  return root;
}
var Fpk1 = /* @__PURE__ */ Field(secp256k1_CURVE.p, { sqrt: sqrtMod });
var Pointk1 = /* @__PURE__ */ weierstrass(secp256k1_CURVE, {
  Fp: Fpk1,
  endo: secp256k1_ENDO
});
var secp256k1 = /* @__PURE__ */ ecdsa(Pointk1, sha256);

// node_modules/@noble/hashes/blake2.js
var swapWordsIfBE = swap32IfBE;
var _BLAKE2 = class {
  S;
  buffer;
  buffer32;
  words;
  finished = false;
  destroyed = false;
  length = 0;
  pos = 0;
  blockLen;
  outputLen;
  canXOF = false;
  constructor(blockLen, outputLen, words) {
    anumber(blockLen);
    anumber(outputLen);
    this.blockLen = blockLen;
    this.outputLen = outputLen;
    this.buffer = new Uint8Array(blockLen);
    this.words = words || Uint32Array;
    this.buffer32 = new this.words(this.buffer.buffer, 0, blockLen >>> 2);
  }
  update(data) {
    aexists(this);
    abytes(data);
    const { blockLen, buffer, buffer32 } = this;
    const len = data.length;
    const offset = data.byteOffset;
    const buf = data.buffer;
    for (let pos = 0; pos < len; ) {
      if (this.pos === blockLen) {
        swapWordsIfBE(buffer32);
        this.compress(buffer32, 0, false);
        swapWordsIfBE(buffer32);
        this.pos = 0;
      }
      const take = Math.min(blockLen - this.pos, len - pos);
      const dataOffset = offset + pos;
      if (isLE && take === blockLen && !(dataOffset % 4) && pos + take < len) {
        const data32 = new this.words(buf, dataOffset, Math.floor((len - pos) / 4));
        for (let pos32 = 0; pos + blockLen < len; pos32 += buffer32.length, pos += blockLen) {
          this.length += blockLen;
          this.compress(data32, pos32, false);
        }
        continue;
      }
      buffer.set(pos === 0 && take === len ? data : data.subarray(pos, pos + take), this.pos);
      this.pos += take;
      this.length += take;
      pos += take;
    }
    return this;
  }
  digestInto(out) {
    aexists(this);
    aoutput(out, this);
    if (out.byteOffset & 3)
      throw new RangeError('"output" expected 4-byte aligned byteOffset, got ' + out.byteOffset);
    const { pos, buffer32 } = this;
    this.finished = true;
    this.buffer.fill(0, pos);
    swapWordsIfBE(buffer32);
    this.compress(buffer32, 0, true);
    swapWordsIfBE(buffer32);
    const state = this.get();
    const out32 = out === this.buffer ? buffer32 : u32(out);
    const full = Math.floor(this.outputLen / 4);
    for (let i = 0; i < full; i++)
      out32[i] = swap8IfBE(state[i]);
    const tail = this.outputLen % 4;
    if (!tail)
      return;
    const off = full * 4;
    const word = state[full];
    for (let i = 0; i < tail; i++)
      out[off + i] = word >>> 8 * i;
  }
  digest() {
    const { buffer, outputLen } = this;
    this.digestInto(buffer);
    const res = buffer.slice(0, outputLen);
    this.destroy();
    return res;
  }
  _cloneInto(to) {
    const { buffer, length, finished, destroyed, outputLen, pos } = this;
    to ||= new this.constructor({ dkLen: outputLen });
    if (this.S)
      to.S.set(this.S);
    to.buffer.set(buffer);
    to.destroyed = destroyed;
    to.finished = finished;
    to.length = length;
    to.pos = pos;
    to.outputLen = outputLen;
    return to;
  }
  clone() {
    return this._cloneInto();
  }
};

// node_modules/@noble/hashes/blake3.js
var B3_Flags = {
  CHUNK_START: 1,
  CHUNK_END: 2,
  PARENT: 4,
  ROOT: 8,
  KEYED_HASH: 16,
  DERIVE_KEY_CONTEXT: 32,
  DERIVE_KEY_MATERIAL: 64
};
var B3_IV = /* @__PURE__ */ SHA256_IV.slice();
var B3_IV32 = /* @__PURE__ */ new Int32Array(B3_IV);
var B3_KEYS = ["dkLen", "key", "context"];
var swapWordsIfBE2 = swap32IfBE;
function b3Compress(msg, offset, cv, dst, t0, t1, blockLen, flags, full) {
  t0 |= 0;
  t1 |= 0;
  blockLen |= 0;
  flags |= 0;
  let v0 = cv[0] | 0, v1 = cv[1] | 0, v2 = cv[2] | 0, v3 = cv[3] | 0;
  let v4 = cv[4] | 0, v5 = cv[5] | 0, v6 = cv[6] | 0, v7 = cv[7] | 0;
  let v8 = 1779033703, v9 = -1150833019, v10 = 1013904242, v11 = -1521486534;
  let v12 = t0, v13 = t1, v14 = blockLen, v15 = flags;
  let m0 = msg[offset] | 0, m1 = msg[offset + 1] | 0, m2 = msg[offset + 2] | 0, m3 = msg[offset + 3] | 0;
  let m4 = msg[offset + 4] | 0, m5 = msg[offset + 5] | 0, m6 = msg[offset + 6] | 0, m7 = msg[offset + 7] | 0;
  let m8 = msg[offset + 8] | 0, m9 = msg[offset + 9] | 0, m10 = msg[offset + 10] | 0, m11 = msg[offset + 11] | 0;
  let m12 = msg[offset + 12] | 0, m13 = msg[offset + 13] | 0, m14 = msg[offset + 14] | 0, m15 = msg[offset + 15] | 0;
  for (let i = 0, t = 0; i < 4; i++) {
    v0 = (v0 + m0 | 0) + v4 | 0;
    v1 = (v1 + m2 | 0) + v5 | 0;
    v2 = (v2 + m4 | 0) + v6 | 0;
    v3 = (v3 + m6 | 0) + v7 | 0;
    v12 ^= v0;
    v12 = v12 >>> 16 | v12 << 16;
    v13 ^= v1;
    v13 = v13 >>> 16 | v13 << 16;
    v14 ^= v2;
    v14 = v14 >>> 16 | v14 << 16;
    v15 ^= v3;
    v15 = v15 >>> 16 | v15 << 16;
    v8 = v8 + v12 | 0;
    v9 = v9 + v13 | 0;
    v10 = v10 + v14 | 0;
    v11 = v11 + v15 | 0;
    v4 ^= v8;
    v4 = v4 >>> 12 | v4 << 20;
    v5 ^= v9;
    v5 = v5 >>> 12 | v5 << 20;
    v6 ^= v10;
    v6 = v6 >>> 12 | v6 << 20;
    v7 ^= v11;
    v7 = v7 >>> 12 | v7 << 20;
    v0 = (v0 + m1 | 0) + v4 | 0;
    v1 = (v1 + m3 | 0) + v5 | 0;
    v2 = (v2 + m5 | 0) + v6 | 0;
    v3 = (v3 + m7 | 0) + v7 | 0;
    v12 ^= v0;
    v12 = v12 >>> 8 | v12 << 24;
    v13 ^= v1;
    v13 = v13 >>> 8 | v13 << 24;
    v14 ^= v2;
    v14 = v14 >>> 8 | v14 << 24;
    v15 ^= v3;
    v15 = v15 >>> 8 | v15 << 24;
    v8 = v8 + v12 | 0;
    v9 = v9 + v13 | 0;
    v10 = v10 + v14 | 0;
    v11 = v11 + v15 | 0;
    v4 ^= v8;
    v4 = v4 >>> 7 | v4 << 25;
    v5 ^= v9;
    v5 = v5 >>> 7 | v5 << 25;
    v6 ^= v10;
    v6 = v6 >>> 7 | v6 << 25;
    v7 ^= v11;
    v7 = v7 >>> 7 | v7 << 25;
    v0 = (v0 + m8 | 0) + v5 | 0;
    v1 = (v1 + m10 | 0) + v6 | 0;
    v2 = (v2 + m12 | 0) + v7 | 0;
    v3 = (v3 + m14 | 0) + v4 | 0;
    v15 ^= v0;
    v15 = v15 >>> 16 | v15 << 16;
    v12 ^= v1;
    v12 = v12 >>> 16 | v12 << 16;
    v13 ^= v2;
    v13 = v13 >>> 16 | v13 << 16;
    v14 ^= v3;
    v14 = v14 >>> 16 | v14 << 16;
    v10 = v10 + v15 | 0;
    v11 = v11 + v12 | 0;
    v8 = v8 + v13 | 0;
    v9 = v9 + v14 | 0;
    v5 ^= v10;
    v5 = v5 >>> 12 | v5 << 20;
    v6 ^= v11;
    v6 = v6 >>> 12 | v6 << 20;
    v7 ^= v8;
    v7 = v7 >>> 12 | v7 << 20;
    v4 ^= v9;
    v4 = v4 >>> 12 | v4 << 20;
    v0 = (v0 + m9 | 0) + v5 | 0;
    v1 = (v1 + m11 | 0) + v6 | 0;
    v2 = (v2 + m13 | 0) + v7 | 0;
    v3 = (v3 + m15 | 0) + v4 | 0;
    v15 ^= v0;
    v15 = v15 >>> 8 | v15 << 24;
    v12 ^= v1;
    v12 = v12 >>> 8 | v12 << 24;
    v13 ^= v2;
    v13 = v13 >>> 8 | v13 << 24;
    v14 ^= v3;
    v14 = v14 >>> 8 | v14 << 24;
    v10 = v10 + v15 | 0;
    v11 = v11 + v12 | 0;
    v8 = v8 + v13 | 0;
    v9 = v9 + v14 | 0;
    v5 ^= v10;
    v5 = v5 >>> 7 | v5 << 25;
    v6 ^= v11;
    v6 = v6 >>> 7 | v6 << 25;
    v7 ^= v8;
    v7 = v7 >>> 7 | v7 << 25;
    v4 ^= v9;
    v4 = v4 >>> 7 | v4 << 25;
    if (i < 3) {
      v0 = (v0 + m2 | 0) + v4 | 0;
      v1 = (v1 + m3 | 0) + v5 | 0;
      v2 = (v2 + m7 | 0) + v6 | 0;
      v3 = (v3 + m4 | 0) + v7 | 0;
      v12 ^= v0;
      v12 = v12 >>> 16 | v12 << 16;
      v13 ^= v1;
      v13 = v13 >>> 16 | v13 << 16;
      v14 ^= v2;
      v14 = v14 >>> 16 | v14 << 16;
      v15 ^= v3;
      v15 = v15 >>> 16 | v15 << 16;
      v8 = v8 + v12 | 0;
      v9 = v9 + v13 | 0;
      v10 = v10 + v14 | 0;
      v11 = v11 + v15 | 0;
      v4 ^= v8;
      v4 = v4 >>> 12 | v4 << 20;
      v5 ^= v9;
      v5 = v5 >>> 12 | v5 << 20;
      v6 ^= v10;
      v6 = v6 >>> 12 | v6 << 20;
      v7 ^= v11;
      v7 = v7 >>> 12 | v7 << 20;
      v0 = (v0 + m6 | 0) + v4 | 0;
      v1 = (v1 + m10 | 0) + v5 | 0;
      v2 = (v2 + m0 | 0) + v6 | 0;
      v3 = (v3 + m13 | 0) + v7 | 0;
      v12 ^= v0;
      v12 = v12 >>> 8 | v12 << 24;
      v13 ^= v1;
      v13 = v13 >>> 8 | v13 << 24;
      v14 ^= v2;
      v14 = v14 >>> 8 | v14 << 24;
      v15 ^= v3;
      v15 = v15 >>> 8 | v15 << 24;
      v8 = v8 + v12 | 0;
      v9 = v9 + v13 | 0;
      v10 = v10 + v14 | 0;
      v11 = v11 + v15 | 0;
      v4 ^= v8;
      v4 = v4 >>> 7 | v4 << 25;
      v5 ^= v9;
      v5 = v5 >>> 7 | v5 << 25;
      v6 ^= v10;
      v6 = v6 >>> 7 | v6 << 25;
      v7 ^= v11;
      v7 = v7 >>> 7 | v7 << 25;
      v0 = (v0 + m1 | 0) + v5 | 0;
      v1 = (v1 + m12 | 0) + v6 | 0;
      v2 = (v2 + m9 | 0) + v7 | 0;
      v3 = (v3 + m15 | 0) + v4 | 0;
      v15 ^= v0;
      v15 = v15 >>> 16 | v15 << 16;
      v12 ^= v1;
      v12 = v12 >>> 16 | v12 << 16;
      v13 ^= v2;
      v13 = v13 >>> 16 | v13 << 16;
      v14 ^= v3;
      v14 = v14 >>> 16 | v14 << 16;
      v10 = v10 + v15 | 0;
      v11 = v11 + v12 | 0;
      v8 = v8 + v13 | 0;
      v9 = v9 + v14 | 0;
      v5 ^= v10;
      v5 = v5 >>> 12 | v5 << 20;
      v6 ^= v11;
      v6 = v6 >>> 12 | v6 << 20;
      v7 ^= v8;
      v7 = v7 >>> 12 | v7 << 20;
      v4 ^= v9;
      v4 = v4 >>> 12 | v4 << 20;
      v0 = (v0 + m11 | 0) + v5 | 0;
      v1 = (v1 + m5 | 0) + v6 | 0;
      v2 = (v2 + m14 | 0) + v7 | 0;
      v3 = (v3 + m8 | 0) + v4 | 0;
      v15 ^= v0;
      v15 = v15 >>> 8 | v15 << 24;
      v12 ^= v1;
      v12 = v12 >>> 8 | v12 << 24;
      v13 ^= v2;
      v13 = v13 >>> 8 | v13 << 24;
      v14 ^= v3;
      v14 = v14 >>> 8 | v14 << 24;
      v10 = v10 + v15 | 0;
      v11 = v11 + v12 | 0;
      v8 = v8 + v13 | 0;
      v9 = v9 + v14 | 0;
      v5 ^= v10;
      v5 = v5 >>> 7 | v5 << 25;
      v6 ^= v11;
      v6 = v6 >>> 7 | v6 << 25;
      v7 ^= v8;
      v7 = v7 >>> 7 | v7 << 25;
      v4 ^= v9;
      v4 = v4 >>> 7 | v4 << 25;
      t = m0;
      m0 = m3;
      m3 = m12;
      m12 = m11;
      m11 = t;
      t = m1;
      m1 = m4;
      m4 = m13;
      m13 = m15;
      m15 = t;
      t = m2;
      m2 = m10;
      m10 = m9;
      m9 = m5;
      m5 = t;
      t = m6;
      m6 = m7;
      m7 = m14;
      m14 = m8;
      m8 = t;
    }
  }
  if (full) {
    dst[8] = v8 ^ cv[0];
    dst[9] = v9 ^ cv[1];
    dst[10] = v10 ^ cv[2];
    dst[11] = v11 ^ cv[3];
    dst[12] = v12 ^ cv[4];
    dst[13] = v13 ^ cv[5];
    dst[14] = v14 ^ cv[6];
    dst[15] = v15 ^ cv[7];
  }
  dst[0] = v0 ^ v8;
  dst[1] = v1 ^ v9;
  dst[2] = v2 ^ v10;
  dst[3] = v3 ^ v11;
  dst[4] = v4 ^ v12;
  dst[5] = v5 ^ v13;
  dst[6] = v6 ^ v14;
  dst[7] = v7 ^ v15;
}
var B3_CHUNK_WORDS = /* @__PURE__ */ new Int32Array(24);
var b3ChunkBusy = false;
function b3LoadBlock(input, inputOffset, blockLen, w) {
  let pos = 0;
  let i = 8;
  for (; pos + 4 <= blockLen; pos += 4, i++) {
    const o = inputOffset + pos;
    w[i] = input[o] | input[o + 1] << 8 | input[o + 2] << 16 | input[o + 3] << 24;
  }
  if (pos < blockLen) {
    let word = 0;
    for (let shift = 0; pos < blockLen; pos++, shift += 8)
      word |= input[inputOffset + pos] << shift;
    w[i++] = word;
  }
  for (; i < 24; i++)
    w[i] = 0;
}
function b3HashChunkCore(input, len, w) {
  let flags = B3_Flags.CHUNK_START;
  let cv = B3_IV32;
  let offset = 0;
  if (isLE && len > 64 && !(input.byteOffset & 3)) {
    const input32 = new Int32Array(input.buffer, input.byteOffset, len >>> 2);
    for (; len - offset > 64; offset += 64, flags = 0, cv = w)
      b3Compress(input32, offset >>> 2, cv, w, 0, 0, 64, flags, false);
  } else {
    for (; len - offset > 64; offset += 64, flags = 0, cv = w) {
      b3LoadBlock(input, offset, 64, w);
      b3Compress(w, 8, cv, w, 0, 0, 64, flags, false);
    }
  }
  const blockLen = len - offset;
  b3LoadBlock(input, offset, blockLen, w);
  b3Compress(w, 8, cv, w, 0, 0, blockLen, flags | B3_Flags.CHUNK_END | B3_Flags.ROOT, false);
  const out = new Uint8Array(32);
  for (let i = 0; i < 8; i++) {
    const word = w[i];
    const pos = i * 4;
    out[pos] = word;
    out[pos + 1] = word >>> 8;
    out[pos + 2] = word >>> 16;
    out[pos + 3] = word >>> 24;
  }
  return out;
}
function b3HashChunk(input, len) {
  const shared = !b3ChunkBusy;
  const w = shared ? B3_CHUNK_WORDS : new Int32Array(24);
  if (shared)
    b3ChunkBusy = true;
  try {
    return b3HashChunkCore(input, len, w);
  } finally {
    for (let i = 0; i < 24; i++)
      w[i] = 0;
    if (shared)
      b3ChunkBusy = false;
  }
}
var _BLAKE3 = class __BLAKE3 extends _BLAKE2 {
  canXOF = true;
  chunkPos = 0;
  // Position of current block in chunk
  // How many chunks we already have; exact while this stays within
  // JS's safe-integer range.
  chunksDone = 0;
  flags = 0 | 0;
  IV;
  state;
  stack = [];
  // Output
  posOut = 0;
  bufferOut32 = new Int32Array(16);
  bufferOut;
  // Index of output chunk; exact while this stays within JS's
  // safe-integer range.
  chunkOut = 0;
  enableXOF = true;
  constructor(opts, flags = 0) {
    const o = opts === void 0 ? void 0 : checkOpts({}, opts, "opts", B3_KEYS);
    super(64, o === void 0 || o.dkLen === void 0 ? 32 : o.dkLen, Int32Array);
    const key = o?.key;
    const context = o?.context;
    const hasContext = context !== void 0;
    if (key !== void 0) {
      if (hasContext)
        throw new Error('cannot use both "key" and "context"');
      abytes(key, 32, "key");
      const k = copyBytes(key);
      this.IV = u32(k);
      swap32IfBE(this.IV);
      this.flags = flags | B3_Flags.KEYED_HASH;
    } else if (hasContext) {
      abytes(context, void 0, "context");
      const ctx = context;
      const contextKey = new __BLAKE3({ dkLen: 32 }, B3_Flags.DERIVE_KEY_CONTEXT).update(ctx).digest();
      this.IV = u32(contextKey);
      swap32IfBE(this.IV);
      this.flags = flags | B3_Flags.DERIVE_KEY_MATERIAL;
    } else {
      this.IV = B3_IV;
      this.flags = flags;
    }
    this.state = new Int32Array(8);
    this.state.set(this.IV);
    this.bufferOut = u8(this.bufferOut32);
  }
  // _BLAKE2's scalar-state hooks are unused here: BLAKE3 keeps its tree/XOF state in arrays and
  // copies it directly in _cloneInto().
  get() {
    return [];
  }
  set() {
  }
  compress(buf, bufPos = 0, isLast = false) {
    let flags = this.flags;
    if (!this.chunkPos)
      flags |= B3_Flags.CHUNK_START;
    if (this.chunkPos === 15 || isLast)
      flags |= B3_Flags.CHUNK_END;
    if (!isLast)
      this.pos = this.blockLen;
    const counter = this.chunksDone;
    b3Compress(buf, bufPos, this.state, this.state, fromNumL(counter), fromNumH(counter), this.pos, flags, false);
    this.chunkPos += 1;
    if (this.chunkPos === 16 || isLast) {
      const { IV, stack, buffer32 } = this;
      const chunk = this.state;
      let spare;
      for (let chunks = this.chunksDone + 1; isLast || !(chunks & 1); chunks = Math.floor(chunks / 2)) {
        const left = stack.pop();
        if (!left)
          break;
        buffer32.set(left, 0);
        buffer32.set(chunk, 8);
        chunk.set(IV);
        b3Compress(buffer32, 0, chunk, chunk, 0, 0, 64, this.flags | B3_Flags.PARENT, false);
        if (spare)
          clean(spare);
        spare = left;
      }
      this.chunksDone++;
      this.chunkPos = 0;
      stack.push(chunk);
      const next = spare || new Int32Array(8);
      next.set(IV);
      this.state = next;
    }
    this.pos = 0;
  }
  // Overriding hides _BLAKE2's flat implementation, which would otherwise be inherited
  // and silently miss the tree state (CV stack, chunk counters; get()/set() are stubs here).
  _cloneInto(to) {
    const staleOutput = !!to && to.finished && !to.destroyed;
    to = super._cloneInto(to);
    const { IV, flags, state, chunkPos, posOut, chunkOut, stack, chunksDone } = this;
    to.state.set(state);
    to.stack = stack.map((i) => Int32Array.from(i));
    if (IV === B3_IV) {
      if (to.IV !== B3_IV)
        clean(to.IV);
      to.IV = B3_IV;
    } else if (to.IV === B3_IV) {
      to.IV = IV.slice();
    } else {
      to.IV.set(IV);
    }
    to.flags = flags;
    to.chunkPos = chunkPos;
    to.chunksDone = chunksDone;
    to.posOut = posOut;
    to.chunkOut = chunkOut;
    to.enableXOF = this.enableXOF;
    if (this.finished) {
      to.bufferOut32.set(this.bufferOut32);
    } else if (staleOutput) {
      clean(to.bufferOut32);
    }
    return to;
  }
  destroy() {
    this.destroyed = true;
    clean(this.state, this.buffer32, this.bufferOut32);
    if (this.IV !== B3_IV)
      clean(this.IV);
    clean(...this.stack);
  }
  // Root/XOF compression: rerun the same ROOT inputs with incrementing output
  // counter `t` and materialize all 16 output words.
  b2CompressOut() {
    const { state: s, pos, flags, buffer32, bufferOut32: out32 } = this;
    const outCounter = this.chunkOut++;
    const t0 = fromNumL(outCounter);
    const t1 = fromNumH(outCounter);
    swapWordsIfBE2(buffer32);
    b3Compress(buffer32, 0, s, out32, t0, t1, pos, flags, true);
    swapWordsIfBE2(buffer32);
    swapWordsIfBE2(out32);
    this.posOut = 0;
  }
  finish() {
    if (this.finished)
      return;
    this.finished = true;
    this.buffer.fill(0, this.pos);
    let flags = this.flags | B3_Flags.ROOT;
    if (this.stack.length) {
      flags |= B3_Flags.PARENT;
      swapWordsIfBE2(this.buffer32);
      this.compress(this.buffer32, 0, true);
      swapWordsIfBE2(this.buffer32);
      this.chunksDone = 0;
      this.pos = this.blockLen;
    } else {
      flags |= (!this.chunkPos ? B3_Flags.CHUNK_START : 0) | B3_Flags.CHUNK_END;
    }
    this.flags = flags;
    this.posOut = this.blockLen;
  }
  writeInto(out) {
    aexists(this, false);
    abytes(out);
    this.finish();
    const { blockLen, bufferOut } = this;
    for (let pos = 0, len = out.length; pos < len; ) {
      if (this.posOut >= blockLen)
        this.b2CompressOut();
      const take = Math.min(blockLen - this.posOut, len - pos);
      if (this.posOut === 0 && take === blockLen)
        out.set(bufferOut, pos);
      else
        for (let i = 0; i < take; i++)
          out[pos + i] = bufferOut[this.posOut + i];
      this.posOut += take;
      pos += take;
    }
    return out;
  }
  xofInto(out) {
    if (!this.enableXOF)
      throw new Error("no XOF after digest()");
    return this.writeInto(out);
  }
  xof(bytes) {
    return this.xofInto(new Uint8Array(_checkOutputLength(bytes, "bytes")));
  }
  digestInto(out) {
    aoutput(out, this);
    if (this.finished)
      throw new Error("digest() was already called");
    this.enableXOF = false;
    this.writeInto(out.length === this.outputLen ? out : out.subarray(0, this.outputLen));
    this.destroy();
  }
  digest() {
    aexists(this);
    return _digestOutput(this);
  }
};
var blake3 = /* @__PURE__ */ _wrapShortHash(
  /* @__PURE__ */ _createXOFHasher((opts) => new _BLAKE3(opts)),
  1024,
  b3HashChunk,
  true
);

// src/hash.ts
var AT_ONCE = 512 << 20;
var PIECE = 8 << 20;
var hex2 = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
var inPieces = async (hash2, file, progress) => {
  for (let at = 0; at < file.size; at += PIECE) {
    hash2.update(new Uint8Array(await file.slice(at, at + PIECE).arrayBuffer()));
    await progress(Math.min(1, (at + PIECE) / file.size));
  }
  return hex2(hash2.digest());
};
var subtle = () => globalThis.crypto?.subtle;
var digestOf = async (bytes) => {
  const own = subtle();
  return hex2(own ? new Uint8Array(await own.digest("SHA-256", bytes)) : sha256(bytes));
};
var digest = async (file, progress = () => {
}) => {
  if (!subtle() || file.size > AT_ONCE) return inPieces(sha256.create(), file, progress);
  const found = await digestOf(new Uint8Array(await file.arrayBuffer()));
  await progress(1);
  return found;
};

// src/proof/content.ts
var CAUSES = ["mount", "put", "import", "recovered", "foreign"];
var OPEN_WRITERS = 2;
var MOST_TARGET = 4095;
var OPENING = "wizefs.invalid/opened-content@v1\n";
var causeOf = (reader) => {
  const cause = CAUSES[reader.u8()];
  need(cause, "malformed");
  return cause;
};
var skipMode = (reader) => need(reader.u32() <= 4095, "malformed");
var bare = (reader) => {
  const tag = reader.u8();
  need(tag <= 2, "malformed");
  if (tag === 1) {
    const target = reader.bytes();
    need(target.length > 0 && target.length <= MOST_TARGET, "malformed");
    return { kind: "link", target: charsOf(target) };
  }
  const size = reader.u64();
  const hashes = reader.option(() => ({ blake3: hex(reader.take(32)), sha256: hex(reader.take(32)) }));
  return { kind: tag === 0 ? "file" : "encrypted", size, hashes };
};
var contentOf = (reader) => {
  const content = bare(reader);
  skipMode(reader);
  reader.take(4 + 4 + 8);
  const evidence = reader.u8();
  need(evidence <= OPEN_WRITERS, "malformed");
  need(content.kind === "link" || content.hashes === null === (evidence === OPEN_WRITERS), "malformed");
  return content;
};
var saltOf = (opening) => {
  need(opening.startsWith(OPENING), "badOpening");
  const salt = base64(opening.slice(OPENING.length, -1));
  need(salt.length === 32, "badOpening");
  return salt;
};
var commitmentOf = (salt, sha2562) => hex(hash(text.encode("wizefs commitment v1\0"), salt, fromHex(sha2562)));
var Measured = class {
  file;
  progress = () => {
  };
  #sha256;
  #blake3;
  constructor(file) {
    this.file = file;
  }
  sha256() {
    return this.#sha256 ??= digest(this.file, this.progress);
  }
  blake3() {
    return this.#blake3 ??= inPieces(blake3.create(), this.file, this.progress);
  }
  /** Whether it has these bytes, as they are stored. */
  async isStored(size, hashes, isEncrypted) {
    if (BigInt(this.file.size) !== size) return false;
    return (isEncrypted || await this.sha256() === hashes.sha256) && await this.blake3() === hashes.blake3;
  }
  async isCommitted(commitment, salt) {
    return commitmentOf(salt, await this.sha256()) === commitment;
  }
};

// src/proof/transaction.ts
var OPS = ["put", "remove", "rename", "exchange", "mkdir", "rmdir", "accept"];
var signatureHolds = (bytes, author) => {
  const message = join(text.encode("wizefs tx v1\0"), bytes.subarray(0, -64));
  try {
    return secp256k1.verify(bytes.subarray(-64), message, join(Uint8Array.of(4), author), { lowS: true });
  } catch {
    return false;
  }
};
var changeOf = (reader) => {
  const bucket = hex(reader.take(32));
  const number = Number(reader.u64());
  const cause = causeOf(reader);
  const prior = reader.option(() => hex(reader.take(32)));
  const source = reader.option(() => hex(reader.take(32)));
  const op = OPS[reader.u8() - 1];
  need(op, "malformed");
  const from = op === "rename" || op === "exchange" ? pathOf(reader.bytes()) : null;
  const path = pathOf(reader.bytes());
  need(path !== "" || op === "mkdir", "malformed");
  need(from === null ? !source : from !== "" && !isBelow(from, path) && !isBelow(path, from), "malformed");
  const content = op === "put" || op === "accept" ? contentOf(reader) : null;
  if (op === "mkdir") skipMode(reader);
  return { op, cause, bucket, number, prior, source, path, from, content };
};
var read = ({ bytes, txid, head }) => {
  const reader = new Reader(bytes);
  need(reader.u8() === 1, "malformed");
  need(isChainOf(reader, head.origin), "otherLog");
  need(reader.u8() === 0, "malformed");
  const author = reader.take(64);
  reader.u64();
  const time = reader.time();
  reader.take(16);
  need(reader.u8() === 3, "malformed");
  const change = changeOf(reader);
  reader.take(64);
  reader.end();
  need(signatureHolds(bytes, author), "badAuthor");
  return { txid, index: head.index, author: address(author), time, ...change };
};
var fileOf = (entry) => {
  try {
    return read(entry);
  } catch (error) {
    if (error instanceof Refused && error.why === "malformed") return null;
    throw error;
  }
};
var movesOf = ({ op, path, from }) => {
  if (from === null) return [];
  const there = [path, from];
  return op === "rename" ? [there] : [there, [from, path]];
};
var takesAway = (recorded, path) => {
  if (recorded.content) return path !== recorded.path && isBelow(path, recorded.path);
  if (recorded.op === "remove" || recorded.op === "rmdir") return isBelow(path, recorded.path);
  return movesOf(recorded).some(([, from]) => isBelow(path, from));
};

// src/proof/package/records.ts
var VALUE = 21;
var BODIES = /* @__PURE__ */ new Set([1, 2, 3, 4, 5, 6, 8, 16, 18, VALUE, 23]);
var signedOf = (bytes, origin, tags = BODIES) => {
  const body = new Reader(bytes.subarray(0, -64));
  need(bytes.length <= 65535 && body.u8() === 1 && isChainOf(body, origin), "otherLog");
  const [envelope, author] = [body.u8(), body.take(64)];
  need(envelope <= 1 && signatureHolds(bytes, author), "badAuthor");
  if (envelope === 0) body.u64();
  const [time, who, tag] = [body.time(), charsOf(body.take(16).subarray(8)), envelope === 0 ? body.u8() : null];
  need(tag === null || tags.has(tag), "malformed");
  const txid = hex(hash(Uint8Array.of(0), bytes));
  const signed = { txid, author, time, who, tag, body, key: "", value: new Uint8Array() };
  if (tag !== VALUE) return signed;
  const [key, otherParts, value2] = [body.bytes(), body.u8() + body.u8(), body.option(() => body.bytes())];
  body.end();
  return value2 && !otherParts ? { ...signed, key: charsOf(key), value: value2 } : signed;
};
var KINDS = {
  text: (value2) => typeof value2 === "string" && !/\p{Cs}/u.test(value2),
  number: (value2) => Number.isSafeInteger(value2) && Number(value2) >= 0,
  flag: (value2) => typeof value2 === "boolean",
  list: (value2) => Array.isArray(value2)
};
var fieldsOf = (found, needed, optional2) => {
  const fields2 = Object(found);
  for (const [name, kind] of Object.entries({ ...needed, ...optional2 }))
    need(KINDS[kind](fields2[name]) || name in optional2 && (fields2[name] ?? null) === null, "malformed");
  return fields2;
};
var jsonOf = (value2) => {
  try {
    return JSON.parse(new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(value2));
  } catch {
    return null;
  }
};
var ACTOR = {
  uid: "number",
  user: "text",
  login: "number",
  login_user: "text",
  program: "text",
  node: "text"
};
var actorsOf = (value2) => fieldsOf(jsonOf(value2), { blind: "text", by: "list" }, {}).by.map((actor) => fieldsOf(actor, { via: "text" }, ACTOR));
var noteOf = (value2) => {
  const note = fieldsOf(jsonOf(value2), { path: "text", change: "number", text: "text" }, { path_b64: "text" });
  const path = typeof note.path_b64 === "string" ? base64(note.path_b64) : text.encode(note.path);
  return { number: note.change, path: charsOf(path), note: note.text };
};
var exportOf = (value2) => fieldsOf(jsonOf(value2), { change: "number", note: "number", sha256: "text" }, { stamp: "text", part: "flag" });

// src/proof/anchor.ts
var SHARD = 26;
var ANCHOR = 1;
var utf8 = (bytes) => {
  const decoded = new TextDecoder().decode(bytes);
  need(same(text.encode(decoded), bytes), "malformed");
  return decoded;
};
var anchorIn = ({ name, signature }, head) => {
  const { bytes, head: main } = logProof(utf8(signature));
  const { tag, body, time } = signedOf(bytes, name, /* @__PURE__ */ new Set([SHARD]));
  const shard = utf8(body.bytes());
  need(main.origin === name && tag === SHARD && /^\w[\w.-]{0,254}$/.test(shard) && body.u8() === ANCHOR, "malformed");
  const restarts = body.u32();
  const { origin, size, root } = checkpoint(utf8(body.bytes()));
  body.take(32 * body.u32());
  body.end();
  need(origin === head.origin && size === head.size && same(root, head.root), "otherLog");
  return { shard, restarts, time, main };
};
var idOf = (name) => hex(hash(text.encode(`${name}
`), Uint8Array.of(255), text.encode("wizefs anchor v1\0")).subarray(0, 4));
var claimsAnchor = ({ signatures }) => signatures.some(({ name, id }) => id === idOf(name));
var anchorsOf = (head, isNamed2) => head.signatures.filter(({ name, id }) => isNamed2(name) && id === idOf(name)).map((line2) => {
  const anchor = unlessRefused(() => anchorIn(line2, head));
  need(anchor, "badLogSignature");
  return anchor;
});

// src/proof/state.ts
var keyOf2 = (row) => hash(text.encode("wizefs state v1\0"), row);
var bit = (key, at) => (key[at >> 3] ?? 0) >> 7 - (at & 7) & 1;
var rootOf = ({ leaf, siblings }, key) => {
  let root = leaf ? hash(text.encode("JMT::LeafNode"), leaf[0], leaf[1]) : text.encode("SPARSE_MERKLE_PLACEHOLDER_HASH__");
  siblings.forEach((sibling, up) => {
    const isRight = bit(key, siblings.length - 1 - up) === 1;
    root = hash(text.encode("JMT::IntrnalNode"), ...isRight ? [sibling, root] : [root, sibling]);
  });
  return root;
};
var prove = (found, row, root) => {
  need(found && same(found.row, row), "badState");
  const key = keyOf2(row);
  if (found.leaf && !found.value) {
    const [other] = found.leaf;
    need(!same(other, key), "badState");
    need(
      found.siblings.every((_, at) => bit(other, at) === bit(key, at)),
      "badState"
    );
  }
  need(same(rootOf(found, key), root), "badState");
  return found.value;
};
var WORDS = /* @__PURE__ */ new Map([
  ["empty", 3],
  ["value", 4],
  ["other", 5]
]);
var rowOf = (line2) => {
  const words = line2.split(" ");
  const [, row = "", kind = "", first = "", second = ""] = words;
  need(words.length === WORDS.get(kind), "malformed");
  const bytes = base64(row);
  const value2 = kind === "value" ? base64(first) : null;
  const other = kind === "other" ? [hashOf(first), hashOf(second)] : null;
  return { row: bytes, value: value2, leaf: value2 ? [keyOf2(bytes), hash(value2)] : other, siblings: [] };
};
var rowsOf = (lines) => {
  const rows = [];
  for (const line2 of lines) {
    if (line2.startsWith("row ")) rows.push(rowOf(line2));
    else {
      need(rows.length > 0, "malformed");
      rows.at(-1)?.siblings.push(hashOf(line2));
    }
  }
  return rows;
};
var stateBefore = (entry, block) => {
  const reader = new Reader(entry.bytes);
  need(reader.u8() === 1 && isChainOf(reader, entry.head.origin), "otherLog");
  need(reader.u8() === 2 && reader.u64() === BigInt(block) + 1n, "badState");
  reader.take(32);
  const root = reader.take(32);
  reader.take(28);
  reader.end();
  return root;
};
var isClosed = (value2) => {
  const reader = new Reader(value2);
  need(reader.u8() === 1, "malformed");
  reader.bytes();
  need([1, 2, 3, 4].includes(reader.u8()), "malformed");
  reader.take(64);
  reader.option(() => reader.u32());
  const closed = reader.u8();
  reader.end();
  need(closed <= 1, "malformed");
  return closed === 1;
};
var nodeOf = (reader, txid) => {
  const tag = reader.u8();
  need(tag <= 1, "malformed");
  if (tag === 1) return { txid, folder: reader.take(32), hasMode: reader.option(() => reader.u32()) !== null };
  const put = reader.option(() => hex(reader.take(32)));
  return { txid: put ?? txid, cause: causeOf(reader), content: contentOf(reader) };
};
var entryOf = (value2) => {
  const reader = new Reader(value2);
  need(reader.u8() === 1, "malformed");
  const found = nodeOf(reader, hex(reader.take(32)));
  reader.end();
  return found;
};
var isStateProof = (proof) => proof.startsWith("wizefs.invalid/state-proof@");
var partsOf = (proof, words) => {
  const [[first, ...lines], rest] = split(proof);
  need(first === "wizefs.invalid/state-proof@v1", "notProof");
  const [height = "", ...subject] = ["block", ...words].map((word) => {
    const line2 = lines.shift() ?? "";
    need(line2.startsWith(`${word} `), "malformed");
    return line2.slice(word.length + 1);
  });
  const block = decimal(height);
  const coinbase = logProof(rest);
  return {
    block,
    subject,
    rows: rowsOf(lines),
    root: stateBefore(coinbase, block),
    head: coinbase.head
  };
};
var stateProof = (proof) => {
  const { block, subject, rows, root, head } = partsOf(proof, ["bucket", "path"]);
  const [bucket = "", encoded = ""] = subject;
  const id = fromHex(bucket);
  const path = pathOf(base64(encoded));
  need(path !== "", "malformed");
  const known = prove(rows.shift(), join(text.encode("b"), id), root);
  need(known, "badState");
  let entry = isClosed(known) ? null : { txid: bucket, folder: id, hasMode: false };
  for (const name of path.split("/")) {
    const folder = entry && "folder" in entry ? entry.folder : null;
    const value2 = folder && prove(rows.shift(), join(text.encode("e"), id, folder, bytesOf(name)), root);
    entry = value2 && entryOf(value2);
  }
  need(rows.length === 0, "badState");
  return { block, bucket, path, entry, head };
};

// src/proof/time-line.ts
var NAME = "wizefs.invalid/time@v1";
var EARLIER = "wizefs.invalid/earlier@v1";
var ID = "7818053a";
var MOST_LINES = 8;
var lineOf = (bytes, head) => {
  let statement = bytes;
  const [origin = "", size = "", root = "", joined = ""] = Array.from({ length: 4 }, () => {
    const end = statement.indexOf(10);
    need(end >= 0, "badTime");
    const line2 = new TextDecoder("utf-8", { ignoreBOM: true }).decode(statement.subarray(0, end));
    statement = statement.subarray(end + 1);
    return line2;
  });
  const body = `${origin}
${size}
${root}
`;
  const confirmed = { origin, size: decimal(size), root: hashOf(root), body, signatures: [] };
  const hashes = base64(joined);
  need(hashes.length % 32 === 0 && (head.index ?? Infinity) < confirmed.size, "badTime");
  const path = Array.from({ length: hashes.length / 32 }, (_, at) => hashes.subarray(32 * at, 32 * at + 32));
  need(continues({ old: confirmed.size, path, head }, confirmed), "badTime");
  return { confirmed, statement };
};
var timeLinesOf = (head, wanted = NAME) => {
  const own = head.signatures.filter(({ name, id }) => name === wanted && id === ID);
  need(own.length <= MOST_LINES, "badTime");
  return own.map(({ signature }) => {
    const line2 = unlessRefused(() => lineOf(signature, head));
    need(line2, "badTime");
    return line2;
  });
};
var withLine = ({ body }, line2) => {
  need(/^\u2014 [^\n\ufffd]*\n$/.test(line2), "badTime");
  return checkpoint(`${body}
${line2}`);
};
var earlierOf = (head) => {
  const { index } = head;
  if (index === void 0) return [];
  const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
  return timeLinesOf(head, EARLIER).map(
    ({ confirmed, statement }) => Object.assign(withLine(confirmed, decoder.decode(statement)), { index })
  );
};

// src/proof/token.ts
var isTokenProof = (proof) => isStateProof(proof) && /^.*\n.*\ntoken /.test(proof);
var successor = (value2) => {
  const reader = new Reader(value2);
  need(reader.u8() === 1, "malformed");
  reader.take(64);
  return reader.option(() => reader.take(128).subarray(64));
};
var tokenProof = (proof) => {
  const {
    block,
    subject: [sha2562 = ""],
    rows,
    root,
    head
  } = partsOf(proof, ["token"]);
  const value2 = prove(rows.shift(), join(text.encode("t"), fromHex(sha2562)), root);
  need(value2, "badState");
  const reader = new Reader(value2);
  need(reader.u8() === 1, "malformed");
  reader.take(32);
  const owner = reader.take(64);
  reader.take(8 + 32);
  const title = new TextDecoder().decode(reader.bytes());
  const seats = reader.u8();
  const lent = reader.list(() => ({ user: addressOf(reader.take(20)), until: reader.time() }));
  need(lent.length <= seats, "malformed");
  reader.end();
  for (let key = owner; key; ) {
    const record = prove(rows.shift(), join(text.encode("w"), keyHash(key)), root);
    key = record && successor(record);
  }
  need(rows.length === 0, "badState");
  return { block, sha256: sha2562, title, owner: address(owner), lent, head };
};

// src/proof/claim.ts
var isProof = (text2) => isLogProof(text2) || isStateProof(text2) || isGrowth(text2);
var WITHOUT_CONTENT = { mkdir: "folder", remove: "nothing", rmdir: "nothing", rename: "moved" };
var subjectOf = ({ op, content }) => content ?? { kind: op in WITHOUT_CONTENT ? WITHOUT_CONTENT[op] : "exchanged" };
var claimOf = (proof) => {
  if (isGrowth(proof)) {
    const growth = growthOf(proof);
    return { head: growth.head, subject: { kind: "checkpoint", growth }, times: [] };
  }
  if (isTokenProof(proof)) {
    const owned = tokenProof(proof);
    return {
      head: owned.head,
      subject: { kind: "token", sha256: owned.sha256 },
      times: timeLinesOf(owned.head),
      owned
    };
  }
  if (isStateProof(proof)) {
    const standing = stateProof(proof);
    const { head, entry: entry2 } = standing;
    const times3 = timeLinesOf(head);
    if (entry2 && "content" in entry2) return { head, subject: entry2.content, times: times3, cause: entry2.cause, standing };
    return { head, subject: { kind: entry2 ? "folder" : "nothing" }, times: times3, standing };
  }
  const entry = logProof(proof);
  const recorded = fileOf(entry);
  const times2 = timeLinesOf(entry.head);
  if (!recorded) return { head: entry.head, subject: { kind: "unknown" }, times: times2 };
  return { head: entry.head, subject: subjectOf(recorded), times: times2, cause: recorded.cause, recorded };
};
var isStated = ({ entry, path }, recorded) => {
  if (!entry) return takesAway(recorded, path);
  if (entry.txid !== recorded.txid) return false;
  if ("content" in entry) return recorded.content !== null;
  return recorded.op === "mkdir" ? entry.hasMode : movesOf(recorded).some(([to]) => to === path);
};
var fits = ({ head, recorded }, { standing }) => {
  if (!recorded || !standing) return false;
  const { origin, size, root } = standing.head;
  const isSameLog = origin === head.origin && size === head.size && same(root, head.root);
  return isSameLog && standing.bucket === recorded.bucket && isStated(standing, recorded);
};
var withState = (claim, state) => {
  need(state.standing && fits(claim, state), "badState");
  const content = state.standing.entry && claim.recorded?.content;
  return { ...claim, subject: content ?? state.subject, standing: state.standing, timesOfState: state.times };
};
var isContinued = async (growth, file, vouch) => {
  const saved = new Uint8Array(await file.slice(0, MOST_SAVED_NOTE).arrayBuffer());
  const found = unlessRefused(() => {
    const old = checkpoint(tidy(decode(saved)));
    vouch(old);
    return continues(growth, old);
  });
  return found ?? false;
};
var isIt = async (subject, given, { salts, vouch }) => {
  if (subject.kind === "token") return await given.sha256() === subject.sha256;
  if (subject.kind === "checkpoint") return isContinued(subject.growth, given.file, vouch);
  if (!("hashes" in subject) || !subject.hashes) return false;
  const { size, hashes, kind } = subject;
  if (await given.isStored(size, hashes, kind === "encrypted")) return true;
  for (const salt of kind === "encrypted" ? salts : []) if (await given.isCommitted(hashes.sha256, salt)) return true;
  return false;
};
var refusesOpening = ({ kind }) => !["encrypted", "token", "checkpoint"].includes(kind);
var compare = async (subject, given, means) => {
  const { kind } = subject;
  if (["unknown", "exchanged", "moved"].includes(kind) || "hashes" in subject && !subject.hashes) return "uncompared";
  if (means.salts.length > 0 && refusesOpening(subject)) return "uncompared";
  if (!given) return kind === "nothing" ? "match" : "missing";
  if (await isIt(subject, given, means)) return "match";
  return kind === "encrypted" && means.salts.length === 0 ? "uncompared" : "differs";
};

// src/proof/package/bag.ts
var Flaw = class extends Error {
  why;
  file;
  /** The row of a table, or 0. */
  row;
  constructor(why, file, row = 0) {
    super(why);
    this.name = "Flaw";
    this.why = why;
    this.file = file;
    this.row = row;
  }
};
var demand = (condition, why, file) => {
  if (!condition) throw new Flaw(why, file);
};
var blaming = async (file, why, work) => {
  try {
    return await work();
  } catch (error) {
    throw error instanceof Refused ? new Flaw(why, file) : error;
  }
};
var PROOF = "export.tlog-proof";
var topIn = (path) => /^(.*\/|)(?=(bagit\.txt|export\.tlog-proof)$)/s.exec(path.normalize())?.slice(1, 2) ?? [];
var topsOf = (items) => {
  const all = items.map(({ names }) => names.flatMap(topIn)).filter((tops) => tops.length > 0);
  return all.toSorted(([a = ""], [b = ""]) => a.split("/").length - b.split("/").length || (a < b ? -1 : 1))[0] ?? [];
};
var PIECE2 = 1 << 20;
async function* linesIn(file, name) {
  const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
  let rest = "";
  for (let at = 0; at < file.size; at += PIECE2) {
    const bytes = await file.slice(at, at + PIECE2).arrayBuffer();
    try {
      rest += decoder.decode(bytes, { stream: at + PIECE2 < file.size });
    } catch {
      throw new Flaw("malformed", name);
    }
    const lines = rest.split("\n");
    rest = lines.pop() ?? "";
    demand(rest.length <= PIECE2, "malformed", name);
    yield* lines;
  }
  demand(rest === "", "malformed", name);
}

// src/proof/package/code-pages.ts
var TABLES = [
  // 437
  "ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜ¢£¥₧ƒáíóúñÑªº¿⌐¬½¼¡«»░▒▓│┤╡╢╖╕╣║╗╝╜╛┐└┴┬├─┼╞╟╚╔╩╦╠═╬╧╨╤╥╙╘╒╓╫╪┘┌█▄▌▐▀αßΓπΣσµτΦΘΩδ∞φε∩≡±≥≤⌠⌡÷≈°∙·√ⁿ²■ ",
  // 850
  "ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜø£Ø×ƒáíóúñÑªº¿®¬½¼¡«»░▒▓│┤ÁÂÀ©╣║╗╝¢¥┐└┴┬├─┼ãÃ╚╔╩╦╠═╬¤ðÐÊËÈıÍÎÏ┘┌█▄¦Ì▀ÓßÔÒõÕµþÞÚÛÙýÝ¯´­±‗¾¶§÷¸°¨·¹³²■ ",
  // 852
  "ÇüéâäůćçłëŐőîŹÄĆÉĹĺôöĽľŚśÖÜŤťŁ×čáíóúĄąŽžĘę¬źČş«»░▒▓│┤ÁÂĚŞ╣║╗╝Żż┐└┴┬├─┼Ăă╚╔╩╦╠═╬¤đĐĎËďŇÍÎě┘┌█▄ŢŮ▀ÓßÔŃńňŠšŔÚŕŰýÝţ´­˝˛ˇ˘§÷¸°¨˙űŘř■ ",
  // 737
  "ΑΒΓΔΕΖΗΘΙΚΛΜΝΞΟΠΡΣΤΥΦΧΨΩαβγδεζηθικλμνξοπρσςτυφχψ░▒▓│┤╡╢╖╕╣║╗╝╜╛┐└┴┬├─┼╞╟╚╔╩╦╠═╬╧╨╤╥╙╘╒╓╫╪┘┌█▄▌▐▀ωάέήϊίόύϋώΆΈΉΊΌΎΏ±≥≤ΪΫ÷≈°∙·√ⁿ²■ ",
  // 857
  "ÇüéâäàåçêëèïîıÄÅÉæÆôöòûùİÖÜø£ØŞşáíóúñÑĞğ¿®¬½¼¡«»░▒▓│┤ÁÂÀ©╣║╗╝¢¥┐└┴┬├─┼ãÃ╚╔╩╦╠═╬¤ºªÊËÈ�ÍÎÏ┘┌█▄¦Ì▀ÓßÔÒõÕµ�×ÚÛÙìÿ¯´­±�¾¶§÷¸°¨·¹³²■ ",
  // 862
  "אבגדהוזחטיךכלםמןנסעףפץצקרשת¢£¥₧ƒáíóúñÑªº¿⌐¬½¼¡«»░▒▓│┤╡╢╖╕╣║╗╝╜╛┐└┴┬├─┼╞╟╚╔╩╦╠═╬╧╨╤╥╙╘╒╓╫╪┘┌█▄▌▐▀αßΓπΣσµτΦΘΩδ∞φε∩≡±≥≤⌠⌡÷≈°∙·√ⁿ²■ ",
  // 720
  "éâàçêëèïîّْô¤ـûùءآأؤ£إئابةتثجحخدذرزسشص«»░▒▓│┤╡╢╖╕╣║╗╝╜╛┐└┴┬├─┼╞╟╚╔╩╦╠═╬╧╨╤╥╙╘╒╓╫╪┘┌█▄▌▐▀ضطظعغفµقكلمنهوىي≡ًٌٍَُِ≈°∙·√ⁿ²■ ",
  // 775
  "ĆüéāäģåćłēŖŗīŹÄÅÉæÆōöĢ¢ŚśÖÜø£Ø×¤ĀĪóŻżź”¦©®¬½¼Ł«»░▒▓│┤ĄČĘĖ╣║╗╝ĮŠ┐└┴┬├─┼ŲŪ╚╔╩╦╠═╬Žąčęėįšųūž┘┌█▄▌▐▀ÓßŌŃõÕµńĶķĻļņĒŅ’­±“¾¶§÷„°∙·¹³²■ "
];
var LABELS = "cp866 dos-874 sjis gbk big5 euc-kr euc-jp cp1250 cp1251 cp1252 cp1253 cp1254 cp1255 cp1256 cp1257";
var allReadings = (raw) => [
  ...TABLES.map((table) => Array.from(raw, (byte) => table[byte - 128] ?? String.fromCharCode(byte)).join("")),
  ...LABELS.split(" ").map((label) => new TextDecoder(label).decode(raw))
].filter((name) => !name.includes("�"));

// src/proof/package/member.ts
var LOCAL = 67324752;
var AT_ONCE2 = 256 << 20;
var PIECE3 = 1 << 18;
var CRC_TABLE = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit2 = 0; bit2 < 8; bit2 += 1) crc = crc & 1 ? 3988292384 ^ crc >>> 1 : crc >>> 1;
  return crc;
});
var crcAfter = (start, bytes) => {
  let crc = ~start;
  for (let at = 0; at < bytes.length; at += 1) crc = (CRC_TABLE[(crc ^ (bytes[at] ?? 0)) & 255] ?? 0) ^ crc >>> 8;
  return ~crc >>> 0;
};
var DESCRIPTOR_SIGNATURE = 134695760;
var bytesIn = async (file) => new Uint8Array(await file.arrayBuffer());
var lastIndexOf = (bytes, signature) => {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  return bytes.findLastIndex((_, at) => at + 4 <= bytes.length && view.getUint32(at, true) === signature);
};
var Member = class {
  size;
  #stated;
  #read;
  constructor(file, first, stated) {
    this.size = stated.size;
    this.#stated = stated;
    this.#read = (at, length) => bytesIn(file.slice(first + at, first + Math.min(at + length, stated.packed)));
  }
  async #unpack(take) {
    const { method, packed } = this.#stated;
    let next = 0;
    const raw = new ReadableStream({
      pull: async (controller) => {
        if (next >= packed) controller.close();
        else controller.enqueue(await this.#read(next, PIECE3));
        next += PIECE3;
      }
    });
    const reader = (method === 0 ? raw : raw.pipeThrough(new DecompressionStream("deflate-raw"))).getReader();
    let size = 0;
    let crc = 0;
    for (; ; ) {
      const { value: value2 } = await reader.read().catch((error) => {
        throw error instanceof TypeError ? new Refused("malformed") : error;
      });
      if (!value2) break;
      need(size + value2.length <= this.size, "malformed");
      await take(value2, size);
      size += value2.length;
      crc = crcAfter(crc, value2);
    }
    need(size === this.size && crc === this.#stated.crc, "malformed");
  }
  async sha256(progress) {
    const whole = this.size <= AT_ONCE2 && new Uint8Array(this.size);
    const hash2 = sha256.create();
    await this.#unpack((piece, at) => {
      if (whole) whole.set(piece, at);
      else hash2.update(piece);
      return progress(at / this.size);
    });
    return whole ? digestOf(whole) : hex(hash2.digest());
  }
  async blob() {
    const pieces = [];
    await this.#unpack((piece) => pieces.push(piece));
    return new Blob(pieces);
  }
  /** Whether a program that reads a stream may find an earlier end of it, or another member. This is for unsigned members. */
  async mayHideMember() {
    for (let at = 0; at < this.#stated.packed; at += PIECE3) {
      const piece = await this.#read(at, PIECE3 + 3);
      if ([LOCAL, DESCRIPTOR_SIGNATURE].some((signature) => lastIndexOf(piece, signature) >= 0)) return true;
    }
    try {
      if (this.#stated.packed > 0) await this.#unpack(() => {
      });
      return false;
    } catch (error) {
      if (error instanceof Refused) return true;
      throw error;
    }
  }
};

// src/proof/package/zip.ts
var CENTRAL = 33639248;
var END = 101010256;
var LOCATOR = 117853008;
var END_BYTES = 22;
var END64_BYTES = 76;
var SLASH = 47;
var LARGE = 4294967295;
var ENCRYPTED = 1;
var DESCRIPTOR = 8;
var UTF_8 = 2048;
var ODD_FLAGS = 8288;
var ZIP64 = 1;
var UNICODE_PATH = 28789;
var TYPE_FIELDS = /* @__PURE__ */ new Set([30062, 27768]);
var WINDOWS_HOSTS = /* @__PURE__ */ new Set([0, 6, 10, 11, 14]);
var WINDOW = 1 << 18;
var numberIn = (bytes, at, length) => bytes.subarray(at, at + length).reduceRight((sum, byte) => 256 * sum + byte, 0);
var utf82 = (bytes) => new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes);
var withSlashes = (name) => (name.includes("/") ? name : name.replaceAll("\\", "/")).replace(/^\.\/(?!$)/, "").replace(/^\/$/, "./");
var headerOf2 = (fixed, reader) => {
  const name = reader.take(numberIn(fixed, 20, 2));
  const extra = reader.take(numberIn(fixed, 22, 2));
  const fields2 = [];
  for (let at = 0; at + 4 <= extra.length; at += 4 + numberIn(extra, at + 2, 2))
    fields2.push([numberIn(extra, at, 2), extra.subarray(at + 4, at + 4 + numberIn(extra, at + 2, 2))]);
  const large = new Reader(fields2.find(([id]) => id === ZIP64)?.[1] ?? new Uint8Array());
  const wide = (at) => {
    const small2 = numberIn(fixed, at, 4);
    return small2 === LARGE && large.rest().length >= 8 ? Number(large.u64()) : small2;
  };
  return {
    flags: numberIn(fixed, 0, 2),
    method: numberIn(fixed, 2, 2),
    crc: numberIn(fixed, 8, 4),
    size: wide(16),
    packed: wide(12),
    place: wide(34),
    name,
    fields: fields2
  };
};
var entryOf2 = (reader) => {
  need(reader.u32() === CENTRAL, "malformed");
  const [, host = 0, version = 0] = reader.take(4);
  const isWindows = WINDOWS_HOSTS.has(host);
  const fixed = reader.take(38);
  const header = headerOf2(fixed, reader);
  reader.take(numberIn(fixed, 24, 2));
  const text2 = utf82(header.name);
  const isValid = !text2.includes("�");
  const isCertain = header.flags & UTF_8 || isValid && (!isWindows || text2.length === header.name.length);
  const readings = isCertain ? [text2] : [...isValid ? [text2] : [], ...allReadings(header.name)];
  const isOrdinary = version <= 45 && [0, 65535].includes(numberIn(fixed, 26, 2));
  return { ...header, isOrdinary, names: [...new Set(readings.map(withSlashes))], attributes: numberIn(fixed, 30, 4) };
};
var directoryOf = async (file) => {
  const last = await bytesIn(file.slice(-WINDOW));
  const found = lastIndexOf(last, END);
  need(found >= END64_BYTES && found + END_BYTES <= last.length, "malformed");
  const tail = last.subarray(found - END64_BYTES);
  const isZip64 = numberIn(tail, 56, 4) === LOCATOR;
  const end = file.size - tail.length + (isZip64 ? 0 : END64_BYTES);
  const size = isZip64 ? numberIn(tail, 40, 8) : numberIn(tail, 88, 4);
  const start = end - size;
  const reader = new Reader(await bytesIn(file.slice(start, end)));
  const entries = [];
  while (reader.rest().length > 0) entries.push(entryOf2(reader));
  const names = (at, length, real) => [real % 256 ** length, isZip64 ? 256 ** length - 1 : NaN].includes(numberIn(tail, at, length));
  const fitsZip64 = !isZip64 || names(32, 8, entries.length) && names(48, 8, start) && names(64, 8, end);
  const fits4 = names(80, 4, 0) && names(84, 2, entries.length) && names(86, 2, entries.length) && names(88, 4, size) && names(92, 4, start);
  return {
    file,
    entries,
    start,
    hasOneEnd: fits4 && fitsZip64 && lastIndexOf(tail.subarray(END64_BYTES + END_BYTES), LOCAL) < 0
  };
};
var isSupported = ({ entries }) => entries.every(({ flags, method }) => !(flags & ENCRYPTED) && [0, 8].includes(method));
var hasOneName = (entry, local) => {
  for (const [id, data] of [...entry.fields, ...local.fields]) {
    if (TYPE_FIELDS.has(id)) return false;
    if (id !== UNICODE_PATH) continue;
    const stated = withSlashes(utf82(data.subarray(5)));
    if (!entry.names.includes(stated)) return false;
    entry.names = [stated];
  }
  const [path = ""] = entry.names;
  const isOdd = /^$|(^|\/)\.?\/|(^|\/)\.$|(^|[/\\])\.\.($|[/\\])/.test(path) || path.includes("\0");
  return same(entry.name, local.name) && (path === "./" || !isOdd);
};
var hasOneType = ({ names, attributes, size }) => {
  const unixType = attributes >>> 28;
  return names[0]?.endsWith("/") ? size === 0 && unixType !== 10 : !(attributes & 24) && [0, 8].includes(unixType);
};
var hasOneContent = (entry, local) => {
  const hasDescriptor = !!(local.flags & DESCRIPTOR);
  const fits4 = (key) => local[key] === entry[key] || hasDescriptor && [0, LARGE].includes(local[key]);
  const isSameWay = local.method === entry.method && !((local.flags ^ entry.flags) & (ENCRYPTED | UTF_8));
  const isOrdinary = entry.isOrdinary && !((local.flags | entry.flags) & ODD_FLAGS);
  return isOrdinary && isSameWay && fits4("size") && fits4("packed") && (hasDescriptor || local.crc === entry.crc);
};
var descriptorLengths = (bytes, { crc, packed, size }) => [12, 16, 20, 24].filter((length) => {
  const at = length % 8 === 0 ? 4 : 0;
  const width = length < 20 ? 4 : 8;
  const hasSizes = [packed, size].every(
    (real, nth) => numberIn(bytes, at + 4 + nth * width, width) === real % 256 ** width
  );
  return hasSizes && numberIn(bytes, at, 4) === crc && (at === 0 || numberIn(bytes, 0, 4) === DESCRIPTOR_SIGNATURE);
});
var listingOf = async ({ file, entries, start, hasOneEnd }, step) => {
  const items = [];
  let hasStrayBytes = !hasOneEnd;
  const hasSlashes = entries.some(({ name }) => name.includes(SLASH));
  let allowedPlaces = [0];
  let window = { place: -WINDOW, bytes: new Uint8Array() };
  for (const entry of entries.toSorted((a, b) => a.place - b.place)) {
    const { place, packed } = entry;
    await step("list", place / start);
    if (place > window.place + WINDOW / 4) window = { place, bytes: await bytesIn(file.slice(place, place + WINDOW)) };
    const reader = new Reader(window.bytes.subarray(place - window.place));
    const local = unlessRefused(() => reader.u32() === LOCAL ? headerOf2(reader.take(26).subarray(2), reader) : null);
    const first = window.place + window.bytes.length - reader.rest().length;
    const isMixed = hasSlashes && !entry.name.includes(SLASH) && entry.names[0]?.includes("/");
    const isPlain = local && !isMixed && hasOneName(entry, local) && hasOneType(entry) && hasOneContent(entry, local);
    items.push({ names: entry.names, content: isPlain ? new Member(file, first, entry) : null });
    hasStrayBytes ||= !allowedPlaces.includes(place);
    const end = first + packed;
    const gaps = local && local.flags & DESCRIPTOR ? descriptorLengths(await bytesIn(file.slice(end, end + 24)), entry) : [0];
    allowedPlaces = gaps.map((gap) => end + gap);
  }
  return { items, hasStrayBytes: hasStrayBytes || !allowedPlaces.includes(start) };
};

// ../crates/evidence/src/time_stamp/roots.pem
var roots_default = "The roots that wizefs trusts for time stamps. They are from Mozilla's CA Certificate Program, as Debian's package\nca-certificates has them (MPL-2.0).\n\nDigiCert Trusted Root G4\n-----BEGIN CERTIFICATE-----\nMIIFkDCCA3igAwIBAgIQBZsbV56OITLiOQe9p3d1XDANBgkqhkiG9w0BAQwFADBi\nMQswCQYDVQQGEwJVUzEVMBMGA1UEChMMRGlnaUNlcnQgSW5jMRkwFwYDVQQLExB3\nd3cuZGlnaWNlcnQuY29tMSEwHwYDVQQDExhEaWdpQ2VydCBUcnVzdGVkIFJvb3Qg\nRzQwHhcNMTMwODAxMTIwMDAwWhcNMzgwMTE1MTIwMDAwWjBiMQswCQYDVQQGEwJV\nUzEVMBMGA1UEChMMRGlnaUNlcnQgSW5jMRkwFwYDVQQLExB3d3cuZGlnaWNlcnQu\nY29tMSEwHwYDVQQDExhEaWdpQ2VydCBUcnVzdGVkIFJvb3QgRzQwggIiMA0GCSqG\nSIb3DQEBAQUAA4ICDwAwggIKAoICAQC/5pBzaN675F1KPDAiMGkz7MKnJS7JIT3y\nithZwuEppz1Yq3aaza57G4QNxDAf8xukOBbrVsaXbR2rsnnyyhHS5F/WBTxSD1If\nxp4VpX6+n6lXFllVcq9ok3DCsrp1mWpzMpTREEQQLt+C8weE5nQ7bXHiLQwb7iDV\nySAdYyktzuxeTsiT+CFhmzTrBcZe7FsavOvJz82sNEBfsXpm7nfISKhmV1efVFiO\nDCu3T6cw2Vbuyntd463JT17lNecxy9qTXtyOj4DatpGYQJB5w3jHtrHEtWoYOAMQ\njdjUN6QuBX2I9YI+EJFwq1WCQTLX2wRzKm6RAXwhTNS8rhsDdV14Ztk6MUSaM0C/\nCNdaSaTC5qmgZ92kJ7yhTzm1EVgX9yRcRo9k98FpiHaYdj1ZXUJ2h4mXaXpI8OCi\nEhtmmnTK3kse5w5jrubU75KSOp493ADkRSWJtppEGSt+wJS00mFt6zPZxd9LBADM\nfRyVw4/3IbKyEbe7f/LVjHAsQWCqsWMYRJUadmJ+9oCw++hkpjPRiQfhvbfmQ6QY\nuKZ3AeEPlAwhHbJUKSWJbOUOUlFHdL4mrLZBdd56rF+NP8m800ERElvlEFDrMcXK\nchYiCd98THU/Y+whX8QgUWtvsauGi0/C1kVfnSD8oR7FwI+isX4KJpn15GkvmB0t\n9dmpsh3lGwIDAQABo0IwQDAPBgNVHRMBAf8EBTADAQH/MA4GA1UdDwEB/wQEAwIB\nhjAdBgNVHQ4EFgQU7NfjgtJxXWRM3y5nP+e6mK4cD08wDQYJKoZIhvcNAQEMBQAD\nggIBALth2X2pbL4XxJEbw6GiAI3jZGgPVs93rnD5/ZpKmbnJeFwMDF/k5hQpVgs2\nSV1EY+CtnJYYZhsjDT156W1r1lT40jzBQ0CuHVD1UvyQO7uYmWlrx8GnqGikJ9yd\n+SeuMIW59mdNOj6PWTkiU0TryF0Dyu1Qen1iIQqAyHNm0aAFYF/opbSnr6j3bTWc\nfFqK1qI4mfN4i/RN0iAL3gTujJtHgXINwBQy7zBZLq7gcfJW5GqXb5JQbZaNaHqa\nsjYUegbyJLkJEVDXCLG4iXqEI2FCKeWjzaIgQdfRnGTZ6iahixTXTBmyUEFxPT9N\ncCOGDErcgdLMMpSEDQgJlxxPwO5rIHQw0uA5NBCFIRUBCOhVMt5xSdkoF1BN5r5N\n0XWs0Mr7QbhDparTwwVETyw2m+L64kW4I1NsBm9nVX9GtUw/bihaeSbSpKhil9Ie\n4u1Ki7wb/UdKDd9nZn6yW0HQO+T0O/QEY+nvwlQAUaCKKsnOeMzV6ocEGLPOr0mI\nr/OSmbaz5mEP0oUA51Aa5BuVnRmhuZyxm7EAHu/QD09CbMkKvO5D+jpxpchNJqU1\n/YldvIViHTLSoCtU7ZpXwdv6EM8Zt4tKG48BtieVU+i2iW1bvGjUI+iLUaJW+fCm\ngKDWHrO8Dw9TdSmq6hN35N6MgSGtBxBHEa2HPQfRdbzP82Z+\n-----END CERTIFICATE-----\n\nGlobalSign Root CA - R6\n-----BEGIN CERTIFICATE-----\nMIIFgzCCA2ugAwIBAgIORea7A4Mzw4VlSOb/RVEwDQYJKoZIhvcNAQEMBQAwTDEg\nMB4GA1UECxMXR2xvYmFsU2lnbiBSb290IENBIC0gUjYxEzARBgNVBAoTCkdsb2Jh\nbFNpZ24xEzARBgNVBAMTCkdsb2JhbFNpZ24wHhcNMTQxMjEwMDAwMDAwWhcNMzQx\nMjEwMDAwMDAwWjBMMSAwHgYDVQQLExdHbG9iYWxTaWduIFJvb3QgQ0EgLSBSNjET\nMBEGA1UEChMKR2xvYmFsU2lnbjETMBEGA1UEAxMKR2xvYmFsU2lnbjCCAiIwDQYJ\nKoZIhvcNAQEBBQADggIPADCCAgoCggIBAJUH6HPKZvnsFMp7PPcNCPG0RQssgrRI\nxutbPK6DuEGSMxSkb3/pKszGsIhrxbaJ0cay/xTOURQh7ErdG1rG1ofuTToVBu1k\nZguSgMpE3nOUTvOniX9PeGMIyBJQbUJmL025eShNUhqKGoC3GYEOfsSKvGRMIRxD\naNc9PIrFsmbVkJq3MQbFvuJtMgamHvm566qjuL++gmNQ0PAYid/kD3n16qIfKtJw\nLnvnvJO7bVPiSHyMEAc4/2ayd2F+4OqMPKq0pPbzlUoSB239jLKJz9CgYXfIWHSw\n1CM69106yqLbnQneXUQtkPGBzVeS+n68UARjNN9rkxi+azayOeSsJDa38O+2HBNX\nk7besvjihbdzorg1qkXy4J02oW9UivFyVm4uiMVRQkQVlO6jxTiWm05OWgtH8wY2\nSXcwvHE35absIQh1/OZhFj931dmRl4QKbNQCTXTAFO39OfuD8l4UoQSwC+n+7o/h\nbguyCLNhZglqsQY6ZZZZwPA1/cnaKI0aEYdwgQqomnUdnjqGBQCe24DWJfncBZ4n\nWUx2OVvq+aWh2IMP0f/fMBH5hc8zSPXKbWQULHpYT9NLCEnFlWQaYw55PfWzjMpY\nrZxCRXluDocZXFSxZba/jJvcE+kNb7gu3GduyYsRtYQUigAZcIN5kZeR1Bonvzce\nMgfYFGM8KEyvAgMBAAGjYzBhMA4GA1UdDwEB/wQEAwIBBjAPBgNVHRMBAf8EBTAD\nAQH/MB0GA1UdDgQWBBSubAWjkxPioufi1xzWx/B/yGdToDAfBgNVHSMEGDAWgBSu\nbAWjkxPioufi1xzWx/B/yGdToDANBgkqhkiG9w0BAQwFAAOCAgEAgyXt6NH9lVLN\nnsAEoJFp5lzQhN7craJP6Ed41mWYqVuoPId8AorRbrcWc+ZfwFSY1XS+wc3iEZGt\nIxg93eFyRJa0lV7Ae46ZeBZDE1ZXs6KzO7V33EByrKPrmzU+sQghoefEQzd5Mr61\n55wsTLxDKZmOMNOsIeDjHfrYBzN2VAAiKrlNIC5waNrlU/yDXNOd8v9EDERm8tLj\nvUYAGm0CuiVdjaExUd1URhxN25mW7xocBFymFe944Hn+Xds+qkxV/ZoVqW/hpvvf\ncDDpw+5CRu3CkwWJ+n1jez/QcYF8AOiYrg54NMMl+68KnyBr3TsTjxKM4kEaSHpz\noHdpx7Zcf4LIHv5YGygrqGytXm3ABdJ7t+uA/iU3/gKbaKxCXcPu9czc8FB10jZp\nnOZ7BN9uBmm23goJSFmH63sUYHpkqmlD75HHTOwY3WzvUy2MmeFe8nI+z1TIvWfs\npA9MRf/TuTAjB0yPEL+GltmZWrSZVxykzLsViVO6LAUP5MSeGbEYNNVMnbrt9x+v\nJJUEeKgDu+6B5dpffItKoZB0JaezPkvILFa9x8jvOOJckvB595yEunQtYQEgfn7R\n8k8HWV+LLUNS60YMlOH1Zkd5d9VUWx+tJDfLRVpOoERIyNiwmcUVhAn21klJwGW4\n5hpxbqCo8YLoRT5s1gLXCmeDBVrJpBA=\n-----END CERTIFICATE-----\n\nIdenTrust Commercial Root CA 1\n-----BEGIN CERTIFICATE-----\nMIIFYDCCA0igAwIBAgIQCgFCgAAAAUUjyES1AAAAAjANBgkqhkiG9w0BAQsFADBK\nMQswCQYDVQQGEwJVUzESMBAGA1UEChMJSWRlblRydXN0MScwJQYDVQQDEx5JZGVu\nVHJ1c3QgQ29tbWVyY2lhbCBSb290IENBIDEwHhcNMTQwMTE2MTgxMjIzWhcNMzQw\nMTE2MTgxMjIzWjBKMQswCQYDVQQGEwJVUzESMBAGA1UEChMJSWRlblRydXN0MScw\nJQYDVQQDEx5JZGVuVHJ1c3QgQ29tbWVyY2lhbCBSb290IENBIDEwggIiMA0GCSqG\nSIb3DQEBAQUAA4ICDwAwggIKAoICAQCnUBneP5k91DNG8W9RYYKyqU+PZ4ldhNlT\n3Qwo2dfw/66VQ3KZ+bVdfIrBQuExUHTRgQ18zZshq0PirK1ehm7zCYofWjK9ouuU\n+ehcCuz/mNKvcbO0U59Oh++SvL3sTzIwiEsXXlfEU8L2ApeN2WIrvyQfYo3fw7gp\nS0l4PJNgiCL8mdo2yMKi1CxUAGc1bnO/AljwpN3lsKImesrgNqUZFvX9t++uP0D1\nbVoE/c40yiTcdCMbXTMTEl3EASX2MN0CXZ/g1Ue9tOsbobtJSdifWwLziuQkkORi\nT0/Br4sOdBeo0XKIanoBScy0RnnGF7HamB4HWfp1IYVl3ZBWzvurpWCdxJ35UrCL\nvYf5jysjCiN2O/cz4ckA82n5S6LgTrx+kzmEB/dEcH7+B1rlsazRGMzyNeVJSQjK\nVsk9+w8YfYs7wRPCTY/JTw436R+hDmrfYi7LNQZReSzIJTj0+kuniVyc0uMNOYZK\ndHzVWYfCP04MXFL0PfdSgvHqo6z9STQaKPNBiDoT7uje/5kdX7rL6B7yuVBgwDHT\nc+XvvqDtMwt0viAgxGds8AgDelWAf0ZOlqf0Hj7h9tgJ4TNkK2PXMl6f+cB7D3hv\nl7yTmvmcEpB4eoCHFddydJxVdHixuuFucAS6T6C6aMN7/zHwcz09lCqxC0EOoP5N\niGVreTO01wIDAQABo0IwQDAOBgNVHQ8BAf8EBAMCAQYwDwYDVR0TAQH/BAUwAwEB\n/zAdBgNVHQ4EFgQU7UQZwNPwBovupHu+QucmVMiONnYwDQYJKoZIhvcNAQELBQAD\nggIBAA2ukDL2pkt8RHYZYR4nKM1eVO8lvOMIkPkp165oCOGUAFjvLi5+U1KMtlwH\n6oi6mYtQlNeCgN9hCQCTrQ0U5s7B8jeUeLBfnLOic7iPBZM4zY0+sLj7wM+x8uwt\nLRvM7Kqas6pgghstO8OEPVeKlh6cdbjTMM1gCIOQ045U8U1mwF10A0Cj7oV+wh93\nnAbowacYXVKV7cndJZ5t+qntozo00Fl72u1Q8zW/7esUTTHHYPTa8Yec4kjixsU3\n+wYQ+nVZZjFHKdp2mhzpgq7vmrlR94gjmmmVYjzlVYA211QC//G5Xc7UI2/YRYRK\nW2XviQzdFKcgyxilJbQN+QHwotL0AMh0jqEqSI5l2xPE4iUXfeu+h1sXIFRRk0pT\nAwvsXcoz7WL9RccvW9xYoIA55vrX/hMUpu09lEpCdNTDd1lzzY9GvlU47/rokTLq\nl1gEIt44w8y8bckzOmoKaT+gyOpyj4xjhiO9bTyWnpXgSUyqorkqG5w2gXjtw+hG\n4iZZRHUe2XWJUc0QhJ1hYMtd+ZciTY6Y5uN/9lu7rs3KSoFrXgvzUeF0K+l+J6fZ\nmUlO+KWA2yUPHGNiiskzZ2s8EIPGrd6ozRaOjfAHN3Gf8qv8QfXBi+wAN10J5U6A\n7/qxXDgGpRtK4dw4LTzcqx+QGtVKnO7RcGzM7vRX+Bi6hG6H\n-----END CERTIFICATE-----\n";

// src/proof/der.ts
var BOOLEAN = 1;
var INTEGER = 2;
var BITS = 3;
var OCTETS = 4;
var OID = 6;
var UTC_TIME = 23;
var TIME = 24;
var SEQUENCE = 48;
var SET = 49;
var PLAIN_FIELD = 128;
var FIELD = 160;
var wellFormed = (condition) => need(condition, "badTime");
var unsigned = (bytes) => bytes.reduce((sum, byte) => sum * 256 + byte, 0);
var firstIn = (bytes) => {
  const [tag = 0, short = 0] = bytes;
  const start = short < 128 ? 2 : short - 126;
  const length = short < 128 ? short : unsigned(bytes.subarray(2, start));
  const isShortest = short < 128 || length >= 128 && bytes[2] !== 0;
  wellFormed((tag & 31) !== 31 && isShortest && start + length <= bytes.length);
  return { tag, all: bytes.subarray(0, start + length), body: bytes.subarray(start, start + length) };
};
var Fields = class _Fields {
  #rest;
  constructor(bytes) {
    this.#rest = bytes;
  }
  /** The next element, if there is one and it has this tag. Without a tag, any element is taken. */
  optional(tag) {
    if (this.#rest.length === 0 || tag !== void 0 && this.#rest[0] !== tag) return null;
    const found = firstIn(this.#rest);
    this.#rest = this.#rest.subarray(found.all.length);
    return found;
  }
  take(tag) {
    const found = this.optional(tag);
    wellFormed(found);
    return found;
  }
  /** The fields of the next element. */
  enter(tag = SEQUENCE) {
    return new _Fields(this.take(tag).body);
  }
  /** An object identifier, as the hexadecimal digits of its bytes. */
  oid() {
    return hex(this.take(OID).body);
  }
  /** A boolean that is false if it is left out. */
  flag() {
    const value2 = hex(this.optional(BOOLEAN)?.body ?? Uint8Array.of(0));
    wellFormed(value2 === "00" || value2 === "ff");
    return value2 === "ff";
  }
  end() {
    wellFormed(this.#rest.length === 0);
  }
};
var only = (bytes, tag) => {
  const fields2 = new Fields(bytes);
  const found = fields2.take(tag);
  fields2.end();
  return found;
};
var sequence = (bytes) => new Fields(only(bytes, SEQUENCE).body);
var listOf = ({ body }, tag) => {
  const fields2 = new Fields(body);
  const found = [];
  for (let one = fields2.optional(tag); one; one = fields2.optional(tag)) found.push(one);
  fields2.end();
  return found;
};
var magnitude = ({ body }) => {
  const [first = 128, second = 128] = body;
  wellFormed(first < 128 && (first > 0 || second >= 128));
  return body.subarray(first === 0 ? 1 : 0);
};
var small = (integer) => {
  const bytes = magnitude(integer);
  wellFormed(bytes.length <= 4);
  return unsigned(bytes);
};
var wholeBytes = ({ body }) => {
  wellFormed(body[0] === 0);
  return body.subarray(1);
};
var timeOf = ({ tag, body }) => {
  wellFormed((tag === TIME || tag === UTC_TIME) && body.length <= 64);
  const digits = String.fromCharCode(...body);
  const century = tag === TIME ? "" : digits < "5" ? "20" : "19";
  const found = /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)(?:\.(\d{1,6})(\d*))?Z$/.exec(century + digits);
  wellFormed(found);
  const [, year, month, day, hour, minute, second, fraction = "", finer = ""] = found;
  const written = `${year}-${month}-${day}T${hour}:${minute}:${second}.000Z`;
  const date = new Date(written);
  wellFormed(date.toJSON() === written);
  return { seconds: date.getTime() / 1e3, micros: Number(fraction.padEnd(6, "0")) + Number(/[1-9]/.test(finer)) };
};

// src/proof/names.ts
var COMMON_NAME = "550403";
var TITLES = [COMMON_NAME, "55040a", "55040b"];
var MAIL_ADDRESS = "2a864886f70d010901";
var BMP_STRING = 30;
var MAIL = 129;
var HOST = 130;
var DIRECTORY = 164;
var URI = 134;
var ADDRESS = 135;
var lower = (text2) => text2.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());
var textOf = (tag, body) => {
  if (tag === BMP_STRING) return new TextDecoder("utf-16be").decode(body);
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(body);
  } catch {
    return new TextDecoder("windows-1252").decode(body);
  }
};
var attributesOf = (name) => listOf(name, SET).map(
  (set) => listOf(set, SEQUENCE).map((attribute) => {
    const fields2 = new Fields(attribute.body);
    const id = fields2.oid();
    const { tag, body } = fields2.take();
    return [id, textOf(tag, body)];
  })
);
var titleOf = (subject) => {
  const attributes = new Map(attributesOf(subject).flat());
  return TITLES.flatMap((id) => attributes.get(id) ?? [])[0] ?? "";
};
var directoryName = (name) => {
  const sets = attributesOf(name).map((set) => set.map(([id, text2]) => [id, lower(text2).match(/[^ \t\n\f\r]+/g)]));
  return { tag: DIRECTORY, text: sets.map((set) => `${JSON.stringify(set)}
`).join("") };
};
var generalName = ({ tag, body }) => {
  if (tag === DIRECTORY) return directoryName(only(body, SEQUENCE));
  return { tag, text: [MAIL, HOST, URI].includes(tag) ? lower(charsOf(body)) : charsOf(body) };
};
var isWithin = ({ tag, text: text2 }, base) => {
  const isHost = (host) => host === void 0 ? null : host === base || base.startsWith(".") && host.endsWith(base);
  const isInNetwork = (byte, at) => !((byte ^ base.charCodeAt(at)) & base.charCodeAt(text2.length + at));
  if (tag === DIRECTORY) return text2.startsWith(base);
  if (tag === HOST) return !base || isHost(text2) || text2.endsWith(`.${base}`);
  if (tag === MAIL) return text2 === base || isHost(text2.split("@").at(-1));
  if (tag === URI) return isHost(text2.split(/[:/]/)[3]);
  return tag === ADDRESS ? base.length === 2 * text2.length && bytesOf(text2).every(isInNetwork) : null;
};
var areAllowed = (subject, stated, isSigner, constraints) => {
  const names = [...stated];
  const lacksHost = isSigner && stated.every(({ tag }) => tag !== HOST);
  for (const [id, text2] of attributesOf(subject).flat()) {
    if (id === MAIL_ADDRESS) names.push({ tag: MAIL, text: lower(text2) });
    if (id === COMMON_NAME && lacksHost && /^[\w-]+(\.[\w-]+)+$/.test(text2))
      names.push({ tag: HOST, text: lower(text2) });
  }
  return constraints.every((list3) => {
    const subtrees = listOf(list3, SEQUENCE).map(({ body }) => generalName(new Fields(body).take()));
    return names.every((name) => {
      const within = subtrees.filter(({ tag }) => tag === name.tag).map(({ text: text2 }) => isWithin(name, text2));
      return within.length === 0 || !within.includes(null) && within.includes(true) === (list3.tag === FIELD);
    });
  });
};

// src/proof/signature.ts
var Lacking = class extends Error {
  why;
  constructor(why) {
    super(why);
    this.name = "Lacking";
    this.why = why;
  }
};
var supported = (condition) => {
  if (!condition) throw new Lacking("algorithm");
};
var HASHES = [
  { bits: 256, of: sha256, id: "608648016503040201", rsa: "2a864886f70d01010b", ecdsa: "2a8648ce3d040302" },
  { bits: 384, of: sha384, id: "608648016503040202", rsa: "2a864886f70d01010c", ecdsa: "2a8648ce3d040303" },
  { bits: 512, of: sha512, id: "608648016503040203", rsa: "2a864886f70d01010d", ecdsa: "2a8648ce3d040304" }
];
var RSA = "2a864886f70d010101";
var MGF1 = "2a864886f70d010108";
var PSS = "2a864886f70d01010a";
var ELLIPTIC = "2a8648ce3d0201";
var CURVES = /* @__PURE__ */ new Map([
  ["2a8648ce3d030107", 256],
  ["2b81040022", 384],
  ["2b81040023", 521]
]);
var hashNamed = (algorithm) => {
  const name = new Fields(algorithm.body).oid();
  const found = HASHES.find(({ id }) => id === name);
  supported(found);
  return found;
};
var hashOfPss = (parameters) => {
  const [named, mask, salt] = [0, 1, 2].map((field) => parameters.optional(FIELD + field));
  supported(named && mask && salt && !parameters.optional());
  const hash2 = hashNamed(only(named.body, SEQUENCE));
  const masking = sequence(mask.body);
  supported(masking.oid() === MGF1 && hashNamed(masking.take(SEQUENCE)) === hash2);
  supported(small(only(salt.body, INTEGER)) === hash2.bits / 8);
  return hash2;
};
var schemeOf = (algorithm, digest2) => {
  const fields2 = new Fields(algorithm.body);
  const id = fields2.oid();
  if (id === PSS) return { name: "RSA-PSS", hash: hashOfPss(fields2.enter()) };
  const hash2 = id === RSA || id === ELLIPTIC ? digest2 : HASHES.find(({ rsa, ecdsa: ecdsa2 }) => id === rsa || id === ecdsa2);
  supported(hash2);
  return { name: id === hash2.ecdsa || id === ELLIPTIC ? "ECDSA" : "RSASSA-PKCS1-v1_5", hash: hash2 };
};
var bitsOf = (key, { name }) => {
  const fields2 = new Fields(key.body);
  const kind = fields2.enter();
  supported(kind.oid() === (name === "ECDSA" ? ELLIPTIC : RSA));
  if (name === "ECDSA") {
    const bits2 = CURVES.get(hex(kind.optional(OID)?.body ?? new Uint8Array()));
    supported(bits2);
    return bits2;
  }
  const modulus = magnitude(sequence(wholeBytes(fields2.take(BITS))).take(INTEGER));
  const bits = 8 * modulus.length + 24 - Math.clz32(modulus[0] ?? 0);
  supported(bits >= 2048 && bits <= 8192);
  return bits;
};
var sideBySide = (signature, width) => {
  const numbers = unlessRefused(() => {
    const fields2 = sequence(signature);
    const both = [magnitude(fields2.take(INTEGER)), magnitude(fields2.take(INTEGER))];
    fields2.end();
    return both;
  });
  const joined = new Uint8Array(2 * width);
  if (numbers?.every(({ length }) => length <= width))
    numbers.forEach((number, at) => joined.set(number, (at + 1) * width - number.length));
  return joined;
};
var verifies = async (key, { text: text2, algorithm, signature, digest: digest2 }) => {
  const scheme = schemeOf(algorithm, digest2);
  const { name, hash: hash2 } = scheme;
  supported(!digest2 || digest2 === hash2);
  const bits = bitsOf(key, scheme);
  const subtle2 = globalThis.crypto?.subtle;
  if (!subtle2) throw new Lacking("webCrypto");
  const way = { name, hash: `SHA-${hash2.bits}`, namedCurve: `P-${bits}`, saltLength: hash2.bits / 8 };
  const raw = name === "ECDSA" ? sideBySide(signature, Math.ceil(bits / 8)) : signature;
  try {
    const imported = await subtle2.importKey("spki", key.all.slice(), way, false, ["verify"]);
    return await subtle2.verify(way, imported, raw.slice(), text2.slice());
  } catch (error) {
    throw error instanceof DOMException ? new Lacking("algorithm") : error;
  }
};

// src/proof/certificate.ts
var KEY_USAGE = "551d0f";
var OTHER_NAMES = "551d11";
var BASIC_CONSTRAINTS = "551d13";
var NAME_CONSTRAINTS = "551d1e";
var PURPOSES = "551d25";
var UNDERSTOOD = /^551d(0f|11|13|1e|25|1f|20|21|24|36)$/;
var ANY_PURPOSE = "551d2500";
var TIME_STAMPING = "2b06010505070308";
var SIGNS_DATA = 49152;
var SIGNS_CERTIFICATES = 1024;
var MAX_SIGNATURES = 64;
var extensionsOf = (list3) => {
  const found = /* @__PURE__ */ new Map();
  for (const { body } of list3 ? listOf(list3, SEQUENCE) : []) {
    const fields2 = new Fields(body);
    const id = fields2.oid();
    wellFormed(!found.has(id));
    found.set(id, { isCritical: fields2.flag(), value: fields2.take(OCTETS).body });
    fields2.end();
  }
  return found;
};
var certificateOf = (bytes) => {
  const outer = sequence(bytes);
  const [content, algorithm, signature] = [outer.take(SEQUENCE), outer.take(SEQUENCE), outer.take(BITS)];
  outer.end();
  const fields2 = new Fields(content.body);
  const isVersion1 = !fields2.optional(FIELD);
  const serial = fields2.take(INTEGER);
  wellFormed(same(fields2.take(SEQUENCE).all, algorithm.all));
  const [issuer, validity] = [fields2.take(SEQUENCE), fields2.enter()];
  const [from, until] = [timeOf(validity.take()).seconds, timeOf(validity.take()).seconds];
  const [subject, key] = [fields2.take(SEQUENCE), fields2.take(SEQUENCE)];
  fields2.optional(PLAIN_FIELD + 1);
  fields2.optional(PLAIN_FIELD + 2);
  const more = fields2.optional(FIELD + 3);
  fields2.end();
  const signed = { text: content.all, algorithm, signature: wholeBytes(signature) };
  return {
    bytes,
    signed,
    id: join(issuer.all, serial.all),
    issuer: directoryName(issuer).text,
    name: directoryName(subject),
    isVersion1,
    subject,
    from,
    until,
    key,
    extensions: extensionsOf(more && only(more.body, SEQUENCE))
  };
};
var listIn = ({ extensions }, id) => {
  const found = extensions.get(id);
  return found ? listOf(only(found.value, SEQUENCE)) : [];
};
var purposesOf = (certificate) => listIn(certificate, PURPOSES).map(({ body }) => hex(body));
var namesOf = (certificate) => [
  certificate.name,
  ...listIn(certificate, OTHER_NAMES).map(generalName)
];
var isForTimeStamps = (certificate) => purposesOf(certificate).includes(TIME_STAMPING);
var keyUsageOf = ({ extensions }) => {
  const usage = extensions.get(KEY_USAGE);
  if (!usage) return null;
  const [, high = 0, low = 0] = only(usage.value, BITS).body;
  return 256 * high + low;
};
var hasOnePurpose = (signer2) => {
  const bits = keyUsageOf(signer2) ?? SIGNS_DATA;
  return bits > 0 && !(bits & ~SIGNS_DATA) && purposesOf(signer2).length === 1 && !!signer2.extensions.get(PURPOSES)?.isCritical;
};
var isSelfIssued = ({ issuer, name }) => issuer === name.text;
var mayIssue = (issuer, below, root) => {
  const purposes = root.isBuiltIn ? purposesOf(issuer) : [];
  if (purposes.length > 0 && !purposes.includes(ANY_PURPOSE) && !isForTimeStamps(issuer)) return false;
  const usage = keyUsageOf(issuer);
  if (usage !== null && !(usage & SIGNS_CERTIFICATES)) return false;
  const constraints = issuer.extensions.get(BASIC_CONSTRAINTS);
  if (!constraints) return issuer === root && (usage !== null || issuer.isVersion1 && isSelfIssued(issuer));
  const fields2 = sequence(constraints.value);
  const isIssuer = fields2.flag();
  const length = fields2.optional(INTEGER);
  return isIssuer && (!length || below <= small(length));
};
var validated = (path, root, time) => {
  for (const { from, until, extensions } of path) {
    if (time < from || time > until) return "expired";
    if ([...extensions].some(([id, { isCritical }]) => isCritical && !UNDERSTOOD.test(id))) return "extension";
  }
  const below = path.slice(0, 1);
  for (const issuer of path.slice(1)) {
    if (!mayIssue(issuer, below.length - 1, root)) return "issuer";
    const constraints = listIn(issuer, NAME_CONSTRAINTS);
    const keepsThem = (one, at) => areAllowed(one.subject, namesOf(one), at === 0, constraints);
    if (constraints.length > 0 && !below.every(keepsThem)) return "constraints";
    if (!isSelfIssued(issuer)) below.push(issuer);
  }
  return root;
};
var rootOf2 = async (signer2, others, roots, time) => {
  let why = "root";
  let signatures = 0;
  const hasIssued = (issuer, { signed }) => verifies(issuer.key, signed).catch((error) => {
    if (error instanceof Lacking) ({ why } = error);
    else if (!(error instanceof Refused)) throw error;
    return false;
  });
  const extend = async (before, last) => {
    const path = [...before, last];
    if (roots.includes(last)) {
      const found = unlessRefused(() => validated(path, last, time)) ?? "extension";
      if (typeof found !== "string") return found;
      why = found;
      return null;
    }
    for (const issuer of [...roots, ...others]) {
      if (issuer.name.text !== last.issuer || path.some(({ bytes }) => same(bytes, issuer.bytes))) continue;
      signatures += 1;
      const root = signatures <= MAX_SIGNATURES && await hasIssued(issuer, last) && await extend(path, issuer);
      if (root) return root;
    }
    return null;
  };
  return await extend([], roots.find(({ bytes }) => same(bytes, signer2.bytes)) ?? signer2) ?? why;
};

// src/proof/roots.ts
var BEGIN = "-----BEGIN CERTIFICATE-----";
var BLOCK = /-----BEGIN CERTIFICATE-----([A-Za-z0-9+/=\s]*)-----END CERTIFICATE-----/g;
var inPem = (text2) => {
  const blocks = [...text2.matchAll(BLOCK)];
  need(blocks.length === text2.split(BEGIN).length - 1, "malformed");
  return blocks.map(([, encoded = ""]) => certificateOf(base64(encoded.replace(/\s/g, ""))));
};
var BUILT_IN = inPem(roots_default).map((root) => Object.assign(root, { isBuiltIn: true }));
var rootsIn = (name, bytes, text2) => {
  const binary = unlessRefused(() => certificateOf(bytes));
  if (binary) return [binary];
  if (!text2.includes(BEGIN)) return null;
  const isMeant = /\.(pem|crt|cer|cert|ca-bundle)$/i.test(name) || text2.replace(BLOCK, "").trim() === "";
  return isMeant ? unlessRefused(() => inPem(text2)) ?? [] : null;
};

// src/proof/evidence.ts
var MOST = 2 * MOST_SAVED_NOTE;
var roleOf = async (file) => {
  const source = await directoryOf(file).catch(() => null);
  if (source && topsOf(source.entries).length > 0) return { role: "package", source };
  const bytes = new Uint8Array(await file.slice(0, file.size <= MOST ? MOST : 1).arrayBuffer());
  const saved = decode(bytes);
  const text2 = tidy(saved);
  const page = inPage(text2);
  if (page) return { role: "page", page };
  if (isProof(text2)) return { role: "proof", text: text2 };
  if (text2.startsWith(OPENING)) return { role: "opening", text: text2 };
  if (isPolicy(saved)) return { role: "policy", text: saved };
  const roots = rootsIn(file.name, bytes, text2);
  if (roots) return { role: "roots", roots };
  return { role: file.name.endsWith(".slice") ? "slice" : "file" };
};
var itemOf = async (file) => {
  const role = await roleOf(file).catch(() => ({ role: "unreadable" }));
  return { ...role, name: file.name, given: new Measured(file) };
};
var amended = (proof, change) => {
  if (!proof.claim) return proof;
  try {
    return { ...proof, ...change(proof.claim) };
  } catch (error) {
    if (error instanceof Refused) return { ...proof, claim: null, why: error.why };
    throw error;
  }
};
var alone = (item, text2) => {
  try {
    return { items: [item], salts: [], claim: claimOf(text2) };
  } catch (error) {
    if (error instanceof Refused) return { items: [item], salts: [], claim: null, why: error.why };
    throw error;
  }
};
var ofPage = (item, { proof, state, open }) => amended(alone(item, proof || state), (claim) => ({
  claim: proof && state ? withState(claim, claimOf(state)) : claim,
  salts: open ? [saltOf(open)] : []
}));
var checked = /* @__PURE__ */ new WeakMap();
var proofOf = (item) => {
  if (item.role !== "page" && item.role !== "proof") return [];
  const proof = checked.get(item) ?? (item.role === "page" ? ofPage(item, item.page) : alone(item, item.text));
  checked.set(item, proof);
  return [proof];
};
var nameOf = ({ items }) => items[0]?.name ?? "";
var withStates = (proofs) => {
  const used = /* @__PURE__ */ new Set();
  const joined = proofs.map((proof) => {
    const { claim } = proof;
    if (claim && (claim.standing || !(claim.recorded || claim.subject.kind === "unknown"))) return proof;
    const free = proofs.filter(
      (other) => !used.has(other) && !other.claim?.recorded && other.items[0]?.role === "proof"
    );
    const named = free.filter((other) => nameOf(other) === `${nameOf(proof)}.state`);
    const isFitting = (other) => claim !== null && other.claim !== null && fits(claim, other.claim);
    const state = named.find(isFitting) ?? named[0] ?? free.find(isFitting);
    if (!state) return proof;
    used.add(state);
    const both = { ...proof, items: [...proof.items, ...state.items] };
    if (!claim?.recorded) return both;
    if (!state.claim) return { ...both, claim: null, why: state.why };
    return amended(both, () => ({ claim: withState(claim, state.claim) }));
  });
  return joined.filter((proof) => !used.has(proof));
};
var withOpenings = (proofs, items) => {
  const openings = items.filter((item) => item.role === "opening");
  const loose = openings.filter(({ name }) => !proofs.some((proof) => name === `${nameOf(proof)}.open`));
  return proofs.map((proof) => {
    if (!proof.claim || proof.salts.length > 0) return proof;
    const named = openings.filter(({ name }) => name === `${nameOf(proof)}.open`);
    const own = named.length > 0 || proof.claim.subject.kind !== "encrypted" ? named : loose;
    const salts = () => own.map((item) => saltOf("text" in item ? item.text : ""));
    return amended({ ...proof, items: [...proof.items, ...own] }, () => ({ salts: salts() }));
  });
};
var proofsIn = (items) => withOpenings(withStates(items.flatMap(proofOf)), items);
var policiesIn = (items) => items.flatMap((item) => {
  try {
    return item.role === "policy" ? [{ item, policy: policyOf(item.text) }] : [];
  } catch (error) {
    if (error instanceof BadPolicy) return [{ item, policy: null, line: error.line }];
    throw error;
  }
});
var givenRoots = (items) => new Map(items.flatMap((item) => item.role === "roots" ? item.roots.map((root) => [root, item.name]) : []));
var isNamedAfter = (proof, name) => nameOf(proof).replace(/\.(tlog-proof|proof\.html|proof|token)(\.state)?$/, "\0") === `${name}\0`;
var isRecordedAs = ({ claim }, name) => {
  const path = claim?.standing?.path ?? claim?.recorded?.path;
  return path !== void 0 && readable(path).split("/").at(-1)?.normalize() === name.normalize();
};

// src/proof/times.ts
var HOUR = 3600;
var DAY = 24 * HOUR;
var YEAR = 365 * DAY;
var warn = (text2) => line("warn", "!", text2);
var secondsOf = (date) => Math.floor(date.getTime() / 1e3);
var utc = (seconds) => new Date(seconds * 1e3).toISOString().replace(".000", "");
var nameOf2 = (by, t) => safe([...by].slice(0, 100).join("")) || t.nameless;
var identityOf = ({ by, source }, t) => {
  if (by === null) return t.cosigner(source?.fingerprint ?? "");
  return source ? t.underRoot(nameOf2(by, t), source.fingerprint) : nameOf2(by, t);
};
var showConfirmed = (one, say, isMatch, t) => {
  const said = say(utc(one.time), identityOf(one, t));
  if (one.isFromOwner) return [warn(`${said}. ${t.fromOwner}`)];
  const source = one.source ? [element("p", {}, element("small", {}, t.source(safe(one.source.name))))] : [];
  return [isMatch ? line("ok", "✓", said) : element("p", {}, said), ...source];
};
var doubtOf = (one, t) => one.time === null ? t.unchecked[one.doubt] : t.unknown[one.doubt](utc(one.time), nameOf2(one.by, t));
var spanOf = (seconds, t) => {
  if (seconds >= 2 * YEAR) return t.years(Math.floor(seconds / YEAR));
  return seconds >= 2 * DAY ? t.days(Math.floor(seconds / DAY)) : t.hours(Math.floor(seconds / HOUR));
};
var ofClock = (owners, earliest, trust, t) => {
  const { anchor, certified } = trust;
  if (!earliest && !anchor) return certified ? [] : [warn(t.onlyOwner)];
  const between = Math.min(earliest?.time ?? Infinity, anchor ? secondsOf(anchor.time) : Infinity) - secondsOf(owners);
  if (between > DAY) return [warn(t.between(spanOf(between, t)))];
  return between < -DAY ? [warn(t.wrongClock)] : [];
};
var ofWitness = (one, { subject }, isMatch, t) => {
  if (one.doubt) return [warn(doubtOf(one, t))];
  return showConfirmed(one, isMatch && subject.kind !== "nothing" ? t.existed : t.recorded, isMatch, t);
};
var showTimes = (witnesses, claim, trust, isMatch, t) => {
  const earliest = witnesses.find((one) => one.doubt === null && !one.isFromOwner);
  return [
    ...witnesses.flatMap((one) => ofWitness(one, claim, isMatch, t)),
    ...claim.recorded ? ofClock(claim.recorded.time, earliest, trust, t) : []
  ];
};

// src/proof/layout.ts
var NULL = 5;
var TEXT = 12;
var isEncodedWell = ({ tag, body }) => {
  const [first = -1, second = -1] = body;
  const isPadded = body.length > 1 && (second < 128 ? first === 0 : first === 255);
  const beginsNumberWithZero = (byte, at) => byte === 128 && (body[at - 1] ?? 0) < 128;
  if (tag === BOOLEAN) return body.length === 1;
  if (tag === INTEGER) return body.length > 0 && !isPadded;
  if (tag === BITS) return first >= 0 && first < 8;
  if (tag === OID) return (body.at(-1) ?? 128) < 128 && !body.some(beginsNumberWithZero);
  return tag !== NULL || body.length === 0;
};
var takes = (layout, { tag }) => (layout.tag ?? tag) === tag;
var fits2 = (layout, element2) => takes(layout, element2) && layout.holds(element2);
var ANY = { holds: isEncodedWell };
var value = (tag) => ({ ...ANY, tag });
var optional = (layout) => ({ ...layout, isOptional: true });
var list = (tag, each) => ({
  tag,
  holds: (all) => listOf(all).every((it) => fits2(each, it))
});
var fields = (tag, ...layouts) => ({
  tag,
  holds: (element2) => {
    const parts = listOf(element2);
    for (const layout of layouts) {
      const part = parts[0] && takes(layout, parts[0]) ? parts.shift() : void 0;
      if (part ? !layout.holds(part) : !layout.isOptional) return false;
    }
    return parts.length === 0;
  }
});
var sequence2 = (...layouts) => fields(SEQUENCE, ...layouts);
var [ID2, NUMBER] = [value(OID), value(INTEGER)];
var ALGORITHM = sequence2(ID2, optional(ANY));
var HASH = sequence2(ID2, optional(value(NULL)));
var ATTRIBUTE = sequence2(ID2, list(SET, ANY));
var EXTENSION = sequence2(ID2, optional(value(BOOLEAN)), value(OCTETS));
var WORDS2 = { holds: ({ tag }) => [TEXT, 18, 19, 20, 22, 28, 30, BITS].includes(tag) };
var NAME2 = list(SEQUENCE, list(SET, sequence2(ID2, WORDS2)));
var DIRECTORY2 = fields(FIELD + 4, NAME2);
var CERTIFIED = sequence2(
  optional(fields(FIELD, NUMBER)),
  NUMBER,
  ALGORITHM,
  NAME2,
  sequence2(ANY, ANY),
  NAME2,
  sequence2(ALGORITHM, value(BITS)),
  optional(value(PLAIN_FIELD + 1)),
  optional(value(PLAIN_FIELD + 2)),
  optional(fields(FIELD + 3, list(SEQUENCE, EXTENSION)))
);
var SIGNER = sequence2(
  NUMBER,
  sequence2(NAME2, NUMBER),
  HASH,
  list(FIELD, ATTRIBUTE),
  ALGORITHM,
  value(OCTETS),
  optional(list(FIELD + 1, ATTRIBUTE))
);
var SIGNED_DATA = sequence2(
  NUMBER,
  list(SET, HASH),
  sequence2(ID2, fields(FIELD, value(OCTETS))),
  list(FIELD, sequence2(CERTIFIED, ALGORITHM, value(BITS))),
  optional(list(FIELD + 1, sequence2(value(SEQUENCE), ALGORITHM, value(BITS)))),
  fields(SET, SIGNER)
);
var REPLY = sequence2(
  sequence2(NUMBER, optional(list(SEQUENCE, value(TEXT))), optional(value(BITS))),
  sequence2(ID2, fields(FIELD, SIGNED_DATA))
);
var INFO = sequence2(
  NUMBER,
  ID2,
  sequence2(HASH, value(OCTETS)),
  NUMBER,
  value(TIME),
  optional(sequence2(optional(NUMBER), optional(value(PLAIN_FIELD)), optional(value(PLAIN_FIELD + 1)))),
  optional(value(BOOLEAN)),
  optional(NUMBER),
  optional(fields(FIELD, { holds: (name) => !takes(DIRECTORY2, name) || DIRECTORY2.holds(name) })),
  optional(list(FIELD + 1, EXTENSION))
);
var ISSUER_AND_SERIAL = sequence2(sequence2(DIRECTORY2), NUMBER);
var NAMED_CERTIFICATES = sequence2(
  list(SEQUENCE, sequence2(optional(HASH), value(OCTETS), optional(ISSUER_AND_SERIAL))),
  optional(list(SEQUENCE, sequence2(ID2, optional(value(SEQUENCE)))))
);

// src/proof/stamp.ts
var SIGNED_DATA2 = "2a864886f70d010702";
var TST_INFO = "2a864886f70d0109100104";
var CONTENT_TYPE = "2a864886f70d010903";
var MESSAGE_DIGEST = "2a864886f70d010904";
var SIGNING_CERTIFICATE = "2a864886f70d010910020c";
var SIGNING_CERTIFICATE_V2 = "2a864886f70d010910022f";
var MOST_BYTES = 16 << 10;
var MOST_CERTIFICATES = 16;
var tokenOf = (reply) => {
  wellFormed(reply.length <= MOST_BYTES);
  const outer = sequence(reply);
  wellFormed(small(outer.enter().take(INTEGER)) <= 1);
  const token = outer.enter();
  wellFormed(token.oid() === SIGNED_DATA2);
  const data = sequence(token.take(FIELD).body);
  data.take(INTEGER);
  const hashes = data.take(SET);
  const content = data.enter();
  wellFormed(content.oid() === TST_INFO);
  const info = only(content.take(FIELD).body, OCTETS).body;
  const certificates = listOf(data.take(FIELD)).filter(({ tag }) => tag === SEQUENCE);
  wellFormed(certificates.length <= MOST_CERTIFICATES);
  data.optional(FIELD + 1);
  const signer2 = only(data.take(SET).body, SEQUENCE);
  for (const fields2 of [outer, token, data, content]) fields2.end();
  return { info, hashes, certificates, signer: signer2 };
};
var microsOf = (accuracy) => {
  const fields2 = new Fields(accuracy?.body ?? new Uint8Array());
  const next = (tag) => {
    const part = fields2.optional(tag);
    return part ? small(part) : 0;
  };
  const micros = next(INTEGER) * 1e6 + next(PLAIN_FIELD) * 1e3 + next(PLAIN_FIELD + 1);
  fields2.end();
  return micros;
};
var infoOf = (info, stamped) => {
  const fields2 = sequence(info);
  const version = small(fields2.take(INTEGER));
  fields2.oid();
  const imprint = fields2.enter();
  fields2.take(INTEGER);
  const { seconds, micros } = timeOf(fields2.take(TIME));
  wellFormed(seconds >= 0);
  const accuracy = microsOf(fields2.optional(SEQUENCE));
  fields2.flag();
  fields2.optional(INTEGER);
  const authority = fields2.optional(FIELD);
  const extensions = extensionsOf(fields2.optional(FIELD + 1));
  fields2.end();
  if (stamped) {
    need(same(hashNamed(imprint.take(SEQUENCE)).of(stamped), imprint.take(OCTETS).body), "badTime");
  }
  const isCritical = [...extensions.values()].some((extension) => extension.isCritical);
  return { version, authority, isCritical, made: seconds, latest: seconds + Math.ceil((micros + accuracy) / 1e6) };
};
var valueOf = (attributes, id, tag) => {
  const all = listOf(attributes, SEQUENCE).map(({ body }) => new Fields(body));
  const [found, second] = all.filter((fields2) => fields2.oid() === id);
  wellFormed(!second);
  return found ? only(found.take(SET).body, tag) : null;
};
var namingIn = (attributes) => [SIGNING_CERTIFICATE, SIGNING_CERTIFICATE_V2].flatMap((id) => {
  const value2 = valueOf(attributes, id, SEQUENCE);
  const named = (entry) => {
    const fields2 = new Fields(entry.body);
    const algorithm = id === SIGNING_CERTIFICATE_V2 && fields2.optional(SEQUENCE);
    const usual = id === SIGNING_CERTIFICATE ? sha1 : sha256;
    const [hash2, digest2] = [algorithm ? hashNamed(algorithm).of : usual, fields2.take(OCTETS).body];
    return { hasHashOf: (bytes) => same(hash2(bytes), digest2), issuerAndSerial: fields2.optional() };
  };
  return value2 ? [{ value: value2, entries: listOf(new Fields(value2.body).take(SEQUENCE)), named }] : [];
});
var signerAmong = (certificates, attributes) => {
  const names = namingIn(attributes).map(({ entries: [first], named }) => {
    wellFormed(first);
    return named(first);
  });
  const found = certificates.find(({ all }) => names.every(({ hasHashOf }) => hasHashOf(all)));
  need(names.length > 0 && found, "badTime");
  return certificateOf(found.all);
};
var isNamed = ({ hasHashOf, issuerAndSerial }, { bytes, id }) => {
  if (!issuerAndSerial) return hasHashOf(bytes);
  const fields2 = new Fields(issuerAndSerial.body);
  return hasHashOf(bytes) && same(id, join(fields2.enter().take().body, fields2.take().all));
};
var isRegular = (reply, token, signer2, all) => {
  const [, id, hash2, attributes] = listOf(token.signer);
  wellFormed(id && hash2 && attributes);
  const others = all.filter(({ bytes }) => !same(bytes, signer2.bytes));
  const namesRightly = ({ value: value2, entries, named }) => fits2(NAMED_CERTIFICATES, value2) && entries.every((entry, at) => (at === 0 ? [signer2] : others).some((one) => isNamed(named(entry), one)));
  return fits2(REPLY, only(reply, SEQUENCE)) && fits2(INFO, only(token.info, SEQUENCE)) && listOf(token.hashes).map(hashNamed).includes(hashNamed(hash2)) && same(id.body, signer2.id) && namingIn(attributes).every(namesRightly);
};
var signerOf = async ({ info, certificates, signer: signer2 }) => {
  const fields2 = new Fields(signer2.body);
  fields2.take(INTEGER);
  fields2.take();
  const [named, attributes, algorithm] = [fields2.take(SEQUENCE), fields2.take(FIELD), fields2.take(SEQUENCE)];
  const signature = fields2.take(OCTETS).body;
  fields2.optional(FIELD + 1);
  fields2.end();
  const [type, digested] = [valueOf(attributes, CONTENT_TYPE, OID), valueOf(attributes, MESSAGE_DIGEST, OCTETS)];
  const certificate = signerAmong(certificates, attributes);
  need(type && hex(type.body) === TST_INFO && digested && isForTimeStamps(certificate), "badTime");
  const digest2 = hashNamed(named);
  need(same(digest2.of(info), digested.body), "badTime");
  const text2 = join(Uint8Array.of(SET), attributes.all.subarray(1));
  need(await verifies(certificate.key, { text: text2, algorithm, signature, digest: digest2 }), "badTime");
  return certificate;
};
var timeInStamp = (reply) => infoOf(tokenOf(reply).info, null).latest;
var breachOf = ({ version, authority, isCritical }, signer2) => {
  if (version !== 1) return "version";
  if (!hasOnePurpose(signer2)) return "purpose";
  const stated = authority && generalName(new Fields(authority.body).take());
  if (stated && !namesOf(signer2).some(({ tag, text: text2 }) => tag === stated.tag && text2 === stated.text)) return "name";
  return isCritical ? "extension" : null;
};
var checkStamp = async (reply, stamped, roots) => {
  const token = tokenOf(reply);
  const info = infoOf(token.info, stamped);
  const signer2 = await signerOf(token);
  const others = token.certificates.flatMap(({ all }) => unlessRefused(() => certificateOf(all)) ?? []);
  const root = breachOf(info, signer2) ?? await rootOf2(signer2, others, roots, info.made);
  const stands = typeof root === "string" || unlessRefused(() => isRegular(reply, token, signer2, [...others, root]));
  return { time: info.latest, by: titleOf(signer2.subject), root: stands ? root : "layout" };
};

// src/proof/witnesses.ts
var LATEST2 = 253402300799;
var ofStamp = async (reply, stamped, { roots }) => {
  try {
    const { time, by, root } = await checkStamp(reply, stamped, [...BUILT_IN, ...roots.keys()]);
    if (root === "root") return { doubt: root, time, by };
    if (typeof root === "string") return { doubt: root, time: null };
    const name = roots.get(root);
    return {
      doubt: null,
      time,
      by,
      source: name === void 0 ? null : { name, fingerprint: fingerprintIn(hash(root.bytes)) }
    };
  } catch (error) {
    if (error instanceof Lacking) return { doubt: error.why, time: null };
    throw error;
  }
};
var cosignatureOf = (statement) => {
  const line2 = new TextDecoder("utf-8", { ignoreBOM: true }).decode(statement);
  const [signed] = /^\u2014 \S+ \S+\n$/.test(line2) ? signatureOf(line2.slice(0, -1)) : [];
  need(signed && signed.signature.length > 8, "badTime");
  const seconds = new DataView(signed.signature.buffer, signed.signature.byteOffset).getBigUint64(0);
  return { ...signed, time: Math.min(Number(seconds), LATEST2) };
};
var ofCosignature = ({ confirmed, statement }, { policies }) => {
  const signed = cosignatureOf(statement);
  const all = policies.flatMap(({ policy, name }) => {
    const cosigner = cosignerOf(policy, signed, confirmed.body);
    return cosigner ? [{ ...cosigner, name, isFromOwner: policy.logs.length > 0 }] : [];
  });
  const named = all.find(({ isFromOwner }) => !isFromOwner) ?? all[0];
  const { time } = signed;
  if (signed.name.startsWith(`${confirmed.origin}/`)) return { doubt: "ownNode", time: null };
  if (time === 0) return { doubt: "noTime", time: null };
  if (!named) return { doubt: "cosigner", time, by: signed.name };
  return named.isChecked ? { doubt: null, time, by: null, source: named, isFromOwner: named.isFromOwner } : { doubt: "algorithm", time: null };
};
var isStamp = (statement) => statement[0] === 48;
var claimedTime = (statement) => isStamp(statement) ? timeInStamp(statement) : cosignatureOf(statement).time || null;
var witnessOf = async (line2, believed) => isStamp(line2.statement) ? ofStamp(line2.statement, text.encode(line2.confirmed.body), believed) : ofCosignature(line2, believed);
var witnessesOf = async (lines, believed) => {
  const found = [];
  for (const line2 of lines) found.push(await witnessOf(line2, believed));
  return found.toSorted((a, b) => (a.time ?? Number.MAX_VALUE) - (b.time ?? Number.MAX_VALUE));
};

// src/proof/check.ts
var trustOf = (policies, head) => {
  const all = policies.map(({ policy }) => policy && judgementOf(policy, head));
  const by = policies.filter((_, at) => all[at]?.signer !== "unchecked");
  const { certified, fingerprint } = all.find((one) => one?.certified) ?? all.find((one) => one?.fingerprint) ?? {};
  const needsStake = !certified && all.some((one) => one?.needsStake);
  const trust = { by, hasPolicy: policies.length > 0, needsStake };
  if (by.length === 0 || all.includes(null) || needsStake) return { ...trust, signer: "unchecked" };
  if (all.some((one) => one?.signer === "too-few-witnesses")) return { ...trust, signer: "too-few-witnesses" };
  return { ...trust, signer: "trusted", certified, fingerprint };
};
var isUnmet = ({ signer: signer2, needsStake = false }) => needsStake || signer2 === "too-few-witnesses";
var witnessed = async ({ times: times2, timesOfState = [] }, believed) => {
  try {
    await witnessesOf(timesOfState, believed);
    return await witnessesOf(times2, believed);
  } catch (error) {
    if (error instanceof Refused) return null;
    throw error;
  }
};
var Evidence = class {
  policies;
  proofs;
  /** Policies that are compared as files. They give no trust, but what they demand still counts. */
  compared;
  #slices;
  #trusts = /* @__PURE__ */ new Map();
  believed;
  #witnesses = /* @__PURE__ */ new Map();
  constructor(items, compared = []) {
    this.compared = policiesIn(compared);
    this.#slices = items.filter(({ role }) => role === "slice").map(({ name }) => name);
    this.policies = policiesIn(items);
    const policies = this.policies.flatMap(({ item, policy }) => policy ? [{ policy, name: item.name }] : []);
    this.believed = { roots: givenRoots(items), policies };
    this.proofs = proofsIn(items).map(
      (proof) => amended(proof, (claim) => {
        const earlier = earlierOf(claim.head);
        this.#trusts.set(claim, this.datedTrustOf(claim.head, earlier, claim.timesOfState ? [] : earlier));
        return {};
      })
    );
  }
  #trustOfSigners(head) {
    const unmet = this.compared.filter(({ policy }) => !policy || isUnmet(judgementOf(policy, head)));
    return trustOf([...this.policies, ...unmet], head);
  }
  #isNamed(origin) {
    return this.policies.some(({ policy }) => policy?.logs.some(({ name }) => name === origin));
  }
  #anchorOf(head) {
    const [anchor] = anchorsOf(head, (origin) => this.#isNamed(origin)).map((one) => {
      const trust = this.#trustOfSigners(one.main);
      return Object.assign(one, { trust, time: (trust.certified ?? one).time });
    });
    return anchor;
  }
  /** What trusted voters and main chains say of a checkpoint, whoever else has signed it. */
  datesOf(head) {
    const signer2 = this.policies.find(({ policy }) => policy && judgementOf(policy, head).certified);
    const { certified, fingerprint } = signer2?.policy ? judgementOf(signer2.policy, head) : {};
    const anchor = this.#anchorOf(head);
    return {
      certified,
      voters: signer2 && { by: [signer2], fingerprint },
      anchor: anchor?.trust.signer === "trusted" ? anchor : void 0
    };
  }
  /** As `trustOf`, with the dates of `earlier` checkpoints. If no given key has signed the head, one of `substitutes` may decide. */
  datedTrustOf(head, earlier, substitutes) {
    const dates = earlier.map((one) => this.datesOf(one));
    const own = this.trustOf(head);
    const others = own.signer === "unchecked" ? substitutes.map((one) => this.trustOf(one)) : [];
    const trust = [own, ...others].find(({ signer: signer2 }) => signer2 === "trusted");
    if (!trust) return own;
    for (const { certified, voters, anchor } of dates) {
      if (certified && certified.block < (trust.certified?.block ?? Infinity))
        Object.assign(trust, { certified, voters });
      trust.anchor ??= anchor;
      if (anchor && trust.anchor && secondsOf(anchor.time) < secondsOf(trust.anchor.time))
        trust.anchor = { ...anchor, restarts: Math.max(anchor.restarts, trust.anchor.restarts) };
    }
    return { ...trust, isEarlier: trust !== own };
  }
  /** The main chain decides only if no policy has a key of the shard, or demands more of it. */
  trustOf(head) {
    const own = this.#trustOfSigners(head);
    const anchor = this.#anchorOf(head);
    if (!anchor) return own;
    const isOwn = this.#isNamed(head.origin) || isUnmet(own);
    if (anchor.trust.signer !== "trusted") return isOwn ? own : anchor.trust;
    if (!isOwn) return { ...own, signer: "trusted", anchor };
    return own.signer === "trusted" ? { ...own, anchor } : own;
  }
  async find(proof, file) {
    const { items, salts, claim } = proof;
    if (!claim) return { verdict: "invalid", items, why: proof.why };
    if (!this.#witnesses.has(claim)) this.#witnesses.set(claim, witnessed(claim, this.believed));
    const witnesses = await this.#witnesses.get(claim);
    if (!witnesses) return { verdict: "invalid", items, why: "badTime" };
    const vouch = (head) => this.trustOf(head);
    const found = await compare(claim.subject, file?.given ?? null, { salts, vouch });
    const verdict = found === "differs" && this.#slices.includes(`${items[0]?.name}.slice`) ? "uncompared" : found;
    return { verdict, items, claim, trust: this.#trusts.get(claim) ?? vouch(claim.head), witnesses };
  }
  /** The proofs of a file: those that match it, but only among those that name it, if any do. So swapped files are noticed. */
  async proofsOf(file) {
    const others = this.proofs.filter(({ items }) => !items.includes(file));
    const namedAfter = others.filter((proof) => isNamedAfter(proof, file.name));
    const named = namedAfter.length > 0 ? namedAfter : others.filter((proof) => isRecordedAs(proof, file.name));
    const matching = [];
    for (const proof of named.length > 0 ? named : others) {
      if ((await this.find(proof, file)).verdict === "match") matching.push(proof);
    }
    return matching.length > 0 ? matching : named;
  }
};
var withoutSubjects = async (items) => {
  const evidence = new Evidence(items);
  const sorted = [];
  for (const item of items) {
    const mayBe = item.given !== null && item.role !== "file" && item.role !== "unreadable";
    const isSubject = mayBe && (await evidence.proofsOf(item)).length > 0;
    sorted.push(isSubject ? { role: "file", name: item.name, given: item.given } : item);
  }
  return sorted;
};
var rowsOfFiles = async (evidence, files, used) => {
  const found = /* @__PURE__ */ new Map();
  for (const file of files) found.set(file, await evidence.proofsOf(file).catch(() => null));
  for (const proofs of found.values()) proofs?.forEach((proof) => used.add(proof));
  const left = evidence.proofs.filter((proof) => !used.has(proof) || evidence.proofs.length === 1);
  const rows = [];
  for (const [file, own] of found) {
    const proofs = own?.length === 0 && left.length === 1 ? left : own;
    if (!proofs) rows.push({ file, lone: "unreadable" });
    else if (proofs.length === 0) rows.push({ file, lone: left.length > 0 ? "noneMatches" : "noProof" });
    else rows.push({ file, findings: await Promise.all(proofs.map((proof) => evidence.find(proof, file))) });
    proofs?.forEach((proof) => used.add(proof));
  }
  return rows;
};
var check = async (given) => {
  const items = await withoutSubjects(given);
  const evidence = new Evidence(
    items,
    given.filter((item) => !items.includes(item))
  );
  const used = /* @__PURE__ */ new Set();
  const files = items.filter(({ role }) => role === "file");
  const rows = await rowsOfFiles(evidence, files, used);
  for (const proof of evidence.proofs) {
    if (!used.has(proof)) rows.push({ file: null, findings: [await evidence.find(proof, null)] });
  }
  const parts = new Set(evidence.proofs.flatMap((proof) => proof.items));
  for (const file of items) {
    const { role } = file;
    if (role === "slice" || role === "unreadable" || role === "opening" && !parts.has(file))
      rows.push({ file, lone: role });
    if (file.role === "roots" && file.roots.length === 0) rows.push({ file, lone: "badRoots" });
  }
  for (const trusted of [...evidence.policies, ...evidence.compared]) {
    if (!trusted.policy) rows.push({ file: trusted.item, lone: "badPolicy", line: trusted.line });
  }
  return { rows, evidence };
};

// src/proof/rows.ts
var plain = (text2) => element("p", {}, text2);
var ok = (text2) => line("ok", "✓", text2);
var bad = (text2) => line("bad", "✗", text2);
var warn2 = (text2) => line("warn", "!", text2);
var shown = (path) => safe(readable(path));
var namesOf2 = (items) => items.map(({ name }) => safe(name)).join(", ");
var times = (date, { t, language }) => {
  const local = date.toLocaleString(language, { dateStyle: "long", timeStyle: "medium" });
  return t.localAndUtc(
    local,
    date.toISOString().replace("T", " ").replace(/\.\d+Z$/, "")
  );
};
var limitOf = ({ subject }, t) => {
  if (subject.kind === "link") return t.aboutLink(shown(subject.target));
  if ("hashes" in subject && !subject.hashes) return t.about.unhashed;
  return subject.kind in t.about ? t.about[subject.kind] : null;
};
var sayerOf = ({ needsStake }) => needsStake ? warn2 : ok;
var headline = ({ verdict, claim, trust }, file, { t, language }) => {
  const { subject, recorded, standing, head } = claim;
  const say = sayerOf(trust);
  const name = safe(file?.name ?? "");
  const limit = limitOf(claim, t);
  const isFile = limit === null || subject.kind === "encrypted";
  const isLog = subject.kind === "checkpoint";
  switch (verdict) {
    case "match":
      if (file) return [say(isLog ? t.continued(name, head.size.toLocaleString(language)) : t.matches(name))];
      return recorded && !standing ? [say(t.fact(t.ops[recorded.op], shown(recorded.path)))] : [];
    case "differs":
      if (isFile) return [bad(isLog ? t.notContinued(name) : t.other(name))];
      return [bad(t.otherKind(name)), plain(limit)];
    case "missing":
      return [warn2(isFile ? t.needsFile : limit)];
    default:
      return [warn2(file ? t.uncompared(name) : t.nothingCompared), ...limit ? [plain(limit)] : []];
  }
};
var facts = ({ verdict, claim, trust }, words) => {
  const isMatch = verdict === "match";
  const { t, language } = words;
  const { recorded, owned, standing, cause, head, subject } = claim;
  const found = [];
  const pathOf2 = (path) => subject.kind === "encrypted" ? t.encryptedName : shown(path);
  if (cause === "foreign") found.push(warn2(t.foreign));
  if (cause === "recovered") found.push(warn2(t.recovered));
  if (recorded?.op === "accept") found.push(warn2(t.accepted));
  if (recorded) {
    const size = head.size.toLocaleString(language);
    found.push(plain(t.recordedAt(times(recorded.time, words))));
    found.push(plain(t.recordedAs(pathOf2(recorded.path), recorded.author, recorded.index, size)));
  }
  if (owned && isMatch) {
    found.push(plain(t.owned(safe(owned.title), owned.owner, owned.block)));
    found.push(...owned.lent.map(({ user, until }) => plain(t.lent(user, times(until, words)))));
  }
  if (standing) {
    const { entry, path, block } = standing;
    if (isMatch) found.push(sayerOf(trust)((entry ? t.wasCurrent : t.wasAbsent)(pathOf2(path), block)));
    else found.push(plain(t.stateOf(pathOf2(path), block)));
  }
  return found;
};
var ofSigners = ({ signer: found, by, hasPolicy, needsStake, certified, voters }, { head }, isMatch, t) => {
  const names = namesOf2((voters?.by ?? by).map(({ item }) => item));
  const say = isMatch ? ok : plain;
  if (certified) {
    const { entry, block, time, percent } = certified;
    return say(`${t.certified(block, utc(secondsOf(time)), percent, names)} ${t.entry[entry]}`);
  }
  if (found === "trusted") return say(t.trusted(names));
  if (needsStake) return warn2(t.needsStake);
  if (found === "unchecked") {
    const ids = head.signatures.filter(({ name }) => name === head.origin).map(({ id }) => id);
    return warn2(hasPolicy ? t.otherKey : t.untrusted(ids.join(", ")));
  }
  const hasOthers = by.some(({ policy }) => policy?.hasOtherWitnesses);
  return warn2(hasOthers ? `${t.tooFewWitnesses(names)} ${t.otherWitnesses}` : t.tooFewWitnesses(names));
};
var signer = (trust, claim, isMatch, t) => {
  const { anchor, by } = trust;
  const own = ofSigners(trust, claim, isMatch, t);
  const ofVoters = trust.certified && (trust.voters ?? trust).fingerprint;
  const key = ofVoters ? [warn2(t.ofChain(ofVoters))] : [];
  if (trust.fingerprint && trust.fingerprint !== ofVoters) key.push(plain(`${t.fingerprint} ${trust.fingerprint}`));
  const hasOnlyLogKey = trust.signer === "trusted" && by.length > 0 && !trust.certified;
  if (hasOnlyLogKey && claimsStake(claim.head)) key.push(warn2(t.onlyLogKey));
  if (trust.signer === "unchecked" && claimsAnchor(claim.head)) key.push(plain(t.ofShard));
  if (!anchor) return [own, ...key];
  const { certified } = anchor.trust;
  const [time, names] = [utc(secondsOf(anchor.time)), namesOf2(anchor.trust.by.map(({ item }) => item))];
  return [
    ...by.length > 0 ? [own, ...key] : [],
    (isMatch ? ok : plain)(t.anchored(anchor.shard, time, names)),
    plain(certified ? t.certified(certified.block, time, certified.percent, names) : t.mainClock),
    warn2(t.ofChain(anchor.trust.fingerprint ?? "")),
    ...anchor.restarts > 0 ? [warn2(t.restarts(anchor.restarts))] : []
  ];
};
var ofFinding = (finding, file, words) => {
  const { t } = words;
  const source = element("p", {}, element("small", {}, `${t.roles.proof}: ${namesOf2(finding.items)}`));
  if (finding.verdict === "invalid") {
    const lines2 = [bad(t.refused), plain(t.why[finding.why]), ...file ? [plain(t.uncompared(safe(file.name)))] : []];
    return element("div", { "data-verdict": "invalid" }, ...lines2, source);
  }
  const { verdict, claim, trust, witnesses } = finding;
  const isMatch = verdict === "match";
  const confirmed = showTimes(witnesses, claim, trust, isMatch, t.times);
  const lines = [...headline(finding, file, words), ...facts(finding, words), ...confirmed];
  if (refusesOpening(claim.subject) && finding.items.some(({ role }) => role === "opening"))
    lines.push(warn2(t.notEncrypted));
  const marks = { "data-verdict": verdict, "data-signer": trust.signer };
  return element("div", marks, ...lines, ...signer(trust, claim, isMatch, t), source);
};
var ofRow = (row, words) => {
  const { t } = words;
  if ("findings" in row) return element("li", {}, ...row.findings.map((one) => ofFinding(one, row.file, words)));
  const name = safe(row.file.name);
  const text2 = row.lone === "badPolicy" ? t.badPolicy(name, row.line) : t.lone[row.lone](name);
  const isBad = ["badPolicy", "badRoots", "noneMatches", "unreadable"].includes(row.lone);
  return element("li", { "data-verdict": row.lone }, isBad ? bad(text2) : warn2(text2));
};
var isConfirmed = (row) => "findings" in row && row.findings.every((one) => one.verdict === "match" && !one.trust.needsStake);
var showRows = (rows, words) => {
  if (rows.length === 0) return [];
  const confirmed = rows.filter(isConfirmed);
  const ordered = [...rows.filter((row) => !isConfirmed(row)), ...confirmed];
  return [
    plain(words.t.sum(confirmed.length, rows.length)),
    element("ul", { class: "findings" }, ...ordered.map((row) => ofRow(row, words))),
    element("p", {}, element("small", {}, words.t.limits))
  ];
};

// src/proof/package/cells.ts
var CHARACTER = /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[^ -[\]-~]/g;
var HIDDEN = /[\\\p{Cc}\u2028-\u202e\u2066-\u2069]/u;
var strict = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
var LATEST3 = 253402207200;
var inHex = (bytes, mark) => hex(bytes).toUpperCase().replace(/../g, `${mark}$&`);
var visible = (path, mark) => path.replace(CHARACTER, (chars) => {
  const bytes = bytesOf(chars);
  try {
    const character = strict.decode(bytes);
    return HIDDEN.test(character) ? inHex(bytes, mark) : character;
  } catch {
    return inHex(bytes, mark);
  }
});
var DATE_OR_TRUTH = /^(true|false|(?=.*\d)[\d .,/-]*(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*[\d .,/-]*)$/i;
var guarded = (shown2) => /^[ =+\-@']|^(?=.*\d)[\d .,:/+\-%$()eE]*$/.test(shown2) || DATE_OR_TRUTH.test(shown2) ? `'${shown2}` : shown2;
var shownPath = (path) => visible(path, "\\x");
var pathCell = (path) => guarded(shownPath(path));
var textCell = (said) => guarded(said.replace(new RegExp(HIDDEN, "gu"), (character) => inHex(text.encode(character), "\\x")));
var timeCell = (seconds) => utc(Math.min(Math.floor(seconds), LATEST3));
var rowOf2 = (cells, isOld = false) => `${cells.map((cell) => (isOld ? /[,"]/ : /[,;"]/).test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell).join(",")}\r`;
var cellsOf = (row) => Array.from(
  row.matchAll(/("(?:[^"]|"")*"|[^,\r]*)[,\r]/gy),
  ([, cell = ""]) => cell.startsWith('"') ? cell.slice(1, -1).replaceAll('""', '"') : cell
);
var safeName = (name) => visible(
  name.replace(/[%~<>:"|?*]|[. ]$/g, (char) => inHex(bytesOf(char), "~")),
  "~"
);
var fits3 = (given, name) => {
  const whole = safeName(name);
  const [cut, beginning = "", digits = "", end = ""] = /^(.*?)~~(\d+)(.*)$/.exec(given) ?? [];
  if (!cut) return given === whole;
  const rest = whole.slice(beginning.length);
  const isInserted = rest.endsWith(end) && (digits.slice(1) + end).endsWith(rest);
  return whole.startsWith(beginning) && (text.encode(whole).length > 200 ? whole.endsWith(end) : isInserted);
};
var isNameOf = (file, path) => {
  const [[top, ...given], names] = [file.split("/"), path.split("/")];
  return top === "data" && given.length === names.length && names.every((name, at) => fits3(given[at] ?? "", name));
};
var usualName = (path) => `data/${path.split("/").map(safeName).join("/")}`;

// src/proof/package/folder.ts
var UNLOGGED = Infinity;
var isDeparture = (op) => op === "remove" || op === "rmdir";
var MARKS = ["foreign", "accepted", "recovered"];
var markOf = ({ op, cause }) => op === "accept" ? "accepted" : MARKS.find((mark) => mark === cause);
var MOST_PATH2 = 16383;
var identityOf2 = (content) => {
  if (content.kind === "link") return `link ${content.target}`;
  return content.hashes && `${content.kind} ${content.size} ${content.hashes.blake3} ${content.hashes.sha256}`;
};
var isGap = (entry, named) => named !== null && !entry?.names && entry?.txid !== named;
var Folder = class {
  #top = /* @__PURE__ */ new Map();
  /** Whether each number was above all before it, and each `prior` and `source` the entry that was there. */
  priorsFit = true;
  /** The paths at which a change names an earlier one that is not shown. */
  gaps = /* @__PURE__ */ new Set();
  #at(path) {
    let found = { txid: "", names: this.#top };
    for (const name of path.split("/")) found = found?.names?.get(name);
    return found;
  }
  #set(path, entry, txid) {
    if (!entry && !this.#at(path)) return;
    const above = path.split("/");
    const last = above.pop() ?? "";
    let names = this.#top;
    for (const name of above) {
      const below = names.get(name)?.names ?? /* @__PURE__ */ new Map();
      if (below !== names.get(name)?.names) names.set(name, { txid, names: below });
      names = below;
    }
    if (entry) names.set(last, { ...entry, txid });
    else names.delete(last);
  }
  apply({ op, path, from, content, cause, prior, source }, event) {
    const { txid } = event;
    const [old, moved] = [this.#at(path), from === null ? void 0 : this.#at(from)];
    this.priorsFit &&= prior === (old?.txid ?? null) && source === (moved?.txid ?? null);
    event.priorFits = prior === old?.txid;
    if (op !== "mkdir" && op !== "rmdir" && isGap(old, prior)) this.gaps.add(path);
    if (from !== null && isGap(moved, source)) this.gaps.add(from);
    if (content) {
      const identity = identityOf2(content);
      const put = identity && old?.leaf && identity === identityOf2(old.leaf.content) ? old.leaf.put : event;
      const mark = markOf(event) ?? (put === event ? void 0 : old?.leaf?.mark);
      event.origin = put.index;
      this.#set(path, { leaf: { content, put, mark, cause: op === "accept" ? "accepted" : cause } }, txid);
    } else if (op === "mkdir") {
      if (path) this.#set(path, { names: old?.names ?? /* @__PURE__ */ new Map() }, txid);
    } else if (from === null) {
      this.#set(path, void 0, txid);
    } else if (op === "exchange" || moved) {
      this.#set(from, op === "exchange" ? old : void 0, txid);
      this.#set(path, moved, txid);
    }
    event.before = old?.leaf?.content;
    event.after = this.#at(path)?.leaf?.content;
  }
  entries() {
    const found = [...this.#top];
    for (const [path, { names }] of found) {
      need(path.length <= MOST_PATH2, "malformed");
      for (const [name, below] of names ?? []) found.push([`${path}/${name}`, below]);
    }
    return found;
  }
};

// src/proof/package/exceptions.ts
var CODES = Object.keys(en.exceptions);
var REASONS = ["excluded", "trashed", "damaged", "not-kept"];
var DAY2 = 86400;
var Exceptions = class {
  #found = /* @__PURE__ */ new Map();
  add(code, count = 0, items = []) {
    const found = this.#found.get(code) ?? { code, count: 0, items: [] };
    found.count += count;
    for (const item of items) found.items.push(item);
    this.#found.set(code, found);
  }
  /** Add items, each of which counts once. */
  list(code, items) {
    if (items.length > 0) this.add(code, items.length, items);
  }
  items(code) {
    return this.#found.get(code)?.items ?? [];
  }
  all() {
    return CODES.flatMap((code) => this.#found.get(code) ?? []);
  }
  /** Add the lines of evidence/stated.txt. */
  async read(lines) {
    for await (const line2 of lines) {
      const [, name, isItem, rest = ""] = /^([a-z-]+)(:?) (.*)$/s.exec(line2) ?? [];
      const code = CODES.find((known) => known === name);
      need(code, "malformed");
      this.add(code, isItem ? 0 : decimal(rest), isItem ? [rest] : []);
    }
  }
};
var addRows = (all, { excerpt, tables }, trusted) => {
  const creation = { ...excerpt.created, op: "create", path: excerpt.name, txid: "", actors: [], number: 0 };
  const outside = /* @__PURE__ */ new Map();
  let lastSecond = 0;
  for (const event of [creation, ...excerpt.events]) {
    const { op, index, origin = index, cause = op, actors } = event;
    if (index === UNLOGGED) {
      all.add("moves", 1);
      continue;
    }
    const second = secondsOf(event.time);
    const item = () => `${op} ${tables.shown(event.path)}: ${timeCell(second)}`;
    const confirmed = trusted(index)?.time;
    if (confirmed === void 0) all.add("unconfirmed", 1);
    else if (Math.abs(confirmed - second) > DAY2)
      all.list(confirmed > second ? "confirmed-late" : "dated-ahead", [`${item()} / ${timeCell(confirmed)}`]);
    if (second + 1 < lastSecond) all.list("backwards", [item()]);
    if (op !== "note") lastSecond = second;
    if (markOf(event) && !outside.has(origin)) outside.set(origin, item());
    if (actors.length === 0 && ["note", "mount", "put"].includes(cause)) all.add("no-author", 1);
  }
  return outside;
};
var exceptionsOf = (read2, trusted) => {
  const { excerpt, tables, stated, withheld, withheldNotes } = read2;
  const all = new Exceptions();
  const outside = addRows(all, read2, trusted);
  const arrivals = excerpt.events.filter(({ index, after }) => index === UNLOGGED && after);
  const movedIn = new Set(arrivals.map(({ path }) => tables.shown(path)));
  const missing = [];
  for (const { path, file, kind, entry } of read2.listed) {
    if (kind === "file" && !file) missing.push(path);
    if (entry.leaf?.put.index === UNLOGGED) movedIn.add(path);
    if (!entry.leaf?.mark) continue;
    all.list(entry.leaf.mark, [path]);
    outside.delete(entry.leaf.put.index);
  }
  const explained = new Set(REASONS.flatMap((code) => stated.items(code)));
  all.list(
    "left-out",
    missing.filter((path) => !explained.has(path))
  );
  if (excerpt.isOld) all.add("old-format");
  if (read2.record.part) all.add("part");
  if (excerpt.isEncrypted) all.add("encrypted");
  if (withheld > 0) all.add("withheld", withheld);
  if (withheldNotes > 0) all.add("withheld-notes", withheldNotes);
  all.list("moved-in", [...movedIn].toSorted());
  all.list("unlisted", read2.unlisted);
  all.list("gaps", Array.from(excerpt.folder.gaps, (path) => tables.shown(path)).toSorted());
  all.list(
    "outside-changes",
    [...outside].toSorted(([a], [b]) => a - b).map(([, item]) => item)
  );
  for (const { code, count, items } of stated.all()) all.add(code, count, items);
  return [all.all(), missing.length + stated.items("unprovable").length > 0];
};

// src/proof/package/signers.ts
var FILE = 3;
var NODES = 16;
var ROTATE = 23;
var Signers = class {
  /** The address of the wallet, for each key so far. */
  #wallets = /* @__PURE__ */ new Map();
  /** The names of the nodes, by their addresses. */
  names = /* @__PURE__ */ new Map();
  /** The wallets that have signed the creation, a change or a note. */
  authors = /* @__PURE__ */ new Set();
  /** The index of the last entry that needs a trusted checkpoint. An author's signature is enough for its notes and its rotations. */
  lastNeeded = 0;
  walletOf(key) {
    const id = hex(key);
    const wallet = this.#wallets.get(id) ?? address(key);
    this.#wallets.set(id, wallet);
    return wallet;
  }
  addAuthor(key, index) {
    if (!this.authors.has(this.walletOf(key))) this.lastNeeded = index;
    this.authors.add(this.walletOf(key));
  }
  take({ tag, body, author }, index) {
    if (tag === FILE || tag === NODES) this.lastNeeded = index;
    if (tag === ROTATE) {
      const old = body.take(64);
      this.#wallets.set(hex(body.take(64)), this.walletOf(old));
      if (!same(old, author)) this.lastNeeded = index;
    } else if (tag === NODES) {
      body.take(4 + 8 + 8);
      const nodes = [];
      let isStaked = false;
      for (let left = body.u32(); left > 0; left -= 1) {
        body.u64();
        const name = charsOf(body.bytes());
        nodes.push([address(body.take(64)), name]);
        body.take(32 + 32 + 1);
        if (body.u64() > 0) isStaked = true;
      }
      for (const [wallet, name] of nodes) {
        const names = this.names.get(wallet) ?? /* @__PURE__ */ new Set();
        this.names.set(wallet, isStaked ? names.add(name) : names);
      }
    }
  }
};

// src/proof/package/excerpt.ts
var CREATE = 1;
var FILE2 = 3;
var ENCRYPTED2 = 4;
var MOST_LINE = 1e6;
var numberOf = (bigEndian) => Number(`0x${hex(bytesOf(bigEndian))}`);
var Excerpt = class {
  #origin;
  #bucket;
  /** The log at the end of each line. */
  #ends = /* @__PURE__ */ new Map();
  #who = /* @__PURE__ */ new Map();
  size = 0;
  name = "";
  isEncrypted = false;
  /** Whether the package has format 1. */
  isOld = false;
  created = { index: 0, time: /* @__PURE__ */ new Date(0) };
  dates = [];
  signers = new Signers();
  /** The last change, or else the creation. Its index is `UNLOGGED` once something has been moved in. */
  last = null;
  hasMoves = false;
  statements = /* @__PURE__ */ new Map();
  events = [];
  /** The highest number of a change, and how many were passed over on the way to it. */
  highest = 0;
  passedOver = 0;
  notes = /* @__PURE__ */ new Set();
  folder = new Folder();
  constructor(origin, bucket) {
    this.#origin = origin;
    this.#bucket = bucket;
  }
  walk(line2) {
    const [, entry, skipped, root = ""] = /^entry (\S+)$|^skip (\S+) (\S+)$/.exec(line2) ?? [];
    need(line2.length <= MOST_LINE, "malformed");
    const [, kind, seconds = "", signature] = /^(voters|anchor) (\S+) (.*)$/.exec(line2) ?? [];
    if (kind) {
      this.dates.push({
        name: `(${kind})`,
        time: decimal(seconds),
        confirmed: withLine(this.headAt(this.size), `${signature}
`)
      });
      return;
    }
    if (line2.startsWith("moved ")) return this.#takeMove(new Reader(base64(line2.slice("moved ".length))));
    const count = entry ? 1 : decimal(skipped ?? "");
    need(/^10*$/.test(count.toString(2)) && this.size % count === 0, "malformed");
    const signed = entry ? signedOf(base64(entry), this.#origin) : null;
    if (signed) this.#take(signed);
    let top = {
      count,
      root: signed ? fromHex(signed.txid) : hashOf(root),
      before: this.#ends.get(this.size)
    };
    while (top.before?.count === top.count)
      top = { count: 2 * top.count, root: node(top.before.root, top.root), before: top.before.before };
    this.size += count;
    need(Number.isSafeInteger(this.size), "malformed");
    this.#ends.set(this.size, top);
  }
  headAt(size) {
    const top = this.#ends.get(size);
    need(top, "badTime");
    let { root } = top;
    for (let { before } = top; before; { before } = before) root = node(before.root, root);
    const body = `${this.#origin}
${size}
${btoa(charsOf(root))}
`;
    return { origin: this.#origin, size, root, body, signatures: [] };
  }
  #take(signed) {
    const { txid, tag, body, key, value: value2, author, time } = signed;
    const [kind, end] = [key.slice(0, -8), key.slice(-8)];
    const isStatement = key.startsWith("ÿtime/") && value2.length > 0;
    this.signers.take(signed, this.size);
    if (txid === this.#bucket) {
      need(tag === CREATE && !this.last, "malformed");
      this.name = readable(charsOf(body.bytes()));
      this.isEncrypted = body.u8() === ENCRYPTED2;
      body.end();
      this.created = { index: this.size, time };
      this.last = this.created;
      this.signers.addAuthor(author, this.size);
    } else if (tag === FILE2) {
      const change = changeOf(body);
      body.end();
      if (change.bucket !== this.#bucket) return;
      this.#apply(change, this.#event(signed, change), this.size);
    } else if (isStatement) {
      const [, name] = /^\xfftime\/([a-z0-9._-]{1,64})\/$/.exec(kind) ?? [];
      need(name && !this.statements.has(key), "badTime");
      const confirmed = this.headAt(numberOf(end));
      this.statements.set(key, { name, confirmed, statement: value2, time: claimedTime(value2) });
    } else if (kind === "ÿwho/" && end === charsOf(hash(value2).subarray(0, 8))) {
      this.#who.set(hex(author) + end, unlessRefused(() => actorsOf(value2)) ?? []);
    } else if (kind === `ÿnote/${charsOf(fromHex(this.#bucket))}`) {
      const note = unlessRefused(() => noteOf(value2));
      if (!note) return;
      this.#event(signed, { op: "note", ...note });
      this.notes.add(numberOf(end));
    }
  }
  #takeMove(reader) {
    const [txid, author, who, time] = [hex(reader.take(32)), reader.take(64), charsOf(reader.take(8)), reader.time()];
    const change = changeOf(reader);
    reader.end();
    need(this.last && change.bucket === this.#bucket && change.path !== "" && change.from === null, "malformed");
    const event = { ...change, index: UNLOGGED, txid, time, actors: this.#who.get(hex(author) + who) ?? [] };
    this.events.push(event);
    this.hasMoves = true;
    this.#apply(change, event, isDeparture(change.op) ? 0 : UNLOGGED);
  }
  /** A witness must confirm the entry `index` to confirm the folder after this change. */
  #apply(change, event, index) {
    this.folder.apply(change, event);
    this.folder.priorsFit &&= change.number > this.highest;
    this.passedOver += Math.max(0, change.number - this.highest - 1);
    this.highest = Math.max(this.highest, change.number);
    this.last = { index: Math.max(this.last?.index ?? 0, index), time: event.time };
  }
  #event({ txid, time, author, who }, said) {
    need(this.last, "malformed");
    const event = { ...said, index: this.size, txid, time, actors: this.#who.get(hex(author) + who) ?? [] };
    this.events.push(event);
    this.signers.addAuthor(author, this.size);
    return event;
  }
};

// src/proof/package/inventory.ts
var BESIDE = "../";
var MAX_TEXT = 16 << 20;
var SYSTEM_FILE = /^(\.dropbox|\.ds_store|\.localized|icon\r|(eh)?thumbs\.db|desktop\.ini|\.directory|(\._|~\$).*|.*[:\uf03a]zone\.identifier|\.~lock\..*#|(\..*)?\.sw[op])$/is;
var ATTRIBUTES = /^__macosx$/i;
var SYSTEM_FOLDER = /^(\.(appledouble|fseventsd|spotlight-v100|temporaryitems|trashes)|\$recycle\.bin|@eadir|system volume information)$/i;
var foldersIn = (path) => Array.from(path.matchAll(/\//g), ({ index }) => path.slice(0, index + 1));
var relative = (path, top) => {
  if (path.startsWith(top)) return path.slice(top.length);
  const isInLitter = top.split(/[. ]*\//).some((name) => [SYSTEM_FILE, SYSTEM_FOLDER, ATTRIBUTES].some((form) => form.test(name)));
  if (isInLitter && !top.startsWith(path)) return BESIDE + BESIDE + path;
  return BESIDE + path.slice(foldersIn(path).findLast((folder) => top.startsWith(folder))?.length);
};
var isLitter = (path, folders) => {
  if (/[^/]{256}|[^ -~\P{ASCII}]/u.test(path.replace(/\r$/, ""))) return false;
  const [first = "", ...below] = path.slice(foldersIn(path).findLast((folder) => folders.has(folder))?.length).split("/");
  const name = below.at(-1);
  if (name === void 0) return SYSTEM_FILE.test(first);
  return ATTRIBUTES.test(first) ? !name || SYSTEM_FILE.test(name) : SYSTEM_FOLDER.test(first);
};
var withOtherLineEnds = (bytes) => {
  const bare2 = bytes.filter((byte, at) => byte !== 13 || bytes[at + 1] !== 10);
  const full = new Uint8Array(2 * bare2.length).fill(13);
  let length = 0;
  for (const byte of bare2) {
    length += byte === 10 ? 2 : 1;
    full[length - 1] = byte;
  }
  return [bare2, full.subarray(0, length)];
};
var Inventory = class {
  #items;
  #byName = /* @__PURE__ */ new Map();
  #expected = /* @__PURE__ */ new Set();
  /** Only the first difference of a file is kept, because the others follow from it. */
  #differences = /* @__PURE__ */ new Map();
  constructor({ items, hasStrayBytes }) {
    const inside = (top2) => items.filter(({ names }) => names.some((name) => name.normalize().startsWith(top2))).length;
    const [[top] = [""]] = topsOf(items).map((one) => [one, inside(one)]).toSorted(([, a], [, b]) => b - a);
    this.#items = items.map(({ names, content }) => ({
      names: [...new Set(names.map((name) => relative(name.normalize(), top)))],
      content
    }));
    for (const item of this.#items) {
      for (const name of item.names) this.#byName.set(name, [item, ...this.#byName.get(name)?.slice(0, 1) ?? []]);
    }
    if (hasStrayBytes) this.note("stray", "");
  }
  has(name) {
    return this.#byName.has(name);
  }
  differs(name) {
    return this.#differences.has(name);
  }
  note(why, name, row = 0) {
    const file = name.normalize();
    if (!this.#differences.has(file)) this.#differences.set(file, new Flaw(why, file, row));
  }
  /** Do a part of the check. A flaw ends only that part. */
  async attempt(work) {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof Flaw)) throw error;
      this.note(error.why, error.file, error.row);
      return void 0;
    }
  }
  /** Throws a `Flaw` unless the file is there once. */
  expect(name) {
    this.#expected.add(name.normalize());
    const [item, second] = this.#byName.get(name.normalize()) ?? [];
    demand(item, "missing", name);
    demand(item.content && !second, "ambiguous", name);
    return item.content;
  }
  async read(name) {
    const content = this.expect(name);
    return content instanceof Member ? blaming(name, "changed", () => content.blob()) : content;
  }
  /** Expect a file with the content that was signed. */
  async compare(name, sha2562, size, progress = () => {
  }) {
    await this.attempt(async () => {
      const content = this.expect(name);
      const hash2 = () => content instanceof Member ? content.sha256(progress) : digest(content, progress);
      if ((size ?? content.size) === content.size && await blaming(name, "changed", hash2) === sha2562) return;
      const texts = content.size <= MAX_TEXT ? withOtherLineEnds(await bytesIn(await this.read(name))) : [];
      const hashes = await Promise.all(texts.filter(({ length }) => length !== content.size).map(digestOf));
      this.note(hashes.includes(sha2562) ? "line-ends" : "changed", name);
    });
  }
  /** Expect a file with the content that the history gives. */
  async compareDerived(name, content) {
    await this.attempt(
      async () => demand(await digest(await this.read(name)) === await digest(content), "untrue", name)
    );
  }
  /** The lines of a manifest that can be read, and whether those are all. */
  async manifest(name) {
    const listed = /* @__PURE__ */ new Map();
    let isWhole = true;
    try {
      for await (const line2 of linesIn(await this.attempt(() => this.read(name)) ?? new Blob(), name)) {
        const [whole, sha2562 = "", file = ""] = /^([0-9a-f]{64}) {2}(.+)/.exec(line2) ?? [];
        isWhole &&= whole === line2 && !listed.has(file);
        if (whole) listed.set(file, sha2562);
      }
    } catch (error) {
      if (!(error instanceof Flaw)) throw error;
      isWhole = false;
    }
    return [listed, isWhole];
  }
  /** Judge all that was not expected. */
  async finish() {
    const folders = /* @__PURE__ */ new Set(["", "data/", BESIDE, ".././", "./", ...[...this.#expected].flatMap(foldersIn)]);
    const notCovered = [];
    for (const { names, content } of this.#items) {
      const [name = ""] = names;
      const signed = names.filter((one) => this.#expected.has(one)).length;
      if (signed > 1) this.note("encoding", name);
      if (signed > 0) continue;
      const ofDatabase = content?.size === 0 ? /-(shm|wal)$/ : /-shm$/;
      const isHarmless = names.some(
        (one) => folders.has(one) || this.#expected.has(one.replace(ofDatabase, "")) || isLitter(one, folders)
      );
      if (content && !isHarmless) this.note(names.length > 1 ? "encoding" : "added", name);
      else if (!content || content instanceof Member && await content.mayHideMember()) this.note("ambiguous", name);
      else if (name && !name.endsWith("/")) notCovered.push(name);
    }
    const differences = [...this.#differences.values()].toSorted((a, b) => a.file < b.file ? -1 : 1);
    return { differences, notCovered: notCovered.toSorted() };
  }
};

// src/proof/package/tables.ts
var AUDIT = "change,time,confirmed_by_time,witness,user,uid,program,via,operation,path,from,size,sha256,previous_sha256,cause,note,txid";
var FILES = "path,file,kind,size,sha256,target,salt,change,time,confirmed_by_time,witness,cause";
var earliestOf = (all) => {
  const earliest = [];
  for (const { confirmed, time, name } of all.toSorted((a, b) => b.confirmed.size - a.confirmed.size)) {
    const best = earliest.at(-1);
    if (time !== null && (!best || time < best.time || time === best.time && name < best.name))
      earliest.push({ size: confirmed.size, time, name });
  }
  return (index) => earliest.findLast(({ size }) => size > index);
};
var userOf = ({ user, node: node2, login_user: login }) => `${user ?? ""}${typeof node2 === "string" ? `@${node2}` : ""}${typeof login === "string" ? ` (login ${login})` : ""}`;
async function* rowsIn(file, name, columns, step) {
  let [count, read2] = [0, 0];
  for await (const row of linesIn(file, name)) {
    count += 1;
    read2 += row.length;
    await step("tables", read2 / file.size);
    if (count > 1) yield [row, count];
    else if (row !== `\uFEFF${columns}\r`) yield ["", count];
  }
  demand(count > 0, "untrue", name);
}
var Tables = class {
  #excerpt;
  #names;
  #confirmed;
  constructor(excerpt, names) {
    this.#excerpt = excerpt;
    this.#names = names;
    this.#confirmed = earliestOf([...excerpt.statements.values(), ...excerpt.dates]);
  }
  #plain(stored) {
    return this.#names.get(stored) ?? stored;
  }
  shown(stored) {
    return shownPath(this.#plain(stored));
  }
  #when({ number, time, index }) {
    const found = this.#confirmed(index);
    const confirmed = found ? [timeCell(found.time), textCell(found.name)] : ["", ""];
    return [String(number || ""), timeCell(time.getTime() / 1e3), ...confirmed];
  }
  #size(content) {
    if (!content || content.kind === "link") return "";
    if (!this.#excerpt.isEncrypted || !content.size) return String(content.size);
    const [records, rest] = [content.size / 4096n, content.size % 4096n];
    return records && rest <= 4040n ? String(4040n * (records - 1n) + rest) : "";
  }
  #sha256(content) {
    return content && content.kind !== "link" && !this.#excerpt.isEncrypted && content.hashes?.sha256 || "";
  }
  #auditRow(event) {
    const { op, path, from, before, after, actors } = event;
    const joined = (cell) => actors.some(cell) ? actors.map(cell).join("; ") : "";
    const isMove = event.index === UNLOGGED;
    const move = isDeparture(op) ? "move-out" : "move-in";
    const other = from ?? (after?.kind === "link" ? after.target : "");
    return rowOf2(
      [
        ...this.#when(event),
        textCell(joined(userOf)),
        joined(({ uid }) => String(uid ?? "")),
        textCell(joined(({ program }) => program ?? "")),
        textCell(joined(({ via }) => via)),
        isMove ? move : op,
        pathCell(this.#plain(path)),
        other && pathCell(this.#plain(other)),
        this.#size(after),
        this.#sha256(after),
        this.#excerpt.isOld || event.priorFits ? this.#sha256(before) : "",
        event.cause ?? "",
        textCell(event.note ?? ""),
        isMove ? "" : event.txid
      ],
      this.#excerpt.isOld
    );
  }
  async compareAudit(file, step) {
    const events = this.#excerpt.events.values();
    for await (const [row, place] of rowsIn(file, "audit.csv", AUDIT, step)) {
      const event = events.next().value;
      if (!event || row !== this.#auditRow(event)) throw new Flaw("untrue", "audit.csv", place);
    }
    demand(events.next().done, "untrue", "audit.csv");
  }
  /** The entries that count, each with its plain path, under the cell of that path. */
  #entries() {
    const found = /* @__PURE__ */ new Map();
    for (const [stored, entry] of this.#excerpt.folder.entries()) {
      if (this.#excerpt.isEncrypted && (stored === "wizefs.key" || entry.names && stored.endsWith("~"))) continue;
      const path = this.#plain(stored);
      const cell = pathCell(path);
      demand(!found.has(cell), "malformed", "evidence/names.txt");
      found.set(cell, [path, entry]);
    }
    return found;
  }
  /** The cells after the path. The exporter chooses the name in the bag, and opens the commitment. Null if he has done so wrongly. */
  #fileCells(given, path, { leaf }) {
    if (!leaf) return ["", "folder", ...Array(9).fill("")];
    const [, file = "", , , sha2562 = "", , salt = ""] = given;
    const { content } = leaf;
    const end = [...this.#when(leaf.put), leaf.cause];
    if (content.kind === "link") return ["", "link", "", "", pathCell(this.#plain(content.target)), "", ...end];
    if (file && !(content.hashes && isNameOf(file, path))) return null;
    const first = [file, "file", this.#size(content)];
    if (!file || !this.#excerpt.isEncrypted) return [...first, this.#sha256(content), "", "", ...end];
    const isOpened = unlessRefused(() => commitmentOf(fromHex(salt), sha2562)) === content.hashes?.sha256;
    return isOpened ? [...first, sha2562, "", salt, ...end] : null;
  }
  async compareFiles(table, step) {
    const entries = this.#entries();
    const listed = [];
    let wrong = 0;
    for await (const [row, place] of rowsIn(table, "files.csv", FILES, step)) {
      const given = cellsOf(row);
      const [path = ""] = given;
      const entry = entries.get(path);
      const cells = entry && this.#fileCells(given, ...entry);
      entries.delete(path);
      if (!cells || row !== rowOf2([path, ...cells], this.#excerpt.isOld)) wrong ||= place;
      if (!cells) continue;
      const [file = "", kind = "", size = "", sha2562 = ""] = cells;
      listed.push({ path: shownPath(entry[0]), file, kind, size, sha256: sha2562, entry: entry[1] });
    }
    return { listed, wrong, unlisted: [...entries.values()] };
  }
  /** The result if files.csv cannot be read. */
  withoutRows() {
    return { listed: [], wrong: 1, unlisted: [...this.#entries().values()] };
  }
};

// src/proof/package/read.ts
var LOG2 = "evidence/log.txt";
var STAMP = "export.tsr";
var GROWTH = "export.growth";
var SIGNATURE = "export.sig";
var TAGS = "tagmanifest-sha256.txt";
var MANIFEST = "manifest-sha256.txt";
var FILES2 = "files.csv";
var NAMES = "evidence/names.txt";
var STATED = "evidence/stated.txt";
var SMALL = 1 << 20;
var AT_ONCE3 = 16;
var MOST_NAMES_LINE = 9e4;
var proofIn = async (file) => tidy(decode(await bytesIn(file.slice(0, MOST_SAVED_NOTE))));
var compareContents = async (files, contents, step) => {
  const recorded = files.differs(MANIFEST) || files.differs(TAGS) ? contents.unlisted : void 0;
  for (const [name, sha2562] of contents.isWhole ? [] : recorded ?? (await files.manifest(MANIFEST))[0]) {
    if (!contents.files.has(name.normalize())) contents.files.set(name, { sha256: sha2562 });
  }
  const opening = SMALL / 8;
  const total = [...contents.files.values()].reduce((sum, { size = 0 }) => sum + size + opening, 0);
  let done = 0;
  const running = [];
  for (const [name, { sha256: sha2562, size }] of contents.files) {
    const before = done;
    running.push(files.compare(name, sha2562, size, (part) => step("files", (before + part * (size ?? 0)) / total)));
    if ((size ?? Infinity) > SMALL || running.length === AT_ONCE3) await Promise.all(running.splice(0));
    done += (size ?? 0) + opening;
  }
  await Promise.all(running);
};
var excerptIn = async (file, origin, bucket, step) => {
  const excerpt = new Excerpt(origin, bucket);
  let read2 = 0;
  for await (const line2 of linesIn(file, LOG2)) {
    if (read2 > 0) excerpt.walk(line2);
    else if (line2 === "wizefs.invalid/excerpt@v1") excerpt.isOld = true;
    else need(line2 === "wizefs.invalid/excerpt@v2", "malformed");
    read2 += line2.length + 1;
    await step("log", read2 / file.size);
  }
  return excerpt;
};
var namesIn = async (file) => {
  const names = /* @__PURE__ */ new Map();
  for await (const line2 of linesIn(file, NAMES)) {
    need(line2.length <= MOST_NAMES_LINE, "malformed");
    const [stored, plain2, more] = line2.split(" ").map((encoded) => charsOf(base64(encoded)));
    need(stored !== void 0 && plain2 !== void 0 && more === void 0 && !names.has(stored), "malformed");
    names.set(stored, plain2);
  }
  return names;
};
var compareTags = async (files, tags, { statements: statements2, isEncrypted, isOld }) => {
  const copies = /* @__PURE__ */ new Map();
  for (const { name, confirmed, statement } of statements2.values()) {
    if (!isStamp(statement)) continue;
    copies.set(`evidence/time/${confirmed.size}.txt`, confirmed.body);
    copies.set(`evidence/time/${confirmed.size}-${name}.tsr`, statement.slice());
  }
  for (const [name, copy] of copies) await files.compareDerived(name, new Blob([copy]));
  const wanted = /* @__PURE__ */ new Set([
    MANIFEST,
    FILES2,
    "audit.csv",
    LOG2,
    "bagit.txt",
    "bag-info.txt",
    "report.html",
    ...copies.keys()
  ]);
  if (!isOld) wanted.add(STATED);
  if (isEncrypted && files.has(NAMES)) wanted.add(NAMES);
  for (const name of tags.keys()) if (!wanted.has(name)) files.note("added", name);
  for (const name of wanted) await files.attempt(() => demand(files.expect(name) && tags.has(name), "untrue", TAGS));
};
var withheldIn = ({ highest, passedOver, notes, folder }, { change, note, part }) => {
  const present = [...notes].filter((number) => number > 0);
  demand(highest <= change && present.every((number) => number <= note), "untrue", PROOF);
  if (part) return [0, 0];
  return [Math.max(passedOver + change - highest, folder.priorsFit ? 0 : 1), note - present.length];
};
var signedIn = async (files) => {
  const { bytes, head } = logProof(await proofIn(await files.read(PROOF)));
  const isLogged = !files.has(SIGNATURE);
  const times2 = timeLinesOf(head);
  return blaming(isLogged ? PROOF : SIGNATURE, "malformed", async () => {
    const stated = isLogged ? bytes : base64(/^extra (.*)\n$/.exec(await proofIn(await files.read(SIGNATURE)))?.[1] ?? "");
    const { key, value: value2, author, time } = signedOf(stated, head.origin);
    need(key.slice(0, -32) === "ÿexport/", "malformed");
    return {
      head,
      times: times2,
      record: exportOf(value2),
      bucket: hex(bytesOf(key.slice(-32))),
      author,
      exported: time,
      isLogged
    };
  });
};
var stampIn = async (files, { stamp }) => {
  if (typeof stamp !== "string") {
    demand(!files.has(STAMP), "added", STAMP);
    return void 0;
  }
  await files.compare(STAMP, stamp);
  return {
    reply: await bytesIn((await files.read(STAMP)).slice(0, SMALL)),
    stamped: await bytesIn(await files.read(TAGS))
  };
};
var isBeginning = async (excerpt, file, head) => {
  const proof = await proofIn(file);
  need(isGrowth(proof), "malformed");
  const growth = growthOf(proof);
  const isSame = growth.head.size === head.size && same(growth.head.root, head.root);
  return isSame && continues(growth, excerpt.headAt(excerpt.size));
};
var takeRows = async (files, { listed, wrong, unlisted }, isComplete, { isEncrypted }, contents) => {
  const inBag = listed.filter(({ file }) => file);
  for (const { file, sha256: sha2562, size } of inBag)
    contents.files.set(file.normalize(), { sha256: sha2562, size: Number.parseInt(size, 10) });
  const isDerived = !wrong && contents.files.size === inBag.length;
  contents.isWhole = isDerived && (unlisted.length === 0 || !isComplete);
  if (contents.isWhole)
    return files.compareDerived(MANIFEST, new Blob([inBag.map(({ file, sha256: sha2562 }) => `${sha2562}  ${file}
`).join("")]));
  files.note("untrue", FILES2, wrong);
  const recorded = /* @__PURE__ */ new Map();
  for (const [path, { leaf }] of unlisted) {
    if (!leaf || leaf.content.kind === "link" || !leaf.content.hashes) continue;
    if (isDerived) await files.attempt(() => files.expect(usualName(path)));
    recorded.set(usualName(path), leaf.content.hashes.sha256);
  }
  if (!isEncrypted) contents.unlisted = recorded;
};
var readHistory = async (files, tags, contents, step) => {
  const parsed = (name, parse) => blaming(name, "malformed", async () => parse(await files.read(name)));
  const signed = await blaming(PROOF, "malformed", () => signedIn(files));
  const { head, record, bucket } = signed;
  await files.compare(TAGS, record.sha256);
  const stamp = await files.attempt(() => stampIn(files, record));
  const excerpt = await parsed(LOG2, (file) => excerptIn(file, head.origin, bucket, step));
  const { last, signers } = excerpt;
  demand(last, "malformed", LOG2);
  demand(!excerpt.hasMoves || record.part && signed.isLogged, "malformed", LOG2);
  await files.attempt(
    async () => demand(await parsed(GROWTH, (file) => isBeginning(excerpt, file, head)), "notInLog", LOG2)
  );
  const tables = new Tables(
    excerpt,
    excerpt.isEncrypted && files.has(NAMES) ? await parsed(NAMES, namesIn) : /* @__PURE__ */ new Map()
  );
  await files.attempt(() => parsed("audit.csv", (file) => tables.compareAudit(file, step)));
  const [withheld, withheldNotes] = withheldIn(excerpt, record);
  const isComplete = !record.part && withheld === 0;
  await compareTags(files, tags, excerpt);
  const rows = await files.attempt(() => parsed(FILES2, (file) => tables.compareFiles(file, step))) ?? await blaming(FILES2, "malformed", () => tables.withoutRows());
  await takeRows(files, rows, isComplete, excerpt, contents);
  const stated = new Exceptions();
  if (!excerpt.isOld) await parsed(STATED, (file) => stated.read(linesIn(file, STATED)));
  const unlisted = rows.unlisted.flatMap(([path, { leaf }]) => leaf && !record.part ? shownPath(path) : []).toSorted();
  const exporter = signers.walletOf(signed.author);
  const isExporterKnown = signers.authors.has(exporter) || signers.names.has(exporter);
  demand(signed.isLogged || isExporterKnown, "notInLog", SIGNATURE);
  const history = { excerpt, tables, last, withheld, withheldNotes, isComplete, listed: rows.listed, unlisted };
  return { ...signed, ...history, exporter, isExporterKnown, stamp, stated };
};
var readPackage = async (listing, step) => {
  const files = new Inventory(listing);
  const [tags, isWellFormed] = await files.manifest(TAGS);
  for (const [name, sha2562] of tags) await files.compare(name, sha2562, void 0, () => step("list", 1));
  for (const name of [PROOF, GROWTH, ...[STAMP, SIGNATURE].filter((one) => files.has(one))])
    await files.attempt(() => files.expect(name));
  const contents = { files: /* @__PURE__ */ new Map(), isWhole: false };
  const read2 = await files.attempt(() => readHistory(files, tags, contents, step));
  if (!isWellFormed) files.note("untrue", TAGS);
  await compareContents(files, contents, step);
  return { read: read2, ...await files.finish() };
};

// src/proof/package/judge.ts
var judgeChain = async (read2, evidence, step) => {
  const { head, excerpt, last } = read2;
  const trusted = [];
  const unchecked = /* @__PURE__ */ new Set();
  for (const [at, dated] of excerpt.dates.entries()) {
    await step("times", at / excerpt.dates.length);
    const { certified, anchor } = await blaming(LOG2, "badTime", () => evidence.datesOf(dated.confirmed));
    const signed = dated.name === "(voters)" ? certified : anchor;
    if (signed && secondsOf(signed.time) <= dated.time) trusted.push(dated);
    else unchecked.add(dated.name);
  }
  const ofLastChange = (one) => ({ ...one, index: last.index });
  const headsWith = (index) => trusted.flatMap(({ confirmed }) => confirmed.size > index ? ofLastChange(confirmed) : []);
  const substitutes = read2.isExporterKnown && !excerpt.hasMoves ? headsWith(excerpt.signers.lastNeeded) : [];
  const trust = await blaming(
    PROOF,
    "badSignature",
    () => evidence.datedTrustOf(ofLastChange(head), headsWith(last.index), substitutes)
  );
  const own = evidence.datesOf(head);
  for (const signed of [own.certified, own.anchor]) {
    if (signed) trusted.push({ name: "", time: secondsOf(signed.time), confirmed: head });
  }
  return [trust, trusted, unchecked];
};
var judge = async (read2, evidence, step) => {
  const { times: times2, stamp, excerpt, last } = read2;
  const { believed } = evidence;
  const [trust, dates, uncheckedDates] = await judgeChain(read2, evidence, step);
  await blaming(PROOF, "badTime", () => witnessesOf(times2, believed));
  const sealed = stamp && await blaming(STAMP, "badTime", () => ofStamp(stamp.reply, stamp.stamped, believed));
  const witnesses = /* @__PURE__ */ new Map();
  const trusted = [];
  const confirming = [];
  for (const [at, statement] of [...excerpt.statements.values()].entries()) {
    await step("times", at / excerpt.statements.size);
    const found = await blaming(LOG2, "badTime", () => witnessOf(statement, believed));
    const own = witnesses.get(statement.name) ?? [];
    own.push(found);
    witnesses.set(statement.name, own);
    if (found.doubt) continue;
    if (!found.isFromOwner) trusted.push(statement);
    if (statement.confirmed.size > last.index) confirming.push(found);
  }
  confirming.sort((a, b) => a.time - b.time);
  const [exceptions, isPartial] = exceptionsOf(read2, earliestOf([...trusted, ...dates]));
  const verdict = trust.signer === "trusted" ? isPartial ? "partial" : "match" : "untrusted";
  return { verdict, trust, exceptions, witnesses, uncheckedDates, confirming, sealed };
};

// src/proof/package/words.ts
var chosenOf = (listed) => ({
  name: listed[0]?.webkitRelativePath.split("/")[0] ?? "",
  source: { items: listed.map((content) => ({ names: [content.webkitRelativePath], content })), hasStrayBytes: false }
});
var MAX_SHOWN = 100;
var list2 = (items) => {
  const made = element("ul", {});
  for (const item of items) made.append(element("li", {}, safe(item)));
  return made;
};
var timeOf2 = (date) => utc(secondsOf(date));
var ofContents = ({ excerpt, listed, record, isComplete }, { verdict, trust, exceptions }, { p, language }) => {
  const name = safe(excerpt.name);
  const files = p.files(listed.filter(({ file }) => file).length);
  if (verdict === "untrusted")
    return [warn2(trust.signer === "unchecked" ? p.untrusted : p.unmet), plain(p.claims(name, files))];
  const contents = exceptions.some(({ code }) => code === "moved-in") ? p.asSigned : p.recorded;
  if (verdict === "partial") return [warn2(p.partial), plain(contents(name, files))];
  return [
    ok(isComplete ? p.exactly(name, record.change.toLocaleString(language), files) : contents(name, files)),
    ok(excerpt.hasMoves ? p.tablesWithMoves : p.tables)
  ];
};
var ofSigners2 = ({ excerpt: { signers }, exporter, isLogged }, { trust }, { p }) => {
  const nameOf3 = (wallet) => {
    const member = trust.certified && [...signers.names.get(wallet) ?? []].join(" / ");
    return member ? p.member(safe(member), wallet) : wallet;
  };
  const said = plain(p.signers([...signers.authors].map(nameOf3).join(", "), nameOf3(exporter)));
  return isLogged && !trust.isEarlier ? [said] : [said, warn2(p.unlogged)];
};
var ofUnusedKeys = ({ policies }, { trust }, { p }) => {
  const used = new Set([trust, trust.voters, trust.anchor?.trust].flatMap((one) => one?.by ?? []));
  const unused = policies.filter((one) => trust.signer === "trusted" && one.policy?.logs.length && !used.has(one));
  return unused.map(({ item }) => warn2(p.unusedKey(safe(item.name))));
};
var ofWitness2 = ([name, found], { t: { times: t }, p }) => {
  const identities = new Map(
    found.filter((one) => one.doubt === null).map((one) => [identityOf(one, t), one.isFromOwner])
  );
  const said = Array.from(
    identities,
    ([who, isFromOwner]) => isFromOwner ? warn2(`${p.witness(name, who)}, ${p.fromOwner}`) : plain(p.witness(name, who))
  );
  const doubted = found.filter((one) => one.doubt !== null);
  const [first] = doubted;
  return first ? [...said, warn2(p.unchecked(name, doubted.length, found.length)), plain(doubtOf(first, t))] : said;
};
var ofTimes = ({ excerpt, last, exported }, judged, words) => {
  const { verdict, confirming, witnesses, uncheckedDates, sealed } = judged;
  const { p, t } = words;
  const independent = confirming.find(({ isFromOwner }) => !isFromOwner);
  const shown2 = confirming.filter((one, at) => at === 0 || one === independent);
  return [
    plain(p.ownersClock(timeOf2(excerpt.created.time), timeOf2(last.time), timeOf2(exported))),
    ...shown2.flatMap((one) => showConfirmed(one, t.times.existed, verdict === "match", t.times)),
    ...sealed?.doubt === null ? [plain(p.sealed(utc(sealed.time), identityOf(sealed, t.times)))] : [],
    ...[...witnesses].flatMap((one) => ofWitness2(one, words)),
    ...[...uncheckedDates].map((name) => warn2(p.uncheckedDates(name)))
  ];
};
var ofException = ({ code, count, items }, { p }) => {
  const more = items.length > MAX_SHOWN ? [p.more(items.length - MAX_SHOWN)] : [];
  const said = warn2(count > 0 ? `${p.exceptions[code]}: ${count}` : p.exceptions[code]);
  return element("div", { "data-exception": code }, said, list2([...items.slice(0, MAX_SHOWN), ...more]));
};
var ofFlaws = (flaws, { p }) => [
  bad(p.invalid),
  plain(p.nothingConfirmed),
  list2(flaws.map(({ why, file, row }) => p.why[why](row > 0 ? p.row(file, row) : file)))
];
var ofPrinting = (readAt, { p }) => {
  const button = element("button", { type: "button" }, p.print);
  button.addEventListener("click", () => print());
  return [plain(p.checked(timeOf2(readAt))), button];
};
var outcomeOf = async ({ source }, step) => readPackage("entries" in source ? await listingOf(source, step) : source, step);
var showPackage = async (chosen, evidence, step, words) => {
  const { t, p } = words;
  const { source } = chosen;
  const section = (marks, ...lines) => element("section", { class: "findings", ...marks }, element("h2", {}, safe(chosen.name) || p.nameless), ...lines);
  if ("items" in source && topsOf(source.items).length === 0)
    return section({ "data-verdict": "noPackage" }, warn2(p.noPackage));
  if ("entries" in source && !isSupported(source))
    return section({ "data-verdict": "unreadable" }, warn2(p.unsupported));
  const readAt = chosen.readAt ??= /* @__PURE__ */ new Date();
  try {
    const { read: read2, differences, notCovered } = await (chosen.outcome ??= outcomeOf(chosen, step));
    const litter = notCovered.length > 0 ? [warn2(p.notCovered(notCovered.length)), list2(notCovered)] : [];
    if (!read2 || differences.length > 0)
      return section(
        { "data-verdict": "invalid" },
        ...ofFlaws(differences, words),
        ...litter,
        ...ofPrinting(readAt, words)
      );
    const judged = await judge(read2, evidence, step);
    const { verdict, trust, exceptions } = judged;
    return section(
      { "data-verdict": verdict, "data-signer": trust.signer },
      ...ofContents(read2, judged, words),
      element("p", {}, `${p.hash} `, element("code", {}, read2.record.sha256)),
      ...signer(trust, read2, verdict === "match", t),
      ...ofUnusedKeys(evidence, judged, words),
      ...ofSigners2(read2, judged, words),
      ...ofTimes(read2, judged, words),
      element("h3", {}, p.exceptionsTitle),
      ...exceptions.length > 0 ? exceptions.map((one) => ofException(one, words)) : [plain(p.none)],
      ...litter,
      element("h3", {}, p.notShown),
      list2("items" in source ? [...p.limits, p.hiddenLinks] : p.limits),
      ...ofPrinting(readAt, words)
    );
  } catch (error) {
    if (error instanceof Flaw)
      return section({ "data-verdict": "invalid" }, ...ofFlaws([error], words), ...ofPrinting(readAt, words));
    if (error instanceof DOMException) return section({ "data-verdict": "unreadable" }, bad(p.unreadable));
    throw error;
  }
};

// src/proof/progress.ts
var SLICE = 40;
var pause = () => new Promise((resolve) => {
  const { port1, port2 } = new MessageChannel();
  port1.addEventListener("message", () => resolve(port1.close()));
  port1.start();
  port2.postMessage(null);
});
var Progress = class {
  #bar;
  #words = element("span", {});
  place;
  #paused = 0;
  constructor(label) {
    this.#bar = element("progress", { max: "1", "aria-label": label });
    this.place = element("p", { hidden: "" }, this.#bar, " ", this.#words);
  }
  show(part, words = "") {
    this.#bar.setAttribute("value", String(part));
    this.#words.textContent = words;
  }
  /** Call this often. It lets the browser draw and answer now and then. */
  async step(part, words) {
    if (performance.now() - this.#paused < SLICE) return;
    this.show(part, words);
    await pause();
    this.#paused = performance.now();
  }
};

// src/proof/view.ts
var keyField = (t, choose) => {
  const input = element("textarea", { rows: "3", spellcheck: "false" });
  const button = element("button", { type: "button" }, t.takeKey);
  button.addEventListener("click", () => choose(input.value));
  return element("details", {}, element("summary", {}, t.haveKey), element("label", {}, t.keyOfLog, input), button);
};
var listOf2 = (items, rows, t) => {
  const compared = new Set(
    rows.map(({ file }) => file?.role === "file" || file?.role === "roots" ? file.given : void 0)
  );
  const names = items.filter(({ role, given }) => (role === "policy" || role === "roots") && !compared.has(given)).map(({ name }) => safe(name));
  return names.length > 0 ? [element("p", {}, `${t.roles.policy}: ${names.join(", ")}`)] : [];
};
var fileField = (label, add) => {
  const input = element("input", { type: "file", multiple: "", id: "proof-files" });
  const zone = element("div", { class: "zone" }, element("label", { for: "proof-files" }, label), input);
  input.addEventListener("change", () => {
    add(Array.from(input.files ?? []));
    input.value = "";
  });
  receive(zone, add);
  return zone;
};
var folderField = (p, choose, add) => {
  const input = element("input", {
    type: "file",
    webkitdirectory: "",
    id: "proof-folder"
  });
  input.addEventListener("change", () => {
    choose(Array.from(input.files ?? []));
    input.value = "";
  });
  input.addEventListener("drop", (event) => {
    const { items = [], files = [] } = event.dataTransfer ?? {};
    if (items.length === 1 && items[0]?.webkitGetAsEntry()?.isDirectory) return;
    event.preventDefault();
    add(Array.from(files));
  });
  return element("div", { class: "package" }, element("label", { for: "proof-folder" }, p.choose), input);
};
var mayBePackage = (items, rows) => items.some(({ name, role }) => name === PROOF || role === "unreadable") || rows.some((row) => /\.zip$/i.test(row.file?.name ?? "") && !isConfirmed(row));
var showChecker = (place, t, language, first = []) => {
  const words = { t, language, p: language.startsWith("de") ? de : en };
  const progress = new Progress(t.reading);
  const result = element("div", { role: "status", class: "verdict" });
  const list3 = element("div", {});
  const again = element("button", { type: "button", hidden: "" }, t.startOver);
  let items = [];
  let folders = [];
  let restarts = 0;
  let latest = Promise.resolve();
  const look = async () => {
    for (const { given } of items) if (given) given.progress = (part) => progress.show(part);
    again.hidden = items.length + folders.length === 0;
    const { rows, evidence } = await check(items);
    list3.replaceChildren(...listOf2(items, rows, t));
    const shown2 = mayBePackage(items, rows) ? [warn2(words.p.unpack)] : [];
    const started = restarts;
    const step = (stage, part) => started === restarts ? progress.step(part, words.p.stages[stage]) : Promise.reject(new Error(t.startOver));
    for (const chosen of [...items.filter((item) => item.role === "package"), ...folders])
      shown2.push(await showPackage(chosen, evidence, step, words));
    return [...shown2, ...showRows(rows, words)];
  };
  const change = (next) => {
    result.replaceChildren();
    progress.place.hidden = false;
    const run = async () => {
      items = await next();
      return look();
    };
    const mine = latest.then(run).catch((error) => [line("bad", "✗", t.unreadable), element("p", {}, safe(String(error)))]).then((shown2) => {
      if (mine !== latest) return;
      progress.place.hidden = true;
      progress.show(0);
      result.replaceChildren(...shown2);
    });
    latest = mine;
  };
  const add = (files) => change(async () => [...items, ...await Promise.all(files.map(itemOf))]);
  const choose = (listed) => {
    folders = [...folders, chosenOf(listed)];
    change(() => items);
  };
  again.addEventListener("click", () => {
    restarts += 1;
    folders = [];
    change(() => []);
  });
  const key = keyField(t, (text2) => {
    const typed = text2.trim() ? [{ role: "policy", text: text2, name: t.typedKey, given: null }] : [];
    change(() => [...items.filter(({ role, given }) => role !== "policy" || given), ...typed]);
  });
  const fields2 = [fileField(`${words.p.drop} ${t.drop}`, add), folderField(words.p, choose, add)];
  place.replaceChildren(
    element("p", { class: "screen" }, t.stays),
    ...fields2,
    list3,
    progress.place,
    result,
    key,
    again
  );
  if (first.length > 0) change(() => first);
};
export {
  compareKept,
  fingerprintOf,
  showChecker
};
