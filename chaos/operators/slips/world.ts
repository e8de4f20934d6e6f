import type { CallOptions } from '../../../src/client/index.ts';
import { errorMessage, type Random } from '../../../src/lib/index.ts';
import type { CallOperation } from '../../../src/lib/wire/index.ts';
import type { ChaosDatabase } from '../../environments/processes/database.ts';
import type { LocalCluster } from '../../environments/processes/local-cluster.ts';
import { type SearchRun, Violation } from '../search-run.ts';
import { isDamage } from '../tracked-data.ts';
import type { Operator } from './operator.ts';

/** A cluster, and everything around it that does not go back in time with it. */
export interface World extends Pick<SearchRun, 'signal' | 'note'> {
  readonly cluster: LocalCluster;
  readonly database: ChaosDatabase;
  readonly call: CallOperation<[options?: CallOptions]>;
  readonly operator: Operator;
  readonly random: Random;
  readonly applications: Application[];
  readonly holdings: Holding[];
  /** The saved files, and the number of applications that existed at their time. */
  readonly snapshots: { readonly file: string; readonly applications: number }[];
  /** Collects the name of each move that ended without an error. */
  readonly completed: string[];
  readonly newName: (stem: string) => string;
}

export interface Location {
  readonly namespace: string;
  /** For an auth method, the path below `auth/`. */
  readonly mount: string;
}

/** A client with a mount of its own. */
export interface Application extends Location {
  readonly type: 'transit' | 'kmip' | 'database' | 'userpass' | 'approle';
  /** Does some work that leaves a trace outside the vault. */
  readonly use: () => Promise<void>;
  readonly deleteKey?: () => Promise<void>;
  /** The names for `restore key`. */
  readonly keys?: readonly string[];
}

/** Something that a client holds. Unless it is purged, a key must work at the end, and a revoked credential must not. */
export interface Holding {
  readonly what: string;
  /** A deletion or purge of this path, or of one above it, reaches the holding. */
  readonly path: string;
  state: 'needed' | 'issued' | 'revoked' | 'purged';
  /** For a token or lease, which ends with its mount. @throws if the vault does not know it. */
  readonly lookUp?: () => Promise<unknown>;
  /** @throws if it does not work. */
  readonly probe: () => Promise<unknown>;
  readonly revoke?: () => Promise<unknown>;
}

export const pathOf = (...parts: readonly string[]) => parts.filter(Boolean).join('/');

export const isWithin = (path: string, above: string) => `${path}/`.startsWith(`${above}/`);

/** Tries a step at each location that the product has named for a mount, until it succeeds. */
export function atAnyName<T>(
  { operator }: World,
  original: Location,
  step: (location: Location) => Promise<T>,
): Promise<T> {
  const locations = operator
    .namesOf(original.namespace)
    .flatMap((namespace) =>
      operator.namesOf(original.mount).map((mount) => ({ namespace, mount })),
    );
  return firstSuccess(locations, step);
}

export async function firstSuccess<Input, T>(
  inputs: readonly Input[],
  step: (input: Input) => Promise<T>,
): Promise<T> {
  let failure: unknown;
  for (const input of inputs) {
    try {
      return await step(input);
    } catch (error) {
      failure ??= error;
    }
  }
  throw failure;
}

/** A step may fail because of an earlier slip, but not because of damage. @returns why it failed, or undefined. */
export async function failureOf(step: () => Promise<unknown>): Promise<string | undefined> {
  try {
    await step();
    return undefined;
  } catch (error) {
    if (error instanceof Violation || error instanceof TypeError) throw error;
    if (isDamage(error)) throw new Violation(errorMessage(error));
    return errorMessage(error);
  }
}
