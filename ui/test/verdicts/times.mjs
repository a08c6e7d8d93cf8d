// The cases with time lines (docs/FORMAT.md, "Confirmed times").
//
// `times` says what a match must show: `confirmed` is the earliest time with a tick and its witness, and `clock` is the warning
// about the owner's clock.
import { AUTHORITIES } from './authorities.mjs';
import { FORMS, caseOf } from './cases.mjs';
import { KEY, authored, cosignature, join, logOf, put, sha256, stateOf, witnessKey } from './forged.mjs';
import { RIGHT, WRONG } from './kinds.mjs';
import * as made from './stamps.mjs';
import { HEIGHT, TIME, stakeKey, stakeLine, votersOf } from './voters.mjs';

const { ISSUER, ROOT, SIGNER, STAMPED, certificate, der, issuing, signerUnder, stampOf } = made;

const ENTRY = authored(put(stateOf(RIGHT)));
const LOG = logOf(['a', 'b', ENTRY, 'c', 'd', ENTRY, 'e']);
const FILE = { key: KEY, right: RIGHT, verdicts: ['match'], texts: {} };

const by = (time, name = 'Test Authority', clock = null) => ({ times: { confirmed: `${time} ${name}`, clock } });
const TRUSTED = by(STAMPED);
const UNCHECKED = { times: { confirmed: null, clock: 'alone' } };
const INVALID = { verdict: 'invalid' };

const lineOf = (body, hashes, statement, name = 'time') => {
  const bytes = join([0x78, 0x18, 0x05, 0x3a], body, join(...hashes).toString('base64'), '\n', statement);
  return `\u2014 wizefs.invalid/${name}@v1 ${bytes.toString('base64')}\n`;
};

/** The line for the first entries of the forged log. `state` makes the statement about their checkpoint. */
const line = (state, size = 3) => lineOf(LOG.body(size), LOG.growth(size), state(LOG.body(size)));
const stamp = (options, size) => line((body) => stampOf(body, options), size);
const stamped = (text, path) => lineOf(text, path, stampOf(text));

/** Each row has the lines under the proof of the third entry, the result, and other texts. */
const casesOf = (rows) =>
  Object.entries(rows).map(([name, [lines, result, texts]]) =>
    caseOf(name, FILE, { ...result, texts: { proof: LOG.proof(2) + lines, ca: ROOT.pem, ...texts } }),
  );

const ofLines = () => {
  const [body, hashes] = [LOG.body(3), LOG.growth(3)];
  const at = (time, ...more) => stamp({ time, more });
  return casesOf({
    'no stamp': ['', UNCHECKED],
    'given root': [stamp(), TRUSTED],
    'stamp of a size that is a power of two': [stamp({}, 4), TRUSTED],
    'stamp of the checkpoint itself': [stamp({}, 7), TRUSTED],
    'stamp, and no key of the log': [stamp(), { ...TRUSTED, signer: 'unchecked' }, { policy: undefined }],
    'stamp, and the wrong file': [stamp(), { file: WRONG, verdict: 'differs' }],
    'stamp, and no file': [stamp(), { file: null, verdict: 'missing' }],
    'stamp in the proof of a later entry': ['', INVALID, { proof: LOG.proof(5) + stamp() }],
    'stamp that ends just before the entry': [stamp({}, 2), INVALID],
    'changed hashes': [stamped(body, hashes.toReversed()), INVALID],
    'one hash too many': [stamped(body, [...hashes, hashes[0]]), INVALID],
    'stamp of another history': [stamped(logOf(['x', 'b', ENTRY]).body(3), hashes), INVALID],
    'stamp of another origin': [stamped(`x${body}`, hashes), INVALID],
    'stamp of another checkpoint': [line(() => stampOf(LOG.body(2))), INVALID],
    'line that is not base64': [stamp().replace(/.\n/, '?\n'), UNCHECKED],
    'no statement': [line(() => ''), INVALID],
    'wrong line beside a right one': [stamp() + stamp({}, 2), INVALID],
    'eight lines': [stamp().repeat(8), TRUSTED],
    'nine lines': [stamp().repeat(9), INVALID],
    'the earliest stamp counts': [at('2024-06-01T00:00:00Z') + stamp(), TRUSTED],
    'an earlier unchecked stamp does not count': [
      at('2019-01-01T00:00:00Z') + at('2024-06-01T00:00:00Z'),
      by('2024-06-01T00:00:00Z', undefined, 'between'),
    ],
    'a day after the owner': [at('2023-11-15T22:13:20Z'), by('2023-11-15T22:13:20Z')],
    'more than a day after the owner': [at('2023-11-15T22:13:21Z'), by('2023-11-15T22:13:21Z', undefined, 'between')],
    'a day before the owner': [at('2023-11-13T22:13:20Z'), by('2023-11-13T22:13:20Z')],
    'more than a day before the owner': [at('2023-11-13T22:13:19Z'), by('2023-11-13T22:13:19Z', undefined, 'wrong')],
    'fraction of a second': [at('2023-11-14T23:13:19.001Z'), TRUSTED],
    accuracy: [at('2023-11-14T23:12:49.95Z', der(0x30, der(2, 29), der(0x80, 50), der(0x81, 1))), TRUSTED],
  });
};

const edited = (body) => Buffer.from(stampOf(body).toString('latin1').replace('20231114', '20221114'), 'latin1');

const ofStamps = () => {
  const rsa = signerUnder(ISSUER, { key: 2048 });
  const withKey = (key, hash) => stamp({ signer: signerUnder(ISSUER, { key }), hash });
  const withPurposes = (...purposes) => stamp({ signer: certificate('Test Authority', ISSUER, purposes) });
  const many = (length) => stamp({ carried: [SIGNER, ...Array.from({ length: length - 1 }, () => ISSUER)] });
  return casesOf({
    'edited time': [line(edited), INVALID],
    'cut stamp': [line((body) => stampOf(body).subarray(0, -1)), INVALID],
    'bytes behind the stamp': [line((body) => join(stampOf(body), 5, 0)), INVALID],
    'stamp of more than 16 KiB': [stamp({ carried: [SIGNER, { bytes: der(0xa2, Buffer.alloc(16 << 10)) }] }), INVALID],
    'granted with changes': [stamp({ status: 1 }), TRUSTED],
    rejection: [stamp({ status: 2 }), INVALID],
    'two signers': [stamp({ signers: 2 }), INVALID],
    'signature of another key': [stamp({ privateKey: ISSUER.privateKey }), INVALID],
    'signature for another type of content': [stamp({ type: der(6, 42) }), INVALID],
    'time before 1970': [stamp({ time: '1969-12-31T00:00:00Z' }), INVALID],
    '30 February': [stamp({ time: '2023-02-30T00:00:00Z' }), INVALID],
    'critical extension of the stamp': [stamp({ more: [der(0xa1, made.UNKNOWN_CRITICAL)] }), UNCHECKED],
    'certificate of a web server': [withPurposes(made.FOR_SERVERS), INVALID],
    'certificate without a purpose': [withPurposes(made.SIGNS_DATA), INVALID],
    'no certificate of the signer': [stamp({ carried: [ISSUER] }), INVALID],
    'signer comes last': [stamp({ carried: [ROOT, ISSUER, SIGNER] }), TRUSTED],
    '16 certificates': [many(16), TRUSTED],
    '17 certificates': [many(17), INVALID],
    'signer is not named': [stamp({ names: [] }), INVALID],
    'signer is named with SHA-1': [stamp({ names: [made.oldName(SIGNER)] }), TRUSTED],
    'two signers are named': [stamp({ names: [made.oldName(ISSUER), made.newName(SIGNER)] }), INVALID],
    RSA: [stamp({ signer: rsa, hash: 'sha512', imprint: 'sha384' }), TRUSTED],
    'RSA-PSS': [stamp({ signer: rsa, salt: 32 }), TRUSTED],
    'RSA-PSS without hash parameters': [stamp({ signer: rsa, salt: 32, isBare: true }), TRUSTED],
    'RSA-PSS with a short salt': [stamp({ signer: rsa, salt: 20 }), UNCHECKED],
    'RSA with 1,024 bits': [withKey(1024), UNCHECKED],
    'signature with SHA-1': [stamp({ hash: 'sha1' }), UNCHECKED],
    'imprint with SHA-1': [stamp({ imprint: 'sha1' }), UNCHECKED],
  });
};

const ofPaths = () => {
  const other = certificate('Test Root', null, [issuing()], { key: 2048 });
  const forms = Object.entries(FORMS).map(([form, save]) => [
    `root, ${form}`,
    [stamp(), TRUSTED, { ca: save(ROOT.pem) }],
  ]);
  return casesOf({
    'root that comes only with the stamp': [stamp(), UNCHECKED, { ca: undefined }],
    'unknown root': [stamp({ carried: [SIGNER, ISSUER] }), UNCHECKED, { ca: undefined }],
    'another root with that name': [stamp(), UNCHECKED, { ca: other.pem }],
    'several roots with comments': [stamp(), TRUSTED, { ca: `Theirs\n${other.pem}Ours\n${ROOT.pem}` }],
    'root in DER': [stamp(), TRUSTED, { ca: ROOT.bytes }],
    ...Object.fromEntries(forms),
  });
};

/** One case for the options of each stamp. It states no result. */
export const withStamps = (named) =>
  casesOf(Object.fromEntries(named.map(([name, options]) => [name, [stamp(options)]])));

export const ofAuthorities = () =>
  casesOf(
    Object.fromEntries(
      AUTHORITIES.map(({ name, options, root, isTrusted }) => [
        name,
        [stamp(options), isTrusted ? TRUSTED : UNCHECKED, { ca: root.pem }],
      ]),
    ),
  );

const BOB = witnessKey('b.example');
const FINGERPRINT = sha256('b.example\n', Buffer.from(BOB.slice(19), 'base64'))
  .toString('hex')
  .match(/.{4}/g)
  .slice(0, 6);
const COSIGNER = `the cosigner with the fingerprint ${FINGERPRINT.join(' ')}`;
const naming = (name) => ({ policy: `log ${KEY}\nwitness bob ${witnessKey(name)}\nquorum none\n` });

const ofCosigners = () => {
  const seconds = Date.parse(STAMPED) / 1000;
  const own = `${KEY.split('+')[0]}/node`;
  const signed = (name, time = seconds, shift = 0) => line((body) => cosignature(name, body, time, shift));
  return casesOf({
    'cosigner in the policy': [
      signed('b.example'),
      { times: { confirmed: null, isFromOwner: true, clock: 'alone' } },
      naming('b.example'),
    ],
    'cosigner of the auditor': [signed('b.example'), by(STAMPED, COSIGNER), { witnesses: BOB }],
    'cosigner of both': [
      signed('b.example'),
      by(STAMPED, COSIGNER),
      { ...naming('b.example'), witnesses: `\ufeffwitness x ${BOB}\r\n` },
    ],
    'another cosigner of the auditor': [signed('c.example'), UNCHECKED, { witnesses: BOB }],
    'cosigner who is not in the policy': [signed('c.example'), UNCHECKED, naming('b.example')],
    'cosignature for another time': [signed('b.example', seconds, 1), INVALID, naming('b.example')],
    'wrong cosignature of a stranger': [signed('c.example', seconds, 1), UNCHECKED, naming('b.example')],
    'cosignature with the time 0': [signed('b.example', 0), UNCHECKED, naming('b.example')],
    'cosignature of a node of the chain': [signed(own), UNCHECKED, naming(own)],
    'wrong cosignature of a node of the chain': [signed(own, seconds, 1), INVALID, naming(own)],
    'cosignature without its newline': [line((body) => cosignature('b.example', body, seconds).trim()), INVALID],
    'two cosignatures in a line': [line((body) => cosignature('b.example', body, seconds).repeat(2)), INVALID],
    'cosigner before an authority': [
      stamp() + signed('b.example', seconds - 1),
      by('2023-11-14T23:13:19Z', COSIGNER),
      { witnesses: BOB },
    ],
  });
};

const earlier = (size, options, edit = (text) => text) =>
  lineOf(LOG.body(size), LOG.growth(size), edit(stakeLine(`${LOG.body(size)}\n`, options)), 'earlier');

/** Checkpoints that voters have signed before that of the proof. */
export const ofEarlierCheckpoints = () => {
  const policy = stakeKey(KEY);
  const dated = { isStaked: true, voters: { certified: { block: HEIGHT, time: TIME, percent: 75, entry: 'in' } } };
  const unsigned = { isStaked: true, needsStake: true, signer: 'unchecked', voters: { certified: undefined } };
  return casesOf({
    'certificate in place of a later one': [earlier(3), dated, { policy }],
    'certificate of other voters': [earlier(3, { first: votersOf('others') }), unsigned, { policy }],
    'certificate with too few votes': [earlier(3, { votes: { places: [0] } }), INVALID, { policy }],
    'certificate from before the entry': [earlier(2), INVALID, { policy }],
    'two lines as one certificate': [earlier(3, {}, (text) => text + text), INVALID, { policy }],
    'certificate without its key': [earlier(3), UNCHECKED],
  });
};

export const ofForgedTimes = () => [...ofLines(), ...ofStamps(), ...ofPaths(), ...ofCosigners()];

/** The text with a stamp of its own checkpoint. */
const withStamp = (text, options) => {
  const [body] = text.match(/wizefs\.invalid\/\w{64}\n\d+\n\S+\n/);
  return text + lineOf(body, [], stampOf(body, options));
};

/** Stamps under the proofs of a node. They are older than its transactions. */
export const ofStampedKinds = (kinds) => {
  const early = by(STAMPED, undefined, 'wrong');
  const rows = [
    ['file with state', 'proof', early],
    ['file with state', 'state', UNCHECKED],
    ['encrypted file', 'proof', early],
    ['removal', 'proof', { file: null, verdict: 'match', times: { ...early.times, isRemoval: true } }],
    ['never there', 'proof', { file: null, verdict: 'match', times: { ...TRUSTED.times, isRemoval: true } }],
    ['state of a file', 'proof', TRUSTED],
    ['ownership', 'proof', TRUSTED],
    ['growth', 'proof', { times: { confirmed: null, clock: null } }],
  ];
  return rows.flatMap(([name, part, result]) => {
    const kind = kinds[name];
    const texts = (options) => ({ [part]: withStamp(kind.texts[part], options), ca: ROOT.pem });
    const wrong = name === 'growth' ? result : { ...result, ...INVALID };
    return [
      caseOf(`${name}, stamped ${part}`, kind, { ...result, texts: texts() }),
      caseOf(`${name}, wrongly stamped ${part}`, kind, { ...wrong, texts: texts({ privateKey: ROOT.privateKey }) }),
    ];
  });
};

/** Proofs of a node that has asked a real authority. They are also saved in each form. */
export const ofWitnessed = (node, { url, ca, root }) => {
  node.run('create', 'docs');
  node.run('put', node.file('source', RIGHT), 'docs/file');
  node.run('token', 'mint', 'docs/file');
  node.run('witness', 'add', 'office', url, '--ca', ca);
  node.run('put', 'source', 'docs/later');
  const kind = { ...FILE, key: node.json('status').ledger.vkey };
  const proofs = {
    file: ['proof', 'docs/file'],
    later: ['proof', 'docs/later'],
    token: ['token', 'proof', 'docs/file'],
  };
  const cases = Object.entries(proofs).map(([name, words]) => {
    node.run(...words, '-o', name);
    const { confirmed } = node.json('verify', 'source', '--proof', name, '--ca', ca);
    return caseOf(`witnessed ${name}`, kind, { ...by(confirmed.time), texts: { proof: node.read(name), ca: root } });
  });
  const [first] = cases;
  const changed = (name, texts, result) => ({ ...first, ...result, name, texts: { ...first.texts, ...texts } });
  return [
    ...cases,
    changed('witnessed file, unknown root', { ca: undefined }, UNCHECKED),
    ...Object.entries(FORMS).map(([form, save]) =>
      changed(`witnessed file, ${form}`, { proof: save(first.texts.proof) }),
    ),
  ];
};
