import { type Clock, KeyedMutex, type Payload, StrongroomError } from '../../../lib/index.ts';
import {
  createCertificateRequest,
  describeCertificate,
  hasExpired,
  issuerAmong,
  issuerFirst,
  isValidAt,
  type NodeTls,
} from '../../cluster/certificates/index.ts';
import type { ClusterParts } from '../../cluster/needs.ts';
import type { KeyProof } from '../../cluster/peers/key-proof.ts';
import type { PeerRequest } from '../../cluster/peers/peer-request.ts';
import { type Authority, readAuthority, trustedOf } from '../../cluster/records/authority.ts';
import { saveNodeTls } from '../../cluster/records/save-node-tls.ts';
import type { NodeConfig } from '../../config/index.ts';

export interface AuthorityFollowerDeps extends Pick<ClusterParts, 'records' | 'peers' | 'log'> {
  readonly keys: Pick<KeyProof, 'vouchFor'>;
  readonly identity: { readonly node: number };
  readonly clock: Clock;
  readonly config: Pick<NodeConfig, 'dataDir' | 'name'>;
  readonly callLeader: (request: PeerRequest) => Promise<Payload>;
  /** Called with the new certificate, so that the API's port uses it, too. */
  readonly onChange: (tls: NodeTls) => void;
}

const TLS = 'tls';

/**
 * Updates this node's certificate and its trusted CAs while the cluster's CA is replaced. No other code changes these
 * two, because with a certificate that its CA did not sign, the node could not start again.
 */
export class AuthorityFollower {
  readonly #deps: AuthorityFollowerDeps;
  readonly #mutex = new KeyedMutex();
  #isLeftBehind = false;

  constructor(deps: AuthorityFollowerDeps) {
    this.#deps = deps;
  }

  /** Trusts the same CAs as the cluster, and gets a certificate of the new CA once that is in use. */
  follow(): Promise<void> {
    return this.#mutex.run(TLS, () => this.#follow());
  }

  /** Gets a new certificate, from the CA that is in use by then. */
  renew(): Promise<void> {
    return this.#mutex.run(TLS, () => this.#renew());
  }

  /** Replaces a certificate that has expired by `nowMs`, without the leader. */
  renewExpired(
    nowMs: number,
    sign: (csrPem: string, expiredPem: string) => Promise<string>,
  ): Promise<void> {
    return this.#mutex.run(TLS, async () => {
      const { certificatePem } = this.#deps.peers.tls();
      if (hasExpired(certificatePem, nowMs))
        await this.#renew((csrPem) => sign(csrPem, certificatePem));
    });
  }

  async #follow(): Promise<void> {
    const { records, peers } = this.#deps;
    const authority = readAuthority(records);
    if (authority === undefined) return;
    const tls = peers.tls();
    const caPem = issuerFirst(tls.certificatePem, trustedOf(authority));
    if (tls.caPem !== caPem && this.#isOf(authority, tls)) await this.#use({ ...tls, caPem });
    if (authority.stage !== 'use') return;
    const isMoved = issuerAmong(peers.tls().certificatePem, authority.present) !== undefined;
    if (!isMoved) await this.#renew();
  }

  /** Whether a certificate is from a CA that the cluster still accepts, which it isn't after a long absence. */
  #isOf(authority: Authority, { certificatePem }: NodeTls): boolean {
    if (issuerAmong(certificatePem, trustedOf(authority)) !== undefined) return true;
    if (!this.#isLeftBehind) {
      this.#deps.log.error(
        {},
        'The CA was replaced while this node was offline, so no other node accepts its certificate: remove the node, empty its data directory and join it again',
      );
    }
    this.#isLeftBehind = true;
    return false;
  }

  async #askLeader(csrPem: string): Promise<string> {
    const { callLeader, records, keys, identity } = this.#deps;
    const isCaLeaked = readAuthority(records)?.pins !== undefined;
    const proven = isCaLeaked ? { proof: keys.vouchFor(identity.node, csrPem) } : {};
    const response = await callLeader({ kind: 'renew-certificate', csr: csrPem, ...proven });
    return String(response['certificate']);
  }

  async #renew(sign = (csrPem: string) => this.#askLeader(csrPem)): Promise<void> {
    const { config, peers, clock, log } = this.#deps;
    const { csrPem, privateKeyPem } = await createCertificateRequest({ name: config.name });
    const certificatePem = await sign(csrPem);
    const { caPem } = peers.tls();
    if (issuerAmong(certificatePem, caPem) === undefined) {
      throw new StrongroomError(
        'cluster.certificate-invalid',
        'Cannot use the renewed certificate: this node does not know its CA yet, and will request another one',
      );
    }
    if (!isValidAt(certificatePem, clock.wallMs())) {
      throw new StrongroomError(
        'cluster.certificate-invalid',
        "Cannot use the renewed certificate: it is not valid now, so the leader's clock or this one is wrong",
      );
    }
    const trusted = issuerFirst(certificatePem, caPem);
    await this.#use({ certificatePem, privateKeyPem, caPem: trusted });
    log.info({ end: describeCertificate(certificatePem).notAfterMs }, 'Renewed the certificate');
  }

  async #use(tls: NodeTls): Promise<void> {
    const { config, peers, onChange } = this.#deps;
    await saveNodeTls(config.dataDir, tls);
    peers.renewed(tls);
    onChange(tls);
  }
}
