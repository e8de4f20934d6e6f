import { hex, StrongroomError } from '../lib/index.ts';
import { LAYOUT_RECORD, MANUAL_RECORD, type SealLayout } from './records.ts';
import { readEnvelope, readLayout, requireCatchUps } from './root.ts';
import type { SealOptions, SealStatus, SlotStatus } from './seal.ts';
import type { SealWrap } from './seal-wrap.ts';
import { checkedShareSet, readShamirSlots } from './shamir-slots.ts';
import type { SlotSet } from './slot-set.ts';

interface Facts {
  readonly options: SealOptions;
  readonly slots: SlotSet;
  readonly sealWrap: SealWrap;
  readonly unsealed: boolean;
  readonly sharesGiven: number;
  readonly isGlassBroken: boolean;
  readonly waiting: {
    readonly started: boolean;
    readonly tries: number;
    readonly nextTryAtMs: number;
  };
}

const noShares = { sharesNeeded: 0, sharesMade: 0, shareSet: '', sharesMadeAtMs: 0 };

/** The seal's status on this node, for people and monitoring. */
export function describeSeal(facts: Facts): SealStatus {
  const { options, slots, unsealed, sharesGiven, isGlassBroken, waiting } = facts;
  const { records, clusterId } = options;
  const { tries, nextTryAtMs } = waiting;
  const logins = slots.keys.flatMap((key) => key.lastLogin?.() ?? []);
  const blank = { sharesGiven, clusterId, isGlassBroken, tries, nextTryAtMs, logins };
  const unknown = {
    ...blank,
    slots: [],
    ...noShares,
    rootId: '',
    rootGeneration: 0,
    manuallySealed: false,
    restartReady: false,
    lastProofAtMs: 0,
    sealed: true,
  };
  if (records.read(LAYOUT_RECORD) === undefined) {
    const reason = 'the cluster is not initialised';
    return { ...unknown, state: 'uninitialized', initialized: false, reason };
  }
  let layout: SealLayout;
  try {
    layout = readLayout(records, clusterId);
  } catch (error) {
    return { ...unknown, state: 'sealed', initialized: true, reason: messageOf(error) };
  }
  const slotStatuses = layout.slots.map((slot) => describeSlot(facts, layout, slot));
  const manuallySealed = records.read(MANUAL_RECORD) !== undefined;
  const bySelf = slots.reachable(layout).length > 0 && !manuallySealed;
  const restartReady = slots.isRestartReady(layout);
  const obstacle = restartReady ? undefined : options.restartObstacle?.();
  const problems = slotStatuses.flatMap((slot) => problemOf(slot, slots) ?? []).join('; ');
  return {
    ...blank,
    state: unsealed ? 'unsealed' : bySelf ? 'waiting' : 'sealed',
    initialized: true,
    sealed: !unsealed,
    reason: reasonOf({ unsealed, manuallySealed, bySelf, restartReady, problems, obstacle }),
    slots: slotStatuses,
    ...sharesOf(options, layout),
    rootId: layout.rootId,
    rootGeneration: layout.rootGeneration,
    manuallySealed,
    restartReady,
    lastProofAtMs: slots.lastProofAtMs(),
  };
}

function describeSlot(
  { options, slots, sealWrap }: Facts,
  layout: SealLayout,
  slot: SealLayout['slots'][number],
): SlotStatus {
  const { name, kind } = slot;
  const finding = slots.finding(name);
  let kekFingerprint = '';
  let kekGeneration = 0;
  let mechanism = '';
  try {
    const envelope = readEnvelope(options.records, layout, name, kind);
    const { context } = envelope;
    mechanism = context.mechanism;
    kekFingerprint = hex(context.kekFingerprint);
    kekGeneration = context.kekGeneration;
    if (kind === 'shamir') {
      // Catch-up records are the normal way for shares, because they are in safes when the root key is rotated.
      requireCatchUps(options.records, layout, envelope);
      const { id, threshold, digests } = checkedShareSet(envelope);
      const since = slot.sharesMadeAtMs;
      const createdAt = since === undefined ? '' : `, created ${new Date(since).toISOString()}`;
      const reason = `${threshold} of ${digests.length} shares of set ${id} unseal it${createdAt}`;
      return { name, kind, health: 'ok', kekFingerprint, kekGeneration, reason };
    }
  } catch (error) {
    const reason = messageOf(error);
    return { name, kind, health: 'tampered', kekFingerprint, kekGeneration, reason };
  }
  if (slots.key(name) === undefined)
    return { name, kind, health: 'unknown', kekFingerprint, kekGeneration, reason: NOT_CONFIGURED };
  const { health } = finding;
  const config = options.slots.find((candidate) => candidate.name === name);
  const warning = warningFor(mechanism, config?.kind === 'pkcs11' ? config.mechanism : undefined);
  const reason = finding.reason || (sealWrap.isSpreadTo(layout, name) ? warning : NOT_SPREAD);
  return { name, kind, health, kekFingerprint, kekGeneration, reason };
}

/** Nodes of all releases report this text, and others recognise it. */
export const NOT_CONFIGURED = 'this node does not know how to reach it: add it to seal.slots';

const NOT_SPREAD =
  'its current key cannot decrypt the seal-wrapped mounts yet: keep its previous key, and the other slots, until this warning is gone';

/**
 * The warning for a key that was created with another mechanism than the configured one, or with a weaker one. That is
 * chosen automatically if the HSM has nothing better, and operators should not have to find that out from the manual.
 */
function warningFor(mechanism: string, configured = mechanism): string {
  if (configured !== mechanism)
    return `its key wraps with ${mechanism}, but the configuration requires ${configured}: replace the key with \`strongroom operator rotate kek\`, or change "mechanism"`;
  return mechanism.startsWith('rsa-')
    ? `it wraps with ${mechanism}, so anyone who can write to the records of a sealed cluster could plant a root key; aes-gcm is better where the HSM has it`
    : '';
}

function sharesOf(options: SealOptions, layout: SealLayout): typeof noShares {
  try {
    for (const { slot, intact } of readShamirSlots(options.records, layout)) {
      if (intact === undefined) continue;
      return {
        sharesNeeded: intact.set.threshold,
        sharesMade: intact.set.digests.length,
        shareSet: intact.set.id,
        sharesMadeAtMs: slot.sharesMadeAtMs ?? 0,
      };
    }
  } catch {
    // The error is ignored here, because the slot's own status reports it.
  }
  return noShares;
}

function problemOf({ name, kind, health, reason }: SlotStatus, slots: SlotSet): string | undefined {
  const obstacle = slots.outageObstacle(name);
  if (obstacle !== undefined && (health === 'ok' || health === 'unknown'))
    return `slot ${name}: the node has no contact with a leader, and ${obstacle}`;
  return kind === 'shamir' || health === 'ok' ? undefined : `slot ${name} (${health}): ${reason}`;
}

function reasonOf(facts: {
  readonly unsealed: boolean;
  readonly manuallySealed: boolean;
  readonly bySelf: boolean;
  readonly restartReady: boolean;
  readonly problems: string;
  readonly obstacle: string | undefined;
}): string {
  const { problems } = facts;
  if (facts.unsealed) {
    if (facts.restartReady) return '';
    if (problems === '' && facts.obstacle !== undefined)
      return `after a restart, this node would serve nothing, because ${facts.obstacle}`;
    return problems === ''
      ? 'a restart of this node will need shares'
      : `a restart of this node would not unseal: ${problems}`;
  }
  if (facts.manuallySealed)
    return 'it was sealed by hand, and stays sealed until the manual seal is lifted';
  if (!facts.bySelf) return `shares are needed${problems === '' ? '' : `; ${problems}`}`;
  return problems === '' ? 'the first attempt is in progress' : `waiting for ${problems}`;
}

function messageOf(error: unknown): string {
  return error instanceof StrongroomError ? error.message : String(error);
}
