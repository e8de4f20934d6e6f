import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { defineOperation, type Plugin, revision } from '../../../../src/vault/index.ts';
import { Acl, parsePolicy } from '../../../../src/vault/policy/index.ts';
import type { Factor } from '../../../../src/vault/policy/policy-rule.ts';
import type { Caller } from '../../../../src/vault/records/caller.ts';
import { CallerRights } from '../../../../src/vault/tokens/caller-rights.ts';
import { startVault, type VaultFixture } from '../../../harness/vault.ts';

const DENIED = 'auth.permission-denied';
const mount = { type: 'string', about: 'Where the engine is mounted' } as const;
const text = { type: 'string', about: 'The answer' } as const;
let lastCaller: Caller;

/** An engine with a sign that anybody can read, and a door that also needs the right to a key. */
const house: Plugin = {
  kind: 'secrets',
  type: 'house',
  about: 'Has a sign and a door.',
  operations: [
    defineOperation({
      name: 'house.sign',
      summary: 'Reads the sign',
      pathTemplate: '{mount}/sign',
      capability: 'read',
      access: 'anonymous',
      engine: 'house',
      request: { mount },
      response: { revision, text },
      run: { kind: 'read', handle: (c) => ({ text: `Welcome${c.consumer}` }) },
    }),
    defineOperation({
      name: 'house.door',
      summary: 'Opens the door',
      pathTemplate: '{mount}/door',
      capability: 'read',
      engine: 'house',
      request: { mount },
      response: { revision, text },
      alsoNeeds: () => ({ access: [{ path: 'key', anyOf: ['read'] }] }),
      run: {
        kind: 'read',
        handle(c) {
          lastCaller = c.caller;
          return { text: c.consumer };
        },
      },
    }),
  ],
};

const rule = (path: string, capabilities: string, more = '') =>
  `path "${path}" { capabilities = ${JSON.stringify(capabilities.split(' '))}\n${more} }\n`;
const APPROVAL = 'control_group { factor "boss" { identity { group_names = ["bosses"] } } }';
const DOOR = rule('house/door', 'read');
const at = { mount: 'house' };

let v: VaultFixture;
beforeAll(async () => {
  v = await startVault({ plugins: [house] });
  await v.call('namespace.mount', { path: 'house', type: 'house' });
});
afterAll(() => v[Symbol.asyncDispose]());

async function callerWith(policy: string): Promise<Caller> {
  await v.call('house.door', at, { token: await v.tokenWith(DOOR + rule('key', 'read') + policy) });
  return lastCaller;
}

describe('an operation for anybody', () => {
  it('needs no token', async () => {
    expect(await v.call('house.sign', at, { token: undefined })).toMatchObject({ text: 'Welcome' });
  });

  it('does not reveal which mounts and namespaces exist', async () => {
    expect(await v.codeOf('house.sign', { mount: 'other' }, { token: undefined })).toBe(DENIED);
    expect(await v.codeOf('house.sign', at, { token: undefined, namespace: 'other' })).toBe(DENIED);
  });
});

describe('an operation that needs a further right', () => {
  const codeWith = async (policy: string) =>
    v.codeOf('house.door', at, { token: await v.tokenWith(DOOR + policy) });

  it('is refused without it', async () => {
    expect(await codeWith('')).toBe(DENIED);
    expect(await codeWith(rule('key', 'update'))).toBe(DENIED);
    expect(await codeWith(rule('key', 'read'))).toBe('ok');
  });

  it('needs no wrapping for it, because its answer does not contain the value', async () => {
    expect(await codeWith(rule('key', 'read', 'min_wrapping_ttl = "1s"'))).toBe('ok');
  });

  it('runs only after the approval that this right needs', async () => {
    expect(await codeWith(rule('key', 'read', APPROVAL))).toBe('auth.approval-needed');
  });

  it('needs the reason and meets the time limit of that rule', async () => {
    const caller = await callerWith(rule('key', 'read'));
    const terms = APPROVAL.replace('{', '{ ttl = "5m"\n reason_required = true\n');
    const acl = Acl.of([parsePolicy(DOOR + rule('key', 'read', terms))]);
    const rules: unknown[] = [];
    const isApproved = (_: unknown, wanted: unknown) => rules.push(wanted) > 0;
    await v.call('house.door', at, {
      approved: { caller: () => ({ ...caller, acl }), isApproved },
    });
    expect(rules).toContainEqual(expect.objectContaining({ ttlMs: 300_000, needsReason: true }));
  });

  it('asks for exactly the approvals of that rule', async () => {
    const caller = await callerWith(rule('key', 'read'));
    const acl = Acl.of([parsePolicy(DOOR + rule('key', 'read', APPROVAL))]);
    const wanted: string[] = [];
    const codeIf = (isGiven: boolean) => {
      const isApproved = (factors: readonly Factor[]) => {
        wanted.push(...factors.map(({ name }) => name));
        return isGiven;
      };
      return v.codeOf('house.door', at, {
        approved: { caller: () => ({ ...caller, acl }), isApproved },
      });
    };
    expect([await codeIf(true), await codeIf(false)]).toEqual(['ok', 'auth.approval-needed']);
    expect(new Set(wanted)).toEqual(new Set(['boss']));
  });
});

it('a consumer has the name that it sends, or else that of its token', async () => {
  const token = await v.tokenWith(DOOR + rule('key', 'read'), { displayName: 'shop' });
  expect(await v.call('house.door', at, { token })).toMatchObject({ text: 'token-shop' });
  expect(await v.call('house.door', at, { token, consumer: 'a' })).toMatchObject({ text: 'a' });
});

it('a handler can ask what else its caller may do', async () => {
  const caller = await callerWith(
    rule('open', 'read') + rule('closed', 'deny') + rule('approved', 'read', APPROVAL),
  );
  const rights = new CallerRights({ caller, namespace: caller.namespace, wrapMs: undefined });
  const paths = ['open', 'closed', 'approved', 'other'];
  expect(paths.filter((path) => rights.may(path, 'read'))).toEqual(['open']);
  expect(paths.filter((path) => rights.may(path, 'read', true))).toEqual([]);
  expect(paths.filter((path) => rights.mightIfApproved(path, 'read'))).toEqual([
    'open',
    'approved',
  ]);
  expect(paths.filter((path) => rights.mightIfApproved(path, 'update'))).toEqual([]);
  expect(paths.filter((path) => rights.forbids(path, 'read'))).toEqual(['closed']);
  rights.demand('open', 'read');
  // An approval is only for a request itself.
  expect(() => rights.demand('approved', 'read')).toThrow(
    expect.objectContaining({ code: DENIED }),
  );
  await v.call('house.door', at);
  const root = new CallerRights({
    caller: lastCaller,
    namespace: caller.namespace,
    wrapMs: undefined,
  });
  expect([root.mightIfApproved('closed', 'read'), root.forbids('closed', 'read')]).toEqual([
    true,
    false,
  ]);
});
