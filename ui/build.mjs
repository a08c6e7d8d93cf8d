// Builds the interface: node build.mjs [FOLDER] [--types URL]
//
// Without a folder it writes ui/dist, which is checked in. `--types` also writes src/api-types.ts from the document of a running
// node. The script is bundled and not minified, so that people can read it, and branches can be merged.
import { build } from 'esbuild';
import { createHash } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';

const here = dirname(fileURLToPath(import.meta.url));
const source = (name) => join(here, 'src', name);
/** The most bytes, compressed: what a browser loads first, and the page that checks proofs. */
const MOST = {
  'app.js + shared.js + app.css + en.js': 80 * 1024,
  'app.js + shared.js + app.css + de.js': 80 * 1024,
  'check.html': 80 * 1024,
};
const PACKAGES = [
  'preact',
  '@preact/signals',
  '@preact/signals-core',
  '@noble/curves',
  '@noble/hashes',
  'age-encryption',
  '@noble/ciphers',
  '@noble/post-quantum',
  '@scure/base',
  'diff',
];

/** Most visits do not need the checker, so it is a file of its own. */
const CHECKER = './proof.js';

const OPTIONS = {
  absWorkingDir: here,
  bundle: true,
  external: [CHECKER],
  loader: { '.pem': 'text' },
  target: 'es2022',
  charset: 'utf8',
  legalComments: 'none',
  write: false,
  logLevel: 'warning',
};

const bundle = async (entry, options = {}) =>
  (await build({ ...OPTIONS, entryPoints: [entry], format: 'esm', ...options })).outputFiles[0].text;

/** app.js, later.js with the screens that it loads when they are wanted, and shared.js with what both need. */
const scripts = async () => {
  const entryPoints = { app: 'src/main.tsx', later: 'src/later.ts' };
  const options = { entryPoints, format: 'esm', splitting: true, chunkNames: 'shared', outdir: 'dist' };
  const made = await build({ ...OPTIONS, ...options });
  return Object.fromEntries(made.outputFiles.map(({ path, text }) => [basename(path), text]));
};

const hash = (text) => `'sha256-${createHash('sha256').update(text).digest('base64')}'`;

/** Each proof page contains the checker, so it is minified there. proof.js is the same code for reading. */
const COMPACT = { minify: true, lineLimit: 500, charset: 'ascii' };

/** One file that works from a disk. Its own policy lets it load nothing and send nothing. */
const offline = async (folder, options = {}) => {
  const script = (await bundle(`src/${folder}/page.ts`, { format: 'iife', ...options })).replaceAll(
    '</script',
    '<\\/script',
  );
  const style = await bundle('src/proof/page.css', options);
  const policy = `default-src 'none'; script-src ${hash(script)}; style-src ${hash(style)}; form-action 'none'; base-uri 'none'`;
  const page = readFileSync(source(`${folder}/page.html`), 'utf8');
  const parts = { POLICY: policy, STYLE: style, SCRIPT: script };
  return page.replace(/@(POLICY|STYLE|SCRIPT)@/g, (_, name) => parts[name]);
};

const licences = () =>
  PACKAGES.map((name) => {
    const folder = join(here, 'node_modules', name);
    const { version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
    return `${name} ${version} (${license})\n\n${readFileSync(join(folder, 'LICENSE'), 'utf8').trim()}\n`;
  }).join('\n----\n\n');

const typeOf = (schema) => {
  if (!schema || schema === true) return 'unknown';
  if (schema.$ref) return schema.$ref.split('/').at(-1);
  if (schema.enum) return schema.enum.map((value) => JSON.stringify(value)).join(' | ');
  const parts = schema.oneOf ?? schema.anyOf;
  if (parts) return parts.map(typeOf).join(' | ');
  if (schema.allOf) return schema.allOf.map((part) => `(${typeOf(part)})`).join(' & ');
  if (Array.isArray(schema.type)) return schema.type.map((type) => typeOf({ ...schema, type })).join(' | ');
  if (schema.type === 'array') return `(${typeOf(schema.items)})[]`;
  if (schema.properties) {
    const required = new Set(schema.required);
    const fields = Object.entries(schema.properties).toSorted(([a], [b]) => (a < b ? -1 : 1));
    return `{ ${fields.map(([name, of]) => `${name}${required.has(name) ? '' : '?'}: ${typeOf(of)}`).join('; ')} }`;
  }
  if (schema.type === 'object') return `Record<string, ${typeOf(schema.additionalProperties)}>`;
  return (
    { string: 'string', integer: 'number', number: 'number', boolean: 'boolean', null: 'null' }[schema.type] ??
    'unknown'
  );
};

const types = async (url) => {
  const document = await (await fetch(url)).json();
  const schemas = Object.entries(document.components.schemas).toSorted(([a], [b]) => (a < b ? -1 : 1));
  const lines = schemas.map(([name, schema]) => `export type ${name} = ${typeOf(schema)};\n`);
  return `// Made from the node's /openapi.json by ui/build.mjs.\n\n${lines.join('')}`;
};

const given = process.argv.slice(2);
const at = given.indexOf('--types');
if (at >= 0) {
  const [, url] = given.splice(at, 2);
  writeFileSync(source('api-types.ts'), await types(url));
}
const out = given[0] ?? join(here, 'dist');
mkdirSync(out, { recursive: true });
const files = {
  'index.html': readFileSync(source('index.html'), 'utf8'),
  'icon.svg': readFileSync(source('icon.svg'), 'utf8'),
  'manifest.json': readFileSync(source('manifest.json'), 'utf8'),
  'app.css': readFileSync(source('app.css'), 'utf8'),
  ...(await scripts()),
  'en.js': await bundle('src/texts/en.ts'),
  'de.js': await bundle('src/texts/de.ts'),
  'proof.js': await bundle('src/proof/all.ts'),
  'check.html': await offline('proof', COMPACT),
  'open.html': await offline('sealed'),
  'licences.txt': licences(),
};
for (const [name, text] of Object.entries(files)) writeFileSync(join(out, name), text);

for (const [names, most] of Object.entries(MOST)) {
  const size = names.split(' + ').reduce((sum, name) => sum + gzipSync(files[name]).length, 0);
  process.stdout.write(`${names}: ${(size / 1024).toFixed(1)} KiB compressed, at most ${most / 1024}\n`);
  if (size > most) process.exitCode = 1;
}
