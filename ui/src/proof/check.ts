// Everything about the files that somebody has put in: what they prove together, or what is still missing.
import { digest } from '../hash.ts';
import { Refused, type Why } from './bytes.ts';
import { logProof, verifierKey } from './log.ts';
import { type Standing, isStateProof, stateProof } from './state.ts';
import { type Owned, isTokenProof, tokenProof } from './token.ts';
import { type Recorded, fileOf } from './transaction.ts';

export type Given = { file: File | null; proof: string | null; state: string | null; key: string | null };

export const NOTHING: Given = { file: null, proof: null, state: null, key: null };

export type Verdict =
  | { kind: 'nothing' }
  | { kind: 'needsProof' | 'needsFile' }
  | { kind: 'refused'; why: Why }
  | {
      kind: 'match' | 'other' | 'fact';
      recorded: Recorded | null;
      owned: Owned | null;
      index: number | null;
      logSize: number;
      isTrusted: boolean;
      keys: string[];
      /** Whether this was the current version after a block. */
      state: (Standing & { isCurrent: boolean }) | null;
    };

/** Texts of proofs are small. */
const MOST = 1 << 20;

/** Text of an attribute of such a page, in which each special character is a number. */
const plain = (value: string): string =>
  value.replace(/&#(\d+);/g, (_, code: string) => String.fromCharCode(Number(code)));

/** The proof in a page that was made for one file. */
const inPage = (text: string): Partial<Given> | null => {
  const [, proof = '', state = ''] =
    /<div hidden id="given" data-proof="([^"]*)" data-state="([^"]*)">/.exec(text) ?? [];
  return proof || state ? { proof: plain(proof) || null, state: plain(state) || null } : null;
};

/** Put a file where it belongs. Which kind it is stands in it, not in its name. */
export const sort = async (given: Given, file: File): Promise<Given> => {
  if (file.size <= MOST) {
    const text = await file.text();
    if (text.startsWith('c2sp.org/tlog-proof@v1\n')) return { ...given, proof: text };
    if (isTokenProof(text)) return { ...given, proof: text };
    if (isStateProof(text)) return { ...given, state: text };
    if (/^wizefs\.invalid\/[0-9a-f]{64}\+[0-9a-f]{8}\+\S+\s*$/.test(text)) return { ...given, key: text };
    // Such a page can be the file itself, for which somebody has another proof.
    const page = given.proof || given.state ? null : inPage(text);
    if (page) return { ...given, ...page };
  }
  return { ...given, file };
};

const judge = async (given: Given, progress: (part: number) => void): Promise<Verdict> => {
  const { file, proof, state } = given;
  const trusted = given.key ? verifierKey(given.key) : null;
  if (!proof && !state) return { kind: file ? 'needsProof' : 'nothing' };
  // A proof of ownership stands alone: a proof of a path may be about another content.
  const owned = proof && isTokenProof(proof) ? tokenProof(proof, trusted) : null;
  const entry = proof && !owned ? logProof(proof, trusted) : null;
  const recorded = entry && fileOf(entry);
  const standing = state && !owned ? stateProof(state, trusted) : null;
  const head = (owned ?? entry ?? standing)?.head;
  if (!head) return { kind: 'nothing' };
  if (entry && standing && standing.head.origin !== head.origin) return { kind: 'refused', why: 'otherLog' };
  const sha256 = (owned ?? recorded ?? standing)?.sha256;
  const isCurrent = standing !== null && (entry ? standing.txid === entry.txid : standing.isThere);
  const facts = {
    recorded,
    owned,
    index: entry?.index ?? null,
    logSize: head.size,
    isTrusted: head.isTrusted,
    keys: head.keys,
    state: standing && { ...standing, isCurrent },
  };
  if (!sha256) return { kind: 'fact', ...facts };
  if (!file) return { kind: 'needsFile' };
  return { kind: (await digest(file, progress)) === sha256 ? 'match' : 'other', ...facts };
};

export const check = async (given: Given, progress: (part: number) => void = () => {}): Promise<Verdict> => {
  try {
    return await judge(given, progress);
  } catch (error) {
    if (error instanceof Refused) return { kind: 'refused', why: error.why };
    throw error;
  }
};
