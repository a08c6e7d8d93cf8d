// What the token of this page allows. The node enforces that; the page only hides what would be refused.
import { signal } from '@preact/signals';
import type { Me } from './api-types.ts';

export const me = signal<Me | null>(null);

/** `ledger` is reading all folders, and `whole` is reading a folder whatever the permissions of its files. */
export type Need = 'monitor' | 'read' | 'whole' | 'ledger' | 'write' | 'owner';

export const may = (need: Need): boolean => {
  const { role, buckets, account } = me.value?.permissions ?? {};
  if (account) return need === 'read' || (need === 'write' && role !== 'read');
  if (!role || role === 'owner') return true;
  if (role === 'monitor') return need === 'monitor';
  if (need === 'monitor' || need === 'ledger') return !buckets?.length;
  return need === 'read' || need === 'whole' || need === role;
};

const SCREENS: [Need, string][] = [
  ['monitor', 'status'],
  ['ledger', 'ledger'],
  ['read', 'activity check deleted deleted-below deleted-file file folders past past-file search'],
];

/** Everybody has the settings of the browser. */
export const maySee = (screen: string): boolean =>
  screen === 'settings' || may(SCREENS.find(([, names]) => names.split(' ').includes(screen))?.[0] ?? 'owner');
