import { createHash } from 'node:crypto';
import { invalidRequest } from '../../../lib/index.ts';
import {
  filledTemplate,
  lifeTimes,
  type MessageOf,
  type MessageSpec,
  type ReadContext,
  templateFactsOf,
} from '../../../vault/index.ts';
import { partsOf } from './names.ts';
import type { CertificateContent } from './openssh/certificate.ts';
import type { SshKeyKind, SshPublicKey } from './openssh/public-key.ts';
import { principalsFor } from './principals.ts';
import { lengthsIn, type Role } from './role-fields.ts';

/** The fields of an SSH certificate that a request may set. */
export const certificateFields = {
  ttlMs: { type: 'uint64', about: 'TTL of the certificate; 0: as set for the role' },
  validPrincipals: {
    type: 'string',
    max: 65_536,
    canonical: (text: string) => partsOf(text).join(),
    inRules: { isCommaList: true, isCertifiedName: true },
    about: "Users or hosts of the certificate, separated by commas; empty: the role's default user",
  },
  certType: { type: 'string', max: 16, about: '"user" (default) or "host"' },
  keyId: { type: 'string', max: 1024, about: 'The key id, which `sshd` writes into its log' },
  criticalOptions: { type: 'map', about: 'Critical options, such as "force-command"' },
  extensions: { type: 'map', about: 'Extensions, such as "permit-pty"' },
} as const satisfies MessageSpec;
type CertificateRequest = MessageOf<typeof certificateFields>;

/**
 * Checks a request against its role, before there has to be a key. The returned function makes the certificate's
 * content for a key.
 * @throws StrongroomError `request.invalid` naming what is not allowed.
 */
export function certificateFor(
  c: ReadContext,
  { role, name }: { readonly role: Role; readonly name: string },
  request: CertificateRequest,
): (key: SshPublicKey) => CertificateContent & { readonly warnings: readonly string[] } {
  const kind = kindOf(role, request.certType);
  const { extensions, warnings } = extensionsFor(c, role, request.extensions);
  const keyIdOf = keyIdFor(c, { role, name }, request.keyId);
  const content = {
    kind,
    nonce: c.random.bytes(32),
    serial: c.random.bytes(8),
    principals: principalsFor(
      kind,
      role,
      request.validPrincipals,
      templateFactsOf(c.caller).identity,
    ),
    // The start is at least 0, which means no start date, because SSH has no dates before 1970.
    validAfterMs: Math.max(0, c.nowMs - (role.notBeforeDurationMs ?? 0)),
    validBeforeMs: c.nowMs + ttlFor(c, role, request.ttlMs),
    criticalOptions: criticalOptionsFor(role, request.criticalOptions),
    extensions,
    warnings,
  };
  return (key) => ({ ...content, key, keyId: keyIdOf(key) });
}

function kindOf(role: Role, requested: string): 'user' | 'host' {
  const kind = requested || 'user';
  if (kind !== 'user' && kind !== 'host')
    throw invalidRequest('cert_type must be "user" or "host"');
  const isAllowed = kind === 'user' ? role.allowUserCertificates : role.allowHostCertificates;
  if (!isAllowed) throw invalidRequest(`The role does not allow ${kind} certificates`);
  return kind;
}

function ttlFor({ mount }: ReadContext, role: Role, requested: number): number {
  const { defaultMs, maxMs } = lifeTimes(mount.tuning ?? {});
  const most = role.maxTtlMs || maxMs;
  if (requested > most)
    throw invalidRequest(`The role allows a ttl of ${most / 1000} seconds at most`);
  return Math.min(requested || role.ttlMs || defaultMs, most, mount.tuning?.ceilingMs ?? most);
}

function keyIdFor(
  { caller }: ReadContext,
  { role, name }: { readonly role: Role; readonly name: string },
  requested: string,
): (key: SshPublicKey) => string {
  if (requested !== '') {
    if (!role.allowUserKeyIds) throw invalidRequest('The role does not let requests set key_id');
    // Control characters in the key id are rejected, because `sshd` writes the id into its log, where a line break
    // would begin a forged line.
    if (/\p{Cc}/u.test(requested)) throw invalidRequest('key_id has control characters');
    return () => requested;
  }
  const { displayName } = caller.record;
  const defaults =
    displayName === ''
      ? 'vault-{{public_key_hash}}'
      : 'vault-{{token_display_name}}-{{public_key_hash}}';
  return ({ blob }) => {
    const values = new Map([
      ['token_display_name', displayName],
      ['role_name', name],
      ['public_key_hash', createHash('sha256').update(blob).digest('hex')],
    ]);
    const format = role.keyIdFormat || defaults;
    return format.replace(/\{\{(\w+)\}\}/g, (all, word: string) => values.get(word) ?? all);
  };
}

type Options = Readonly<Record<string, string>>;

/**
 * Merges the critical options of role and request. Each option is a restriction, so a request may add one unless the
 * role lists others. It may only change one of the role, such as a forced command, if the role lists that.
 */
function criticalOptionsFor(role: Role, requested: Options): Options {
  const { defaultCriticalOptions: defaults } = role;
  const allowed = partsOf(role.allowedCriticalOptions);
  const maySet = (name: string) =>
    allowed.includes(name) ||
    (Object.hasOwn(defaults, name) ? defaults[name] === requested[name] : allowed.length === 0);
  const refused = Object.keys(requested).filter((name) => !maySet(name));
  if (refused.length > 0)
    throw invalidRequest(`The role does not allow these critical options: ${refused.join(', ')}`);
  return { ...defaults, ...requested };
}

function extensionsFor({ caller }: ReadContext, role: Role, requested: Options) {
  const names = Object.keys(requested);
  if (names.length > 0) {
    const allowed = partsOf(role.allowedExtensions);
    const isAny = role.allowedExtensions.trim() === '*';
    const refused = names.filter((name) => !isAny && !allowed.includes(name));
    if (refused.length > 0)
      throw invalidRequest(`The role does not allow these extensions: ${refused.join(', ')}`);
    return { extensions: requested, warnings: [] };
  }
  if (!role.defaultExtensionsTemplate) return { extensions: role.defaultExtensions, warnings: [] };
  const filled = Object.entries(role.defaultExtensions).map(
    ([name, value]) =>
      [
        name,
        filledTemplate(value, templateFactsOf(caller).identity, (filled) => filled !== ''),
      ] as const,
  );
  const missing = filled.filter(([, value]) => value === undefined).map(([name]) => name);
  return {
    extensions: Object.fromEntries(
      filled.flatMap(([name, value]) => (value === undefined ? [] : [[name, value]])),
    ),
    warnings: missing.map(
      (name) => `Extension ${name} was left out: its template has no value for the caller`,
    ),
  };
}

const aliases = {
  rsa: ['rsa'],
  ecdsa: ['ecdsa', 'ec'],
  ed25519: ['ed25519'],
} as const;

/**
 * Checks a public key against the kinds and lengths that a role signs.
 * @throws StrongroomError `request.invalid` for a kind or length of key that the role does not sign.
 */
export function requireKeyAllowed(role: Role, key: SshKeyKind): void {
  const lengths = role.allowedUserKeyLengths;
  if (Object.keys(lengths).length === 0) return;
  const { algorithm, bits, type } = key;
  const failed = (why: string) => invalidRequest(`Cannot sign public_key: ${why}`);
  const named = [...aliases[algorithm], type].filter((name) => Object.hasOwn(lengths, name));
  if (named.length === 0) throw failed(`the role allows no keys of type ${algorithm}`);
  // The full name of an elliptic curve already implies the length.
  const isFit = (name: string) =>
    algorithm === 'ed25519' ||
    (algorithm === 'ecdsa' && name === type) ||
    lengthsIn(lengths[name] ?? '').includes(bits);
  if (!named.some(isFit)) throw failed(`the role allows no keys of ${bits} bits`);
}
