import { asAbortSignal, StrongroomError, withTimeout } from '../../lib/index.ts';
import { BackgroundJob } from '../../lib/jobs/index.ts';
import type { GuardedAction } from '../../vault/index.ts';
import type { Exchange } from '../cluster/peers/peer-exchange.ts';
import { caTrustSchema } from '../cluster/peers/peer-request.ts';
import { RESTORING_RECORD } from '../cluster/records/system-records.ts';
import type { KeyringKeeper } from '../keys/keyring-keeper.ts';
import { HostGrants, readJoinKey } from '../members/addresses/host-grants.ts';
import type { AuthorityFollower } from '../members/ca-rotation/authority-follower.ts';
import { CaRotation, caTrustOf } from '../members/ca-rotation/ca-rotation.ts';
import { CertificateIssuer } from '../members/certificate-issuer.ts';
import { Admission } from '../members/joining/admission.ts';
import { Renewal } from '../members/renewal/renewal.ts';
import type { Foundation } from './foundation.ts';

const WRITE_MS = 15_000;
const QUERY_MS = 1_000;
const AUTHORITY_LOOK_MS = 1_000;

/** Admits nodes, renews their certificates and allows their hosts. */
export function openMembership(foundation: Foundation, keyring: KeyringKeeper) {
  const { records, members, identity, clock, random, log, config, late } = foundation;
  const deps = {
    records,
    members,
    barrier: () => keyring.barrier(),
    caPem: foundation.tls.caPem,
    clusterId: identity.clusterId,
    clock,
    random,
    log,
    permitFor(operation: string, action: GuardedAction) {
      const vault = late.vault.ifSet();
      if (vault?.consents.isDualControlOn === true)
        return vault.consents.require(operation, action, undefined, AbortSignal.timeout(WRITE_MS));
      // A founding turns dual control on after the CA can sign. A restore may need nodes back to finish.
      if (records.get(RESTORING_RECORD) !== undefined || vault?.isBootstrapped() === true)
        return undefined;
      throw new StrongroomError(
        'seal.uninitialized',
        "Cannot accept the join key yet: the cluster's initialisation has not finished",
      );
    },
    joinKey: () => readJoinKey(config),
  };
  const issuer = new CertificateIssuer(deps);
  const admission = new Admission({ ...deps, issuer });
  const renewal = new Renewal({ ...deps, issuer, keys: foundation.keys });
  return { issuer, admission, renewal, hostGrants: new HostGrants(deps) };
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
    keys: foundation.keys,
    firstCaPem: tls.caPem,
    clusterId: identity.clusterId,
    async query(node, signal) {
      if (node === identity.node) return caTrustOf(peers.tls(), foundation.keys, node);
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
