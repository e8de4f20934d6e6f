import { expect, onTestFinished, test } from 'vitest';
import { createPinGuard, type TokenFacts } from '../../src/hsm/index.ts';
import {
  deferred,
  SecretBytes,
  SeededRandom,
  StrongroomError,
  SystemRandom,
  systemClock,
  utf8Bytes,
} from '../../src/lib/index.ts';
import { ClusterPinGuard } from '../../src/seal/cluster-pin-guard.ts';
import { RegionalPinGuard } from '../../src/seal/regional-pin-guard.ts';
import { CLUSTER_ID } from '../harness/seal.ts';
import { fixedMarkSecret, MemorySealRecords } from '../harness/seal-records.ts';

const PIN = '1234';
const TOKEN: TokenFacts = {
  label: 'alpha',
  serial: '0123',
  manufacturer: 'm',
  model: 'm',
  pinCountLow: false,
  pinFinalTry: false,
  pinLocked: false,
};

/** Three replicas that have logged in to a token which hides its counter, and are then cut off. */
async function cutOffRegion({ isAllowed = true, seed = 1 } = {}) {
  const records = new MemorySealRecords();
  const token = { pin: PIN, wrongTries: 0 };
  const delays = new SeededRandom(seed);
  const delay = async () => {
    for (let turns = delays.below(200); turns > 0; turns--) await new Promise(setImmediate);
  };
  const region = { isCutOff: false };
  class Replica {
    readonly nodeId: number;
    disk = {};
    isSilent = false;
    isDiskFull = false;
    stopping = new AbortController();
    regional!: RegionalPinGuard;
    guard!: ClusterPinGuard;

    constructor(nodeId: number) {
      this.nodeId = nodeId;
      this.restart();
      onTestFinished(() => this.stopping.abort());
    }

    restart(): this {
      const random = new SystemRandom();
      this.stopping.abort();
      this.stopping = new AbortController();
      this.regional = new RegionalPinGuard({
        isCutOff: () => region.isCutOff,
        whyNotAllowed: () => (isAllowed ? undefined : 'not allowed'),
        otherReplicas: () =>
          replicas
            .filter((other) => other !== this)
            .map((other) => ({
              name: `r${other.nodeId}`,
              isInRegion: true,
              async attempts() {
                await delay();
                if (other.isSilent) throw new Error('no response');
                const report = other.regional.report();
                await delay();
                return report;
              },
            })),
        stored: this.disk,
        store: async (attempts) => {
          if (this.isDiskFull) throw new Error('ENOSPC');
          this.disk = attempts;
        },
      });
      this.guard = new ClusterPinGuard({
        slot: 'hsm',
        clusterId: CLUSTER_ID,
        nodeId: this.nodeId,
        records,
        clock: systemClock,
        random,
        local: createPinGuard(random),
        regional: this.regional,
        // A certificate's renewal changes this secret.
        markSecrets: fixedMarkSecret(random.bytes(8)),
        loginMs: 10_000,
        signal: this.stopping.signal,
      });
      return this;
    }

    logIn({ pin = PIN, pinCountLow = false, during = delay } = {}): Promise<boolean> {
      const login = async () => {
        await during();
        if (pin === token.pin) return;
        token.wrongTries += 1;
        throw new StrongroomError('hsm.pin-rejected', 'wrong');
      };
      return this.guard
        .present({ ...TOKEN, pinCountLow }, SecretBytes.take(utf8Bytes(pin)), login)
        .then(
          () => true,
          () => false,
        );
    }

    async obstacle(): Promise<string | undefined> {
      await this.regional.check();
      return this.guard.outageObstacle();
    }
  }
  const replicas: readonly [Replica, Replica, Replica] = [
    new Replica(1),
    new Replica(2),
    new Replica(3),
  ];
  for (const replica of replicas) expect(await replica.logIn()).toBe(true);
  await expect.poll(() => records.contents.size).toBe(0);
  const setCut = (isCutOff: boolean) => {
    region.isCutOff = isCutOff;
    records.writeFailure = isCutOff ? new StrongroomError('raft.no-leader', 'cut') : undefined;
  };
  setCut(true);
  return { replicas, token, records, setCut };
}

test('a cut-off replica presents only the accepted PIN, to a token that counts no wrong one', async () => {
  const { replicas, token } = await cutOffRegion();
  const [first] = replicas;
  expect(await first.restart().logIn({ pin: '9999' })).toBe(false);
  expect(await first.restart().logIn({ pinCountLow: true })).toBe(false);
  expect(await first.restart().logIn()).toBe(true);
  expect(await first.obstacle()).toBeUndefined();
  first.disk = {};
  expect(await first.restart().logIn()).toBe(false);
  expect(token.wrongTries).toBe(0);
});

test('without the setting, nothing about the PIN is stored, and no login is promised or made', async () => {
  const [first] = (await cutOffRegion({ isAllowed: false })).replicas;
  expect(await first.obstacle()).toBe('not allowed');
  expect(first.disk).toEqual({});
  expect(await first.restart().logIn()).toBe(false);
});

test.each([1, 2, 3, 4, 5])(
  'a changed PIN costs one try, also over restarts and healing (seed %i)',
  async (seed) => {
    const { replicas, token, records, setCut } = await cutOffRegion({ seed });
    token.pin = '5678';
    await Promise.all(replicas.map((replica) => replica.restart().logIn()));
    for (const replica of [...replicas, ...replicas]) await replica.restart().logIn();
    setCut(false);
    for (const replica of replicas.toReversed()) await replica.restart().logIn();
    expect(token.wrongTries).toBe(1);
    expect(await replicas[0].logIn({ pin: '5678' })).toBe(true);
    // A refusal that the operator has cleared is not published again.
    token.pin = PIN;
    records.contents.clear();
    expect(await replicas[1].restart().logIn()).toBe(true);
  },
);

test('a silent replica or a full disk prevents logins only while it lasts', async () => {
  const [first, second] = (await cutOffRegion()).replicas;
  second.isSilent = true;
  expect(await first.obstacle()).toContain('r2 of its region does not respond');
  expect(await first.restart().logIn()).toBe(false);
  second.isSilent = false;
  first.isDiskFull = true;
  expect(await first.logIn()).toBe(false);
  first.isDiskFull = false;
  expect(await first.obstacle()).toBeUndefined();
  expect(await first.logIn()).toBe(true);
});

test('a crash during a login stops the logins of the region until it is healed', async () => {
  const { replicas, setCut } = await cutOffRegion();
  const [first, second] = replicas;
  const presented = deferred<void>();
  void first.logIn({ during: () => new Promise(() => presented.resolve()) });
  await presented.promise;
  expect(await first.restart().logIn()).toBe(false);
  expect(await second.obstacle()).toContain('r1 was interrupted');
  expect(await second.logIn()).toBe(false);
  setCut(false);
  expect(await first.logIn({ pinCountLow: true })).toBe(false);
  expect(await first.logIn()).toBe(true);
});

test('a replica that stops during a login records its outcome first, and begins no other', async () => {
  const [first, second] = (await cutOffRegion()).replicas;
  const [presented, answered] = [deferred<void>(), deferred<void>()];
  const during = () => {
    presented.resolve();
    return answered.promise;
  };
  void first.logIn({ during });
  await presented.promise;
  setImmediate(() => answered.resolve());
  await first.regional[Symbol.asyncDispose]();
  expect(Object.values(first.disk)).toMatchObject([{ state: 'idle' }]);
  expect(await first.logIn()).toBe(false);
  expect(await first.restart().logIn()).toBe(true);
  expect(await second.logIn()).toBe(true);
});

test('a claim that hangs is abandoned when the outage is noticed', async () => {
  const { replicas, records, setCut } = await cutOffRegion();
  setCut(false);
  records.write = () => new Promise(() => setCut(true));
  expect(await replicas[0].restart().logIn()).toBe(true);
});
