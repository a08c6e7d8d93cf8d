// The questions before files and folders are renamed, moved or deleted.
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Entries, VersionLine } from '../api-types.ts';
import { Failure, all, ask, failureOf } from '../api.ts';
import * as dav from '../dav.ts';
import { Ask, type Fields } from '../form.tsx';
import { number, safe } from '../format.ts';
import { Icon } from '../icons.tsx';
import { labelOf } from '../labels.ts';
import { useData } from '../live.ts';
import { Trouble } from '../parts.tsx';
import { routeOf, useFolder } from '../past.ts';
import { decode, encode, join, last, parent, pathOf } from '../path.ts';
import { go, link, route } from '../route.ts';
import { t } from '../texts.ts';
import { words } from '../texts/files.ts';
import { Give } from './give.tsx';
import { nameOf } from './list.tsx';

/** What somebody is about to do with entries of one folder. `isFile` if it is known to be one file. */
export type Task = { what: 'rename' | 'move' | 'delete' | 'give'; paths: string[]; isFile: boolean };

/** `done` gets the paths that are still where they were. */
type Props = { bucket: string; task: Task; done: (left: string[]) => void; close: () => void };

const titleOf = (paths: string[]): string =>
  paths.length === 1 ? nameOf(paths[0] ?? '') : t.entries(paths.length, number(paths.length));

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

type Batch = { progress: JSX.Element | false; forEach: (work: (path: string) => Promise<unknown>) => Promise<void> };

/** Work on all entries in turn, until the question is closed. Those that fail or are not reached stay ticked. */
const useBatch = ({ bucket, task: { paths }, done }: Props): Batch => {
  const [count, setCount] = useState<number | null>(null);
  const [closed] = useState(() => new AbortController());
  useEffect(() => () => closed.abort(), []);
  const forEach: Batch['forEach'] = async (work) => {
    const failed = new Map<string, Failure>();
    let reached = 0;
    closeFile(bucket, paths);
    for (const path of paths) {
      if (closed.signal.aborted) break;
      setCount(reached);
      await work(path).catch((error: unknown) => failed.set(path, failureOf(error)));
      reached += 1;
    }
    setCount(null);
    done([...failed.keys(), ...paths.slice(reached)]);
    const [first] = failed.values();
    if (!first) return;
    // The sentence is about the first cause. The next try names the others.
    const names = [...failed].filter(([, { kind }]) => kind === first.kind).map(([path]) => nameOf(path));
    throw new Failure(
      first.kind,
      words.list.notDone(listed(names)),
      first.kind === 'file-exists' ? null : first.message,
    );
  };
  const progress = count !== null && paths.length > 1 && (
    <label>
      {words.list.progress(number(count), number(paths.length))}
      <progress max={paths.length} value={count} />
    </label>
  );
  return { progress, forEach };
};

const Rename = ({ bucket, task, done, close }: Props): JSX.Element => {
  const [path = ''] = task.paths;
  const send = async (field: Fields): Promise<void> => {
    const name = field('name');
    if (name === decode(last(path))) return;
    const target = name.startsWith('/') ? encode(name.slice(1)) : join(parent(path), encode(name));
    const wasOpen = closeFile(bucket, [path]);
    await dav.move(bucket, path, target);
    done([]);
    if (wasOpen) go('file', bucket, target);
  };
  return (
    <Ask title={t.rename} action={t.rename} send={send} close={close}>
      <label>
        {t.newName}
        <input name="name" defaultValue={decode(last(path))} required />
      </label>
      <p>
        <small>{words.list.slashes}</small>
      </p>
    </Ask>
  );
};

/** The most subfolders that the question shows. */
const MAX_FOLDERS = 2000;

const Move = (props: Props): JSX.Element => {
  const { bucket, task, close } = props;
  const here = parent(task.paths[0] ?? '');
  const [target, setTarget] = useState(here);
  const url = `/v1/buckets/${bucket}/entries/${target}?sort=name&n=${MAX_FOLDERS}`;
  const { data, failure } = useData(() => ask<Entries>(url), [url], false);
  const { progress, forEach } = useBatch(props);
  const moved = new Set(task.paths);
  const folders = data?.entries.filter(({ kind }) => kind === 'directory').map(pathOf) ?? [];
  const send = async (): Promise<void> => {
    if (target !== here) await forEach((path) => dav.move(bucket, path, join(target, last(path))));
  };
  return (
    <Ask title={words.list.moveTitle(titleOf(task.paths))} action={words.list.moveHere} send={send} close={close}>
      <div class="row">
        <button type="button" disabled={!target} onClick={() => setTarget(parent(target))}>
          {t.folderAbove}
        </button>
        <b role="status">{target ? `${labelOf(bucket)}/${safe(decode(target))}` : labelOf(bucket)}</b>
      </div>
      <Trouble failure={failure} />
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
      {progress}
    </Ask>
  );
};

/** Whether what is deleted can be brought back. Of one file, that is known exactly. */
const Consequence = ({ bucket, task: { paths, isFile } }: Props): JSX.Element => {
  const kept = useFolder(bucket).folder;
  const url = `${routeOf(bucket, 'versions', paths[0] ?? '')}?n=1`;
  const { data, failure } = useData(async () => (isFile ? all<VersionLine>(url) : []), [url], false);
  if (!kept || !(data ?? failure)) return <p>{t.loading}</p>;
  const days = kept.versions?.mode === 'on' ? kept.versions.days : null;
  if (!isFile) return <p>{`${words.list.withContent} ${days === null ? words.list.areLost : words.list.mayStay}`}</p>;
  return (
    <p>{days !== null && data?.[0]?.present && data[0].kept ? t.keeping.fileStays(days) : t.keeping.fileIsLost}</p>
  );
};

const Remove = (props: Props): JSX.Element => {
  const title = t.deleteFileTitle(titleOf(props.task.paths));
  const { progress, forEach } = useBatch(props);
  const send = (): Promise<void> => forEach((path) => dav.remove(props.bucket, path, props.task.isFile));
  return (
    <Ask title={title} action={title} isFinal send={send} close={props.close}>
      {props.task.paths.length > 1 && <p>{listed(props.task.paths.slice(0, MAX_NAMES + 1).map(nameOf))}</p>}
      <Consequence {...props} />
      {progress}
    </Ask>
  );
};

export const Organise = (props: Props): JSX.Element => {
  const { bucket, task, close } = props;
  if (task.what === 'give')
    return <Give bucket={bucket} paths={task.paths} title={titleOf(task.paths)} close={close} />;
  const Question = { rename: Rename, move: Move, delete: Remove }[task.what];
  return <Question {...props} />;
};
