import type { KnownName } from '../../../src/lib/wire/operations.ts';
import type { MessageOf, ResponseFields } from './messages.ts';
import { namespaceHeaders } from './namespace-headers.ts';
import { untilNodeAnswers } from './other-node.ts';
import { CallError, post } from './post.ts';
import { endSession, session, whenOpen } from './session.ts';
import { showWarnings } from './toast.tsx';
import { afterApproval } from './wanted-approval.ts';

export interface CallOptions {
  /** Wraps the response: the vault stores it for this time, and returns a token that opens it once. */
  readonly wrapMs?: number;
  /** Long polling: the vault answers when the result may have changed since this revision. 0: at once. */
  readonly afterRevision?: number;
  /** For a write without check-and-set: runs after it has waited for approval, and throws if it is outdated. */
  readonly recheck?: () => Promise<void>;
  /** The namespace of the call, instead of the one that is open. */
  readonly namespace?: string;
}

/** An operation whose answer has a type of its own, which the caller has to name. */
export type OperationFor<Answer> = [Answer] extends [never] ? never : string;

/**
 * Runs an operation of the API with the rights of the session. Request and answer have the field names of its
 * declaration, which are those of the reference in camel case: `ttlMs` for `ttl_ms`. Bytes are base64.
 *
 * If the session has ended, the user first logs in again on top of the page, and then the call continues. A write
 * that needs approval waits in the same way.
 *
 * @throws CallError
 */
export function call<Answer = never>(
  operation: OperationFor<Answer>,
  message?: object,
  options?: CallOptions,
): Promise<NoInfer<Answer>>;
export function call<Name extends string>(
  operation: Name & KnownName<Name>,
  message?: MessageOf<Name>,
  options?: CallOptions,
): Promise<ResponseFields<Name>>;
export async function call(
  operation: string,
  message: object = {},
  options: CallOptions = {},
): Promise<unknown> {
  const response = await send(operation, message, options).catch((error: unknown) => {
    if (!(error instanceof CallError) || error.code !== 'auth.approval-needed') throw error;
    error.request = { operation, message, recheck: options.recheck };
    // The dialog neither wraps a response nor leaves the open namespace.
    const isPlain = options.wrapMs === undefined && options.namespace === undefined;
    if (error.details['effect'] !== 'write' || !isPlain) throw error;
    return afterApproval(error.request, error);
  });
  if (CHANGES_SECRET.test(operation)) {
    const { warnings = [] } = response as { readonly warnings?: readonly string[] };
    const about = 'path' in message ? `${String(message.path)}: ` : '';
    showWarnings(warnings.map((warning) => about + warning));
  }
  return response;
}

/** Operations whose warnings are always shown, so that no form can drop them. */
const CHANGES_SECRET = /^kv1?\.(?!get|list)/;

async function send(operation: string, message: object, options: CallOptions): Promise<unknown> {
  const { wrapMs, afterRevision = 0 } = options;
  const path = `${afterRevision === 0 ? 'call' : 'next'}/${operation}`;
  const headers = {
    // The vault runs a repeated request with the same id only once.
    'x-strongroom-request-id': crypto.randomUUID().replaceAll('-', ''),
    ...namespaceHeaders(options.namespace),
    ...(afterRevision === 0 ? {} : { 'x-strongroom-after': `${afterRevision}` }),
    ...(wrapMs === undefined ? {} : { 'x-vault-wrap-ttl': `${Math.ceil(wrapMs / 1000)}` }),
  };
  return await inSession(() => {
    const sentMs = performance.now();
    return post(path, message, headers).catch(async (error: unknown) => {
      const isLost = error instanceof CallError && error.code === 'console.unreachable';
      if (!isLost || UNREPEATABLE.test(operation) || !(await isBackSoon())) throw error;
      const age = `${Math.ceil(performance.now() - sentMs)}`;
      return await post(path, message, { ...headers, 'x-strongroom-request-age-ms': age });
    });
  });
}

/** Sends a request, and sends it again after a new login if the session has expired. */
export async function inSession<Response>(request: () => Promise<Response>): Promise<Response> {
  const before = session.value;
  try {
    return await request();
  } catch (error) {
    const { kind } = session.value;
    const isEnded = error instanceof CallError && error.isEnded;
    if (!isEnded || (kind !== 'open' && kind !== 'ended')) throw error;
    // A late refusal of the previous token must not end the new session.
    if (kind === 'open' && session.value !== before) return await inSession(request);
    endSession();
    await whenOpen();
    return await request();
  }
}

/** Operations that are never retried, because they have no request ids. */
const UNREPEATABLE = /^seal\.|^cluster\.stepDown$/;
/** How long a call waits for a lost node before it fails. Others behind the same name usually answer at once. */
const BACK_MS = 5_000;

async function isBackSoon(): Promise<boolean> {
  const isLate = new Promise<boolean>((resolve) => setTimeout(() => resolve(false), BACK_MS));
  return await Promise.race([untilNodeAnswers().then(() => true), isLate]);
}

/** The capabilities of the session's token at each path, by their names in policies. */
export async function capabilitiesAt(
  paths: readonly string[],
): Promise<ReadonlyMap<string, ReadonlySet<string>>> {
  const { paths: allowed } = await call('token.capabilities', { paths });
  return new Map(allowed.map(({ path, capabilities }) => [path, new Set(capabilities)]));
}

export async function mayAt(path: string, capability: string): Promise<boolean> {
  return may(await capabilitiesAt([path]), path, capability);
}

/** For `catch`: ignores the refusal of something that the page can do without. */
export function unlessDenied(error: unknown): undefined {
  const codes = ['auth.permission-denied', 'auth.approval-needed'];
  if (!(error instanceof CallError && codes.includes(error.code))) throw error;
}

/** Returns which of these operations the session may use in this namespace. */
export async function allowedOf(operations: readonly string[]): Promise<readonly string[]> {
  const { allowed } = await inSession(() =>
    post<{ readonly allowed: readonly string[] }>('rights', { operations }, namespaceHeaders()),
  );
  return allowed;
}

export function may(
  rights: ReadonlyMap<string, ReadonlySet<string>>,
  path: string,
  capability: string,
): boolean {
  const found = rights.get(path);
  return found?.has('root') === true || found?.has(capability) === true;
}
