// Shows the warnings of the node in the language of the page. The page adds none of its own to them.
import type { JSX } from 'preact';
import type { ReplyWarning } from '../api-types.ts';
import { local, number, safe, safeText, size } from '../format.ts';
import { keyOf, ofChanges, ofScreen } from '../heard.ts';
import { Dialog, Mark, NodeText } from '../parts.tsx';
import { t } from '../texts.ts';
import { exceptions, warnings as texts } from '../texts/warnings.ts';

/** The most warnings in one list. */
const MOST = 50;

type Values = { count?: number; detail?: string; exception?: string; items?: string[] } & Record<string, unknown>;

const shown = (name: string, value: unknown): string => {
  if (typeof value === 'number') return name === 'bytes' ? size(value) : number(value);
  const text = String(value);
  return name.startsWith('time') && !Number.isNaN(Date.parse(text)) ? local(text) : safe(text);
};

/** Null for a warning of a newer node. */
const sentenceOf = (code: string, values: Values): string | null => {
  const exception = exceptions[values.exception ?? ''];
  if (exception) return values.count ? `${exception}: ${number(values.count)}` : exception;
  return texts[code]?.replace(/\{(\w+)\}/g, (_, name: string) => shown(name, values[name])) ?? null;
};

const One = ({ warning: { code, message, minor, values: given } }: { warning: ReplyWarning }): JSX.Element => {
  const values = given as Values;
  const { items = [], count = 0 } = values;
  const sentence = sentenceOf(code, values);
  // A detail may be only a part of a sentence.
  const detail = sentence === null || values.detail ? message : null;
  return (
    <li data-warning={code}>
      <Mark state={minor ? 'none' : 'warn'}>{sentence ?? texts['other']}</Mark>
      {items.length > 0 && (
        // It scrolls, so the keyboard must reach it.
        <ul class="names" tabIndex={0}>
          {items.map((item) => (
            <li key={item}>{safe(item)}</li>
          ))}
          {!values.exception && count > items.length && <li>{t.andMore(number(count - items.length))}</li>}
        </ul>
      )}
      {detail && (
        <NodeText>
          <small>{safeText(detail)}</small>
        </NodeText>
      )}
    </li>
  );
};

export const Warnings = ({ of }: { of: ReplyWarning[] | undefined }): JSX.Element | null =>
  of?.length ? (
    <ul class="warnings">
      {of.slice(0, MOST).map((warning) => (
        <One key={keyOf(warning)} warning={warning} />
      ))}
      {of.length > MOST && (
        <li>
          <details>
            <summary>{t.andMore(number(of.length - MOST))}</summary>
            <Warnings of={of.slice(MOST)} />
          </details>
        </li>
      )}
    </ul>
  ) : null;

export const WarningsOfScreen = (): JSX.Element => (
  <div class="banner" role="status">
    <Warnings of={ofScreen.value} />
  </div>
);

const close = (): void => {
  ofChanges.value = [];
};

export const WarningsOfChanges = (): JSX.Element => (
  <Dialog title={t.warning} close={close}>
    <Warnings of={ofChanges.value} />
  </Dialog>
);
