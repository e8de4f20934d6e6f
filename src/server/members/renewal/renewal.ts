import type { X509Certificate } from 'node:crypto';
import { StrongroomError } from '../../../lib/index.ts';
import {
  hostsInAltNames,
  identityInAltNames,
  issuerAmong,
} from '../../cluster/certificates/index.ts';
import type { ClusterParts } from '../../cluster/needs.ts';
import type { KeyProof } from '../../cluster/peers/key-proof.ts';
import type { PeerCaller } from '../../cluster/peers/peer-exchange.ts';
import { readAuthority } from '../../cluster/records/authority.ts';
import { grantedHosts } from '../../cluster/records/members.ts';
import { hostsOfOthers, hostsWithoutRight, ipOf, systemNetwork } from '../addresses/host-rights.ts';
import type { CertificateIssuer } from '../certificate-issuer.ts';

interface RenewalDeps extends Pick<ClusterParts, 'records' | 'members' | 'log'> {
  readonly issuer: CertificateIssuer;
  readonly keys: Pick<KeyProof, 'isVouched'>;
}

/** On the leader: renews the certificates of members, and checks the addresses that go into them. */
export class Renewal {
  readonly #deps: RenewalDeps;

  constructor(deps: RenewalDeps) {
    this.#deps = deps;
  }

  /**
   * Signs a new key for a member, for its recorded addresses. Hosts that it has no right to are left out, because other
   * nodes accept the certificate without them.
   */
  async renew(
    caller: Omit<PeerCaller, 'hasKeys'>,
    csrPem: string,
    proof?: string,
  ): Promise<string> {
    const { node, address, altNames, endsAtMs } = caller;
    const member = this.#deps.members.get(node);
    if (member === undefined) {
      throw new StrongroomError(
        'cluster.unknown-member',
        `Cannot renew the certificate of node ${node}: it is not a member of this cluster`,
      );
    }
    const isCaLeaked = () => readAuthority(this.#deps.records)?.pins !== undefined;
    // This is read twice, because the replacement may begin or end while the hosts are checked.
    const wasCaLeaked = isCaLeaked();
    const granted = grantedHosts(this.#deps.records, node);
    const without = await hostsWithoutRight(
      {
        addresses: [member.apiAddress, member.peerAddress],
        from: ipOf(address),
        granted: [...granted, ...hostsInAltNames(altNames)],
        isOwn: (chain) => this.#isCertified(chain, node),
      },
      hostsOfOthers(this.#deps.members, node),
      systemNetwork,
    );
    if (without.length > 0) {
      this.#deps.log.warn(
        { member: node, hosts: without },
        'Issued a certificate without some hosts, because the node is unreachable there; if they are correct, allow them: strongroom operator members allow-host',
      );
    }
    // Otherwise the holder of the leaked CA could exchange a forged certificate for one of the new CA.
    if ((wasCaLeaked || isCaLeaked()) && !this.#deps.keys.isVouched(node, csrPem, proof)) {
      throw new StrongroomError(
        'seal.sealed',
        `Cannot renew the certificate of node ${node}: the CA has leaked, and the node has not proved that it has the new root key; unseal it`,
      );
    }
    const request = { certificateRequest: csrPem };
    return (await this.#deps.issuer.issue(member, request, granted, without, endsAtMs)).certificate;
  }

  /**
   * Rejects an address that is recorded for another member, unless this member answers there. Members that moved may
   * have swapped addresses.
   * @throws StrongroomError `cluster.change-refused`
   */
  async refuseTakenAddress(node: number, peerAddress: string): Promise<void> {
    const owner = this.#deps.members
      .all()
      .find((candidate) => candidate.node !== node && candidate.peerAddress === peerAddress);
    if (owner === undefined) return;
    if (this.#isCertified(await systemNetwork.chainAt(peerAddress), node)) return;
    throw new StrongroomError(
      'cluster.change-refused',
      `Cannot record that node ${node} is at ${peerAddress}: node ${owner.node} is there; correct peer.advertise`,
    );
  }

  #isCertified([own]: readonly X509Certificate[], node: number): boolean {
    const found = identityInAltNames(own?.subjectAltName);
    if (own === undefined || found?.node !== node) return false;
    return issuerAmong(own.toString(), this.#deps.issuer.trusted()) !== undefined;
  }
}
