import { derValues } from '../../../lib/index.ts';
import { changedFields, defineOperation, type Operation } from '../../../vault/index.ts';
import {
  extensionIds,
  extensions,
  type ReadRequest,
  readExtensions,
  readRequestPem,
} from '../../../x509/index.ts';
import { withoutEmptyTexts } from '../empty-texts.ts';
import { signPlanned } from '../issue-certificate.ts';
import { requireSigning } from '../issuers.ts';
import { requireFitting } from '../key-choice.ts';
import { requireForm } from '../key-text.ts';
import { lifeOf } from '../life.ts';
import { csr, issuerRef, leafAnswer, leafFields, mount } from '../messages.ts';
import { chainOf, EMPTY_NAME_BYTES, ofIssuer } from '../plan-certificate.ts';
import { type Role, roleFields, signatureFields, usualRole } from '../role-fields.ts';
import { requireRole } from '../roles.ts';
import { keyUsagesOf, purposesOf } from '../usages.ts';
import { answerWith, issuerOfRole, issuing } from './issue.ts';

const anyRole = changedFields(roleFields, {}, undefined, {
  ...usualRole,
  keyType: 'any',
  serverFlag: false,
  clientFlag: false,
});

export const signVerbatim = (isLenient = false): Operation =>
  defineOperation({
    name: 'pki.signVerbatim',
    summary: 'Signs a request unchanged, whatever names it has; a role only limits the lifetime',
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
    response: leafAnswer,
    run: {
      kind: 'procedure',
      async handle(c, fields) {
        const asked = withoutEmptyTexts(fields);
        const form = { ...asked, privateKeyFormat: '' };
        requireForm(form);
        const request = readRequestPem(asked.csr);
        const { result: plan } = await c.transact((storage) => {
          const at = { storage, mount: c.mount };
          const role: Role = asked.role === '' ? anyRole : requireRole(at, asked.role);
          requireFitting({ keyType: 'any', keyBits: 0 }, request.key);
          const issuer = requireSigning(
            at,
            asked.issuerRef || role.issuerRef,
            'issuing-certificates',
          );
          const usages = asked.keyUsage.length > 0 ? asked.keyUsage : role.keyUsage;
          const usual = extensions.present([
            extensions.keyUsage(keyUsagesOf(usages)),
            extensions.extendedKeyUsage(purposesOf({ ...anyRole, ...asked })),
            ...ofIssuer(at, issuer, request.publicKey),
          ]);
          return {
            issuer,
            chain: chainOf(at, issuer),
            signature: { bits: asked.signatureBits, isPss: asked.usePss },
            isStored: !role.noStore,
            role: asked.role,
            life: lifeOf(
              role,
              { ...asked, mayExceedMaxTtl: isLenient },
              { ...c, mount: c.mount, issuer },
            ),
            publicKey: request.publicKey,
            subject: request.subject,
            extensions: withOwn(usual, request),
          };
        });
        const answer = answerWith(form, []);
        return answer(await signPlanned(issuing(c), plan, answer));
      },
    },
  });

/** The extensions that are never copied from a signing request, because only the authority sets them. */
const AUTHORITY_EXTENSIONS: readonly string[] = [
  extensionIds.basicConstraints,
  extensionIds.authorityKeyId,
  extensionIds.subjectKeyId,
];

/** The extensions of a request, completed with defaults. */
function withOwn(
  usual: readonly Uint8Array[],
  { subject, extensions: asked }: Pick<ReadRequest, 'subject' | 'extensions'>,
): readonly Uint8Array[] {
  const all = new Map(readExtensions(usual.flatMap((one) => derValues(one))));
  for (const [id, one] of asked) if (!AUTHORITY_EXTENSIONS.includes(id)) all.set(id, one);
  const isNameless = subject.length <= EMPTY_NAME_BYTES;
  return [...all].map(([id, { whole, value }]) =>
    // The alternative names become critical if there is no subject, because they are then all that identifies the
    // holder (RFC 5280 4.2.1.6).
    isNameless && id === extensionIds.altNames
      ? extensions.extension(id, value, { isCritical: true })
      : whole,
  );
}
