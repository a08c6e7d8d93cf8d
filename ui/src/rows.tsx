// Long tables: only the rows in view are asked for and drawn, in pages.
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { useData } from './live.ts';

export const PAGE = 200;
/** What a row is taken to need until its page was seen. */
const ROW = 41;

/** How far from the view rows are drawn, in pixels. */
const AROUND = 800;

type PageProps<T> = {
  page: number;
  load: () => Promise<T[]>;
  needs: readonly unknown[];
  columns: number;
  row: (item: T, at: number) => ComponentChildren;
  /** What it needs until its rows are there. */
  height: number;
  isLive: boolean;
};

const Page = <T,>({ page, load, needs, row, columns, height, isLive }: PageProps<T>): JSX.Element => {
  const { data } = useData(load, needs, isLive);
  return (
    <tbody data-page={page}>
      {data ? data.map((item, at) => row(item, page * PAGE + at)) : <Space columns={columns} height={height} />}
    </tbody>
  );
};

/** Room for rows that are not drawn. */
const Space = ({ columns, height }: { columns: number; height: number }): JSX.Element => (
  <tr aria-hidden="true">
    <td colSpan={columns} style={{ height: `${height}px`, padding: 0, border: 0 }} />
  </tr>
);

/** The arrows lead from row to row. */
export const arrows = (event: KeyboardEvent): void => {
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  const row = event.target instanceof HTMLElement ? event.target.closest('tr') : null;
  if (!step || !row) return;
  const rows = row.closest('table')?.rows;
  const next = rows?.[row.rowIndex + step]?.querySelector('a');
  if (!next) return;
  event.preventDefault();
  next.focus();
};

type Props<T> = {
  /** How many rows there are. */
  total: number;
  /** The rows of a page, from this one on. */
  load: (from: number, count: number) => Promise<T[]>;
  needs: readonly unknown[];
  columns: number;
  row: (item: T, at: number) => ComponentChildren;
  /** The rows of the first page, if they came with the total. */
  first?: T[];
  /** False if the rows are not loaded again when something happens. */
  isLive?: boolean;
};

/** The first and the last page that are in view, or near it. */
type Near = { first: number; last: number };

/** Find them from where the rows begin on the screen, and how high each page is. */
const nearView = (top: number, pages: number, heightOf: (page: number) => number): Near => {
  let [at, first] = [top, 0];
  while (first < pages - 1 && at + heightOf(first) < -AROUND) {
    at += heightOf(first);
    first += 1;
  }
  let last = first;
  while (last < pages - 1 && at + heightOf(last) < innerHeight + AROUND) {
    at += heightOf(last);
    last += 1;
  }
  return { first, last };
};

export const Rows = <T,>({ total, load, needs, columns, row, first, isLive = true }: Props<T>): JSX.Element => {
  const pages = Math.ceil(total / PAGE);
  const start = useRef<HTMLTableSectionElement>(null);
  /** Of the pages that were drawn. Rows differ in height when their text needs several lines. */
  const heights = useRef<number[]>([]);
  const [near, setNear] = useState<Near>({ first: 0, last: 0 });
  const heightOf = (page: number): number => heights.current[page] ?? Math.min(PAGE, total - page * PAGE) * ROW;
  const between = (from: number, end: number): number => {
    let sum = 0;
    for (let page = from; page < end; page += 1) sum += heightOf(page);
    return sum;
  };
  useEffect(() => {
    const look = (): void => {
      const place = start.current?.getBoundingClientRect();
      // A list that is hidden for a moment keeps its rows.
      if (!place?.width) return;
      const drawn = start.current?.parentElement?.querySelectorAll<HTMLElement>('tbody[data-page]') ?? [];
      for (const body of drawn) heights.current[Number(body.dataset['page'])] = body.offsetHeight;
      const now = nearView(place.top, pages, heightOf);
      setNear((old) => (old.first === now.first && old.last === now.last ? old : now));
    };
    look();
    addEventListener('scroll', look, { passive: true });
    addEventListener('resize', look);
    return () => {
      removeEventListener('scroll', look);
      removeEventListener('resize', look);
    };
  });
  const last = Math.min(near.last, pages - 1);
  const shown = Array.from({ length: Math.max(0, last - near.first + 1) }, (_, at) => near.first + at);
  return (
    <>
      <tbody ref={start}>
        <Space columns={columns} height={between(0, near.first)} />
      </tbody>
      {shown.map((page) => {
        const from = page * PAGE;
        if (page === 0 && first)
          return (
            <tbody key={page} data-page={page}>
              {first.map(row)}
            </tbody>
          );
        return (
          <Page
            key={page}
            page={page}
            load={() => load(from, PAGE)}
            needs={[...needs, from]}
            columns={columns}
            row={row}
            height={heightOf(page)}
            isLive={isLive}
          />
        );
      })}
      <tbody>
        <Space columns={columns} height={between(last + 1, pages)} />
      </tbody>
    </>
  );
};
