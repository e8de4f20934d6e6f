import { X509Certificate } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import { PortIdentity, type ServerIdentity } from '../../../api/index.ts';
import { type Clock, StrongroomError } from '../../../lib/index.ts';
import type { Logger, Metrics } from '../../../lib/telemetry/index.ts';
import { type NodeConfig, readNamedFile } from '../../config/index.ts';

type Files = NonNullable<NodeConfig['api']['tls']>;

export interface OwnCertificateDeps {
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
}

/**
 * The certificate that the configuration names for clients (`api.tls`). A renewal writes the two files in any order.
 * While they do not fit together, the previous certificate stays in use.
 */
export class OwnCertificate {
  readonly identity: PortIdentity;
  /** When the certificate in use expires. */
  endsAtMs = 0;
  readonly #files: Files;
  readonly #deps: OwnCertificateDeps;
  readonly #ends;
  /** The last content of the files, valid or not. */
  #seen: string;

  private constructor(files: Files, deps: OwnCertificateDeps, found: ServerIdentity) {
    this.#files = files;
    this.#deps = deps;
    this.#seen = textOf(found);
    this.identity = new PortIdentity(found);
    this.#ends = deps.metrics.gauge({
      name: 'strongroom_api_certificate_end_timestamp_seconds',
      help: 'When the certificate of api.tls expires.',
    });
    this.#reportExpiry(found);
  }

  /** @throws StrongroomError `config.unreadable`, `config.invalid` */
  static async open(files: Files, deps: OwnCertificateDeps): Promise<OwnCertificate> {
    return new OwnCertificate(files, deps, await readOwnCertificate(files));
  }

  /** Reloads the certificate from its files. Open connections are not affected. */
  async follow(): Promise<void> {
    const { log } = this.#deps;
    try {
      const found = await read(this.#files);
      if (textOf(found) === this.#seen) return;
      this.#seen = textOf(found);
      check(found, this.#files);
      this.identity.replace(found);
      this.#reportExpiry(found);
      log.info({}, 'Serving the new certificate of api.tls to clients');
    } catch (error) {
      if (!(error instanceof StrongroomError)) throw error;
      log.error({ error: error.message }, 'Kept the previous certificate of api.tls');
    }
  }

  #reportExpiry({ certificate }: ServerIdentity): void {
    const { clock, log } = this.#deps;
    this.endsAtMs = Date.parse(new X509Certificate(certificate).validTo);
    this.#ends.set(this.endsAtMs / 1000);
    if (this.endsAtMs > clock.wallMs()) return;
    log.warn({ file: this.#files.certificateFile }, 'The certificate of api.tls has expired');
  }
}

/** @throws StrongroomError `config.unreadable`, `config.invalid` */
export async function readOwnCertificate(files: Files): Promise<ServerIdentity> {
  const found = await read(files);
  check(found, files);
  return found;
}

async function read({ certificateFile, keyFile }: Files): Promise<ServerIdentity> {
  const [certificate, privateKey] = await Promise.all([
    readNamedFile(certificateFile, 'the certificate of api.tls'),
    readNamedFile(keyFile, 'the key of api.tls'),
  ]);
  return { certificate, privateKey };
}

/** @throws StrongroomError `config.invalid` */
function check({ certificate, privateKey }: ServerIdentity, files: Files): void {
  try {
    createSecureContext({ cert: certificate, key: privateKey });
  } catch (error) {
    const why = error instanceof Error && 'code' in error ? String(error.code) : 'no PEM';
    throw new StrongroomError(
      'config.invalid',
      `Cannot serve the certificate in ${files.certificateFile} with the key in ${files.keyFile}: ${why}; both must be PEM, belong together, and the key must have no passphrase`,
    );
  }
}

function textOf({ certificate, privateKey }: ServerIdentity): string {
  return `${String(certificate)}${String(privateKey)}`;
}
