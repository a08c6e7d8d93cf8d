// Notes in the history of a file: the field for a new one, and those that are there.
import type { JSX } from 'preact';
import type { Changed, LogLine } from '../api-types.ts';
import { post, fileUrl } from '../api.ts';
import { local } from '../format.ts';
import { Mark, Moment, Trouble, useWork } from '../parts.tsx';
import { routeOf } from '../past.ts';
import { link } from '../route.ts';
import { By, What, verb } from '../sentence.tsx';
import { t } from '../texts.ts';
import { useDraft } from '../drafts.ts';

const MOST_BYTES = 1024;

export const isNote = (line: LogLine): boolean => line.op === 'note';

export const isAbout = (note: LogLine, line: LogLine): boolean =>
  isNote(note) && !isNote(line) && !!note.change && note.change === line.change;

export const OneNote = ({ line }: { line: LogLine }): JSX.Element => (
  <p class="note">
    <What line={line} />
    <br />
    <small>
      <a href={link('ledger', 'transaction', line.txid)}>
        <Moment of={line.time} />
      </a>
      <By line={line} />
    </small>
  </p>
);

/** `changes` are those of the history, the newest first. */
type Props = { bucket: string; path: string; changes: LogLine[]; done: () => void };

export const NewNote = ({ bucket, path, changes, done }: Props): JSX.Element => {
  const [text, setText] = useDraft<string>(`${fileUrl(bucket, path)}/note`, '');
  // It is fixed with the first letter, so that a change in the meantime does not get the note.
  const [txid, setTxid] = useDraft<string>(`${fileUrl(bucket, path)}/note-about`, '');
  const { busy, failure, run } = useWork();
  const type = (typed: string): void => {
    if (!typed) setTxid('');
    else if (!text) setTxid(changes[0]?.txid ?? '');
    setText(typed);
  };
  const send = (event: Event): void => {
    event.preventDefault();
    run(async () => {
      await post<Changed>(routeOf(bucket, 'notes', path), { text: text.trim(), txid: txid || undefined });
      type('');
      done();
    });
  };
  // Escape would close the file, and the text would be lost.
  const key = (event: KeyboardEvent): void => {
    if (text && event.key === 'Escape') event.stopPropagation();
  };
  const isTooLong = new TextEncoder().encode(text.trim()).length > MOST_BYTES;
  return (
    <form onSubmit={send} onKeyDown={key} autocomplete="off">
      <label>
        {t.notes.field}
        <input value={text} readOnly={busy} onInput={(event) => type(event.currentTarget.value)} />
      </label>
      {text && (
        <>
          {changes.length > 1 && (
            <label>
              {t.notes.about}
              <select value={txid} onChange={(event) => setTxid(event.currentTarget.value)}>
                {changes.map((line) => (
                  <option key={line.txid} value={line.txid}>
                    {local(line.time)}: {verb(line)}
                  </option>
                ))}
              </select>
            </label>
          )}
          <p role="status">
            {isTooLong ? <Mark state="bad">{t.notes.tooLong}</Mark> : <small>{t.notes.isFinal}</small>}
          </p>
          <Trouble failure={failure} isOpen />
          <button type="submit" disabled={busy || isTooLong || !text.trim()}>
            {t.notes.add}
          </button>
        </>
      )}
    </form>
  );
};
