import { mlDsaTypeIn } from '../../../formats/key-pairs/index.ts';
import { extendedKeyUsages, type KeyUsage, keyUsages } from '../../../formats/x509/index.ts';
import { quotedName } from './allowed-names.ts';
import { refused } from './errors.ts';
import { foldedUsage, type Role } from './role-fields.ts';

const usageNames = new Map(keyUsages.map((name) => [foldedUsage(name), name]));
const purposes = new Map(
  Object.entries(extendedKeyUsages).map(([name, id]) => [foldedUsage(name), id]),
);

/** Key usages by the names in requests. Unknown names are ignored. */
export const keyUsagesOf = (names: readonly string[]): readonly KeyUsage[] =>
  names.flatMap((name) => usageNames.get(foldedUsage(name)) ?? []);

const SIGNING_USAGES: readonly KeyUsage[] = [
  'DigitalSignature',
  'ContentCommitment',
  'CertSign',
  'CRLSign',
];

/** The key usages of a certificate for a key. One for ML-DSA may only have those that sign, and needs one (RFC 9881 5). */
export function keyUsagesFor(publicKey: Uint8Array, names: readonly string[]): readonly KeyUsage[] {
  const usages = keyUsagesOf(names);
  requireKnownUsage('key_usage', names, usages);
  if (usages.length === 0 || mlDsaTypeIn(publicKey) === undefined) return usages;
  const signing = usages.filter((usage) => SIGNING_USAGES.includes(usage));
  if (signing.length > 0) return signing;
  throw refused('An ML-DSA key can only sign, but key_usage does not allow that');
}

type Purposes = Pick<
  Role,
  | 'serverFlag'
  | 'clientFlag'
  | 'codeSigningFlag'
  | 'emailProtectionFlag'
  | 'extKeyUsage'
  | 'extKeyUsageOids'
>;

/** Object ids of the purposes that a role's certificates have. */
export function purposesOf(role: Purposes): readonly string[] {
  const ids = [
    ...(role.serverFlag ? [extendedKeyUsages.ServerAuth] : []),
    ...(role.clientFlag ? [extendedKeyUsages.ClientAuth] : []),
    ...(role.codeSigningFlag ? [extendedKeyUsages.CodeSigning] : []),
    ...(role.emailProtectionFlag ? [extendedKeyUsages.EmailProtection] : []),
    ...role.extKeyUsage.flatMap((name) => purposes.get(foldedUsage(name)) ?? []),
    ...role.extKeyUsageOids,
  ];
  requireKnownUsage('ext_key_usage', role.extKeyUsage, ids);
  return ids;
}

/** Refuses a role whose certificates would be unrestricted by mistake. @throws StrongroomError `request.invalid` */
export function checkUsages(role: Purposes & Pick<Role, 'keyUsage'>): void {
  requireKnownUsage('key_usage', role.keyUsage, keyUsagesOf(role.keyUsage));
  purposesOf(role);
}

/**
 * Ignoring an unknown name narrows a certificate, as long as another usage remains. Without any, the certificate has no
 * such extension, and is valid for every usage (RFC 5280 4.2.1.3, 4.2.1.12).
 */
function requireKnownUsage(
  field: string,
  names: readonly string[],
  known: readonly string[],
): void {
  const unknown = known.length === 0 ? names.find((name) => name.trim() !== '') : undefined;
  if (unknown !== undefined)
    throw refused(
      `The usage ${quotedName(unknown)} in ${field} is not known, so certificates would allow every usage: correct it, or set an empty list`,
    );
}

/** Returns the key usages in a role that are not known, such as misspelt ones. */
export const unknownUsages = (role: Pick<Role, 'keyUsage' | 'extKeyUsage'>): readonly string[] => [
  ...role.keyUsage.filter((name) => !usageNames.has(foldedUsage(name))),
  ...role.extKeyUsage.filter((name) => !purposes.has(foldedUsage(name))),
];
