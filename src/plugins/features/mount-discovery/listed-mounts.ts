import { defineOperation, message, type Operation } from '../../../vault/index.ts';
import { describedMounts } from '../../../vault/mounts/index.ts';
import type { NamespaceRegistry } from '../../../vault/namespaces/index.ts';
import type { StorageAccess } from '../../../vault/storage/index.ts';
import type { Authenticator } from '../../../vault/tokens/index.ts';

export interface ListedDeps {
  readonly storage: StorageAccess;
  readonly namespaces: Pick<NamespaceRegistry, 'find'>;
  readonly authenticator: Pick<Authenticator, 'guests'>;
}

const listedMount = message('ListedMount', {
  path: { type: 'string', about: 'Path of the mount' },
  type: { type: 'string', about: 'The type, such as "oidc"' },
  description: { type: 'string', about: 'A description' },
  options: { type: 'map', about: 'Options of that type' },
});

/** Shows how to log in, for callers without a token. This includes only mounts that someone has made visible. */
export function listedMounts({ storage, namespaces }: ListedDeps): Operation {
  return defineOperation({
    name: 'namespace.listedMounts',
    summary:
      'Lists the engines and auth methods that callers without a token may see (listing visibility "unauth")',
    pathTemplate: 'sys/internal/ui/mounts',
    capability: 'read',
    access: 'anonymous',
    request: {},
    response: {
      secrets: { type: { list: { message: listedMount } }, about: 'Engines' },
      auth: { type: { list: { message: listedMount } }, about: 'Auth methods' },
      needsToken: {
        type: 'bool',
        about: 'There is no auth method yet, so the only way to log in is with a token',
      },
    },
    run: {
      kind: 'node',
      at: 'here',
      async handle({ namespacePath }) {
        const namespace = namespaces.find(namespacePath);
        // A missing namespace looks like one that shows nothing.
        if (namespace.isAbsent === true) return {};
        using view = storage.view();
        const { secrets, auth } = await describedMounts(view, namespace.uuid);
        const describe = (mounts: typeof auth) =>
          mounts
            .filter(isListed)
            .map(({ path, type, description, options }) => ({ path, type, description, options }));
        const needsToken = auth.every(({ type }) => type === 'token');
        return { secrets: describe(secrets), auth: describe(auth), needsToken };
      },
    },
  });
}

export function isListed({ listingVisibility }: { readonly listingVisibility?: string }): boolean {
  return listingVisibility === 'unauth';
}
