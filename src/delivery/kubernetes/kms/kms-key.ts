/**
 * A transit key as Kubernetes sees it. The API server encrypts with one seed for as long as the key id stays the same,
 * so an id must stand for exactly one piece of key material, and must never return.
 *
 * - The id has the version's number and a fingerprint, made with the version's HMAC key. All providers compute the same
 *   id, and a number that is used again after a restore or a deletion has another one. No clock is involved.
 * - The id only changes to a higher version. The last one is stored in a file, so this also holds after a restart.
 *   Requests are linearizable, so any other change means that the vault has lost a version, which operators must know.
 * - The id is the associated data of its ciphertexts, so the vault refuses to decrypt them under any other id.
 */
import { createHash, randomBytes } from 'node:crypto';
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { invalidRequest, StrongroomError } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import type { TransitSession } from './transit-session.ts';

// Both are part of what clusters have stored in etcd, and must never change.
const KEY_ID = /^strongroom:v([1-9]\d*):[0-9a-f]{32}$/;
const FINGERPRINT_INPUT = 'strongroom kubernetes kms key id';

const LATEST = 0;

export class KmsKey {
  readonly #transit: TransitSession;
  readonly #idFile: string;
  readonly #log: Logger;
  #id: string | undefined;
  #checking: Promise<string> | undefined;

  /** @throws StrongroomError if the file is damaged. */
  constructor(transit: TransitSession, idFile: string, log: Logger) {
    this.#transit = transit;
    this.#idFile = idFile;
    this.#log = log;
    this.#id = existsSync(idFile) ? readFileSync(idFile, 'utf8').trim() : undefined;
    if (this.#id !== undefined && !KEY_ID.test(this.#id))
      throw new StrongroomError('config.invalid', `${idFile} contains no key id: delete it`);
  }

  /** Returns the id of the latest version, once that has encrypted and decrypted a random message. */
  check(): Promise<string> {
    // Concurrent callers share a check, so that a slow one cannot finish after a newer one.
    this.#checking ??= this.#check().finally(() => {
      this.#checking = undefined;
    });
    return this.#checking;
  }

  /** Encrypts with the version of the last successful check, even if the key has been rotated since. */
  async encrypt(plaintext: Buffer): Promise<{ readonly id: string; readonly ciphertext: string }> {
    const id = this.#id ?? (await this.check());
    // Transit would create a missing key if the policy allowed it.
    await this.#requireUnchanged(id);
    return { id, ciphertext: await this.#encrypt(id, plaintext) };
  }

  async decrypt(id: string, ciphertext: string): Promise<Buffer> {
    if (!KEY_ID.test(id) || !ciphertext.startsWith(`vault:v${versionOf(id)}:`))
      throw invalidRequest('Cannot decrypt: this provider did not issue the key id for this data');
    const request = { ciphertext, associated_data: btoa(id) };
    return Buffer.from(await this.#transit.call('decrypt', request), 'base64');
  }

  async #check(): Promise<string> {
    const id = await this.#idOf(LATEST);
    const previous = this.#id;
    if (previous !== undefined && id !== previous && versionOf(id) <= versionOf(previous))
      throw lostVersion(previous);
    const probe = randomBytes(32);
    const decrypted = await this.decrypt(id, await this.#encrypt(id, probe));
    if (!decrypted.equals(probe))
      throw new StrongroomError('node.internal', 'The vault decrypted a test message wrongly');
    if (id === previous) return id;
    writeFileSync(`${this.#idFile}.new`, `${id}\n`, { flush: true });
    renameSync(`${this.#idFile}.new`, this.#idFile);
    this.#id = id;
    this.#log.info({ keyId: id }, 'Using a new version of the key');
    return id;
  }

  async #encrypt(id: string, plaintext: Buffer): Promise<string> {
    const ciphertext = await this.#transit.call('encrypt', {
      plaintext: plaintext.toString('base64'),
      associated_data: btoa(id),
      key_version: versionOf(id),
    });
    // The key may have been replaced since its id was computed.
    await this.#requireUnchanged(id);
    return ciphertext;
  }

  async #requireUnchanged(id: string): Promise<void> {
    if ((await this.#idOf(versionOf(id))) !== id) throw lostVersion(id);
  }

  async #idOf(version: number): Promise<string> {
    const request = { input: btoa(FINGERPRINT_INPUT), key_version: version };
    const [, tag = '', hmac = ''] = (await this.#transit.call('hmac', request)).split(':');
    return `strongroom:${tag}:${createHash('sha256').update(hmac).digest('hex').slice(0, 32)}`;
  }
}

function versionOf(id: string): number {
  return Number(KEY_ID.exec(id)?.[1]);
}

function lostVersion(id: string): StrongroomError {
  return invalidRequest(
    `The vault has lost the key ${id}, by a restore or a deletion. Do not restart the API servers. ` +
      `Restore a newer backup, or rotate the key to version ${versionOf(id) + 1} and rewrite all Secrets`,
  );
}
