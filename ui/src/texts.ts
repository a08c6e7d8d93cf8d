// The language of the page: the one that was chosen, else the browser's, else English.
import { LANGUAGE } from './settings.ts';
import type { Texts } from './texts/en.ts';

export const LANGUAGES: Record<string, string> = { en: 'English', de: 'Deutsch' };

const wanted = [localStorage.getItem(LANGUAGE) ?? '', ...navigator.languages];
const known = wanted.map((tag) => tag.split('-')[0] ?? '').find((tag) => tag in LANGUAGES);

export const language = known ?? 'en';
/** The language as it is written where the reader lives: dates differ between London and New York. */
export const region = navigator.languages.find((tag) => tag.startsWith(language)) ?? language;
/** Each language is a separate file beside app.js, so that another language does not make the first load larger. */
export const t: Texts = (await import(`/ui/${language}.js`))[language];
