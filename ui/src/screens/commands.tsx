// What only the command line can do, as commands to copy.
import type { JSX } from 'preact';
import { Command } from '../parts.tsx';
import { t } from '../texts.ts';

const COMMANDS: Record<keyof typeof t.commands, string> = {
  archive: 'wizefs create NAME --kind lz',
  mount: 'wizefs mount FOLDER PLACE --read-only',
  part: 'wizefs proof FOLDER/FILE --range 0-999 -o part.proof',
  sharePart: 'wizefs share FOLDER/FILE CONTACT --range 0-999',
  boxes: 'wizefs box list',
  copies: 'wizefs bucket copies FOLDER 2',
  repair: 'wizefs repair FOLDER',
  rebuild: 'wizefs stop; wizefs integrity --rebuild',
  exportKey: 'wizefs wallet export default -o default.key',
  importKey: 'wizefs wallet import NAME default.key',
  stop: 'wizefs stop',
  help: 'wizefs --help',
};

export const Commands = (): JSX.Element => (
  <details class="card">
    <summary>{t.inTerminal}</summary>
    <p>{t.inTerminalText}</p>
    <dl>
      {Object.entries(COMMANDS).map(([id, text]) => (
        <div key={id}>
          <dt>{t.commands[id as keyof typeof COMMANDS]}</dt>
          <dd>
            <Command text={text} />
          </dd>
        </div>
      ))}
    </dl>
  </details>
);
