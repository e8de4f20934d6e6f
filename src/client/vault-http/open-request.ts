/**
 * One request to Vault's HTTP API. `VaultHttp` adds retries for programs, and `strongroom vault` adds the redirects and
 * messages of Vault's own command line.
 */
import { type ClientRequest, type IncomingMessage, request as plainRequest } from 'node:http';
import { type RequestOptions, request as secureRequest } from 'node:https';

export const RESPONSE_BYTES_MAX = 64 * 1024 * 1024;

export interface RequestSteps {
  /** Writes the body, and ends the request. It may also destroy the request, such as after a timeout. */
  readonly write: (request: ClientRequest) => unknown;
  /** Creates the error for a request without a response. Unless `isSent`, no server has received it. */
  readonly failure: (cause: Error, isSent: boolean) => Error;
}

/** Sends a request, and resolves when its response begins. A later failure becomes the error of the response's body. */
export function openRequest(
  url: URL,
  options: RequestOptions,
  { write, failure }: RequestSteps,
): Promise<IncomingMessage> {
  const isSecure = url.protocol === 'https:';
  return new Promise((resolve, reject) => {
    let isSent = false;
    let response: IncomingMessage | undefined;
    const request = (isSecure ? secureRequest : plainRequest)(url, options, (begun) => {
      response = begun;
      resolve(begun);
    });
    request.on('socket', (socket) => {
      const connected = () => {
        isSent = true;
      };
      if (!socket.connecting) connected();
      else socket.once(isSecure ? 'secureConnect' : 'connect', connected);
    });
    request.on('error', (error) => {
      if (response === undefined) reject(failure(error, isSent));
      // A complete response still counts if only the upload has failed. But destroying a request drops what is unread.
      else if (!response.complete || request.destroyed) response.destroy(error);
    });
    write(request);
  });
}

/** The path of a URL, from a path below `/v1/`. */
export function apiPath(path: string): string {
  return `/v1/${path.split('/').map(encodeURIComponent).join('/')}`;
}

/** The headers that say who sends a request. Empty values are left out. */
export function callerHeaders({
  token = '',
  namespace = '',
  consumer = '',
}): Record<string, string> {
  return {
    'x-vault-request': 'true',
    ...(token === '' ? {} : { 'x-vault-token': token }),
    ...(namespace === '' ? {} : { 'x-vault-namespace': namespace }),
    ...(consumer === '' ? {} : { 'x-strongroom-consumer': consumer }),
  };
}

/** The headers of a JSON body. They have its length, because Node would omit it for a DELETE, and the server would ignore the body. */
export function bodyHeaders(method: string, body: string | Uint8Array | undefined) {
  if (body === undefined) return {};
  const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
  return { 'content-type': type, 'content-length': Buffer.byteLength(body) };
}
