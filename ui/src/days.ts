// Days where the reader lives. A day is written as 2026-12-31.
import type { Period } from './changes.ts';

const pad = (value: number, length: number): string => String(value).padStart(length, '0');

export const dayOf = (time: string | number): string => {
  const date = new Date(time);
  return `${pad(date.getFullYear(), 4)}-${pad(date.getMonth() + 1, 2)}-${pad(date.getDate(), 2)}`;
};

/** The beginning of the day that is so many days later. Not every day has 24 hours. */
export const startOf = (day: string, later = 0): number => {
  const date = new Date(`${day}T00:00`);
  return date.setDate(date.getDate() + later);
};

/** From the first to the last day. An empty one sets no limit. */
export const periodOf = (first: string, last: string): Period => ({
  start: first ? startOf(first) : -Infinity,
  end: last ? startOf(last, 1) : Infinity,
});

/** How many days later the second one is. */
export const daysBetween = (first: string, second: string): number =>
  (Date.parse(second) - Date.parse(first)) / 86_400_000;
