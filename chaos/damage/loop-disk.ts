import { execFile } from 'node:child_process';
import { chmod, mkdir, rename, stat } from 'node:fs/promises';
import { promisify } from 'node:util';
import type { HealPlan } from '../heal/heal-plan.ts';

const run = promisify(execFile);

/** A data directory on ext4 in a sparse file. That file has only what the kernel has sent to the device. */
export class LoopDisk implements AsyncDisposable {
  readonly #folder: string;
  readonly #image: string;

  private constructor(folder: string) {
    this.#folder = folder;
    this.#image = `${folder}.img`;
  }

  /** @returns undefined if this machine or user can't mount a loop device. */
  static async create(folder: string, healPlan: HealPlan): Promise<LoopDisk | undefined> {
    const disk = new LoopDisk(folder);
    await mkdir(folder, { recursive: true, mode: 0o700 });
    healPlan.add({
      id: folder,
      what: `unmount ${folder}`,
      kind: 'command',
      command: ['umount', '-l', folder],
    });
    try {
      await run('mkfs.ext4', ['-q', '-N', '2048', '-J', 'size=16', disk.#image, '4G']);
      await disk.#mount();
    } catch {
      healPlan.remove(folder);
      return undefined;
    }
    await chmod(folder, 0o700);
    return disk;
  }

  /** Discards what a killed node has not synced. */
  async cutPower(): Promise<void> {
    const copy = `${this.#image}.cut`;
    const changedAt = async () => (await stat(this.#image)).mtimeMs;
    // A copy that overlaps with a write is of no single moment.
    for (let before = 0; before !== (await changedAt()); ) {
      before = await changedAt();
      await run('cp', ['--sparse=always', this.#image, copy]);
    }
    await this[Symbol.asyncDispose]();
    await rename(copy, this.#image);
    await this.#mount();
  }

  async #mount(): Promise<void> {
    await run('mount', ['-o', 'loop,noinit_itable,commit=600', this.#image, this.#folder]);
  }

  /** The kernel releases the device with the mount. */
  async [Symbol.asyncDispose](): Promise<void> {
    await run('umount', ['-l', this.#folder]);
  }
}
