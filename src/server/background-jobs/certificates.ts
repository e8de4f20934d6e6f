import { BackgroundJob } from '../../jobs/index.ts';
import { describeCertificate, shouldRenew } from '../certificates/index.ts';
import type { Foundation } from '../foundation.ts';
import { caKeyWatch } from '../keys/ca-key-watch.ts';
import { CertificateHosts } from '../parts/certificate-hosts.ts';
import type { Service } from '../service.ts';

const RENEWAL_LOOK_MS = 5_000;
const CA_KEY_LOOK_MS = 5_000;

/**
 * Renews this node's certificate in the last third of its life, if it lacks a host, or if it calls a voter a replica.
 * The node uses the new one without a restart.
 */
export function renewCertificate(foundation: Foundation, { authority }: Service): BackgroundJob {
  const { identity, peers, clock, metrics } = foundation;
  const hosts = new CertificateHosts(foundation);
  const ends = metrics.gauge({
    name: 'strongroom_certificate_end_timestamp_seconds',
    help: "When this node's certificate expires.",
  });
  const updateGauge = () =>
    ends.set(describeCertificate(peers.tls().certificatePem).notAfterMs / 1000);
  return new BackgroundJob(foundation, {
    name: 'certificate-renewal',
    everyMs: RENEWAL_LOOK_MS,
    async run() {
      updateGauge();
      const { certificatePem } = peers.tls();
      const { role } = describeCertificate(certificatePem);
      const isPromoted = identity.kind === 'voter' && role === 'replica';
      const isDue = isPromoted || hosts.isLacking() || shouldRenew(certificatePem, clock.wallMs());
      if (isDue) await authority.renew().finally(updateGauge);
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
