import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Payload, StrongroomError } from '../../src/lib/index.ts';
import { kmipEngine } from '../../src/plugins/engines/index.ts';
import { CEREMONIES_RECORD } from '../../src/seal/index.ts';
import { randomText } from '../formats/leak-scanner/samples.ts';
import { json, startVault, type VaultFixture } from '../harness/vault.ts';
import { startAcmeVault } from '../plugins/engines/acme/acme-vault.ts';
import { type Answers, run } from './fake-io.ts';

const DAY_MS = 86_400_000;
const members = ['a', 'b', 'c'].map((name) => ({
  name,
  kind: 'voter',
  role: 'follower',
  healthy: true,
  apiAddress: `${name}:8200`,
  certificateEndsMs: Date.now() + 60 * DAY_MS,
}));
const slot = { name: 'hsm', kind: 'pkcs11', health: 'ok' };
const log = { sinks: [{ name: 'log', kind: 'syslog', healthy: true, behind: 0 }] };
const backups = {
  isConfigured: true,
  isOverdue: false,
  revision: 1_900,
  proved: { result: 'proved', revision: 1_000 },
};
const onNodeB = (there: Payload, elsewhere: Payload) => (_: Payload, options?: object) =>
  options && 'address' in options && options.address === 'b:8200' ? there : elsewhere;
/** A cluster without problems. */
const sound: Answers = {
  'cluster.status': { members },
  'cluster.configuration': { apiPlaintext: false },
  'cluster.host': () => ({ takenAtMs: Date.now(), nodeRelease: '24.24.0' }),
  'seal.status': { slots: [slot], caKey: 'ok', nodes: [{ node: 1, restartReady: true }] },
  'seal.getDualControl': { enabled: true },
  'consent.list': { requests: [] },
  'damage.find': {},
  'recovery.begin': {},
  'token.lookupSelf': { policies: ['root'] },
  'audit.list': log,
  'cluster.backups': backups,
  'cluster.listJoinTokens': {},
  'why.breadth': { holders: [] },
  'inventory.list': ({ unowned, olderThanMs }: Payload) =>
    unowned === true || Number(olderThanMs) > 0 ? {} : { secrets: [{ path: 'secret/a' }] },
  'leak.list': {},
  'namespace.listAuth': {},
  'namespace.listMounts': {},
};

interface Report {
  readonly status: number;
  /** Problems by the ids of their checks. */
  readonly troubles: Readonly<Record<string, string>>;
  readonly results: Readonly<Record<string, string>>;
}

async function doctor(answers: Answers = {}, ...flags: string[]): Promise<Report> {
  const { out, status } = await run(['doctor', '--format', 'json', ...flags], {
    ...sound,
    ...answers,
  });
  const { checks } = JSON.parse(out) as {
    checks: { id: string; result: string; troubles: { found: string; mend: string }[] }[];
  };
  const bad = checks.filter(({ troubles }) => troubles.length > 0);
  // Every problem comes with a solution.
  for (const { mend } of bad.flatMap(({ troubles }) => troubles)) expect(mend).toMatch(/\w/);
  return {
    status,
    troubles: Object.fromEntries(
      bad.map(({ id, troubles }) => [id, troubles.map(({ found }) => found).join('; ')]),
    ),
    results: Object.fromEntries(checks.map(({ id, result }) => [id, result])),
  };
}

it('passes no check of every node while one is unreachable', async () => {
  const gone = { name: 'd', kind: 'replica', role: 'unreachable', healthy: false };
  const { results } = await doctor({ 'cluster.status': { members: [...members, gone] } });
  const { out } = await run(['doctor'], {
    ...sound,
    'cluster.status': { members: [...members, gone] },
  });
  expect(results).toMatchObject({
    tls: 'unknown',
    clocks: 'unknown',
    voters: 'trouble',
    hsm: 'ok',
  });
  expect(out).not.toMatch(/^ok .*\b(?:every|all|no) nodes?\b/im);
});

it('names the consent for which the successor of an unreachable node waits', async () => {
  const gone = { name: 'd', kind: 'replica', role: 'unreachable', healthy: false };
  const request = { id: 'f00d', operation: 'cluster.join', facts: { name: 'd', kind: 'replica' } };
  const { out } = await run(['doctor'], {
    ...sound,
    'cluster.status': { members: [...members, gone] },
    'consent.list': { requests: [request] },
  });
  expect(out).toContain('strongroom operator consent f00d --identity FILE');
  expect(out).not.toContain('join-token --name');
});

it('warns before the certificate for clients expires, and only lists that check if there is one', async () => {
  const endingIn = (days: number) => ({ apiCertificateEndsMs: Date.now() + days * DAY_MS });
  expect(
    await doctor({ 'cluster.configuration': onNodeB(endingIn(19), endingIn(21)) }),
  ).toMatchObject({
    status: 0,
    troubles: { 'api-certificates': expect.stringMatching(/^[^;]* node b is valid until [^;]*$/) },
  });
  expect((await doctor()).results).not.toHaveProperty('api-certificates');
});

it('suggests local reads for a remote region, without failing', async () => {
  const withLimit = (outageLeftMs: number) => {
    const regions = ['east', 'west'].map((name) => ({ name, serves: 'all', outageLeftMs }));
    return doctor({ 'cluster.status': { members, regions } });
  };
  expect(await withLimit(0)).toMatchObject({ status: 0, results: { 'local-reads': 'advice' } });
  expect(await withLimit(5_000)).toMatchObject({ status: 0, results: { 'local-reads': 'ok' } });
});

it('advises on roles and a shared HSM only with an outage limit', async () => {
  const regions = [{ name: 'west', serves: 'all', outageLeftMs: 5_000, sharesHsmWith: ['east'] }];
  const advice = async (rule: Payload) =>
    Object.keys(
      (await doctor({ 'cluster.status': { members, regions }, 'consistency.get': rule })).troubles,
    );
  const mounts = [{ mount: 'team/auth/approle', outageMs: 5_000, outageRoles: ['shop'] }];
  expect(await advice({ stalenessMs: 5_000 })).toEqual([]);
  expect(await advice({ outageMs: 5_000 })).toEqual(['outage-roles', 'regional-hsms']);
  expect(await advice({ mounts })).toEqual(['regional-hsms']);
  expect(await advice({ warnings: ['Cluster: its outage roles need an outage limit'] })).toEqual([
    'outage-rules',
  ]);
});

it('sends a cut-off node no request that would wait for the leader', async () => {
  const cutOff = { node: 4, members: [{ node: 4, name: 'd', role: 'replica', outage: true }] };
  const { calls, status } = await run(['doctor'], { ...sound, 'cluster.status': cutOff });
  expect(calls.map(([operation]) => operation)).toEqual(['cluster.status', 'seal.status']);
  expect(status).toBe(3);
});

it.each(['seal.sealed', 'raft.no-leader', 'replication.unreachable'] as const)(
  'waits only once for a cluster that answers %s',
  async (code) => {
    const refuse = () => {
      throw new StrongroomError(code, 'Cannot serve');
    };
    const { calls, status } = await run(['doctor'], { ...sound, 'cluster.status': refuse });
    expect(calls.map(([operation]) => operation)).toEqual([
      'cluster.status',
      'seal.status',
      ...(code === 'seal.sealed' ? ['seal.getDualControl'] : []),
    ]);
    expect(status).toBe(3);
  },
);

it.each([
  [true, 'strongroom ceremony script retire-hsm'],
  [false, 'strongroom operator slot remove'],
])('on a sealed cluster with dual control %s, advises %s', async (enabled, advice) => {
  const { calls, out } = await run(['doctor', '--format', 'json'], {
    ...sound,
    'cluster.status': () => {
      throw new StrongroomError('seal.sealed', 'Cannot serve');
    },
    'seal.status': { slots: [{ ...slot, health: 'unreachable' }] },
    'seal.getDualControl': { enabled },
    'recovery.begin': { records: [{ name: CEREMONIES_RECORD }] },
  });
  expect(out).toContain(advice);
  // Without dual control, a sealed node refuses this request, and the client would retry it until its timeout.
  expect(calls.some(([operation]) => operation === 'recovery.begin')).toBe(enabled);
});

it('recommends dual control without failing, and fails for a threshold of 1', async () => {
  expect(await doctor({ 'seal.getDualControl': {} })).toMatchObject({
    status: 0,
    results: { 'dual-control': 'advice' },
  });
  const lone = {
    'seal.status': { slots: [slot], hasShares: true },
    'seal.getDualControl': { singleShareSlots: ['mine'] },
  };
  expect(await doctor(lone)).toMatchObject({
    status: 3,
    troubles: { shares: 'Slot mine has a threshold of 1' },
  });
});

it('accepts stale shares, which still work', async () => {
  const slots = [slot, { name: 'people', kind: 'shamir', health: 'stale' }];
  expect(await run(['doctor'], { ...sound, 'seal.status': { slots } })).toMatchObject({
    out: expect.stringMatching(/ok +An HSM protects the root key/),
  });
});

it('reports nothing for a healthy cluster', async () => {
  expect(await doctor()).toMatchObject({ status: 0, troubles: {}, results: { alerts: 'skipped' } });
  expect((await run(['doctor'], sound)).out).toMatch(
    /^ok +Clients connect to every node over TLS\n/,
  );
});

it.each<[string, Answers, string, RegExp]>([
  [
    'public certificates whose renewal fails or is overdue',
    {
      'namespace.listMounts': { mounts: [{ type: 'acme', path: 'public/' }] },
      'acme.listCerts': ({ after }) => {
        const fine = { name: 'a', problem: '', renewsAtMs: Date.now(), expiresAtMs: 0 };
        const late = { ...fine, name: 'c', renewsAtMs: 1, expiresAtMs: DAY_MS };
        return after === ''
          ? { items: [fine, { ...fine, name: 'b', problem: 'No DNS' }], more: true }
          : { items: [late] };
      },
    },
    'acme-renewals',
    /^public\/certs\/b \(not issued yet\): No DNS; public\/certs\/c \(valid until 1970-01-02.*overdue$/,
  ],
  [
    'a public certificate that expires before its renewal',
    {
      'namespace.listMounts': { mounts: [{ type: 'acme', path: 'public/' }] },
      'acme.listCerts': {
        items: [60, 430].map((days) => ({
          name: `in-${days}`,
          problem: '',
          renewsAtMs: Date.now() + days * DAY_MS,
          expiresAtMs: Date.now() + 90 * DAY_MS,
        })),
      },
    },
    'acme-renewals',
    /^public\/certs\/in-430 [^;]*expires before its renewal[^;]*$/,
  ],
  [
    'a node without TLS',
    { 'cluster.configuration': { apiPlaintext: true } },
    'tls',
    /Node a accepts clients without TLS/,
  ],
  [
    'a node that allows what a try-out needs',
    { 'cluster.configuration': onNodeB({ profile: 'vault-compat' }, { profile: '' }) },
    'profile',
    /^Node b has the profile vault-compat$/,
  ],
  [
    'that it may not see the seal slots',
    { 'seal.status': { state: 'unsealed' } },
    'restart',
    /may not see the seal slots/,
  ],
  [
    'no HSM',
    { 'seal.status': { caKey: 'ok', slots: [{ kind: 'shamir' }] } },
    'hsm',
    /Only key shares/,
  ],
  [
    'an HSM that is away',
    { 'seal.status': { caKey: 'ok', slots: [{ ...slot, health: 'unreachable' }] } },
    'hsm',
    /Slot hsm is unreachable/,
  ],
  [
    'a node that cannot start',
    { 'seal.status': { caKey: 'ok', slots: [slot], nodes: [{ node: 2 }] } },
    'restart',
    /Node 2/,
  ],
  ['two voters', { 'cluster.status': { members: members.slice(1) } }, 'voters', /are 2 voters/],
  [
    'a certificate that ends',
    {
      'cluster.status': {
        members: [...members, { ...members[0], name: 'd', certificateEndsMs: Date.now() + DAY_MS }],
      },
    },
    'certificates',
    /node d expires in/,
  ],
  [
    'audit files on the nodes alone',
    { 'audit.list': { sinks: [{ kind: 'file', healthy: true }] } },
    'audit',
    /on the nodes themselves/,
  ],
  [
    'an audit target that is behind',
    { 'audit.list': { sinks: [{ name: 'x', kind: 'http', healthy: true, behind: 20_000 }] } },
    'audit',
    /x is unhealthy or lagging/,
  ],
  [
    'audit records that only some nodes send away',
    { 'audit.list': onNodeB({ sinks: [{ kind: 'file', healthy: true }] }, log) },
    'audit',
    /^The records of b are only/,
  ],
  [
    'a node that was left out of an update',
    {
      'cluster.status': {
        members: members.map((one, at) => ({
          ...one,
          version: at === 1 ? '0.1.0+old' : '0.1.0+new',
        })),
      },
    },
    'builds',
    /^Node b runs 0\.1\.0\+old/,
  ],
  [
    'a CA without its key',
    { 'seal.status': { slots: [slot], caKey: 'lost' } },
    'ca-key',
    /cannot be decrypted/,
  ],
  ['no backups', { 'cluster.backups': {} }, 'backups', /No node creates backups/],
  [
    'backups that one node makes alone',
    { 'cluster.backups': onNodeB(backups, {}) },
    'backups',
    /^Only node b creates backups/,
  ],
  [
    'a backup from before most of the data',
    { 'cluster.backups': { ...backups, proved: { result: 'proved', revision: 20 } } },
    'backups',
    /lacks most changes: 1880 of 1900/,
  ],
  [
    'backups that nobody has proved',
    { 'cluster.backups': { isConfigured: true, proved: { result: 'failed' } } },
    'backups',
    /No backup has been verified/,
  ],
  [
    'a join token',
    { 'cluster.listJoinTokens': { joinTokens: [{ id: 'j1' }] } },
    'join-tokens',
    /j1/,
  ],
])('finds %s', async (_, answers, id, found) => {
  expect(await doctor(answers)).toMatchObject({
    status: 3,
    troubles: { [id]: expect.stringMatching(found) },
  });
});

describe('the title of a check', () => {
  const root = { kind: 'token', isRoot: true, name: 'root', id: 'acc' };
  const denied = new StrongroomError('auth.permission-denied', 'Permission denied');

  it.each<[string, Answers[string], string]>([
    ['ok', { holders: [] }, 'Nobody has a root token'],
    ['trouble', { holders: [root] }, 'A root token exists'],
    ['unknown', denied, 'Not checked: root tokens'],
  ])('states the result "%s", in the table and in JSON', async (result, breadth, title) => {
    const answers = { ...sound, 'why.breadth': breadth };
    const { out } = await run(['doctor'], answers);
    expect(out).toMatch(new RegExp(`^${result} +${title}$`, 'im'));
    expect(out.includes('Nobody has a root token')).toBe(result === 'ok');
    expect(out.includes('A root token can do everything')).toBe(result === 'trouble');
    const { checks } = JSON.parse((await run(['doctor', '--format', 'json'], answers)).out);
    expect(checks).toContainEqual({
      id: 'root-tokens',
      fromDay: 0,
      about: 'Nobody has a root token',
      why: expect.any(String),
      title,
      result,
      troubles: expect.any(Array),
    });
  });

  it('claims nothing if the check was skipped', async () => {
    const { out } = await run(['doctor'], sound);
    expect(out).toMatch(/^skipped +Not checked: Prometheus alert rules$/m);
  });
});

it('finds a clock that is behind, however long the answer takes', async () => {
  const late = (_: Payload, options?: object) => ({
    takenAtMs: Date.now() - Number(onNodeB({ ms: 60_000 }, { ms: 0 })(_, options)['ms']),
    nodeRelease: '24.24.0',
  });
  const { troubles } = await doctor({ 'cluster.host': late });
  expect(Object.keys(troubles)).toEqual(['clocks']);
  expect(troubles['clocks']).toMatch(/^The clock of node b is (?:1m|59s)/);
});

it("finds that all clocks differ from this machine's", async () => {
  const { troubles } = await doctor({
    'cluster.host': () => ({ takenAtMs: Date.now() + 400.5 * DAY_MS }),
  });
  expect(troubles['clocks']).toMatch(/^The cluster's time is 400d.* ahead of this machine's$/);
});

it('checks whether Prometheus has the alerts', async () => {
  let names = ['StrongroomNoLeader'];
  const server = createServer((_, answer) => {
    answer.end(JSON.stringify({ data: { groups: [{ rules: names.map((name) => ({ name })) }] } }));
  }).listen(0, '127.0.0.1');
  await new Promise((resolve) => server.once('listening', resolve));
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  try {
    expect((await doctor({}, '--prometheus', url)).troubles['alerts']).toMatch(
      /StrongroomDiskFillsUp are missing/,
    );
    names = ['StrongroomNoLeader', 'StrongroomUnavailable', 'StrongroomDiskFillsUp'];
    expect(await doctor({}, '--prometheus', url)).toMatchObject({
      status: 0,
      results: { alerts: 'ok' },
    });
  } finally {
    server.close();
  }
  expect((await doctor({}, '--prometheus', url)).results['alerts']).toBe('unknown');
});

it('reports a node that is unreachable from here, and checks the others', async () => {
  const away = (_: Payload, options?: object) => {
    if (options && 'address' in options && options.address === 'b:8200')
      throw new StrongroomError('client.unreachable', 'no way');
    return { apiPlaintext: false };
  };
  const { results, troubles, status } = await doctor({ 'cluster.configuration': away });
  expect([status, results['tls'], results['hsm']]).toEqual([3, 'unknown', 'ok']);
  expect(troubles['tls']).toBe('Node b is running, but unreachable from here at b:8200');
  const none = () => {
    throw new StrongroomError('client.unreachable', 'no way');
  };
  expect((await run(['doctor'], { 'cluster.status': none })).status).toBe(4);
});

it('suggests a separate command for each problem, and none of them for the others', async () => {
  const holders = Array.from({ length: 7 }, (_, at) => ({
    kind: 'token',
    isRoot: true,
    name: `t${at}`,
    id: `id${at}`,
  }));
  const { out } = await run(['doctor'], { ...sound, 'why.breadth': { holders } });
  expect(out.match(/revoke --accessor id\d/g)).toHaveLength(5);
  expect(out).toMatch(/2 others\n +fix: fix these first, then run strongroom doctor again/);
});

it('quotes the names of secrets in the commands that it suggests', async () => {
  const leaks = [{ path: 'secret/$(reboot) x', foundAtMs: 1 }];
  const { out } = await run(['doctor'], { ...sound, 'leak.list': { leaks } });
  expect(out).toContain(": strongroom leaked 'secret/$(reboot) x'. ");
});

it('runs only the checks that apply to a namespace when it is called in one', async () => {
  const { status, results } = await doctor({}, '--namespace', 'team');
  expect(status).toBe(0);
  expect(Object.keys(results)).toContain('leaks');
  expect(Object.keys(results)).not.toContain('voters');
});

it('runs only the checks that are due on the first day', async () => {
  const { results } = await doctor({}, '--day', '0');
  expect(Object.keys(results)).toContain('tls');
  expect(Object.keys(results)).not.toContain('old-secrets');
  expect((await run(['doctor', '--day', '7'])).status).toBe(1);
});

describe('of a vault', () => {
  let v: VaultFixture;
  beforeAll(async () => {
    v = await startVault();
  });
  afterAll(() => v[Symbol.asyncDispose]());
  const checked = (token = v.rootToken) => {
    const ask = (name: string) => (payload: Payload) => v.call(name, payload, { token });
    const names = ['why.breadth', 'inventory.list', 'leak.list', 'token.lookupSelf'];
    return doctor(Object.fromEntries(names.map((name) => [name, ask(name)])));
  };

  it('finds root tokens, broad rights, secrets without an owner, and old and leaked ones', async () => {
    const secret = randomText();
    await v.call('kv.put', { mount: 'secret', path: 'nobodys', data: json({ secret }) });
    await v.call('leak.report', { path: 'secret/nobodys' });
    await v.call('policy.put', { name: 'all', policy: 'path "*" { capabilities = ["read"] }' });
    v.clock.advance(91 * DAY_MS);
    const { troubles } = await checked();
    expect(troubles).toMatchObject({
      'root-tokens': expect.stringContaining('is a root token'),
      'broad-rights': '"all" allows every path',
      'unowned-secrets': 'secret/nobodys has no owner',
      'old-secrets': 'secret/nobodys has not changed for 90 days',
      leaks: expect.stringMatching(/^secret\/nobodys is still in use/),
    });
  });

  it('reports what it may not read, and does not count that as passed', async () => {
    const { status, results } = await checked(
      await v.tokenWith('path "x" { capabilities = ["read"] }'),
    );
    expect([status, results['root-tokens']]).toEqual([3, 'unknown']);
    const blind = { leaks: 'unknown', 'unowned-secrets': 'unknown', 'old-secrets': 'unknown' };
    expect(results).toMatchObject(blind);
    const lists = await checked(
      await v.tokenWith('path "secret/metadata/*" { capabilities = ["list"] }'),
    );
    expect(lists.troubles['unowned-secrets']).toMatch(/may not read the metadata of secret\//);
  });

  it('finds the owners of secrets with the policy that it prints', async () => {
    const { out } = await run(['doctor', '--show-policy']);
    const { results } = await checked(await v.tokenWith(out));
    expect(results).toMatchObject({ 'unowned-secrets': 'trouble', 'old-secrets': 'trouble' });
  });
});

it("an earlier release's policy passes until the vault has an engine for public certificates", async () => {
  await using v = await startAcmeVault();
  const { vault } = v.http;
  const answersFor = async (policy: string) => {
    const token = await vault.tokenWith(policy);
    const ask = (name: string) => (payload: Payload) => vault.call(name, payload, { token });
    const names = ['namespace.listMounts', 'namespace.reachableMounts', 'acme.listCerts'];
    return Object.fromEntries(names.map((name) => [name, ask(name)]));
  };
  const earlier = await answersFor('path "+/metadata/*" { capabilities = ["list", "read"] }');
  const current = await answersFor((await run(['doctor', '--show-policy'])).out);
  const is = (status: number, result: string) => ({ status, results: { 'acme-renewals': result } });
  expect(await doctor(current)).toMatchObject(is(0, 'ok'));
  expect(await doctor(earlier)).toMatchObject(is(3, 'unknown'));
  await v.ok('DELETE sys/mounts/acme');
  expect(await doctor(earlier)).toMatchObject(is(0, 'skipped'));
  expect((await run(['doctor'], { ...sound, ...earlier })).out).toMatch(
    /2 skipped: add --prometheus URL; .*--show-policy\.\n$/,
  );
});

it('advises adding another administrator before a root token is revoked', async () => {
  const root = { kind: 'token', isRoot: true, name: 'root', id: 'acc' };
  const { out } = await run(['doctor'], { ...sound, 'why.breadth': { holders: [root] } });
  expect(out).toMatch(/fix: first create another administrator .* token revoke --accessor acc/);
});

it('reports a KMIP certificate from 30 days ahead until it is revoked, and the CA earlier', async () => {
  await using v = await startVault({ plugins: [kmipEngine()] });
  const dayMs = 86_400_000;
  const at = { mount: 'kmip', scope: 'shop', role: 'db' };
  await v.call('namespace.mount', { path: 'kmip', type: 'kmip' });
  await v.call('kmip.putConfig', { mount: 'kmip', defaultTlsClientTtlMs: 365 * dayMs });
  await v.call('kmip.putScope', { mount: 'kmip', scope: 'shop' });
  await v.call('kmip.putRole', at);
  const { serialNumber } = await v.call('kmip.generateCredential', at);
  const { out: policy } = await run(['doctor', '--show-policy']);
  const after = async (days: number) => {
    v.clock.advance(days * dayMs);
    const token = await v.tokenWith(policy);
    const { results, troubles } = await doctor({
      'namespace.listMounts': () => v.call('namespace.listMounts', {}, { token }),
      'kmip.listEnding': () => v.call('kmip.listEnding', { mount: 'kmip' }, { token }),
    });
    return troubles['kmip-expiry'] || results['kmip-expiry'];
  };
  expect(await after(334)).toBe('ok');
  await v.call('kmip.generateCredential', at);
  expect(await after(2)).toContain(serialNumber);
  await v.call('kmip.revokeCredential', { ...at, serialNumber });
  expect(await after(0)).toBe('ok');
  expect(await after(3140)).toContain('KMIP CA');
});

it.each([
  ['opened', 'unreadable', false, 'ok'],
  ['opened', 'opened', true, 'advice'],
  ['previous-key', 'closed', true, 'advice'],
  ['closed', 'untried', false, 'trouble'],
  ['unreadable', 'unreadable', false, 'trouble'],
])(
  'judges a backup that is %s on one node and %s on the others',
  async (one, others, lacksKeys, expected) => {
    const proved = { ...backups.proved, name: 'a.snapshot' };
    const tried = (result: string) => ({ ...backups, proved, lacksKeys, sealTrial: { result } });
    const { results } = await doctor({ 'cluster.backups': onNodeB(tried(one), tried(others)) });
    expect(results['backup-seal']).toBe(expected);
  },
);

it('finds nothing in an empty vault with unused built-in and standby rights', async () => {
  await using v = await startVault();
  const policy = `path "sys/*" { capabilities = ["read", "update", "sudo"] }
    path "secret/metadata/*" { capabilities = ["list"] }`;
  await v.call('policy.put', { name: 'administrator', policy: `# standby\r\n${policy}` });
  await v.vault.ruleUses.store([], new AbortController().signal);
  v.clock.advance(91 * DAY_MS);
  const { token } = await v.call('token.create', { policies: ['administrator'] });
  const names = [
    'why.breadth',
    'inventory.list',
    'token.lookupSelf',
    'namespace.listMounts',
    'kv.list',
  ];
  const ask = (name: string) => (payload: Payload) => v.call(name, payload, { token });
  const answers = Object.fromEntries(names.map((name) => [name, ask(name)]));
  expect((await doctor(answers)).results).toMatchObject({
    leaks: 'ok',
    'unowned-secrets': 'ok',
    'unused-rights': 'ok',
  });

  await v.call('policy.put', { name: 'administrator', policy });
  expect((await doctor(answers)).troubles['unused-rights']).toMatch(/^"administrator" has [^;]*$/);
});
