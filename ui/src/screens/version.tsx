// One version of a file: its content, and what can be done with it.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { LogLine, VersionLine } from '../api-types.ts';
import { local, safe, size } from '../format.ts';
import { Dialog, Mark, Trouble, useWork } from '../parts.tsx';
import { pastLink, wanted } from '../past.ts';
import { decode, last, parent, pathOf } from '../path.ts';
import { link } from '../route.ts';
import { download } from '../save.ts';
import { t } from '../texts.ts';
import { words } from '../texts/files.ts';
import { Compare, isReadable } from './compare.tsx';
import { MakeProof } from './make-proof.tsx';
import { Preview } from './preview.tsx';
import { Standing } from '../sentence.tsx';

type Place = { bucket: string; path: string };

export const bringBack = ({ bucket, path }: Place, at: string, time: string): void => {
  wanted.value = { bucket, path, at, time, isFolder: false, next: link('file', bucket, path) };
};

export const DownloadVersion = ({ bucket, path, at }: Place & { at: string }): JSX.Element => {
  const { busy, failure, run } = useWork();
  return (
    <>
      <button type="button" disabled={busy} onClick={() => run(() => download(bucket, path, at))}>
        {t.download}
      </button>
      <Trouble failure={failure} />
    </>
  );
};

const Note = ({ line, version }: { line: LogLine; version: VersionLine | undefined }): JSX.Element | null => {
  if (line.op === 'put' && !line.blake3 && !line.target) return <small>{t.past.sizeOnly}</small>;
  if (!version) return null;
  if (version.present) return <Mark state="none">{t.past.isPresent}</Mark>;
  if (!version.kept) return <Mark state="warn">{t.past.isNotKept}</Mark>;
  if (version.damaged) return <Mark state="bad">{t.isDamaged}</Mark>;
  return isForeign(line) ? <small>{t.past.foreignText}</small> : null;
};

const isForeign = (line: LogLine): boolean => line.cause === 'foreign' && line.op !== 'accept';

type RowProps = Place & {
  line: LogLine;
  version: VersionLine | undefined;
  readable: VersionLine[];
  mayRestore: boolean;
};

type ContentProps = Pick<RowProps, 'bucket' | 'path' | 'line'> & { close: () => void };

const Content = ({ bucket, path, line, close }: ContentProps): JSX.Element => (
  <Dialog title={t.past.versionOf(safe(decode(last(path))), local(line.time))} close={close}>
    <p>{size(line.size ?? 0)}</p>
    <Preview bucket={bucket} path={path} bytes={line.size ?? 0} blake3={line.blake3 ?? null} at={line.txid} />
    <div class="row">
      <DownloadVersion bucket={bucket} path={path} at={line.txid} />
    </div>
  </Dialog>
);

/** What a row of a file's history offers. `version` is there if the row has put a content. It can be compared with the `readable` ones. */
export const VersionActions = ({ bucket, path, line, version, readable, mayRestore }: RowProps): JSX.Element => {
  const [shows, setShows] = useState<'content' | 'compare' | 'proof' | null>(null);
  const [hasDetails, setDetails] = useState(false);
  const close = (): void => setShows(null);
  const time = local(line.time);
  const action = (label: string, act: () => void): JSX.Element => (
    <button type="button" class="plain" aria-label={t.past.ofVersion(label, time)} onClick={act}>
      {label}
    </button>
  );
  return (
    <>
      <div>
        <Note line={line} version={version} />
      </div>
      <div class="actions">
        {line.blake3 &&
          (version?.kept || version?.present) &&
          action(words.versions.preview, () => setShows('content'))}
        {version &&
          isReadable(version) &&
          readable.length > 1 &&
          action(words.compare.action, () => setShows('compare'))}
        {mayRestore &&
          version?.kept &&
          !version.present &&
          action(t.past.bringBack, () => bringBack({ bucket, path }, line.txid, line.time))}
        <button
          type="button"
          class="plain soft"
          aria-expanded={hasDetails}
          aria-label={t.past.ofVersion(t.details, time)}
          onClick={() => setDetails(!hasDetails)}
        >
          {t.details}
        </button>
      </div>
      {hasDetails && (
        <>
          <Standing line={line} />
          <div class="actions">
            {line.blake3 && version && action(t.makeProof, () => setShows('proof'))}
            <a
              href={pastLink(bucket, line.time, parent(pathOf(line)))}
              aria-label={t.past.ofVersion(t.past.folderThen, time)}
            >
              {t.past.folderThen}
            </a>
          </div>
        </>
      )}
      {shows === 'content' && <Content bucket={bucket} path={path} line={line} close={close} />}
      {shows === 'compare' && version && (
        <Compare bucket={bucket} path={path} version={version} versions={readable} close={close} />
      )}
      {shows === 'proof' && (
        <MakeProof
          bucket={bucket}
          path={path}
          past={{ at: line.txid, txid: line.txid, hasState: false }}
          close={close}
        />
      )}
    </>
  );
};
