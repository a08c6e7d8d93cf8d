// "What happened": the changes of a folder by day, with who made them and why.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { type Change, changesIn, peopleOf, tableOf } from '../changes.ts';
import { dayOf, periodOf, startOf } from '../days.ts';
import { number, safe, weekday } from '../format.ts';
import { plainLabelOf } from '../labels.ts';
import { now, useData } from '../live.ts';
import { Mark, Trouble, useWork } from '../parts.tsx';
import { canRestore, routeOf, useFolder } from '../past.ts';
import { decode, last as lastOf } from '../path.ts';
import { saveAs } from '../save.ts';
import { type Story, storiesOf } from '../stories.ts';
import { t } from '../texts.ts';
import { words } from '../texts/files.ts';
import { ActivityChart } from './activity-chart.tsx';
import { type Place, crosses, rowsOf } from './activity-rows.tsx';
import { Crumbs } from './files.tsx';
import { Unlisted } from './list.tsx';

/** How many transactions the page reads, and how many more rows it shows each time. */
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

const countOf = (stories: Story[]): number => stories.filter(({ kind }) => kind !== 'temporary').length;

export const Activity = ({ bucket, folder }: { bucket: string; folder: string }): JSX.Element => {
  const [choice, setChoice] = useState<Choice>({ days: '7', first: '', last: '', person: '' });
  const [first, last] = limitsOf(choice);
  const read = (most?: number): Promise<Change[]> =>
    changesIn(`${routeOf(bucket, 'log', folder)}?events=true`, periodOf(first, last), most);
  const { data, failure, reload } = useData(() => read(MAX_READ), [bucket, folder, first, last]);
  const { busy, failure: unsaved, run } = useWork();
  const name = words.activity.file(folder ? decode(lastOf(folder)) : plainLabelOf(bucket));
  const save = (): void =>
    run(async () => saveAs(name, tableOf(madeBy(await read(), choice.person), t.who), 'text/csv'));
  const stories = storiesOf(madeBy(data ?? [], choice.person));
  const count = countOf(stories);
  const lastCrossing = data?.find(({ line }) => crosses(folder, line))?.line.index ?? -1;
  const place: Place = { bucket, folder, mayUndo: canRestore(useFolder(bucket).folder), lastCrossing };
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
        {data ? words.activity.changes(count, number(count)) : !failure && t.loading}{' '}
        {data?.length === MAX_READ && <Mark state="warn">{words.activity.onlyNewest(number(MAX_READ))}</Mark>}
      </p>
      {stories.length > 0 && (
        <Days place={place} stories={stories} first={data?.length === MAX_READ ? '' : first} last={last} />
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

type DaysProps = { place: Place; stories: Story[]; first: string; last: string };

const Days = ({ place, stories, first, last }: DaysProps): JSX.Element => {
  const [most, setMost] = useState(ROWS);
  const byDay = new Map<string, Story[]>();
  for (const story of stories) {
    const day = dayOf(story.main.line.time);
    const ofDay = byDay.get(day) ?? [];
    ofDay.push(story);
    byDay.set(day, ofDay);
  }
  const days = [...byDay].toSorted(([a], [b]) => (a < b ? 1 : -1));
  const ends = [first, last || dayOf(now.value), ...byDay.keys()].filter(Boolean).toSorted();

  const sections: JSX.Element[] = [];
  let left = most;
  for (const [day, ofDay] of days) {
    const rows = rowsOf(place, ofDay);
    const count = countOf(ofDay);
    if (left > 0) {
      sections.push(
        <section key={day} class="card day">
          <h2>
            {weekday(startOf(day))} <small>{words.activity.changes(count, number(count))}</small>
          </h2>
          <ol>{rows.slice(0, left)}</ol>
        </section>,
      );
    }
    left -= rows.length;
  }

  return (
    <>
      <ActivityChart
        counts={days.map(([day, ofDay]) => [day, countOf(ofDay)])}
        first={ends[0] ?? ''}
        last={ends.at(-1) ?? ''}
      />
      {sections}
      {left < 0 && (
        <p>
          <button type="button" onClick={() => setMost(most + ROWS)}>
            {t.past.older}
          </button>
        </p>
      )}
    </>
  );
};
