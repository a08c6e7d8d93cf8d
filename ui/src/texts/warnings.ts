// The texts of the node's warnings, in the language of the page. They come with later.js.
import { language } from '../texts.ts';
import * as dePackage from './de-package.ts';
import * as de from './de-warnings.ts';
import * as enPackage from './en-package.ts';
import * as en from './en-warnings.ts';

export const warnings: Record<string, string> = (language === 'de' ? de : en).warnings;
export const exceptions: Record<string, string> = (language === 'de' ? dePackage.de : enPackage.en).exceptions;
