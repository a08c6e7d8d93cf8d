// The key that checks proofs and packages, with the fingerprint to read out.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { useData } from '../live.ts';
import { Command, Trouble } from '../parts.tsx';
import { t } from '../texts.ts';

export const OwnKey = ({ vkey }: { vkey: string }): JSX.Element => {
  const [isOpen, setOpen] = useState(false);
  // The checker is large, so it is loaded only for somebody who looks.
  const load = async (): Promise<string> => (isOpen ? (await import('./proof.js')).fingerprintOf(vkey) : '');
  const { data, failure } = useData(load, [vkey, isOpen], false);
  return (
    <details onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{t.ownKey}</summary>
      <p>{t.ownKeyText}</p>
      <p>
        {t.checker.fingerprint} <b>{data}</b>
      </p>
      <Trouble failure={failure} />
      <Command text={vkey} />
    </details>
  );
};
