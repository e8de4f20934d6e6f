import {
  IGNORED_PARAMETERS,
  isAboutAbsentPolicy,
  REPLICATED_SECRET_IDS,
  UNTESTED_PASSWORD,
} from '../../../vault/index.ts';
import type { HttpCall } from '../http-call.ts';
import type { Reply } from '../route.ts';
import type { Fields } from './fields.ts';

interface WarnedCall {
  readonly fields: Fields;
  readonly path: Readonly<Record<string, string>>;
  readonly unusedWarning: string | undefined;
}

/**
 * Operations whose warnings are advice on a common setting that was obeyed. Vault's clients, and programs for our earlier
 * releases, require the status 204 for these.
 */
const ADVISING: ReadonlySet<string> = new Set([
  'database.rotateRole',
  'acme.putCert',
  'cert.putRole',
  'identity.putGroup',
  'ldap.configure',
  'policy.put',
]);

/**
 * The reply of an operation that returns nothing but warnings. They are in the body, because that is where clients look.
 * Advice keeps the status 204, and so does a policy that is granted before it is written, which is the usual order.
 */
export function onlyWarnings(
  operation: string,
  warnings: readonly string[] = [],
): Reply | undefined {
  if (warnings.length === 0) return undefined;
  const isAdvice =
    ADVISING.has(operation) ||
    warnings.every(
      (text) =>
        text.startsWith(UNTESTED_PASSWORD) ||
        text.startsWith(IGNORED_PARAMETERS) ||
        text === REPLICATED_SECRET_IDS ||
        isAboutAbsentPolicy(text),
    );
  return isAdvice ? { headerWarnings: warnings } : { headerWarnings: warnings, warnings };
}

/** Warns about misspelled fields, which have no effect, if the response has a body. */
export function withWarnings(reply: Reply, call: WarnedCall): Reply {
  if (reply.bare !== undefined || reply.wrapInfo !== undefined) return reply;
  const warnings = warningsOf(call);
  if (warnings.length === 0) return reply;
  return { ...reply, warnings: [...(reply.warnings ?? []), ...warnings] };
}

/**
 * Puts the warnings that other clients get in a header into the body, too. This is for Vault's Go library, because Vault's
 * CLI prints only the body, and the library treats the statuses 200 and 204 alike.
 */
export function withAllWarnings(
  reply: Reply | undefined,
  call: HttpCall,
  headerWarnings: readonly string[] = [],
): Reply | undefined {
  if (reply === undefined && !mayHaveBody(call)) return undefined;
  const warned = withWarnings(reply ?? {}, call);
  const warnings = [
    ...new Set(
      [...(warned.warnings ?? []), ...headerWarnings, call.scope.notes?.warning ?? []].flat(),
    ),
  ];
  return warnings.length === 0 ? reply : { ...warned, warnings };
}

/** An empty reply to a read means "not found". Terraform takes any body from these two paths for a new object. */
function mayHaveBody({ parts }: HttpCall): boolean {
  const isWrite = ['write', 'patch', 'delete'].includes(parts.content.verb);
  return isWrite && !/^identity\/(?:entity|group)$/.test(parts.location.path);
}

/** The warnings of a response without data, as a header. Unknown fields cause no body, as in Vault. */
export function warningHeaders(
  call: WarnedCall,
  headerWarnings: readonly string[] = [],
): Readonly<Record<string, string>> {
  const warnings = [
    fit(warningsOf(call), 'Endpoint ignored unrecognized parameters'),
    fit(headerWarnings, 'The warnings are too long for this header'),
  ].filter((text) => text !== '');
  return warnings.length === 0
    ? {}
    : { 'x-strongroom-warning': encodeURIComponent(warnings.join('; ')) };
}

const fit = (warnings: readonly string[], inShort: string): string => {
  const text = warnings.join('; ');
  return text.length <= HEADER_MAX && PRINTABLE.test(text) ? text : inShort;
};

/** Maximum length of the warning header. Proxies refuse a response with a longer one, although the write was made. */
const HEADER_MAX = 1_000;
const PRINTABLE = /^[\x20-\x7e]*$/;

function warningsOf({ fields, path, unusedWarning }: WarnedCall): readonly string[] {
  const unread = fields.unread
    .map(({ name }) => name)
    .filter((name) => !TAKEN.has(name))
    .sort();
  if (unread.length === 0 && unusedWarning === undefined) return unread;
  const replaced = unread.filter((name) => Object.hasOwn(path, name));
  const ignored = unread.filter((name) => !Object.hasOwn(path, name));
  return [
    ...(unusedWarning === undefined ? [] : [unusedWarning]),
    ...(ignored.length === 0
      ? []
      : [`Endpoint ignored these unrecognized parameters: [${ignored.join(' ')}]`]),
    ...(replaced.length === 0
      ? []
      : [
          `Endpoint replaced the value of these parameters with the values captured from the endpoint's path: [${replaced.join(' ')}]`,
        ]),
  ];
}

/** Query parameters that choose the route, so they are not reported as ignored. */
const TAKEN: ReadonlySet<string> = new Set(['list', 'help']);
