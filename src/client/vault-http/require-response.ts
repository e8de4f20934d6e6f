import { hasCode, reportedError, StrongroomError } from '../../lib/index.ts';
import type { VaultResponse } from './vault-http.ts';

const LINE_BYTES_MAX = 200;

/**
 * Throws if the server has refused the request.
 * @param what the attempt, such as "Cannot read secret/app".
 * @returns the response.
 * @throws StrongroomError the server's own error. `details.status` is the status of the response.
 */
export function requireResponse(response: VaultResponse, what: string): VaultResponse {
  const { status, headers, body, bytes } = response;
  if (status < 400) return response;
  const why =
    errorsIn(body).map(inOneLine).join('; ') ||
    lineIn(bytes) ||
    (status === 404 ? 'not found' : 'no reason');
  const code = headers['x-strongroom-error'];
  throw reportedError({
    code: typeof code === 'string' ? code : status < 500 ? 'request.invalid' : 'node.internal',
    message: `${what}: ${why} (${status})`,
    details: { status, ...(rejectsToken(response) ? { isTokenInvalid: true } : {}) },
    http: status,
  });
}

/** Whether the token itself is invalid. In Vault's API, only the message distinguishes that from a policy's denial. */
export function rejectsToken({ status, body }: VaultResponse): boolean {
  return status === 403 && errorsIn(body).some((error) => error.includes('invalid token'));
}

/** Returns the error messages in the body of a refusal. */
export function errorsIn(body: unknown): readonly string[] {
  const errors = typeof body === 'object' && body !== null && 'errors' in body && body.errors;
  return Array.isArray(errors) ? errors.map(String) : [];
}

/** Joins an error of Vault into one line. Some are lists: "1 error occurred:", and then one line for each. */
function inOneLine(error: string): string {
  const [head = '', ...items] = error.trim().split(/\s*\n\s*(?:\* )?/);
  return (/^\d+ errors? occurred:$/.test(head) ? items : [head, ...items]).join('; ');
}

/**
 * Returns a short plain-text body, such as the message of a TLS server to a client without TLS. HTML pages of load
 * balancers are ignored.
 */
function lineIn(bytes: Uint8Array): string {
  const line = bytes.length > LINE_BYTES_MAX ? '' : Buffer.from(bytes).toString('utf8').trim();
  return /^[\w][^<>{}\n]*$/.test(line) ? line : '';
}

/** Whether the server has refused the request, so that a retry would be refused, too. */
export function isRefusal(error: unknown): boolean {
  if (!(error instanceof StrongroomError)) return false;
  if (hasCode(error, 'client.unreachable', 'request.deadline-exceeded')) return false;
  const status = Number(error.details['status'] ?? 0);
  return status >= 400 && status < 500 && status !== 429 && status !== 412;
}
