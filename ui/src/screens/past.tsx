// A folder as it was at one moment. Only "Bring back" changes anything here, and it asks first.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Moment, PastEntries, PastEntry } from '../api-types.ts';
import { ask } from '../api.ts';
import { local, minute, number, safe, size } from '../format.ts';
import { useData } from '../live.ts';
import { Mark, Trouble } from '../parts.tsx';
import { atQuery, canRestore, momentOf, pastLink, routeOf, useFolder, wanted } from '../past.ts';
import { parent, pathOf } from '../path.ts';
import { link } from '../route.ts';
import { t } from '../texts.ts';
import { AsItWas } from './as-it-was.tsx';
import { MoreOfFolder } from './export.tsx';
import { Panel } from './file.tsx';
import { Crumbs } from './files.tsx';
import { MakeProof } from './make-proof.tsx';
import { PastList, PastState } from './past-list.tsx';
import { Preview } from './preview.tsx';
import { DownloadVersion, bringBack } from './version.tsx';

type Props = { bucket: string; at: string; path: string; isFile: boolean };

/** `at` is the WHEN of the address. `path` is a folder, or a file in it if `isFile`. */
export const Past = ({ bucket, at, path, isFile }: Props): JSX.Element => {
  const folder = isFile ? parent(path) : path;
  const [read, setRead] = useState(0);
  const { data: moment, failure, reload } = useData(() => momentOf(bucket, at, setRead), [bucket, at], false);
  const mayRestore = canRestore(useFolder(bucket).folder);
  const asked = /^\d{4}-\d\d-\d\dT/.test(at) && !Number.isNaN(Date.parse(at)) ? at : undefined;
  const time = asked ?? moment?.time;
  const now = link('folders', bucket, folder);
  const bringAllBack = (): void => {
    if (!moment) return;
    // Only a time lets the node choose the snapshot before.
    const when = moment.has_existed && (!asked || moment.clock_jump) ? moment.at : moment.time;
    wanted.value = { bucket, path: folder, at: when, time: moment.time, isFolder: true, next: now };
  };
  return (
    <>
      <header class="head">
        <Crumbs bucket={bucket} folder={folder} linkTo={(above) => pastLink(bucket, at, above)} />
      </header>
      <section class="banner" aria-label={t.past.asItWas}>
        {moment && <YouSee time={time ?? moment.time} moment={moment} />}
        {!moment && !failure && <Mark state="busy">{read > 0 ? t.past.reading(number(read)) : t.loading}</Mark>}
        <div class="row">
          {moment && mayRestore && (
            <button type="button" class="main" onClick={bringAllBack}>
              {t.past.bringAllBack}
            </button>
          )}
          <a class="button" href={now}>
            {t.past.backToNow}
          </a>
          <AsItWas bucket={bucket} folder={folder} label={t.past.otherTime} {...(time ? { time } : {})} />
          {moment && <MoreOfFolder bucket={bucket} path={folder} moment={moment} />}
        </div>
      </section>
      <Trouble failure={failure} again={reload} isOpen={failure?.kind === 'before-folder'} />
      {moment && (
        <div class={isFile ? 'split picked' : 'split'}>
          <PastList
            bucket={bucket}
            folder={folder}
            query={atQuery(moment.at)}
            picked={isFile ? path : null}
            linkTo={(entry) => pastLink(bucket, at, pathOf(entry), entry.kind !== 'directory')}
          />
          {isFile && (
            <Panel key={path} path={path} back={pastLink(bucket, at, folder)}>
              <PastFile bucket={bucket} path={path} moment={moment} mayRestore={mayRestore} />
            </Panel>
          )}
        </div>
      )}
    </>
  );
};

const YouSee = ({ time, moment }: { time: string; moment: Moment }): JSX.Element => (
  <p>
    <b>{t.past.youSee(minute(time))}</b> <small>{t.past.lastChange(local(moment.time))}</small>
  </p>
);

const remarkOn = (entry: PastEntry): string | null => {
  if (entry.target) return t.past.linkTo(safe(entry.target));
  if (!entry.blake3) return t.past.sizeOnly;
  if (!entry.kept) return t.past.notKeptText;
  return entry.state === 'foreign' ? t.past.foreignText : null;
};

type FileProps = { bucket: string; path: string; moment: Moment; mayRestore: boolean };

const PastFile = ({ bucket, path, moment, mayRestore }: FileProps): JSX.Element => {
  const { at } = moment;
  const url = `${routeOf(bucket, 'entries', path)}?n=1&${atQuery(at)}`;
  const { data, failure } = useData(() => ask<PastEntries>(url), [url], false);
  const [proves, setProves] = useState(false);
  const entry = data?.entries[0];
  if (!entry) return <Trouble failure={failure} />;
  const hasContent = !!entry.blake3 && entry.kept;
  const remark = remarkOn(entry);
  const past = { at, txid: entry.txid, hasState: !moment.is_within_block && !moment.is_pending && !entry.was_open };
  return (
    <>
      <p>
        {size(entry.size)}, <PastState entry={entry} />
      </p>
      {entry.was_open && entry.blake3 && <p>{t.past.wasOpenText}</p>}
      {remark && <p>{remark}</p>}
      <div class="row">
        {entry.blake3 && (
          <button type="button" onClick={() => setProves(true)}>
            {t.makeProof}
          </button>
        )}
        {hasContent && <DownloadVersion bucket={bucket} path={path} at={at} />}
        {mayRestore && entry.kept && (
          <button type="button" onClick={() => bringBack({ bucket, path }, at, moment.time)}>
            {t.past.bringBack}
          </button>
        )}
      </div>
      {hasContent && <Preview bucket={bucket} path={path} bytes={entry.size} blake3={entry.blake3 ?? null} at={at} />}
      {proves && <MakeProof bucket={bucket} path={path} past={past} close={() => setProves(false)} />}
    </>
  );
};
