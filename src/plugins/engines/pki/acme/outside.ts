import { lookup, Resolver } from 'node:dns/promises';
import { isIP } from 'node:net';
import { addressOfPeer, type Cancellation, Networks, type Reach } from '../../../../lib/index.ts';
import type { Egress, OutsideOnly } from '../../../../vault/index.ts';
import { AcmeProblem } from './problem.ts';

/** The limits on connections for validating ACME challenges. Only the node's own configuration sets them. */
export interface OutsideOptions {
  /** Networks that may be reached although they are loopback, link-local, or have a cloud's metadata service. */
  readonly allowAddresses: readonly string[];
  readonly httpPort: number;
  readonly tlsPort: number;
}

export const outsideDefaults: OutsideOptions = { allowAddresses: [], httpPort: 80, tlsPort: 443 };

export interface ResolverConfig {
  readonly dnsResolver: string;
  readonly isOutsideOnly: OutsideOnly;
}

const LOOK_UP_MS = 5_000;

/** Resolves names from unauthenticated clients, without connecting to internal addresses. */
export class Outside {
  readonly httpPort: number;
  readonly tlsPort: number;
  readonly #reach: Reach;
  readonly #ofResolver: Reach;
  readonly #setting: string;

  /** @param config the mount's, which may have an exception for its DNS server. */
  constructor(
    { allowAddresses, httpPort, tlsPort }: OutsideOptions,
    egress: Egress,
    config: ResolverConfig,
  ) {
    this.#reach = egress.outside(new Networks(allowAddresses));
    this.#ofResolver = egress.reach(config, [config.dnsResolver]);
    this.#setting = egress.networks ? "networks of the tenant's profile" : 'acme.allowAddresses';
    this.httpPort = httpPort;
    this.tlsPort = tlsPort;
  }

  /**
   * Resolves a host to an allowed address. The caller connects to this address, so that DNS can't return another one
   * later.
   * @param resolver HOST:PORT; "" for the system's.
   * @throws AcmeProblem
   */
  async addressOf(host: string, resolver: string, signal: Cancellation): Promise<string> {
    const addresses =
      isIP(host) === 0 ? await addressesOf(host, this.#allowed(resolver), signal) : [host];
    const [first] = addresses.filter((address) => this.#reach.allows(address));
    if (first !== undefined) return first;
    throw addresses.length === 0
      ? new AcmeProblem('dns', `There is no address for ${host}`)
      : new AcmeProblem(
          'connection',
          `This server may not connect to the address of ${host}: an operator can allow it with ${this.#setting}`,
        );
  }

  /** Looks up the TXT records of a name. @throws AcmeProblem */
  async textsOf(name: string, resolver: string, signal: Cancellation): Promise<readonly string[]> {
    const records = await queryDns(this.#allowed(resolver), signal, name, (server) =>
      server.resolveTxt(name),
    );
    return records.map((parts) => parts.join(''));
  }

  /** @throws AcmeProblem */
  #allowed(resolver: string): string {
    const address = addressOfPeer(resolver);
    if (resolver === '' || this.#ofResolver.allows(address) || this.#reach.allows(address))
      return resolver;
    throw new AcmeProblem(
      'dns',
      `This server may not connect to its dns_resolver: an operator can allow it with ${this.#setting}`,
    );
  }
}

async function addressesOf(
  host: string,
  resolver: string,
  signal: Cancellation,
): Promise<readonly string[]> {
  if (resolver === '') {
    // The system's resolver is used here, because it also knows local names, for example from its hosts file.
    const found = await lookup(host, { all: true }).catch((error: unknown) => {
      throw unknownName(host, error);
    });
    return found.map(({ address }) => address);
  }
  const of = (find: (server: Resolver) => Promise<string[]>) =>
    queryDns(resolver, signal, host, find).catch((error: unknown) => error);
  const found = await Promise.all([
    of((server) => server.resolve4(host)),
    of((server) => server.resolve6(host)),
  ]);
  const addresses = found.flatMap((one) => (Array.isArray(one) ? (one as readonly string[]) : []));
  if (addresses.length === 0) throw found[0];
  return addresses;
}

async function queryDns<T>(
  resolver: string,
  signal: Cancellation,
  name: string,
  query: (server: Resolver) => Promise<T>,
): Promise<T> {
  const server = new Resolver({ timeout: LOOK_UP_MS / 2, tries: 2 });
  if (resolver !== '') server.setServers([resolver]);
  const cancel = () => server.cancel();
  signal.addEventListener('abort', cancel, { once: true });
  try {
    return await query(server);
  } catch (error) {
    throw unknownName(name, error);
  } finally {
    signal.removeEventListener('abort', cancel);
  }
}

function unknownName(name: string, error: unknown): AcmeProblem {
  const { code = 'unknown' } = error as { readonly code?: string };
  return new AcmeProblem('dns', `Cannot look up ${name}: ${code}`);
}
