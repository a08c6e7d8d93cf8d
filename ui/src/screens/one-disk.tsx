// The line on the first screen that says when everything can be lost with one disk.
import type { JSX } from 'preact';
import type { OffsiteStatus, StatusReply } from '../api-types.ts';
import { Mark } from '../parts.tsx';
import { link } from '../route.ts';
import { t } from '../texts.ts';

const LATE_SECONDS = 3600;

export const isLate = (store: OffsiteStatus): boolean => store.lag >= LATE_SECONDS;

export const OneDisk = ({ status: { offsite, nodes } }: { status: StatusReply }): JSX.Element | null => {
  const isBehind = !!offsite && (!!offsite.problem || isLate(offsite));
  const isAlone = (nodes?.length ?? 0) < 2 && (!offsite || offsite.same_disk);
  if (!isBehind && !isAlone) return null;
  return (
    <p>
      {isBehind ? <Mark state="warn">{t.storeIsBehind}</Mark> : t.oneDisk}{' '}
      <a href={link('computers')}>{offsite ? t.seeStore : t.addStore}</a>
    </p>
  );
};
