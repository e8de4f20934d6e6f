import { untilNodeAnswers } from './other-node.ts';

/** A refusal or failure from the vault. Base decisions on its code. */
export class CallError extends Error {
  readonly code: string;
  readonly details: Readonly<Record<string, string | number | boolean>>;
  /** Whether the session has ended. */
  readonly isEnded: boolean;
  /** Whether a retry would have the same result. */
  readonly isFinal: boolean;
  /** The refused request, if others can approve it. */
  request:
    | {
        readonly operation: string;
        readonly message: object;
        readonly recheck?: (() => Promise<void>) | undefined;
      }
    | undefined;

  constructor(failure: {
    readonly code: string;
    readonly message: string;
    readonly details?: CallError['details'];
    readonly isEnded?: boolean;
    readonly isFinal?: boolean;
  }) {
    super(failure.message);
    this.name = 'CallError';
    this.code = failure.code;
    this.details = failure.details ?? {};
    this.isEnded = failure.isEnded === true;
    this.isFinal = failure.isFinal === true;
  }
}

const LATE_MS = 10_000;
const TOO_LARGE = 413;
const UNAVAILABLE = 503;

/**
 * Sends a request to the node that served the page.
 * @throws CallError
 */
export async function post<Answer>(
  path: string,
  body: object,
  headers: Readonly<Record<string, string>> = {},
): Promise<Answer> {
  const text = await textOf(await send(path, body, headers));
  return (text === '' ? {} : parsed(text)) as Answer;
}

/**
 * @returns the response as soon as it has begun.
 * @throws CallError for any error status
 */
export async function send(
  path: string,
  body: object,
  headers: Readonly<Record<string, string>>,
  signal?: AbortSignal,
): Promise<Response> {
  let response: Response;
  // A machine without power doesn't refuse connections, so the request would otherwise wait for minutes.
  const late = signal === undefined ? setTimeout(untilNodeAnswers, LATE_MS) : undefined;
  try {
    response = await fetch(`/ui/api/${path}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', 'x-strongroom-console': '1', ...headers },
      body: JSON.stringify(body),
      ...(signal === undefined ? {} : { signal }),
    });
  } catch {
    if (signal?.aborted !== true) void untilNodeAnswers();
    throw unreachable();
  } finally {
    clearTimeout(late);
  }
  if (response.ok) return response;
  // A node that is sealed, or has lost the others, can't answer either.
  if (response.status === UNAVAILABLE) void untilNodeAnswers();
  const { code, message, details, isEnded, isFinal, errors } = parsed(
    await textOf(response),
  ) as ErrorBody;
  // A node refuses a large body unread if its token has expired.
  const isUnread = response.status === TOO_LARGE && path !== 'session';
  const current = isUnread ? await post<{ session: unknown }>('session', {}) : undefined;
  throw new CallError({
    code: code ?? response.headers.get('x-strongroom-error') ?? 'console.refused',
    message:
      message ?? asSentence(errors?.[0]) ?? `The vault responded with status ${response.status}`,
    details: details ?? {},
    isEnded: isEnded === true || current?.session === null,
    isFinal: isFinal === true,
  });
}

/**
 * Reads the response's body, which may end in the middle if the node stops.
 * @throws CallError
 */
async function textOf(response: Response): Promise<string> {
  return await response.text().catch(() => {
    throw unreachable();
  });
}

function unreachable(): CallError {
  return new CallError({
    code: 'console.unreachable',
    message: 'This node is unreachable',
  });
}

interface ErrorBody {
  readonly code?: string;
  readonly message?: string;
  readonly details?: CallError['details'];
  readonly isEnded?: boolean;
  readonly isFinal?: boolean;
  /** The form of errors in the HTTP API. */
  readonly errors?: readonly string[];
}

/** Capitalises an error. Those of the HTTP API begin with a lower-case letter, because its clients expect that. */
function asSentence(error: string | undefined): string | undefined {
  return error === undefined ? undefined : error.charAt(0).toUpperCase() + error.slice(1).trim();
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    // The response came from a proxy instead of the vault.
    return {};
  }
}
