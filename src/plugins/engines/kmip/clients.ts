import { X509Certificate } from 'node:crypto';
import {
  certificatePem,
  keyIdOf,
  nameParts,
  readAttributes,
  readCertificate,
} from '../../../formats/x509/index.ts';
import { hex, RecentCache } from '../../../lib/index.ts';
import { decodeRecord, type KeyScope, type PortClient } from '../../../vault/index.ts';
import { recordNames } from '../common-fields.ts';
import { certificatesIn, serialOf, signingCa } from './certificates.ts';
import {
  type Ca,
  CONFIG,
  cas,
  configs,
  credentials,
  find,
  kinds,
  listeners,
  missing,
  type Role,
  requireConfig,
  revocations,
} from './records.ts';
import { flagNameOf, type ServedName } from './served-operations.ts';

export const subjectFields: ReadonlyMap<string, string> = new Map([
  ['CN', nameParts.commonName],
  ['O', nameParts.organization],
  ['OU', nameParts.ou],
  ['UID', nameParts.userId],
]);

const OWN_MAPPING = { scopeName: '', scopeField: 'OU', roleName: '', roleField: 'CN' } as const;
/** The policy that restricts all clients in a namespace. Roles don't name it, so their managers can't detach it. */
const POLICIES = ['kmip-clients'] as const;

/** The results of `verify`, by both certificates. They depend on nothing else, and a P-521 signature takes a millisecond. */
const verified = new RecentCache<string, ReturnType<typeof verify>>({ sizeMax: 2048 });

/** The clients of open connections, with the generated CA that has signed each. Its mapping never changes. */
const connected = new WeakMap<Uint8Array, { readonly issuer: string; readonly client: Client }>();

export type Client = NonNullable<ReturnType<typeof issuedBy>>;
export type InMount = Pick<KeyScope, 'storage' | 'mount'>;

/** The TLS settings of a port. @param name its listener; empty for the settings in `config`. */
export function portSettings(c: InMount, name: string) {
  const listener = name === '' ? undefined : (find(listeners, c, name) ?? missing('listener'));
  return {
    server: listener ?? requireConfig(c),
    tlsMaxVersion: listener?.tlsMaxVersion,
    ca: signingCa(c, listener?.ca ?? ''),
    clientCas: trustedCas(c, name),
  };
}

export function trustedCas(c: InMount, name: string): readonly Ca[] {
  const listener = name === '' ? undefined : find(listeners, c, name);
  const named = listener === undefined ? [] : [listener.ca, ...listener.additionalClientCas];
  const found = named.map((ca) => cas.read(c, ca));
  if (name === '' || listener?.alsoUseLegacyCa === true) found.push(configs.read(c, CONFIG)?.ca);
  return found.filter((ca) => ca !== undefined);
}

/** The scope and role of a certificate that one of these CAs has signed. It may be revoked or have expired. */
export function clientOf(trusted: readonly Ca[], der: Uint8Array): Client | undefined {
  const known = connected.get(der);
  for (const ca of trusted) {
    if (known?.issuer === ca.certificate) return known.client;
    const client = issuedBy(ca, der);
    if (client === undefined) continue;
    if (!client.isImported) connected.set(der, { issuer: ca.certificate, client });
    return client;
  }
  return undefined;
}

function issuedBy(ca: Ca, der: Uint8Array) {
  const pem = certificatePem(der);
  const key = pem + ca.certificate;
  const facts = verified.get(key) ?? verify(der, ca.certificate);
  verified.set(key, facts);
  if (facts === false) return undefined;
  const mapping = 'privateKey' in ca ? OWN_MAPPING : ca;
  const part = (field: string) => {
    const found = facts.subject.filter(({ id }) => id === subjectFields.get(field));
    return found.length === 1 ? (found[0]?.text ?? '') : '';
  };
  const scope = mapping.scopeName || part(mapping.scopeField);
  const role = mapping.roleName || part(mapping.roleField);
  if ([scope, role, facts.serial].every((name) => recordNames.isName(name)))
    return { scope, role, pem, facts, isImported: mapping !== OWN_MAPPING };
  return undefined;
}

/** Identifies the client of one request from the current records, so every change applies to open connections. */
export function identifyClient(
  c: InMount & { readonly nowMs: number; readonly certificate: Uint8Array },
  request: {
    readonly listener: string;
    readonly scope: string;
    readonly role: string;
    readonly replaces?: boolean | undefined;
  },
  operation?: ServedName,
): PortClient | undefined {
  const client = clientOf(trustedCas(c, request.listener), c.certificate);
  if (client?.scope !== request.scope || client.role !== request.role) return undefined;
  const { scope, role, facts } = client;
  const refusal = () => {
    const stored = c.storage.read(c.mount.area(kinds.role), [scope, role], decodeRecord<Role>);
    if (stored === undefined) return "the certificate's role does not exist";
    if (request.replaces === true && stored.mayReplace !== true)
      return 'the role does not have replace_existing';
    const flags = stored.operations;
    if (operation === undefined) return undefined;
    const name = flagNameOf(operation);
    const isAllowed = flags.includes('operationAll') || flags.includes(`operation${name}`);
    return isAllowed ? undefined : `the role does not allow ${name}`;
  };
  return {
    name: `${scope}/${role}/${facts.serial}`,
    meta: { scope, role, serial_number: facts.serial },
    policies: POLICIES,
    refusal: faultOf(c, client, c.nowMs) ?? refusal(),
  };
}

/** Why a client's certificate is no longer valid, if so. */
export function faultOf(c: InMount, client: Client, nowMs: number): string | undefined {
  const path = [client.scope, client.role, client.facts.serial];
  const isRevoked = client.isImported
    ? revocations.read(c, ...client.facts.revokedAt) !== undefined
    : credentials.read(c, ...path)?.certificate !== client.pem;
  if (isRevoked)
    return 'the certificate was revoked, or issued after the snapshot that was restored';
  return nowMs < client.facts.expiresAtMs ? undefined : 'the certificate or its CA has expired';
}

/** Checks only the signature, because TLS has checked purposes and constraints. */
function verify(der: Uint8Array, caPem: string) {
  try {
    const client = new X509Certificate(der);
    const ca = new X509Certificate(caPem);
    if (!client.checkIssued(ca) || !client.verify(ca.publicKey)) return false;
    const read = readCertificate(der);
    const [issuer] = certificatesIn(caPem);
    return {
      // The path of a revocation has no scope or role, because the CA's mapping may change.
      revokedAt: [hex(keyIdOf(issuer.publicKey)), serialOf(read)],
      serial: serialOf(read),
      subject: readAttributes(read.subject).flat(),
      expiresAtMs: Math.min(read.notAfterMs, issuer.notAfterMs),
    };
  } catch {
    // A malformed certificate identifies nobody.
    return false;
  }
}
