// The paths of a folder whose contents are not kept.
import type { JSX } from 'preact';
import type { ExclusionsReply, ExclusionsRequest } from '../api-types.ts';
import { ask, post } from '../api.ts';
import { AskButton, PatternField, patternsIn } from '../form.tsx';
import { safe } from '../format.ts';
import { useData } from '../live.ts';
import { Trouble, useWork } from '../parts.tsx';
import { t } from '../texts.ts';
import { words } from '../texts/files.ts';

export const Exclusions = ({ bucket }: { bucket: string }): JSX.Element => {
  const url = `/v1/buckets/${bucket}/exclusions`;
  const { data, failure, reload } = useData(() => ask<ExclusionsReply>(url), [bucket]);
  const removal = useWork();
  const change = (request: ExclusionsRequest): Promise<void> => post(url, request).then(reload);
  return (
    <section aria-label={words.exclusions.title}>
      <h2>{words.exclusions.title}</h2>
      <p>{words.exclusions.text}</p>
      <Trouble failure={failure ?? removal.failure} />
      <ul class="names">
        {data?.patterns.map((pattern) => (
          <li key={pattern} class="row">
            <code>{safe(pattern)}</code>
            <button
              type="button"
              disabled={removal.busy}
              aria-label={`${words.exclusions.remove}: ${safe(pattern)}`}
              onClick={() => removal.run(() => change({ remove: [pattern] }))}
            >
              {words.exclusions.remove}
            </button>
          </li>
        ))}
      </ul>
      <AskButton
        title={t.exclude}
        action={t.exclude}
        disabled={!data}
        send={(field) => change({ add: patternsIn(field('patterns')) })}
      >
        <PatternField />
        <p>{words.exclusions.examples}</p>
        <p>{words.exclusions.recorded}</p>
      </AskButton>
    </section>
  );
};
