import { randomBytes } from 'node:crypto';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { StrongroomError } from '../../../../src/lib/index.ts';
import { approle } from '../../../../src/plugins/auth/index.ts';
import { defineOperation, ROOT_NAMESPACE } from '../../../../src/vault/index.ts';
import { riddle } from '../../../harness/riddle.ts';
import { json, startVault, type VaultFixture } from '../../../harness/vault.ts';

const ANSWER = 'a river of ink';
const known = { mount: 'gate', name: 'sphinx', answer: ANSWER };
const stranger = { token: undefined };
const READER = 'path "secret/data/*" { capabilities = ["read"] }';
let v: VaultFixture;

async function openGate(namespace = ''): Promise<void> {
  await v.call('policy.put', { name: 'reader', policy: READER }, { namespace });
  await v.call('namespace.enableAuth', { path: 'gate', type: 'riddle' }, { namespace });
  await v.call('riddle.set', { ...known, policies: ['reader'] }, { namespace });
}
const login = async (options: Parameters<VaultFixture['call']>[2] = {}) =>
  v.call('riddle.login', known, { ...stranger, ...options });
const whyNot = (payload: object, options = {}) =>
  v.call('riddle.login', { ...known, ...payload }, { ...stranger, ...options }).then(
    () => 'let in',
    (error: unknown) => String(error),
  );

beforeEach(async () => {
  v = await startVault({ plugins: [riddle(), approle()] });
  await openGate();
});
afterEach(() => v[Symbol.asyncDispose]());

describe('a login', () => {
  it('needs no token, and gives one that may do what its policies say', async () => {
    await v.call('kv.put', { mount: 'secret', path: 'a', data: json({ a: 1 }) });
    const answer = await login();
    expect(answer).toMatchObject({
      policies: ['default', 'reader'],
      orphan: true,
      renewable: true,
    });
    const token = String(answer['token']);
    expect(await v.codeOf('kv.get', { mount: 'secret', path: 'a' }, { token })).toBe('ok');
    expect(await v.codeOf('policy.list', {}, { token })).toBe('auth.permission-denied');
    const looked = await v.call('token.lookupSelf', {}, { token });
    expect(looked).toMatchObject({ path: 'auth/gate/login', displayName: 'riddle-sphinx' });
  });

  it('that fails reveals nothing about what exists', async () => {
    const reasons = new Set([
      await whyNot({ answer: 'a stone' }),
      await whyNot({ name: 'nobody' }),
      await whyNot({ mount: 'elsewhere' }),
      await whyNot({}, { namespace: 'nowhere' }),
    ]);
    expect([...reasons]).toEqual([expect.stringContaining('Cannot log in')]);
  });

  it('that is refused can be looked up by operators, with the path that was tried', async () => {
    const wrong = v.call('riddle.login', { ...known, answer: 'a stone' }, stranger);
    const { details } = await wrong.catch((error: StrongroomError) => error);
    const id = String((details as StrongroomError['details'])['refusal']);
    expect(JSON.stringify(await v.call('why.get', { id }))).toContain('"auth/gate/login');
  });

  it('works in a namespace, for that namespace alone', async () => {
    await v.call('namespace.create', { path: 'n' });
    await openGate('n');
    const token = String((await login({ namespace: 'n' }))['token']);
    expect(await v.codeOf('token.lookupSelf', {}, { token, namespace: 'n' })).toBe('ok');
    expect(await v.codeOf('token.lookupSelf', {}, { token })).toBe('auth.permission-denied');
  });

  it('that is sent again gets the same token', async () => {
    const requestId = randomBytes(16);
    expect(await login({ requestId })).toEqual(await login({ requestId }));
    expect(await login()).not.toEqual(await login());
  });

  it('is forwarded to the leader by a follower', async () => {
    v.set.leader = false;
    expect(await login()).toEqual({ forwarded: true });
  });

  it('reaches only the storage of its own mount', async () => {
    const login = defineOperation({
      name: 'riddle.login',
      summary: 'Looks where it should not',
      pathTemplate: 'auth/{mount}/login',
      capability: 'update',
      auth: 'riddle',
      request: { mount: { type: 'string', about: 'Its name' } },
      response: {},
      run: {
        kind: 'login',
        handle({ storage }) {
          storage.get({ namespace: ROOT_NAMESPACE, mount: ROOT_NAMESPACE, kind: 7 }, ['token-key']);
          return {};
        },
      },
    });
    await using other = await startVault({ plugins: [{ ...riddle(), operations: [login] }] });
    await other.call('namespace.enableAuth', { path: 'gate', type: 'riddle' });
    expect(await other.codeOf('riddle.login', { mount: 'gate' }, stranger)).toBe('node.internal');
  });
});

describe('a client that guesses', () => {
  it('is throttled, and clients at other addresses are not', async () => {
    const guesses: string[] = [];
    for (let at = 0; at < 101; at++) guesses.push(await whyNot({ answer: `guess ${at}` }));
    expect(guesses[99]).toContain('Cannot log in');
    expect(guesses[100]).toContain('retry after');
    expect(await whyNot({})).toContain('retry after');
    expect(await whyNot({}, { remoteAddress: '198.51.100.7:1' })).toBe('let in');
    v.clock.advance(1000);
    expect(await whyNot({})).toBe('let in');
  });

  it('differs from clients with the right password, of which any number log in unthrottled', async () => {
    const answers = await Promise.all(Array.from({ length: 150 }, () => whyNot({})));
    expect(new Set(answers)).toEqual(new Set(['let in']));
  });
});

describe('the audit log', () => {
  it('records a login before anything is created, and nothing secret of it', async () => {
    const before = v.audit.length;
    const { token } = await login();
    const [asked, answered] = v.audit.slice(before);
    expect(asked).toMatchObject({ type: 'request', fields: { operation: 'riddle.login' } });
    expect(answered).toMatchObject({ type: 'response', fields: { path: 'auth/gate/login' } });
    expect(JSON.stringify(v.audit)).not.toContain(ANSWER);
    expect(JSON.stringify(v.audit)).not.toContain(String(token));
    v.set.auditFails = true;
    const made = v.proposals.length;
    expect(await v.codeOf('riddle.login', known, stranger)).toBe('audit.sink-failed');
    expect(v.proposals.length).toBe(made);
  });

  it('records a refused login like any unauthenticated request', async () => {
    const before = v.audit.length;
    await whyNot({ answer: 'a stone' });
    const shown = v.audit.slice(before).map(({ fields }) => fields['error']);
    expect(shown).toEqual(['auth.wrong-credentials', 'auth.wrong-credentials']);
  });

  it('shows operators which check failed, and gives the caller only an id to look it up', async () => {
    await v.call('namespace.enableAuth', { path: 'approle', type: 'approle' });
    const mount = 'approle';
    await v.call('approle.putRole', { mount, role: 'web' });
    const { roleId } = await v.call('approle.getRoleId', { mount, role: 'web' });
    const tokenBoundCidrs = { items: ['198.51.100.0/24'] };
    await v.call('approle.putRole', { mount, role: 'far', bindSecretId: false, tokenBoundCidrs });
    const far = await v.call('approle.getRoleId', { mount, role: 'far' });
    const secretId = async (more: object) =>
      (await v.call('approle.createSecretId', { mount, role: 'web', ...more })).secretId;
    const [short, elsewhere, used] = [
      await secretId({ ttlMs: 1000 }),
      await secretId({ cidrList: ['198.51.100.0/24'] }),
      await secretId({ numUses: 1 }),
    ];
    await v.call('approle.login', { mount, roleId, secretId: used }, stranger);
    v.clock.advance(1000);
    const shown = new Set<string>();
    for (const [request, check, role] of [
      [{ roleId, secretId: short }, 'The secret id has expired', 'web'],
      [{ roleId, secretId: elsewhere }, 'The address is not in cidr_list of the secret id', 'web'],
      [{ roleId, secretId: used }, 'The role has no such secret id', 'web'],
      [{ roleId: 'x', secretId: used }, 'No role has this role id', undefined],
      [{ roleId: far.roleId, secretId: '' }, 'The address is not in token_bound_cidrs', 'far'],
    ] as const) {
      const error = await v
        .call('approle.login', { mount, ...request }, stranger)
        .catch((failure: unknown) => failure as StrongroomError);
      const { refusal, ...details } = (error as StrongroomError).details;
      shown.add(JSON.stringify([(error as StrongroomError).message, details]));
      expect(v.audit.at(-2)?.fields).toMatchObject({
        path: 'auth/approle/login',
        refusal,
        check: expect.stringContaining(check),
        ...(role === undefined ? {} : { role }),
      });
      const why = await v.call('why.get', { id: String(refusal) });
      expect(why).toMatchObject({ because: 'login', explanation: expect.stringContaining(check) });
    }
    expect(shown.size).toBe(1);
  });
});

describe('an auth method', () => {
  it('that is disabled ends every token that it issued, and their children', async () => {
    const token = String((await login())['token']);
    await v.call('policy.put', {
      name: 'reader',
      policy: 'path "auth/token/create" { capabilities = ["update"] }',
    });
    const child = (await v.call('token.create', {}, { token })).token;
    await v.call('namespace.disableAuth', { path: 'gate' });
    for (const one of [token, child])
      expect(await v.codeOf('token.lookupSelf', {}, { token: one })).toBe('auth.permission-denied');
    // A new mount with the same name is a different one.
    await openGate();
    expect(await v.codeOf('token.lookupSelf', {}, { token })).toBe('auth.permission-denied');
    expect(await whyNot({})).toBe('let in');
  });

  it('is listed, mounted and allowed separately from engines', async () => {
    const names = async (operation: string) =>
      ((await v.call(operation))['mounts'] as readonly { readonly path: string }[]).map(
        ({ path }) => path,
      );
    expect(await names('namespace.listMounts')).toEqual(['secret']);
    expect(await names('namespace.listAuth')).toEqual(['gate']);
    expect(await v.codeOf('namespace.mount', { path: 'b', type: 'riddle' })).toBe(
      'mount.unknown-type',
    );
    expect(await v.codeOf('namespace.unmount', { path: 'auth/gate' })).toBe('mount.not-found');
    expect(await v.codeOf('namespace.enableAuth', { path: 'token', type: 'riddle' })).toBe(
      'mount.in-use',
    );
    const token = await v.tokenWith('path "sys/mounts/*" { capabilities = ["update", "sudo"] }');
    const more = { path: 'more', type: 'riddle' };
    expect(await v.codeOf('namespace.enableAuth', more, { token })).toBe('auth.permission-denied');
    const keeper = await v.tokenWith('path "sys/auth/*" { capabilities = ["update", "sudo"] }');
    expect(await v.codeOf('namespace.enableAuth', more, { token: keeper })).toBe('ok');
  });
});
