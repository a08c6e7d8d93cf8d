// A table of the entries that a folder had at one moment.
import type { JSX } from 'preact';
import type { PastEntries, PastEntry } from '../api-types.ts';
import { Failure, ask } from '../api.ts';
import { number } from '../format.ts';
import { useData } from '../live.ts';
import { Mark } from '../parts.tsx';
import { pathOf } from '../path.ts';
import { PAGE, Rows, arrows } from '../rows.tsx';
import { t } from '../texts.ts';
import { Cells, Columns, Filter, Unlisted, useView } from './list.tsx';

export const PastState = ({ entry }: { entry: PastEntry }): JSX.Element | null => {
  if (entry.kind === 'directory') return null;
  if (!entry.kept) return <Mark state="warn">{t.past.isNotKept}</Mark>;
  if (entry.state === 'foreign') return <Mark state="warn">{t.isForeign}</Mark>;
  return entry.was_open ? <Mark state="warn">{t.past.wasOpen}</Mark> : <Mark state="none">{t.past.isKept}</Mark>;
};

type Props = {
  bucket: string;
  folder: string;
  /** The moment. */
  query: string;
  picked: string | null;
  linkTo: (entry: PastEntry) => string;
};

export const PastList = ({ bucket, folder, query, picked, linkTo }: Props): JSX.Element => {
  const view = useView(bucket, folder);
  const { filter } = view;
  const load = (from: number, count: number): Promise<PastEntries> =>
    ask<PastEntries>(`${view.url}&skip=${from}&n=${count}&${query}`);
  const needs = [view.url, query];
  // The past does not change.
  const { data, failure, reload } = useData(() => load(0, PAGE), needs, false);
  const isAbsent = failure?.kind === 'file-missing';
  const total = data?.total ?? 0;
  const row = (entry: PastEntry): JSX.Element => {
    const path = pathOf(entry);
    return (
      <tr key={path} aria-current={path === picked ? 'true' : undefined}>
        <Cells entry={entry} href={linkTo(entry)} time={entry.modified} />
        <td>
          <PastState entry={entry} />
        </td>
      </tr>
    );
  };
  return (
    <section class="drop" aria-label={t.files0}>
      {(total > 0 || filter) && (
        <div class="tools">
          <Filter view={view} />
        </div>
      )}
      <Unlisted
        bucket={bucket}
        failure={isAbsent ? new Failure('not-there', failure.message) : failure}
        again={reload}
      />
      {total > 0 && (
        <table class="files" onKeyDown={arrows}>
          <Columns view={view} />
          <Rows
            total={total}
            first={data?.entries ?? []}
            needs={needs}
            isLive={false}
            load={async (from, count) => (await load(from, count)).entries}
            columns={4}
            row={row}
          />
        </table>
      )}
      {data && total === 0 && <p class="empty">{filter ? t.noMatch : t.past.wasEmpty}</p>}
      {total > 0 && (
        <p class="sum">
          <small>{t.entries(total, number(total))}</small>
        </p>
      )}
    </section>
  );
};
