// "Check a proof": the same checker as in check.html, and a kept checkpoint against today's log.
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { Consistency } from '../api-types.ts';
import { ask } from '../api.ts';
import { number } from '../format.ts';
import { Mark, Title, Trouble, useWork } from '../parts.tsx';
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

type Result = { size: number; why: null } | { size: null; why: string };

/** Somebody who kept a checkpoint notices when the history was rewritten. */
const Kept = (): JSX.Element => {
  const input = useRef<HTMLInputElement>(null);
  const [result, setResult] = useState<Result | null>(null);
  const { busy, failure, run } = useWork();
  const compare = (file: File | undefined): void => {
    if (!file) return;
    run(async () => {
      const { Refused, grew, sizeOf } = await load();
      try {
        const kept = await file.text();
        const { proof } = await ask<Consistency>(`/v1/log/since/${sizeOf(kept)}`);
        setResult({ size: grew(kept, proof), why: null });
      } catch (error) {
        if (!(error instanceof Refused)) throw error;
        setResult({ size: null, why: t.checker.why[error.why] });
      }
    });
  };
  return (
    <section class="card">
      <h2>{t.keptCheckpoint}</h2>
      <p>{t.keptCheckpointText}</p>
      <button type="button" disabled={busy} onClick={() => input.current?.click()}>
        {t.chooseCheckpoint}
      </button>
      <input
        ref={input}
        type="file"
        hidden
        aria-label={t.chooseCheckpoint}
        onChange={(event) => compare(event.currentTarget.files?.[0])}
      />
      <p role="status">
        {result?.size && <Mark state="ok">{t.onlyGrew(number(result.size))}</Mark>}
        {result?.why && (
          <Mark state="bad">
            {t.notContinued} {result.why}
          </Mark>
        )}
      </p>
      <Trouble failure={failure} />
    </section>
  );
};
