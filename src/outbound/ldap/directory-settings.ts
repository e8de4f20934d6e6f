import { createPrivateKey, X509Certificate } from 'node:crypto';
import { areLocal, type LdapUrl, readLdapUrls } from '../../formats/connection-strings/index.ts';
import { invalidRequest } from '../../lib/index.ts';

/** The address of a directory, how to connect to it, and the account to use. */
export interface DirectorySettings {
  /** The directory's URLs, separated by commas. The first one that responds is used. */
  readonly url: string;
  /** The CAs that may issue the directory's certificate, in PEM; "" for those of this system. */
  readonly certificate: string;
  /** PEM of the client certificate. */
  readonly clientTlsCert: string;
  readonly clientTlsKey: string;
  readonly tlsMinVersion: string;
  readonly tlsMaxVersion: string;
  readonly starttls: boolean;
  readonly insecureTls: boolean;
  /** The account to log in with; "" for an anonymous connection. */
  readonly binddn: string;
  readonly bindpass: string;
  readonly connectionTimeoutMs: number;
  readonly requestTimeoutMs: number;
}

/** The valid URLs of a directory. No other one is ever used. */
export function directoriesOf({ url }: Pick<DirectorySettings, 'url'>): readonly LdapUrl[] {
  return readLdapUrls(url).filter((one) => one !== undefined);
}

export function urlsOf(settings: Pick<DirectorySettings, 'url'>): readonly string[] {
  return directoriesOf(settings).map(({ url }) => url);
}

/** Whether a connection's settings expose passwords on the network. Only a lenient node uses such a directory. */
export function isOpenToOthers(settings: DirectorySettings): boolean {
  return settings.insecureTls || isOpen(settings);
}

/** Warnings about insecure settings, which are accepted to ease the migration from an older server. */
export function warningsOfSettings(settings: DirectorySettings): readonly string[] {
  return [
    ...(settings.insecureTls
      ? ['insecure_tls: the certificate is not checked, so an impostor could learn all passwords']
      : []),
    ...(isOpen(settings)
      ? ['url: passwords are sent unencrypted; use ldaps://, or set starttls']
      : []),
  ];
}

/** Whether passwords would be sent unencrypted over the network (RFC 4513 5.1.3). */
function isOpen(settings: DirectorySettings): boolean {
  return !settings.starttls && !areLocal(directoriesOf(settings).filter((one) => !one.isSecure));
}

/**
 * Validates the settings of a connection to a directory.
 * @param isLenient accepts a directory whose identity cannot be verified.
 * @throws StrongroomError `request.invalid`
 */
export function checkSettings(settings: DirectorySettings, isLenient: boolean): void {
  if (settings.insecureTls && !isLenient)
    throw invalidRequest(
      'insecure_tls cannot be set: set the directory\'s CA certificate in "certificate"',
    );
  if (readLdapUrls(settings.url).includes(undefined))
    throw invalidRequest('url must look like "ldaps://directory.example"');
  if (isOpen(settings) && !isLenient)
    throw invalidRequest('a remote directory requires TLS: use ldaps://, or set starttls');
  if (!['tls10', 'tls11', 'tls12', 'tls13'].includes(settings.tlsMinVersion))
    throw invalidRequest("invalid 'tls_min_version': it must be tls12 or tls13");
  if (!['tls12', 'tls13'].includes(settings.tlsMaxVersion))
    throw invalidRequest("invalid 'tls_max_version': it must be tls12 or tls13");
  if (settings.tlsMinVersion === 'tls13' && settings.tlsMaxVersion === 'tls12')
    throw invalidRequest("'tls_max_version' must be greater than or equal to 'tls_min_version'");
  try {
    if (settings.certificate !== '') void new X509Certificate(settings.certificate);
  } catch {
    throw invalidRequest('failed to parse server tls cert: "certificate" must be in PEM');
  }
  const { clientTlsCert, clientTlsKey } = settings;
  if ((clientTlsCert === '') !== (clientTlsKey === ''))
    throw invalidRequest('both client_tls_cert and client_tls_key must be set');
  if (clientTlsCert !== '' && !isPair(clientTlsCert, clientTlsKey))
    throw invalidRequest(
      'client_tls_cert must be a certificate and client_tls_key its private key, both in PEM',
    );
}

function isPair(certificate: string, key: string): boolean {
  try {
    return new X509Certificate(certificate).checkPrivateKey(createPrivateKey(key));
  } catch {
    return false;
  }
}

/** The secrets among a directory's settings, and the values of `serverTrustOf` that they are bound to. */
export const directoryCredentials = {
  fields: ['bindpass', 'clientTlsKey'],
  boundTo: {
    urls: 'host',
    isEncrypted: 'tls',
    isVerified: 'tls',
    needsTls13: 'tls',
    allowsTls13: 'tls',
    plainUrls: 'host',
    ca: 'ca',
  },
} as const;

export type ServerSettings = Pick<
  DirectorySettings,
  'url' | 'starttls' | 'insecureTls' | 'tlsMinVersion' | 'tlsMaxVersion' | 'certificate'
>;

/** The values that decide who can get the password. */
export function serverTrustOf(settings: ServerSettings) {
  const urls = directoriesOf(settings);
  const usesTls = ({ isSecure }: LdapUrl) => settings.starttls || isSecure;
  return {
    urls: urls.map(({ server }) => server),
    plainUrls: urls.filter((one) => !usesTls(one)).map(({ url }) => url),
    isEncrypted: urls.every(usesTls),
    isVerified: !settings.insecureTls,
    needsTls13: settings.tlsMinVersion === 'tls13',
    allowsTls13: settings.tlsMaxVersion !== 'tls12',
    ca: urls.some(usesTls) && !settings.insecureTls ? settings.certificate : null,
  };
}
