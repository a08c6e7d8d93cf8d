// The warnings that the node has sent with its replies. The frame shows them, unless their request has said that it does.
import { computed, signal } from '@preact/signals';
import type { ReplyWarning } from './api-types.ts';

export type Warned = { warning_list?: ReplyWarning[] };

export const keyOf = ({ code, message }: ReplyWarning): string => `${code} ${message}`;

export const distinct = (all: ReplyWarning[]): ReplyWarning[] => [
  ...new Map(all.map((warning) => [keyOf(warning), warning])).values(),
];

/** Those about something that the person has done. They outlast the dialog that has asked, whose subject may be gone. */
export const ofChanges = signal<ReplyWarning[]>([]);

export const announce = (warnings: ReplyWarning[]): void => {
  if (warnings.length > 0) ofChanges.value = distinct([...ofChanges.peek(), ...warnings]);
};

const byAddress = signal(new Map<string, ReplyWarning[]>());

/** Those about what the screen shows. */
export const ofScreen = computed(() => distinct([...byAddress.value.values()].flat()));

/** Each reply replaces the warnings of the last one from that address. */
export const remark = (address: string, warnings: ReplyWarning[]): void => {
  if (warnings.length > 0 || byAddress.peek().get(address)?.length) {
    byAddress.value = new Map(byAddress.peek()).set(address, warnings);
  }
};

addEventListener('hashchange', () => {
  byAddress.value = new Map();
});

/** The warnings in the headers of a reply that is not JSON. */
export const inHeaders = ({ headers }: Response): ReplyWarning[] =>
  headers
    .get('wizefs-warning-list')
    ?.split(',')
    .map((field) => JSON.parse(decodeURIComponent(field.trim())) as ReplyWarning) ?? [];
