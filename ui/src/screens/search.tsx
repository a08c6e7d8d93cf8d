// What the search field finds: files by name, content or transaction, then blocks and addresses.
import type { JSX } from 'preact';
import type { Match } from '../api-types.ts';
import { ask, failureOf, lines } from '../api.ts';
import { number, safe, short, size } from '../format.ts';
import { Icon, iconOf } from '../icons.tsx';
import { labelOf } from '../labels.ts';
import { useData } from '../live.ts';
import { Mark, Time, Title, Trouble } from '../parts.tsx';
import { pathOf } from '../path.ts';
import { link } from '../route.ts';
import { BlockLink } from '../sentence.tsx';
import { t } from '../texts.ts';
import { TokenLink } from './tokens.tsx';

/** The most results on the screen. */
const MOST = 500;

const isHash = (text: string): boolean => /^[0-9a-f]{64}$/i.test(text);

const blockOf = async (text: string): Promise<number | null> => {
  if (!/^\d{1,15}$/.test(text) && !isHash(text)) return null;
  try {
    return (await ask<{ height: number }>(`/v1/blocks/${text}`)).height;
  } catch {
    // There is no such block, so only files are shown.
    return null;
  }
};

type Results = { matches: Match[]; hasLocked: boolean };

/** The node reports locked folders after it has searched the others. */
const find = async (text: string): Promise<Results> => {
  const matches: Match[] = [];
  try {
    for await (const found of lines<Match>(`/v1/search?loose=true&pattern=${encodeURIComponent(text)}`))
      matches.push(found);
  } catch (error) {
    if (failureOf(error).kind !== 'passphrase') throw error;
    return { matches, hasLocked: true };
  }
  return { matches, hasLocked: false };
};

/** `file` is the name of a file that was dropped, whose hash is `text`. */
export const Search = ({ text, file }: { text: string; file: string }): JSX.Element => {
  const { data, failure, reload } = useData(() => find(text), [text], false);
  const { data: block } = useData(() => blockOf(text), [text], false);
  const isAddress = /^1[1-9A-HJ-NP-Za-km-z]{25,40}$/.test(text);
  return (
    <>
      <Title key={file}>
        {file ? t.whereRecorded(safe(file)) : t.resultsFor(isHash(text) ? short(text) : safe(text))}
      </Title>
      <Trouble failure={failure} again={reload} />
      {typeof block === 'number' && (
        <p>
          <a href={link('ledger', 'block', String(block))}>{t.block(block)}</a>
        </p>
      )}
      {isHash(text) && <TokenLink sha256={text.toLowerCase()} />}
      {isAddress && (
        <p>
          <a href={link('wallet', text)}>{t.addressOf(text)}</a>
        </p>
      )}
      {data?.hasLocked && (
        <p>
          <Mark state="warn">{t.lockedNotSearched}</Mark>
        </p>
      )}
      {data?.matches.length === 0 && !data.hasLocked && (
        <p>
          <Mark state="none">{isHash(text) ? t.contentUnknown : t.noMatch}</Mark>
        </p>
      )}
      <ul class="results">
        {data?.matches.slice(0, MOST).map((found) => (
          <Result key={found.txid + pathOf(found)} found={found} />
        ))}
        {data && data.matches.length > MOST && <li>{t.andMore(number(data.matches.length - MOST))}</li>}
      </ul>
    </>
  );
};

const screenOf = ({ current, kind }: Match): string => {
  if (kind === 'directory') return current ? 'folders' : 'deleted';
  return current ? 'file' : 'deleted-file';
};

const Result = ({ found }: { found: Match }): JSX.Element => {
  const name = safe(found.path ?? '');
  return (
    <li>
      <Icon name={iconOf(found.kind, name)} />
      {found.bucket && found.path ? (
        <a href={link(screenOf(found), found.bucket, pathOf(found))}>{name}</a>
      ) : (
        <span>{name}</span>
      )}{' '}
      <small>
        {found.bucket && (
          <>
            {t.inFolder} {labelOf(found.bucket)},{' '}
          </>
        )}
        {typeof found.size === 'number' && <>{size(found.size)}, </>}
        {found.time && <Time of={found.time} />}
        {found.block !== null && found.block !== undefined && (
          <>
            , <BlockLink block={found.block} to={link('ledger', 'transaction', found.txid)} />
          </>
        )}
      </small>{' '}
      <Mark state="none">{found.current ? t.isThereNow : t.wasThere}</Mark>
    </li>
  );
};
