// The entries that are ticked in a list, of which only some are loaded.
import { useRef, useState } from 'preact/hooks';
import type { Entry } from './api-types.ts';
import { pathOf } from './path.ts';

export type Selection = {
  /** Each path with the kind of its entry. */
  paths: ReadonlyMap<string, string>;
  /** Tick the entry in this row, or take its tick away. With `isRange`, all since the last one follow it. */
  toggle: (entry: Entry, row: number, isRange: boolean) => Promise<void>;
  tickAll: (total: number) => Promise<void>;
  keepOnly: (paths: string[]) => void;
};

const NONE: ReadonlyMap<string, string> = new Map();

/** The ticks go when `list` changes, so that nothing is ticked that cannot be seen. */
export const useSelection = (list: string, load: (from: number, count: number) => Promise<Entry[]>): Selection => {
  const [ticked, setTicked] = useState({ list, paths: NONE });
  const lastRow = useRef<number | null>(null);
  if (ticked.list !== list) {
    lastRow.current = null;
    setTicked({ list, paths: NONE });
  }
  const paths = ticked.list === list ? ticked.paths : NONE;
  const set = (entries: Entry[], isTicked: boolean): void =>
    setTicked((old) => {
      if (old.list !== list) return old;
      const now = new Map(old.paths);
      for (const entry of entries) {
        if (isTicked) now.set(pathOf(entry), entry.kind);
        else now.delete(pathOf(entry));
      }
      return { list, paths: now };
    });
  const toggle = async (entry: Entry, row: number, isRange: boolean): Promise<void> => {
    const other = isRange ? (lastRow.current ?? row) : row;
    const isTicked = !paths.has(pathOf(entry));
    lastRow.current = row;
    set([entry], isTicked);
    if (other !== row) set(await load(Math.min(row, other), Math.abs(row - other) + 1), isTicked);
  };
  return {
    paths,
    toggle,
    tickAll: async (total) => set(await load(0, total), true),
    keepOnly: (kept) =>
      setTicked({
        list,
        paths: new Map(kept.flatMap((path) => (paths.has(path) ? [[path, paths.get(path) ?? '']] : []))),
      }),
  };
};
