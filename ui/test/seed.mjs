// The seed of the run, for random tests.
import { createHash } from 'node:crypto';

export const SEED = Number(process.env.WIZEFS_TEST_SEED ?? 1);

/** Incompressible bytes, which depend only on their number and the seed. */
export const noise = (size) => createHash('shake128', { outputLength: size }).update(`${SEED} ${size}`).digest();
