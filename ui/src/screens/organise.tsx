// The questions before files and folders are renamed, moved or deleted.
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { BatchReply, BatchRequest, Entries, Entry, VersionLine } from '../api-types.ts';
import { Failure, all, ask, fileUrl, post } from '../api.ts';
import { Ask, type Fields } from '../form.tsx';
import { number, safe } from '../format.ts';
import { Icon } from '../icons.tsx';
import { labelOf } from '../labels.ts';
import { useData } from '../live.ts';
import { Dialog, Mark, Trouble, useWork } from '../parts.tsx';
import { routeOf, useFolder } from '../past.ts';
import { decode, encode, join, last, named, parent, pathOf } from '../path.ts';
import { go, link, route } from '../route.ts';
import { t } from '../texts.ts';
import { words } from '../texts/files.ts';
import { Give } from './give.tsx';
import { nameOf } from './list.tsx';
import { Conflict } from '../conflict.tsx';
import type { Answer } from '../upload.ts';
import { timeOfChoice } from '../chosen.ts';
import { hasTypedIn, moveDrafts } from '../drafts.ts';

/** What somebody is about to do with entries of one folder. A move has a `target` once its folder is chosen. */
export type Task = { what: 'rename' | 'move' | 'delete' | 'give'; entries: Entry[]; target?: string };
/** `done` gets the paths that are still where they were. */
type Props = { bucket: string; task: Task; done: (left: string[]) => void; close: () => void };

const firstPath = ({ entries }: Task): string => pathOf(entries[0] ?? {});

const titleOf = (task: Task): string => {
  const { length } = task.entries;
  return length === 1 ? nameOf(firstPath(task)) : t.entries(length, number(length));
};

/** Close the file if it is among these, because it would call itself missing while the answer is on its way. */
const closeFile = (bucket: string, paths: string[]): boolean => {
  const { screen, rest } = route.value;
  const path = rest.slice(1).join('/');
  const isOpen = screen === 'file' && paths.includes(path);
  if (isOpen) location.replace(link('folders', bucket, parent(path)));
  return isOpen;
};

/** How many names a question or a failure lists. */
const MAX_NAMES = 10;

const listed = (names: string[]): string =>
  names.slice(0, MAX_NAMES).join(', ') + (names.length > MAX_NAMES ? ', …' : '');

type Left = BatchReply['left'];

/** Move or delete entries in one request. The node leaves those that have changed since they were shown. */
const batch = async (
  bucket: string,
  entries: Entry[],
  how: Pick<BatchRequest, 'action' | 'create_folders'>,
  to?: (path: string) => string,
): Promise<Left> => {
  const seen = (entry: Entry): BatchRequest['entries'][number] => {
    const { kind, size, modified, blake3 = null } = entry;
    return { ...named(pathOf(entry)), kind, size, modified, blake3, to: to ? named(to(pathOf(entry))) : null };
  };

  // A draft cannot follow to a name that the node chooses.
  const typed = how.action === 'keep-both' && entries.map(pathOf).find((path) => hasTypedIn(fileUrl(bucket, path)));
  if (typed) throw new Failure('unsaved', decode(typed));

  closeFile(bucket, entries.map(pathOf));
  const reply = await post<BatchReply>(`/v1/buckets/${bucket}/batch`, {
    ...how,
    seen_ms: timeOfChoice(entries),
    entries: entries.map(seen),
  });

  const left = new Set(reply.left.map(pathOf));
  const moved = how.action === 'keep-both' ? [] : entries.map(pathOf).filter((path) => !left.has(path));
  if (to) for (const path of moved) moveDrafts(fileUrl(bucket, path), fileUrl(bucket, to(path)));
  return reply.left;
};

/** An entry that has changed must be looked at and ticked again. */
const stillTicked = (left: Left): string[] => left.filter(({ error }) => error.kind !== 'precondition').map(pathOf);

/** Each cause, with the entries that it has stopped. */
const Failures = ({ left }: { left: Left }): JSX.Element => (
  <>
    {[...new Map(left.map(({ error }) => [error.kind, error])).values()].map(({ kind, message, hint }) => (
      <div key={kind}>
        <p>
          {words.list.notDone(
            listed(
              left
                .filter(({ error }) => error.kind === kind)
                .map(pathOf)
                .map(nameOf),
            ),
          )}
        </p>
        <Trouble failure={new Failure(kind, message, hint)} isOpen={kind === 'failed'} />
      </div>
    ))}
  </>
);

const ACTIONS = { replace: 'replace', both: 'keep-both' } as const;

/** A move or a deletion that is confirmed. It asks about taken names, and names what has failed. */
const Running = ({ bucket, task, done, close }: Props): JSX.Element => {
  const { entries, target } = task;
  const { busy, failure, run } = useWork();
  const [left, setLeft] = useState<Left>([]);
  const to = target === undefined ? undefined : (path: string): string => join(target, last(path));

  const send = (some: Entry[], action: BatchRequest['action'] | null): void =>
    run(async () => {
      const paths = new Set(some.map(pathOf));
      const failed = action ? await batch(bucket, some, { action }, to) : [];
      const rest = [...left.filter((one) => !paths.has(pathOf(one))), ...failed];
      setLeft(rest);
      done(stillTicked(rest));
      if (rest.length === 0) close();
      // If the dialog is closed by now, the frame shows this.
      else throw new Failure('not-all', listed(rest.map(({ error }) => error.message)));
    });
  useEffect(() => send(entries, to ? 'move' : 'delete'), []);

  const takenPaths = new Set(left.filter(({ error }) => to && error.kind === 'file-exists').map(pathOf));
  const taken = entries.filter((entry) => takenPaths.has(pathOf(entry)));
  const [first] = taken;
  const hasFailed = failure && failure.kind !== 'not-all';
  if (first && !busy && !hasFailed) {
    const reply = (answer: Answer, isForAll: boolean): void =>
      send(isForAll ? taken : [first], answer === 'skip' ? null : ACTIONS[answer]);
    return (
      <Conflict
        bucket={bucket}
        name={nameOf(pathOf(first))}
        hasMore={taken.length > 1}
        mayReplace={first.kind !== 'directory'}
        reply={reply}
      />
    );
  }

  return (
    <Dialog title={(to ? words.list.moveTitle : t.deleteFileTitle)(titleOf(task))} close={close}>
      {busy ? (
        <p role="status">
          <Mark state="busy">{words.list.working}</Mark>
        </p>
      ) : (
        <Failures left={left} />
      )}
      {hasFailed && <Trouble failure={failure} isOpen />}
    </Dialog>
  );
};

const Rename = ({ bucket, task, done, close }: Props): JSX.Element => {
  const path = firstPath(task);
  // The list may not show yet that the file has just been saved here. If this fails, the listed entry is used.
  const [opened] = useState(() =>
    task.entries[0]?.kind === 'file' ? ask<Entries>(`${routeOf(bucket, 'entries', path)}?n=1`).catch(() => task) : task,
  );
  const send = async (field: Fields): Promise<void> => {
    const name = field('name');
    if (name === decode(last(path))) return;
    const target = name.startsWith('/') ? encode(name.slice(1)) : join(parent(path), encode(name));
    const wasOpen = closeFile(bucket, [path]);
    const { entries } = await opened;
    const present = entries.filter((entry) => pathOf(entry) === path);
    const [left] = await batch(
      bucket,
      present.length > 0 ? present : task.entries,
      { action: 'move', create_folders: true },
      () => target,
    );
    if (left) throw new Failure(left.error.kind, left.error.message, left.error.hint);
    done([]);
    if (wasOpen) go('file', bucket, target);
  };
  return (
    <Ask title={t.rename} action={t.rename} send={send} close={close}>
      <label>
        {t.newName}
        <input name="name" defaultValue={decode(last(path))} required pattern=".*\S.*" />
      </label>
      <p>
        <small>{words.list.slashes}</small>
      </p>
    </Ask>
  );
};

/** The most subfolders that the question shows. */
const MAX_FOLDERS = 2000;

/** `confirm` gets the task as it is to be done. */
type QuestionProps = Props & { confirm: (task: Task) => void };

const Move = ({ bucket, task, confirm, close }: QuestionProps): JSX.Element => {
  const here = parent(firstPath(task));
  const [target, setTarget] = useState(here);
  const url = `/v1/buckets/${bucket}/entries/${target}?sort=name&n=${MAX_FOLDERS}`;
  const { data, failure, reload } = useData(() => ask<Entries>(url), [url], false);
  const moved = new Set(task.entries.map(pathOf));
  const folders = data?.entries.filter(({ kind }) => kind === 'directory').map(pathOf) ?? [];
  return (
    <Dialog title={words.list.moveTitle(titleOf(task))} close={close}>
      <div class="row">
        <button type="button" disabled={!target} onClick={() => setTarget(parent(target))}>
          {t.folderAbove}
        </button>
        <b role="status">{target ? `${labelOf(bucket)}/${safe(decode(target))}` : labelOf(bucket)}</b>
      </div>
      <Trouble failure={failure} again={reload} />
      <ul class="places targets">
        {folders
          .filter((path) => !moved.has(path))
          .map((path) => (
            <li key={path}>
              <button type="button" class="plain" onClick={() => setTarget(path)}>
                <Icon name="folders" />
                {nameOf(path)}
              </button>
            </li>
          ))}
      </ul>
      <div class="row">
        <button type="button" class="main" disabled={target === here} onClick={() => confirm({ ...task, target })}>
          {words.list.moveHere}
        </button>
        <button type="button" onClick={close}>
          {t.cancel}
        </button>
      </div>
    </Dialog>
  );
};

/** Whether what is deleted can be brought back. Of one file, that is known exactly. */
const Consequence = ({ bucket, task }: Props): JSX.Element => {
  const isFile = task.entries.length === 1 && task.entries[0]?.kind === 'file';
  const kept = useFolder(bucket).folder;
  const url = `${routeOf(bucket, 'versions', firstPath(task))}?n=1`;
  const { data, failure } = useData(async () => (isFile ? all<VersionLine>(url) : []), [url], false);
  if (!kept || !(data ?? failure)) return <p>{t.loading}</p>;
  const days = kept.versions?.mode === 'on' ? kept.versions.days : null;
  const hasFolder = task.entries.some(({ kind }) => kind === 'directory');
  if (!isFile)
    return (
      <p>{`${hasFolder ? words.list.withContent : ''} ${days === null ? words.list.areLost : words.list.mayStay}`}</p>
    );
  return (
    <p>{days !== null && data?.[0]?.present && data[0].kept ? t.keeping.fileStays(days) : t.keeping.fileIsLost}</p>
  );
};

const Remove = (props: QuestionProps): JSX.Element => {
  const { task, confirm, close } = props;
  const title = t.deleteFileTitle(titleOf(task));
  return (
    <Dialog title={title} close={close}>
      {task.entries.length > 1 && (
        <p>
          {listed(
            task.entries
              .slice(0, MAX_NAMES + 1)
              .map(pathOf)
              .map(nameOf),
          )}
        </p>
      )}
      <Consequence {...props} />
      <div class="row">
        <button type="submit" class="danger" onClick={() => confirm(task)}>
          {title}
        </button>
        <button type="button" onClick={close}>
          {t.cancel}
        </button>
      </div>
    </Dialog>
  );
};

export const Organise = (props: Props): JSX.Element => {
  const { bucket, task, close } = props;
  const [confirmed, setConfirmed] = useState(task.target === undefined ? null : task);
  if (confirmed) return <Running {...props} task={confirmed} />;
  if (task.what === 'give')
    return <Give bucket={bucket} paths={task.entries.map(pathOf)} title={titleOf(task)} close={close} />;

  const Question = { rename: Rename, move: Move, delete: Remove }[task.what];
  return <Question {...props} confirm={setConfirmed} />;
};
