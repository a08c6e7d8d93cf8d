// What the interface loads when somebody checks something: proof.js.
export { fingerprintOf } from './policy.ts';
export { compareKept } from './kept.ts';
export { showChecker } from './view.ts';
