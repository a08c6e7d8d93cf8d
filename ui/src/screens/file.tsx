// One file: what is in it, its state, and its history through renames.
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { Entries, Entry, Findings, LogLine, Match, VersionLine } from '../api-types.ts';
import { all, ask, post, request } from '../api.ts';
import { Tick } from '../form.tsx';
import { safe, size } from '../format.ts';
import { digest } from '../hash.ts';
import { useData } from '../live.ts';
import { Dialog, Mark, Moment, More, Trouble, useWork } from '../parts.tsx';
import { canRestore, routeOf, useFolder } from '../past.ts';
import { decode, last, parent, pathOf } from '../path.ts';
import { may } from '../role.ts';
import { link } from '../route.ts';
import { download } from '../save.ts';
import { By, What } from '../sentence.tsx';
import { StateOf } from '../state.tsx';
import { t } from '../texts.ts';
import { words } from '../texts/files.ts';
import { isReadable } from './compare.tsx';
import { Damage } from './damage.tsx';
import { Editor } from './editor.tsx';
import { MakeProof } from './make-proof.tsx';
import { NewNote, OneNote, isAbout, isNote } from './note.tsx';
import type { Task } from './organise.tsx';
import { Preview } from './preview.tsx';
import { Mint, TokenLink } from './tokens.tsx';
import { VersionActions } from './version.tsx';
import { markOf } from '../stories.ts';

/** The place of one file beside the list. `back` is where closing it leads. */
export const Panel = ({
  path,
  back,
  children,
}: {
  path: string;
  back: string;
  children: ComponentChildren;
}): JSX.Element => {
  const name = safe(decode(last(path)));
  const title = useRef<HTMLHeadingElement>(null);
  useEffect(() => title.current?.focus({ preventScroll: true }), []);
  const key = (event: KeyboardEvent): void => {
    const isElsewhere = event.target instanceof HTMLElement && event.target.closest('dialog, textarea');
    if (event.key === 'Escape' && !isElsewhere) location.hash = back;
  };
  return (
    <aside aria-label={name} class="file" onKeyDown={key}>
      <header class="head">
        <h2 ref={title} tabIndex={-1}>
          {name}
        </h2>
        <a class="button" href={back}>
          {t.close}
        </a>
      </header>
      {children}
    </aside>
  );
};

type FileProps = { bucket: string; path: string; begin: (task: Task) => void };

export const OneFile = ({ bucket, path, begin }: FileProps): JSX.Element => {
  const { data, failure, reload } = useData(
    () => ask<Entries>(`/v1/buckets/${bucket}/entries/${path}?n=1`),
    [bucket, path],
  );
  const isAbsent = failure?.kind === 'file-missing';
  const entry = isAbsent ? undefined : data?.entries[0];
  // A renaming in the ledger does not say whether it is about a folder, so its link may lead here.
  const isFolder = !!data && !isAbsent && (!entry || decode(pathOf(entry)) !== decode(path));
  useEffect(() => {
    if (isFolder) location.replace(link('folders', bucket, path));
  }, [isFolder]);
  const file = isFolder ? undefined : entry;
  return (
    <Panel path={path} back={link('folders', bucket, parent(path))}>
      <Trouble failure={failure} />
      {entry && file && (
        <>
          <p>
            {size(entry.size)}, <StateOf entry={entry} />
          </p>
          {may('owner') && entry.sha256 && <TokenLink sha256={entry.sha256} />}
          <Damage bucket={bucket} path={path} entry={entry} />
          <Actions bucket={bucket} path={path} entry={entry} begin={begin} />
        </>
      )}
      {failure?.kind !== 'passphrase' && <History bucket={bucket} path={path} />}
      {/* The node sends no damaged bytes. */}
      {file?.state === 'foreign' && <ForeignPreview bucket={bucket} path={path} entry={file} />}
      {file && file.state !== 'damaged' && file.state !== 'foreign' && (
        <Preview bucket={bucket} path={path} bytes={file.size} blake3={file.blake3 ?? null} />
      )}
      {/* What was typed can still be downloaded. */}
      {(isAbsent || entry?.state === 'damaged' || entry?.state === 'foreign') && (
        <Editor bucket={bucket} path={path} label={t.edit} present={null} done={reload} />
      )}
    </Panel>
  );
};

/** The node sends bytes from outside only as a version. Returns its id, or null if they are not recorded. */
const foreignVersion = async (bucket: string, path: string): Promise<string | null> => {
  const [line] = await all<VersionLine>(`${routeOf(bucket, 'versions', path)}?n=1`);
  return line?.present && line.cause === 'foreign' ? line.txid : null;
};

const ForeignPreview = ({
  bucket,
  path,
  entry,
}: {
  bucket: string;
  path: string;
  entry: Entry;
}): JSX.Element | null => {
  const { data: at } = useData(() => foreignVersion(bucket, path), [bucket, path, entry.modified], false);
  return at ? <Preview bucket={bucket} path={path} bytes={entry.size} blake3={entry.blake3 ?? null} at={at} /> : null;
};

/** A download that cannot work is not begun. */
export const downloadPresent = async (bucket: string, path: string, { state }: Entry): Promise<void> => {
  if (state !== 'foreign' && state !== 'damaged') return download(bucket, path);

  const at = await foreignVersion(bucket, path);
  if (!at) await request(`/v1/buckets/${bucket}/files/${path}?check_first=true`, { headers: { Range: 'bytes=0-0' } });
  return download(bucket, path, at ?? undefined);
};

const Actions = ({ bucket, path, entry, begin }: FileProps & { entry: Entry }): JSX.Element => {
  const { busy, failure, run } = useWork();
  const [asks, setAsks] = useState<'proof' | 'differs' | 'foreign' | 'mint' | null>(null);
  const close = (): void => setAsks(null);
  const button = (what: Task['what'], label: string): JSX.Element => (
    <button type="button" onClick={() => begin({ what, entries: [entry] })}>
      {label}
    </button>
  );
  // A proof is about what was recorded. It would fail with a file that has changed since, so the file is compared first.
  const prove = (): void =>
    run(async () => {
      const { findings } = await post<Findings>(`/v1/buckets/${bucket}/verify/${path}`);
      const found = findings.find((one) => pathOf(one) === pathOf(entry) && one.difference !== 'foreign');
      if (findings.length > 0 && (await foreignVersion(bucket, path))) setAsks('foreign');
      else setAsks(found && found.fields.join() !== 'mode' ? 'differs' : 'proof');
    });
  return (
    <>
      <div class="row">
        {entry.blake3 && (
          <button type="button" disabled={busy} onClick={prove}>
            {t.makeProof}
          </button>
        )}
        <button type="button" disabled={busy} onClick={() => run(() => downloadPresent(bucket, path, entry))}>
          {t.download}
        </button>
        {may('owner') && entry.blake3 && button('give', t.mail.give)}
        {may('write') && (
          <More label={t.moreOf(safe(decode(last(path))))}>
            {may('owner') && (
              <button type="button" onClick={() => setAsks('mint')}>
                {t.tokens.mint}
              </button>
            )}
            {button('rename', t.rename)}
            {button('move', words.list.move)}
            {button('delete', t.deleteFile)}
          </More>
        )}
      </div>
      <Trouble failure={failure} />
      {asks === 'mint' && <Mint bucket={bucket} path={path} close={close} />}
      {(asks === 'differs' || asks === 'foreign') && (
        <Dialog title={t.makeProof} close={close}>
          <p>
            <Mark state="bad">{asks === 'foreign' ? t.isForeign : t.allDiffers}</Mark>
          </p>
          <p>{asks === 'foreign' ? t.proofOfForeign : t.proofOfEarlier}</p>
          <button type="button" onClick={() => setAsks('proof')}>
            {t.proveEarlier}
          </button>
        </Dialog>
      )}
      {asks === 'proof' && <MakeProof bucket={bucket} path={path} close={close} />}
    </>
  );
};

/** The transactions of this history that have recorded the content of a copy. */
const versionsOf = async (bucket: string, history: LogLine[], copy: File): Promise<string[]> => {
  const sha256 = await digest(copy);
  // The ledger has no SHA-256 of an encrypted file. The node compares its commitments with the key.
  const isEncrypted = history.some((line) => line.blake3 && !line.sha256);
  const found = isEncrypted ? await all<Match>(`/v1/search?pattern=${sha256}&bucket=${bucket}`) : [];
  const isSame = (line: LogLine): boolean =>
    line.sha256 === sha256 || found.some((one) => one.txid === line.txid && !one.path?.includes(sha256));
  return history.filter(isSame).map((line) => line.txid);
};

/** How many rows a history shows at first, and how many more each time. */
const ROWS = 200;

/**
 * The versions among the rows of a history. Asking for them records a file that is being written, which adds a row.
 * So they are asked for again only if a row needs it.
 */
const useVersions = (bucket: string, path: string, history: LogLine[], most: number): VersionLine[] => {
  const url = `${routeOf(bucket, 'versions', path)}?n=${most}`;
  const { data, failure, reload } = useData(() => all<VersionLine>(url), [url], false);
  const isKnown = (line: LogLine): boolean => !!data?.some(({ txid }) => txid === line.txid);
  const newest = history.find((line) => line.op !== 'put' || !!line.blake3 || !!line.target);
  const unknown = (data ?? failure) && newest && !isKnown(newest) ? newest.txid : null;
  useEffect(() => {
    if (unknown) reload();
  }, [unknown]);
  return data ?? [];
};

/** A copy that was compared, and the transactions with its content. */
type OldCopy = { name: string; versions: string[] };

type RowsProps = {
  bucket: string;
  path: string;
  history: LogLine[];
  versions: VersionLine[];
  mayRestore: boolean;
  old: OldCopy | null;
  /** What follows the last row. */
  children: ComponentChildren;
};

/** A save through a temporary file ends with a rename, but people know it as a save. */
const asSave = (line: LogLine): LogLine =>
  line.op === 'rename' && line.event?.kind === 'saved' ? { ...line, op: 'put', from: null } : line;

/** What a person calls the putting of a content. */
const wordsFor = (line: LogLine): string | undefined =>
  line.op === 'put'
    ? words.versions[markOf(line) ?? (line.event?.kind === 'touched' ? 'touched' : 'saved')]
    : undefined;

/** The newest rows are enough for most visits, and leave room for the content below. */
const FIRST_ROWS = 4;

/** A note stands below the change that it is about. It has a row of its own if that change is not shown. */
const HistoryRows = ({ bucket, path, history, versions, mayRestore, old, children }: RowsProps): JSX.Element => {
  const [showsAll, setShowsAll] = useState(false);
  const [isLong, setLong] = useState(false);
  const isStep = (line: LogLine): boolean =>
    line.event?.kind === 'temporary' && !versions.some(({ txid }) => txid === line.txid);
  const steps = history.filter(isStep).length;
  const shown = showsAll ? history : history.filter((line) => !isStep(line));

  const notes = history.filter(isNote).toReversed();
  const row = (line: LogLine): JSX.Element => (
    <li key={line.txid} class={old?.versions.includes(line.txid) ? 'found' : ''}>
      <Moment of={line.time} />
      <br />
      {isStep(line) && `${safe(line.path ?? '')} `}
      <What line={showsAll ? line : asSave(line)} words={wordsFor(showsAll ? line : asSave(line))} />
      <By line={line} />
      {notes.map((note) => isAbout(note, line) && <OneNote key={note.txid} line={note} />)}
      <VersionActions
        bucket={bucket}
        path={path}
        line={line}
        version={versions.find(({ txid }) => txid === line.txid)}
        readable={versions.filter(isReadable)}
        mayRestore={mayRestore}
      />
      {old?.versions.includes(line.txid) && (
        <p>
          <Mark state="ok">{t.isThisVersion(safe(old.name))}</Mark>
        </p>
      )}
    </li>
  );
  const lone = (note: LogLine): JSX.Element | false =>
    !shown.some((line) => isAbout(note, line)) && (
      <li key={note.txid}>
        <OneNote line={note} />
      </li>
    );
  const rows = shown.map((line) => (isNote(line) ? lone(line) : row(line))).filter(Boolean);
  const isCut = !isLong && !old && !showsAll && rows.length > FIRST_ROWS + 1;
  return (
    <>
      <ol class="line">{isCut ? rows.slice(0, FIRST_ROWS) : rows}</ol>
      {isCut && (
        <button type="button" onClick={() => setLong(true)}>
          {words.versions.all}
        </button>
      )}
      {!isCut && children}
      {steps > 0 && <Tick label={t.past.showSteps(steps)} is={showsAll} set={setShowsAll} />}
    </>
  );
};

/** What happened to a file, with its versions. An old copy can be compared with them. */
export const History = ({ bucket, path }: { bucket: string; path: string }): JSX.Element => {
  const [most, setMost] = useState(ROWS);
  const url = `${routeOf(bucket, 'log', path)}?n=${most}&events=true`;
  const { data, failure, reload } = useData(() => all<LogLine>(url), [url]);
  const changes = data?.filter((line) => !isNote(line)) ?? [];
  const versions = useVersions(bucket, path, changes, most);
  const { folder } = useFolder(bucket);
  // A note is not encrypted, so an encrypted folder takes none.
  const takesNotes = !!folder && typeof folder.locked !== 'boolean' && changes.length > 0;
  const [old, setOld] = useState<OldCopy | null>(null);
  const { busy, failure: unread, run } = useWork();
  const input = useRef<HTMLInputElement>(null);
  const compare = (file: File | undefined): void => {
    if (file && data) run(async () => setOld({ name: file.name, versions: await versionsOf(bucket, data, file) }));
  };
  const drop = (event: DragEvent): void => {
    event.preventDefault();
    event.stopPropagation();
    compare(event.dataTransfer?.files[0]);
  };
  return (
    <section aria-label={t.versionsOfFile} onDragOver={(event) => event.preventDefault()} onDrop={drop}>
      <h3>{t.versionsOfFile}</h3>
      <Trouble failure={failure ?? unread} />
      <HistoryRows
        bucket={bucket}
        path={path}
        history={data ?? []}
        versions={versions}
        mayRestore={canRestore(folder)}
        old={old}
      >
        {data?.length === most && (
          <button type="button" onClick={() => setMost(most + ROWS)}>
            {t.past.older}
          </button>
        )}
      </HistoryRows>
      <p role="status">{old?.versions.length === 0 && <Mark state="warn">{t.isNoVersion(safe(old.name))}</Mark>}</p>
      <div class="row">
        {may('write') && takesNotes && <NewNote bucket={bucket} path={path} changes={changes} done={reload} />}
        <button type="button" disabled={busy} title={t.oldCopy} onClick={() => input.current?.click()}>
          {t.compareCopy}
        </button>
      </div>
      <input
        ref={input}
        type="file"
        hidden
        aria-label={t.compareCopy}
        onChange={(event) => compare(event.currentTarget.files?.[0])}
      />
    </section>
  );
};
