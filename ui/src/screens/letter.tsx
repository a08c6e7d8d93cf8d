// One message of a conversation: its text, its files, and how far it has come.
import { Fragment, type JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { FileAt, Message, MessageFile } from '../api-types.ts';
import { ask, fileUrl, request } from '../api.ts';
import { recorded } from '../calls/recording.ts';
import { Ask } from '../form.tsx';
import { local, number, safe, safeText, size } from '../format.ts';
import { Command, Mark, Moment, Trouble, useWork } from '../parts.tsx';
import { encode, last } from '../path.ts';
import { link } from '../route.ts';
import { saveAs } from '../save.ts';
import { words } from '../texts/calls.ts';
import { t } from '../texts.ts';
import { Preview } from './preview.tsx';

/** The recipient of files that a passphrase opens. */
export const ANYBODY = 'passphrase';
/** The passphrases of messages that this page has sealed. They are stored nowhere. */
export const passphrases = new Map<string, string>();
/** A larger file does not go into the page that opens it, because browsers read such a page slowly. */
const IN_PAGE = 32 << 20;

export const nameOf = (who: string): string => (who === ANYBODY ? t.mail.anybody : safe(who));

const STATES = { waiting: 'busy', posted: 'busy', 'by-hand': 'warn', received: 'ok', failed: 'bad' } as const;

export const Delivery = ({
  message: { state, ended, removed, until, problem, mine },
}: {
  message: Message;
}): JSX.Element => {
  if (ended)
    return (
      <Mark state="none">
        {t.mail.ended(local(ended))} {mine && removed && t.mail.removed}
      </Mark>
    );
  return (
    <>
      {mine && <Mark state={STATES[state]}>{t.mail.states[state]}</Mark>} {problem && safe(problem)}{' '}
      {until && t.mail.until(local(until))}
    </>
  );
};

const linkTo = ({ bucket, path }: FileAt): string => link('file', bucket, encode(path));

const Attached = ({ file: { name, at, range, proven, foreign, size: bytes } }: { file: MessageFile }): JSX.Element => (
  <p class="attached">
    {at ? <a href={linkTo(at)}>{safe(name)}</a> : safe(name)}{' '}
    <small>
      {size(bytes)}
      {range && `, ${t.mail.part(number(range[0] ?? 0), number(range[1] ?? 0))}`}
      {at && proven && `, ${t.mail.proven}`}
      {at && foreign && `, ${t.mail.foreign}`}
    </small>
  </p>
);

/** A recording is loaded only after a click. The sender has it in the folder of the conversation. */
const Recording = ({ file, folder }: { file: MessageFile; folder: FileAt | null | undefined }): JSX.Element | null => {
  const [plays, setPlays] = useState(false);
  const kind = recorded(file.name);
  const at = file.at ?? (folder && { ...folder, path: `${folder.path}/${file.name}` });
  if (!kind || !at) return null;
  if (plays) return <Preview bucket={at.bucket} path={encode(at.path)} bytes={file.size} blake3={null} plays />;
  return (
    <button type="button" onClick={() => setPlays(true)}>
      {words.record.play[kind]}
    </button>
  );
};

/** A call is one line. The notes of its answer and its end only change what that line says. */
export const CallLine = ({ message }: { message: Message }): JSX.Element | null => {
  const { who, mine, call, call_state: state, time, note } = message;
  if (!state) return null;
  const isMissed = state === 'missed';
  return (
    <li class={mine ? 'card mine' : 'card'}>
      <p class="where">
        <b>{mine ? t.mail.you : nameOf(who)}</b> <Moment of={time} />
      </p>
      <p class="command">
        {call?.video ? words.call.video : words.call.voice}
        <Mark state={isMissed && !mine ? 'warn' : 'none'}>{words.states[isMissed && mine ? 'unanswered' : state]}</Mark>
        <a class="where" href={linkTo(note)}>
          {t.mail.note}
        </a>
      </p>
    </li>
  );
};

type LetterProps = { message: Message; folder: FileAt | null | undefined; reload: () => void };

export const Letter = ({ message, folder, reload }: LetterProps): JSX.Element => {
  const { id, who, mine, text, files, sealed, state, ended } = message;
  const [ends, setEnds] = useState(false);
  const end = (): Promise<void> =>
    ask(`/v1/messages/${encodeURIComponent(who)}/${id}`, { method: 'DELETE' }).then(reload);
  return (
    <li class={mine ? 'card mine' : 'card'}>
      <p class="where">
        <b>{mine ? t.mail.you : nameOf(who)}</b> <Moment of={message.time} />
      </p>
      {text && (
        <p class="written" dir="auto">
          {safeText(text)}
        </p>
      )}
      {files.map((file) => (
        <Fragment key={file.name}>
          <Attached file={file} />
          <Recording file={file} folder={mine ? folder : null} />
        </Fragment>
      ))}
      <p class="where">
        <Delivery message={message} />
      </p>
      {sealed && state === 'by-hand' && !ended && <ByHand message={message} sealed={sealed} />}
      <p class="command where">
        <a href={linkTo(message.note)}>{t.mail.note}</a>
        {mine && files.length > 0 && !ended && (
          <button type="button" class="plain" onClick={() => setEnds(true)}>
            {t.mail.end}
          </button>
        )}
      </p>
      {ends && (
        <Ask title={t.mail.end} action={t.mail.end} isFinal send={end} close={() => setEnds(false)}>
          <p>{state === 'by-hand' ? t.mail.endByHand : t.mail.endText}</p>
        </Ask>
      )}
    </li>
  );
};

/** The page that opens sealed files, with one in it. */
const inPage = async (name: string, sealed: Blob): Promise<string> => {
  const bytes = new Uint8Array(await sealed.arrayBuffer());
  let text = '';
  for (let at = 0; at < bytes.length; at += 8192) text += String.fromCharCode(...bytes.subarray(at, at + 8192));
  const page = await (await request('/ui/open.html')).text();
  return page.replace('<main>', () => `<main data-name="${encodeURIComponent(name)}" data-sealed="${btoa(text)}">`);
};

/** The name of what is sealed. For a passphrase, several files are one zip archive. */
const sealedName = ({ id, who, files: [file, other] }: Message): string => {
  if (!file) return id;
  return other && who === ANYBODY ? `${file.name.split('/')[0]}.zip` : last(file.name);
};

const ByHand = ({ message, sealed }: { message: Message; sealed: FileAt }): JSX.Element => {
  const { busy, failure, run } = useWork();
  const { id, who, files } = message;
  const name = sealedName(message);
  const content = async (): Promise<Blob> => (await request(fileUrl(sealed.bucket, encode(sealed.path)))).blob();
  const savePage = async (): Promise<void> => saveAs(`${name}.html`, await inPage(name, await content()), 'text/html');
  const [fits, passphrase] = [files.reduce((sum, file) => sum + file.size, 0) <= IN_PAGE, passphrases.get(id)];
  return (
    <>
      <div class="row">
        {who === ANYBODY && fits && (
          <button type="button" class="main" disabled={busy} onClick={() => run(savePage)}>
            {t.proofAsPage}
          </button>
        )}
        <button type="button" disabled={busy} onClick={() => run(async () => saveAs(`${name}.age`, await content()))}>
          {t.mail.saveSealed}
        </button>
        {who === ANYBODY && !fits && (
          <a class="button" href="/ui/open.html" download="open.html">
            {t.mail.saveOpener}
          </a>
        )}
      </div>
      {passphrase && (
        <>
          <p>{t.mail.tellPassphrase}</p>
          <Command text={passphrase} />
        </>
      )}
      <Trouble failure={failure} />
    </>
  );
};
