import type { Barrier, Uuid } from '../../../barrier/index.ts';
import type { Cancellation, StrongroomError } from '../../../lib/index.ts';
import {
  CallerRights,
  type Exported,
  GoingBack,
  type MessageOf,
  type MountRef,
  type NamespaceRef,
  type Plugin,
  type ProcedureContext,
  pluginError,
  type ResponseFields,
  type SoundView,
  type StorageTransaction,
  type VaultCore,
} from '../../../vault/index.ts';
import { openStorageView } from '../../../vault/storage/index.ts';
import type { DueNamespaces } from '../indexing/due-namespaces.ts';
import type { restoredSecret, Selection, storedSource } from './messages.ts';

/** An authenticated and unsealed state. Disposal deletes what was staged on the leader's disk. */
export interface OpenedBackup extends AsyncDisposable {
  readonly view: ReturnType<VaultCore['backend']['store']['view']>;
  readonly barrier: Barrier;
  readonly clusterId: string;
  readonly takenAtMs: number;
  readonly warnings: readonly string[];
  /** What a consent is bound to. A file's name is not enough, because its store could change the content. */
  readonly identity: { readonly sha256?: string; readonly replacedState?: string };
  /** @throws StrongroomError if it was purged meanwhile. */
  requireKept?(): void;
}

export interface Opening {
  readonly foreign: boolean;
  readonly shares: readonly string[];
}

export interface RestoreSources {
  list(signal: Cancellation): Promise<{
    readonly sources: readonly MessageOf<typeof storedSource>[];
    readonly warnings?: readonly string[];
  }>;
  /**
   * @param source a file, or a name from `list`.
   * @throws StrongroomError `store.snapshot-invalid`, `store.disk-full`, `seal.foreign-closed`, `restore.not-found`
   */
  open(
    source: AsyncIterable<Uint8Array> | string,
    opening: Opening,
    signal: Cancellation,
  ): Promise<OpenedBackup>;
}

export interface RestoreDeps {
  readonly core: VaultCore;
  readonly due: Pick<DueNamespaces, 'arrives'>;
  readonly exported: Readonly<Record<string, Exported>>;
  /** Absent in a vault without a node. */
  readonly sources: RestoreSources | undefined;
}

/** A line of the report. `left` stays as it is on purpose, `skipped` could not be restored, and `absent` has no value in the backup. */
export interface Outcome {
  readonly result: 'restored' | 'planned' | 'same' | 'left' | 'skipped' | 'absent' | 'warning';
  /** From the root namespace. */
  readonly path: string;
  readonly detail: string;
  /** The same result of a secret, as `kv restore` reports it. */
  readonly secret?: ResponseFields<typeof restoredSecret> & { readonly path: string };
}

/** Yields after each bounded piece of work, so that a request can end there. */
export type Steps<Result = void> = AsyncGenerator<readonly Outcome[], Result>;

export interface MountIn {
  readonly namespace: NamespaceRef;
  readonly mount: MountRef;
}

/** One partial restore, or its preview. */
export class RestoreJob {
  readonly id: string;
  readonly deps: RestoreDeps;
  readonly backup: OpenedBackup;
  readonly selection: Selection;
  /** The plaintext of the backup. */
  readonly source: SoundView;
  readonly goingBack: GoingBack;
  /** The request that runs the present step, so that its caller's rights count and its audit record is complete. */
  context: ProcedureContext;
  readonly #wasUnderDualControl: boolean;

  constructor(
    deps: RestoreDeps,
    context: ProcedureContext,
    { id, backup, selection }: Pick<RestoreJob, 'id' | 'backup' | 'selection'>,
  ) {
    this.#wasUnderDualControl = deps.core.consents.isDualControlOn;
    this.id = id;
    this.deps = deps;
    this.context = context;
    this.backup = backup;
    this.selection = selection;
    this.source = openStorageView({ view: backup.view, barrier: backup.barrier.aside() });
    this.goingBack = new GoingBack(deps.core.plugins());
  }

  /** A job that began without a consent must not outlast the start of dual control. */
  requireSameCustody(): void {
    if (this.deps.core.consents.isDualControlOn && !this.#wasUnderDualControl)
      throw refused('dual control was turned on meanwhile; run the command again');
  }

  /** The result of an item that this job writes. */
  get done(): Outcome['result'] {
    return this.selection.write ? 'restored' : 'planned';
  }

  /** Runs a transaction on the present state. A preview runs the same work, and discards its writes. */
  async transact<T>(work: (storage: StorageTransaction) => T | Promise<T>): Promise<T> {
    if (this.selection.write) return (await this.context.transact(work)).result;
    using storage = this.deps.core.storage.transaction();
    return await work(storage);
  }

  /** @throws StrongroomError `namespace.locked` */
  guardIn({ path }: Pick<NamespaceRef, 'path'>) {
    return this.context.inNamespace(path).secrets;
  }

  /** The caller's rights, at paths from the root namespace. */
  get rights(): CallerRights {
    return new CallerRights(this.context);
  }

  secretContext<Storage>(storage: Storage, { namespace, mount }: MountIn) {
    const { caller, wrapMs, nowMs, signal } = this.context;
    const secrets = this.guardIn(namespace);
    return { storage, namespace, mount, secrets, caller, wrapMs, nowMs, signal };
  }

  /** Whether the present state can read a namespace, which may be a deleted one that waits. */
  hasNamespace(uuid: Uuid): boolean {
    return this.deps.core.records.barrier().hasNamespace(uuid);
  }

  /** Marks the copy of a mount or namespace, so that a repeated restore recognises it. */
  markOf(id: string): string {
    return `${id}@${this.backup.takenAtMs}`;
  }

  pluginOf({ type, path }: MountRef): Plugin {
    const kind = isAuth(path) ? 'auth' : 'secrets';
    const plugin = this.deps.core.engines.find((one) => one.kind === kind && one.type === type);
    if (plugin === undefined)
      throw refused(`this cluster has no plug-in for the type of "${path}"`);
    return plugin;
  }
}

export function isAuth(mountPath: string): boolean {
  return mountPath.startsWith('auth/');
}

export function joined(...parts: readonly string[]): string {
  return parts.filter((part) => part !== '').join('/');
}

export function lastSegment(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1);
}

/** A path from the root namespace. */
export function pathIn({ namespace, mount }: MountIn, below = ''): string {
  return joined(namespace.path, mount.path, below);
}

export function refused(why: string): StrongroomError {
  return pluginError('restore.refused', `Cannot restore: ${why}`);
}

export function notInBackup(what: string): StrongroomError {
  return pluginError('restore.not-found', `Cannot find in the backup: ${what}`);
}

export function interrupted(
  why = 'the leader has changed, was sealed or has ended the session',
): StrongroomError {
  return pluginError('restore.interrupted', `The restore was interrupted: ${why}. Run it again`);
}
