import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { CancelSource, StrongroomError } from '../../../src/lib/index.ts';
import { quietLogger, quietMetrics } from '../../../src/lib/telemetry/index.ts';
import { Pace, promptly } from '../../../src/vault/background-jobs/duty-pacing.ts';
import type { Lane } from '../../../src/vault/background-jobs/lane.ts';
import { LeftoverKinds, Leftovers } from '../../../src/vault/background-jobs/leftovers.ts';
import { closedEgress } from '../../../src/vault/egress/egress.ts';
import { type Plugin, ROOT_NAMESPACE } from '../../../src/vault/index.ts';
import { systemArea, systemKind } from '../../../src/vault/records/record-areas.ts';
import { storageAccess } from '../../../src/vault/storage/storage-access.ts';
import { TransactionRunner } from '../../../src/vault/storage/transaction-runner.ts';
import { tokenPlugin } from '../../../src/vault/tokens/token-plugin.ts';
import { AccountFolder, accounts } from '../../harness/accounts.ts';
import { storedTokens } from '../../harness/stored-tokens.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';
import { startVault, type VaultFixture } from '../../harness/vault.ts';

const SECOND = 1_000;
const MINUTE = 60 * SECOND;
/** More than a pass handles one by one. */
const MANY = 150;

/** Also lets real file operations finish. */
const settle = async () => {
  for (let turn = 0; turn < 30; turn++) await new Promise((resolve) => setImmediate(resolve));
};

/** Advances the clock, a second at a time, until the condition holds. */
async function secondsUntil(v: VaultFixture, isSo: () => boolean | Promise<boolean>) {
  for (let seconds = 0; seconds < 2_000; seconds++) {
    await settle();
    if (await isSo()) return seconds;
    v.clock.advance(SECOND);
  }
  throw new Error('It did not come to that');
}

async function makeTokens(v: VaultFixture, count: number, ttlMs = MINUTE) {
  const tokens: string[] = [];
  for (let at = 0; at < count; at++)
    tokens.push((await v.call('token.create', { ttlMs, noParent: true })).token);
  return tokens;
}

/** After its start, a node reads all its keys in the background. */
async function untilKeysAreKnown(v: VaultFixture): Promise<void> {
  await secondsUntil(v, () => v.store.countedFolders() !== undefined);
}

const nothingIsDue = async (v: VaultFixture) =>
  (await v.store.expired(v.clock.nowMs, 1)).length === 0;

describe('tokens that expire by the hundred', () => {
  it('are all removed, many in one entry of the log', async () => {
    await using v = await startVault();
    const before = await storedTokens(v);
    await untilKeysAreKnown(v);
    await makeTokens(v, MANY);
    v.clock.advance(2 * MINUTE);
    const { revision } = v.store;
    v.vault.start();
    await secondsUntil(v, () => nothingIsDue(v));
    expect(await storedTokens(v)).toBe(before);
    expect(v.store.revision - revision).toBeLessThan(MANY / 3);
  });

  it('leave those alone that were renewed', async () => {
    await using v = await startVault();
    const before = await storedTokens(v);
    const tokens = await makeTokens(v, MANY);
    await v.store.persist(v.store.revision as never);
    v.clock.advance(MINUTE / 2);
    for (const token of tokens.slice(0, 20))
      await v.call('token.renewSelf', { incrementMs: 10 * MINUTE }, { token });
    v.vault.start();
    v.clock.advance(MINUTE);
    await secondsUntil(v, () => nothingIsDue(v));
    expect(await storedTokens(v)).toBe(before + 20);
  });

  it('end their children and leases, and are gone whichever node leads', async () => {
    const folder = new AccountFolder(join(temporaryFolder(), 'accounts'));
    await using v = await startVault({ plugins: [accounts(folder)] });
    await v.call('namespace.mount', { path: 'accounts', type: 'accounts' });
    const before = await storedTokens(v);
    for (let at = 0; at < 5; at++) {
      await makeTokens(v, MANY / 5);
      const holder = await v.tokenWith('path "*" { capabilities = ["read", "update"] }', {
        ttlMs: MINUTE,
      });
      await v.call('accounts.give', { mount: 'accounts', role: 'app' }, { token: holder });
      await v.call('token.create', { ttlMs: 30 * MINUTE }, { token: holder });
    }
    expect(await folder.names()).toHaveLength(5);
    v.clock.advance(2 * MINUTE);
    v.vault.start();
    await settle();
    await v.vault.stop();
    v.other.start();
    await secondsUntil(v, async () => (await storedTokens(v)) === before);
    await secondsUntil(v, async () => (await folder.names()).length === 0);
  });
});

describe('the dependents of tokens that wait for their removal', () => {
  it('are found although nothing is removed yet', async () => {
    await using v = await startVault();
    const tokens = await makeTokens(v, MANY);
    const parent = tokens.at(-1) ?? '';
    await v.call('token.create', { ttlMs: 30 * MINUTE }, { token: parent });
    await untilKeysAreKnown(v);
    const { barrier } = v;
    const records = {
      barrier() {
        const open = barrier();
        if (open === undefined) throw new StrongroomError('seal.sealed', 'Sealed');
        return open;
      },
    };
    const storage = storageAccess(v.store, records);
    // Transactions never finish, as on an overloaded node.
    const runner = new TransactionRunner(storage, () => new Promise(() => {}));
    const parts = {
      backend: v.backend,
      storage,
      runner,
      plugins: [tokenKinds()],
      namespaces: { byUuid: (uuid: Uint8Array) => ({ uuid, path: '' }) },
      clock: v.clock,
      log: quietLogger,
      metrics: quietMetrics,
      egress: closedEgress,
      recordDelivery: async () => {},
    };
    const lead = new CancelSource();
    const handedOver: string[] = [];
    const lane = {
      hasRoom: true,
      offer: ({ key }: { readonly key: Uint8Array }) =>
        handedOver.push(storage.locationOf(key).path.join('/')),
    };
    const leftovers = new Leftovers(parts, {
      kinds: new LeftoverKinds(parts.plugins),
      lead,
      prompt: new Pace(v.clock, promptly),
      laneOf: () => Promise.resolve(lane as unknown as Lane),
    });
    await secondsUntil(v, () => {
      leftovers.goOn();
      return handedOver.length > 0;
    });
    lead.abort(new StrongroomError('raft.not-leader', 'It is over'));
    expect(handedOver).toHaveLength(1);
    using view = storage.view();
    const children = systemArea(ROOT_NAMESPACE, systemKind.child);
    expect(await view.count(children, handedOver)).toBe(1);
  });
});

/** The vault's own declaration of its tokens. */
function tokenKinds(): Plugin {
  const ended = { add: () => {} };
  return tokenPlugin({ ended, revoked: () => {} } as never);
}
