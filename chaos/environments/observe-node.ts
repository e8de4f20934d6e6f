import { hasCode } from '../../src/lib/index.ts';
import type { VaultClient } from './environment.ts';
import type { NodeObservation } from './observation.ts';

/** A node waits up to a second for the other nodes before it responds, and may be busy itself. */
const OBSERVE_MS = 3_000;
const SEALED_MS = 1_000;

/** The requests in flight of each observer, by node and address. */
const pending = new WeakMap<object, Map<string, Promise<NodeObservation>>>();

/**
 * Returns a node's own report. A node counts as down if it does not respond in time or has no address. Concurrent
 * callers share one request, because each makes the node query all members, and probes pile up when a cluster is slow.
 */
export function observeNode(
  observer: Pick<VaultClient, 'call'>,
  name: string,
  address: string | undefined,
): Promise<NodeObservation> {
  const requests = pending.get(observer) ?? new Map<string, Promise<NodeObservation>>();
  pending.set(observer, requests);
  const key = `${name} ${address}`;
  const request =
    requests.get(key) ?? queryNode(observer, name, address).finally(() => requests.delete(key));
  requests.set(key, request);
  return request;
}

async function queryNode(
  observer: Pick<VaultClient, 'call'>,
  name: string,
  address: string | undefined,
): Promise<NodeObservation> {
  const silent = { name, role: 'unreachable', term: 0, commit: 0, applied: 0 } as const;
  const lag = { lagMs: 0, lagEntries: 0 } as const;
  if (address === undefined) return { ...silent, ...lag, up: false, seal: 'unknown' };
  try {
    const status = await observer.call(
      'cluster.status',
      {},
      { address, attemptsMax: 1, timeoutMs: OBSERVE_MS, consistency: { kind: 'eventual' } },
    );
    const own = status.members.find((member) => member.node === status.node);
    if (own === undefined) return { ...silent, ...lag, up: true, seal: 'unknown' };
    const { role, term, commit, applied, lagMs, lagEntries, sealState: seal, version } = own;
    const unreachable = status.members
      .filter((one) => one.role === 'unreachable')
      .map((one) => one.name);
    return {
      name,
      up: true,
      role,
      term,
      commit,
      applied,
      lagMs,
      lagEntries,
      seal,
      version,
      ...(unreachable.length === 0 ? {} : { unreachable }),
      ...(own.kind === 'learner' ? { isDemoted: true } : {}),
      ...(own.healthy ? {} : { trouble: own.reason }),
    };
  } catch (error) {
    // A node that cannot write its audit log refuses to answer, but it is up.
    if (hasCode(error, 'audit.sink-failed'))
      return { ...silent, ...lag, up: true, seal: 'unknown' };
    const isSealed = hasCode(error, 'seal.sealed') || (await reportsSealed(observer, address));
    return {
      ...silent,
      ...lag,
      up: isSealed !== undefined,
      seal: isSealed === true ? 'sealed' : 'unknown',
    };
  }
}

/**
 * If all nodes are sealed, no token can be checked, and only this request is answered.
 * @returns undefined if the node does not respond.
 */
async function reportsSealed(
  observer: Pick<VaultClient, 'call'>,
  address: string,
): Promise<boolean | undefined> {
  try {
    const options = { address, attemptsMax: 1, timeoutMs: SEALED_MS };
    return (await observer.call('seal.status', {}, options)).sealed;
  } catch {
    return undefined;
  }
}
