import type { KeyPairType } from '../../../key-pairs/index.ts';
import { newKeyPair, publicHalfOf } from '../../../key-pairs/index.ts';
import { equalBytes, type Payload } from '../../../lib/index.ts';
import {
  defineOperation,
  giveLease,
  type MessageOf,
  type MountRef,
  type Operation,
  type ProcedureContext,
  type StorageView,
} from '../../../vault/index.ts';
import { type ReadRequest, readCertificate, readRequestPem } from '../../../x509/index.ts';
import { otherNameOf, type WantedNames } from '../allowed-names.ts';
import { withoutEmptyTexts } from '../empty-texts.ts';
import { refused } from '../errors.ts';
import {
  type IssuedCertificate,
  type IssuingContext,
  issueCertificate,
  planFor,
  signPlanned,
} from '../issue-certificate.ts';
import { choiceOf, keyPairTypeFor, requireFitting } from '../key-choice.ts';
import { inForm, privateKeyText, requireForm } from '../key-text.ts';
import { certificateWithKey, csr, issuerRef, leafAnswer, leafFields, mount } from '../messages.ts';
import type { RequestedCertificate } from '../plan-certificate.ts';
import { keyFields, type Role } from '../role-fields.ts';
import { type NamedRole, requireRole, roles } from '../roles.ts';
import { newSerial, shownSerial } from '../serial-number.ts';

const role = { type: 'string', max: 128, isName: true, about: 'The role' } as const;
type Wanted = MessageOf<typeof leafFields>;

/** If a request names an issuer, policies are checked for the path that Vault has for it. */
function pathBy(step: string) {
  return (asked: { readonly mount: string; readonly issuerRef: string; readonly role: string }) =>
    asked.issuerRef === ''
      ? `${asked.mount}/${step}/${asked.role}`
      : `${asked.mount}/issuer/${asked.issuerRef}/${step}/${asked.role}`;
}

/** The issuer that the role uses, if the request names none. */
export function issuerOfRole(
  asked: { readonly issuerRef: string; readonly role: string },
  { storage, mount: at }: { readonly storage: StorageView; readonly mount: MountRef | undefined },
) {
  if (asked.issuerRef !== '' || at === undefined) return {};
  const role = asked.role === '' ? undefined : roles.read({ storage, mount: at }, asked.role);
  return { issuerRef: role?.issuerRef || 'default' };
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
    capability: 'update',
    engine: 'pki',
    addsData: true,
    makesNew: true,
    request: { mount, role, issuerRef, ...leafFields, ...keyFields },
    response: { ...leafAnswer, certificate: certificateWithKey },
    run: {
      kind: 'procedure',
      async handle(c, request) {
        const asked = withoutEmptyTexts(request);
        requireForm(asked);
        const rules = await roleOf(c, asked.role);
        const isAny = rules.keyType === 'any';
        if (isAny && asked.keyType === '')
          throw refused('The role leaves the kind of key to you: send key_type');
        const type = keyPairTypeFor(isAny ? asked : rules);
        const pkcs8 = await newKeyPair(type, c.signal);
        const isIgnored = !isAny && (asked.keyType !== '' || asked.keyBits !== 0);
        const answer = answerWith(asked, isIgnored ? [IGNORED] : [], { pkcs8, type });
        const wanted = {
          ...chosen(asked, isLenient),
          role: rules,
          publicKey: publicHalfOf(pkcs8),
          names: namesRequested(asked),
        };
        return await issueTo(c, wanted, answer);
      },
    },
  });

const IGNORED = 'The role says what kind of key it is: key_type and key_bits had no effect';

export const sign = (isLenient = false): Operation =>
  defineOperation({
    name: 'pki.sign',
    summary: 'Issues a certificate for the key of a signing request, as a role allows',
    pathTemplate: '{mount}/sign/{role}',
    policyPath: pathBy('sign'),
    alsoInPath: ['issuerRef'],
    knownAs: issuerOfRole,
    http: { alsoAt: ['{mount}/issuer/{issuerRef}/sign/{role}'] },
    capability: 'update',
    engine: 'pki',
    addsData: true,
    makesNew: true,
    request: { mount, role, issuerRef, csr, ...leafFields },
    response: leafAnswer,
    run: {
      kind: 'procedure',
      async handle(c, fields) {
        const asked = withoutEmptyTexts(fields);
        requireForm(asked);
        const rules = await roleOf(c, asked.role);
        const request = readRequestPem(asked.csr);
        requireFitting(rules, request.key);
        const answer = answerWith(asked, unusedIn(asked, rules));
        const { serialNumber = [], userId = [] } = request.subjectParts;
        const wanted = {
          ...chosen(asked, isLenient),
          role: rules,
          publicKey: request.publicKey,
          names: namesOf(request, asked, rules),
          serialNumber: asked.serialNumber || (serialNumber[0] ?? ''),
          userIds: asked.userIds.length > 0 ? asked.userIds : userId,
        };
        return await issueTo(c, wanted, answer);
      },
    },
  });

/** Issues a certificate, with a lease if the role says so. */
async function issueTo(
  c: ProcedureContext,
  wanted: RequestedCertificate & { readonly role: NamedRole },
  answer: (issued: IssuedCertificate) => Payload,
): Promise<Payload> {
  const context = issuing(c);
  const { role: rules } = wanted;
  if (!rules.generateLease) return answer(await issueCertificate(context, wanted, answer));
  const plan = await planFor(context, wanted);
  const ttlMs = plan.life.notAfterMs - c.nowMs;
  const serial = newSerial(c.random, plan.life.notAfterMs);
  const grant = { kind: 'certificate', path: `issue/${rules.name}`, data: { serial }, ttlMs };
  return await giveLease(c, { ...grant, maxTtlMs: ttlMs, renewable: false }, async () =>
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
  const asker = { displayName: caller.record.displayName, identity: caller.identity };
  return { transact: c.transact.bind(c), mount: at, nowMs, random, asker };
}

function chosen(asked: Wanted & { readonly issuerRef: string }, mayExceedMaxTtl: boolean) {
  const { issuerRef: ref, serialNumber, userIds, ttlMs, notBefore, notAfter } = asked;
  const life = { ttlMs, notBefore, notAfter, mayExceedMaxTtl };
  return { serialNumber, userIds, life, ...(ref === '' ? {} : { issuerRef: ref }) };
}

function namesRequested(asked: Wanted): WantedNames {
  const isEmail = (name: string) => name.includes('@');
  return {
    commonName: asked.commonName,
    isCommonNameAlt: asked.commonName !== '' && !asked.excludeCnFromSans,
    altNames: {
      dns: asked.altNames.filter((name) => !isEmail(name)),
      emails: asked.altNames.filter(isEmail),
      ips: asked.ipSans,
      uris: asked.uriSans,
      others: asked.otherSans.map(otherNameOf),
    },
  };
}

/** Takes the names from the signing request if the role says so, and all others from the request's fields. */
function namesOf({ subjectParts, altNames }: ReadRequest, asked: Wanted, rules: Role): WantedNames {
  const own = rules.useCsrCommonName ? (subjectParts.commonName?.[0] ?? '') : '';
  const names = namesRequested({ ...asked, commonName: own || asked.commonName });
  return rules.useCsrSans ? { ...names, altNames } : names;
}

function unusedIn(asked: Wanted, rules: Role): readonly string[] {
  const unused = (field: string, flag: string) =>
    `${field} had no effect: by ${flag} of the role it comes from the signing request`;
  return [
    ...(rules.useCsrCommonName && asked.commonName !== ''
      ? [unused('common_name', 'use_csr_common_name')]
      : []),
    ...(rules.useCsrSans && asked.altNames.length > 0 ? [unused('alt_names', 'use_csr_sans')] : []),
  ];
}

/** The response with a certificate, and with its private key if that was created here. */
export function answerWith(
  asked: Pick<Wanted, 'format' | 'privateKeyFormat' | 'removeRootsFromChain'>,
  warnings: readonly string[],
  made?: { readonly pkcs8: Uint8Array; readonly type: KeyPairType },
) {
  return (issued: IssuedCertificate): Payload => {
    const chain = asked.removeRootsFromChain ? issued.chain.filter(isNoRoot) : issued.chain;
    const caChain = chain.map((one) => inForm(one, asked));
    const certificate = inForm(issued.certificate, asked);
    const privateKey = made === undefined ? '' : privateKeyText(made.pkcs8, made.type, asked);
    const bundle = [privateKey, certificate, ...caChain].filter((one) => one !== '');
    return {
      certificate: asked.format === 'pem_bundle' ? bundle.join('\n') : certificate,
      issuingCa: inForm(issued.chain[0] ?? issued.certificate, asked),
      caChain,
      serial: shownSerial(issued.serial),
      beginsAtMs: issued.notBeforeMs,
      endsAtMs: issued.notAfterMs,
      ...(made === undefined ? {} : { privateKey, privateKeyType: choiceOf(made.type).keyType }),
      warnings: [...warnings, ...issued.warnings],
    };
  };
}

function isNoRoot(der: Uint8Array): boolean {
  const { subject, issuer } = readCertificate(der);
  return !equalBytes(subject, issuer);
}
