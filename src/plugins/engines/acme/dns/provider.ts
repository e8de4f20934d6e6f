import type { Reach } from '../../../../lib/index.ts';
import type { MountDeps, TxtRecord, Zone, ZoneSettings } from '../records.ts';

/** The lifetime of a challenge's record in caches. */
export const TTL_SECONDS = 30;

/** One zone, for the time of one step. */
export interface ZoneContext extends MountDeps {
  readonly name: string;
  readonly zone: Zone;
  readonly signal: AbortSignal;
}

/** The way to a cloud's DNS service. @param issuer the address of tokens, if the credentials name one. */
export function cloudReach({ egress, zone }: ZoneContext, issuer = ''): Reach {
  return egress.reachOfCloud([zone.endpoint, issuer]);
}

/** A way to change a DNS zone. */
export interface Provider {
  /** The settings that it needs. */
  readonly needs: readonly (keyof ZoneSettings)[];
  /** The settings that it needs unless it uses the node's identity. */
  readonly credentials: readonly (keyof ZoneSettings)[];
  readonly optional: readonly (keyof ZoneSettings)[];
  /** @returns why the settings are unusable; undefined if they are usable. */
  faultOf(zone: Zone): string | undefined;
  /**
   * Adds or removes one value, and leaves the others at its name, because they may be other clients' challenges. It can
   * be repeated, and fails if somebody else changes the name meanwhile.
   * @returns the id for `isApplied`, if there is one.
   * @throws StrongroomError `account.refused`, `account.server-unreachable`
   */
  change(c: ZoneContext, record: TxtRecord, isWanted: boolean): Promise<string | undefined>;
  /**
   * Whether all locations of a cloud's nameservers have a change. A query can't tell, because the CA reaches other
   * locations at the same addresses.
   * @throws like `change`
   */
  isApplied?(c: ZoneContext, record: TxtRecord, changeId: string): Promise<boolean>;
  /** How long a change usually takes to reach all locations. The vault waits this long if the cloud doesn't report it. */
  readonly applyMs?: number;
}

/** The beginning of error messages. */
export const cannotChange = ({ name }: TxtRecord): string => `Cannot change the DNS record ${name}`;

/** The values of a name after a change; undefined if they are right already. */
export function changedValues<T>(
  values: readonly T[],
  own: T,
  isWanted: boolean,
): readonly T[] | undefined {
  const others = values.filter((one) => JSON.stringify(one) !== JSON.stringify(own));
  if (others.length < values.length === isWanted) return undefined;
  return isWanted ? [...others, own] : others;
}
