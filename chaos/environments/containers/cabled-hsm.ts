import { join } from 'node:path';
import type { TokenAddress } from '../../../src/hsm/index.ts';
import type { HsmLinkChange, LinkChange } from '../fault-controls.ts';
import type { HsmRoutes } from '../processes/hsm-routes.ts';
import type { ClusterToken } from '../processes/seal-slots.ts';
import type { CabledNetwork } from './cabled-network.ts';
import type { ContainerSite } from './container-site.ts';

/** The HSM's host name, which no node of a scenario can have. */
const hsmHost = 'hsm';
const PORT = 2345;
const server = '/usr/libexec/p11-kit/p11-kit-server';
const clientModules = ['x86_64-linux-gnu', 'aarch64-linux-gnu'].map(
  (machine) => `/usr/lib/${machine}/pkcs11/p11-kit-client.so`,
);
const clientModule = clientModules[process.arch === 'arm64' ? 1 : 0] ?? '';

/**
 * The HSM as a separate host outside all regions: a container that serves a token with p11-kit. p11-kit uses a Unix
 * socket, so `socat` forwards it over TCP at both ends.
 */
export class CabledHsm implements HsmRoutes {
  readonly nodes: string[] = [];
  readonly #label: string;
  readonly #site: ContainerSite;
  readonly #network: CabledNetwork;

  private constructor(label: string, site: ContainerSite, network: CabledNetwork) {
    this.#label = label;
    this.#site = site;
    this.#network = network;
  }

  /** Starts the HSM's host. This must precede the nodes' hosts, because it adds a forwarding to each of them. */
  static async serve(
    token: ClusterToken,
    site: ContainerSite,
    network: CabledNetwork,
  ): Promise<CabledHsm> {
    const { module, label, environment } = token.address;
    const { host } = await site.addLayer({
      host: { name: hsmHost, region: undefined },
      beside: serving(module, label),
      environment: { ...environment, XDG_RUNTIME_DIR: '/tmp' },
    });
    const there = `TCP:${host.address}:${PORT},connect-timeout=2,nodelay`;
    site.beside = ({ name }) => {
      const here = `UNIX-LISTEN:${socketOf(site.parts.folder, name)},fork,unlink-early,mode=600`;
      return restartLoop(`socat ${here} ${there}`);
    };
    return new CabledHsm(label, site, network);
  }

  open(node: string): Promise<TokenAddress> {
    this.nodes.push(node);
    const environment = {
      P11_KIT_SERVER_ADDRESS: `unix:path=${socketOf(this.#site.parts.folder, node)}`,
    };
    return Promise.resolve({ module: clientModule, label: this.#label, environment });
  }

  addLayer(layer: string, nodes: readonly string[], change: HsmLinkChange): Promise<void> {
    const changes = nodes.flatMap((node): LinkChange[] => [
      { from: node, to: hsmHost, shape: change },
      { from: hsmHost, to: node, shape: change },
    ]);
    return this.#network.addLayer(`hsm ${layer}`, changes);
  }

  removeLayer(layer: string): Promise<void> {
    return this.#network.removeLayer(`hsm ${layer}`);
  }

  /** The HSM links are layers of the network, so this lifts all other network faults, too. */
  removeLayers(): Promise<void> {
    return this.#network.removeFaults();
  }

  async disconnect(nodes: readonly string[]): Promise<number> {
    const { containers } = this.#site.parts;
    const ended = await Promise.all(
      nodes.map(async (node) => {
        // One socat process listens, and each of the others carries one connection. All are restarted at once.
        const output = await containers.run(
          this.#site.cable(node).container,
          'pkill -c -x socat || true',
        );
        return Math.max(0, Number(output.trim()) - 1);
      }),
    );
    return ended.reduce((sum, count) => sum + count, 0);
  }

  /** The container is removed together with all others. */
  [Symbol.asyncDispose](): Promise<void> {
    return Promise.resolve();
  }
}

const socketOf = (folder: string, node: string) => join(folder, 'cables', node, 'hsm.sock');

/** Wraps a shell command in a background loop that restarts it whenever it exits. */
const restartLoop = (command: string) =>
  `( while :; do ${command} 2>/dev/null || sleep 0.05; done ) &`;

function serving(module: string, label: string): string {
  const socket = '/tmp/p11-kit.sock';
  return [
    `${server} -f -p '${module}' -n ${socket} 'pkcs11:token=${label}' >/dev/null 2>&1 &`,
    `while [ ! -S ${socket} ]; do sleep 0.05; done`,
    restartLoop(`socat TCP-LISTEN:${PORT},fork,reuseaddr,nodelay UNIX-CONNECT:${socket}`),
  ].join('\n');
}
