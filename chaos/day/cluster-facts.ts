import type { ResponseOf } from '../../src/client/index.ts';
import { StrongroomError } from '../../src/lib/index.ts';
import { connectTo } from '../environments/live/connection.ts';
import type { Target } from '../environments/live/target.ts';
import { missingRule } from '../environments/live/token-policy.ts';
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
  return factsFrom(await connection.admin.call('seal.status', {}, { timeoutMs: CALL_MS }), target);
}

type SealStatus = ResponseOf<'seal.status'>;

interface SealFacts {
  readonly slots: readonly Pick<SealStatus['slots'][number], 'kind'>[];
  readonly nodes: readonly Pick<SealStatus['nodes'][number], 'name' | 'restartReady' | 'reason'>[];
}

/** @throws StrongroomError `cli.usage` if auto-unseal is broken or unknown, because a day without restarts could pass. */
export function factsFrom({ slots, nodes }: SealFacts, target: Target): ClusterFacts {
  if (slots.length === 0) throw refused(`a node is sealed, or ${missingRule('sys/seal-status')}`);
  const slotKinds = slots.map(({ kind }) => kind);
  const unseals = slotKinds.some((kind) => kind !== 'shamir');
  for (const { name } of unseals ? target.nodes : []) {
    const node = nodes.find((one) => one.name === name);
    if (node?.restartReady !== true)
      throw refused(
        `${name} could not unseal itself after a restart (${node?.reason || 'it has not proved that'}). Run "strongroom doctor"`,
      );
  }
  const hasReplica = target.nodes.some(({ kind }) => kind === 'replica');
  const lacks = {
    replica: hasReplica ? undefined : 'the cluster has no read replica',
    hsm:
      slotKinds.includes('pkcs11') || target.hsmAddresses.length > 0
        ? undefined
        : 'the cluster has no HSM',
    autoUnseal: unseals ? undefined : 'the cluster needs shares to unseal',
  };
  return { lacks, slotKinds };
}

const refused = (why: string) => new StrongroomError('cli.usage', `Nothing was done: ${why}`);
