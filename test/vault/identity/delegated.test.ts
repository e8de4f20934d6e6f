import { expect, it } from 'vitest';
import { startVault } from '../../harness/vault.ts';

it.each(['Group', 'Entity'])(
  'a caller who may change some by name cannot change another %s by its id',
  async (kind) => {
    await using v = await startVault();
    const { id } = await v.call(`identity.put${kind}ByName`, { name: 'admins' });
    await v.call(`identity.put${kind}ByName`, { name: 'team-a' });
    const path = `identity/${kind.toLowerCase()}/name/team-*`;
    const token = await v.tokenWith(
      `path "${path}" { capabilities = ["read", "update", "delete"] }`,
    );
    const codeOf = (verb: string, asked: object) =>
      v.codeOf(`identity.${verb}`, { ...asked }, { token });
    const policies = { items: ['mine'] };

    // If it is named twice, either could be meant.
    for (const name of ['team-a', 'team-new'])
      for (const verb of [`put${kind}ByName`, `get${kind}`, `delete${kind}`])
        expect(await codeOf(verb, { id, name })).toBe('request.invalid');
    expect(await codeOf(`put${kind}ByName`, { id, policies })).toBe('auth.permission-denied');
    expect(await codeOf(`put${kind}ById`, { id, name: 'team-new', policies })).toBe(
      'auth.permission-denied',
    );
    expect(await codeOf(`put${kind}ById`, { name: 'admins', policies })).toBe('request.invalid');
    const shown = await v.call(`identity.get${kind}`, { id });
    expect([shown['name'], shown['policies']]).toEqual(['admins', []]);

    expect(await codeOf(`put${kind}ByName`, { name: 'Team-A', policies })).toBe('ok');
    expect(await codeOf(`delete${kind}`, { name: 'team-a' })).toBe('ok');
  },
);
