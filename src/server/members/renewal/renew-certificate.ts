import { earliestMs, latestMs, StrongroomError } from '../../../lib/index.ts';
import { BackgroundJob } from '../../../lib/jobs/index.ts';
import {
  describeCertificate,
  hasExpired,
  issuerAmong,
  isValidAt,
  shouldRenew,
} from '../../cluster/certificates/index.ts';
import type { Needs } from '../../cluster/needs.ts';
import { type Authority, readAuthority } from '../../cluster/records/authority.ts';
import { grantedHosts } from '../../cluster/records/members.ts';
import { readJoinKey } from '../addresses/host-grants.ts';
import type { AuthorityFollower } from '../ca-rotation/authority-follower.ts';
import { CertificateHosts } from './certificate-hosts.ts';

const RENEWAL_LOOK_MS = 5_000;
/** A renewal stops waiting this long before the certificate expires, so that a failed one can be repaired. */
const LAST_DAYS_MS = 3 * 24 * 3600 * 1000;

/**
 * Whether a renewal has to wait. If the previous CA's key is lost, only the new CA can sign, and clients and stopped
 * nodes don't trust it yet. A certificate of a leaked CA, or one in its last days, does not wait.
 */
export function waitsForClients(
  authority: Authority | undefined,
  certificatePem: string,
  nowMs: number,
): boolean {
  if (authority?.stage !== 'trust' || !authority.isFormerKeyLost) return false;
  if (authority.pins !== undefined) return false;
  const isPrevious = issuerAmong(certificatePem, authority.former) !== undefined;
  return isPrevious && !hasExpired(certificatePem, nowMs + LAST_DAYS_MS);
}

/**
 * Renews this node's certificate near its end, if it is not valid yet, if it lacks a host, or if it calls a voter a
 * replica. The node uses the new one without a restart.
 */
export function renewCertificate(
  parts: Needs<'records' | 'members' | 'peers' | 'participation'>,
  authority: AuthorityFollower,
  keyring: { onBarrier(listener: () => void): unknown },
): BackgroundJob {
  const { identity, records, peers, participation, clock, metrics } = parts;
  const hosts = new CertificateHosts(parts);
  const ends = metrics.gauge({
    name: 'strongroom_certificate_end_timestamp_seconds',
    help: "When this node's certificate expires.",
  });
  const updateGauge = () =>
    ends.set(describeCertificate(peers.tls().certificatePem).notAfterMs / 1000);
  const job = new BackgroundJob(parts, {
    name: 'certificate-renewal',
    everyMs: RENEWAL_LOOK_MS,
    async run() {
      updateGauge();
      const { certificatePem } = peers.tls();
      // `SelfRenewal` must not wait behind a request that can reach no leader.
      if (hasExpired(certificatePem, clock.machineMs()) && !participation.position().healthy)
        return;
      const { role } = describeCertificate(certificatePem);
      const isPromoted = identity.kind === 'voter' && role === 'replica';
      const isUnfit = isPromoted || !isValidAt(certificatePem, clock.wallMs());
      const isDue = isUnfit || hosts.isLacking() || shouldRenew(certificatePem, earliestMs(clock));
      if (!isDue) return;
      const isUrgent = isUnfit || hosts.lacksConfigured();
      if (!isUrgent && waitsForClients(readAuthority(records), certificatePem, latestMs(clock)))
        throw new StrongroomError(
          'cluster.change-refused',
          'Cannot renew the certificate until clients and nodes have the new CA: give it to clients, and run strongroom operator rotate ca --finish',
        );
      await authority.renew().finally(updateGauge);
    },
  });
  // A single node can sign its certificate as soon as it is unsealed.
  keyring.onBarrier(() => isValidAt(peers.tls().certificatePem, clock.wallMs()) || job.wake());
  return job;
}

/** Asks the leader to allow the hosts that were added to `join.hosts` after this node joined. A renewal follows. */
export function requestHosts(
  parts: Needs<'records' | 'participation' | 'exchange'>,
): BackgroundJob {
  const { config, identity, records, participation } = parts;
  return new BackgroundJob(parts, {
    name: 'host-requests',
    everyMs: RENEWAL_LOOK_MS,
    async run() {
      if (!participation.position().healthy) return 'again';
      const granted = grantedHosts(records, identity.node).map((host) => host.toLowerCase());
      const hosts = (config.join?.hosts ?? []).filter(
        (host) => !granted.includes(host.toLowerCase()),
      );
      const key = hosts.length === 0 ? undefined : await readJoinKey(config);
      if (key === undefined) return 'done';
      await parts.exchange.callLeader({
        kind: 'allow-hosts',
        hosts,
        proof: key.proofOfHosts(identity, hosts),
      });
      return 'done';
    },
  });
}
