import { request as httpRequest, type IncomingMessage } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { isIP } from 'node:net';
import { readBody, utf8Text, withBrackets, withoutBrackets } from '../../../../../lib/index.ts';
import { AcmeProblem } from '../problem.ts';
import type { Challenged, ChallengeLimits } from './challenged.ts';

const REDIRECTS_MAX = 10;
const BODY_BYTES_MAX = 1_024;

/** Validates an http-01 challenge by fetching its file from the client's web server (RFC 8555 8.3). */
export async function checkHttp(request: Challenged, reach: ChallengeLimits): Promise<void> {
  const { httpPort } = reach.outside;
  const { value } = request.identifier;
  const host = withBrackets(value);
  let url = new URL(`http://${host}:${httpPort}/.well-known/acme-challenge/${request.token}`);
  for (let redirects = 0; redirects <= REDIRECTS_MAX; redirects++) {
    const { body, location } = await fetchFrom(url, request.dnsResolver, reach);
    if (location === undefined) {
      // Trailing white space, such as a line break, is allowed.
      if (body.trimEnd() === request.keyAuthorization) return;
      throw new AcmeProblem(
        'unauthorized',
        `${url.href} does not return the expected key authorization`,
      );
    }
    url = redirected(url, location, reach);
  }
  throw new AcmeProblem('connection', `There are more than ${REDIRECTS_MAX} redirects`);
}

/**
 * Follows redirects only to the ports of web servers, because an unauthenticated client chooses the address.
 * @throws AcmeProblem
 */
function redirected(from: URL, location: string, { outside }: ChallengeLimits): URL {
  const url = URL.canParse(location, from.href) ? new URL(location, from) : undefined;
  const port = Number(url?.port || (url?.protocol === 'https:' ? 443 : 80));
  const isFit =
    (url?.protocol === 'http:' && [80, outside.httpPort].includes(port)) ||
    (url?.protocol === 'https:' && [443, outside.tlsPort].includes(port));
  if (url === undefined || !isFit || url.username !== '')
    throw new AcmeProblem(
      'connection',
      `${from.href} redirects to a port or scheme that is not allowed`,
    );
  return url;
}

async function fetchFrom(url: URL, resolver: string, { outside, signal }: ChallengeLimits) {
  const address = await outside.addressOf(withoutBrackets(url.hostname), resolver, signal);
  const send = url.protocol === 'https:' ? httpsRequest : httpRequest;
  return await new Promise<{ readonly body: string; readonly location: string | undefined }>(
    (resolve, reject) => {
      const fail = (why: string) =>
        reject(new AcmeProblem('connection', `Cannot fetch ${url.href}: ${why}`));
      const outgoing = send(
        url,
        {
          agent: false,
          headers: { 'user-agent': 'strongroom-acme', accept: '*/*' },
          // The certificate is not verified, because a server whose name is not proven yet can't be expected to have a
          // valid one.
          rejectUnauthorized: false,
          lookup: (_host, options, done) => {
            const family = isIP(address);
            if (options.all === true) done(null, [{ address, family }]);
            else done(null, address, family);
          },
        },
        (response) => void bodyOf(response).then(resolve, (error: Error) => fail(error.message)),
      );
      const cancel = () => outgoing.destroy(new Error('cancelled'));
      signal.addEventListener('abort', cancel, { once: true });
      outgoing.on('close', () => signal.removeEventListener('abort', cancel));
      outgoing.on('error', (error: NodeJS.ErrnoException) => fail(error.code ?? error.message));
      outgoing.end();
    },
  );
}

async function bodyOf(response: IncomingMessage) {
  const { statusCode = 0, headers } = response;
  if (statusCode >= 300 && statusCode < 400 && headers.location !== undefined) {
    response.destroy();
    return { body: '', location: headers.location };
  }
  if (statusCode !== 200) {
    response.destroy();
    throw new Error(`it responded with ${statusCode}`);
  }
  const body = await readBody(response, BODY_BYTES_MAX);
  if (body === undefined) throw new Error('its response is too large');
  return { body: utf8Text(body), location: undefined };
}
