import { X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import {
  noticeIn,
  outageAgeMs,
  requireResponse,
  type VaultHttp,
  type VaultHttpRequest,
  type VaultResponse,
} from '../../../client/vault-http/index.ts';
import { consistencyHeader, StrongroomError } from '../../../lib/index.ts';
import { certificatePartsOf, type Need, requestOf } from '../../templates/index.ts';
import { AbsentSecret, type Answer, deletionMsOf } from './found.ts';
import { type Mount, MountLookup } from './mount-lookup.ts';
import { leaseIn } from './renew-lease.ts';
import { revisionIn } from './revision.ts';

/** The fields of a response that matter here. */
interface VaultSecret {
  readonly lease_duration?: number;
  readonly data?: Readonly<Record<string, unknown>> | null;
}

interface ReadOptions {
  /** The revision of a reported change, which the response must include. */
  readonly since?: number | undefined;
  readonly retriesMax?: number | undefined;
}

/** How often a file that a template reads is checked. */
const FILE_EVERY_MS = 2_000;
const SECOND_MS = 1_000;
/** Part of the lifetime after which a secret that can't be renewed is replaced. */
const USED_PART = 0.9;
const CLOCK_ERROR_MS_MAX = 3_000;

/** Reads what a template needs, with the request for its kind. */
export class SecretReader {
  readonly #http: VaultHttp;
  readonly #mounts: MountLookup;

  constructor(http: VaultHttp) {
    this.#http = http;
    this.#mounts = new MountLookup(http);
  }

  /** @throws StrongroomError */
  async read(
    need: Need,
    token: string,
    signal: AbortSignal,
    { since = 0, retriesMax }: ReadOptions = {},
  ): Promise<Answer> {
    if (need.kind === 'file') return await fileAt(need.path);
    const mount = await this.#mounts.of(need, token);
    const request = requestOf(need, mount);
    let response = await this.#http.send({ ...request, token, signal, retriesMax });
    if (mayLack(response, since)) {
      const headers = consistencyHeader({ kind: 'linearizable' });
      response = await this.#http.send({ ...request, headers, token, signal });
    }
    const ageMs = outageAgeMs(noticeIn(response.headers));
    // Servers report an empty folder as missing.
    if (need.kind === 'list' && response.status === 404) return { found: {} };
    const followed = followedBy(request, mount, response);
    const secret = secretIn(response, `Cannot ${verbOf(request)} ${request.path}`, followed);
    const lease = leaseIn(secret, { token, path: request.path });
    if (need.kind === 'certificate') {
      // Its start doesn't count, because a role may backdate certificates by more than their TTL.
      const leftMs = expiryMsOf(secret, request.path) - serverTimeMs(response);
      return { found: secret, lease, goodForMs: leftMs * USED_PART };
    }
    if (lease !== undefined) return { found: secret, lease };
    if (mount.isKv) return { found: secret, followed, ageMs };
    // The schedule of a static role counts, too, because the server may refuse the watch.
    return {
      found: secret,
      goodForMs: goodForMs(secret, serverTimeMs(response)),
      followed,
      ageMs,
      isStaticLogin: followed !== undefined,
    };
  }
}

/** Whether a response may be older than a change, because the watch is at another node that had it earlier. */
function mayLack(response: VaultResponse, since: number): boolean {
  const revision = revisionIn(response);
  if (revision > 0) return revision < since;
  return since > 0 && response.status === 404 && noticeIn(response.headers).outage !== true;
}

function verbOf({ method }: VaultHttpRequest): string {
  return method === 'GET' ? 'read' : method === 'LIST' ? 'list' : 'write to';
}

/** The server's time, if this machine's clock is wrong. The header has only whole seconds. */
function serverTimeMs({ headers }: VaultResponse): number {
  const reportedMs = Date.parse(String(headers['date'])) + SECOND_MS;
  return Math.abs(reportedMs - Date.now()) > CLOCK_ERROR_MS_MAX ? reportedMs : Date.now();
}

function expiryMsOf(secret: VaultSecret, path: string): number {
  try {
    return Date.parse(new X509Certificate(certificatePartsOf(secret).Cert).validTo);
  } catch {
    // It is refused below.
  }
  throw new StrongroomError(
    'request.invalid',
    `${path} issues no certificate: pkiCert needs a path such as pki/issue/ROLE or pki/sign/ROLE`,
  );
}

async function fileAt(path: string): Promise<Answer> {
  try {
    return { found: await readFile(path), goodForMs: FILE_EVERY_MS };
  } catch (cause) {
    throw new StrongroomError('cli.file-unreadable', `Cannot read the file ${path}`, { cause });
  }
}

function secretIn(
  response: VaultResponse,
  what: string,
  followed: Answer['followed'],
): VaultSecret {
  if (response.status === 404) throw new AbsentSecret(`${what}: not found`, followed);
  const secret = (requireResponse(response, what).body ?? {}) as VaultSecret;
  // The server decides whether the time of deletion has come, because this machine's clock may be wrong.
  const hasValue = (secret.data?.['data'] ?? secret.data?.['subkeys'] ?? null) !== null;
  if (hasValue || deletionMsOf(secret) === Infinity) return secret;
  throw new AbsentSecret(`${what}: its newest version was deleted`, followed);
}

/** Returns how long a secret is valid. One without a lease can still contain its expiry. */
function goodForMs(
  { data, lease_duration: seconds = 0 }: VaultSecret,
  nowMs: number,
): number | undefined {
  const of = (name: string) => Number(data?.[name] ?? 0);
  const endsAtS = typeof data?.['certificate'] === 'string' ? of('expiration') : 0;
  if (endsAtS > 0) return Math.max(0, endsAtS * SECOND_MS - nowMs) * USED_PART;
  // A rotated value is read a second after its rotation is due.
  if (data?.['rotation_period'] !== undefined || data?.['rotation_schedule'])
    return (of('ttl') + 1) * SECOND_MS;
  const lifeS = of('secret_id_ttl') || seconds;
  return lifeS > 0 ? lifeS * SECOND_MS * USED_PART : undefined;
}

/** Returns where a secret's changes are reported. A fixed version is not watched, because it never changes. */
function followedBy(
  { method, path, query }: VaultHttpRequest,
  mount: Mount,
  response: VaultResponse,
): Answer['followed'] {
  const revision = revisionIn(response);
  // A server without revisions reports no rotations.
  if (!mount.isKv && revision === 0) return undefined;
  const name = watchedName(mount, path.slice(mount.path.length));
  if (method !== 'GET' || name === undefined || query?.['version'] !== undefined) return undefined;
  return { mount: mount.path.replace(/\/$/, ''), path: name, revision };
}

/** The name in a watch of the KV secret or static role at a path below its mount. */
function watchedName({ isKv, isKv2 }: Mount, inside: string): string | undefined {
  if (!isKv) return /^static-creds?\/([^/]+)$/.exec(inside)?.[1];
  return isKv2 ? /^data\/(.+)$/s.exec(inside)?.[1] : inside;
}
