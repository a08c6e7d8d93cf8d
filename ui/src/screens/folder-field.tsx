// A field for a folder of the node's computer, which can be typed or picked.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Places } from '../api-types.ts';
import { ask } from '../api.ts';
import { safe } from '../format.ts';
import { useData } from '../live.ts';
import { Trouble } from '../parts.tsx';
import { t } from '../texts.ts';
import { care } from '../texts/care.ts';

const words = care.picker;

/** Where desktops and administrators mount disks. */
const OF_DISKS = ['/media', '/run/media', '/mnt'];

/** Without a path, it is the home folder. */
const placesIn = (path = ''): Promise<Places> => ask<Places>(`/v1/places?path=${encodeURIComponent(path)}`);

/** The node takes only absolute paths. */
export const expanded = async (typed: string): Promise<string> => {
  const path = typed.trim();
  return /^~(\/|$)/.test(path) ? (await placesIn()).path + path.slice(1) : path;
};

const withDisks = async (): Promise<string[]> => {
  const asked = await Promise.allSettled(OF_DISKS.map((path) => placesIn(path)));
  return asked.flatMap((it) => (it.status === 'fulfilled' && it.value.places.length > 0 ? it.value.path : []));
};

const Picker = ({ pick }: { pick: (folder: Places) => void }): JSX.Element => {
  const [path, setPath] = useState('');
  const { data, failure } = useData(() => placesIn(path), [path], false);
  const disks = useData(withDisks, [], false).data ?? [];
  const open = (label: string, to: string): JSX.Element => (
    <button key={to} type="button" class="plain" onClick={() => setPath(to)}>
      {label}
    </button>
  );
  return (
    <div class="picker" role="group" aria-label={words.browse}>
      <div class="row">
        {open(words.home, '')}
        {disks.map((folder) => open(folder, folder))}
        {data?.parent && open(t.folderAbove, data.parent)}
      </div>
      <Trouble failure={failure} />
      {data && (
        <>
          <p class="copy">
            <code>{safe(data.path)}</code>
          </p>
          <ul>
            {data.places.map(
              (place) => !place.archive && <li key={place.path}>{open(safe(place.name), place.path)}</li>,
            )}
          </ul>
          <button type="button" onClick={() => pick(data)}>
            {words.use}
          </button>
        </>
      )}
    </div>
  );
};

type Props = {
  label: string;
  value: string;
  set: (value: string) => void;
  /** The name of a folder that is meant inside the picked one. */
  inside?: string;
  /** That one is only meant if it exists. */
  ifThere?: boolean;
};

export const FolderField = ({ label, value, set, inside, ifThere }: Props): JSX.Element => {
  const [picks, setPicks] = useState(false);
  const pick = ({ path, places }: Places): void => {
    const isAbove = ifThere ? places.some(({ name }) => name === inside) : inside && !path.endsWith(`/${inside}`);
    set(isAbove ? `${path.replace(/\/$/, '')}/${inside}` : path);
    setPicks(false);
  };
  return (
    <>
      <label>
        {label}
        <input value={value} required spellcheck={false} onInput={(event) => set(event.currentTarget.value)} />
      </label>
      <button type="button" aria-expanded={picks} onClick={() => setPicks(!picks)}>
        {words.browse}
      </button>
      {picks && <Picker pick={pick} />}
    </>
  );
};
