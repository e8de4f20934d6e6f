import {
  extensionIds,
  extensions,
  type ReadRequest,
  readExtensions,
  readRequestPem,
  TRUE,
} from '../../../../formats/x509/index.ts';
import { asBuffer, derValues } from '../../../../lib/index.ts';
import { changedFields, defineOperation, type Operation } from '../../../../vault/index.ts';
import { requireTexts } from '../allowed-names.ts';
import { csrFields, namesIn } from '../carried-names.ts';
import { withoutEmptyTexts } from '../empty-texts.ts';
import { requireSigning } from '../issuers.ts';
import { requireFitting } from '../key-choice.ts';
import { requireForm } from '../key-text.ts';
import { lifeOf } from '../life.ts';
import { csr, issuerRef, leafFields, leafResponse, mount } from '../messages.ts';
import { chainOf, EMPTY_NAME_BYTES, ofIssuer } from '../plan-certificate.ts';
import { type Role, roleDefaults, roleFields, signatureFields } from '../role-fields.ts';
import { requireRole } from '../roles.ts';
import { keyUsagesFor, purposesOf } from '../usages.ts';
import { answerWith, issuerOfRole, issueTo, leaseOf, storesNothing } from './issue.ts';

const anyRole = changedFields(roleFields, {}, undefined, {
  ...roleDefaults,
  keyType: 'any',
  serverFlag: false,
  clientFlag: false,
});

export const signVerbatim = (isLenient = false): Operation =>
  defineOperation({
    name: 'pki.signVerbatim',
    summary:
      'Signs a request unchanged, whatever names it has; a role sets its TTL, key usages and lease',
    pathTemplate: '{mount}/sign-verbatim',
    policyPath({ mount: at, issuerRef: ref, role }) {
      const of = ref === '' ? at : `${at}/issuer/${ref}`;
      return role === '' ? `${of}/sign-verbatim` : `${of}/sign-verbatim/${role}`;
    },
    alsoInPath: ['issuerRef', 'role'],
    knownAs: issuerOfRole,
    http: {
      alsoAt: [
        '{mount}/sign-verbatim/{role}',
        '{mount}/issuer/{issuerRef}/sign-verbatim',
        '{mount}/issuer/{issuerRef}/sign-verbatim/{role}',
      ],
    },
    local: { by: 'mount', when: storesNothing },
    capability: 'update',
    engine: 'pki',
    addsData: true,
    makesNew: true,
    request: {
      mount,
      issuerRef,
      role: { type: 'string', max: 128, about: "The role; none: the mount's settings" },
      csr,
      ttlMs: leafFields.ttlMs,
      notBefore: leafFields.notBefore,
      notAfter: leafFields.notAfter,
      keyUsage: {
        ...roleFields.keyUsage,
        about: 'Key usages, unless the signing request has them',
      },
      extKeyUsage: roleFields.extKeyUsage,
      extKeyUsageOids: roleFields.extKeyUsageOids,
      ...signatureFields,
      removeRootsFromChain: leafFields.removeRootsFromChain,
      format: leafFields.format,
    },
    carriedFields: csrFields,
    response: leafResponse,
    run: {
      kind: 'procedure',
      async handle(c, fields) {
        const requested = withoutEmptyTexts(fields);
        const form = { ...requested, privateKeyFormat: '' };
        requireForm(form);
        const request = readRequestPem(requested.csr);
        c.requireCarried(...namesIn(request));
        requireTexts(request.altNames.others);
        const { result } = await c.transact((storage) => {
          const at = { storage, mount: c.mount };
          const role =
            requested.role === '' ? { ...anyRole, name: '' } : requireRole(at, requested.role);
          requireFitting({ keyType: 'any', keyBits: 0 }, request.key);
          const issuer = requireSigning(
            at,
            requested.issuerRef || role.issuerRef,
            'issuing-certificates',
          );
          const usages = requested.keyUsage.length > 0 ? requested.keyUsage : role.keyUsage;
          const defaults = extensions.present([
            extensions.keyUsage(keyUsagesFor(request.publicKey, usages)),
            extensions.extendedKeyUsage(purposesOf({ ...anyRole, ...requested })),
            request.extensions.has(extensionIds.basicConstraints)
              ? extensions.ofNoAuthority()
              : undefined,
            ...ofIssuer(at, issuer, request.publicKey),
          ]);
          const plan = {
            issuer,
            chain: chainOf(at, issuer),
            signature: { bits: requested.signatureBits, isPss: requested.usePss },
            isStored: !role.noStore,
            role: requested.role,
            life: lifeOf(
              role,
              { ...requested, mayExceedMaxTtl: isLenient },
              { ...c, mount: c.mount, issuer },
            ),
            publicKey: request.publicKey,
            subject: request.subject,
            extensions: withOwn(defaults, request),
          };
          return { plan, lease: leaseOf(role, 'sign-verbatim') };
        });
        const answer = answerWith(form, overruled(requested, request));
        return await issueTo(c, result.plan, result.lease, answer);
      },
    },
  });

/** Warns about settings of the caller or the signing request that the certificate doesn't get. */
function overruled(
  requested: Pick<Role, 'keyUsage' | 'extKeyUsage' | 'extKeyUsageOids'>,
  { extensions: own }: ReadRequest,
): readonly string[] {
  const usages = [
    ['key_usage', requested.keyUsage, extensionIds.keyUsage],
    ['ext_key_usage', requested.extKeyUsage, extensionIds.extendedKeyUsage],
    ['ext_key_usage_oids', requested.extKeyUsageOids, extensionIds.extendedKeyUsage],
  ] as const;
  const warnings = usages
    .filter(([, values, id]) => values.length > 0 && own.has(id))
    .map(([field]) => `${field} had no effect, because the signing request has its own`);
  const constraints = own.get(extensionIds.basicConstraints);
  if (constraints !== undefined && asBuffer(constraints.value).includes(asBuffer(TRUE)))
    warnings.push(
      'The signing request is for a CA, but the certificate is not: use sign-intermediate',
    );
  return warnings;
}

/** The extensions that are never copied from a signing request, because only the authority sets them. */
const AUTHORITY_EXTENSIONS: readonly string[] = [
  extensionIds.basicConstraints,
  extensionIds.authorityKeyId,
  extensionIds.subjectKeyId,
];

/** The extensions of a request, completed with defaults. */
function withOwn(
  defaults: readonly Uint8Array[],
  { subject, extensions: request }: Pick<ReadRequest, 'subject' | 'extensions'>,
): readonly Uint8Array[] {
  const all = new Map(readExtensions(defaults.flatMap((one) => derValues(one))));
  for (const [id, extension] of request)
    if (!AUTHORITY_EXTENSIONS.includes(id)) all.set(id, extension);
  const isNameless = subject.length <= EMPTY_NAME_BYTES;
  return [...all].map(([id, { whole, value }]) =>
    // The alternative names become critical if there is no subject, because they are then all that identifies the
    // holder (RFC 5280 4.2.1.6).
    isNameless && id === extensionIds.altNames
      ? extensions.extension(id, value, { isCritical: true })
      : whole,
  );
}
