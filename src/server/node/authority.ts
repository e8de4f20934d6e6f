import { asAbortSignal, withTimeout } from '../../lib/index.ts';
import { BackgroundJob } from '../../lib/jobs/index.ts';
import type { RunningVault } from '../../vault/index.ts';
import { JoinKey } from '../cluster/certificates/index.ts';
import { caTrustSchema } from '../cluster/peers/peer-request.ts';
import { readNamedFile } from '../config/index.ts';
import type { KeyringKeeper } from '../keys/keyring-keeper.ts';
import type { AuthorityFollower } from '../members/ca-rotation/authority-follower.ts';
import { CaRotation, caTrustOf } from '../members/ca-rotation/ca-rotation.ts';
import { Admission } from '../members/joining/admission.ts';
import type { Exchange } from './exchange.ts';
import type { Foundation } from './foundation.ts';

const WRITE_MS = 15_000;
const QUERY_MS = 1_000;
const AUTHORITY_LOOK_MS = 1_000;

/** Admits new nodes, with certificates of the cluster's CA. */
export function openAdmission(
  foundation: Foundation,
  keyring: KeyringKeeper,
  vault: () => RunningVault | undefined,
): Admission {
  const { records, members, identity, clock, random, log, config } = foundation;
  return new Admission({
    records,
    members,
    barrier: () => keyring.barrier(),
    caPem: foundation.tls.caPem,
    clusterId: identity.clusterId,
    clock,
    random,
    log,
    permitFor(operation, action) {
      const consents = vault()?.consents;
      if (consents?.isDualControlOn !== true) return undefined;
      return consents.require(operation, action, undefined, AbortSignal.timeout(WRITE_MS));
    },
    joinKey: () => readJoinKey(config),
  });
}

export async function readJoinKey({ join }: Foundation['config']): Promise<JoinKey | undefined> {
  const file = join?.keyFile;
  return file === undefined
    ? undefined
    : new JoinKey(await readNamedFile(file, 'the join key'), file);
}

/** Replaces the cluster's CA while everything runs. */
export function openCaRotation(
  foundation: Foundation,
  keyring: KeyringKeeper,
  { calls }: Exchange,
): CaRotation {
  const { records, members, identity, peers, tls, clock, random, log } = foundation;
  return new CaRotation({
    records,
    barrier: () => keyring.barrier(),
    members: () => members.all(),
    firstCaPem: tls.caPem,
    clusterId: identity.clusterId,
    async query(node, signal) {
      if (node === identity.node) return caTrustOf(peers.tls());
      using limit = withTimeout(signal, QUERY_MS);
      const response = await calls.request(node, { kind: 'authority' }, asAbortSignal(limit));
      return caTrustSchema.parse(response);
    },
    clock,
    random,
    log,
  });
}

/** Every node follows when the CA is replaced, and the leader starts each step. */
export function followAuthority(
  foundation: Foundation,
  deps: { readonly authority: AuthorityFollower; readonly caRotation: CaRotation },
): BackgroundJob {
  const { participation } = foundation;
  return new BackgroundJob(foundation, {
    name: 'ca-rotation',
    everyMs: AUTHORITY_LOOK_MS,
    async run(signal) {
      await deps.authority.follow();
      if (participation.isLeader()) await deps.caRotation.advance(signal);
    },
  });
}
