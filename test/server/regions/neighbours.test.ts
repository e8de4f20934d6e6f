import { expect, test } from 'vitest';
import { quietLogger } from '../../../src/lib/telemetry/index.ts';
import { Neighbours, outageLoginMembers } from '../../../src/server/regions/neighbours.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

const other = { node: 3, name: 'west-2' };

function region() {
  const dataDir = temporaryFolder();
  const link: { response?: Awaited<ReturnType<Neighbours['attemptsOf']>> } = {};
  const start = () =>
    Neighbours.open({
      dataDir,
      members: () => [other],
      query: async () => link.response,
      refusal: () => undefined,
      log: quietLogger,
    });
  return { link, start };
}

test('a declaration lasts over restarts, until the replica responds or the outage ends', async () => {
  const { link, start } = region();
  await (await start()).declareGone(other.name);
  const neighbours = await start();
  expect(await neighbours.attemptsOf(other)).toEqual({});
  link.response = { token: { state: 'claimed' } };
  expect(await neighbours.attemptsOf(other)).toEqual(link.response);
  link.response = undefined;
  expect(await neighbours.attemptsOf(other)).toBeUndefined();
  await neighbours.declareGone(other.name);
  await neighbours.forget();
  expect(await (await start()).attemptsOf(other)).toBeUndefined();
});

test.each([
  ['refused', 'refused'],
  ['open', 'open'],
  ['claimed', 'open'],
] as const)('a login that was %s still counts when its replica is gone', async (state, counted) => {
  const { link, start } = region();
  link.response = { token: { state } };
  await (await start()).attemptsOf(other);
  link.response = undefined;
  const neighbours = await start();
  await neighbours.declareGone(other.name);
  expect(await neighbours.attemptsOf(other)).toEqual({ token: { state: counted } });
});

test('a learner takes part in HSM logins only if its region has no replica', () => {
  const members = [
    { kind: 'replica', region: 'west' },
    { kind: 'learner', region: 'east' },
    { kind: 'learner', region: 'west' },
    { kind: 'voter', region: 'east' },
  ] as const;
  expect(outageLoginMembers(members)).toEqual(members.slice(0, 2));
});
