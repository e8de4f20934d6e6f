/** Values in several spellings, the ways by which they reach an engine, and generated rules about them. */
import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import fc from 'fast-check';
import { newKeyPair, softwareKey } from '../../src/formats/key-pairs/index.ts';
import {
  distinguishedName,
  extensions,
  noAltNames,
  signRequest,
} from '../../src/formats/x509/index.ts';
import type { Payload } from '../../src/lib/index.ts';

type Json = ReturnType<typeof JSON.parse>;
type Request = readonly [path: string, body: Payload];

export interface SpelledField {
  /** Each row has the spellings of one value. No engine or client takes it for the value of another row. */
  readonly values: readonly (readonly string[])[];
  /** The first way is the field itself. */
  readonly ways: Readonly<Record<string, (text: string) => Request | Promise<Request>>>;
  /** A value without a row, and without a glob in common with one, which lists have besides. */
  readonly companion?: string;
  /** The effect of a request, from its response, or from a read of its path if it has none. */
  effect(response: Json): unknown;
}

const SSH_KEY = 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDdD8pVq2B1bTfOC8kqRzFmVYk0mQe0eXy9aJ3mC1nUv';
const NAMES = { allow_any_name: true, key_type: 'ec', ttl: '1h', allowed_uri_sans: '*' };

export const SPELLED_SET_UP: readonly Request[] = [
  ...['pki', 'ssh', 'transit'].map((type): Request => [`sys/mounts/${type}`, { type }]),
  ['sys/auth/approle', { type: 'approle' }],
  ['pki/root/generate/internal', { common_name: 'Root', key_type: 'ec', ttl: '100h' }],
  ['pki/roles/r', { ...NAMES, require_cn: false, enforce_hostnames: false }],
  ['ssh/config/ca', { key_type: 'ed25519' }],
  ['ssh/roles/r', { key_type: 'ca', allow_user_certificates: true, allowed_users: '*' }],
  ['ssh/roles/otp', { key_type: 'otp', default_user: 'a', cidr_list: '0.0.0.0/0,::/0' }],
  ['transit/keys/k', { derived: true }],
  ['auth/token/roles/r', { allowed_policies_glob: '*', allowed_entity_aliases: '*' }],
];

const HOSTS = [
  [
    'bank.example.com',
    'BANK.example.com',
    'bank.example.com.',
    'ｂａｎｋ.example.com',
    'ba\u00adnk。example.com',
  ],
  ['xn--e1afmkfd.example', 'пример.example', 'ПРИМЕР.example', 'XN--E1AFMKFD.example'],
  ['ana@shop.test', 'ana@SHOP.test', 'ana@ｓhop.test'],
];
const ADDRESSES = [
  ['2001:db8::1', '2001:DB8::1', '2001:0db8:0:0:0:0:0:1', '2001:db8::0.0.0.1'],
  ['192.0.2.7', '::ffff:192.0.2.7', '::FFFF:c000:207'],
];

const issue = (body: Payload): Request => ['pki/issue/r', body];
const key = newKeyPair('ecdsa-p256', {}).then((pkcs8) => softwareKey(pkcs8));

async function withCsr(path: string, commonName: string, names: Payload): Promise<Request> {
  const subject = distinguishedName({ commonName: [commonName] });
  const wanted = extensions.present([extensions.altNames({ ...noAltNames, ...names }, true)]);
  const der = await signRequest({ subject, extensions: wanted }, await key, {
    bits: 0,
    isPss: false,
  });
  const lines = der.toString('base64').replace(/.{64}(?=.)/g, '$&\n');
  const csr = `-----BEGIN CERTIFICATE REQUEST-----\n${lines}\n-----END CERTIFICATE REQUEST-----`;
  return [path, { csr, ttl: '1h' }];
}

const kindOf = (name: string) => (isIP(name) ? 'ips' : name.includes('@') ? 'emails' : 'dns');
const nameWays: SpelledField['ways'] = {
  common_name: (name) => issue({ common_name: name }),
  alt_names: (name) => issue({ alt_names: [name] }),
  'subject of a CSR': (name) => withCsr('pki/sign/r', name, {}),
  'names of a CSR': (name) => withCsr('pki/sign/r', 'Other', { [kindOf(name)]: [name] }),
  'subject of a verbatim CSR': (name) => withCsr('pki/sign-verbatim', name, {}),
  'names of a verbatim CSR': (name) =>
    withCsr('pki/sign-verbatim', 'Other', { [kindOf(name)]: [name] }),
};

function certified({ data }: Json): unknown {
  const { subject, subjectAltName } = new X509Certificate(data.certificate);
  return [subject, subjectAltName];
}

/** A list as an array, and as a text with commas and spaces. */
function listWays(path: string, field: string, companion: string, others: Payload = {}) {
  const ways: SpelledField['ways'] = {
    [field]: (text) => [path, { ...others, [field]: [text] }],
    'last of a text': (text) => [path, { ...others, [field]: `${companion} , ${text}` }],
    'first of a list': (text) => [path, { ...others, [field]: [text, companion] }],
  };
  return { ways, companion };
}

const oneWay = (path: string, field: string, others: Payload = {}): SpelledField['ways'] => ({
  [field]: (text) => [path, { ...others, [field]: text }],
});
const stored = ({ data }: Json): unknown => data;
const SSH_CA = { allow_user_certificates: true, default_user: 'a', cidr_list: '10.0.0.0/8' };
const altNames = listWays('pki/issue/r', 'alt_names', 'web.invalid');
const ipSans = listWays('pki/issue/r', 'ip_sans', '10.9.8.6');
const signed = (text: string): Request => [
  'ssh/sign/r',
  { public_key: SSH_KEY, valid_principals: text },
];
const APP = 'auth/approle/role/r';

export const SPELLED_FIELDS: Readonly<Record<string, SpelledField>> = {
  common_name: { values: [...HOSTS, ...ADDRESSES], ways: nameWays, effect: certified },
  alt_names: {
    values: HOSTS,
    ...altNames,
    ways: { ...altNames.ways, ...nameWays },
    effect: certified,
  },
  ip_sans: {
    values: ADDRESSES,
    ...ipSans,
    ways: { ...ipSans.ways, ...nameWays },
    effect: certified,
  },
  uri_sans: {
    values: [
      ['https://bank.example/a', 'HTTPS://Bank.example/a', 'https://bank.example.:443/a'],
      ['spiffe://shop.test/db', 'spiffe://SHOP.test/db'],
    ],
    ways: {
      uri_sans: (uri) => issue({ uri_sans: [uri] }),
      'names of a CSR': (uri) => withCsr('pki/sign/r', 'Other', { uris: [uri] }),
    },
    effect: certified,
  },
  ext_key_usage: {
    values: [['CodeSigning', 'codesigning', ' ExtKeyUsageCodeSigning'], ['TimeStamping']],
    ...listWays('pki/roles/other', 'ext_key_usage', 'ServerAuth'),
    effect: stored,
  },
  valid_principals: {
    values: [
      ['root', ' root', 'root,', 'root, root'],
      ['db-1', 'db-1 '],
    ],
    companion: 'web-2',
    ways: { valid_principals: signed, 'last of a text': (text) => signed(`web-2, ${text}`) },
    effect: ({ data }) => atob(data.signed_key.split(' ')[1].trim()).match(/root|db-1|web-2/g),
  },
  ip: { values: ADDRESSES, ways: oneWay('ssh/creds/otp', 'ip'), effect: ({ data }) => data.ip },
  key_type: {
    values: [
      ['otp', 'OTP'],
      ['ca', 'Ca'],
    ],
    ways: oneWay('ssh/roles/other', 'key_type', SSH_CA),
    effect: stored,
  },
  context: {
    values: [['YWI=', 'YWI=\n'], ['ZGVm']],
    ways: {
      ...oneWay('transit/encrypt/k', 'context', { plaintext: 'YQ==' }),
      batch: (context) => ['transit/encrypt/k', { batch_input: [{ context, plaintext: 'YQ==' }] }],
    },
    effect: ({ data }) => data,
  },
  entity_alias: {
    values: [['ana', 'ANA', ' Ana '], ['boris']],
    ways: oneWay('auth/token/create/r', 'entity_alias', { policies: ['a'] }),
    effect: ({ auth }) => auth.entity_id,
  },
  token_policies: {
    values: [
      ['admin', 'ADMIN', ' Admin '],
      ['dev', 'Dev'],
    ],
    ...listWays(APP, 'token_policies', 'other'),
    effect: ({ data }) => data.token_policies,
  },
  token_bound_cidrs: {
    values: [
      ['10.0.0.0/8', '10.1.2.3/8', '::ffff:10.0.0.0/104'],
      ['fd00::1', 'FD00:0::1/128'],
    ],
    ...listWays(APP, 'token_bound_cidrs', '192.0.2.0/24'),
    effect: ({ data }) => data.token_bound_cidrs,
  },
  token_ttl: {
    values: [
      ['1h', '3600', '60m', '0.5h30m'],
      ['90s', '1m30s'],
    ],
    ways: oneWay(APP, 'token_ttl'),
    effect: ({ data }) => data.token_ttl,
  },
  token_num_uses: {
    values: [['16', '0x10', '+16', '1_6'], ['3']],
    ways: oneWay(APP, 'token_num_uses'),
    effect: ({ data }) => data.token_num_uses,
  },
  token_no_default_policy: {
    values: [
      ['true', 'T', '1'],
      ['false', 'F', '0'],
    ],
    ways: oneWay(APP, 'token_no_default_policy'),
    effect: ({ data }) => data.token_no_default_policy,
  },
};

export interface SpelledCase {
  readonly field: string;
  readonly kind: 'allowed' | 'denied';
  /** The rule's value, which may be a glob that matches its row and no other. */
  readonly listed: string;
  readonly requests: readonly {
    readonly way: string;
    readonly text: string;
    /** Whether the text is a spelling of the rule's value. */
    readonly isListed: boolean;
  }[];
}

const WITHOUT_GLOBS = /^(?:context|token_(?:ttl|num_uses|no_default_policy|bound_cidrs))$/;

export const spelledCases: fc.Arbitrary<SpelledCase> = fc.oneof(
  ...Object.entries(SPELLED_FIELDS).flatMap(([field, { values, ways }]) =>
    values.map((row) => {
      const [usual = ''] = row;
      const globs = WITHOUT_GLOBS.test(field)
        ? []
        : [`${usual.slice(0, -1)}*`, `*${usual.slice(1)}`];
      const request = fc.record({
        way: fc.constantFrom(...Object.keys(ways)),
        text: fc.oneof(fc.constantFrom(...row), fc.constantFrom(...values.flat())),
      });
      return fc.record({
        field: fc.constant(field),
        kind: fc.constantFrom('allowed', 'denied'),
        listed: fc.constantFrom(...row.filter((text) => !text.includes(',')), ...globs),
        requests: fc.array(
          request.map((one) => ({ ...one, isListed: row.includes(one.text) })),
          { minLength: 1, maxLength: 12, size: 'max' },
        ),
      });
    }),
  ),
);

/** A policy that allows every write, with the case's rule. An allowed companion is a glob, which must not match more. */
export function spelledPolicy({ field, kind, listed }: SpelledCase): string {
  const { companion } = SPELLED_FIELDS[field] ?? {};
  const others = companion === undefined ? [] : [`${companion.slice(0, -1)}*`];
  const values =
    kind === 'denied' ? { [field]: [listed] } : { [field]: [listed, ...others], '*': [] };
  const rule = { capabilities: ['create', 'update'], [`${kind}_parameters`]: values };
  return JSON.stringify({ path: { '*': rule } });
}

export async function spelledRequest(field: string, way: string, text: string): Promise<Request> {
  const request = SPELLED_FIELDS[field]?.ways[way]?.(text);
  if (request === undefined) throw new Error(`${field} has no way ${way}`);
  return await request;
}

/** Whether the rule has to refuse a request. An allowed value of one field says nothing about another that is allowed. */
export function isForbidden(
  { field, kind }: SpelledCase,
  sent: SpelledCase['requests'][number],
): boolean {
  if (kind === 'denied') return sent.isListed;
  // These signing requests have a common name that no rule lists.
  if (field === 'common_name' && sent.way.startsWith('names of')) return true;
  const isOtherField =
    field === 'common_name'
      ? sent.way === 'alt_names'
      : field === 'alt_names' && /common_name|subject/.test(sent.way);
  return !sent.isListed && !isOtherField;
}
