import { once } from 'node:events';
import { connect } from 'node:http2';
import { createConnection } from 'node:net';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { afterEach, expect, it } from 'vitest';
import type { RestoreOptions, SnapshotControls } from '../../../src/api/index.ts';
import { asAbortSignal, type Cancellation, deferred } from '../../../src/lib/index.ts';
import { ApiFixture, aLeader } from '../fixture.ts';

const PATH = '/v1/sys/storage/raft/snapshot';
const MEGABYTE = 1024 * 1024;

let api: ApiFixture;
afterEach(() => api[Symbol.asyncDispose]());

/** All other routes refuse larger bodies. */
const start = (facts = aLeader) =>
  ApiFixture.start({ messageBytesMax: MEGABYTE }, { plaintext: true, facts: () => facts });
const at = (path: string) => `http://${api.address}${path}`;
const restored = () => Buffer.concat(api.snapshots.restored);
const pieces = Array.from({ length: 24 }, (_, index) => new Uint8Array(MEGABYTE / 4).fill(index));

it('a snapshot is streamed over both versions of HTTP', async () => {
  api = await start();
  api.snapshots.toSave = pieces;
  const answer = await fetch(at(PATH));
  expect(answer.headers.get('content-type')).toBe('application/gzip');
  expect(Buffer.from(await answer.arrayBuffer()).equals(Buffer.concat(pieces))).toBe(true);
  const session = connect(at('/'));
  const stream = session.request({ ':path': PATH });
  const got: Buffer[] = [];
  for await (const part of stream) got.push(part as Buffer);
  expect(Buffer.concat(got).equals(Buffer.concat(pieces))).toBe(true);
  session.close();
});

it('a restored snapshot may exceed the body limit, and the next request still works', async () => {
  api = await start();
  // Undici doesn't send the length of a stream, and uses chunks.
  const chunked = { method: 'POST', body: Readable.from(pieces), duplex: 'half' } as never;
  expect((await fetch(at(PATH), chunked)).status).toBe(204);
  expect(restored().equals(Buffer.concat(pieces))).toBe(true);
  api.snapshots.restored = [];
  const whole = { method: 'PUT', body: Buffer.concat(pieces) };
  expect((await fetch(at(`${PATH}-force`), whole)).status).toBe(204);
  expect(restored().equals(Buffer.concat(pieces))).toBe(true);
  const session = connect(at('/'));
  const stream = session.request({ ':path': PATH, ':method': 'POST' });
  api.snapshots.restored = [];
  stream.end(Buffer.concat(pieces));
  const [headers] = (await once(stream, 'response')) as [{ ':status': number }];
  expect(headers[':status']).toBe(204);
  expect(restored().equals(Buffer.concat(pieces))).toBe(true);
  session.close();
  expect((await fetch(at('/v1/sys/leader'))).status).toBe(200);
});

it('a snapshot that fails midway is cut off, so nobody mistakes it for a whole one', async () => {
  api = await start();
  api.snapshots.save = async function* save() {
    yield new Uint8Array(10);
    await Promise.resolve();
    throw new Error('The disk is gone');
  };
  const answer = await fetch(at(PATH));
  await expect(answer.arrayBuffer()).rejects.toThrow('terminated');
});

it('a follower saves a snapshot itself and redirects a restore, and a namespace does neither', async () => {
  api = await start({ ...aLeader, isLeader: false });
  expect((await fetch(at(PATH), { redirect: 'manual' })).status).toBe(200);
  const answer = await fetch(at(`${PATH}?a=b`), { method: 'POST', redirect: 'manual' });
  expect(answer.status).toBe(307);
  expect(answer.headers.get('location')).toBe(`${aLeader.leaderAddress}${PATH}?a=b`);
  const headers = { 'x-vault-namespace': 'team' };
  expect((await fetch(at(PATH), { headers })).status).toBe(400);
});

it('a snapshot is restored however its path is spelled', async () => {
  api = await start();
  const spelled = at(PATH.replace('shot', 'sho%74'));
  const headers = { 'x-vault-token': 'known' };
  const sent = await fetch(spelled, { method: 'POST', headers, body: 'a snapshot' });
  expect(sent.status).toBe(204);
  expect(restored().toString()).toBe('a snapshot');
});

it('a HEAD request gets no snapshot, and the next request still works', async () => {
  api = await start();
  api.snapshots.toSave = pieces;
  const { host, port } = new URL(at('/'));
  const socket = createConnection(Number(port), '127.0.0.1');
  const head = (line: string, more = '') => `${line} HTTP/1.1\r\nhost: ${host}\r\n${more}\r\n`;
  socket.write(head(`HEAD ${PATH}`) + head('GET /v1/sys/leader', 'connection: close\r\n'));
  const shown = await text(socket);
  expect(shown).toMatch(/^HTTP\/1\.1 405 [^{]*HTTP\/1\.1 200 OK/);
});

it('a client that disconnects during a snapshot causes no internal error', async () => {
  api = await start();
  const begun = deferred<void>();
  const ended = deferred<void>();
  api.snapshots.restore = async (caller, chunks) => {
    begun.resolve();
    const { signal } = caller as { readonly signal: Cancellation };
    try {
      for await (const _ of Readable.from(chunks, { signal: asAbortSignal(signal) }));
      return 0;
    } finally {
      ended.resolve();
    }
  };
  const client = new AbortController();
  const body = new Readable({ read() {} });
  const sent = fetch(at(PATH), {
    method: 'POST',
    body,
    duplex: 'half',
    signal: client.signal,
  } as never);
  body.push('the first piece');
  await begun.promise;
  client.abort();
  await expect(sent).rejects.toThrow('aborted');
  await ended.promise;
  await fetch(at('/v1/sys/leader'));
  expect(api.log.errors).toEqual([]);
});

it('nothing stays open if a client disconnects before the first piece of a snapshot', async () => {
  api = await ApiFixture.start({ openStreamsMax: 1 }, { plaintext: true });
  const [begun, gone, closed] = [deferred<void>(), deferred<void>(), deferred<void>()];
  api.snapshots.save = async function* slow(caller?: { readonly signal: Cancellation }) {
    try {
      caller?.signal.addEventListener('abort', () => gone.resolve());
      begun.resolve();
      await gone.promise;
      yield new Uint8Array(10);
    } finally {
      closed.resolve();
    }
  };
  const session = connect(at('/'));
  const stream = session.request({ ':path': PATH });
  await begun.promise;
  stream.close();
  await closed.promise;
  session.close();
  expect((await fetch(at(PATH))).status).toBe(200);
});

it('a dry run has its own path, and is never ignored on another', async () => {
  api = await start();
  const report = { groups: [], replacedState: '', keptForMs: 0, whyNotKept: '', statesToCarry: [] };
  const seen: RestoreOptions[] = [];
  const restore: SnapshotControls['restore'] = async (_, chunks, options) => {
    await text(chunks);
    seen.push(options);
    options.onReport?.({ ...report, isDryRun: options.dryRun === true });
    return 1;
  };
  Object.assign(api.snapshots, { restore });
  const post = (rest: string) => fetch(at(PATH + rest), { method: 'POST', body: 'a snapshot' });
  for (const rest of ['?dry_run=true', '-carry-forward?dry_run=true'])
    expect((await post(rest)).status).toBe(400);
  expect(await (await post('-dry-run')).json()).toMatchObject({ data: { dry_run: true } });
  expect((await post('-carry-forward?force=true')).status).toBe(200);
  expect((await post('-force?carry_forward=false')).status).toBe(204);
  expect(seen).toMatchObject([
    { dryRun: true, noCarryForward: false, foreign: false },
    { dryRun: false, carryForward: true, foreign: true },
    { dryRun: false, noCarryForward: true, foreign: true },
  ]);
});
