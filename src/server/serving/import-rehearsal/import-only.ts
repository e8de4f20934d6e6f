/**
 * The copy has real credentials of other servers, and shares the node's seal and members. So it only serves what an import
 * sends. Anything else could rotate a password, or issue or revoke a lease, which the real vault would never learn.
 */
import { invalidRequest, type StrongroomError, utf8Text } from '../../../lib/index.ts';
import type { RunningVault, VaultRequest } from '../../../vault/index.ts';

/** Settings that only change the state. */
const SETTINGS =
  /^(?:auth\/token\/roles|identity\/|sys\/(?:import\/(?:begin|store|missed|finish)|polic|quotas|config\/(?:cors|auditing|ui)))/;
/** Deleting one of these would revoke its leases. */
const CONTAINERS = /^sys\/(?:namespaces|mounts|auth)(?:\/|$)/;
const IN_MOUNT = /^(auth\/)?\{mount\}/;

interface StoredItem {
  readonly importer: string;
  readonly name: string;
  readonly value: object | null;
}

export function importOnly(vault: RunningVault): RunningVault {
  // The mounts that this rehearsal has imported. Each is on hold, or a KV engine.
  const imported = new Set<string>();
  const isAllowed = ({ operation: name, namespace, payload }: VaultRequest): boolean => {
    const operation = vault.operations.get(name);
    if (operation === undefined) return false;
    const { pathTemplate, makesNew, consent, run } = operation;
    if (makesNew || consent !== undefined || run.kind === 'login') return false;
    if (/\/rotate/.test(pathTemplate)) return false;
    if (CONTAINERS.test(pathTemplate)) return run.kind === 'read' || name === 'namespace.create';
    const [inMount, auth] = IN_MOUNT.exec(pathTemplate) ?? [];
    if (inMount === undefined) return SETTINGS.test(pathTemplate);
    // An import also removes the roles of auth methods that the old vault no longer has.
    if (auth !== undefined) return true;
    if (name.startsWith('kv.')) return pathTemplate === '{mount}/config';
    return imported.has(keyOf(namespace, String(payload['mount'])));
  };
  return {
    ...vault,
    async handle(request) {
      if (!isAllowed(request)) throw notRehearsed();
      const { operation, namespace, payload } = request;
      const response = await vault.handle(request);
      if (operation === 'import.store' && payload['mount'] === 'sys' && payload['run'])
        for (const path of storedMounts(
          payload['items'] as Uint8Array,
          String(response.payload['outcomes']),
        ))
          imported.add(keyOf(namespace, path));
      return response;
    },
  };
}

export function notRehearsed(): StrongroomError {
  return invalidRequest('Cannot rehearse this request: it is not part of an import');
}

/** The paths of the mounts that `import.store` has accepted. */
function storedMounts(sent: Uint8Array, answered: string): readonly string[] {
  const items: readonly StoredItem[] = JSON.parse(utf8Text(sent)).items;
  const outcomes: readonly string[] = JSON.parse(answered);
  return items
    .filter(
      ({ importer, value }, at) =>
        importer === 'import.mount' && value !== null && !outcomes[at]?.startsWith('!'),
    )
    .map(({ name }) => name);
}

function keyOf(namespace: string, mount: string): string {
  return JSON.stringify([namespace, mount]);
}
