import type { Uuid } from '../../../barrier/index.ts';
import type { Caller } from '../../records/caller.ts';
import type { MountRef } from '../../records/mount-record.ts';
import type { StorageTransaction, StorageView } from '../../storage/storage.ts';

/** Stands for somebody whom no entity names: a token without one, or the caller of a release before 0.3.0. */
export const UNKNOWN_PERSON = '';

/** The part of a record that says who chose where it sends secrets. */
export interface SetUp {
  /** The ids of their entities. Releases before 0.3.0 store none. */
  readonly setUpBy?: readonly string[] | undefined;
  /** One of them was offboarded, so nothing is sent until somebody else resumes it. */
  readonly isPaused?: boolean | undefined;
}

/** Something that keeps sending secrets to another system without a token. Offboarding pauses it. */
export interface Outlet extends SetUp {
  readonly kind: 'sync' | 'sync-destination' | 'rotation-hook';
  /** Absent if it is not limited to one secret. */
  readonly secret?: { readonly mount: MountRef; readonly path: string };
  /** Where the secrets go. It contains no credential. */
  readonly target: string;
  /** Sets `isPaused`, if the record still exists. */
  pause(storage: StorageTransaction): void;
}

/** Finds a plug-in's outlets in one namespace, also those that an undelete would bring back. */
export type Outlets = (storage: StorageView, namespace: Uuid) => AsyncIterable<Outlet>;

/** A value that the vault sends to another system by itself. */
export interface Delivery {
  /** Its name in the audit log. No request can call it. */
  readonly operation: string;
  /** The path of the settings that say where the value goes. It is recorded in clear, like `target`. */
  readonly at: string;
  readonly target?: string;
  readonly mount: MountRef;
  readonly path: string;
  readonly version?: number;
  /** The secrets of the same mount whose values it contains through links. */
  readonly sources: readonly string[];
}

export interface RecordsDeliveries {
  /** Call it before a secret is sent. @throws StrongroomError if no audit sink has the record: send nothing then. */
  readonly recordDelivery: (delivery: Delivery) => Promise<void>;
}

export const resumeField = {
  type: 'bool',
  about: 'Send secrets again after an offboarding has paused this; you become responsible for it',
} as const;

/** The people behind a token, whose offboarding revokes it. */
export function peopleOf({
  record,
  identity,
}: Pick<Caller, 'record' | 'identity'>): readonly string[] {
  const ids = [identity?.id, record.entityId, record.holder?.entityId, record.credentialMadeBy];
  const known = new Set(ids.filter((id) => id !== undefined && id !== UNKNOWN_PERSON) as string[]);
  return known.size === 0 ? [UNKNOWN_PERSON] : [...known];
}

/**
 * Returns the owner of an outlet after a write. An edit that keeps the recipient changes nothing, so it
 * neither hides the person who chose that recipient, nor ends a pause.
 */
export function setUpAfter(
  caller: Caller,
  before: SetUp | undefined,
  { resume, isRedirected = false }: { readonly resume: boolean; readonly isRedirected?: boolean },
): SetUp {
  if (before === undefined || (resume && before.isPaused === true))
    return { setUpBy: peopleOf(caller) };
  const { setUpBy = [UNKNOWN_PERSON], isPaused } = before;
  const added = isRedirected ? peopleOf(caller) : [];
  return { setUpBy: [...new Set([...setUpBy, ...added])], isPaused };
}
