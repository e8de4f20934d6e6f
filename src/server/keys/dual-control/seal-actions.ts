import { systemKey } from '../../../barrier/index.ts';
import { StrongroomError } from '../../../lib/index.ts';
import {
  LAYOUT_RECORD,
  requireFitCounts,
  requireHolders,
  type Seal,
  type SlotConfig,
} from '../../../seal/index.ts';
import type { Revision } from '../../../store/index.ts';
import { type GuardedAction, quotedNames, type SealControls } from '../../../vault/index.ts';
import { grantedHosts, NEXT_NODE_RECORD, readMembers } from '../../cluster/records/members.ts';
import { type SystemRecords, systemRange } from '../../cluster/records/system-records.ts';
import { joinTokenRecord } from '../../members/joining/join-tokens.ts';
import type { CompromiseEnd } from '../end-compromise.ts';
import { type DualControl, notAllowed } from './dual-control.ts';
import type { SharesRequest } from './hand-out.ts';

interface ActionDeps {
  readonly seal: Seal;
  readonly records: SystemRecords;
  readonly dualControl: DualControl;
  readonly compromise: Pick<CompromiseEnd, 'starts'>;
}

const WHILE_IN_SEAL =
  'This lasts until the slot is replaced or removed, and for ever for the backups of that time.';

/** Describes changes of the seal for the custodians. @param configured a new slot's entry in the configuration. */
export function sealActions(
  deps: ActionDeps,
  configured: (name: string, kind: string) => SlotConfig,
): SealControls['actions'] {
  const { seal, dualControl } = deps;
  return {
    addSlot({ name, kind, ...shares }) {
      requireShared('add this slot', kind, shares);
      // The seal keeps the first configuration that it learns for a name, so that one is shown.
      if (kind !== 'shamir') seal.learn(configured(name, kind));
      return {
        effects: [`slot:${name}`],
        terms: {
          grant: `${openersOf(kind, shares, seal.configOf(name))} can open the root key, through the new slot ${quotedNames(name)}.`,
          lifetime: WHILE_IN_SEAL,
        },
        consequence: `A new slot opens the root key. Whoever controls ${kind === 'shamir' ? 'enough of its shares' : 'its key'} can read every snapshot.`,
        ...(kind === 'shamir' ? {} : targetOf(seal.configOf(name))),
      };
    },
    removeSlot({ name }) {
      if (name === dualControl.quorum()?.slot)
        throw notAllowed(
          `remove slot "${name}"`,
          'dual control needs its shares; replace them with "strongroom operator rotate kek", or turn dual control off',
        );
      const { kind, kekFingerprint } = slotOf(seal, name);
      return {
        effects: [`slot:${name}`],
        terms: {
          grant: `The ${kind} slot ${quotedNames(name)} is removed.`,
          lifetime: 'Adding it again needs a new consent. It still opens earlier backups.',
        },
        consequence: 'This slot no longer unseals the cluster.',
        facts: { kind, kekFingerprint },
      };
    },
    rotateKek({ slot, ...shares }) {
      const { kind, kekFingerprint } = slotOf(seal, slot);
      requireShared(`rotate slot "${slot}"`, kind, shares);
      const target = kind === 'shamir' ? {} : targetOf(seal.configOf(slot));
      return {
        ...target,
        effects: [`slot:${slot}`],
        terms: {
          grant: `${openersOf(kind, shares, seal.configOf(slot))} can open the root key, with ${kind === 'shamir' ? 'new shares' : 'a new key'} of slot ${quotedNames(slot)}.`,
          lifetime: WHILE_IN_SEAL,
        },
        consequence:
          kind === 'shamir'
            ? "This slot's shares become void. The holders below get new ones, with all the power of the present ones."
            : 'This slot gets a new key. Whoever controls it can read every snapshot.',
        facts: { ...target.facts, replaces: kekFingerprint },
      };
    },
    rotateRoot: ({ compromise, holders }) =>
      compromise ? replacingRoot(deps, holders) : undefined,
    endCompromise(request) {
      if (!deps.compromise.starts(request, dualControl)) return undefined;
      const action = replacingRoot(deps, request.holders);
      const others = "All batch tokens end, and the cluster's CA is replaced.";
      return action && { ...action, consequence: `${action.consequence} ${others}` };
    },
    async setDualControl({ enabled, slot }) {
      const present = dualControl.quorum()?.slot;
      if (present === undefined) return enabled ? await turningOn(deps, slot) : undefined;
      if (!enabled)
        return {
          effects: ['switch'],
          terms: {
            grant: 'Every administrator can do alone what needs your consent now.',
            lifetime: 'This lasts until dual control is turned on again.',
          },
          consequence:
            'Dual control is turned OFF. One administrator can then take or destroy all keys.',
          facts: { enabled },
        };
      if (slot === '' || slot === present) return undefined;
      throw notAllowed('turn dual control on', `it is already on, for slot "${present}"`);
    },
  };
}

/** Refuses a slot that one person could open, and shares that the requester would see. */
export function requireShared(
  action: string,
  kind: string,
  { shares, threshold, holders }: SharesRequest,
): void {
  if (kind === 'dev')
    throw notAllowed(action, 'dual control allows no dev slot, whose key is in a file');
  if (kind !== 'shamir') return;
  if (threshold < 2) throw notAllowed(action, 'dual control needs a threshold of 2 or more');
  if (holders.length === 0)
    throw notAllowed(
      action,
      'under dual control, each new share is sealed to its holder; name their cards with --holder',
    );
  requireFitCounts(shares, threshold);
  requireHolders(holders, shares);
}

function replacingRoot(
  { seal, dualControl }: ActionDeps,
  holders: SharesRequest['holders'],
): GuardedAction | undefined {
  const quorum = dualControl.quorum();
  if (quorum === undefined) return undefined;
  const { slot, threshold } = quorum;
  requireShared('replace a compromised root key', 'shamir', {
    shares: holders.length,
    threshold,
    holders,
  });
  const drops = seal
    .status()
    .slots.filter(
      ({ name, kind, health }) =>
        name !== slot && (kind === 'shamir' || !['ok', 'stale'].includes(health)),
    )
    .map(({ name }) => name);
  return {
    effects: [slot, ...drops].map((name) => `slot:${name}` as const),
    terms: {
      grant: `${openersOf('shamir', { threshold, holders })} can open a new root key.${drops.length === 0 ? '' : ` These slots are dropped: ${quotedNames(...drops)}.`}`,
      lifetime: WHILE_IN_SEAL,
    },
    consequence:
      'The root key is replaced, and your shares become void. The holders below get new ones, and become the custodians.',
    facts: { threshold, drops },
  };
}

async function turningOn(deps: ActionDeps, name: string): Promise<GuardedAction> {
  const { seal, records, dualControl } = deps;
  // The custodians vouch for these slots and members, so none may be added until the change applies.
  const reads = [LAYOUT_RECORD, NEXT_NODE_RECORD].map((record) => ({
    key: systemKey(record),
    revision: records.get(record)?.revision ?? (0 as Revision),
  }));
  const { slot, id: shareSet, threshold } = dualControl.candidate(name);
  const { slots } = seal.status();
  const lone =
    slots.find(({ kind }) => kind === 'dev')?.name ??
    dualControl.shamirSlots().find((one) => one.threshold === 1)?.slot;
  if (lone !== undefined)
    throw notAllowed(
      'turn dual control on',
      `one person can open slot "${lone}"; remove or replace it first`,
    );
  return {
    effects: ['switch'],
    terms: {
      grant: `Any ${threshold} holders of the shares of slot ${quotedNames(slot)} decide about changes of keys and members.`,
      lifetime: 'This lasts until they consent to turning it off.',
    },
    consequence:
      'Dual control is turned on, and only your quorum can turn it off. Check that you know every slot and member below.',
    quorum: { shareSet, threshold },
    facts: {
      custodians: slot,
      slots: slots.map((one) => `${one.name} (${one.kind}) ${one.kekFingerprint}`),
      members: (await readMembers(records)).map((one) =>
        [
          `${one.name} (node ${one.node}, ${one.kind})`,
          one.apiAddress,
          ...grantedHosts(records, one.node),
        ].join(' '),
      ),
    },
    // Nobody has consented to the join tokens that exist.
    along: { reads, writes: [{ kind: 'delete-range', ...systemRange(joinTokenRecord('')) }] },
  };
}

/** Who could open a slot, as the subject of a sentence. */
function openersOf(
  kind: string,
  { threshold, holders }: Pick<SharesRequest, 'threshold' | 'holders'>,
  config?: SlotConfig,
): string {
  if (kind === 'shamir')
    return `Any ${threshold} of ${quotedNames(...holders.map(({ name }) => name))}`;
  return config?.kind === 'pkcs11'
    ? `Anybody with the HSM token ${quotedNames(config.token.label)} and its PIN`
    : `Anybody who may use the ${kind} key below`;
}

/** Where the leader would send the root key. A module's settings may contain passwords. */
function targetOf(config: SlotConfig | undefined): Pick<GuardedAction, 'facts' | 'secretFacts'> {
  if (config === undefined || config.kind === 'shamir' || config.kind === 'dev')
    throw notAllowed(
      'create a key for this slot',
      "the leader's configuration has no HSM or key service for it",
    );
  if (config.kind !== 'pkcs11') return { facts: { service: config.service } };
  const { module, label, serial, ...settings } = config.token;
  return {
    facts: { module, token: label, serial, allowLaxToken: config.allowLaxToken },
    secretFacts: { settings },
  };
}

function slotOf(seal: Seal, name: string) {
  const found = seal.status().slots.find((slot) => slot.name === name);
  if (found !== undefined) return found;
  throw new StrongroomError('seal.slot-unknown', `There is no slot "${name}"`);
}
