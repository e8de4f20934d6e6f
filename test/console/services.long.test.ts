import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { utf8Bytes } from '../../src/lib/index.ts';
import { chromiumPath } from '../harness/chromium.ts';
import { type ConsoleFixture, choose, startConsole, timeout } from './browser.ts';

let fixture: ConsoleFixture;

/** The records that the vault of the test has written, as a search of its audit log returns them. */
function recordsOf(operation: string) {
  return fixture.tls.vault.audit
    .filter(({ type, fields }) => type === 'response' && fields['operation'] === operation)
    .map(({ fields }, sequence) => ({
      sequence,
      timeMs: Date.now(),
      displayName: (fields['auth'] as { readonly displayName: string }).displayName,
      record: JSON.stringify(fields),
    }));
}

describe.skipIf(chromiumPath === undefined)('services in the console', { timeout }, () => {
  beforeAll(async () => {
    fixture = await startConsole(undefined, {
      searchAudit: async (_, { operation }) => ({ records: recordsOf(operation) }),
    });
    const { vault } = fixture.tls;
    const secret = { mount: 'secret', path: 'team/github', data: utf8Bytes('{"token":"t0p"}') };
    await vault.call('kv.put', secret);
  });
  afterAll(() => fixture?.[Symbol.asyncDispose]());

  it('are added from a list of well-known ones, and removed', async () => {
    const { vault } = fixture.tls;
    const admin = await fixture.visitor(vault.rootToken);
    const { page } = admin;
    await admin.open('/ui/services');
    await page.getByRole('button', { name: 'Add a service' }).click();
    expect(await admin.faults()).toEqual([]);
    await choose(page, 'Find the secret', 'github', /secret\/team\/github/);
    await page.getByRole('button', { name: 'Add', exact: true }).click();
    await page.getByRole('rowheader', { name: 'github' }).waitFor();
    expect(await admin.faults()).toEqual([]);
    const { credentials } = await vault.call('broker.getService', { name: 'github' });
    expect(credentials).toMatchObject([{ secret: 'secret/team/github' }, { insertion: 'basic' }]);

    const token = await vault.tokenWith('path "secret/data/team/*" { capabilities = ["use"] }');
    const developer = await fixture.visitor(token);
    await developer.open('/ui/services');
    await developer.page.getByRole('rowheader', { name: 'github' }).waitFor();
    expect(await developer.page.getByRole('button', { name: /^Remove/ }).count()).toBe(0);
    expect([...admin.complaints, ...developer.complaints]).toEqual([]);

    await page.getByRole('button', { name: 'Remove: github' }).click();
    await page.getByRole('button', { name: 'Remove', exact: true }).click();
    await page.getByText('AI agents that never see a key').waitFor();
  });

  it('show who uses a secret, and stop the entity behind a login', async () => {
    const { vault } = fixture.tls;
    await vault.call('broker.putService', { name: 'github', secret: 'secret/team/github#token' });
    const policy = 'path "secret/data/team/github" { capabilities = ["use"] }';
    await vault.call('policy.put', { name: 'agent', policy });
    await vault.call('namespace.enableAuth', { path: 'people', type: 'userpass' });
    const account = { mount: 'people', user: 'helper', password: 'ink' };
    await vault.call('userpass.putUser', { ...account, tokenPolicies: { items: ['agent'] } });
    const token = String((await vault.call('userpass.login', account))['token']);
    const request = { service: 'github', method: 'GET', host: 'api.github.com:443', path: '/user' };
    await vault.call('broker.use', request, { token });
    await vault.call('broker.use', request, { token: await vault.tokenWith(policy) });
    await vault.deliveries.store(vault.deliveries.take(100), new AbortController().signal);
    const entities = async () => (await vault.call('identity.listEntities', {}))['items'];
    const before = await entities();

    const admin = await fixture.visitor(vault.rootToken);
    const { page } = admin;
    await admin.open('/ui/access/secret/team/github');
    await page.getByRole('row', { name: /helper at people.*Use without seeing/ }).waitFor();
    await admin.move('/ui/inventory');
    await page.getByRole('columnheader', { name: 'Used by' }).waitFor();
    await page.getByRole('row', { name: /github.*helper/ }).waitFor();

    await admin.move('/ui/services');
    await page.getByRole('button', { name: /^Stop .*helper/ }).waitFor();
    // The other token has no entity.
    await page.getByRole('button', { name: /^Stop / }).click();
    await page.getByRole('button', { name: 'Stop', exact: true }).click();
    await page.getByText('no longer has access').waitFor();
    expect(await vault.codeOf('broker.listUsable', {}, { token })).toBe('auth.permission-denied');
    expect(await entities()).toHaveLength((before as readonly unknown[]).length);
  });
});
