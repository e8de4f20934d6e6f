import { command, http, type Step } from '../recording/steps.ts';
import { type Choices, type Dice, type Trial, times } from './trial.ts';

/** The mounts that trials share. */
export const MOUNTS: readonly Step[] = [
  http('POST sys/mounts/plain', { type: 'kv' }),
  http('POST sys/mounts/crypto', { type: 'transit' }),
  http('POST sys/mounts/codes', { type: 'totp' }),
  http('POST sys/mounts/hosts', { type: 'ssh' }),
  http(
    'POST hosts/config/ca',
    { generate_signing_key: true, key_type: 'ed25519' },
    { keep: { sshKey: 'data.public_key' } },
  ),
  http('POST sys/mounts/authority', { type: 'pki', config: { max_lease_ttl: '8760h' } }),
  http('POST authority/root/generate/internal', {
    common_name: 'CA',
    key_type: 'ec',
    ttl: '8760h',
  }),
  // Otherwise a child token would get what remains of its parent's lifetime.
  http('POST sys/auth/token/tune', { default_lease_ttl: '4h' }),
  http('POST sys/auth/apps', { type: 'approle' }),
];

const YES_NO = [true, false];
const NETWORKS = [['127.0.0.0/8'], ['10.9.0.0/16'], '10.9.0.0/16,10.8.0.1'];
const TOKEN_SETTINGS: Choices = {
  token_bound_cidrs: NETWORKS,
  token_explicit_max_ttl: ['9h'],
  token_no_default_policy: YES_NO,
  token_num_uses: [0, 1],
  token_period: [0, '3h'],
  token_type: ['service', 'service', 'batch'],
};
const ISSUES_TOKEN = { keep: { issued: 'auth.client_token' } };
const USE_TOKEN = [
  http('GET auth/token/lookup-self', undefined, { token: 'issued' }),
  http('POST auth/token/renew-self', { increment: '30m' }, { token: 'issued' }),
];

/** Roles, keys and mounts with random settings. */
export function settingTrials(dice: Dice, newName: () => string): readonly Trial[] {
  const kinds = [
    appRole,
    appRole,
    appRole,
    tokenRole,
    certificateRole,
    sshRole,
    transitKey,
    totpKey,
    kvMount,
  ];
  return kinds.map((kind) => kind(dice, newName()));
}

/** @param writes the bodies of the set-up, by path. Each round reads the last one back. */
function stored(
  kind: string,
  writes: Readonly<Record<string, object>>,
  sequences: Trial['sequences'],
): Trial {
  return {
    about: `${kind} ${JSON.stringify(Object.values(writes))}`,
    setUp: Object.entries(writes).map(([path, body]) => http(`POST ${path}`, body)),
    sequences: [[http(`GET ${Object.keys(writes).at(-1)}`)], ...sequences],
  };
}

function appRole(dice: Dice, name: string): Trial {
  const path = `auth/${name}/role/web`;
  const config = dice.fields({
    default_lease_ttl: ['2h'],
    max_lease_ttl: ['8h'],
    token_type: ['default-service', 'default-batch', 'service'],
  });
  const role = dice.fields({
    ...TOKEN_SETTINGS,
    token_policies: [['web'], 'Web,db'],
    token_ttl: ['1h', 14_400],
    bind_secret_id: [true, true, false],
    secret_id_bound_cidrs: [['127.0.0.1/32'], ...NETWORKS],
    secret_id_num_uses: [1, 2],
  });
  const login = http(
    `POST auth/${name}/login`,
    { role_id: '{roleId}', secret_id: '{secretId}' },
    ISSUES_TOKEN,
  );
  const limits = dice.fields({ cidr_list: NETWORKS, token_bound_cidrs: NETWORKS }, 0.15);
  return stored('AppRole', { [`sys/auth/${name}`]: { type: 'approle', config }, [path]: role }, [
    [
      http(`GET ${path}/role-id`, undefined, { keep: { roleId: 'data.role_id' } }),
      http(`POST ${path}/secret-id`, limits, { keep: { secretId: 'data.secret_id' } }),
      login,
      ...USE_TOKEN,
      login,
    ],
  ]);
}

function tokenRole(dice: Dice, name: string): Trial {
  const role = dice.fields({
    ...TOKEN_SETTINGS,
    allowed_policies: [['web'], ['web', 'db']],
    allowed_policies_glob: [['w*']],
    disallowed_policies: [['db'], ['default']],
    orphan: YES_NO,
    renewable: YES_NO,
  });
  const sequences = times(2, () => {
    const request = {
      policies: dice.one([['web'], ['db'], ['web', 'default']]),
      ...dice.fields({ ttl: ['1h', '20h'], num_uses: [2], renewable: YES_NO }),
    };
    return [http(`POST auth/token/create/${name}`, request, ISSUES_TOKEN), ...USE_TOKEN];
  });
  return stored('token role', { [`auth/token/roles/${name}`]: role }, sequences);
}

function certificateRole(dice: Dice, name: string): Trial {
  const switches =
    'subdomains bare_domains glob_domains localhost ip_sans wildcard_certificates'.split(' ');
  const role = {
    key_type: 'ec',
    allowed_domains: dice.one(['shop.example', '*.shop.example', 'shop.example,w*.example']),
    ...dice.fields(
      Object.fromEntries(switches.map((one) => [`allow_${one}`, [true, ...YES_NO]])),
      0.7,
    ),
    ...dice.fields({ allowed_uri_sans: ['spiffe://shop/*'], max_ttl: ['2h'], require_cn: YES_NO }),
  };
  const hosts = [
    'shop.example',
    'a.shop.example',
    'A.b.Shop.example',
    '*.shop.example',
    'web.example',
    'localhost',
    '',
  ];
  const more = {
    alt_names: hosts,
    ip_sans: ['10.0.0.1'],
    uri_sans: ['spiffe://shop/a'],
    ttl: ['1h', '3h'],
  };
  const request = () => ({ common_name: dice.one(hosts), ...dice.fields(more, 0.2) });
  const sequences = times(5, () => [http(`POST authority/issue/${name}`, request())]);
  return stored('PKI role', { [`authority/roles/${name}`]: role }, sequences);
}

function sshRole(dice: Dice, name: string): Trial {
  const settings = {
    allowed_users: ['*', 'ana', 'ana,root'],
    default_user: ['root', 'ana'],
    allowed_extensions: ['permit-pty', '*'],
    default_extensions: [{ 'permit-pty': '' }],
    max_ttl: ['2h'],
  };
  const role = { key_type: 'ca', allow_user_certificates: true, ...dice.fields(settings, 0.6) };
  const more = {
    valid_principals: ['ana', 'root', 'ana,bob'],
    extensions: [{ 'permit-pty': '' }, { 'permit-port-forwarding': '' }],
    ttl: ['1h', '3h'],
  };
  const sequences = times(4, () => [
    http(`POST hosts/sign/${name}`, { public_key: '{sshKey}', ...dice.fields(more) }),
  ]);
  return stored('SSH role', { [`hosts/roles/${name}`]: role }, sequences);
}

function transitKey(dice: Dice, name: string): Trial {
  const type = ['aes256-gcm96', 'chacha20-poly1305', 'ed25519', 'ecdsa-p256'];
  const key = dice.fields({ type, derived: YES_NO, exportable: YES_NO }, 0.6);
  const options = dice.fields({ context: ['YQ=='], key_version: [1, 1, 2] });
  return stored('transit key', { [`crypto/keys/${name}`]: key }, [
    [
      http(
        `POST crypto/encrypt/${name}`,
        { plaintext: 'YQ==', ...options },
        { keep: { result: 'data.ciphertext' } },
      ),
      http(`POST crypto/decrypt/${name}`, { ciphertext: '{result}', context: options['context'] }),
    ],
    [http(`POST crypto/sign/${name}`, { input: 'YQ==', ...options })],
    [http(`GET crypto/export/${dice.one(['encryption', 'signing', 'hmac'])}-key/${name}`)],
  ]);
}

function totpKey(dice: Dice, name: string): Trial {
  const key = {
    key: 'JBSWY3DPEHPK3PXPJBSWY3DPEHPK3PXP',
    ...dice.fields({ digits: [6, 8], skew: [0, 1] }),
  };
  return stored('TOTP key', { [`codes/keys/${name}`]: key }, [
    [http(`POST codes/code/${name}`, { code: dice.one(['', '123', 'abcdef']) })],
  ]);
}

function kvMount(dice: Dice, name: string): Trial {
  const config = dice.fields({
    cas_required: [true],
    max_versions: [1, 2],
    delete_version_after: ['9h'],
  });
  const lines = [
    'kv put PATH a=3',
    'kv put --cas=2 PATH a=3',
    'kv patch PATH b=1',
    'kv rollback --version=1 PATH',
    'kv delete PATH',
    'kv undelete --versions=2 PATH',
    'kv destroy --versions=1 PATH',
    'kv get --version=1 PATH',
    'kv metadata put --max-versions=3 PATH',
  ];
  const sequences = ['', 'vault '].map((program, at) => {
    const secret = `{round}-${at}`;
    const drawn = [...times(4, () => dice.one(lines)), 'kv get PATH', 'kv metadata get PATH'];
    return [
      ...times(2, (cas) =>
        http(`POST ${name}/data/${secret}`, { data: { a: cas }, options: { cas } }),
      ),
      ...drawn.map((line) =>
        command(program + line.replace('PATH', `--format=json ${name}/${secret}`)),
      ),
    ];
  });
  return stored(
    'KV mount',
    { [`sys/mounts/${name}`]: { type: 'kv-v2' }, [`${name}/config`]: config },
    sequences,
  );
}
