// The text editor. What was typed stays until it is saved or given up, also while other screens are shown.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { ask, fileUrl, nodeTime } from '../api.ts';
import { Ask } from '../form.tsx';
import { decode, last } from '../path.ts';
import { saveAs } from '../save.ts';
import { safe } from '../format.ts';
import { Mark, Trouble, useWork } from '../parts.tsx';
import { type TextFile, foreignCharacter, linesOf, writeText } from '../text-file.ts';
import { t } from '../texts.ts';
import { words } from '../texts/files.ts';
import { draftOf, keepDraft } from '../drafts.ts';

/** `file` and `tag` are those of the content with which the typing began. */
type Draft = { typed: string; file: TextFile; tag: string };

const keep = (url: string, draft: Draft | null): void =>
  keepDraft(`${url}/text`, draft && { value: draft, isChanged: isChanged(draft) });

const kept = (url: string): Draft | undefined => draftOf(`${url}/text`) as Draft | undefined;

export const hasDraft = (bucket: string, path: string): boolean => !!kept(fileUrl(bucket, path));

export const beginDraft = (bucket: string, path: string, file: TextFile, tag: string): void =>
  keep(fileUrl(bucket, path), { typed: linesOf(file.text).join('\n'), file, tag });

const isChanged = ({ typed, file }: Draft): boolean => typed !== linesOf(file.text).join('\n');

/** `present` is the content now, if the page has read it. */
type Props = {
  bucket: string;
  path: string;
  label: string;
  present: { file: TextFile | null; tag: string | null } | null;
  done: () => void;
};

export const Editor = ({ bucket, path, label, present, done }: Props): JSX.Element | null => {
  const { busy, failure, run } = useWork();
  const [asks, setAsks] = useState(false);
  const url = fileUrl(bucket, path);
  const draft = kept(url);
  if (!draft) return null;
  const foreign = foreignCharacter(draft.file, draft.typed);
  const tag = present?.tag ?? draft.tag;
  // A save may have arrived although its reply was lost.
  const isSaved = !!present?.file && !isChanged({ ...draft, file: present.file });
  const isOvertaken = !busy && tag !== draft.tag && !isSaved;
  const discard = (): Promise<void> => Promise.resolve(keep(url, null));
  const save = (): void =>
    run(async () => {
      const headers = { 'if-match': tag };
      const body = writeText(draft.file, draft.typed);
      await ask(`${url}?seen_ms=${nodeTime()}`, { method: 'PUT', body, headers }).finally(done);
      keep(url, null);
    });
  return (
    <div class="edit">
      <textarea
        aria-label={label}
        value={draft.typed}
        rows={12}
        readOnly={busy}
        onInput={(event) => keep(url, { ...draft, typed: event.currentTarget.value })}
      />
      <div role="status">
        {foreign && <Mark state="bad">{words.editor.foreign(safe(foreign))}</Mark>}{' '}
        {isOvertaken && <Mark state="warn">{words.editor.overtaken}</Mark>}
      </div>
      <Trouble failure={failure} />
      <div class="row">
        <button type="button" class={isOvertaken ? 'danger' : 'main'} disabled={busy || !!foreign} onClick={save}>
          {isOvertaken ? words.editor.replace : t.save}
        </button>
        {(failure || foreign || isOvertaken || !present) && !busy && (
          <button type="button" onClick={() => saveAs(decode(last(path)), draft.typed)}>
            {words.editor.download}
          </button>
        )}
        <button type="button" onClick={() => (isChanged(draft) && !isSaved ? setAsks(true) : discard())}>
          {t.cancel}
        </button>
      </div>
      {asks && (
        <Ask
          title={words.editor.discard}
          action={words.editor.discard}
          isFinal
          send={discard}
          close={() => setAsks(false)}
        >
          <p>{words.editor.unsaved}</p>
        </Ask>
      )}
    </div>
  );
};
