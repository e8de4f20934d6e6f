import type { OutsideRequest } from '../egress/index.ts';
import { StrongroomError, utf8Text, whyNoAnswer } from '../lib/index.ts';
import type { AwsCredentials } from './signed-request.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

const ANSWER_MS_MAX = 5_000;
const ANSWER_BYTES_MAX = 64 * 1024;

/** Asks a service on this machine or beside it. @throws StrongroomError */
export async function askService(
  url: URL,
  question: Pick<OutsideRequest, 'method' | 'headers'>,
): Promise<string> {
  // Loaded on demand, because most functions have their credentials in the environment.
  const { sendOutside } = await import('../egress/index.ts');
  let why: string;
  try {
    const { status, bytes } = await sendOutside(url, {
      ...question,
      answerBytesMax: ANSWER_BYTES_MAX,
      mayUseProxy: false,
      signal: AbortSignal.timeout(ANSWER_MS_MAX),
    });
    if (status === 200) return utf8Text(bytes);
    why = `status ${status}`;
  } catch (error) {
    why = whyNoAnswer(error);
  }
  throw noCredentials(url, why);
}

/** @throws StrongroomError for an answer without credentials. It repeats nothing of the answer. */
export function credentialsIn(url: URL, json: string): AwsCredentials {
  try {
    const {
      AccessKeyId: accessKey,
      SecretAccessKey: secretKey,
      Token: sessionToken,
    } = JSON.parse(json) as Readonly<Record<string, unknown>>;
    if ([accessKey, secretKey, sessionToken].every((one) => typeof one === 'string' && one !== ''))
      return { accessKey, secretKey, sessionToken } as AwsCredentials;
  } catch {
    // Reported below.
  }
  throw noCredentials(url, 'the answer has none');
}

function noCredentials({ host }: URL, why: string): StrongroomError {
  return new StrongroomError(
    'client.unreachable',
    `Cannot get credentials for AWS from ${host}: ${why}`,
  );
}
