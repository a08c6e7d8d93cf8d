// The frame around every screen: menu, search field, and what is said when the node or the session is gone.
import type { JSX } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { awaited, goneSince } from './api.ts';
import { hasCalled } from './calls/recent.ts';
import { digest } from './hash.ts';
import { ofChanges, ofScreen } from './heard.ts';
import { useLabels } from './labels.ts';
import { useData } from './live.ts';
import { Menu } from './menu.tsx';
import { Command, Mark, Time, Title, Trouble, useWork } from './parts.tsx';
import { wanted } from './past.ts';
import { decode } from './path.ts';
import { rescuing } from './rescuing.ts';
import { may, maySee } from './role.ts';
import { go, route } from './route.ts';
import { AddFolder } from './screens/add-folder.tsx';
import { Begun } from './screens/begun.tsx';
import { Folders } from './screens/folders.tsx';
import { Recovery } from './screens/recovery.tsx';
import { SignIn } from './screens/sign-in.tsx';
import { access, endAll, goOn, hasScreen } from './session.ts';
import { t } from './texts.ts';
import { useLater } from './use-later.ts';
import { UnshownFailure } from './unshown-failure.tsx';
import { UploadBar } from './upload-bar.tsx';

/** The screens of later.js, each with the parts of its address. */
const LATER = new Map<string, (later: typeof import('./later.ts'), first: string, rest: string[]) => JSX.Element>([
  ['activity', ({ Activity }, bucket, path) => <Activity key={bucket} bucket={bucket} folder={path.join('/')} />],
  ['backup', ({ Backup }) => <Backup />],
  ['check', ({ Check }) => <Check />],
  ['computers', ({ Computers }) => <Computers />],
  ['deleted', ({ Deleted }, bucket, path) => <Deleted bucket={bucket} folder={path.join('/')} picked={null} />],
  [
    'deleted-below',
    ({ Deleted }, bucket, [depth, ...path]) => (
      <Deleted bucket={bucket} folder={path.slice(0, Number(depth)).join('/')} picked={path.join('/')} />
    ),
  ],
  [
    'deleted-file',
    ({ Deleted }, bucket, path) => (
      <Deleted bucket={bucket} folder={path.slice(0, -1).join('/')} picked={path.join('/')} />
    ),
  ],
  ['file', ({ Files }, bucket, path) => <Files key={bucket} bucket={bucket} path={path.join('/')} isFile />],
  ['findings', ({ Findings }, bucket) => <Findings key={bucket} bucket={bucket} />],
  ['folders', ({ Files }, bucket, path) => <Files key={bucket} bucket={bucket} path={path.join('/')} isFile={false} />],
  ['ledger', ({ Ledger }, kind, [id = '']) => <Ledger kind={kind} id={id} />],
  ['messages', ({ Conversation, Messages }, who) => (who ? <Conversation key={who} who={who} /> : <Messages />)],
  [
    'past',
    ({ Past }, bucket, [at = '', ...path]) => (
      <Past bucket={bucket} at={decode(at)} path={path.join('/')} isFile={false} />
    ),
  ],
  [
    'past-file',
    ({ Past }, bucket, [at = '', ...path]) => <Past bucket={bucket} at={decode(at)} path={path.join('/')} isFile />,
  ],
  ['search', ({ Search }, text, [file = '']) => <Search key={text} text={decode(text)} file={decode(file)} />],
  ['settings', ({ Settings }) => <Settings />],
  ['sites', ({ Sites }) => <Sites />],
  ['status', ({ Status }) => <Status />],
  ['token', ({ OneToken }, id) => <OneToken key={id} id={id} />],
  ['tokens', ({ Tokens }, after) => <Tokens after={after} />],
  ['versions', ({ Versions }, bucket) => <Versions key={bucket} bucket={bucket} />],
  ['wallet', ({ Wallet }, name) => <Wallet name={name} />],
]);

const LaterScreen = ({ screen }: { screen: string }): JSX.Element => {
  const { data, failure } = useData(() => import('./later.ts'), [], false);
  const [first = '', ...others] = route.value.rest;
  // A browser does not ask again for a script that it could not load.
  return (
    (data && LATER.get(screen)?.(data, first, others)) ?? <Trouble failure={failure} again={() => location.reload()} />
  );
};

type Part = 'Calls' | 'Rescuing' | 'Restore' | 'WarningsOfChanges' | 'WarningsOfScreen';

const Later = ({ part }: { part: Part }): JSX.Element | null => {
  const Loaded = useLater()?.[part];
  return Loaded ? <Loaded /> : null;
};

const Screen = (): JSX.Element => {
  useLabels();
  const { screen, rest } = route.value;
  const [bucket = '', ...path] = rest;
  if (!maySee(screen)) return may('read') ? <Folders /> : <LaterScreen screen="status" />;
  switch (screen) {
    case 'add':
      return <AddFolder />;
    case 'begun':
      return <Begun bucket={bucket} />;
    case 'recovery':
      return <Recovery bucket={bucket} next={path[0] === 'begun' ? 'begun' : 'folders'} />;
    default:
      return LATER.has(screen) && (bucket || screen !== 'folders') ? <LaterScreen screen={screen} /> : <Folders />;
  }
};

/** One field for names, hashes, transactions, blocks and addresses. A file dropped on it is hashed here and looked up. */
const SearchField = (): JSX.Element => {
  const field = useRef<HTMLInputElement>(null);
  const [text, setText] = useState('');
  const { busy, failure, run } = useWork();
  const search = (event: Event): void => {
    event.preventDefault();
    if (text.trim()) go('search', encodeURIComponent(text.trim()));
  };
  const drop = (event: DragEvent): void => {
    event.preventDefault();
    const file = event.dataTransfer?.files[0];
    if (file) run(async () => go('search', await digest(file), encodeURIComponent(file.name)));
  };
  return (
    <form role="search" onSubmit={search} onDragOver={(event) => event.preventDefault()} onDrop={drop}>
      <input
        ref={field}
        type="search"
        id="search"
        value={text}
        aria-label={t.search}
        placeholder={t.search}
        onInput={(event) => setText(event.currentTarget.value)}
      />
      {busy && <Mark state="busy">{t.hashing}</Mark>}
      <Trouble failure={failure} />
    </form>
  );
};

/** The page stays when the node is gone, and goes on when it is back. */
const Gone = (): JSX.Element | null => {
  const since = goneSince.value;
  if (!since) return null;
  if (awaited.value)
    return (
      <div class="gone" role="status">
        <p>
          <Mark state="busy">{awaited.value}</Mark>
        </p>
      </div>
    );
  return (
    <div class="gone" role="alert">
      <p>
        <Mark state="bad">{t.nodeGone}</Mark> <Time of={since.toISOString()} />
      </p>
      <p>{t.startIt}</p>
      <Command text="wizefs ui" />
    </div>
  );
};

/** What stands in place of the page while that needs a sign-in. */
export const Closed = (): JSX.Element | null => {
  const { busy, failure, run } = useWork();
  if (access.value === 'open') return null;
  if (access.value === 'asking')
    return (
      <main id="main">
        <Gone />
        <p role="status">{t.loading}</p>
      </main>
    );
  const isUsed = access.value === 'used';
  const needsOwner = access.value === 'owner';
  return (
    <main id="main" class="closed">
      <Title>{isUsed ? t.linkUsed : needsOwner ? t.needsOwner : t.noSession}</Title>
      <p>{isUsed ? t.linkUsedText : t.noSessionText}</p>
      {hasScreen.value && (
        <p>
          <Mark state="warn">{t.keepTab}</Mark>
        </p>
      )}
      <Command text={hasScreen.value ? 'wizefs ui --print' : 'wizefs ui'} />
      <Trouble failure={failure} />
      {!isUsed && <SignIn />}
      {needsOwner && (
        <button type="button" onClick={goOn}>
          {t.cancel}
        </button>
      )}
      {isUsed && (
        <div class="row">
          <button type="button" disabled={busy} onClick={() => run(endAll)}>
            {t.signOutAll}
          </button>
          <button type="button" onClick={goOn}>
            {t.goOn}
          </button>
        </div>
      )}
    </main>
  );
};

/** `/` leads to the search field, unless somebody types it into a text. */
const shortcut = (event: KeyboardEvent): void => {
  const isTyping = event.target instanceof HTMLElement && event.target.matches('input, textarea, select');
  if (event.key !== '/' || isTyping || event.ctrlKey || event.metaKey || event.altKey) return;
  event.preventDefault();
  document.querySelector<HTMLInputElement>('#search')?.focus();
};
addEventListener('keydown', shortcut);

export const App = (): JSX.Element | null => {
  if (!hasScreen.value) return null;
  return (
    <>
      <a class="skip" href="#main" onClick={skip}>
        {t.skip}
      </a>
      <Menu />
      <main id="main" tabIndex={-1}>
        <div class="top">
          {may('read') && <SearchField />}
          <UploadBar />
        </div>
        <Gone />
        <UnshownFailure />
        {hasCalled.value && <Later part="Calls" />}
        {ofScreen.value.length > 0 && <Later part="WarningsOfScreen" />}
        <Screen />
        {wanted.value && <Later part="Restore" />}
        {rescuing.value && <Later part="Rescuing" />}
        {ofChanges.value.length > 0 && <Later part="WarningsOfChanges" />}
      </main>
    </>
  );
};

const skip = (event: Event): void => {
  event.preventDefault();
  document.querySelector<HTMLElement>('#main')?.focus();
};
