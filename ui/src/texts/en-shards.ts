// The English texts about shards.

export const shards = {
  title: 'Shards',
  why: 'A shard keeps a ledger of its own, for example that of another site. A main chain records from time to time how far that ledger has grown. Such a record is an anchor. One key then checks the proofs of all shards.',
  isMain:
    'This ledger is the main chain of these shards. Each keeps its own ledger and files. An anchor here records how far that ledger has grown.',
};

export const invite = {
  title: 'Invite a shard',
  text: 'wizefs must be installed on the other computer. It keeps its folders and its ledger. You get an invitation for it.',
  line: 'On the other computer, open the page Computers, choose Become a shard, and paste this line. In a terminal, it works as well:',
  sees: 'The shard gets none of your files, and you get none of its files. It appears on this page when it has joined.',
  needsOthers: 'The other computers must agree first.',
};

export const join = {
  title: 'Become a shard',
  text: 'On a computer of the main chain, open this page, and choose Invite a shard. Paste its invitation here.',
  line: 'Invitation from the main chain',
  name: 'Name of this shard (optional)',
  means:
    'Your folders and your ledger stay here. The main chain learns how large the ledger is and when it grows, but no names or contents of files. The name of the shard cannot be changed later.',
  isForComputer: 'This invitation adds a computer. For a shard, choose Invite a shard on the other computer',
  isForShard: 'This invitation is for a shard. Choose Become a shard, further down on this page',
  keepsFolders: 'To become a shard, you need not remove anything. Choose Become a shard, further down.',
  afterRequest:
    'The people there agree to it on their page Computers. After that, send the same invitation here again.',
  isAway: 'The main chain cannot be reached, or too few of its computers run. Send the same invitation again later',
  anew: 'Use a new invitation',
  anewText: 'This helps if the main chain has ended this shard, has new addresses, or has anchored another ledger.',
  again: 'This ledger counts, even if it does not continue the anchored one',
  againMeans: 'Everybody then sees a restart, because earlier proofs may contradict later ones.',
};

export const own = {
  is: (name: string, main: string) =>
    `This ledger is the shard ${name}. The main chain of ${main} records how far it has grown. Such a record is an anchor.`,
  isAnchored: 'All changes are anchored',
  never: 'Nothing is anchored yet',
  notFinal: 'The newest changes are anchored once they are final',
  unanchored: (count: number, shown: string) =>
    `${shown} ${count === 1 ? 'change is' : 'changes are'} not anchored yet`,
  since: 'Not anchored since:',
  soon: 'wizefs anchors a change by itself after about a minute.',
  isAway: 'The main chain could not be reached',
  isAwayText: 'You can keep working. wizefs tries again, and the next anchor covers the gap.',
  isRefused: 'The main chain does not anchor this ledger',
  isRefusedText: 'You can keep working. To get anchors again, ask the main chain for a new invitation.',
  hasFailed: 'The last attempt to anchor has failed',
  oldKeys: (count: number) =>
    count === 1
      ? 'A replaced wallet key can still spend coins on the main chain, until the next anchor'
      : `${count} replaced wallet keys can still spend coins on the main chain, until the next anchor`,
  anchor: 'Anchor now',
  isAnchoring: 'Asking the main chain',
};

export const list = {
  title: 'All shards of the main chain',
  isLoading: 'Asking the main chain for the list',
  isAway: 'There is no list while the main chain cannot be reached',
  isRefused: 'The main chain does not give its list to this shard',
  isOwn: 'This ledger',
  last: 'Last anchor:',
  size: (entries: string) => `Anchored: ${entries}`,
  restarts: (count: number) =>
    `Its ledger was restarted ${count === 1 ? 'once' : `${count} times`}. Earlier proofs may contradict later ones`,
  hasEnded: 'Ended: it gets no more anchors',
  folders: (names: string) => `Shown folders: ${names}`,
  at: 'Published at',
};

export const key = {
  title: 'The key of the main chain',
  text: 'This key verifies the proofs of all shards. Give it to everybody who checks your proofs. It accepts every shard, so they must read which one a proof names.',
  copy: 'Copy the key',
  save: 'Save it as a file',
};

export const end = {
  action: 'End the anchoring',
  title: (name: string) => `End the anchoring of ${name}`,
  text: (name: string) =>
    `${name} gets no more anchors. It keeps its files and its ledger, and proofs that exist stay valid. Its name stays taken. With a new invitation, it can return.`,
};

export const leave = {
  title: 'Leave the main chain',
  text: 'This ledger gets no more anchors. You keep all folders and the whole ledger, and proofs that exist stay valid. With a new invitation, you can return under the same name.',
  anchorFirst: 'Some changes may have no anchor yet. Choose Anchor now first, if they should get one',
  afterRequest: 'Once the others have agreed, ask the people of the main chain to end the anchoring there, too.',
  isDone: 'This ledger is no longer a shard',
};
