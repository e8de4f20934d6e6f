import {
  type Clock,
  equalBytes,
  errorMessage,
  hex,
  type Random,
  StrongroomError,
  unreachable,
} from '../lib/index.ts';
import type { Logger } from '../lib/telemetry/index.ts';
import { decodeEnvelope, type Envelope } from './envelope.ts';
import {
  changedMeanwhile,
  encodeLayout,
  expectLayout,
  LAYOUT_RECORD,
  requireSlotName,
  type SealLayout,
  type SealRecords,
  slotRecord,
  writeUnchanged,
} from './records.ts';
import {
  makeRoot,
  type Root,
  readEnvelope,
  sealCatchUp,
  sealForKey,
  spentCatchUps,
} from './root.ts';
import type { AlongWithRoot, RootRotation } from './seal.ts';
import { renewedTag, tagOf } from './share-tag.ts';
import type { ShareCounts } from './shares.ts';
import type { SlotConfig } from './slot-config.ts';
import type { SlotSet } from './slot-set.ts';
import { sealForShares } from './slots/shamir-slot.ts';
import type { KekFacts, SlotKey } from './slots/slot-key.ts';

/** The dependencies of all changes to the seal. */
export interface SealDeps {
  readonly clusterId: string;
  readonly records: SealRecords;
  readonly random: Random;
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly log: Logger;
  readonly slots: SlotSet;
}

/** The share counts of a slot without shares. */
export const NO_SHARES: ShareCounts = { shares: 0, threshold: 0 };

type Changes = Map<string, Uint8Array | undefined>;

/** Creates the first root and an envelope for every slot, or nothing at all. */
export async function initializeSeal(
  deps: SealDeps,
  configs: readonly SlotConfig[],
  counts: ShareCounts,
  along: AlongWithRoot,
): Promise<{ readonly root: Root; readonly shares: readonly string[] }> {
  requireValidSlots(configs, counts);
  const keys = configs.flatMap((config) => deps.slots.key(config.name) ?? []);
  const root = await makeRoot(deps.random, keys, 1, 'require');
  const changes: Changes = new Map();
  const shares: string[] = [];
  await withNewKeks(async (created) => {
    for (const config of configs) {
      const own = config.kind === 'shamir' ? counts : NO_SHARES;
      const sealed = await sealSlot(deps, config, 1, root, own, created);
      for (const [name, bytes] of await recordsOf(config.name, sealed, own))
        changes.set(name, bytes);
      shares.push(...sealed.shares);
    }
  });
  const layout: SealLayout = {
    clusterId: deps.clusterId,
    rootId: root.id,
    rootGeneration: root.generation,
    revision: 1,
    slots: configs.map(({ name, kind }) => ({
      name,
      kind,
      ...tagOf(root, name, changes.get(slotRecord(name))),
    })),
  };
  changes.set(LAYOUT_RECORD, encodeLayout(layout));
  for (const [name, bytes] of along(root.secret, root.id)) changes.set(name, bytes);
  // Initialization is unauthenticated, so the write requires that none of its records exists. An existing keyring must
  // never be overwritten.
  const nothing = new Map([...changes.keys()].map((name) => [name, undefined]));
  await writeUnchanged(deps.records, changes, nothing);
  return { root, shares };
}

export async function addSlot(
  deps: SealDeps,
  layout: SealLayout,
  root: Root,
  config: SlotConfig,
  counts: ShareCounts,
): Promise<readonly string[]> {
  requireSlotName(config.name);
  if (layout.slots.some((slot) => slot.name === config.name)) {
    throw new StrongroomError(
      'seal.slot-exists',
      `Slot "${config.name}" already exists: choose another name, or rotate its key`,
      { details: { slot: config.name } },
    );
  }
  const { envelope, shares } = await withNewKeks((created) =>
    sealSlot(deps, config, 1, root, counts, created),
  );
  const after: SealLayout = {
    ...layout,
    revision: layout.revision + 1,
    slots: [
      ...layout.slots,
      { ...changedSlot(deps, config), ...tagOf(root, config.name, envelope) },
    ],
  };
  await writeLayout(
    deps,
    { before: layout, after },
    await recordsOf(config.name, { envelope, shares }, counts),
    [],
  );
  return shares;
}

/** Removes a slot, but only if another one has recently opened on this node. */
export async function removeSlot(deps: SealDeps, layout: SealLayout, name: string): Promise<void> {
  requireSlot(layout, name);
  const rest = layout.slots.filter((slot) => slot.name !== name);
  const opens = deps.slots.isProven(layout, name) || rest.some((slot) => slot.kind === 'shamir');
  if (!opens) {
    throw new StrongroomError(
      'seal.last-slot',
      rest.length === 0
        ? `Cannot remove "${name}", the only slot: without it the cluster could never be unsealed; add another one first`
        : `Cannot remove slot "${name}": no other slot has recently worked on this node, so nodes might not unseal again; repair or add one first`,
      { details: { slot: name } },
    );
  }
  const after: SealLayout = { ...layout, revision: layout.revision + 1, slots: rest };
  await writeLayout(deps, { before: layout, after }, new Map([[slotRecord(name), undefined]]), [
    name,
  ]);
}

/** A new key for a slot that is not in use yet: the previous one keeps working until `adopt`. */
export interface PreparedKek {
  readonly fingerprint: string;
  readonly shares: readonly string[];
  readonly envelope: Envelope;
  /** Switches the slot to the new key. @throws StrongroomError `seal.changed-meanwhile` */
  adopt(layout: SealLayout): Promise<void>;
}

/** Creates a new key for a slot without using it yet. The old key stays in the token until a ceremony destroys it. */
export async function prepareKek(
  deps: SealDeps,
  layout: SealLayout,
  root: Root,
  name: string,
  counts: ShareCounts,
): Promise<PreparedKek> {
  const { kind } = requireSlot(layout, name);
  const generation = generationOf(deps, name) + 1;
  const previous = deps.records.read(slotRecord(name));
  const config = { kind, name };
  const { envelope: sealed, shares } = await withNewKeks((created) =>
    sealSlot(deps, config, generation, root, counts, created),
  );
  const envelope = decodeEnvelope(sealed, name);
  const tag = tagOf(root, name, sealed);
  return {
    fingerprint: hex(envelope.context.kekFingerprint),
    shares,
    envelope,
    async adopt(current) {
      const since = deps.records.read(slotRecord(name));
      // A slot whose envelope is missing gets a new one, unless the slot itself was removed meanwhile.
      const isSame =
        previous === undefined || since === undefined
          ? previous === since && current.revision === layout.revision
          : equalBytes(previous, since);
      if (!isSame || current.rootId !== root.id) throw changedMeanwhile();
      const slots = current.slots.map((slot) =>
        slot.name === name ? { ...changedSlot(deps, slot), ...tag } : slot,
      );
      const after: SealLayout = { ...current, revision: current.revision + 1, slots };
      const changes = await recordsOf(name, { envelope: sealed, shares }, counts);
      await writeLayout(deps, { before: current, after }, changes, [], [...changes.keys()]);
    },
  };
}

/** A slot's new envelope, with the records that belong to its shares. */
async function recordsOf(
  slot: string,
  { envelope, shares }: { readonly envelope: Uint8Array; readonly shares: readonly string[] },
  { along }: ShareCounts,
): Promise<Changes> {
  const set = decodeEnvelope(envelope, slot).context.parameters;
  const others = shares.length === 0 ? undefined : await along?.({ slot, shares, set });
  return new Map([[slotRecord(slot), envelope], ...(others ?? [])]);
}

/** The layout's entry for a changed slot. For shares, it records since when they are valid. */
function changedSlot(
  { clock }: SealDeps,
  { name, kind }: Pick<SlotConfig, 'name' | 'kind'>,
): SealLayout['slots'][number] {
  return kind === 'shamir' ? { name, kind, sharesMadeAtMs: clock.wallMs() } : { name, kind };
}

/** Creates a new root for all slots, in one write together with the other records that must be sealed under it. */
export async function rotateRoot(
  deps: SealDeps,
  layout: SealLayout,
  root: Root,
  options: RootRotation,
): Promise<{ readonly root: Root; readonly dropped: readonly string[] }> {
  const { clusterId, records, random, log, slots } = deps;
  const next = await makeRoot(random, slots.reachable(layout), root.generation + 1, 'skip');
  const changes: Changes = new Map();
  const { renew, compromise = false } = options;
  const behind: string[] = [];
  for (const { name, kind } of layout.slots) {
    if (name === renew?.slot) continue;
    const key = slots.key(name);
    try {
      if (key === undefined || kind === 'shamir') throw slotUnavailable(name);
      const envelope = readEnvelope(records, layout, name, kind);
      const kek = (await key.successorOf?.(envelope)) ?? (await slots.kekFor(layout, key, root));
      changes.set(slotRecord(name), await sealForKey(clusterId, key, kek, next, random));
    } catch (error) {
      const reason = errorMessage(error);
      log.warn({ slot: name, reason }, 'This slot is not yet sealed under the new root key');
      behind.push(name);
    }
  }
  const dropped = compromise ? behind : [];
  const stored = layout.slots.filter((slot) => !dropped.includes(slot.name));
  // New shares alone are not enough, because the other nodes could not follow to the new root.
  if (renew?.isEnough !== true && stored.every(({ name }) => name === renew?.slot)) {
    next.secret[Symbol.dispose]();
    throw new StrongroomError(
      'seal.last-slot',
      'Cannot rotate a compromised root: no slot can be sealed under the new one at the moment, and shares of the old one must not lead to it; add a slot first',
    );
  }
  for (const name of dropped) changes.set(slotRecord(name), undefined);
  if (behind.length > dropped.length) {
    for (const [name, bytes] of sealCatchUp(clusterId, root, next, random)) {
      changes.set(name, bytes);
    }
  }
  if (renew !== undefined) {
    const { slot, counts } = renew;
    const generation = generationOf(deps, slot) + 1;
    const sealed = await sealForShares({ clusterId, slot, generation, counts, root: next, random });
    for (const [name, bytes] of await recordsOf(slot, sealed, counts)) changes.set(name, bytes);
  }
  const resealed = options.reseal(next.secret, next.id);
  for (const [name, bytes] of resealed) changes.set(name, bytes);
  const after: SealLayout = {
    ...layout,
    revision: layout.revision + 1,
    rootId: next.id,
    rootGeneration: next.generation,
    slots: stored.map((slot) =>
      slot.name === renew?.slot
        ? {
            ...changedSlot(deps, slot),
            ...tagOf(next, slot.name, changes.get(slotRecord(slot.name))),
          }
        : { ...slot, ...renewedTag(records, slot, root, next) },
    ),
  };
  try {
    await writeLayout(
      deps,
      { before: layout, after },
      changes,
      layout.slots.map((slot) => slot.name),
      // Another leader may change the keyring meanwhile, and writing the older one would lose its new keys.
      [...resealed.keys()],
    );
  } catch (error) {
    next.secret[Symbol.dispose]();
    throw error;
  }
  return { root: next, dropped };
}

/** Deletes the catch-up records that no slot needs any more. */
export async function dropSpentCatchUps(deps: SealDeps, layout: SealLayout): Promise<void> {
  const spent = spentCatchUps(deps.records, layout);
  if (spent.size === 0) return;
  await writeUnchanged(deps.records, spent, expectLayout(deps.records, layout));
}

interface CreatedKek {
  readonly key: SlotKey;
  readonly kek: KekFacts;
}

/**
 * Destroys new keys in the tokens if `seal` fails. This is safe only before an envelope is written: a failed write may
 * still have stored the envelope, which would never open without its key.
 */
async function withNewKeks<T>(seal: (created: CreatedKek[]) => Promise<T>): Promise<T> {
  const created: CreatedKek[] = [];
  try {
    return await seal(created);
  } catch (error) {
    for (const { key, kek } of created) await key.discardKek(kek);
    throw error;
  }
}

async function sealSlot(
  deps: SealDeps,
  config: Pick<SlotConfig, 'kind' | 'name'>,
  generation: number,
  root: Root,
  counts: ShareCounts,
  created: CreatedKek[],
): Promise<{ readonly envelope: Uint8Array; readonly shares: readonly string[] }> {
  const { clusterId, random } = deps;
  switch (config.kind) {
    case 'shamir':
      return sealForShares({ clusterId, slot: config.name, generation, counts, root, random });
    case 'pkcs11':
    case 'awskms':
    case 'gcpckms':
    case 'azurekeyvault':
    case 'dev': {
      if (counts.shares > 0) {
        throw new StrongroomError(
          'seal.slot-unfit',
          `Cannot create shares for slot "${config.name}": only shamir slots have them, this one is of kind ${config.kind}`,
        );
      }
      const key = deps.slots.requireKey(config.name);
      const kek = await key.createKek(generation);
      created.push({ key, kek });
      return { envelope: await sealForKey(clusterId, key, kek, root, random), shares: [] };
    }
    default:
      return unreachable(config.kind);
  }
}

/** Writes a layout with its records, unless the layout, one of `slots` or one of `others` has changed meanwhile. */
async function writeLayout(
  deps: SealDeps,
  { before, after }: { readonly before: SealLayout; readonly after: SealLayout },
  changes: ReadonlyMap<string, Uint8Array | undefined>,
  slots: readonly string[],
  others: readonly string[] = [],
): Promise<void> {
  const { records } = deps;
  const expected = expectLayout(records, before);
  for (const name of [...slots.map(slotRecord), ...others]) expected.set(name, records.read(name));
  await writeUnchanged(
    records,
    new Map([...changes, [LAYOUT_RECORD, encodeLayout(after)]]),
    expected,
  );
}

function generationOf(deps: SealDeps, name: string): number {
  const bytes = deps.records.read(slotRecord(name));
  try {
    return bytes === undefined ? 0 : decodeEnvelope(bytes, name).context.kekGeneration;
  } catch {
    // A damaged envelope is one reason to rotate; `createKek` skips generations that already have a key.
    return 0;
  }
}

export function requireSlot(layout: SealLayout, name: string): SealLayout['slots'][number] {
  const slot = layout.slots.find((candidate) => candidate.name === name);
  if (slot !== undefined) return slot;
  throw new StrongroomError(
    'seal.slot-unknown',
    `There is no slot "${name}": there are ${layout.slots.map((each) => each.name).join(', ')}`,
  );
}

function requireValidSlots(configs: readonly SlotConfig[], counts: ShareCounts): void {
  const unfit = (why: string): never => {
    throw new StrongroomError('seal.slot-unfit', `Cannot initialise the seal: ${why}`);
  };
  if (configs.length === 0) unfit('no slot is configured in seal.slots');
  for (const config of configs) requireSlotName(config.name);
  const names = new Set(configs.map((config) => config.name));
  if (names.size < configs.length) unfit('two slots have the same name');
  const shamir = configs.filter((config) => config.kind === 'shamir').length;
  if (shamir > 1)
    unfit('only one set of shares is created, but several shamir slots are configured');
  if (shamir === 0 && counts.shares > 0)
    unfit('shares are requested, but no shamir slot is configured');
  if (shamir === 1 && counts.shares === 0)
    unfit('a shamir slot requires a number of shares and a threshold');
}

function slotUnavailable(slot: string): StrongroomError {
  return new StrongroomError(
    'seal.slot-not-configured',
    `Slot "${slot}" needs its shares or another node`,
  );
}
