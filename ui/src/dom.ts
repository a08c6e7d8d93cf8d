// Elements for the pages that work from a disk, which have no library.

export type Child = Node | string;

export const element = (name: string, attributes: Record<string, string>, ...children: Child[]): HTMLElement => {
  const made = document.createElement(name);
  for (const [attribute, value] of Object.entries(attributes)) made.setAttribute(attribute, value);
  made.append(...children);
  return made;
};

export const line = (state: 'ok' | 'bad' | 'warn', mark: string, text: string): HTMLElement =>
  element('p', { class: `mark ${state}` }, element('span', { 'aria-hidden': 'true' }, mark), ` ${text}`);

/** Names may hold characters that turn the text around them. */
export const safe = (name: string): string => name.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, '\u{fffd}');

/** Take the files that are dropped on an element. */
export const receive = (zone: HTMLElement, take: (files: File[]) => unknown): void => {
  zone.addEventListener('dragover', (event) => event.preventDefault());
  zone.addEventListener('drop', (event) => {
    event.preventDefault();
    take(Array.from(event.dataTransfer?.files ?? []));
  });
};
