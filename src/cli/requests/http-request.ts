import type { IncomingHttpHeaders } from 'node:http';
import type { Notice } from '../../client/index.ts';
import {
  errorsIn,
  noticeIn,
  VaultHttp,
  type VaultResponse,
} from '../../client/vault-http/index.ts';
import {
  afterUnknownOutcome,
  errorMessage,
  hasCode,
  reportedError,
  requireRecentNode,
  StrongroomError,
  versionInVaultVersion,
} from '../../lib/index.ts';
import type { PathRequest, Target } from '../io.ts';
import { notInBody } from '../output/notices.ts';

/** The hint for the most common mistake in paths: leaving out "data/" or "metadata/" for a KV secret. */
const VERSIONED =
  'secrets are at MOUNT/data/PATH and are listed at MOUNT/metadata/; "strongroom kv" adds these parts for you';

/**
 * Sends a request to the first node that answers. It is not repeated once a node may have received it.
 *
 * @returns the body as text, or "" if there is none.
 * @throws StrongroomError `client.unreachable`, or the cluster's refusal.
 */
export async function requestPath(
  target: Target,
  request: PathRequest,
  signal: AbortSignal,
  onNotice?: (notice: Notice) => void,
): Promise<string> {
  let failure: StrongroomError | undefined;
  for (const address of target.addresses) {
    try {
      return await requestFrom(address, target, request, signal, onNotice);
    } catch (error) {
      if (!(error instanceof StrongroomError) || !mayTryAnother(error, request)) throw error;
      failure = error;
    }
  }
  throw failure ?? new StrongroomError('client.unreachable', 'No address is configured');
}

/** Whether a failed request may go to another node. A write may only if it certainly did nothing. */
function mayTryAnother(error: StrongroomError, request: PathRequest): boolean {
  if (isRead(request)) return error.traits.retry === 'other-node';
  if (error.details['mayBeApplied'] === true) return false;
  return hasCode(
    error,
    'client.unreachable',
    'seal.sealed',
    'node.stopping',
    'node.too-old',
    'raft.no-leader',
  );
}

function isRead({ method }: Pick<PathRequest, 'method'>): boolean {
  return method === 'GET' || method === 'LIST';
}

async function requestFrom(
  address: string,
  target: Target,
  { body, reason, wrapTtlMs, ...request }: PathRequest,
  signal: AbortSignal,
  onNotice: ((notice: Notice) => void) | undefined,
): Promise<string> {
  using node = new VaultHttp({
    addresses: [`${target.insecurePlaintext ? 'http' : 'https'}://${address}`],
    ca: target.ca,
    sni: target.serverName,
    ...target.client,
    token: target.token,
    namespace: target.namespace,
    consumer: target.consumer,
    consistency: target.consistency,
    timeoutMs: target.deadlineMs,
  });
  if (!isRead(request)) await refuseOldNode(node, address, signal);
  const response = await node.send({
    ...request,
    body: body === undefined ? undefined : Buffer.from(body),
    headers: {
      ...(reason === undefined ? {} : { 'x-strongroom-reason': encodeURIComponent(reason) }),
      ...(wrapTtlMs === undefined ? {} : { 'x-vault-wrap-ttl': Math.ceil(wrapTtlMs / 1_000) }),
    },
    signal,
  });
  if (response.status >= 300) throw refusal(response, request.path);
  const text = response.bytes.toString('utf8');
  const { warning, ...age } = noticeIn(response.headers);
  onNotice?.(text === '' ? age : { ...age, warning: notInBody(warning, response.body) });
  return text || warningIn(response.headers);
}

/**
 * Asks for the node's version on the connection that the write will use. Vault, OpenBao and proxies report none of ours.
 * @throws StrongroomError `node.too-old`, or `client.unreachable` because the write was not sent.
 */
async function refuseOldNode(node: VaultHttp, address: string, signal: AbortSignal): Promise<void> {
  const status = { method: 'GET', path: 'sys/seal-status', token: '', namespace: '' } as const;
  const { bytes } = await node.send({ ...status, signal }).catch((cause: unknown) => {
    if (!hasCode(cause, 'request.deadline-exceeded')) throw cause;
    const message = `Cannot read the version of ${address}: ${errorMessage(cause)}`;
    throw new StrongroomError('client.unreachable', message, { cause });
  });
  const version = versionInVaultVersion(bytes.toString('utf8'));
  if (version !== undefined) requireRecentNode(address, version);
}

/** Returns the warning header of a response without a body, as the JSON that other warnings come in. */
function warningIn({ 'x-strongroom-warning': warning }: IncomingHttpHeaders): string {
  return typeof warning === 'string'
    ? JSON.stringify({ warnings: [decodeURIComponent(warning)] })
    : '';
}

function refusal({ status, headers, body }: VaultResponse, path: string): StrongroomError {
  const { 'x-strongroom-error': code, 'x-strongroom-refusal': id } = headers;
  const errors = errorsIn(body);
  const why =
    errors.length > 0 ? errors.map((error) => error.trim()).join('; ') : `nothing found at ${path}`;
  const mayBeVersioned = status === 404 && /^(?:kv|request|mount)\.|^$/.test(String(code ?? ''));
  const error = reportedError({
    code: typeof code === 'string' ? code : status < 500 ? 'request.invalid' : 'node.internal',
    message: `The request failed (${status}): ${why}${mayBeVersioned ? `; ${VERSIONED}` : ''}`,
    details: typeof id === 'string' ? { refusal: id } : {},
    http: status,
  });
  // A node replaces a status that invites retries if the write may have been executed.
  return status === 409 && error.traits.http !== 409 && error.traits.retry !== 'never'
    ? afterUnknownOutcome(error)
    : error;
}
