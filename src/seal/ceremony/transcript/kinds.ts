import type { DraftTerms } from './draft-terms.ts';

interface ActionTraits {
  /** Whether a step names a slot. With `may`, no name means all slots. */
  readonly slot: 'none' | 'may' | 'must';
  /** Whether the slot may be an HSM for engines, or has to be one. */
  readonly ofEngines?: 'may' | 'must';
  /** Whether the step names a second slot as the destination. */
  readonly to?: 'must';
  /** Whether the step may name the file to read. Otherwise people are asked for it. `pinned` needs it, with its digest. */
  readonly file?: 'may' | 'pinned';
  /** Whether the step names the key of an authority, or its type as well. */
  readonly key?: 'named' | 'typed';
  /** Whether everybody has to approve the step first. */
  readonly changes: boolean;
  /** When a backup must have the present seal, because the action destroys or retires a way to open earlier ones. */
  readonly needsBackup?: 'before' | 'after';
  /** The HSM of the slot, or every HSM, gets a new key that seals the root key. */
  readonly makesKey?: true;
  /** The step drafts a certificate or CRL, and takes these fields for it. */
  readonly terms?: readonly (keyof DraftTerms)[];
}

const drafting = { slot: 'must', ofEngines: 'must', key: 'named', changes: false } as const;

/** The actions that a step can have. */
export const actions = {
  'read-aloud': { slot: 'none', changes: false },
  'check-clock': { slot: 'none', changes: false },
  'check-software': { slot: 'none', changes: false },
  'inspect-token': { slot: 'may', ofEngines: 'may', changes: false },
  'inspect-key': { slot: 'may', changes: false },
  'attest-key': { slot: 'must', ofEngines: 'may', file: 'may', changes: false },
  'make-authority-key': { slot: 'must', ofEngines: 'must', key: 'typed', changes: true },
  'inspect-authority-key': { slot: 'must', ofEngines: 'must', key: 'named', changes: false },
  'check-nodes': { slot: 'none', changes: false },
  'prove-shares': { slot: 'may', changes: false },
  drill: { slot: 'none', changes: true },
  found: { slot: 'none', changes: true, makesKey: true },
  'apply-cluster-file': { slot: 'none', file: 'pinned', changes: true },
  'add-slot': { slot: 'must', changes: true, makesKey: true },
  'remove-slot': { slot: 'must', changes: true, needsBackup: 'after' },
  'rotate-kek': { slot: 'must', changes: true, makesKey: true },
  'rotate-root': { slot: 'none', changes: true },
  'new-shares': { slot: 'must', changes: true, needsBackup: 'after' },
  'destroy-keys': { slot: 'must', changes: true, needsBackup: 'before' },
  'end-compromise': { slot: 'may', changes: true, needsBackup: 'after' },
  'change-pin': { slot: 'must', changes: true },
  'restore-backup': { slot: 'none', changes: false },
  'export-kek': { slot: 'must', to: 'must', changes: true, makesKey: true },
  'draft-root': { ...drafting, terms: ['subject', 'days', 'pathLength'] },
  'draft-intermediate': {
    ...drafting,
    file: 'may',
    terms: ['days', 'pathLength', 'permittedDomains', 'crlUrls', 'issuerUrls'],
  },
  'draft-crl': { ...drafting, terms: ['days', 'revoke'] },
  'sign-draft': { slot: 'none', changes: true },
} as const satisfies Record<string, ActionTraits>;

export type ActionName = keyof typeof actions;
export const actionNames = Object.keys(actions) as readonly ActionName[];

/** Whether an action adds or removes a slot, or gives one a new key or new shares. */
export const changesSlots = (action: string): boolean =>
  ['found', 'add-slot', 'remove-slot', 'rotate-kek', 'export-kek', 'new-shares'].includes(action);

export const replacesRoot = (action: string): boolean =>
  action === 'rotate-root' || action === 'end-compromise';

/** Whether a script takes this slot out of the seal. */
export const retires = (
  { steps }: { readonly steps: readonly { readonly action: string; readonly slot: string }[] },
  slot: string,
): boolean => steps.some((step) => step.action === 'remove-slot' && step.slot === slot);

export const isDrafting = (action: string): boolean => action.startsWith('draft-');

/** The actions that work both with a cluster and without one. */
export const actionsAnywhere: readonly ActionName[] = [
  'read-aloud',
  'check-clock',
  'check-software',
  'inspect-token',
  'attest-key',
  'make-authority-key',
  'inspect-authority-key',
];

const opening = ['check-clock', 'check-software', 'inspect-token'] as const;

/** The ceremonies of a root CA, on a machine with an HSM and no cluster. */
const offlineKinds = {
  'create-root-ca': [
    ...opening,
    'make-authority-key',
    'inspect-authority-key',
    'draft-root',
    'sign-draft',
    'draft-crl',
    'sign-draft',
  ],
  'sign-intermediate': [...opening, 'draft-intermediate', 'sign-draft'],
  'sign-crl': [...opening, 'draft-crl', 'sign-draft'],
} as const;

export const isOffline = ({ kind }: { readonly kind: CeremonyKind }): boolean =>
  kind in offlineKinds;

/** The actions that each kind of ceremony requires, in this order. A script may add others. */
export const kinds = {
  'found-cluster': [
    'check-clock',
    'check-software',
    'inspect-token',
    'found',
    'inspect-key',
    'check-nodes',
  ],
  'add-hsm': [
    'check-clock',
    'check-software',
    'inspect-token',
    'add-slot',
    'inspect-key',
    'check-nodes',
  ],
  'rotate-kek': ['check-clock', 'inspect-key', 'rotate-kek', 'inspect-key', 'check-nodes'],
  'rotate-root': ['check-clock', 'inspect-key', 'rotate-root', 'inspect-key', 'check-nodes'],
  'end-compromise': ['check-clock', 'inspect-key', 'end-compromise', 'inspect-key', 'check-nodes'],
  'export-kek': ['check-clock', 'inspect-token', 'export-kek', 'inspect-key', 'check-nodes'],
  'replace-custodian': ['check-clock', 'new-shares', 'prove-shares'],
  'destroy-kek': ['check-clock', 'inspect-key', 'check-nodes', 'destroy-keys', 'inspect-key'],
  'change-pin': ['check-clock', 'inspect-token', 'change-pin', 'check-nodes'],
  'restore-drill': ['check-clock', 'inspect-key', 'restore-backup'],
  'make-authority-key': [
    'check-clock',
    'check-software',
    'inspect-token',
    'make-authority-key',
    'inspect-authority-key',
  ],
  'retire-hsm': ['check-clock', 'check-nodes', 'remove-slot', 'destroy-keys', 'check-nodes'],
  ...offlineKinds,
} as const satisfies Record<string, readonly ActionName[]>;

export type CeremonyKind = keyof typeof kinds;
export const kindNames = Object.keys(kinds) as readonly CeremonyKind[];

/** The key types of an authority. The first has small certificates, and every HSM and browser supports it. */
export const authorityKeyTypes = [
  'ecdsa-p384',
  'ecdsa-p256',
  'ecdsa-p521',
  'ed25519',
  'rsa-2048',
  'rsa-3072',
  'rsa-4096',
] as const;
export type AuthorityKeyType = (typeof authorityKeyTypes)[number];

/** Prefix of HSMs for engines, where a script can also name slots of the seal. Both may use the same token. */
export const ENGINE_HSM = 'hsm/';

/** The roles in a ceremony. Each person has one. */
export const roles = {
  administrator: 'types what the script says, and holds no key',
  witness: 'follows the script, records deviations, and may stop the ceremony',
  officer: "holds the PINs of the HSM's security officer",
  custodian: 'holds a share',
  auditor: 'observes on behalf of a third party',
} as const;

export type RoleName = keyof typeof roles;
export const roleNames = Object.keys(roles) as readonly RoleName[];
/** The roles that every ceremony needs: one person acts and one watches. */
export const rolesNeeded: readonly RoleName[] = ['administrator', 'witness'];
