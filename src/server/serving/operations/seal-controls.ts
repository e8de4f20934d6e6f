import { timingSafeEqual } from 'node:crypto';
import {
  type Cancellation,
  CancelSource,
  fromHex,
  invalidRequest,
  KeyedMutex,
  type StateAge,
  StrongroomError,
  sha256,
  sleep,
  utf8Bytes,
} from '../../../lib/index.ts';
import type { Holder, Seal } from '../../../seal/index.ts';
import { type SealControls } from '../../../vault/index.ts';
import type { NodeReport } from '../../cluster/peers/peer-request.ts';
import { isCaKeyLost } from '../../cluster/records/ca-key.ts';
import type { Members } from '../../cluster/records/members.ts';
import type { SystemRecords } from '../../cluster/records/system-records.ts';
import { formatStatus } from '../../cluster/upgrades/formats-in-use.ts';
import { recordCeremony } from '../../keys/ceremony-records.ts';
import { hadCompromise } from '../../keys/compromise-records.ts';
import { handOut } from '../../keys/dual-control/hand-out.ts';
import { sealActions } from '../../keys/dual-control/seal-actions.ts';
import type { CompromiseEnd } from '../../keys/end-compromise.ts';
import { epochSince, noteEpoch } from '../../keys/epoch-times.ts';
import { requirePeople } from '../../keys/new-shares.ts';
import { rotateRoot } from '../../keys/rotate-root.ts';
import { type AskPin, slotConfigOf } from '../../keys/slots.ts';
import type { CaRotation, CaStatus } from '../../members/ca-rotation/ca-rotation.ts';
import type { NodeHealth } from '../../monitoring/node-health.ts';
import { inRounds } from './in-rounds.ts';
import { type InitialiseDeps, initialise } from './initialise.ts';
import { markRegional } from './regional-slots.ts';

const LIFT_RECORD = 'cluster/lift';
const WRITE_MS = 15_000;
/** How long sealing waits for nodes that answer, but are behind. A node needs less to end a worker that hangs. */
const OTHERS_SEALED_MS = 5_000;
const OTHERS_POLL_MS = 20;
const OTHER_KEYS_STAY =
  'All batch tokens are invalid now. The old root key also opened the key of the cluster CA, and stored secrets: run "strongroom operator end-compromise"';

/** The nodes' reports by node id; undefined for a node that does not answer. */
type Reports = ReadonlyMap<number, NodeReport | undefined>;

export interface SealControlsDeps extends InitialiseDeps {
  readonly askPin: AskPin;
  readonly node: number;
  readonly version: string;
  readonly members: Pick<Members, 'get'>;
  readonly stateAge: () => StateAge;
  readonly health: Pick<NodeHealth, 'refusal' | 'warnings'>;
  /** The report of every node, including this one. */
  readonly reports: (signal: Cancellation) => Promise<Reports>;
  readonly caRotation: Pick<CaRotation, 'rotate' | 'status'>;
  readonly compromise: CompromiseEnd;
  readonly rekey: SealControls['rekey'];
  readonly keys: SealControls['keys'];
  /** Resolves when each worker of this sealed node has dropped the root key, or has ended. */
  readonly workersSealed: () => Promise<void>;
}

/** Implements the `seal.*` operations. */
export function createSealControls(deps: SealControlsDeps): SealControls {
  const { seal, records, dualControl } = deps;
  const configOf = (name: string, kind: string) =>
    slotConfigOf(configuredSlot(deps, name, kind), deps.config(), deps.askPin);
  const founding = new KeyedMutex();
  const reports = inRounds(() => deps.reports(new CancelSource()));
  const status = async () => statusOf(deps, await reports());
  // Health checks don't see the other nodes, so they don't wait for one that hangs.
  const ownStatus = inRounds(async () => statusOf(deps, new Map()));
  const sealBy = async (token: string) => {
    // No policy can be checked while everything is sealed. So the hash of the token that sealed is stored, and the same
    // token can lift the seal again.
    await records.write(
      new Map([[LIFT_RECORD, hashOf(utf8Bytes(token))]]),
      new Map(),
      AbortSignal.timeout(WRITE_MS),
    );
    await seal.sealByHand();
    await deps.workersSealed();
    return await untilAllSealed(deps, reports);
  };
  return {
    rekey: deps.rekey,
    keys: deps.keys,
    actions: sealActions(deps, configOf),
    getDualControl: async () => dualControl.status(),
    async setDualControl(_context, request) {
      await dualControl.set(request);
      return dualControl.status();
    },
    status: async (context) => (context.isTrusted() ? status() : ownStatus()),
    // One at a time, because a second caller could take the token, and then nobody would get the first caller's shares.
    init: (context, request) =>
      founding.run('init', () => initialise(deps, request, context, sealBy)),
    async unseal(context, request) {
      if (request.reset) requireMayReset(deps, context.token, request.share);
      if (request.auto) {
        await lift(deps, context.token ?? '');
        await seal.unseal();
      }
      if (request.share !== '') await seal.submitShare(request.share, { restart: request.reset });
      else if (request.reset) seal.resetShares();
      return status();
    },
    async seal(context) {
      const nodes = await sealBy(context.token ?? '');
      const warnings = [...nodes]
        .filter(([, report]) => report === undefined || report.seal.state === 'unsealed')
        .map(
          ([node]) =>
            `Node ${node} has not confirmed that it is sealed: it is unreachable or behind`,
        );
      return { ...statusOf(deps, nodes), warnings };
    },
    async addSlot(_context, request) {
      const config = configOf(request.name, request.kind);
      const { counts, response } = handOut(request, () => new Map());
      const serial = request.tokenSerial || undefined;
      const added = await seal.addSlot(config, counts, { serial });
      const slot = seal.status().slots.find((candidate) => candidate.name === request.name);
      return { ...response(added.shares), ...(slot === undefined ? {} : { slot }) };
    },
    async removeSlot(context, request) {
      const nodes = await deps.reports(context.signal);
      requireAnotherWay(nodes, request.name);
      if (seal.sealWrapState() !== 'unused') requireAnotherHsm(nodes, request.name);
      await seal.removeSlot(request.name);
      return {};
    },
    endCompromise: ({ signal }, request) => deps.compromise.start(request, dualControl, signal),
    getCompromise: ({ signal }) => deps.compromise.status(signal),
    ...keyControls(deps),
  };
}

/** Maintains and rotates the cluster's keys. */
function keyControls(deps: SealControlsDeps) {
  const { seal, keyring, records, dualControl } = deps;
  return {
    async forgetRejectedPins(_context, request) {
      await seal.forgetRejectedPins(request.slot);
      return {};
    },
    async recordCeremony(context, request) {
      await recordCeremony(records, request, context.signal);
      return {};
    },
    async keyStatus() {
      const epoch = keyring.barrier()?.epoch ?? 0;
      return {
        epoch,
        installedAtMs: epochSince(records, epoch),
        records: keyring.census.get(epoch)?.records ?? 0,
      };
    },
    async rotateKeyring() {
      const epoch = await keyring.rotate();
      await keyring.exclusively(() => seal.rotateSealWrap(keyring.stored));
      await noteEpoch(records, epoch, deps.clock.wallMs());
      const { rootId } = seal.status();
      return { epoch, rootId, kekFingerprint: '', shares: [], dropped: [] };
    },
    async rotateRoot(_context, request) {
      const { dropped, ...rotated } = await rotateRootFor(deps, request);
      if (request.compromise) await keyring.exclusively(() => seal.rotateSealWrap(keyring.stored));
      const warnings = request.compromise ? [OTHER_KEYS_STAY] : [];
      const epoch = keyring.barrier()?.epoch ?? 0;
      return { epoch, kekFingerprint: '', shares: [], ...rotated, dropped: [...dropped], warnings };
    },
    async rotateKek(_context, request) {
      if (!dualControl.isDualControlOn()) await requirePeople(deps, request);
      const { counts, response } = handOut(request, (made) => dualControl.recordsFor(made));
      const { slot, kekFingerprint, tokenSerial } = request;
      const { fingerprint, shares } = await dualControl.changingShares(() =>
        seal.rotateKek(slot, counts, {
          serial: tokenSerial || undefined,
          fingerprint: kekFingerprint === '' ? undefined : fingerprintIn(kekFingerprint),
          canary: request.kekCanary ? Buffer.from(request.kekCanary, 'hex') : undefined,
        }),
      );
      return {
        epoch: keyring.barrier()?.epoch ?? 0,
        rootId: seal.status().rootId,
        kekFingerprint: fingerprint,
        ...response(shares),
        dropped: [],
      };
    },
    async rotateCa(context, request) {
      return rotationsOf(deps, await deps.caRotation.rotate(request, context.signal));
    },
    async rotations(context) {
      return rotationsOf(deps, await deps.caRotation.status(context.signal));
    },
  } satisfies Partial<SealControls>;
}

/** After a compromise, no old share may lead to the new root. So custodians get new ones in the same write. */
async function rotateRootFor(
  { seal, keyring, dualControl }: SealControlsDeps,
  { compromise, holders }: { readonly compromise: boolean; readonly holders: readonly Holder[] },
) {
  const quorum = compromise ? dualControl.quorum() : undefined;
  if (quorum === undefined) {
    if (holders.length === 0)
      return await rotateRoot(seal, keyring, { compromise, replacesLeakedKeys: compromise });
    throw invalidRequest(
      'Cannot use holders: a new root key comes with new shares only after a compromise under dual control',
    );
  }
  const { slot, threshold } = quorum;
  let pinned: Uint8Array | undefined;
  const { counts, response } = handOut({ shares: holders.length, threshold, holders }, (made) => {
    pinned = dualControl.pin(made);
    return new Map();
  });
  const rotated = await rotateRoot(seal, keyring, {
    compromise,
    replacesLeakedKeys: compromise,
    renew: { slot, counts },
    custodians: () => pinned,
  });
  return { ...rotated, ...response([]) };
}

/** Waits for every node that answers, because the caller may turn to any of them next. @returns their last reports. */
async function untilAllSealed(
  { seal, clock }: SealControlsDeps,
  reports: () => Promise<Reports>,
): Promise<Reports> {
  const deadlineMs = clock.monotonicMs() + OTHERS_SEALED_MS;
  for (;;) {
    const all = await reports();
    const isAnyOpen = [...all.values()].some((report) => report?.seal.state === 'unsealed');
    // Somebody may have lifted the seal meanwhile.
    if (!isAnyOpen || !seal.status().manuallySealed || clock.monotonicMs() >= deadlineMs)
      return all;
    await sleep(clock, OTHERS_POLL_MS);
  }
}

function rotationsOf({ keyring }: SealControlsDeps, { authority, trusted, nodes }: CaStatus) {
  return {
    epochs: [...keyring.census].map(([epoch, { records, bytes }]) => ({ epoch, records, bytes })),
    ca: {
      stage: authority?.stage ?? 'none',
      rotation: authority?.rotation ?? 0,
      startedAtMs: authority?.startedAtMs ?? 0,
      untilMs: authority?.untilMs ?? 0,
      finishing: authority?.isFinishing ?? false,
      certificates: trusted,
      nodes: nodes.map(({ member, progress }) => ({
        node: member.node,
        name: member.name,
        progress,
      })),
    },
  };
}

function fingerprintIn(text: string): Uint8Array {
  if (/^[0-9a-f]{64}$/.test(text)) return fromHex(text);
  throw invalidRequest('Cannot use this key: its fingerprint must be 64 hex digits');
}

function statusOf(deps: SealControlsDeps, reports: Reports) {
  const own = deps.seal.status();
  const { ageMs, inOutage } = deps.stateAge();
  const barrier = deps.keyring.barrier();
  const nodes = [...reports].map(([node, report]) => {
    const { name = '', region = '' } = deps.members.get(node) ?? {};
    return { ...(report === undefined ? silent(node) : of(report)), name, region };
  });
  return {
    initialized: own.initialized,
    sealed: own.sealed,
    state: own.state,
    reason: own.reason,
    refusal: own.sealed ? '' : deps.health.refusal(),
    warnings: own.sealed ? [] : [...deps.health.warnings()],
    slots: markRegional(own.slots, deps.members.get(deps.node)?.region, nodes),
    sharesNeeded: own.sharesNeeded,
    sharesMade: own.sharesMade,
    shareSet: own.shareSet,
    sharesMadeAtMs: own.sharesMadeAtMs,
    sharesGiven: own.sharesGiven,
    clusterId: own.clusterId,
    rootId: own.rootId,
    keyringEpoch: barrier?.epoch ?? 0,
    keyringEpochs: [...deps.keyring.epochs],
    caKey: barrier === undefined ? '' : isCaKeyLost(deps.records, barrier) ? 'lost' : 'ok',
    ...(own.state === 'uninitialized' ? {} : formatStatus(deps.records)),
    hadCompromise: barrier !== undefined && hadCompromise(deps.records),
    version: deps.version,
    manuallySealed: own.manuallySealed,
    ...kindsOf(deps, own),
    node: deps.node,
    ...(Number.isFinite(ageMs) ? { stateAgeMs: Math.round(ageMs) } : {}),
    outage: inOutage,
    nodes: nodes.map((node) => ({ ...node, slots: markRegional(node.slots, node.region, nodes) })),
  };
}

/** Returns the kinds of seal slots. Before there is a root key, this node's configuration decides. */
function kindsOf({ config }: SealControlsDeps, { slots, initialized }: ReturnType<Seal['status']>) {
  const kinds = (initialized ? slots : config().seal.slots).map(({ kind }) => kind);
  const sealType = kinds.find((kind) => kind !== 'shamir') ?? 'shamir';
  return { sealType, hasShares: kinds.includes('shamir') };
}

const of = ({ node, seal, reason, details }: NodeReport) => ({
  node,
  state: seal.state,
  restartReady: seal.restartReady,
  // An unsealed node that is behind, or cannot serve for another reason, must not look healthy here.
  reason: seal.reason === '' ? reason : seal.reason,
  lastProofAtMs: seal.lastProofAtMs,
  slots: seal.slots,
  logins: details.logins ?? [],
});

/** The seal status of a node that does not answer, which would look healthy if it were left out. */
const silent = (node: number) => ({
  node,
  state: 'unreachable',
  restartReady: false,
  reason: 'it is unreachable',
  lastProofAtMs: 0,
  slots: [],
  logins: [],
});

/**
 * Refuses to remove a slot if some node opens no other one, and so would stay sealed after its next restart.
 * @throws StrongroomError `seal.last-slot`
 */
function requireAnotherWay(reports: Reports, name: string): void {
  const stranded = [...reports.values()].filter((report) => {
    const rest = report?.seal.slots.filter((slot) => slot.name !== name) ?? [];
    const opens = rest.some(
      ({ kind, health }) => kind === 'shamir' || health === 'ok' || health === 'stale',
    );
    return rest.length > 0 && !opens;
  });
  if (stranded.length === 0) return;
  const nodes = stranded.map((report) => report?.node).join(', ');
  throw new StrongroomError(
    'seal.last-slot',
    `Cannot remove slot "${name}": no other slot works on node ${nodes}, which could not unseal again; repair one there first ("strongroom status" shows the problem)`,
    { details: { slot: name } },
  );
}

/** Refuses to remove a slot if a node needs it for seal-wrapped mounts, which shares do not open. */
function requireAnotherHsm(reports: Reports, name: string): void {
  const stranded = [...reports.values()].filter((report) => {
    const hsms = report?.seal.slots.filter(
      ({ kind, health }) => kind !== 'shamir' && health === 'ok',
    );
    return hsms?.length === 1 && hsms[0]?.name === name;
  });
  if (stranded.length === 0) return;
  const nodes = stranded.map((report) => report?.node).join(', ');
  throw new StrongroomError(
    'seal.last-slot',
    `Cannot remove slot "${name}": node ${nodes} reaches no other HSM, and could not decrypt the seal-wrapped mounts any more; first add or repair a slot in another HSM there`,
    { details: { slot: name } },
  );
}

/** Returns a slot from this node's configuration, where it must be before it is added to the seal. */
function configuredSlot(deps: SealControlsDeps, name: string, kind: string) {
  const found = deps.config().seal.slots.find((slot) => slot.name === name);
  if (found?.kind === kind) return found;
  // A shamir slot needs no configuration.
  if (found === undefined && kind === 'shamir') return { name, kind: 'shamir' as const };
  throw new StrongroomError(
    'seal.slot-unknown',
    `Cannot add slot "${name}" of kind "${kind}": the leader's configuration has ${
      found === undefined ? 'no such slot' : `one of kind "${found.kind}"`
    }; first add it to seal.slots on every node, and send each a SIGHUP`,
  );
}

/**
 * Lifts a seal by hand for the token that sealed, or for somebody who can read this node's data directory. The second
 * also needs a slot that opens the root key, so a stolen disk is not enough.
 */
async function lift(
  { seal, records, stateAge, controlKey }: SealControlsDeps,
  token: string,
): Promise<void> {
  const proof = utf8Bytes(token);
  const isSealer = token !== '' && isSealersToken(records, proof);
  const isLocal = controlKey.matches(token);
  if (!seal.status().manuallySealed) {
    // A lift can fail after its commit, so it may be repeated. But a node in an outage may have missed a new seal.
    if ((isSealer || isLocal) && !stateAge().inOutage) return;
    throw invalidRequest(
      'Cannot lift a seal: the cluster is not sealed by hand. A node unseals as soon as one of its slots is available; "strongroom status" shows what it is waiting for',
    );
  }
  if (isSealer) return await seal.lift(proof);
  if (isLocal) return await seal.liftBySlot();
  throw new StrongroomError(
    'auth.permission-denied',
    'Cannot lift the seal: provide the token that sealed the cluster or enough shares, or run "strongroom operator unseal --auto -c CONFIG" on a node\'s machine',
  );
}

/**
 * Requires a share, or the token that sealed the cluster, to reset the unseal progress. Other clients may not, because
 * the holders who gave their shares may not be able to come back.
 */
function requireMayReset(
  { seal, records }: SealControlsDeps,
  token: string | undefined,
  share: string,
): void {
  const isNothingLost = seal.status().sharesGiven === 0;
  if (isNothingLost || share !== '' || isSealersToken(records, utf8Bytes(token ?? ''))) return;
  throw new StrongroomError(
    'auth.permission-denied',
    'Cannot discard the submitted shares: provide one of your own (strongroom operator unseal --reset -), or the token that sealed the cluster. They are discarded 15 minutes after the last one anyway',
  );
}

/** Whether this is the token that sealed the cluster by hand. */
export function isSealersToken(records: Pick<SystemRecords, 'get'>, token: Uint8Array): boolean {
  const wanted = records.get(LIFT_RECORD)?.value;
  return wanted !== undefined && timingSafeEqual(wanted, hashOf(token));
}

/** Hashes a token. It has 256 random bits, so a plain hash cannot be reversed by guessing. */
function hashOf(token: Uint8Array): Uint8Array {
  return sha256('strongroom lift\0', token);
}
