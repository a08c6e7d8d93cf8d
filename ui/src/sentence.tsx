// A transaction as a sentence: "report.txt in case-2291: content recorded, 13 B".
import type { JSX } from 'preact';
import { namesOf } from './actors.ts';
import type { LogLine } from './api-types.ts';
import { number, safe, short, size } from './format.ts';
import { labelOf } from './labels.ts';
import { pathOf } from './path.ts';
import { may } from './role.ts';
import { link } from './route.ts';
import { t } from './texts.ts';

/** The wallet with which a node signs what happens in its folders. */
export const OWN = 'default';

/** Who signed it: this computer, another wallet of it, or the beginning of an address. */
export const signer = (line: LogLine): string => {
  if (line.wallet) return line.wallet === OWN ? t.thisNodeSigned : line.wallet;
  return line.author ? `${line.author.slice(0, 8)}…` : t.nobody;
};

const signature = (line: LogLine): string => (line.wallet === OWN ? t.signedHere : t.signedBy(signer(line)));

export const verb = (line: LogLine): string => t.ops[line.op as keyof typeof t.ops] ?? line.op;

/** Their `target` is the name of a shard, and the `size` of an anchor counts entries. */
const OF_SHARD = new Set(['shard', 'anchor', 'shard-show', 'shard-end']);

const sizeOf = (op: string, value: number): string => (op === 'anchor' ? t.entries(value, number(value)) : size(value));

/** What happened to a file, for its own history. */
export const What = ({ line, words }: { line: LogLine; words?: string | undefined }): JSX.Element => (
  <>
    <b>{line.token && line.sha256 ? <a href={link('token', line.sha256)}>{verb(line)}</a> : (words ?? verb(line))}</b>
    {line.from && <> {t.from(safe(line.from))}</>}
    {(line.op === 'hold' || OF_SHARD.has(line.op)) && <>: {safe(line.target ?? '')}</>}
    {line.op === 'note' && line.target && (
      <>
        : <q>{safe(line.target)}</q>
      </>
    )}
    {line.op === 'witness' && <> {t.witnesses.inLog(safe(line.target ?? ''), number(line.size ?? 0))}</>}
    {line.op !== 'witness' && typeof line.size === 'number' && <>, {sizeOf(line.op, line.size)}</>}
    {(line.cause === 'foreign' || line.op === 'accept') && <> ({t.causeForeign})</>}
  </>
);

/** Who did it, if that is recorded. It continues a sentence. */
export const By = ({ line }: { line: LogLine }): JSX.Element | null => {
  if (!line.by?.length) return null;
  const names = safe(namesOf(line.by, t.who));
  return <>{line.op === 'who' ? `: ${names}` : `, ${t.who.by(names)}`}</>;
};

/** Coins that left the wallet; the rest went back to it. */
const amountOf = (line: LogLine): number | null =>
  line.to?.length ? line.to.reduce((sum, { amount }) => sum + amount, 0) : (line.amount ?? null);

/** The same with the file and its folder, for the whole ledger. What it is about comes first. */
export const Sentence = ({ line }: { line: LogLine }): JSX.Element => {
  const amount = amountOf(line);
  if (!line.bucket)
    return (
      <span class="aside">
        {signer(line)} <What line={line} />
        {amount !== null && <> {t.coins(amount)}</>}
        <By line={line} />
      </span>
    );
  return (
    <>
      {line.path && (
        <>
          <a href={link('file', line.bucket, pathOf(line))}>{safe(line.path)}</a> {t.inFolder}{' '}
        </>
      )}
      <a href={link('folders', line.bucket)}>{labelOf(line.bucket)}</a>: <What line={line} />
      <By line={line} />
      {line.wallet !== OWN && <>, {signature(line)}</>}
    </>
  );
};

/** Where it stands in the ledger. */
export const Standing = ({ line }: { line: LogLine }): JSX.Element => (
  <small>
    {line.block === null || line.block === undefined ? (
      t.notFinal
    ) : (
      <BlockLink block={line.block} to={link('ledger', 'block', String(line.block))} />
    )}
    , {signature(line)}
    {line.blake3 && (
      <>
        , <code title={line.blake3}>{short(line.blake3)}</code>
      </>
    )}
  </small>
);

export const BlockLink = ({ block, to }: { block: number; to: string }): JSX.Element =>
  may('ledger') ? <a href={to}>{t.block(block)}</a> : <>{t.block(block)}</>;
