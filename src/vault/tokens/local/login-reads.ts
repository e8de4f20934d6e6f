import { createHash } from 'node:crypto';
import type { MountRef } from '../../records/mount-record.ts';
import type { LoginRead } from '../../records/token-record.ts';
import type { RecordArea, StorageTransaction, StorageView } from '../../storage/storage.ts';

/** What each method of a view depends on. A new method doesn't compile until it is listed. */
const DEPENDS_ON: Readonly<Record<string | symbol, 'record' | 'folder' | undefined>> = {
  get: 'record',
  read: 'record',
  has: 'record',
  revisionOf: 'record',
  list: 'folder',
  walk: 'folder',
  count: 'folder',
  isKnownEmpty: 'folder',
} satisfies Record<
  Exclude<keyof StorageView, symbol | 'revision' | 'preload' | 'isDiskSlow'> | 'revisionOf',
  'record' | 'folder'
>;

/** Records what an auth method reads. That includes its proof, whose reads are repeated in the transaction. */
export class LoginReads {
  readonly storage: StorageTransaction;
  readonly #reads = { record: new Map<string, LoginRead>(), folder: new Map<string, LoginRead>() };

  constructor(storage: StorageTransaction) {
    this.storage = new Proxy(storage, {
      get: (target, name) => {
        const member: unknown = Reflect.get(target, name);
        if (typeof member !== 'function') return member;
        return (area: RecordArea, path: readonly string[], ...rest: readonly unknown[]) => {
          const scope = DEPENDS_ON[name];
          if (scope !== undefined)
            this.#reads[scope].set(JSON.stringify([area.kind, path]), [area.kind, path]);
          return Reflect.apply(member, target, [area, path, ...rest]) as unknown;
        };
      },
    });
  }

  /** The records that matter; undefined if a whole folder does, because no request can wait to check one. */
  records(matters: (read: LoginRead) => boolean): readonly LoginRead[] | undefined {
    if ([...this.#reads.folder.values()].some(matters)) return undefined;
    return [...this.#reads.record.values()].filter(matters);
  }
}

/** A digest of a mount's tuning and these records. It covers plaintext, because a key rotation changes revisions. */
export function digestOfReads(
  storage: StorageView,
  mount: MountRef,
  reads: readonly LoginRead[],
): string {
  const digest = createHash('sha256').update(JSON.stringify(mount.tuning ?? {}));
  for (const [kind, path] of reads) {
    const bytes = storage.get(mount.area(kind), path);
    digest.update(`\n${bytes?.length ?? 'absent'}\n`).update(bytes ?? '');
  }
  return digest.digest('base64url');
}
