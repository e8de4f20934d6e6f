import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { SystemRandom, systemClock, utf8Bytes } from '../../../../src/lib/index.ts';
import type { Seal } from '../../../../src/seal/index.ts';
import type { NodeReport } from '../../../../src/server/cluster/peers/peer-request.ts';
import {
  createSealControls,
  type SealControlsDeps,
} from '../../../../src/server/serving/operations/seal-controls.ts';
import { nodeSeal } from '../../../harness/seal.ts';
import { MemorySealRecords } from '../../../harness/seal-records.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';

const context = { signal: new AbortController().signal, isTrusted: () => true } as never;
const random = new SystemRandom();

/** Two nodes with a seal of two files. The second node reports the state of its own seal. */
describe('the seal of a cluster', () => {
  let folder: string;
  let records: MemorySealRecords;
  let seals: Seal[];
  let answers: Map<number, Seal | undefined>;

  beforeEach(() => {
    folder = temporaryFolder();
    records = new MemorySealRecords();
    seals = [];
    answers = new Map();
  });
  afterEach(async () => {
    for (const seal of seals) await seal[Symbol.asyncDispose]();
  });

  const seal = (nodeId: number, names: readonly string[]): Seal => {
    const slots = names.map((name) => ({ kind: 'dev' as const, name, path: join(folder, name) }));
    const made = nodeSeal(records, slots, { nodeId });
    seals.push(made);
    return made;
  };
  const connected = { members: new Map(), stateAge: () => ({ ageMs: 0, inOutage: false }) };
  const health = { refusal: () => '', warnings: () => [] };
  const reports = async () =>
    new Map(
      [...answers].map(([node, one]) => [
        node,
        one === undefined
          ? undefined
          : ({ node, seal: one.status(), details: {} } as unknown as NodeReport),
      ]),
    );
  const port = (own: Seal) =>
    createSealControls({
      seal: own,
      node: 1,
      version: 'test',
      reports,
      keyring: { barrier: () => undefined, epochs: [] },
      health,
      ...connected,
      records: { get: () => undefined },
    } as unknown as SealControlsDeps);
  const leader = async () => {
    const own = seal(1, ['old', 'new']);
    const { root } = await own.initialize({ shares: 0, threshold: 0 });
    root[Symbol.dispose]();
    answers.set(1, own);
    return own;
  };

  it('does not lift a manual seal that nobody has set, and blames no token for it', async () => {
    const own = seal(2, ['a']);
    const port = createSealControls({ seal: own, controlKey: { matches: () => false } } as never);
    const lift = { share: '', reset: false, auto: true };
    await expect(port.unseal(context, lift)).rejects.toMatchObject({ code: 'request.invalid' });
  });

  it('lets no unauthenticated client discard the shares that custodians have submitted', async () => {
    const people = { kind: 'shamir' as const, name: 'people' };
    const first = nodeSeal(records, [people], { nodeId: 1 });
    seals.push(first);
    const { root, shares } = await first.initialize({ shares: 5, threshold: 3 });
    root[Symbol.dispose]();
    const own = nodeSeal(records, [people], { nodeId: 2 });
    seals.push(own);
    const cluster = createSealControls({
      seal: own,
      node: 2,
      version: 'test',
      reports,
      keyring: { barrier: () => undefined, epochs: [] },
      health,
      ...connected,
      records: { get: () => undefined },
    } as unknown as SealControlsDeps);
    const unseal = async (share = '', reset = false) =>
      (await cluster.unseal(context, { share, reset, auto: false })).sharesGiven;
    // Scripts may start like this, because there is nothing to lose.
    expect(await unseal('', true)).toBe(0);
    expect([await unseal(shares[0]), await unseal(shares[1])]).toEqual([1, 2]);
    await expect(unseal('', true)).rejects.toMatchObject({ code: 'auth.permission-denied' });
    await expect(unseal('made up', true)).rejects.toMatchObject({ code: 'seal.share-invalid' });
    expect(own.status().sharesGiven).toBe(2);
    expect(await unseal(shares[0], true)).toBe(1);
  });

  it('knows when the first epoch began, even in clusters that did not record it', async () => {
    const foundedAtMs = Date.UTC(2026, 1, 3);
    const stored = {
      get: (name: string) => {
        const value = records.read(name);
        return value === undefined ? undefined : { value, revision: 1 };
      },
    };
    const cluster = createSealControls({
      seal: seal(1, ['a']),
      keyring: {
        firstKeyring: () => new Uint8Array(1),
        barrier: () => ({ epoch: 1 }),
        census: new Map(),
      },
      records: stored,
      clock: { wallMs: () => foundedAtMs },
      bootstrap: () => Promise.resolve({ rootToken: 'root' }),
    } as unknown as SealControlsDeps);
    await cluster.init(context, {
      holders: [],
      pgpKeys: [],
      rootTokenPgpKey: '',
      tokenSerials: {},
    } as never);
    expect(await cluster.keyStatus()).toMatchObject({ epoch: 1, installedAtMs: foundedAtMs });
    await records.write(
      new Map([
        ['rotations/keyring', undefined],
        ['cluster/versions', utf8Bytes('[{"version":"1","installedAtMs":5}]')],
      ]),
    );
    expect(await cluster.keyStatus()).toMatchObject({ installedAtMs: 5 });
  });

  it('shows a node that does not answer as one that is not ready', async () => {
    const own = await leader();
    answers.set(2, undefined);
    const { nodes } = await port(own).status(context);
    expect(nodes).toMatchObject([
      { node: 1, state: 'unsealed', restartReady: true },
      { node: 2, state: 'unreachable', restartReady: false, reason: 'it is unreachable' },
    ]);
  });

  it('answers a health check without waiting for the other nodes', async () => {
    const controls = createSealControls({
      seal: await leader(),
      keyring: { barrier: () => undefined, epochs: [] },
      health,
      ...connected,
      records: { get: () => undefined },
      reports: () => new Promise(() => {}),
    } as unknown as SealControlsDeps);
    const anonymous = { isTrusted: () => false } as never;
    expect(await controls.status(anonymous)).toMatchObject({ sealed: false, refusal: '' });
  });

  it('queries the other nodes once for all concurrent status requests', async () => {
    let rounds = 0;
    const seen = createSealControls({
      seal: await leader(),
      keyring: { barrier: () => undefined, epochs: [] },
      health,
      ...connected,
      records: { get: () => undefined },
      reports: async () => {
        rounds++;
        await new Promise(setImmediate);
        return reports();
      },
    } as unknown as SealControlsDeps);
    const first = seen.status(context);
    while (rounds === 0) await new Promise(setImmediate);
    answers.set(2, undefined);
    const later = await Promise.all(Array.from({ length: 100 }, () => seen.status(context)));
    expect(rounds).toBe(2);
    expect(later.every(({ nodes }) => nodes?.length === 2)).toBe(true);
    await first;
  });

  it('keeps a slot while a reachable node can unseal with no other', async () => {
    const own = await leader();
    const other = seal(2, ['old']);
    await other.unseal();
    answers.set(2, other);
    await expect(port(own).removeSlot(context, { name: 'old' })).rejects.toMatchObject({
      code: 'seal.last-slot',
      message: expect.stringContaining('node 2'),
    });
    expect(own.status().slots).toHaveLength(2);
    answers.set(2, undefined);
    await port(own).removeSlot(context, { name: 'old' });
    expect(own.status().slots).toMatchObject([{ name: 'new' }]);
  });

  it('keeps a slot while a node opens the seal-wrapped mounts with no other, even if shares unseal it', async () => {
    const own = await leader();
    await own.addSlot({ kind: 'shamir', name: 'people' }, { shares: 3, threshold: 2 });
    const other = seal(2, ['old']);
    await other.unseal();
    await other.prove();
    answers.set(2, other);
    await own.prepareSealWrap(1);
    await expect(port(own).removeSlot(context, { name: 'old' })).rejects.toMatchObject({
      code: 'seal.last-slot',
      message: expect.stringContaining('node 2 reaches no other HSM'),
    });
    other.learn({ kind: 'dev', name: 'new', path: join(folder, 'new') });
    await other.prove();
    await port(own).removeSlot(context, { name: 'old' });
    expect(own.status().slots).toHaveLength(2);
  });

  it('forgets refused PINs only for an existing slot', async () => {
    const own = await leader();
    records.contents.set('seal/pin/new', random.bytes(4));
    await expect(port(own).forgetRejectedPins(context, { slot: 'nwe' })).rejects.toMatchObject({
      code: 'seal.slot-unknown',
    });
    await port(own).forgetRejectedPins(context, { slot: 'new' });
    expect(records.read('seal/pin/new')).toBeUndefined();
  });

  it('creates no shares for a slot that has none', async () => {
    const own = await leader();
    const before = records.read('seal/slots/new');
    await expect(own.rotateKek('new', { shares: 3, threshold: 2 })).rejects.toMatchObject({
      code: 'seal.slot-unfit',
    });
    expect(records.read('seal/slots/new')).toEqual(before);
  });

  describe('whose founding was interrupted', () => {
    const counts = {
      shares: 3,
      threshold: 2,
      pgpKeys: [],
      rootTokenPgpKey: new Uint8Array(),
      holders: [],
      dualControl: false,
      sealAgain: false,
      tokenSerials: {},
    };
    const refused = { code: 'seal.already-initialized' };

    /** A vault that creates its first token once, after `failures`. */
    const founding = (own: Seal, failures: number, onMaking = () => {}, isGuarded = false) => {
      let made = false;
      return createSealControls({
        seal: own,
        records: { get: () => undefined },
        dualControl: { isDualControlOn: () => isGuarded },
        keyring: { firstKeyring: () => new Uint8Array(1) },
        clock: systemClock,
        async bootstrap() {
          onMaking();
          await new Promise(setImmediate);
          if (failures-- > 0) throw new Error('The disk is full');
          if (made) throw new Error('There are two first tokens');
          made = true;
          return { rootToken: 'first' };
        },
        isBootstrapped: () => made,
      } as unknown as SealControlsDeps);
    };
    const withShares = (nodeId: number) => {
      const slots = [{ kind: 'shamir' as const, name: 'people' }];
      seals.push(nodeSeal(records, slots, { nodeId }));
      return seals.at(-1) as Seal;
    };

    it('returns the first token and working shares once to a repeated request', async () => {
      const port = founding(withShares(1), 1);
      await expect(port.init(context, counts)).rejects.toThrow('The disk is full');
      const { rootToken, shares } = await port.init(context, counts);
      expect(rootToken).toBe('first');
      const restarted = withShares(2);
      for (const share of shares?.slice(0, 2) ?? []) await restarted.submitShare(share);
      expect(restarted.state()).toBe('unsealed');
      await expect(port.init(context, counts)).rejects.toMatchObject(refused);
      expect(restarted.status().slots).toMatchObject([{ name: 'people' }]);
    });

    it('gives the token together with its shares to one of two requesters', async () => {
      let second: Promise<unknown> | undefined;
      const port = founding(withShares(1), 0, () => {
        second = port.init(context, counts);
        second.catch(() => {});
      });
      const { shares } = await port.init(context, counts);
      await expect(second).rejects.toMatchObject(refused);
      const restarted = withShares(2);
      for (const share of shares?.slice(0, 2) ?? []) await restarted.submitShare(share);
      expect(restarted.state()).toBe('unsealed');
    });

    it('gives nobody new shares once dual control is on', async () => {
      const port = founding(withShares(1), 1, undefined, true);
      await expect(port.init(context, counts)).rejects.toThrow('The disk is full');
      await expect(port.init(context, counts)).rejects.toMatchObject({ code: 'seal.dual-control' });
    });

    it('creates no token for a requester who is gone', async () => {
      const port = founding(withShares(1), 0);
      const gone = { signal: AbortSignal.abort(new Error('gone')) } as never;
      await expect(port.init(gone, counts)).rejects.toThrow('gone');
      expect((await port.init(context, counts)).rootToken).toBe('first');
    });

    it('gives no token while it is sealed', async () => {
      await expect(founding(withShares(1), 1).init(context, counts)).rejects.toThrow('disk');
      const port = founding(withShares(2), 0);
      await expect(port.init(context, counts)).rejects.toMatchObject(refused);
    });
  });
});
