// open.html: opens a file that is sealed with a passphrase, from a disk, without wizefs or a network.
import { Decrypter, armor } from 'age-encryption';
import { element, line, receive, safe } from '../dom.ts';
import { decode, tidy } from '../proof/text.ts';
import { opener as de } from '../texts/de-sharing.ts';
import { opener as en } from '../texts/en-sharing.ts';

const isGerman = navigator.language.startsWith('de');
const t = isGerman ? de : en;
document.documentElement.lang = isGerman ? 'de' : 'en';
document.title = t.title;

const beginning = (file: Blob): Promise<string> => file.slice(0, 64).text();
const textOf = async (file: Blob): Promise<string> => tidy(decode(new Uint8Array(await file.arrayBuffer())));

/** The whole content, or the sentence that says why not. No part of a damaged file is handed out. */
const unseal = async (file: Blob, passphrase: string): Promise<Blob | string> => {
  try {
    const isText = (await textOf(file.slice(0, 1024))).startsWith('-----BEGIN AGE');
    const sealed = isText ? new Blob([armor.decode(await textOf(file)).slice()]) : file;
    const [format, recipient] = (await beginning(sealed)).split('\n');
    if (format !== 'age-encryption.org/v1') return t.notSealed;
    if (!recipient?.startsWith('-> scrypt ')) return t.needsKey;
    const decrypter = new Decrypter();
    decrypter.addPassphrase(passphrase.normalize('NFC'));
    // With this type, a browser saves the content and never runs it.
    return await new Response(await decrypter.decrypt(sealed.stream()), {
      headers: { 'content-type': 'application/octet-stream' },
    }).blob();
  } catch (error) {
    return String(error).includes('no identity matched') ? t.wrong : t.damaged;
  }
};

const chooser = element('input', { type: 'file', id: 'sealed' }) as HTMLInputElement;
const zone = element('div', { class: 'zone' }, element('label', { for: 'sealed' }, t.drop), chooser);
const field = element('input', {
  type: 'text',
  required: '',
  autocomplete: 'off',
  autocapitalize: 'off',
  spellcheck: 'false',
}) as HTMLInputElement;
const form = element('form', {}, element('label', {}, t.passphrase, field), element('button', {}, t.open));
const [chosen, result] = [element('p', { class: 'mark' }), element('div', { role: 'status' })];
let given: File | undefined;

const take = ([file]: File[]): void => {
  given = file;
  chosen.textContent = file ? t.sealed(safe(file.name)) : '';
  result.replaceChildren();
  field.focus();
};

const outcome = async (file: File): Promise<HTMLElement[]> => {
  const content = await unseal(file, field.value);
  if (typeof content === 'string') return [line('bad', '✗', content)];
  const name = file.name.replace(/\.age$/, '');
  return [
    line('ok', '✓', t.opened(safe(name))),
    element('a', { href: URL.createObjectURL(content), download: name }, t.save(safe(name))),
  ];
};

chooser.addEventListener('change', () => take([...(chooser.files ?? [])]));
receive(zone, take);
form.addEventListener('submit', (event) => {
  event.preventDefault();
  const file = given;
  result.replaceChildren(line('warn', '!', file ? t.opening : t.noFile));
  // The browser draws that line first, because deriving the key blocks it.
  if (file) setTimeout(async () => result.replaceChildren(...(await outcome(file))), 50);
});

const main = document.querySelector('main');
main?.replaceChildren(
  element('h1', {}, t.title),
  element('p', {}, t.stays),
  zone,
  chosen,
  form,
  result,
  element('p', {}, element('small', {}, t.limits)),
);
// A page that was made for one file holds it.
const { name: held = '', sealed: inBase64 } = main?.dataset ?? {};
if (inBase64) {
  const text = atob(inBase64);
  zone.remove();
  take([new File([new Uint8Array(text.length).map((_, at) => text.charCodeAt(at))], decodeURIComponent(held))]);
}
