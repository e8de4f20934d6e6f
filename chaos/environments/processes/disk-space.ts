import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmdirSync } from 'node:fs';
import { mkdir, statfs } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** Size of a disk that is not meant to fill up. A tmpfs only uses as much memory as it contains. */
const DISK_BYTES = 2 * 1024 ** 3;
const PAGE_BYTES = 4_096;
const SHRINKS_MAX = 50;

/** Returns why a node's disk cannot be filled on this machine, or undefined if it can. */
export function missingForFullDisk(): string | undefined {
  if (process.platform !== 'linux') return 'a full disk needs Linux';
  const probe = mkdtempSync(join(tmpdir(), 'strongroom-mount-'));
  try {
    mount(probe, DISK_BYTES);
    unmount(probe);
    return undefined;
  } catch {
    return 'a full disk needs the right to mount a small tmpfs: run as root';
  } finally {
    rmdirSync(probe);
  }
}

/** Gives each node's disk a separate file system, whose size can change while it is in use. */
export class DiskSpace {
  readonly #folders = new Map<string, string>();
  readonly #layers = new Map<
    string,
    { readonly nodes: readonly string[]; readonly free: number }
  >();

  /** @throws Error if the file system cannot be mounted. */
  async mount(node: string, folder: string): Promise<void> {
    await mkdir(folder, { recursive: true, mode: 0o700 });
    mount(folder, DISK_BYTES);
    this.#folders.set(node, folder);
  }

  /**
   * Limits the free space to this many bytes, rounded to pages. Existing data always stays.
   * @throws RangeError for an invalid number of bytes.
   */
  async limit(layer: string, nodes: readonly string[], free: number): Promise<void> {
    if (!(free >= 0 && free <= DISK_BYTES)) throw new RangeError(`No disk has ${free} bytes free`);
    const before = this.#layers.get(layer)?.nodes ?? [];
    this.#layers.set(layer, { nodes, free });
    await this.#apply([...before, ...nodes]);
  }

  async unlimit(layer: string): Promise<void> {
    const before = this.#layers.get(layer)?.nodes ?? [];
    this.#layers.delete(layer);
    await this.#apply(before);
  }

  async removeLayers(): Promise<void> {
    for (const layer of this.#layers.keys()) await this.unlimit(layer);
  }

  /**
   * Unmounts all disks, which deletes their data. The unmount is lazy, so a process that is still exiting does not
   * block it.
   * @returns the nodes that had these disks.
   */
  unmountAll(): readonly string[] {
    const nodes = [...this.#folders.keys()];
    for (const folder of this.#folders.values()) unmount(folder);
    this.#folders.clear();
    return nodes;
  }

  async #apply(nodes: readonly string[]): Promise<void> {
    for (const node of new Set(nodes)) {
      const folder = this.#folders.get(node);
      if (folder === undefined) throw new Error(`The disk of ${node} is not one of ours`);
      const limits = [...this.#layers.values()].filter((layer) => layer.nodes.includes(node));
      const free = Math.min(...limits.map((layer) => layer.free));
      if (Number.isFinite(free)) await shrink(folder, free);
      else resize(folder, DISK_BYTES);
    }
  }
}

/** Shrinks the file system. Retries, because the node keeps writing and a size below the used space is refused. */
async function shrink(folder: string, free: number): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    const { blocks, bfree, bsize } = await statfs(folder);
    // At least one page, because a tmpfs with size 0 has no limit.
    const size = Math.max(PAGE_BYTES, (blocks - bfree) * bsize + free);
    try {
      resize(folder, size);
      return;
    } catch (error) {
      if (attempt === SHRINKS_MAX) throw error;
    }
  }
}

function resize(folder: string, bytes: number): void {
  run('mount', '-o', `remount,size=${bytes}`, folder);
}

function mount(folder: string, bytes: number): void {
  run('mount', '-t', 'tmpfs', '-o', `size=${bytes},mode=700`, 'strongroom-chaos', folder);
}

function unmount(folder: string): void {
  run('umount', '-l', folder);
}

function run(program: string, ...args: readonly string[]): void {
  const { status, stderr, error } = spawnSync(program, args, { encoding: 'utf8' });
  if (error !== undefined) throw error;
  if (status !== 0) throw new Error(`${program} ${args.join(' ')}: ${stderr.trim()}`);
}
