import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it, onTestFinished, vi } from 'vitest';
import { type Clock, systemClock } from '../../../../src/lib/index.ts';
import { quietLogger } from '../../../../src/lib/telemetry/index.ts';
import { replacedControls } from '../../../../src/server/backups/replaced/replaced-controls.ts';
import { ReplacedStates } from '../../../../src/server/backups/replaced/replaced-states.ts';
import { type CallContext, GoingBack, type RunningVault } from '../../../../src/vault/index.ts';
import { CLUSTER_ID } from '../../../harness/seal.ts';
import { signal, startKeeper } from '../snapshots/keeper-fixture.ts';

const MOUNTS = [['a', 'b', 'c'], ['d'], ['e', 'f']];
const context = { token: 't', nowMs: 0, signal, log: quietLogger } as unknown as CallContext;

/** A cluster that has lost six revocations in a restore. The time of a step is up after each. */
async function start(failing = '') {
  const goingBack = new GoingBack([]);
  const carried: string[] = [];
  const firstMounts: number[] = [];
  let endStep = () => {};
  const after: Clock['after'] = (ms, callback) => {
    if (ms < 5000) endStep = callback;
    return { cancel() {} };
  };
  vi.spyOn(goingBack, 'differences').mockImplementation(async function* (_, __, options) {
    const { firstMount = 0, onMount } = options;
    firstMounts.push(firstMount);
    for (const [at, paths] of [...MOUNTS.entries()].slice(firstMount)) {
      onMount?.(at, MOUNTS.length);
      for (const path of paths.filter((one) => !carried.includes(one))) {
        const carry = async () => {
          if (path === failing) throw new Error('refused');
          carried.push(path);
        };
        const place = { namespace: '', mount: '', path, what: path, fingerprints: [] };
        yield { ...place, meaning: 'revocation', isAutomatic: false, carry };
        endStep();
        await nextTurn();
      }
    }
    onMount?.(MOUNTS.length, MOUNTS.length);
  });
  const restores = {
    waitingMs: () => 1000,
    listStates: () => Promise.resolve(),
    checkPasswords: () => Promise.resolve({ working: 0, next: 0 }),
    isOnHold: () => false,
    sightOf: () => () => true,
    transact: () => undefined,
  };
  const node = await startKeeper({ goingBack, restores });
  const file = await node.save();
  const restore = () => node.restore(file, { noCarryForward: true });
  await restore();
  firstMounts.length = 0;
  const replaced = new ReplacedStates({ ...node, clusterId: CLUSTER_ID });
  const deps = { ...node, replaced, participation: node, clock: { ...systemClock, after } };
  const newLeader = () => {
    const controls = replacedControls(
      deps,
      () => ({ goingBack, restores }) as unknown as RunningVault,
    );
    onTestFinished(() => controls[Symbol.dispose]());
    return controls;
  };
  const step = { id: replaced.list()[0]?.id ?? '', except: [], inSteps: true };
  const losses = () => replaced.list()[0]?.losses;
  return { newLeader, step, carried, firstMounts, losses, restore };
}

it('a listing names each loss once, although the leader changes within a mount', async () => {
  const { newLeader, firstMounts } = await start();
  const found = [];
  let leader = newLeader();
  let cursor: string | undefined = '';
  for (let steps = 0; cursor !== undefined; steps++) {
    if (steps === 2 || steps === 7) leader = newLeader();
    const response = await leader.list(context, { inSteps: true, cursor });
    found.push(...(response.states?.[0]?.groups?.[0]?.items ?? []));
    cursor = response.cursor;
  }
  expect(found.map(({ what }) => what)).toEqual(MOUNTS.flat());
  expect(firstMounts).toEqual([0, 0, 2]);
});

it('the next leader continues carrying, also for a client that knows no steps', async () => {
  const { newLeader, step, carried, firstMounts, losses } = await start();
  const leader = newLeader();
  while (carried.length < 5)
    expect((await leader.carryForward(context, step)).progress).toContain('of 3');
  expect(losses()).toBe('marked');
  await newLeader().carryForward(context, { ...step, inSteps: false });
  expect(carried).toEqual(MOUNTS.flat());
  expect(firstMounts).toEqual([0, 2, 0]);
  expect(losses()).toBe('none');
});

it('an interruption does not hide a loss that could not be carried', async () => {
  const { newLeader, step, carried, losses } = await start('b');
  const leader = newLeader();
  while (carried.length < 4) await leader.carryForward(context, step);
  const { groups } = await newLeader().carryForward(context, { ...step, inSteps: false });
  expect(groups?.[0]).toMatchObject({ isCarried: false, items: [{ what: 'b' }] });
  expect(losses()).toBe('marked');
});

it('carrying starts over after another restore', async () => {
  const { newLeader, step, carried, restore } = await start();
  const leader = newLeader();
  while (carried.length < 5) await leader.carryForward(context, step);
  await restore();
  carried.length = 0;
  await leader.carryForward(context, { ...step, inSteps: false });
  expect(carried).toEqual(MOUNTS.flat());
});

it('an exception is reported and is no lasting loss', async () => {
  const { newLeader, step, carried, losses } = await start();
  const request = { ...step, except: ['d', 'typo'], inSteps: false };
  expect(await newLeader().carryForward(context, request)).toMatchObject({
    groups: [
      { meaning: 'excepted', total: 1 },
      { isCarried: true, total: 5 },
    ],
    warnings: [expect.stringContaining('typo')],
  });
  expect(carried).not.toContain('d');
  expect(losses()).toBe('none');
});
