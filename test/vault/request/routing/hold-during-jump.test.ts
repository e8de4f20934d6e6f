import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { approle } from '../../../../src/plugins/auth/index.ts';
import { AccountFolder, accounts } from '../../../harness/accounts.ts';
import { SignedAgents } from '../../../harness/signed-agents.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';
import { json, startVault, type VaultFixture } from '../../../harness/vault.ts';

const HOUR_MS = 3_600_000;
const JUMP_MS = 120 * HOUR_MS;
let v: VaultFixture;

beforeEach(async () => {
  const folder = new AccountFolder(join(temporaryFolder(), 'accounts'));
  v = await startVault({ plugins: [accounts(folder), approle()] });
});
afterEach(() => v[Symbol.asyncDispose]());

/** Lets the clock jump, and sends requests that rely on a token, a lease or a secret id of one hour. */
async function requestsAfterJump(): Promise<readonly Promise<string>[]> {
  const policy = 'path "*" { capabilities = ["create", "read", "update", "sudo"] }';
  const token = await v.tokenWith(policy, { ttlMs: HOUR_MS });
  const account = { mount: 'accounts', role: 'app' };
  await v.call('namespace.mount', { path: 'accounts', type: 'accounts' });
  const leaseId = String((await v.call('accounts.give', account))['leaseId']);
  const role = { mount: 'approle', role: 'app' };
  await v.call('namespace.enableAuth', { path: 'approle', type: 'approle' });
  await v.call('approle.putRole', { ...role, roleId: 'app', secretIdTtlMs: HOUR_MS });
  const { secretId } = await v.call('approle.createSecretId', role);
  v.clock.undecided = { aheadMs: JUMP_MS, sinceMs: v.clock.nowMs };
  return [
    v.codeOf('token.renewSelf', { incrementMs: 2 * JUMP_MS }, { token }),
    v.codeOf('token.renew', { token, incrementMs: 2 * JUMP_MS }),
    v.codeOf('token.create', { ttlMs: 2 * JUMP_MS }, { token }),
    v.codeOf('accounts.give', account, { token }),
    v.codeOf('lease.renew', { leaseId }),
    v.codeOf('approle.login', { mount: 'approle', roleId: 'app', secretId }),
  ];
}

it('nothing that expired while the cluster was suspended is renewed, or obtains other credentials', async () => {
  const requests = await requestsAfterJump();
  v.clock.undecided = undefined;
  v.clock.jumpBy(JUMP_MS);
  v.clock.advance(500);
  const codes = await Promise.all(requests);
  expect(codes).not.toContain('ok');
  expect(codes).not.toContain('raft.no-leader');
});

it("requests only wait if the voters find that the leader's clock is wrong", async () => {
  const requests = await requestsAfterJump();
  v.clock.undecided = undefined;
  v.clock.advance(500);
  expect(await Promise.all(requests)).toEqual(requests.map(() => 'ok'));
});

it('if the voters cannot judge a jump, renewals are to be retried, and a token that outlasts it still writes', async () => {
  const requests = await requestsAfterJump();
  v.clock.advance(3_000);
  expect(await Promise.all(requests)).toEqual(requests.map(() => 'raft.no-leader'));
  expect(await v.codeOf('namespace.mount', { path: 'more', type: 'kv' })).toBe('ok');
});

it.each(['wrapping.unwrap', 'wrapping.rewrap', 'mfa.validate'])(
  '%s is held during a jump, also if a lasting token comes with it',
  async (operation) => {
    v.clock.undecided = { aheadMs: JUMP_MS, sinceMs: v.clock.nowMs - 3_000 };
    expect(await v.codeOf<string>(operation, {})).toBe('raft.no-leader');
  },
);

it.each(['cluster.join', 'seal.unseal', 'recovery.begin'])(
  '%s is not held during a jump',
  async (operation) => {
    v.clock.undecided = { aheadMs: JUMP_MS, sinceMs: v.clock.nowMs - 3_000 };
    expect(await v.codeOf<string>(operation, {}).catch(String)).not.toBe('raft.no-leader');
  },
);

it('a signed token that is first seen during a jump writes if it outlasts that', async () => {
  await using agents = await SignedAgents.start();
  const { vault } = agents;
  const token = await agents.sign('robot');
  const write = (aheadMs: number) => {
    vault.clock.undecided = { aheadMs, sinceMs: vault.clock.nowMs - 3_000 };
    return vault.codeOf(
      'kv.put',
      { mount: 'secret', path: 'reports/may', data: json({ a: 2 }) },
      { token },
    );
  };
  expect(await write(1_000)).toBe('ok');
  expect(await write(JUMP_MS)).toBe('raft.no-leader');
});
