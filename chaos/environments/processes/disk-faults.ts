import { join } from 'node:path';
import type { Random } from '../../../src/lib/index.ts';
import type { DataPart, DiskControl, SyncChange } from '../fault-controls.ts';
import { DataCopies } from './data-copies.ts';
import type { DiskSpace } from './disk-space.ts';
import type { LocalCluster } from './local-cluster.ts';
import type { NodeFaults } from './node-faults.ts';
import type { NodeProcess } from './node-process.ts';

interface DiskParts {
  readonly local: LocalCluster;
  readonly faults: NodeFaults;
  readonly space: DiskSpace;
  readonly node: (name: string) => NodeProcess;
}

/** The data directories of local processes, and the results of their fsync calls. */
export class DiskFaults implements DiskControl {
  readonly #parts: DiskParts;
  readonly #copies: DataCopies;

  constructor(parts: DiskParts) {
    this.#parts = parts;
    this.#copies = new DataCopies(join(parts.local.folder, 'copies'), (name) => {
      const node = parts.node(name);
      // A copy of files that are still changing would be a state that no disk ever had.
      if (node.running) throw new Error(`${name} is running: its disk is left alone`);
      return node.dataDir;
    });
  }

  limit(layer: string, nodes: readonly string[], freeBytes: number): Promise<void> {
    return this.#parts.space.limit(layer, nodes, freeBytes);
  }

  unlimit(layer: string): Promise<void> {
    return this.#parts.space.unlimit(layer);
  }

  addSyncLayer(layer: string, nodes: readonly string[], change: SyncChange): Promise<void> {
    return this.#parts.faults.addSyncLayer(layer, nodes, change);
  }

  removeSyncLayer(layer: string): Promise<void> {
    return this.#parts.faults.removeSyncLayer(layer);
  }

  copyDisk(node: string, copy: string): Promise<void> {
    return this.#copies.copyDisk(node, copy);
  }

  restoreDisk(node: string, copy: string): Promise<void> {
    return this.#copies.restoreDisk(node, copy);
  }

  forget(node: string, copy: string): Promise<void> {
    return this.#copies.forget(node, copy);
  }

  flipBits(node: string, part: DataPart, bits: number, random: Random): Promise<string> {
    return this.#copies.flipBits(node, part, bits, random);
  }

  cutTail(node: string, part: DataPart, bytes: number): Promise<string> {
    return this.#copies.cutTail(node, part, bytes);
  }

  replace(node: string): Promise<void> {
    return this.#parts.local.replace(this.#parts.node(node));
  }
}
