import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Payload } from '../../../src/lib/index.ts';
import { ROOT_NAMESPACE } from '../../../src/vault/index.ts';
import { storageOf } from '../../../src/vault/storage/storage-of.ts';
import { endingTokens } from '../../../src/vault/tokens/ending-tokens.ts';
import { json, startVault, type VaultFixture } from '../../harness/vault.ts';

const DENIED = 'auth.permission-denied';
const HOUR = 3_600_000;
let v: VaultFixture;
beforeEach(async () => {
  v = await startVault();
});
afterEach(() => v[Symbol.asyncDispose]());

const create = async (request: Payload = {}, options = {}) =>
  String((await v.call('token.create', { policies: ['default'], ...request }, options))['token']);

describe('a token that another node ends during a request', () => {
  it.each([
    ['revoked', (token: string) => v.callOther('token.revoke', { token })],
    ['used up', (token: string) => v.callOther('token.lookupSelf', {}, { token })],
  ])('gets no last use if it was %s', async (_, end) => {
    const token = await create({ numUses: 1 });
    v.set.beforeCommit = async () => void (await end(token));
    expect(await v.codeOf('token.lookupSelf', {}, { token })).toBe(DENIED);
  });

  it('is not brought back by its renewal', async () => {
    const token = await create({ ttlMs: HOUR });
    v.set.beforeCommit = async () => void (await v.callOther('token.revoke', { token }));
    expect(await v.codeOf('token.renewSelf', {}, { token })).not.toBe('ok');
    expect(await v.codeOf('token.lookupSelf', {}, { token })).toBe(DENIED);
  });
});

it('a token has at most 32 ancestors, and the deepest one works', async () => {
  let token = v.rootToken;
  for (let depth = 1; depth <= 32; depth++) token = await create({ policies: ['root'] }, { token });
  expect(await v.codeOf('token.lookupSelf', {}, { token })).toBe('ok');
  await expect(create({}, { token })).rejects.toThrow('32 ancestors');
});

it('a token that never expires cannot be renewed', async () => {
  expect(await v.codeOf('token.renewSelf')).toBe('token.not-renewable');
});

describe('a restore keeps', () => {
  const nowMs = () => v.clock.wallMs();

  it('only the record of a valid token with unlimited uses', async () => {
    const { survival } = v.vault;
    const survives = (key: Uint8Array | undefined) =>
      key !== undefined && survival.survives(key, undefined, nowMs());
    const key = survival.keyOf(await create(), nowMs());
    expect(survives(key)).toBe(true);
    expect(survives(survival.keyOf(await create({ numUses: 2 }), nowMs()))).toBe(false);
    expect(survival.keyOf('srt.unknown', nowMs())).toBeUndefined();
    const barrier = v.barrier();
    if (barrier === undefined || key === undefined) throw new Error('The vault is sealed');
    const place = barrier.openLocation(key);
    for (const other of [
      { kind: place.kind + 1 },
      { mount: new Uint8Array(16).fill(9) },
      { path: [] },
    ])
      expect(survives(barrier.sealLocation({ ...place, ...other }).slice())).toBe(false);
    expect(survives(key.with(-1, (key.at(-1) ?? 0) ^ 1))).toBe('unreadable');
  });
});

it('a secret is read with a batch token until the moment at which that expires', async () => {
  await v.call('kv.put', { mount: 'secret', path: 'a', data: json({}) });
  const token = await v.tokenWith('path "secret/*" { capabilities = ["read"] }', {
    type: 'batch',
    ttlMs: HOUR,
  });
  const read = () => v.codeOf('kv.get', { mount: 'secret', path: 'a' }, { token });
  v.clock.advance(HOUR - 1);
  expect(await read()).toBe('ok');
  v.clock.advance(1);
  expect(await read()).toBe(DENIED);
});

it('the list of items that expire soon has the tokens that no renewal can save', async () => {
  const DAY = 24 * HOUR;
  await create({ displayName: 'fixed', ttlMs: DAY, renewable: false, meta: { owner: 'ana' } });
  await create({ displayName: 'limited', ttlMs: DAY, explicitMaxTtlMs: DAY });
  await create({ displayName: 'renewable', ttlMs: DAY });
  await create({ displayName: 'periodic', periodMs: DAY });
  await v.call('token.revoke', { token: await create({ ttlMs: DAY, renewable: false }) });
  using view = storageOf(v.backend).view();
  const endingBy = async (fromMs: number, untilMs: number) => {
    const found: string[] = [];
    const { nowMs } = v.clock;
    for await (const { name, owner } of endingTokens(
      view,
      { uuid: ROOT_NAMESPACE },
      nowMs + fromMs,
      nowMs + untilMs,
    ))
      found.push(`${name.split(',')[0]} ${owner}`);
    return found.sort();
  };
  expect(await endingBy(0, DAY)).toEqual(['token-fixed ana', 'token-limited ']);
  expect(await endingBy(0, DAY - 1)).toEqual([]);
  expect(await endingBy(DAY, 2 * DAY)).toEqual([]);
});
