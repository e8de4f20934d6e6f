import { readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { wrongPinFor } from '../../chaos/index.ts';
import {
  openToken,
  pinFromFile,
  type TokenAddress,
  type WrapMechanism,
} from '../../src/hsm/index.ts';
import { deferred, hex, systemClock, utf8Bytes } from '../../src/lib/index.ts';
import { decodeEnvelope } from '../../src/seal/envelope.ts';
import type { Pkcs11SlotConfig, Seal, SealOptions, SlotConfig } from '../../src/seal/index.ts';
import { compilerInstalled, FaultyModule } from '../harness/faulty-module.ts';
import { nodeSeal, recordingLogger } from '../harness/seal.ts';
import { MemorySealRecords } from '../harness/seal-records.ts';
import { PIN, SoftHsm, softHsmInstalled, tokenOptions } from '../harness/softhsm.ts';
import { spied, spyInstalled } from '../harness/spied-module.ts';

const NONE = { shares: 0, threshold: 0 };
/** CKR_DEVICE_ERROR */
const DEVICE_ERROR = 0x30;
const reseal = () => new Map<string, Uint8Array>();

/** Two separate HSMs. */
describe.skipIf(!softHsmInstalled)('a seal with HSM slots', () => {
  let hsmA: SoftHsm;
  let hsmB: SoftHsm;
  let tokenA: TokenAddress;
  let tokenB: TokenAddress;
  let records: MemorySealRecords;
  let open: Seal[] = [];

  beforeAll(async () => {
    hsmA = new SoftHsm();
    hsmB = new SoftHsm();
    tokenA = await hsmA.makeToken('alpha');
    tokenB = await hsmB.makeToken('beta');
  });
  afterAll(() => {
    hsmA[Symbol.dispose]();
    hsmB[Symbol.dispose]();
  });
  beforeEach(() => {
    records = new MemorySealRecords();
  });
  afterEach(async () => {
    await Promise.all(open.map((seal) => seal[Symbol.asyncDispose]()));
    open = [];
  });

  const slot = (
    hsm: SoftHsm,
    token: TokenAddress,
    name: string,
    mechanism: WrapMechanism = 'aes-gcm',
  ): Pkcs11SlotConfig => ({
    kind: 'pkcs11',
    name,
    token,
    pin: pinFromFile(hsm.pinFile()),
    mechanism,
  });
  const a = () => slot(hsmA, tokenA, 'hsm-a');
  const b = () => slot(hsmB, tokenB, 'hsm-b', 'rsa-oaep-sha1');
  // Each test has its own cluster id, because the tokens, and the labels in them, are shared.
  let clusterId = '';
  const node = (slots: readonly SlotConfig[], overrides: Partial<SealOptions> = {}): Seal => {
    const seal = nodeSeal(records, slots, { clusterId, ...overrides });
    open.push(seal);
    return seal;
  };
  const initialized = async (slots: readonly SlotConfig[]) => {
    clusterId = hex(crypto.getRandomValues(new Uint8Array(16)));
    const seal = node(slots);
    const { root } = await seal.initialize(NONE);
    return { seal, rootText: hex(root.reveal()) };
  };
  const heldRoot = (seal: Seal): string => {
    let held = '';
    seal.onUnsealed((root) => {
      held = hex(root.reveal());
    })();
    return held;
  };

  it('creates a key only in the token that people have inspected, and accepts only the key that they name', async () => {
    const { seal } = await initialized([a()]);
    const before = seal.status().slots[0]?.kekFingerprint;
    for (const next of [{ serial: 'another' }, { fingerprint: new Uint8Array(32) }])
      await expect(seal.rotateKek('hsm-a', NONE, next)).rejects.toMatchObject({
        code: expect.stringMatching(/^hsm\./),
      });
    expect(seal.status().slots[0]?.kekFingerprint).toBe(before);
  });

  it('opens by either HSM alone, to the same root', async () => {
    const { rootText } = await initialized([a(), b()]);
    for (const only of [a(), b()]) {
      const other = node([only]);
      expect(await other.unseal()).toMatchObject({ kind: 'unsealed' });
      expect(heldRoot(other)).toBe(rootText);
      expect(other.status().restartReady).toBe(true);
    }
  });

  it('keeps serving without its HSMs, and reports why a restart would fail', async () => {
    const { seal } = await initialized([a()]);
    expect(seal.status()).toMatchObject({ restartReady: true, reason: '' });
    const conf = join(hsmA.directory, 'softhsm2.conf');
    renameSync(conf, `${conf}-away`);
    renameSync(join(hsmA.directory, 'tokens'), join(hsmA.directory, 'tokens-away'));
    try {
      await seal.prove();
      expect(seal.status()).toMatchObject({ state: 'unsealed', restartReady: false });
      expect(seal.status().slots[0]).toMatchObject({ health: 'unreachable' });
      expect(seal.status().reason).toContain('a restart of this node would not unseal');
      expect(heldRoot(seal)).toHaveLength(64);
      const restarted = node([a()]);
      expect(await restarted.unseal()).toMatchObject({ kind: 'waiting' });
      expect(restarted.status().state).toBe('waiting');
    } finally {
      renameSync(`${conf}-away`, conf);
      renameSync(join(hsmA.directory, 'tokens-away'), join(hsmA.directory, 'tokens'));
    }
    await seal.prove();
    expect(seal.status().restartReady).toBe(true);
  });

  it('is not ready for a restart if its PIN file is gone, and continues with its current login', async () => {
    const path = hsmA.pinFile(PIN, 'going');
    const { seal, rootText } = await initialized([{ ...a(), pin: pinFromFile(path) }]);
    await seal.prove();
    expect(seal.status().restartReady).toBe(true);
    rmSync(path);
    await seal.prove();
    expect(seal.status()).toMatchObject({ state: 'unsealed', restartReady: false });
    expect(seal.status().slots[0]).toMatchObject({
      health: 'pin-rejected',
      reason: expect.stringContaining('Cannot read the PIN file'),
    });
    await seal.rotateRoot({ reseal });
    expect(heldRoot(seal)).not.toBe(rootText);
    hsmA.pinFile(PIN, 'going');
    await seal.prove();
    expect(seal.status()).toMatchObject({ restartReady: true, reason: '' });
  });

  it('holds no login once it is sealed by hand, even if it was just proving its slots', async () => {
    const others = childrenOf(process.pid);
    const agents = () => childrenOf(process.pid).filter((pid) => !others.includes(pid));
    const { seal } = await initialized([a(), b()]);
    expect(agents()).not.toEqual([]);
    const proving = seal.prove();
    await node([]).sealByHand();
    await proving;
    await expect.poll(agents).toEqual([]);
  });

  it('opens with a key of another mechanism than the configured one, and warns until it is replaced', async () => {
    await initialized([b()]);
    const seal = node([slot(hsmB, tokenB, 'hsm-b', 'aes-gcm')]);
    expect(await seal.unseal()).toMatchObject({ kind: 'unsealed' });
    expect(seal.status().slots[0]?.reason).toContain('the configuration requires aes-gcm');
    await seal.rotateKek('hsm-b');
    await seal.prove();
    expect(seal.status().slots[0]).toMatchObject({ health: 'ok', reason: '' });
    const rsa = node([b()]);
    await rsa.unseal();
    const imported = rsa.rotateKek('hsm-b', undefined, { fingerprint: new Uint8Array(32) });
    await expect(imported).rejects.toThrow('requires rsa-oaep-sha1');
  });

  describe('whose change fails after it got a key', () => {
    // SoftHSM doesn't have this mechanism, which is noticed when its key is created.
    const ofTheHsm = { code: expect.stringMatching(/^hsm\./) };
    const unfit = () => slot(hsmB, tokenB, 'hsm-b', 'rsa-oaep-sha256');

    /** Causes a fault at the moment at which a line is logged. */
    const failingAfter = (line: string, fail: () => void) => {
      const { log: kept, lines } = recordingLogger();
      const log: typeof kept = {
        ...kept,
        info(fields, message) {
          kept.info(fields, message);
          if (message.startsWith(line)) fail();
        },
        child: () => log,
      };
      return { log, lines };
    };

    it('leaves no key behind in the HSM', async () => {
      clusterId = hex(crypto.getRandomValues(new Uint8Array(16)));
      await expect(node([a(), unfit()]).initialize(NONE)).rejects.toMatchObject(ofTheHsm);
      await node([a()]).initialize(NONE);
      const envelope = decodeEnvelope(
        records.read('seal/slots/hsm-a') ?? new Uint8Array(),
        'hsm-a',
      );
      expect(envelope.context.kekLabel).toMatch(/\/g1$/);
    });

    it.skipIf(!compilerInstalled)('says so when the key cannot be destroyed', async () => {
      clusterId = hex(crypto.getRandomValues(new Uint8Array(16)));
      const faulty = new FaultyModule(tokenA, hsmA.directory);
      const { log, lines } = failingAfter('Created a key', () =>
        faulty.fail('C_OpenSession', DEVICE_ERROR),
      );
      const seal = node([slot(hsmA, faulty.address, 'hsm-a'), unfit()], { log });
      await expect(seal.initialize(NONE)).rejects.toMatchObject(ofTheHsm);
      expect(lines.filter((line) => line.includes('stays in the token'))).toEqual([
        expect.stringContaining(`strongroom/${clusterId}/hsm-a/g1`),
      ]);
    });

    it.skipIf(!compilerInstalled)('leaves a key alone that people have brought', async () => {
      clusterId = hex(crypto.getRandomValues(new Uint8Array(16)));
      const faulty = new FaultyModule(tokenA, hsmA.directory);
      faulty.heal();
      const { log } = failingAfter('Adopted an existing key', () =>
        faulty.fail('C_EncryptInit', DEVICE_ERROR),
      );
      const seal = node([slot(hsmA, faulty.address, 'hsm-a')], { log });
      await seal.initialize(NONE);
      await using token = await openToken(tokenA, pinFromFile(hsmA.pinFile()), tokenOptions());
      const brought = await token.generateKek(`strongroom/${clusterId}/hsm-a/g2`, 'aes-gcm');
      await expect(seal.rotateKek('hsm-a', NONE, brought)).rejects.toMatchObject(ofTheHsm);
      const { label, fingerprint } = brought;
      expect(await token.findKek(label, 'aes-gcm', fingerprint)).toBeDefined();
    });
  });

  it('survives the loss of a key: another slot opens, and a new one is added at once', async () => {
    const { seal, rootText } = await initialized([a(), b()]);
    const label = `strongroom/${clusterId}/hsm-a/g1`;
    await using token = await openToken(tokenA, pinFromFile(hsmA.pinFile()), tokenOptions());
    await token.destroyKek(label);
    await seal.prove();
    expect(seal.status().slots[0]).toMatchObject({ health: 'tampered' });
    expect(seal.status().reason).toBe('');
    const other = node([a(), b()]);
    await other.unseal();
    expect(heldRoot(other)).toBe(rootText);
    await seal.rotateKek('hsm-a');
    const third = node([a()]);
    expect(await third.unseal()).toMatchObject({ kind: 'unsealed' });
  });

  it('refuses another key that took the label, and does not repair the slot with it', async () => {
    const { seal } = await initialized([a()]);
    const label = `strongroom/${clusterId}/hsm-a/g1`;
    const before = records.contents.get('seal/slots/hsm-a');
    await using token = await openToken(tokenA, pinFromFile(hsmA.pinFile()), tokenOptions());
    await token.destroyKek(label);
    await token.generateKek(label, 'aes-gcm');
    await seal.prove();
    expect(seal.status().slots[0]).toMatchObject({ health: 'tampered' });
    expect(seal.status().slots[0]?.reason).toContain('somebody replaced it');
    expect(records.contents.get('seal/slots/hsm-a')).toEqual(before);
    expect(await node([a()]).unseal()).toMatchObject({ kind: 'waiting' });
  });

  it('distinguishes a damaged envelope from a dead token, and repairs it', async () => {
    const { seal } = await initialized([a()]);
    // Flips a bit of the wrapped secret, which only the token can check.
    records.tamper('seal/slots/hsm-a', (bytes) => {
      const at = bytes.length - (4 + 48) - (4 + 32) - (4 + 32) - 8;
      bytes[at] = (bytes[at] ?? 0) ^ 1;
      return bytes;
    });
    const restarted = node([a()]);
    expect(await restarted.unseal()).toMatchObject({ kind: 'waiting' });
    expect(restarted.status().slots[0]).toMatchObject({ health: 'tampered' });
    expect(restarted.status().reason).toContain('the key itself works');
    await seal.prove();
    expect(await restarted.unseal()).toMatchObject({ kind: 'unsealed' });
  });

  it('says that it waits while a slot does not answer at all', async () => {
    await initialized([a()]);
    const { promise: answered, resolve: answer } = deferred<void>();
    const pin = pinFromFile(hsmA.pinFile());
    const silent = { ...pin, read: () => answered.then(() => pin.read()) };
    const { log, lines } = recordingLogger();
    const hurried = {
      ...systemClock,
      // Longer times are limits for the HSM, which a busy machine needs.
      after: (ms: number, action: () => void) =>
        systemClock.after(ms > 3_000 ? ms : ms / 30, action),
    };
    const seal = node([{ ...a(), pin: silent }], { log, clock: hurried });
    seal.start();
    await expect
      .poll(() => lines.join())
      .toContain('Waiting to unseal {"reason":"no response for 3 s"}');
    answer();
    // It first has to start its agent's process.
    await expect.poll(() => seal.state()).toBe('unsealed');
  });

  it.skipIf(!compilerInstalled)(
    'is not initialised without random bytes from its HSM, but rotates without them',
    async () => {
      using hsm = new SoftHsm();
      const module = new FaultyModule(await hsm.makeToken('gamma'), hsm.directory);
      const config = slot(hsm, module.address, 'hsm-c');
      clusterId = hex(crypto.getRandomValues(new Uint8Array(16)));
      const seal = node([config]);
      module.fail('C_GenerateRandom', 0x121);
      await expect(seal.initialize(NONE)).rejects.toMatchObject({ code: 'hsm.unavailable' });
      expect(seal.state()).toBe('uninitialized');
      module.heal();
      const { root } = await seal.initialize(NONE);
      root[Symbol.dispose]();
      module.fail('C_GenerateRandom', 0x121);
      const before = seal.status().rootId;
      const { rootId } = await seal.rotateRoot({ reseal });
      expect(rootId).not.toBe(before);
      expect(await node([config]).unseal()).toEqual({ kind: 'unsealed', rootId });
      await Promise.all(open.map((each) => each[Symbol.asyncDispose]()));
      open = [];
    },
  );

  it('rotates the root while one HSM is unreachable, which catches up when it is back', async () => {
    const { seal } = await initialized([a(), b()]);
    const away = join(hsmB.directory, 'tokens-away');
    renameSync(join(hsmB.directory, 'tokens'), away);
    rmSync(join(hsmB.directory, 'softhsm2.conf'));
    await seal.rotateRoot({ reseal });
    expect(records.contents.has('seal/catch-up/2')).toBe(true);
    const conf = `directories.tokendir = ${join(hsmB.directory, 'tokens')}\n`;
    const { writeFileSync } = await import('node:fs');
    writeFileSync(join(hsmB.directory, 'softhsm2.conf'), conf);
    renameSync(away, join(hsmB.directory, 'tokens'));
    const other = node([b()]);
    expect(await other.unseal()).toMatchObject({ kind: 'unsealed' });
    expect(heldRoot(other)).toBe(heldRoot(seal));
    await other.prove();
    await other.prove();
    expect(other.status().slots[1]).toMatchObject({ name: 'hsm-b', health: 'ok' });
    expect(records.contents.has('seal/catch-up/2')).toBe(false);
  });

  it('migrates from shares to an HSM without a stop', async () => {
    clusterId = hex(crypto.getRandomValues(new Uint8Array(16)));
    const seal = node([{ kind: 'shamir', name: 'people' }]);
    await seal.initialize({ shares: 3, threshold: 2 });
    expect(seal.status().restartReady).toBe(false);
    await seal.addSlot(a());
    expect(seal.status().restartReady).toBe(true);
    await seal.removeSlot('people');
    const restarted = node([a()]);
    restarted.start();
    const unsealed = new Promise<void>((resolve) => restarted.onUnsealed(() => resolve()));
    await unsealed;
    expect(heldRoot(restarted)).toBe(heldRoot(seal));
  });

  it.skipIf(!spyInstalled)('presents a wrong PIN once in the whole cluster', async () => {
    await initialized([a()]);
    const watch = spied(tokenA, hsmA.directory);
    const wrongPin = await wrongPinFor(hsmA.directory, clusterId, PIN);
    const wrong = hsmA.pinFile(wrongPin, 'wrong-pin');
    const bad = () => ({ ...a(), token: watch.address, pin: pinFromFile(wrong) });
    // Three nodes with separate guards, all started by one bad roll-out.
    const nodes = [1, 2, 3].map((nodeId) => node([bad()], { nodeId }));
    for (let round = 0; round < 3; round++) {
      const outcomes = await Promise.all(nodes.map((each) => each.unseal()));
      expect(outcomes.map((outcome) => outcome.kind)).toEqual(['waiting', 'waiting', 'waiting']);
    }
    expect(watch.logins()).toBe(1);
    for (const each of nodes) {
      expect(each.status().slots[0]?.health).toMatch(/^(pin-rejected|unreachable)$/);
    }
    // A restarted node doesn't present it either, although it has lost its memory.
    const restarted = node([bad()], { nodeId: 2 });
    await restarted.unseal();
    expect(watch.logins()).toBe(1);
    expect(restarted.status().slots[0]).toMatchObject({ health: 'pin-rejected' });
    // The replicated record can't be used to guess PINs.
    const stored = [...records.contents.values()].map((bytes) => Buffer.from(bytes).toString());
    expect(stored.join()).not.toContain(wrongPin);
    expect(
      JSON.parse(Buffer.from(records.read('seal/pin/hsm-a') ?? utf8Bytes('')).toString()),
    ).toEqual({
      rejected: [expect.stringMatching(/^[0-9a-f]{2}$/)],
    });

    hsmA.pinFile(PIN, 'wrong-pin');
    expect(await restarted.unseal()).toMatchObject({ kind: 'unsealed' });
  });

  it('does not present a PIN while it cannot inform the other nodes', async () => {
    await initialized([a()]);
    records.writeFailure = new Error('no quorum');
    const watch = spied(tokenA, hsmA.directory);
    const before = watch.logins();
    const seal = node([{ ...a(), token: watch.address }]);
    // The number of attempts doesn't matter, because a missing quorum isn't the device's fault.
    for (let tries = 0; tries < 5; tries++) {
      expect(await seal.unseal()).toMatchObject({ kind: 'waiting' });
    }
    expect(seal.status().reason).toContain('no quorum');
    expect(watch.logins()).toBe(before);
    records.writeFailure = undefined;
    expect(await seal.unseal()).toMatchObject({ kind: 'unsealed' });
  });
});

/** Child processes, which are only agents here. */
function childrenOf(pid: number): readonly string[] {
  return readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean);
}
