// "Export as evidence": a folder with its history as one package, and what its recipient needs.
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { ExportAddress, Moment, NewExport, ReplyWarning, NodePolicy, Witnesses } from '../api-types.ts';
import { Failure, ask } from '../api.ts';
import { Tick } from '../form.tsx';
import { local, safe } from '../format.ts';
import { labelOf } from '../labels.ts';
import { useData } from '../live.ts';
import { Command, CopyButton, Dialog, Mark, More, Trouble, useWork } from '../parts.tsx';
import { useFolder } from '../past.ts';
import { decode, join, named } from '../path.ts';
import { may } from '../role.ts';
import { downloadFrom, saveAs } from '../save.ts';
import { t } from '../texts.ts';
import { PassphraseField, Weakness, randomPassphrase } from './passphrase.tsx';
import { WITNESSES } from './witnesses.tsx';
import { announce } from '../heard.ts';
import { OwnKey } from './own-key.tsx';
import { Warnings } from './warnings.tsx';

/** 7-Zip refuses a longer passphrase. */
const MOST_BYTES = 99;
/** The failures that a package without some contents avoids. */
const LACKING = new Set(['not-kept', 'busy', 'damaged']);

/** `path` is a folder of the bucket, or empty for all of it. Without `moment`, it is the present. */
type Place = { bucket: string; path: string; moment?: Moment };

/** The menu above the files. */
export const MoreOfFolder = (place: Place): JSX.Element | null => {
  const { folder } = useFolder(place.bucket);
  const [exports, setExports] = useState(false);
  if (!folder || folder.locked || !may('whole')) return null;
  return (
    <>
      <More label={t.moreOf(nameOf(place))} isSmall>
        <button type="button" onClick={() => setExports(true)}>
          {t.evidence.title}
        </button>
      </More>
      {exports && <Export {...place} isEncrypted={folder.locked === false} close={() => setExports(false)} />}
    </>
  );
};

const nameOf = ({ bucket, path }: Place): string =>
  path ? join(labelOf(bucket), safe(decode(path))) : labelOf(bucket);

type Begun = { passphrase: string | null; partial: boolean; saving: Promise<ReplyWarning[]> };
type Props = Place & { isEncrypted: boolean };

export const Export = ({ close, ...props }: Props & { close: () => void }): JSX.Element => {
  const [begun, setBegun] = useState<Begun | null>(null);
  return (
    <Dialog title={t.evidence.title} close={close}>
      {begun ? <Saving {...begun} /> : <Question {...props} done={setBegun} />}
      <ForRecipient />
    </Dialog>
  );
};

const Question = ({ isEncrypted, done, ...place }: Props & { done: (begun: Begun) => void }): JSX.Element => {
  const { bucket, path, moment } = place;
  const [encrypts, setEncrypts] = useState(isEncrypted);
  const [trash, setTrash] = useState(false);
  const [chosen, setChosen] = useState(randomPassphrase);
  const { busy, failure, run } = useWork();
  // Closing the dialog stops the export, because nobody would see its passphrase.
  const [closed] = useState(() => new AbortController());
  useEffect(() => () => closed.abort(), []);
  const passphrase = encrypts ? chosen.normalize('NFC') : null;
  const isTooLong = new TextEncoder().encode(passphrase ?? '').length > MOST_BYTES;
  const send = (event: SubmitEvent): void => {
    event.preventDefault();
    const partial = event.submitter?.getAttribute('name') === 'partial';
    const json: NewExport = { bucket, ...named(path), at: moment?.at ?? null, partial, trash, passphrase };
    run(async () => {
      const address = await ask<ExportAddress>('/v1/exports', { method: 'POST', json, signal: closed.signal });
      done({ passphrase, partial, saving: downloadFrom(address) });
    });
  };
  const words = t.evidence;
  const lacks = !!failure && LACKING.has(failure.kind);
  return (
    <form onSubmit={send} autocomplete="off">
      <p>
        {words.explained(nameOf(place))} {moment && words.asOf(local(moment.time))} {path && words.part}
      </p>
      {may('owner') && <Confirmed />}
      {isEncrypted && <p>{words.plain}</p>}
      {!path && <Tick label={words.withTrash} is={trash} set={setTrash} />}
      <Tick label={words.encrypt} is={encrypts} set={setEncrypts} />
      {encrypts && (
        <>
          <PassphraseField label={t.passphrase} value={chosen} change={setChosen} isNew isShown />
          <Weakness passphrase={chosen} />
          <p role="status">
            {isTooLong ? <Mark state="bad">{words.tooLong}</Mark> : <small>{words.encryptText}</small>}
          </p>
        </>
      )}
      {/* The hint of the node names an option of the command line. */}
      <Trouble failure={lacks ? new Failure(failure.kind, failure.message) : failure} isOpen />
      {lacks && <p>{words.partialText}</p>}
      <div class="row">
        <button type="submit" class="main" disabled={busy || isTooLong}>
          {words.now}
        </button>
        {lacks && (
          <button type="submit" name="partial" disabled={isTooLong}>
            {words.partial}
          </button>
        )}
        <span role="status">{busy && <Mark state="busy">{words.working}</Mark>}</span>
      </div>
    </form>
  );
};

/** The node asks its witnesses for each export. */
const Confirmed = (): JSX.Element | null => {
  const { data } = useData(() => ask<Witnesses>('/v1/witnesses'), []);
  if (!data) return null;
  const working = data.witnesses.filter(({ problem }) => !problem).map(({ name }) => name);
  if (working.length > 0) return <p>{t.evidence.asked(working.join(', '))}</p>;
  return (
    <p>
      <Mark state="warn">{data.witnesses.length > 0 ? t.evidence.witnessesFail : t.evidence.noWitness}</Mark>{' '}
      <a href={WITNESSES}>{t.witnesses.title}</a>
    </p>
  );
};

/** The node knows the warnings only when it has sent the whole package. If the dialog is closed before, the frame shows them. */
const Saving = ({ passphrase, partial, saving }: Begun): JSX.Element => {
  const [warnings, setWarnings] = useState<ReplyWarning[] | null>(null);
  const { busy, failure, run } = useWork();
  // The button that had the focus is gone.
  const first = useRef<HTMLParagraphElement>(null);
  useEffect(() => first.current?.focus(), []);
  useEffect(() => run(() => saving.then((all) => (first.current ? setWarnings(all) : announce(all)))), []);
  const state = partial || warnings?.length ? 'warn' : 'ok';
  return (
    <>
      <p ref={first} tabIndex={-1} role="status">
        {busy && <Mark state="busy">{t.evidence.saving}</Mark>}
        {warnings && <Mark state={state}>{partial ? t.evidence.begunPartial : t.evidence.begun}</Mark>}
      </p>
      <Trouble failure={failure} isOpen />
      <Warnings of={warnings ?? []} />
      {passphrase && <p>{t.evidence.keepPassphrase}</p>}
      {passphrase && <Command text={passphrase} />}
    </>
  );
};

const ForRecipient = (): JSX.Element => {
  const { data, failure, reload } = useData(() => ask<NodePolicy>('/v1/log/policy'), [], false);
  const words = t.evidence;
  const vkey = /^(?:log )?(\S+\+\S+)/m.exec(data?.policy ?? '')?.[1];
  return (
    <>
      <h3>{words.recipient}</h3>
      <p>{words.keyText}</p>
      <Trouble failure={failure} again={reload} />
      {data && (
        <div class="row">
          <button type="button" onClick={() => saveAs('log.policy', data.policy)}>
            {words.saveKey}
          </button>
          <CopyButton text={data.policy} label={words.copyKey} />
        </div>
      )}
      {vkey && <OwnKey vkey={vkey} />}
      <p>
        {words.checkText}{' '}
        <a href="/ui/check.html" download="check.html">
          {words.saveChecker}
        </a>
      </p>
    </>
  );
};
