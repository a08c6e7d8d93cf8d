// The files of a package, how they are read, and what can be wrong with them (docs/FORMAT.md, section 14).
import { digest } from '../../hash.ts';
import { Refused } from '../bytes.ts';

/** Why a package is not valid. The reason is a key of the texts. */
export type Fault = 'absent' | 'added' | 'changed' | 'malformed' | 'notInLog' | 'untrue' | 'badTime' | 'badSignature';

export class Flaw extends Error {
  readonly why: Fault;
  readonly file: string;

  constructor(why: Fault, file: string) {
    super(why);
    this.name = 'Flaw';
    this.why = why;
    this.file = file;
  }
}

export const demand: (condition: unknown, why: Fault, file: string) => asserts condition = (condition, why, file) => {
  if (!condition) throw new Flaw(why, file);
};

/** Whatever is refused meanwhile is a flaw of this file. */
export const blaming = async <T>(file: string, why: Fault, work: () => T | Promise<T>): Promise<T> => {
  try {
    return await work();
  } catch (error) {
    throw error instanceof Refused ? new Flaw(why, file) : error;
  }
};

export type Stage = 'list' | 'log' | 'tables' | 'files' | 'times';
/** Long work calls this often. It lets the browser draw, and throws if the result is no longer wanted. */
export type Step = (stage: Stage, part: number) => Promise<void>;

export const PROOF = 'export.tlog-proof';

/** The files in a folder that the browser has listed, under their names in the package. Null if it is none. */
export const filesOf = (listed: File[]): [string, File][] | null => {
  const paths = listed.map(({ webkitRelativePath }) => webkitRelativePath.normalize());
  // Windows unpacks an archive into one more folder.
  const [top] = paths
    .flatMap((path) => /^(.*\/)(bagit\.txt|export\.tlog-proof)$/s.exec(path)?.[1] ?? [])
    .toSorted((a, b) => a.length - b.length);
  if (!top || !paths.every((path) => path.startsWith(top))) return null;
  return listed.map((file, at) => [paths[at]?.slice(top.length) ?? '', file]);
};

/** Each file must be taken exactly once. */
export class Bag {
  readonly #left = new Map<string, File>();

  constructor(files: [string, File][]) {
    for (const [name, file] of files) {
      demand(!this.#left.has(name), 'added', name);
      this.#left.set(name, file);
    }
  }

  take(name: string): File {
    const file = this.#left.get(name.normalize());
    demand(file, 'absent', name);
    this.#left.delete(name.normalize());
    return file;
  }

  async checked(name: string, sha256: string): Promise<File> {
    const file = this.take(name);
    demand((await digest(file)) === sha256, 'changed', name);
    return file;
  }

  end(): void {
    const [name] = this.#left.keys();
    demand(name === undefined, 'added', name ?? '');
  }
}

const PIECE = 1 << 20;

/** The lines of a file in UTF-8, without their newlines. No row of a table is longer than a piece. */
export async function* linesIn(file: Blob, name: string): AsyncGenerator<string> {
  const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
  let rest = '';
  for (let at = 0; at < file.size; at += PIECE) {
    const bytes = await file.slice(at, at + PIECE).arrayBuffer();
    try {
      rest += decoder.decode(bytes, { stream: at + PIECE < file.size });
    } catch {
      throw new Flaw('malformed', name);
    }
    const lines = rest.split('\n');
    rest = lines.pop() ?? '';
    demand(rest.length <= PIECE, 'malformed', name);
    yield* lines;
  }
  demand(rest === '', 'malformed', name);
}
