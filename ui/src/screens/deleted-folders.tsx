// The folders that were removed from wizefs, and are kept for their days.
import type { JSX } from 'preact';
import type { BucketStatus, DeletedBucket, DeletedBuckets } from '../api-types.ts';
import { ask, post } from '../api.ts';
import { AskButton, type Fields } from '../form.tsx';
import { local, number, safe, size } from '../format.ts';
import { useData } from '../live.ts';
import { Trouble } from '../parts.tsx';
import { t } from '../texts.ts';

const ROUTE = '/v1/deleted-buckets';

type Props = { current: BucketStatus[]; onChanged: () => void };

export const DeletedFolders = ({ current, onChanged }: Props): JSX.Element | null => {
  const { data, failure, reload } = useData(() => ask<DeletedBuckets>(ROUTE), [current.length]);
  if (!failure && !data?.buckets.length) return null;
  const changed = (): void => {
    reload();
    onChanged();
  };
  return (
    <section aria-label={t.removed.title}>
      <h2>{t.removed.title}</h2>
      <Trouble failure={failure} again={reload} />
      <ul class="cards">
        {data?.buckets.toReversed().map((bucket) => (
          <Card
            key={bucket.id}
            bucket={bucket}
            isNameTaken={current.some((one) => one.origin === bucket.origin)}
            onChanged={changed}
          />
        ))}
      </ul>
    </section>
  );
};

type CardProps = { bucket: DeletedBucket; isNameTaken: boolean; onChanged: () => void };

const Card = ({ bucket, isNameTaken, onChanged }: CardProps): JSX.Element => {
  const { id, origin, home, released, until } = bucket;
  const files = t.files(bucket.files, number(bucket.files));
  const versions = size(bucket.versions_bytes);
  const undelete = (field: Fields): Promise<void> =>
    post(`${ROUTE}/${id}/undelete?as=${encodeURIComponent(field('name').trim())}`).then(onChanged);
  const erase = (): Promise<void> => ask(`${ROUTE}/${id}`, { method: 'DELETE' }).then(onChanged);
  return (
    <li class="card">
      <h3>{origin}</h3>
      <p>
        {files}, {size(bucket.bytes)}
      </p>
      <p>
        {t.removed.on(local(bucket.deleted))} {until && t.removed.until(local(until))}
      </p>
      {home && <p>{t.removed.onlyAt(home)}</p>}
      <div class="row">
        {!home && (
          <AskButton
            title={t.removed.restoreTitle(origin)}
            label={t.removed.restore}
            action={t.removed.restore}
            send={undelete}
          >
            <p>{isNameTaken ? t.removed.nameTaken : t.removed.comesBack}</p>
            <label>
              {t.removed.name}
              <input name="name" required defaultValue={isNameTaken ? `${origin}-old` : origin} />
            </label>
          </AskButton>
        )}
        <AskButton
          title={t.removed.eraseTitle(origin)}
          label={t.removed.erase}
          action={t.removed.erase}
          isFinal
          send={erase}
        >
          <p>{released ? t.removed.erasesVersions(versions, safe(released)) : t.removed.erases(files, versions)}</p>
        </AskButton>
      </div>
    </li>
  );
};
