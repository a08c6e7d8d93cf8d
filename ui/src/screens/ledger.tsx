// The ledger: the newest blocks as a row that grows, every transaction as a sentence, and the check of the whole chain.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type {
  Block,
  Forgotten,
  Heads,
  Integrity,
  LogLine,
  Replayed,
  Status,
  TransactionDetails,
} from '../api-types.ts';
import { all, ask, lines, post } from '../api.ts';
import { number, safe, short } from '../format.ts';
import { useData } from '../live.ts';
import { Dialog, Mark, Moment, Said, Time, Title, Trouble, useWork } from '../parts.tsx';
import { link } from '../route.ts';
import { Rows, arrows } from '../rows.tsx';
import { may } from '../role.ts';
import { Sentence, Standing } from '../sentence.tsx';
import { t } from '../texts.ts';

export const Ledger = ({ kind, id }: { kind: string; id: string }): JSX.Element => {
  if (kind === 'block') return <OneBlock key={id} id={id} />;
  if (kind === 'transaction') return <OneTransaction key={id} id={id} />;
  return <Newest />;
};

/** Transactions counted from the newest one, which may be another by now. */
const newest = async (from: number, count: number): Promise<LogLine[]> => {
  const { ledger } = await ask<Status>('/v1/status');
  return all<LogLine>(`/v1/log?before=${ledger.transactions - from}&n=${count}`);
};

const Newest = (): JSX.Element => {
  const { data, failure, reload } = useData(() => ask<Heads>('/v1/heads?n=12'), []);
  const { data: status } = useData(() => ask<Status>('/v1/status'), []);
  const total = status?.ledger.transactions ?? 0;
  return (
    <>
      <header class="head">
        <Title>{t.screens.ledger}</Title>
        <CheckAll />
      </header>
      <p>{t.ledgerExplained}</p>
      <Trouble failure={failure} again={reload} />
      <ol class="blocks" aria-label={t.newestBlocks}>
        {data?.blocks.map((block) => (
          <li key={block.height}>
            <a href={link('ledger', 'block', String(block.height))}>
              <b>{t.block(number(block.height))}</b>
              <span>{t.entries(block.count, number(block.count))}</span>
              <Time of={block.time} />
            </a>
          </li>
        ))}
      </ol>
      <p>
        {t.inAll(number(total))} {status && status.ledger.pending > 0 && t.waiting(number(status.ledger.pending))}
      </p>
      <table class="log" onKeyDown={arrows}>
        <thead>
          <tr>
            <th scope="col">{t.what}</th>
            <th scope="col" class="wide">
              {t.when}
            </th>
          </tr>
        </thead>
        <Rows
          total={total}
          needs={[]}
          columns={2}
          load={newest}
          // Each change says who made it, so the records of names would only repeat that.
          row={(line) => line.op !== 'who' && line.op !== 'snapshot' && <LogRow key={line.txid} line={line} />}
        />
      </table>
    </>
  );
};

const LogRow = ({ line }: { line: LogLine }): JSX.Element => (
  <tr>
    <td>
      <Sentence line={line} />
    </td>
    <td class="wide">
      <a href={link('ledger', 'transaction', line.txid)}>
        <Time of={line.time} />
      </a>
    </td>
  </tr>
);

/** Check every block from the first on. It can take minutes, so it says how far it is. */
const CheckAll = (): JSX.Element => {
  const [at, setAt] = useState<Replayed | null>(null);
  const [result, setResult] = useState<Integrity | null>(null);
  const { busy, failure, run } = useWork();
  const check = (): void =>
    run(async () => {
      setResult(null);
      for await (const line of lines<{ progress?: Replayed } & Integrity>('/v1/integrity?progress=true')) {
        if (line.progress) setAt(line.progress);
        else setResult(line);
      }
      setAt(null);
    });
  const text = at ? t.checkedSoFar(number(at.done), number(at.total)) : '';
  return (
    <div class="check">
      <button type="button" disabled={busy} onClick={check}>
        {t.checkLedger}
      </button>
      <Said text={text} done={!busy} />
      {at && <progress max={at.total || 1} value={at.done} aria-label={t.checkLedger} />}
      <p role="status">
        {result?.ok && <Mark state="ok">{t.ledgerFine(number(result.transactions))}</Mark>}
        {result && !result.ok && <Mark state="bad">{t.ledgerDamaged(result.problems.length)}</Mark>}
      </p>
      {result?.problems.slice(0, 20).map((problem) => (
        <p key={problem.problem}>{safe(problem.problem)}</p>
      ))}
      <Trouble failure={failure} />
    </div>
  );
};

const OneBlock = ({ id }: { id: string }): JSX.Element => {
  const { data, failure } = useData(() => ask<Block>(`/v1/blocks/${id}`), [id]);
  return (
    <>
      <header class="head">
        <nav aria-label={t.path} class="crumbs">
          <a href={link('ledger')}>{t.screens.ledger}</a>
          <Title>{t.block(id)}</Title>
        </nav>
      </header>
      <Trouble failure={failure} />
      {data && (
        <>
          <p>
            <Moment of={data.time} />, {t.signedBy(data.sealer)}
          </p>
          <ol class="line">
            {data.transactions.map((line) => (
              <li key={line.txid}>
                <Sentence line={line} /> <a href={link('ledger', 'transaction', line.txid)}>{t.details}</a>
              </li>
            ))}
          </ol>
          <details>
            <summary>{t.fields}</summary>
            <dl>
              {Object.entries(data)
                .filter(([, value]) => typeof value !== 'object')
                .map(([name, value]) => (
                  <div key={name}>
                    <dt>{name}</dt>
                    <dd>
                      <code>{safe(String(value))}</code>
                    </dd>
                  </div>
                ))}
            </dl>
          </details>
        </>
      )}
    </>
  );
};

/** Only the log says who made a transaction. */
const detailsOf = async (id: string): Promise<TransactionDetails> => {
  const details = await ask<TransactionDetails>(`/v1/transactions/${id}`);
  const { index, txid } = details.line;
  const [entry] = typeof index === 'number' ? await all<LogLine>(`/v1/log?before=${index + 1}&n=1`) : [];
  return entry?.txid === txid ? { ...details, line: { ...details.line, ...entry } } : details;
};

const OneTransaction = ({ id }: { id: string }): JSX.Element => {
  const { data, failure } = useData(() => detailsOf(id), [id]);
  const line = data?.line;
  return (
    <>
      <header class="head">
        <nav aria-label={t.path} class="crumbs">
          <a href={link('ledger')}>{t.screens.ledger}</a>
          <Title>{t.transaction(short(id))}</Title>
        </nav>
      </header>
      <Trouble failure={failure} />
      {line && (
        <>
          <p class="sentence">
            <Sentence line={line} />
          </p>
          <p>
            <Moment of={line.time} />, <Standing line={line} />
          </p>
          <details>
            <summary>{t.fields}</summary>
            <dl>
              {Object.entries(line)
                .filter(([, value]) => value !== null && typeof value !== 'object')
                .map(([name, value]) => (
                  <div key={name}>
                    <dt>{name}</dt>
                    <dd>
                      <code>{safe(String(value))}</code>
                    </dd>
                  </div>
                ))}
            </dl>
          </details>
          <details>
            <summary>{t.rawBytes}</summary>
            <p>
              <code>{data.bytes}</code>
            </p>
          </details>
          {line.block !== null && <Forget line={line} />}
        </>
      )}
    </>
  );
};

/** What erasing a transaction takes away; null if it has nothing to erase. */
const erasedOf = (line: LogLine): string | null => {
  if (!may('owner')) return null;
  if (line.op === 'note') return t.notes.eraseText;
  if (line.op === 'who') return t.notes.eraseNamesText;
  return line.path ? t.eraseText : null;
};

/** Erase what a transaction says, after the node has said that it can be done. */
const Forget = ({ line }: { line: LogLine }): JSX.Element | null => {
  const [isAsked, setIsAsked] = useState(false);
  const { busy, failure, run } = useWork();
  const url = `/v1/transactions/${line.txid}/forget`;
  const look = (): void =>
    run(async () => {
      await post<Forgotten>(`${url}?dry_run=true`);
      setIsAsked(true);
    });
  const erase = (): void =>
    run(async () => {
      await post(url);
      setIsAsked(false);
    });
  const erased = erasedOf(line);
  if (!erased) return null;
  return (
    <>
      <button type="button" disabled={busy} onClick={look}>
        {t.erase}
      </button>
      {!isAsked && <Trouble failure={failure} />}
      {isAsked && (
        <Dialog title={t.erase} close={() => setIsAsked(false)}>
          <p>{erased}</p>
          <Trouble failure={failure} />
          <div class="row">
            <button type="button" class="danger" disabled={busy} onClick={erase}>
              {t.eraseNow}
            </button>
            <button type="button" onClick={() => setIsAsked(false)}>
              {t.cancel}
            </button>
          </div>
        </Dialog>
      )}
    </>
  );
};
