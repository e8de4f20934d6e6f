import { expect, test } from 'vitest';
import { StrongroomError } from '../../../src/lib/index.ts';
import { promMetrics, RequestMetrics } from '../../../src/lib/telemetry/index.ts';

test('requests are counted by operation and outcome, timed, and shown while they run', async () => {
  const metrics = promMetrics();
  const requests = new RequestMetrics(metrics);
  requests.inFlight(7);
  requests.of('kv.get').finished(0.3, undefined);
  requests.refused('kv.get', new Error('of no known kind'));
  const text = await metrics.text();
  for (const name of ['vault_requests_in_flight', 'api_in_flight_calls'])
    expect(text).toContain(`\nstrongroom_${name} 7\n`);
  for (const line of [
    'requests_total{operation="kv.get",outcome="ok"} 1',
    'requests_total{operation="kv.get",outcome="node.internal"} 1',
    'request_seconds_bucket{le="0.25",operation="kv.get"} 0',
    'request_seconds_bucket{le="0.5",operation="kv.get"} 1',
    'request_seconds_count{operation="kv.get"} 1',
  ])
    expect(text).toContain(`\nstrongroom_vault_${line}\n`);
});

test("fetches and refusals are counted from 0, and only the vault's own failures count against it", async () => {
  const metrics = promMetrics();
  const requests = new RequestMetrics(metrics);
  const shown = async () =>
    (await metrics.text())
      .split('\n')
      .filter((line) => /^strongroom_(?:fetches|unauthorised)_total/.test(line))
      .map((line) => line.replace(/^strongroom_|"/g, ''));
  const none = (await shown()).map((line) => line.split(' ')[1]);
  expect(none).toEqual(['0', '0', '0', '0', '0', '0']);
  requests.of('kv.get').finished(0.1, undefined);
  requests.of('kv.get').finished(0.1, new StrongroomError('auth.permission-denied', 'No'));
  requests.of('kv.put').finished(0.1, new StrongroomError('auth.bad-token', 'No'));
  requests.of('kv1.get').finished(0.1, new StrongroomError('seal.sealed', 'Sealed'));
  requests.refused('kv.get', new StrongroomError('request.overloaded', 'Full'));
  expect(await shown()).toEqual([
    'fetches_total{outcome=ok} 1',
    'fetches_total{outcome=refused} 1',
    'fetches_total{outcome=failed} 2',
    'unauthorised_total{code=auth.permission-denied} 1',
    'unauthorised_total{code=auth.bad-token} 1',
    'unauthorised_total{code=auth.wrong-credentials} 0',
  ]);
  expect(await metrics.text()).toContain('\nstrongroom_fetch_seconds_count 1\n');
});
