import { createSecureContext, type SecureContext, type SecureContextOptions } from 'node:tls';

export interface ServerIdentity {
  /** The node's certificate and its chain, as PEM. */
  readonly certificate: string | Buffer;
  /** The certificate's private key, as PEM. */
  readonly privateKey: string | Buffer;
}

const minVersion = 'TLSv1.3';

/** A second certificate, which is presented only for a special server name (SNI, RFC 6066 3). */
export interface AsideIdentity {
  readonly serverName: string;
  readonly identity: ServerIdentity;
}

/**
 * The certificate and key of a port. They can be replaced while the port is in use, and open connections keep
 * the old ones.
 */
export class PortIdentity {
  readonly #listeners = new Set<(context: SecureContextOptions) => void>();
  #current: ServerIdentity;
  #aside: (AsideIdentity & { readonly context: SecureContext }) | undefined;

  constructor(identity: ServerIdentity, aside?: AsideIdentity) {
    this.#current = identity;
    if (aside !== undefined) this.replaceAside(aside);
  }

  /** The port's certificates and keys, for a worker process that must present the same. */
  get identities(): { readonly own: ServerIdentity; readonly aside: AsideIdentity | undefined } {
    const { serverName, identity } = this.#aside ?? {};
    const isSet = serverName !== undefined && identity !== undefined;
    return { own: this.#current, aside: isSet ? { serverName, identity } : undefined };
  }

  get context(): SecureContextOptions {
    return contextOf(this.#current);
  }

  /**
   * Returns the TLS context for a server name, or undefined if the name has no certificate of its own.
   * @returns undefined if the name has no identity of its own.
   */
  contextFor(serverName: string): SecureContext | undefined {
    return this.#aside?.serverName === serverName ? this.#aside.context : undefined;
  }

  replaceAside({ serverName, identity }: AsideIdentity): void {
    const context = createSecureContext(contextOf(identity));
    this.#aside = { serverName, identity, context };
    this.#changed();
  }

  replace(identity: ServerIdentity): void {
    this.#current = identity;
    this.#changed();
  }

  #changed(): void {
    for (const listener of this.#listeners) listener(this.context);
  }

  /** Calls a listener when the certificate is replaced. @returns a function that removes the listener. */
  onReplace(listener: (context: SecureContextOptions) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}

function contextOf({ certificate, privateKey }: ServerIdentity): SecureContextOptions {
  // Clients get no list of trusted authorities, because the auth method decides which certificates it trusts.
  return { minVersion, maxVersion: minVersion, cert: certificate, key: privateKey, ca: [] };
}
