import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { utf8Bytes, utf8Text } from '../../src/lib/index.ts';
import { quietLogger, quietMetrics } from '../../src/lib/telemetry/index.ts';
import { BreakGlass } from '../../src/seal/break-glass.ts';
import { describeSeal } from '../../src/seal/described-seal.ts';
import { allowedOfMember, type SlotConfig } from '../../src/seal/index.ts';
import { isLeadersOwn } from '../../src/seal/member-writes.ts';
import { loginsInCopy, PinRecord } from '../../src/seal/pin-record.ts';
import { LAYOUT_RECORD, pinRecord, type SealLayout, slotRecord } from '../../src/seal/records.ts';
import { SEAL_WRAP_RECORD } from '../../src/seal/seal-wrap-record.ts';
import { sealFactsOf } from '../../src/seal/slot-facts.ts';
import { nodeSeal } from '../harness/seal.ts';
import { MemorySealRecords } from '../harness/seal-records.ts';
import { SteppedClock } from '../harness/stepped-clock.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

const COUNTS = { shares: 3, threshold: 2 };
const NONE = { shares: 0, threshold: 0 };
const people: SlotConfig = { kind: 'shamir', name: 'people' };
const device = (name = 'device'): SlotConfig => ({
  kind: 'dev',
  name,
  path: join(temporaryFolder(), name),
});
const reseal = () => new Map<string, Uint8Array>();

async function cluster(slots: readonly SlotConfig[] = [device(), people]) {
  const records = new MemorySealRecords();
  const clock = new SteppedClock();
  const seal = nodeSeal(records, slots, { clock });
  onTestFinished(() => seal[Symbol.asyncDispose]());
  const { shares } = await seal.initialize(slots.includes(people) ? COUNTS : NONE);
  const [first = '', second = ''] = shares;
  return { records, clock, seal, first, second };
}

describe('the agreement of share holders', () => {
  it('is reached with enough different shares of one set', async () => {
    const { seal, first, second } = await cluster();
    const { shares } = await seal.addSlot(
      { kind: 'shamir', name: 'board' },
      { shares: 3, threshold: 3 },
    );
    using agreement = seal.newAgreement();
    expect(agreement.state()).toEqual({ needed: 2, given: 0, isReached: false });
    await agreement.submit(first);
    expect(await agreement.submit(first)).toEqual({ needed: 2, given: 1, isReached: false });
    expect(await agreement.submit(second)).toEqual({ needed: 2, given: 2, isReached: true });
    const states = [];
    for (const share of shares) states.push(await agreement.submit(share));
    expect(states).toEqual(
      [1, 2, 3].map((given) => ({ needed: 3, given, isReached: given === 3 })),
    );
  });

  it('is not reached with shares that do not open the envelope', async () => {
    const { records, seal, first, second } = await cluster();
    records.tamper(slotRecord('people'), (bytes) => bytes.with(-1, (bytes.at(-1) ?? 0) ^ 1));
    using agreement = seal.newAgreement();
    await agreement.submit(first);
    await expect(agreement.submit(second)).rejects.toMatchObject({ code: 'seal.envelope-corrupt' });
  });

  it('is impossible in a cluster without shares', async () => {
    const { seal } = await cluster([device()]);
    using agreement = seal.newAgreement();
    expect(() => agreement.state()).toThrow('no shamir slot');
  });
});

describe('the root key in memory', () => {
  const PEOPLE = slotRecord('people');
  const copy = (source: MemorySealRecords, target: MemorySealRecords, names: readonly string[]) => {
    for (const name of names) target.tamper(name, (bytes) => source.read(name) ?? bytes);
  };

  it.each([[[PEOPLE]], [[PEOPLE, LAYOUT_RECORD]]])(
    'refuses the shares of another root key that come with %j',
    async (names) => {
      const own = await cluster();
      const other = await cluster();
      copy(other.records, own.records, names);
      const refusal = { code: 'seal.root-mismatch' };
      using agreement = own.seal.newAgreement();
      await agreement.submit(other.first);
      await expect(agreement.submit(other.second)).rejects.toMatchObject(refusal);
      expect(await own.seal.checkShare(other.first)).toMatchObject({ unproven: [1] });
      await expect(own.seal.checkShare(other.second)).rejects.toMatchObject(refusal);
    },
  );

  it('accepts shares that are two rotations behind, together and one by one', async () => {
    const { seal, first, second } = await cluster();
    await seal.rotateRoot({ reseal });
    await seal.rotateRoot({ reseal });
    expect(await seal.checkShare(first)).not.toHaveProperty('unproven');
    using agreement = seal.newAgreement();
    await agreement.submit(first);
    expect(await agreement.submit(second)).toMatchObject({ isReached: true });
  });

  it('vouches for the shares of a rekey and of a new slot', async () => {
    const { seal } = await cluster();
    const rekeyed = await seal.rotateKek('people', COUNTS);
    const added = await seal.addSlot({ kind: 'shamir', name: 'board' }, COUNTS);
    for (const { shares } of [rekeyed, added])
      expect(await seal.checkShare(shares[0] ?? '')).not.toHaveProperty('unproven');
  });

  it('does not vouch for planted shares after a rotation', async () => {
    const own = await cluster();
    const other = await cluster();
    copy(other.records, own.records, [PEOPLE]);
    await own.seal.rotateRoot({ reseal });
    expect(await own.seal.checkShare(other.first)).toMatchObject({ unproven: [1] });
  });

  it('vouches for the shares of an earlier release once they have opened it', async () => {
    const { records, seal, first, second } = await cluster();
    records.tamper(LAYOUT_RECORD, (bytes) =>
      utf8Bytes(utf8Text(bytes).replace(/,"sharesTag":"\w+"/, '')),
    );
    expect(await seal.checkShare(first)).toMatchObject({ unproven: [1] });
    expect(await seal.checkShare(second)).not.toHaveProperty('unproven');
    expect(await seal.checkShare(first)).not.toHaveProperty('unproven');
  });

  it('is not replaced with one that does not decrypt the keyring', async () => {
    const slots = [device(), people];
    const { records, seal } = await cluster(slots);
    const opensKeyring = vi.fn<() => boolean>(() => false);
    await using follower = nodeSeal(records, slots, { nodeId: 2, opensKeyring });
    const before = await follower.unseal();
    await seal.rotateRoot({ reseal });
    follower.start();
    await vi.waitFor(() => expect(opensKeyring).toHaveBeenCalled());
    expect(await follower.unseal()).toEqual(before);
  });

  it('is not encrypted to another key of the device that a planted envelope names', async () => {
    const slots = [device(), people];
    const own = await cluster(slots);
    const other = await cluster(slots);
    const kek = () => own.seal.status().slots[0]?.kekFingerprint;
    const before = kek();
    copy(other.records, own.records, [slotRecord('device'), LAYOUT_RECORD]);
    await own.seal.prove();
    await own.seal.rotateRoot({ reseal });
    expect(kek()).toBe(before);
  });
});

describe('an unsealed node', () => {
  it('checks a share without counting it', async () => {
    const [own, other] = [await cluster(), await cluster()];
    expect(await own.seal.submitShare(own.first)).toMatchObject({ kind: 'unsealed' });
    await expect(own.seal.submitShare(other.first)).rejects.toMatchObject({
      code: 'seal.share-foreign',
    });
  });

  it('makes shares only for a slot of shares', async () => {
    const { seal } = await cluster();
    await expect(seal.addSlot(device('second'), COUNTS)).rejects.toThrow('only shamir slots');
  });

  it('cannot expect a token or a key of a slot without an HSM', async () => {
    const { seal } = await cluster();
    for (const next of [{ serial: '1' }, { fingerprint: new Uint8Array(32) }])
      await expect(seal.rotateKek('device', NONE, next)).rejects.toMatchObject({
        code: 'seal.slot-unfit',
      });
  });

  it('adopts prepared shares only if their slot and the root are unchanged', async () => {
    const { seal } = await cluster();
    for (const change of [
      () => seal.rotateKek('people', COUNTS),
      () => seal.rotateRoot({ reseal }),
    ]) {
      const prepared = await seal.prepareShares('people', COUNTS);
      await change();
      await expect(prepared.adopt()).rejects.toMatchObject({ code: 'seal.changed-meanwhile' });
    }
  });

  it('removes the last device only if shares remain', async () => {
    const { seal } = await cluster();
    await seal.removeSlot('device');
    expect(seal.status().slots).toMatchObject([{ name: 'people' }]);
    await expect(seal.removeSlot('people')).rejects.toMatchObject({ code: 'seal.last-slot' });
  });

  it('forgets refused PINs of its slots and HSMs, and knows no others', async () => {
    const { seal, records } = await cluster();
    for (const name of ['device', 'hsm/keys']) {
      records.contents.set(pinRecord(name), utf8Bytes('{"rejected":["ab"]}'));
      await seal.forgetRejectedPins(name);
      expect(records.read(pinRecord(name))).toBeUndefined();
    }
    await expect(seal.forgetRejectedPins('other')).rejects.toMatchObject({
      code: 'seal.slot-unknown',
    });
  });

  it('reports whether the keys of seal-wrapped mounts are open', async () => {
    const { seal } = await cluster();
    expect(seal.sealWrapState()).toBe('unused');
    await seal.rotateSealWrap({ epochs: [1, 2], records: new Map() });
    await seal.prepareSealWrap(1);
    expect(seal.sealWrapState()).toBe('open');
    await seal.sealByHand();
    expect(seal.sealWrapState()).toBe('closed');
  });
});

it('the records of a seal describe its slots without opening them', async () => {
  const { records } = await cluster();
  const read = (name: string) => records.read(name);
  expect(sealFactsOf(records)?.slots).toMatchObject([
    { name: 'device', kek: undefined, shares: undefined },
    { name: 'people', kek: undefined, shares: { threshold: 2 } },
  ]);
  expect(describeSeal(read)?.slots.map(({ shares }) => shares?.total)).toEqual([undefined, 3]);
  records.contents.delete(slotRecord('device'));
  expect(describeSeal(read)?.slots).toMatchObject([{ name: 'people' }]);
  records.contents.clear();
  expect([sealFactsOf(records), describeSeal(read)]).toEqual([undefined, undefined]);
});

it('a member may replace the envelope of shares only with one for the present root', async () => {
  const { records, seal } = await cluster();
  const name = slotRecord('people');
  const isWritten = (value: Uint8Array | undefined, isProven = true) => {
    const member = { member: 2, proof: new Uint8Array(32), isProof: () => isProven };
    return allowedOfMember(records, new Map([[name, value]]), member).has(name);
  };
  const own = records.read(name);
  expect([isWritten(own), isWritten(own, false)]).toEqual([true, false]);
  expect(isWritten(records.read(slotRecord('device')))).toBe(false);
  await seal.rotateRoot({ reseal });
  expect(isWritten(own)).toBe(false);
});

it('the token that sealed replaces no envelope, and no member brings other shares', async () => {
  const { records, seal } = await cluster();
  const name = slotRecord('people');
  const change = new Map([[name, records.read(name)]]);
  const member = { member: 2, proof: new Uint8Array(32), isSealersToken: () => true };
  expect(allowedOfMember(records, change, { ...member, isProof: () => false }).size).toBe(0);
  await seal.rotateKek('people', { shares: 3, threshold: 2 });
  expect(allowedOfMember(records, change, { ...member, isProof: () => true }).size).toBe(0);
});

it('only the leader changes the layout or the keyring, or seals by hand', () => {
  const isOwn = (name: string, value?: Uint8Array) => isLeadersOwn(new Map([[name, value]]));
  const some = new Uint8Array(1);
  expect([isOwn('seal/layout'), isOwn('keyring'), isOwn('seal/manual', some)]).not.toContain(false);
  expect([isOwn('seal/manual'), isOwn(pinRecord('device'), some)]).not.toContain(true);
});

it('a copy of the state keeps refused PINs, but no login in progress', () => {
  const copied = (rejected: readonly string[]) =>
    loginsInCopy(utf8Bytes(JSON.stringify({ rejected, claim: '1/a' })));
  expect(copied([])).toBeUndefined();
  expect(utf8Text(copied(['ab']) ?? new Uint8Array())).toBe('{"rejected":["ab"]}');
});

it('an unseal with shares beside HSMs is reported until the node holds another root', () => {
  const glass = new BreakGlass(quietMetrics, quietLogger);
  glass.opened('a', { slots: [{ name: 'hsm', kind: 'pkcs11' }] } as unknown as SealLayout);
  glass.holds('a');
  expect(glass.isBroken).toBe(true);
  glass.holds('b');
  expect(glass.isBroken).toBe(false);
});

it('the keys of a snapshot open each epoch with the key that it was sealed under', async () => {
  const { seal, records } = await cluster();
  await seal.prepareSealWrap(1);
  using opened = await seal.openSnapshotSealWrap(records.read(SEAL_WRAP_RECORD));
  for (const epoch of [0, 1, 2, 3]) expect(opened.keyFor(epoch)).toEqual(seal.sealWrapKey(epoch));
  expect(opened.keyFor(2)).not.toEqual(opened.keyFor(1));
});

it('a damaged envelope of shares leaves a node sealed', async () => {
  const { records, first, second } = await cluster([people]);
  records.tamper(slotRecord('people'), (bytes) => bytes.with(-1, (bytes.at(-1) ?? 0) ^ 1));
  await using seal = nodeSeal(records, [people]);
  await seal.submitShare(first);
  await expect(seal.submitShare(second)).rejects.toThrow('The shares are correct');
  expect(seal.state()).not.toBe('unsealed');
});

it('a change of the record of logins fails if another node was faster', async () => {
  const records = new MemorySealRecords();
  const record = new PinRecord(records, 'hsm');
  const before = record.read();
  expect(await record.replace(before, { rejected: ['ab'] })).toBe(true);
  expect(await record.replace(before, { rejected: ['cd'] })).toBe(false);
  const wait = record.unchangedFor(1000, record.read(), new SteppedClock(), AbortSignal.abort());
  expect(await wait).toBe(false);
});

it('a wait for the login of another node that is cancelled does not count as unanswered', async () => {
  const record = new PinRecord(new MemorySealRecords(), 'hsm');
  const stop = new AbortController();
  const wait = record.unchangedFor(1000, record.read(), new SteppedClock(), stop.signal);
  stop.abort();
  expect(await wait).toBe(false);
});
