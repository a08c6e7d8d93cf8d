// The form that sets up the offsite store. It ends by saving the recovery file.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { OffsiteAdded, OffsiteRecovery, OffsiteStore } from '../api-types.ts';
import { Failure, Silence, ask, post } from '../api.ts';
import { Tick } from '../form.tsx';
import { Dialog, Trouble, useWork } from '../parts.tsx';
import { saveAs } from '../save.ts';
import { t } from '../texts.ts';
import { care } from '../texts/care.ts';
import { words } from '../texts/offsite.ts';
import type { Warned } from '../heard.ts';
import { FolderField, expanded } from './folder-field.tsx';
import { Warnings } from './warnings.tsx';

const FILE = 'wizefs.rescue';
/** The folder of a new store, inside the one that is picked. */
export const INSIDE = 'wizefs-backup';
const DAY = 86_400;

const isS3 = (address: string): boolean => /^\s*https?:/i.test(address);

/** The sentence for a failure of the store. */
export const problemOf = (failure: { kind: string }, store: string): string => {
  const { kind } = failure;
  if (failure instanceof Silence) return words.problems.failed;
  if (kind === 'unauthorised' && !isS3(store)) return words.add.notWritable;
  return words.problems[kind as keyof typeof words.problems] ?? words.problems.failed;
};

/** Until this is done, the node reports a problem. */
export const saveRecovery = async (): Promise<void> =>
  saveAs(FILE, (await post<OffsiteRecovery>('/v1/offsite/recovery')).recovery);

const MOST_BYTES = 64 << 10;

/** A recovery file may have been saved again by an editor of Windows. */
export const recoveryIn = async (form: FormData): Promise<string | null> => {
  const file = form.get('file') as File | null;
  if (!file) return null;
  if (file.size > MOST_BYTES) throw new Failure('usage', care.rescue.notAFile);
  const bytes = new Uint8Array(await file.arrayBuffer());
  const encoding = { 0xff: 'utf-16le', 0xfe: 'utf-16be' }[bytes[0] ?? 0] ?? 'utf-8';
  return new TextDecoder(encoding).decode(bytes);
};

export const RecoveryField = (): JSX.Element => (
  <>
    <label>
      {care.rescue.file}
      <input name="file" type="file" required />
    </label>
    <p>
      <small>{care.rescue.fileWhy}</small>
    </p>
  </>
);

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

/** A store that is set up already, or which one is added. */
export type Subject = OffsiteStore | 'first' | 'further';

/** The fields that depend on what the store is. */
const Rules = ({ of, address, continues }: { of: Subject; address: string; continues: boolean }): JSX.Element => {
  const present = typeof of === 'string' ? null : of;
  const away = present?.away && present.away % DAY === 0 ? present.away / DAY : '';
  // An earlier backup may have older versions than a new one would keep.
  const days = present || continues ? (present?.keep ?? '') : 365;
  const [isShorter, setShorter] = useState(false);
  const compare = ({ value }: HTMLInputElement): void =>
    setShorter((!!present || continues) && value !== '' && Number(value) < (present?.keep ?? Infinity));
  return (
    <>
      {of === 'further' && (
        <label>
          {words.add.name}
          <input name="name" required pattern="[a-z0-9][a-z0-9\-]*" spellcheck={false} />
        </label>
      )}
      {isS3(address) ? (
        <>
          <KeyFields isRequired={!isS3(present?.store ?? '')} />
          <label>
            {words.add.region}
            <input name="region" spellcheck={false} />
          </label>
        </>
      ) : (
        <label>
          {words.add.away}
          <input name="away" type="number" min="1" max="365" defaultValue={of === 'further' ? 14 : away} />
        </label>
      )}
      <label>
        {words.add.days}
        <input
          key={days}
          name="days"
          type="number"
          min="1"
          max="36500"
          defaultValue={days}
          onInput={(event) => compare(event.currentTarget)}
        />
      </label>
      {isShorter && (
        <label class="tick">
          <input type="checkbox" required />
          {words.add.dropOlder}
        </label>
      )}
    </>
  );
};

const requestOf = async (form: FormData, of: Subject, address: string): Promise<object> => {
  const field = (key: string): string | undefined => (form.get(key) as string | null)?.trim();
  const [id, secret, region, days, away] = ['id', 'secret', 'region', 'days', 'away'].map(field);
  return {
    store: await expanded(address),
    name: typeof of === 'string' ? field('name') : of.name,
    key: id || secret ? `${id}\n${secret}` : null,
    region: region || null,
    keep: days ? Number(days) : null,
    keep_all: !days,
    away: away ? Number(away) * DAY : null,
    recovery: await recoveryIn(form),
  };
};

/** The refusals that a takeover ends: another computer has written to the store, or a copy of it lacks versions. */
const BEFORE_TAKEOVER = new Set(['busy', 'not-kept']);

/** `names` are those of the present stores. */
type Props = { of: Subject; names: string[]; done: () => void; close: () => void };

/** Each use of this form ends with the recovery file. */
export const StoreForm = ({ of, names, done, close }: Props): JSX.Element => {
  const { busy, failure, run } = useWork();
  const isNew = typeof of === 'string';
  const [address, setAddress] = useState(isNew ? '' : of.store);
  const [continues, setContinues] = useState(false);
  const [takesOver, setTakesOver] = useState(false);
  const [added, setAdded] = useState<(OffsiteAdded & Warned) | null>(null);
  if (added) return <Recovery added={added} done={done} close={close} />;

  const send = (event: Event): void => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    run(async () => {
      // The node would change that store.
      if (names.includes(String(form.get('name')))) throw new Failure('name-taken', 'choose another name');
      const json = { ...(await requestOf(form, of, address)), take_over: takesOver };
      await ask<OffsiteAdded>('/v1/offsite', { method: 'PUT', json, showsWarnings: true }).then(setAdded).finally(done);
    });
  };
  const title = isNew ? { first: words.add.title, further: words.add.further }[of] : words.add.change;
  const isOfStore = !!failure && failure.kind !== 'failed' && failure.kind in words.problems;
  const mayTakeOver = takesOver || ((!isNew || continues) && BEFORE_TAKEOVER.has(failure?.kind ?? ''));
  return (
    <Dialog title={title} close={close}>
      <form onSubmit={send} autocomplete="off">
        <FolderField
          label={words.add.address}
          value={address}
          set={setAddress}
          inside={INSIDE}
          ifThere={!isNew || continues}
        />
        <p>
          <small>{isNew ? words.add.example : words.add.moved}</small>
        </p>
        <Rules of={of} address={address} continues={continues} />
        {isNew && <Tick label={words.add.continues} is={continues} set={setContinues} />}
        {continues && of === 'first' && <RecoveryField />}
        <Trouble failure={failure} text={isOfStore ? problemOf(failure, address) : undefined} isOpen />
        {mayTakeOver && <Tick label={words.add.takeOver} is={takesOver} set={setTakesOver} />}
        <div class="row">
          <button type="submit" class="main" disabled={busy}>
            {isNew ? title : words.add.save}
          </button>
          <button type="button" onClick={close}>
            {t.cancel}
          </button>
        </div>
      </form>
    </Dialog>
  );
};

type RecoveryProps = { added: OffsiteAdded & Warned; done: () => void; close: () => void };

/** For a new store, the dialog does not close without saving the file. */
const Recovery = ({ added, done, close }: RecoveryProps): JSX.Element => {
  const [isSaved, setSaved] = useState(!added.new);
  const { failure, run } = useWork();
  const save = (): void =>
    run(async () => {
      await saveRecovery();
      setSaved(true);
      done();
    });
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
      <Trouble failure={failure} />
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
