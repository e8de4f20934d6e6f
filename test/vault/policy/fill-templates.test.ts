import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Capability } from '../../../src/vault/index.ts';
import { parsePolicy } from '../../../src/vault/index.ts';
import { Acl } from '../../../src/vault/policy/acl.ts';
import { fillTemplates, type TemplateFacts } from '../../../src/vault/policy/fill-templates.ts';

const ana: TemplateFacts = {
  id: 'e-1',
  name: 'ana',
  metadata: { team: 'db', 'a.b': 'dotted' },
  aliases: [
    {
      id: 'a-1',
      accessor: 'auth_ldap_01',
      name: 'ana.b',
      metadata: { mail: 'ana@x' },
      customMetadata: { desk: '7' },
    },
  ],
  groups: [{ id: 'g-1', name: 'ops.night', metadata: { shift: 'late' } }],
};

/** The rights of a user with only this policy. */
function aclOf(text: string, facts: TemplateFacts | undefined): Acl {
  const rules = parsePolicy(text);
  const filled = fillTemplates(
    rules.filter((rule) => rule.templated === true),
    facts,
  );
  return Acl.over(Acl.of([rules]), {
    policies: [filled.rules],
    names: [],
    refused: filled.refused,
  });
}
const rule = (path: string, capability: string) =>
  `path "${path}" { capabilities = ["${capability}"] }\n`;
const may = (acl: Acl, path: string, capability: Capability = 'read') =>
  acl.allows({ path, capability, sudo: false, parameters: () => ({}) });

describe('a template', () => {
  it.each([
    ['identity.entity.id', 'e-1'],
    ['identity.entity.name', 'ana'],
    [' identity.entity.name ', 'ana'],
    ['identity.entity.metadata.team', 'db'],
    ['identity.entity.metadata.a.b', 'dotted'],
    ['identity.entity.aliases.auth_ldap_01.name', 'ana.b'],
    ['identity.entity.aliases.auth_ldap_01.metadata.mail', 'ana@x'],
    ['identity.entity.aliases.auth_ldap_01.custom_metadata.desk', '7'],
    ['identity.groups.ids.g-1.name', 'ops.night'],
    ['identity.groups.names.ops.night.id', 'g-1'],
    ['identity.groups.names.ops.night.metadata.shift', 'late'],
  ])("of %s is filled from the caller's identity", (words, value) => {
    const acl = aclOf(rule(`home/{{${words}}}/*`, 'read'), ana);
    expect([may(acl, `home/${value}/x`), may(acl, 'home/other/x')]).toEqual([true, false]);
  });

  it.each(['a/b', '*', 'a,b', '+', '..', '.', '', 'a*', '{{x}}', 'a\nb'])(
    'that has %j for a value grants nothing, and refuses what it may have denied',
    (team) => {
      const facts = { ...ana, metadata: { team } };
      const words = '{{identity.entity.metadata.team}}';
      const allowing = aclOf(rule(`home/${words}/*`, 'read'), facts);
      for (const path of ['home/a/b/x', 'home/b/x', `home/${team}/x`, 'home//x'])
        expect(may(allowing, path)).toBe(false);
      const denying = aclOf(rule('home/*', 'read') + rule(`home/${words}/*`, 'deny'), facts);
      expect([may(denying, 'home/a/x'), may(denying, 'home/a')]).toEqual([false, true]);
    },
  );

  it.each([
    'capabilities = ["deny"]',
    'capabilities = []',
    'capabilities = ["read"]\nrequired_parameters = ["version"]',
    'capabilities = ["read"]\nmin_wrapping_ttl = "1m"',
    'capabilities = ["read"]\ncontrol_group { factor "hr" { identity { group_names = ["hr"]\napprovals = 1 } } }',
  ])('of a name with a slash does not get around %j, and grants nothing', (body) => {
    const name = 'org/ana';
    const facts = { ...ana, name, groups: [{ id: 'g-1', name, metadata: {} }] };
    for (const path of ['s/{{identity.entity.name}}', 's/{{identity.groups.ids.g-1.name}}']) {
      const acl = aclOf(`${rule('s/*', 'read')}path "${path}" { ${body} }`, facts);
      expect([may(acl, 's/org/ana'), may(acl, 's/org/bob')]).toEqual([false, true]);
      const plain = aclOf(rule('s/*', 'read') + rule(path, 'update'), facts);
      expect([may(plain, 's/org/ana', 'update'), may(plain, 's/org/ana')]).toEqual([false, true]);
    }
  });

  it('without a value in a deny refuses everything that it could mean, whatever else allows that', () => {
    const text =
      rule('s/*', 'read') +
      rule('s/a/private', 'read') +
      rule('s/{{identity.entity.metadata.none}}/private', 'deny');
    for (const facts of [ana, undefined]) {
      const acl = aclOf(text, facts);
      expect(may(acl, 's/a/private')).toBe(false);
      expect(may(acl, 's/a/public')).toBe(true);
      expect(acl.capabilities('s/b/private')).toEqual(['deny']);
    }
  });

  it('that names nothing of an identity grants nothing, and none reaches beyond its own values', () => {
    for (const words of [
      'identity.entity',
      'identity.entity.metadata',
      'identity.entity.constructor',
      'identity.entity.metadata.constructor',
      'identity.entity.metadata.__proto__',
      'identity.entity.aliases.none.name',
      'identity.groups.names.others.id',
      'time.now',
      '',
    ])
      expect(fillTemplates(parsePolicy(rule(`a/{{${words}}}`, 'read')), ana).rules).toEqual([]);
  });

  it('opens only paths that hold each of its values as one segment, whatever they are', () => {
    const text = fc.string({
      unit: fc.constantFrom('a', 'b', '/', '*', '+', ',', '.'),
      maxLength: 4,
    });
    const path = fc
      .array(fc.constantFrom('a', 'b', 'ab', 'x'), { minLength: 1, maxLength: 4 })
      .map((parts) => `home/${parts.join('/')}`);
    fc.assert(
      fc.property(text, path, (team, asked) => {
        const acl = aclOf(rule('home/{{identity.entity.metadata.team}}/x', 'read'), {
          ...ana,
          metadata: { team },
        });
        expect(may(acl, asked) && asked !== `home/${team}/x`).toBe(false);
      }),
      { numRuns: 5_000 },
    );
  });
});
