// Shows how far a long check is, and keeps the page alive meanwhile.
import { element } from '../dom.ts';

/** The longest work between two pictures, in milliseconds. */
const SLICE = 40;

/** A timer would be slowed down in a tab that is not seen. */
const pause = (): Promise<unknown> =>
  new Promise((resolve) => {
    const { port1, port2 } = new MessageChannel();
    port1.addEventListener('message', () => resolve(port1.close()));
    port1.start();
    port2.postMessage(null);
  });

export class Progress {
  readonly #bar: HTMLElement;
  readonly #words = element('span', {});
  readonly place: HTMLElement;
  #paused = 0;

  constructor(label: string) {
    this.#bar = element('progress', { max: '1', 'aria-label': label });
    this.place = element('p', { hidden: '' }, this.#bar, ' ', this.#words);
  }

  show(part: number, words = ''): void {
    this.#bar.setAttribute('value', String(part));
    this.#words.textContent = words;
  }

  /** Call this often. It lets the browser draw and answer now and then. */
  async step(part: number, words: string): Promise<void> {
    if (performance.now() - this.#paused < SLICE) return;
    this.show(part, words);
    await pause();
    this.#paused = performance.now();
  }
}
