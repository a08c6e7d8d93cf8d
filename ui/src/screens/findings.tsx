// What the last check of a folder has found. A finding goes when its path is checked again and matches.
import type { JSX } from 'preact';
import type { Finding, Findings as Found } from '../api-types.ts';
import { ask, post } from '../api.ts';
import { number, safe } from '../format.ts';
import { useData } from '../live.ts';
import { Mark, type State, Time, Title, Trouble, useWork } from '../parts.tsx';
import { pathOf } from '../path.ts';
import { link } from '../route.ts';
import { t } from '../texts.ts';

const STATES: Record<Finding['difference'], [State, string]> = {
  damaged: ['bad', t.isDamaged],
  missing: ['bad', t.isMissing],
  foreign: ['warn', t.isForeign],
};

export const Findings = ({ bucket }: { bucket: string }): JSX.Element => {
  const { data, failure, reload } = useData(() => ask<Found>(`/v1/buckets/${bucket}/findings`), [bucket]);
  const { busy, failure: undone, run } = useWork();
  const act = (what: string, path: string) => (): void =>
    run(async () => {
      if (what === 'accept') await post(`/v1/buckets/${bucket}/accept/${path}`);
      await post(`/v1/buckets/${bucket}/verify/${path}`);
      reload();
    });
  return (
    <>
      <header class="head">
        <nav aria-label={t.path} class="crumbs">
          <a href={link('folders')}>{t.folders}</a>
          <a href={link('folders', bucket)}>{bucket}</a>
          <Title>{t.findings}</Title>
        </nav>
        <button type="button" disabled={busy} onClick={() => run(() => post(`/v1/buckets/${bucket}/verify`))}>
          {t.checkNow}
        </button>
      </header>
      <Trouble failure={failure ?? undone} again={reload} />
      {data?.checked && (
        <p>
          {t.checkedEntries(t.entries(data.checked.files, number(data.checked.files)))} <Time of={data.checked.time} />
        </p>
      )}
      {!!data?.findings.length && <p>{t.whatToDo}</p>}
      {data?.findings.length === 0 && (
        <p>
          <Mark state="ok">{t.allMatches}</Mark>
        </p>
      )}
      <ul class="results">
        {data?.findings.slice(0, 1000).map((found) => {
          const [state, text] = STATES[found.difference];
          const path = pathOf(found);
          return (
            <li key={path} class="finding">
              <Mark state={state}>{text}</Mark>{' '}
              {found.difference === 'missing' ? (
                safe(found.path ?? '')
              ) : (
                <a href={link('file', bucket, path)}>{safe(found.path ?? '')}</a>
              )}
              <span class="row">
                <button type="button" disabled={busy} onClick={act('accept', path)}>
                  {found.difference === 'missing' ? t.signGone : t.signIt}
                </button>
                <button type="button" disabled={busy} onClick={act('verify', path)}>
                  {t.checkAgain}
                </button>
              </span>
            </li>
          );
        })}
      </ul>
    </>
  );
};
