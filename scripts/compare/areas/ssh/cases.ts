import fc, { type Arbitrary } from 'fast-check';
import type { Body, Tools } from '../../search/index.ts';

/** The mounts by their CA's key, with their tuning. */
export const AUTHORITIES = {
  ed25519: {},
  ec: { default_lease_ttl: '1h', max_lease_ttl: '24h' },
  rsa: {},
} as const;
/** The arguments with which `ssh-keygen` makes the keys that are signed. */
export const KEYS = [
  'ed25519 256',
  'ecdsa 256',
  'ecdsa 384',
  'ecdsa 521',
  'rsa 1024',
  'rsa 2048',
] as const;
/** Ways to send a key that people use by mistake. */
export const KEY_FORMS = [
  'line',
  'bare',
  'indented',
  'options',
  'two lines',
  'certificate',
  'cut',
] as const;
/** The metadata of the callers' entities. `root` has no entity. */
export const CALLERS = {
  alice: { user: 'alice', host: 'db.example.com' },
  upper: { user: 'Alice', host: 'DB.example.com' },
  lister: { user: 'alice,root', host: 'example.com, example.org' },
  star: { user: '*', host: '*' },
  spaced: { user: ' bob smith ', host: '' },
  blank: {},
  root: undefined,
} as const;

export interface Signing {
  readonly caller: keyof typeof CALLERS;
  /** Absent: the vault makes the key. */
  readonly key?: {
    readonly type: (typeof KEYS)[number];
    readonly form: (typeof KEY_FORMS)[number];
  };
  readonly body: Body;
}

export type Case =
  | { readonly authority: string; readonly role: Body; readonly signings: readonly Signing[] }
  | { readonly role: Body; readonly isAnywhere: boolean; readonly passwords: readonly Body[] };

const pick = <Value>(...values: readonly Value[]) => fc.constantFrom(...values);
const mostly = <A, B>(usual: Arbitrary<A>, rare: Arbitrary<B>) =>
  fc.oneof({ weight: 5, arbitrary: usual }, { weight: 1, arbitrary: rare });
const listOf = (item: Arbitrary<string>) =>
  fc
    .tuple(
      fc.array(item, { minLength: 1, maxLength: 3 }),
      mostly(pick(','), pick(', ', ' ,', ',,')),
    )
    .map(([items, comma]) => items.join(comma));
const merged = (...bodies: Arbitrary<Body>[]): Arbitrary<Body> =>
  fc.tuple(...bodies).map((all) => Object.assign({}, ...all));
const some = (fields: Record<string, Arbitrary<unknown>>) =>
  fc.record(fields, { requiredKeys: [] });

const OWN_USER = '{{identity.entity.metadata.user}}';
const OWN_HOST = '{{identity.entity.metadata.host}}';
const user = mostly(
  pick('alice', 'root'),
  pick('Alice', 'bob smith', 'CORP\\alice', 'alice@corp.test', 'jürgen', 'al*', '*', ''),
);
const userRule = fc.oneof(
  user,
  user,
  pick(OWN_USER, `${OWN_USER}-admin`, '{{identity.entity.name}}', '{{nonsense'),
);
const host = mostly(
  pick('db.example.com', 'example.com', 'a.db.example.com'),
  pick(
    'DB.Example.com',
    'badexample.com',
    'db.example.com.',
    '.example.com',
    '*.example.com',
    'example.org',
    'пример.example.com',
    '10.0.0.1',
    '*',
    '',
  ),
);
const hostRule = fc.oneof(pick('example.com'), host, pick(OWN_HOST));
const extension = pick('permit-pty', 'permit-port-forwarding', 'Permit-PTY', 'login@example.com');
const extensions = mostly(
  some({
    'permit-pty': pick(''),
    'permit-port-forwarding': pick(''),
    'login@example.com': pick('', 'yes', OWN_USER),
  }),
  fc.dictionary(extension, pick<unknown>('', 'yes', true, null), { maxKeys: 2 }),
);
const option = pick('force-command', 'source-address', 'verify-required');
const options = mostly(
  some({
    'force-command': pick('/bin/true', 'id'),
    'source-address': pick('10.0.0.0/8'),
    'verify-required': pick(''),
  }),
  fc.dictionary(option, pick('x', ''), { maxKeys: 2 }),
);
const lengths = fc.dictionary(
  pick(
    'rsa',
    'ssh-rsa',
    'ec',
    'ecdsa',
    'ecdsa-sha2-nistp256',
    'ed25519',
    'ssh-ed25519',
    'RSA',
    'dsa',
  ),
  pick<unknown>(0, 256, 2048, '384', [1024, 2048], [256, 521], '256,384', []),
  { maxKeys: 3 },
);
const networks = listOf(
  mostly(
    pick('10.0.0.0/8', '10.1.0.0/16', '2001:db8::/32'),
    pick('0.0.0.0/0', '::/0', '10.1.2.3/8', '10.1.2.3', ''),
  ),
);
const ip = mostly(
  pick('10.1.2.3', '10.2.0.1', '192.0.2.1', '2001:db8::1'),
  pick('2001:DB8:0::1', '::ffff:10.1.2.3', '010.1.2.3', ' 10.1.2.3', 'fe80::1%eth0', 'db', ''),
);

export async function casesOf(fields: Tools['fields']): Promise<Arbitrary<Case>> {
  const ofUsers = {
    allowed_users: listOf(userRule),
    default_user: fc.oneof(userRule, listOf(userRule)),
  };
  const ofPasswords = { cidr_list: networks, exclude_cidr_list: networks };
  const role = await fields('ssh', 'roles/{name}', {
    values: {
      ...ofUsers,
      ...ofPasswords,
      allowed_domains: listOf(hostRule),
      allowed_extensions: listOf(fc.oneof(extension, pick('*', 'permit-*'))),
      default_extensions: extensions,
      allowed_critical_options: listOf(mostly(option, pick('*'))),
      default_critical_options: options,
      allowed_user_key_lengths: lengths,
      key_id_format: pick(
        '{{role_name}}',
        '{{token_display_name}} {{public_key_hash}}',
        '{{other}}',
        '{{ role_name }}',
      ),
    },
    // Vault has only one issuer in a mount.
    without: ['key_type', 'issuer_ref', 'cas', 'reset_fields'],
    fieldsMax: 6,
  });
  const values = { extensions, critical_options: options };
  const sign = await fields('ssh', 'sign/{name}', {
    values,
    without: ['public_key', 'valid_principals'],
    fieldsMax: 2,
  });
  const issue = await fields('ssh', 'issue/{name}', {
    values,
    without: ['key_type', 'key_bits', 'valid_principals'],
    fieldsMax: 1,
  });
  // An RSA key takes as long to make as a hundred cases, so its lengths are those that are refused.
  const newKey = fc.oneof(
    fc.record({
      key_type: pick('ed25519', 'ec', 'ecdsa', 'EC'),
      key_bits: pick(0, 256, 384, 521, 224),
    }),
    fc.record({ key_type: pick('rsa'), key_bits: pick(1, 1024) }),
  );
  const caller = pick(...(Object.keys(CALLERS) as Signing['caller'][]));
  const key = fc.record({
    type: pick(...KEYS),
    form: mostly(pick(KEY_FORMS[0]), pick(...KEY_FORMS)),
  });
  const certificates = (ofRole: Arbitrary<Body>, ofRequest: Arbitrary<Body>) =>
    fc.record({
      authority: pick(...Object.keys(AUTHORITIES)),
      role: merged(ofRole, role, pick({ key_type: 'ca' })),
      signings: fc.array(
        mostly(
          fc.record({ caller, key, body: merged(ofRequest, sign) }),
          fc.record({ caller, body: merged(ofRequest, newKey, issue) }),
        ),
        { minLength: 1, maxLength: 10 },
      ),
    });
  const yes = pick(true);
  const creds = await fields('ssh', 'creds/{name}', {
    values: { username: user },
    without: ['ip'],
  });
  return fc.oneof(
    certificates(
      pick({ allow_user_certificates: true, allowed_users: '*', default_user: 'alice' }),
      pick({}),
    ),
    certificates(
      merged(
        fc.record({ allow_user_certificates: yes }),
        some({ ...ofUsers, allowed_users_template: yes, default_user_template: yes }),
      ),
      some({ valid_principals: fc.oneof(user, listOf(user)) }),
    ),
    certificates(
      merged(
        fc.record({ allow_host_certificates: yes, allowed_domains: listOf(hostRule) }),
        some({ allow_subdomains: yes, allow_bare_domains: yes, allowed_domains_template: yes }),
      ),
      fc.record({ cert_type: pick('host'), valid_principals: fc.oneof(host, listOf(host)) }),
    ),
    fc.record({
      role: merged(
        fc.record({ key_type: pick('otp', 'OTP'), default_user: user }),
        mostly(fc.record({ cidr_list: networks }), pick({})),
        some({ exclude_cidr_list: networks, allowed_users: listOf(user) }),
        mostly(pick({}), role),
      ),
      isAnywhere: mostly(pick(false), yes),
      passwords: fc.array(merged(fc.record({ ip }), creds), { minLength: 1, maxLength: 6 }),
    }),
  );
}
