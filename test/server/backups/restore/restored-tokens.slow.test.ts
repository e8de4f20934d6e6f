import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { type Barrier, sealedRange, systemKey } from '../../../../src/barrier/index.ts';
import {
  FORMAT_MIN,
  hasCode,
  StrongroomError,
  SystemRandom,
  utf8Bytes,
} from '../../../../src/lib/index.ts';
import { quietLogger } from '../../../../src/lib/telemetry/index.ts';
import { approle } from '../../../../src/plugins/auth/index.ts';
import { pkiEngine, sshEngine } from '../../../../src/plugins/engines/index.ts';
import {
  DEFAULT_TUNING,
  type LogIndex,
  type NodeId,
  type Term,
} from '../../../../src/raft/index.ts';
import {
  type KeyDeps,
  ReplacedStates,
} from '../../../../src/server/backups/replaced/replaced-states.ts';
import { Resealer } from '../../../../src/server/backups/restore/resealer.ts';
import { SnapshotKeeper } from '../../../../src/server/backups/snapshots/snapshot-keeper.ts';
import { systemWrites } from '../../../../src/server/cluster/records/system-records.ts';
import { formatNote } from '../../../../src/server/cluster/upgrades/formats-in-use.ts';
import {
  encodeTransaction,
  type Transaction,
  type TransactionResult,
} from '../../../../src/store/index.ts';
import type { SpendableRange } from '../../../../src/vault/index.ts';
import { AccountFolder, accounts } from '../../../harness/accounts.ts';
import { damageLast } from '../../../harness/damage-last.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';
import { startVault, type VaultFixture } from '../../../harness/vault.ts';
import { openssl } from '../../../plugins/engines/pki/pki-fixture.ts';

const membership = { voters: [1 as NodeId], learners: [], removed: [] };
const clusterId = '00112233445566778899aabbccddeeff';
const AS_IT_WAS = { foreign: false, shares: [], reviveTokens: false };

let fixture: VaultFixture;
let folder: AccountFolder;
let keeper: SnapshotKeeper;
/** Transactions of a restore until one is refused, as if the leader were lost. */
let writesLeft = Number.POSITIVE_INFINITY;
let roomBytes = Number.POSITIVE_INFINITY;
let keepsStates = false;
/** Ranges of mounts without data. */
let emptyRanges: readonly SpendableRange[] = [];

beforeEach(async () => {
  folder = new AccountFolder(temporaryFolder());
  fixture = await startVault({
    plugins: [accounts(folder), approle(), pkiEngine(), sshEngine({} as never)],
  });
  writesLeft = Number.POSITIVE_INFINITY;
  roomBytes = Number.POSITIVE_INFINITY;
  emptyRanges = [];
  keepsStates = false;
  const { store, vault, clock } = fixture;
  const commit = async (transaction: Transaction) => {
    await Promise.resolve();
    if (writesLeft-- <= 0) throw new StrongroomError('raft.not-leader', 'Lost the lead');
    const index = (store.revision + 1) as LogIndex;
    const data = encodeTransaction(transaction);
    if (data.length > DEFAULT_TUNING.entryBytesMax)
      throw new StrongroomError('raft.proposal-too-large', 'The log has no room for it');
    const [result] = store.apply([{ index, term: 1 as Term, kind: 'command', data }], membership);
    return result as TransactionResult;
  };
  const value = utf8Bytes(
    JSON.stringify({
      format: 1,
      clusterId,
      rootId: 'r',
      rootGeneration: 1,
      revision: 1,
      slots: [],
    }),
  );
  const layout = { kind: 'put', key: systemKey('seal/layout'), value } as const;
  await commit({ reads: [], writes: [layout, ...systemWrites(new Map([formatNote(FORMAT_MIN)]))] });
  // This vault has no seal, and all its snapshots have the same keys.
  const lent = () =>
    Object.assign(fixture.barrier()?.aside() as Barrier, { [Symbol.dispose]() {} });
  const keys = {
    store,
    clusterId,
    keyring: { barrier: lent, openSnapshotBarrier: lent },
    seal: { openSnapshotSealWrap: () => Promise.resolve(undefined) },
  } as unknown as KeyDeps;
  keeper = new SnapshotKeeper({
    ...keys,
    admit: () => commit,
    reports: async () => new Map(),
    folder: temporaryFolder(),
    isControlKey: (text) => text === 'control',
    foreignSeals: {
      resealer: () => new Resealer(lent(), lent()),
      authenticate: () => Promise.resolve([]),
      open: () => Promise.reject(new Error('No snapshot needs a migration')),
      takeOver: () => Promise.resolve(new Map()),
    },
    replaced: new ReplacedStates(keys),
    goingBack: vault.goingBack,
    restores: {
      waitingMs: () => (keepsStates ? vault.restores.waitingMs() : 0),
      listStates: (...parts) => vault.restores.listStates(...parts),
      checkPasswords: (...parts) => vault.restores.checkPasswords(...parts),
    },
    random: new SystemRandom(),
    survival: {
      keyOf: (token, nowMs) => vault.survival.keyOf(token, nowMs),
      survives: (key, type, nowMs) => vault.survival.survives(key, type, nowMs),
      counters: () => vault.survival.counters(),
      continueCounters: (...parts) => vault.survival.continueCounters(...parts),
      spendable: async () => [...emptyRanges, ...(await vault.survival.spendable())],
    },
    requireSpace(bytes) {
      if (bytes > roomBytes) throw new StrongroomError('store.disk-full', 'No room');
    },
    clock,
    log: quietLogger,
  });
});
afterEach(() => fixture[Symbol.asyncDispose]());

async function saved(): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of keeper.save()) chunks.push(chunk);
  return Buffer.concat(chunks);
}

async function restore(
  file: Uint8Array,
  more: Partial<Parameters<SnapshotKeeper['restore']>[1]> = {},
) {
  async function* bytes() {
    yield await Promise.resolve(file);
  }
  const signal = new AbortController().signal;
  return keeper.restore(bytes(), {
    ...AS_IT_WAS,
    // Without a seal, this vault cannot make the copy that carrying needs.
    noCarryForward: true,
    token: fixture.rootToken,
    sight: () => true,
    signal,
    ...more,
  });
}

const made = async (payload: object = {}, token = fixture.rootToken) =>
  (await fixture.call('token.create', { policies: ['root'], ...payload }, { token })).token;
const revoke = (token: string) => fixture.call('token.revokeSelf', {}, { token });
const isAlive = async (token: string) =>
  (await fixture.codeOf('token.lookupSelf', {}, { token })) === 'ok';
const alive = (...tokens: readonly string[]) => Promise.all(tokens.map(isAlive));

describe('a snapshot that is restored', () => {
  it('brings back no token that was revoked since, nor its children, nor those of a deleted namespace', async () => {
    await fixture.call('namespace.create', { path: 'tenant' });
    const inTenant = await fixture.call(
      'token.create',
      { policies: ['default'] },
      { namespace: 'tenant' },
    );
    const tenant = inTenant.token;
    const stays = await made();
    const parent = await made();
    const child = await made({}, parent);
    const file = await saved();
    await revoke(parent);
    await fixture.call('namespace.delete', { path: 'tenant' });
    const late = await made();
    await restore(file);
    expect(await alive(fixture.rootToken, stays)).toEqual([true, true]);
    expect(await alive(parent, child, tenant, late)).toEqual([false, false, false, false]);
  });

  it('does not restore the consumed uses of a token', async () => {
    const limited = await made({ numUses: 2 });
    const file = await saved();
    await fixture.call('token.lookupSelf', {}, { token: limited });
    await restore(file);
    expect(await isAlive(limited)).toBe(false);
  });

  describe('with single-use credentials', () => {
    const mount = 'approle';
    const role = 'web';
    const secretId = async (payload: object = {}) => {
      const made = await fixture.call('approle.createSecretId', { mount, role, ...payload });
      return made.secretId;
    };
    const entersBy = async (secret: string) => {
      const { roleId } = await fixture.call('approle.getRoleId', { mount, role });
      return fixture.codeOf('approle.login', { mount, roleId, secretId: secret });
    };
    const wrapped = async () => {
      const asked = { body: '{"data":{}}', ttlMs: 60_000, path: 'secret/data/db' };
      return (await fixture.call('wrapping.wrap', asked)).token;
    };
    const opens = (token: string) => fixture.codeOf('wrapping.unwrap', { token });
    beforeEach(async () => {
      await fixture.call('namespace.enableAuth', { path: mount, type: 'approle' });
      await fixture.call('approle.putRole', { mount, role });
    });

    it('brings back no secret id that was used up or destroyed, and no answer that was opened', async () => {
      const [stays, used, counted, destroyed] = [
        await secretId(),
        await secretId({ numUses: 1 }),
        await secretId({ numUses: 2 }),
        await secretId(),
      ];
      const [opened, waiting] = [await wrapped(), await wrapped()];
      const file = await saved();
      for (const one of [used, counted]) expect(await entersBy(one)).toBe('ok');
      await fixture.call('approle.destroySecretId', { mount, role, secretId: destroyed });
      expect(await opens(opened)).toBe('ok');
      for (const writes of [0, 1, 2, 3, 4, 5, Number.POSITIVE_INFINITY]) {
        writesLeft = writes;
        await restore(file).catch((error: unknown) => {
          if (!hasCode(error, 'raft.not-leader')) throw error;
        });
      }
      const refused = 'auth.wrong-credentials';
      expect(await Promise.all([stays, used, counted, destroyed].map(entersBy))).toEqual([
        'ok',
        refused,
        refused,
        refused,
      ]);
      const { keys } = await fixture.call('approle.listSecretIds', { mount, role });
      expect(keys).toHaveLength(1);
      expect([await opens(opened), await opens(waiting)]).toEqual(['request.invalid', 'ok']);
    });

    it('brings nothing back even if there are more mounts than a log entry can name', async () => {
      emptyRanges = Array.from({ length: 11_000 }, (_, at) => {
        const namespace = Buffer.alloc(16, 0xff);
        namespace.writeUInt32BE(at, 4);
        return { type: 'approle', ...sealedRange(namespace, Buffer.alloc(16), 1) };
      });
      const used = await secretId({ numUses: 1 });
      const file = await saved();
      expect(await entersBy(used)).toBe('ok');
      writesLeft = 6;
      await expect(restore(file)).rejects.toMatchObject({ code: 'raft.not-leader' });
      writesLeft = Number.POSITIVE_INFINITY;
      await restore(file);
      expect(await entersBy(used)).toBe('auth.wrong-credentials');
      expect(await entersBy(await secretId())).toBe('ok');
    });

    it('brings all of them back on request', async () => {
      const used = await secretId({ numUses: 1 });
      const opened = await wrapped();
      const file = await saved();
      await entersBy(used);
      await opens(opened);
      await restore(file, { reviveTokens: true });
      expect([await entersBy(used), await opens(opened)]).toEqual(['ok', 'ok']);
    });
  });

  it('names people and certificates whose access had ended since', async () => {
    await fixture.call('namespace.mount', { path: 'pki', type: 'pki' });
    await fixture.call('pki.generateRoot', {
      mount: 'pki',
      exported: 'internal',
      commonName: 'Root',
      keyType: 'ec',
    });
    await fixture.call('pki.putRole', { mount: 'pki', name: 'web', allowAnyName: true });
    const [revoked, before] = await Promise.all(
      ['a.example', 'b.example'].map((commonName) =>
        fixture.call('pki.issue', { mount: 'pki', role: 'web', commonName }),
      ),
    );
    for (const name of ['anna', 'ben']) await fixture.call('identity.putEntity', { name });
    await fixture.call('pki.revoke', { mount: 'pki', serial: before?.serial });
    fixture.clock.advance(1000);
    const file = await saved();
    fixture.clock.advance(1000);
    await fixture.call('pki.revoke', { mount: 'pki', serial: revoked?.serial });
    await fixture.call('leaver.end', { name: 'anna' });
    const warnings: string[] = [];
    await restore(file, { onWarning: (warning: string) => warnings.push(warning) });
    const serial = String(revoked?.serial).replaceAll(':', '');
    expect(warnings.map((one) => one.replace(/^.*: /, ''))).toEqual([
      'entity anna, disabled',
      `certificate ${serial}, revoked (at pki)`,
    ]);
  });

  describe('replaces a revocation list by one with a higher number', () => {
    const mount = 'pki';
    const rotate = () => fixture.call('pki.rotateCrl', { mount });
    const number = async () => {
      const { crl } = await fixture.call('pki.getCrl', { mount, issuerRef: 'default' });
      return Number(
        (await openssl('crl -in crl -noout -crlnumber', { crl })).replace('crlNumber=', ''),
      );
    };
    const untilAbove = async (last: number) => {
      fixture.vault.start();
      await vi.waitFor(async () => {
        fixture.clock.advance(1_000);
        expect(await number()).toBeGreaterThan(last);
      }, 20_000);
    };
    beforeEach(async () => {
      await fixture.call('namespace.mount', { path: mount, type: 'pki' });
      await fixture.call('pki.generateRoot', {
        mount,
        exported: 'internal',
        commonName: 'Root',
        keyType: 'ec',
      });
    });

    it('whatever the clock has said', async () => {
      const file = await saved();
      fixture.clock.jumpBy(400 * 86_400_000);
      for (let times = 0; times < 3; times++) await rotate();
      fixture.clock.jumpBy(-400 * 86_400_000);
      const last = await number();
      await restore(file);
      await untilAbove(last);
      expect(await number()).toBe(last + 1);
    });

    it('also if the last number is unknown', async () => {
      const file = await saved();
      for (let times = 0; times < 3; times++) await rotate();
      const last = await number();
      await fixture.call('deleted.putConfig', { waitingTimeMs: 0 });
      await fixture.call('namespace.unmount', { path: mount });
      const restoredAtMs = fixture.clock.wallMs();
      await restore(file);
      await untilAbove(last);
      expect(await number()).toBeGreaterThan(restoredAtMs);
    });
  });

  it('needs space for a copy of the replaced state only to carry forward', async () => {
    const file = await saved();
    keepsStates = true;
    roomBytes = file.length;
    await expect(restore(file, { noCarryForward: false })).rejects.toThrow('no space');
    const onReport = vi.fn<(report: object) => void>();
    await restore(file, { onReport });
    expect(onReport.mock.calls).toMatchObject([
      [{ whyNotKept: expect.stringContaining('no space') }],
    ]);
  });

  it('is abandoned if it may lose keys that no replaced state would keep', async () => {
    const file = await saved();
    const token = await made();
    vi.spyOn(fixture.vault.goingBack, 'differences').mockImplementation(() => {
      throw new StrongroomError('barrier.tampered', 'A record is damaged');
    });
    await expect(restore(file, { noCarryForward: false })).rejects.toThrow('Nothing was changed');
    expect(keeper.mayContinue(fixture.rootToken, AS_IT_WAS)).toBe(false);
    expect(await isAlive(token)).toBe(true);
  });

  it('warns if it cannot list what has ended since', async () => {
    const file = await saved();
    const damaged = new StrongroomError('barrier.tampered', 'A record is damaged');
    vi.spyOn(fixture.vault.goingBack, 'differences').mockImplementation(() => {
      throw damaged;
    });
    const warnings: string[] = [];
    await restore(file, { onWarning: (warning: string) => warnings.push(warning) });
    expect(warnings).toEqual([expect.stringContaining('Cannot list the people')]);
  });

  it('brings back no password that was used, but one that was not', async () => {
    await fixture.call('namespace.mount', { path: 'ssh', type: 'ssh' });
    await fixture.call('ssh.putRole', {
      mount: 'ssh',
      role: 'otp',
      keyType: 'otp',
      defaultUser: 'root',
      cidrList: '10.0.0.0/8',
    });
    const password = async () =>
      (await fixture.call('ssh.createPassword', { mount: 'ssh', role: 'otp', ip: '10.0.0.1' })).key;
    const verify = (otp: unknown) =>
      fixture.codeOf('ssh.verifyPassword', { mount: 'ssh', otp: String(otp) });
    const [used, unused] = [await password(), await password()];
    const file = await saved();
    expect(await verify(used)).toBe('ok');
    await restore(file);
    expect([await verify(used), await verify(unused)]).toEqual([
      expect.not.stringMatching('ok'),
      'ok',
    ]);
  });

  it('brings every token of the file back on request', async () => {
    const revoked = await made();
    const limited = await made({ numUses: 2 });
    const file = await saved();
    await revoke(revoked);
    await restore(file, { reviveTokens: true });
    expect(await alive(revoked, limited)).toEqual([true, true]);
  });

  it('is refused during the upload if there is no space for it, and nothing is changed', async () => {
    const file = await saved();
    roomBytes = file.length - 1;
    const { revision } = fixture.store;
    const refused = await restore(file).catch((error: unknown) => error);
    expect(hasCode(refused, 'store.disk-full')).toBe(true);
    expect(fixture.store.revision).toBe(revision);
  });

  it('is refused to a token that would be gone afterwards, and nothing is changed', async () => {
    const file = await saved();
    const late = await made();
    const { revision } = fixture.store;
    const refused = await restore(file, { token: late }).catch((error: unknown) => error);
    expect(hasCode(refused, 'cluster.change-refused')).toBe(true);
    expect(fixture.store.revision).toBe(revision);
    expect(await isAlive(late)).toBe(true);
    await restore(file, { token: late, reviveTokens: true });
    expect(await alive(late, fixture.rootToken)).toEqual([false, true]);
  });

  it('brings no revoked token back, wherever it is interrupted and run again', async () => {
    await fixture.call('namespace.create', { path: 'tenant' });
    const inTenant = { namespace: 'tenant' };
    const asked = { policies: ['default'] };
    const stays = (await fixture.call('token.create', asked, inTenant)).token;
    const revoked = await made();
    const file = await saved();
    await revoke(revoked);
    for (let writes = 0; ; writes++) {
      writesLeft = writes;
      const isWhole = await restore(file).then(
        () => true,
        (error: unknown) => {
          if (hasCode(error, 'raft.not-leader')) return false;
          throw error;
        },
      );
      writesLeft = Number.POSITIVE_INFINITY;
      if (!isWhole) await restore(file);
      expect(await alive(fixture.rootToken, revoked)).toEqual([true, false]);
      const staying = { token: stays, ...inTenant };
      expect(await fixture.codeOf('token.lookupSelf', {}, staying)).toBe('ok');
      if (isWhole) break;
    }
  });

  it.each([
    [{}, [true, false, false]],
    [{ reviveTokens: true }, [true, true, true]],
  ])(
    'continues after an interruption with the rights that it began with: %o',
    async (begun, may) => {
      const token = fixture.rootToken;
      const file = await saved();
      writesLeft = 1;
      await expect(restore(file, begun)).rejects.toMatchObject({ code: 'raft.not-leader' });
      const kinds = [{}, { reviveTokens: true }, { foreign: true }];
      expect(kinds.map((kind) => keeper.mayContinue(token, { ...AS_IT_WAS, ...kind }))).toEqual(
        may,
      );
      expect(keeper.mayContinue('another', AS_IT_WAS)).toBe(false);
    },
  );
});

it('a namespace whose deletion has destroyed only its key does not prevent a restore', async () => {
  const file = await saved();
  const create = vi.spyOn(fixture.backend.namespaceKeys, 'create');
  await fixture.call('namespace.create', { path: 'half' });
  for (const [uuid] of create.mock.calls) await fixture.backend.namespaceKeys.destroy(uuid);
  const onWarning = vi.fn<(warning: string) => void>();
  await restore(file, { onWarning });
  expect(create).toHaveBeenCalled();
  expect(onWarning).toHaveBeenCalledExactlyOnceWith(expect.stringContaining('in namespace half'));
});

describe('a restore over records that cannot be decrypted', () => {
  const warningsOf = async (file: Uint8Array) => {
    const warnings: string[] = [];
    await restore(file, { onWarning: (warning) => warnings.push(warning) });
    return warnings;
  };
  const NOT_COMPARED = expect.stringContaining('damaged, not compared');
  const ONE_ENDED = [expect.stringContaining('could not be decrypted: 1.')];

  it('retains a token of which only the policy is damaged', async () => {
    const token = await made({ policies: ['own'] });
    await fixture.call('policy.put', {
      name: 'own',
      policy: 'path "a" { capabilities = ["read"] }',
    });
    const file = await saved();
    await damageLast(fixture);
    expect(await warningsOf(file)).toEqual([NOT_COMPARED]);
    expect(await isAlive(token)).toBe(true);
  });

  it('ends a damaged token, and says so', async () => {
    const intact = await made();
    const token = await made();
    const file = await saved();
    await damageLast(fixture);
    expect(await warningsOf(file)).toEqual([...ONE_ENDED, NOT_COMPARED]);
    expect(await alive(intact, token)).toEqual([true, false]);
    await restore(file, { reviveTokens: true });
    expect(await isAlive(token)).toBe(true);
  });

  it('does not begin without the HSM of a mount, and finishes if the HSM is lost later', async () => {
    const role = { mount: 'bank', role: 'web' };
    await fixture.call('namespace.enableAuth', { path: 'bank', type: 'approle', sealWrap: true });
    await fixture.call('approle.putRole', role);
    await fixture.call('approle.createSecretId', role);
    const file = await saved();
    const { revision } = fixture.store;
    fixture.set.hsmAway = true;
    await expect(restore(file)).rejects.toThrow('nothing was changed');
    expect(fixture.store.revision).toBe(revision);

    fixture.set.hsmAway = false;
    writesLeft = 1;
    await expect(restore(file)).rejects.toThrow('Lost the lead');
    fixture.set.hsmAway = true;
    writesLeft = Number.POSITIVE_INFINITY;
    expect(await warningsOf(file)).toContainEqual(
      expect.stringContaining('could not be decrypted'),
    );
    expect(await isAlive(fixture.rootToken)).toBe(true);
  });
});

describe('the repeat of an interrupted restore', () => {
  async function interrupt(more: Parameters<typeof restore>[1] = {}) {
    const file = await saved();
    writesLeft = 1;
    await expect(restore(file, more)).rejects.toThrow('Lost the lead');
    writesLeft = Number.POSITIVE_INFINITY;
    return file;
  }

  it('works after its token has expired, and warns that its list of revocations is incomplete', async () => {
    const token = await made({ ttlMs: 60_000 });
    const file = await interrupt({ token });
    vi.spyOn(fixture.clock, 'wallMs').mockReturnValue(fixture.clock.wallMs() + 120_000);
    const onWarning = vi.fn<(warning: string) => void>();
    await restore(file, { token, onWarning });
    expect(onWarning).toHaveBeenCalledWith(expect.stringContaining('Cannot list the people'));
    expect(await alive(fixture.rootToken, token)).toEqual([true, false]);
  });

  it('accepts the control key, which begins none and brings no foreign rights', async () => {
    expect(keeper.mayContinue('control', AS_IT_WAS)).toBe(false);
    const file = await interrupt();
    expect(keeper.mayContinue('control', AS_IT_WAS)).toBe(true);
    for (const more of [{ reviveTokens: true }, { foreign: true }, { shares: ['share'] }])
      expect(keeper.mayContinue('control', { ...AS_IT_WAS, ...more })).toBe(false);
    await restore(file, { token: 'control' });
    expect(await isAlive(fixture.rootToken)).toBe(true);
    expect(keeper.mayContinue('control', AS_IT_WAS)).toBe(false);
  });

  it('needs --revive-tokens if the first attempt had it', async () => {
    const file = await interrupt({ reviveTokens: true });
    await expect(restore(file)).rejects.toThrow('without --revive-tokens');
    expect(keeper.mayContinue('control', { ...AS_IT_WAS, reviveTokens: true })).toBe(true);
    await restore(file, { reviveTokens: true });
    await restore(await interrupt());
  });
});

describe('a restored lease', () => {
  const issue = (token: string) =>
    fixture.call('accounts.give', { mount: 'accounts', role: 'app' }, { token, region: 'west' });
  const accountsAfter = async (ms: number) => {
    const { clock, store } = fixture;
    clock.advance(ms);
    await vi.waitFor(async () => {
      clock.advance(500);
      expect(await store.expired(clock.wallMs() - 499, 1, {})).toEqual([]);
    }, 20_000);
    return (await folder.names()).length;
  };
  beforeEach(async () => {
    await fixture.call('namespace.mount', { path: 'accounts', type: 'accounts' });
  });

  it('still waits for its region, until its expired token is revoked', async () => {
    await fixture.call('consistency.set', { outageMs: 3_600_000, outageLeaseGraceMs: 60_000 });
    fixture.set.linkTo = () => ({ silentMs: Number.POSITIVE_INFINITY, connectedMs: undefined });
    const token = await made({ ttlMs: 60_000 });
    await issue(token);
    const file = await saved();
    fixture.vault.start();
    await accountsAfter(120_000);
    await restore(file);
    expect([await isAlive(token), await accountsAfter(300_000)]).toEqual([false, 1]);
    await fixture.call('token.revoke', { token });
    expect(await accountsAfter(0)).toBe(0);
  });
});
