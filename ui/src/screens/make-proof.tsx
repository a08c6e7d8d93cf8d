// "Make a proof": files for anybody who has wizefs or the page that checks proofs, or one page that holds everything.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { DatedProof, Proof, Status } from '../api-types.ts';
import { ask, request } from '../api.ts';
import { exact, local, safe } from '../format.ts';
import { useData } from '../live.ts';
import { Command, Dialog, Trouble, useWork } from '../parts.tsx';
import { decode, last } from '../path.ts';
import { saveAs } from '../save.ts';
import { t } from '../texts.ts';

const escape = (text: string): string => text.replace(/[&<>"']/g, (char) => `&#${char.charCodeAt(0)};`);

/** The checker with the proof in it. The key is only printed: the person who checks must have it from somebody they trust. */
const onePage = async (name: string, proof: Proof, vkey: string): Promise<string> => {
  const page = await (await request('/ui/check.html')).text();
  // Checkers before `data-open` expect the tag to end after the state.
  const open = proof.open ? ` data-open="${escape(proof.open)}"` : '';
  const given = `<div hidden id="given" data-proof="${escape(proof.proof ?? '')}" data-state="${escape(proof.state ?? '')}"${open}></div>`;
  const facts = [t.proofOf(name), t.proofMade(exact(new Date().toISOString())), t.proofKey(vkey)];
  const shown = facts.map((fact) => `<p>${escape(fact)}</p>`).join('');
  return page.replace('<div id="checker">', () => `${given}${shown}<div id="checker">`);
};

type Made = { vkey: string; newest: DatedProof; first: DatedProof | null };

/** The proof of the current version, and that of an older date if there is one. In an encrypted folder, each has its opening. */
const make = async (bucket: string, path: string): Promise<Made> => {
  const { ledger, buckets } = await ask<Status>('/v1/status');
  const isEncrypted = buckets.some(({ origin, locked }) => origin === bucket && typeof locked === 'boolean');
  const url = `/v1/buckets/${bucket}/proof/${path}?open=${isEncrypted}`;
  const newest = await ask<DatedProof>(`${url}&state=true`);
  return {
    vkey: ledger.vkey,
    newest,
    first: newest.unchanged_since ? await ask<DatedProof>(`${url}&first=true`) : null,
  };
};

export const MakeProof = ({
  bucket,
  path,
  close,
}: {
  bucket: string;
  path: string;
  close: () => void;
}): JSX.Element => {
  const { data: made, failure } = useData(() => make(bucket, path), [bucket, path]);
  const [wantsFirst, setWantsFirst] = useState(false);
  const data = (wantsFirst && made?.first) || made?.newest;
  const { busy, failure: unsaved, run } = useWork();
  const plain = decode(last(path));
  const name = safe(plain);
  const vkey = made?.vkey ?? '';
  const saveFiles = (): void => {
    if (!data?.proof) return;
    saveAs(`${plain}.tlog-proof`, data.proof);
    if (data.state) saveAs(`${plain}.tlog-proof.state`, data.state);
    if (data.open) saveAs(`${plain}.tlog-proof.open`, data.open);
    saveAs('log.vkey', `${vkey}\n`);
  };
  const savePage = (): void =>
    run(async () => {
      if (data) saveAs(`${plain}.proof.html`, await onePage(name, data, vkey), 'text/html');
    });
  return (
    <Dialog title={t.makeProof} close={close}>
      <p>{t.proofShows(name)}</p>
      {made?.first?.time && (
        <label class="tick">
          <input
            type="checkbox"
            checked={wantsFirst}
            onChange={(event) => setWantsFirst(event.currentTarget.checked)}
          />
          {t.proofFirst(local(made.first.time))}
        </label>
      )}
      {data?.time && <p>{t.proofDate(local(data.time))}</p>}
      {data?.open && <p>{t.proofOpens}</p>}
      <Trouble failure={failure ?? unsaved} />
      <div class="row">
        <button type="button" class="main" disabled={busy || !data?.proof || !vkey} onClick={savePage}>
          {t.proofAsPage}
        </button>
        <button type="button" disabled={!data?.proof || !vkey} onClick={saveFiles}>
          {t.proofAsFiles}
        </button>
      </div>
      <p>{t.proofKeep}</p>
      {vkey && (
        <details>
          <summary>{t.ownKey}</summary>
          <p>{t.ownKeyText}</p>
          <Command text={vkey} />
        </details>
      )}
    </Dialog>
  );
};
