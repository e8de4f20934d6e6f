import { certificatePem, commonNameIn, readPublicKey } from '../../../../formats/x509/index.ts';
import {
  changedFields,
  changeOf,
  defineOperation,
  type MessageOf,
  type MessageSpec,
  message,
  moreField,
  type Operation,
  pageFields,
  pageOf,
  revision,
  steeringFields,
  type WriteContext,
} from '../../../../vault/index.ts';
import { scheduleCrl } from '../crl/schedule-crl.ts';
import { withoutEmptyTexts } from '../empty-texts.ts';
import { refused } from '../errors.ts';
import {
  findIssuer,
  type Issuer,
  linkChains,
  neededKeyUsages,
  possibleUsages,
  readIssuer,
  requireIssuer,
} from '../issuers.ts';
import { issuerRef, mount, warnings } from '../messages.ts';
import { type ReadIn, writeRecord } from '../mount-records.ts';
import { issuersConfig } from '../pki-setting.ts';
import { chainOf } from '../plan-certificate.ts';
import { type IssuerRecord, type IssuerUsage, issuerUsages, kinds } from '../records.ts';
import { deleteNamed, freeName, requireFreeName } from '../references.ts';
import { formatSerial } from '../serial-number.ts';
import { noUrls, requireUrls, urlFields } from '../urls.ts';

const listedIssuer = message('PkiListedIssuer', {
  issuerId: { type: 'string', httpName: [], about: 'Its id' },
  issuerName: { type: 'string', about: 'Name of the issuer, if any' },
  isDefault: { type: 'bool', about: 'The default issuer' },
  keyId: { type: 'string', about: 'The id of its key; empty: not in this mount' },
  serial: { type: 'string', httpName: 'serial_number', about: 'Serial number of its certificate' },
  commonName: { type: 'string', about: 'Subject of its certificate' },
  endsAtMs: {
    type: 'uint64',
    httpName: 'expiration',
    toHttp: (_: never, { endsAtMs = 0 }: { readonly endsAtMs?: number }) =>
      Math.floor(endsAtMs / 1000),
    about: 'When its certificate expires',
  },
});

export const listIssuers: Operation = defineOperation({
  name: 'pki.listIssuers',
  summary: 'Lists the issuers',
  pathTemplate: '{mount}/issuers',
  http: { keyedBy: 'issuerId' },
  capability: 'list',
  access: 'anonymous',
  engine: 'pki',
  request: { mount, ...pageFields },
  response: {
    revision,
    issuers: { type: { list: { message: listedIssuer } }, about: 'Issuers by id' },
    more: moreField,
  },
  run: {
    kind: 'read',
    async handle(c, request) {
      const { defaultId } = issuersConfig.current(c);
      const { names, more } = await c.storage.list(c.mount.area(kinds.issuer), [], pageOf(request));
      const issuers = names.flatMap((id) => {
        const issuer = readIssuer(c, id);
        if (issuer === undefined) return [];
        const { name: issuerName, keyId = '' } = issuer.record;
        const { serial, subject, notAfterMs: endsAtMs } = issuer.certificate;
        const commonName = commonNameIn(subject);
        const own = { issuerName, isDefault: id === defaultId, keyId, commonName, endsAtMs };
        return [{ issuerId: id, serial: formatSerial(serial), ...own }];
      });
      return { issuers, more };
    },
  },
});

const text = (about: string) => ({ type: 'string', max: 512, about }) as const;

/** Settings of an issuer that can be changed. */
const settings = {
  issuerName: text('Its name; empty: none'),
  leafNotAfterBehavior: text(
    'What happens to a certificate that would outlive the issuer: "err", "truncate" or "permit"',
  ),
  usage: {
    type: { list: 'string' },
    toHttp: (usages: readonly string[]) => usages.toSorted().join(),
    about: 'Its allowed uses: issuing-certificates, crl-signing, ocsp-signing, read-only',
  },
  manualChain: {
    type: { list: 'string' },
    httpUnset: 'null',
    about: 'The chain of issuers above it, beginning with itself; none: determined automatically',
  },
  revocationSignatureAlgorithm: text(
    'Signature algorithm for revocation lists, such as "SHA256WithRSAPSS"',
  ),
  ...urlFields,
  enableAiaUrlTemplating: {
    type: 'bool',
    httpName: ['enable_aia_url_templating', 'enable_templating'],
    about: 'The URLs contain {{issuer_id}}, {{cluster_path}} or {{cluster_aia_path}}',
  },
} as const satisfies MessageSpec;

const issuerResponse = message(
  'PkiIssuer',
  {
    revision,
    issuerId: text('Its id'),
    ...settings,
    keyId: text('The id of its key; empty: not in this mount'),
    certificate: text('Its certificate'),
    caChain: { type: { list: 'string' }, about: 'The certificate with its chain' },
    revoked: { type: 'bool', about: 'Whether its certificate was revoked' },
    warnings,
  },
  () => ({}),
);

function settingsOf({ name, urls = noUrls, ...record }: IssuerRecord) {
  return {
    issuerName: name,
    leafNotAfterBehavior: record.leafNotAfter,
    usage: record.usages,
    manualChain: record.manualChain,
    revocationSignatureAlgorithm: record.crlSignature,
    issuingCertificates: urls.issuingCertificates,
    crlDistributionPoints: urls.crlDistributionPoints,
    deltaCrlDistributionPoints: urls.deltaCrlDistributionPoints,
    ocspServers: urls.ocspServers,
    enableAiaUrlTemplating: urls.isTemplate,
  };
}

function describeIssuer(at: ReadIn, issuer: Issuer) {
  return {
    issuerId: issuer.id,
    ...settingsOf(issuer.record),
    keyId: issuer.record.keyId ?? '',
    certificate: `${certificatePem(issuer.certificate.der)}\n`,
    caChain: chainOf(at, issuer).map((der) => `${certificatePem(der)}\n`),
    revoked: issuer.record.revokedAtMs !== undefined,
  };
}

const changes = changeOf(settings);
const face = { pathTemplate: '{mount}/issuer/{issuerRef}', engine: 'pki' } as const;

export const getIssuer: Operation = defineOperation({
  ...face,
  name: 'pki.getIssuer',
  summary: 'Shows an issuer with its certificate and settings',
  capability: 'read',
  request: { mount, issuerRef },
  response: issuerResponse,
  run: {
    kind: 'read',
    handle: (c, request) =>
      describeIssuer(c, requireIssuer(c, request.issuerRef, 'pki.unknown-issuer')),
  },
});

export const putIssuerSettings: Operation = defineOperation({
  ...face,
  name: 'pki.putIssuer',
  setting: {
    isOfKeys: true,
    listedBy: 'pki.listIssuers',
    referredBy: 'issuerId',
    defaults: (_, { usage }) => ({ leafNotAfterBehavior: 'err', usage }),
    // The write may change the name by which the request refers to the issuer.
    targetOf(c, request, response) {
      const found = findIssuer(c, String(response?.['issuerId'] ?? request['issuerRef']));
      return found && { mount: request['mount'], issuerRef: found.id };
    },
  },
  summary: 'Sets all settings of an issuer; omitted fields get their defaults',
  capability: 'update',
  request: { mount, issuerRef, ...changes },
  response: issuerResponse,
  run: { kind: 'write', handle: (c, request) => change(c, request.issuerRef, request, undefined) },
});

export const patchIssuer: Operation = defineOperation({
  ...face,
  name: 'pki.patchIssuer',
  summary: 'Changes settings of an issuer; omitted fields keep their values',
  capability: 'patch',
  request: { mount, issuerRef, ...changes },
  response: issuerResponse,
  run: { kind: 'write', handle: (c, request) => change(c, request.issuerRef, request, settingsOf) },
});

const LEAF_BEHAVIOR = ['err', 'truncate', 'permit'] as const;

async function change(
  c: WriteContext,
  ref: string,
  request: MessageOf<typeof changes>,
  before: typeof settingsOf | undefined,
) {
  const { id, record, certificate } = requireIssuer(c, ref);
  const possible = possibleUsages(certificate);
  const defaults = { leafNotAfterBehavior: 'err', usage: possible };
  const wanted = withoutEmptyTexts(changedFields(settings, request, before?.(record), defaults));
  const leafNotAfter = LEAF_BEHAVIOR.find((candidate) => candidate === wanted.leafNotAfterBehavior);
  if (leafNotAfter === undefined)
    throw refused('leaf_not_after_behavior must be err, truncate or permit');
  if (record.revokedAtMs !== undefined && wanted.usage.includes('issuing-certificates'))
    throw refused('The issuer was revoked, and can never issue certificates again');
  const wrong = wanted.usage.find((item) => !issuerUsages.includes(item as IssuerUsage));
  if (wrong !== undefined)
    throw refused(`Unknown issuer usage ${wrong}: use ${issuerUsages.join(', ')}`);
  const impossible = issuerUsages.find(
    (one) => wanted.usage.includes(one) && !possible.includes(one),
  );
  if (impossible !== undefined)
    throw refused(
      `The issuer cannot be used for ${impossible}: its certificate lacks the key usage ${neededKeyUsages[impossible]}`,
    );
  if (wanted.issuerName !== record.name) {
    requireFreeName(c, 'issuer', wanted.issuerName, id);
    freeName(c, 'issuer', record.name);
  }
  const manualChain = wanted.manualChain.map((reference) =>
    reference === 'self' ? id : requireIssuer(c, reference).id,
  );
  if (manualChain.length > 0 && manualChain[0] !== id)
    throw refused('manual_chain must start with the issuer itself');
  if (wanted.revocationSignatureAlgorithm !== record.crlSignature)
    requireAlgorithm(wanted.revocationSignatureAlgorithm, certificate.publicKey);
  const urls = requireUrls({ ...wanted, isTemplate: wanted.enableAiaUrlTemplating });
  const { urls: _, ...others } = record;
  writeRecord(c, 'issuer', [id], {
    ...others,
    name: wanted.issuerName,
    leafNotAfter,
    usages: wanted.usage as readonly IssuerUsage[],
    manualChain,
    crlSignature: wanted.revocationSignatureAlgorithm,
    ...(urls === undefined ? {} : { urls }),
  });
  await linkChains(c);
  scheduleCrl(c, record.crlId, c.nowMs, `issuer ${c.nowMs}`);
  return describeIssuer(c, requireIssuer(c, id));
}

const ALGORITHMS: Readonly<Record<string, RegExp>> = {
  rsa: /^SHA(?:256|384|512)WithRSA(?:PSS)?$/i,
  ec: /^ECDSAWithSHA(?:256|384|512)$/i,
};

function requireAlgorithm(name: string, publicKey: Uint8Array): void {
  const type = readPublicKey(publicKey).asymmetricKeyType ?? '';
  const names = ALGORITHMS[type] ?? new RegExp(`^(?:Pure)?${type.replaceAll('-', '')}$`, 'i');
  if (name !== '' && !names.test(name))
    throw refused(`revocation_signature_algorithm is no algorithm for the issuer's ${type} key`);
}

export const deleteIssuer: Operation = defineOperation({
  ...face,
  name: 'pki.deleteIssuer',
  summary: 'Deletes an issuer, but not its key; its certificates can no longer be revoked',
  capability: 'delete',
  request: { mount, issuerRef, ...steeringFields },
  response: { revision, warnings },
  run: {
    kind: 'write',
    async handle(c, request) {
      const found = findIssuer(c, request.issuerRef);
      if (found === undefined) return {};
      const isDefault = deleteNamed(c, 'issuer', found.id);
      await linkChains(c);
      return { warnings: isDefault ? [NO_DEFAULT] : [] };
    },
  },
});

const NO_DEFAULT = 'There is no default issuer any more: choose one at config/issuers';

export const readIssuerJson: Operation = defineOperation({
  name: 'pki.readIssuerCertificate',
  summary: 'Returns the certificate of an issuer, and its chain',
  pathTemplate: '{mount}/issuer/{issuerRef}/json',
  local: { by: 'mount' },
  capability: 'read',
  access: 'anonymous',
  engine: 'pki',
  request: { mount, issuerRef },
  response: {
    revision,
    certificate: text('In PEM'),
    caChain: { type: { list: 'string' }, about: 'The certificate with its chain' },
    issuerId: text('Its id'),
    issuerName: text('Name of the issuer, if any'),
  },
  run: {
    kind: 'read',
    handle(c, request) {
      const { certificate, caChain, issuerId, issuerName } = describeIssuer(
        c,
        requireIssuer(c, request.issuerRef, 'pki.unknown-issuer'),
      );
      return { certificate, caChain, issuerId, issuerName };
    },
  },
});
