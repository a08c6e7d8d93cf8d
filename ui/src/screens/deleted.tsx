// What was deleted from a folder. A file opens with its history, and a folder as it was before it was emptied.
import type { JSX } from 'preact';
import { useEffect } from 'preact/hooks';
import type { LogLine } from '../api-types.ts';
import { Failure, lines } from '../api.ts';
import { useData } from '../live.ts';
import { Mark, Trouble } from '../parts.tsx';
import { pastLink, routeOf } from '../past.ts';
import { decode, parent, pathOf } from '../path.ts';
import { link } from '../route.ts';
import { t } from '../texts.ts';
import { History, Panel } from './file.tsx';
import { Crumbs } from './files.tsx';
import { DELETED, PastList } from './past-list.tsx';

/** `path` is a folder, or a deleted file of it if `isFile`. */
export const Deleted = ({ bucket, path, isFile }: { bucket: string; path: string; isFile: boolean }): JSX.Element => {
  const folder = isFile ? parent(path) : path;
  return (
    <>
      <header class="head">
        <Crumbs bucket={bucket} folder={folder} title={t.past.deletedFiles} />
      </header>
      <p>{t.past.deletedText}</p>
      <div class={isFile ? 'split picked' : 'split'}>
        <PastList
          bucket={bucket}
          folder={folder}
          query={DELETED}
          picked={isFile ? path : null}
          linkTo={(entry) =>
            link(entry.kind === 'directory' ? 'deleted-folder' : 'deleted-file', bucket, pathOf(entry))
          }
        />
        {isFile && (
          <Panel key={path} path={path} back={link('deleted', bucket, folder)}>
            <History bucket={bucket} path={path} />
          </Panel>
        )}
      </div>
    </>
  );
};

/** The microsecond before a time of the ledger. */
const justBefore = (time: string): string => {
  const micro = Number((/\.(\d+)/.exec(time)?.[1] ?? '').padEnd(6, '0').slice(3, 6));
  const start = new Date(Date.parse(time) - (micro === 0 ? 1 : 0)).toISOString();
  return start.replace('Z', `${String((micro + 999) % 1000).padStart(3, '0')}Z`);
};

/** The search for the removals of a folder ends after this many changes elsewhere. */
const MOST_OTHERS = 5000;

const isWithin = (path: string, folder: string): boolean => `${decode(path)}/`.startsWith(`${decode(folder)}/`);

/** The changes of a history, the newest first. Its notes and exports change nothing. */
const changesOf = async function* changesOf(url: string): AsyncGenerator<LogLine, undefined> {
  const reading = new AbortController();
  try {
    for await (const line of lines<LogLine>(url, { signal: reading.signal })) {
      if (line.op !== 'note' && line.op !== 'export') yield line;
    }
  } finally {
    reading.abort();
  }
};

const lastChange = async (url: string): Promise<LogLine | undefined> => {
  for await (const line of changesOf(url)) return line;
  return undefined;
};

/** The place of a deleted folder before the removals that emptied it. A folder above it may have had another name then. */
const beforeEmptied = async (bucket: string, path: string): Promise<string> => {
  const removal = await lastChange(routeOf(bucket, 'log', path));
  if (typeof removal?.index !== 'number') throw new Failure('not-found', 'the removal of this folder is not final');
  const folder = pathOf(removal);
  let [time, others] = [removal.time, 0];
  // The history of a deleted folder lacks its files.
  const url = `${routeOf(bucket, 'log', '')}?before=${removal.index}`;
  for await (const line of changesOf(url)) {
    const isInside = isWithin(pathOf(line), folder);
    others += isInside ? 0 : 1;
    if (isInside && ['remove', 'rmdir'].includes(line.op)) time = line.time;
    else if (isInside || isWithin(folder, pathOf(line)) || others === MOST_OTHERS) break;
  }
  return pastLink(bucket, justBefore(time), folder);
};

/** Leads on to the past of a deleted folder. Back then returns to the list. */
export const DeletedFolder = ({ bucket, path }: { bucket: string; path: string }): JSX.Element => {
  const { data, failure, reload } = useData(() => beforeEmptied(bucket, path), [bucket, path], false);
  useEffect(() => {
    if (data) location.replace(data);
  }, [data]);
  return (
    <>
      <header class="head">
        <Crumbs bucket={bucket} folder={parent(path)} title={t.past.deletedFiles} />
      </header>
      {failure ? <Trouble failure={failure} again={reload} /> : <Mark state="busy">{t.loading}</Mark>}
    </>
  );
};
