// What a folder's card and page say about its versions: a problem, a hold, or the invitation to keep them.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { BucketStatus, Progress, VersionsReply, VersionsRequest } from '../api-types.ts';
import { safe, size } from '../format.ts';
import { Mark, Said, Trouble, useWork } from '../parts.tsx';
import { work } from '../past.ts';
import { may } from '../role.ts';
import { link } from '../route.ts';
import { language, t } from '../texts.ts';

type Change = { busy: boolean; state: JSX.Element; change: (json: VersionsRequest) => void };

/** Change the settings of a folder. `state` shows the progress and a failure. */
export const useChange = (bucket: string, done: () => void): Change => {
  const { busy, failure, run } = useWork();
  const [progress, setProgress] = useState<Progress>({ files: 0, bytes: 0 });
  const change = (json: VersionsRequest): void =>
    run(async () => {
      setProgress({ files: 0, bytes: 0 });
      const url = `/v1/buckets/${bucket}/versions`;
      await work<VersionsReply>(url, { method: 'PUT', json }, (line) => setProgress(line.progress));
      done();
    });
  const text = t.keeping.storing(progress.files, size(progress.bytes));
  const state = busy ? (
    <>
      <Said text={text} done={false} />
      <p aria-hidden="true">
        <Mark state="busy">{text}</Mark>
      </p>
    </>
  ) : (
    <Trouble failure={failure} isOpen />
  );
  return { busy, state, change };
};

export const NotKept = ({ bucket, problem }: { bucket: string; problem: string }): JSX.Element => (
  <>
    <Mark state="warn">{t.keeping.problem}</Mark> {language === 'en' && <small>({safe(problem)})</small>}{' '}
    {may('owner') && <a href={link('versions', bucket)}>{t.safety.fix}</a>}
  </>
);

export const Keeping = ({ folder, done }: { folder: BucketStatus; done: () => void }): JSX.Element => {
  const { origin, versions } = folder;
  const { busy, state, change } = useChange(origin, done);
  // An archive that can only be read has nothing to lose.
  const invites = may('owner') && versions?.is_undecided && folder.kind !== 'zip' && !folder.importing && !busy;
  return (
    <>
      {versions?.problem && !busy && !folder.importing && (
        <p>
          <NotKept bucket={origin} problem={versions.problem} />
        </p>
      )}
      {versions?.hold && (
        <p>
          <Mark state="none">{t.keeping.isHeld(safe(versions.hold.reason))}</Mark>
        </p>
      )}
      {invites && (
        <div class="banner">
          <p>
            {t.keeping.invitation} <small>{t.keeping.switchOnTakes(size(folder.bytes))}</small>
          </p>
          <div class="row">
            <button type="button" onClick={() => change({ mode: 'on' })}>
              {t.keeping.switchOn}
            </button>
            {!versions.hold && (
              <button type="button" class="plain" onClick={() => change({ mode: 'off' })}>
                {t.noThanks}
              </button>
            )}
          </div>
        </div>
      )}
      {state}
    </>
  );
};
