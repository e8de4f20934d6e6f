import { expect, test } from 'vitest';
import type { Payload } from '../../src/lib/index.ts';
import { run } from './fake-io.ts';

const serving = { healthy: true, sealState: 'unsealed' };
const isolated = {
  node: 1,
  members: [
    { node: 1, name: 'a', role: 'replica', outage: true, ...serving },
    { node: 2, name: 'b', role: 'unreachable' },
  ],
};
const majority = {
  node: 2,
  members: [
    { node: 1, name: 'a', role: 'unreachable', source: 2, lastContactMs: 240_000 },
    { node: 2, name: 'b', role: 'leader', ...serving },
  ],
};
const list = (addresses: string) =>
  run(['operator', 'members', 'list', '--address', addresses], {
    'cluster.status': (_: Payload, options?: object) =>
      options && 'address' in options && options.address === 'b:8200' ? majority : isolated,
  });

test('members are listed as a node with a leader sees them, with the last contact of the others', async () => {
  const { out, err } = await list('a:8200,b:8200');
  expect(out).toMatch(/a +unreachable +unknown +unknown +unknown .* b +4m ago/);
  expect(err).toBe('');
});

test('an isolated node says that it is cut off, and does not show an unknown age as zero', async () => {
  const { out, err } = await list('a:8200');
  expect(out).toMatch(/a +replica +0 +0 +unknown .*cut off or catching up/);
  expect(err).toContain('view of a, which reaches no leader');
});
