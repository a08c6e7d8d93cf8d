// The proof checker of the interface, for Node.js.
import { build } from 'esbuild';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

/** The exports of some files of ui/src. */
export const load = async (...files) => {
  const folder = mkdtempSync(join(tmpdir(), 'wizefs-checker-'));
  const here = dirname(fileURLToPath(import.meta.url));
  const contents = files.map((file) => `export * from './${file}';`).join('\n');
  const outfile = join(folder, 'checker.mjs');
  const stdin = { contents, resolveDir: join(here, '../src'), loader: 'ts' };
  await build({ stdin, bundle: true, format: 'esm', outfile, loader: { '.pem': 'text' }, logLevel: 'warning' });
  const loaded = await import(pathToFileURL(outfile).href);
  rmSync(folder, { recursive: true });
  return loaded;
};
