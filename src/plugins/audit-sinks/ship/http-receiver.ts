import { type IncomingMessage, request as plainRequest } from 'node:http';
import { request as tlsRequest } from 'node:https';
import { caOption, errorMessage } from '../../../lib/index.ts';
import { egressAgent } from '../../../outbound/egress/index.ts';
import { type Receiver, type ReceiverAddress, undelivered } from './receiver.ts';

const RESPONSE_MS_MAX = 10_000;

/** Sends records by POST, one per line (`application/x-ndjson`). Any status from 200 to 299 confirms them. */
export function httpReceiver(address: ReceiverAddress): Receiver {
  return {
    confirms: true,
    isLost: false,
    async deliver(lines) {
      try {
        await sendByPost(address, 'application/x-ndjson', lines);
      } catch (error) {
        throw undelivered(errorMessage(error), error);
      }
    },
    close: async () => 'arrived',
  };
}

/** Sends data by POST. @throws Error with the reason and the `status`, unless the response confirms it. */
export async function sendByPost(
  { to, ca, authorization, signature }: ReceiverAddress,
  type: string,
  body: Uint8Array,
): Promise<void> {
  const url = new URL(to);
  const headers = {
    'content-type': type,
    'content-length': body.length,
    ...(authorization === undefined ? {} : { authorization: await authorization() }),
    ...(await signature?.(body)),
  };
  const agent = await egressAgent(url);
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const options = { method: 'POST', headers, timeout: RESPONSE_MS_MAX, ...(agent && { agent }) };
    const sent =
      url.protocol === 'http:'
        ? plainRequest(url, options, resolve)
        : tlsRequest(url, { ...options, ...caOption(ca) }, resolve);
    sent.once('timeout', () => sent.destroy(new Error('No response')));
    sent.once('error', reject);
    sent.end(Buffer.from(body));
  });
  // Errors in the response's body are ignored, because only the status matters.
  response.once('error', () => undefined);
  response.resume();
  const { statusCode = 0 } = response;
  if (statusCode < 200 || statusCode > 299)
    throw Object.assign(new Error(`it responded with status ${statusCode}`), {
      status: statusCode,
    });
}
