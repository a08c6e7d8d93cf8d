// The texts for looking after a node, in the language of the page. They come with later.js.
import { language } from '../texts.ts';
import * as de from './de-care.ts';
import * as en from './en-care.ts';

export const care: typeof en = language === 'de' ? de : en;
