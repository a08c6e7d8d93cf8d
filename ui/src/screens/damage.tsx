// What a check has found in a file: the damaged bytes, and what can be done.
import type { JSX } from 'preact';
import { useRef, useState } from 'preact/hooks';
import type { Entry, Repaired } from '../api-types.ts';
import { Failure, failureOf, post, upload } from '../api.ts';
import { number, safe } from '../format.ts';
import { Mark, Trouble, useWork } from '../parts.tsx';
import { may } from '../role.ts';
import { t } from '../texts.ts';

/** Where in the file the damage is. A range too short to be seen is drawn wider. */
const Bar = ({ ranges, size }: { ranges: [number, number][]; size: number }): JSX.Element => (
  <svg viewBox="0 0 100 4" preserveAspectRatio="none" class="bar" role="img" aria-label={t.whereDamaged}>
    <rect width="100" height="4" />
    {ranges.map(([first, end]) => {
      const width = Math.max(1, ((end - first + 1) / size) * 100);
      return <rect key={first} class="hurt" x={Math.min((first / size) * 100, 100 - width)} width={width} height="4" />;
    })}
  </svg>
);

const Difference = ({ entry }: { entry: Entry }): JSX.Element => {
  const isForeign = entry.state === 'foreign';
  const ranges = (entry.ranges ?? []) as [number, number][];
  return (
    <>
      {!isForeign && <p>{t.damagedText}</p>}
      {isForeign && (
        <p>
          <Mark state="warn">{t.foreignText}</Mark>
        </p>
      )}
      {!isForeign && ranges.length === 0 && (
        <p>
          <Mark state="bad">{t.allDiffers}</Mark>
        </p>
      )}
      {ranges.slice(0, 3).map(([first, end]) => (
        <p key={first}>
          <Mark state="bad">{t.bytesDiffer(number(first), number(end), entry.block ?? 0)}</Mark>
        </p>
      ))}
      {ranges.length > 3 && <p>{t.moreRanges(ranges.length - 3)}</p>}
      {ranges.length > 0 && <Bar ranges={ranges} size={entry.size} />}
    </>
  );
};

/** The node compares the copy with the ledger, and saves the present bytes. Returns where. */
const restoreWith = async (bucket: string, path: string, copy: File): Promise<string | null> => {
  try {
    return (JSON.parse(await upload(`/v1/buckets/${bucket}/restore/${path}`, copy)) as Repaired).saved ?? null;
  } catch (error) {
    throw failureOf(error).kind === 'precondition' ? new Failure('other-copy', copy.name) : error;
  }
};

/** Put the recorded content back, from the versions or from another computer. Returns where the present bytes are saved. */
export const repair = async (bucket: string, path: string): Promise<string | null> =>
  (await post<Repaired>(`/v1/buckets/${bucket}/repair/${path}`)).saved ?? null;

export const Saved = ({ place }: { place: string | null }): JSX.Element =>
  place ? (
    <>
      {t.replacedSaved} <code>{safe(place)}</code>
    </>
  ) : (
    <>{t.restore.repaired}</>
  );

export const Damage = ({ bucket, path, entry }: { bucket: string; path: string; entry: Entry }): JSX.Element | null => {
  const { busy, failure, run } = useWork();
  const input = useRef<HTMLInputElement>(null);
  const [outcome, setOutcome] = useState<JSX.Element | null>(null);
  if (entry.state !== 'damaged' && entry.state !== 'foreign') return outcome && <p role="status">{outcome}</p>;
  const checkAgain = (): Promise<unknown> => post(`/v1/buckets/${bucket}/verify/${path}`);
  const accept = (): void =>
    run(async () => {
      await post(`/v1/buckets/${bucket}/accept/${path}`);
      setOutcome(null);
      await checkAgain();
    });
  const replace = (work: () => Promise<string | null>): void =>
    run(async () => {
      setOutcome(<Saved place={await work()} />);
      await checkAgain();
    });
  const restore = (file: File | undefined): void => file && replace(() => restoreWith(bucket, path, file));
  const isDamaged = entry.state === 'damaged';
  return (
    <section class="damage" aria-label={t.state}>
      <Difference entry={entry} />
      <Trouble failure={failure} />
      {may('owner') && (
        <div class="row">
          {isDamaged && (
            <button type="button" class="main" disabled={busy} onClick={() => replace(() => repair(bucket, path))}>
              {t.restore.repair}
            </button>
          )}
          {entry.blake3 && (
            <button
              type="button"

              disabled={busy}
              onClick={() => input.current?.click()}
            >
              {t.haveRightCopy}
            </button>
          )}
          <button type="button" disabled={busy} onClick={accept}>
            {t.signIt}
          </button>
          <button type="button" disabled={busy} onClick={() => run(checkAgain)}>
            {t.checkAgain}
          </button>
        </div>
      )}
      <input
        ref={input}
        type="file"
        hidden
        aria-label={t.haveRightCopy}
        onChange={(event) => restore(event.currentTarget.files?.[0])}
      />
    </section>
  );
};
