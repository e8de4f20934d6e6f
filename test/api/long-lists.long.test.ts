// biome-ignore assist/source/organizeImports: the counter must be loaded before the code that it measures.
import { workOf } from '../harness/count-work.ts';
import { expect, it, vi } from 'vitest';
import { type Payload, utf8Bytes } from '../../src/lib/index.ts';
import { approle } from '../../src/plugins/auth/index.ts';
import { allOperations } from '../../src/server/plugins.ts';
import { type HttpVault, startHttpVault } from './http/http-vault.ts';

const FEW = 12;
/** Small, so that few items fill many pages. */
const PAGE = 2;

/** Lists that only have sorted pages, because they are short or don't read a folder of records. */
const SORTED_ONLY: readonly string[] = [
  'drift.list',
  'mfa.listMethods',
  'pki.listIssuers',
  'pki.listKeys',
];

it('every list with pages can be read unsorted, because each sorted page reads all names', () => {
  const sortedOnly = [...allOperations().values()]
    .filter(({ capability }) => capability === 'list' || capability === 'scan')
    .filter(({ request }) => 'after' in request && !('anyOrder' in request));
  expect(sortedOnly.map(({ name }) => name).sort()).toEqual(SORTED_ONLY);
});

type Call = readonly [operation: string, payload: Payload];
const data = utf8Bytes('{}');
const ofRole = { mount: 'approle', role: 'app' };

/** One list of each implementation: its path, its request, the field with the items, and what adds an item. */
const LISTS: readonly (readonly [string, Call, string, (name: string) => Call])[] = [
  ['auth/token/accessors', ['token.listAccessors', {}], 'accessors', () => ['token.create', {}]],
  [
    'sys/leases/lookup/auth/token/create',
    ['lease.list', { prefix: 'auth/token/create' }],
    'keys',
    () => ['token.create', {}],
  ],
  [
    'sys/namespaces',
    ['namespace.list', {}],
    'namespaces',
    (path) => ['namespace.create', { path: path.toLowerCase() }],
  ],
  [
    'sys/policies/acl',
    ['policy.list', {}],
    'names',
    (name) => ['policy.put', { name, policy: 'path "a" { capabilities = ["read"] }' }],
  ],
  [
    'secret/metadata',
    ['kv.list', { mount: 'secret' }],
    'names',
    (path) => ['kv.put', { mount: 'secret', path, data }],
  ],
  ['cubbyhole/', ['cubbyhole.list', {}], 'names', (path) => ['cubbyhole.put', { path, data }]],
  [
    'identity/entity/id',
    ['identity.listEntities', {}],
    'items',
    (name) => ['identity.putEntity', { name }],
  ],
  [
    'identity/group/name',
    ['identity.listGroups', { byName: true }],
    'items',
    (name) => ['identity.putGroup', { name }],
  ],
  [
    'auth/approle/role',
    ['approle.listRoles', { mount: 'approle' }],
    'keys',
    (role) => ['approle.putRole', { ...ofRole, role }],
  ],
  [
    'auth/approle/role/app/secret-id',
    ['approle.listSecretIds', ofRole],
    'keys',
    () => ['approle.createSecretId', ofRole],
  ],
];

async function allPages(
  { vault }: HttpVault,
  [operation, payload]: Call,
  field: string,
  limit = PAGE,
): Promise<readonly string[]> {
  const names: string[] = [];
  for (let more = true; more; ) {
    const page = await vault.call<string>(operation, {
      ...payload,
      anyOrder: true,
      limit,
      after: names.at(-1) ?? '',
    });
    const items = page[field] as readonly (string | Payload)[];
    names.push(
      ...items.map((item) =>
        typeof item === 'string' ? item : String(item['key'] ?? item['path']),
      ),
    );
    more = page['more'] === true;
  }
  return names;
}

it.each(LISTS)(
  'LIST %s takes ten times the work for ten times the items',
  async (path, list, field, add) => {
    await using http = await startHttpVault([approle()]);
    await http.ask('POST /v1/sys/auth/approle', { type: 'approle' });
    await http.ask('POST /v1/auth/approle/role/app', {});
    const works: number[] = [];
    let count = 0;
    for (const size of [FEW, 10 * FEW]) {
      while (count < size) await http.vault.call<string>(...add(`Item-${count++}`));
      works.push(await workOf(() => allPages(http, list, field)));
    }
    const [few = 0, many = 0] = works;
    expect(many / few).toBeLessThan(13);

    const invoke = vi.spyOn(http.runner, 'invoke');
    const { keys } = (await http.ask(`LIST /v1/${path}`)).json.data;
    expect(invoke.mock.lastCall?.[1]).toMatchObject({ anyOrder: true });
    expect(keys.length).toBeGreaterThanOrEqual(count);
    expect(keys.map((key: string) => key.replace(/\/$/, ''))).toEqual(
      (await allPages(http, list, field)).toSorted(),
    );
  },
);

it('unsorted pages of any size have each token, wrapping token and built-in policy once', async () => {
  await using http = await startHttpVault();
  for (let at = 0; at < 4; at++) {
    await http.ask('POST /v1/auth/token/create', {}, { 'x-vault-wrap-ttl': '1h' });
    await http.ask(`POST /v1/sys/policy/p${at}`, {
      policy: 'path "a" { capabilities = ["read"] }',
    });
  }
  await http.ask('POST /v1/sys/policy/default', { policy: 'path "a" { capabilities = ["read"] }' });
  for (const [operation, field, count] of [
    ['token.listAccessors', 'accessors', 9],
    ['policy.list', 'names', 6],
  ] as const) {
    const sorted = (await http.vault.call<string>(operation, {}))[field];
    expect(sorted).toHaveLength(count);
    for (let limit = 1; limit <= count; limit++)
      expect((await allPages(http, [operation, {}], field, limit)).toSorted()).toEqual(sorted);
  }
});
