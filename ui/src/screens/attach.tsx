// Chooses a file for a message. Only recorded files can be sent, so a file from elsewhere is stored in a folder first.
import type { JSX } from 'preact';
import { useRef, useState } from 'preact/hooks';
import type { Buckets, Entries, FileAt } from '../api-types.ts';
import { Failure, ask, failureOf, fileUrl, upload } from '../api.ts';
import { Choose } from '../form.tsx';
import { safe } from '../format.ts';
import { useData } from '../live.ts';
import { Dialog, Trouble, useWork } from '../parts.tsx';
import { encode, last } from '../path.ts';
import { t } from '../texts.ts';

const MOST = 100;

/** The names in a place. Those of folders end with a slash. */
const namesIn = async ([bucket, ...folder]: string[], filter: string): Promise<string[]> => {
  if (!bucket)
    return (await ask<Buckets>('/v1/buckets')).buckets
      .map(({ origin }) => `${origin}/`)
      .filter((name) => name.includes(filter));
  const { entries } = await ask<Entries>(
    `/v1/buckets/${bucket}/entries/${encode(folder.join('/'))}?n=${MOST}&name=${encodeURIComponent(filter)}`,
  );
  return entries.map(({ path, kind }) => last(path ?? '') + (kind === 'directory' ? '/' : ''));
};

export const Attach = ({ take, close }: { take: (file: FileAt) => void; close: () => void }): JSX.Element => {
  const [place, setPlace] = useState<string[]>([]);
  const [filter, setFilter] = useState('');
  const field = useRef<HTMLInputElement>(null);
  const { data, failure } = useData(() => namesIn(place, filter), [place, filter], false);
  const { busy, failure: unstored, run } = useWork();
  const [bucket = '', ...folder] = place;
  const enter = (next: string[]): void => {
    setPlace(next);
    setFilter('');
    field.current?.focus();
  };
  const choose = (name: string): void => {
    take({ bucket, path: [...folder, name].join('/') });
    close();
  };
  const store = async (file: File): Promise<void> => {
    await upload(fileUrl(bucket, encode([...folder, file.name].join('/'))), file, {
      headers: { 'if-none-match': '*' },
    }).catch((error: unknown) => {
      throw failureOf(error).kind === 'precondition' ? new Failure('file-exists', file.name) : error;
    });
    choose(file.name);
  };
  return (
    <Dialog title={safe(place.join('/')) || t.chooseInFolders} close={close}>
      <label>
        {t.filter}
        <input ref={field} type="search" value={filter} onInput={(event) => setFilter(event.currentTarget.value)} />
      </label>
      {bucket && (
        <div class="row">
          <button type="button" onClick={() => enter(place.slice(0, -1))}>
            {t.folderAbove}
          </button>
          <Choose label={t.mail.storeHere} take={([file]) => run(() => store(file))} />
        </div>
      )}
      {busy && <progress aria-label={t.upload} />}
      <Trouble failure={failure ?? unstored} />
      <ul class="places">
        {data?.map((name) => (
          <li key={name}>
            <button
              type="button"
              class="plain"
              onClick={() => (name.endsWith('/') ? enter([...place, name.slice(0, -1)]) : choose(name))}
            >
              {safe(name)}
            </button>
          </li>
        ))}
      </ul>
      {data?.length === MOST && <p>{t.mail.moreNames}</p>}
    </Dialog>
  );
};
