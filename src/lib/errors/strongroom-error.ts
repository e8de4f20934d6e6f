import { type ErrorCode, errorTable } from './error-table.ts';
import type { ErrorTraits } from './traits.ts';

/** Machine-readable details of an error: short strings and numbers, never a secret or a plaintext path. */
export type ErrorDetails = Readonly<Record<string, string | number | boolean>>;

/**
 * A failure with a stable code. The message says what failed, on what, why, and what would help; it never contains a
 * secret. Decide by `code`, never by text.
 */
export class StrongroomError extends Error {
  override readonly name = 'StrongroomError';
  readonly code: ErrorCode;
  readonly details: ErrorDetails;
  readonly #traits: ErrorTraits | undefined;

  /** @param options.traits for a code that only another program's table defines. */
  constructor(
    code: ErrorCode,
    message: string,
    options: {
      readonly details?: ErrorDetails;
      readonly cause?: unknown;
      readonly traits?: ErrorTraits;
    } = {},
  ) {
    const framesMax = Error.stackTraceLimit;
    // An overloaded node rejects thousands of requests a second, and a stack trace costs ten times as much as the rest.
    if ((options.traits ?? errorTable[code]).retry !== 'never') Error.stackTraceLimit = 0;
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    Error.stackTraceLimit = framesMax;
    this.code = code;
    this.details = options.details ?? {};
    this.#traits = options.traits;
  }

  get traits(): ErrorTraits {
    return this.#traits ?? errorTable[this.code];
  }
}

/** The error for a request that can never succeed as it is. */
export function invalidRequest(
  message: string,
  options?: ConstructorParameters<typeof StrongroomError>[2],
): StrongroomError {
  return new StrongroomError('request.invalid', message, options);
}

/** Narrows a caught value to a failure with one of these codes. */
export function hasCode<Code extends ErrorCode>(
  error: unknown,
  ...codes: readonly Code[]
): error is StrongroomError & { readonly code: Code } {
  return error instanceof StrongroomError && (codes as readonly string[]).includes(error.code);
}

/** For a handler that means every failure. Its comment says why none may escape. */
export const ANY_CODE = 'any';

/** Names the failures that a `catch` discards. Other failures and bugs are thrown again. */
export function rethrowUnless(
  error: unknown,
  codes: readonly ErrorCode[] | typeof ANY_CODE,
): asserts error is StrongroomError {
  const isMeant = codes === ANY_CODE ? error instanceof StrongroomError : hasCode(error, ...codes);
  if (!isMeant) throw error;
}
