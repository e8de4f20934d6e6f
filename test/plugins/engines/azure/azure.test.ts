import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { systemClock } from '../../../../src/lib/index.ts';
import { azureEngine } from '../../../../src/plugins/engines/index.ts';
import { type HttpVault, startHttpVault, warningOf } from '../../../api/http/http-vault.ts';
import { type FaultyFront, startFaultyFront } from '../../../harness/servers/faulty-front.ts';
import {
  type MicrosoftGraph,
  SHOP,
  startMicrosoftGraph,
} from '../../../harness/servers/microsoft-graph.ts';
import { twoStates } from '../../../vault/going-back/two-states.ts';

let graph: MicrosoftGraph;
let front: FaultyFront;
let http: HttpVault;
let vault: ReturnType<MicrosoftGraph['addApplication']>;
let shop: typeof vault;
let first: string;

const clock = {
  ...systemClock,
  after: (_: number, done: () => void) => systemClock.after(0, done),
};
const post = async (path: string, body: object = {}) => {
  const answer = await http.ask(`POST /v1/azure/${path}`, body);
  if (answer.status >= 300) throw new Error(answer.text);
  return answer.json;
};
const reader = JSON.stringify([
  { role_name: 'Reader', scope: '/subscriptions/shop/resourceGroups/a b' },
]);
const refusedSecret = {
  kind: 'answer',
  status: 401,
  body: '{"error":"invalid_client","error_description":"AADSTS7000215: Invalid client secret"}',
} as const;

beforeAll(async () => {
  graph = await startMicrosoftGraph();
  front = await startFaultyFront(graph.url);
  [vault, shop] = [graph.addApplication(), graph.addApplication()];
  first = graph.addSecret(vault).secretText;
  http = await startHttpVault([azureEngine({ clock, environment: {} })]);
  http.vault.clock.nowMs = Date.now();
  http.vault.vault.start();
  await http.ask('POST /v1/sys/mounts/azure', { type: 'azure' });
  await post('config', {
    tenant_id: graph.tenantId,
    client_id: vault.appId,
    client_secret: first,
    custom_endpoint: { authority: front.url, graph: front.url, management: front.url },
    subscription_id: 'shop',
  });
  await post('roles/shop', { application_object_id: shop.id, ttl: '1h', max_ttl: '2h' });
});
afterAll(async () => {
  await http?.[Symbol.asyncDispose]();
  await front?.[Symbol.asyncDispose]();
  await graph?.[Symbol.asyncDispose]();
});
afterEach(() => {
  front.requests.length = 0;
  front.fault = () => undefined;
});

it('a secret works as soon as it is returned, although Azure takes a while to accept it, and ends with its lease', async () => {
  let unknown = 5;
  front.fault = ({ body }) =>
    body.includes(`client_id=${shop.appId}`) && unknown-- > 0 ? refusedSecret : undefined;
  const { json } = await http.ask('GET /v1/azure/creds/shop');
  expect(unknown).toBeLessThan(0);
  expect(json).toMatchObject({ lease_duration: 3600, renewable: true });
  const [made] = [...shop.passwords.values()];
  expect(json.data).toEqual({ client_id: shop.appId, client_secret: made?.secretText });
  // Azure ends it after the longest time, even if nobody deletes it.
  const lastsMs = Date.parse(made?.endDateTime ?? '') - Date.now();
  expect(Math.abs(lastsMs - 7_200_000)).toBeLessThan(120_000);
  expect(JSON.stringify(http.vault.audit)).not.toContain('canary');
  await http.ask('PUT /v1/sys/leases/revoke', { lease_id: json.lease_id });
  expect(shop.passwords.size).toBe(0);
});

it('a renewal follows the current limits, and fails once the role is deleted', async () => {
  await post('roles/brief', { application_object_id: shop.id, ttl: '10m' });
  const { lease_id } = (await http.ask('GET /v1/azure/creds/brief')).json;
  const renew = () => http.ask('PUT /v1/sys/leases/renew', { lease_id, increment: '700h' });
  await post('roles/brief', { max_ttl: '30m' });
  expect((await renew()).json.lease_duration).toBeLessThanOrEqual(1800);
  await http.ask('DELETE /v1/azure/roles/brief');
  expect((await renew()).status).toBe(400);
  await http.ask('PUT /v1/sys/leases/revoke', { lease_id });
});

it('a new secret is tried twice at Azure itself, and may take more than a minute to work', async () => {
  const { clock: time } = http.vault;
  vi.spyOn(AbortSignal, 'timeout').mockImplementation((ms) => {
    const limit = new AbortController();
    time.after(ms, () => limit.abort());
    return limit.signal;
  });
  const deadlines = vi.spyOn(http.runner.deadlines, 'after');
  // One of Azure's servers knows it at once, and the others after 66 seconds.
  let tries = 0;
  front.fault = ({ body }) => {
    if (!body.includes(`client_id=${shop.appId}`) || ++tries === 1 || tries > 8) return undefined;
    time.advance(9_500);
    return refusedSecret;
  };
  const { status, json } = await http.ask('GET /v1/azure/creds/shop');
  expect([status, tries]).toEqual([200, 10]);
  expect(deadlines.mock.calls[0]?.[0]).toBeGreaterThan(80_000);
  await http.ask('PUT /v1/sys/leases/revoke', { lease_id: json.lease_id });
});

it('secrets of one application are issued in parallel, although Graph refuses concurrent changes', async () => {
  // Another program changes it at first, too.
  const conflicts = [
    {
      kind: 'answer',
      status: 409,
      body: '{"error":{"code":"Directory_ConcurrencyViolation"}}',
    } as const,
  ];
  front.fault = ({ path }) => (path.endsWith('/addPassword') ? conflicts.pop() : undefined);
  const answers = await Promise.all([1, 2, 3].map(() => http.ask('GET /v1/azure/creds/shop')));
  expect(answers.map(({ status }) => status)).toEqual([200, 200, 200]);
  expect(front.requests.filter(({ answer }) => answer?.status === 409)).toEqual([]);
  await http.ask('PUT /v1/sys/leases/revoke-prefix/azure/creds/shop');
  await expect.poll(() => shop.passwords.size).toBe(0);
});

it('a new secret that Graph does not know yet is not taken for deleted', async () => {
  const { json } = await http.ask('GET /v1/azure/creds/shop');
  const late = new Map(shop.passwords);
  shop.passwords.clear();
  const { text } = await http.ask('PUT /v1/sys/leases/revoke', { lease_id: json.lease_id });
  expect(text).toContain('too new');
  for (const [id, password] of late) shop.passwords.set(id, password);
  await expect.poll(() => (http.vault.clock.advance(60_000), shop.passwords.size)).toBe(0);
});

it('a configuration without credentials is accepted with a warning, but replaces none that has them', async () => {
  await http.ask('POST /v1/sys/mounts/empty', { type: 'azure' });
  const ids = { subscription_id: 'shop', tenant_id: graph.tenantId };
  const written = await http.ask('POST /v1/empty/config', ids);
  expect([written.status, warningOf(written)]).toEqual([
    200,
    expect.stringContaining('cannot issue'),
  ]);
  expect((await http.ask('GET /v1/empty/config')).json.data).toMatchObject(ids);
  expect((await http.ask('POST /v1/azure/config', { client_id: shop.appId })).status).toBe(400);
});

it('a secret whose id got lost is found by its name, and deleted', async () => {
  const other = graph.addSecret(shop);
  front.fault = ({ path }) => (path.endsWith('/addPassword') ? { kind: 'half' } : undefined);
  expect((await http.ask('GET /v1/azure/creds/shop')).status).toBe(500);
  expect(shop.passwords.size).toBe(2);
  front.fault = () => undefined;
  await expect.poll(() => (http.vault.clock.advance(60_000), shop.passwords.size)).toBe(1);
  expect([...shop.passwords.keys()]).toEqual([other.keyId]);
});

it('the secret of the vault itself is replaced, and the old one ends when the new one works', async () => {
  await post('rotate-root');
  const [only, ...others] = [...vault.passwords.values()];
  expect(others).toEqual([]);
  expect(only?.secretText).not.toBe(first);
  expect((await http.ask('GET /v1/azure/creds/shop')).status).toBe(200);
  await post('rotate-root');
  expect(vault.passwords.size).toBe(1);
  // The lease from above needs it.
  expect((await http.ask('DELETE /v1/azure/config')).status).toBe(400);
  const { text } = await http.ask('GET /v1/azure/config');
  expect(text).toContain(vault.appId);
  expect(text).not.toContain('canary');
});

/** What the vault has created for leases, and not removed. */
it('the rotated root credential is carried forward after a restore', async () => {
  using states = twoStates(http.vault);
  await states.save();
  await post('rotate-root');
  await states.restore();
  expect(await states.refused()).toContain('azure/config');
  expect(await states.carry()).toContain('mirror: root credential, changed');
  expect(await states.refused()).not.toContain('azure/config');
});

const made = () => ({
  applications: [...graph.applications.values()].filter(({ uniqueName }) => uniqueName !== ''),
  principals: [...graph.principals],
  assignments: [...graph.assignments],
  members: [...(graph.groups.get(SHOP) ?? [])],
});
const nothing = { applications: [], principals: [], assignments: [], members: [] };

it('a role with rights gets a new application for each lease, which is deleted with it', async () => {
  const azure_groups = JSON.stringify([{ group_name: 'Shop' }]);
  await post('roles/reader', { azure_roles: reader, azure_groups, ttl: '1h', tags: 'team:shop' });
  const { json: role } = await http.ask('GET /v1/azure/roles/reader');
  expect(role.data).toMatchObject({
    azure_roles: [{ role_name: 'Reader', scope: '/subscriptions/shop/resourceGroups/a b' }],
    azure_groups: [{ group_name: 'Shop', object_id: SHOP }],
    application_object_id: '',
    persist_app: false,
  });
  const { json } = await http.ask('GET /v1/azure/creds/reader');
  const { applications, principals, assignments, members } = made();
  const [application] = applications;
  const [[clientId, principal] = []] = principals;
  const [secret] = [...(application?.passwords.values() ?? [])];
  expect(json.data).toEqual({ client_id: clientId, client_secret: secret?.secretText });
  expect(members).toEqual([principal]);
  expect(assignments).toEqual([
    [
      expect.stringMatching(/^\/subscriptions\/shop\/resourceGroups\/a b\/providers\//),
      { role: role.data.azure_roles[0].role_id, principal },
    ],
  ]);
  expect(JSON.stringify(http.vault.audit)).not.toContain('canary');
  await http.ask('PUT /v1/sys/leases/revoke', { lease_id: json.lease_id });
  expect(made()).toEqual(nothing);
  expect(graph.deleted.size).toBe(2);

  graph.deleted.clear();
  await post('roles/reader', { permanently_delete: true });
  const { json: other } = await http.ask('GET /v1/azure/creds/reader');
  await http.ask('PUT /v1/sys/leases/revoke', { lease_id: other.lease_id });
  expect([made(), graph.deleted.size]).toEqual([nothing, 0]);
});

it.each([
  ['the application', /^PATCH/],
  ['its service principal', /^POST .*servicePrincipals/],
  ['its role', /^PUT .*roleAssignments/],
  ['its group', /^POST .*members/],
  ['its secret', /addPassword/],
])('nothing remains if %s cannot be created, or its answer is lost', async (_, step) => {
  await post('roles/fails', { azure_roles: reader, azure_groups: `[{"object_id":"${SHOP}"}]` });
  const isStep = ({ method, path }: { method: string; path: string }) =>
    step.test(`${method} ${path}`);
  // Until the node can delete something again, it is as if it had died.
  let isDead = true;
  for (const fault of [
    { kind: 'answer', status: 422, body: '{}' },
    { kind: 'answer', status: 503, body: '' },
    { kind: 'half' },
  ] as const) {
    front.fault = (exchange) => {
      if (isDead && exchange.method === 'DELETE') return { kind: 'answer', status: 503, body: '' };
      return isStep(exchange) ? fault : undefined;
    };
    isDead = true;
    const { status } = await http.ask('GET /v1/azure/creds/fails');
    // Lost answers do no harm where the request can be repeated.
    expect(status === 200 && fault.kind === 'answer').toBe(false);
    expect(front.requests.some(isStep)).toBe(true);
    isDead = false;
    front.fault = () => undefined;
    await http.ask('PUT /v1/sys/leases/revoke-prefix/azure/creds/fails');
    await expect.poll(() => (http.vault.clock.advance(60_000), made())).toEqual(nothing);
  }
});

it('applications without a lease are found, and removed on request', async () => {
  graph.addApplication('strongroom-app-lost');
  const { json } = await http.ask('GET /v1/azure/creds/reader');
  const found = await post('sweep');
  expect(found.data.servers).toMatchObject([{ unknown: ['strongroom-app-lost'], gone: [] }]);
  await post('sweep', { remove: true });
  expect(made().applications).toHaveLength(1);
  await http.ask('PUT /v1/sys/leases/revoke', { lease_id: json.lease_id });
  expect(made()).toEqual(nothing);
});

it('settings that cannot work are refused with the reason', async () => {
  const errorOf = async (path: string, body: object) =>
    String((await http.ask(`POST /v1/azure/${path}`, body)).json?.errors);
  expect(await errorOf('roles/a', { application_object_id: 'shop' })).toContain('object id');
  expect(await errorOf('roles/a', {})).toContain('application_object_id, or azure_roles');
  const both = { application_object_id: shop.id, azure_roles: reader };
  expect(await errorOf('roles/a', both)).toContain('either application_object_id');
  for (const [azure_roles, why] of [
    ['[{"role_name":"Reader"}]', 'a scope such as'],
    ['[{"role_id":"/a/../b","scope":"/subscriptions/shop"}]', 'a scope such as'],
    ['{"role_name":"Reader"', 'a JSON list of objects'],
    [JSON.stringify([JSON.parse(reader)[0], JSON.parse(reader)[0]]), 'twice'],
    ['[{"role_id":"/subscriptions/shop/none","scope":"/subscriptions/shop"}]', 'has no role'],
  ])
    expect(await errorOf('roles/a', { azure_roles })).toContain(why);
  const unknown = '[{"object_id":"90820a30-352d-400f-89e5-000000000000"}]';
  expect(await errorOf('roles/a', { azure_groups: unknown })).toContain('has no group');
  expect((await http.ask('GET /v1/azure/roles/a')).status).toBe(404);
  expect(await errorOf('config', { environment: 'Mars' })).toContain('AzurePublicCloud');
  await post('roles/none', { application_object_id: vault.appId });
  const { json } = await http.ask('GET /v1/azure/creds/none');
  expect(String(json.errors)).toContain('no such application');
});
