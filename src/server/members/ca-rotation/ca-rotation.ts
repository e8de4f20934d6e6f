import { X509Certificate } from 'node:crypto';
import type { Barrier } from '../../../barrier/index.ts';
import {
  type Cancellation,
  type Clock,
  DAY_MS,
  earliestMs,
  invalidRequest,
  type Random,
  StrongroomError,
  utf8Bytes,
} from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import type { Revision } from '../../../store/index.ts';
import type { Compromise } from '../../../vault/index.ts';
import {
  certificatesIn,
  createClusterCa,
  issuerAmong,
  type NodeTls,
} from '../../cluster/certificates/index.ts';
import type { KeyProof } from '../../cluster/peers/key-proof.ts';
import {
  AUTHORITY_RECORD,
  type Authority,
  encodeAuthority,
  readAuthority,
  signerOf,
  trustedOf,
} from '../../cluster/records/authority.ts';
import {
  caKey,
  canSign,
  isCaKeyLost,
  isNextKeyLost,
  nextCaKey,
  requireKeyringForCa,
} from '../../cluster/records/ca-key.ts';
import type { Member } from '../../cluster/records/member.ts';
import type { SystemRecords } from '../../cluster/records/system-records.ts';

const WRITE_MS = 15_000;
/** By default, clients and nodes that are off have this long to switch to the new CA. */
export const PREVIOUS_CA_MS = 7 * DAY_MS;
/** Limit for that period. A certificate of the previous CA that is due for renewal has 30 days left at most. */
export const PREVIOUS_CA_MS_MAX = 20 * DAY_MS;
/** A node that does not answer for this long after the deadline is left behind. */
const ABSENT_MS = 10 * 60_000;

/** A node's progress in a CA rotation: the CAs that it trusts, and the one that signed its certificate, in PEM. */
export interface CaTrust {
  readonly trusted: string;
  readonly shown: string;
  /** The fingerprint of its certificate, for which it vouches. */
  readonly fingerprint?: string | undefined;
  readonly proof?: string | undefined;
}

export function caTrustOf(
  { caPem, certificatePem }: NodeTls,
  keys: KeyProof,
  node: number,
): CaTrust {
  const fingerprint = new X509Certificate(certificatePem).fingerprint256;
  const shown = issuerAmong(certificatePem, caPem) ?? '';
  return { trusted: caPem, shown, fingerprint, proof: keys.vouchFor(node, fingerprint + shown) };
}

/** @throws StrongroomError `request.invalid` if the previous CA cannot be trusted for so long. */
export function requirePreviousCaMs(previousCaMs: number): void {
  if (previousCaMs <= PREVIOUS_CA_MS_MAX) return;
  throw invalidRequest(
    `Cannot trust the previous CA for ${Math.ceil(previousCaMs / DAY_MS)} days: choose ${PREVIOUS_CA_MS_MAX / DAY_MS} at most`,
  );
}

export type Progress = 'behind' | 'trusts' | 'moved' | 'unreachable';

export interface CaRotationDeps {
  readonly records: SystemRecords;
  readonly barrier: () => Barrier | undefined;
  readonly members: () => readonly Member[];
  readonly keys: Pick<KeyProof, 'isVouched'>;
  /** The CA that the cluster was founded with. */
  readonly firstCaPem: string;
  readonly clusterId: string;
  /** Queries a node's progress. Rejects with `request.invalid` if its version does not know this request. */
  readonly query: (node: number, signal: Cancellation) => Promise<CaTrust>;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

export interface CaStatus {
  readonly authority: Authority | undefined;
  /** PEM: the CAs that clients must trust now. */
  readonly trusted: string;
  readonly nodes: readonly ({ readonly member: Member } & NodeProgress)[];
}

interface NodeProgress {
  readonly progress: Progress;
  /** The fingerprint of the node's certificate, if the node has proved that it has the leader's keys. */
  readonly proven?: string | undefined;
}

/**
 * On the leader: replaces the cluster's CA. The progress is in the records, so the next leader continues, and a
 * repeated request starts nothing new. See `Authority` for the steps.
 */
export class CaRotation {
  readonly #deps: CaRotationDeps;

  constructor(deps: CaRotationDeps) {
    this.#deps = deps;
  }

  /**
   * Starts a replacement, or continues the one in progress. One that has lost a key starts again, but never on `finish`.
   *
   * @param request.finish clients have the new CA, so the replacement waits only for nodes.
   * @throws StrongroomError `request.invalid`, `cluster.change-refused`, `seal.sealed`
   */
  async rotate(
    request: { readonly keepFormerMs: number; readonly finish: boolean },
    signal: Cancellation,
  ): Promise<CaStatus> {
    const { records } = this.#deps;
    const authority = readAuthority(records);
    const since = this.#revision();
    const isUnderWay = authority !== undefined && authority.stage !== 'done';
    const barrier = this.#deps.barrier();
    if (barrier !== undefined) requireKeyringForCa(records, barrier);
    if (request.finish) {
      if (barrier !== undefined && isNextKeyLost(records, barrier)) {
        throw new StrongroomError(
          'cluster.change-refused',
          'Cannot finish replacing the CA: the key of the new CA is lost. Start again without --finish, and give clients the CA that this creates',
        );
      }
      if (isUnderWay && !authority.isFinishing) {
        await this.#write({ ...authority, isFinishing: true }, since);
      }
    } else if (!isUnderWay || (barrier !== undefined && isCaKeyLost(records, barrier))) {
      await this.#begin(authority, since, request.keepFormerMs);
    }
    await this.advance(signal);
    return this.status(signal);
  }

  /** Starts a replacement after a compromise. One in progress starts again, because its new key has leaked, too. */
  async replaceLeaked({ epoch, keepFormerMs }: Compromise): Promise<void> {
    const before = readAuthority(this.#deps.records);
    await this.#begin(before, this.#revision(), keepFormerMs, epoch);
  }

  async status(signal: Cancellation): Promise<CaStatus> {
    const { records, members, firstCaPem } = this.#deps;
    const authority = readAuthority(records);
    const trusted = authority === undefined ? firstCaPem : trustedOf(authority);
    const nodes = members().map(async (member) => ({
      member,
      ...(await this.#progressOf(member.node, authority, signal)),
    }));
    return { authority, trusted, nodes: await Promise.all(nodes) };
  }

  /** Takes the next step once every node is ready for it. The leader calls it repeatedly. */
  async advance(signal: Cancellation): Promise<void> {
    const { clock, records, log } = this.#deps;
    const authority = readAuthority(records);
    if (authority === undefined || authority.stage === 'done') return;
    const barrier = this.#deps.barrier();
    // Nodes must not be moved to a CA that cannot sign.
    if (barrier !== undefined && isNextKeyLost(records, barrier)) return;
    const since = this.#revision();
    const nowMs = clock.wallMs();
    // Absent nodes are shut out for good, so a jump of the clock does not end their time.
    const isOver = earliestMs(clock) >= authority.untilMs;
    const isTrusting = authority.stage === 'trust';
    const waitsForClients = isTrusting && !isOver && !authority.isFinishing;
    if (waitsForClients && authority.pins === undefined) return;
    const { nodes } = await this.status(signal);
    if ((await this.#pin(authority, nodes, since)) || waitsForClients) return;
    const waitsFor = nodes.filter(({ progress, proven }) => {
      if (progress === 'moved' || (isTrusting && progress === 'trusts')) return false;
      // A node that answers will follow soon. The others are left behind some time after the deadline.
      const isUnproven = authority.pins !== undefined && proven === undefined;
      const isAbsent = progress === 'unreachable' || isUnproven;
      return !(isAbsent && isOver && nowMs >= authority.stageAtMs + ABSENT_MS);
    });
    if (waitsFor.length > 0) return;
    if (isTrusting) await this.#write({ ...authority, stage: 'use', stageAtMs: nowMs }, since);
    else await this.#finish(withoutPins(authority, nodes), since, nowMs);
    log.info(
      { rotation: authority.rotation },
      isTrusting ? 'Nodes move to the new CA' : 'The previous CA is no longer trusted',
    );
  }

  /** Records the certificates of nodes that have the new keys. @returns whether the record has changed. */
  async #pin(authority: Authority, nodes: CaStatus['nodes'], since: Revision): Promise<boolean> {
    if (authority.pins === undefined) return false;
    const pins = { ...authority.pins };
    let isChanged = false;
    for (const { member, progress, proven } of nodes) {
      // A node that has moved still has connections with its previous certificate.
      const isPinned =
        pins[member.node] === proven || (progress === 'moved' && member.node in pins);
      if (proven === undefined || isPinned) continue;
      pins[member.node] = proven;
      isChanged = true;
    }
    if (isChanged) await this.#write({ ...authority, pins }, since);
    return isChanged;
  }

  async #begin(
    before: Authority | undefined,
    since: Revision,
    previousCaMs: number,
    compromise?: number,
  ): Promise<void> {
    const { records, clusterId, clock, random, firstCaPem, log } = this.#deps;
    requirePreviousCaMs(previousCaMs);
    const barrier = this.#openBarrier();
    const rotation = (before?.rotation ?? 0) + 1;
    const ca = await createClusterCa({ clusterId, rotation, clock, random });
    const nowMs = clock.wallMs();
    requireKeyringForCa(records, barrier);
    const former = before === undefined ? certificatesIn(firstCaPem).join('') : issuersOf(before);
    const authority: Authority = {
      ...before,
      rotation,
      stage: 'trust',
      present: certificatesIn(ca.certificatePem).join(''),
      former,
      isFormerKeyLost: !canSign(records, barrier),
      isFinishing: false,
      startedAtMs: nowMs,
      stageAtMs: nowMs,
      untilMs: nowMs + (previousCaMs === 0 ? PREVIOUS_CA_MS : previousCaMs),
      // A leaked key signs nothing more, like a lost one.
      ...(compromise !== undefined && {
        compromise,
        leaked: former,
        pins: {},
        isFormerKeyLost: true,
        isFinishing: previousCaMs === 0,
      }),
    };
    const sealed = barrier.sealValue(nextCaKey.place, utf8Bytes(ca.privateKeyPem));
    await this.#write(authority, since, new Map([[nextCaKey.name, sealed]]));
    log.warn({ rotation, isFormerKeyLost: authority.isFormerKeyLost }, 'Replacing the CA');
  }

  async #finish(authority: Authority, since: Revision, nowMs: number): Promise<void> {
    const barrier = this.#openBarrier();
    const next = this.#deps.records.get(nextCaKey.name);
    if (next === undefined) {
      throw new StrongroomError('store.conflict', 'Cannot continue: the CA is being restored');
    }
    const key = barrier.openValue(nextCaKey.place, next.value);
    const sealed = barrier.sealValue(caKey.place, key);
    key.fill(0);
    await this.#write(
      { ...authority, stage: 'done', former: '', stageAtMs: nowMs },
      since,
      new Map([
        [caKey.name, sealed],
        [nextCaKey.name, undefined],
      ]),
    );
  }

  /** Writes the record if it has not changed since it was read, because a previous leader may be at work, too. */
  async #write(
    authority: Authority,
    since: Revision,
    keys: ReadonlyMap<string, Uint8Array | undefined> = new Map(),
  ): Promise<void> {
    const changes = new Map([[AUTHORITY_RECORD, encodeAuthority(authority)], ...keys]);
    const expected = new Map([[AUTHORITY_RECORD, since]]);
    const limit = AbortSignal.timeout(WRITE_MS);
    if (await this.#deps.records.write(changes, expected, limit)) return;
    throw new StrongroomError(
      'store.conflict',
      'Cannot change the CA: another change is in progress; retry later',
    );
  }

  #revision(): Revision {
    return this.#deps.records.get(AUTHORITY_RECORD)?.revision ?? (0 as Revision);
  }

  async #progressOf(
    node: number,
    authority: Authority | undefined,
    signal: Cancellation,
  ): Promise<NodeProgress> {
    let trust: CaTrust;
    try {
      trust = await this.#deps.query(node, signal);
    } catch {
      return { progress: 'unreachable' };
    }
    if (authority === undefined) return { progress: 'moved' };
    const { fingerprint = '', shown, proof } = trust;
    const needsProof = authority.pins !== undefined;
    const isProven = needsProof && this.#deps.keys.isVouched(node, fingerprint + shown, proof);
    const proven = isProven ? fingerprint : undefined;
    if (shown === authority.present && (isProven || !needsProof))
      return { progress: 'moved', proven };
    const trusts = certificatesIn(trust.trusted).includes(authority.present);
    return { progress: trusts ? 'trusts' : 'behind', proven };
  }

  #openBarrier(): Barrier {
    const barrier = this.#deps.barrier();
    if (barrier !== undefined) return barrier;
    throw new StrongroomError('seal.sealed', 'Cannot replace the CA: the leader is sealed');
  }
}

/** Ends the trust in a leaked CA, and notes the nodes that this shuts out. */
function withoutPins({ pins, ...authority }: Authority, nodes: CaStatus['nodes']): Authority {
  if (pins === undefined) return authority;
  const behind = nodes.filter(({ progress }) => progress !== 'moved');
  return { ...authority, leftBehind: behind.map(({ member }) => member.node) };
}

/** The CAs that may have signed a node's certificate, in PEM. They stay trusted until the next replacement is done. */
function issuersOf(authority: Authority): string {
  return signerOf(authority) === 'former' ? authority.former : trustedOf(authority);
}
