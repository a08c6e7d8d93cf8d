// "Give to somebody": seals files and folders for a contact, or with a passphrase for a person who has only a browser.
import { signal } from '@preact/signals';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Contacts, Messages } from '../api-types.ts';
import { ask, fileUrl, post } from '../api.ts';
import { useDraft } from '../drafts.ts';
import { Ask, type Fields, Until, untilOf } from '../form.tsx';
import { safe } from '../format.ts';
import { useData } from '../live.ts';
import { decode } from '../path.ts';
import { go } from '../route.ts';
import { t } from '../texts.ts';
import { ANYBODY, passphrases } from './letter.tsx';
import { Weakness, inBase64, randomPassphrase } from './passphrase.tsx';

/** What the last gift could not take, such as links. The conversation names it. */
export const leftOut = signal<{ who: string; problems: string[] } | null>(null);

type Props = { bucket: string; paths: string[]; title: string; close: () => void };

export const Give = ({ bucket, paths, title, close }: Props): JSX.Element => {
  const { data } = useData(() => ask<Contacts>('/v1/contacts'), [], false);
  const [who, setWho] = useState('');
  const [chosen, setChosen] = useState(randomPassphrase);
  const [text, setText] = useDraft<string>(`${fileUrl(bucket, paths[0] ?? '')}/share`, '');
  const send = async (field: Fields): Promise<void> => {
    const passphrase = field('passphrase');
    const wanted = passphrase ? { passphrase: inBase64(passphrase) } : { text: field('text'), until: untilOf(field) };
    const { messages } = await post<Messages>(`/v1/messages/${encodeURIComponent(who)}`, {
      files: paths.map((path) => ({ bucket, path: decode(path) })),
      ...wanted,
    });
    for (const { id } of messages) passphrases.set(id, passphrase);
    setText('');
    go('messages', encodeURIComponent(who));
  };
  return (
    <Ask title={t.mail.giveTitle(title)} action={t.mail.giveNow} send={send} close={close}>
      <label>
        {t.mail.toWhom}
        <select value={who} required onChange={(event) => setWho(event.currentTarget.value)}>
          <option value="" />
          {data?.contacts
            .filter(({ request }) => !request)
            .map(({ name }) => (
              <option key={name} value={name}>
                {safe(name)}
              </option>
            ))}
          <option value={ANYBODY}>{t.mail.anybody}</option>
        </select>
      </label>
      {who === ANYBODY && (
        <>
          <label>
            {t.mail.passphrase}
            <input
              name="passphrase"
              required
              spellcheck={false}
              value={chosen}
              onInput={(event) => setChosen(event.currentTarget.value)}
            />
          </label>
          <Weakness passphrase={chosen} />
        </>
      )}
      {data?.contacts.some(({ name, address }) => name === who && address) && (
        <>
          <label>
            {t.mail.withText}
            <textarea name="text" rows={2} value={text} onInput={(event) => setText(event.currentTarget.value)} />
          </label>
          <Until label={t.mail.lastDay} required={false} />
        </>
      )}
      <p>
        <small>{t.mail.giveText}</small>
      </p>
    </Ask>
  );
};
