import { randomUUID } from 'node:crypto';
import {
  type Cancellation,
  equalBytes,
  hex,
  jsonObjectIn,
  type Payload,
  type StrongroomError,
} from '../../../lib/index.ts';
import type { hosted } from '../../../lib/wire/generated/hosted.js';
import {
  type MountRef,
  pluginError,
  ROOT_NAMESPACE,
  systemKind,
  type VaultCore,
  waitingItem,
} from '../../../vault/index.ts';
import { isAmongPaths, storedMounts, systemArea } from '../../../vault/records/index.ts';
import type { PluginId } from '../catalogue.ts';
import { kinds, TICK_PATH } from '../mount-messages.ts';
import { mountIdOf } from '../storage-keys.ts';
import { serveCallbacks } from './callback-server.ts';
import { callbacks, NEVER_CANCELLED } from './callbacks.ts';
import type { PluginProcess } from './plugin-process.ts';
import { PluginFault } from './program.ts';
import type { Job, Term } from './supervised.ts';
import { framed, type Received, wire } from './wire.ts';

const SERVICE = '/pb.Backend';
const CALLBACK_ID = 1;
/** What a plug-in of the other kind says about its type. Some say nothing. */
const OTHER_TYPE = { secrets: 2, auth: 1, database: -1 };
/** Every request to a mount is compared with its special paths, and those without a token are stored with it. */
const PATHS_BYTES_MAX = 16_384;
const WARNINGS_MAX = 100;

export type Request = hosted.v1.Request.$Properties;
/** A successful response, whose `json` is an object or empty. */
export type Response = Received<hosted.v1.Response.$Properties>;

type Failure = Received<hosted.v1.Failure.$Properties>;

/** The patterns of the paths that need `sudo`, and of those that need no token. */
type PathPatterns = Received<hosted.v1.PathPatterns.$Properties>;

/** Runs the plug-ins of mounts. */
export interface MountHost {
  withMount<T>(
    mount: MountRef,
    signal: Cancellation,
    work: (backend: Backend) => Promise<T>,
  ): Promise<T>;
  currentMount(mount: MountRef): MountRef;
}

/** Serves one mount with a secrets engine or an auth method. */
export class MountJob implements Job<Backend> {
  /** The mount as the last request saw it. */
  mount: MountRef;
  readonly namespace: Uint8Array;
  readonly isOfTenant: boolean;
  /** The entities of the requests in progress, once for each request. The plug-in may look up no others. */
  readonly callers: string[] = [];
  readonly #core: VaultCore;

  constructor(core: VaultCore, mount: MountRef) {
    this.#core = core;
    this.mount = mount;
    this.namespace = mount.area(kinds.tick).namespace;
    this.isOfTenant = !equalBytes(this.namespace, ROOT_NAMESPACE);
  }

  usedBy(): string {
    const namespace = this.#core.namespaces.byUuid(this.namespace)?.path ?? '';
    return `${namespace === '' ? '' : `${namespace}/`}${this.mount.path}/`;
  }

  plugin(): PluginId {
    const { path, plugin: { name = '', version = '' } = {} } = this.mount;
    return { kind: path.startsWith('auth/') ? 'auth' : 'secrets', name, version };
  }

  settings(): string {
    return JSON.stringify(this.mount.options);
  }

  /** Whether the mount exists, or was removed but still has leases. */
  isMounted(): boolean {
    try {
      using storage = this.#core.storage.view();
      if (this.#core.namespaces.byUuid(this.namespace) === undefined) return false;
      const id = hex(this.mount.uuid);
      if (waitingItem(storage, this.namespace, 'mount', id) !== undefined)
        return storage.has(systemArea(this.namespace, systemKind.leftMount), [id]);
      return storage.has(this.mount.area(kinds.tick), TICK_PATH);
    } catch {
      // Its namespace was deleted.
      return false;
    }
  }

  async setUp(process: PluginProcess, term: Term): Promise<Backend> {
    const path = await serveCallbacks(process, this.#core, callbacks(this.#core, this, term));
    const address = framed(wire.CallbackAddress, { id: CALLBACK_ID, network: 'unix', path });
    process.openStream('/plugin.GRPCBroker/StartStream', address, { isOnly: false });
    const { kind, name, version } = this.plugin();
    const own = { plugin_name: name, plugin_type: kind.replace(/s$/, ''), plugin_version: version };
    const { value: error } = await process.call(`${SERVICE}/Setup`, [wire.SetUp, wire.Text], {
      callbackId: CALLBACK_ID,
      options: { ...this.mount.options, ...own },
      mountId: mountIdOf(this.mount),
    });
    if (error !== '') throw process.error('plugin.refused', error);
    const type = await process.call(`${SERVICE}/Type`, [wire.Nothing, wire.Integer], {});
    if (type.value === OTHER_TYPE[kind]) throw new PluginFault('it has the wrong type');
    const { paths } = await process.call(
      `${SERVICE}/SpecialPaths`,
      [wire.Nothing, wire.Special],
      {},
    );
    if (JSON.stringify(paths ?? {}).length > PATHS_BYTES_MAX)
      throw new PluginFault('it has too many special paths');
    await this.#storeOpenPaths(paths?.open ?? []);
    const { failure } = await process.call(
      `${SERVICE}/Initialize`,
      [wire.Nothing, wire.Initialized],
      {},
    );
    // The plug-in runs anyway, because only a request to it can correct its configuration.
    if (failure !== undefined) process.note(failure.text);
    return new Backend(process, this, paths ?? { sudo: [], open: [] });
  }

  closeMethod(process: PluginProcess): Promise<unknown> {
    return process.call(`${SERVICE}/Cleanup`, [wire.Nothing, wire.Nothing], {});
  }

  /** Lets all nodes know which requests need no token, although only the leader runs the plug-in. */
  async #storeOpenPaths(openPaths: readonly string[]): Promise<void> {
    const text = JSON.stringify(openPaths);
    const at = this.mount.path.split('/');
    await this.#core.runner.run(
      (storage) => {
        const record = storedMounts.read(storage, this.namespace, at);
        if (record?.uuid !== hex(this.mount.uuid) || record.plugin === undefined) return;
        if (JSON.stringify(record.plugin.openPaths ?? []) === text) return;
        const plugin = { ...record.plugin, openPaths };
        storedMounts.write(storage, this.namespace, at, { ...record, plugin });
      },
      { signal: NEVER_CANCELLED },
    );
  }
}

/** A secrets engine or an auth method that is ready for requests. */
export class Backend {
  readonly #paths: PathPatterns;
  readonly #process: PluginProcess;
  readonly #job: MountJob;

  constructor(process: PluginProcess, job: MountJob, paths: PathPatterns) {
    this.#process = process;
    this.#job = job;
    this.#paths = paths;
  }

  needsSudo(path: string): boolean {
    return isAmongPaths(this.#paths.sudo, path);
  }

  /** Whether a path needs no token. As in Vault, one that needs `sudo` is never open. */
  isOpen(path: string): boolean {
    return isAmongPaths(this.#paths.open, path) && !this.needsSudo(path);
  }

  /** Whether a write updates something. It does if the plug-in doesn't distinguish that from creating. */
  async exists(request: Request): Promise<boolean> {
    const { isKnown, exists, failure } = await this.#process.call(
      `${SERVICE}/HandleExistenceCheck`,
      [wire.Call, wire.Existence],
      this.#callOf({ ...request, operation: 'create' }),
    );
    if (failure !== undefined) throw this.#errorOf(failure);
    return !isKnown || exists;
  }

  /** @returns undefined for an empty response. @throws StrongroomError with the plug-in's text, if it reports an error. */
  async handle(request: Request): Promise<Response | undefined> {
    const { callers } = this.#job;
    const caller = request.entityId ?? '';
    callers.push(caller);
    const { response, failure } = await this.#process
      .call(`${SERVICE}/HandleRequest`, [wire.Call, wire.Outcome], this.#callOf(request))
      .finally(() => callers.splice(callers.indexOf(caller), 1));
    const isEmpty = response === undefined || response.json === '' || response.json === 'null';
    const data = isEmpty ? {} : jsonObjectIn(response.json);
    if (data === undefined) throw unsupported('data that is no JSON object');
    const refusal = errorIn(data);
    if (failure !== undefined) throw this.#errorOf(failure, refusal);
    if (refusal !== undefined) throw this.#process.error('plugin.refused', refusal);
    const warnings = response?.warnings.slice(0, WARNINGS_MAX) ?? [];
    return response && { ...response, json: isEmpty ? '' : response.json, warnings };
  }

  /** Retains an HTTP status that the plug-in has chosen, because clients decide by it whether to retry. */
  #errorOf(failure: Failure, text = failure.text): StrongroomError {
    const { status } = failure;
    const details = status >= 400 && status < 600 ? { pluginStatus: status } : {};
    return this.#process.error(codeOf(failure), text, details);
  }

  #callOf(request: Request): hosted.v1.Call.$Properties {
    const { mount } = this.#job;
    return {
      request: {
        id: randomUUID(),
        json: '{}',
        mountPath: `${mount.path}/`,
        mountType: mount.plugin?.name ?? '',
        mountAccessor: mount.accessor ?? '',
        ...request,
      },
    };
  }
}

/** Rejects a response that asks for something that the host doesn't do. A secret to wrap must not be returned plain. */
export function requirePlain(response: Response | undefined): void {
  if (response?.redirect) throw unsupported('a redirect');
  if (response?.wrapping?.value) throw unsupported('a response that has to be wrapped');
}

export function unsupported(what: string): StrongroomError {
  return pluginError('plugin.failed', `The plug-in returned ${what}, which is not supported`);
}

/** The SDK reports most refusals as a successful response whose data is only an error. */
function errorIn({ error, ...others }: Payload): string | undefined {
  const isAlone = Object.keys(others).every((name) => name === 'data');
  return typeof error === 'string' && isAlone ? error : undefined;
}

/** Our error codes, by the SDK's kinds of errors. */
const FAILURES: ReadonlyMap<number, string> = new Map([
  [1, 'plugin.refused'],
  [4, 'plugin.refused'],
  [5, 'request.unknown-operation'],
  [6, 'plugin.unknown-path'],
  [7, 'plugin.refused'],
  [8, 'plugin.denied'],
]);

function codeOf({ kind, status }: Failure): string {
  if (status === 403) return 'plugin.denied';
  if (status === 404) return 'plugin.unknown-path';
  if (status === 429) return 'plugin.rate-limited';
  return FAILURES.get(kind) ?? (status >= 400 && status < 500 ? 'plugin.refused' : 'plugin.failed');
}
