import { riddle } from '../../harness/riddle.ts';
import { json, startVault } from '../../harness/vault.ts';

export const rule = (path: string, capabilities: string, more = '') =>
  `path "${path}" {\n capabilities = ${JSON.stringify(capabilities.split(' '))}\n ${more}\n}\n`;

interface Members {
  readonly entities?: readonly string[];
  readonly groups?: readonly string[];
  readonly policies?: readonly string[];
}

/** A vault with these namespaces. Each of them, and the root, has the secret "kv/db" and an auth method. */
export async function tenantsVault(
  namespaces: readonly string[],
  options: Parameters<typeof startVault>[0] = {},
) {
  const v = await startVault({ ...options, plugins: [riddle(), ...(options.plugins ?? [])] });
  for (const namespace of ['', ...namespaces]) {
    if (namespace !== '') await v.call('namespace.create', { path: namespace });
    await v.call('namespace.mount', { path: 'kv', type: 'kv' }, { namespace });
    await v.call(
      'kv.put',
      { mount: 'kv', path: 'db', data: json({ user: 'u', password: 'p' }) },
      { namespace },
    );
    await v.call('namespace.enableAuth', { path: 'riddle', type: 'riddle' }, { namespace });
  }
  const groupRequest = (name: string, { entities, groups, policies }: Members) => ({
    name,
    ...(entities && { memberEntityIds: { items: entities } }),
    ...(groups && { memberGroupIds: { items: groups } }),
    ...(policies && { policies: { items: policies } }),
  });
  return {
    ...v,
    groupRequest,
    policy: (namespace: string, name: string, policy: string) =>
      v.call('policy.put', { name, policy }, { namespace }),
    group: async (namespace: string, name: string, members: Members = {}) =>
      (await v.call('identity.putGroupByName', groupRequest(name, members), { namespace })).id,
    async login(
      namespace: string,
      name: string,
      policies: readonly string[] = [],
      mount = 'riddle',
    ) {
      const asked = { mount, name, answer: 'ink' };
      await v.call('riddle.set', { ...asked, policies }, { namespace });
      const { token, entityId } = await v.call('riddle.login', asked, {
        namespace,
        token: undefined,
      });
      return { token: String(token), id: String(entityId) };
    },
    mayRead: async ({ token }: { readonly token: string }, namespace: string, path = 'db') =>
      (await v.codeOf('kv.get', { mount: 'kv', path }, { namespace, token })) !==
      'auth.permission-denied',
  };
}
