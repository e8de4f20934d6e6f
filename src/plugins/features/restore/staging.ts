import { fromHex, hex } from '../../../lib/index.ts';
import {
  decodeRecord,
  encodeRecord,
  ROOT_NAMESPACE,
  type StorageTransaction,
  stateMounts,
  systemKind,
  type VaultCore,
} from '../../../vault/index.ts';
import { scheduleErasure } from '../../../vault/namespaces/index.ts';
import { systemArea } from '../../../vault/records/index.ts';
import { isMountIdInUse } from './originals.ts';
import { interrupted, type RestoreJob } from './restore-job.ts';

const area = systemArea(ROOT_NAMESPACE, systemKind.stagedRestore);
const ERASE_MS = 30_000;

/** The ids of a new namespace, or of a new mount, in hex. */
interface Scope {
  readonly namespace: string;
  readonly mount?: string;
}

interface Note extends Scope {
  readonly session: string;
}

/**
 * The records of a new mount or namespace, under an id that nothing serves yet. Each transaction reads a note, so none
 * commits after the copy was erased, or after another attempt has taken it over.
 */
export class Staging {
  readonly #job: RestoreJob;
  readonly #note: Note;

  constructor(job: RestoreJob, scope: Scope) {
    this.#job = job;
    this.#note = { ...scope, session: job.id };
  }

  /** Erases what an earlier attempt has left. The caller has checked that the id is not in use. */
  begin(storage: StorageTransaction): void {
    eraseMount(storage, this.#note);
    storage.put(area, pathOf(this.#note), encodeRecord(this.#note));
  }

  readonly transact = <T>(work: (storage: StorageTransaction) => T | Promise<T>): Promise<T> =>
    this.#job.transact((storage) => {
      const note = storage.read(area, pathOf(this.#note), decodeRecord<Note>);
      if (this.#job.selection.write && note?.session !== this.#job.id) throw interrupted();
      return work(storage);
    });

  /** @param activate writes the record that makes the copy visible. */
  async finish(activate: (storage: StorageTransaction) => Promise<void>): Promise<void> {
    if (!this.#job.selection.write) return;
    await this.transact(async (storage) => {
      await activate(storage);
      this.#job.deps.due.arrives(storage, fromHex(this.#note.namespace));
      storage.delete(area, pathOf(this.#note));
    });
  }
}

/** Commits a transaction that dual control refuses without a consent, and that uses the consent up. */
export function useConsent(job: RestoreJob): Promise<void> {
  return job.transact((storage) => {
    storage.declare('restore');
    // A transaction without a write would not be proposed.
    storage.delete(area, [hex(ROOT_NAMESPACE)]);
  });
}

/** Erases the copies whose sessions have ended, including those of an earlier leader. */
export async function eraseAbandoned(
  core: VaultCore,
  sessions: { has(id: string): boolean },
): Promise<void> {
  const erase = async (storage: StorageTransaction) => {
    if (storage.isKnownEmpty(area, [])) return;
    for await (const { path, value } of storage.walk(area, [])) {
      const note = decodeRecord<Note>(value);
      if (sessions.has(note.session)) continue;
      storage.delete(area, path);
      const namespace = fromHex(note.namespace);
      if (!core.records.barrier().hasNamespace(namespace)) continue;
      // A whole restore can bring back a note, and carry the finished copy forward.
      if (note.mount !== undefined) {
        if (!(await isMountIdInUse(storage, namespace, note.mount))) eraseMount(storage, note);
      } else if (!(await isNamespaceIdInUse(core, note.namespace)))
        scheduleErasure(storage, note.namespace, note.namespace, 'never-served');
    }
  };
  await core.runner.run(erase, { signal: AbortSignal.timeout(ERASE_MS) });
}

async function isNamespaceIdInUse(core: VaultCore, id: string): Promise<boolean> {
  using view = core.storage.view();
  for await (const { namespace } of stateMounts(view)) if (hex(namespace.uuid) === id) return true;
  return false;
}

function eraseMount(storage: StorageTransaction, { namespace, mount }: Scope): void {
  if (mount !== undefined)
    storage.deleteAll({ namespace: fromHex(namespace), mount: fromHex(mount) });
}

function pathOf({ namespace, mount = '' }: Scope): readonly string[] {
  return [namespace + mount];
}
