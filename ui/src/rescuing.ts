// Restoring this computer from a backup. Its dialog is above all screens, because the node ends and starts again meanwhile.
import { signal } from '@preact/signals';

/** `url` is where the progress is, while no node runs. */
export const rescuing = signal<{ step: 'asking' } | { step: 'working'; url: string } | null>(null);
