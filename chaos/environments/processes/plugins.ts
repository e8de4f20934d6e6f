import { copyFile, mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { PluginControl } from '../fault-controls.ts';
import { AccountServer } from './account-server.ts';
import type { LocalCluster } from './local-cluster.ts';
import { buildPlugin, PLUGIN_FILE } from './test-plugin.ts';

/** The configuration of nodes with plug-ins. The folder is relative, so each node has its own. */
export const pluginsOfNodes = { folder: 'plugins', sandbox: 'auto', timeoutMs: 3_000 } as const;

/** An external plug-in on each node, and the server at which it creates accounts. */
export class ChaosPlugins implements PluginControl, AsyncDisposable {
  readonly command = PLUGIN_FILE;
  readonly sha256: string;
  readonly #local: LocalCluster;
  readonly #server: AccountServer;

  static async start(local: LocalCluster): Promise<ChaosPlugins> {
    const sha256 = await buildPlugin(local.folder);
    const plugins = new ChaosPlugins(local, sha256, await AccountServer.start());
    for (const { name } of local.nodes) await plugins.install(name);
    return plugins;
  }

  private constructor(local: LocalCluster, sha256: string, server: AccountServer) {
    this.#local = local;
    this.sha256 = sha256;
    this.#server = server;
  }

  get settings(): PluginControl['settings'] {
    return this.#server.settings;
  }

  readonly accounts = (): readonly string[] => [...this.#server.accounts.keys()];

  async install(node: string): Promise<void> {
    const folder = this.#folderOf(node);
    await mkdir(folder, { recursive: true });
    await this.remove(node);
    await copyFile(join(this.#local.folder, PLUGIN_FILE), join(folder, PLUGIN_FILE));
  }

  async remove(node: string): Promise<void> {
    await rm(join(this.#folderOf(node), PLUGIN_FILE), { force: true });
  }

  #folderOf(node: string): string {
    return join(this.#local.folder, node, pluginsOfNodes.folder);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#server[Symbol.asyncDispose]();
  }
}
