import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { deferred, Networks } from '../../../../src/lib/index.ts';
import { kvEngine, kvKinds, RotationHooks } from '../../../../src/plugins/engines/index.ts';
import {
  decodeRecord,
  encodeRecord,
  mountsOf,
  ROOT_NAMESPACE,
} from '../../../../src/vault/index.ts';
import { changeStored } from '../../../harness/change-stored.ts';
import { json, parsed, startVault, type VaultFixture } from '../../../harness/vault.ts';

const HOUR_MS = 3_600_000;
const at = { mount: 'secret', path: 'team/db' };
const items = (...names: string[]) => ({ items: names });

interface Asked {
  readonly action: string;
  readonly id: string;
  readonly order?: number;
  readonly secret: string;
  readonly data: Record<string, unknown>;
  readonly current: Record<string, unknown>;
}
interface Reply {
  readonly status?: number;
  readonly body?: string;
}

let v: VaultFixture;
let site: Server;
let folder: string;
let origin: string;
const counts = { done: 0, failed: 0 };
/** Requests to the hook, in order. */
let asked: (Asked & { readonly headers: IncomingMessage['headers']; readonly text: string })[] = [];
let reply: (one: Asked) => Reply | Promise<Reply> = () => ({});

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'strongroom-hook-'));
  site = createServer((request, answer) => {
    const pieces: Buffer[] = [];
    request.on('data', (piece: Buffer) => pieces.push(piece));
    request.on('end', () => {
      const text = Buffer.concat(pieces).toString();
      const one = JSON.parse(text) as Asked;
      asked.push({ ...one, headers: request.headers, text });
      void Promise.resolve(reply(one)).then(({ status = 200, body = '' }) =>
        answer.writeHead(status).end(body),
      );
    });
  }).listen(0, '127.0.0.1');
  await once(site, 'listening');
  origin = `http://127.0.0.1:${(site.address() as AddressInfo).port}`;
});
afterAll(() => {
  site.close();
  rmSync(folder, { recursive: true });
});

/** A program that is listed in a node's configuration. */
function program(name: string, text: string) {
  const path = join(folder, name);
  writeFileSync(path, text);
  chmodSync(path, 0o700);
  return { name, path };
}

async function start(allowAddresses: readonly string[] = ['127.0.0.1']) {
  const hooks = new RotationHooks({
    programs: [
      program('keep', `#!/bin/sh\ncat >> ${folder}/told\nenv > ${folder}/environment\n`),
      program('refuse', '#!/bin/sh\necho \'{"code": "history"}\'\nexit 1\n'),
      program('sleep', '#!/bin/sh\nsleep 60 &\nsleep 60\n'),
      program('flood', '#!/bin/sh\nexec yes\n'),
      program('leave', '#!/bin/sh\nsetsid sleep 20 &\nexit 0\n'),
    ],
  });
  asked = [];
  reply = () => ({});
  Object.assign(counts, { done: 0, failed: 0 });
  v = await startVault({
    allowAddresses: new Networks(allowAddresses),
    kv: { hooks, countRotation: (result) => counts[result]++ },
  });
  await v.call('kv.put', { ...at, data: json({ user: 'app', password: 'first', port: 5432 }) });
}
beforeEach(() => start());
afterEach(() => v[Symbol.asyncDispose]());

const put = (settings: object) => v.call('kv.putRotation', { ...at, ...settings });
const run = () => v.call('kv.runRotation', at);
const state = () => v.call('kv.getRotationState', at);
const read = async () => {
  const { data } = await v.call('kv.get', at);
  return parsed(data) as Record<string, unknown>;
};
const whyNot = (work: Promise<unknown>) =>
  work.then(
    () => 'ok',
    (error: Error) => error.message,
  );

/** Runs the worker until the condition holds. */
async function until(isSo: () => Promise<boolean>): Promise<void> {
  while (!(await isSo())) {
    v.clock.advance(1_000);
    await new Promise((resolve) => setImmediate(resolve));
  }
}

describe('a rotation', () => {
  it('gives a field a new value on request, and leaves everything else unchanged', async () => {
    await v.call('kv.put', {
      ...at,
      data: Buffer.from('{"password":"x","id":12345678901234567890}'),
    });
    await put({});
    await run();
    const { data } = await v.call('kv.get', at);
    const text = Buffer.from(data as Uint8Array).toString();
    expect(text).toMatch(/^\{"password":"[\w-]{32}","id":12345678901234567890\}$/);
    expect(await state()).toMatchObject({ phase: 'resting', lastRotationAtMs: v.clock.nowMs });
    expect(counts).toEqual({ done: 1, failed: 0 });
  });

  it('runs by itself each time it is due', async () => {
    await put({ rotationPeriodMs: HOUR_MS });
    expect(await state()).toMatchObject({ nextRotationAtMs: v.clock.nowMs + HOUR_MS });
    v.vault.start();
    const seen = new Set([(await read())['password']]);
    for (const count of [2, 3]) {
      v.clock.advance(HOUR_MS);
      await until(async () => seen.add((await read())['password']).size === count);
    }
    expect(await state()).toMatchObject({ phase: 'resting' });
  });

  it('follows a password policy and a schedule, and refuses what it cannot do', async () => {
    const policy = 'length = 6\nrule "charset" { charset = "0123456789" }';
    await v.call('policy.putPassword', { name: 'pin', policy });
    await put({ fields: items('pin'), passwordPolicy: 'pin', rotationSchedule: '0 3 * * 1' });
    await run();
    expect(await read()).toMatchObject({
      pin: expect.stringMatching(/^\d{6}$/),
      password: 'first',
    });
    const next = new Date(Number((await state()).nextRotationAtMs));
    expect([next.getUTCDay(), next.getUTCHours()]).toEqual([1, 3]);
    const wrong: [object, string][] = [
      [{ rotationPeriodMs: 1000, rotationSchedule: '' }, '5 seconds or more'],
      [{ rotationSchedule: '0 0 31 2 *' }, 'a date that never occurs'],
      [{ hookUrl: 'ftp://a.example' }, 'not an HTTP URL'],
      [{ hookUrl: 'http://a.example' }, 'use https'],
      [{ hookUrl: 'https://me:pass@a.example' }, 'contains a password'],
      [{ hookProgram: 'rm' }, 'which has "keep", "refuse", "sleep", "flood"'],
      [{ hookProgram: 'keep', hookUrl: origin }, 'hook_program, not both'],
      [{ hookFields: items('user') }, 'needs a hook'],
      [{ graceMs: 1000 }, 'needs a hook'],
      [{ length: 4, passwordPolicy: '' }, 'length must be 8 to 100'],
      [{ fields: items('pin', 'pin') }, 'named twice'],
      [{ hookUrl: origin, hookKey: 'whsec_c2hvcnQ=' }, '24 to 64 bytes'],
    ];
    const before = await v.call('kv.getRotation', at);
    for (const [settings, why] of wrong) expect(await whyNot(put(settings))).toContain(why);
    expect(await v.call('kv.getRotation', at)).toEqual(before);
  });

  it('needs an existing secret, and is deleted with it', async () => {
    const other = { mount: 'secret', path: 'none' };
    expect(await v.codeOf('kv.putRotation', other)).toBe('kv.not-found');
    expect(await v.codeOf('kv.runRotation', at)).toBe('kv.rotation-not-found');
    await put({ rotationPeriodMs: HOUR_MS });
    expect(await v.call('kv.listRotations', { mount: 'secret', path: 'team/' })).toMatchObject({
      items: [{ key: 'db', phase: 'resting' }],
    });
    await v.call('kv.deleteMetadata', at);
    expect(await v.codeOf('kv.getRotation', at)).toBe('kv.rotation-not-found');
    expect(await v.codeOf('kv.getRotationState', at)).toBe('kv.rotation-not-found');
  });

  it('can only be set by callers who may read and change the secret, because the hook sees it', async () => {
    const rule = 'path "secret/rotation/*" { capabilities = ["create", "update"] }';
    const settings = { ...at, hookUrl: origin };
    const token = await v.tokenWith(rule);
    expect(await v.codeOf('kv.putRotation', settings, { token })).toBe('auth.permission-denied');
    const both = 'path "secret/data/team/*" { capabilities = ["read", "update"] }';
    const owner = await v.tokenWith(`${rule}\n${both}`);
    expect(await v.codeOf('kv.putRotation', settings, { token: owner })).toBe('ok');
  });
});

describe('a hook over HTTP', () => {
  it('sets and tries the new value before anybody reads it, and later retires the old one', async () => {
    let seenBefore: unknown;
    reply = (one) => {
      if (one.action === 'test') void read().then(({ password }) => (seenBefore = password));
      return {};
    };
    const { hookKey } = await put({ hookUrl: `${origin}/db`, graceMs: HOUR_MS });
    await run();
    const { password } = await read();
    expect(seenBefore).toBe('first');
    const data = { user: 'app', password, port: 5432 };
    const current = { ...data, password: 'first' };
    const secret = 'secret/team/db';
    expect(asked).toMatchObject([
      { action: 'set', secret, data, current },
      { action: 'test', secret, data, current },
    ]);
    v.vault.start();
    v.clock.advance(HOUR_MS);
    await until(() => Promise.resolve(asked.length === 3));
    expect(asked[2]).toMatchObject({ action: 'retire', data: current, current: data });
    // Verified like in any library for Standard Webhooks.
    const key = Buffer.from(String(hookKey).replace(/^whsec_/, ''), 'base64');
    for (const { headers, text } of asked) {
      const { 'webhook-id': id, 'webhook-timestamp': sentAt } = headers;
      const signed = createHmac('sha256', key)
        .update(`${String(id)}.${String(sentAt)}.${text}`)
        .digest('base64');
      expect(headers['webhook-signature']).toBe(`v1,${signed}`);
    }
    expect(JSON.stringify(await v.call('kv.getRotation', at))).not.toContain(String(hookKey));
  });

  it('retires each old value, even one whose grace period is not over when the next change is due', async () => {
    await put({ hookUrl: origin, graceMs: 3 * HOUR_MS, rotationSchedule: '0 * * * *' });
    v.vault.start();
    const sets = () => asked.filter(({ action }) => action === 'set');
    await until(() => Promise.resolve(sets().length === 4));
    const retired = asked
      .filter(({ action }) => action === 'retire')
      .map(({ data }) => data['password']);
    expect(retired.slice(0, 2)).toEqual(['first', sets()[0]?.data['password']]);
  });

  it('loses no field when the settings change during a rotation', async () => {
    await v.call('kv.put', { ...at, data: json({ password: 'first', pin: 'mine', key: 'k' }) });
    await put({ hookUrl: origin, fields: items('password', 'key') });
    reply = () => ({ status: 425 });
    expect(await whyNot(run())).toContain('it responded with 425');
    reply = () => ({});
    await put({ fields: items('password', 'pin') });
    await run();
    const set = asked.filter(({ action }) => action === 'set').at(-1);
    expect(await read()).toEqual(set?.data);
  });

  it('replaces a field that is an object as a whole', async () => {
    await put({ hookUrl: origin, fields: items(), hookFields: items('account') });
    for (const account of [{ id: 1, old: 2 }, { id: 3 }]) {
      reply = ({ action }) =>
        action === 'set' ? { body: JSON.stringify({ values: { account } }) } : {};
      await run();
      expect((await read())['account']).toEqual(account);
    }
  });

  it('does not begin after its window', async () => {
    await put({ hookUrl: origin, rotationSchedule: '0 3 * * *', rotationWindowMs: HOUR_MS });
    const due = Number((await state()).nextRotationAtMs);
    v.clock.advance(due - v.clock.nowMs + 5 * HOUR_MS);
    v.vault.start();
    await until(async () => Number((await state()).nextRotationAtMs) > due);
    expect(asked).toEqual([]);
  });

  it('says that its password policy is gone', async () => {
    const policy = 'length = 6\nrule "charset" { charset = "0123456789" }';
    await v.call('policy.putPassword', { name: 'pin', policy });
    await put({ passwordPolicy: 'pin', rotationPeriodMs: HOUR_MS });
    await v.call('policy.deletePassword', { name: 'pin' });
    expect(await whyNot(put({}))).toContain('password policy');
    v.clock.advance(HOUR_MS);
    v.vault.start();
    await until(async () => (await state()).phase === 'failed');
    expect((await state()).why).toContain('password policy');
  });

  it('may refuse to retire a value that it has retired before', async () => {
    await put({ hookUrl: origin });
    reply = ({ action, data }) => {
      const isGone = data['password'] === 'first' && asked.some((one) => one.action === 'retire');
      return { status: action === 'retire' || isGone ? 404 : 200 };
    };
    await run();
    await run();
    expect(await state()).toMatchObject({ phase: 'resting', failures: 0 });
  });

  it('is retried with the same id after a temporary failure', async () => {
    let isDown = true;
    reply = ({ action }) => {
      const status = action === 'set' && isDown ? 503 : 200;
      isDown = false;
      return { status };
    };
    await put({ hookUrl: origin });
    await run();
    const [first, second] = asked;
    expect([first?.action, second?.action]).toEqual(['set', 'set']);
    expect(second?.id).toBe(first?.id);
    expect(second?.headers['webhook-id']).toBe(first?.id);
  });

  it('restores the old value if the new one does not work', async () => {
    await put({ hookUrl: origin });
    const works = ({ data }: Asked) => data['password'] === 'first';
    reply = (one) =>
      one.action === 'test' && !works(one) ? { status: 422, body: '{"code":"no-login"}' } : {};
    expect(await whyNot(run())).toContain('it responded with 422 (no-login)');
    expect((await read())['password']).toBe('first');
    expect(asked.map((one) => [one.action, works(one)])).toEqual([
      ['set', false],
      ['test', false],
      ['set', true],
      ['retire', false],
    ]);
    expect(await state()).toMatchObject({ phase: 'failed', failures: 1 });
    expect(counts).toEqual({ done: 0, failed: 1 });
    reply = () => ({});
    await run();
    expect(await state()).toMatchObject({ phase: 'resting', failures: 0 });
  });

  it('may report a failure after it has succeeded, so the value is tested', async () => {
    await put({ hookUrl: origin });
    reply = ({ action }) => ({ status: action === 'set' ? 409 : 200 });
    await run();
    expect((await read())['password']).toBe(asked[0]?.data['password']);
  });

  it('may return its own values, which nobody gets before they are tested', async () => {
    await put({ hookUrl: origin, fields: items(), hookFields: items('user', 'password') });
    reply = ({ action }) =>
      action === 'set' ? { body: '{"values":{"user":"app2","password":"made","port":1}}' } : {};
    await run();
    expect(await read()).toEqual({ user: 'app2', password: 'made', port: 5432 });
    expect(asked[1]).toMatchObject({ action: 'test', data: { user: 'app2', password: 'made' } });
    reply = ({ action }) => (action === 'set' ? { body: '{"values":{"user":"app3"}}' } : {});
    expect(await whyNot(run())).toContain('no value for "password"');
    expect(await read()).toMatchObject({ user: 'app2' });
  });

  it('reveals no secret when it fails, whatever it answers', async () => {
    await put({ hookUrl: origin });
    reply = ({ data }) => ({ status: 400, body: JSON.stringify({ code: data['password'] }) });
    const why = await whyNot(run());
    expect(why).toContain('it responded with 400');
    for (const { data } of asked) expect(why).not.toContain(String(data['password']));
  });

  it("is not called on the node's own machine unless the configuration allows it", async () => {
    await v[Symbol.asyncDispose]();
    await start([]);
    await put({ hookUrl: origin });
    expect(await whyNot(run())).toMatch(/may not connect to its address.*rotation\.allowAddresses/);
    await put({ hookUrl: origin.replace('127.0.0.1', 'localhost') });
    expect(await whyNot(run())).toMatch(/may not connect to its address.*rotation\.allowAddresses/);
    expect(asked).toEqual([]);
  });
});

describe('a hook that is a program', () => {
  it('blocks nobody if it leaves a child process running', async () => {
    await put({ hookProgram: 'leave' });
    await run();
    expect(await state()).toMatchObject({ phase: 'resting' });
  });

  it("gets everything from its input, and nothing of the node's environment", async () => {
    process.env['OF_THE_NODE'] = 'secret';
    await put({ hookProgram: 'keep' });
    await run();
    delete process.env['OF_THE_NODE'];
    const shown = readFileSync(join(folder, 'told'), 'utf8').trim().split('\n');
    const { password } = await read();
    expect(shown.map((line) => JSON.parse(line) as Asked)).toMatchObject([
      { action: 'set', data: { password } },
      { action: 'test', data: { password } },
    ]);
    const environment = readFileSync(join(folder, 'environment'), 'utf8');
    expect(environment).not.toMatch(/OF_THE_NODE|HOME=/);
  });

  it('may refuse, and is stopped if it takes too long or prints too much', async () => {
    await put({ hookProgram: 'refuse' });
    expect(await whyNot(run())).toContain('it exited with status 1 (history)');
    await put({ hookProgram: 'flood' });
    expect(await whyNot(run())).toContain('its output is too long');
    await put({ hookProgram: 'sleep', hookTimeoutMs: 50 });
    expect(await whyNot(run())).toContain('it timed out');
    expect((await read())['password']).toBe('first');
  });
});

describe('rotations that come after others', () => {
  const order = ['ca', 'server', 'client'] as const;
  const settings = (path: string, after: readonly string[] = []) => ({
    mount: 'secret',
    path,
    hookUrl: `${origin}/${path}`,
    after: items(...after),
  });
  const stateOf = (path: string) => v.call('kv.getRotationState', { mount: 'secret', path });
  beforeEach(async () => {
    for (const path of order) {
      await v.call('kv.put', { mount: 'secret', path, data: json({ password: 'first' }) });
      const before = order[order.indexOf(path) - 1];
      await v.call('kv.putRotation', settings(path, before === undefined ? [] : [before]));
    }
  });

  it('follow one after the other, and stop where one fails', async () => {
    reply = ({ secret }) => ({ status: secret === 'secret/server' ? 422 : 200 });
    v.vault.start();
    await v.call('kv.runRotation', { mount: 'secret', path: 'ca' });
    await until(async () => (await stateOf('server')).phase === 'failed');
    expect(await stateOf('client')).toMatchObject({
      phase: 'waiting',
      waitsFor: 'server',
      why: expect.stringContaining('it responded with 422'),
    });
    const early = v.call('kv.runRotation', { mount: 'secret', path: 'client' });
    expect(await whyNot(early)).toContain('a preceding rotation has not finished: ');
    reply = () => ({});
    await until(async () => (await stateOf('client')).lastRotationAtMs !== 0);
    const done = asked.filter(({ action }) => action === 'test').map(({ secret }) => secret);
    expect(done.slice(-2)).toEqual(['secret/server', 'secret/client']);
    for (const path of order) expect(await stateOf(path)).toMatchObject({ phase: 'resting' });
  });

  it('keep the order that an older release has stored', async () => {
    await changeStored(v, async (storage) => {
      for await (const kv of mountsOf(storage, ROOT_NAMESPACE, 'kv'))
        for (const [path, after, paths] of [
          ['ca', [], ['server']],
          ['server', ['ca'], ['client']],
          ['client', ['server'], []],
        ] as const) {
          const stored = storage.get(kv.area(kvKinds.rotation), [path]) ?? new Uint8Array();
          const rotation = { ...decodeRecord<object>(stored), after };
          storage.put(kv.area(kvKinds.rotation), [path], encodeRecord(rotation));
          if (paths.length === 0) storage.delete(kv.area(kvKinds.rotationFollowers), [path]);
          else storage.put(kv.area(kvKinds.rotationFollowers), [path], encodeRecord({ paths }));
        }
    });
    const server = { mount: 'secret', path: 'server' };
    expect(await v.call('kv.getRotation', server)).toMatchObject({ after: ['ca'] });
    expect(await whyNot(v.call('kv.putRotation', settings('ca', ['client'])))).toContain('after');
    // Changing other settings doesn't affect it.
    await v.call('kv.putRotation', { ...server, length: 20 });
    await v.call('kv.move', { ...server, to: 'secret/moved' });
    expect(await v.call('kv.getRotation', { ...server, path: 'client' })).toMatchObject({
      after: ['moved'],
    });
    v.vault.start();
    await v.call('kv.runRotation', { mount: 'secret', path: 'ca' });
    await until(async () => (await stateOf('client')).lastRotationAtMs !== 0);
  });

  it('cannot form a cycle', async () => {
    const why = await whyNot(v.call('kv.putRotation', settings('ca', ['client'])));
    expect(why).toContain('the first entry of "after" comes after this one');
    const unknown = await whyNot(v.call('kv.putRotation', settings('ca', ['team/db'])));
    expect(unknown).toContain('has no rotation');
    // After one of them was removed, there is no cycle any more.
    await v.call('kv.putRotation', settings('server'));
    expect(await v.codeOf('kv.putRotation', settings('ca', ['client']))).toBe('ok');
  });
});

describe('a new value that some consumers try first', () => {
  const minutes = (count: number) => count * 60_000;
  const readBy = async (consumer: string) => {
    const { data } = await v.call('kv.get', at, { consumer });
    return (parsed(data) as { password: string }).password;
  };
  const canary = () => ({
    hookUrl: origin,
    graceMs: HOUR_MS,
    canaryConsumers: items('shop-1*'),
    canaryMs: minutes(10),
  });

  it('is read by them alone, and by all once the trial has passed', async () => {
    await put(canary());
    await run();
    const next = String(asked[0]?.data['password']);
    expect([await readBy('shop-17'), await readBy('shop-2')]).toEqual([next, 'first']);
    // Consumers that didn't have to get it yet don't count as late.
    await v.deliveries.store(v.deliveries.take(9), new AbortController().signal);
    const { holdings } = await v.call('drift.get', { path: 'secret/team/db' });
    expect(holdings).toMatchObject([{ lagging: false }, { lagging: false }]);
    expect(await state()).toMatchObject({ phase: 'trying' });
    expect(await v.codeOf('kv.runRotation', at)).toBe('kv.rotation-under-way');
    v.vault.start();
    v.clock.advance(minutes(9));
    await until(async () => (await readBy('shop-2')) === next);
    await until(() => Promise.resolve(counts.done === 1));
    expect(asked.map(({ action }) => action)).toEqual(['set', 'test']);
    v.clock.advance(HOUR_MS);
    await until(() => Promise.resolve(asked.at(-1)?.action === 'retire'));
    expect(asked.at(-1)?.data['password']).toBe('first');
  });

  it('is read in the same way through a link, also after the trial', async () => {
    const app = { mount: 'secret', path: 'team/app' };
    await v.call('kv.allowLink', { ...at, to: [app.path] });
    await v.call('kv.put', { ...app, data: json({}), links: { db: 'team/db#password' } });
    const linkedBy = async (consumer: string) =>
      (parsed((await v.call('kv.get', app, { consumer })).data) as { db: string }).db;
    await put(canary());
    await run();
    const next = String(asked[0]?.data['password']);
    expect([await linkedBy('shop-17'), await linkedBy('shop-2')]).toEqual([next, 'first']);
    const { currentVersion } = await v.call('kv.getMetadata', app);
    v.vault.start();
    v.clock.advance(minutes(9));
    await until(async () => (await linkedBy('shop-2')) === next);
    expect((await v.call('kv.getMetadata', app)).currentVersion).toBeGreaterThan(currentVersion);
  });

  it('is withdrawn automatically if a Prometheus query shows that they are unhealthy', async () => {
    let errors = '0';
    const prometheus = createServer((request, answer) => {
      const { searchParams, pathname } = new URL(request.url ?? '', origin);
      expect([pathname, searchParams.get('query')]).toEqual(['/api/v1/query', 'sum(errors)']);
      const result = [{ metric: {}, value: [1, errors] }];
      answer.end(JSON.stringify({ status: 'success', data: { resultType: 'vector', result } }));
    }).listen(0, '127.0.0.1');
    await once(prometheus, 'listening');
    const { port } = prometheus.address() as AddressInfo;
    const check = { canaryQuery: 'sum(errors)', canaryBound: '< 0.1' };
    await put({ ...canary(), canaryUrl: `http://127.0.0.1:${port}`, ...check });
    await run();
    const next = await readBy('shop-1');
    v.vault.start();
    v.clock.advance(minutes(1));
    errors = '3';
    await until(async () => (await readBy('shop-1')) === 'first');
    expect([next === 'first', await readBy('shop-2')]).toEqual([false, 'first']);
    expect(await state()).toMatchObject({
      phase: 'failed',
      why: expect.stringContaining('the query returned 3, expected < 0.1'),
    });
    await until(() => Promise.resolve(counts.failed === 1));
    prometheus.close();
  });

  it('is withdrawn on request', async () => {
    await put(canary());
    await run();
    reply = ({ action, data }) =>
      action === 'test' && data['password'] === 'first' && asked.length < 4 ? { status: 422 } : {};
    expect(await v.call('kv.takeBackRotation', at)).toMatchObject({ phase: 'failed' });
    expect([await readBy('shop-1'), await readBy('shop-2')]).toEqual(['first', 'first']);
    // The old value no longer worked, so it was set again.
    expect(asked.map(({ action }) => action)).toEqual(['set', 'test', 'test', 'set', 'test']);
    expect(asked[3]?.data['password']).toBe('first');
    expect(await v.codeOf('kv.takeBackRotation', at)).toBe('kv.rotation-under-way');
  });

  it('goes to all at once if the old one leaked, which then ends immediately', async () => {
    await put(canary());
    await run();
    const tried = await readBy('shop-1');
    await v.call('kv.runRotation', { ...at, leaked: true });
    const next = await readBy('shop-1');
    expect([tried, 'first']).not.toContain(next);
    expect(await readBy('shop-2')).toBe(next);
    v.vault.start();
    const retired = () => asked.filter(({ action }) => action === 'retire');
    await until(() => Promise.resolve(retired().length === 2));
    expect(retired().map(({ data }) => data['password'])).toEqual(['first', tried]);
    // The next value follows the settings.
    await run();
    expect(await readBy('shop-2')).toBe(next);
  });

  it('goes to the same share of all consumers each time', async () => {
    await put({ ...canary(), canaryConsumers: items(), canaryPercent: 20 });
    await run();
    const names = Array.from({ length: 200 }, (_, at) => `worker-${at}`);
    const first = async () => {
      const found = [];
      for (const name of names) if ((await readBy(name)) !== 'first') found.push(name);
      return found;
    };
    const chosen = await first();
    expect(chosen.length).toBeGreaterThan(20);
    expect(chosen.length).toBeLessThan(60);
    expect(await first()).toEqual(chosen);
  });
});

it('a slow hook does not block writes of the secret', async () => {
  const [begun, end] = [deferred<void>(), deferred<void>()];
  reply = async ({ action }) => {
    if (action !== 'set') return {};
    begun.resolve();
    await end.promise;
    return {};
  };
  await put({ hookUrl: origin });
  const running = run();
  await begun.promise;
  const reading = read();
  await v.call('kv.patch', { ...at, data: json({ port: 1 }) });
  end.resolve();
  await running;
  expect(await read()).toMatchObject({ port: 1, password: asked[0]?.data['password'] });
  await reading;
});

it('a rotation that is deleted during a change leaves both values in the secret', async () => {
  await put({ hookUrl: origin });
  reply = () => ({ status: 425 });
  await whyNot(run());
  expect(await v.codeOf('kv.deleteRotation', at)).toBe('kv.rotation-under-way');
  await v.call('kv.deleteRotation', { ...at, force: true });
  expect((await read())['password']).toBe('first');
  const { data } = await v.call('kv.get', { ...at, version: 2 });
  expect(parsed(data)).toMatchObject({ password: asked[0]?.data['password'], port: 5432 });
});

it('a read during the replacement of the old value waits for the new one', async () => {
  await put({ hookUrl: origin });
  let reading: Promise<Record<string, unknown>> | undefined;
  reply = ({ action }) => {
    if (action === 'set') reading = read();
    return {};
  };
  await run();
  expect((await reading)?.['password']).toBe(asked[0]?.data['password']);
});

it("a hook can recognise a replaced leader's requests by their order, and that leader stops once the next one continues", async () => {
  await v[Symbol.asyncDispose]();
  const hooks = new RotationHooks({ programs: [] });
  v = await startVault({
    allowAddresses: new Networks(['127.0.0.1']),
    kv: { hooks },
    otherEngines: [kvEngine({ hooks })],
  });
  await v.call('kv.put', { ...at, data: json({ password: 'first' }) });
  await put({ hookUrl: origin });
  let isReplaced = false;
  reply = async ({ action }) => {
    if (action !== 'set' || isReplaced) return {};
    isReplaced = true;
    // In the meantime, the next leader finishes the change and makes another one.
    for (let round = 0; round < 2; round++) await v.callOther('kv.runRotation', at);
    return { status: 503 };
  };
  await run().catch(() => {});
  const sets = asked.filter(({ action }) => action === 'set');
  expect(new Set(sets.map(({ id }) => id)).size).toBe(sets.length);
  const orders = asked.flatMap(({ order }) => order ?? []);
  expect(orders).toEqual([...new Set(orders)].sort((a, b) => a - b));
  expect((await read())['password']).toBe(sets.at(-1)?.data['password']);
});
