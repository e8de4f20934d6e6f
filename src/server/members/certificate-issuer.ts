import type { Barrier } from '../../barrier/index.ts';
import {
  type Clock,
  earliestMs,
  invariant,
  type Random,
  StrongroomError,
  utf8Bytes,
  utf8Text,
} from '../../lib/index.ts';
import {
  type ClusterCa,
  describeCertificate,
  hostOf,
  issueNodeCertificate,
  namesForHosts,
} from '../cluster/certificates/index.ts';
import { readAuthority, signerOf, trustedOf } from '../cluster/records/authority.ts';
import { caKey, canSign, signingKey } from '../cluster/records/ca-key.ts';
import type { Member } from '../cluster/records/member.ts';
import type { SystemRecords } from '../cluster/records/system-records.ts';

const WRITE_MS = 30_000;

interface IssuerDeps {
  readonly records: SystemRecords;
  readonly barrier: () => Barrier | undefined;
  readonly caPem: string;
  readonly clusterId: string;
  readonly clock: Clock;
  readonly random: Random;
}

export interface Admitted {
  readonly member: Member;
  readonly certificate: string;
}

/** Signs the members' certificates. The CA's key is stored behind the barrier, so a sealed cluster signs none. */
export class CertificateIssuer {
  readonly #deps: IssuerDeps;

  constructor(deps: IssuerDeps) {
    this.#deps = deps;
  }

  /** Stores the CA's key behind the barrier, once. From then on no node has it on its own disk. */
  async storeCaKey(privateKeyPem: string): Promise<void> {
    const sealed = this.#openBarrier().sealValue(caKey.place, utf8Bytes(privateKeyPem));
    const changes = new Map([[caKey.name, sealed]]);
    await this.#deps.records.write(changes, new Map(), AbortSignal.timeout(WRITE_MS));
  }

  /** The CAs that nodes and clients must trust, PEM. The one that nodes have certificates of comes first. */
  trusted(): string {
    const authority = readAuthority(this.#deps.records);
    return authority === undefined ? this.#deps.caPem : trustedOf(authority);
  }

  async issue(
    member: Member,
    request: { readonly certificateRequest: string },
    granted: readonly string[],
    without: readonly string[] = [],
    previousEndMs?: number,
  ): Promise<Admitted> {
    const own = [member.apiAddress, member.peerAddress].map(hostOf);
    const certificate = await issueNodeCertificate(this.#ca(this.#openBarrier()), {
      clusterId: this.#deps.clusterId,
      node: member.node,
      role: member.kind === 'replica' ? 'replica' : 'voter',
      ...namesForHosts([...own.filter((host) => !without.includes(host)), ...granted]),
      csrPem: request.certificateRequest,
      previousEndMs,
      clock: this.#deps.clock,
      random: this.#deps.random,
    });
    return { member, certificate };
  }

  /**
   * Signs a successor of this node's expired certificate, with the same node, role and hosts.
   * @param machineMs the time by which it has expired. The voters may not have confirmed it, so both times are covered.
   */
  reissue(expiredPem: string, csrPem: string, barrier: Barrier, machineMs: number) {
    const { identity, role, hosts, notAfterMs } = describeCertificate(expiredPem);
    invariant(identity !== undefined, "A node's certificate names the node");
    const jump = { steadyMs: earliestMs(this.#deps.clock), landedAtMs: machineMs };
    return issueNodeCertificate(this.#ca(barrier), {
      ...identity,
      ...((role === 'replica' || role === 'voter') && { role }),
      ...namesForHosts(hosts),
      csrPem,
      previousEndMs: notAfterMs,
      clock: { wallMs: () => machineMs, jump: () => jump },
      random: this.#deps.random,
    });
  }

  #ca(barrier: Barrier): ClusterCa {
    const { name, place } = signingKey(this.#deps.records);
    const record = this.#deps.records.get(name);
    if (record === undefined) {
      throw new StrongroomError(
        'seal.uninitialized',
        'Cannot sign a certificate: the cluster is not initialised; run strongroom operator init',
      );
    }
    if (!canSign(this.#deps.records, barrier)) {
      throw new StrongroomError(
        'cluster.certificate-invalid',
        "Cannot sign a certificate: the private key of the cluster's CA is lost or can no longer be decrypted; run strongroom operator rotate ca, which creates a new CA",
      );
    }
    const authority = readAuthority(this.#deps.records);
    const certificatePem = authority?.[signerOf(authority)] ?? this.#deps.caPem;
    const key = barrier.openValue(place, record.value);
    const privateKeyPem = utf8Text(key);
    key.fill(0);
    return { certificatePem, privateKeyPem };
  }

  #openBarrier(): Barrier {
    const barrier = this.#deps.barrier();
    if (barrier !== undefined) return barrier;
    throw new StrongroomError('seal.sealed', 'Cannot use the CA: the leader is sealed');
  }
}
