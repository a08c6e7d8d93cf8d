// "Check a proof": the same checker as in check.html, and a kept checkpoint against today's log.
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { Consistency, Status } from '../api-types.ts';
import { Failure, ask } from '../api.ts';
import { number } from '../format.ts';
import { Mark, Title, Trouble, useWork } from '../parts.tsx';
import type { Kept as Result } from '../proof/kept.ts';
import { MOST_SAVED_NOTE } from '../proof/text.ts';
import { region, t } from '../texts.ts';

/** Most visits need no cryptography, so it comes with this screen. */
const load = (): Promise<typeof import('./proof.js')> => import('./proof.js');

export const Check = (): JSX.Element => {
  const place = useRef<HTMLDivElement>(null);
  const { failure, run } = useWork();
  useEffect(
    () =>
      run(async () => {
        const { showChecker } = await load();
        if (place.current) showChecker(place.current, t.checker, region);
      }),
    [],
  );
  return (
    <>
      <header class="head">
        <Title>{t.screens.check}</Title>
        <a class="button" href="/ui/check.html" download="check.html">
          {t.saveChecker}
        </a>
      </header>
      <p>{t.whereProofs}</p>
      <Trouble failure={failure} />
      <div class="checker" ref={place} />
      <Kept />
    </>
  );
};

/** The proof that the log continues its first entries; null if it does not have that many. */
const since = async (size: number): Promise<string | null> => {
  try {
    return (await ask<Consistency>(`/v1/log/since/${size}`)).proof;
  } catch (error) {
    if (error instanceof Failure && error.kind === 'usage') return null;
    throw error;
  }
};

/** Somebody who kept a checkpoint notices when the history was rewritten. */
const Kept = (): JSX.Element => {
  const input = useRef<HTMLInputElement>(null);
  const [result, setResult] = useState<Result | null>(null);
  const { busy, failure, run } = useWork();
  const compare = ({ currentTarget: chooser }: { currentTarget: HTMLInputElement }): void => {
    const file = chooser.files?.[0];
    if (!file) return;
    // The same file may be chosen again.
    chooser.value = '';
    setResult(null);
    run(async () => {
      const { compareKept } = await load();
      const { ledger } = await ask<Status>('/v1/status');
      setResult(
        await compareKept(new Uint8Array(await file.slice(0, MOST_SAVED_NOTE).arrayBuffer()), ledger.vkey, since),
      );
    });
  };
  return (
    <section class="card">
      <h2>{t.keptCheckpoint}</h2>
      <p>{t.keptCheckpointText}</p>
      <button type="button" disabled={busy} onClick={() => input.current?.click()}>
        {t.chooseCheckpoint}
      </button>
      <input ref={input} type="file" hidden aria-label={t.chooseCheckpoint} onChange={compare} />
      <p role="status">
        {result?.verdict === 'continued' && <Mark state="ok">{t.onlyGrew(number(result.size))}</Mark>}
        {result && result.verdict !== 'continued' && <Mark state="bad">{t.notContinued[result.verdict]}</Mark>}
      </p>
      <Trouble failure={failure} />
    </section>
  );
};
