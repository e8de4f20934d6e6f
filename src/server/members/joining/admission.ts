import type { X509Certificate } from 'node:crypto';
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
import type { Permit } from '../../../vault/index.ts';
import {
  certificatesIn,
  checkHostNames,
  checkJoinToken,
  checkRequest,
  describeCertificate,
  isKeyed,
  type JoinTokenRecord,
  keyFingerprintOf,
  namesForHosts,
  parseJoinToken,
  readKeyedToken,
} from '../../cluster/certificates/index.ts';
import type { Member } from '../../cluster/records/member.ts';
import {
  decodeMember,
  encodeMember,
  grantedHostsRecord,
  memberRecord,
  NEXT_NODE_RECORD,
  readMembers,
} from '../../cluster/records/members.ts';
import { encodeJson, type SystemRecord } from '../../cluster/records/system-records.ts';
import { requireReadsAll } from '../../cluster/upgrades/formats-in-use.ts';
import type { HostGrantsDeps } from '../addresses/host-grants.ts';
import { hostsOfOthers, hostsWithoutRight, ipOf, systemNetwork } from '../addresses/host-rights.ts';
import type { Admitted, CertificateIssuer } from '../certificate-issuer.ts';
import { joinByKey } from '../member-actions.ts';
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
  /** The newest storage format that the node's release can read. */
  readonly dataFormat: number;
  /** Additional hosts for the node's certificate. They only count with a join key. */
  readonly hosts?: readonly string[];
  /** The address that the request came from. */
  readonly from?: string;
}

/** A join token that was accepted, or a request with the join key. */
interface Checked {
  readonly id: string;
  readonly found: SystemRecord | undefined;
  readonly stored: StoredToken;
  readonly verdict: 'fresh' | 'again';
}

interface AdmissionDeps extends HostGrantsDeps {
  readonly issuer: CertificateIssuer;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

/** On the leader: creates join tokens, and admits nodes that present one or prove the join key. */
export class Admission {
  readonly tokens: JoinTokens;
  readonly #deps: AdmissionDeps;

  constructor(deps: AdmissionDeps) {
    this.tokens = new JoinTokens(deps.records, deps.clock, deps.random);
    this.#deps = deps;
  }

  /** @returns the token's text, which is shown once. */
  createJoinToken(request: Parameters<JoinTokens['create']>[0]): ReturnType<JoinTokens['create']> {
    return this.tokens.create(
      request,
      describeCertificate(this.#deps.issuer.trusted()).fingerprint,
    );
  }

  /** @throws StrongroomError `cluster.join-refused`, `cluster.certificate-invalid` */
  async join(request: JoinRequest): Promise<Admitted> {
    const { issuer, log } = this.#deps;
    requirePlainNode(request);
    const formats = requireReadsAll(this.#deps.records, request);
    const { keyFingerprint } = checkRequest(request.certificateRequest);
    const check = await this.#checkFor(request, keyFingerprint);
    for (let attempt = 0; attempt < CONFLICTS_MAX; attempt++) {
      const { id, found, stored, verdict } = await check();
      const granted = stored.record.hosts ?? [];
      if (verdict === 'again') return issuer.issue(this.#admittedMember(stored), request, granted);
      refuseContradiction(stored.record, request);
      if (attempt === 0) await this.#refuseForeignHosts(request, keyFingerprint, granted);

      const next = this.#deps.records.get(NEXT_NODE_RECORD);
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
      const admitted = await issuer.issue(member, request, granted);
      const used: StoredToken = {
        record: { ...stored.record, usedBy: keyFingerprint },
        node,
        usedAtMs: this.#deps.clock.wallMs(),
      };
      const written = await this.#deps.records.write(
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
        AbortSignal.timeout(WRITE_MS),
      );
      if (written) {
        log.info({ member: node, kind: member.kind, region: member.region }, 'Admitted a node');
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
    const keyFingerprint = await this.#newKeyOf(request);
    if (keyFingerprint === undefined) return undefined;
    const { name, kind, region, hosts, apiAddress, peerAddress } = request;
    return await this.#deps.permitFor?.(
      'cluster.join',
      joinByKey({ name, kind, region, hosts, apiAddress, peerAddress, keyFingerprint }),
    );
  }

  /**
   * Finds the member that a node replaces after losing its disk: it has the join key and the member's name, and answers
   * at the member's address.
   */
  async lostMember(request: JoinRequest): Promise<number | undefined> {
    const keyFingerprint = await this.#newKeyOf(request);
    if (keyFingerprint === undefined) return undefined;
    const previous = (await readMembers(this.#deps.records)).find(
      ({ name }) => name === request.name,
    );
    if (previous === undefined) return undefined;
    const [own] = await systemNetwork.chainAt(previous.peerAddress);
    const isThere = own !== undefined && keyFingerprintOf(own) === keyFingerprint;
    return isThere ? previous.node : undefined;
  }

  /** The cluster's own proof for a node that joined with the join key; "" for a join token. */
  async proofFor({ joinToken }: JoinRequest, certificate: string): Promise<string> {
    return isKeyed(joinToken)
      ? ((await this.#deps.joinKey?.())?.answerTo(joinToken, certificate) ?? '')
      : '';
  }

  /** The key's fingerprint if a node proves the join key, and has not been admitted yet. */
  async #newKeyOf(request: JoinRequest): Promise<string | undefined> {
    if (!isKeyed(request.joinToken)) return undefined;
    const { keyFingerprint } = checkRequest(request.certificateRequest);
    const check = await this.#checkFor(request, keyFingerprint);
    return (await check()).verdict === 'again' ? undefined : keyFingerprint;
  }

  /** @throws StrongroomError `cluster.join-refused` */
  async #checkFor(request: JoinRequest, keyFingerprint: string): Promise<() => Promise<Checked>> {
    const { name, joinToken, hosts = [] } = request;
    if (isKeyed(joinToken)) {
      checkHostNames(namesForHosts(hosts));
      const id = await this.#idByKey(request, keyFingerprint);
      return async () => {
        const found = this.#deps.records.get(joinTokenRecord(id));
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
          expiresAtMs: this.#deps.clock.wallMs(),
        } as const;
        return { id, found, stored: { record }, verdict: 'fresh' };
      };
    }
    const token = parseJoinToken(joinToken);
    return async () => {
      const found = this.#deps.records.get(joinTokenRecord(token.id));
      const stored = found === undefined ? undefined : (parse(found) as StoredToken);
      const requester = { keyFingerprint, name };
      const verdict = checkJoinToken(stored?.record, token, requester, this.#deps.clock.wallMs());
      invariant(stored !== undefined, 'a join token that was accepted has a record', {});
      return { id: token.id, found, stored, verdict };
    };
  }

  async #idByKey(request: JoinRequest, keyFingerprint: string): Promise<string> {
    const { name, kind, region, joinToken, hosts = [] } = request;
    const { caFingerprint } = readKeyedToken(joinToken);
    const isOurs = certificatesIn(this.#deps.issuer.trusted()).some(
      (ca) => describeCertificate(ca).fingerprint === caFingerprint,
    );
    const key = await this.#deps.joinKey?.();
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
   * The member that a used token admitted. A removed node still has its token and key, but must stay out.
   * @throws StrongroomError `cluster.join-refused`
   */
  #admittedMember({ node }: StoredToken): Member {
    const record = node === undefined ? undefined : this.#deps.records.get(memberRecord(node));
    if (record !== undefined) return decodeMember(record.value);
    throw new StrongroomError(
      'cluster.join-refused',
      'Cannot join with this token: it was used, and the node that it admitted was removed since; create a new one',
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
    const others = hostsOfOthers(this.#deps.members, 0);
    const [host] = await hostsWithoutRight(requester, others, systemNetwork);
    if (host === undefined) return;
    const why = others.has(host)
      ? 'another member has it'
      : `it does not resolve to ${requester.from}, where the node's request comes from, and the node is unreachable there`;
    throw new StrongroomError(
      'cluster.join-refused',
      `Cannot admit the node with the host "${host}" in its certificate: ${why}; correct the node's advertised addresses, or create a join token that allows it (--host ${host})`,
    );
  }

  /** Rejects a node with a member's name or address. Reads the records, because a new member is not in memory yet. */
  async #refuseTwins(member: Member): Promise<void> {
    const twin = (await readMembers(this.#deps.records)).find(
      (candidate) => candidate.name === member.name || candidate.peerAddress === member.peerAddress,
    );
    if (twin === undefined) return;
    throw new StrongroomError(
      'cluster.join-refused',
      `Cannot admit a node named "${member.name}" at ${member.peerAddress}: node ${twin.node} has this name or address; remove that one first, or choose another`,
    );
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
