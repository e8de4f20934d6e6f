import { changedFields, type Setting } from '../../../vault/index.ts';
import { type Role, roleDefaults, roleFields } from './role-fields.ts';

const TLS_USAGES = ['serverFlag', 'clientFlag'] as const;
const OTHER_USAGES = [
  'codeSigningFlag',
  'emailProtectionFlag',
  'extKeyUsage',
  'extKeyUsageOids',
] as const;

/** The settings of a role whose defaults may allow more than the stored values. */
export const roleRestrictions: Setting = {
  restrictions: [
    'issuerRef',
    'ttlMs',
    'maxTtlMs',
    'notBefore',
    'notBeforeBound',
    'notAfterBound',
    'allowLocalhost',
    'allowWildcardCertificates',
    'allowIpSans',
    'allowedIpSansCidr',
    'cnValidations',
    'keyBits',
    'keyUsage',
    ...TLS_USAGES,
    ...OTHER_USAGES,
  ],
  omittedByTerraform: ['cnValidations', 'extKeyUsage', 'extKeyUsageOids'],
  lapsing(current, request) {
    const stored = changedFields(roleFields, current, undefined);
    const named = changedFields(roleFields, request, undefined, roleDefaults);
    const merged = changedFields(roleFields, request, stored);
    const isNarrower = (name: 'keyUsage' | 'cnValidations') =>
      stored[name].length > 0 && stored[name].every((one) => roleDefaults[name]?.includes(one));
    return [
      ...(['keyUsage', 'cnValidations'] as const).filter((name) => !isNarrower(name)),
      ...(named.keyType === stored.keyType ? [] : ['keyBits']),
      ...(merged.maxTtlMs > 0 && stored.ttlMs > merged.maxTtlMs ? ['ttlMs'] : []),
      ...lapsingUsages(stored, named, merged),
    ];
  },
};

/** A certificate without an extended key usage is valid for all of them, so no write loses the last one by omission. */
function lapsingUsages(stored: Role, named: Role, merged: Role): readonly string[] {
  if (hasAny(merged, TLS_USAGES) || hasAny(named, OTHER_USAGES)) return OTHER_USAGES;
  const losesLast = hasAny(stored, TLS_USAGES) && !hasAny(merged, OTHER_USAGES);
  return losesLast ? TLS_USAGES : [];
}

function hasAny(role: Role, usages: readonly (keyof Role)[]): boolean {
  return usages.flatMap((name) => role[name]).some(Boolean);
}
