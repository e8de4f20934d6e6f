import type { KeyPairType } from '../../../../formats/key-pairs/index.ts';
import { newKeyPair, publicHalfOf } from '../../../../formats/key-pairs/index.ts';
import {
  commonNameIn,
  type ReadRequest,
  readCertificate,
  readRequestPem,
} from '../../../../formats/x509/index.ts';
import type { Payload } from '../../../../lib/index.ts';
import {
  defineOperation,
  issueLease,
  type MessageOf,
  type MountRef,
  type Operation,
  type ProcedureContext,
  requesterOf,
  type StorageView,
  templateFactsOf,
} from '../../../../vault/index.ts';
import { roleField } from '../../common-fields.ts';
import { otherNameOf, type WantedNames } from '../allowed-names.ts';
import { addressesAmong, altNamesIn } from '../carried-names.ts';
import { withoutEmptyTexts } from '../empty-texts.ts';
import { refused } from '../errors.ts';
import {
  type IssuedCertificate,
  type IssuingContext,
  planFor,
  signPlanned,
} from '../issue-certificate.ts';
import { hasSigned } from '../issuers.ts';
import { choiceOf, keyPairTypeFor, requireFitting } from '../key-choice.ts';
import { inForm, privateKeyText, requireForm } from '../key-text.ts';
import {
  certificateWithKey,
  csr,
  issuerRef,
  leafFields,
  leafResponse,
  mount,
} from '../messages.ts';
import type { PlannedCertificate } from '../plan-certificate.ts';
import { keyFields, type Role } from '../role-fields.ts';
import { type NamedRole, requireRole, roles } from '../roles.ts';
import { formatSerial, newSerial } from '../serial-number.ts';

const role = roleField;
type LeafRequest = MessageOf<typeof leafFields>;

/** Returns the policy path of an issuing request. If it names an issuer, that is Vault's path for the issuer. */
function pathBy(step: string) {
  return (request: {
    readonly mount: string;
    readonly issuerRef: string;
    readonly role: string;
  }) =>
    request.issuerRef === ''
      ? `${request.mount}/${step}/${request.role}`
      : `${request.mount}/issuer/${request.issuerRef}/${step}/${request.role}`;
}

/** The issuer that the role uses, if the request names none. */
export function issuerOfRole(
  request: { readonly issuerRef: string; readonly role: string },
  { storage, mount: at }: { readonly storage: StorageView; readonly mount: MountRef | undefined },
) {
  if (request.issuerRef !== '' || at === undefined) return {};
  const role = request.role === '' ? undefined : roles.read({ storage, mount: at }, request.role);
  return { issuerRef: role?.issuerRef || 'default' };
}

/** Whether the role's certificates are neither stored nor leased, so that any node can issue them. */
export function storesNothing(
  request: { readonly role: string },
  { storage, mount: at }: Parameters<typeof issuerOfRole>[1],
): boolean {
  if (request.role === '' || at?.type !== 'pki') return false;
  return roles.read({ storage, mount: at }, request.role)?.noStore === true;
}

export const issue = (isLenient = false): Operation =>
  defineOperation({
    name: 'pki.issue',
    summary: 'Creates a key and issues a certificate for it, as a role allows',
    pathTemplate: '{mount}/issue/{role}',
    policyPath: pathBy('issue'),
    alsoInPath: ['issuerRef'],
    knownAs: issuerOfRole,
    http: { alsoAt: ['{mount}/issuer/{issuerRef}/issue/{role}'] },
    local: { by: 'mount', when: storesNothing },
    capability: 'update',
    engine: 'pki',
    addsData: true,
    makesNew: true,
    request: { mount, role, issuerRef, ...leafFields, ...keyFields },
    response: { ...leafResponse, certificate: certificateWithKey },
    run: {
      kind: 'procedure',
      async handle(c, request) {
        const requested = withoutEmptyTexts(request);
        requireForm(requested);
        c.requireCarried(addressesAmong(requested.commonName, ...requested.altNames));
        const rules = await roleOf(c, requested.role);
        const isAny = rules.keyType === 'any';
        if (isAny && requested.keyType === '')
          throw refused('key_type is required, because the role allows any key type');
        const type = keyPairTypeFor(isAny ? requested : rules);
        const pkcs8 = await newKeyPair(type, requesterOf(c));
        const isIgnored = !isAny && (requested.keyType !== '' || requested.keyBits !== 0);
        const answer = answerWith(requested, isIgnored ? [IGNORED] : [], { pkcs8, type });
        const wanted = {
          ...chosen(requested, isLenient),
          role: rules,
          publicKey: publicHalfOf(pkcs8),
          names: namesRequested(requested),
        };
        return await issueTo(c, await planFor(issuing(c), wanted), leaseOf(rules, 'issue'), answer);
      },
    },
  });

const IGNORED = 'key_type and key_bits had no effect, because the role sets them';

export const sign = (isLenient = false): Operation =>
  defineOperation({
    name: 'pki.sign',
    summary: 'Issues a certificate for the key of a signing request, as a role allows',
    pathTemplate: '{mount}/sign/{role}',
    policyPath: pathBy('sign'),
    alsoInPath: ['issuerRef'],
    knownAs: issuerOfRole,
    http: { alsoAt: ['{mount}/issuer/{issuerRef}/sign/{role}'] },
    local: { by: 'mount', when: storesNothing },
    capability: 'update',
    engine: 'pki',
    addsData: true,
    makesNew: true,
    request: { mount, role, issuerRef, csr, ...leafFields },
    response: leafResponse,
    run: {
      kind: 'procedure',
      async handle(c, fields) {
        const requested = withoutEmptyTexts(fields);
        requireForm(requested);
        const rules = await roleOf(c, requested.role);
        const request = readRequestPem(requested.csr);
        requireFitting(rules, request.key);
        const answer = answerWith(requested, unusedIn(requested, rules));
        const { serialNumber = [], userId = [] } = request.subjectParts;
        const wanted = {
          ...chosen(requested, isLenient),
          role: rules,
          publicKey: request.publicKey,
          names: namesOf(request, requested, rules),
          serialNumber: requested.serialNumber || (serialNumber.at(-1) ?? ''),
          userIds: requested.userIds.length > 0 ? requested.userIds : userId,
        };
        const { commonName, altNames } = wanted.names;
        c.requireCarried(
          { commonName, serialNumber: wanted.serialNumber, userIds: wanted.userIds },
          addressesAmong(commonName, ...altNames.dns),
          rules.useCsrSans ? altNamesIn(request, [commonName]) : {},
        );
        return await issueTo(c, await planFor(issuing(c), wanted), leaseOf(rules, 'sign'), answer);
      },
    },
  });

/** The path of the leases of a role's certificates; undefined if they have none. */
export const leaseOf = (rules: NamedRole, step: string): string | undefined =>
  rules.generateLease ? `${step}/${rules.name}` : undefined;

/** Signs a certificate, with a lease if that has a path. */
export async function issueTo<Answer extends Payload>(
  c: ProcedureContext,
  plan: PlannedCertificate,
  path: string | undefined,
  answer: (issued: IssuedCertificate) => Answer,
) {
  const context = issuing(c);
  if (path === undefined) return answer(await signPlanned(context, plan, answer));
  const ttlMs = plan.life.notAfterMs - c.nowMs;
  const serial = newSerial(c.random, plan.life.notAfterMs);
  const grant = { kind: 'certificate', path, data: { serial }, ttlMs };
  return await issueLease(c, { ...grant, maxTtlMs: ttlMs, renewable: false }, async () =>
    answer(await signPlanned(context, plan, undefined, serial)),
  );
}

async function roleOf(c: ProcedureContext, name: string): Promise<NamedRole> {
  const { result } = await c.transact((storage) => requireRole({ storage, mount: c.mount }, name));
  return result;
}

/** The context for issuing to the caller. */
export function issuing(c: ProcedureContext): IssuingContext {
  const { mount: at, nowMs, random, caller } = c;
  const requester = templateFactsOf(caller);
  return { transact: c.transact.bind(c), mount: at, nowMs, random, requester };
}

function chosen(request: LeafRequest & { readonly issuerRef: string }, mayExceedMaxTtl: boolean) {
  const { issuerRef: ref, serialNumber, userIds, ttlMs, notBefore, notAfter } = request;
  const life = { ttlMs, notBefore, notAfter, mayExceedMaxTtl };
  return { serialNumber, userIds, life, ...(ref === '' ? {} : { issuerRef: ref }) };
}

function namesRequested(request: LeafRequest): WantedNames {
  const isEmail = (name: string) => name.includes('@');
  return {
    commonName: request.commonName,
    isCommonNameAlt: request.commonName !== '' && !request.excludeCnFromSans,
    altNames: {
      dns: request.altNames.filter((name) => !isEmail(name)),
      emails: request.altNames.filter(isEmail),
      ips: request.ipSans,
      uris: request.uriSans,
      others: request.otherSans.map(otherNameOf),
    },
  };
}

/** Takes the names from the signing request if the role says so, and all others from the request's fields. */
function namesOf(
  { subject, altNames }: ReadRequest,
  request: LeafRequest,
  rules: Role,
): WantedNames {
  const own = rules.useCsrCommonName ? commonNameIn(subject) : '';
  const names = namesRequested({ ...request, commonName: own || request.commonName });
  const others = [...names.altNames.others, ...altNames.others];
  return rules.useCsrSans ? { ...names, altNames: { ...altNames, others } } : names;
}

function unusedIn(request: LeafRequest, rules: Role): readonly string[] {
  const unused = (field: string, flag: string) =>
    `${field} had no effect: the role sets ${flag}, so the value comes from the signing request`;
  return [
    ...(rules.useCsrCommonName && request.commonName !== ''
      ? [unused('common_name', 'use_csr_common_name')]
      : []),
    ...Object.entries({
      alt_names: request.altNames,
      ip_sans: request.ipSans,
      uri_sans: request.uriSans,
    })
      .filter(([, names]) => rules.useCsrSans && names.length > 0)
      .map(([field]) => unused(field, 'use_csr_sans')),
  ];
}

/** The response with a certificate, and with its private key if that was created here. */
export function answerWith(
  request: Pick<LeafRequest, 'format' | 'privateKeyFormat' | 'removeRootsFromChain'>,
  warnings: readonly string[],
  generatedKey?: { readonly pkcs8: Uint8Array; readonly type: KeyPairType },
) {
  return (issued: IssuedCertificate) => {
    const chain = request.removeRootsFromChain ? issued.chain.filter(isNoRoot) : issued.chain;
    const caChain = chain.map((der) => inForm(der, request));
    const certificate = inForm(issued.certificate, request);
    const privateKey =
      generatedKey === undefined
        ? ''
        : privateKeyText(generatedKey.pkcs8, generatedKey.type, request);
    const bundle = [privateKey, certificate, ...caChain].filter((pem) => pem !== '');
    return {
      certificate: request.format === 'pem_bundle' ? bundle.join('\n') : certificate,
      issuingCa: inForm(issued.chain[0] ?? issued.certificate, request),
      caChain,
      serial: formatSerial(issued.serial),
      beginsAtMs: issued.notBeforeMs,
      endsAtMs: issued.notAfterMs,
      ...(generatedKey === undefined
        ? {}
        : { privateKey, privateKeyType: choiceOf(generatedKey.type).keyType }),
      warnings: [...warnings, ...issued.warnings],
    };
  };
}

/** A root's next key has its name, but clients need the certificate in which the root has signed it. */
function isNoRoot(der: Uint8Array): boolean {
  const issuer = { certificate: readCertificate(der) };
  return !hasSigned(issuer, issuer);
}
