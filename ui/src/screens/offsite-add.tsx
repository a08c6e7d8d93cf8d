// The form that sets up the offsite store. It ends by saving the recovery file.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { OffsiteAdded } from '../api-types.ts';
import { ask, goneSince } from '../api.ts';
import { Command, Dialog, Mark, Trouble, useWork } from '../parts.tsx';
import { saveAs } from '../save.ts';
import { t } from '../texts.ts';
import { words } from '../texts/offsite.ts';

const FILE = 'wizefs.rescue';

/** The sentence for a failure of the store. The page calls its own node unreachable, too. */
export const problemOf = ({ kind }: { kind: string }): string =>
  (!goneSince.value && words.problems[kind as keyof typeof words.problems]) || words.problems.failed;

const isS3 = (address: string): boolean => /^\s*https?:/i.test(address);

type Props = { present: string | null; name?: string; done: () => void; close: () => void };

/** With a `present` store, the form changes its key, and gives its recovery file again. */
export const AddStore = ({ present, name, done, close }: Props): JSX.Element => {
  const { busy, failure, run } = useWork();
  const [address, setAddress] = useState(present ?? '');
  const [added, setAdded] = useState<OffsiteAdded | null>(null);
  if (added) return <Recovery added={added} close={close} />;
  const send = (event: Event): void => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    const field = (key: string): string | undefined => (form.get(key) as string | null)?.trim();
    const [id, secret, region, days] = ['id', 'secret', 'region', 'days'].map(field);
    const key = id || secret ? `${id}\n${secret}` : null;
    const json = { store: address.trim(), name, key, region: region || null, keep: days ? Number(days) : null };
    run(() => ask<OffsiteAdded>('/v1/offsite', { method: 'PUT', json }).then(setAdded).finally(done));
  };
  const title = present ? (isS3(present) ? words.add.change : words.add.keep) : words.add.title;
  const isOfStore = !!failure && failure.kind !== 'failed' && failure.kind in words.problems;
  return (
    <Dialog title={title} close={close}>
      <form onSubmit={send} autocomplete="off">
        <label>
          {words.add.address}
          <input
            value={address}
            required
            readOnly={!!present}
            spellcheck={false}
            onInput={(event) => setAddress(event.currentTarget.value)}
          />
        </label>
        {!present && (
          <p>
            <small>{words.add.example}</small>
          </p>
        )}
        {isS3(address) && (
          <>
            <label>
              {words.add.id}
              <input name="id" required={!present} spellcheck={false} />
            </label>
            <label>
              {words.add.secret}
              <input name="secret" type="password" required={!present} />
            </label>
            <label>
              {words.add.region}
              <input name="region" spellcheck={false} />
            </label>
          </>
        )}
        {!present && (
          <label>
            {words.add.days}
            <input name="days" type="number" min="1" max="36500" defaultValue="365" />
          </label>
        )}
        <Trouble failure={failure} text={isOfStore ? problemOf(failure) : undefined} isOpen />
        <div class="row">
          <button type="submit" class="main" disabled={busy}>
            {title}
          </button>
          <button type="button" onClick={close}>
            {t.cancel}
          </button>
        </div>
      </form>
    </Dialog>
  );
};

export const RescueCommand = ({ store }: { store: string }): JSX.Element => (
  <>
    <p>{words.add.rescue}</p>
    <Command text={`wizefs offsite rescue ${FILE}${isS3(store) ? ' --keyfile KEY' : ''}`} />
  </>
);

/** For a new store, the dialog does not close without saving the file. */
const Recovery = ({ added, close }: { added: OffsiteAdded; close: () => void }): JSX.Element => {
  const [isSaved, setSaved] = useState(!added.new);
  const save = (): void => {
    saveAs(FILE, added.recovery ?? '');
    setSaved(true);
  };
  const leave = (): void => {
    if (!isSaved) save();
    close();
  };
  return (
    <Dialog title={words.add.keep} close={leave}>
      <p>
        {words.add.keepText} {isS3(added.store) && words.add.keepKey}
      </p>
      {added.present.length > 0 && <p>{words.add.present(added.present.join(', '))}</p>}
      {!added.conditional && (
        <p>
          <Mark state="warn">{words.add.isWeak}</Mark>
        </p>
      )}
      <RescueCommand store={added.store} />
      <div class="row">
        <button type="button" class="main" onClick={save}>
          {words.add.keep}
        </button>
        <button type="button" disabled={!isSaved} onClick={close}>
          {t.close}
        </button>
      </div>
    </Dialog>
  );
};
