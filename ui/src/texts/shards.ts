// The texts about shards, in the language of the page. They come with later.js, because most visits need none.
import { language } from '../texts.ts';
import * as de from './de-shards.ts';
import * as en from './en-shards.ts';

export const words: typeof en = language === 'de' ? de : en;
