import { isIP } from 'node:net';
import { createSecureContext, type SecureContext } from 'node:tls';
import { newKeyPair, type PrivateKey, softwareKey } from '../../formats/key-pairs/index.ts';
import {
  certificatePem,
  extendedKeyUsages,
  extensions,
  keyIdOf,
  noAltNames,
  orderedName,
  readCertificate,
  signCertificate,
  toPem,
} from '../../formats/x509/index.ts';
import { DAY_MS, type Random, RecentCache } from '../../lib/index.ts';
import {
  type BrokerAuthority,
  CLOCK_SKEW_MS,
  derOf,
  KEY_TYPE,
  serialNumber,
  signature,
} from './authority.ts';

const HOST_DAYS = 30;
const HOSTS_MAX = 1_000;

interface HostCertificate {
  readonly context: SecureContext;
  readonly renewMs: number;
}

/**
 * Issues the certificates that the broker shows to programs instead of the services' own. Nothing is written to a disk,
 * so an authority that isn't passed in ends with the process.
 */
export class Certificates {
  readonly caCert: string;
  readonly #random: Random;
  readonly #name: Buffer;
  readonly #caKey: PrivateKey;
  /** The key of all host certificates. One is enough, because this process answers for every host. */
  readonly #hostKey: PrivateKey;
  readonly #hostKeyPem: string;
  readonly #hosts = new RecentCache<string, HostCertificate>({ sizeMax: HOSTS_MAX });

  private constructor(options: {
    readonly random: Random;
    readonly name: Buffer;
    readonly caCert: string;
    readonly caKey: PrivateKey;
    readonly hostPkcs8: Uint8Array;
  }) {
    this.caCert = options.caCert;
    this.#random = options.random;
    this.#name = options.name;
    this.#caKey = options.caKey;
    this.#hostKey = softwareKey(options.hostPkcs8);
    this.#hostKeyPem = toPem(options.hostPkcs8, 'PRIVATE KEY');
  }

  static async create(random: Random, { caCert, caKey }: BrokerAuthority): Promise<Certificates> {
    return new Certificates({
      random,
      name: Buffer.from(readCertificate(derOf(caCert)).subject),
      caCert,
      caKey: softwareKey(derOf(caKey)),
      hostPkcs8: await newKeyPair(KEY_TYPE),
    });
  }

  /** @param host a name or an address, without brackets. */
  async contextFor(host: string): Promise<SecureContext> {
    const nowMs = Date.now();
    const known = this.#hosts.get(host);
    if (known !== undefined && nowMs < known.renewMs) return known.context;
    const cert = certificatePem(await this.#issue(host, nowMs));
    const context = createSecureContext({ key: this.#hostKeyPem, cert, minVersion: 'TLSv1.2' });
    this.#hosts.set(host, { context, renewMs: nowMs + (HOST_DAYS * DAY_MS) / 2 });
    return context;
  }

  #issue(host: string, nowMs: number): Promise<Buffer> {
    const { publicKey } = this.#hostKey;
    const names = isIP(host) === 0 ? { dns: [host] } : { ips: [host] };
    return signCertificate(
      {
        serial: serialNumber(this.#random),
        // Host names can be longer than a common name may be, so they are only in the extension.
        subject: orderedName(['organization', 'Strongroom broker']),
        publicKey,
        notBeforeMs: nowMs - CLOCK_SKEW_MS,
        notAfterMs: nowMs + HOST_DAYS * DAY_MS,
        extensions: extensions.present([
          extensions.ofNoAuthority(),
          extensions.keyUsage(['DigitalSignature']),
          extensions.extendedKeyUsage([extendedKeyUsages.ServerAuth]),
          extensions.altNames({ ...noAltNames, ...names }, true),
          extensions.subjectKeyId(keyIdOf(publicKey)),
          extensions.authorityKeyId(keyIdOf(this.#caKey.publicKey)),
        ]),
      },
      { name: this.#name, key: this.#caKey, signature },
    );
  }
}
