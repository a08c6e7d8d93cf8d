// check.html: checks a proof from a disk, without node, network or account.
import { checker as de } from '../texts/de.ts';
import { checker as en } from '../texts/en.ts';
import type { Item } from './evidence.ts';
import { pageOf } from './text.ts';
import { showChecker } from './view.ts';

const isGerman = navigator.language.startsWith('de');
const texts = isGerman ? de : en;
document.documentElement.lang = isGerman ? 'de' : 'en';
document.title = texts.title;

const title = document.querySelector('h1');
const place = document.querySelector<HTMLElement>('#checker');
const warning = document.querySelector<HTMLElement>('#own');
if (title) title.textContent = texts.title;
if (warning) warning.textContent = texts.ownCopy;
// A page that was made for one file holds its proof.
const made = document.querySelector<HTMLElement>('#given')?.dataset;
const own: Item[] = made
  ? [{ role: 'page', page: pageOf((name) => made[name]), name: texts.thisPage, given: null }]
  : [];
if (place) showChecker(place, texts, navigator.language, own);
