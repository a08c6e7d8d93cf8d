// The texts about voting by stake, in the language of the page. They come with later.js, because most visits need none.
import { language } from '../texts.ts';
import * as de from './de-stake.ts';
import * as en from './en-stake.ts';

export const words: typeof en = language === 'de' ? de : en;
