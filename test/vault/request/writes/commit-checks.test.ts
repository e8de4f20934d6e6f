import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { deferred } from '../../../../src/lib/index.ts';
import {
  defineOperation,
  encodeRecord,
  type Plugin,
  revision,
} from '../../../../src/vault/index.ts';
import { oracle } from '../../../harness/oracle.ts';
import { startVault, type VaultFixture } from '../../../harness/vault.ts';

const policy = Array.from({ length: 5_000 }, (_, at) => `path "a/${at}" { policy = "read" }`).join(
  '\n',
);
const DENIED = 'auth.permission-denied';

type Change = (v: VaultFixture, token: string) => Promise<unknown>;

it.each<[string, number, Change, string]>([
  [
    'is refused if its token was revoked',
    0,
    (v, token) => v.call('token.revoke', { token }),
    DENIED,
  ],
  [
    'is refused if its policy was deleted',
    0,
    (v) => v.call('policy.delete', { name: 'writer' }),
    DENIED,
  ],
  ['succeeds if nothing has changed', 0, async () => {}, 'ok'],
  ['succeeds with the last use of its token', 1, async () => {}, 'ok'],
])('a write that has paused %s', async (_, numUses, change, code) => {
  await using v = await startVault();
  await v.call('policy.put', { name: 'writer', policy: 'path "sys/*" { policy = "sudo" }' });
  const { token } = await v.call('token.create', { policies: ['writer'], numUses });
  const recordCount = v.audit.length;
  const writing = v.codeOf('policy.put', { name: 'large', policy }, { token });
  // The request is recorded after it was authorised.
  while (v.audit.length === recordCount) await nextTurn();
  await change(v, token);
  expect(await writing).toBe(code);
  expect((await v.codeOf('policy.get', { name: 'large' })) === 'ok').toBe(code === 'ok');
});

/** An engine whose procedure calls `remote` and then stores a name, and whose write of the same name stores nothing. */
function remoteEngine(remote: () => Promise<void>): Plugin {
  const declared = {
    summary: 'Sets a name',
    engine: 'remote',
    pathTemplate: '{mount}/{name}',
    request: {
      mount: { type: 'string', max: 512, about: 'The mount' },
      name: { type: 'string', max: 64, about: 'The name' },
    },
    response: { revision },
  } as const;
  const set = defineOperation({
    ...declared,
    name: 'remote.set',
    capability: 'create-or-update',
    exists: (storage, mount, { name }) => storage.has(mount.area(1), [name]),
    run: {
      kind: 'procedure',
      async handle(c, { name }) {
        await remote();
        await c.transact((storage) =>
          storage.put(c.mount.area(1), [name], encodeRecord({ state: 'new' })),
        );
        await c.transact((storage) =>
          storage.put(c.mount.area(1), [name], encodeRecord({ state: 'done' })),
        );
        return {};
      },
    },
  });
  const touch = defineOperation({
    ...declared,
    name: 'remote.touch',
    capability: 'update',
    run: { kind: 'write', handle: () => ({}) },
  });
  const put = defineOperation({
    ...declared,
    name: 'remote.put',
    pathTemplate: '{mount}/put/{name}',
    capability: 'update',
    run: {
      kind: 'write',
      handle({ storage, mount }, { name }) {
        storage.put(mount.area(1), [name], encodeRecord({ state: 'put' }));
        return {};
      },
    },
  });
  return {
    kind: 'secrets',
    type: 'remote',
    about: 'Calls a server.',
    operations: [set, touch, put],
  };
}

describe('while a request waits for another server', () => {
  const target = { mount: 'remote', name: 'a' };
  let v: VaultFixture;
  let calls: number;
  let reached: ReturnType<typeof deferred<void>>;
  let response: ReturnType<typeof deferred<void>>;

  beforeEach(async () => {
    calls = 0;
    reached = deferred<void>();
    response = deferred<void>();
    const remote = () => {
      calls++;
      reached.resolve();
      return response.promise;
    };
    v = await startVault({
      plugins: [remoteEngine(remote), oracle(() => remote().then(() => true))],
    });
    await v.call('namespace.mount', { path: 'remote', type: 'remote' });
  });
  afterEach(() => v[Symbol.asyncDispose]());

  async function callerWith(...capabilities: string[]) {
    const rule = `path "remote/*" { capabilities = ${JSON.stringify(capabilities)} }`;
    await v.call('policy.put', { name: 'remote', policy: rule });
    const { token } = await v.call('token.create', { policies: ['remote'] });
    return { token };
  }

  /** Sends a request, and returns once it was authorised. */
  async function sent(operation: string, caller: { readonly token: string }) {
    const recordCount = v.audit.length;
    const code = v.codeOf(operation, target, caller);
    while (v.audit.length === recordCount) await nextTurn();
    return { code };
  }

  it.each(['remote.set', 'remote.touch'])(
    'the request %s that is queued behind it is refused if its token is revoked',
    async (operation) => {
      const caller = await callerWith('create', 'update');
      const first = v.codeOf('remote.set', target);
      await reached.promise;
      const queued = await sent(operation, caller);
      await v.call('token.revoke', caller);
      response.resolve();
      expect([await first, await queued.code, calls]).toEqual(['ok', DENIED, 1]);
    },
  );

  it('a procedure whose token is revoked still stores what it has done there', async () => {
    const caller = await callerWith('create', 'update');
    const running = v.codeOf('remote.set', target, caller);
    await reached.promise;
    await v.call('token.revoke', caller);
    response.resolve();
    expect(await running).toBe('ok');
  });

  it('a queued procedure that may only create does not overwrite what the first has created', async () => {
    const caller = await callerWith('create');
    const first = v.codeOf('remote.set', target, caller);
    await reached.promise;
    const queued = await sent('remote.set', caller);
    response.resolve();
    expect([await first, await queued.code, calls]).toEqual(['ok', DENIED, 1]);
  });

  it('a running procedure that may only create does not overwrite what another operation creates', async () => {
    const running = v.codeOf('remote.set', target, await callerWith('create'));
    await reached.promise;
    await v.call('remote.put', target);
    response.resolve();
    expect(await running).toBe(DENIED);
  });

  it('a login is refused if its namespace is locked', async () => {
    const inside = { namespace: 'team' };
    const account = { mount: 'delphi', name: 'ana' };
    await v.call('namespace.create', { path: 'team' });
    await v.call('namespace.enableAuth', { path: 'delphi', type: 'oracle' }, inside);
    await v.call('oracle.set', { ...account, policies: [] }, inside);
    const login = v.codeOf('oracle.login', account, { ...inside, token: undefined });
    await reached.promise;
    await v.call('namespace.lock', { path: 'team' });
    response.resolve();
    expect(await login).toBe('namespace.locked');
  });
});

it('mounts succeed while other clients keep adding mounts to the same namespace', async () => {
  await using v = await startVault();
  const client = async (name: number) => {
    const codes: string[] = [];
    for (let at = 0; at < 20; at++) {
      const path = `m-${name}-${at}`;
      codes.push(await v.codeOf('namespace.mount', { path, type: 'kv' }));
    }
    return codes;
  };
  const proposalCount = v.proposals.length;
  const codes = await Promise.all(Array.from({ length: 10 }, (_, name) => client(name)));
  expect(new Set(codes.flat())).toEqual(new Set(['ok']));
  // No attempt has conflicted.
  expect(v.proposals.length - proposalCount).toBe(200);
});
