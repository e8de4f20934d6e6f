import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { quietMetrics } from '../../../src/lib/telemetry/index.ts';
import { type EmergencyEvent, emergency, userpass } from '../../../src/plugins/auth/index.ts';
import { openApprovalWebhooks } from '../../../src/server/monitoring/webhooks/approval-webhooks.ts';
import type { Plugin, RecordKind } from '../../../src/vault/index.ts';
import { type HttpVault, startHttpVault } from '../../api/http/http-vault.ts';

const DAY_MS = 86_400_000;
const help = 'path "auth/emergency/+/db-admin*" { capabilities = ["update"] }';

let http: HttpVault;
let receiver: Server;
let isAway = false;
const heard: EmergencyEvent[] = [];
const counted: string[] = [];
const tokens: Record<string, string> = {};

beforeAll(async () => {
  receiver = createServer((request, response) => {
    const parts: Buffer[] = [];
    request.on('data', (part: Buffer) => parts.push(part));
    request.on('end', () => {
      if (!isAway) heard.push(JSON.parse(Buffer.concat(parts).toString()) as EmergencyEvent);
      response.writeHead(isAway ? 503 : 204).end();
    });
  });
  await new Promise<void>((done) => receiver.listen(0, '127.0.0.1', done));
  const { port } = receiver.address() as AddressInfo;
  const to = `http://127.0.0.1:${port}/hook`;
  const counter = { add: (by: number, { event = '' } = {}) => by > 0 && counted.push(event) };
  const metrics = { ...quietMetrics, counter: () => counter as never };
  const outlets = await openApprovalWebhooks(
    [{ name: 'on-call', to, insecurePlaintext: false }],
    metrics,
  );
  http = await startHttpVault([userpass(), endedTwice(emergency(outlets.emergency))]);
  const call = (name: string, asked: object) => http.vault.call(name, { ...asked });
  await call('namespace.enableAuth', { path: 'userpass', type: 'userpass' });
  await call('namespace.enableAuth', { path: 'emergency', type: 'emergency' });
  await call('policy.put', { name: 'help', policy: help });
  for (const user of ['ana', 'bob']) {
    const given = { password: 'right', token_policies: 'help', token_ttl: '700h' };
    await http.ask(`POST /v1/auth/userpass/users/${user}`, given);
    const line = `POST /v1/auth/userpass/login/${user}`;
    tokens[user] = (await http.ask(line, { password: 'right' })).json.auth.client_token;
  }
  await http.ask('POST /v1/auth/emergency/role/db-admin', { policies: 'help', ttl: '30m' });
  http.vault.vault.start();
});
afterAll(async () => {
  await http[Symbol.asyncDispose]();
  receiver.closeAllConnections();
  await new Promise((done) => receiver.close(done));
});

/** Simulates an answer that arrives so late that an ended request was processed again in the meantime. */
function endedTwice(plugin: Plugin): Plugin {
  const twice = Object.entries(plugin.records ?? {}).map(([name, kind]): [string, RecordKind] => {
    if (kind.ended === undefined || name === 'notice') return [name, kind];
    const end: NonNullable<RecordKind['ended']> = async (...asked) => await kind.ended?.(...asked);
    const ended: typeof end = async (...asked) => {
      await Promise.all([end(...asked), end(...asked)]);
      await end(...asked);
    };
    return [name, { ...kind, ended }];
  });
  return { ...plugin, records: Object.fromEntries(twice) };
}

const as = async (who: string, path: string, body: object) => {
  const headers = { 'x-vault-token': tokens[who] ?? '' };
  return (await http.ask(`POST /v1/auth/emergency/${path}`, body, headers)).json;
};
/** Repeated events are identical, including their time, so that receivers can recognise them. */
const eventsOf = (id: string) => {
  const shown = heard.filter((one) => one.id === id);
  return [...new Map(shown.map((one) => [`${one.event} ${one.atMs}`, one.event])).values()];
};

/** Advances the vault's clock until these events have arrived. */
async function hears(id: string, events: readonly string[]): Promise<void> {
  const wanted = [...events].sort();
  const isHeard = () => JSON.stringify(eventsOf(id).sort()) === JSON.stringify(wanted);
  while (!isHeard()) {
    http.vault.clock.advance(1_000);
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
}

it('each emergency step is reported and counted once, and missing reviews are reported daily', async () => {
  const { id, key } = (await as('ana', 'ask/db-admin', { reason: 'Ticket 4711' })).data;
  await hears(id, ['requested']);
  expect(heard[0]).toMatchObject({
    role: 'db-admin',
    reason: 'Ticket 4711',
    mount: 'auth/emergency',
    approvals: 1,
    approvedBy: [],
  });
  expect(JSON.stringify(heard)).not.toContain(key);
  await as('bob', `approve/db-admin/${id}`, {});
  await as('', 'login', { id, key });
  const begun = ['requested', 'approved', 'used'];
  await hears(id, begun);
  http.vault.clock.nowMs += 30 * 60_000;
  await hears(id, [...begun, 'ended', 'to-review']);
  http.vault.clock.nowMs += DAY_MS;
  await hears(id, [...begun, 'ended', 'to-review', 'to-review']);
  await as('bob', `review/db-admin/${id}`, { note: 'Fine' });
  http.vault.clock.nowMs += DAY_MS;
  const all = [...begun, 'ended', 'to-review', 'to-review', 'reviewed'];
  await hears(id, all);
  expect([...counted].sort()).toEqual([...all].sort());
});

it('an unreachable receiver delays no request, and later gets the events that it missed', async () => {
  isAway = true;
  const { id } = (await as('ana', 'ask/db-admin', { reason: 'Again' })).data;
  expect((await as('bob', `approve/db-admin/${id}`, {})).data.state).toBe('approved');
  while (counted.filter((one) => one === 'approved').length < 2) {
    http.vault.clock.advance(1_000);
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
  expect(eventsOf(id)).toEqual([]);
  isAway = false;
  await hears(id, ['requested', 'approved']);
});
