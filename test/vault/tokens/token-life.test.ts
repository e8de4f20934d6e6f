import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { StrongroomError } from '../../../src/lib/index.ts';
import { storedTokens } from '../../harness/stored-tokens.ts';
import { startVault, type VaultFixture } from '../../harness/vault.ts';

const HOUR = 3_600_000;
let v: VaultFixture;
beforeEach(async () => {
  v = await startVault();
});
afterEach(() => v[Symbol.asyncDispose]());

const child = async (token: string, request: Record<string, unknown> = {}) =>
  (await v.call('token.create', request, { token })).token;
const isAlive = async (token: string) =>
  (await v.codeOf('token.lookupSelf', {}, { token })) === 'ok';
const MAKER = 'path "auth/token/create" { capabilities = ["update"] }';

/** Lets the worker delete expired tokens until this many are left. */
async function reapTo(count: number): Promise<void> {
  v.vault.start();
  for (let pass = 0; pass < 2000 && (await accessorsLeft()) > count; pass++) {
    v.clock.advance(1000);
    await new Promise((resolve) => setImmediate(resolve));
  }
  expect(await accessorsLeft()).toBe(count);
}
const accessorsLeft = () => storedTokens(v);

describe('a token', () => {
  it('appears nowhere in the stored data', async () => {
    const token = await child(v.rootToken);
    const bytes = Buffer.concat(
      v.proposals.flatMap((tx) =>
        tx.writes.flatMap((write) => (write.kind === 'put' ? [write.key, write.value] : [])),
      ),
    );
    expect(bytes.length).toBeGreaterThan(500);
    expect(bytes.includes(token)).toBe(false);
    expect(bytes.includes(token.slice(4, 20))).toBe(false);
  });

  it('is refused from the moment that it expires, before any record is removed', async () => {
    const token = await child(v.rootToken, { policies: ['default'], ttlMs: 1000 });
    v.clock.advance(999);
    expect(await isAlive(token)).toBe(true);
    v.clock.advance(1);
    expect(await isAlive(token)).toBe(false);
  });

  it.each(['ttlMs', 'periodMs'])('gets at most 768 hours for %s, with a warning', async (field) => {
    const answer = await v.call('token.create', { policies: ['default'], [field]: 1000 * HOUR });
    expect(answer.ttlMs).toBe(768 * HOUR);
    expect(answer.warnings).toHaveLength(1);
    const renewed = await v.call('token.renew', { token: answer.token });
    expect(renewed.ttlMs).toBe(768 * HOUR);
  });

  it('has no period or maximum that ends beyond what a date can show', async () => {
    const century = 100 * 365 * 24 * HOUR;
    for (const field of ['periodMs', 'explicitMaxTtlMs']) {
      const ask = (ms: number) => v.codeOf('token.create', { policies: ['default'], [field]: ms });
      expect(await ask(century)).toBe('ok');
      expect(await ask(century + 1)).toBe('request.invalid');
      expect(await ask(Number.MAX_SAFE_INTEGER)).toBe('request.invalid');
    }
  });

  it('needs a separate right to be queried by its accessor, as in Vault', async () => {
    const { accessor } = await v.call('token.create', { policies: ['default'] });
    const ask = async (path: string, about: object) => {
      const token = await v.tokenWith(`path "${path}" { capabilities = ["update"] }`);
      return v.codeOf('token.capabilities', { paths: ['a'], ...about }, { token });
    };
    expect(await ask('sys/capabilities-accessor', { accessor })).toBe('ok');
    expect(await ask('sys/capabilities', { accessor })).toBe('auth.permission-denied');
    expect(await ask('sys/capabilities', { token: v.rootToken })).toBe('ok');
  });

  it('with many policies is checked against many paths without blocking the node', async () => {
    const token = await v.tokenWith('path "a/+/b/*" { capabilities = ["read"] }');
    const paths = Array.from({ length: 256 }, (_, i) => `a/${i}/b/c`);
    let turns = 0;
    const count = () => {
      turns++;
      timer = setImmediate(count);
    };
    let timer = setImmediate(count);
    const answer = await v.call('token.capabilities', { paths }, { token });
    clearImmediate(timer);
    expect(answer.paths).toEqual(paths.map((path) => ({ path, capabilities: ['read'] })));
    expect(turns).toBeGreaterThan(32);
  });

  it('has no more metadata than the audit log can hold, because it would be created and its answer refused', async () => {
    const before = await accessorsLeft();
    const make = (entries: number) => {
      const meta = Object.fromEntries(
        Array.from({ length: entries }, (_, at) => [`${at}`, 'x'.repeat(4000)]),
      );
      return v.codeOf('token.create', { meta });
    };
    expect(await make(5)).toBe('request.too-large');
    expect(await accessorsLeft()).toBe(before);
    expect(await make(4)).toBe('ok');
  });

  it('that is requested for longer than its explicit maximum gets the maximum', async () => {
    const answer = await v.call('token.create', {
      policies: ['default'],
      ttlMs: 30 * 60_000,
      explicitMaxTtlMs: 5 * 60_000,
    });
    expect(answer.ttlMs).toBe(300_000);
  });

  it('with limited uses is spent after them, also by requests that are denied', async () => {
    const token = await child(v.rootToken, { policies: ['default'], numUses: 3 });
    expect(await isAlive(token)).toBe(true);
    expect(await v.codeOf('kv.get', { mount: 'secret', path: 'a' }, { token })).toBe(
      'auth.permission-denied',
    );
    expect(await isAlive(token)).toBe(true);
    expect(await isAlive(token)).toBe(false);
  });

  it('has no more uses than the protocol declares', async () => {
    const made = (numUses: number) => v.codeOf('token.create', { numUses });
    expect(await made(1_000_000)).toBe('ok');
    expect(await made(1_000_001)).toBe('request.invalid');
  });

  it('with one use left serves exactly one of several requests at once', async () => {
    const token = await child(v.rootToken, { policies: ['default'], numUses: 1 });
    const all = await Promise.all(Array.from({ length: 5 }, () => isAlive(token)));
    expect(all.filter(Boolean).length).toBe(1);
  });

  it('with counted uses is sent to the leader, where they are counted', async () => {
    const token = await child(v.rootToken, { policies: ['default'], numUses: 2 });
    v.set.leader = false;
    await v.call('token.lookupSelf', {}, { token });
    expect(v.forwarded.map((one) => one.operation)).toEqual(['token.lookupSelf']);
  });

  it('with counted uses can have no children', async () => {
    const token = await v.tokenWith(MAKER, { numUses: 5 });
    expect(await v.codeOf('token.create', {}, { token })).toBe('request.invalid');
  });

  it('is found by its accessor, which is not a token itself', async () => {
    const made = await v.call('token.create', { policies: ['default'], displayName: 'ci' });
    const accessor = made.accessor;
    const found = await v.call('token.lookup', { accessor });
    expect(found).toMatchObject({ displayName: 'token-ci', policies: ['default'], token: '' });
    expect(await isAlive(accessor)).toBe(false);
    expect(await v.codeOf('token.lookup', { accessor: 'none' })).toBe('auth.bad-token');
    expect(await v.codeOf('token.lookup', { token: 'none' })).toBe('auth.bad-token');
  });

  it('that does not exist counts as revoked for a permitted caller, once that is certain', async () => {
    const revoke = (payload: object, token = v.rootToken) =>
      v.codeOf('token.revoke', { ...payload }, { token });
    const token = await child(v.rootToken, { policies: ['default'] });
    expect([await revoke({ token }), await revoke({ token })]).toEqual(['ok', 'ok']);
    expect(await revoke({ token: 'none' })).toBe('ok');
    expect(await revoke({ accessor: 'none' })).toBe('ok');
    expect(v.audit.at(-1)?.fields['error']).toBeUndefined();
    expect(await v.codeOf('token.revokeOrphan', { token: 'none' })).toBe('ok');
    expect(await revoke({})).toBe('request.invalid');
    const powerless = await v.tokenWith('# nothing');
    expect(await revoke({ token: 'none' }, powerless)).toBe('auth.permission-denied');
    // A replaced leader may not know a token that its successor has created.
    v.set.cutOff = true;
    expect(await revoke({ token: 'none' })).toBe('replication.stale');
  });
});

describe('policies of a new token', () => {
  it('are its parent’s by default, and a subset of them without sudo', async () => {
    const token = await v.tokenWith(MAKER);
    const own = (await v.call('token.lookupSelf', {}, { token })).policies;
    expect((await v.call('token.create', {}, { token })).policies).toEqual(own);
    const code = await v.codeOf('token.create', { policies: ['other'] }, { token });
    expect(code).toBe('request.invalid');
  });

  it('include root only if a root token requests it', async () => {
    const sudo = 'path "auth/token/create" { capabilities = ["update", "sudo"] }';
    const token = await v.tokenWith(sudo);
    expect(await v.codeOf('token.create', { policies: ['other'] }, { token })).toBe('ok');
    for (const name of ['root', 'ROOT']) {
      expect(await v.codeOf('token.create', { policies: [name] }, { token })).toBe(
        'request.invalid',
      );
    }
    expect(await v.codeOf('token.create', { policies: ['root', 'x'] })).toBe('request.invalid');
  });

  it('allow orphans and periodic tokens only with sudo', async () => {
    const token = await v.tokenWith(MAKER);
    for (const request of [{ noParent: true }, { periodMs: HOUR }]) {
      expect(await v.codeOf('token.create', request, { token })).toBe('request.invalid');
      expect(await v.codeOf('token.create', request)).toBe('ok');
    }
  });

  it('include default unless that is switched off', async () => {
    const without = { policies: ['p'], noDefaultPolicy: true };
    expect((await v.call('token.create', without)).policies).toEqual(['p']);
    expect((await v.call('token.create', { policies: ['p'] })).policies).toEqual(['default', 'p']);
    const parent = await v.tokenWith(MAKER);
    const inherited = await v.call('token.create', { noDefaultPolicy: true }, { token: parent });
    expect(inherited.policies).not.toContain('default');
  });

  it('include default without sudo only if the parent has it', async () => {
    const token = await v.tokenWith(MAKER, { noDefaultPolicy: true });
    expect((await v.call('token.create', {}, { token })).policies).not.toContain('default');
    const named = { policies: ['default'] };
    expect(await v.codeOf('token.create', named, { token })).toBe('request.invalid');
  });

  it('are inherited without default if the parent lacks it, even with sudo', async () => {
    const sudo = 'path "auth/token/create" { capabilities = ["update", "sudo"] }';
    const token = await v.tokenWith(sudo, { noDefaultPolicy: true });
    expect((await v.call('token.create', {}, { token })).policies).not.toContain('default');
  });

  it('are not inherited into another namespace, where the same names mean something else', async () => {
    await v.call('namespace.create', { path: 'team' });
    const token = await v.tokenWith(
      'path "team/auth/token/create" { capabilities = ["update", "sudo"] }',
    );
    const made = await v.call('token.create', {}, { token, namespace: 'team' });
    expect(made.policies).toEqual(['default']);
  });

  it('that do not exist cause a warning', async () => {
    await v.call('policy.put', { name: 'there', policy: 'path "a" { capabilities = ["read"] }' });
    const { warnings } = await v.call('token.create', { policies: ['there', 'not-there'] });
    expect(warnings).toEqual(['Policy "not-there" does not exist']);
    expect((await v.call('token.create')).warnings).toEqual([]);
  });
});

describe('a token that is named', () => {
  it('is named by itself or by its accessor, and not by both', async () => {
    const { token, accessor } = await v.call('token.create', { policies: ['default'] });
    const both = { token, accessor };
    for (const operation of ['token.lookup', 'token.renew', 'token.revoke']) {
      expect(await v.codeOf(operation, both)).toBe('request.invalid');
      expect(await v.codeOf(operation, {})).toBe('request.invalid');
    }
    expect(await v.codeOf('token.lookup', { accessor })).toBe('ok');
  });
});

describe('renewal', () => {
  it('counts from now, and never past the maximum lifetime', async () => {
    const token = await child(v.rootToken, {
      policies: ['default'],
      ttlMs: HOUR,
      explicitMaxTtlMs: 2 * HOUR,
    });
    v.clock.advance(HOUR / 2);
    const renewed = await v.call('token.renewSelf', {}, { token });
    expect(renewed.ttlMs).toBe(HOUR);
    v.clock.advance(HOUR - 1);
    const last = await v.call('token.renewSelf', { incrementMs: 10 * HOUR }, { token });
    expect(last.ttlMs).toBe(HOUR / 2 + 1);
    v.clock.advance(HOUR / 2 + 1);
    expect(await isAlive(token)).toBe(false);
  });

  it('of a periodic token has no end', async () => {
    const token = await child(v.rootToken, { policies: ['default'], periodMs: HOUR });
    for (let round = 0; round < 1000; round++) {
      v.clock.advance(HOUR - 1);
      const renewed = await v.call('token.renewSelf', { incrementMs: 9 * HOUR }, { token });
      expect(renewed.ttlMs).toBe(HOUR);
    }
  });

  it('is refused for a token that is not renewable, for root, and for one that is gone', async () => {
    const fixed = await child(v.rootToken, { policies: ['default'], renewable: false });
    expect(await v.codeOf('token.renewSelf', {}, { token: fixed })).toBe('token.not-renewable');
    expect(await v.codeOf('token.renewSelf')).toBe('token.not-renewable');
    const token = await child(v.rootToken, { policies: ['default'], ttlMs: 1000 });
    v.clock.advance(1000);
    expect(await v.codeOf('token.renew', { token })).toBe('auth.bad-token');
  });
});

describe('a tree of tokens', () => {
  const grow = async () => {
    const trunk = await v.tokenWith(MAKER);
    const branch = await child(trunk);
    const leaf = await child(branch);
    return { trunk, branch, leaf };
  };

  it('ends at once with its root, before any of its records is removed', async () => {
    const { trunk, branch, leaf } = await grow();
    await v.call('token.revoke', { token: trunk });
    for (const token of [trunk, branch, leaf]) expect(await isAlive(token)).toBe(false);
  });

  it('ends when its root expires', async () => {
    const trunk = await v.tokenWith(MAKER, { ttlMs: 1000 });
    const leaf = await child(trunk, { ttlMs: HOUR });
    v.clock.advance(1000);
    expect(await isAlive(leaf)).toBe(false);
  });

  it('is removed to the last record', async () => {
    const before = await accessorsLeft();
    const { trunk, branch } = await grow();
    // More children than one step handles.
    for (let at = 0; at < 70; at++) await child(branch);
    expect(await accessorsLeft()).toBe(before + 73);
    await v.call('token.revoke', { token: trunk });
    await reapTo(before);
  });

  it('survives if only its root is revoked', async () => {
    const { trunk, branch, leaf } = await grow();
    await v.call('token.revokeOrphan', { token: trunk });
    expect(await isAlive(trunk)).toBe(false);
    expect(await isAlive(leaf)).toBe(true);
    await reapTo((await accessorsLeft()) - 1);
    expect(await isAlive(branch)).toBe(true);
    expect((await v.call('token.lookup', { token: branch })).orphan).toBe(true);
    await v.call('token.revoke', { token: branch });
    expect(await isAlive(leaf)).toBe(false);
  });

  it('survives below a branch that was revoked alone, even if the root is revoked right after', async () => {
    const leaves: string[] = [];
    // The order in which the two are processed is random.
    for (let at = 0; at < 6; at++) {
      const { trunk, branch, leaf } = await grow();
      await v.call('token.revokeOrphan', { token: branch });
      await v.call('token.revoke', { token: trunk });
      leaves.push(leaf);
    }
    await reapTo((await accessorsLeft()) - 2 * leaves.length);
    for (const leaf of leaves) expect(await isAlive(leaf)).toBe(true);
  });

  it('leaves an orphan alone', async () => {
    const token = await v.tokenWith(
      'path "auth/token/create" { capabilities = ["update", "sudo"] }',
    );
    const orphan = await child(token, { noParent: true });
    await v.call('token.revoke', { token });
    expect(await isAlive(orphan)).toBe(true);
  });

  it('is no deeper than 32', async () => {
    let token = await v.tokenWith(MAKER);
    for (let depth = 1; depth < 32; depth++) token = await child(token);
    expect(await v.codeOf('token.create', {}, { token })).toBe('request.invalid');
    expect(await isAlive(token)).toBe(true);
  });

  it('with a branch in a deleted namespace is still removed', async () => {
    await v.call('namespace.create', { path: 'n' });
    const trunk = await child(v.rootToken, { policies: ['root'] });
    await v.call('token.create', { policies: ['default'] }, { token: trunk, namespace: 'n' });
    await v.call('namespace.delete', { path: 'n' });
    const before = await accessorsLeft();
    await v.call('token.revoke', { token: trunk });
    await reapTo(before - 1);
    expect(await isAlive(trunk)).toBe(false);
  });

  it('is removed even if a namespace with ended tokens is deleted meanwhile', async () => {
    await v.call('namespace.create', { path: 'n' });
    const before = await accessorsLeft();
    await child(v.rootToken, { ttlMs: 1 });
    await v.call('token.create', { ttlMs: 2 }, { namespace: 'n' });
    await child(v.rootToken, { ttlMs: 3 });
    v.clock.advance(10);
    v.set.beforeCommit = async () => void (await v.call('namespace.delete', { path: 'n' }));
    v.vault.start();
    // The clock doesn't advance from now on, so that there is only one pass.
    v.clock.advance(0);
    for (let look = 0; look < 500 && (await accessorsLeft()) > before; look++) {
      await new Promise((resolve) => setImmediate(resolve));
    }
    expect(await accessorsLeft()).toBe(before);
  });
});

describe('capabilities', () => {
  it('are reported for the caller and for another token, and are "deny" if nothing is allowed', async () => {
    const token = await v.tokenWith('path "secret/data/a" { capabilities = ["read", "list"] }');
    const paths = ['secret/data/a', 'secret/data/b'];
    const own = await v.call('token.capabilities', { paths }, { token });
    const expected = [
      { path: paths[0], capabilities: ['list', 'read'] },
      { path: paths[1], capabilities: ['deny'] },
    ];
    expect(own.paths).toEqual(expected);
    expect((await v.call('token.capabilities', { paths, token })).paths).toEqual(expected);
    // A policy may also write the path like this.
    const slashed = await v.call('token.capabilities', { paths: ['/secret/data/a'] }, { token });
    expect(slashed.paths).toEqual([{ path: '/secret/data/a', capabilities: ['list', 'read'] }]);
    const root = await v.call('token.capabilities', { paths: ['x'] });
    expect(root.paths).toEqual([{ path: 'x', capabilities: ['root'] }]);
    const others = await v.codeOf('token.capabilities', { paths, token: v.rootToken }, { token });
    expect(others).toBe('auth.permission-denied');
  });
});

describe('the reported lifetime of a token', () => {
  const warningsOf = (answer: Readonly<Record<string, unknown>>) =>
    (answer['warnings'] as readonly string[]).join();

  it('is that of the first of its ancestors to end, with a warning if more was requested', async () => {
    const trunk = await v.tokenWith(MAKER, { ttlMs: 12_000 });
    const made = await v.call('token.create', { ttlMs: HOUR }, { token: trunk });
    expect(made.ttlMs).toBe(12_000);
    expect(warningsOf(made)).toContain('with its parent in 12 s');
    const token = made.token;
    const { createdAtMs, ...looked } = await v.call('token.lookupSelf', {}, { token });
    expect(looked).toMatchObject({ ttlMs: 12_000, expiresAtMs: Number(createdAtMs) + 12_000 });
    const renewed = await v.call('token.renewSelf', { incrementMs: HOUR }, { token });
    expect([renewed.ttlMs, warningsOf(renewed)]).toEqual([
      12_000,
      expect.stringContaining('with its parent'),
    ]);
    // Its own lifetime isn't over, so it stays valid if its parent does.
    await v.call('token.renew', { token: trunk, incrementMs: 2 * HOUR });
    expect(await v.call('token.lookupSelf', {}, { token })).toMatchObject({ ttlMs: HOUR });
  });

  it('comes with a warning if a renewal gives less than requested', async () => {
    const asked = { policies: ['default'], ttlMs: HOUR, explicitMaxTtlMs: 2 * HOUR };
    const token = await child(v.rootToken, asked);
    const renew = (incrementMs: number) => v.call('token.renewSelf', { incrementMs }, { token });
    expect(warningsOf(await renew(2 * HOUR))).toBe('');
    expect(warningsOf(await renew(10 * HOUR))).toContain('cut from 36000 s');
    expect(warningsOf(await renew(0))).toBe('');
  });
});

describe('a refusal', () => {
  const reasonFor = async (token: string | undefined, operation = 'policy.list') => {
    const error = await v.call(operation, {}, { token }).catch((thrown: unknown) => thrown);
    expect(error).toMatchObject({ code: 'auth.permission-denied' });
    const { message, details } = error as StrongroomError;
    // Each refusal has an id, which reveals nothing to the caller.
    const id = String(details['refusal']);
    expect(message).toContain(`(strongroom why ${id})`);
    return { message: message.replace(id, 'ID'), because: details['because'] };
  };

  it('distinguishes a missing token, an invalid one, and a missing rule', async () => {
    const poor = await child(v.rootToken, { policies: ['default'] });
    expect((await reasonFor(undefined)).because).toBe('no-token');
    expect((await reasonFor(poor)).because).toBe('no-rule');
    const never = await reasonFor(`${poor.slice(0, -1)}${poor.endsWith('a') ? 'b' : 'a'}`);
    expect(never.because).toBe('bad-token');
    // An attacker who guesses doesn't learn that this token was once valid.
    await v.call('token.revoke', { token: poor });
    expect(await reasonFor(poor)).toEqual(never);
    expect(await reasonFor('no token at all')).toEqual(never);
  });
});

describe.each([
  ['in another namespace', { namespace: 'team' }, {}],
  ['for somebody else', {}, { role: 'people', entityAlias: 'bob' }],
])('a token that a person has created %s', (_, where, request) => {
  it('is refused while that person is disabled', async () => {
    await v.call('namespace.create', { path: 'team' });
    const policy = 'path "*" { capabilities = ["update", "sudo"] }';
    await v.call('policy.put', { name: 'maker', policy });
    await v.call('token.putRole', { role: 'people', allowedEntityAliases: { items: ['*'] } });
    const ana = await v.call('token.create', {
      role: 'people',
      entityAlias: 'ana',
      policies: ['maker'],
    });
    const by = { ...where, token: ana.token };
    const made = await v.call('token.create', { ...request, policies: ['default'] }, by);
    const use = () => v.codeOf('token.lookupSelf', {}, { ...where, token: made.token });
    expect(await use()).toBe('ok');
    await v.call('identity.putEntity', { id: ana.entityId, disabled: true });
    expect(await use()).toBe('auth.permission-denied');
    await v.call('identity.putEntity', { id: ana.entityId, disabled: false });
    expect(await use()).toBe('ok');
  });
});

describe('the id of a new token', () => {
  const id = 'chosen-by-the-operator';
  const refusalOf = (request: Record<string, unknown>, by = {}) =>
    v.call('token.create', { id, policies: ['default'], ...request }, by).then(
      () => 'made',
      (error: Error) => error.message,
    );

  it('can be chosen with sudo in the root namespace', async () => {
    expect(await refusalOf({})).toBe('made');
    expect(await isAlive(id)).toBe(true);
  });

  it('cannot be chosen without sudo, in another namespace, for a batch token or with a space', async () => {
    await v.call('namespace.create', { path: 'team' });
    expect(await refusalOf({}, { token: await v.tokenWith(MAKER) })).toContain('sudo');
    expect(await refusalOf({}, { namespace: 'team' })).toContain('only in the root namespace');
    expect(await refusalOf({ type: 'batch' })).toContain('id of a batch token');
    expect(await refusalOf({ id: 'with a blank' })).toContain('has a space');
    expect(await isAlive(id)).toBe(false);
  });
});
