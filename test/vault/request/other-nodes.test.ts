import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { StrongroomError } from '../../../src/lib/index.ts';
import { startVault, type VaultFixture } from '../../harness/vault.ts';

const DENIED = 'auth.permission-denied';
const SAVER = 'path "sys/storage/raft/snapshot" { capabilities = ["read", "sudo"] }';
let v: VaultFixture;
beforeEach(async () => {
  v = await startVault();
});
afterEach(() => v[Symbol.asyncDispose]());

const requestWith = (token: string | undefined) => ({
  namespace: '',
  token,
  requestId: undefined,
  consistency: undefined,
  correlationId: 'test',
  remoteAddress: '192.0.2.1',
  signal: new AbortController().signal,
});

describe('a stream', () => {
  const codeOf = (token: string, operation = 'cluster.saveSnapshot') =>
    v.other.authorise(operation, requestWith(token)).then(
      () => 'ok',
      (error: StrongroomError) => error.code,
    );

  it('needs a known operation', async () => {
    expect(await codeOf(v.rootToken, 'other')).toBe('request.unknown-operation');
  });

  it('on a follower takes its use from the leader, also of a token that may not look itself up', async () => {
    const token = await v.tokenWith(SAVER, { numUses: 2, noDefaultPolicy: true });
    v.set.leader = false;
    v.set.forward = async (request) => {
      v.set.leader = true;
      return await v.vault.handle(request).finally(() => {
        v.set.leader = false;
      });
    };
    expect([await codeOf(token), await codeOf(token), await codeOf(token)]).toEqual([
      'ok',
      'ok',
      DENIED,
    ]);
  });

  it('on a follower is refused if the leader has not counted the use', async () => {
    const token = await v.tokenWith(SAVER, { numUses: 2 });
    v.set.leader = false;
    for (const error of [
      new StrongroomError('raft.not-leader', 'No leader'),
      new StrongroomError(DENIED, 'Used up', { details: { because: 'bad-token' } }),
    ]) {
      v.set.forward = () => Promise.reject(error);
      expect(await codeOf(token)).toBe(error.code);
    }
  });
});

it('a follower passes the initialization on, and answers the status itself', async () => {
  v.set.leader = false;
  await v.call('seal.status', {}, { token: undefined });
  await v.call('seal.init', {}, { token: undefined });
  expect(v.forwarded.map(({ operation }) => operation)).toEqual(['seal.init']);
});

it('only the root namespace learns why a slot does not open', async () => {
  const inside = { namespace: 'team' };
  await v.call('namespace.create', { path: 'team' });
  await v.call(
    'policy.put',
    { name: 'all', policy: 'path "*" { capabilities = ["read"] }' },
    inside,
  );
  const { token } = await v.call('token.create', { policies: ['all'] }, inside);
  const statusFor = async (one: string) =>
    JSON.stringify(await v.call('seal.status', {}, { token: one }));
  expect(await statusFor(v.rootToken)).toContain('/marked/path');
  expect(await statusFor(String(token))).not.toContain('/marked/path');
});

it('a path without an operation is refused like any other, unless a policy allows it', async () => {
  const missing = new StrongroomError('request.invalid', 'There is no such path');
  const place = { path: 'sys/storage/raft/snapshot', capability: 'read' } as const;
  const errorFor = (token: string | undefined) =>
    v.vault.refused({ ...requestWith(token), operation: 'http', place }, missing);
  expect(await errorFor(await v.tokenWith(SAVER))).toBe(missing);
  for (const token of [undefined, await v.tokenWith('# Nothing')])
    expect(await errorFor(token)).toMatchObject({ code: DENIED });
});
