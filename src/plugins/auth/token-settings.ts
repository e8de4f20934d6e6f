import { invalidRequest } from '../../lib/index.ts';
import {
  changedFields,
  changeOf,
  checkNetworks,
  decodeRecord,
  type MessageOf,
  type MessageSpec,
} from '../../vault/index.ts';
import { assignable } from './assignable-policies.ts';

/** Settings that every auth method stores for the tokens that it issues. */
export interface TokenSettings {
  readonly tokenPolicies: readonly string[];
  readonly tokenTtlMs: number;
  readonly tokenMaxTtlMs: number;
  readonly tokenExplicitMaxTtlMs: number;
  readonly tokenPeriodMs: number;
  readonly tokenNumUses: number;
  /** The networks that may use the issued tokens. Absent in older records. */
  readonly tokenBoundCidrs?: readonly string[];
  readonly tokenNoDefaultPolicy?: boolean;
  readonly tokenType?: string;
}

/** The policies in a record of any auth method. Each method stores them under one of these two names. */
export function policiesOf(value: Uint8Array): readonly string[] {
  const { tokenPolicies, policies } = decodeRecord<
    Partial<TokenSettings> & { readonly policies?: readonly string[] }
  >(value);
  return tokenPolicies ?? policies ?? [];
}

const TYPES = ['', 'default', 'service', 'batch', 'default-service', 'default-batch'];

/** The token settings of a role or user, as responses show them. */
export const readableTokenSettings = {
  tokenPolicies: { type: { list: 'string' }, about: 'Policies of its tokens' },
  tokenTtlMs: { type: 'uint64', about: 'TTL of tokens; 0: the default' },
  tokenMaxTtlMs: { type: 'uint64', about: 'Maximum TTL including renewals; 0: the default' },
  tokenExplicitMaxTtlMs: {
    type: 'uint64',
    about: 'Explicit maximum TTL, which no renewal can exceed; 0: none',
  },
  tokenPeriodMs: {
    type: 'uint64',
    about: 'TTL that each renewal grants, for ever, but at most the maximum TTL; 0: not periodic',
  },
  tokenNumUses: { type: 'uint32', about: 'Number of uses of a token; 0: unlimited' },
  tokenBoundCidrs: {
    type: { list: 'string' },
    about: 'Networks that may use its tokens; none: all',
  },
  tokenNoDefaultPolicy: { type: 'bool', about: 'Its tokens don\'t have the policy "default"' },
  tokenType: {
    type: 'string',
    max: 32,
    default: 'default',
    about: '"service", "batch" or "default" (of the mount)',
  },
} as const satisfies MessageSpec;

const changeFields = changeOf(readableTokenSettings);
const { tokenPolicies, ...others } = changeFields;
const olderName = <Name extends keyof typeof changeFields>(name: Name) => ({
  ...changeFields[name],
  olderNameFor: name,
  about: `An older name for ${name}`,
});

/** The token settings in requests. Absent fields stay unchanged. */
export const tokenSettings = {
  tokenPolicies: { ...tokenPolicies, precheck },
  policies: olderName('tokenPolicies'),
  ...others,
  // Responses also have the older name, and tools write back what they have read.
  tokenExplicitMaxTtlMs: {
    ...others.tokenExplicitMaxTtlMs,
    httpName: ['token_explicit_max_ttl', 'explicit_max_ttl'],
  },
  ttlMs: olderName('tokenTtlMs'),
  maxTtlMs: olderName('tokenMaxTtlMs'),
  periodMs: olderName('tokenPeriodMs'),
  numUses: olderName('tokenNumUses'),
  boundCidrs: olderName('tokenBoundCidrs'),
} as const satisfies MessageSpec;

export type RequestedSettings = Partial<MessageOf<typeof tokenSettings>>;

function precheck(request: object): void {
  settingsFrom(request, undefined);
}

/** @throws StrongroomError `request.invalid` for the policy "root", however it is written. */
export function settingsFrom(
  request: RequestedSettings,
  before: TokenSettings | undefined,
): TokenSettings {
  const { tokenPolicies: policies } = request;
  const wanted = { ...request, tokenPolicies: policies && { items: assignable(policies.items) } };
  const settings = changedFields(readableTokenSettings, wanted, before);
  if (!TYPES.includes(settings.tokenType)) {
    throw invalidRequest(
      `invalid 'token_type' value: it must be one of ${TYPES.slice(1).join(', ')}`,
    );
  }
  return consistent({ ...settings, tokenBoundCidrs: checkNetworks(settings.tokenBoundCidrs) });
}

/**
 * Rejects contradictory settings when they are written, because otherwise the logins would fail.
 * @throws StrongroomError
 */
function consistent(settings: TokenSettings): TokenSettings {
  const { tokenTtlMs, tokenMaxTtlMs, tokenPeriodMs, tokenNumUses, tokenType = '' } = settings;
  const refuse = (why: string) => invalidRequest(why);
  if (tokenMaxTtlMs > 0 && tokenTtlMs > tokenMaxTtlMs)
    throw refuse("'token_ttl' cannot be greater than 'token_max_ttl'");
  if (!tokenType.endsWith('batch')) return settings;
  const isBatch = "'token_type' cannot be 'batch' or 'default_batch' when set to generate";
  if (tokenPeriodMs > 0) throw refuse(`${isBatch} periodic tokens`);
  if (tokenNumUses > 0) throw refuse(`${isBatch} tokens with limited use count`);
  return settings;
}

/** The part of a `TokenGrant` that the settings decide. */
export function grantOf(settings: TokenSettings) {
  return {
    policies: settings.tokenPolicies,
    ttlMs: settings.tokenTtlMs,
    maxTtlMs: settings.tokenMaxTtlMs,
    explicitMaxTtlMs: settings.tokenExplicitMaxTtlMs,
    periodMs: settings.tokenPeriodMs,
    numUses: settings.tokenNumUses,
    boundCidrs: settings.tokenBoundCidrs ?? [],
    noDefaultPolicy: settings.tokenNoDefaultPolicy ?? false,
    type: settings.tokenType ?? '',
  };
}
