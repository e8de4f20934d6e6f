import fc from 'fast-check';
import { expect, test } from 'vitest';
import { areaOfKey } from '../../../src/barrier/index.ts';
import { hex } from '../../../src/lib/index.ts';
import { allPlugins } from '../../../src/server/plugins.ts';
import { identityKind } from '../../../src/vault/identity/identity-records.ts';
import { GoingBack, mountedKind, stateMounts, systemKind } from '../../../src/vault/index.ts';
import { fingerprintsOf } from '../../../src/vault/plugin/records/restore-rules.ts';
import { storageOf } from '../../../src/vault/storage/storage-of.ts';
import { storedKeys } from './stored-keys.ts';
import { type Rewindable, rewindableVault } from './two-states.ts';

const plaintext = btoa('card 4111');
/** Nothing connects to it, because no request below checks its settings. */
const SERVER = '127.0.0.1:1';
const ENGINES = [
  'transit',
  'pki',
  'ssh',
  'totp',
  'kmip',
  'database',
  'rabbitmq',
  'kv-v2',
  'auth/approle',
];

type Request = readonly [line: string, body?: object];

/** Each action is a few requests, some of which may be refused. `n` is new each time. */
const actions: Readonly<Record<string, (name: string, n: number) => readonly Request[]>> = {
  encrypt: (name) => [[`POST transit/encrypt/${name}`, { plaintext }]],
  create: (name, n) => [
    [
      `POST transit/keys/${name}`,
      { type: ['chacha20-poly1305', 'ed25519'][n % 2], exportable: n % 3 === 0 },
    ],
  ],
  rotate: (name) => [
    [`POST transit/keys/${name}`],
    [`POST transit/keys/${name}/rotate`],
    [`POST transit/keys/${name}/rotate`],
  ],
  trim: (name) => [
    [`POST transit/keys/${name}/config`, { min_decryption_version: 3, min_encryption_version: 3 }],
    [`POST transit/keys/${name}/trim`, { min_available_version: 3 }],
  ],
  delete: (name) => [
    [`POST transit/keys/${name}/config`, { deletion_allowed: true }],
    [`DELETE transit/keys/${name}`],
  ],
  remount(_, n) {
    const type = ENGINES[n % 5];
    return [[`DELETE sys/mounts/${type}`], [`POST sys/mounts/${type}`, { type }]];
  },
  root: (name) => [
    [
      'POST pki/root/generate/internal',
      { common_name: name, issuer_name: name, key_name: name, key_type: 'ec' },
    ],
    [
      'POST pki/roles/web',
      { allow_any_name: true, key_type: 'ec', ttl: '1h', generate_lease: true },
    ],
    ['POST pki/issue/web', { common_name: name }],
  ],
  revoke: (name) => [
    ['POST sys/leases/revoke-prefix/pki/issue'],
    [`POST pki/issuer/${name}/revoke`],
  ],
  deleteRoot: () => [['DELETE pki/root']],
  ssh: () => [['DELETE ssh/config/ca'], ['POST ssh/config/ca', { key_type: 'ed25519' }]],
  totp: (name) => [
    [`POST totp/keys/${name}`, { generate: true, issuer: 'Bank', account_name: name, qr_size: 0 }],
  ],
  kmip: (name) => [
    ['POST kmip/config', { tls_ca_key_bits: 256, default_tls_client_key_bits: 256 }],
    [`POST kmip/scope/${name}`],
    [`POST kmip/scope/${name}/role/app`, { operation_all: true }],
    [`POST kmip/scope/${name}/role/app/credential/generate`],
  ],
  deleteScope: (name) => [[`DELETE kmip/scope/${name}`]],
  signingKey: (name) => [
    [`POST identity/oidc/key/${name}`, { algorithm: 'ES256' }],
    [`POST identity/oidc/key/${name}/rotate`],
  ],
  database: (name, n) => [
    [`DELETE database/config/${name}`],
    [
      `POST database/config/${name}`,
      {
        plugin_name: 'postgresql-database-plugin',
        connection_url: `postgresql://{{username}}:{{password}}@${SERVER}/db`,
        username: name,
        password: `p${n}`,
        verify_connection: false,
      },
    ],
  ],
  rabbitmq: (name, n) => [
    [
      'POST rabbitmq/config/connection',
      {
        connection_uri: `https://${SERVER}/${name}`,
        username: `u${n}`,
        password: 'p',
        verify_connection: false,
      },
    ],
  ],
  secret: (name, n) => [
    [`POST kv-v2/data/${name}`, { data: { password: `p${n}` } }],
    [`POST kv-v2/rotation/${name}`, { fields: ['password'] }],
    [`POST kv-v2/rotate/${name}`],
  ],
  role: (name, n) => [
    [`POST auth/approle/role/${name}`, { token_ttl: n }],
    [`POST auth/approle/role/${name}/secret-id`],
  ],
  deleteRole: (name) => [[`DELETE auth/approle/role/${name}`]],
  entity: (name, n) => [
    [`POST identity/entity/name/${name}`, { disabled: n % 2 === 0, policies: [`p${n}`] }],
  ],
  namespace: (name) => [
    [`POST sys/namespaces/${name}`],
    [`POST ${name}/sys/mounts/transit`, { type: 'transit' }],
    [`POST ${name}/transit/keys/k`],
  ],
};

const ONLY_NAMED = /^revocation: engine \w+, disabled$/;
const TRANSIT = ['encrypt', 'create', 'rotate', 'trim', 'delete'];

/** Keys for identity tokens are left out, because only their public halves have to last. */
async function materialOf(v: Rewindable): Promise<readonly string[]> {
  const keys = (await storedKeys(v.fixture)).filter(({ path }) => !path.startsWith('identity/'));
  return keys.flatMap(({ fingerprints }) => fingerprints);
}

async function waitingMaterialOf({ fixture }: Rewindable): Promise<readonly string[]> {
  const { goingBack } = fixture.vault;
  using view = storageOf(fixture.backend).view();
  const found: string[] = [];
  for await (const { mount } of stateMounts(view))
    for await (const { path, value } of view.walk(mount.area(mountedKind.deletedKey), [])) {
      const rule = goingBack.keyRulesOf(mount.type).get(Number(path[1]));
      if (rule !== undefined) found.push(...fingerprintsOf(rule, path.slice(2), value));
    }
  return found;
}

async function requireDeclared({ fixture, records }: Rewindable): Promise<void> {
  const { goingBack } = fixture.vault;
  const storage = storageOf(fixture.backend);
  using view = storage.view();
  const declared = new Map<string, readonly number[]>();
  for await (const { mount } of stateMounts(view))
    declared.set(
      hex(mount.uuid),
      goingBack.kindsOf(mount).map(({ number }) => number),
    );
  for (const { key } of await records()) {
    if (areaOfKey(key) === undefined) continue;
    const { mount, kind } = storage.locationOf(key);
    expect(declared.get(hex(mount))).toContain(kind);
  }
}

test.each([
  ['transit', TRANSIT, ['a']],
  ['all engines', Object.keys(actions), ['a', 'b']],
])('carrying leaves no difference and loses no key: %s', async (_, names, subjects) => {
  const step = fc.tuple(fc.constantFrom(...names), fc.constantFrom(...subjects));
  const steps = fc.array(step, { maxLength: names.length, size: 'max' });
  const succeeded = new Set<string>();
  await fc.assert(
    fc.asyncProperty(
      steps,
      steps,
      fc.oneof(fc.constant([]), steps),
      async (before, lost, after) => {
        await using v = await rewindableVault(...ENGINES);
        let count = 0;
        const run = async (all: readonly (readonly [string, string])[]) => {
          for (const [action, name] of all) {
            let status = 0;
            for (const [line, body] of actions[action]?.(name, ++count) ?? [])
              ({ status } = await v.send(line, body));
            if (status < 300) succeeded.add(action);
            v.fixture.clock.nowMs++;
          }
          return await materialOf(v);
        };
        await run(before);
        await v.save();
        const ofSource = await run(lost);
        await v.restore();
        const ofTarget = await run(after);
        await v.carry();
        // If the target has no changes of its own, it must not matter that carrying has written its records.
        expect(
          await v.differences({
            meanings: ['key', 'mirror'],
            ...(after.length === 0 && { sourceKnows: () => true }),
          }),
        ).toEqual([]);
        const left = await v.differences();
        expect(left.filter((line) => !ONLY_NAMED.test(line))).toEqual([]);
        const material = await materialOf(v);
        expect(material).toEqual(expect.arrayContaining([...ofSource]));
        expect([...material, ...(await waitingMaterialOf(v))]).toEqual(
          expect.arrayContaining([...ofTarget]),
        );
        for (const name of (await v.send('LIST transit/keys')).json.data?.keys ?? [])
          await v.write(`transit/hmac/${name}`, { input: plaintext });
        await requireDeclared(v);
      },
    ),
    { numRuns: 20 },
  );
  expect(names.filter((name) => !succeeded.has(name))).toEqual([]);
});

test("each of the vault's own kinds has exactly one declaration", () => {
  const goingBack = new GoingBack(allPlugins());
  const numbersOf = (type: string) => goingBack.kindsOf({ type }).map(({ number }) => number);
  expect(numbersOf('system')).toEqual(
    expect.arrayContaining([...Object.values(systemKind), ...Object.values(identityKind)]),
  );
  expect(numbersOf('kv')).toEqual(expect.arrayContaining(Object.values(mountedKind)));
  for (const { type } of [...allPlugins(), { type: 'system' }])
    expect(numbersOf(type)).toEqual([...new Set(numbersOf(type))]);
});
