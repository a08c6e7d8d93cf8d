// The conversation with one person.
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { Contact, Contacts, FileAt, Messages as Talk } from '../api-types.ts';
import { ask, post } from '../api.ts';
import { present } from '../calls/call.ts';
import { Ask } from '../form.tsx';
import { safe } from '../format.ts';
import { useData } from '../live.ts';
import { Mark, Title, Trouble, useWork } from '../parts.tsx';
import { decode } from '../path.ts';
import { go, link, route } from '../route.ts';
import { t } from '../texts.ts';
import { Attach } from './attach.tsx';
import { leftOut } from './give.tsx';
import { ANYBODY, CallLine, Letter, nameOf } from './letter.tsx';
import { AddContact } from './messages.tsx';
import { Speak } from './speak.tsx';
import { useDraft } from '../drafts.ts';
import { markRead } from '../unread.ts';

const PAGE = 50;

/** `who` is percent-encoded. */
export const Conversation = ({ who }: { who: string }): JSX.Element => {
  const [count, setCount] = useState(PAGE);
  const { data, failure, reload } = useData(() => ask<Talk>(`/v1/messages/${who}?n=${count}`), [who, count]);
  const contact = useData(() => ask<Contacts>('/v1/contacts'), []).data?.contacts.find(
    ({ name }) => name === decode(who),
  );
  const newest = data?.messages.at(-1);
  useEffect(() => {
    if (newest) markRead(newest);
    if (count === PAGE && route.value.rest[1] !== 'code') scrollTo(0, document.body.scrollHeight);
  }, [newest?.id, contact?.name]);
  return (
    <div class="talk">
      <header class="head">
        <nav aria-label={t.path} class="crumbs">
          <a href={link('messages')}>{t.screens.messages}</a>
          <Title>{nameOf(decode(who))}</Title>
        </nav>
      </header>
      {who === ANYBODY && <p>{t.mail.anybodyText}</p>}
      {contact && <About who={who} contact={contact} />}
      <Trouble failure={failure} again={reload} />
      {[...(data?.problems ?? []), ...(leftOut.value?.who === decode(who) ? leftOut.value.problems : [])].map(
        (problem) => (
          <p key={problem}>
            <Mark state="warn">{safe(problem)}</Mark>
          </p>
        ),
      )}
      {data?.messages.length === count && (
        <button type="button" onClick={() => setCount(count * 2)}>
          {t.mail.older}
        </button>
      )}
      {data && (
        <ol aria-live="polite" aria-relevant="additions">
          {data.messages.map((message) =>
            message.call ? (
              <CallLine key={message.id} message={message} />
            ) : (
              <Letter key={message.id} message={message} folder={data.folder} reload={reload} />
            ),
          )}
        </ol>
      )}
      {contact && !contact.request && <Write who={who} done={reload} />}
      {contact?.address && !contact.request && data?.folder && (
        <Speak contact={contact} folder={data.folder} reload={reload} />
      )}
    </div>
  );
};

const About = ({ who, contact }: { who: string; contact: Contact }): JSX.Element => {
  const [asks, setAsks] = useState<'add' | 'remove' | null>(null);
  const close = (): void => setAsks(null);
  const remove = async (): Promise<void> => {
    if (present.value?.who === contact.name) present.value.hangUp();
    await ask(`/v1/contacts/${who}`, { method: 'DELETE' });
    go('messages');
  };
  const { title, text } = contact.request ? t.mail.refuse : t.mail.remove;
  const box = useRef<HTMLDetailsElement>(null);
  useEffect(() => {
    if (route.value.rest[1] !== 'code' || !box.current) return;
    box.current.open = true;
    scrollTo(0, 0);
  }, [route.value]);
  return (
    <details ref={box} open={contact.request}>
      <summary>{t.mail.whoIsIt}</summary>
      {contact.request && (
        <p>
          <Mark state="warn">{t.mail.stranger(safe(contact.card_name ?? ''))}</Mark>
        </p>
      )}
      {contact.code && (
        <p>
          {t.mail.codeText}
          <br />
          <code>{contact.code}</code>
        </p>
      )}
      <div class="row">
        {contact.request && (
          <button type="button" class="main" onClick={() => setAsks('add')}>
            {t.mail.accept}
          </button>
        )}
        <button type="button" onClick={() => setAsks('remove')}>
          {title}
        </button>
      </div>
      {asks === 'add' && <AddContact stranger={contact.name} close={close} />}
      {asks === 'remove' && (
        <Ask title={title} action={title} isFinal send={remove} close={close}>
          <p>{text}</p>
        </Ask>
      )}
    </details>
  );
};

const placeOf = (file: FileAt): string => safe(`${file.bucket}/${file.path}`);

const Write = ({ who, done }: { who: string; done: () => void }): JSX.Element => {
  const [text, setText] = useDraft<string>(`message/${who}`, '');
  const [files, setFiles] = useDraft<FileAt[]>(`attachments/${who}`, []);
  const [attaches, setAttaches] = useState(false);
  const { busy, failure, run } = useWork();
  const isReady = !busy && (text.trim() !== '' || files.length > 0);
  const without = (file: FileAt): FileAt[] => files.filter((other) => placeOf(other) !== placeOf(file));
  const send = (): void =>
    run(async () => {
      await post(`/v1/messages/${who}`, { text, files });
      setText('');
      setFiles([]);
      done();
    });
  return (
    <>
      <label>
        {t.mail.write(nameOf(decode(who)))}
        <textarea
          rows={3}
          value={text}
          readOnly={busy}
          onInput={(event) => setText(event.currentTarget.value)}
          onKeyDown={(event) => event.key === 'Enter' && event.ctrlKey && isReady && send()}
        />
      </label>
      {files.map((file) => (
        <p key={placeOf(file)} class="attached">
          {placeOf(file)}{' '}
          <button type="button" class="plain" onClick={() => setFiles(without(file))}>
            {t.mail.detach}
          </button>
        </p>
      ))}
      <Trouble failure={failure} isOpen />
      <div class="row">
        <button type="button" class="main" disabled={!isReady} onClick={send}>
          {t.send}
        </button>
        <button type="button" disabled={busy} onClick={() => setAttaches(true)}>
          {t.mail.attach}
        </button>
      </div>
      {attaches && <Attach take={(file) => setFiles([...without(file), file])} close={() => setAttaches(false)} />}
    </>
  );
};
