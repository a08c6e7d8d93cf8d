// The node tells of problems with a shell command. These are the commands for the usual ways.
export type Way = 'off' | 'push' | 'mail' | 'command';
export type Alert = { way: Way; target: string };

const STARTS = {
  push: 'curl -fsS --max-time 30 --data-binary @- --url ',
  mail: 'mail -s "$WIZEFS_PROBLEM_SUMMARY" -- ',
};

const quoted = (word: string): string => `'${word.replaceAll("'", String.raw`'\''`)}'`;

/** An empty command turns the alerts off. */
export const commandOf = ({ way, target }: Alert): string => {
  if (way === 'off') return '';
  return way === 'command' ? target : STARTS[way] + quoted(target.trim());
};

/** The reverse. A command that was made in another way is shown as it is. */
export const alertOf = (command: string): Alert => {
  for (const way of ['push', 'mail'] as const) {
    const target = command.slice(STARTS[way].length + 1, -1).replaceAll(String.raw`'\''`, "'");
    if (commandOf({ way, target }) === command) return { way, target };
  }
  return { way: command ? 'command' : 'off', target: command };
};
