import { createHmac } from 'node:crypto';
import { type Reach, sleep, systemClock, whyNoResponse } from '../../../../lib/index.ts';
import { sendOutside } from '../../../../outbound/egress/index.ts';
import { type Hook, type HookResponse, RESPONSE_BYTES_MAX, readReply } from './hook.ts';

/** Pauses between retries. */
const PAUSES_MS = [200, 1_000];
/** The HTTP statuses of temporary errors, after which a hook is called again. */
const LATER: ReadonlySet<number> = new Set([408, 425, 429]);
/** The prefix of signature keys (Standard Webhooks 1.0). */
export const KEY_PREFIX = 'whsec_';

const NOT_ALLOWED =
  'this node may not connect to its address: allow it with rotation.allowAddresses in the node configuration';

export interface HttpHookOptions {
  readonly url: string;
  /** The key that signs the requests, in base64 after its prefix. */
  readonly key: string;
  /** The CA certificate of the hook's server in PEM; "" for the system's CAs. */
  readonly ca: string;
  /** Time limit for a request with all its retries. */
  readonly timeoutMs: number;
  readonly reach: Reach;
}

/**
 * Sends POST requests that are signed as in Standard Webhooks. Retries have the same `webhook-id`. The address may be
 * set by users who are not administrators, so it can't lead to this machine or its link.
 */
export function httpHook(options: HttpHookOptions): Hook {
  const { timeoutMs, reach } = options;
  const url = new URL(options.url);
  return async (request) => {
    const signal = AbortSignal.timeout(timeoutMs);
    const send = async (): Promise<HookResponse> => {
      try {
        const { status, bytes } = await sendOutside(url, {
          method: 'POST',
          headers: signedHeaders(request.id, request.body, options.key),
          body: request.body,
          ca: options.ca,
          answerBytesMax: RESPONSE_BYTES_MAX,
          reach,
          signal,
        });
        const reply = readReply(Buffer.from(bytes).toString(), request);
        const isDone = status >= 200 && status < 300;
        if (isDone && reply !== undefined) return { kind: 'done', values: reply.values };
        if (isDone) return { kind: 'silent', why: 'its response is not JSON' };
        const code = reply?.code ?? '';
        const why = `it responded with ${status}${code === '' ? '' : ` (${code})`}`;
        const isRefusal = status >= 400 && status < 500 && !LATER.has(status);
        return { kind: isRefusal ? 'refused' : 'silent', why };
      } catch (error) {
        return { kind: 'silent', why: signal.aborted ? 'it timed out' : whyOf(error) };
      }
    };
    for (const pauseMs of PAUSES_MS) {
      const response = await send();
      const isFinal = response.kind !== 'silent' || response.why === NOT_ALLOWED;
      if (isFinal || signal.aborted) return response;
      await sleep(systemClock, pauseMs);
      if (!(await request.isWanted())) return response;
    }
    return await send();
  };
}

function signedHeaders(id: string, body: string, key: string) {
  const sentAt = String(Math.floor(Date.now() / 1000));
  const secret = Buffer.from(key.slice(KEY_PREFIX.length), 'base64');
  const signature = createHmac('sha256', secret).update(`${id}.${sentAt}.${body}`).digest('base64');
  return {
    'content-type': 'application/json',
    'webhook-id': id,
    'webhook-timestamp': sentAt,
    'webhook-signature': `v1,${signature}`,
  };
}

function whyOf(error: unknown): string {
  const { code } = error as { readonly code?: unknown };
  if (code === 'EPERM') return NOT_ALLOWED;
  return whyNoResponse(error);
}
