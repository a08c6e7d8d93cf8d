// "As it was on…": the question for a time, which leads to the folder as it was then.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { Ask, type Fields } from '../form.tsx';
import { number } from '../format.ts';
import { Mark } from '../parts.tsx';
import { momentOf, pastLink } from '../past.ts';
import { t } from '../texts.ts';

/** A time as the field wants it. Swedish dates have that form. */
const forField = (time: string | undefined): string =>
  new Date(time ?? Date.now()).toLocaleString('sv').replace(' ', 'T').slice(0, 16);

type Props = { bucket: string; folder: string; label: string; time?: string };

export const AsItWas = ({ bucket, folder, label, time }: Props): JSX.Element => {
  const [first, setFirst] = useState<string | null>(null);
  const [read, setRead] = useState(0);
  const show = async (field: Fields): Promise<void> => {
    // A minute means its end. It is sent in UTC, because the node may be in another zone.
    const at = `${new Date(field('time')).toISOString().slice(0, 16)}Z`;
    await momentOf(bucket, at, setRead).finally(() => setRead(0));
    location.hash = pastLink(bucket, at, folder);
  };
  return (
    <>
      <button type="button" onClick={() => setFirst(forField(time))}>
        {label}
      </button>
      {first && (
        <Ask title={t.past.asItWas} action={t.past.show} send={show} close={() => setFirst(null)}>
          <p>{t.past.asItWasText}</p>
          <label>
            {t.past.dateAndTime}
            <input type="datetime-local" name="time" defaultValue={first} max="9998-12-31T23:59" required />
          </label>
          {read > 0 && <Mark state="busy">{t.past.reading(number(read))}</Mark>}
        </Ask>
      )}
    </>
  );
};
