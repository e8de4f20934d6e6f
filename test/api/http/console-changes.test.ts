import { afterAll, beforeAll, expect, it } from 'vitest';
import { startVault, type VaultFixture } from '../../harness/vault.ts';
import type { FakeVault } from '../fake-vault.ts';
import { ApiFixture } from '../fixture.ts';

let v: VaultFixture;
let api: ApiFixture;
let reader: string;

const put = (path: string) =>
  v.call('kv.put', { mount: 'secret', path, data: Buffer.from('{"a":"canary"}') });

beforeAll(async () => {
  v = await startVault();
  const vault = v.vault as unknown as FakeVault;
  api = await ApiFixture.start({ followingPagesMax: 1 }, { vault, plaintext: true });
  await put('team/db');
  reader = await v.tokenWith('path "secret/data/team/db" { capabilities = ["read"] }');
});
afterAll(async () => {
  await api[Symbol.asyncDispose]();
  await v[Symbol.asyncDispose]();
});

/** Sends a request like the console's pages. */
function post(path: string, token: string, body: object, more: RequestInit = {}) {
  return fetch(`http://${api.address}/ui/api/${path}`, {
    ...more,
    method: 'POST',
    headers: {
      cookie: `strongroom-session=${new URLSearchParams({ by: 'token', in: '', token }).toString()}`,
      'content-type': 'application/json',
      'sec-fetch-site': 'same-origin',
      'x-strongroom-console': '1',
      ...(more.headers as Readonly<Record<string, string>> | undefined),
    },
    body: JSON.stringify(body),
  });
}

/** Follows the changes of a secret, like its page. */
async function follow(token: string, path = 'team/db', afterRevision = 0) {
  const leaving = new AbortController();
  const about = { mount: 'secret', path, afterRevision };
  const answer = await post('changes', token, about, { signal: leaving.signal });
  const reading = answer.body?.pipeThrough(new TextDecoderStream()).getReader();
  let text = '';
  return {
    answer,
    /** The next line, except for those without changes. */
    async next(): Promise<ReturnType<typeof JSON.parse>> {
      for (;;) {
        const [line = '', ...rest] = text.split('\n');
        if (rest.length === 0) {
          const piece = await reading?.read();
          if (piece?.value === undefined) return undefined;
          text += piece.value;
          continue;
        }
        text = rest.join('\n');
        const shown = JSON.parse(line);
        if (shown.events?.length !== 0) return shown;
      }
    },
    [Symbol.dispose]: () => leaving.abort(),
  };
}

it('a page is notified of each later change of its own secret, and of no others', async () => {
  const { revision } = await put('team/db');
  await put('team/other');
  using page = await follow(reader, 'team/db', Number(revision) - 1);
  expect(page.answer.headers.get('cache-control')).toBe('no-store');
  expect(await page.next()).toEqual({
    events: [{ kind: 'put', path: 'team/db', version: 2, revision }],
    revision: expect.any(Number),
  });
  await put('team/other');
  await put('team/db');
  const { events } = await page.next();
  expect(events).toEqual([expect.objectContaining({ kind: 'put', version: 3 })]);
});

it('a page gets a new answer when others have changed the data', async () => {
  const about = { mount: 'secret', path: 'team/db' };
  type Shown = { readonly revision: number; readonly currentVersion: number };
  const shown = async (answer: Promise<Response>) => (await (await answer).json()) as Shown;
  const before = await shown(post('call/kv.getMetadata', v.rootToken, about));
  const after = { headers: { 'x-strongroom-after': `${before.revision}` } };
  const next = post('next/kv.getMetadata', v.rootToken, about, after);
  await v.call('policy.put', { name: 'other', policy: 'path "x" {}' });
  await put('team/db');
  expect((await shown(next)).currentVersion).toBe(before.currentVersion + 1);
  expect((await post('next/kv.getMetadata', 'nobody', about, after)).status).toBe(401);
  expect((await post('next/kv.put', v.rootToken, about, after)).status).toBe(400);
});

it('a node limits the number of watching pages, and frees a slot when one closes', async () => {
  const one = await follow(reader);
  const other = await follow(reader);
  expect([one.answer.status, other.answer.status]).toEqual([200, 503]);
  expect(other.answer.headers.get('content-type')).toBe('application/json');
  one[Symbol.dispose]();
  await expect
    .poll(async () => {
      using next = await follow(reader);
      return next.answer.status;
    })
    .toBe(200);
});

it('a page gets no events without read access, or after its session ends', async () => {
  await expect
    .poll(async () => {
      using page = await follow(reader, 'hr/salaries');
      return page.answer.status;
    })
    .toBe(403);
  using page = await follow(reader);
  await v.call('token.revoke', { token: reader });
  await put('team/db');
  expect(await page.next()).toMatchObject({ code: 'auth.permission-denied', isEnded: true });
  expect(await page.next()).toBeUndefined();
});
