// The form that sets up the offsite store. It ends by saving the recovery file.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { OffsiteAdded } from '../api-types.ts';
import { ask, goneSince } from '../api.ts';
import { Dialog, Trouble, useWork } from '../parts.tsx';
import { saveAs } from '../save.ts';
import { t } from '../texts.ts';
import { words } from '../texts/offsite.ts';
import { safe } from '../format.ts';
import type { Warned } from '../heard.ts';
import { FolderField, expanded } from './folder-field.tsx';
import { Warnings } from './warnings.tsx';

const FILE = 'wizefs.rescue';
/** The folder of a new store, inside the one that is picked. */
const INSIDE = 'wizefs-backup';
const DAY = 86_400;

const isS3 = (address: string): boolean => /^\s*https?:/i.test(address);

/** The sentence for a failure of the store. The page calls its own node unreachable, too. */
export const problemOf = ({ kind }: { kind: string }, store: string): string => {
  if (goneSince.value) return words.problems.failed;
  if (kind === 'unauthorised' && !isS3(store)) return words.add.notWritable;
  return words.problems[kind as keyof typeof words.problems] ?? words.problems.failed;
};

type Props = { present: string | null; name?: string; isFurther?: boolean; done: () => void; close: () => void };

export const KeyFields = ({ isRequired }: { isRequired: boolean }): JSX.Element => (
  <>
    <label>
      {words.add.id}
      <input name="id" required={isRequired} spellcheck={false} />
    </label>
    <label>
      {words.add.secret}
      <input name="secret" type="password" required={isRequired} />
    </label>
  </>
);

const FurtherFields = ({ mayBeAway }: { mayBeAway: boolean }): JSX.Element => (
  <>
    <label>
      {words.add.name}
      <input name="name" required pattern="[a-z0-9][a-z0-9\-]*" spellcheck={false} />
    </label>
    {mayBeAway && (
      <label>
        {words.add.away}
        <input name="away" type="number" min="1" max="365" defaultValue="14" />
      </label>
    )}
  </>
);

/** With a `present` store, the form changes its key, and gives its recovery file again. */
export const AddStore = ({ present, name, isFurther, done, close }: Props): JSX.Element => {
  const { busy, failure, run } = useWork();
  const [address, setAddress] = useState(present ?? '');
  const [added, setAdded] = useState<(OffsiteAdded & Warned) | null>(null);
  if (added) return <Recovery added={added} close={close} />;
  const send = (event: Event): void => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    const field = (key: string): string | undefined => (form.get(key) as string | null)?.trim();
    const [id, secret, region, days, away] = ['id', 'secret', 'region', 'days', 'away'].map(field);
    const key = id || secret ? `${id}\n${secret}` : null;
    const json = { name: name ?? field('name'), key, region: region || null, keep: days ? Number(days) : null };
    run(async () => {
      const all = { ...json, store: await expanded(address), away: away ? Number(away) * DAY : null };
      await ask<OffsiteAdded>('/v1/offsite', { method: 'PUT', json: all, showsWarnings: true })
        .then(setAdded)
        .finally(done);
    });
  };
  const adding = isFurther ? words.add.further : words.add.title;
  const title = present ? (isS3(present) ? words.add.change : words.add.keep) : adding;
  const isOfStore = !!failure && failure.kind !== 'failed' && failure.kind in words.problems;
  return (
    <Dialog title={title} close={close}>
      <form onSubmit={send} autocomplete="off">
        {present ? (
          <p class="copy">
            <code>{safe(present)}</code>
          </p>
        ) : (
          <>
            <FolderField label={words.add.address} value={address} set={setAddress} inside={INSIDE} />
            <p>
              <small>{words.add.example}</small>
            </p>
          </>
        )}
        {isFurther && <FurtherFields mayBeAway={!isS3(address)} />}
        {isS3(address) && (
          <>
            <KeyFields isRequired={!present} />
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
        <Trouble failure={failure} text={isOfStore ? problemOf(failure, address) : undefined} isOpen />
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

/** For a new store, the dialog does not close without saving the file. */
const Recovery = ({ added, close }: { added: OffsiteAdded & Warned; close: () => void }): JSX.Element => {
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
      <Warnings of={added.warning_list} />
      <p>{words.add.rescue}</p>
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
