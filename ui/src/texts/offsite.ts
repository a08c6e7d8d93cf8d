// The texts about the offsite store, in the language of the page. They come with later.js, because most visits need none.
import { language } from '../texts.ts';
import * as de from './de-offsite.ts';
import * as en from './en-offsite.ts';

export const words: typeof en = language === 'de' ? de : en;
