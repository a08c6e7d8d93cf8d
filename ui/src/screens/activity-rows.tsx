// The rows of "What happened": a story, a burst of them, and the folded temporary files of a day.
import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';
import { personOf } from '../actors.ts';
import type { LogLine } from '../api-types.ts';
import type { Change } from '../changes.ts';
import { clock, exact, local, number, safe } from '../format.ts';
import { wanted } from '../past.ts';
import { decode, pathOf } from '../path.ts';
import { link } from '../route.ts';
import { By, What } from '../sentence.tsx';
import { type Story, burstsOf, oldestOf } from '../stories.ts';
import { t } from '../texts.ts';
import { words } from '../texts/files.ts';
import { OneNote } from './note.tsx';

/** How many rows an opened list shows at first, and how many more each time. */
const ROWS = 100;
/** A burst shows this many of its notes while it is closed. */
const MAX_NOTES = 3;

/** `lastCrossing` is the place in the log of the last move into the folder or out of it. */
export type Place = { bucket: string; folder: string; mayUndo: boolean; lastCrossing: number };

const above = (it: string | null | undefined): string => `${it}`.replace(/[^/]*$/, '');

/** Whether a change may have moved something between a folder and the outside. No restore of that folder takes it back. */
export const crosses = (folder: string, { op, path, from }: LogLine): boolean => {
  const isInside = (it: string | null | undefined): boolean => `${it}/`.startsWith(`${decode(folder)}/`);
  if (!folder || op !== 'rename' || (isInside(path) && isInside(from))) return false;

  // The folder may have had another name then, so only a rename in place is known to stay inside.
  return isInside(path) || isInside(from) || above(path) !== above(from);
};

const Clock = ({ line }: { line: LogLine }): JSX.Element => (
  <time dateTime={line.time} title={exact(line.time)}>
    {clock(line.time)}
  </time>
);

const peopleIn = ({ by = [] }: LogLine): string => {
  const people = new Set(by.map((actor) => personOf(actor, t.who)));
  return safe([...people].join(', ') || words.activity.somebody);
};

const Foreign = ({ line }: { line: LogLine }): JSX.Element | null =>
  line.cause === 'foreign' ? <> ({t.causeForeign})</> : null;

type FoldedProps<T> = { summary: ComponentChildren; items: T[]; row: (item: T) => JSX.Element };

/** A list whose rows are made only when it is opened, because it may have thousands. */
const Folded = <T,>({ summary, items, row }: FoldedProps<T>): JSX.Element => {
  const [most, setMost] = useState(0);
  return (
    <details onToggle={(event) => setMost(event.currentTarget.open ? ROWS : 0)}>
      <summary>{summary}</summary>
      {most > 0 && <ol>{items.slice(0, most).map(row)}</ol>}
      {most > 0 && items.length > most && (
        <button type="button" onClick={() => setMost(most + ROWS)}>
          {t.past.older}
        </button>
      )}
    </details>
  );
};

const transaction = ({ line }: Change): JSX.Element => (
  <li key={line.txid}>
    <Clock line={line} />
    <div>
      {safe(line.path ?? '')} <What line={line} />
      <By line={line} />
    </div>
  </li>
);

/** Restores the folder to the moment before the first of these stories. The dialog shows what that would change. */
const UndoFromHere = ({ place, stories }: { place: Place; stories: Story[] }): JSX.Element | null => {
  const { bucket, folder, mayUndo, lastCrossing } = place;
  const lines = stories.map((story) => oldestOf(story).line);
  const first = lines.reduce((one, other) => ((other.index ?? Infinity) <= (one.index ?? Infinity) ? other : one));
  if (!mayUndo || stories.some(({ kind, main }) => kind === 'moved' && crosses(folder, main.line))) return null;

  const undo = (): void => {
    const next = link('activity', bucket, folder);
    // A file that was moved in would be removed, and not moved back.
    const undoes = lastCrossing >= (first.index ?? Infinity) ? 'edits' : 'all';
    wanted.value = { bucket, path: folder, at: `${first.txid}^`, time: first.time, isFolder: true, next, undoes };
  };
  const label = t.past.ofVersion(words.activity.undo, local(first.time));
  return (
    <button type="button" class="plain" aria-label={label} onClick={undo}>
      {words.activity.undo}
    </button>
  );
};

/** The name in a story, with the screen that it leads to. */
const Name = ({ bucket, story: { kind, main } }: { bucket: string; story: Story }): JSX.Element => {
  const { line } = main;
  const named = kind === 'trashed' ? { path: line.from ?? null, path_b64: line.from_b64 ?? null } : line;
  const isFolder = ['mkdir', 'rmdir'].includes(line.op) || (kind === 'trashed' && line.event?.document === null);
  const isGone = kind === 'trashed' || kind === 'deleted';

  let screen = isFolder ? 'folders' : 'file';
  if (isGone) screen = isFolder ? 'deleted' : 'deleted-file';
  return <a href={link(screen, bucket, pathOf(named))}>{safe(`${named.path}${isFolder ? '/' : ''}`)}</a>;
};

/** "ann saved OBJECT". */
const sentence = ({ kind, main }: Story, object: ComponentChildren): JSX.Element => {
  const [before, after] = words.activity.did[kind === 'other' || kind === 'temporary' ? 'saved' : kind];
  return (
    <>
      {peopleIn(main.line)} {before} {object} {after}
    </>
  );
};

const Told = ({ bucket, story }: { bucket: string; story: Story }): JSX.Element => {
  const { kind } = story;
  const { line } = story.main;
  if (kind === 'other' || kind === 'temporary') {
    return (
      <>
        {line.path && <Name bucket={bucket} story={story} />} <What line={line} />
        <By line={line} />
      </>
    );
  }

  const object = (
    <>
      {kind === 'moved' && `${safe(line.from ?? '')} ${words.activity.movedTo} `}
      <Name bucket={bucket} story={story} />
    </>
  );
  return (
    <>
      {sentence(story, object)}
      <Foreign line={line} />
    </>
  );
};

const notesOf = (stories: Story[]): LogLine[] => {
  const notes = stories.flatMap(({ changes }) => changes.flatMap((change) => change.notes));
  return [...new Map(notes.map((note) => [note.txid, note])).values()];
};

const OneStory = ({ place, story }: { place: Place; story: Story }): JSX.Element => {
  const { changes } = story;
  return (
    <li>
      <Clock line={story.main.line} />
      <div>
        <Told bucket={place.bucket} story={story} />
        {notesOf([story]).map((note) => (
          <OneNote key={note.txid} line={note} />
        ))}
        {changes.length > 1 && (
          <Folded summary={words.activity.steps(number(changes.length))} items={changes} row={transaction} />
        )}
      </div>
      {story.kind !== 'other' && <UndoFromHere place={place} stories={[story]} />}
    </li>
  );
};

const Burst = ({ place, stories, newest }: { place: Place; stories: Story[]; newest: Story }): JSX.Element => {
  const { line } = newest.main;
  const counts = new Map<string, number>();
  for (const { kind } of stories) counts.set(kind, (counts.get(kind) ?? 0) + 1);

  const parts = Object.entries(words.activity.counted)
    .filter(([kind]) => counts.has(kind))
    .map(([kind, label]) => `${number(counts.get(kind) ?? 0)} ${label}`);
  const count = number(stories.length);
  const hasFolders = stories.some(({ main }) => (main.line.event?.document ?? null) === null);
  const summary = (
    <>
      {counts.size === 1
        ? sentence(newest, (hasFolders ? words.activity.filesAndFolders : words.activity.files)(count))
        : words.activity.burst(peopleIn(line), count, parts.join(', '))}
      <Foreign line={line} />
    </>
  );
  const row = (story: Story): JSX.Element => <OneStory key={story.main.line.txid} place={place} story={story} />;
  const notes = notesOf(stories).slice(0, MAX_NOTES);
  return (
    <li>
      <Clock line={line} />
      <div>
        <Folded summary={summary} items={stories} row={row} />
        {notes.map((note) => (
          <OneNote key={note.txid} line={note} />
        ))}
      </div>
      <UndoFromHere place={place} stories={stories} />
    </li>
  );
};

const isFolded = (story: Story): boolean => story.kind === 'temporary' && notesOf([story]).length === 0;

/** The rows of one day, newest first, and then its temporary files. */
export const rowsOf = (place: Place, stories: Story[]): JSX.Element[] => {
  const rows: JSX.Element[] = [];

  for (const run of burstsOf(stories.filter((story) => !isFolded(story)))) {
    const [newest] = run;
    // The oldest story names a row, so that a burst that grows stays open.
    const key = run.at(-1)?.main.line.txid;
    if (newest && run.length > 1) rows.push(<Burst key={key} place={place} stories={run} newest={newest} />);
    else if (newest) rows.push(<OneStory key={key} place={place} story={newest} />);
  }

  const temporary = stories.filter(isFolded).flatMap(({ changes }) => changes);
  if (temporary.length > 0) {
    const summary = words.activity.temporary(temporary.length, number(temporary.length));
    rows.push(
      <li key="temporary">
        <div>
          <Folded summary={summary} items={temporary} row={transaction} />
        </div>
      </li>,
    );
  }
  return rows;
};
