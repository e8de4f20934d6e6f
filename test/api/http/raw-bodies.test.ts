import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { board } from '../../harness/board.ts';
import { type HttpVault, startHttpVault } from './http-vault.ts';

const PICTURE = Buffer.from([0, 255, 0x7b, 0x80, 10]);
const stranger = { 'x-vault-token': '', 'content-type': 'image/x-notice' };

let api: HttpVault;
const send = (method: string, path: string, body = Buffer.alloc(0), headers = stranger) =>
  api.face.answer(
    {
      method,
      target: `/v1/${path}`,
      headers: new Map(Object.entries(headers).map(([name, value]) => [name, [value]])),
      body,
    },
    '192.0.2.7:5000',
    new AbortController().signal,
  );

beforeAll(async () => {
  api = await startHttpVault([board()]);
  await api.ask('POST /v1/sys/mounts/hall', { type: 'board' });
});
afterAll(() => api[Symbol.asyncDispose]());

describe('an operation with a raw body', () => {
  it('gets the bytes as they were sent and answers with bytes, a type, a status and headers', async () => {
    const pinned = await send('POST', 'hall/notice/cat', PICTURE);
    expect(pinned).toMatchObject({ status: 201, headers: { 'content-type': 'text/plain' } });
    expect(Buffer.from(pinned.body ?? []).toString()).toBe('5 bytes');
    const seen = await send('GET', 'hall/notice/cat');
    expect(Buffer.from(seen.body ?? [])).toEqual(PICTURE);
    expect(seen).toMatchObject({
      status: 200,
      headers: {
        'content-type': 'image/x-notice',
        'cache-control': 'max-age=60',
        'x-asked-by': 'GET',
      },
    });
  });

  it('refuses a body of another type', async () => {
    const headers = { ...stranger, 'content-type': 'application/json' };
    expect((await send('POST', 'hall/notice/dog', PICTURE, headers)).status).toBe(415);
    expect((await send('GET', 'hall/notice/dog')).status).toBe(404);
  });

  it('takes bytes from the path in any spelling of base 64, with slashes that no other path may have', async () => {
    const bytes = Buffer.from('fffffffbefbeffffff', 'hex');
    const text = bytes.toString('base64');
    expect(text).toBe('////++++////');
    for (const sent of [text, encodeURIComponent(text), bytes.toString('base64url')])
      expect((await send('GET', `hall/show/${sent}`)).body).toEqual(new Uint8Array(bytes));
    const secret = await api.ask('GET /v1/secret/data/show/a//b');
    expect([secret.status, secret.headers['location']]).toEqual([307, '/v1/secret/data/show/a/b']);
  });

  it('is the same operation for a program that does not speak HTTP', async () => {
    const v = api.vault;
    await v.call(
      'board.pin',
      { mount: 'hall', name: 'owl', picture: PICTURE },
      { token: undefined },
    );
    const seen = await v.call('board.look', { mount: 'hall', name: 'owl' }, { token: undefined });
    expect(Buffer.from(seen['picture'] as Uint8Array)).toEqual(PICTURE);
  });
});

describe('an operation of an engine that needs no token', () => {
  it('is audited without a caller, whatever token comes with it', async () => {
    api.vault.audit.length = 0;
    await send('GET', 'hall/notice/cat', undefined, {
      ...stranger,
      'x-vault-token': api.vault.rootToken,
    });
    expect(
      api.vault.audit.map(({ type, fields }) => [type, fields['path'], fields['auth']]),
    ).toEqual([
      ['request', 'hall/notice/cat', undefined],
      ['response', 'hall/notice/cat', undefined],
    ]);
  });

  it('is refused like anything else where no such engine is mounted', async () => {
    const absent = await send('GET', 'cellar/notice/cat');
    expect(absent.status).toBe(403);
    const elsewhere = await send('GET', 'secret/data/cat');
    expect(elsewhere.status).toBe(403);
    const v = api.vault;
    expect(await v.codeOf('board.look', { mount: 'cellar', name: 'cat' })).toBe('mount.not-found');
  });

  it('explains errors to unauthenticated clients, and has the size limit of a login', async () => {
    const long = await send('GET', `hall/notice/${'x'.repeat(65)}`);
    expect([long.status, Buffer.from(long.body ?? []).toString()]).toEqual([
      413,
      expect.stringContaining('name'),
    ]);
    expect((await send('POST', 'hall/notice/big', Buffer.alloc(300_000))).status).toBe(413);
  });

  it('counts for quotas', async () => {
    await api.ask('POST /v1/sys/quotas/rate-limit/hall', {
      path: 'hall/',
      rate: 1,
      interval: '1h',
    });
    const statuses = [await send('GET', 'hall/notice/cat'), await send('GET', 'hall/notice/cat')];
    expect(statuses.map(({ status }) => status)).toEqual([200, 429]);
    await api.ask('DELETE /v1/sys/quotas/rate-limit/hall');
  });

  it('has no caller to act for', async () => {
    const v = api.vault;
    const asked = { mount: 'hall', name: 'cat' };
    expect(await v.codeOf('board.sign', asked, { token: undefined })).toBe('node.internal');
  });
});
