// What can be done with the entries that are ticked.
import type { JSX } from 'preact';
import { number } from '../format.ts';
import { Trouble, useWork } from '../parts.tsx';
import { may } from '../role.ts';
import { download, downloadArchive } from '../save.ts';
import { t } from '../texts.ts';
import { words } from '../texts/files.ts';
import type { Task } from './organise.tsx';

/** `isFile` if it is one file, and `isAll` if it is all that the folder has. */
type Props = {
  bucket: string;
  folder: string;
  paths: string[];
  isFile: boolean;
  isAll: boolean;
  begin: (task: Task) => void;
};

export const Ticked = ({ bucket, folder, paths, isFile, isAll, begin }: Props): JSX.Element => {
  const { busy, failure, run } = useWork();
  const fetchAll = (): Promise<void> =>
    isFile ? download(bucket, paths[0] ?? '') : downloadArchive(bucket, folder, isAll && paths.length > 1 ? [] : paths);
  const button = (what: Task['what'], label: string): JSX.Element => (
    <button type="button" onClick={() => begin({ what, paths, isFile })}>
      {label}
    </button>
  );
  return (
    <div class="row" role="group" aria-label={words.list.actions}>
      <b role="status">{words.list.ticked(number(paths.length))}</b>
      <button type="button" disabled={busy} onClick={() => run(fetchAll)}>
        {t.download}
      </button>
      {may('write') && paths.length === 1 && button('rename', t.rename)}
      {may('write') && button('move', words.list.move)}
      {may('owner') && button('give', t.mail.give)}
      {may('write') && button('delete', t.deleteFile)}
      <Trouble failure={failure} isOpen />
    </div>
  );
};
