import { X509Certificate } from 'node:crypto';
import {
  compareTexts,
  GoMap,
  GoStruct,
  goFunction,
  NO_LIST,
  Numeral,
  textOfBytes,
  type Value,
} from '../../formats/go-template/index.ts';
import { plainNumber } from '../../lib/index.ts';

type Body = Readonly<Record<string, unknown>>;

/** Half of a surrogate pair, which Go reads as an unknown character. */
const HALF = /\p{Surrogate}/gu;
const DEPTH_MAX = 400;

/** A response of a server, with each number as the server wrote it. @throws RangeError */
function valueOfResponse(body: unknown, depth = 0): Value {
  if (depth > DEPTH_MAX) throw new RangeError('a response is nested too deeply');
  if (body === null || body === undefined) return undefined;
  if (typeof body === 'number') return new Numeral(String(body));
  if (typeof body === 'boolean') return body;
  if (typeof body === 'string') {
    const plain = plainNumber(body);
    return plain !== body ? new Numeral(String(plain)) : body.replace(HALF, '\ufffd');
  }
  if (Array.isArray(body)) return body.map((item) => valueOfResponse(item, depth + 1));
  return new GoMap(
    Object.entries(body).map(([name, item]) => [name, valueOfResponse(item, depth + 1)] as const),
  );
}

const FIELDS = ['request_id', 'lease_id', 'lease_duration', 'renewable', 'data'];
const MORE_FIELDS = ['warnings', 'auth', 'wrap_info'];

/** The response to a read or a write, as templates see it. */
export function secretOf(label: string, response: unknown): GoStruct {
  const payload = bodyOf(response);
  // Some responses, such as that of sys/health, are only data.
  const isWhole = [...FIELDS, ...MORE_FIELDS].some((name) => Boolean(payload[name]));
  const body = isWhole ? payload : { data: payload };
  const seconds = Number(body['lease_duration'] ?? 0);
  return new GoStruct(label, {
    RequestID: textIn(body, 'request_id'),
    LeaseID: textIn(body, 'lease_id'),
    LeaseDuration: BigInt(Number.isSafeInteger(seconds) ? seconds : 0),
    Renewable: body['renewable'] === true,
    Data: valueOfResponse(body['data'] ?? {}),
    Warnings: valueOfResponse(body['warnings']) ?? NO_LIST,
    Auth: authOf(label, body['auth']),
    WrapInfo: wrapOf(label, body['wrap_info']),
  });
}

function authOf(label: string, auth: unknown): Value {
  if (auth === null || auth === undefined) return undefined;
  const body = bodyOf(auth);
  return new GoStruct(label, {
    ClientToken: textIn(body, 'client_token'),
    Accessor: textIn(body, 'accessor'),
    Policies: valueOfResponse(body['policies'] ?? []),
    Metadata: valueOfResponse(body['metadata'] ?? {}),
    LeaseDuration: BigInt(Number(body['lease_duration'] ?? 0)),
    Renewable: body['renewable'] === true,
  });
}

function wrapOf(label: string, info: unknown): Value {
  if (info === null || info === undefined) return undefined;
  const body = bodyOf(info);
  return new GoStruct(label, {
    Token: textIn(body, 'token'),
    TTL: BigInt(Number(body['ttl'] ?? 0)),
    CreationTime: textIn(body, 'creation_time'),
    WrappedAccessor: textIn(body, 'wrapped_accessor'),
  });
}

/** The names in a folder. Empty if the response has no body. */
export function namesOf(response: unknown): Value {
  const { keys } = bodyOf(bodyOf(response)['data']);
  return Array.isArray(keys) && keys.length > 0 ? keys.map(String).sort(compareTexts) : NO_LIST;
}

export function textOfFile(content: unknown): string {
  if (content instanceof Uint8Array) return textOfBytes(content);
  return typeof content === 'string' ? content : '';
}

const PEM = /-----BEGIN ([A-Z0-9 ]+)-----[^-]*-----END \1-----/g;

/** What `pkiCert` returns. Each text is PEM, or empty. */
type CertificateParts = { Cert: string; Key: string; CA: string; CAChain: string[] };

/** @throws TypeError if it is not a certificate. */
export function certificateOf(label: string, response: unknown): GoStruct {
  const certificate: GoStruct = new GoStruct(label, certificatePartsOf(response), {
    Data: goFunction([], () => certificate),
  });
  return certificate;
}

/**
 * A certificate with its CAs, and its key unless a CSR was signed, from a response of the PKI engine or a text.
 * @throws TypeError if it is not a certificate.
 */
export function certificatePartsOf(response: unknown): CertificateParts {
  const found = { Cert: '', Key: '' };
  const authorities = new Set<string>();
  for (const [pem, kind = ''] of pemsIn(response).matchAll(PEM)) {
    const text = `${pem.replaceAll('\r', '')}\n`;
    if (kind.endsWith('PRIVATE KEY')) found.Key = text;
    else if (isAuthority(text)) authorities.add(text);
    else found.Cert = text;
  }
  const chain = [...authorities];
  // The certificate that was signed may be that of a CA.
  found.Cert ||= chain.shift() ?? '';
  return { ...found, CA: chain[0] ?? '', CAChain: chain };
}

function pemsIn(response: unknown): string {
  if (typeof response === 'string' || response instanceof Uint8Array) return textOfFile(response);
  const data = bodyOf(bodyOf(response)['data']);
  const chain = data['ca_chain'];
  return [
    data['certificate'],
    data['private_key'],
    data['issuing_ca'],
    ...(Array.isArray(chain) ? chain : []),
  ]
    .filter((item) => typeof item === 'string')
    .join('\n');
}

function isAuthority(pem: string): boolean {
  try {
    return new X509Certificate(pem).ca;
  } catch {
    throw new TypeError('the response is not a certificate');
  }
}

function textIn(body: Body, name: string): string {
  const value = body[name];
  return typeof value === 'string' ? value : '';
}

function bodyOf(value: unknown): Body {
  return typeof value === 'object' && value !== null ? (value as Body) : {};
}
