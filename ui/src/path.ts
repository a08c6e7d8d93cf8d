// Paths of files. They are bytes, so inside the page they are percent-encoded, as in the node's addresses.

type Named = { path?: string | null; path_b64?: string | null };

const encodeBytes = (base64: string): string =>
  Array.from(atob(base64), (char) => {
    const isPlain = /[A-Za-z0-9._~/-]/.test(char);
    return isPlain ? char : `%${char.charCodeAt(0).toString(16).padStart(2, '0').toUpperCase()}`;
  }).join('');

/** A path that somebody typed or dropped. */
export const encode = (path: string): string => path.split('/').map(encodeURIComponent).join('/');

/** The path of an entry, a transaction or a finding. */
export const pathOf = (named: Named): string =>
  named.path_b64 ? encodeBytes(named.path_b64) : encode(named.path ?? '');

const bytesOf = (path: string): Uint8Array => {
  const bytes: number[] = [];
  const text = new TextEncoder();
  for (const piece of path.match(/%[0-9A-Fa-f]{2}|[^%]+|%/g) ?? []) {
    if (/^%[0-9A-Fa-f]{2}$/.test(piece)) bytes.push(Number.parseInt(piece.slice(1), 16));
    else bytes.push(...text.encode(piece));
  }
  return Uint8Array.from(bytes);
};

/** A path for people. Bytes that are not UTF-8 become U+FFFD. */
export const decode = (path: string): string => new TextDecoder().decode(bytesOf(path));

/** A path as the body of a request names it. */
export const named = (path: string): Named =>
  decode(path).includes('\u{fffd}')
    ? { path_b64: btoa(String.fromCharCode(...bytesOf(path))) }
    : { path: decode(path) };

export const parent = (path: string): string => path.split('/').slice(0, -1).join('/');

export const last = (path: string): string => path.split('/').at(-1) ?? '';

export const join = (folder: string, name: string): string => (folder ? `${folder}/${name}` : name);
