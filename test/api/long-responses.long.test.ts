// biome-ignore-all assist/source/organizeImports: work is counted in what is loaded after the first of these.
import { workByTurn } from '../harness/count-work.ts';
import { expect, it } from 'vitest';
import { metricsAsJson } from '../../src/api/http/vault-api/metrics-json.ts';
import { plugins } from '../../src/server/plugins.ts';
import { promMetrics } from '../../src/lib/telemetry/index.ts';
import { startHttpVault } from './http/http-vault.ts';

/** A node sends no heartbeats while it builds an answer, so it must spread long ones over turns of the event loop. */
async function expectSpread(build: () => Promise<unknown>): Promise<void> {
  const { total, longest } = await workByTurn(build);
  expect(longest / total).toBeLessThan(0.4);
}

it('the first help and the OpenAPI document leave time for heartbeats', async () => {
  await using http = await startHttpVault(plugins().filter(({ type }) => type !== 'kv'));
  const headers = new Map([['x-vault-token', [http.vault.rootToken]]]);
  for (const target of ['/v1/secret/data/a?help=1', '/v1/sys/internal/specs/openapi']) {
    const request = { method: 'GET', target, headers, body: Buffer.alloc(0) };
    // `http.ask` would parse the answer, which would count as work.
    await expectSpread(async () => {
      const answer = await http.face.answer(request, '127.0.0.1:1', new AbortController().signal);
      expect(answer.status).toBe(200);
    });
  }
});

it('the metrics of many operations and several processes leave time for heartbeats', async () => {
  const [main, worker] = [promMetrics(), promMetrics()];
  for (const metrics of [main, worker]) {
    const buckets = Array.from({ length: 14 }, (_, at) => at + 1);
    const seconds = metrics.histogram({ name: 'own_seconds', help: '-', labels: ['by'], buckets });
    for (let at = 0; at < 600; at++) seconds.observe(1, { by: `operation ${at}` });
  }
  const exported = await worker.json();
  main.addFrom(async () => [exported]);
  const text = await main.text();
  await expectSpread(() => main.text());
  await expectSpread(() => metricsAsJson(text, 0));
});
