// "Make a proof": files for anybody who has wizefs or the page that checks proofs, or one page that holds everything.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Proof, StakeReply, Status } from '../api-types.ts';
import { Failure, ask, request } from '../api.ts';
import { Tick } from '../form.tsx';
import { exact, local, safe } from '../format.ts';
import { useData } from '../live.ts';
import { Dialog, Mark, Trouble, useWork } from '../parts.tsx';
import { atQuery } from '../past.ts';
import { decode, last } from '../path.ts';
import { saveAs } from '../save.ts';
import { t } from '../texts.ts';
import { WITNESSES } from './witnesses.tsx';
import type { Warned } from '../heard.ts';
import { OwnKey } from './own-key.tsx';
import { Warnings } from './warnings.tsx';

const SHOWN = { showsWarnings: true };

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

type Made = { vkey: string; newest: Proof; first: Proof | null };

/** An earlier version: its WHEN, the put that the person sees, and whether the ledger can show that it was current then. */
type Past = { at: string; txid: string; hasState: boolean };

const ofPast = async (url: string, { at, txid, hasState }: Past): Promise<Proof> => {
  const proof = await ask<Proof>(`${url}&${atQuery(at)}&state=${hasState}`, SHOWN);
  if (proof.txid !== txid) throw new Failure('internal', `the proof is about ${proof.txid}, and not about ${txid}`);
  return proof;
};

/** The proof of the current or an earlier version, and that of an older date if there is one. In an encrypted folder, each has its opening. */
const make = async (bucket: string, path: string, past: Past | undefined): Promise<Made> => {
  const { ledger, buckets, nodes = [] } = await ask<Status>('/v1/status');
  // Under stake, every member has the key of the log.
  const vkey = (nodes.length > 1 && (await ask<StakeReply>('/v1/stake')).key) || ledger.vkey;
  const isEncrypted = buckets.some(({ origin, locked }) => origin === bucket && typeof locked === 'boolean');
  const url = `/v1/buckets/${bucket}/proof/${path}?open=${isEncrypted}`;
  if (past) return { vkey, newest: await ofPast(url, past), first: null };
  const newest = await ask<Proof>(`${url}&state=true`, SHOWN);
  return {
    vkey,
    newest,
    first: newest.unchanged_since ? await ask<Proof>(`${url}&first=true`, SHOWN) : null,
  };
};

/** Whether a witness confirms the proof, and what else the node has to say about it. */
const Confirmed = ({ proof }: { proof: Proof & Warned }): JSX.Element => (
  <>
    {proof.confirmed ? (
      <p>
        <Mark state="ok">{t.witnesses.proofConfirmed}</Mark>
      </p>
    ) : (
      <p>
        <Mark state="warn">{t.witnesses.proofUnconfirmed}</Mark> <a href={WITNESSES}>{t.witnesses.title}</a>
      </p>
    )}
    <Warnings of={proof.warning_list} />
  </>
);

type Props = { bucket: string; path: string; past?: Past; close: () => void };

export const MakeProof = ({ bucket, path, past, close }: Props): JSX.Element => {
  const [hasState, setHasState] = useState(false);
  const load = (): Promise<Made> => make(bucket, path, past && { ...past, hasState });
  const { data: made, failure } = useData(load, [bucket, path, past, hasState], !past);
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
      {made?.first?.time && <Tick label={t.proofFirst(local(made.first.time))} is={wantsFirst} set={setWantsFirst} />}
      {past && !hasState && <p>{t.past.proofOfVersion}</p>}
      {past?.hasState && <Tick label={t.past.proveState} is={hasState} set={setHasState} />}
      {data?.time && <p>{t.proofDate(local(data.time))}</p>}
      {data && <Confirmed proof={data} />}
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
      {vkey && <OwnKey vkey={vkey} />}
    </Dialog>
  );
};
