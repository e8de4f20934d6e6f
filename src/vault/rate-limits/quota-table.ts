import { Networks, readNetwork } from '../../lib/index.ts';
import type { QuotaScope } from '../records/quota-record.ts';

/** The client and the path of a request. Functions are expensive, and run only if a quota needs them. */
export interface Requester {
  /** The request's path with its namespace in front: "team/kv/data/db". */
  readonly path: string;
  readonly namespace: string;
  /** The client's address, without the port. */
  readonly address: string;
  /** The id of the caller's entity and the accessor of its token. */
  readonly identities: () => readonly string[];
  readonly role: () => string;
}

interface WeighedQuota<Quota> {
  readonly quota: Quota;
  readonly network: Networks | undefined;
  /** The quota's precedence, which is higher for a more specific one. */
  readonly weight: number;
}

/** Quotas, indexed so that the cost of a lookup doesn't grow with their number. */
export class QuotaTable<Quota extends QuotaScope> {
  /** The quotas by path; globs without their "*". */
  readonly #exact = new Map<string, WeighedQuota<Quota>[]>();
  readonly #globs = new Map<string, WeighedQuota<Quota>[]>();
  /** Lengths of the globs without their "*". */
  readonly #lengths: readonly number[];

  constructor(quotas: Iterable<Quota>) {
    const lengths = new Set<number>();
    for (const quota of quotas) {
      const isGlob = quota.path.endsWith('*');
      const path = isGlob ? quota.path.slice(0, -1) : quota.path;
      const rules = isGlob ? this.#globs : this.#exact;
      if (isGlob) lengths.add(path.length);
      const group = rules.get(path) ?? [];
      if (group.length === 0) rules.set(path, group);
      group.push({ quota, network: networkOf(quota.address), weight: weightOf(quota) });
    }
    this.#lengths = [...lengths];
  }

  get isEmpty(): boolean {
    return this.#exact.size === 0 && this.#globs.size === 0;
  }

  /** Returns the one quota that applies to a request. */
  find(requester: Requester): Quota | undefined {
    const { path } = requester;
    let best: WeighedQuota<Quota> | undefined;
    const search = (rules: readonly WeighedQuota<Quota>[] | undefined) => {
      for (const rule of rules ?? [])
        if ((best === undefined || rule.weight > best.weight) && fits(rule, requester)) best = rule;
    };
    search(this.#exact.get(''));
    // The path of a namespace or a mount ends with "/", any other path doesn't.
    for (let at = path.indexOf('/'); at >= 0; at = path.indexOf('/', at + 1))
      search(this.#exact.get(path.slice(0, at + 1)));
    search(this.#exact.get(path));
    for (const length of this.#lengths)
      if (length <= path.length) search(this.#globs.get(path.slice(0, length)));
    return best?.quota;
  }
}

function fits<Quota extends QuotaScope>(
  { quota, network }: WeighedQuota<Quota>,
  requester: Requester,
): boolean {
  if (!quota.inheritable && quota.namespace !== requester.namespace) return false;
  if (network !== undefined && !network.has(requester.address)) return false;
  if (quota.role !== '' && quota.role !== requester.role()) return false;
  return quota.identity === '' || requester.identities().includes(quota.identity);
}

/** An identity is more specific than an address, an address more than a role, and a role more than any path. */
function weightOf({ identity, address, role, path }: QuotaScope): number {
  const bits = address === '' ? 0 : 129 - (readNetwork(address)?.hostBits ?? 0);
  const length = Math.min(path.length * 2 + (path.endsWith('*') ? 0 : 1), 0xffff);
  return (
    (Number(identity !== '') * 512 + bits) * 0x2_0000 + Number(role !== '') * 0x1_0000 + length
  );
}

/** A stored address may have more text behind its prefix. */
function networkOf(address: string): Networks | undefined {
  return address === '' ? undefined : new Networks([address.split('/', 2).join('/')]);
}
