// The line on the first screen that says when everything can be lost with one disk.
import type { JSX } from 'preact';
import type { StatusReply } from '../api-types.ts';
import { link } from '../route.ts';
import { t } from '../texts.ts';

export const OneDisk = ({ status: { offsite, nodes } }: { status: StatusReply }): JSX.Element | null => {
  const isAlone = (nodes?.length ?? 0) < 2 && (!offsite || offsite.same_disk);
  if (!isAlone) return null;
  return (
    <p>
      {t.oneDisk} <a href={link('computers')}>{offsite ? t.seeStore : t.addStore}</a>
    </p>
  );
};
