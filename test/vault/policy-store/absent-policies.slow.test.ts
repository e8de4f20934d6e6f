import { expect, it } from 'vitest';
import { Neighbours } from '../../harness/neighbours.ts';
import { hasOutside } from '../../harness/outside.ts';
import { startVault } from '../../harness/vault.ts';

/** Additional fields for operations that only use policies with them. */
const OTHERWISE: Readonly<Record<string, object>> = {
  'token.create': { role: '' },
  'approle.putRoleField': { field: 'policies' },
};

it.runIf(hasOutside)('every operation that assigns a missing policy gives a warning', async () => {
  await using both = await Neighbours.start();
  const { vault } = both;
  const names = ['default', 'Misspelt'];
  const silent: string[] = [];
  let tried = 0;
  for (const operation of vault.vault.operations.values())
    for (const [field, { type, olderNameFor }] of Object.entries(operation.request)) {
      const { name, effect } = operation;
      // Disallowed policies don't have to exist.
      const isGiving = /policies$/i.test(field) && !field.startsWith('disallowed');
      if (effect !== 'write' || !isGiving || typeof type === 'string') continue;
      const value = 'list' in type ? names : { items: names };
      const asked = { ...both.requestFor(operation, 'mine'), ...OTHERWISE[name], [field]: value };
      // The newer name wins if a request has both.
      if (olderNameFor !== undefined) Reflect.deleteProperty(asked, olderNameFor);
      const warnings = String((await vault.call(name, asked))['warnings']);
      const isRight = warnings.includes('"misspelt"') && !warnings.includes('"default"');
      if (!isRight) silent.push(`${name} ${field}: ${warnings}`);
      await both.undo();
      tried++;
    }
  expect(silent).toEqual([]);
  expect(tried).toBeGreaterThan(20);
});

it('an impossible policy name gives a warning, not an error about its storage path', async () => {
  await using vault = await startVault();
  const name = 'x'.repeat(600);
  const role = { role: 'long', allowedPolicies: { items: [name] } };
  const { warnings } = await vault.call('token.putRole', role);
  expect(warnings).toEqual([`Policy "${name}" does not exist`]);
});
