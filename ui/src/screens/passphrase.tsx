// Folders that only a passphrase opens: choosing one, unlocking, changing it, and opening them when it is lost.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { Failure, ask, failureOf, post } from '../api.ts';
import { labelOf } from '../labels.ts';
import { Dialog, Mark, Trouble, useWork } from '../parts.tsx';
import { t } from '../texts.ts';

const base64 = (bytes: Uint8Array): string => btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));

/** A passphrase as the node takes it: the same letters are the same bytes, whatever the keyboard makes of them. */
export const inBase64 = (passphrase: string): string => base64(new TextEncoder().encode(passphrase.normalize('NFC')));

/** 80 random bits that can be read out on the phone: 32 signs, without those that look alike. */
export const randomPassphrase = (): string => {
  const signs = Array.from(
    crypto.getRandomValues(new Uint8Array(16)),
    (byte) => 'abcdefghijkmnpqrstuvwxyz23456789'[byte % 32],
  );
  return signs.join('').replace(/.{4}(?!$)/g, '$&-');
};

type FieldProps = { label: string; value: string; change: (value: string) => void; isNew?: boolean; isShown?: boolean };

export const PassphraseField = ({ label, value, change, isNew, isShown }: FieldProps): JSX.Element => {
  const common = {
    value,
    required: true,
    spellcheck: false,
    autocomplete: isNew ? 'new-password' : 'current-password',
    onInput: (event: { currentTarget: HTMLInputElement }): void => change(event.currentTarget.value),
  } as const;
  return (
    <label>
      {label}
      {isShown ? <input type="text" {...common} /> : <input type="password" {...common} />}
    </label>
  );
};

/** The warning under a new passphrase that is easy to guess. The node has the same limits. */
export const Weakness = ({ passphrase }: { passphrase: string }): JSX.Element => {
  const letters = Array.from(passphrase.normalize('NFC').trim());
  const isWeak = passphrase !== '' && (letters.length < 12 || new Set(letters).size < 5);
  return <p role="status">{isWeak && <Mark state="warn">{t.passphraseWeak}</Mark>}</p>;
};

/** The two fields for a new passphrase, and what was typed if both are the same. */
export const useNewPassphrase = (): { fields: JSX.Element; chosen: string | null } => {
  const [first, setFirst] = useState('');
  const [again, setAgain] = useState('');
  const [isShown, setShown] = useState(false);
  const fields = (
    <>
      <PassphraseField label={t.newPassphrase} value={first} change={setFirst} isNew isShown={isShown} />
      <Weakness passphrase={first} />
      <PassphraseField label={t.passphraseAgain} value={again} change={setAgain} isNew isShown={isShown} />
      <label class="tick">
        <input type="checkbox" checked={isShown} onChange={(event) => setShown(event.currentTarget.checked)} />
        {t.showPassphrase}
      </label>
      <p role="status">{again !== '' && first !== again && <Mark state="bad">{t.passphrasesDiffer}</Mark>}</p>
    </>
  );
  return { fields, chosen: first !== '' && first === again ? first : null };
};

type Open = (passphrase: string) => Promise<unknown>;
type UnlockProps = { bucket: string; done: () => void; open?: Open };

/** The button that asks for the passphrase, and connects the folder with it. */
export const Unlock = ({ bucket, done, open }: UnlockProps): JSX.Element => {
  const [asks, setAsks] = useState(false);
  const [isLost, setLost] = useState(false);
  const close = (): void => {
    setAsks(false);
    setLost(false);
  };
  const connect: Open =
    open ?? ((passphrase) => post(`/v1/buckets/${bucket}/mount?at_start=true`, { passphrase: inBase64(passphrase) }));
  const finish = (): void => {
    close();
    done();
  };
  return (
    <>
      <button type="button" class="main" onClick={() => setAsks(true)}>
        {t.unlock}
      </button>
      {asks && (
        <Dialog title={t.unlockTitle(labelOf(bucket))} close={close}>
          {isLost ? (
            <WithFile bucket={bucket} open={connect} done={finish} close={close} />
          ) : (
            <WithPassphrase open={connect} done={finish} close={close} lost={() => setLost(true)} />
          )}
        </Dialog>
      )}
    </>
  );
};

type FormProps = { open: Open; done: () => void; close: () => void };

const WithPassphrase = ({ open, done, close, lost }: FormProps & { lost: () => void }): JSX.Element => {
  const { busy, failure, run } = useWork();
  const [passphrase, setPassphrase] = useState('');
  const send = (event: Event): void => {
    event.preventDefault();
    run(async () => {
      await open(passphrase);
      done();
    });
  };
  return (
    <form onSubmit={send}>
      <PassphraseField label={t.passphrase} value={passphrase} change={setPassphrase} />
      <Trouble failure={failure} />
      <div class="row">
        <button type="submit" class="main" disabled={busy}>
          {t.unlock}
        </button>
        <button type="button" onClick={close}>
          {t.cancel}
        </button>
      </div>
      <button type="button" class="plain" onClick={lost}>
        {t.passphraseForgotten}
      </button>
    </form>
  );
};

/** Nobody was asked for the old passphrase here, so it cannot be wrong. */
const refused = (error: unknown, instead: string): never => {
  const { kind, message, hint } = failureOf(error);
  throw new Failure(kind === 'passphrase' ? instead : kind, message, hint);
};

/** The recovery key, typed or in its file, gives the folder a new passphrase, which then opens it. */
const WithFile = ({ bucket, open, done, close }: FormProps & { bucket: string }): JSX.Element => {
  const { busy, failure, run } = useWork();
  const [file, setFile] = useState<File | null>(null);
  const [typed, setTyped] = useState('');
  const { fields, chosen } = useNewPassphrase();
  const key = file ?? (typed.trim() === '' ? null : new Blob([typed]));
  const send = (event: Event): void => {
    event.preventDefault();
    if (!key || !chosen) return;
    run(async () => {
      // A recovery file is small. Of anything else, the node refuses the beginning.
      const content = base64(new Uint8Array(await key.slice(0, 4096).arrayBuffer()));
      const json = { recovery_content: content, new: inBase64(chosen) };
      await ask(`/v1/buckets/${bucket}/passphrase`, { method: 'PUT', json }).catch((error: unknown) =>
        refused(error, file ? 'not-recovery' : 'mistyped-key'),
      );
      await open(chosen);
      done();
    });
  };
  return (
    <form onSubmit={send}>
      <p>{t.withFileText}</p>
      <label>
        {t.recoveryFile}
        <input type="file" onChange={(event) => setFile(event.currentTarget.files?.[0] ?? null)} />
      </label>
      {!file && (
        <label>
          {t.typeRecoveryKey}
          <textarea
            rows={3}
            value={typed}
            placeholder="WIZE1-"
            spellcheck={false}
            autocomplete="off"
            autocapitalize="characters"
            onInput={(event) => setTyped(event.currentTarget.value)}
          />
        </label>
      )}
      {fields}
      <Trouble failure={failure} />
      <div class="row">
        <button type="submit" class="main" disabled={busy || !key || !chosen}>
          {t.unlock}
        </button>
        <button type="button" onClick={close}>
          {t.cancel}
        </button>
      </div>
    </form>
  );
};

export const ChangePassphrase = ({ bucket, close }: { bucket: string; close: () => void }): JSX.Element => {
  const { busy, failure, run } = useWork();
  const [old, setOld] = useState('');
  const { fields, chosen } = useNewPassphrase();
  const [isDone, setDone] = useState(false);
  const send = (event: Event): void => {
    event.preventDefault();
    if (!chosen) return;
    run(async () => {
      await ask(`/v1/buckets/${bucket}/passphrase`, {
        method: 'PUT',
        json: { old: inBase64(old), new: inBase64(chosen) },
      });
      setDone(true);
    });
  };
  return (
    <Dialog title={t.changePassphrase} close={close}>
      {isDone ? (
        <p role="status">
          <Mark state="ok">{t.passphraseChanged(labelOf(bucket))}</Mark>
        </p>
      ) : (
        <form onSubmit={send}>
          <PassphraseField label={t.oldPassphrase} value={old} change={setOld} />
          {fields}
          <Trouble failure={failure} />
          <div class="row">
            <button type="submit" class="main" disabled={busy || !chosen}>
              {t.changePassphrase}
            </button>
            <button type="button" onClick={close}>
              {t.cancel}
            </button>
          </div>
        </form>
      )}
    </Dialog>
  );
};
