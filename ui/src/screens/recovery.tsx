// The recovery key of an encrypted folder, as a file or on paper: the only thing that opens it when the passphrase is lost.
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Recovery as Content } from '../api-types.ts';
import { post } from '../api.ts';
import { labelOf } from '../labels.ts';
import { Command, Mark, Title, Trouble, useWork } from '../parts.tsx';
import { link } from '../route.ts';
import { saveAs } from '../save.ts';
import { t } from '../texts.ts';
import { PassphraseField, inBase64 } from './passphrase.tsx';

/** The passphrase of the folder that was just made, so that nobody has to type it a third time. It goes with the screen. */
let justChosen: { bucket: string; passphrase: string } | null = null;

export const remember = (bucket: string, passphrase: string): void => {
  justChosen = { bucket, passphrase };
};

export const Recovery = ({ bucket, next }: { bucket: string; next: string }): JSX.Element => {
  const [known] = useState(justChosen?.bucket === bucket ? justChosen.passphrase : null);
  const [passphrase, setPassphrase] = useState(known ?? '');
  const [isSaved, setSaved] = useState(false);
  const [key, setKey] = useState<string | null>(null);
  const { busy, failure, run } = useWork();
  useEffect(
    () => () => {
      justChosen = null;
    },
    [],
  );
  const withKey = (use: (text: string) => void): void =>
    run(async () => {
      const { content } = await post<Content>(`/v1/buckets/${bucket}/recovery`, { passphrase: inBase64(passphrase) });
      use(atob(content));
    });
  const save = (event: Event): void => {
    event.preventDefault();
    withKey((text) => {
      saveAs(`${bucket}.recovery`, new TextEncoder().encode(text));
      setSaved(true);
    });
  };
  const isKept = isSaved || key !== null;
  return (
    <>
      <Title>{t.recoveryTitle(labelOf(bucket))}</Title>
      {key !== null && (
        <section class="card narrow">
          <p>{t.recoveryKeyText(bucket)}</p>
          <Command text={key.trim()} />
          <button type="button" onClick={() => window.print()}>
            {t.printRecoveryKey}
          </button>
        </section>
      )}
      <form class="narrow" onSubmit={save}>
        <p>{t.recoveryText}</p>
        {known === null && <PassphraseField label={t.passphrase} value={passphrase} change={setPassphrase} />}
        <Trouble failure={failure} />
        <p role="status">{isSaved && <Mark state="ok">{t.recoverySaved(`${bucket}.recovery`)}</Mark>}</p>
        <div class="row">
          <button type="submit" class={isKept ? '' : 'main'} disabled={busy}>
            {t.saveRecovery}
          </button>
          {key === null && (
            <button type="button" disabled={busy || passphrase === ''} onClick={() => withKey(setKey)}>
              {t.showRecoveryKey}
            </button>
          )}
          <a class={isKept ? 'button main' : 'button'} href={link(next, bucket)}>
            {isKept ? t.openFolder(labelOf(bucket)) : t.withoutRecovery}
          </a>
        </div>
      </form>
    </>
  );
};
