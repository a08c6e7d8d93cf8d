// Loads later.js for a part of a screen that is there already.
import { useEffect, useState } from 'preact/hooks';
import { notice } from './session.ts';
import { report } from './unshown.ts';

type Later = typeof import('./later.ts');

/** Null until it has come. It also loads in a hidden tab, which must ring. */
export const useLater = (): Later | null => {
  const [later, setLater] = useState<Later | null>(null);
  useEffect(() => void import('./later.ts').then(setLater, (error: unknown) => report(notice(error))), []);
  return later;
};
