// The parts of a list of files that the present and the past share.
import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Entry } from '../api-types.ts';
import type { Failure } from '../api.ts';
import { safe, size } from '../format.ts';
import { Icon, iconOf } from '../icons.tsx';
import { Mark, Time, Trouble } from '../parts.tsx';
import { decode, last, pathOf } from '../path.ts';
import { may } from '../role.ts';
import { t } from '../texts.ts';
import { Unlock } from './passphrase.tsx';

type Column = 'name' | 'size' | 'modified';
type Order = { sort: Column; reverse: boolean };

/** Which entries a list shows, and in which order. `url` has no range of rows yet. */
export type View = {
  url: string;
  filter: string;
  setFilter: (text: string) => void;
  order: Order;
  setOrder: (order: Order) => void;
};

/** A filter counts only for the folder in which it was typed. */
export const useView = (bucket: string, folder: string, first: Order = { sort: 'name', reverse: false }): View => {
  const [typed, setTyped] = useState({ folder, text: '' });
  const [order, setOrder] = useState(first);
  const filter = typed.folder === folder ? typed.text : '';
  const query = `sort=${order.sort}&reverse=${order.reverse}&name=${encodeURIComponent(filter)}`;
  const url = `/v1/buckets/${bucket}/entries/${folder}?${query}`;
  return { url, filter, setFilter: (text) => setTyped({ folder, text }), order, setOrder };
};

export const Filter = ({ view: { filter, setFilter } }: { view: View }): JSX.Element => (
  <input
    type="search"
    aria-label={t.filter}
    placeholder={t.filter}
    value={filter}
    onInput={(event) => setFilter(event.currentTarget.value)}
  />
);

type UnlistedProps = { bucket: string; failure: Failure | null; again: () => void };

/** Why there is no list. */
export const Unlisted = ({ bucket, failure, again }: UnlistedProps): JSX.Element =>
  failure?.kind === 'passphrase' ? (
    <div class="empty">
      <p>
        <Mark state="none">{t.isLocked}</Mark>
      </p>
      {may('owner') && <Unlock bucket={bucket} done={again} />}
    </div>
  ) : (
    <Trouble failure={failure} again={again} />
  );

/** `children` are the head of a first column. `timeLabel` names the column of times. */
type ColumnsProps = { view: View; timeLabel?: string; hasMenu?: boolean; children?: ComponentChildren };

export const Columns = ({
  view: { order, setOrder },
  timeLabel = t.changed,
  hasMenu,
  children,
}: ColumnsProps): JSX.Element => {
  const head = (sort: Column, label: string, style: string): JSX.Element => {
    const isSorted = order.sort === sort;
    // The largest and the newest files come first.
    const reverse = isSorted ? !order.reverse : sort !== 'name';
    return (
      <th scope="col" class={style} aria-sort={isSorted ? (order.reverse ? 'descending' : 'ascending') : undefined}>
        <button type="button" class="sort" onClick={() => setOrder({ sort, reverse })}>
          {label}
          <span aria-hidden="true">{isSorted && (order.reverse ? '▼' : '▲')}</span>
        </button>
      </th>
    );
  };
  return (
    <thead>
      <tr>
        {children && <td class="pick">{children}</td>}
        {head('name', t.name, '')}
        {head('size', t.size, 'num')}
        {head('modified', timeLabel, 'wide')}
        <th scope="col" class="state">
          {t.state}
        </th>
        {hasMenu && <td />}
      </tr>
    </thead>
  );
};

export const nameOf = (path: string): string => safe(decode(last(path)));

type CellsProps = { entry: Entry; name?: string; href: string; time: string };

/** Name, size and time of an entry. For those who do not see the icon, the name of a folder ends with a slash. */
export const Cells = ({ entry, name = nameOf(pathOf(entry)), href, time }: CellsProps): JSX.Element => {
  const isFolder = entry.kind === 'directory';
  return (
    <>
      <th scope="row">
        <a href={href} aria-label={isFolder ? `${name}/` : undefined}>
          <Icon name={iconOf(entry.kind, name)} />
          {name}
        </a>
        <small class="slim">
          <Time of={time} />
        </small>
      </th>
      <td class="num">{isFolder ? '' : size(entry.size)}</td>
      <td class="wide">
        <Time of={time} />
      </td>
    </>
  );
};
