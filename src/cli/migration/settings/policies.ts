import type { Identities } from './identities.ts';
import type { ItemSet, SettingsItem } from './settings-item.ts';

/** Built-in policies. Each server has its own, because some paths differ. */
const OWN = /^(?:root|default|default-ceiling|response-wrapping|control-group)$/;
const GROUP_ID = /(?<=identity\.groups\.ids\.)[0-9a-f-]{36}/g;

type Policy = { readonly policy?: string };

export function policySet(sides: Identities, kind: 'acl' | 'password'): ItemSet {
  const list = `sys/policies/${kind}`;
  return {
    name: `${list}/*`,
    async *items() {
      for await (const { name } of sides.source.namesIfAny(list))
        if (kind === 'password' || !OWN.test(name)) yield policyItem(sides, `${list}/${name}`);
    },
  };
}

function policyItem(sides: Identities, path: string): SettingsItem {
  return {
    path,
    async readSource() {
      const data = await sides.source.read<Policy>(path);
      if (data === undefined) return undefined;
      const policy = await translated(sides, data.policy ?? '');
      if (!policy.includes('_parameters') || (await sides.source.isStrongroom())) return { policy };
      // Loaded on demand, because few policies need the parser.
      const { importedPolicy } = await import('../../../vault/index.ts');
      return { policy: importedPolicy(policy) };
    },
    async readTarget() {
      const data = await sides.settings.read<Policy>(path);
      return data && { policy: data.policy };
    },
    write: async (policy) => void (await sides.settings.write(path, policy)),
  };
}

/** Replaces the ids of auth methods and groups in a policy's templates, because they differ in the target. */
async function translated(sides: Identities, text: string): Promise<string> {
  let result = sides.accessors.translated(text);
  for (const id of new Set(result.match(GROUP_ID))) {
    const name = await sides.names.nameOf('there', 'group', id);
    const here = name && (await sides.names.idHere('group', name));
    if (here !== undefined && here !== '') result = result.replaceAll(id, here);
  }
  return result;
}
