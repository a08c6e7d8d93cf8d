// The role and the limits of a token: their fields in a form, and their summary.
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Permissions, UserRole } from '../api-types.ts';
import { Failure } from '../api.ts';
import type { Fields } from '../form.tsx';
import { labelOf, loadBuckets } from '../labels.ts';
import { useData } from '../live.ts';
import { Trouble } from '../parts.tsx';
import { t } from '../texts.ts';

export const summaryOf = ({ role = 'write', buckets = [], until, account }: Permissions): string => {
  const words = t.people;
  const parts = [words.roles[role], buckets.map(labelOf).join(', ')];
  if (until) parts.push(`${words.until}: ${until}`);
  if (account) parts.push(`${words.account}: ${account}`);
  return parts.filter(Boolean).join(' · ');
};

export const permissionsIn = (field: Fields): Permissions => {
  const buckets = field('buckets').split(' ').filter(Boolean);
  // An empty list would mean all folders.
  if (field('limited') && buckets.length === 0) throw new Failure('usage', t.people.chooseFolder);
  return {
    role: field('role') as UserRole,
    buckets,
    until: field('until') || null,
    account: field('account').trim() || null,
  };
};

const FolderFields = ({ before }: { before: string[] }): JSX.Element => {
  const { data, failure } = useData(loadBuckets, []);
  const [isLimited, setLimited] = useState(before.length > 0);
  const [chosen, setChosen] = useState(before);
  const names = [...new Set([...before, ...(data?.buckets.map(({ origin }) => origin) ?? [])])];
  const toggle = (name: string): void =>
    setChosen(chosen.includes(name) ? chosen.filter((one) => one !== name) : [...chosen, name]);

  return (
    <>
      <label class="tick">
        <input type="checkbox" name="limited" checked={isLimited} onChange={() => setLimited(!isLimited)} />
        {t.people.onlySome}
      </label>
      {isLimited && (
        <fieldset>
          <legend>{t.folders}</legend>
          <input type="hidden" name="buckets" value={chosen.join(' ')} />
          <Trouble failure={failure} />
          {names.map((name) => (
            <label key={name} class="tick">
              <input type="checkbox" checked={chosen.includes(name)} onChange={() => toggle(name)} />
              {labelOf(name)}
            </label>
          ))}
        </fieldset>
      )}
    </>
  );
};

export const PermissionFields = ({ before }: { before: Permissions }): JSX.Element => {
  const [role, setRole] = useState<string>(before.role ?? 'write');
  const words = t.people;

  return (
    <>
      <label>
        {words.role}
        <select name="role" value={role} onChange={(event) => setRole(event.currentTarget.value)}>
          {Object.entries(words.roles).map(([value, text]) => (
            <option key={value} value={value}>
              {text}
            </option>
          ))}
        </select>
      </label>
      {(role === 'read' || role === 'write') && <FolderFields before={before.buckets ?? []} />}
      <label>
        {words.until} (optional)
        <input name="until" type="date" defaultValue={before.until ?? ''} />
      </label>
      {(role === 'read' || role === 'write') && (
        <label>
          {words.account} (optional)
          <input name="account" autocapitalize="off" defaultValue={before.account ?? ''} />
        </label>
      )}
    </>
  );
};
