import type { MountRef } from '../../records/mount-record.ts';
import type { StorageView } from '../../storage/storage.ts';

type NamedValue = readonly [name: string, value: string];

/** The values of a secret that still work for someone who found them in a leak. */
export interface ValuesInForce {
  /** The current values; none if the secret is gone. */
  readonly current: readonly NamedValue[];
  /** Old values that still work for a while. */
  readonly previous?: readonly NamedValue[];
  /** The secret's version, which increases with each change; 0 if changes aren't counted. */
  readonly version: number;
  /** When the current values were written; 0: unknown. */
  readonly sinceMs: number;
}

/** Returns the values of a secret that still work; undefined if the engine doesn't store them. */
export type InForce = (
  at: { readonly storage: StorageView; readonly mount: MountRef },
  path: string,
) => ValuesInForce | undefined;
