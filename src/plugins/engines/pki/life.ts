import { goDuration } from '../../../lib/index.ts';
import { lifeTimes, type MountRef } from '../../../vault/index.ts';
import { refused } from './errors.ts';
import type { Issuer } from './issuers.ts';
import type { Role } from './role-fields.ts';

/** The period of validity that a request wants for a certificate. */
export interface RequestedLife {
  /** The requested lifetime; 0 for the default of the role. */
  readonly ttlMs: number;
  /** The requested start and end in RFC 3339 format; "" for the default of the role. */
  readonly notBefore: string;
  readonly notAfter: string;
  /** Whether `notAfter` may exceed the role's `max_ttl`, as in Vault (profile `vault-compat`). */
  readonly mayExceedMaxTtl?: boolean;
}

export const anyLife: RequestedLife = { ttlMs: 0, notBefore: '', notAfter: '' };

export interface Life {
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  readonly warnings: readonly string[];
}

type Rules = Pick<
  Role,
  | 'ttlMs'
  | 'maxTtlMs'
  | 'notBefore'
  | 'notAfter'
  | 'notBeforeDurationMs'
  | 'notBeforeBound'
  | 'notAfterBound'
>;

/**
 * Computes the start and end of a certificate, in whole seconds because certificates store no fractions.
 * @param issuer absent for a self-signed certificate.
 * @throws StrongroomError `request.invalid` if the role or the issuer does not allow them.
 */
export function lifeOf(
  role: Rules,
  request: RequestedLife,
  at: {
    readonly mount: Pick<MountRef, 'tuning'>;
    readonly nowMs: number;
    readonly issuer?: Pick<Issuer, 'certificate' | 'record'> | undefined;
  },
): Life {
  const notBeforeMs = beginOf(role, request, at.nowMs);
  const { endMs, isDefault, warnings } = endOf(role, request, at);
  const limited = withinIssuer(endMs, isDefault, at);
  if (limited.endMs <= notBeforeMs || limited.endMs <= at.nowMs)
    throw refused(`The certificate would already have expired, at ${rfc3339(limited.endMs)}`);
  return {
    notBeforeMs: wholeSeconds(notBeforeMs),
    notAfterMs: wholeSeconds(limited.endMs),
    warnings: [...warnings, ...limited.warnings],
  };
}

function beginOf(role: Rules, { notBefore }: RequestedLife, nowMs: number): number {
  const defaultStartMs = nowMs - role.notBeforeDurationMs;
  if (role.notBefore !== '') return moment(role.notBefore, 'notBefore');
  if (notBefore === '') return defaultStartMs;
  if (role.notBeforeBound === 'forbid')
    throw refused('The role does not let requests set not_before');
  const beginMs = moment(notBefore, 'notBefore');
  if (role.notBeforeBound === 'duration' && beginMs < defaultStartMs)
    throw refused(
      `The role does not allow not_before to be earlier than ${rfc3339(defaultStartMs)}`,
    );
  return beginMs;
}

function endOf(
  role: Rules,
  request: RequestedLife,
  { mount, nowMs }: { readonly mount: Pick<MountRef, 'tuning'>; readonly nowMs: number },
) {
  if (role.notAfterBound === 'forbid' && request.notAfter !== '')
    throw refused('The role does not let requests set not_after');
  const notAfter = role.notAfter || request.notAfter;
  if (request.ttlMs > 0 && notAfter !== '') throw refused('Set either ttl or not_after, not both');
  const { defaultMs, maxMs: mountMaxMs } = lifeTimes(mount.tuning ?? {});
  const wantedMs = request.ttlMs || role.ttlMs || defaultMs;
  const { ceilingMs = Infinity } = mount.tuning ?? {};
  const maxMs = Math.min(role.maxTtlMs || mountMaxMs, ceilingMs);
  const ttlEndMs = nowMs + Math.min(wantedMs, maxMs);
  const wantedEndMs = notAfter === '' ? nowMs + wantedMs : moment(notAfter, 'notAfter');
  // As in Vault, the mount's limit applies to durations but not to dates, because roots are created with later dates.
  // The date of a role is its administrator's decision, but a request must not exceed max_ttl by naming a date.
  const isLate = notAfter !== '' && role.notAfter === '' && role.maxTtlMs > 0;
  const isLimited = notAfter === '' || (isLate && request.mayExceedMaxTtl !== true);
  const lastMs = nowMs + (isLimited ? maxMs : ceilingMs);
  const endMs = Math.min(wantedEndMs, lastMs);
  requireWithinBound(role.notAfterBound, notAfter === '' ? endMs : wantedEndMs, ttlEndMs);
  return {
    endMs,
    isDefault: request.ttlMs === 0 && role.ttlMs === 0 && notAfter === '',
    warnings: [
      ...(wantedEndMs > endMs
        ? [
            `The certificate's TTL is capped at ${goDuration(wholeSeconds(lastMs - nowMs))}, instead of the requested ${goDuration(wholeSeconds(wantedEndMs - nowMs))}`,
          ]
        : []),
      ...(isLate && endMs > nowMs + maxMs ? [EXCEEDS] : []),
    ],
  };
}

const EXCEEDS =
  'The certificate exceeds max_ttl of the role, because the request names a date: set not_after_bound of the role to prevent that';

function requireWithinBound(bound: string, endMs: number, ttlEndMs: number): void {
  if (bound === '' || bound === 'permit' || bound === 'forbid') return;
  const lastMs = bound === 'ttl-limited' ? ttlEndMs : moment(bound, 'notAfterBound');
  if (endMs > lastMs)
    throw refused(
      `The certificate would expire at ${rfc3339(endMs)}, but the role allows ${rfc3339(lastMs)} at the latest`,
    );
}

/** Shortens a certificate's default validity to that of its issuer. An explicit one may be rejected instead. */
function withinIssuer(
  endMs: number,
  isDefault: boolean,
  { issuer }: { readonly issuer?: Pick<Issuer, 'certificate' | 'record'> | undefined },
): { readonly endMs: number; readonly warnings: readonly string[] } {
  const issuerEndMs = issuer?.certificate.notAfterMs ?? Infinity;
  const behavior = issuer?.record.leafNotAfter ?? 'permit';
  if (endMs <= issuerEndMs || behavior === 'permit') return { endMs, warnings: [] };
  if (behavior === 'truncate') return { endMs: issuerEndMs, warnings: [] };
  if (isDefault)
    return {
      endMs: issuerEndMs,
      warnings: [`The certificate expires with its issuer, at ${rfc3339(issuerEndMs)}`],
    };
  throw refused(
    `The certificate would expire at ${rfc3339(endMs)}, but its issuer expires at ${rfc3339(issuerEndMs)}: request a shorter ttl`,
  );
}

/** @throws StrongroomError `request.invalid` */
export function moment(text: string, field: string): number {
  const isTime = /^\d{4}-\d\d-\d\d[Tt]\d\d:\d\d:\d\d(?:\.\d+)?(?:[Zz]|[+-]\d\d:\d\d)$/.test(text);
  const ms = isTime ? Date.parse(text) : Number.NaN;
  if (Number.isNaN(ms))
    throw refused(`"${field}" is not a valid time: use the format 2030-01-31T12:00:00Z`);
  return ms;
}

const rfc3339 = (ms: number) => new Date(ms).toISOString().replace(/\.\d+/, '');
const wholeSeconds = (ms: number) => Math.floor(ms / 1000) * 1000;
