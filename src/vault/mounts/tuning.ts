import { invalidRequest, StrongroomError } from '../../lib/index.ts';
import type { Plugin } from '../plugin/plugin.ts';
import type { MountTuning, TuningInForce } from '../records/mount-record.ts';
import { TOKEN_TTL_DEFAULT_MS, TOKEN_TTL_MAX_MS } from '../records/token-record.ts';
import { listNames } from './mount-messages.ts';
import type { Mountable } from './mount-path.ts';

const VISIBILITIES: readonly string[] = ['', 'hidden', 'unauth'];
const TOKEN_TYPES: readonly string[] = ['default-service', 'default-batch', 'service', 'batch'];
export const LOCKOUT_FAILURES_DEFAULT = 5;

/** The settings in a request. Undefined ones don't change. */
export interface TuningRequest
  extends Partial<
    Record<(typeof listNames)[number], { readonly items: readonly string[] } | undefined>
  > {
  readonly defaultTtlMs?: number | undefined;
  readonly maxTtlMs?: number | undefined;
  readonly listingVisibility?: string | undefined;
  readonly tokenType?: string | undefined;
  readonly lockoutFailures?: number | undefined;
  readonly lockoutMs?: number | undefined;
  readonly lockoutForgottenMs?: number | undefined;
  readonly lockoutOff?: boolean | undefined;
}

/** @param plugin undefined for a built-in mount. */
export function tuned(
  previous: MountTuning,
  request: TuningRequest,
  kind: Mountable,
  plugin: Plugin | undefined,
): MountTuning {
  const wanted = {
    defaultTtlMs: request.defaultTtlMs ?? previous.defaultTtlMs ?? 0,
    maxTtlMs: request.maxTtlMs ?? previous.maxTtlMs ?? 0,
    listingVisibility: request.listingVisibility ?? previous.listingVisibility ?? '',
    tokenType: request.tokenType ?? previous.tokenType ?? '',
    ...lockoutSettings(previous, request, plugin),
  };
  // Lifetimes above the vault's maximum are accepted here, and cut when something is issued.
  const { defaultTtlMs, maxTtlMs } = wanted;
  if (maxTtlMs > 0 && defaultTtlMs > maxTtlMs)
    throw refused(
      `its default TTL of ${inSeconds(defaultTtlMs)} is over its maximum of ${inSeconds(maxTtlMs)}`,
    );
  if (!VISIBILITIES.includes(wanted.listingVisibility))
    throw refused('its listing visibility must be "unauth", "hidden" or ""');
  if (kind === 'secrets' && wanted.tokenType !== '')
    throw refused('only auth methods have a token type');
  if (wanted.tokenType !== '' && !TOKEN_TYPES.includes(wanted.tokenType))
    throw refused(`its token type must be one of ${TOKEN_TYPES.join(', ')}`);
  if (kind === 'secrets' && wanted.lockoutOff) throw refused('only auth methods have user lockout');
  const lists = Object.fromEntries(
    listNames.flatMap((name) => {
      const items = request[name]?.items ?? previous.lists?.[name] ?? [];
      return items.length === 0 ? [] : [[name, items]];
    }),
  );
  return {
    ...Object.fromEntries(
      Object.entries(wanted).filter(([, value]) => value !== 0 && value !== '' && value !== false),
    ),
    ...(Object.keys(lists).length === 0 ? {} : { lists }),
  };
}

/** Returns the lockout settings to store. Only a rule that the mount's logins enforce is accepted. */
function lockoutSettings(
  previous: MountTuning,
  request: TuningRequest,
  plugin: Plugin | undefined,
) {
  const lockoutOff = request.lockoutOff ?? previous.lockoutOff ?? false;
  const login = loginWithLockout(plugin);
  if (login === undefined) {
    // A rule that an earlier release has stored is dropped, because it has no effect.
    if (!hasLockoutRule(request)) return { lockoutOff };
    throw refused(
      plugin?.kind === 'auth'
        ? 'this auth method has no user lockout, because its logins have no password or secret id to guess. Limit them with a quota'
        : 'only auth methods have user lockout',
    );
  }
  const rule = {
    lockoutFailures: request.lockoutFailures ?? previous.lockoutFailures ?? 0,
    lockoutMs: request.lockoutMs ?? previous.lockoutMs ?? 0,
    lockoutForgottenMs: request.lockoutForgottenMs ?? previous.lockoutForgottenMs ?? 0,
  };
  const needsRule =
    login.locksOut === 'if-tuned' && request.lockoutOff === false && !hasLockoutRule(rule);
  return {
    ...rule,
    ...(needsRule ? { lockoutFailures: LOCKOUT_FAILURES_DEFAULT } : {}),
    lockoutOff,
  };
}

/** The login whose failures can lock a user out; undefined if an auth method has none. */
export function loginWithLockout(plugin: Plugin | undefined) {
  return plugin?.operations.find(({ locksOut }) => locksOut !== 'never');
}

export function hasLockoutRule({
  lockoutFailures,
  lockoutMs,
  lockoutForgottenMs,
}: TuningRequest): boolean {
  return [lockoutFailures, lockoutMs, lockoutForgottenMs].some(Boolean);
}

/** The default and maximum lifetime of a mount's tokens and leases. */
export function lifeTimes({
  defaultTtlMs = 0,
  maxTtlMs = 0,
  ceilingMs = Infinity,
}: TuningInForce): {
  readonly defaultMs: number;
  readonly maxMs: number;
} {
  const maxMs = Math.min(maxTtlMs || TOKEN_TTL_MAX_MS, ceilingMs);
  const defaultMs = defaultTtlMs || Math.min(TOKEN_TTL_DEFAULT_MS, maxMs);
  return { defaultMs: Math.min(defaultMs, ceilingMs), maxMs };
}

/** Warns if a role's lifetimes will be shortened, by its own maximum or by the mount's. */
export function lifeTimeWarnings(
  { tuning = {} }: { readonly tuning?: MountTuning | undefined },
  role: { readonly defaultTtlMs: number; readonly maxTtlMs: number },
): readonly string[] {
  const { maxMs } = lifeTimes(tuning);
  if (role.maxTtlMs > 0 && role.maxTtlMs <= maxMs && role.defaultTtlMs > role.maxTtlMs)
    return [`The TTL is longer than max_ttl, so leases expire after ${inSeconds(role.maxTtlMs)}`];
  const wantedMs = Math.max(role.defaultTtlMs, role.maxTtlMs);
  if (wantedMs <= maxMs) return [];
  return [
    `The mount allows ${inSeconds(maxMs)} at most, so its tokens expire before ${inSeconds(wantedMs)}: tune its max_lease_ttl`,
  ];
}

export function inSeconds(ms: number): string {
  return `${Math.ceil(ms / 1000)} s`;
}

function refused(why: string): StrongroomError {
  return invalidRequest(`Cannot configure the mount: ${why}`);
}
