import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { chromiumPath } from '../harness/chromium.ts';
import { type ConsoleFixture, startConsole, timeout } from './browser.ts';

const HOUR_MS = 3_600_000;
let fixture: ConsoleFixture;

// The responses are simulated, because real ones would need hours of history, and a node that falls behind.
describe.skipIf(chromiumPath === undefined)('the charts of the console', { timeout }, () => {
  beforeAll(async () => {
    fixture = await startConsole();
  });
  afterAll(() => fixture?.[Symbol.asyncDispose]());

  it.each([false, true])('count each audit record once (dark: %s)', async (isDark) => {
    const visitor = await fixture.visitor(fixture.tls.vault.rootToken, { isDark });
    const { page } = visitor;
    const records = Array.from({ length: 200 }, (_, at) => ({
      sequence: 200 - at,
      correlationId: `${at}`,
      timeMs: Date.now() - Math.round((at / 200) ** 2 * 40 * HOUR_MS),
      record: '{}',
      name: 'ana',
      displayName: 'ana',
      operation: 'kv.get',
      namespace: '',
      path: 'secret/data/shop/db',
      secretPath: 'secret/shop/db',
      remoteAddress: '127.0.0.1',
      error: at % 10 === 0 ? 'auth.permission-denied' : '',
    }));
    const json = { records, isPartial: false, missingBeforeMs: 0, knowsNames: true };
    await page.route('**/audit.search', (route) => route.fulfill({ json }));
    await visitor.open('/ui/audit');
    const chart = page.getByRole('figure', { name: '200 records, 1 hour per bar' });
    const text = (await chart.getByRole('img').getAttribute('aria-label')) ?? '';
    const sum = (pattern: RegExp) =>
      [...text.matchAll(pattern)].reduce((all, [, count]) => all + Number(count), 0);
    expect([sum(/: (\d+)/g), sum(/(\d+) failed/g)]).toEqual([200, 20]);
    // The newest hour is the busiest, so its bar fills the chart.
    const bar = await chart.locator('.bars > :last-child > :first-child').boundingBox();
    expect(bar?.y).toBeCloseTo((await chart.getByRole('img').boundingBox())?.y ?? 0, -1);
    expect([...(await visitor.faults()), ...visitor.complaints]).toEqual([]);
  });

  it("remember a node's lag after it has caught up", async () => {
    const visitor = await fixture.visitor(fixture.tls.vault.rootToken);
    let lagMs = 3400;
    const node = { node: 1, name: 'n1', region: 'fra', kind: 'voter', role: 'follower' };
    const state = { healthy: true, reason: '', version: '1', lagEntries: 0, certificateEndsMs: 0 };
    await visitor.page.route('**/cluster.status', (route) =>
      route.fulfill({
        json: { node: 1, regions: [], members: [{ ...node, ...state, lagMs }] },
      }),
    );
    await visitor.open('/ui/nodes');
    const line = visitor.page.getByRole('img', { name: 'Highest recent sample: 3.4 s' });
    await line.waitFor();
    lagMs = 0;
    await line.locator('path[d^="M0 0h0L"][d$=" 20"]').waitFor();
    expect([...(await visitor.faults()), ...visitor.complaints]).toEqual([]);
  });
});
