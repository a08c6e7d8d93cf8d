// A checkpoint to keep elsewhere, and when the last one was saved.
import type { JSX } from 'preact';
import type { Status } from '../api-types.ts';
import { request } from '../api.ts';
import { number } from '../format.ts';
import { Mark, Time, Trouble, useWork } from '../parts.tsx';
import { may } from '../role.ts';
import { saveAs } from '../save.ts';
import { t } from '../texts.ts';

/** A node can rewrite its own history, unless somebody else has a checkpoint of it. */
export const Checkpoint = ({ status, done }: { status: Status; done: () => void }): JSX.Element | null => {
  const { busy, failure, run } = useWork();
  const { witnessed, witnessed_time: time } = status.ledger;
  const keep = (): void =>
    run(async () => {
      const reply = await request('/log/checkpoint');
      const note = await reply.text();
      saveAs(`checkpoint-${new Date().toISOString().slice(0, 10)}.txt`, note, 'text/plain');
      await request('/v1/log/witnessed', { method: 'POST', body: note });
      done();
    });
  if (!may('owner')) return null;
  return (
    <section class="card">
      <h2>{t.checkpoint}</h2>
      <p>{t.checkpointWhy}</p>
      <p>
        {typeof witnessed === 'number' ? (
          <Mark state="ok">
            {t.checkpointKept(number(witnessed))} {time && <Time of={time} />}
          </Mark>
        ) : (
          <Mark state="warn">{t.checkpointNone}</Mark>
        )}
      </p>
      {typeof witnessed === 'number' && <p>{t.checkpointWhere}</p>}
      <Trouble failure={failure} />
      <button type="button" disabled={busy} onClick={keep}>
        {t.keepCheckpoint}
      </button>
    </section>
  );
};
