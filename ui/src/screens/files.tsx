// The files of a folder: a table, the place to drop more, and one file beside it.
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { Entries, Entry } from '../api-types.ts';
import { ask } from '../api.ts';
import * as dav from '../dav.ts';
import { Choose } from '../form.tsx';
import { number, safe, size } from '../format.ts';
import { useData } from '../live.ts';
import { Dialog, Mark, Time, Title, Trouble, useWork } from '../parts.tsx';
import { decode, last, parent, pathOf } from '../path.ts';
import { link } from '../route.ts';
import { PAGE, Rows, arrows } from '../rows.tsx';
import { StateOf } from '../state.tsx';
import { t } from '../texts.ts';
import { chosen, dropped, start } from '../upload.ts';
import { OneFile } from './file.tsx';
import { Unlock } from './passphrase.tsx';

const entriesUrl = (bucket: string, folder: string, name: string, from: number, count: number): string =>
  `/v1/buckets/${bucket}/entries/${folder}?skip=${from}&n=${count}&name=${encodeURIComponent(name)}`;

/** `path` is a folder, or a file in it if `isFile`. */
export const Files = ({ bucket, path, isFile }: { bucket: string; path: string; isFile: boolean }): JSX.Element => {
  const folder = isFile ? parent(path) : path;
  const [filter, setFilter] = useState('');
  const load = (from: number, count: number): Promise<Entries> =>
    ask<Entries>(entriesUrl(bucket, folder, filter, from, count));
  const { data, failure, reload } = useData(() => load(0, PAGE), [bucket, folder, filter]);
  const isLocked = failure?.kind === 'passphrase';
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
      <div class={isFile ? 'split picked' : 'split'}>
        <Drop bucket={bucket} folder={folder}>
          {(total > 0 || filter) && (
            <label class="filter">
              {t.filter}
              <input type="search" value={filter} onInput={(event) => setFilter(event.currentTarget.value)} />
            </label>
          )}
          {isLocked ? (
            <div class="empty">
              <p>
                <Mark state="none">{t.isLocked}</Mark>
              </p>
              <Unlock bucket={bucket} done={reload} />
            </div>
          ) : (
            <Trouble failure={failure} again={reload} />
          )}
          {total > 0 && (
            <table ref={list} onKeyDown={arrows}>
              <Columns />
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

const Columns = (): JSX.Element => (
  <thead>
    <tr>
      <th scope="col">{t.name}</th>
      <th scope="col" class="num">
        {t.size}
      </th>
      <th scope="col" class="wide">
        {t.changed}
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
  const steps = folder ? folder.split('/') : [];
  const { failure, run } = useWork();
  const [names, setNames] = useState(false);
  const add = (files: File[]): void =>
    run(async () => {
      await start(bucket, folder, chosen(files));
      done();
    });
  const title = decode(steps.at(-1) ?? bucket);
  return (
    <header class="head">
      <nav aria-label={t.path} class="crumbs">
        <a href={link('folders')}>{t.folders}</a>
        {steps.length > 0 && <a href={link('folders', bucket)}>{bucket}</a>}
        {steps.slice(0, -1).map((step, at) => (
          <a key={steps.slice(0, at + 1).join('/')} href={link('folders', bucket, ...steps.slice(0, at + 1))}>
            {safe(decode(step))}
          </a>
        ))}
        <Title key={folder}>{safe(title)}</Title>
      </nav>
      <div class="row">
        <button type="button" onClick={() => setNames(true)}>
          {t.newSubfolder}
        </button>
        <Choose label={t.addFiles} take={add} isMain multiple />
        <Choose label={t.addWholeFolder} take={add} isFolder />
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
