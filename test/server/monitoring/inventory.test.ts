import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { type PromMetrics, promMetrics, quietLogger } from '../../../src/lib/telemetry/index.ts';
import { kmipEngine } from '../../../src/plugins/engines/index.ts';
import { inventoryRun } from '../../../src/server/monitoring/inventory.ts';
import type { Foundation } from '../../../src/server/node/foundation.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';
import { json, startVault, type VaultFixture } from '../../harness/vault.ts';

const DAY_MS = 86_400_000;
const KEY = Buffer.alloc(32, 7);

let v: VaultFixture;
let receiver: Awaited<ReturnType<typeof listen>>;
beforeEach(async () => {
  [v, receiver] = await Promise.all([startVault({ plugins: [kmipEngine()] }), listen()]);
  await v.call('kv.putMetadata', {
    mount: 'secret',
    path: 'partner',
    deleteVersionAfterMs: 60 * DAY_MS,
    customMetadata: { entries: { owner: '<b>Ann</b>' }, remove: [] },
  });
  await v.call('kv.put', { mount: 'secret', path: 'partner', data: json({ key: 'geheim' }) });
});
afterEach(async () => {
  receiver.server.close();
  await v[Symbol.asyncDispose]();
});

async function listen() {
  const messages: { readonly headers: IncomingHttpHeaders; readonly body: string }[] = [];
  const state = { status: 204, refused: 0 };
  const server = createServer((request, answer) => {
    void text(request).then((body) => {
      if (state.status === 204) messages.push({ headers: request.headers, body });
      else state.refused++;
      answer.writeHead(state.status).end();
    });
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  return { server, messages, state, to: `http://127.0.0.1:${port}/hook` };
}

/** The values of a gauge for Prometheus, by its labels. */
async function shown(metrics: PromMetrics, name: string) {
  const lines = (await metrics.text()).matchAll(/^(\w+)\{(.*)\} (\S+)$/gm);
  const own = [...lines].filter(([, metric]) => metric === name);
  return Object.fromEntries(own.map(([, , labels = '', value]) => [labels, Number(value)]));
}

/** The inventory's job of a node that leads or stops leading, which runs once a minute. */
async function inventoryOf(metrics = promMetrics()) {
  const state = { isLeader: true };
  const listeners: ((leads: boolean) => void)[] = [];
  const signingKeyFile = join(temporaryFolder(), 'key');
  writeFileSync(signingKeyFile, KEY.toString('base64'));
  const hook = { name: 'ops', to: receiver.to, signingKeyFile, namespace: '' };
  const foundation = {
    config: { inventory: { webhooks: [hook] } },
    participation: {
      isLeader: () => state.isLeader,
      onLeading: (listener: (leads: boolean) => void) => void listeners.push(listener),
    },
    clock: v.clock,
    log: quietLogger,
    metrics,
  };
  const once = await inventoryRun(
    foundation as unknown as Foundation,
    { barrier: v.barrier },
    v.inventory,
  );
  const leads = (isLeader: boolean) => {
    state.isLeader = isLeader;
    for (const listener of listeners) listener(isLeader);
  };
  return { metrics, leads, look: () => once(new AbortController().signal) };
}

const look = async () => (await inventoryOf()).look();

it('a receiver gets one signed warning without the value before a secret expires', async () => {
  await look();
  expect(receiver.messages).toEqual([]);
  v.clock.advance(50 * DAY_MS);
  receiver.state.status = 503;
  await look();
  expect(receiver.state.refused).toBeGreaterThan(0);
  receiver.state.status = 204;
  await look();
  await look();
  expect(receiver.messages).toHaveLength(1);
  const [{ headers, body } = { headers: {}, body: '' }] = receiver.messages;
  const endsAtMs = v.clock.wallMs() + 10 * DAY_MS;
  expect(JSON.parse(body)).toEqual({
    webhook: 'ops',
    event: 'ending',
    endings: [
      {
        kind: 'secret',
        namespace: '',
        path: 'secret/partner',
        name: '',
        owner: '<b>Ann</b>',
        endsAtMs: Math.floor(endsAtMs / 1000) * 1000,
        within: '14d',
      },
    ],
  });
  const signed = [headers['webhook-id'], headers['webhook-timestamp'], body].join('.');
  const mac = createHmac('sha256', KEY).update(signed).digest('base64');
  expect(headers['webhook-signature']).toBe(`v1,${mac}`);
});

it("the inventory's counts are exported only by a leader that has counted them", async () => {
  const { metrics, look, leads } = await inventoryOf();
  const secrets = () => shown(metrics, 'strongroom_secrets');
  expect(await secrets()).toEqual({});
  await look();
  expect(await secrets()).toEqual({
    'age="30d"': 1,
    'age="90d"': 0,
    'age="1y"': 0,
    'age="older"': 0,
  });
  expect(await shown(metrics, 'strongroom_reach_secrets')).toMatchObject({ 'quantile="1"': 1 });
  const ending = { 'kind="secret",within="14d"': 0, 'kind="token",within="2d"': 0 };
  expect(await shown(metrics, 'strongroom_ending_soon')).toMatchObject(ending);
  leads(false);
  expect(await secrets()).toEqual({});
  await look();
  expect(await secrets()).toEqual({});
  v.clock.advance(50 * DAY_MS);
  leads(true);
  expect(await secrets()).toEqual({});
  await look();
  expect(await secrets()).toMatchObject({ 'age="30d"': 0, 'age="90d"': 1 });
  expect(await shown(metrics, 'strongroom_ending_soon')).toMatchObject({
    'kind="secret",within="14d"': 1,
  });
});

it.each(['', 'tenant'])(
  'a KMIP certificate in the namespace "%s" warns from 30 days ahead until it is revoked',
  async (namespace) => {
    if (namespace !== '') await v.call('namespace.create', { path: namespace });
    const at = { mount: 'kmip', scope: 'shop', role: 'db' };
    await v.call('namespace.mount', { path: 'kmip', type: 'kmip' }, { namespace });
    await v.call(
      'kmip.putConfig',
      { mount: 'kmip', defaultTlsClientTtlMs: 365 * DAY_MS },
      { namespace },
    );
    await v.call('kmip.putScope', { mount: 'kmip', scope: 'shop' }, { namespace });
    await v.call('kmip.putRole', at, { namespace });
    const { serialNumber } = await v.call('kmip.generateCredential', at, { namespace });
    const { metrics, look } = await inventoryOf();
    v.vault.start();
    const warnings = async () => {
      // A tenant becomes due in a background job, which needs the clock to run.
      v.clock.advance(1000);
      await look();
      const series = Object.entries(await shown(metrics, 'strongroom_ending_soon'));
      const { endings } = await v.call('inventory.listEnding', {}, { namespace });
      return [
        ...series.flatMap(([labels, count]) => (count > 0 ? [labels] : [])),
        ...endings.map(({ name }) => name),
      ];
    };
    v.clock.advance(334 * DAY_MS);
    await expect.poll(warnings).toEqual([]);
    v.clock.advance(2 * DAY_MS);
    await expect
      .poll(warnings)
      .toEqual(['kind="kmip-certificate",within="30d"', 'KMIP client shop/db']);
    v.clock.advance(40 * DAY_MS);
    await expect
      .poll(warnings)
      .toEqual(['kind="kmip-certificate",within="2d"', 'KMIP client shop/db']);
    await v.call('kmip.generateCredential', at, { namespace });
    expect(await warnings()).toContain('KMIP client shop/db');
    await v.call('kmip.revokeCredential', { ...at, serialNumber }, { namespace });
    await expect.poll(warnings).toEqual([]);
    v.clock.advance(3250 * DAY_MS);
    await expect.poll(warnings).toContain('KMIP CA');
    await v.call('kmip.deleteRole', at, { namespace });
    await expect.poll(warnings).toEqual([]);
  },
);
