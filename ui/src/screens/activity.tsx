// "What happened": the changes of a folder by day, with who made them and why.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { namesOf } from '../actors.ts';
import { type Change, changesIn, peopleOf, tableOf } from '../changes.ts';
import { dayOf, periodOf, startOf } from '../days.ts';
import { clock, exact, number, safe, weekday } from '../format.ts';
import { plainLabelOf } from '../labels.ts';
import { now, useData } from '../live.ts';
import { Mark, Trouble, useWork } from '../parts.tsx';
import { routeOf } from '../past.ts';
import { decode, last as lastOf, pathOf } from '../path.ts';
import { link } from '../route.ts';
import { saveAs } from '../save.ts';
import { What } from '../sentence.tsx';
import { t } from '../texts.ts';
import { words } from '../texts/files.ts';
import { ActivityChart } from './activity-chart.tsx';
import { Crumbs } from './files.tsx';
import { Unlisted } from './list.tsx';
import { OneNote } from './note.tsx';

/** How many changes the page reads, and how many more it shows each time. */
const MAX_READ = 20_000;
const ROWS = 300;

/** `days` is a key of the periods in the texts. The two dates count only if it is `chosen`. */
type Choice = { days: string; first: string; last: string; person: string };

/** The first and the last day of a choice. An empty one sets no limit. */
const limitsOf = ({ days, first, last }: Choice): [string, string] => {
  if (days === 'chosen') return [first, last];
  return [days === 'all' ? '' : dayOf(startOf(dayOf(now.value), 1 - Number(days))), ''];
};

const madeBy = (changes: Change[], person: string): Change[] =>
  person ? changes.filter((change) => peopleOf(change, t.who).includes(person)) : changes;

export const Activity = ({ bucket, folder }: { bucket: string; folder: string }): JSX.Element => {
  const [choice, setChoice] = useState<Choice>({ days: '7', first: '', last: '', person: '' });
  const [first, last] = limitsOf(choice);
  const read = (most?: number): Promise<Change[]> =>
    changesIn(routeOf(bucket, 'log', folder), periodOf(first, last), most);
  const { data, failure, reload } = useData(() => read(MAX_READ), [bucket, folder, first, last]);
  const { busy, failure: unsaved, run } = useWork();
  const name = words.activity.file(folder ? decode(lastOf(folder)) : plainLabelOf(bucket));
  const save = (): void =>
    run(async () => saveAs(name, tableOf(madeBy(await read(), choice.person), t.who), 'text/csv'));
  const changes = madeBy(data ?? [], choice.person);
  const people = new Set([choice.person, ...(data ?? []).flatMap((change) => peopleOf(change, t.who))]);
  return (
    <>
      <header class="head">
        <Crumbs bucket={bucket} folder={folder} title={words.activity.title} />
        <button type="button" disabled={busy || !data} onClick={save}>
          {words.activity.save}
        </button>
      </header>
      <Choices choice={choice} people={[...people].filter(Boolean).toSorted()} change={setChoice} />
      <Trouble failure={unsaved} />
      <Unlisted bucket={bucket} failure={failure} again={reload} />
      <p role="status">
        {data ? words.activity.changes(changes.length, number(changes.length)) : !failure && t.loading}{' '}
        {data?.length === MAX_READ && <Mark state="warn">{words.activity.onlyNewest(number(MAX_READ))}</Mark>}
      </p>
      {changes.length > 0 && (
        <Days bucket={bucket} changes={changes} first={data?.length === MAX_READ ? '' : first} last={last} />
      )}
    </>
  );
};

type ChoicesProps = { choice: Choice; people: string[]; change: (choice: Choice) => void };

const Choices = ({ choice, people, change }: ChoicesProps): JSX.Element => {
  const field = (name: keyof Choice): { value: string; onChange: (event: Event) => void } => ({
    value: choice[name],
    onChange: (event) => change({ ...choice, [name]: (event.currentTarget as HTMLInputElement).value }),
  });
  return (
    <div class="choices">
      <label>
        {words.activity.period}
        <select {...field('days')}>
          {Object.entries(words.activity.periods).map(([days, label]) => (
            <option key={days} value={days}>
              {label}
            </option>
          ))}
        </select>
      </label>
      {choice.days === 'chosen' &&
        (['first', 'last'] as const).map((end) => (
          <label key={end}>
            {words.activity[end]}
            <input type="date" max="9998-12-31" {...field(end)} />
          </label>
        ))}
      <label>
        {words.activity.person}
        <select {...field('person')}>
          <option value="">{words.activity.everybody}</option>
          {people.map((person) => (
            <option key={person} value={person}>
              {safe(person)}
            </option>
          ))}
        </select>
      </label>
    </div>
  );
};

type DaysProps = { bucket: string; changes: Change[]; first: string; last: string };

const Days = ({ bucket, changes, first, last }: DaysProps): JSX.Element => {
  const [most, setMost] = useState(ROWS);
  const byDay = new Map<string, Change[]>();
  for (const change of changes) {
    const day = dayOf(change.line.time);
    const ofDay = byDay.get(day) ?? [];
    ofDay.push(change);
    byDay.set(day, ofDay);
  }
  const days = [...byDay].toSorted(([a], [b]) => (a < b ? 1 : -1));
  const shown = new Set(days.flatMap(([, ofDay]) => ofDay).slice(0, most));
  const ends = [first, last || dayOf(now.value), ...byDay.keys()].filter(Boolean).toSorted();
  return (
    <>
      <ActivityChart
        counts={days.map(([day, { length }]) => [day, length])}
        first={ends[0] ?? ''}
        last={ends.at(-1) ?? ''}
      />
      {days
        .filter(([, [newest]]) => newest && shown.has(newest))
        .map(([day, ofDay]) => (
          <section key={day} class="card day">
            <h2>
              {weekday(startOf(day))} <small>{words.activity.changes(ofDay.length, number(ofDay.length))}</small>
            </h2>
            <ol>
              {ofDay.map((one) => shown.has(one) && <OneChange key={one.line.txid} bucket={bucket} change={one} />)}
            </ol>
          </section>
        ))}
      {changes.length > most && (
        <p>
          <button type="button" onClick={() => setMost(most + ROWS)}>
            {t.past.older}
          </button>
        </p>
      )}
    </>
  );
};

/** The screens to which the name in a change leads. */
const SCREENS: Record<string, string> = { mkdir: 'folders', rmdir: 'deleted-folder', remove: 'deleted-file' };

const OneChange = ({ bucket, change: { line, notes } }: { bucket: string; change: Change }): JSX.Element => (
  <li>
    <time dateTime={line.time} title={exact(line.time)}>
      {clock(line.time)}
    </time>
    <div>
      {line.path && <a href={link(SCREENS[line.op] ?? 'file', bucket, pathOf(line))}>{safe(line.path)}</a>}{' '}
      <What line={line} />
      {notes.map((note) => (
        <OneNote key={note.txid} line={note} />
      ))}
    </div>
    <small>{safe(namesOf(line.by ?? [], t.who))}</small>
  </li>
);
