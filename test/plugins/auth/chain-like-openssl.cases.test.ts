import { generateKeyPairSync } from 'node:crypto';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { softwareKey } from '../../../src/formats/key-pairs/index.ts';
import {
  addressBytes,
  algorithmOf,
  certificatePem,
  der,
  explicit,
  extendedKeyUsages,
  extensionIds,
  extensions,
  implicit,
  integer,
  objectId,
  sequence,
  set,
  signed,
  tags,
} from '../../../src/formats/x509/index.ts';
import { chainTo } from '../../../src/plugins/auth/cert/chain.ts';
import { certificateReader } from '../../../src/server/cluster/certificates/index.ts';
import { cases } from '../../harness/all-cases.ts';
import { opensslFolder } from '../../harness/openssl.ts';
import { processorMs } from '../../harness/processor-ms.ts';

const NOW_MS = Date.UTC(2030, 0, 1);

/** One certificate. Its names are texts such as "dns:a.example", so that a failure is readable. */
interface Link {
  /** The parts of the subject before the one that makes it unique, such as "O=Shop/CN=web". */
  readonly subject?: string;
  readonly names?: readonly string[];
  readonly permitted?: readonly string[];
  readonly excluded?: readonly string[];
  readonly oddity?: keyof typeof oddities | undefined;
}
/** The root comes first, and the client last. */
type Chain = readonly Link[];

const critical = (id: string, value: Uint8Array) =>
  extensions.extension(id, value, { isCritical: true });
const purpose = (name: keyof typeof extendedKeyUsages) =>
  extensions.extendedKeyUsage([extendedKeyUsages[name]]);

interface Oddity {
  readonly basic?: readonly Uint8Array[];
  readonly extension?: Uint8Array | undefined;
  readonly from?: string;
  readonly until?: string;
}
const oddities = {
  'has no basic constraints': { basic: [] },
  'is no CA': { basic: [extensions.ofNoAuthority()] },
  'allows no CA below': { basic: [extensions.ofAuthority(0)] },
  'allows one CA below': { basic: [extensions.ofAuthority(1)] },
  'only signs certificates': { extension: extensions.keyUsage(['CertSign']) },
  'only signs messages': { extension: extensions.keyUsage(['DigitalSignature']) },
  'only encrypts': { extension: extensions.keyUsage(['KeyEncipherment']) },
  'is for clients': { extension: purpose('ClientAuth') },
  'is for servers': { extension: purpose('ServerAuth') },
  'is for anything': { extension: purpose('Any') },
  'has an unknown extension': { extension: extensions.extension('1.2.3.4', integer(1)) },
  'has an unknown critical extension': { extension: critical('1.2.3.4', integer(1)) },
  'inhibits anyPolicy': { extension: critical(extensionIds.inhibitAnyPolicy, integer(0)) },
  'has expired': { until: '291231235959Z' },
  'is not valid yet': { from: '300101000001Z' },
  'ends in the 13th month': { until: '291301000001Z' },
  'ends in a year of four digits': { until: '20200101000000Z' },
  'has the name of its issuer': {},
  'is signed with another key': {},
} satisfies Record<string, Oddity>;

const attributeIds: Readonly<Record<string, string>> = {
  O: '2.5.4.10',
  OU: '2.5.4.11',
  CN: '2.5.4.3',
  L: '2.5.4.7',
  E: '1.2.840.113549.1.9.1',
};

function directory(text: string): Buffer {
  const attribute = (part: string) => {
    const [type = '', value = ''] = part.split('=');
    const tag = type === 'E' ? tags.ia5String : tags.utf8String;
    return sequence(objectId(attributeIds[type] ?? ''), der(tag, Buffer.from(value)));
  };
  const groups = text.split('/').filter(Boolean);
  return sequence(...groups.map((group) => set(...group.split('+').map(attribute))));
}

function generalName(name: string): Buffer {
  const [, form = '', text = ''] = /^(\w+):(.*)$/.exec(name) ?? [];
  if (form === 'dir') return explicit(4, directory(text));
  if (form === 'ip') return implicit(7, Buffer.concat(text.split('/').map(addressBytes)));
  if (form === 'other')
    return explicit(0, objectId(text), explicit(0, der(tags.utf8String, Buffer.from('a'))));
  return implicit({ email: 1, dns: 2, uri: 6 }[form] ?? 0, Buffer.from(text));
}

function subtrees(number: number, bases: readonly string[] = []): readonly Buffer[] {
  const subtree = (base: string) => {
    const [name = '', maximum] = base.split(' up to ');
    const limit = maximum === undefined ? [] : [implicit(1, Buffer.of(Number(maximum)))];
    return sequence(generalName(name), ...limit);
  };
  return bases.length === 0 ? [] : [explicit(number, ...bases.map(subtree))];
}

const newKey = () =>
  softwareKey(generateKeyPairSync('ed25519').privateKey.export({ format: 'der', type: 'pkcs8' }));
const keys = Array.from({ length: 4 }, newKey);
const otherKey = newKey();
const algorithm = algorithmOf('ed25519', { bits: 0, isPss: false });

/** Names and key ids contain `number`, so that one run of OpenSSL can verify many chains. */
async function certificatesOf(chain: Chain, number: number): Promise<Buffer[]> {
  const certificates: Buffer[] = [];
  let issuer: Buffer | undefined;
  for (const [at, link] of chain.entries()) {
    const oddity: Oddity = link.oddity === undefined ? {} : oddities[link.oddity];
    const { from = '200101000000Z', until = '400101000000Z' } = oddity;
    const above = Math.max(0, at - 1);
    const isSelfIssued = link.oddity === 'has the name of its issuer';
    const subject: Buffer =
      (isSelfIssued ? issuer : undefined) ?? directory(`${link.subject ?? ''}/L=${number} ${at}`);
    const trees = [...subtrees(0, link.permitted), ...subtrees(1, link.excluded)];
    const names = (link.names ?? []).map(generalName);
    const all = [
      ...(oddity.basic ?? (at < chain.length - 1 ? [extensions.ofAuthority(undefined)] : [])),
      extensions.subjectKeyId(Buffer.from(`${number} ${at}`)),
      extensions.authorityKeyId(Buffer.from(`${number} ${above}`)),
      ...(oddity.extension === undefined ? [] : [oddity.extension]),
      ...(names.length === 0 ? [] : [critical(extensionIds.altNames, sequence(...names))]),
      ...(trees.length === 0 ? [] : [critical(extensionIds.nameConstraints, sequence(...trees))]),
    ];
    const content = sequence(
      explicit(0, integer(2)),
      integer(at + 1),
      algorithm.id,
      issuer ?? subject,
      sequence(...[from, until].map((time) => der(tags.utcTime, Buffer.from(time)))),
      subject,
      (keys[at] ?? otherKey).publicKey,
      explicit(3, sequence(...all)),
    );
    const signer = link.oddity === 'is signed with another key' ? undefined : keys[above];
    certificates.push(await signed(content, signer ?? otherKey, algorithm));
    issuer = subject;
  }
  return certificates;
}

async function logsIn(certificates: readonly Uint8Array[]): Promise<boolean> {
  const [root, ...below] = await Promise.all(certificates.map(certificateReader.certificate));
  const [client, ...others] = below.reverse();
  if (root === undefined || client === undefined) throw new Error('The chain is too short');
  return chainTo([root], client, others, NOW_MS) !== undefined;
}

async function verdictsOn(chains: readonly Chain[]) {
  const openssl = opensslFolder();
  const all = await Promise.all(chains.map(certificatesOf));
  const pem = (certificates: readonly Buffer[]) => certificates.map(certificatePem).join('\n');
  openssl.write('roots', pem(all.flatMap((one) => one.slice(0, 1))));
  // OpenSSL refuses an empty file, so the roots are in this one too.
  openssl.write('others', pem(all.flatMap((one) => one.slice(0, -1))));
  for (const [number, one] of all.entries()) openssl.write(`${number}`, pem(one.slice(-1)));
  const { stdout } = openssl.attempt(
    `verify -purpose sslclient -attime ${NOW_MS / 1000} -trusted roots -untrusted others ${[...all.keys()].join(' ')}`,
  );
  const lines = new Set(String(stdout).split('\n'));
  const logins = await Promise.all(all.map(logsIn));
  return chains.map((chain, number) => ({
    chain: JSON.stringify(chain),
    isExcludedForOthers: isExcludedForOthers(chain),
    login: logins[number],
    openssl: lines.has(`${number}: OK`),
  }));
}

/** Whether a chain has an exclusion, and a name of the same form that it may cover for other programs than OpenSSL. */
function isExcludedForOthers(chain: Chain): boolean {
  const excluded = chain.flatMap((link) => link.excluded ?? []);
  return chain
    .flatMap((link) => link.names ?? [])
    .filter((name) => /shop\.example\.(?:\/|$)|\*|^(?:email|uri):.*a\.SHOP/.test(name))
    .some((name) => excluded.some((base) => base.split(':')[0] === name.split(':')[0]));
}

async function expectAgreement(chains: readonly Chain[]): Promise<void> {
  const verdicts = await verdictsOn(chains);
  const differing = verdicts.filter(({ login, openssl }) => login !== openssl);
  expect(differing.filter((one) => one.login || !one.isExcludedForOthers)).toEqual([]);
  const share = verdicts.filter(({ login }) => login).length / verdicts.length;
  expect(Math.min(share, 1 - share)).toBeGreaterThan(0.1);
}

const of = (form: string, ...texts: readonly string[]) => texts.map((text) => `${form}:${text}`);
const hosts = ['shop.example', 'a.SHOP.example', 'workshop.example', 'shop.example.', 'example'];
const domains = ['shop.example', '.shop.example', 'A.shop.example'];
// biome-ignore format: rows of values
const forms = [
  { names: of('dns', ...hosts, '*.shop.example'), bases: of('dns', ...domains, '', 'shop.example up to 1') },
  {
    names: of('email', ...hosts.map((host) => `ana@${host}`), 'Ana@shop.example', 'shop.example', 'a@shop.example@b.example'),
    bases: of('email', ...domains, 'ana@SHOP.example', '@shop.example'),
  },
  {
    names: of('uri', ...hosts.map((host) => `spiffe://${host}/a`), 'https://shop.example:8/a', 'https://b.example/shop.example', 'urn:shop.example', 'https:shop.example', 'file:///shop.example'),
    bases: of('uri', ...domains),
  },
  {
    names: of('ip', '10.1.0.1', '10.2.0.1', 'fd00::1', '::ffff:10.1.0.1', '10.1.0.1/10.1.0.1'),
    bases: of('ip', '10.1.0.0/255.255.0.0', '0.0.0.0/0.0.0.0', 'fd00::/ff00::'),
  },
  {
    names: of('dir', 'O=Shop', 'O=SHOP/OU=a b', 'O= Shop /OU=a \t b', 'O=Bank', 'OU=a b/O=Shop', 'O=Shop+OU=Sale', 'OU=Sale+O=Shop'),
    bases: of('dir', 'O=Shop', 'O=Shop/OU=A B', 'O=Shop+OU=Sale', ''),
  },
  { names: of('other', '1.2.3.4', '1.2.3.5'), bases: of('other', '1.2.3.4') },
];

it('each name is within the same constraints for a login as for OpenSSL', async () => {
  const chains = forms.flatMap(({ names, bases }) =>
    names.flatMap((name) =>
      bases.flatMap((base) =>
        [{ permitted: [base] }, { excluded: [base] }].map((root) => [
          root,
          { subject: 'O=Shop/OU=a b', names: [name] },
        ]),
      ),
    ),
  );
  await expectAgreement(chains);
});

it('a login accepts the same random chains as OpenSSL', async () => {
  const rarely = <T>(arbitrary: fc.Arbitrary<T>, usual: T) =>
    fc.oneof({ weight: 2, arbitrary: fc.constant(usual) }, { weight: 1, arbitrary });
  const some = (texts: readonly string[]) =>
    rarely(fc.array(fc.constantFrom(...texts), { maxLength: 2 }), []);
  const bases = some(forms.flatMap((form) => form.bases));
  const link = (...without: readonly Link['oddity'][]) => {
    const all = Object.keys(oddities) as Link['oddity'][];
    const odd = all.filter((one) => one !== 'is for anything' && !without.includes(one));
    return fc.record({
      subject: fc.constantFrom('O=Shop', 'O=Shop/CN=web', 'O=Shop/CN=a.shop.example', 'O=Bank'),
      names: some(forms.flatMap(({ names }) => names)),
      permitted: bases,
      excluded: bases,
      oddity: rarely(fc.constantFrom(...odd), undefined),
    });
  };
  const chain = fc
    .tuple(
      link('has no basic constraints'),
      fc.array(link(), { maxLength: 2 }),
      link('only signs certificates'),
    )
    .map(([root, between, client]) => [root, ...between, client]);
  await expectAgreement(fc.sample(fc.noBias(chain), cases(100, 2_000)));
});

it("a CA's renewed key counts for neither path lengths nor constraints, and its common name is no host", async () => {
  const renewed = { oddity: 'has the name of its issuer' } as const;
  const verdicts = await verdictsOn([
    [{ oddity: 'allows no CA below' }, renewed, {}],
    [{ permitted: ['dir:O=Shop'] }, renewed, { subject: 'O=Shop' }],
    [{ permitted: ['dns:shop.example'] }, { subject: 'CN=ca.other.example' }, {}],
  ]);
  expect(verdicts.filter(({ login, openssl }) => !login || !openssl)).toEqual([]);
});

it('a login differs from OpenSSL on purpose in these cases', async () => {
  const mailboxes = { subject: 'E=a@b.example', names: ['email:a@shop.example'] };
  const verdicts = await verdictsOn([
    // RFC 5280 4.2.1.12 allows it.
    [{}, { oddity: 'is for anything' }],
    // RFC 5280 4.2.1.10 constrains the subject's address only without alternative names, and no role reads it.
    [{ permitted: ['email:shop.example'] }, mailboxes],
  ]);
  expect(verdicts.map(({ login, openssl }) => [login, openssl])).toEqual([
    [true, false],
    [true, false],
  ]);
});

it.each([
  ['dns:shop.example', 'dns:shop.example.'],
  ['dns:a.shop.example', 'dns:*.shop.example'],
  ['email:shop.example', 'email:ana@a.shop.example'],
  ['uri:shop.example', 'uri:spiffe://a.shop.example/a'],
])('a CA that excludes %s cannot vouch for %s, which only OpenSSL accepts', async (base, name) => {
  expect(await verdictsOn([[{ excluded: [base] }, { names: [name] }]])).toMatchObject([
    { login: false, openssl: true },
  ]);
});

it('the constraints of a CA that nobody trusts cost no time', async () => {
  const many = (name: string) => Array.from({ length: 800 }, () => name);
  const [root] = await certificatesOf([{}, {}], 0);
  const own = await certificatesOf([{ excluded: many('dir:O=a') }, { names: many('dir:O=b') }], 1);
  const login = async () => expect(await logsIn([root ?? Buffer.of(), ...own])).toBe(false);
  expect(await processorMs(login)).toBeLessThan(500);
});
