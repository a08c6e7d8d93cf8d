// The dialog that makes an invitation, for a computer or for a shard.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Invited } from '../api-types.ts';
import { post } from '../api.ts';
import { Command, Dialog, Time, Trouble, useWork } from '../parts.tsx';
import { t } from '../texts.ts';

type Props = {
  url: string;
  texts: Record<'title' | 'text' | 'line' | 'sees', string>;
  mayRoam?: boolean;
  close: () => void;
};

/** The line that the other computer needs. Each is for one computer. */
export const Invite = ({ url, texts, mayRoam, close }: Props): JSX.Element => {
  const { busy, failure, run } = useWork();
  const [at, setAt] = useState('');
  const [roaming, setRoaming] = useState(false);
  const [made, setMade] = useState<Invited | null>(null);
  const invite = (event: Event): void => {
    event.preventDefault();
    run(async () => setMade(await post<Invited>(url, { at: at.trim() || undefined, roaming: roaming || undefined })));
  };
  return (
    <Dialog title={texts.title} close={close}>
      {made ? (
        <>
          <p>{texts.line}</p>
          <Command text={`wizefs join ${made.invitation}`} />
          <p>
            {t.inviteOnce} <Time of={made.until} />.
          </p>
          <p>
            <small>{texts.sees}</small>
          </p>
        </>
      ) : (
        <form onSubmit={invite}>
          <p>{texts.text}</p>
          {mayRoam && (
            <label class="tick">
              <input type="checkbox" checked={roaming} onChange={(event) => setRoaming(event.currentTarget.checked)} />
              {t.inviteRoaming}
            </label>
          )}
          <details>
            <summary>{t.inviteAddress}</summary>
            <label>
              {t.inviteAt}
              <input
                value={at}
                placeholder="office.example"
                autocomplete="off"
                spellcheck={false}
                onInput={(event) => setAt(event.currentTarget.value)}
              />
            </label>
          </details>
          <Trouble failure={failure} />
          <div class="row">
            <button type="submit" class="main" disabled={busy}>
              {t.makeInvitation}
            </button>
          </div>
        </form>
      )}
    </Dialog>
  );
};
