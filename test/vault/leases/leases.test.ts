import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { kindOfKey } from '../../../src/barrier/index.ts';
import { StrongroomError } from '../../../src/lib/index.ts';
import { userpass } from '../../../src/plugins/auth/index.ts';
import type { Write } from '../../../src/store/index.ts';
import { mountedKind, setClusterHold } from '../../../src/vault/index.ts';
import { AccountFolder, accounts } from '../../harness/accounts.ts';
import { changeStored } from '../../harness/change-stored.ts';
import { damageLast } from '../../harness/damage-last.ts';
import { riddle } from '../../harness/riddle.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';
import { startVault, type VaultFixture } from '../../harness/vault.ts';

const HOUR = 3_600_000;
const MAY_ASK = 'path "accounts/creds/*" { capabilities = ["read"] }';
let v: VaultFixture;
let folder: AccountFolder;

beforeEach(async () => {
  folder = new AccountFolder(join(temporaryFolder(), 'accounts'));
  const plugins = [accounts(folder), riddle(), userpass()];
  v = await startVault({ plugins });
  await v.call('namespace.mount', { path: 'accounts', type: 'accounts' });
});
afterEach(() => v[Symbol.asyncDispose]());

interface Given {
  readonly leaseId: string;
  readonly username: string;
  readonly leaseTtlMs: number;
}

async function give(token = v.rootToken, options: object = {}): Promise<Given> {
  const asked = { mount: 'accounts', role: 'app' };
  return (await v.call('accounts.give', asked, { token, ...options })) as unknown as Given;
}

/** Lets the worker run, a second at a time, until the condition holds. */
async function until(isSo: () => boolean | Promise<boolean>, stepMs = 1000): Promise<void> {
  for (let step = 0; step < 3000; step++) {
    for (let turn = 0; turn < 20; turn++) await new Promise((resolve) => setImmediate(resolve));
    if (await isSo()) return;
    v.clock.advance(stepMs);
  }
  throw new Error('It did not come to that');
}

const left = async () => (await folder.names()).length;
const found = async (leaseId: string) => v.codeOf('lease.lookup', { leaseId });

describe('a lease', () => {
  it('is named after the requested path, and returned with its duration', async () => {
    const { leaseId, leaseTtlMs, username } = await give();
    expect(leaseId).toMatch(/^accounts\/creds\/app\/[A-Za-z0-9]{24}$/);
    expect(leaseTtlMs).toBe(HOUR);
    expect(await folder.names()).toEqual([username]);
    expect(await v.call('lease.lookup', { leaseId })).toMatchObject({
      expiresAtMs: v.clock.nowMs + HOUR,
      ttlMs: HOUR,
      renewable: true,
    });
  });

  it('ends when it expires, and its credentials are revoked', async () => {
    const { leaseId } = await give();
    v.vault.start();
    v.clock.advance(HOUR - 1000);
    expect(await left()).toBe(1);
    await until(async () => (await left()) === 0);
    await until(async () => (await found(leaseId)) === 'lease.not-found');
  });

  it('is extended by renewals, at the server too, but never past its maximum', async () => {
    const { leaseId } = await give();
    v.clock.advance(HOUR / 2);
    expect(await v.call('lease.renew', { leaseId })).toMatchObject({ leaseTtlMs: HOUR });
    for (const step of [1, 2, 3, 4]) {
      v.clock.advance(HOUR - 1000);
      const answer = await v.codeOf('lease.renew', { leaseId, incrementMs: HOUR });
      expect(answer).toBe(step < 4 ? 'ok' : 'lease.not-found');
    }
  });

  it('ends with its token, and with the parent of that', async () => {
    const mine = await v.tokenWith(
      `${MAY_ASK} path "auth/token/create" { capabilities = ["update"] }`,
    );
    const child = (await v.call('token.create', {}, { token: mine })).token;
    const { leaseId } = await give(child);
    const other = await give();
    v.vault.start();
    await v.call('token.revoke', { token: mine });
    await until(async () => (await left()) === 1);
    expect(await folder.names()).toEqual([other.username]);
    await until(async () => (await found(leaseId)) === 'lease.not-found');
  });

  it.each([
    [{}, HOUR],
    [{ renewable: false }, HOUR / 30],
    [{ explicitMaxTtlMs: HOUR / 20 }, HOUR / 20],
  ])(
    'is renewed for as long as it was issued, although its token expires sooner: %o',
    async (limits, possibleMs) => {
      const token = await v.tokenWith(MAY_ASK, { ttlMs: HOUR / 30, ...limits });
      const { leaseId, leaseTtlMs } = await give(token);
      const renewed = await v.call('lease.renew', { leaseId }, { token });
      expect(renewed.leaseTtlMs).toBe(possibleMs);
      expect([leaseTtlMs, renewed.leaseOwnTtlMs, renewed.warnings]).toEqual([HOUR, HOUR, []]);
      expect(await v.call('lease.lookup', { leaseId })).toMatchObject({ ttlMs: HOUR / 30 });
    },
  );

  it('of a batch token lasts no longer than that, and ends with its parent', async () => {
    const mine = await v.tokenWith(
      `${MAY_ASK} path "auth/token/create" { capabilities = ["update"] }`,
    );
    const made = await v.call('token.create', { type: 'batch', ttlMs: HOUR / 2 }, { token: mine });
    const { leaseId, leaseTtlMs } = await give(made.token);
    expect(leaseTtlMs).toBe(HOUR / 2);
    v.clock.advance(HOUR / 4);
    expect(await v.call('lease.renew', { leaseId })).toMatchObject({ leaseTtlMs: HOUR / 4 });
    v.vault.start();
    await v.call('token.revoke', { token: mine });
    await until(async () => (await left()) === 0);
  });

  it('is revoked by its id at once, and a second revocation changes nothing', async () => {
    const { leaseId } = await give();
    await v.call('lease.revoke', { leaseId });
    expect(await left()).toBe(0);
    expect(await v.codeOf('lease.revoke', { leaseId })).toBe('ok');
  });

  it('moves with its engine to another path, and keeps its id', async () => {
    const { leaseId } = await give();
    await v.call('namespace.remount', { from: 'accounts', to: 'team/accounts' });
    expect(await v.codeOf('lease.renew', { leaseId })).toBe('ok');
    await v.call('lease.revokePrefix', { prefix: 'team' });
    expect(await left()).toBe(0);
  });

  it('is invisible in another namespace, to every operation', async () => {
    const { leaseId } = await give();
    await v.call('namespace.create', { path: 'other' });
    const there = { namespace: 'other' };
    expect(await v.codeOf('lease.lookup', { leaseId }, there)).toBe('lease.not-found');
    expect(await v.codeOf('lease.renew', { leaseId }, there)).toBe('lease.not-found');
    await v.call('lease.revoke', { leaseId }, there);
    await v.call('lease.revokePrefix', { prefix: 'accounts' }, there);
    await v.call('lease.revokeForce', { prefix: 'accounts' }, there);
    expect(await left()).toBe(1);
  });

  it('is not issued for the last use of a token, with which it would end at once', async () => {
    const token = await v.tokenWith(MAY_ASK, { numUses: 2 });
    await give(token);
    await expect(give(token)).rejects.toMatchObject({ code: 'request.invalid' });
    expect(await left()).toBe(1);
  });
});

describe('leases below a path', () => {
  it('end together, by whole parts of the path', async () => {
    for (let count = 0; count < 3; count++) await give();
    const revoke = async (prefix: string) =>
      ((await v.call('lease.revokePrefix', { prefix })).warnings ?? []) as readonly string[];
    expect(await revoke('accounts/cre')).toEqual([expect.stringContaining('Nothing was revoked')]);
    expect(await left()).toBe(3);
    expect(await revoke('accounts/creds')).toEqual([]);
    expect(await left()).toBe(0);
  });

  it('are listed part by part, with tokens among them', async () => {
    const { leaseId } = await give();
    const keys = async (prefix: string) => (await v.call('lease.list', { prefix })).keys;
    expect(await keys('')).toEqual(['accounts/', 'auth/']);
    expect(await keys('accounts')).toEqual(['creds/']);
    expect(await keys('accounts/creds/app/')).toEqual([leaseId.split('/').at(-1)]);
    expect(await keys('auth')).toEqual(['token/']);
    expect(await v.call('lease.count')).toMatchObject({ leases: 1 });
  });

  it('are counted by their engine, and no longer once that is gone', async () => {
    await v.call('namespace.mount', { path: 'more/accounts', type: 'accounts' });
    for (const mount of ['accounts', 'more/accounts', 'more/accounts'])
      await v.call('accounts.give', { mount, role: 'app' });
    const both = {
      leases: 3,
      mounts: [
        { mount: 'accounts', leases: 1 },
        { mount: 'more/accounts', leases: 2 },
      ],
    };
    expect(await v.call('lease.count')).toMatchObject(both);
    // From then on, the leases aren't counted one by one.
    await until(() => v.store.countedFolders() !== undefined);
    expect(await v.call('lease.count')).toMatchObject(both);
    await v.call('namespace.unmount', { path: 'more/accounts' });
    expect(await v.call('lease.count')).toMatchObject({
      leases: 1,
      mounts: both.mounts.slice(0, 1),
    });
  });

  it('end the tokens that were issued there', async () => {
    const token = await v.tokenWith('path "a" { capabilities = ["read"] }');
    await v.call('lease.revokePrefix', { prefix: 'auth/token/create' });
    expect(await v.codeOf('token.lookupSelf', {}, { token })).toBe('auth.permission-denied');
    expect(await v.codeOf('token.lookupSelf')).toBe('ok');
  });
});

describe('a removal', () => {
  it('of an engine or a namespace revokes its leases', async () => {
    await give();
    await v.call('namespace.unmount', { path: 'accounts' });
    expect(await left()).toBe(0);
    await v.call('namespace.create', { path: 'team' });
    await v.call('namespace.mount', { path: 'accounts', type: 'accounts' }, { namespace: 'team' });
    await give(v.rootToken, { namespace: 'team' });
    expect(await left()).toBe(1);
    await v.call('namespace.delete', { path: 'team' });
    expect(await left()).toBe(0);
  });

  it('leaves leases that cannot be revoked, which are retried until they can', async () => {
    const { leaseId } = await give();
    folder.trouble = new StrongroomError('node.internal', 'The disk is gone');
    await v.call('namespace.unmount', { path: 'accounts' });
    expect(await v.call('lease.listStuck')).toMatchObject({
      leases: [{ leaseId, why: 'The disk is gone' }],
    });
    folder.trouble = undefined;
    v.vault.start();
    await until(async () => (await left()) === 0);
    await until(async () => (await found(leaseId)) === 'lease.not-found');
  });

  it('of a user revokes the leases of their tokens, but not those of a successor', async () => {
    await v.call('namespace.enableAuth', { path: 'userpass', type: 'userpass' });
    await v.call('policy.put', { name: 'asker', policy: MAY_ASK });
    const ana = { mount: 'userpass', user: 'ana' };
    const lease = async () => {
      const login = { ...ana, password: 'pw' };
      await v.call('userpass.putUser', { ...login, tokenPolicies: { items: ['asker'] } });
      return await give((await v.call('userpass.login', login, { token: '' })).token);
    };
    await lease();
    await v.call('userpass.deleteUser', ana);
    v.clock.advance(1);
    const { username } = await lease();
    v.vault.start();
    await until(async () => (await left()) < 2, 10);
    expect(await folder.names()).toEqual([username]);
  });

  it('of an auth method revokes the leases of its tokens', async () => {
    await v.call('namespace.enableAuth', { path: 'riddle', type: 'riddle' });
    await v.call('policy.put', { name: 'asker', policy: MAY_ASK });
    const guess = { mount: 'riddle', name: 'sphinx', answer: 'ink' };
    const logIn = async () => String((await v.call('riddle.login', guess, { token: '' }))['token']);
    for (const go of [
      () => v.call('namespace.remount', { from: 'auth/riddle', to: 'auth/other' }),
      () => v.call('namespace.disableAuth', { path: 'riddle' }),
    ]) {
      await v.call('riddle.set', { ...guess, policies: ['asker'] });
      await give(await logIn());
      await go();
      expect(await left()).toBe(1);
      v.vault.start();
      await until(async () => (await left()) === 0);
      await v.vault.stop();
      await v.codeOf('namespace.enableAuth', { path: 'riddle', type: 'riddle' });
    }
  });
});

describe('a lease that cannot be revoked', () => {
  beforeEach(() => {
    folder.trouble = new StrongroomError('node.internal', 'The disk is gone');
  });

  it('is retried until it can, and is listed meanwhile', async () => {
    const { leaseId } = await give();
    expect(await v.codeOf('lease.revoke', { leaseId })).toBe('lease.not-ended');
    v.vault.start();
    const stuck = async () => (await v.call('lease.listStuck')).leases;
    await until(async () => (await stuck()).length === 1, 60_000);
    expect(await stuck()).toEqual([{ leaseId, why: 'The disk is gone' }]);
    expect(await v.call('lease.count', { stuck: true })).toMatchObject({ leases: 1 });
    // Another node takes over, and still knows the lease.
    await v.vault.stop();
    folder.trouble = undefined;
    v.other.start();
    await until(async () => (await left()) === 0, 60_000);
    await until(async () => (await stuck()).length === 0);
  });

  it('is only dropped by force', async () => {
    const { leaseId } = await give();
    expect(await v.codeOf('lease.revokePrefix', { prefix: 'accounts' })).toBe('lease.not-ended');
    expect(await found(leaseId)).toBe('ok');
    await v.call('lease.revokeForce', { prefix: 'accounts' });
    expect(await found(leaseId)).toBe('lease.not-found');
    expect(await left()).toBe(1);
  });
});

describe('after a crash', () => {
  it('during an issue, credentials that were created but never returned are revoked', async () => {
    const losing = { signal: new AbortController().signal };
    // The lease is written and the account created. Then the node loses its leadership.
    let commits = 0;
    const lose = async (): Promise<void> => {
      if (++commits === 1) v.set.beforeCommit = lose;
      else throw new StrongroomError('raft.not-leader', 'Leadership went elsewhere');
    };
    v.set.beforeCommit = lose;
    await expect(give(v.rootToken, losing)).rejects.toMatchObject({ code: 'raft.not-leader' });
    expect(await left()).toBe(1);
    v.other.start();
    await until(async () => (await left()) === 0);
  });

  it('a retry gets the lease that the first attempt created', async () => {
    const requestId = new Uint8Array(16).fill(7);
    const first = await give(v.rootToken, { requestId });
    expect(await give(v.rootToken, { requestId })).toMatchObject(first);
    expect(await left()).toBe(1);
  });
});

describe('in a cluster on hold', () => {
  const hold = () => {
    v.clock.advance(1000);
    return changeStored(v, (storage) => setClusterHold(storage, { sinceMs: v.clock.nowMs }));
  };

  it('an engine or namespace with restored leases can only be removed after the release', async () => {
    const team = { namespace: 'team' };
    await v.call('namespace.create', { path: 'team' });
    await v.call('namespace.mount', { path: 'accounts', type: 'accounts' }, team);
    const { leaseId } = await give();
    await give(v.rootToken, team);
    await hold();
    const removals = [
      () => v.call('namespace.unmount', { path: 'accounts' }),
      () => v.call('namespace.delete', { path: 'team' }),
    ];
    for (const remove of removals) await expect(remove()).rejects.toThrow('release-cluster');
    expect(await v.codeOf('lease.renew', { leaseId })).toBe('ok');
    await v.call('namespace.mount', { path: 'newer', type: 'accounts' });
    await v.call('accounts.give', { mount: 'newer', role: 'app' });
    await v.call('namespace.unmount', { path: 'newer' });
    expect(await left()).toBe(2);

    await v.call('restore.releaseCluster', {});
    for (const remove of removals) await remove();
    expect(await left()).toBe(0);
  });

  it.each([false, true])(
    'expired leases wait for the release if the hold is damaged (and then deleted: %s)',
    async (isDeleted) => {
      await give();
      await hold();
      await damageLast(v);
      const proposed = v.proposals.length;
      v.vault.start();
      v.clock.advance(HOUR);
      const isNote = (write: Write) =>
        write.kind === 'put' && kindOfKey(write.key) === mountedKind.hold;
      await until(() => v.proposals.slice(proposed).some(({ writes }) => writes.some(isNote)));
      expect(await left()).toBe(1);
      if (isDeleted) await changeStored(v, (storage) => setClusterHold(storage, undefined));
      await v.call('restore.releaseCluster', {});
      await until(async () => (await left()) === 0);
    },
  );
});
