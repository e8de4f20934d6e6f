import { X509Certificate } from 'node:crypto';
import type { OutgoingHttpHeaders } from 'node:http2';
import type { Socket } from 'node:net';
import type { PeerCertificate } from 'node:tls';
import { StrongroomError, utf8Text } from '../../../lib/index.ts';
import { refusalStatus } from '../../../raft/index.ts';
import { identityInAltNames, issuerAmong } from '../certificates/index.ts';
import { readAuthority } from '../records/authority.ts';
import { NOTICE_HEADER, noticeRecord } from '../records/end-notice.ts';
import { removed, wasRemoved } from '../records/members.ts';
import type { SystemRecords } from '../records/system-records.ts';
import { trailersOf } from './incoming-call.ts';

/** The parts of a verified certificate that the gate checks. */
export interface PeerIdentity {
  /** The caller's node id; undefined if its certificate does not name a node of a cluster. */
  readonly node: number | undefined;
  readonly pem: string;
}

/**
 * Checks all calls of other nodes. A certificate is valid until it expires, so TLS still accepts a node that was
 * removed. Each of its calls is refused here, and its open connections are closed when it is removed.
 */
export class PeerGate {
  readonly #records: Pick<SystemRecords, 'get'>;
  readonly #trusted: () => string;
  readonly #refuseOld: (node: number) => StrongroomError | undefined;
  readonly #connections = new Map<Socket, PeerIdentity>();

  /**
   * @param trusted the CAs that the cluster has now, PEM.
   * @param refuseOld returns the error for a node whose release is too old.
   */
  constructor(
    records: Pick<SystemRecords, 'get'>,
    trusted: () => string,
    refuseOld: (node: number) => StrongroomError | undefined,
  ) {
    this.#refuseOld = refuseOld;
    this.#records = records;
    this.#trusted = trusted;
  }

  /**
   * The trailers that end a refused call, with the reason.
   *
   * @returns undefined if the node may call.
   */
  refusalOf(certificate: PeerCertificate | undefined): OutgoingHttpHeaders | undefined {
    const refused = certificate && this.refusal(identityIn(certificate));
    return refused && trailersOf(this.#status(refused, certificate));
  }

  /** Registers a connection, so that `recheck` can close it. */
  meet(socket: Socket, certificate: PeerCertificate): void {
    this.#connections.set(socket, identityIn(certificate));
    socket.once('close', () => this.#connections.delete(socket));
  }

  /** A node that was written off also gets the signed notice, which nobody can forge. */
  #status(refused: StrongroomError, certificate: { readonly subjectaltname?: string } = {}) {
    const status = refusalStatus(refused);
    const { node } = identityInAltNames(certificate.subjectaltname) ?? {};
    const notice = node === undefined ? undefined : this.#records.get(noticeRecord(node));
    if (notice !== undefined) status.metadata.set(NOTICE_HEADER, utf8Text(notice.value));
    return status;
  }

  /** Why a node is refused, apart from the dates of its certificate. */
  refusal({ node, pem }: PeerIdentity): StrongroomError | undefined {
    if (node !== undefined && wasRemoved(this.#records, node)) return removed(node);
    if (issuerAmong(pem, this.#trusted()) !== undefined && !this.#isOfLeakedCa({ node, pem }))
      return node === undefined ? undefined : this.#refuseOld(node);
    return new StrongroomError(
      'cluster.certificate-invalid',
      'Cannot serve this node: its certificate was issued by a CA that the cluster has replaced',
    );
  }

  /** Whether a certificate may be forged. The record decides, because this node's trusted CAs follow it later. */
  #isOfLeakedCa({ node, pem }: PeerIdentity): boolean {
    const authority = readAuthority(this.#records);
    if (authority?.leaked === undefined) return false;
    const { pins, leaked } = authority;
    if (issuerAmong(pem, leaked) === undefined) return false;
    if (pins === undefined) return true;
    const pinned = pins[String(node)];
    return pinned !== undefined && pinned !== new X509Certificate(pem).fingerprint256;
  }

  /** Closes the connections of nodes that are refused by now. They may connect again to learn the reason. */
  recheck(): void {
    for (const [socket, peer] of this.#connections) {
      if (this.refusal(peer) !== undefined) socket.destroy();
    }
  }
}

function identityIn({
  subjectaltname,
  raw,
}: {
  readonly subjectaltname?: string;
  readonly raw: Uint8Array;
}): PeerIdentity {
  return {
    node: identityInAltNames(subjectaltname)?.node,
    pem: new X509Certificate(raw).toString(),
  };
}
