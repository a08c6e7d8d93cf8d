// The texts for the daily work with files, in the language of the page. They come with later.js.
import { language } from '../texts.ts';
import * as de from './de-files.ts';
import * as en from './en-files.ts';

export const words: typeof en = language === 'de' ? de : en;
