import { type CertificatePolicy, isObjectId } from '../../../formats/x509/index.ts';
import { isNetwork } from '../../../lib/index.ts';
import {
  changedFields,
  changeOf,
  defineOperation,
  eachAlone,
  NamedRecords,
  type Operation,
  revision,
  type WriteContext,
} from '../../../vault/index.ts';
import { roleField } from '../common-fields.ts';
import { otherNameOf, quotedName } from './allowed-names.ts';
import { withoutEmptyTexts } from './empty-texts.ts';
import { refused } from './errors.ts';
import { keyPairTypeFor } from './key-choice.ts';
import { moment } from './life.ts';
import { mount, warnings } from './messages.ts';
import type { ReadIn } from './mount-records.ts';
import { kinds } from './records.ts';
import { type Role, roleDefaults, roleFields } from './role-fields.ts';
import { roleRestrictions } from './role-restrictions.ts';
import { checkUsages, unknownUsages } from './usages.ts';

const name = roleField;

export const roles = new NamedRecords<Role>({
  type: 'pki',
  what: 'Role',
  isCreatedByEither: true,
  path: '{mount}/roles/{name}',
  request: { mount, name },
  store: eachAlone(({ mount: at }) => at.area(kinds.role)),
  readableFields: roleFields,
  setting: roleRestrictions,
});

export type NamedRole = Role & { readonly name: string };

/** @throws StrongroomError `request.invalid` */
export function requireRole(at: ReadIn, name: string): NamedRole {
  const role = roles.read(at, name);
  if (role === undefined) throw refused(`unknown role: ${quotedName(name)}`);
  return { ...role, name };
}

const request = { mount, name, ...changeOf(roleFields) };
const response = { revision, ...roleFields, warnings };

/** Stores a role. @returns the complete role, with warnings. */
function store(c: WriteContext, requested: string, wanted: Role) {
  const role = checkRole(wanted);
  roles.write(c, requested, role);
  const usageWarnings = unknownUsages(role).map(
    (usage) => `The usage "${usage}" is not known, and has no effect`,
  );
  const isBoth = wanted.noStore && wanted.generateLease;
  return { ...role, warnings: isBoth ? [...usageWarnings, NO_LEASES] : usageWarnings };
}

const NO_LEASES = 'no_store and generate_lease exclude each other; there will be no leases';

export const roleOperations: readonly Operation[] = [
  defineOperation({
    ...roles.putFace({
      summary:
        'Creates or replaces a role, which says what certificates can be issued; omitted restrictions stay',
      defaults({ keyType = roleDefaults.keyType }) {
        const keyBits = keyBitsOf({ keyType: String(keyType), keyBits: 0 });
        return { ...roleDefaults, keyBits, signatureBits: keyType === 'rsa' ? 256 : 0 };
      },
    }),
    request,
    response,
    run: {
      kind: 'write',
      handle: (c, request) =>
        store(c, request.name, changedFields(roleFields, request, undefined, roleDefaults)),
    },
  }),
  defineOperation({
    name: 'pki.patchRole',
    summary: 'Changes a role; omitted fields keep their values',
    pathTemplate: roles.path,
    capability: 'patch',
    engine: 'pki',
    request,
    response,
    run: {
      kind: 'write',
      handle: (c, request) =>
        store(c, request.name, changedFields(roleFields, request, roles.require(c, request.name))),
    },
  }),
  ...roles.others(),
];

const cnKinds = ['email', 'hostname', 'disabled'];

/** @throws StrongroomError `request.invalid` */
export function checkRole(input: Role): Role {
  const role = withoutEmptyTexts(input);
  if (role.maxTtlMs > 0 && role.ttlMs > role.maxTtlMs)
    throw refused('ttl must not be longer than max_ttl');
  if (role.keyType !== 'any') keyPairTypeFor(role);
  if (![0, 256, 384, 512].includes(role.signatureBits))
    throw refused('signature_bits must be 256, 384 or 512');
  checkUsages(role);
  for (const id of role.extKeyUsageOids)
    if (!isObjectId(id)) throw refused(`"${id}" in ext_key_usage_oids is not an object identifier`);
  for (const network of role.allowedIpSansCidr)
    if (!isNetwork(network))
      throw refused(`${network} in allowed_ip_sans_cidr is not a CIDR block such as 10.0.0.0/8`);
  if (role.allowedOtherSans.join() !== '*') role.allowedOtherSans.map(otherNameOf);
  role.policyIdentifiers.map(policyIn);
  if (!['permit', 'duration', 'forbid'].includes(role.notBeforeBound))
    throw refused('not_before_bound must be "permit", "duration" or "forbid"');
  if (!['permit', 'ttl-limited', 'forbid'].includes(role.notAfterBound))
    moment(role.notAfterBound, 'notAfterBound');
  if (role.notBefore !== '') moment(role.notBefore, 'notBefore');
  if (role.notAfter !== '') moment(role.notAfter, 'notAfter');
  const { cnValidations } = role;
  const unknown = cnValidations.find((kind) => !cnKinds.includes(kind));
  if (unknown !== undefined || (cnValidations.includes('disabled') && cnValidations.length > 1))
    throw refused('cn_validations may be "email" and "hostname", or "disabled" alone');
  const { keyBits } = role.keyType === 'any' ? role : { keyBits: keyBitsOf(role) };
  return {
    ...role,
    keyBits,
    signatureBits: role.signatureBits || (role.keyType === 'rsa' ? 256 : 0),
    issuerRef: role.issuerRef || 'default',
    generateLease: role.generateLease && !role.noStore,
  };
}

/** Returns a role's key length with the default in place of 0, so that readers don't need to know the default. */
const keyBitsOf = ({ keyType, keyBits }: Pick<Role, 'keyType' | 'keyBits'>) =>
  keyBits || ({ rsa: 2048, ec: 256, mldsa: 65 }[keyType] ?? 0);

/** Parses a policy: "1.2.3", or JSON with an oid, a notice and a link. @throws StrongroomError `request.invalid` */
export function policyIn(text: string): CertificatePolicy {
  let policy: Partial<CertificatePolicy> = { oid: text };
  if (text.startsWith('{')) {
    try {
      policy = JSON.parse(text) as CertificatePolicy;
    } catch {
      policy = {};
    }
  }
  const { oid, notice = '', cps = '' } = policy;
  if (typeof oid === 'string' && isObjectId(oid) && /^[\x20-\x7e]*$/.test(String(cps)))
    return { oid, notice: String(notice), cps: String(cps) };
  throw refused(
    `"${text}" in policy_identifiers is neither an object identifier nor JSON with one`,
  );
}
