// The texts for calls and recordings, in the language of the page. They come with later.js.
import { language } from '../texts.ts';
import * as de from './de-calls.ts';
import * as en from './en-calls.ts';

export const words: typeof en = language === 'de' ? de : en;
