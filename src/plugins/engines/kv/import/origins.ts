import { StrongroomError } from '../../../../lib/index.ts';
import {
  MountRecords,
  pathSegments,
  type RecordKind,
  type MountRecords as Records,
  type WriteContext,
} from '../../../../vault/index.ts';

type MountContext = Pick<WriteContext, 'storage' | 'mount'>;
interface Origin {
  readonly mark: string;
}

/** How long the origin of a secret is retained after its last import. */
const RETENTION_MS = 365 * 86_400_000;

/**
 * Records the state of each imported secret, so that the next import can detect changes in this vault. The record
 * outlives the secret, so that an import does not restore what was deleted here.
 */
export class Origins {
  readonly record: RecordKind;
  readonly #records: Records<Origin>;

  /** @param kind the number of the records' kind. It is stored on disk, so never change it. */
  constructor(kind: number) {
    this.#records = new MountRecords(kind);
    this.record = {
      number: kind,
      inRestore: 'data',
      ended: async ({ mount, transact }, path) => {
        await transact((storage) => storage.delete(mount.area(kind), path));
      },
    };
  }

  /**
   * Rejects the import of a secret that has changed in this vault since its last import.
   * @param mark the hash of the secret's current state; undefined if it does not exist.
   * @throws StrongroomError `kv.changed-here`
   */
  requireSame(c: MountContext, path: string, mark: string | undefined): void {
    const origin = this.#records.read(c, ...pathSegments(path, 'path'));
    if (origin?.mark !== mark) throw changedHere(mark === undefined);
  }

  isImported(c: MountContext, path: string): boolean {
    return this.#records.read(c, ...pathSegments(path, 'path')) !== undefined;
  }

  note(c: MountContext & Pick<WriteContext, 'nowMs'>, path: string, mark: string): void {
    this.#records.write(c, pathSegments(path, 'path'), { mark }, c.nowMs + RETENTION_MS);
  }

  forget(c: MountContext, path: string): void {
    this.#records.delete(c, ...pathSegments(path, 'path'));
  }
}

export function changedHere(isGone: boolean): StrongroomError {
  return new StrongroomError(
    'kv.changed-here',
    `Cannot import the secret: it was ${isGone ? 'deleted' : 'changed'} here, and overwriting was not requested`,
  );
}
