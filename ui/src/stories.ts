// Turns transactions into what people did: one save is one story, and many stories in a row are one burst.
import type { Change } from './changes.ts';

type Mark = 'restored' | 'repaired';
export type Kind = Mark | 'created' | 'saved' | 'touched' | 'moved' | 'trashed' | 'deleted' | 'temporary' | 'other';

/** What one person did to one document. `changes` are its transactions, newest first; `main` is the newest that matters. */
export type Story = { kind: Kind; main: Change; changes: Change[] };

/** The longest pause within a story or a burst, in milliseconds. */
const MAX_PAUSE = 60_000;
/** Fewer stories in a row are listed one by one. */
const MIN_BURST = 5;
/** Work that changes its kind more often without a pause is that of a program, and is one burst. */
const MAX_TURNS = 20;

/** A change has no event until it is final, or if it is about a folder. */
const KINDS_OF_OPS: Record<string, Kind> = {
  put: 'saved',
  mkdir: 'created',
  rename: 'moved',
  remove: 'deleted',
  rmdir: 'deleted',
};
/** The steps of one write merge into one story, which has the first kind of this list that occurs in it. */
const WRITES: Kind[] = ['created', 'saved', 'touched'];

const kindOf = ({ line }: Change): Kind => {
  const plain = KINDS_OF_OPS[line.op];
  if (!plain) return 'other';
  return line.event?.kind ?? plain;
};

/** Whether wizefs has made this change to bring something back. */
export const markOf = ({ by = [] }: Change['line']): Mark | null => {
  if (by.some(({ repair }) => repair)) return 'repaired';
  return by.some(({ restore }) => typeof restore === 'number') ? 'restored' : null;
};

/** Changes from outside have no author, and must not count as the work of one. A restore is apart from its author's saves. */
const authorOf = ({ line }: Change): string =>
  JSON.stringify([line.cause === 'foreign', markOf(line), line.by?.map(({ user, uid, node }) => [user, uid, node])]);

const belongTogether = (newer: Change, older: Change): boolean =>
  authorOf(newer) === authorOf(older) &&
  Math.abs(Date.parse(newer.line.time) - Date.parse(older.line.time)) <= MAX_PAUSE;

const isUnhashed = ({ line }: Change): boolean => line.op === 'put' && !line.blake3 && !line.target;

export const oldestOf = (story: Story): Change => story.changes.at(-1) ?? story.main;

/** Add an older change of the same document to a story. Returns false if it begins a story of its own. */
const absorb = (story: Story, change: Change): boolean => {
  const kind = kindOf(change);
  if (!belongTogether(oldestOf(story), change)) return false;

  if (story.kind === 'temporary' && kind !== 'temporary') {
    story.kind = kind;
    story.main = change;
  } else if (kind !== 'temporary') {
    // A file that is empty or has no hash was still being written.
    const isEarlierSave =
      kind !== 'touched' && story.kind !== 'touched' && change.line.size !== 0 && !isUnhashed(change);
    if (!WRITES.includes(kind) || !WRITES.includes(story.kind) || isEarlierSave) return false;
    if (WRITES.indexOf(kind) < WRITES.indexOf(story.kind)) story.kind = kind;
  }

  story.changes.push(change);
  return true;
};

/** A save may end with the removal of its backup, which the next save has absorbed. Take that back from its story. */
const takeEndOfEarlier = (story: Story): Change[] => {
  const last = oldestOf(story);
  const isRemoval = last.line.op === 'remove' && kindOf(last) === 'temporary';
  const isOfBackup = last !== story.main && last.line.path !== story.main.line.path;
  return isRemoval && isOfBackup ? story.changes.splice(-1) : [];
};

/** Both lists are newest first. Each change is in exactly one story. */
export const storiesOf = (changes: Change[]): Story[] => {
  const stories: Story[] = [];
  const oldest = new Map<number, Story>();

  for (const change of changes) {
    const document = change.line.event?.document ?? null;
    const newer = document === null ? undefined : oldest.get(document);
    if (newer && absorb(newer, change)) continue;

    const end = newer ? takeEndOfEarlier(newer) : [];
    const story: Story = { kind: kindOf(change), main: change, changes: [...end, change] };
    stories.push(story);
    if (document !== null) oldest.set(document, story);
  }
  for (const story of stories.filter(({ kind }) => WRITES.includes(kind)))
    story.kind = markOf(story.main.line) ?? story.kind;
  return stories;
};

/** Cut a list wherever two neighbours do not go together. */
const runsOf = (stories: Story[], goTogether: (newer: Story, older: Story) => boolean): Story[][] => {
  const runs: Story[][] = [];
  for (const story of stories) {
    const run = runs.at(-1);
    const newer = run?.at(-1);
    if (run && newer && goTogether(newer, story)) run.push(story);
    else runs.push([story]);
  }
  return runs;
};

const isSameSitting = (newer: Story, older: Story): boolean =>
  [newer, older].every(({ kind }) => kind !== 'other' && kind !== 'temporary') &&
  belongTogether(newer.main, older.main);

/** Split stories into rows. A row has one story, or a burst by one person. */
export const burstsOf = (stories: Story[]): Story[][] => {
  const rows: Story[][] = [];
  for (const sitting of runsOf(stories, isSameSitting)) {
    const ofOneKind = runsOf(sitting, (newer, older) => newer.kind === older.kind);

    for (const run of ofOneKind.length > MAX_TURNS ? [sitting] : ofOneKind) {
      if (run.length >= MIN_BURST) rows.push(run);
      else rows.push(...run.map((story) => [story]));
    }
  }
  return rows;
};
