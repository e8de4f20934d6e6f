import { certificatePem } from '../../../../formats/x509/index.ts';
import {
  anyOrder,
  defineOperation,
  message,
  moreField,
  type Operation,
  pageFields,
  pageOf,
  type ResponseFields,
  revision,
} from '../../../../vault/index.ts';
import type { CrlFiles } from '../crl/crl-files.ts';
import { failure } from '../errors.ts';
import { requireIssuer } from '../issuers.ts';
import { listedSerials } from '../listed-serials.ts';
import { mount } from '../messages.ts';
import { type ReadIn, readRecord } from '../mount-records.ts';
import { issuersConfig } from '../pki-setting.ts';
import { chainOf } from '../plan-certificate.ts';
import { revocationOf } from '../revocations.ts';
import { formatSerial, pathOfSerial, serialIn } from '../serial-number.ts';

const serial = {
  type: 'string',
  max: 128,
  about: 'The serial number, such as "4f:01:…"; "ca" or "ca_chain" for the default issuer',
} as const;

const seconds = (ms: unknown) => Math.floor(Number(ms) / 1000);

const certificateResponse = message(
  'PkiCertificate',
  {
    revision,
    certificate: { type: 'string', about: 'In PEM' },
    caChain: { type: 'string', httpUnset: 'left-out', about: 'The chain of an issuer, in PEM' },
    revokedAtMs: {
      type: 'uint64',
      httpName: 'revocation_time',
      toHttp: (_: never, { revokedAtMs }: Readonly<Record<string, unknown>>) =>
        seconds(revokedAtMs ?? 0),
      about: 'When it was revoked; 0: not revoked',
    },
  },
  ({ revokedAtMs }) => ({
    revocation_time_rfc3339: revokedAtMs ? new Date(Number(revokedAtMs)).toISOString() : '',
  }),
);

export function getCertificate(files: CrlFiles): Operation {
  return defineOperation({
    name: 'pki.getCertificate',
    summary: 'Returns a certificate, and whether it was revoked',
    pathTemplate: '{mount}/cert/{serial}',
    local: { by: 'mount' },
    capability: 'read',
    access: 'anonymous',
    engine: 'pki',
    request: { mount, serial },
    response: certificateResponse,
    run: {
      kind: 'read',
      async handle(c, request) {
        const ofDefault = await ofDefaultIssuer(c, request.serial, files);
        if (ofDefault !== undefined) return ofDefault;
        const { number, der } = requireCertificate(c, request.serial);
        return {
          certificate: certificatePem(der),
          revokedAtMs: revocationOf(c, number)?.revokedAtMs ?? 0,
        };
      },
    },
  });
}

/** Returns the default issuer's certificate, chain or revocation list for a special name in place of a serial. */
async function ofDefaultIssuer(at: ReadIn, name: string, files: CrlFiles) {
  if (!['ca', 'ca_chain', 'crl', 'delta-crl'].includes(name)) return undefined;
  const issuer = requireIssuer(at, 'default');
  if (name === 'ca') return { certificate: certificatePem(issuer.certificate.der) };
  if (name === 'ca_chain') {
    const caChain = chainOf(at, issuer).map(certificatePem).join('\n');
    return { certificate: caChain, caChain };
  }
  const list = await files.readPem(at, issuer.record.crlId, name === 'crl' ? 'complete' : 'delta');
  if (list === undefined)
    throw failure('pki.not-found', 'Cannot find the revocation list: none has been built yet');
  return { certificate: list.toString('latin1') };
}

/** The response with a certificate or list as a plain file, for programs that don't know this API. */
const file = {
  revision,
  type: { type: 'string', about: 'Its media type' },
  body: { type: 'bytes', about: 'The content' },
} as const;
const fileForm = {
  rawAnswer: ({ type = DER, body }: ResponseFields<typeof file>) =>
    body?.length ? { type, body } : { status: 204, type },
};
const DER = 'application/pkix-cert';
const PEM = 'application/pem-certificate-chain';

function certificateFile(der: Uint8Array, format: string) {
  if (format === '' || format === 'der') return { type: DER, body: der };
  if (format === 'pem') return { type: PEM, body: Buffer.from(certificatePem(der)) };
  throw failure(
    'pki.not-found',
    'Cannot find the file: a certificate is available as "der" and "pem"',
  );
}

const format = { type: 'string', max: 16, about: '"der" (default) or "pem"' } as const;

export const readCertificateFile: Operation = defineOperation({
  name: 'pki.readCertificateFile',
  summary: 'Returns a certificate as a file',
  pathTemplate: '{mount}/cert/{serial}/raw',
  http: { ...fileForm, alsoAt: ['{mount}/cert/{serial}/raw/{format}'] },
  local: { by: 'mount' },
  capability: 'read',
  access: 'anonymous',
  engine: 'pki',
  request: { mount, serial, format },
  response: file,
  run: {
    kind: 'read',
    handle(c, request) {
      if (request.serial === 'ca') return issuerFile(c, 'default', request.format);
      return certificateFile(requireCertificate(c, request.serial).der, request.format);
    },
  },
});

export const readAuthorityFile: Operation = defineOperation({
  name: 'pki.readAuthorityFile',
  summary: 'Returns the certificate of an issuer as a file',
  pathTemplate: '{mount}/ca',
  http: {
    ...fileForm,
    alsoAt: ['{mount}/ca/{format}', '{mount}/issuer/{issuerRef}/{format}'],
  },
  local: { by: 'mount' },
  capability: 'read',
  access: 'anonymous',
  engine: 'pki',
  request: {
    mount,
    issuerRef: { type: 'string', max: 128, about: 'The issuer; by default, the default issuer' },
    format,
  },
  response: file,
  run: { kind: 'read', handle: (c, request) => issuerFile(c, request.issuerRef, request.format) },
});

export const readChainFile: Operation = defineOperation({
  name: 'pki.readChainFile',
  summary: 'Returns the CA chain of the default issuer as a file',
  pathTemplate: '{mount}/ca_chain',
  http: fileForm,
  local: { by: 'mount' },
  capability: 'read',
  access: 'anonymous',
  engine: 'pki',
  request: { mount },
  response: file,
  run: {
    kind: 'read',
    handle(c) {
      if (issuersConfig.current(c).defaultId === '') return {};
      const chain = chainOf(c, requireIssuer(c, 'default')).map(certificatePem);
      // The chain has the DER media type as in Vault, although its body is PEM.
      return { type: DER, body: Buffer.from(chain.join('\n')) };
    },
  },
});

/** Returns an issuer's certificate as a file. Without an issuer it is empty, which clients use as a check. */
function issuerFile(at: ReadIn, ref: string, form: string) {
  const isDefault = ref === '' || ref === 'default';
  if (isDefault && issuersConfig.current(at).defaultId === '')
    return { type: form === 'pem' ? PEM : DER };
  return certificateFile(requireIssuer(at, ref, 'pki.unknown-issuer').certificate.der, form);
}

/** @throws StrongroomError `pki.not-found` */
export function requireCertificate(at: ReadIn, text: string) {
  const number = serialIn(text);
  const found =
    number === undefined ? undefined : readRecord(at, 'certificate', pathOfSerial(number));
  if (number === undefined || found === undefined)
    throw failure(
      'pki.not-found',
      'Cannot find the certificate: no certificate with this serial number is stored',
    );
  return { number, record: found, der: new Uint8Array(Buffer.from(found.certificate, 'base64')) };
}

export const listCertificates: Operation = listing('certificate', {
  name: 'pki.listCertificates',
  summary: 'Lists the serial numbers of all stored certificates',
  pathTemplate: '{mount}/certs',
});

export const listRevoked: Operation = listing('revocation', {
  name: 'pki.listRevokedCertificates',
  summary: 'Lists the serial numbers of all revoked certificates',
  pathTemplate: '{mount}/certs/revoked',
});

function listing(
  kind: 'certificate' | 'revocation',
  face: { readonly name: string; readonly summary: string; readonly pathTemplate: string },
): Operation {
  return defineOperation({
    ...face,
    capability: 'list',
    engine: 'pki',
    request: { mount, ...pageFields, anyOrder },
    response: {
      revision,
      keys: { type: { list: 'string' }, about: 'Sorted by expiry time, unless `anyOrder` is set' },
      more: moreField,
    },
    run: {
      kind: 'read',
      async handle(c, request) {
        const after = request.after === '' ? '' : (serialIn(request.after) ?? request.after);
        const { names, more } = await listedSerials(c, kind, pageOf({ ...request, after }));
        return { keys: names.map(formatSerial), more };
      },
    },
  });
}
