// "Make a proof": files for anybody who has wizefs or the page that checks proofs, or one page that holds everything.
import type { JSX } from 'preact';
import type { Proof, Status } from '../api-types.ts';
import { ask, request } from '../api.ts';
import { exact, safe } from '../format.ts';
import { useData } from '../live.ts';
import { Command, Dialog, Trouble, useWork } from '../parts.tsx';
import { decode, last } from '../path.ts';
import { saveAs } from '../save.ts';
import { t } from '../texts.ts';

const escape = (text: string): string => text.replace(/[&<>"']/g, (char) => `&#${char.charCodeAt(0)};`);

/** The checker with the proof in it. The key is only printed: the person who checks must have it from somebody they trust. */
const onePage = async (name: string, proof: Proof, vkey: string): Promise<string> => {
  const page = await (await request('/ui/check.html')).text();
  const given = `<div hidden id="given" data-proof="${escape(proof.proof ?? '')}" data-state="${escape(proof.state ?? '')}"></div>`;
  const facts = [t.proofOf(name), t.proofMade(exact(new Date().toISOString())), t.proofKey(vkey)];
  const shown = facts.map((fact) => `<p>${escape(fact)}</p>`).join('');
  return page.replace('<div id="checker">', () => `${given}${shown}<div id="checker">`);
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
  const { data, failure } = useData(() => ask<Proof>(`/v1/buckets/${bucket}/proof/${path}?state=true`), [bucket, path]);
  const { data: node } = useData(() => ask<Status>('/v1/status'), []);
  const { busy, failure: unsaved, run } = useWork();
  const plain = decode(last(path));
  const name = safe(plain);
  const vkey = node?.ledger.vkey ?? '';
  const saveFiles = (): void => {
    if (!data?.proof) return;
    saveAs(`${plain}.tlog-proof`, data.proof);
    if (data.state) saveAs(`${plain}.tlog-proof.state`, data.state);
    saveAs('log.vkey', `${vkey}\n`);
  };
  const savePage = (): void =>
    run(async () => {
      if (data) saveAs(`${plain}.proof.html`, await onePage(name, data, vkey), 'text/html');
    });
  return (
    <Dialog title={t.makeProof} close={close}>
      <p>{t.proofShows(name)}</p>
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
