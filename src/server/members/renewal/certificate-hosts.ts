import { isLoopback } from '../../../lib/index.ts';
import { describeCertificate, hostNamesOf } from '../../cluster/certificates/index.ts';
import type { Needs } from '../../cluster/needs.ts';
import { grantedHosts } from '../../cluster/records/members.ts';

/** The pause after a request for a certificate, because the leader may find that a host name does not reach this node. */
const AGAIN_MS = 5 * 60_000;
/** How long after the start a missing host is not reported, because there may be no leader yet. */
const LEADER_WAIT_MS = 30_000;

type NodeParts = Needs<'records' | 'members' | 'peers'>;

/** Checks whether this node's certificate covers every host in its member record. */
export class CertificateHosts {
  readonly #parts: NodeParts;
  #lacked = { hosts: '', sinceMs: 0 };
  #requestedAtMs = Number.NEGATIVE_INFINITY;

  constructor(parts: NodeParts) {
    this.#parts = parts;
  }

  /** Whether to request a new certificate now. */
  isLacking(): boolean {
    const { clock, log } = this.#parts;
    const hosts = this.#lacking();
    const nowMs = clock.monotonicMs();
    if (hosts.join() !== this.#lacked.hosts) this.#lacked = { hosts: hosts.join(), sinceMs: nowMs };
    if (hosts.length === 0) return false;
    if (nowMs - this.#lacked.sinceMs < LEADER_WAIT_MS) return true;
    if (nowMs - this.#requestedAtMs < AGAIN_MS) return false;
    this.#requestedAtMs = nowMs;
    log.warn(
      { hosts },
      'The certificate lacks hosts of this node: it could not be renewed, or the leader finds that they do not lead here. Correct api.advertise, or allow them: strongroom operator members allow-host',
    );
    return true;
  }

  /** Whether a host that the operator configured is missing. Loopback names are added automatically. */
  lacksConfigured(): boolean {
    return !this.#lacking().every(isLoopback);
  }

  #lacking(): readonly string[] {
    const { records, members, identity, peers } = this.#parts;
    const self = members.get(identity.node);
    if (self === undefined) return [];
    const { dnsNames, ips } = hostNamesOf([self.apiAddress, self.peerAddress]);
    const present = new Set(describeCertificate(peers.tls().certificatePem).hosts);
    const wanted = [...dnsNames, ...ips, ...grantedHosts(records, identity.node)];
    return wanted.filter((host) => !present.has(host));
  }
}
