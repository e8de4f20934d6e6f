import { expect, it } from 'vitest';
import { neededRule } from '../../../src/vault/index.ts';
import { json, startVault } from '../../harness/vault.ts';

it('the rule that is named for a request is what it needs, no less', async () => {
  await using v = await startVault();
  const data = json({});
  const requests: readonly (readonly [string, Record<string, unknown>])[] = [
    ['kv.put', { mount: 'secret', path: 'a', data }],
    ['kv.get', { mount: 'secret', path: 'a' }],
    ['kv.list', { mount: 'secret', path: '' }],
    ['kv.destroy', { mount: 'secret', path: 'a', versions: [1] }],
    ['policy.list', {}],
    ['policy.put', { name: 'Team', policy: 'path "a" {}' }],
    ['token.listAccessors', {}],
    ['token.revoke', { accessor: 'none' }],
    ['cluster.status', {}],
    ['seal.seal', {}],
  ];
  for (const [name, request] of requests) {
    const operation = v.vault.operations.get(name);
    if (operation === undefined) throw new Error(`There is no operation ${name}`);
    const rule = neededRule(operation as Parameters<typeof neededRule>[0], request);
    const codeWith = async (capabilities: readonly string[]) => {
      const list = capabilities.map((one) => `"${one}"`).join();
      const token = await v.tokenWith(`path "${rule?.path}" { capabilities = [${list}] }`);
      return v.codeOf(name, request, { token });
    };
    expect([name, await codeWith(rule?.capabilities ?? [])]).not.toContain(
      'auth.permission-denied',
    );
    expect([name, await codeWith([])]).toContain('auth.permission-denied');
  }
});

it.each([{ noParent: true }, { periodMs: 60_000 }])(
  'a token created with %o needs what the rule names, and not less',
  async (request) => {
    await using v = await startVault();
    const operation = v.vault.operations.get('token.create');
    const rule = neededRule(operation as Parameters<typeof neededRule>[0], request);
    const codeWith = async (capabilities: readonly string[]) => {
      const list = capabilities.map((one) => `"${one}"`).join();
      const token = await v.tokenWith(`path "${rule?.path}" { capabilities = [${list}] }`);
      return v.codeOf('token.create', request, { token });
    };
    expect(rule?.capabilities).toEqual(['update', 'sudo']);
    expect(await codeWith(['update', 'sudo'])).toBe('ok');
    expect(await codeWith(['update'])).toBe('request.invalid');
  },
);

it.each([
  [{}, ['update']],
  [{ foreign: true }, ['update', 'sudo']],
  [{ shares: ['s'] }, ['update', 'sudo']],
  [{ reviveTokens: true }, ['update', 'sudo']],
])('a restore with %o needs %o', async (request, capabilities) => {
  await using v = await startVault();
  const operation = v.vault.operations.get('cluster.restoreSnapshot');
  const path = 'sys/storage/raft/snapshot';
  expect(neededRule(operation as Parameters<typeof neededRule>[0], request)).toEqual({
    path,
    capabilities,
  });
  const authorised = async (allowed: readonly string[]) => {
    const list = allowed.map((one) => `"${one}"`).join();
    const token = await v.tokenWith(`path "${path}" { capabilities = [${list}] }`);
    const caller = {
      token,
      namespace: '',
      consistency: undefined,
      requestId: undefined,
      correlationId: 'c',
      remoteAddress: '127.0.0.1:1',
      signal: new AbortController().signal,
    };
    return v.vault.authorise('cluster.restoreSnapshot', caller, request).then(
      (ended) => ended().then(() => 'ok'),
      (error: { readonly code: string }) => error.code,
    );
  };
  expect(await authorised(capabilities)).toBe('ok');
  expect(await authorised(capabilities.slice(0, -1))).toBe('auth.permission-denied');
});
