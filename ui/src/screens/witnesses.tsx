// "Let somebody else confirm the time": the witnesses that this node asks.
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { NewWitness, Witness, Witnesses as Reply } from '../api-types.ts';
import { ask, post } from '../api.ts';
import { Ask, type Fields } from '../form.tsx';
import { safe } from '../format.ts';
import { useData } from '../live.ts';
import { Mark, Time, Trouble, useWork } from '../parts.tsx';
import { decode } from '../proof/text.ts';
import { link, route } from '../route.ts';
import { t } from '../texts.ts';

const URL = '/v1/witnesses';
/** The node knows the address of this one. */
const DIGICERT = 'digicert';
const PART = 'witnesses';
/** The address of this section. */
export const WITNESSES = link('settings', PART);

const add = (name: string, json: NewWitness): Promise<Reply> => ask(`${URL}/${name}`, { method: 'PUT', json });

export const Witnesses = (): JSX.Element => {
  const { data, failure, reload } = useData(() => ask<Reply>(URL), []);
  const { busy, failure: undone, run } = useWork();
  const [isAdding, setIsAdding] = useState(false);
  const title = useRef<HTMLHeadingElement>(null);
  const isWanted = data !== null && route.value.rest[0] === PART;
  useEffect(() => {
    if (!isWanted) return;
    title.current?.focus();
    title.current?.parentElement?.scrollIntoView({ block: 'nearest' });
  }, [isWanted]);
  const words = t.witnesses;
  const all = data?.witnesses ?? [];
  const offersDigiCert = data && !all.some(({ name }) => name === DIGICERT);
  return (
    <section class="card">
      <h2 ref={title} tabIndex={-1}>
        {words.title}
      </h2>
      <p>{words.explained}</p>
      {data && all.length === 0 && (
        <p>
          <Mark state="warn">{words.none}</Mark>
        </p>
      )}
      {all.length > 0 && (
        <ul class="results">
          {all.map((witness) => (
            <One key={witness.name} witness={witness} reload={reload} />
          ))}
        </ul>
      )}
      {data && <p>{words.learns(data.every)}</p>}
      {offersDigiCert && <p>{words.aboutDigiCert}</p>}
      <Trouble failure={undone ?? failure} isOpen />
      <div class="row">
        {offersDigiCert && (
          <button type="button" disabled={busy} onClick={() => run(() => add(DIGICERT, {}).then(reload))}>
            {words.addDigiCert}
          </button>
        )}
        <button type="button" disabled={busy} onClick={() => setIsAdding(true)}>
          {words.addAnother}
        </button>
        {all.length > 0 && (
          <button type="button" disabled={busy} onClick={() => run(() => post(URL).then(reload))}>
            {words.askNow}
          </button>
        )}
        <span role="status">{busy && <Mark state="busy">{words.asking}</Mark>}</span>
      </div>
      {isAdding && <Another done={reload} close={() => setIsAdding(false)} />}
    </section>
  );
};

const One = ({ witness, reload }: { witness: Witness; reload: () => void }): JSX.Element => {
  const { name, url, confirmed_time: time, unconfirmed, problem } = witness;
  const [isAsked, setIsAsked] = useState(false);
  const remove = (): Promise<void> => ask(`${URL}/${name}`, { method: 'DELETE' }).then(reload);
  const words = t.witnesses;
  return (
    <li>
      <div class="finding">
        <span>
          <b>{name}</b> <code>{safe(url)}</code>
        </span>
        <button type="button" aria-label={words.removeOne(name)} onClick={() => setIsAsked(true)}>
          {words.remove}
        </button>
      </div>
      <p>
        {time && unconfirmed === 0 ? (
          <Mark state="ok">{words.hasAll}</Mark>
        ) : (
          <Mark state="none">{time ? words.unconfirmed(unconfirmed) : words.hasNothing}</Mark>
        )}{' '}
        {time && (
          <small>
            ({words.lastSuccess} <Time of={time} />)
          </small>
        )}
      </p>
      {problem && (
        <p>
          <Mark state="warn">{words.failed}</Mark> <small>({safe(problem)})</small>
        </p>
      )}
      {isAsked && (
        <Ask title={words.removeOne(name)} action={words.remove} isFinal send={remove} close={() => setIsAsked(false)}>
          <p>{words.removeText}</p>
        </Ask>
      )}
    </li>
  );
};

/** The node wants PEM. Windows often saves a certificate in DER, which begins with a sequence and a long length. */
const pemOf = async (file: File): Promise<string> => {
  const bytes = new Uint8Array(await file.slice(0, 1 << 20).arrayBuffer());
  if (bytes[0] !== 0x30 || (bytes[1] ?? 0) < 0x80) return decode(bytes);
  const encoded = btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
  return `-----BEGIN CERTIFICATE-----\n${encoded.replace(/.{1,64}/g, '$&\n')}-----END CERTIFICATE-----\n`;
};

const Another = ({ done, close }: { done: () => void; close: () => void }): JSX.Element => {
  const root = useRef<HTMLInputElement>(null);
  const send = async (field: Fields): Promise<void> => {
    const file = root.current?.files?.[0];
    const key = field('key').trim();
    await add(field('name'), { url: field('url').trim(), ...(file && { ca: await pemOf(file) }), ...(key && { key }) });
    done();
  };
  const words = t.witnesses;
  return (
    <Ask title={words.addAnother} action={words.add} send={send} close={close}>
      <label>
        {words.name}
        <input name="name" required pattern="[a-z0-9._\-]{1,64}" autocapitalize="off" aria-describedby="witness-name" />
      </label>
      <p id="witness-name">
        <small>{words.nameRule}</small>
      </p>
      <label>
        {words.address}
        <input name="url" type="url" required />
      </label>
      <label>
        {words.root}
        <input ref={root} type="file" />
      </label>
      <label>
        {words.key}
        <input name="key" spellcheck={false} />
      </label>
    </Ask>
  );
};
