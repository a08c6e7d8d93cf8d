// The files that were deleted from a folder and all folders below it, with those in the trash.
import type { JSX } from 'preact';
import { namesOf } from '../actors.ts';
import type { Deletion, PastEntries, PastEntry } from '../api-types.ts';
import { ask } from '../api.ts';
import { local, number, safe } from '../format.ts';
import { useState } from 'preact/hooks';
import { useData } from '../live.ts';
import { Mark, Trouble, useWork } from '../parts.tsx';
import { canRestore, useFolder, wanted } from '../past.ts';
import { decode, pathOf } from '../path.ts';
import { link } from '../route.ts';
import { PAGE, Rows, arrows } from '../rows.tsx';
import { type Selection, useSelection } from '../selection.ts';
import { t } from '../texts.ts';
import { words } from '../texts/files.ts';
import { History, Panel } from './file.tsx';
import { Crumbs } from './files.tsx';
import { Cells, Columns, Filter, Unlisted, type View, useView } from './list.tsx';
import { PastState } from './past-list.tsx';

/** `picked` is the file beside the list. */
type Props = { bucket: string; folder: string; picked: string | null };

export const Deleted = ({ bucket, folder, picked }: Props): JSX.Element => (
  <>
    <header class="head">
      <Crumbs bucket={bucket} folder={folder} title={t.past.deletedFiles} />
    </header>
    <p>{t.past.deletedText}</p>
    <div class={picked ? 'split picked' : 'split'}>
      <DeletedList bucket={bucket} folder={folder} picked={picked} />
      {picked && (
        <Panel key={picked} path={picked} back={link('deleted', bucket, folder)}>
          <History bucket={bucket} path={picked} />
        </Panel>
      )}
    </div>
  </>
);

const DeletedList = ({ bucket, folder, picked }: Props): JSX.Element => {
  const view = useView(bucket, folder, { sort: 'modified', reverse: true });
  const part = (from: number, count: number): Promise<PastEntries> =>
    ask<PastEntries>(`${view.url}&skip=${from}&n=${count}&deleted=true&recursive=true`);
  const load = async (from: number, count: number): Promise<PastEntry[]> => (await part(from, count)).entries;

  // This request makes the node record what is being written. So it is repeated after a restore, and not after each change.
  const needs = [view.url, wanted.value === null];
  const { data, failure, reload } = useData(() => part(0, PAGE), needs, false);
  const selection = useSelection(`${folder}?${view.filter}?${data?.total}`, load);
  const mayRestore = canRestore(useFolder(bucket).folder);
  const total = data?.total ?? 0;

  const restore = (paths: string[], group = ''): void => {
    const next = link('deleted', bucket, folder);
    wanted.value = { bucket, path: folder, at: '', time: '', isFolder: true, next, deleted: paths, group };
  };
  const ticked = [...selection.paths.keys()];
  const isAll = !view.filter && [0, total].includes(ticked.length);
  return (
    <section class="drop" aria-label={t.files0}>
      {data?.groups && !view.filter && (
        <Groups groups={data.groups} restore={mayRestore ? (id) => restore([], id) : null} />
      )}
      <div class="tools row" hidden={total === 0 && !view.filter}>
        <Filter view={view} />
        {mayRestore && (isAll || ticked.length > 0) && (
          <button type="button" class="main" onClick={() => restore(isAll ? [] : ticked)}>
            {isAll ? t.past.restoreAll : t.past.restoreSelected(number(ticked.length))}
          </button>
        )}
      </div>
      <Unlisted bucket={bucket} failure={failure} again={reload} />
      {data && total > 0 && <Table {...{ bucket, folder, picked, view, data, selection, needs, load }} />}
      {data && total === 0 && <p class="empty">{view.filter ? t.noMatch : t.past.noneDeleted}</p>}
      <p class="sum">
        <small>
          {total > 0 && `${t.entries(total, number(total))}. `}
          {!!data?.temporary && t.past.temporaryLeftOut(data.temporary)}
        </small>
      </p>
    </section>
  );
};

/** So many groups are shown at first, and added by each click. */
const GROUPS = 5;

type GroupsProps = { groups: Deletion[]; restore: ((id: string) => void) | null };

const Groups = ({ groups, restore }: GroupsProps): JSX.Element => {
  const [shown, setShown] = useState(GROUPS);
  const item = ({ id, time, by, files, names }: Deletion): JSX.Element => (
    <li key={id}>
      <p>
        <b>{t.past.deletedGroup(files)}</b>{' '}
        {[time ? local(time) : t.past.outside, safe(namesOf(by, t.who))].filter(Boolean).join(' · ')}
        <small>{`${names.map(safe).join(', ')}${files > names.length ? ', …' : ''}`}</small>
      </p>
      {restore && (
        <button type="button" onClick={() => restore(id)}>
          {t.past.restoreGroup(files)}
        </button>
      )}
    </li>
  );
  return (
    <>
      <ul class="deletions" aria-label={t.past.deletions}>
        {groups.slice(0, shown).map(item)}
      </ul>
      {groups.length > shown && (
        <p>
          <button type="button" onClick={() => setShown(shown + GROUPS)}>
            {t.past.earlierDeletions}
          </button>
        </p>
      )}
    </>
  );
};

const State = ({ entry }: { entry: PastEntry }): JSX.Element => {
  const text = entry.name_in_use ? t.past.nameInUse : entry.missing ? t.past.outside : entry.in_trash && t.past.inTrash;
  return text && entry.kept ? <Mark state="none">{text}</Mark> : <PastState entry={entry} />;
};

type TableProps = Props & {
  view: View;
  data: PastEntries;
  selection: Selection;
  needs: unknown[];
  load: (from: number, count: number) => Promise<PastEntry[]>;
};

const Table = ({ bucket, folder, picked, view, data, selection, needs, load }: TableProps): JSX.Element => {
  const { failure, run } = useWork();
  const depth = folder ? folder.split('/').length : 0;
  const { size } = selection.paths;

  const row = (entry: PastEntry, at: number): JSX.Element => {
    const path = pathOf(entry);
    const name = safe(decode(path.split('/').slice(depth).join('/') || path));
    const href = link('deleted-below', bucket, String(depth), path);
    return (
      <tr key={`${path} ${entry.txid}`} aria-current={path === picked ? 'true' : undefined}>
        <td class="pick">
          <input
            type="checkbox"
            aria-label={words.list.tick(name)}
            checked={selection.paths.has(path)}
            onClick={({ shiftKey }) => run(() => selection.toggle(entry, at, shiftKey))}
          />
        </td>
        <Cells entry={entry} name={name} href={href} time={entry.deleted ?? entry.modified} />
        <td>
          <State entry={entry} />
        </td>
      </tr>
    );
  };
  return (
    <>
      <Trouble failure={failure} />
      <table class="files" onKeyDown={arrows}>
        <Columns view={view} timeLabel={t.past.deleted}>
          <input
            type="checkbox"
            aria-label={words.list.tickAll}
            checked={size > 0}
            indeterminate={size > 0 && size < data.total}
            onClick={() => (size > 0 ? selection.keepOnly([]) : run(() => selection.tickAll(data.total, data.entries)))}
          />
        </Columns>
        <Rows total={data.total} first={data.entries} needs={needs} isLive={false} load={load} columns={5} row={row} />
      </table>
    </>
  );
};
