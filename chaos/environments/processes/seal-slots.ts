import { randomInt } from 'node:crypto';
import { mkdir, rename, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { findSoftHsm, initSoftHsmToken, type TokenAddress } from '../../../src/hsm/index.ts';
import { nativeFault } from '../../../src/lib/index.ts';
import type { NodeConfigInput } from '../../../src/server/config/index.ts';
import type { ClusterShape } from '../../scenario/scenario.ts';
import { wrongPinFor } from './wrong-pin.ts';

type Slots = NodeConfigInput['seal']['slots'];

/** Returns why this environment cannot provide this kind of seal, or undefined if it can. */
export function missingForSeal(seal: ClusterShape['seal']): string | undefined {
  switch (seal) {
    case 'dev':
      return undefined;
    case 'pkcs11':
      if (nativeFault('pkcs11') !== undefined)
        return `the seal "pkcs11" needs the PKCS#11 binding, but ${nativeFault('pkcs11')}`;
      return findSoftHsm() === undefined
        ? 'the seal "pkcs11" needs SoftHSM: apt-get install softhsm2'
        : undefined;
    case 'shamir':
      return 'the seal "shamir" needs people with shares: choose pkcs11 or dev on local processes';
  }
}

/** Returns the seal's tokens as settings for engines that sign with keys in the HSM. */
export function hsmsOf(slots: Slots): NonNullable<NodeConfigInput['hsms']> {
  return slots.flatMap((slot) => {
    if (slot.kind !== 'pkcs11') return [];
    const { kind: _, mechanism: __, allowLaxToken: ___, ...hsm } = slot;
    return [hsm];
  });
}

/** One SoftHSM token for a whole cluster, in a separate folder, and the nodes' PIN files. */
export class ClusterToken {
  readonly directory: string;
  readonly address: TokenAddress;
  readonly #pin: string;

  private constructor(directory: string, address: TokenAddress, pin: string) {
    this.directory = directory;
    this.address = address;
    this.#pin = pin;
  }

  static async create(folder: string): Promise<ClusterToken> {
    const directory = join(folder, 'softhsm');
    await mkdir(directory, { mode: 0o700 });
    const pin = String(randomInt(100_000_000, 1_000_000_000));
    const soPin = String(randomInt(100_000_000, 1_000_000_000));
    const address = await initSoftHsmToken({ directory, label: 'chaos', pin, soPin });
    return new ClusterToken(directory, address, pin);
  }

  /**
   * Returns a node's seal configuration. `link` is the token's address if the node uses a proxied connection. Such a
   * connection needs another kind of key, because p11-kit does not transmit AES-GCM parameters.
   */
  async slots(node: string, link?: TokenAddress): Promise<Slots> {
    await this.rightPin(node);
    const { module, label, environment } = link ?? this.address;
    return [
      {
        name: 'hsm',
        kind: 'pkcs11',
        module,
        token: label,
        ...(link === undefined ? {} : { mechanism: 'rsa-oaep-sha1' as const }),
        pinFile: this.#pinFile(node),
        ...(environment === undefined ? {} : { environment: { ...environment } }),
      },
    ];
  }

  /** Gives the node a wrong PIN, until `rightPin`. The real PIN only exists in this process's memory. */
  async wrongPin(node: string, clusterId: string): Promise<void> {
    await this.#writePin(node, await wrongPinFor(this.directory, clusterId, this.#pin));
  }

  rightPin(node: string): Promise<void> {
    return this.#writePin(node, this.#pin);
  }

  /** Removes the token, so sessions that are opened from now on don't find it. */
  async remove(): Promise<void> {
    await rename(join(this.directory, 'tokens'), join(this.directory, 'tokens.away'));
    await mkdir(join(this.directory, 'tokens'), { mode: 0o700 });
  }

  async restoreDisk(): Promise<void> {
    const away = join(this.directory, 'tokens.away');
    if ((await stat(away).catch(() => undefined)) === undefined) return;
    await rm(join(this.directory, 'tokens'), { recursive: true, force: true });
    await rename(away, join(this.directory, 'tokens'));
  }

  // Atomic (by renaming), because a node that read half a PIN would count it as a failed attempt.
  async #writePin(node: string, pin: string): Promise<void> {
    const file = this.#pinFile(node);
    await writeFile(`${file}.new`, `${pin}\n`, { mode: 0o400 });
    await rename(`${file}.new`, file);
  }

  #pinFile(node: string): string {
    return join(this.directory, `${node}.pin`);
  }
}
