import {
  authorityIn,
  commonNameIn,
  extensionIds,
  extensions,
  listedConstraints,
  noAltNames,
  readPublicKey,
  readRequestPem,
  signRequest,
  subjectKeyIdIn,
} from '../../../../formats/x509/index.ts';
import { equalBytes } from '../../../../lib/index.ts';
import {
  defineOperation,
  type MessageOf,
  type Operation,
  type ProcedureContext,
  revision,
} from '../../../../vault/index.ts';
import {
  authorityLife,
  authorityNames,
  authorityUsages,
  keptName,
  ofAuthority,
} from '../authority-certificate.ts';
import { authorityKey } from '../authority-key.ts';
import {
  ISSUER_URLS,
  limitsIn,
  uninheritedLimits,
  withCsrExtensions,
  withheldRights,
} from '../authority-limits.ts';
import { namesIn } from '../carried-names.ts';
import { withoutEmptyTexts } from '../empty-texts.ts';
import { refused } from '../errors.ts';
import { firstCertificate } from '../import-bundle.ts';
import { type IssuedCertificate, signPlanned } from '../issue-certificate.ts';
import { type Issuer, issuersWith, requireSigning } from '../issuers.ts';
import { requireFitting } from '../key-choice.ts';
import { inForm, requireForm, withKey } from '../key-text.ts';
import type { Life } from '../life.ts';
import {
  authorityFields,
  certificateFields,
  csr,
  issuerFields,
  issuerRef,
  mount,
  newKeyFields,
  privateKeyFields,
  sentPem,
  warnings,
} from '../messages.ts';
import { chainOf, EMPTY_NAME_BYTES, ofIssuer } from '../plan-certificate.ts';
import { formatSerial } from '../serial-number.ts';
import { issuing } from './issue.ts';

const { ttlMs: _, notBefore: __, notAfter: ___, ...requestFields } = authorityFields;

export const generateIntermediate: Operation = defineOperation({
  name: 'pki.generateIntermediate',
  summary: 'Creates a key and a signing request (CSR) for an intermediate CA',
  pathTemplate: '{mount}/intermediate/generate/{exported}',
  http: { alsoAt: ['{mount}/issuers/generate/intermediate/{exported}'] },
  capability: 'update',
  engine: 'pki',
  addsData: true,
  request: {
    mount,
    exported: {
      type: 'string',
      max: 16,
      about:
        '"internal": the key never leaves the vault; "exported": it is returned once; "existing": see keyRef; "kms": it is in an HSM, see managedKeyName',
    },
    addBasicConstraints: { type: 'bool', about: 'Say in the request that it is for a CA' },
    ...requestFields,
    ...newKeyFields,
  },
  response: {
    revision,
    csr: { type: 'string', sensitive: true, about: 'The signing request or bundle, in PEM' },
    keyId: issuerFields.keyId,
    ...privateKeyFields,
    warnings,
  },
  run: { kind: 'procedure', handle: requestFor },
});

export const crossSign: Operation = defineOperation({
  name: 'pki.crossSign',
  summary: 'Creates a signing request for an existing key, so that another CA can cross-sign it',
  pathTemplate: '{mount}/intermediate/cross-sign',
  capability: 'update',
  engine: 'pki',
  request: {
    mount,
    addBasicConstraints: { type: 'bool', about: 'Say in the request that it is for a CA' },
    ...requestFields,
    ...newKeyFields,
  },
  response: {
    revision,
    csr: { type: 'string', sensitive: true, about: 'The signing request or bundle, in PEM' },
    keyId: issuerFields.keyId,
    warnings,
  },
  run: {
    kind: 'procedure',
    async handle(c, request) {
      const existing = { ...request, exported: 'existing' };
      const created = await requestFor(c, existing);
      return { csr: created.csr, keyId: created.keyId, warnings: created.warnings };
    },
  },
});

type IntermediateRequest = MessageOf<typeof requestFields & typeof newKeyFields> & {
  readonly exported: string;
  readonly addBasicConstraints: boolean;
};

async function requestFor(c: ProcedureContext, fields: IntermediateRequest) {
  const requested = withoutEmptyTexts(fields);
  requireForm(requested);
  const names = authorityNames({
    ...requested,
    ttlMs: 0,
    notBefore: '',
    notAfter: '',
  });
  const { key, store, exportedKey } = await authorityKey(c, requested);
  const wanted = extensions.present([
    extensions.altNames(names.altNames, true),
    requested.addBasicConstraints || requested.maxPathLength !== undefined
      ? extensions.ofAuthority(requested.maxPathLength)
      : undefined,
    requested.keyUsage.length > 0 ? authorityUsages(requested.keyUsage) : undefined,
    extensions.nameConstraints(listedConstraints(requested)),
  ]);
  const signature = { bits: requested.signatureBits, isPss: requested.usePss };
  const { result: sameKey } = await c.transact((storage) =>
    issuersWith({ storage, mount: c.mount }, key.publicKey),
  );
  const subject = keptName(
    names.subject,
    sameKey.map(({ certificate }) => certificate.subject),
  );
  const request = await signRequest({ subject, extensions: wanted }, key, signature);
  const answer = (keyId: string) => ({
    csr: withKey(inForm(request, requested, 'CERTIFICATE REQUEST'), requested, exportedKey),
    keyId,
    ...exportedKey,
    warnings: uninheritedLimits(sameKey[0], wanted),
  });
  const { result } = await c.transact((storage) => store({ storage, mount: c.mount }), { answer });
  return answer(result);
}

const { beginsAtMs: ____, ...signedFields } = certificateFields;

export const signIntermediate: Operation = defineOperation({
  name: 'pki.signIntermediate',
  summary: 'Signs the certificate of an intermediate CA',
  pathTemplate: '{mount}/root/sign-intermediate',
  policyPath: ({ mount: at, issuerRef: ref }) =>
    ref === '' ? `${at}/root/sign-intermediate` : `${at}/issuer/${ref}/sign-intermediate`,
  alsoInPath: ['issuerRef'],
  pathDefaults: { issuerRef: 'default' },
  http: { alsoAt: ['{mount}/issuer/{issuerRef}/sign-intermediate'] },
  capability: 'update',
  engine: 'pki',
  addsData: true,
  makesNew: true,
  request: {
    mount,
    issuerRef,
    csr,
    useCsrValues: {
      type: 'bool',
      about: 'Use the subject, names and extensions of the signing request, not only its limits',
    },
    ...authorityFields,
    skid: {
      type: 'string',
      max: 256,
      about:
        "The subject key id in hex, to match the CA's other certificates; empty: computed from the key",
    },
  },
  response: { revision, ...signedFields, warnings },
  run: {
    kind: 'procedure',
    async handle(c, fields) {
      const requested = withoutEmptyTexts(fields);
      requireForm(requested);
      const request = readRequestPem(requested.csr);
      requireFitting({ keyType: 'any', keyBits: 0 }, request.key);
      const commonName = requested.commonName || commonNameIn(request.subject);
      const serialNumber =
        requested.serialNumber || (request.subjectParts.serialNumber?.at(-1) ?? '');
      c.requireCarried(
        ...(requested.useCsrValues ? namesIn(request) : [{ commonName, serialNumber }]),
      );
      const own = authorityNames({ ...requested, commonName, serialNumber });
      // The alternative names of the request are copied with its other extensions.
      const names = requested.useCsrValues
        ? { subject: request.subject, altNames: noAltNames }
        : { ...own, subject: keptName(own.subject, [request.subject]) };
      const { result: plan } = await c.transact((storage) => {
        const at = { storage, mount: c.mount };
        const issuer = requireSigning(at, requested.issuerRef, 'issuing-certificates');
        const life = lifeBelow(issuer, authorityLife(requested, c), c.nowMs);
        const taken = requested.useCsrValues ? request.extensions : limitsIn(request.extensions);
        const [keyId, ...ofSigner] = ofIssuer(
          at,
          issuer,
          request.publicKey,
          keyIdIn(requested.skid),
        );
        // What the CA has issued names it by the key id in its request.
        const hasKeyId = requested.skid === '' && taken.has(extensionIds.subjectKeyId);
        const chosen = extensions.present([
          ...ofAuthority(requested, pathLengthBelow(issuer, requested.maxPathLength)),
          hasKeyId ? undefined : keyId,
          ...ofSigner,
          extensions.altNames(names.altNames, names.subject.length > EMPTY_NAME_BYTES),
        ]);
        const signed = withCsrExtensions(chosen, taken, requested);
        const notes = [...life.warnings, ...withheldRights(taken)];
        return {
          issuer,
          chain: chainOf(at, issuer),
          signature: { bits: requested.signatureBits, isPss: requested.usePss },
          isStored: true,
          role: '',
          life: { ...life, warnings: notes },
          publicKey: request.publicKey,
          subject: names.subject,
          extensions: signed,
        };
      });
      const answer = formatterFor(requested);
      return answer(await signPlanned(issuing(c), plan, answer));
    },
  },
});

/** @throws StrongroomError `request.invalid` */
function keyIdIn(skid: string): Uint8Array | undefined {
  if (skid === '') return undefined;
  const digits = skid.replace(/[:\s-]/g, '');
  if (/^(?:[0-9a-f]{2})+$/i.test(digits)) return Buffer.from(digits, 'hex');
  throw refused('skid must be bytes in hex, such as "4f:01:9c"');
}

/**
 * An intermediate expires with its issuer at the latest. Clients reject it from then on anyway, and a later date would
 * hide that from whoever renews it and its certificates.
 */
function lifeBelow({ certificate, record }: Issuer, life: Life, nowMs: number): Life {
  const { notAfterMs } = certificate;
  if (life.notAfterMs <= notAfterMs) return life;
  if (record.leafNotAfter === 'permit') return { ...life, warnings: [...life.warnings, LONGER] };
  if (notAfterMs <= Math.max(nowMs, life.notBeforeMs))
    throw refused('The issuer expires before the certificate would be valid');
  const warning = `The certificate expires with its issuer, at ${new Date(notAfterMs).toISOString()}`;
  return { ...life, notAfterMs, warnings: [...life.warnings, warning] };
}

const LONGER =
  'The certificate outlives its issuer: after the issuer expires, only clients that trust it as a root will accept it';

/** Returns an intermediate's path length, which is below its issuer's. @throws StrongroomError `request.invalid` */
function pathLengthBelow(issuer: Issuer, requested: number | undefined): number | undefined {
  const limit = authorityIn(issuer.certificate.extensions)?.pathLength;
  if (limit === undefined) return requested;
  if (limit === 0) throw refused('This issuer cannot sign another CA: its path length is 0');
  return Math.min(requested ?? limit - 1, limit - 1);
}

/** The response with a certificate for another authority. */
function formatterFor(form: { readonly format: string; readonly privateKeyFormat: string }) {
  return (issued: IssuedCertificate) => {
    const above = issued.chain.map((der) => inForm(der, form));
    const certificate = inForm(issued.certificate, form);
    // The chain includes the new certificate, so that importing the chain is enough.
    const caChain = [certificate, ...above];
    return {
      certificate: form.format === 'pem_bundle' ? caChain.join('\n') : certificate,
      issuingCa: above[0] ?? '',
      caChain,
      serial: formatSerial(issued.serial),
      endsAtMs: issued.notAfterMs,
      warnings: issued.warnings,
    };
  };
}

export const signSelfIssued: Operation = defineOperation({
  name: 'pki.signSelfIssued',
  summary:
    'Signs the certificate of another CA, so that clients that trust this issuer also trust that CA',
  pathTemplate: '{mount}/root/sign-self-issued',
  policyPath: ({ mount: at, issuerRef: ref }) =>
    ref === '' ? `${at}/root/sign-self-issued` : `${at}/issuer/${ref}/sign-self-issued`,
  alsoInPath: ['issuerRef'],
  pathDefaults: { issuerRef: 'default' },
  http: { alsoAt: ['{mount}/issuer/{issuerRef}/sign-self-issued'] },
  capability: 'update',
  needsSudo: () => true,
  engine: 'pki',
  addsData: true,
  makesNew: true,
  request: {
    mount,
    issuerRef,
    certificate: sentPem('The certificate of the root, in PEM'),
    requireMatchingCertificateAlgorithms: {
      type: 'bool',
      about: "Refuse a key of another type than the issuer's",
    },
  },
  response: {
    revision,
    certificate: signedFields.certificate,
    issuingCa: signedFields.issuingCa,
    warnings,
  },
  run: {
    kind: 'procedure',
    async handle(c, request) {
      const old = firstCertificate(request.certificate);
      if (authorityIn(old.extensions) === undefined) throw refused('This is not a CA certificate');
      if (!equalBytes(old.subject, old.issuer))
        throw refused('This certificate is not self-issued: its issuer differs from its subject');
      const { result: plan } = await c.transact((storage) => {
        const at = { storage, mount: c.mount };
        const issuer = requireSigning(at, request.issuerRef, 'issuing-certificates');
        const isOther =
          readPublicKey(old.publicKey).asymmetricKeyType !==
          readPublicKey(issuer.key.publicKey).asymmetricKeyType;
        if (request.requireMatchingCertificateAlgorithms && isOther)
          throw refused("the certificate's key type differs from the issuer's");
        const ofOthers = [extensionIds.authorityKeyId, extensionIds.subjectKeyId] as const;
        const stored = [...old.extensions].filter(
          ([id]) => !ofOthers.some((oid) => oid === id) && !ISSUER_URLS.includes(id),
        );
        return {
          issuer,
          chain: chainOf(at, issuer),
          signature: { bits: 0, isPss: false },
          isStored: true,
          role: '',
          life: { notBeforeMs: old.notBeforeMs, notAfterMs: old.notAfterMs, warnings: [] },
          publicKey: old.publicKey,
          subject: old.subject,
          extensions: [
            ...stored.map(([, { whole }]) => whole),
            // Certificates that the other CA has issued name it by this id.
            ...ofIssuer(at, issuer, old.publicKey, subjectKeyIdIn(old.extensions)),
          ],
        };
      });
      const answer = (issued: IssuedCertificate) => {
        const { certificate, issuingCa } = formatterFor({ format: 'pem', privateKeyFormat: '' })(
          issued,
        );
        return { certificate, issuingCa };
      };
      return answer(await signPlanned(issuing(c), plan, answer));
    },
  },
});
