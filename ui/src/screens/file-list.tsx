// The entries of a folder as they are now. They can be sorted and ticked.
import type { JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import type { Entries, Entry } from '../api-types.ts';
import { ask } from '../api.ts';
import { number } from '../format.ts';
import { type Loaded, useData } from '../live.ts';
import { Trouble, useWork } from '../parts.tsx';
import { pathOf } from '../path.ts';
import { link } from '../route.ts';
import { PAGE, Rows, arrows } from '../rows.tsx';
import { type Selection, useSelection } from '../selection.ts';
import { StateOf } from '../state.tsx';
import { t } from '../texts.ts';
import { words } from '../texts/files.ts';
import { Cells, Columns, Filter, Unlisted, type View, nameOf, useView } from './list.tsx';
import type { Task } from './organise.tsx';
import { RowMenu, Ticked } from './ticked.tsx';
import { beginDrag } from '../dragging.ts';
import { may } from '../role.ts';

export type List = Loaded<Entries> & {
  view: View;
  selection: Selection;
  load: (from: number, count: number) => Promise<Entry[]>;
};

export const useList = (bucket: string, folder: string): List => {
  const view = useView(bucket, folder);
  const url = useRef('');
  url.current = view.url;
  const part = (from: number, count: number): Promise<Entries> => ask(`${url.current}&skip=${from}&n=${count}`);
  const load = async (from: number, count: number): Promise<Entry[]> => (await part(from, count)).entries;
  const first = useData(() => part(0, PAGE), [folder, view.filter]);
  // The rows stay until those in the new order are there, so that the head of the column keeps the focus.
  useEffect(first.reload, [view.order]);
  return { ...first, view, load, selection: useSelection(`${folder}?${view.filter}`, load) };
};

/** `opened` is the path of the file beside the list. */
type Props = { bucket: string; opened: string | null; list: List; begin: (task: Task) => void };

export const FileList = ({ bucket, opened, list, begin }: Props): JSX.Element => {
  const { data, failure, reload, view, selection } = list;
  const total = data?.total ?? 0;
  const entries = [...selection.paths.values()];
  return (
    <>
      <div class="tools" hidden={total === 0 && !view.filter}>
        {entries.length > 0 ? <Ticked {...{ bucket, entries, begin }} /> : <Filter view={view} />}
      </div>
      <Unlisted bucket={bucket} failure={failure} again={reload} />
      {total > 0 && <Table bucket={bucket} opened={opened} list={list} begin={begin} />}
      {data && total === 0 && <p class="empty">{view.filter ? t.noMatch : t.emptyFolder}</p>}
      {total > 0 && (
        <p class="sum">
          <small>
            {t.entries(total, number(total))}. {t.statesExplained}
          </small>
        </p>
      )}
    </>
  );
};

const Table = ({ bucket, opened, list, begin }: Props): JSX.Element => {
  const { data, view, selection, load } = list;
  const { failure, run } = useWork();
  const total = data?.total ?? 0;
  const table = useRef<HTMLTableElement>(null);
  const lastLink = useRef('');
  useEffect(() => {
    // When a file is closed, the focus returns to its row.
    if (!opened && lastLink.current)
      table.current?.querySelector<HTMLElement>(`a[href="${CSS.escape(lastLink.current)}"]`)?.focus();
    lastLink.current = opened ? link('file', bucket, opened) : '';
  }, [opened]);
  const row = (entry: Entry, at: number): JSX.Element => {
    const path = pathOf(entry);
    const href = link(entry.kind === 'directory' ? 'folders' : 'file', bucket, path);
    return (
      <tr
        key={path}
        aria-current={path === opened ? 'true' : undefined}
        data-folder={entry.kind === 'directory' ? path : undefined}
        draggable={may('write')}
        onDragStart={(event) => beginDrag(event, selection.paths.has(path) ? [...selection.paths.values()] : [entry])}
      >
        <td class="pick">
          <input
            type="checkbox"
            aria-label={words.list.tick(nameOf(path))}
            checked={selection.paths.has(path)}
            onClick={({ shiftKey }) => run(() => selection.toggle(entry, at, shiftKey))}
          />
        </td>
        <Cells entry={entry} href={href} time={entry.modified} />
        <td class={entry.state && entry.state !== 'ok' && entry.state !== 'recorded' ? 'state' : 'state usual'}>
          <StateOf entry={entry} />
        </td>
        <td class="row-menu">
          <RowMenu bucket={bucket} entry={entry} begin={begin} run={run} />
        </td>
      </tr>
    );
  };
  const { size } = selection.paths;
  return (
    <>
      <Trouble failure={failure} />
      <table ref={table} class="files" onKeyDown={arrows}>
        <Columns view={view} hasMenu>
          <input
            type="checkbox"
            aria-label={words.list.tickAll}
            checked={size > 0}
            indeterminate={size > 0 && size < total}
            onClick={() =>
              size > 0 ? selection.keepOnly([]) : run(() => selection.tickAll(total, data?.entries ?? []))
            }
          />
        </Columns>
        <Rows total={total} first={data?.entries ?? []} needs={[view.url]} load={load} columns={6} row={row} />
      </table>
    </>
  );
};
