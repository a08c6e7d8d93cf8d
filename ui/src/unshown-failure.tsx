// A failure that its own screen does not show.
import type { JSX } from 'preact';
import { Trouble } from './parts.tsx';
import { t } from './texts.ts';
import { dismiss, unshown } from './unshown.ts';

export const UnshownFailure = (): JSX.Element | null => {
  const [failure] = unshown.value;
  if (!failure) return null;
  return (
    <div>
      <Trouble failure={failure} isOpen />
      <button type="button" onClick={() => dismiss(failure)}>
        {t.dismiss}
      </button>
    </div>
  );
};
