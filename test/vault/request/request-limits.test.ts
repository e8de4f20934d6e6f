import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Payload } from '../../../src/lib/index.ts';
import { json, startVault, type VaultFixture } from '../../harness/vault.ts';

const READER = 'path "secret/metadata/team/*" { capabilities = ["read"] }';
let v: VaultFixture;
beforeAll(async () => {
  v = await startVault();
  await v.call('namespace.create', { path: 'team' });
});
afterAll(() => v[Symbol.asyncDispose]());

describe('a watch', () => {
  async function outcomeOf(changes: object): Promise<string> {
    const stop = new AbortController();
    const request = {
      namespace: '',
      token: v.rootToken,
      mount: 'secret',
      path: '',
      afterRevision: 0,
      consistency: undefined,
      correlationId: 'test',
      remoteAddress: '192.0.2.1',
      signal: stop.signal,
    };
    try {
      for await (const _ of v.vault.watch({ ...request, ...changes })) break;
      return 'ok';
    } catch (error) {
      return (error as { readonly code: string }).code;
    } finally {
      stop.abort();
    }
  }

  it('of a folder needs a rule for what is in it', async () => {
    const token = await v.tokenWith(READER);
    expect(await outcomeOf({ token, path: 'team' })).toBe('ok');
    expect(await outcomeOf({ token, path: 'other' })).toBe('auth.permission-denied');
  });

  it('is refused for a token with a limit on uses', async () => {
    const token = await v.tokenWith(READER, { numUses: 5 });
    expect(await outcomeOf({ token, path: 'team/' })).toBe('auth.permission-denied');
  });

  it('names either a folder or single secrets', async () => {
    expect(await outcomeOf({ path: 'team', paths: ['team/a'] })).toBe('request.invalid');
  });
});

describe('a request id', () => {
  const put = (bytes: number, payload: Payload = {}) =>
    v.codeOf(
      'kv.put',
      { mount: 'secret', path: 'a', data: json({}), ...payload },
      { requestId: new Uint8Array(bytes) },
    );

  it('has 16 to 64 bytes, or none', async () => {
    for (const bytes of [0, 16, 64]) expect(await put(bytes)).toBe('ok');
    for (const bytes of [15, 65]) expect(await put(bytes)).toBe('request.invalid');
  });
});

describe('the wait for a change of an answer', () => {
  const untilChanged = (operation: string, mount: string) =>
    v.vault.untilChanged({
      operation,
      namespace: '',
      payload: { mount, path: 'a' },
      revision: v.store.revision,
      signal: new AbortController().signal,
    });

  it('ends with a change in its own mount', async () => {
    await v.call('namespace.mount', { path: 'other', type: 'kv' });
    let isOver = false;
    const waiting = untilChanged('kv.get', 'secret').then(() => {
      isOver = true;
    });
    const elsewhere = untilChanged('kv.get', 'other');
    await v.call('kv.put', { mount: 'other', path: 'a', data: json({}) });
    await elsewhere;
    expect(isOver).toBe(false);
    await v.call('kv.put', { mount: 'secret', path: 'a', data: json({}) });
    await waiting;
  });

  it('ends at once if the operation or the mount is unknown', async () => {
    await expect(untilChanged('unknown', 'secret')).resolves.toBeUndefined();
    await expect(untilChanged('kv.get', 'unknown')).resolves.toBeUndefined();
  });
});
