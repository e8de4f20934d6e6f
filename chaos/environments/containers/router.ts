import type { StartedTestContainer } from 'testcontainers';
import type { Containers } from './containers.ts';

/** Connects the networks of a run. */
export class Router {
  readonly #containers: Containers;
  readonly #joined = new Map<string, Promise<string>>();
  #container: Promise<StartedTestContainer> | undefined;

  constructor(containers: Containers) {
    this.#containers = containers;
  }

  /**
   * Connects the router to a network.
   * @returns the router's address there, which is the gateway to all other networks.
   */
  join(network: string): Promise<string> {
    const known = this.#joined.get(network) ?? this.#join(network);
    this.#joined.set(network, known);
    return known;
  }

  async #join(network: string): Promise<string> {
    if (this.#container === undefined) this.#container = this.#start(network);
    else await this.#containers.plugIn(await this.#container, network);
    return this.#containers.addressOf(await this.#container, network);
  }

  async #start(network: string): Promise<StartedTestContainer> {
    const container = await this.#containers.start({
      name: 'router',
      network,
      // A run has no access to the outside.
      command: ['sh', '-ec', 'ip route del default || true; exec sleep infinity'],
      sees: [],
      mayShape: true,
    });
    const forwards = await this.#containers.run(container, 'cat /proc/sys/net/ipv4/ip_forward');
    // New network namespaces inherit this setting from the machine, where the engine has enabled it.
    if (forwards.trim() !== '1')
      throw new Error('the router does not forward: set net.ipv4.ip_forward to 1 on this machine');
    return container;
  }
}
