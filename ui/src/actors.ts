// Who made a change, in words: "ann (soffice.bin)", "root (cp, login ann)", "scanner (token)", "ann@lab".
import type { Actor } from './api-types.ts';
import type { who } from './texts/en-who.ts';

type Words = typeof who;

const account = (name: string | null | undefined, uid: number | null | undefined, words: Words): string | null =>
  name ?? (typeof uid === 'number' ? words.account(uid) : null);

const nameOf = (actor: Actor, words: Words): string => {
  if (actor.via === 'others') return words.others;
  const user = account(actor.user, actor.uid, words);
  const login = account(actor.login_user, actor.login === actor.uid ? null : actor.login, words);
  // The way in is all that is known of somebody without a name.
  const way = user ? null : (words.via[actor.via as keyof Words['via']] ?? actor.via);
  const token = actor.user && typeof actor.uid !== 'number' && words.token;
  const more = [actor.program ?? way, login && words.login(login), token].filter(Boolean).join(', ');
  return `${user ?? words.somebody}${actor.node ? `@${actor.node}` : ''}${more && ` (${more})`}`;
};

/** The same without the program. */
export const personOf = (actor: Actor, words: Words): string => nameOf({ ...actor, program: null }, words);

/** One person who came in two ways is named once. */
export const namesOf = (actors: Actor[], words: Words): string =>
  [...new Set(actors.map((actor) => nameOf(actor, words)))].join(', ');
