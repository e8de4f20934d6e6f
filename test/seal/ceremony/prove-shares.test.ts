import { expect, it, onTestFinished } from 'vitest';
import { SystemRandom, systemClock, utf8Bytes, utf8Text } from '../../../src/lib/index.ts';
import { proveShares } from '../../../src/seal/ceremony/actions/prove-shares.ts';
import { LAYOUT_RECORD, slotRecord } from '../../../src/seal/records.ts';
import { createRecoveryControls } from '../../../src/server/serving/operations/recovery-controls.ts';
import { nodeSeal } from '../../harness/seal.ts';
import { MemorySealRecords } from '../../harness/seal-records.ts';

/** An unsealed seal, and the step of a ceremony without custodians that asks it through `recovery.begin`. */
async function leader() {
  const records = new MemorySealRecords();
  const seal = nodeSeal(records, [{ kind: 'shamir', name: 'people' }]);
  onTestFinished(() => seal[Symbol.asyncDispose]());
  const list = async (_prefix: string, _limit: number, after = '') =>
    [...records.contents]
      .filter(([name]) => name > after)
      .map(([name, value]) => ({ name, value }));
  const deps = {
    seal,
    records: { list, get: () => undefined },
    clock: systemClock,
    random: new SystemRandom(),
    survivors: {},
  };
  const controls = createRecoveryControls(deps as never);
  await seal.initialize({ shares: 3, threshold: 2 });
  const environment = { call: () => controls.begin({} as never) };
  const work = { environment, step: { slot: '' }, folder: { boxes: () => [] }, people: [] };
  return { records, prove: () => proveShares(work as never) };
}

it.each([[[slotRecord('people')]], [[slotRecord('people'), LAYOUT_RECORD]]])(
  "a ceremony proves no shares against digests that another cluster's %j brought",
  async (names) => {
    const own = await leader();
    const other = await leader();
    await expect(own.prove()).resolves.toHaveProperty('set');
    for (const name of names)
      own.records.tamper(name, (bytes) => other.records.read(name) ?? bytes);
    await expect(own.prove()).rejects.toThrow('does not authenticate their digests');
  },
);

it('a ceremony proves no shares whose tag was removed', async () => {
  const { records, prove } = await leader();
  records.tamper(LAYOUT_RECORD, (bytes) =>
    utf8Bytes(utf8Text(bytes).replace(/,"sharesTag":"\w+"/, '')),
  );
  await expect(prove()).rejects.toMatchObject({ code: 'ceremony.stopped' });
});
