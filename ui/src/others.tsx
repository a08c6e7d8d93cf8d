// What the screens of the first load show only if other computers keep this history. A lone node loads nothing of it.
import { signal } from '@preact/signals';
import type { JSX } from 'preact';
import type { Status } from './api-types.ts';
import { ask } from './api.ts';
import { useData } from './live.ts';
import { Trouble } from './parts.tsx';
import { may } from './role.ts';

export const hasOthers = signal(false);
let isAsked = false;

/** Ask for the status, and remember whether it names other computers. */
export const loadStatus = async (): Promise<Status> => {
  isAsked = true;
  const status = await ask<Status>('/v1/status');
  hasOthers.value = (status.nodes?.length ?? 0) > 1;
  return status;
};

/** For a screen that needs no status itself. It asks only if the visit begins there. */
export const useOthers = (): void => {
  useData(async () => isAsked || loadStatus(), [], false);
};

type Props = { addsFolder?: boolean };

const Loaded = ({ addsFolder = false }: Props): JSX.Element => {
  const { data, failure } = useData(() => import('./later.ts'), [], false);
  if (!data) return <Trouble failure={failure} again={() => location.reload()} />;
  return <data.StakeNotices addsFolder={addsFolder} />;
};

export const FromOthers = (props: Props): JSX.Element | null =>
  hasOthers.value && may('owner') ? <Loaded {...props} /> : null;
