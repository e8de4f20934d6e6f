import { Networks } from '../../lib/index.ts';

export { checkNetworks, isWithin } from '../../vault/index.ts';

/** Whether each of `inner` lies within one of `networks`. An empty `networks` means no restriction. */
export function areWithin(networks: readonly string[], inner: readonly string[]): boolean {
  const outer = new Networks(networks);
  return networks.length === 0 || inner.every((network) => outer.covers(network));
}
