import { earliestMs } from '../../../lib/index.ts';
import { BackgroundJob } from '../../../lib/jobs/index.ts';
import { describeCertificate, isValidAt, shouldRenew } from '../../cluster/certificates/index.ts';
import { caKeyWatch } from '../../keys/ca-key-watch.ts';
import { readJoinKey } from '../../node/authority.ts';
import type { Foundation } from '../../node/foundation.ts';
import type { Service } from '../../node/service.ts';
import { grantedHosts } from '../addresses/host-rights.ts';
import { CertificateHosts } from './certificate-hosts.ts';

const RENEWAL_LOOK_MS = 5_000;
const CA_KEY_LOOK_MS = 5_000;

/**
 * Renews this node's certificate near its end, if it is not valid yet, if it lacks a host, or if it calls a voter a
 * replica. The node uses the new one without a restart.
 */
export function renewCertificate(
  foundation: Foundation,
  { authority, keyring }: Service,
): BackgroundJob {
  const { identity, peers, clock, metrics } = foundation;
  const hosts = new CertificateHosts(foundation);
  const ends = metrics.gauge({
    name: 'strongroom_certificate_end_timestamp_seconds',
    help: "When this node's certificate expires.",
  });
  const updateGauge = () =>
    ends.set(describeCertificate(peers.tls().certificatePem).notAfterMs / 1000);
  const job = new BackgroundJob(foundation, {
    name: 'certificate-renewal',
    everyMs: RENEWAL_LOOK_MS,
    async run() {
      updateGauge();
      const { certificatePem } = peers.tls();
      const { role } = describeCertificate(certificatePem);
      const isPromoted = identity.kind === 'voter' && role === 'replica';
      const isUnfit = isPromoted || hosts.isLacking() || !isValidAt(certificatePem, clock.wallMs());
      const isDue = isUnfit || shouldRenew(certificatePem, earliestMs(clock));
      if (isDue) await authority.renew().finally(updateGauge);
    },
  });
  // A single node can sign its certificate as soon as it is unsealed.
  keyring.onBarrier(() => isValidAt(peers.tls().certificatePem, clock.wallMs()) || job.wake());
  return job;
}

/** Asks the leader to allow the hosts that were added to `join.hosts` after this node joined. A renewal follows. */
export function requestHosts(foundation: Foundation, { exchange }: Service): BackgroundJob {
  const { config, identity, records, participation } = foundation;
  return new BackgroundJob(foundation, {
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
      await exchange.callLeader({
        kind: 'allow-hosts',
        hosts,
        proof: key.proofOfHosts(identity, hosts),
      });
      return 'done';
    },
  });
}

export function watchCaKey(foundation: Foundation, { keyring }: Service): BackgroundJob {
  const check = caKeyWatch(foundation, keyring);
  return new BackgroundJob(foundation, {
    name: 'ca-key-watch',
    everyMs: CA_KEY_LOOK_MS,
    run: check,
  });
}
