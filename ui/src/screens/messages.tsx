// Messages: the people, the files that they were given, and what is needed before others can write.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Boxes, Contact, Contacts, Messages as Letters, OwnCard } from '../api-types.ts';
import { Failure, ask, post, upload } from '../api.ts';
import { Ask, Choose, type Fields } from '../form.tsx';
import { safe } from '../format.ts';
import { useData } from '../live.ts';
import { Command, Mark, Time, Title, Trouble, useWork } from '../parts.tsx';
import { go, link } from '../route.ts';
import { saveAs } from '../save.ts';
import { t } from '../texts.ts';
import { Delivery, nameOf } from './letter.tsx';
import { isUnread } from '../unread.ts';

const openSealed = async (file: File): Promise<void> => {
  const { messages } = JSON.parse(await upload('/v1/letters', file)) as Letters;
  go('messages', encodeURIComponent(messages[0]?.who ?? ''));
};

export const Messages = (): JSX.Element => {
  const { data, failure, reload } = useData(() => ask<Contacts>('/v1/contacts'), []);
  const { busy, failure: unopened, run } = useWork();
  const [asks, setAsks] = useState<'card' | 'contact' | null>(null);
  const close = (): void => setAsks(null);
  return (
    <>
      <header class="head">
        <Title>{t.screens.messages}</Title>
        <div class="row">
          <Choose label={t.mail.openSealed} take={([file]) => run(() => openSealed(file))} />
          <button type="button" onClick={() => setAsks('card')}>
            {t.mail.myCard}
          </button>
          <button type="button" class="main" onClick={() => setAsks('contact')}>
            {t.mail.addContact}
          </button>
        </div>
      </header>
      <p>{t.mail.explained}</p>
      {busy && <Mark state="busy">{t.hashing}</Mark>}
      {failure?.kind === 'passphrase' ? (
        <p>
          <a href={link('folders')}>{t.mail.locked}</a>
        </p>
      ) : (
        <Trouble failure={failure} again={reload} />
      )}
      <Trouble failure={unopened} isOpen />
      {data?.problems?.map((problem) => (
        <p key={problem}>
          <Mark state="warn">{safe(problem)}</Mark>
        </p>
      ))}
      {data?.contacts.length === 0 && <p class="empty">{t.mail.nobodyYet}</p>}
      <ul class="cards">
        {data?.contacts.map((contact) => (
          <Person key={contact.name} contact={contact} />
        ))}
      </ul>
      <Shares />
      <Box />
      {asks === 'card' && <MyCard close={close} />}
      {asks === 'contact' && <AddContact close={close} />}
    </>
  );
};

const Person = ({ contact: { name, request, card_name: claimed, last } }: { contact: Contact }): JSX.Element => (
  <li class="card">
    <h2>
      <a href={link('messages', encodeURIComponent(name))}>
        {request ? t.mail.stranger(safe(claimed ?? name)) : safe(name)}
      </a>
    </h2>
    <p>{last ? safe((last.text || last.files[0]?.name || '').slice(0, 100).replace(/\s+/g, ' ')) : t.nothingYet}</p>
    {last && (
      <p class="where">
        {isUnread(last) && <Mark state="warn">{t.mail.isNew}</Mark>} <Time of={last.time} />
      </p>
    )}
  </li>
);

const saveCard = async (field: Fields): Promise<void> => {
  const { name, card } = await post<OwnCard>('/v1/card', { name: field('name').trim() || null });
  saveAs(`${name}.card`, card);
};

const MyCard = ({ close }: { close: () => void }): JSX.Element => (
  <Ask title={t.mail.myCard} action={t.mail.saveCard} send={saveCard} close={close}>
    <p>{t.mail.cardText}</p>
    <label>
      {t.mail.nameOnCard}
      <input name="name" />
    </label>
  </Ask>
);

/** A card has some kilobytes. */
const LARGEST_CARD = 1 << 20;

/** `stranger` is the address of somebody whose card came with a message. */
export const AddContact = ({ stranger, close }: { stranger?: string; close: () => void }): JSX.Element => {
  const [file, setFile] = useState<File | undefined>(undefined);
  const send = async (field: Fields): Promise<void> => {
    if (file && file.size > LARGEST_CARD) throw new Failure('too-large', 'this file is too large for a card');
    const who = encodeURIComponent(field('name').trim());
    await ask(`/v1/contacts/${who}`, { method: 'PUT', json: { card: file ? await textOf(file) : stranger } });
    go('messages', who);
  };
  return (
    <Ask title={t.mail.addContact} action={t.mail.add} send={send} close={close}>
      {!stranger && (
        <label>
          {t.mail.theirCard}
          <input type="file" required onChange={(event) => setFile(event.currentTarget.files?.[0])} />
        </label>
      )}
      <label>
        {t.mail.theirName}
        <input name="name" required />
      </label>
    </Ask>
  );
};

/** Unlike `File.text`, this also reads UTF-16. */
const textOf = (file: File): Promise<string> =>
  new Promise((resolve, reject) => {
    const reader = new FileReader();
    reader.addEventListener('loadend', () => (reader.error ? reject(reader.error) : resolve(String(reader.result))));
    reader.readAsText(file);
  });

const Shares = (): JSX.Element | null => {
  const { data } = useData(() => ask<Letters>('/v1/shares'), []);
  if (!data?.messages.length) return null;
  return (
    <section class="card">
      <h2>{t.mail.given}</h2>
      <ul class="results">
        {data.messages.toReversed().map((message) => (
          <li key={message.id}>
            <a href={link('messages', encodeURIComponent(message.who))}>
              {nameOf(message.who)}: {t.mail.andMore(safe(message.files[0]?.name ?? ''), message.files.length - 1)}
            </a>
            <br />
            <small>
              <Delivery message={message} />
            </small>
          </li>
        ))}
      </ul>
    </section>
  );
};

const Box = (): JSX.Element | null => {
  const { data, reload } = useData(() => ask<Boxes>('/v1/boxes'), []);
  const [asks, setAsks] = useState(false);
  // People paste the whole command that they were sent.
  const send = (field: Fields): Promise<void> =>
    post('/v1/boxes', {
      line: field('line')
        .replace(/wizefs box use|'/g, '')
        .trim(),
    }).then(reload);
  return (
    data && (
      <section class="card">
        <h2>{t.mail.box}</h2>
        {data.used.length === 0 && <p>{t.mail.noBox}</p>}
        {data.used.map(({ id, at, problem }) => (
          <p key={id}>
            <Mark state={problem ? 'warn' : 'ok'}>{t.mail.waitsAt(safe(at))}</Mark> {problem && safe(problem)}
          </p>
        ))}
        <button type="button" onClick={() => setAsks(true)}>
          {t.mail.chooseBox}
        </button>
        {asks && (
          <Ask title={t.mail.chooseBox} action={t.save} send={send} close={() => setAsks(false)}>
            <p>{t.mail.boxText}</p>
            <Command text="wizefs box add NAME" />
            <label>
              {t.mail.boxLine}
              <input name="line" required spellcheck={false} />
            </label>
          </Ask>
        )}
      </section>
    )
  );
};
