import { invalidRequest, StrongroomError } from '../../lib/index.ts';
import { rootNamespace } from '../namespaces/namespace-registry.ts';
import type { WriteContext } from '../plugin/operations/contexts.ts';
import type { ManagedKey } from '../records/managed-key.ts';
import type { ManagedKeys } from '../records/managed-keys.ts';
import type { MountRef } from '../records/mount-record.ts';
import { ROOT_NAMESPACE } from '../records/record-areas.ts';
import { CallerRights } from '../tokens/caller-rights.ts';
import type { HsmKeys } from './hsm-keys.ts';
import { managedKeyIdIn, pairOf, readKeyById, readNamedKey } from './key-record.ts';
import type { KeyUse } from './key-uses.ts';

export function managedKeys(hsms: HsmKeys): ManagedKeys {
  return {
    find(storage, mount, named, signal) {
      const namespace = ROOT_NAMESPACE;
      const name = named.toLowerCase();
      const id = managedKeyIdIn(named) ?? readNamedKey(storage, namespace, name)?.id;
      const key = id === undefined ? undefined : readKeyById(storage, namespace, id);
      if (id === undefined || key === undefined) {
        throw new StrongroomError(
          'hsm.key-not-found',
          'Cannot find the managed key: the root namespace, which has all managed keys, has none with this name or id. A deleted key works again as soon as the same key is registered, under any name',
        );
      }
      const names = key.names.includes(name) ? [name] : key.names;
      const usable = names.filter(
        (candidate) =>
          allowsKey(mount, candidate) ||
          readNamedKey(storage, namespace, candidate)?.isForAnyMount === true,
      );
      const allowed = usable.find((one) => mount.egress.isListed('hsmKeys', one)) ?? usable[0];
      if (allowed === undefined) {
        throw new StrongroomError(
          'hsm.key-not-allowed',
          `Cannot use managed key "${names.join('" or "')}" here: the mount does not name it in allowed_managed_keys`,
        );
      }
      mount.egress.requireListed('hsmKeys', allowed);
      return { ...hsms.use(key.hsm, pairOf(key), signal), id, name: allowed, uses: key.uses };
    },
  };
}

/**
 * Checks a key that an engine will use. Everyone who may sign with the engine can then sign with this key, so the
 * caller needs permission to change the key itself.
 * @param use the operation that the engine needs; absent: any.
 * @throws StrongroomError `auth.permission-denied`; `request.invalid` if the HSM can't do that with the key.
 */
export function bindManagedKey(
  { caller, wrapMs }: Pick<WriteContext, 'caller' | 'wrapMs'>,
  key: ManagedKey,
  use?: KeyUse,
): ManagedKey {
  const rights = new CallerRights({ caller, namespace: rootNamespace, wrapMs });
  rights.demand(`sys/managed-keys/pkcs11/${key.name}`, 'update');
  const isValid = use === undefined ? key.uses.length > 0 : key.uses.includes(use);
  if (isValid) return key;
  throw invalidRequest(
    `Cannot use managed key "${key.name}" here: its HSM does not ${use ?? 'sign or decrypt'} with it; name a key that was created for this, or register this one again with allow_replace_key if the HSM now supports it`,
  );
}

/** Whether a mount's settings allow a managed key. @param name in lower case. */
export function allowsKey({ tuning }: Pick<MountRef, 'tuning'>, name: string): boolean {
  const allowed = tuning?.lists?.['allowedManagedKeys'] ?? [];
  return allowed.some((candidate) => candidate.toLowerCase() === name);
}

/** The empty set of HSMs, for a node whose configuration names none. */
export const noHsms: HsmKeys = {
  tokenOf: () => undefined,
  find: (hsm) => Promise.reject(notConfigured(hsm)),
  generate: (hsm) => Promise.reject(notConfigured(hsm)),
  use: (hsm, { type, publicKey }) => ({
    type,
    publicKey,
    sign: () => Promise.reject(notConfigured(hsm)),
    decrypt: () => Promise.reject(notConfigured(hsm)),
  }),
};

export function notConfigured(hsm: string): StrongroomError {
  return new StrongroomError(
    'hsm.not-configured',
    `Cannot reach HSM "${hsm}" from this node: it is not listed under "hsms" in its configuration`,
    { details: { hsm } },
  );
}
