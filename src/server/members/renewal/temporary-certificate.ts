import { rm } from 'node:fs/promises';
import { KeyedMutex, writeAtomically } from '../../../lib/index.ts';
import {
  createCertificateRequest,
  describeCertificate,
  hasExpired,
  type NodeTls,
  selfSigned,
  tlsPaths,
} from '../../cluster/certificates/index.ts';
import type { Needs } from '../../cluster/needs.ts';

/** By the expired certificate. A node that restarts in its process shows the same one, so that its clients can follow. */
const created = new Map<string, NodeTls>();

/**
 * Lets clients reach a sealed node whose certificate has expired, above all to enter shares. They must not accept the
 * expired one, because its key is on every old copy of the disk. So the node shows a certificate whose key is only in
 * its memory, and people fetch that from its machine.
 */
export class TemporaryCertificate {
  readonly #parts: Needs<'peers'>;
  readonly #isSealed: () => boolean;
  readonly #show: (tls: NodeTls) => void;
  readonly #mutex = new KeyedMutex();
  /** Undefined until the first update, which deletes the file of an earlier process. */
  #isShown: boolean | undefined;

  /** @param show replaces the node's certificate on the clients' port. */
  constructor(parts: Needs<'peers'>, isSealed: () => boolean, show: (tls: NodeTls) => void) {
    this.#parts = parts;
    this.#isSealed = isSealed;
    this.#show = show;
  }

  /** Shows the temporary certificate from when it is needed until the node's own is valid. */
  update(): Promise<void> {
    return this.#mutex.run('', async () => {
      const { config, peers, clock, log } = this.#parts;
      const file = tlsPaths(config.dataDir).temporary;
      const own = peers.tls();
      const isWanted =
        hasExpired(own.certificatePem, clock.wallMs()) && (this.#isShown || this.#isSealed());
      if (isWanted === this.#isShown) return;
      if (isWanted) {
        const temporary = await this.#create(own.certificatePem);
        // With the CA, the file also serves once the node has renewed its certificate.
        await writeAtomically(file, `${temporary.certificatePem}${own.caPem}`, 0o644);
        this.#show(temporary);
        log.warn(
          { file },
          'The certificate has expired. Until it is renewed, clients need this file as their CA',
        );
      } else {
        if (this.#isShown) this.#show(own);
        await rm(file, { force: true });
      }
      this.#isShown = isWanted;
    });
  }

  async #create(expiredPem: string): Promise<NodeTls> {
    const known = created.get(expiredPem);
    if (known !== undefined) return known;
    const name = `Strongroom node ${this.#parts.identity.node} with an expired certificate`;
    const { privateKeyPem } = await createCertificateRequest({ name });
    const { hosts } = describeCertificate(expiredPem);
    const certificatePem = await selfSigned(privateKeyPem, name, hosts);
    const temporary = { certificatePem, privateKeyPem, caPem: '' };
    created.clear();
    created.set(expiredPem, temporary);
    return temporary;
  }
}
