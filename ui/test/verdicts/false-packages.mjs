// Packages that a stranger has changed, and those that a dishonest owner has signed with his real keys.
//
// `flaw` is what the page must give as the reason, so that no case is refused for a mistake in its making.
import { readFileSync, readdirSync, renameSync, symlinkSync } from 'node:fs';
import { ADDED, Copy, LOG, bigEndian, idOf, record } from './copy.mjs';
import { cosignature, counted, join, sha256, stateOf, uint } from './forged.mjs';
import { ROOT, stampOf } from './stamps.mjs';

const [MANIFEST, TAGS, PROOF] = ['manifest-sha256.txt', 'tagmanifest-sha256.txt', 'export.tlog-proof'];
const STATED = 'evidence/stated.txt';
/** The codes in the manual. Other cases have those that are also facts of the verdict. */
const CODES = readFileSync(new URL('../../../docs/FORMAT.md', import.meta.url), 'utf8')
  .match(/### Exceptions[^#]*/)[0]
  .match(/(?<=^\| [^|]*`)[a-z-]+(?=`)/gm)
  .filter((code) => !['part', 'encrypted'].includes(code));
const hex = (content) => sha256(content).toString('hex');

/** Each row has a change, and either the flaw or what is said in place of the original's. `finish` follows each change. */
const casesOf = (node, original, rows, finish = () => {}, suffix = '') =>
  Object.entries(rows).map(([name, [change, result, more]]) => {
    const copy = new Copy(node, original.folder);
    change(copy);
    finish(copy);
    const outcome = result instanceof RegExp ? { flaw: result, says: null } : { says: { ...original.says, ...result } };
    return Object.assign({}, original, { name: name + suffix, folder: copy.folder }, outcome, more);
  });

const signAgain = (copy) => {
  copy.list();
  copy.sign();
};

/** Each row has a change, and its flaw if the owner has signed it. Some also have the flaw if a stranger has made it. */
const EDITS = {
  'changed file': [(c) => c.write('data/a.txt', 'FINAL'), /a.txt is not what/, /a.txt is not what/],
  'added file': [(c) => c.write('data/new', ''), /manifest-sha256.txt does not say/, /new does not belong/],
  'dropped file': [(c) => c.remove('data/a.txt'), /manifest-sha256.txt does not say/, /a.txt is missing/],
  'swapped files': [(c) => c.swap('data/a.txt', 'data/sub/b.txt'), /b.txt is not what/, /is not what/],
  'renamed file': [(c) => renameSync(c.at('data/a.txt'), c.at('data/A.txt')), /a.txt is missing/],
  'file beside the data': [(c) => c.write('letter.txt', ''), /does not belong/],
  'dropped report': [(c) => c.remove('report.html'), /report.html is missing/],
  'changed note': [(c) => c.replace('audit.csv', 'as agreed', 'as denied'), /of audit.csv/, /audit.csv is not/],
  'dropped row': [(c) => c.drop('audit.csv', 'middle.txt'), /Row 3 of audit.csv/, /audit.csv is not/],
  'dropped last row': [(c) => c.replace('audit.csv', /.*\r\n$/, ''), /audit.csv does not say/],
  'added row': [(c) => c.replace('audit.csv', /.*\r\n$/, '$&$&'), /of audit.csv/, /audit.csv is not/],
  'earlier year': [(c) => c.replace('files.csv', /,20\d\d-/, ',2001-'), /of files.csv/],
  'row twice': [(c) => c.replace('files.csv', /^sub,.*\r\n/m, '$&$&'), /of files.csv/],
  'other line ends': [(c) => c.replace('files.csv', /\r/g, ''), /Row 1 of files.csv/],
  'needless quotes': [(c) => c.replace('files.csv', /^a.txt/m, '"a.txt"'), /of files.csv/],
  'omitted entry': [(c) => c.skip('middle.txt'), /Row 3 of audit.csv/],
};

const unsignedEdits = (flaw) =>
  Object.fromEntries(
    Object.entries(EDITS).flatMap(([name, [change, , own]]) => (own ? [[name, [change, flaw ?? own]]] : [])),
  );

const signedEdits = () =>
  Object.fromEntries(Object.entries(EDITS).map(([name, [change, flaw]]) => [name, [change, flaw]]));

const linked = (copy) => {
  renameSync(copy.at('data/a.txt'), copy.at('../a.txt'));
  symlinkSync('../../a.txt', copy.at('data/a.txt'));
};

const resaved = (copy) => {
  for (const name of [PROOF, 'export.growth']) copy.replace(name, /\n/g, '\r\n');
};

const SEVERAL_FILES = ['audit.csv', 'data/a.txt', 'data/new', 'data/sub/b.txt'];
const several = (copy) => {
  for (const name of SEVERAL_FILES) copy.write(name, 'other\n');
  copy.remove('data/sub/b.txt');
};

export const ofStrangers = (node, { plain, empty, 'odd names': odd }) => [
  ...casesOf(node, plain, unsignedEdits()),
  ...casesOf(node, plain, unsignedEdits(/tagmanifest-sha256.txt is not/), (c) => c.list(), ', with new manifests'),
  ...casesOf(node, plain, {
    'link in place of a file': [linked, /a.txt is missing/],
    'added link': [(c) => symlinkSync('a.txt', c.at('data/link')), /./, { needs: 'links' }],
    'file of the Finder': [(c) => c.write('data/.DS_Store', ''), { notCovered: ['data/.DS_Store'] }],
    'table that is open': [(c) => c.write('.~lock.audit.csv#', ''), { notCovered: ['.~lock.audit.csv#'] }],
    'litter in an added folder': [(c) => c.write('data/APPROVED/.DS_Store', ''), /does not belong/],
    'manifest with other line ends': [
      (c) => c.replace(MANIFEST, /\n/g, '\r\n'),
      /only in its line ends/,
      { differences: [MANIFEST] },
    ],
    'several changes': [several, /./, { differences: SEVERAL_FILES }],
    'several changes without a proof': [
      (c) => [several(c), c.remove(PROOF)],
      /./,
      { differences: [...SEVERAL_FILES, PROOF] },
    ],
    'several changes with new manifests': [
      (c) => [several(c), c.list()],
      /./,
      { differences: [...SEVERAL_FILES, MANIFEST, TAGS] },
    ],
    'file that is hidden everywhere': [
      (c) => [hide(c), c.list()],
      /middle.txt is missing/,
      { differences: ['data/middle.txt', 'files.csv', TAGS] },
    ],
    'signature of a stranger': [(c) => c.signAlone(OTHER_KEY), /export.sig is not from/],
    'signature of the owner alone': [(c) => c.signAlone(), { isLogged: false }],
    'changed report': [(c) => c.add('report.html', '<p>All is well'), /report.html is not what/],
    'dropped proof': [(c) => c.remove(PROOF), /export.tlog-proof is missing/],
    'dropped growth': [(c) => c.remove('export.growth'), /export.growth is missing/],
    'growth of another package': [
      (c) => c.write('export.growth', readFileSync(`${empty.folder}/export.growth`)),
      /not from the ledger/,
    ],
    'proof of another package': [(c) => c.write(PROOF, readFileSync(`${empty.folder}/${PROOF}`)), /tagmanifest/],
    'added stamp': [(c) => c.write('export.tsr', stampOf(c.read(TAGS))), /export.tsr does not belong/],
    'proofs with other line ends': [resaved, {}],
  }),
  ...casesOf(node, odd, {
    'name in another normal form': [
      (c) => {
        const name = readdirSync(c.at('data')).find((one) => one.startsWith('onl'));
        renameSync(c.at(`data/${name}`), c.at(`data/${name.normalize(name === name.normalize() ? 'NFD' : 'NFC')}`));
      },
      {},
    ],
  }),
];

const hide = (copy) => {
  copy.remove('data/middle.txt');
  copy.drop('files.csv', 'middle.txt');
};

const omit = (copy) => {
  hide(copy);
  copy.drop('audit.csv', 'middle.txt');
  copy.skip('middle.txt');
};

/** The file of a row gets another name in the bag. The manifest keeps its order. */
const nameAs = (name) => (copy) => {
  copy.write(name, copy.read('data/a.txt'));
  copy.remove('data/a.txt');
  for (const table of ['files.csv', MANIFEST]) copy.replace(table, 'data/a.txt', name);
};

const swapNames = (copy) => {
  const [a, b] = ['data/a.txt', 'data/middle.txt'];
  copy.swap(a, b);
  for (const table of ['files.csv', MANIFEST])
    copy.replace(table, /data\/(a|middle).txt/g, (name) => (name === a ? b : a));
};

const leaveOut = (copy) => {
  copy.remove('data/middle.txt');
  copy.replace('files.csv', 'data/middle.txt', '');
};

const recordWith = (fields, change) => (copy) => {
  change?.(copy);
  Object.assign(copy.record, fields);
};

/** The owner adds a change that removes nothing. `who` is the record that it names, and `actors` are the cells of its row. */
const removal =
  ({ number = 5, prior = [0], who, secret, actors = ',,,' } = {}) =>
  (copy) => {
    const value = JSON.stringify({ blind: 'x', by: who ?? [] });
    const id = sha256(value).subarray(0, 8);
    if (who) copy.append(copy.signed(record(['who/', id], value), { secret }));
    const txid = copy.append(
      copy.signed(join(3, copy.bucket, uint(8, number), 0, ...prior, 0, 2, counted('x')), { who: id }),
    );
    copy.add('audit.csv', `${number},${ADDED},,,${actors},remove,x,,,,,mount,,${txid}\r\n`);
    copy.record.change = Math.max(copy.record.change, number);
  };

/** The owner adds the put of a file whose content is "x". */
const putOf = (state, size, digest) => (copy) => {
  const txid = copy.append(copy.signed(join(3, copy.bucket, uint(8, 5), 3, 0, 0, 1, counted('x'), state)));
  copy.add('audit.csv', `5,${ADDED},,,,,,,put,x,,${size},${digest},,recovered,,${txid}\r\n`);
  copy.add('files.csv', `x,${digest && 'data/x'},file,${size},${digest},,,5,${ADDED},,,recovered\r\n`);
  if (digest) copy.write('data/x', 'x');
  copy.record.change = 5;
};

/** The owner states that a file whose content is "x" was moved in. */
const moveIn = (copy) => {
  const author = copy.entries()[0].subarray(34, 98);
  const change = join(copy.bucket, uint(8, 5), 0, 0, 0, 1, counted('x'), stateOf('x'));
  const moved = join(sha256('move'), author, Buffer.alloc(8), uint(8, Date.parse(ADDED) * 1000), change);
  copy.add(LOG, `moved ${moved.toString('base64')}\n`);
  copy.add('audit.csv', `5,${ADDED},,,,,,,move-in,x,,1,${hex('x')},,mount,,\r\n`);
  copy.add('files.csv', `x,data/x,file,1,${hex('x')},,,5,${ADDED},,,mount\r\n`);
  copy.write('data/x', 'x');
  copy.record.change = 5;
};

const WITHHELD = { withheld: 1, isComplete: false };
const OTHER_KEY = sha256('another key');
const BOSS = [{ via: 'mount', uid: 0, user: 'boss', program: 'vi' }];
const SEVERAL = [
  { via: 'mount', uid: 0, user: 'root', login: 7, login_user: 'ann', node: 'far', unknown: 1 },
  { via: 'others' },
];

const ofEntries = () => ({
  'added change': [removal(), { codes: 'no-author unconfirmed backwards' }],
  'change after a gap': [removal({ number: 7 }), { ...WITHHELD, withheld: 2 }],
  'number that is used again': [removal({ number: 2 }), WITHHELD],
  'change of an entry that is not there': [removal({ prior: [1, OTHER_KEY] }), WITHHELD],
  'who-record': [removal({ who: BOSS, actors: 'boss,0,vi,mount' }), {}],
  'several actors': [removal({ who: SEVERAL, actors: '"root@far (login ann); ","0; ",,"mount; others"' }), {}],
  'who-record of another key': [removal({ who: BOSS, secret: OTHER_KEY, actors: 'boss,0,vi,mount' }), /of audit.csv/],
  'who-record of another key, not counted': [removal({ who: BOSS, secret: OTHER_KEY }), {}],
  'recovered file': [putOf(stateOf('x'), 1, hex('x')), { files: 4, recovered: 1 }],
  'file of another size': [putOf(stateOf('x', { size: 2 }), 2, hex('x')), /data\/x is not what/],
  'file without hashes': [
    putOf(stateOf('x', { evidence: 2 }), 1, ''),
    { verdict: 'partial', missing: ['x'], recovered: 1 },
  ],
  'move into a whole folder': [moveIn, /log.txt is cut off/],
  'move into a part': [
    recordWith({ part: true }, moveIn),
    { files: 4, isPart: true, isComplete: false, codes: 'part moves moved-in unconfirmed' },
  ],
  'entry of another kind': [(c) => c.append(c.signed(join(6))), {}],
  'entry of another chain': [(c) => c.append(c.signed(join(6), { chain: hex('') })), /log.txt is cut off/],
  'entry with a wrong signature': [
    (c) => c.append(join(c.signed(join(6)).subarray(0, -32), uint(32, 1))),
    /log.txt is cut off/,
  ],
  'skip that is not aligned': [
    (c) => c.add(LOG, `skip 1048576 ${OTHER_KEY.toString('base64')}\n`),
    /log.txt is cut off/,
  ],
  'no create': [(c) => c.skip(c.entries().find((one) => idOf(one).equals(c.bucket))), /log.txt is cut off/],
});

/** The owner adds changes without `prior`. Each has its operation, and the cells of its row from `operation` to `previous_sha256`. */
const changes =
  (added, rows = '') =>
  (copy) => {
    for (const [operation, cells, source = [0]] of added) {
      const number = (copy.record.change += 1);
      const txid = copy.append(copy.signed(join(3, copy.bucket, uint(8, number), 0, 0, ...source, ...operation)));
      copy.add('audit.csv', `${number},${ADDED},,,,,,,${cells},mount,,${txid}\r\n`);
    }
    copy.add('files.csv', rows);
  };

const folderRow = (path) => `${path},,folder,,,,,,,,,\r\n`;
const mkdir = (path) => [[5, counted(path), uint(4, 0o755)], `mkdir,${path},,,,`];
const UNHASHED = [[1, counted('x'), stateOf('x', { evidence: 2 })], 'put,x,,1,,'];

/** The owner adds a second note. Without `cells` for its path and text, it has no row. */
const noted =
  (value, cells, last = 2) =>
  (copy) => {
    const txid = copy.append(copy.signed(record(['note/', copy.bucket, bigEndian(2)], value)));
    if (cells) copy.add('audit.csv', `,${ADDED},,,,,,,note,${cells[0]},,,,,,${cells[1]},${txid}\r\n`);
    copy.record.note = last;
  };
const NOTE = JSON.stringify({ path: '?', path_b64: '/w==', change: 0, text: '-a\nb' });
const NOTE_CELLS = ['\\xFF', "'-a\\x0Ab"];

const ofCorners = () => ({
  'numbers out of order': [(c) => [6, 5].forEach((number) => removal({ number })(c)), WITHHELD],
  'rename of nothing': [changes([[[3, counted('x'), counted('y/z')], 'rename,y/z,x,,,']]), {}],
  'folder that implies another': [changes([mkdir('x/y')], folderRow('x') + folderRow('x/y')), {}],
  'implied folder without a row': [changes([mkdir('x/y')], folderRow('x/y')), /files.csv does not say/],
  'mode of the root': [changes([mkdir('')]), {}],
  'two files without hashes': [
    changes([UNHASHED, UNHASHED], `x,,file,1,,,,6,${ADDED},,,mount\r\n`),
    { verdict: 'partial', missing: ['x'], ...WITHHELD },
  ],
  'note with hidden bytes': [noted(NOTE, NOTE_CELLS), {}],
  'note that is not JSON': [noted('{'), { withheldNotes: 1 }],
  'note without a change': [noted('{"path":"a","text":"b"}'), { withheldNotes: 1 }],
  'erased note': [noted(''), { withheldNotes: 1 }],
  'note after the last one of the record': [noted(NOTE, NOTE_CELLS, 1), /export.tlog-proof does not say/],
  'omitted note of a part': [recordWith({ part: true }, omitNote), { isPart: true, isComplete: false }],
  'entry of an unknown kind': [(c) => c.append(c.signed(join(99))), /log.txt is cut off/],
  'coinbase as an entry': [
    (c) => c.append(join(1, Buffer.from(c.origin.slice(-64), 'hex'), 2, Buffer.alloc(100))),
    /log.txt is cut off/,
  ],
  'who-record with another id': [(c) => c.append(c.signed(record(['who/', bigEndian(1)], '{}'))), {}],
});

const omitNote = (copy) => {
  copy.skip('as agreed');
  copy.drop('audit.csv', 'as agreed');
};

const forge = (copy) => {
  const old = hex(copy.read('data/replaced'));
  copy.write('data/replaced', 'C'.repeat(1000));
  copy.replace('files.csv', old, hex('C'.repeat(1000)));
};

const merge = (copy) => copy.replace('evidence/names.txt', ` ${btoa('empty')}\n`, ` ${btoa('link')}\n`);

const ofEncrypted = (node, encrypted) => {
  const rows = {
    'encrypted, signed again': [() => {}, {}],
    'content that does not give the commitment': [forge, /of files.csv/],
    'two entries with the same plain name': [merge, /./],
    'plain name twice': [(c) => c.replace('evidence/names.txt', /.*\n$/, '$&$&'), /names.txt is cut off/],
    'no plain names': [(c) => c.remove('evidence/names.txt'), /of audit.csv/],
  };
  return casesOf(node, encrypted, rows, signAgain);
};

export const ofOwners = (node, { plain, encrypted }) => [
  ...casesOf(node, plain, signedEdits(), signAgain, ', signed'),
  ...casesOf(
    node,
    plain,
    {
      'signed again': [() => {}, {}],
      'every exception': [
        (c) => c.write(STATED, CODES.map((code) => `${code} 0\n`).join('')),
        { codes: CODES.join(' ') },
      ],
      'unknown exception': [(c) => c.write(STATED, 'later 1\n'), /needs a newer checker/],
      'no exceptions of the exporter': [(c) => c.remove(STATED), /stated.txt is missing/],
      'format 1': [(c) => [c.remove(STATED), c.replace(LOG, '@v2', '@v1')], { codes: 'old-format unconfirmed' }],
      'omitted change in the middle': [omit, { files: 2, ...WITHHELD }],
      'omitted change, called a part': [
        recordWith({ part: true }, omit),
        { files: 2, isPart: true, isComplete: false },
      ],
      'omitted note': [omitNote, { withheldNotes: 1 }],
      'hidden file': [hide, /files.csv does not say/],
      'hidden file beside a withheld change': [
        recordWith({ change: 5 }, hide),
        { files: 2, unlisted: ['middle.txt'], ...WITHHELD },
      ],
      'file that is said to be missing': [leaveOut, { verdict: 'partial', files: 2, missing: ['middle.txt'] }],
      'record with fewer changes': [recordWith({ change: 3 }), /export.tlog-proof does not say/],
      'record with more changes': [recordWith({ change: 5 }), WITHHELD],
      'record with an unknown field': [recordWith({ later: [] }), {}],
      'swapped file names': [swapNames, /of files.csv/],
      'numbered name': [nameAs('data/a~~12.txt'), {}],
      'shortened name that is not long': [nameAs('data/~~1.txt'), /of files.csv/],
      'shortened name with another end': [nameAs('data/a~~1.exe'), /of files.csv/],
      'name in another folder': [nameAs('data/sub/a.txt'), /of files.csv/],
      'plain names of a bucket that has none': [(c) => c.write('evidence/names.txt', ''), /names.txt does not belong/],
      ...ofEntries(),
      ...ofCorners(),
    },
    signAgain,
  ),
  ...casesOf(node, plain, {
    'move that the owner signs alone': [
      (c) => {
        recordWith({ part: true }, moveIn)(c);
        c.list();
        c.record.sha256 = hex(c.read(TAGS));
        c.signAlone();
      },
      /log.txt is cut off/,
    ],
  }),
  ...ofEncrypted(node, encrypted),
];

/** The owner adds a stamp of the whole excerpt, with a time before all others. The options make it dishonest. */
const backdated =
  ({ name = 'early', moved = 0, options, twice = false, isInTables = true } = {}) =>
  (copy) => {
    const { size, body } = copy.checkpoint();
    const stamp = stampOf(body, options);
    copy.append(copy.signed(join(6)));
    const entry = copy.signed(record([`time/${name}/`, bigEndian(size + moved)], stamp));
    copy.write(`evidence/time/${size + moved}.txt`, moved === 1 ? copy.checkpoint().body : body);
    copy.write(`evidence/time/${size + moved}-${name}.tsr`, stamp);
    for (const one of twice ? [entry, entry] : [entry]) copy.append(one);
    for (const table of isInTables ? ['audit.csv', 'files.csv'] : [])
      copy.replace(table, /Z,[^,]*,(office|b)?,/g, `Z,2023-11-14T23:13:20Z,${name},`);
  };

/** The owner adds a cosignature of the whole excerpt. */
const cosigned =
  (time, signer = () => 'b.example') =>
  (copy) => {
    const { size, body } = copy.checkpoint();
    copy.append(copy.signed(record(['time/early/', bigEndian(size)], cosignature(signer(copy), body, time))));
    for (const table of time ? ['audit.csv', 'files.csv'] : [])
      copy.replace(table, /Z,[^,]*,office,/g, 'Z,1970-01-01T00:00:07Z,early,');
  };

export const ofFalseTimes = (node, { stamped }) => {
  const [first, second] = readdirSync(`${stamped.folder}/evidence/time`)
    .filter((name) => name.endsWith('.tsr'))
    .map((name) => `evidence/time/${name}`);
  const both = { ca: node.file('roots.pem', readFileSync(stamped.ca, 'utf8') + ROOT.pem) };
  return [
    ...casesOf(node, stamped, {
      'dropped export.tsr': [(c) => c.remove('export.tsr'), /export.tsr is missing/],
      'replaced export.tsr': [(c) => c.write('export.tsr', stampOf(c.read(TAGS))), /export.tsr is not what/],
      'signed stamp of the manifest': [(c) => c.sign(stampOf(c.read(TAGS))), {}, both],
      'signed stamp of something else': [(c) => c.sign(stampOf('other')), /time in export.tsr is wrong/],
    }),
    ...casesOf(
      node,
      stamped,
      {
        'swapped stamps': [(c) => c.swap(first, second), /tsr does not say/],
        'dropped stamp': [(c) => c.remove(first), /tsr is missing/],
        'earlier time in a table': [(c) => c.replace('audit.csv', /Z,20\d\d-/, 'Z,2001-'), /Row 2 of audit.csv/],
        'stamp of a trusted authority': [backdated(), { codes: 'dated-ahead' }, both],
        'stamp of his own authority': [backdated(), { unchecked: ['early'], codes: '' }],
        'stamp of his own, under a trusted name': [backdated({ name: 'office' }), { unchecked: ['office'] }],
        'stamp that the tables leave out': [backdated({ isInTables: false }), /Row 2 of audit.csv/],
        'stamp that is moved to a later size': [backdated({ moved: 1 }), /time in evidence\/log.txt is wrong/],
        'stamp of a size after itself': [backdated({ moved: 2 }), /log.txt is cut off/],
        'stamp with a wrong signature': [backdated({ options: { privateKey: ROOT.privateKey } }), /time in evidence/],
        'stamp with an unknown algorithm': [backdated({ options: { hash: 'sha1' } }), { unchecked: ['early'] }],
        'two witnesses with the same time': [
          (c) => ['b', 'a'].forEach((name) => backdated({ name })(c)),
          { unchecked: ['a', 'b'] },
        ],
        'cosignature of a stranger': [cosigned(7), { unchecked: ['early'] }],
        'cosignature with the time 0': [cosigned(0), { unchecked: ['early'] }],
        'cosignature of his own node': [cosigned(7, (c) => `${c.origin}/node`), { unchecked: ['early'] }],
        'stamp twice': [backdated({ twice: true }), /log.txt is cut off/],
        'witness with a capital letter': [backdated({ name: 'Early' }), /log.txt is cut off/],
      },
      signAgain,
    ),
  ];
};
