import { createPrivateKey } from 'node:crypto';
import { keyPairTypeOf, newKeyPair, softwareKey } from '../../../formats/key-pairs/index.ts';
import {
  certificatePem,
  orderedName,
  pemBlocks,
  readRequestPem,
} from '../../../formats/x509/index.ts';
import { invalidRequest } from '../../../lib/index.ts';
import {
  cappedTtlMs,
  defineOperation,
  longPageFields,
  type MessageOf,
  message,
  type Operation,
  requesterOf,
  revision,
  type WriteContext,
} from '../../../vault/index.ts';
import { texts, warningsField } from '../common-fields.ts';
import { certificatesIn, issueCertificate, serialOf, signingCa } from './certificates.ts';
import { clientOf } from './clients.ts';
import {
  type Credential,
  cas,
  credentials,
  endings,
  find,
  kinds,
  missing,
  requireRole,
  revocations,
} from './records.ts';
import { certificateSettings, inRole, ROLE_PATH } from './role-operations.ts';
import { listing, listNames } from './scope-operations.ts';

const PATH = `${ROLE_PATH}/credential`;
const serialNumber = { type: 'string', max: 128, about: 'The serial number, in decimal' } as const;
const expiresAtMs = { type: 'uint64', about: 'When the certificate expires' } as const;
const pem = (about: string) => ({ type: 'string', max: 32_768, sensitive: true, about }) as const;
const inFormat = {
  ...inRole,
  format: { type: 'string', max: 16, about: '"pem" (default), "pem_bundle" or "der"' },
} as const;
const issued = message('KmipCredential', {
  revision,
  certificate: pem('The certificate. A bundle also has the private key and the CA'),
  privateKey: { ...pem('The generated key, which cannot be read again'), httpUnset: 'left-out' },
  caChain: { ...texts("The CA's certificate"), isHashed: true },
  serialNumber,
  expiresAtMs: { ...expiresAtMs, httpName: [] },
  warnings: warningsField,
});
const listed = message('KmipListedCredential', {
  serialNumber,
  createdAtMs: { type: 'uint64', about: 'When the certificate was issued' },
  expiresAtMs,
});

export function credentialOperations(): readonly Operation[] {
  const issuing = {
    engine: 'kmip',
    capability: 'update',
    addsData: true,
    makesNew: true,
    response: issued,
  } as const;
  return [
    defineOperation({
      ...issuing,
      name: 'kmip.generateCredential',
      summary: "Generates a client's key and certificate",
      pathTemplate: `${PATH}/generate`,
      request: inFormat,
      run: {
        kind: 'write',
        async handle(c, request) {
          const { type } = certificateSettings(c, requireRole(c, request.scope, request.role));
          const pkcs8 = Buffer.from(await newKeyPair(type, requesterOf(c)));
          const key = createPrivateKey({ key: pkcs8, format: 'der', type: 'pkcs8' });
          const text = key.export({
            format: 'pem',
            type: type.startsWith('rsa') ? 'pkcs1' : 'sec1',
          });
          return await issue(c, request, softwareKey(pkcs8).publicKey, String(text).trim());
        },
      },
    }),
    defineOperation({
      ...issuing,
      name: 'kmip.signCredential',
      summary: "Issues a client's certificate for the key in a signing request",
      pathTemplate: `${PATH}/sign`,
      request: { ...inFormat, csr: pem('The signing request in PEM') },
      run: {
        kind: 'write',
        handle(c, request) {
          const { type } = certificateSettings(c, requireRole(c, request.scope, request.role));
          const { key, publicKey } = readRequestPem(request.csr);
          if (keyPairTypeOf(key) !== type)
            throw invalidRequest(
              `Cannot sign the request: the role requires a key of type ${type}`,
            );
          return issue(c, request, publicKey);
        },
      },
    }),
    defineOperation({
      name: 'kmip.lookupCredential',
      summary: "Reads a client's certificate",
      engine: 'kmip',
      pathTemplate: `${PATH}/lookup`,
      capability: 'read',
      request: { ...inFormat, serialNumber },
      response: issued,
      run: {
        kind: 'read',
        handle(c, { scope, role, serialNumber: serial, format }) {
          const stored = find(credentials, c, scope, role, serial) ?? missing('credential');
          return { ...formatted(stored, format), serialNumber: serial };
        },
      },
    }),
    defineOperation({
      name: 'kmip.revokeCredential',
      summary: "Revokes a client's certificate, also on open connections",
      engine: 'kmip',
      pathTemplate: `${PATH}/revoke`,
      capability: 'update',
      onlyRemoves: true,
      limitsGrowth: false,
      request: {
        ...inRole,
        serialNumber,
        certificate: pem('Or the certificate in PEM, which may be from an imported CA'),
      },
      response: { revision },
      run: {
        kind: 'write',
        async handle(c, { scope, role, certificate, serialNumber: named }) {
          if ((certificate === '') === (named === ''))
            throw invalidRequest('Invalid request: set either "serial_number" or "certificate"');
          const path = [scope, role, named || serialOf(certificatesIn(certificate)[0])];
          if (find(credentials, c, ...path) !== undefined) {
            credentials.delete(c, ...path);
            endings.write(c, path, { atMs: c.nowMs });
          } else if (certificate === '' || !(await revokeImported(c, certificate, scope, role)))
            missing('credential', 'the role has no such certificate, or it is already revoked');
          return {};
        },
      },
    }),
    defineOperation({
      ...listing,
      name: 'kmip.listCredentials',
      summary: "Lists a role's certificates that are not revoked",
      pathTemplate: PATH,
      request: { ...inRole, ...longPageFields },
      response: {
        ...listing.response,
        items: { type: { list: { message: listed } }, about: 'The details of each' },
      },
      run: {
        kind: 'read',
        async handle(c, request) {
          const folder = [request.scope, request.role];
          const page = await listNames(c, kinds.credential, folder, request);
          const items = page.keys.map((serial) => {
            const stored = credentials.read(c, ...folder, serial);
            return {
              serialNumber: serial,
              createdAtMs: stored?.createdAtMs,
              expiresAtMs: stored?.expiresAtMs,
            };
          });
          return { ...page, items };
        },
      },
    }),
  ];
}

async function issue(
  c: WriteContext,
  request: MessageOf<typeof inFormat>,
  publicKey: Uint8Array,
  privateKey = '',
) {
  const role = requireRole(c, request.scope, request.role);
  const ca = signingCa(c, role.ca);
  const { ttlMs } = certificateSettings(c, role);
  const subject = orderedName(['ou', request.scope], ['commonName', request.role]);
  const certificate = await issueCertificate(c, ca, {
    subject,
    publicKey,
    ttlMs: cappedTtlMs(c.namespace, ttlMs),
  });
  const stored = {
    certificate: certificatePem(certificate.der),
    caCertificate: ca.certificate,
    createdAtMs: c.nowMs,
    expiresAtMs: certificate.notAfterMs,
  };
  credentials.write(c, [request.scope, request.role, serialOf(certificate)], stored);
  const isShortened = stored.expiresAtMs + 1000 < c.nowMs + ttlMs;
  return {
    ...formatted(stored, request.format, privateKey),
    serialNumber: serialOf(certificate),
    warnings: isShortened ? ['The certificate expires with its CA, before the end of its TTL'] : [],
  };
}

function formatted(stored: Credential, format: string, privateKey = '') {
  if (!['', 'pem', 'pem_bundle', 'der'].includes(format))
    throw invalidRequest('Invalid request: "format" must be "pem", "pem_bundle" or "der"');
  const { certificate, caCertificate } = stored;
  const encoded = (text: string) =>
    format === 'der' ? Buffer.from(pemBlocks(text)[0]?.der ?? []).toString('base64') : text;
  const bundle = [privateKey, certificate, caCertificate].join('\n').trim();
  return {
    certificate: format === 'pem_bundle' ? bundle : encoded(certificate),
    privateKey: encoded(privateKey),
    caChain: [encoded(caCertificate)],
    expiresAtMs: stored.expiresAtMs,
  };
}

/** @returns false if no imported CA gives the certificate this role. */
async function revokeImported(c: WriteContext, certificate: string, scope: string, role: string) {
  const [{ der }] = certificatesIn(certificate);
  for await (const [ca] of cas.walk(c)) {
    const client = clientOf([ca], der);
    if (!client?.isImported || client.scope !== scope || client.role !== role) continue;
    revocations.write(c, client.facts.revokedAt, { atMs: c.nowMs });
    return true;
  }
  return false;
}
