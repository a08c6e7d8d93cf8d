// The form that opens a session with a token.
import type { JSX } from 'preact';
import { Mark, Trouble, useWork } from '../parts.tsx';
import { signIn } from '../session.ts';
import { t } from '../texts.ts';

export const SignIn = (): JSX.Element => {
  const { busy, failure, run } = useWork();
  const submit = (event: Event): void => {
    event.preventDefault();
    const token = String(new FormData(event.target as HTMLFormElement).get('token'));
    run(() => signIn(token));
  };

  return (
    <form class="card" onSubmit={submit}>
      <h2>{t.people.signInTitle}</h2>
      <label>
        {t.people.token}
        <input name="token" type="password" required pattern="[ -~]+" autocomplete="current-password" />
      </label>
      {failure?.kind === 'unauthorised' ? (
        <p role="alert">
          <Mark state="bad">{t.people.wrongToken}</Mark>
        </p>
      ) : (
        <Trouble failure={failure} />
      )}
      <div class="row">
        <button type="submit" class="main" disabled={busy}>
          {t.people.signIn}
        </button>
      </div>
    </form>
  );
};
