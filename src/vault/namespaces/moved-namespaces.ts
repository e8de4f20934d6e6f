/**
 * Namespaces that move to another cluster. While one is leaving, nothing may be stored in it, because the other cluster
 * would never learn of that write. Afterwards, only the new address remains.
 *
 * Why this is safe: the mark is a replicated record, and only the leader commits. A leader has applied all entries of
 * its predecessors before it accepts a write, so it sees the mark. A write that passed the check before the mark was
 * applied was proposed before any later entry, so the export commits one more entry before it reads. No step depends on
 * a clock or on one node's disk.
 */
import { namespaceOfKey } from '../../barrier/index.ts';
import { StrongroomError } from '../../lib/index.ts';
import type { VaultBackend } from '../contract/vault-backend.ts';
import type { NamespaceRef } from '../records/namespace-record.ts';
import { ROOT_NAMESPACE, systemArea, systemKind } from '../records/record-areas.ts';
import type { NamespaceRegistry } from './namespace-registry.ts';

/** The new addresses of namespaces that have left, by path. */
export const forwardings = systemArea(ROOT_NAMESPACE, systemKind.movedNamespace);

/** A backend that rejects every transaction with a write to a leaving namespace. */
export function withoutWritesToLeaving(
  backend: VaultBackend,
  namespaces: Pick<NamespaceRegistry, 'leavingState'>,
): VaultBackend {
  const commit: VaultBackend['commit'] = (transaction, signal) => {
    for (const write of transaction.writes) {
      const isRange = write.kind === 'delete-range';
      const namespace = namespaceOfKey(isRange ? write.start : write.key);
      const state = namespace && namespaces.leavingState(namespace);
      // The deletion of a namespace that has left removes its records as one range.
      if (state === 'leaving' || (state === 'left' && !isRange)) return Promise.reject(leaving());
    }
    return backend.commit(transaction, signal);
  };
  // Methods are called on the backend itself, because it may have private fields.
  return Object.assign(Object.create(backend) as VaultBackend, {
    commit,
    barrier: () => backend.barrier(),
    isLeader: () => backend.isLeader(),
    freshen: (consistency, signal) => backend.freshen(consistency, signal),
    stateAge: () => backend.stateAge(),
    forward: (request) => backend.forward(request),
  } satisfies Partial<VaultBackend>);
}

/** @throws StrongroomError `namespace.moved`; `namespace.moving` for a write */
export function requireHere({ movedTo, isLeaving }: NamespaceRef, effect: 'read' | 'write'): void {
  if (movedTo !== undefined) throw movedAway(movedTo);
  if (isLeaving === true && effect === 'write') throw leaving();
}

export function movedAway(address: string): StrongroomError {
  return new StrongroomError(
    'namespace.moved',
    `The namespace has moved to another cluster: send the request to ${address}`,
    { details: { address } },
  );
}

export function leaving(): StrongroomError {
  return new StrongroomError(
    'namespace.moving',
    'Cannot write or log in: the namespace is moving to another cluster; retry later',
  );
}
