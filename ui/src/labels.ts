// The names under which folders are shown. The name on the ledger has only a few Latin characters.
import { signal } from '@preact/signals';
import type { Buckets } from './api-types.ts';
import { ask } from './api.ts';
import { safe } from './format.ts';
import { useData } from './live.ts';
import { may } from './role.ts';

const labels = signal(new Map<string, string>());
let isAsked = false;

/** Ask for the folders, and remember their labels. */
export const loadBuckets = async (): Promise<Buckets> => {
  isAsked = true;
  const reply = await ask<Buckets>('/v1/buckets');
  labels.value = new Map(Object.entries(reply.labels ?? {}));
  return reply;
};

/** Asks for the labels, unless the first screen has done so. */
export const useLabels = (): void => {
  useData(async () => isAsked || !may('read') || loadBuckets(), [], false);
};

/** The label as it was typed. */
export const plainLabelOf = (bucket: string): string => labels.value.get(bucket) ?? bucket;

export const labelOf = (bucket: string): string => safe(plainLabelOf(bucket));

export const setLabel = async (bucket: string, label: string): Promise<void> => {
  if (label === plainLabelOf(bucket) && !labels.value.has(bucket)) return;
  await ask(`/v1/buckets/${bucket}/label`, { method: 'PUT', json: { label: label === bucket ? '' : label } });
  await loadBuckets();
};
