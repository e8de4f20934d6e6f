import { mkdirSync } from 'node:fs';
import { open, readdir, rename, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import type { NodeConfigInput } from '../../../src/server/index.ts';
import type { BackupControl } from '../fault-controls.ts';

const EVERY_MS = 3_000;
/** Polling interval for new backups. It is short enough to damage one before its proof begins. */
const LOOK_MS = 10;
const SHARE = 'share';

/** Loads the server's backup code lazily, because few runs need it. */
const serverTools = () => import('../../../src/server/index.ts');

/**
 * Backup settings of every node. The path is relative to the node's configuration, which is in the node's own folder.
 */
export const backupsOfNodes: NonNullable<NodeConfigInput['backups']> = {
  to: `../${SHARE}/backups`,
  everyMs: EVERY_MS,
};

/** The directory that all nodes of a cluster share for their backups. */
export class BackupStore implements BackupControl {
  readonly address: string;
  readonly #share: string;
  readonly #away: string;
  #spoiling: { readonly end: AbortController; readonly done: Promise<void> } | undefined;
  #rounds = 0;

  /** @param folder the cluster's folder. */
  constructor(folder: string) {
    this.#share = join(folder, SHARE);
    this.#away = `${this.#share}.away`;
    this.address = join(this.#share, 'backups');
    mkdirSync(this.#share, { mode: 0o700 });
  }

  takeAway(): Promise<void> {
    return moved(this.#share, this.#away);
  }

  bringBack(): Promise<void> {
    return moved(this.#away, this.#share);
  }

  async corrupt(): Promise<void> {
    if (this.#spoiling !== undefined) return;
    const end = new AbortController();
    const known = new Set(await this.list());
    this.#spoiling = { end, done: this.#spoilNew(known, end.signal).finally(() => end.abort()) };
  }

  async spare(): Promise<void> {
    this.#spoiling?.end.abort();
    await this.#spoiling?.done;
    this.#spoiling = undefined;
  }

  async inspect(): Promise<string> {
    const { describeSnapshot } = await serverTools();
    const { name } = await this.find();
    // The node may have verified this backup just before it was damaged. The next whole round repairs that.
    const round = this.#rounds;
    while (this.#spoiling?.end.signal.aborted === false && this.#rounds < round + 2)
      await setTimeout(LOOK_MS);
    await describeSnapshot((await this.find(name)).bytes);
    return name;
  }

  async find(name = '') {
    const { findBackup } = await serverTools();
    return findBackup(join(this.address, name), {}, new AbortController().signal);
  }

  async removeLayers(): Promise<void> {
    await this.bringBack();
    await this.spare();
  }

  async #spoilNew(known: Set<string>, signal: AbortSignal): Promise<void> {
    const spoilt = new Set<string>();
    while (!signal.aborted) {
      for (const name of await this.list()) {
        if (known.has(name)) continue;
        known.add(name);
        await spoilOne(join(this.address, name));
        spoilt.add(name);
      }
      // On a busy machine, the node may have read a backup before it was damaged. A second flip repairs it.
      for (const name of await this.listVerified())
        if (spoilt.delete(name)) await spoilOne(join(this.address, name));
      this.#rounds += 1;
      await setTimeout(LOOK_MS);
    }
  }

  async listVerified(): Promise<readonly string[]> {
    const proofs = (await readdir(this.address).catch(() => [])).filter((name) =>
      name.endsWith('.proved'),
    );
    return proofs.map((name) => name.replace(/proved$/, 'snapshot'));
  }

  async list(): Promise<readonly string[]> {
    const names = await readdir(this.address).catch(() => []);
    return names.filter((name) => name.endsWith('.snapshot'));
  }
}

async function moved(from: string, to: string): Promise<void> {
  if ((await stat(from).catch(() => undefined)) !== undefined) await rename(from, to);
}

async function spoilOne(path: string): Promise<void> {
  await using file = await open(path, 'r+');
  const at = Math.floor((await file.stat()).size / 2);
  const byte = Buffer.alloc(1);
  await file.read(byte, 0, 1, at);
  byte.writeUInt8(byte.readUInt8() ^ 1);
  await file.write(byte, 0, 1, at);
}
