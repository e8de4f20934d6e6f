import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { AccountFolder, accounts } from '../../harness/accounts.ts';
import { type IdentityProvider, startIdentityProvider } from '../../harness/identity-provider.ts';
import { ANYTHING, SignedAgents } from '../../harness/signed-agents.ts';
import type { VaultFixture } from '../../harness/vault.ts';

const DENIED = 'auth.permission-denied';
let agents: SignedAgents;
let v: VaultFixture;
let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'strongroom-accounts-'));
  agents = await SignedAgents.start([accounts(new AccountFolder(folder))]);
  v = agents.vault;
  await v.call('namespace.mount', { path: 'db', type: 'accounts' });
});
afterAll(async () => {
  await agents[Symbol.asyncDispose]();
  await rm(folder, { recursive: true, force: true });
});

describe('a signed token, like others,', () => {
  const db = { mount: 'db', role: 'app' };

  it('gets leases that end with it at the latest', async () => {
    const token = await agents.sign('robot');
    v.clock.advance(100_000);
    const lease = await v.call('accounts.give', db, { token });
    expect(lease['leaseTtlMs']).toBeGreaterThan(100_000);
    expect(lease['leaseTtlMs']).toBeLessThanOrEqual(200_000);
  });

  it('loses them when its person or its agent leaves', async () => {
    await agents.know('leaving');
    await agents.register('leaving', { ceilingPolicies: { items: ['person'] } });
    await v.call('accounts.give', db, { token: await agents.signFor('ann', 'leaving') });
    for (const name of ['ann', 'leaving'])
      expect([name, (await v.call('leaver.get', { name })).leases]).toEqual([name, 1]);
  });

  it('counts for quotas under its entity once it was verified', async () => {
    const quota = { name: 'few', path: 'secret', rate: '1', intervalMs: 60_000 };
    await v.call('cluster.putRateQuota', { ...quota, groupBy: 'entity_then_ip' });
    const tokens = [
      await agents.sign('robot'),
      await agents.sign('robot', { ...ANYTHING, jti: 'unique-2' }),
    ];
    // The first request of each counts for its address.
    for (const [at, token] of tokens.entries())
      expect(
        await agents.read('reports/may', token, { remoteAddress: `192.0.2.${at + 9}:1` }),
      ).toBe('ok');
    const all = [];
    for (const token of tokens) all.push(await agents.read('reports/may', token));
    expect(all).toEqual(['ok', 'request.rate-limited']);
    await v.call('cluster.deleteRateQuota', { name: 'few' });
  });

  it('can request an approval, but an agent cannot approve for a person', async () => {
    const path = 'secret/data/payroll/may';
    const factor = 'factor "hr" { identity { group_names = ["hr"], approvals = 1 } }';
    const policy = `path "${path}" { capabilities = ["read"], control_group = { ${factor} } }
      path "sys/control-group/*" { capabilities = ["create", "update"] }`;
    await v.call('policy.put', { name: 'hr', policy });
    await agents.know('asker', 'hr');
    await agents.register('asker');
    await v.call('identity.putEntity', {
      id: agents.ids['ann'],
      policies: { items: ['person', 'hr'] },
    });
    const memberEntityIds = { items: [agents.ids['ann'] ?? ''] };
    await v.call('identity.putGroup', { name: 'hr', memberEntityIds });
    const token = await agents.sign('asker');
    expect(await agents.read('payroll/may', token)).toBe('auth.approval-needed');
    const request = JSON.stringify({ mount: 'secret', path: 'payroll/may' });
    const ask = () => v.call('approval.ask', { operation: 'kv.get', request }, { token });
    const waiting = await ask();
    const approve = { accessor: waiting.accessor };
    await agents.register('approving', {
      entityId: await agents.know('approving'),
      ceilingPolicies: { items: ['hr'] },
    });
    const agent = await agents.signFor('ann', 'approving');
    expect(await v.codeOf('approval.approve', approve, { token: agent })).toBe(
      'approval.not-possible',
    );
    await agents.register('ann', { optionalAuthorizationDetails: true });
    await v.call('approval.approve', approve, { token: await agents.sign('ann') });
    const opened = await v.call('wrapping.unwrap', { token: waiting.token });
    expect(opened.body).toContain('"data"');
    const late = await ask();
    await v.call(
      'approval.approve',
      { accessor: late.accessor },
      { token: await agents.sign('ann') },
    );
    await v.call('registry.deleteAgent', { displayName: 'asker' });
    await expect(v.call('wrapping.unwrap', { token: late.token })).rejects.toThrow(
      'expired or was revoked',
    );
  });
});

describe('the keys of an issuer', () => {
  let provider: IdentityProvider;
  let token = '';
  const claims = { aud: 'vault', sub: 'robot', ...ANYTHING };
  beforeAll(async () => {
    provider = await startIdentityProvider({
      clientId: 'vault',
      clientSecret: 'unused',
      nowMs: () => v.clock.wallMs(),
    });
    const { issuer, jwksUrl, ca } = provider;
    const profile = { name: 'fetched', issuerId: issuer, jwksUri: jwksUrl, jwksCaPem: ca };
    await v.call('oauth.putProfile', { ...profile, audiences: { items: ['vault'] } });
    const alias = { issuer, externalId: 'robot', canonicalId: agents.ids['robot'] };
    await v.call('identity.putEntityAlias', alias);
    token = await provider.sign(claims);
  });
  afterAll(() => provider[Symbol.asyncDispose]());

  it('are fetched when a token comes, and a failure is reported as one', async () => {
    provider.isDown = true;
    expect(await agents.read('reports/may', token)).toBe('oauth.unavailable');
    provider.isDown = false;
    expect(await agents.read('reports/may', token)).toBe('ok');
    const asked = provider.asked.length;
    await Promise.all(Array.from({ length: 5 }, () => agents.read('reports/may', token)));
    expect(provider.asked.length).toBe(asked);
  });

  it('are fetched again when a token names a new one, but not for every made-up name', async () => {
    await provider.rotate();
    const next = await provider.sign(claims);
    expect(await agents.read('reports/may', next)).toBe(DENIED);
    v.clock.advance(10_000);
    expect(await agents.read('reports/may', next)).toBe('ok');
    const asked = provider.asked.length;
    for (const kid of ['a', 'b', 'c'])
      expect(await agents.read('reports/may', await provider.sign(claims, { kid }))).toBe(DENIED);
    expect(provider.asked.length).toBe(asked);
  });
});
