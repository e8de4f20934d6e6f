import { lookup as unsharedLookup } from 'node:dns';
import { isIP, type LookupFunction } from 'node:net';
import { experimental, Metadata, status } from '@grpc/grpc-js';
import { systemClock } from '../../lib/index.ts';
import { HostNames, type Lookup } from './host-names.ts';

const PORT = 443;

let names: HostNames | undefined;

/**
 * Lets all gRPC connections of this process share one `HostNames`. Unlike the resolver of gRPC, it reads no service
 * configuration from DNS, so a name server cannot influence calls.
 *
 * @param lookup finds the addresses of a name. Default: the system's lookup, within this process. Only the first call
 *   sets it.
 */
export function shareHostNames(lookup?: Lookup): void {
  names ??= new HostNames(systemClock, lookup);
  experimental.registerResolver('dns', SharedResolver);
}

/** Looks names up in the same cache, if there is one, for sockets that are opened without gRPC. */
export const sharedLookup: LookupFunction = (host, options, callback) => {
  if (names === undefined) return unsharedLookup(host, options, callback);
  names.addressesOf(host).then(
    (found) => {
      const all = found.map((address) => ({ address, family: isIP(address) }));
      const [first] = all;
      if (options.all === true) callback(null, all);
      else if (first === undefined) callback(new Error(`${host} has no address`), '');
      else callback(null, first.address, first.family);
    },
    (error: Error) => callback(error, ''),
  );
};

class SharedResolver implements experimental.Resolver {
  readonly #listener: experimental.ResolverListener;
  readonly #where: experimental.HostPort | null;
  #isResolving = false;
  #destroyed = false;
  /**
   * The addresses reported last. Reporting the same ones again would restart the connection attempt, whose failure asks
   * for the addresses again, in an endless loop.
   */
  #reported = '';

  constructor(target: experimental.GrpcUri, listener: experimental.ResolverListener) {
    this.#listener = listener;
    this.#where = experimental.splitHostPort(target.path);
  }

  static getDefaultAuthority(target: experimental.GrpcUri): string {
    return target.path;
  }

  updateResolution(): void {
    this.#destroyed = false;
    if (this.#isResolving) return;
    this.#isResolving = true;
    void this.#answer().finally(() => {
      this.#isResolving = false;
    });
  }

  destroy(): void {
    this.#destroyed = true;
    this.#reported = '';
  }

  async #answer(): Promise<void> {
    try {
      const addresses = await this.#addresses();
      const joined = addresses.join();
      if (this.#destroyed || joined === this.#reported) return;
      this.#reported = joined;
      const port = this.#where?.port ?? PORT;
      const endpoints = addresses.map((host) => ({ addresses: [{ host, port }] }));
      this.#listener(experimental.statusOrFromValue(endpoints), {}, null, '');
    } catch (error) {
      if (this.#destroyed) return;
      this.#reported = '';
      const why = error instanceof Error ? error.message : String(error);
      const details = `Cannot find the address of ${this.#where?.host ?? 'the target'}: ${why}`;
      const failure = { code: status.UNAVAILABLE, details, metadata: new Metadata() };
      this.#listener(experimental.statusOrFromError(failure), {}, null, '');
    }
  }

  async #addresses(): Promise<readonly string[]> {
    const host = this.#where?.host;
    if (host === undefined || names === undefined) throw new Error('it has no host');
    return isIP(host) === 0 ? names.addressesOf(host) : [host];
  }
}
