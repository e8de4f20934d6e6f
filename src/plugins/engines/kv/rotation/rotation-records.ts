import type { Payload } from '../../../../lib/index.ts';
import {
  MountRecords,
  pathSegments,
  type ReadsMount,
  type SetUp,
  type WritesMount,
} from '../../../../vault/index.ts';
import type { Login, RotatingAccount, Trial } from '../../../account-rotation/index.ts';
import { kinds } from '../secret.ts';
import type { RotationSettings } from './rotation-fields.ts';

/** The stored settings of a secret's rotation. */
export interface Rotation extends RotationSettings, SetUp {
  /** The rotation's predecessors as older releases stored them. `RotationOrder` stores them now. */
  readonly after: readonly string[];
  /** The key that signs the requests to `hookUrl`; "" without one. */
  readonly hookKey: string;
  /** The namespace of the secret, for the hook. */
  readonly namespacePath: string;
  /** The id and sequence number of the last request to the hook. */
  readonly asked?: { readonly id: string; readonly order: number };
}

/** The fields that rotate, with their values at one time. */
export interface RotatedValues {
  /** The id of the rotation that generated these values; "" if a user wrote them. */
  readonly id: string;
  /** The values by field name; null for fields that the secret doesn't have. */
  readonly values: Payload;
}

/** A new value that only some consumers read so far. */
export interface Canary extends Trial {
  readonly version: number;
  /** The version that consumers outside the canary group read, and its values. */
  readonly formerVersion: number;
  readonly former: Login;
}

/**
 * The state of a secret's rotation. For the rotator, it is an account without a name, with the JSON text of
 * `RotatedValues` as its password.
 */
export interface RotationState extends RotatingAccount {
  /** Values that the hook has returned for `next`. */
  readonly answered?: RotatedValues;
  /** The trial of a new value. */
  readonly canary?: Canary;
  /** Readers wait until this time, because the old value may not work during the change. */
  readonly heldUntilMs?: number;
  /** Whether the current value has leaked. It is then replaced for everybody at once, regardless of the settings. */
  readonly isLeaked?: boolean;
  /** Digests of the fields that rotations have replaced, by who chose their values. Earlier releases record none. */
  readonly retired?: Readonly<Record<'written' | 'generated', readonly string[]>> | undefined;
}

/** Records with the same path as their secret. */
class BesideSecrets<Stored extends object> {
  readonly #records: MountRecords<Stored>;

  constructor(kind: number) {
    this.#records = new MountRecords(kind);
  }

  read(c: ReadsMount, path: string): Stored | undefined {
    return this.#records.read(c, ...pathSegments(path, 'path'));
  }

  /** Stores the record for a secret's path. @param dueAtMs 0 for no deadline. */
  write(c: WritesMount, path: string, stored: Stored, dueAtMs = 0): void {
    this.#records.write(c, pathSegments(path, 'path'), stored, dueAtMs);
  }

  delete(c: WritesMount, path: string): void {
    this.#records.delete(c, ...pathSegments(path, 'path'));
  }
}

export const rotations = new BesideSecrets<Rotation>(kinds.rotation);
export const states = new BesideSecrets<RotationState>(kinds.rotationState);

/** The earliest of several times. 0 and undefined mean never. */
export function firstOf(...times: readonly (number | undefined)[]): number {
  const found = times.filter((time) => time !== undefined && time > 0) as readonly number[];
  return found.length === 0 ? 0 : Math.min(...found);
}

export function loginOf(values: RotatedValues): Login {
  return { username: '', password: JSON.stringify(values) };
}

export function valuesOf({ password }: Login): RotatedValues {
  return password === '' ? { id: '', values: {} } : (JSON.parse(password) as RotatedValues);
}
