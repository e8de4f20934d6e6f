import { isLike } from '../../../lib/index.ts';
import type { Certificate } from './certificate.ts';
import type { CertRole } from './roles.ts';

/** Whether the names in a certificate match those that a role accepts. An empty list accepts every name. */
export function matchesRole(role: CertRole, client: Certificate): boolean {
  const { commonName, dnsNames, emails, uris, units } = client;
  return (
    (isOneOf(role.allowedNames, [commonName, ...emails]) ||
      isHostOf(role.allowedNames, dnsNames)) &&
    isOneOf(role.allowedCommonNames, [commonName]) &&
    isHostOf(role.allowedDnsSans, dnsNames) &&
    isOneOf(role.allowedEmailSans, emails) &&
    isOneOf(role.allowedUriSans, uris) &&
    isOneOf(role.allowedOrganizationalUnits, units) &&
    // Older records don't have this list.
    isOneOf(role.allowedOrganizations ?? [], client.organizations) &&
    role.requiredExtensions.every((extension) => hasExtension(client, extension))
  );
}

/** @param hosts in lower case. */
function isHostOf(patterns: readonly string[], hosts: readonly string[]): boolean {
  return isOneOf(
    patterns.map((pattern) => pattern.toLowerCase()),
    hosts,
  );
}

function isOneOf(patterns: readonly string[], names: readonly string[]): boolean {
  if (patterns.length === 0) return true;
  return patterns.some((pattern) => names.some((name) => name !== '' && isLike(pattern, name)));
}

/** @param required "OID:PATTERN" for a text, "hex:OID:PATTERN" for the bytes of any other value. */
function hasExtension({ extensions }: Certificate, required: string): boolean {
  const isHex = required.startsWith('hex:');
  const [id = '', ...pattern] = required.slice(isHex ? 4 : 0).split(':');
  const found = extensions.get(id);
  if (found === undefined || pattern.length === 0) return false;
  return isHex
    ? isLike(pattern.join(':').toLowerCase(), found.hex)
    : isLike(pattern.join(':'), found.text);
}

/** Metadata about the client's certificate for its token, under Vault's names. */
export function metadataOf(role: CertRole, client: Certificate): Record<string, string> {
  const allowed = role.allowedMetadataExtensions.flatMap((id) => {
    const text = client.extensions.get(id)?.text ?? '';
    return text === '' ? [] : [[id.replaceAll('.', '-'), text]];
  });
  return {
    ...Object.fromEntries(allowed),
    common_name: client.commonName,
    serial_number: BigInt(`0x${client.node.serialNumber}`).toString(),
    subject_key_id: inPairs(client.keyId),
    authority_key_id: inPairs(client.authorityKeyId),
  };
}

function inPairs(digits: string): string {
  return digits.match(/../g)?.join(':') ?? '';
}
