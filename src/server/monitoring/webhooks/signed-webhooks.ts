import { createHash, createHmac } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { type Clock, StrongroomError, savedText } from '../../../lib/index.ts';

const KEY_BYTES_MIN = 24;

/** A webhook that can verify the sender of a message. */
export interface SignedWebhook {
  readonly name: string;
  readonly signingKeyFile: string;
}

/**
 * Signs messages as in Standard Webhooks 1.0, so that its libraries can verify them. The id is the same in each
 * attempt, and the time keeps others from sending a message again later.
 */
export function signatureOf(hook: SignedWebhook, clock: Clock) {
  return async (body: Uint8Array) => {
    const key = await signingKeyOf(hook);
    const id = `msg_${createHash('sha256').update(body).digest('hex').slice(0, 32)}`;
    const sentAt = String(Math.floor(clock.wallMs() / 1000));
    const mac = createHmac('sha256', key).update(`${id}.${sentAt}.`).update(body).digest('base64');
    return {
      'webhook-id': id,
      'webhook-timestamp': sentAt,
      'webhook-signature': `v1,${mac}`,
    };
  };
}

/** Reads the key for each message, so that it can be changed. @throws StrongroomError `config.unreadable` */
export async function signingKeyOf({ name, signingKeyFile }: SignedWebhook): Promise<Buffer> {
  const bytes = await readFile(signingKeyFile).catch((cause: unknown) => {
    throw unusable(name, signingKeyFile, 'it cannot be read', cause);
  });
  const text = (savedText(bytes)?.trim() ?? '').replace(/^whsec_/, '');
  const key = Buffer.from(text, 'base64');
  if (/^[\w+/-]+=*$/.test(text) && key.length >= KEY_BYTES_MIN) return key;
  throw unusable(
    name,
    signingKeyFile,
    `it must contain at least ${KEY_BYTES_MIN} bytes in base64, such as the output of "openssl rand -base64 32"`,
  );
}

function unusable(name: string, file: string, why: string, cause?: unknown): StrongroomError {
  return new StrongroomError(
    'config.unreadable',
    `Cannot sign the messages of webhook "${name}" with ${file}: ${why}`,
    { cause },
  );
}
