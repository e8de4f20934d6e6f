import type { Reach } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import {
  AwsError,
  type QueryResponse,
  readQueryResponse,
  sendRequest,
} from '../../../outbound/aws/index.ts';
import { pluginError } from '../../../vault/index.ts';

const RESPONSE_BYTES_MAX = 64 * 1024;

export interface AwsResponse {
  readonly status: number;
  /** Returns the text of an XML element that occurs once, by its path. */
  readonly textAt: QueryResponse['textAt'];
  /** The reason why AWS refuses the request, such as "SignatureDoesNotMatch". */
  readonly refusal: string;
}

export interface AwsCallOptions {
  readonly signal: AbortSignal;
  readonly log: Logger;
  readonly retries: number;
  readonly reach: Reach;
}

/**
 * Sends a signed request, and repeats it if the service is busy or doesn't answer.
 * @throws StrongroomError `aws.unavailable`
 */
export async function callAws(
  url: string,
  request: { readonly headers: Readonly<Record<string, string>>; readonly body: string },
  { signal, log, retries, reach }: AwsCallOptions,
): Promise<AwsResponse> {
  try {
    const limits = { signal, retries, reach, answerBytesMax: RESPONSE_BYTES_MAX };
    const { status, code, content } = await sendRequest(url, request, readAnything, limits);
    return { status, refusal: code, textAt: (path) => content?.textAt(path) };
  } catch (error) {
    if (!(error instanceof AwsError)) throw error;
    log.warn({ host: new URL(url).host, error: error.message }, 'AWS is unreachable');
    throw unavailable();
  }
}

/** Parses a response leniently, because the server may not be AWS. The caller reports that. */
async function readAnything(response: Parameters<typeof readQueryResponse>[0]) {
  const { code, content } = await readQueryResponse(response);
  return { code, content: content ?? { textAt: () => undefined, textsAt: () => [] } };
}

export function unavailable() {
  return pluginError('aws.unavailable', 'Cannot verify the login: AWS is unreachable, retry later');
}
