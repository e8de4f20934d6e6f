import { describe, expect, it } from 'vitest';
import { allOperations } from '../../../../src/server/plugins.ts';
import type { Capability } from '../../../../src/vault/index.ts';
import { rootNamespace } from '../../../../src/vault/namespaces/namespace-registry.ts';
import { checkMessage } from '../../../../src/vault/plugin/messages/message.ts';
import type { Operation } from '../../../../src/vault/plugin/operations/define-operation.ts';
import { Acl } from '../../../../src/vault/policy/acl.ts';
import type { PolicyRule } from '../../../../src/vault/policy/policy-rule.ts';
import type { Caller } from '../../../../src/vault/records/caller.ts';
import { authorise } from '../../../../src/vault/request/authorisation/authorise.ts';

const operations = [...allOperations().values()].filter(
  ({ access, capability }) => access === 'token' && capability !== 'none',
);
const all: readonly Capability[] = [
  'create',
  'read',
  'update',
  'delete',
  'list',
  'scan',
  'patch',
  'sudo',
];

/** A request with values in its path fields, so that its path is realistic. */
function requestOf({ request, pathTemplate }: Operation): Readonly<Record<string, unknown>> {
  const fields = [...pathTemplate.matchAll(/\{(\w+)\}/g)].map(([, name = '']) => {
    const isNumber = request[name]?.type === 'uint32' || request[name]?.type === 'uint64';
    return [name, isNumber ? 7 : name === 'path' ? 'team/db' : `some-${name}`];
  });
  return checkMessage(request, Object.fromEntries(fields));
}

/** Different rules for one path, and whether each one matches it. */
const forms: readonly (readonly [string, (path: string) => string, boolean])[] = [
  ['the very path', (path) => path, true],
  ['a prefix', (path) => `${path.slice(0, 3)}*`, true],
  ['everything', () => '*', true],
  ['a part left open', (path) => path.replace(/^[^/]+/, '+'), true],
  ['one part too many', (path) => `${path.replace(/\/$/, '')}/more`, false],
  ['other letters', (path) => path.toUpperCase(), false],
  ['a slash doubled', (path) => path.replace('/', '//'), false],
  ['the last letter missing', (path) => path.replace(/.\/?$/, ''), false],
];

function isAllowed(operation: Operation, rules: readonly PolicyRule[], exists: boolean): boolean {
  const request = requestOf(operation);
  const caller = { acl: Acl.of([rules]), namespace: rootNamespace } as unknown as Caller;
  try {
    authorise({
      // A handler that finds out itself whether its target exists asks again in this way, with `requireAllowed`.
      operation: { ...operation, checksExistence: false },
      caller,
      namespace: rootNamespace,
      policyPath: operation.policyPath(request),
      request,
      wrapMs: undefined,
      exists: () => exists,
    });
    return true;
  } catch {
    return false;
  }
}

/** The required capabilities, according to the documentation. */
function needed(operation: Operation, request: object, exists: boolean) {
  const { capability } = operation;
  const verb = capability === 'create-or-update' ? (exists ? 'update' : 'create') : capability;
  // If either capability may create it, one of them can be missing.
  const verbs = operation.isCreatedByEither && !exists ? [] : [verb];
  return operation.needsSudo(request as never) ? [...verbs, 'sudo'] : verbs;
}

describe('each operation', () => {
  it.each(forms)(
    'is allowed by a rule for %s exactly as far as that reaches',
    (_form, write, isFor) => {
      for (const operation of operations) {
        const request = requestOf(operation);
        const path = write(operation.policyPath(request));
        for (const exists of [true, false]) {
          const wanted = needed(operation, request, exists);
          for (const left of all) {
            const rules = [{ path, capabilities: all.filter((one) => one !== left) }];
            // A rule for everything also matches the path at which `read` is enough instead of `list`.
            const isRead =
              operation.isReadAt !== undefined &&
              operation.capability === 'list' &&
              path.endsWith('*');
            const expected = isFor && (isRead || !wanted.includes(left));
            const what = `${operation.name} by "${path}" without ${left}`;
            expect(`${what}: ${isAllowed(operation, rules, exists)}`).toBe(`${what}: ${expected}`);
          }
          const denied: readonly PolicyRule[] = [{ path, capabilities: [...all, 'deny'] }];
          expect(isAllowed(operation, denied, exists)).toBe(false);
        }
      }
    },
  );

  it('on a path that Vault protects requires sudo', () => {
    const isProtected =
      /^(sys\/(auth\/.|remount$|audit$|audit\/|raw|rotate|config\/(cors|auditing|ui)|plugins\/catalog\/|revoke-(prefix|force)|leases\/(lookup\/|revoke-(prefix|force))|internal\/inspect|seal$|step-down)|auth\/token\/(accessors|revoke-orphan))/;
    const open = operations.filter(
      (one) => isProtected.test(one.pathTemplate) && !one.needsSudo(requestOf(one)),
    );
    expect(open.map(({ name }) => name)).toEqual([]);
  });
});
