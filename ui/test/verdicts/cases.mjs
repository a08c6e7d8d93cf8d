// The cases: each kind with each file and each trust, policies of all sorts, damaged proofs, and the forms in which people save texts.
import { KEY, ML_DSA_KEY, cosigned, strangerFor, witnessKey } from './forged.mjs';

const WITNESSES = ['a', 'b', 'c'].map((name) => `witness ${name} ${witnessKey(name)}\n`).join('');
/** As long as a cosignature with ML-DSA-44. 320 of them are 1 MiB. */
const LARGE_LINE = `\u2014 witness.example.org ${'A'.repeat(3248)}\n`;
const majority = (key) => `# Two of three\nlog ${key}\n${WITNESSES}group most 2 a b c\nquorum most\n`;

/** The case of a kind with its right file and its key, unless `changes` say otherwise. */
export const caseOf = (name, kind, changes) => {
  const { texts, key, right, verdicts, ...rest } = kind;
  return {
    ...rest,
    name,
    file: right,
    verdict: verdicts[0],
    signer: 'trusted',
    ...changes,
    texts: { ...texts, policy: key, ...changes.texts },
  };
};

export const ofKinds = (kinds) =>
  Object.entries(kinds).flatMap(([name, kind]) => {
    const trusts = {
      key: {},
      policy: { texts: { policy: majority(kind.key), proof: cosigned(kind.texts.proof, ['a', 'c']) } },
      'no key': { texts: { policy: undefined }, signer: 'unchecked' },
    };
    const files = Object.entries({ 'right file': kind.right, 'wrong file': kind.wrong, 'no file': null });
    return files.flatMap(([which, file], at) =>
      Object.entries(trusts).map(([how, trust]) =>
        caseOf(`${name}, ${which}, ${how}`, kind, { ...trust, file, verdict: kind.verdicts[at] }),
      ),
    );
  });

export const ofPolicies = ({ file: kind }) => {
  const {
    key,
    texts: { proof },
  } = kind;
  const log = `log ${key}\n`;
  const quorum = (rest) => `${log}${WITNESSES}${rest}\n`;
  const by = (...names) => cosigned(proof, names);
  const [few, bad, invalid] = [{ signer: 'too-few-witnesses' }, { verdict: 'bad-policy' }, { verdict: 'invalid' }];
  const policies = {
    'several keys': [`# ours\n${KEY}\n\n${key}\n`, proof],
    'no quorum is needed': [`LOG ${key} https://example.org\nQuorum none\n`, proof],
    'key of another log': [KEY, proof, { signer: 'unchecked' }],
    'another key for this log': [strangerFor(key), proof, { signer: 'unchecked' }],
    'witnesses without the log': [majority(KEY), by('a', 'b'), { signer: 'unchecked' }],
    'no witness of two': [majority(key), proof, few],
    'one witness of two': [majority(key), by('b', 'stranger'), few],
    'one witness twice': [majority(key), by('b', 'b'), few],
    'any witness': [quorum('group g any a b\nquorum g'), by('b')],
    'not all witnesses': [quorum('group g all a b c\nquorum g'), by('a', 'b'), few],
    'nested groups': [quorum('group g any a b\ngroup h all g c\nquorum h'), by('b', 'c')],
    'half of nested groups': [quorum('group g any a b\ngroup h all g c\nquorum h'), by('a', 'b'), few],
    'a witness with ML-DSA has not signed': [quorum(`witness q ${ML_DSA_KEY}\nquorum q`), by('a'), few],
    'a witness with ML-DSA is not needed': [quorum(`witness q ${ML_DSA_KEY}\ngroup g any q a\nquorum g`), by('a')],
    'forged witness': [majority(key), cosigned(by('a', 'b'), ['c'], 1), invalid],
    'forged witness whom nobody trusts': [key, cosigned(proof, ['c'], 1)],
    'line of a later kind': [key, `${proof}\u2014 wizefs.invalid/time@v1 ${'A'.repeat(8000)}\n\u2014 odd\n`],
    'many large cosignatures': [key, proof + LARGE_LINE.repeat(310)],
    'too many large cosignatures': [key, proof + LARGE_LINE.repeat(330), invalid],
    'cut key': [key.slice(0, -4), proof, bad],
    'no quorum': [log, proof, bad],
    'two quorums': [quorum('quorum a\nquorum none'), proof, bad],
    'unknown quorum': [quorum('quorum d'), proof, bad],
    'threshold of 0': [quorum('group g 0 a\nquorum g'), proof, bad],
    'member twice': [quorum('group g 2 a a\nquorum g'), by('a'), bad],
    'key of a witness twice': [quorum(`witness d ${witnessKey('a')}\ngroup g 2 a d\nquorum g`), by('a'), bad],
    'unknown line': [`${log}time none\nquorum none\n`, proof, bad],
  };
  return Object.entries(policies).map(([name, [policy, text, result]]) =>
    caseOf(name, kind, { texts: { policy, proof: text }, ...result }),
  );
};

/** The text with another character, this far behind the first `mark`. */
const altered = (text, mark, distance) => {
  const at = text.indexOf(mark) + mark.length + distance;
  return text.slice(0, at) + (text[at] === 'A' ? 'B' : 'A') + text.slice(at + 1);
};

export const ofDamage = (kinds) => {
  const { proof, state } = kinds['file with state'].texts;
  const { open } = kinds['encrypted file'].texts;
  const damages = [
    ['changed transaction', 'file with state', { proof: altered(proof, 'extra ', 300) }],
    ['changed index', 'file with state', { proof: proof.replace('index ', 'index 1') }],
    ['changed signature', 'file with state', { proof: altered(proof, '\u2014 ', 100) }],
    ['proof in Windows-1252', 'file with state', { proof: Buffer.from(proof.replaceAll('\u2014', '\x97'), 'latin1') }],
    ['cut proof', 'file with state', { proof: proof.slice(0, proof.indexOf('\u2014')) }],
    ['later version of a proof', 'file with state', { proof: proof.replace('@v1', '@v2') }],
    ['unknown line in a proof', 'file with state', { proof: proof.replace('\nindex', '\nmore 1\nindex') }],
    ['changed state', 'file with state', { state: altered(state, ' value ', 8) }],
    ['more words in a state', 'file with state', { state: state.replace(/ value \S+/, '$& more') }],
    ['state of another file', 'file with state', { state: kinds['renamed file'].texts.state }],
    ['state of another absence', 'removal with state', { state: kinds['never there'].texts.proof }],
    ['changed ownership', 'ownership', { proof: altered(kinds.ownership.texts.proof, ' value ', 60) }],
    ['changed page', 'page', { proof: altered(kinds.page.texts.proof, '\nextra ', 300) }],
    ['opening for a plain file', 'file', { open }, 'uncompared'],
    ['only the state is left', 'file with state', { proof: undefined }, 'match'],
    ['cut opening', 'encrypted file', { open: open.slice(0, -5) }],
    ['another opening', 'encrypted file', { open: altered(open, '\n', 3) }, 'differs'],
  ];
  return damages.map(([name, kind, texts, verdict = 'invalid']) => caseOf(name, kinds[kind], { texts, verdict }));
};

const utf16 = (text) => Buffer.from(text, 'utf16le');
const ends = (end) => (text) => text.replaceAll('\n', end);
const mixed = (text) => text.replace(/\n+/g, (run, at) => ['\r\n', '\r', '\n'][at % 3].repeat(run.length));

export const FORMS = {
  'byte-order mark': (text) => `\ufeff${text}`,
  'UTF-16LE': (text) => utf16(`\ufeff${ends('\r\n')(text)}`),
  'UTF-16BE': (text) => utf16(`\ufeff${text}`).swap16(),
  CRLF: ends('\r\n'),
  CR: ends('\r'),
  'mixed line ends': mixed,
  'no last line end': (text) => text.trimEnd(),
  'empty lines around': (text) => `\n\n${text}\n\n`,
  'a line of spaces': (text) => `${text}\n   \n`,
  'doubled empty lines': (text) => text.replaceAll('\n\n', '\n\n\n'),
  'blanks after each line': ends(' \t\u00a0\n'),
  indented: (text) => `  ${ends('\n  ')(text)}`,
};

/** Together they have every kind of text. */
const SAVED = ['encrypted file', 'never there', 'ownership', 'growth', 'page of an encrypted file'];

export const ofForms = (kinds) => {
  const chosen = ofKinds(Object.fromEntries(SAVED.map((name) => [name, kinds[name]])));
  const plain = chosen.filter(({ name, verdict }) => verdict === 'match' && name.endsWith(', policy'));
  const more = chosen.filter(({ name }) => name === 'encrypted file, wrong file, key');
  return Object.entries(FORMS).flatMap(([form, save]) =>
    [...plain, ...more].map((one) => {
      const texts = Object.fromEntries(Object.entries(one.texts).map(([part, text]) => [part, text && save(text)]));
      // A checkpoint is a text too. Any other file must stay as it is.
      const file = one.name.startsWith('growth') ? save(one.file) : one.file;
      return Object.assign({}, one, { name: `${one.name}, ${form}`, texts, file });
    }),
  );
};
