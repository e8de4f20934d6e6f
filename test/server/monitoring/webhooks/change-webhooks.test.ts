import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import {
  createServer,
  type IncomingHttpHeaders,
  type IncomingMessage,
  type ServerResponse,
} from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { memoryBudget, StrongroomError, systemClock } from '../../../../src/lib/index.ts';
import { quietLogger, quietMetrics } from '../../../../src/lib/telemetry/index.ts';
import { kvEngine } from '../../../../src/plugins/engines/index.ts';
import { SystemRecords } from '../../../../src/server/cluster/records/system-records.ts';
import { openChangeWebhooks } from '../../../../src/server/monitoring/webhooks/change-webhooks.ts';
import type { Foundation } from '../../../../src/server/node/foundation.ts';
import { watchForNode } from '../../../../src/vault/index.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';
import { json, startVault, type VaultFixture } from '../../../harness/vault.ts';

const KEY = Buffer.alloc(32, 7);

interface Message {
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

let v: VaultFixture;
let receiver: Awaited<ReturnType<typeof listen>>;

beforeEach(async () => {
  [v, receiver] = await Promise.all([startVault(), listen()]);
});
afterEach(async () => {
  receiver.server.close();
  await v[Symbol.asyncDispose]();
});

/** A receiver of notifications, which can simulate errors. */
async function listen() {
  const messages: Message[] = [];
  const state = { status: 204, refused: 0, onMissed: () => Promise.resolve<unknown>(undefined) };
  const take = async (request: IncomingMessage, answer: ServerResponse) => {
    const body = await text(request);
    if (body.includes('"missed"')) await state.onMissed();
    if (state.status === 204) messages.push({ headers: request.headers, body });
    else state.refused++;
    answer.writeHead(state.status).end();
  };
  const server = createServer((request, answer) => void take(request, answer));
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  return { server, messages, state, to: `http://127.0.0.1:${port}/hook` };
}

const watch: Parameters<typeof openChangeWebhooks>[1] = (asked) =>
  watchForNode(v.backend, [kvEngine()], asked);

/** Sends notifications like the leader. */
async function report(path = 'secret/app', changes = watch, leads = true) {
  const signingKeyFile = join(temporaryFolder(), 'key');
  writeFileSync(signingKeyFile, `whsec_${KEY.toString('base64')}\n`);
  const hook = { name: 'deploy', to: receiver.to, signingKeyFile, namespace: '', path };
  const records = new SystemRecords(v.store, (tx, signal) => v.backend.commit(tx, signal));
  const foundation = {
    config: { changes: { webhooks: [hook] } },
    participation: { isLeader: () => leads, onLeading: () => () => {} },
    store: v.store,
    records,
    clock: systemClock,
    log: quietLogger,
    metrics: quietMetrics,
  };
  const telling = await openChangeWebhooks(foundation as unknown as Foundation, changes);
  await expect.poll(() => records.get('changes/told/deploy') !== undefined).toBe(true);
  return telling;
}

const put = (path: string, password = 'geheim') =>
  v.call('kv.put', { mount: 'secret', path, data: json({ password }) });
const paths = () =>
  receiver.messages.flatMap(({ body }) =>
    (JSON.parse(body) as { changes: { path: string }[] }).changes.map(({ path }) => path),
  );

it('a webhook gets a signed message without the value for a change, and none for other paths', async () => {
  await using _ = await report();
  await put('other/db');
  await put('app/db');
  await expect.poll(paths).toEqual(['app/db']);
  const [{ headers, body } = { headers: {}, body: '' }] = receiver.messages;
  expect(JSON.parse(body)).toMatchObject({
    webhook: 'deploy',
    below: 'secret/app',
    changes: [{ event: 'put', path: 'app/db', version: 1 }],
  });
  expect(body).not.toContain('geheim');
  const signed = [headers['webhook-id'], headers['webhook-timestamp'], body].join('.');
  const mac = createHmac('sha256', KEY).update(signed).digest('base64');
  expect(headers['webhook-signature']).toBe(`v1,${mac}`);
});

it('a webhook gets the messages that it did not accept, also from the next leader, and none twice', async () => {
  {
    await using _ = await report();
    await put('app/first');
    await expect.poll(paths).toEqual(['app/first']);
    receiver.state.status = 503;
    await put('app/second');
    await expect.poll(() => receiver.state.refused).toBeGreaterThan(0);
  }
  await put('app/third');
  receiver.state.status = 204;
  await using _ = await report();
  await expect.poll(paths).toEqual(['app/first', 'app/second', 'app/third']);
});

it('an idle follower retains the changes that a webhook has not got, and sends them when it leads', async () => {
  await (await report())[Symbol.asyncDispose]();
  {
    await using _follower = await report('secret/app', watch, false);
    await put('app/db');
    for (let at = 0; at < 40; at++) await put(`other/${at}`, 'x'.repeat(100_000));
    memoryBudget.release();
  }
  await using _ = await report();
  await expect.poll(paths).toEqual(['app/db']);
});

it('a webhook is notified when changes were missed, because they are not retained forever', async () => {
  let isAway = true;
  const changes: typeof watch = (asked) => {
    if (!isAway) return watch(asked);
    isAway = false;
    throw new StrongroomError('store.compacted', 'Changes up to 7 are no longer available');
  };
  receiver.state.onMissed = () => put('app/meanwhile');
  await using _ = await report('secret/app', changes);
  await put('app/db');
  await expect.poll(paths).toEqual(['', 'app/meanwhile', 'app/db']);
  expect(receiver.messages[0]?.body).toContain('"event":"missed"');
});
