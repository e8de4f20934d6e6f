import dns from 'node:dns';
import { isIP, type LookupFunction } from 'node:net';
import {
  canonicalHost,
  deferred,
  type Networks,
  type OwnIdentity,
  type Reach,
  withoutBrackets,
} from '../../lib/index.ts';
import { isOutsideAddress } from './outside-address.ts';

/** A node behind a proxy may have no DNS server for outside names, so it waits only briefly for one. */
const LOOKUP_BEHIND_PROXY_MS = 1_000;

export interface ReachRules {
  readonly id: string;
  /** @param address an IP address, or the path of a socket. @param host the name that led to it, in lower case. */
  readonly isAllowed: (address: string, host: string) => boolean;
  /** Whether a proxy must get a checked IP address, because it could resolve the name to another one. */
  readonly isStrict?: boolean;
  /** Whether a proxy gets names unchecked, because the node's DNS server may answer them with a placeholder. */
  readonly trustsProxy?: boolean;
  readonly isUnlimited?: boolean;
  /** The error for a host that is not allowed. Its code begins with `EPERM`. */
  readonly refusal?: ((host: string) => Error) | undefined;
  readonly requireIdentity?: (identity: OwnIdentity) => void;
  /** Looks up names instead of the system. */
  readonly source?: LookupFunction | undefined;
}

/** Enforces a rule for addresses at the moment when a socket opens. */
export class LimitedReach implements Reach {
  readonly id: string;
  readonly isUnlimited: boolean;
  readonly #rules: ReachRules;

  constructor(rules: ReachRules) {
    this.id = rules.id;
    this.isUnlimited = rules.isUnlimited ?? false;
    this.#rules = rules;
  }

  /** Resolves a name to allowed addresses only. Node doesn't call it for an IP address, so `to` checks those. */
  readonly lookup: LookupFunction = (host, options, done) => {
    const { isAllowed, source = dns.lookup as LookupFunction } = this.#rules;
    const name = canonicalHost(host);
    source(host, { ...options, all: true }, (error, response) => {
      const found = Array.isArray(response) ? response : [];
      const [first, ...others] = found.filter(({ address }) => isAllowed(address, name));
      if (error !== null || first === undefined) done(error ?? this.#refusal(host), '');
      else if (options.all === true) done(null, [first, ...others]);
      else done(null, first.address, first.family);
    });
  };

  allows(address: string): boolean {
    return this.#rules.isAllowed(address, address);
  }

  to(written: string) {
    const host = withoutBrackets(written);
    const isName = isIP(host) === 0 && !host.startsWith('/');
    if (!isName && !this.allows(host)) throw this.#refusal(host);
    return { host, lookup: this.lookup };
  }

  async resolve(written: string): Promise<string> {
    const { host, lookup } = this.to(written);
    if (isIP(host) !== 0) return host;
    return await new Promise((resolve, reject) => {
      lookup(host, {}, (error, address) => (error ? reject(error) : resolve(address as string)));
    });
  }

  async behindProxy(written: string): Promise<string> {
    const { host } = this.to(written);
    if (this.isUnlimited) return host;
    if (this.#rules.isStrict === true) return await this.resolve(host);
    if (this.#rules.trustsProxy === true) return host;
    // The proxy gets the name, because many allow only names, and only the proxy may be able to resolve it.
    const checked = deferred<void>();
    const timer = setTimeout(() => checked.resolve(), LOOKUP_BEHIND_PROXY_MS);
    this.resolve(host).then(
      () => checked.resolve(),
      (error: NodeJS.ErrnoException) =>
        error.code?.startsWith('EPERM') === true ? checked.reject(error) : checked.resolve(),
    );
    await checked.promise.finally(() => clearTimeout(timer));
    return host;
  }

  within(isWithin: (address: string) => boolean): Reach {
    const { isAllowed } = this.#rules;
    return new LimitedReach({
      ...this.#rules,
      isUnlimited: false,
      trustsProxy: false,
      isAllowed: (address, host) => isWithin(address) && isAllowed(address, host),
    });
  }

  requireIdentity(identity: OwnIdentity): void {
    this.#rules.requireIdentity?.(identity);
  }

  #refusal(host: string): Error {
    const usual = new Error('The address is loopback, link-local or otherwise reserved');
    return this.#rules.refusal?.(host) ?? Object.assign(usual, { code: 'EPERM' });
  }
}

/** For addresses that the operator of this program has chosen, such as those in a node's configuration file. */
export const anywhere: Reach = new LimitedReach({
  id: 'anywhere',
  isAllowed: () => true,
  isUnlimited: true,
});

/** Excludes this machine and its link, except for the `allowed` networks. */
export function outsideReach(allowed: Networks, source?: LookupFunction): LimitedReach {
  const isAllowed = (address: string) => isOutsideAddress(address) || allowed.has(address);
  return new LimitedReach({ id: 'outside', isAllowed, source });
}
