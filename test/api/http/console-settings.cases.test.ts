/** What the console's page of settings relies on. `test/console/settings` opens the same kinds in a browser. */
import { copyFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  addressOf,
  catalogueOf,
  entryOf,
  siblingName,
} from '../../../src/api/http/console/settings/catalogue.ts';
import { SeededRandom } from '../../../src/lib/index.ts';
import { allPlugins } from '../../../src/server/index.ts';
import { fieldsFor, requestOf, updateOf } from '../../../src/vault/index.ts';
import { cases, triesAll } from '../../harness/all-cases.ts';
import {
  createEverySetting,
  prepareSample,
  type SampleSetting,
  sampleVaultOptions,
} from '../../harness/settings/every-setting.ts';
import {
  CREDENTIAL,
  canStartRealServers,
  type SampleServers,
  startSampleServers,
} from '../../harness/settings/sample-servers.ts';
import { NEEDS_REAL_SERVERS } from '../../harness/settings/samples.ts';
import { variationsOf } from '../../harness/settings/variations.ts';
import {
  MORE_VARIATIONS,
  PERMANENT,
} from '../../vault/core-operations/settings/kind-exceptions.ts';
import { valuesAt } from '../../vault/core-operations/settings/tried-setting.ts';
import { type HttpVault, startHttpVault } from './http-vault.ts';

const catalogue = catalogueOf(allPlugins());
let servers: SampleServers;
let http: HttpVault;
let samples: ReadonlyMap<string, SampleSetting>;

const hasRealServers = triesAll && canStartRealServers;
beforeAll(async () => {
  servers = await startSampleServers({ hasRealServers });
  const options = sampleVaultOptions(servers);
  http = await startHttpVault(options.plugins, undefined, options);
  samples = await createEverySetting(http.vault.call, servers);
});
afterAll(async () => {
  await http[Symbol.asyncDispose]();
  await servers[Symbol.asyncDispose]();
});

async function post(operation: string, body: object, token = http.vault.rootToken, namespace = '') {
  const { json } = await http.ask(`POST /ui/api/call/${operation}`, body, {
    'x-vault-token': '',
    'x-vault-namespace': namespace,
    'x-strongroom-console': '1',
    'sec-fetch-site': 'same-origin',
    'content-type': 'application/json',
    origin: 'https://vault.example',
    cookie: `__Host-strongroom-session=${new URLSearchParams({ by: 'token', in: '', token }).toString()}`,
  });
  return json;
}
const open = (address: string, token?: string, namespace?: string) =>
  post('console.settings', { address }, token, namespace);
const draftOf = async (address: string, changes: object) =>
  await post('console.settings', { address, changes, seen: (await open(address)).seen });
const titles = (links: { title: string }[]) => links.map(({ title }) => title);

it('forms name only operations and fields that exist', () => {
  const unknown = catalogue.plugins.flatMap(({ type, forms = {} }) =>
    Object.entries(forms).flatMap(
      ([
        suffix,
        { common = [], proposed = {}, presets = [], derived = [], usedBy = [], of, testedBy },
      ]) => {
        const name = `${type}.${suffix}`;
        const described = [...common, ...derived, ...presets.flatMap((one) => one.common)].map(
          (one) => (typeof one === 'string' ? { name: one } : one),
        );
        const fields = [
          ...described.flatMap((one) => [one.name, ...Object.keys(one.when ?? {})]),
          ...Object.keys(proposed),
        ];
        const named = [suffix, of, testedBy, ...usedBy].map((one) => one && siblingName(name, one));
        return [
          ...[...named, ...described.map(({ suggests }) => suggests)].filter(
            (one) => one && !catalogue.operations.has(one),
          ),
          ...fields
            .filter((field) => !catalogue.operations.get(name)?.request[field])
            .map((field) => `${name} ${field}`),
        ];
      },
    ),
  );
  expect(unknown).toEqual([]);
});

describe('the page offers what policies allow', () => {
  it.each([
    ['pki/roles/team-*', 'create', true, []],
    ['pki/roles/team-*', 'update', true, []],
    ['pki/roles/team-*', 'read', false, []],
    ['+/roles/only', 'create', true, ['only']],
    ['pki/sign/sample', 'update', false, ['sample']],
    ['pki/+/sample', 'read', false, ['sample']],
    ['pki/roles/a/b', 'create', false, []],
  ])('with %s: %s', async (path, capability, mayWrite, names) => {
    const list = await open(
      'pki/roles/',
      await http.vault.tokenWith(`path "${path}" { capabilities = ["${capability}"] }`),
    );
    expect({ ...list, rows: titles(list.rows) }).toMatchObject({
      mayWrite,
      rows: names,
      isComplete: false,
    });
  });

  it('to a token of the parent namespace', async () => {
    await http.ask('POST /v1/team-sample/sys/mounts/pki', { type: 'pki' });
    const token = await http.vault.tokenWith(`
      path "team-sample/pki/roles/web" { capabilities = ["create"] }
      path "team-sample/sys/capabilities-self" { capabilities = ["update"] }
      path "team-sample/sys/internal/ui/resultant-acl" { capabilities = ["read"] }`);
    expect(await open('pki/roles/', token, 'team-sample')).toMatchObject({
      mayWrite: true,
      rows: [{ title: 'web' }],
    });
  });

  it('with the actions of a role, but none of its values', async () => {
    const token = await http.vault.tokenWith('path "pki/sign/*" { capabilities = ["update"] }');
    const page = await open('pki/roles/sample', token);
    expect(page).toMatchObject({ state: 'unknown', mayWrite: false, hasHistory: false });
    expect(titles(page.actions)).toEqual(['Sign a CSR']);
    expect(page.delete).toBeUndefined();
    expect(
      JSON.stringify(await open('pki/roles/absent', token)).replaceAll('absent', 'sample'),
    ).toBe(JSON.stringify(page));
    expect(await open('transit/keys/', token)).toEqual(await open('absent/keys/', token));
    expect(titles((await open('', token)).links)).toEqual(['Secrets engines', 'Auth methods']);
  });

  it('with no setting of the cluster in a namespace, and only the engines of its profile', async () => {
    await http.ask('POST /v1/sys/namespaces/small');
    await http.ask('POST /v1/sys/tenants/profiles/small', { engine_types: ['kv', 'aws'] });
    await http.ask('POST /v1/sys/tenants/assignments/small', { profile: 'small' });
    expect(titles((await open('', undefined, 'small')).links)).not.toContain('Rate limits');
    expect(titles((await open('')).links)).toContain('Rate limits');
    const { presets } = await open('sys/mounts/', undefined, 'small');
    expect(presets.map(({ id }: { id: string }) => id).sort()).toEqual([
      'awscredentials',
      'kv',
      'kv1',
    ]);
  });

  it('and nothing without a session', async () => {
    expect(await open('', 'expired')).toMatchObject({ isEnded: true });
  });
});

it('a page does not delete a setting that has changed since it was loaded', async () => {
  const role = { mount: 'approle', role: 'shown' };
  await http.vault.call('approle.putRole', role);
  const { delete: outdated } = await open('auth/approle/role/shown');
  await http.vault.call('approle.putRole', { ...role, tokenTtlMs: 1000 });
  expect(await post(outdated.operation, outdated.message)).toMatchObject({
    code: 'config.check-and-set-mismatch',
  });
  const { delete: current } = await open('auth/approle/role/shown');
  await post(current.operation, current.message);
  expect(await open('auth/approle/role/shown')).toMatchObject({ state: 'absent' });
});

it.each<object>([
  { ttlMs: 'long' },
  { allowedDomains: 7 },
  { unknown: 1 },
  { constructor: null, ou: [[]] },
])('the changes %j are refused', async (changes) => {
  expect(await draftOf('pki/roles/sample', changes)).toMatchObject({ code: 'request.invalid' });
});

it.each([
  [
    'kv/config',
    { deleteVersionAfterMs: 60_000 },
    { deleteVersionAfterMs: null },
    { deleteVersionAfterMs: 0 },
  ],
  ['kv/config', { offlineTtlMs: 0 }, { offlineTtlMs: null }, { offlineTtlMs: undefined }],
  ['pki/roles/sample', { keyType: 'rsa', keyBits: 2048 }, { keyType: 'ec' }, { keyBits: 256 }],
  [
    'sys/quotas/rate-limit/sample',
    { path: '', inheritable: true },
    { path: 'team-sample/' },
    { inheritable: true },
  ],
  [
    'auth/userpass/users/sample',
    { tokenExplicitMaxTtlMs: 60_000 },
    { tokenExplicitMaxTtlMs: null },
    { tokenExplicitMaxTtlMs: 0 },
  ],
])(
  'at %s, %j and then %j has the result that the form shows',
  async (address, first, second, values) => {
    for (const changes of [first, second]) {
      const { api } = await draftOf(address, changes);
      expect((await http.ask(`POST /v1/${api.path}`, api.body)).json?.errors).toBeUndefined();
    }
    const shown = (await open(address)).values;
    expect(shown).toEqual({ ...shown, ...values });
  },
);

it("a test does not send a destination's protected token to a server of another CA", async () => {
  const { call } = http.vault;
  const destination = { type: 'gitlab', name: 'tested' };
  await call('sync.putDestination', {
    ...destination,
    endpoint: 'https://127.0.0.1:1',
    projectId: 'a/b',
    accessToken: CREDENTIAL,
  });
  const request = { ...destination, caCert: servers.certificate };
  expect(await http.vault.codeOf('sync.testDestination', request)).toBe('config.credential-needed');
  expect(await http.vault.codeOf('sync.testDestination', { ...request, accessToken: 'new' })).toBe(
    'request.invalid',
  );
});

it("a plug-in's variables survive an edit, and go to no other program", async () => {
  copyFileSync(`${servers.pluginFolder}/program`, `${servers.pluginFolder}/other`);
  const save = async (changes: object) => {
    const { operation, message } = await draftOf('sys/plugins/catalog/secret/sample', changes);
    return (await post(operation, message)).message;
  };
  expect(await save({ args: ['--quiet'] })).toBeUndefined();
  expect(await save({ command: 'other' })).toContain('needs its env again');
});

const UNTOUCHED = {};
const tried = catalogue.kinds.filter(
  ({ put, form }) => !form.isKey && (hasRealServers || !NEEDS_REAL_SERVERS.includes(put.name)),
);

describe.each(tried.map((kind) => [kind.put.name, kind] as const))('%s', (name, kind) => {
  it('changes a field as a write of all values does, also with the API call that it shows', async () => {
    const { call } = http.vault;
    const sample = samples.get(name) as SampleSetting;
    const address = addressOf(kind, sample.target);
    const read = () => valuesAt(http.vault, sample);
    const update = updateOf(kind);
    const write = async (values: object) => {
      const { version: cas } = await call('config.history', { path: address });
      return await http.vault.codeOf(
        update.name,
        fieldsFor(update, {
          ...requestOf(kind, { ...values }, await read()),
          ...sample.target,
          cas,
        }),
      );
    };
    const variations = [
      ...variationsOf(kind, new SeededRandom(1)),
      ...(MORE_VARIATIONS[name] ?? []),
    ]
      .filter((change) =>
        Object.keys(change).every(
          (field) => field !== 'issuerName' && !PERMANENT[name]?.includes(field),
        ),
      )
      .slice(0, cases(1, 40));
    const first = { ...(await read()) };
    expect(JSON.stringify(await open(address))).not.toContain(CREDENTIAL);
    for (const changes of [UNTOUCHED, ...variations]) {
      const before = { ...(await read()) };
      if ((await write({ ...before, ...changes })) !== 'ok') continue;
      const derived =
        kind.form.derived?.filter((field) => !(field in changes) && changes !== UNTOUCHED) ?? [];
      const wanted = {
        ...(await read()),
        ...Object.fromEntries(derived.map((field) => [field, expect.anything()])),
      };
      const label = JSON.stringify(changes);
      await write(before);
      const { operation, message } = await draftOf(address, changes);
      expect.soft((await post(operation, message)).code ?? (await read()), label).toEqual(wanted);
      await write(before);
      const { api } = await draftOf(address, changes);
      const { json } = await http.ask(`${api.method} /v1/${api.path}`, api.body);
      expect.soft(json?.errors ?? (await read()), `${label} over HTTP`).toEqual(wanted);
    }
    await write(first);
  });

  if (!kind.folder || kind.declared.isOfKeys) return;

  it('is created from its list, which then refuses the name', async () => {
    const sent = await prepareSample(http.vault.call, servers, kind, 'sam');
    const address = entryOf(kind, sent);
    const draft = await draftOf(address, sent);
    expect(JSON.stringify([draft.api, draft.yaml])).not.toMatch(
      RegExp(`${CREDENTIAL}|PRIVATE KEY`),
    );
    const { code, id } = draft.code ? draft : await post(draft.operation, draft.message);
    expect(code).toBeUndefined();
    const created = draft.address.replace(/\/$/, `/${id}`);
    expect((await open(address)).rows).toContainEqual(
      expect.objectContaining({ address: created }),
    );
    expect(await open(created)).toMatchObject({ state: 'present', mayWrite: true });
    expect((await post(draft.operation, draft.message)).code).toMatch(/check-and-set-mismatch$/);
  });
});
