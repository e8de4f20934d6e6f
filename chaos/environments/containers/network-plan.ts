/** A host of a run: a node, or the HSM, which belongs to no region. */
export interface PlannedHost {
  readonly name: string;
  readonly region: string | undefined;
}

/** A host that has an address on the network. */
export interface PlacedHost extends PlannedHost {
  readonly address: string;
}

/** Network of the HSM. Every region reaches it through the router. */
const withoutRegion = 'hsm';

/** Returns the network of the host's region. The prefix allows any region name. */
export function networkOf({ region }: PlannedHost): string {
  return region === undefined ? withoutRegion : `region-${region}`;
}

export const nameInEngine = (run: string, name: string) => `strongroom-${run}-${name}`;
