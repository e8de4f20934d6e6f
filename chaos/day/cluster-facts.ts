import { connectTo } from '../environments/live/connection.ts';
import type { Target } from '../environments/live/target.ts';
import { missingForHsmLink } from '../environments/processes/hsm-link.ts';
import { missingForSeal } from '../environments/processes/seal-slots.ts';
import type { Lacks } from './exercises.ts';

const CALL_MS = 10_000;

/** The properties of a cluster that decide which exercises it can play. */
export interface ClusterFacts {
  readonly lacks: Lacks;
  readonly slotKinds: readonly string[];
}

/** Describes the best cluster that this machine can start. */
export function localFacts(): ClusterFacts {
  const noToken = missingForSeal('pkcs11');
  return {
    lacks: { replica: undefined, autoUnseal: undefined, hsm: noToken ?? missingForHsmLink },
    slotKinds: [noToken === undefined ? 'pkcs11' : 'dev'],
  };
}

/** Queries a running cluster, and changes nothing. */
export async function liveFacts(target: Target): Promise<ClusterFacts> {
  await using connection = await connectTo(target);
  const { slots, nodes } = await connection.admin.call('seal.status', {}, { timeoutMs: CALL_MS });
  const slotKinds = slots.map(({ kind }) => kind);
  const unseals =
    slotKinds.some((kind) => kind !== 'shamir') &&
    nodes.filter((node) => node.restartReady).length >= target.nodes.length;
  const hasReplica = target.nodes.some(({ kind }) => kind === 'replica');
  const lacks = {
    replica: hasReplica ? undefined : 'the cluster has no read replica',
    hsm:
      slotKinds.includes('pkcs11') || target.hsmAddresses.length > 0
        ? undefined
        : 'the cluster has no HSM',
    autoUnseal: unseals ? undefined : 'not every node could unseal itself after a restart',
  };
  return { lacks, slotKinds };
}
