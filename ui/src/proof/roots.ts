// The root certificates for time stamps: those that wizefs trusts, and those in a file that somebody has put in.
import builtIn from '../../../crates/evidence/src/time_stamp/roots.pem';
import { base64, need, unlessRefused } from './bytes.ts';
import { type Certificate, certificateOf } from './certificate.ts';

const BEGIN = '-----BEGIN CERTIFICATE-----';
const BLOCK = /-----BEGIN CERTIFICATE-----([A-Za-z0-9+/=\s]*)-----END CERTIFICATE-----/g;

const inPem = (text: string): Certificate[] => {
  const blocks = [...text.matchAll(BLOCK)];
  need(blocks.length === text.split(BEGIN).length - 1, 'malformed');
  return blocks.map(([, encoded = '']) => certificateOf(base64(encoded.replace(/\s/g, ''))));
};

export const BUILT_IN: Certificate[] = inPem(builtIn).map((root) => Object.assign(root, { isBuiltIn: true }));

/**
 * The certificates that a file is meant to be: none if one of them is damaged, and null if it is another kind of file.
 * Other text may be around them only if the name says what the file is. Otherwise a letter could bring its own root.
 */
export const rootsIn = (name: string, bytes: Uint8Array, text: string): Certificate[] | null => {
  const binary = unlessRefused(() => certificateOf(bytes));
  if (binary) return [binary];
  if (!text.includes(BEGIN)) return null;
  const isMeant = /\.(pem|crt|cer|cert|ca-bundle)$/i.test(name) || text.replace(BLOCK, '').trim() === '';
  return isMeant ? (unlessRefused(() => inPem(text)) ?? []) : null;
};
