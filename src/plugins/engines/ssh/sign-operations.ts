import { newKeyPair, softwareKey } from '../../../formats/key-pairs/index.ts';
import { hex, invalidRequest } from '../../../lib/index.ts';
import {
  defineOperation,
  type ManagedKeys,
  type MessageOf,
  type MessageSpec,
  type Operation,
  type ReadContext,
  requesterOf,
  revision,
} from '../../../vault/index.ts';
import { mountField as mount, roleField as role, warningsField } from '../common-fields.ts';
import { certificateFields, certificateFor, requireKeyAllowed } from './certificate-request.ts';
import { requireIssuer, signerOf } from './issuers.ts';
import { keyTypeOf, newKeyFields, sshKindOf } from './key-choice.ts';
import { type RsaAlgorithm, signedCertificate } from './openssh/certificate.ts';
import { privateKeyText } from './openssh/private-key.ts';
import {
  publicKeyOf,
  readPublicKey,
  type SshKeyKind,
  type SshPublicKey,
} from './openssh/public-key.ts';
import { roles } from './records.ts';
import type { Role } from './role-fields.ts';

const signedResponse = {
  revision,
  serialNumber: { type: 'string', about: 'Serial number of the certificate, in hex' },
  signedKey: { type: 'string', about: 'The certificate, as in id_ed25519-cert.pub' },
  issuerId: { type: 'string', about: 'The issuer that signed it' },
  principals: { type: { list: 'string' }, httpName: [], about: 'Its users or hosts' },
  endsAtMs: { type: 'uint64', httpName: [], about: 'When it expires' },
  warnings: warningsField,
} as const satisfies MessageSpec;

/** The operations that sign SSH keys. Certificates are not stored, so any node can sign. */
export function signOperations(managed: ManagedKeys): readonly Operation[] {
  return [
    defineOperation({
      name: 'ssh.sign',
      summary: 'Signs a public key, and returns a user or host certificate',
      pathTemplate: '{mount}/sign/{role}',
      engine: 'ssh',
      local: { by: 'mount' },
      capability: 'update',
      request: {
        mount,
        role,
        publicKey: { type: 'string', max: 65_536, about: 'The public key, as in id_ed25519.pub' },
        ...certificateFields,
      },
      response: signedResponse,
      run: {
        kind: 'read',
        handle(c, request) {
          const found = requireRole(c, request.role);
          if (request.publicKey === '') throw invalidRequest('public_key is required');
          const key = readPublicKey(request.publicKey);
          return signing(c, { role: found, managed }, request, key)(key);
        },
      },
    }),
    defineOperation({
      name: 'ssh.issue',
      summary: 'Creates a key pair, and signs its public key',
      pathTemplate: '{mount}/issue/{role}',
      engine: 'ssh',
      local: { by: 'mount' },
      capability: 'update',
      request: { mount, role, ...newKeyFields, ...certificateFields },
      response: {
        ...signedResponse,
        privateKey: {
          type: 'string',
          sensitive: true,
          about: 'The private key; the vault does not store it',
        },
        privateKeyType: { type: 'string', about: 'The requested key type' },
      },
      run: {
        kind: 'read',
        async handle(c, request) {
          const found = requireRole(c, request.role);
          const type = keyTypeOf(request, 'rsa-4096');
          const sign = signing(c, { role: found, managed }, request, sshKindOf(type));
          const pkcs8 = await newKeyPair(type, requesterOf(c));
          const response = await sign(publicKeyOf(softwareKey(pkcs8).publicKey));
          const privateKey = privateKeyText(pkcs8);
          return { ...response, privateKey, privateKeyType: request.keyType || 'rsa' };
        },
      },
    }),
  ];
}

function requireRole(c: ReadContext, name: string): Role {
  const found = roles.read(c, name);
  if (found === undefined) throw invalidRequest(`Unknown role: ${name}`);
  if (found.keyType !== 'ca')
    throw invalidRequest('This role issues one-time passwords at creds/, not certificates');
  return found;
}

/**
 * Signs a key for a request. All checks run before the key has to exist.
 * @param kind type and length of the key.
 */
function signing(
  c: ReadContext,
  { role: found, managed }: { readonly role: Role; readonly managed: ManagedKeys },
  request: MessageOf<typeof certificateFields> & { readonly role: string },
  kind: SshKeyKind,
) {
  requireKeyAllowed(found, kind);
  const contentFor = certificateFor(c, { role: found, name: request.role }, request);
  const issuer = requireIssuer(c, found.issuerRef);
  const authority = signerOf(c, issuer, managed);
  const { algorithmSigner } = found;
  const algorithm =
    algorithmSigner === 'default' ? 'rsa-sha2-256' : (algorithmSigner as RsaAlgorithm);
  return async (key: SshPublicKey) => {
    const content = contentFor(key);
    return {
      serialNumber: hex(content.serial).replace(/^0+/, ''),
      signedKey: await signedCertificate(content, authority, algorithm),
      issuerId: issuer.id,
      principals: content.principals,
      endsAtMs: content.validBeforeMs,
      warnings: content.warnings,
    };
  };
}
