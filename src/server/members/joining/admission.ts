import type { X509Certificate } from 'node:crypto';
import type { Barrier } from '../../../barrier/index.ts';
import {
  type Clock,
  invariant,
  type Random,
  StrongroomError,
  utf8Bytes,
  utf8Text,
} from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import type { Revision } from '../../../store/index.ts';
import { type GuardedAction, type Permit, permits } from '../../../vault/index.ts';
import {
  type ClusterCa,
  checkHostNames,
  checkJoinToken,
  checkRequest,
  describeCertificate,
  hostOf,
  identityInAltNames,
  isKeyed,
  issueNodeCertificate,
  type JoinKey,
  type JoinTokenRecord,
  keyFingerprintOf,
  namesForHosts,
  parseJoinToken,
  readKeyedToken,
} from '../../cluster/certificates/index.ts';
import { certificatesIn, issuerAmong } from '../../cluster/certificates/trusted.ts';
import { encodeJson } from '../../cluster/peers/peer-request.ts';
import { readAuthority, signerOf, trustedOf } from '../../cluster/records/authority.ts';
import { caKey, canSign, signingKey } from '../../cluster/records/ca-key.ts';
import type { Member } from '../../cluster/records/member.ts';
import {
  decodeMember,
  encodeMember,
  type Members,
  memberRecord,
  readMembers,
} from '../../cluster/records/members.ts';
import type { SystemRecord, SystemRecords } from '../../cluster/records/system-records.ts';
import { requireReadsAll } from '../../cluster/upgrades/formats-in-use.ts';
import {
  grantedHosts,
  grantedHostsRecord,
  type HostNetwork,
  hostsWithoutRight,
  ipOf,
  systemNetwork,
} from '../addresses/host-rights.ts';
import { joinByKey, moreHosts } from '../member-actions.ts';
import { NEXT_NODE_RECORD } from '../removal/removal.ts';
import { JoinTokens, joinTokenRecord, type StoredToken } from './join-tokens.ts';
import { requirePlainNode } from './plain-names.ts';

const CONFLICTS_MAX = 20;
const WRITE_MS = 30_000;
const NO_REVISION = 0 as Revision;

export interface JoinRequest {
  readonly joinToken: string;
  readonly certificateRequest: string;
  readonly name: string;
  readonly apiAddress: string;
  readonly peerAddress: string;
  readonly metricsAddress: string;
  readonly version: string;
  /** Region and kind in the node's own configuration; empty if that does not name them. */
  readonly region: string;
  readonly kind: string;
  /** The newest storage format that the node's release can read; 0 if the release does not say. */
  readonly dataFormat?: number;
  /** Additional hosts for the node's certificate. They only count with a join key. */
  readonly hosts?: readonly string[];
  /** The address that the request came from. */
  readonly from?: string;
}

/** The connection of a member that requests a new certificate. */
export interface Evidence {
  readonly from: string;
  /** The hosts in the member's present certificate. */
  readonly hosts: readonly string[];
  /** When that certificate expires. */
  readonly endsAtMs?: number | undefined;
}

/** A join token that was accepted, or a request with the join key. */
interface Checked {
  readonly id: string;
  readonly found: SystemRecord | undefined;
  readonly stored: StoredToken;
  readonly verdict: 'fresh' | 'again';
}

/** The permit for a node's own request; undefined without dual control. @throws StrongroomError `seal.consent-needed` */
export type NodePermit = (operation: string, action: GuardedAction) => Promise<Permit> | undefined;

export interface Admitted {
  readonly member: Member;
  readonly certificate: string;
}

/**
 * On the leader: creates join tokens, admits nodes that present one, and issues and renews certificates. The CA's key
 * is stored behind the barrier, so a sealed cluster admits no nodes.
 */
export class Admission {
  readonly #records: SystemRecords;
  readonly tokens: JoinTokens;
  readonly #members: Members;
  readonly #barrier: () => Barrier | undefined;
  readonly #caPem: string;
  readonly #clusterId: string;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #log: Logger;
  readonly #network: HostNetwork;
  readonly #permitFor: NodePermit | undefined;
  readonly #joinKey: () => Promise<JoinKey | undefined>;

  constructor(options: {
    readonly records: SystemRecords;
    readonly members: Members;
    readonly barrier: () => Barrier | undefined;
    readonly caPem: string;
    readonly clusterId: string;
    readonly clock: Clock;
    readonly random: Random;
    readonly log: Logger;
    readonly network?: HostNetwork;
    /** Reads the join key for each request, because its file may be replaced. */
    readonly joinKey?: () => Promise<JoinKey | undefined>;
    readonly permitFor?: NodePermit;
  }) {
    this.#permitFor = options.permitFor;
    this.#records = options.records;
    this.tokens = new JoinTokens(options.records, options.clock, options.random);
    this.#members = options.members;
    this.#barrier = options.barrier;
    this.#caPem = options.caPem;
    this.#clusterId = options.clusterId;
    this.#clock = options.clock;
    this.#random = options.random;
    this.#log = options.log;
    this.#network = options.network ?? systemNetwork;
    this.#joinKey = options.joinKey ?? (async () => undefined);
  }

  /** Stores the CA's key behind the barrier, once. From then on no node has it on its own disk. */
  async storeCaKey(privateKeyPem: string): Promise<void> {
    const sealed = this.#openBarrier().sealValue(caKey.place, utf8Bytes(privateKeyPem));
    await this.#write(new Map([[caKey.name, sealed]]), new Map());
  }

  /** The CAs that nodes and clients must trust, PEM. The one that nodes have certificates of comes first. */
  trusted(): string {
    const authority = readAuthority(this.#records);
    return authority === undefined ? this.#caPem : trustedOf(authority);
  }

  /** @returns the token's text, which is shown once. */
  createJoinToken(request: Parameters<JoinTokens['create']>[0]): ReturnType<JoinTokens['create']> {
    return this.tokens.create(request, describeCertificate(this.trusted()).fingerprint);
  }

  /** @throws StrongroomError `cluster.join-refused`, `cluster.certificate-invalid` */
  async join(request: JoinRequest): Promise<Admitted> {
    requirePlainNode(request);
    const formats = requireReadsAll(this.#records, request.dataFormat ?? 0);
    const { keyFingerprint } = checkRequest(request.certificateRequest);
    const check = await this.#checkFor(request, keyFingerprint);
    for (let attempt = 0; attempt < CONFLICTS_MAX; attempt++) {
      const { id, found, stored, verdict } = await check();
      const granted = stored.record.hosts ?? [];
      if (verdict === 'again') return this.#issue(this.#admittedMember(stored), request, granted);
      refuseContradiction(stored.record, request);
      if (attempt === 0) await this.#refuseForeignHosts(request, keyFingerprint, granted);

      const next = this.#records.get(NEXT_NODE_RECORD);
      // The founder has the id 1, and writes no counter.
      const node = next === undefined ? 2 : Number(utf8Text(next.value));
      const member: Member = {
        node,
        name: request.name,
        region: stored.record.region,
        kind: stored.record.kind,
        apiAddress: request.apiAddress,
        peerAddress: request.peerAddress,
        metricsAddress: request.metricsAddress,
        version: request.version,
      };
      await this.#refuseTwins(member);
      // Issued before anything is written, so that a request that cannot be signed does not use up the token.
      const admitted = await this.#issue(member, request, granted);
      const used: StoredToken = {
        record: { ...stored.record, usedBy: keyFingerprint },
        node,
        usedAtMs: this.#clock.wallMs(),
      };
      const written = await this.#write(
        new Map([
          [memberRecord(node), encodeMember(member)],
          [NEXT_NODE_RECORD, utf8Bytes(String(node + 1))],
          [joinTokenRecord(id), encodeJson(used)],
          ...(granted.length === 0
            ? []
            : [[grantedHostsRecord(node), encodeJson(granted)] as const]),
        ]),
        new Map([
          [joinTokenRecord(id), found?.revision ?? NO_REVISION],
          [NEXT_NODE_RECORD, next?.revision ?? NO_REVISION],
          ...formats,
        ]),
      );
      if (written) {
        this.#log.info(
          { member: node, kind: member.kind, region: member.region },
          'Admitted a node',
        );
        return admitted;
      }
    }
    throw new StrongroomError(
      'store.conflict',
      'Cannot admit the node: too many others were joining at the same time; retry',
    );
  }

  /**
   * Asks the custodians about a node that proves the join key. They have already consented to a join token.
   * @throws StrongroomError `cluster.join-refused`, `seal.consent-needed`
   */
  async permitToJoin(request: JoinRequest): Promise<Permit | undefined> {
    if (!isKeyed(request.joinToken)) return undefined;
    const { keyFingerprint } = checkRequest(request.certificateRequest);
    const check = await this.#checkFor(request, keyFingerprint);
    if ((await check()).verdict === 'again') return undefined;
    const { name, kind, region, hosts, apiAddress, peerAddress } = request;
    return await this.#permitFor?.(
      'cluster.join',
      joinByKey({ name, kind, region, hosts, apiAddress, peerAddress, keyFingerprint }),
    );
  }

  /**
   * Finds the member that a node replaces after losing its disk: it has the join key and the member's name, and answers
   * at the member's address.
   */
  async lostMember(request: JoinRequest): Promise<number | undefined> {
    if (!isKeyed(request.joinToken)) return undefined;
    const { keyFingerprint } = checkRequest(request.certificateRequest);
    const check = await this.#checkFor(request, keyFingerprint);
    if ((await check()).verdict === 'again') return undefined;
    const previous = (await readMembers(this.#records)).find(({ name }) => name === request.name);
    if (previous === undefined) return undefined;
    const [own] = await this.#network.chainAt(previous.peerAddress);
    const isThere = own !== undefined && keyFingerprintOf(own) === keyFingerprint;
    return isThere ? previous.node : undefined;
  }

  /** The cluster's own proof for a node that joined with the join key; "" for a join token. */
  async proofFor({ joinToken }: JoinRequest, certificate: string): Promise<string> {
    return isKeyed(joinToken)
      ? ((await this.#joinKey())?.answerTo(joinToken, certificate) ?? '')
      : '';
  }

  /** @throws StrongroomError `cluster.join-refused` */
  async #checkFor(request: JoinRequest, keyFingerprint: string): Promise<() => Promise<Checked>> {
    const { name, joinToken, hosts = [] } = request;
    if (isKeyed(joinToken)) {
      checkHostNames(namesForHosts(hosts));
      const id = await this.#idByKey(request, keyFingerprint);
      return async () => {
        const found = this.#records.get(joinTokenRecord(id));
        if (found !== undefined)
          return { id, found, stored: parse(found) as StoredToken, verdict: 'again' };
        const record = {
          id,
          // This hash matches no join token.
          secretHash: '0'.repeat(64),
          kind: request.kind === 'replica' ? 'replica' : 'voter',
          region: request.region === '' ? await this.tokens.firstRegion() : request.region,
          name,
          hosts,
          expiresAtMs: this.#clock.wallMs(),
        } as const;
        return { id, found, stored: { record }, verdict: 'fresh' };
      };
    }
    const token = parseJoinToken(joinToken);
    return async () => {
      const found = this.#records.get(joinTokenRecord(token.id));
      const stored = found === undefined ? undefined : (parse(found) as StoredToken);
      const requester = { keyFingerprint, name };
      const verdict = checkJoinToken(stored?.record, token, requester, this.#clock.wallMs());
      invariant(stored !== undefined, 'a join token that was accepted has a record', {});
      return { id: token.id, found, stored, verdict };
    };
  }

  async #idByKey(request: JoinRequest, keyFingerprint: string): Promise<string> {
    const { name, kind, region, joinToken, hosts = [] } = request;
    const { caFingerprint } = readKeyedToken(joinToken);
    const isOurs = certificatesIn(this.trusted()).some(
      (ca) => describeCertificate(ca).fingerprint === caFingerprint,
    );
    const key = await this.#joinKey();
    const id = isOurs
      ? key?.idOf(joinToken, { name, kind, region, hosts, keyFingerprint })
      : undefined;
    if (id !== undefined) return id;
    throw new StrongroomError(
      'cluster.join-refused',
      key === undefined
        ? 'Cannot join with a join key: the leader has none, set join.keyFile in its configuration'
        : 'Cannot join with this join key: the cluster has a different one',
    );
  }

  /**
   * Signs a new key for a member, for its recorded addresses. Hosts that it has no right to are left out, because other
   * nodes accept the certificate without them.
   */
  async renew(
    node: number,
    csrPem: string,
    { from, hosts, endsAtMs }: Evidence = { from: '', hosts: [] },
  ): Promise<string> {
    const member = this.#members.get(node);
    if (member === undefined) {
      throw new StrongroomError(
        'cluster.unknown-member',
        `Cannot renew the certificate of node ${node}: it is not a member of this cluster`,
      );
    }
    const granted = grantedHosts(this.#records, node);
    const without = await hostsWithoutRight(
      {
        addresses: [member.apiAddress, member.peerAddress],
        from: ipOf(from),
        granted: [...granted, ...hosts],
        isOwn: (chain) => this.#isCertified(chain, node),
      },
      this.#hostsOfOthers(node),
      this.#network,
    );
    if (without.length > 0) {
      this.#log.warn(
        { member: node, hosts: without },
        'Issued a certificate without some hosts, because the node is unreachable there; if they are correct, allow them: strongroom operator members allow-host',
      );
    }
    const request = { certificateRequest: csrPem };
    return (await this.#issue(member, request, granted, without, endsAtMs)).certificate;
  }

  /**
   * Rejects an address that is recorded for another member, unless this member answers there. Members that moved may
   * have swapped addresses.
   * @throws StrongroomError `cluster.change-refused`
   */
  async refuseTakenAddress(node: number, peerAddress: string): Promise<void> {
    const owner = this.#members
      .all()
      .find((candidate) => candidate.node !== node && candidate.peerAddress === peerAddress);
    if (owner === undefined) return;
    if (this.#isCertified(await this.#network.chainAt(peerAddress), node)) return;
    throw new StrongroomError(
      'cluster.change-refused',
      `Cannot record that node ${node} is at ${peerAddress}: node ${owner.node} is there; correct peer.advertise`,
    );
  }

  #isCertified([own]: readonly X509Certificate[], node: number): boolean {
    const found = identityInAltNames(own?.subjectAltName);
    if (own === undefined || found?.node !== node) return false;
    return issuerAmong(own.toString(), this.trusted()) !== undefined;
  }

  /** Lets a member have these hosts in its certificate, such as the name of a load balancer. */
  async allowHosts(node: number, hosts: readonly string[]): Promise<void> {
    const all = [
      ...new Set([
        ...grantedHosts(this.#records, node),
        ...hosts.map((host) => host.toLowerCase()),
      ]),
    ];
    const member = this.#members.get(node);
    const own = member === undefined ? [] : [member.apiAddress, member.peerAddress].map(hostOf);
    // All names are checked together, because with too many the member could never renew its certificate.
    checkHostNames(namesForHosts([...own, ...all]));
    await this.#write(new Map([[grantedHostsRecord(node), encodeJson(all)]]), new Map());
  }

  /**
   * Allows the hosts that a member requests with the join key, with which it could have joined with them.
   * @throws StrongroomError `cluster.change-refused`
   */
  async allowHostsByKey(node: number, hosts: readonly string[], proof: string): Promise<void> {
    const key = await this.#joinKey();
    if (key?.isProofOfHosts(proof, { clusterId: this.#clusterId, node }, hosts) !== true) {
      throw new StrongroomError(
        'cluster.change-refused',
        `Cannot allow the hosts in join.hosts of node ${node}: the leader has another join key, or none`,
      );
    }
    const action = moreHosts(
      this.#records,
      { node, name: this.#members.get(node)?.name ?? '' },
      hosts,
    );
    const permit = action && (await this.#permitFor?.('cluster.allowHosts', action));
    await permits.run(permit, () => this.allowHosts(node, hosts));
  }

  /**
   * The member that a used token admitted. A removed node still has its token and key, but must stay out.
   * @throws StrongroomError `cluster.join-refused`
   */
  #admittedMember({ node }: StoredToken): Member {
    const record = node === undefined ? undefined : this.#records.get(memberRecord(node));
    if (record !== undefined) return decodeMember(record.value);
    throw new StrongroomError(
      'cluster.join-refused',
      'Cannot join with this token: it was used, and the node that it admitted was removed since; create a new one',
    );
  }

  #hostsOfOthers(node: number): ReadonlySet<string> {
    const others = this.#members.all().filter((member) => member.node !== node);
    return new Set(
      others.flatMap((candidate) =>
        [candidate.apiAddress, candidate.peerAddress].map((address) => hostOf(address)),
      ),
    );
  }

  /** Rejects hosts that the node has no right to. @throws StrongroomError `cluster.join-refused` */
  async #refuseForeignHosts(
    request: JoinRequest,
    keyFingerprint: string,
    granted: readonly string[],
  ): Promise<void> {
    const requester = {
      addresses: [request.apiAddress, request.peerAddress],
      from: ipOf(request.from ?? ''),
      granted,
      isOwn: ([own]: readonly X509Certificate[]) =>
        own !== undefined && keyFingerprintOf(own) === keyFingerprint,
    };
    const others = this.#hostsOfOthers(0);
    const [host] = await hostsWithoutRight(requester, others, this.#network);
    if (host === undefined) return;
    const why = others.has(host)
      ? 'another member has it'
      : `it does not resolve to ${requester.from}, where the node's request comes from, and the node is unreachable there`;
    throw new StrongroomError(
      'cluster.join-refused',
      `Cannot admit the node with the host "${host}" in its certificate: ${why}; correct the node's advertised addresses, or create a join token that allows it (--host ${host})`,
    );
  }

  async #issue(
    member: Member,
    request: { readonly certificateRequest: string },
    granted: readonly string[],
    without: readonly string[] = [],
    previousEndMs?: number,
  ): Promise<Admitted> {
    const own = [member.apiAddress, member.peerAddress].map(hostOf);
    const certificate = await issueNodeCertificate(this.#ca(), {
      clusterId: this.#clusterId,
      node: member.node,
      role: member.kind === 'replica' ? 'replica' : 'voter',
      ...namesForHosts([...own.filter((host) => !without.includes(host)), ...granted]),
      csrPem: request.certificateRequest,
      previousEndMs,
      clock: this.#clock,
      random: this.#random,
    });
    return { member, certificate };
  }

  /** Rejects a node with a member's name or address. Reads the records, because a new member is not in memory yet. */
  async #refuseTwins(member: Member): Promise<void> {
    const twin = (await readMembers(this.#records)).find(
      (candidate) => candidate.name === member.name || candidate.peerAddress === member.peerAddress,
    );
    if (twin === undefined) return;
    throw new StrongroomError(
      'cluster.join-refused',
      `Cannot admit a node named "${member.name}" at ${member.peerAddress}: node ${twin.node} has this name or address; remove that one first, or choose another`,
    );
  }

  #ca(): ClusterCa {
    const { name, place } = signingKey(this.#records);
    const record = this.#records.get(name);
    const barrier = this.#openBarrier();
    if (record === undefined) {
      throw new StrongroomError(
        'seal.uninitialized',
        'Cannot sign a certificate: the cluster is not initialised; run strongroom operator init',
      );
    }
    if (!canSign(this.#records, barrier)) {
      throw new StrongroomError(
        'cluster.certificate-invalid',
        "Cannot sign a certificate: the private key of the cluster's CA is lost or can no longer be decrypted; run strongroom operator rotate ca, which creates a new CA",
      );
    }
    const authority = readAuthority(this.#records);
    const certificatePem = authority?.[signerOf(authority)] ?? this.#caPem;
    return { certificatePem, privateKeyPem: utf8Text(barrier.openValue(place, record.value)) };
  }

  #openBarrier(): Barrier {
    const barrier = this.#barrier();
    if (barrier !== undefined) return barrier;
    throw new StrongroomError('seal.sealed', 'Cannot use the CA: the leader is sealed');
  }

  #write(
    changes: ReadonlyMap<string, Uint8Array | undefined>,
    expected: ReadonlyMap<string, Revision>,
  ): Promise<boolean> {
    return this.#records.write(changes, expected, AbortSignal.timeout(WRITE_MS));
  }
}

/** Rejects a node whose configuration contradicts its token, because nobody could say later which one was meant. */
function refuseContradiction(
  token: Pick<JoinTokenRecord, 'kind' | 'region'>,
  request: Pick<JoinRequest, 'kind' | 'region'>,
): void {
  for (const what of ['kind', 'region'] as const) {
    if (request[what] === '' || request[what] === token[what]) continue;
    throw new StrongroomError(
      'cluster.join-refused',
      `Cannot join with this token: it is for the ${what} "${token[what]}", and the node's configuration says "${request[what]}"; change the configuration, or create a token for that ${what}`,
    );
  }
}

function parse(record: SystemRecord): unknown {
  return JSON.parse(utf8Text(record.value));
}
