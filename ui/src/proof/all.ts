// What the interface loads when somebody checks something: proof.js.
export { compareKept } from './kept.ts';
export { showChecker } from './view.ts';
