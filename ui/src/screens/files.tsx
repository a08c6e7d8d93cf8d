// The files of a folder: a table, the place to drop more, and one file beside it.
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { Entries, Entry } from '../api-types.ts';
import { type Failure, ask } from '../api.ts';
import * as dav from '../dav.ts';
import { Choose } from '../form.tsx';
import { number, safe, size } from '../format.ts';
import { useData } from '../live.ts';
import { Dialog, Mark, Time, Title, Trouble, useWork } from '../parts.tsx';
import { useFolder } from '../past.ts';
import { decode, last, parent, pathOf } from '../path.ts';
import { link } from '../route.ts';
import { PAGE, Rows, arrows } from '../rows.tsx';
import { StateOf } from '../state.tsx';
import { t } from '../texts.ts';
import { chosen, dropped, start } from '../upload.ts';
import { AsItWas } from './as-it-was.tsx';
import { MoreOfFolder } from './export.tsx';
import { OneFile } from './file.tsx';
import { Keeping } from './keeping.tsx';
import { Unlock } from './passphrase.tsx';

export const entriesUrl = (bucket: string, folder: string, name: string, from: number, count: number): string =>
  `/v1/buckets/${bucket}/entries/${folder}?skip=${from}&n=${count}&name=${encodeURIComponent(name)}`;

/** `path` is a folder, or a file in it if `isFile`. */
export const Files = ({ bucket, path, isFile }: { bucket: string; path: string; isFile: boolean }): JSX.Element => {
  const folder = isFile ? parent(path) : path;
  const [filter, setFilter] = useState('');
  const load = (from: number, count: number): Promise<Entries> =>
    ask<Entries>(entriesUrl(bucket, folder, filter, from, count));
  const { data, failure, reload } = useData(() => load(0, PAGE), [bucket, folder, filter]);
  const total = data?.total ?? 0;
  const list = useRef<HTMLTableElement>(null);
  const opened = useRef('');
  useEffect(() => {
    // When a file is closed, the focus returns to its row.
    if (!isFile && opened.current)
      list.current?.querySelector<HTMLElement>(`a[href="${CSS.escape(opened.current)}"]`)?.focus();
    opened.current = isFile ? link('file', bucket, path) : '';
  }, [isFile, path]);
  return (
    <>
      <Head bucket={bucket} folder={folder} done={reload} />
      <AboutVersions bucket={bucket} folder={folder} />
      <div class={isFile ? 'split picked' : 'split'}>
        <Drop bucket={bucket} folder={folder}>
          {(total > 0 || filter) && <Filter text={filter} change={setFilter} />}
          <Unlisted bucket={bucket} failure={failure} again={reload} />
          {total > 0 && (
            <table ref={list} onKeyDown={arrows}>
              <Columns time={t.changed} />
              <Rows
                total={total}
                first={data?.entries ?? []}
                needs={[bucket, folder, filter]}
                load={async (from, count) => (await load(from, count)).entries}
                columns={4}
                row={(entry) => <Row key={pathOf(entry)} bucket={bucket} entry={entry} picked={isFile ? path : null} />}
              />
            </table>
          )}
          {data && total === 0 && <p class="empty">{filter ? t.noMatch : t.emptyFolder}</p>}
          {total > 0 && (
            <p class="sum">
              <small>
                {t.entries(total, number(total))}. {t.statesExplained}
              </small>
            </p>
          )}
        </Drop>
        {isFile && <OneFile key={path} bucket={bucket} path={path} />}
      </div>
    </>
  );
};

/** The ways into the past, and what the folder says about its versions. */
const AboutVersions = ({ bucket, folder }: { bucket: string; folder: string }): JSX.Element => {
  const { folder: kept, reload } = useFolder(bucket);
  return (
    <div class="ways">
      <div class="row">
        <AsItWas bucket={bucket} folder={folder} label={t.past.asItWas} />
        <a class="button" href={link('deleted', bucket, folder)}>
          {t.past.deletedFiles}
        </a>
        <a class="button" href={link('versions', bucket)}>
          {t.keeping.title}
        </a>
      </div>
      {kept && <Keeping folder={kept} done={reload} />}
    </div>
  );
};

export const Filter = ({ text, change }: { text: string; change: (text: string) => void }): JSX.Element => (
  <label class="filter">
    {t.filter}
    <input type="search" value={text} onInput={(event) => change(event.currentTarget.value)} />
  </label>
);

type UnlistedProps = { bucket: string; failure: Failure | null; again: () => void };

/** Why there is no list. */
export const Unlisted = ({ bucket, failure, again }: UnlistedProps): JSX.Element =>
  failure?.kind === 'passphrase' ? (
    <div class="empty">
      <p>
        <Mark state="none">{t.isLocked}</Mark>
      </p>
      <Unlock bucket={bucket} done={again} />
    </div>
  ) : (
    <Trouble failure={failure} again={again} />
  );

type CrumbsProps = { bucket: string; folder: string; title?: string; linkTo?: (folder: string) => string };

/** The way to a folder. Its name is the title, unless the screen has another one. */
export const Crumbs = ({ bucket, folder, title, linkTo }: CrumbsProps): JSX.Element => {
  const steps = folder ? folder.split('/') : [];
  const names = [bucket, ...steps].map((step) => safe(decode(step)));
  return (
    <nav aria-label={t.path} class="crumbs">
      <a href={link('folders')}>{t.folders}</a>
      {(title ? names : names.slice(0, -1)).map((name, at) => {
        const above = steps.slice(0, at).join('/');
        return (
          <a key={above} href={linkTo?.(above) ?? link('folders', bucket, above)}>
            {name}
          </a>
        );
      })}
      <Title key={folder}>{title ?? names.at(-1)}</Title>
    </nav>
  );
};

export const Columns = ({ time }: { time: string }): JSX.Element => (
  <thead>
    <tr>
      <th scope="col">{t.name}</th>
      <th scope="col" class="num">
        {t.size}
      </th>
      <th scope="col" class="wide">
        {time}
      </th>
      <th scope="col">{t.state}</th>
    </tr>
  </thead>
);

const Row = ({ bucket, entry, picked }: { bucket: string; entry: Entry; picked: string | null }): JSX.Element => {
  const path = pathOf(entry);
  const isFolder = entry.kind === 'directory';
  const name = safe(decode(last(path)));
  return (
    <tr aria-current={path === picked ? 'true' : undefined}>
      <th scope="row">
        <a href={link(isFolder ? 'folders' : 'file', bucket, path)}>{isFolder ? `${name}/` : name}</a>
      </th>
      <td class="num">{isFolder ? '' : size(entry.size)}</td>
      <td class="wide">
        <Time of={entry.modified} />
      </td>
      <td>
        <StateOf entry={entry} />
      </td>
    </tr>
  );
};

const Head = ({ bucket, folder, done }: { bucket: string; folder: string; done: () => void }): JSX.Element => {
  const { failure, run } = useWork();
  const [names, setNames] = useState(false);
  const add = (files: File[]): void =>
    run(async () => {
      await start(bucket, folder, chosen(files));
      done();
    });
  return (
    <header class="head">
      <Crumbs bucket={bucket} folder={folder} />
      <div class="row">
        <button type="button" onClick={() => setNames(true)}>
          {t.newSubfolder}
        </button>
        <Choose label={t.addFiles} take={add} isMain multiple />
        <Choose label={t.addWholeFolder} take={add} isFolder />
        <MoreOfFolder bucket={bucket} path={folder} />
      </div>
      <Trouble failure={failure} />
      {names && <NewSubfolder bucket={bucket} folder={folder} close={() => setNames(false)} done={done} />}
    </header>
  );
};

type SubfolderProps = { bucket: string; folder: string; close: () => void; done: () => void };

const NewSubfolder = ({ bucket, folder, close, done }: SubfolderProps): JSX.Element => {
  const { busy, failure, run } = useWork();
  const [name, setName] = useState('');
  const send = (event: Event): void => {
    event.preventDefault();
    run(async () => {
      await dav.makeFolder(bucket, folder, name);
      close();
      done();
    });
  };
  return (
    <Dialog title={t.newSubfolder} close={close}>
      <form onSubmit={send}>
        <label>
          {t.name}
          <input value={name} required onInput={(event) => setName(event.currentTarget.value)} />
        </label>
        <Trouble failure={failure} />
        <button type="submit" class="main" disabled={busy}>
          {t.makeFolder}
        </button>
      </form>
    </Dialog>
  );
};

/** Where files can be dropped. The buttons above do the same for those who use no mouse. */
const Drop = ({
  bucket,
  folder,
  children,
}: {
  bucket: string;
  folder: string;
  children: preact.ComponentChildren;
}): JSX.Element => {
  const [isOver, setIsOver] = useState(false);
  const { failure, run } = useWork();
  const over = (event: DragEvent): void => {
    event.preventDefault();
    setIsOver(true);
  };
  const drop = (event: DragEvent): void => {
    event.preventDefault();
    setIsOver(false);
    const files = event.dataTransfer && dropped(event.dataTransfer);
    if (files) run(async () => start(bucket, folder, await files));
  };
  return (
    <section
      class="drop"
      aria-label={t.files0}
      data-over={isOver}
      onDragOver={over}
      onDragLeave={() => setIsOver(false)}
      onDrop={drop}
    >
      <Trouble failure={failure} />
      {children}
    </section>
  );
};
