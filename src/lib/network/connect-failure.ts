/** Why an attempt to connect failed. */
export interface ConnectFailure {
  readonly why: string;
  /** Waiting does not help: an operator has to change an address, a certificate or a setting. */
  readonly isLasting: boolean;
}

const UNTRUSTED =
  'its certificate is not issued by a trusted CA: provide the certificate of its CA';

/** Error texts and codes of Node, OpenSSL, gRPC and drivers, and what they mean to the caller. */
const PERMANENT: readonly (readonly [RegExp, string])[] = [
  [/ERR_TLS_CERT_ALTNAME_INVALID/, 'its certificate is not valid for this address'],
  [/self.signed|unable.to.(?:get|verify)|certificate verify failed/i, UNTRUSTED],
  [/certificate required/, 'it requires a node certificate: that is the port for other nodes'],
  [
    /^EPERM$/,
    'it has an address that this node may not connect to: check the firewall and, for an engine or auth method, rotation.allowAddresses',
  ],
  [/^EPERM_PROFILE$/, "its address is not among the networks of the tenant's profile"],
  [/wrong.version.number|packet length|NO_SSL_SUPPORT/i, 'it does not speak TLS'],
];
const PASSING: readonly (readonly [RegExp, string])[] = [
  // A new CA has the name of the old one, and its file may be about to arrive.
  [/cert\w*.signature.failure/i, UNTRUSTED],
  [/ECONNREFUSED/, 'the connection was refused'],
  [
    /ENOTFOUND|EAI_AGAIN|Name resolution failed|Cannot find the address/,
    'its host name cannot be resolved',
  ],
  [/EHOSTUNREACH|ENETUNREACH|ETIMEDOUT/, 'there is no route to it'],
  [
    /CERT_HAS_EXPIRED|certificate has expired/,
    'its certificate has expired: was it renewed, and is the clock of this machine right?',
  ],
  [
    /CERT_NOT_YET_VALID|certificate is not yet valid/,
    'its certificate is not valid yet: are the clocks of both machines right?',
  ],
];

/** Classifies the error text of a failed connection attempt; undefined if the text is unknown. */
export function connectFailureIn(text: string): ConnectFailure | undefined {
  for (const [reasons, isLasting] of [
    [PERMANENT, true],
    [PASSING, false],
  ] as const) {
    const why = reasons.find(([pattern]) => pattern.test(text))?.[1];
    if (why !== undefined) return { why, isLasting };
  }
  return undefined;
}

/** Why a connection ended without a response. A port that requires TLS may close a plaintext connection silently. */
export function whyLost(error: Error, isPlaintext: boolean): string {
  if (codeIn(error) !== 'ECONNRESET') return error.message;
  const why = 'it closed the connection without a response';
  return isPlaintext ? `${why}; if it requires TLS, use https://` : why;
}

/** Why a server did not respond, without the driver's own text, which may contain what was sent. */
export function whyNoResponse(error: unknown): string {
  const code = codeIn(error);
  if (code === undefined) return 'the request timed out';
  return `${connectFailureIn(code)?.why ?? 'it cannot be reached'} (${code})`;
}

/** The error code of Node or a driver for a wrong address or certificate. */
function codeIn(error: unknown): string | undefined {
  const { code, errors, cause } = (error ?? {}) as Readonly<Record<string, unknown>>;
  if (typeof code === 'string' && /^[A-Z_\d]+$/.test(code) && code !== 'ABORT_ERR') return code;
  // If a name has several addresses, there is an error for each.
  const inside = Array.isArray(errors) ? errors[0] : cause;
  return inside === undefined ? undefined : codeIn(inside);
}
