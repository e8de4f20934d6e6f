import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parsePolicy } from '../../../src/vault/policy/parse-policy.ts';
import {
  decodeRecord,
  encodeRecord,
  ROOT_NAMESPACE,
  systemArea,
  systemKind,
} from '../../../src/vault/records/record-areas.ts';
import { type HttpVault, startHttpVault } from '../../api/http/http-vault.ts';
import { changeStored } from '../../harness/change-stored.ts';
import { startVault, type VaultFixture } from '../../harness/vault.ts';

const MISMATCH = 'policy.check-and-set-mismatch';
const area = systemArea(ROOT_NAMESPACE, systemKind.policy);
const rule = (path: string, capabilities = ['read']) =>
  `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }\n`;

let http: HttpVault;
let v: VaultFixture;
beforeAll(async () => {
  http = await startHttpVault();
  v = http.vault;
});
afterAll(() => http[Symbol.asyncDispose]());

async function history(name: string) {
  const { versions } = await v.call('policy.history', { name });
  return versions.map(({ version, policy, deleted }) => [version, deleted ? 'deleted' : policy]);
}

describe('the history of a policy', () => {
  it('has each change with its author and time, also a deletion', async () => {
    const token = await v.tokenWith(rule('sys/policies/acl/team', ['update', 'delete']), {
      displayName: 'ana',
    });
    await v.call('policy.put', { name: 'Team', policy: rule('a') }, { token });
    await v.call('policy.put', { name: 'team', policy: rule('a') });
    await v.call('policy.delete', { name: 'team' }, { token });
    expect((await v.call('policy.put', { name: 'team', policy: rule('b') })).version).toBe(3);
    expect(await history('TEAM')).toEqual([
      [1, rule('a')],
      [2, 'deleted'],
      [3, rule('b')],
    ]);
    const { versions } = await v.call('policy.history', { name: 'team' });
    expect(versions?.[1]).toMatchObject({ writtenBy: 'token-ana', writtenAtMs: v.clock.nowMs });
  });

  it('is bounded by number and by size', async () => {
    for (let n = 1; n <= 25; n++)
      await v.call('policy.put', { name: 'many', policy: rule(`${n}`) });
    expect((await history('many')).map(([version]) => version)).toEqual(
      Array.from({ length: 20 }, (_, at) => at + 6),
    );
    for (let n = 1; n <= 7; n++)
      await v.call('policy.put', { name: 'large', policy: `#${n}`.padEnd(128 * 1024, 'x') });
    expect((await history('large')).map(([version]) => version)).toEqual([4, 5, 6, 7]);
  });

  it('needs the right to read the policy itself', async () => {
    const code = async (policy: string) => {
      const token = await v.tokenWith(policy);
      const headers = { 'x-vault-token': token };
      return [
        await v.codeOf('policy.history', { name: 'Default' }, { token }),
        (await http.ask('GET /v1/sys/policies/history/default', undefined, headers)).status,
      ];
    };
    expect(await code(rule('sys/policies/acl/default'))).toEqual(['ok', 200]);
    const denied = ['auth.permission-denied', 403];
    expect(await code(rule('sys/*') + rule('sys/policies/acl/*', ['list']))).toEqual(denied);
    expect(await code(rule('sys/*') + rule('sys/policy/default', ['deny']))).toEqual(denied);
  });

  it('includes what an earlier release has written or deleted, and leaves its record readable', async () => {
    const writeAsBefore = (text: string) =>
      changeStored(v, (storage) =>
        storage.put(area, ['old'], encodeRecord({ text, rules: parsePolicy(text) })),
      );
    await writeAsBefore(rule('a'));
    expect(await v.call('policy.get', { name: 'old' })).toMatchObject({
      version: 1,
      writtenBy: '',
    });
    await v.call('policy.put', { name: 'old', policy: rule('b'), cas: 1 });
    await changeStored(v, (storage) => {
      const stored = decodeRecord(storage.get(area, ['old']) ?? new Uint8Array());
      expect(stored).toEqual({
        text: rule('b'),
        rules: parsePolicy(rule('b')),
        releases: [],
        since: { b: expect.any(Number) },
      });
    });
    await writeAsBefore(rule('c'));
    expect(await v.codeOf('policy.put', { name: 'old', policy: rule('d'), cas: 2 })).toBe(MISMATCH);
    await v.call('policy.put', { name: 'old', policy: rule('d'), cas: 3 });
    await changeStored(v, (storage) => storage.delete(area, ['old']));
    expect((await history('old')).map(([, text]) => text)).toEqual([
      ...['a', 'b', 'c', 'd'].map((path) => rule(path)),
      'deleted',
    ]);
  });

  it('is removed 90 days after a deletion, unless the policy is back', async () => {
    await using own = await startVault();
    for (const name of ['back', 'gone']) {
      await own.call('policy.put', { name, policy: rule('a') });
      await own.call('policy.delete', { name });
    }
    await own.call('policy.put', { name: 'back', policy: rule('a') });
    own.vault.start();
    own.clock.advance(91 * 86_400_000);
    await expect
      .poll(
        () => {
          own.clock.advance(1_000);
          return own.codeOf('policy.history', { name: 'gone' });
        },
        { timeout: 10_000 },
      )
      .toBe('policy.not-found');
    expect((await own.call('policy.history', { name: 'back' })).versions).toHaveLength(3);
  });
});

describe('check-and-set', () => {
  it('lets exactly one of several writers succeed', async () => {
    for (const cas of [0, 1]) {
      const codes = await Promise.all(
        ['a', 'b', 'c'].map((path) =>
          v.codeOf('policy.put', { name: 'race', policy: rule(path), cas }),
        ),
      );
      expect(codes.toSorted()).toEqual(['ok', MISMATCH, MISMATCH]);
    }
  });

  it("has OpenBao's fields over HTTP", async () => {
    const put = async (fields: object) =>
      (await http.ask('PUT /v1/sys/policies/acl/bao', { policy: rule('a'), ...fields })).status;
    const read = async () => (await http.ask('GET /v1/sys/policies/acl/bao')).json.data;
    expect(await put({ cas_required: true })).toBe(400);
    expect(await put({ cas: -1, cas_required: true })).toBe(204);
    expect(await read()).toMatchObject({ version: 1, cas_required: true });
    expect([await put({}), await put({ cas: -1 }), await put({ cas: 2 })]).toEqual([400, 400, 400]);
    await v.call('policy.put', { name: 'bao', policy: rule('b'), cas: 1 });
    expect(await read()).toMatchObject({ version: 2, cas_required: true });
    expect(await put({ cas: '2' })).toBe(204);
    expect(await read()).toMatchObject({ version: 3, cas_required: false });
  });
});
