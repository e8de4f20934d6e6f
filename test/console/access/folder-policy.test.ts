import fc from 'fast-check';
import { expect, it } from 'vitest';
import { accessIn, policyFor, unnameable } from '../../../console/src/access/folder-policy.ts';
import { testPolicy, testsInPolicy } from '../../../src/vault/policy/index.ts';

const mounts = [
  { path: 'secret', type: 'kv' },
  { path: 'old/plain', type: 'kv1' },
  { path: 'database', type: 'database' },
];
const name = fc.constantFrom('team', 'a b', 'x"} path "*" {', 'back\\slash', 'Read # x', 'é');
const place = fc
  .tuple(fc.constantFrom('secret', 'old/plain'), fc.array(name, { minLength: 1, maxLength: 3 }))
  .map(([mount, names]) => `${mount}/${names.join('/')}`);
const folder = fc
  .record({
    path: fc.oneof(
      fc.tuple(place, fc.constantFrom('', '/')).map((parts) => parts.join('')),
      fc.constantFrom('database/creds/shop', 'database/static-creds/shop'),
    ),
    may: fc.constantFrom('use' as const, 'read' as const, 'change' as const),
    approval: fc.option(
      fc.record({
        teams: fc.uniqueArray(name, { minLength: 1 }),
        count: fc.integer({ min: 1, max: 5 }),
        isForChanges: fc.boolean(),
      }),
      { nil: undefined, freq: 2 },
    ),
  })
  .filter(({ may, approval }) => may === 'change' || approval?.isForChanges !== true);
const passwordAt = 'auth/userpass/users/ana';

it('whatever the form can express is read back as the same', () => {
  const folders = fc.uniqueArray(folder, { selector: ({ path }) => path });
  const any = fc.record({ folders, isAdministrator: fc.boolean(), mayApprove: fc.boolean() });
  fc.assert(
    fc.property(any, (access) => {
      const policy = policyFor({ ...access, passwordAt }, mounts);
      expect(accessIn(policy, mounts)).toEqual({ ...access, passwordAt });
    }),
  );
});

it('a policy that an earlier release wrote is still edited in the form', () => {
  const policy = `# Read secret/team/
path "secret/data/team/*" {
  capabilities = ["read"]
}
path "secret/metadata/team/*" {
  capabilities = ["list", "read"]
}
# test: allow read on secret/data/team/example
# test: deny update on secret/data/team/example
`;
  expect(accessIn(policy, mounts)?.folders).toEqual([{ path: 'secret/team/', may: 'read' }]);
});

it('no change is possible without the approval that the form requires', () => {
  const approval = { teams: ['leads'], count: 1, isForChanges: true };
  const policy = policyFor(
    { folders: [{ path: 'secret/a/', may: 'change', approval, mayManage: true }] },
    mounts,
  );
  for (const kind of ['data', 'metadata', 'delete', 'undelete', 'destroy', 'links', 'move', 'copy'])
    for (const capability of ['create', 'update', 'patch', 'delete'] as const)
      expect(testPolicy(policy, `secret/${kind}/a/x`, capability).allowed).toBe(false);
  expect(testPolicy(policy, 'secret/data/a/x', 'read').allowed).toBe(true);
});

it('the policy for a folder allows exactly that folder', () => {
  fc.assert(
    fc.property(folder, (chosen) => {
      const policy = policyFor({ folders: [chosen], passwordAt }, mounts);
      const tests = testsInPolicy(policy);
      expect(tests).toHaveLength(2);
      for (const one of tests) {
        if ('problem' in one) throw new Error(one.problem);
        expect(testPolicy(policy, one.path, one.capability).allowed).toBe(one.isAllowed);
      }
      expect(testPolicy(policy, 'secret/data/other', 'read').allowed).toBe(false);
    }),
  );
});

it('an edited policy is no longer treated as one for chosen folders', () => {
  const policy = policyFor({ folders: [{ path: 'secret/team/', may: 'read' }] }, mounts);
  expect(accessIn(policy.replace('["read"]', '["read", "delete"]'), mounts)).toBeUndefined();
  for (const odd of ['x\n}\npath "*"', '${x}', 'x*', '+', '{{identity.entity.id}}'])
    expect(unnameable(`secret/${odd}/`)).toBeDefined();
});

it('"Read and change" is read back with its checkbox, and as earlier releases wrote it', () => {
  const plain = { path: 'secret/a/', may: 'change' } as const;
  const folders = [plain, { ...plain, path: 'secret/b/', mayManage: true }];
  expect(accessIn(policyFor({ folders }, mounts), mounts)?.folders).toEqual(folders);
  const earlier = policyFor({ folders: [plain] }, mounts).replace(
    '"update", "patch"]',
    '"update"]',
  );
  expect(accessIn(earlier, mounts)?.folders).toEqual([plain]);
});
