// The menu: the daily places first. Those that most people never need are under "More" until they are used.
import { Fragment, type JSX } from 'preact';
import { useState } from 'preact/hooks';
import { ask } from './api.ts';
import { Icon } from './icons.tsx';
import { useData } from './live.ts';
import { hasOthers } from './others.tsx';
import { may, maySee } from './role.ts';
import { link, route } from './route.ts';
import { t } from './texts.ts';
import { useUnread } from './unread.ts';

type Place = keyof typeof t.screens;

const GROUPS: [keyof typeof t.groups | null, Place[]][] = [
  [null, ['folders', 'backup', 'check']],
  ['people', ['messages', 'sites', 'tokens']],
  ['computer', ['status', 'computers', 'ledger', 'wallet', 'settings']],
];

const RARE: Place[] = ['sites', 'tokens', 'ledger', 'wallet'];

/** The rare places that have something of the owner's. Every node has one wallet. */
const usedPlaces = async (): Promise<Place[]> => {
  const [{ sites }, { tokens }, { wallets }] = await Promise.all([
    ask<{ sites: unknown[] }>('/v1/sites'),
    ask<{ tokens: unknown[] }>('/v1/tokens?n=1'),
    ask<{ wallets: unknown[] }>('/v1/wallets'),
  ]);
  const counts: [Place, number][] = [
    ['sites', sites.length],
    ['tokens', tokens.length],
    ['wallet', wallets.length - 1],
  ];
  return counts.filter(([, count]) => count > 0).map(([place]) => place);
};

/** A small screen shows only the first four places, so its button also has the others. */
export const Menu = (): JSX.Element => {
  const [isWhole, setWhole] = useState(false);
  const [used, setUsed] = useState<Place[]>([]);
  const unread = useUnread();
  const { screen } = route.value;
  const here = (screen in t.screens ? screen : screen === 'token' ? 'tokens' : 'folders') as Place;
  useData(async () => may('owner') && setUsed(await usedPlaces()), [RARE.includes(here) && here], false);

  const isUsed = (place: Place): boolean => used.includes(place) || (place === 'ledger' && hasOthers.value);
  const isHidden = (place: Place): boolean => RARE.includes(place) && place !== here && !isUsed(place);
  const groups = GROUPS.map(([group, all]) => [group, all.filter((it) => maySee(it) && !isHidden(it))] as const);
  const hidden = RARE.filter((place) => maySee(place) && isHidden(place));

  const entry = (id: Place): JSX.Element => (
    <a
      key={id}
      href={link(id)}
      aria-describedby={id === 'messages' && unread > 0 ? 'unread' : undefined}
      aria-current={here === id ? 'page' : undefined}
      onClick={() => setWhole(false)}
    >
      <Icon name={id} />
      {t.screens[id]}
      {id === 'messages' && unread > 0 && (
        <span class="badge" id="unread" aria-hidden="true" aria-label={t.mail.unread(unread)}>
          {unread}
        </span>
      )}
    </a>
  );
  return (
    <nav aria-label={t.menu} class={isWhole ? 'menu whole' : 'menu'}>
      <b>wizefs</b>
      {groups.map(([group, places]) => (
        <Fragment key={group}>
          {group && places.length > 0 && <small>{t.groups[group]}</small>}
          {places.map(entry)}
        </Fragment>
      ))}
      <button
        type="button"
        class={hidden.length > 0 ? 'has-more' : ''}
        aria-expanded={isWhole}
        onClick={() => setWhole(!isWhole)}
      >
        {isWhole ? t.less : t.more}
      </button>
      {isWhole && hidden.map(entry)}
    </nav>
  );
};
