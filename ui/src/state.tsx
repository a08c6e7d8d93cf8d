// The state of an entry in a word. "Matches" is said only of what a check has read.
import type { JSX } from 'preact';
import type { Entry } from './api-types.ts';
import { Mark } from './parts.tsx';
import { t } from './texts.ts';

export const StateOf = ({ entry }: { entry: Entry }): JSX.Element | null => {
  if (entry.kind === 'directory') return null;
  if (entry.kind === 'special') return <Mark state="none">{t.notRecordedKind}</Mark>;
  switch (entry.state) {
    case 'ok':
      return <Mark state="ok">{t.matches}</Mark>;
    case 'damaged':
      return <Mark state="bad">{t.isDamaged}</Mark>;
    case 'foreign':
      return <Mark state="warn">{t.isForeign}</Mark>;
    case 'pending':
      return <Mark state="busy">{t.isPending}</Mark>;
    default:
      return <Mark state="none">{t.isRecorded}</Mark>;
  }
};
