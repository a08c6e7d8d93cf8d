// "Which folder do you want to be able to prove?": one that is there, a zip archive, or a new one.
import { signal } from '@preact/signals';
import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Place, Places } from '../api-types.ts';
import { ask, post } from '../api.ts';
import { PatternField, patternsIn } from '../form.tsx';
import { safe } from '../format.ts';
import { loadBuckets, setLabel } from '../labels.ts';
import { useData } from '../live.ts';
import { FromOthers, useOthers } from '../others.tsx';
import { Mark, Title, Trouble, useWork } from '../parts.tsx';
import { go } from '../route.ts';
import { notice } from '../session.ts';
import { t } from '../texts.ts';
import { inBase64, useNewPassphrase } from './passphrase.tsx';
import { connect } from './recording.tsx';
import { remember } from './recovery.tsx';

/** A name for the folder on the ledger: only these characters, and none that another folder has. */
export const nameFor = (place: string, taken: string[]): string => {
  const plain = place
    .normalize('NFKD')
    .replace(/\p{M}/gu, '')
    .replaceAll('ß', 'ss')
    .replace(/[^A-Za-z0-9._-]+/g, '-')
    .replace(/^[.-]+|-+$/g, '')
    .slice(0, 60);
  const first = plain || 'folder';
  let name = first;
  for (let count = 2; taken.includes(name); count += 1) name = `${first}-${count}`;
  return name;
};

const taken = async (): Promise<string[]> => (await loadBuckets()).buckets.map((bucket) => bucket.origin);

/** Show a new folder under the name that it was given, with a number if that is taken. A label that is refused stops nothing. */
const keepName = async (origin: string, name: string): Promise<void> => {
  const { buckets, labels = {} } = await loadBuckets();
  const names = new Set([...buckets.map((bucket) => bucket.origin), ...Object.values(labels)]);
  let label = name.trim();
  for (let count = 2; label !== origin && names.has(label); count += 1) label = `${name.trim()} ${count}`;
  await setLabel(origin, label).catch(notice);
};

/** What a folder needs to be made: the passphrase in the form of the node, if it is to be encrypted. */
type Wanted = { encrypts: boolean; passphrase: string | null; exclude: string[] };

const keyOf = ({ encrypts, passphrase }: Wanted): { passphrase?: string } =>
  encrypts && passphrase ? { passphrase: inBase64(passphrase) } : {};

/** An encrypted folder gets its recovery file first. */
const leave = (origin: string, { encrypts, passphrase }: Wanted, next: string): void => {
  if (!encrypts || !passphrase) return go(next, origin);
  remember(origin, passphrase);
  return go('recovery', origin, next);
};

/** Whether this page is adding a folder. The node lists the folder before that is done. */
export const isAdding = signal(false);

const useAdding = (): ReturnType<typeof useWork> => {
  const work = useWork();
  const run = (add: () => Promise<unknown>): void => {
    isAdding.value = true;
    work.run(() =>
      add().finally(() => {
        isAdding.value = false;
      }),
    );
  };
  return { ...work, run };
};

export const AddFolder = (): JSX.Element => {
  const [isNew, setIsNew] = useState(false);
  const [encrypts, setEncrypts] = useState(false);
  const [exclude, setExclude] = useState<string[]>([]);
  const { fields, chosen } = useNewPassphrase();
  useOthers();
  const wanted = { encrypts, passphrase: chosen, exclude };
  // Each tab has its own, empty field.
  const choose = (wantsNew: boolean): void => {
    if (wantsNew !== isNew) setExclude([]);
    setIsNew(wantsNew);
  };
  const options = (
    <>
      <label class="tick">
        <input type="checkbox" checked={encrypts} onChange={(event) => setEncrypts(event.currentTarget.checked)} />
        {t.encrypt}
      </label>
      {encrypts && (
        <div class="narrow">
          <p>{t.encryptText}</p>
          {fields}
        </div>
      )}
      <details class="narrow">
        <summary>{t.exclude}</summary>
        <PatternField set={(text) => setExclude(patternsIn(text))} />
      </details>
    </>
  );
  return (
    <>
      <Title>{t.whichFolder}</Title>
      <p>{t.whichFolderWhy}</p>
      <p>{t.keeping.takesSpace}</p>
      <FromOthers addsFolder />
      <div class="tabs" role="group" aria-label={t.whichFolder}>
        <button type="button" aria-pressed={!isNew} onClick={() => choose(false)}>
          {t.oneOfMine}
        </button>
        <button type="button" aria-pressed={isNew} onClick={() => choose(true)}>
          {t.aNewOne}
        </button>
      </div>
      {isNew ? (
        <NewFolder wanted={wanted}>{options}</NewFolder>
      ) : (
        <>
          {options}
          <Choose wanted={wanted} />
        </>
      )}
    </>
  );
};

const NewFolder = ({ wanted, children }: { wanted: Wanted; children: ComponentChildren }): JSX.Element => {
  const { busy, failure, run } = useAdding();
  const [name, setName] = useState('');
  const send = (event: Event): void => {
    event.preventDefault();
    run(async () => {
      const origin = nameFor(name, await taken());
      await post('/v1/buckets', { origin, exclude: wanted.exclude, ...keyOf(wanted) });
      await connect(origin, keyOf(wanted));
      await keepName(origin, name);
      leave(origin, wanted, 'folders');
    });
  };
  return (
    <form class="narrow" onSubmit={send}>
      <label>
        {t.nameOfFolder}
        <input value={name} onInput={(event) => setName(event.currentTarget.value)} required autocomplete="off" />
      </label>
      {children}
      <Trouble failure={failure} />
      <button type="submit" class="main" disabled={busy || (wanted.encrypts && !wanted.passphrase)}>
        {t.makeFolder}
      </button>
    </form>
  );
};

/** The folders of this computer, as the node sees them. */
const Choose = ({ wanted }: { wanted: Wanted }): JSX.Element => {
  const [path, setPath] = useState('');
  const { busy, failure, run } = useAdding();
  const { data, failure: unread } = useData(
    () => ask<Places>(`/v1/places?path=${encodeURIComponent(path)}`),
    [path],
    false,
  );
  const choose = (place: string): void =>
    run(async () => {
      const name = place.split('/').at(-1) ?? '';
      const origin = nameFor(name, await taken());
      await post('/v1/buckets?detached=true&mount=true', {
        origin,
        from: place,
        exclude: wanted.exclude,
        ...keyOf(wanted),
      });
      await keepName(origin, name);
      leave(origin, wanted, 'begun');
    });
  const waits = busy || (wanted.encrypts && !wanted.passphrase);
  const places = data?.places.filter((place) => !(wanted.encrypts && place.archive)) ?? [];
  const label = wanted.encrypts ? t.encryptFolder : t.recordFolder;
  return (
    <section class="choose">
      <Trouble failure={unread} again={() => setPath('')} />
      {data && (
        <>
          <header class="row">
            <button type="button" disabled={!data.parent} onClick={() => setPath(data.parent ?? '')}>
              {t.folderAbove}
            </button>
            <code>{safe(data.path)}</code>
          </header>
          <Trouble failure={failure} />
          <ul class="places">
            {places.map((place) => (
              <OnePlace
                key={place.path}
                place={place}
                label={label(safe(place.name))}
                open={() => setPath(place.path)}
                choose={() => choose(place.path)}
                busy={waits}
              />
            ))}
          </ul>
          {places.length === 0 && <p>{t.noPlaces}</p>}
          {data.usable && (
            <button type="button" class="main" disabled={waits} onClick={() => choose(data.path)}>
              {label(safe(data.path.split('/').at(-1) ?? ''))}
            </button>
          )}
          <p>
            <small>{wanted.encrypts ? t.encryptCopies : t.staysThere}</small>
          </p>
        </>
      )}
    </section>
  );
};

type PlaceProps = { place: Place; label: string; open: () => void; choose: () => void; busy: boolean };

const OnePlace = ({ place, label, open, choose, busy }: PlaceProps): JSX.Element => {
  const name = safe(place.name);
  return (
    <li>
      {place.archive ? (
        <span>{name}</span>
      ) : (
        <button type="button" class="plain" onClick={open}>
          {name}
        </button>
      )}
      {place.used ? (
        <Mark state="none">{t.alreadyHere}</Mark>
      ) : (
        <button type="button" disabled={busy} onClick={choose} aria-label={label}>
          {t.record}
        </button>
      )}
    </li>
  );
};
