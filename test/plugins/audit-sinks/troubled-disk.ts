import { type FileHandle, open } from 'node:fs/promises';
import { type Deferred, deferred } from '../../../src/lib/index.ts';

/** Real files on a disk that can be full, or let a write hang. */
export class TroubledDisk {
  /** If set, a write stores its first 20 bytes and then fails. */
  isFull = false;
  #hanging: { readonly begun: Deferred<void>; readonly ended: Deferred<void> } | undefined;

  readonly open = async (path: string, flags: number, mode: number): Promise<FileHandle> => {
    const handle = await open(path, flags, mode);
    const write = handle.write.bind(handle);
    return Object.assign(handle, {
      write: async (bytes: Buffer, from: number, length: number) => {
        const hanging = this.#hanging;
        this.#hanging = undefined;
        hanging?.begun.resolve();
        await hanging?.ended.promise;
        if (!this.isFull) return await write(bytes, from, length);
        await write(bytes, from, Math.min(length, 20));
        throw Object.assign(new Error('ENOSPC: no space left on device'), { code: 'ENOSPC' });
      },
    });
  };

  /** The next write waits for `end`. */
  hang() {
    const hanging = { begun: deferred<void>(), ended: deferred<void>() };
    this.#hanging = hanging;
    return { begun: hanging.begun.promise, end: () => hanging.ended.resolve() };
  }
}
