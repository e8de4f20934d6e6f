import { equalBytes, invalidRequest } from '../../lib/index.ts';
import { ROOT_NAMESPACE, type StorageView, type VaultCore } from '../../vault/index.ts';
import { catalogue, chooseVersion, type PluginId, type Registered } from './catalogue.ts';
import type { Host } from './host/host.ts';
import { NO_PLUGINS, type PluginSettings } from './plugin-settings.ts';

/** The door to the host of external plug-ins, which is loaded when one of them is first needed. */
export class ExternalPlugins implements Disposable {
  /** The `plugin_name` of each built-in kind of database. The database engine adds them. */
  readonly builtInDatabases = new Set<string>();
  readonly #settings: PluginSettings;
  #core: VaultCore | undefined;
  #host: Host | undefined;
  #isStopped = false;

  constructor(settings: PluginSettings = NO_PLUGINS) {
    this.#settings = settings;
  }

  /** Connects the vault, which is created from the declarations of its plug-ins, and so after them. */
  attach(core: VaultCore): void {
    this.#core = core;
  }

  async host(): Promise<Host> {
    if (this.#host !== undefined) return this.#host;
    const { Host } = await import('./host/host.ts');
    if (this.#core === undefined) throw invalidRequest('Only a node can run external plug-ins');
    this.#host ??= new Host(this.#core, this.#settings, () => this.#isStopped);
    return this.#host;
  }

  /** The host, if any plug-in has been needed. */
  get loaded(): Host | undefined {
    return this.#host;
  }

  /**
   * Chooses the plug-in for a mount or a connection.
   * @returns undefined if no plug-in has this name.
   * @throws StrongroomError `request.invalid`
   */
  choose(storage: StorageView, namespace: Uint8Array, wanted: PluginId): Registered | undefined {
    const found = chooseVersion(catalogue.read(storage)?.plugins ?? [], wanted);
    if (found === undefined || this.#settings.inNamespaces || equalBytes(namespace, ROOT_NAMESPACE))
      return found;
    throw invalidRequest(
      'Cannot use an external plug-in in a namespace: an operator has to set plugins.inNamespaces',
    );
  }

  /** Whether a name means something built in, which an external plug-in must not replace. */
  isBuiltIn({ kind, name }: Omit<PluginId, 'version'>): boolean {
    if (kind === 'database') return this.builtInDatabases.has(name);
    const isNamed = this.#core?.engines.some(
      (engine) => engine.kind === kind && (engine.mountedAs ?? engine.type) === name,
    );
    return isNamed === true || OTHER_TYPES.has(name);
  }

  /** Ends all processes, because the node was sealed or its leadership changed, so what they have cached may be outdated. */
  reset(): void {
    this.#host?.reset();
  }

  [Symbol.dispose](): void {
    this.#isStopped = true;
    this.#host?.stop();
  }
}

/** Types that requests for a mount may name, although no engine has them. */
const OTHER_TYPES: ReadonlySet<string> = new Set(
  'plugin kv-v1 kv-v2 generic cubbyhole system identity token'.split(' '),
);
