// Sites: those that this node serves, and publishing a folder by dropping it.
import type { JSX } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import type { Published, Site, Sites as AllSites } from '../api-types.ts';
import { Failure, ask, upload } from '../api.ts';
import { Ask, Choose } from '../form.tsx';
import { number, safe, size } from '../format.ts';
import { useData } from '../live.ts';
import { Command, Mark, Title, Trouble, useWork } from '../parts.tsx';
import { encode } from '../path.ts';
import { link } from '../route.ts';
import { t } from '../texts.ts';
import { type Item, chosen, dropped } from '../upload.ts';

/** A site before it is published. `base` is its public address, if links to it are to be changed. */
type Draft = { name: string; items: Item[]; hidden: number; base: string | null };

const MOST_FILES = 100_000;

/** The node leaves these out, so they are not even sent: `.git` can be larger than the site. */
const isHidden = (path: string): boolean =>
  path.split('/').some((part) => part.startsWith('.') && part !== '.well-known');

/** A single folder is the top of the site, and suggests its name. */
const draftOf = (given: Item[]): Draft => {
  const first = `${given[0]?.path.split('/')[0]}/`;
  const top = given.every(({ path }) => path.startsWith(first)) ? first : '';
  const items = given
    .map(({ file, path }) => ({ file, path: path.slice(top.length) }))
    .filter(({ path }) => !isHidden(path));
  if (items.length === 0) throw new Failure('no-files', 'there is no file to publish');
  if (items.length > MOST_FILES) throw new Failure('too-large', 'a site has at most 100,000 files');
  const words =
    top
      .toLowerCase()
      .normalize('NFD')
      .replace(/\p{M}/gu, '')
      .match(/[a-z0-9]+/g) ?? [];
  return { name: words.join('-'), items, hidden: given.length - items.length, base: null };
};

export const Sites = (): JSX.Element => {
  const { data, failure, reload } = useData(() => ask<AllSites>('/v1/sites'), []);
  const { failure: unread, run } = useWork();
  const [draft, setDraft] = useState<Draft | null>(null);
  const [last, setLast] = useState<Draft | null>(null);
  const take = (items: Item[] | Promise<Item[]>): void => run(async () => setDraft(draftOf(await items)));
  const drop = (event: DragEvent): void => {
    event.preventDefault();
    if (event.dataTransfer) take(dropped(event.dataTransfer).then(({ items }) => items));
  };
  const done = (published: Draft): void => {
    setLast(published);
    reload();
  };
  return (
    <div onDragOver={(event) => event.preventDefault()} onDrop={drop}>
      <header class="head">
        <Title>{t.screens.sites}</Title>
      </header>
      <p>{t.sites.explained}</p>
      <div class="zone">
        <p>{t.sites.drop}</p>
        <Choose label={t.sites.choose} isFolder take={(files) => take(chosen(files))} />
      </div>
      <Trouble failure={failure ?? unread} />
      <div role="status">
        {last && (
          <p>
            <Mark state="ok">{t.sites.published(last.name)}</Mark>
          </p>
        )}
        {!!last?.hidden && <p>{t.sites.hiddenLeftOut(last.hidden)}</p>}
        {last?.base && (
          <p>
            <Mark state="warn">{t.sites.linksLeave(safe(last.base))}</Mark>
          </p>
        )}
      </div>
      {last?.base && (
        <button type="button" onClick={() => setDraft(last)}>
          {t.sites.keepLinks}
        </button>
      )}
      <ul class="cards">
        {data?.sites.map((site) => (
          <Card key={site.name} site={site} reload={reload} />
        ))}
      </ul>
      <details>
        <summary>{t.sites.forOthers}</summary>
        <p>{t.sites.forOthersText}</p>
        <Command text="wizefs stop; wizefs node --site-listen 127.0.0.1:8080 --name example.org" />
        <p>{t.sites.followText}</p>
        <Command text="wizefs follow https://blog.example.org/" />
      </details>
      {draft && data && <Publish draft={draft} sites={data.sites} close={() => setDraft(null)} done={done} />}
    </div>
  );
};

const Card = ({ site, reload }: { site: Site; reload: () => void }): JSX.Element => {
  const { failure, run } = useWork();
  const change = site.served ? { method: 'DELETE' } : { method: 'PUT', json: { serve: true } };
  return (
    <li class="card">
      <h2>{site.name}</h2>
      <p>
        {site.served && site.url ? (
          <a href={site.url} target="_blank" rel="noreferrer">
            {site.url}
          </a>
        ) : (
          <Mark state="none">{t.sites.stopped}</Mark>
        )}
      </p>
      {site.from && <p class="where">{t.sites.copyOf(safe(site.from))}</p>}
      <Trouble failure={failure} />
      <div class="row">
        <a class="button" href={link('folders', site.name)}>
          {t.sites.files}
        </a>
        <button type="button" onClick={() => run(() => ask(`/v1/buckets/${site.name}/site`, change).then(reload))}>
          {site.served ? t.sites.stop : t.sites.start}
        </button>
      </div>
    </li>
  );
};

type PublishProps = { draft: Draft; sites: Site[]; close: () => void; done: (published: Draft) => void };

const Publish = ({
  draft: { items, hidden, base, name: suggested },
  sites,
  close,
  done,
}: PublishProps): JSX.Element => {
  const [name, setName] = useState(suggested);
  const [sent, setSent] = useState(0);
  const stop = useMemo(() => new AbortController(), []);
  useEffect(() => () => stop.abort(), []);
  const bytes = items.reduce((sum, { file }) => sum + file.size, 0);
  const replaces = sites.some((site) => site.name === name && site.filled && !site.from);
  const send = async (): Promise<void> => {
    const form = new FormData();
    for (const { file, path } of items) form.append('filename', file, encode(path));
    const url = `/v1/sites/${name}${base ? `?base=${encodeURIComponent(base)}` : ''}`;
    const reply = await upload(url, form, { sent: setSent, signal: stop.signal }).finally(() => setSent(0));
    done({ name, items, hidden, base: (JSON.parse(reply) as Published).links_to ?? null });
  };
  const title = t.sites.publishTitle(t.files(items.length, number(items.length)), size(bytes));
  return (
    <Ask title={title} action={replaces ? t.sites.replace(name) : t.sites.publish} send={send} close={close}>
      <label>
        {t.sites.name}
        <input
          value={name}
          required
          pattern="[a-z0-9]([a-z0-9\-]{0,61}[a-z0-9])?"
          onInput={(event) => setName(event.currentTarget.value)}
        />
      </label>
      <p role="status">{replaces && <Mark state="warn">{t.sites.replaces(name)}</Mark>}</p>
      {!items.some(({ path }) => path === 'index.html') && (
        <p>
          <Mark state="warn">{t.sites.noIndex}</Mark>
        </p>
      )}
      {sent > 0 && <progress max={bytes} value={sent} aria-label={t.upload} />}
    </Ask>
  );
};
