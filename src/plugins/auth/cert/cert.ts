import { createHash } from 'node:crypto';
import { equalBytes, hex, requireSeen } from '../../../lib/index.ts';
import {
  authResponse,
  defineOperation,
  IMPORTED_LOGIN,
  latestRule,
  MountSetting,
  type Operation,
  type Plugin,
  type ProofContext,
  type TokenGrant,
  wrongCredentials,
} from '../../../vault/index.ts';
import { configKind, grantKind } from '../login-records.ts';
import { mountField, nameField } from '../names.ts';
import { requireSamePolicies } from '../renewal.ts';
import { grantOf } from '../token-settings.ts';
import { BundleCache } from './bundle-cache.ts';
import type { Certificate, CertificateReader } from './certificate.ts';
import { chainTo } from './chain.ts';
import { matchesRole, metadataOf } from './match-role.ts';
import { listImporter, RevokedCertificates } from './revocations.ts';
import { type CertRole, kinds, roleOperations, roles } from './roles.ts';
import { OcspQueries, type ResponderRules } from './status.ts';

const auth = 'cert';
/** Maximum number of roles that are tried if a login names none. */
const ROLES_TRIED_MAX = 1000;

interface CertConfig {
  readonly disableBinding: boolean;
  readonly enableIdentityAliasMetadata: boolean;
}

/**
 * Logs clients in with their TLS certificate.
 * @param allowsLoopback whether certificates may name OCSP responders on this machine, which real ones never do.
 */
export function cert(reader: CertificateReader, { allowsLoopback = false } = {}): Plugin {
  const revoked = new RevokedCertificates(reader);
  return {
    kind: 'auth',
    type: auth,
    about: 'Logs clients in with their TLS certificate.',
    forms: {
      putRole: {
        derived: ['displayName'],
        common: ['certificate', 'allowedCommonNames', 'tokenPolicies', 'tokenTtlMs'],
      },
      putCrl: { title: 'Revocation list' },
    },
    operations: [
      login(new CertificateChecker(reader, revoked, { allowsLoopback })),
      ...roleOperations(reader),
      ...revoked.operations(),
      config.configure({ name: 'configure', summary: 'Sets how certificates are checked' }),
      config.show('Shows how certificates are checked'),
    ],
    errors: { 'cert.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' } },
    importers: { list: listImporter },
    records: {
      role: grantKind(kinds.role, ['trusted certificate', 'certs/{name}']),
      crl: {
        number: kinds.crl,
        items: [{ label: ['revocation list', 'crls/{first}'] }],
        inRestore: { revocation: latestRule(['revocation list', 'crls/{first}']) },
        exportedTo: 'all',
        ended: (c, path, value) => revoked.fetchAgain(c, path, value),
      },
      config: configKind(kinds.config),
    },
  };
}

/** Checks certificates, both for logins and for renewals. */
class CertificateChecker {
  readonly #reader: CertificateReader;
  readonly #bundles: BundleCache;
  readonly #revoked: RevokedCertificates;
  readonly #responders: ResponderRules;

  constructor(reader: CertificateReader, revoked: RevokedCertificates, responders: ResponderRules) {
    this.#reader = reader;
    this.#bundles = new BundleCache(reader);
    this.#revoked = revoked;
    this.#responders = responders;
  }

  /** The OCSP queries of one login. */
  questions(c: ProofContext): OcspQueries {
    return new OcspQueries(this.#reader, c, this.#responders);
  }

  /**
   * The client's certificate, then the others that it sent.
   * @throws StrongroomError if there is none, or one is unreadable.
   */
  async presented({
    clientCertificates,
    remoteAddress,
  }: ProofContext): Promise<readonly [Certificate, ...Certificate[]]> {
    requireSeen(remoteAddress);
    try {
      const read = clientCertificates.map((der) => this.#reader.certificate(der));
      const [client, ...others] = await Promise.all(read);
      if (client !== undefined) return [client, ...others];
    } catch {
      // An unreadable certificate is treated like a missing one.
    }
    throw wrongCredentials('The client did not present a readable certificate');
  }

  /** Why the role rejects a certificate; undefined if it accepts it. */
  async faultFor(
    { storage, mount, nowMs, isRevoked }: ProofContext,
    role: CertRole,
    [client, ...others]: readonly [Certificate, ...Certificate[]],
    questions: OcspQueries,
  ): Promise<string | undefined> {
    const trusted = await this.#bundles.read(role.certificate);
    const [first] = trusted;
    const isAuthority = first?.authoritiesBelowMax !== undefined;
    const isPinned = first !== undefined && equalBytes(first.der, client.der);
    const isTimely = client.notBeforeMs <= nowMs && nowMs < client.notAfterMs;
    const chain = isAuthority
      ? chainTo(trusted, client, others, nowMs)
      : isPinned && isTimely && client.fault === undefined
        ? [client]
        : undefined;
    if (chain === undefined)
      return 'The certificate does not chain to the CA of the role, or is not valid now';
    if (!matchesRole(role, client)) return 'The role does not allow the names in the certificate';
    if (!(await this.#revoked.allow(storage, mount, chain, nowMs)))
      return 'The certificate is on a revocation list, or such a list has expired';
    if (await isRevoked(chain.map(({ der }) => der)))
      return 'A PKI engine has revoked the certificate, or a CA of its chain';
    return (await questions.allow(role, client, chain[1]))
      ? undefined
      : 'The OCSP responder does not confirm the certificate';
  }
}

function login(checker: CertificateChecker): Operation {
  return defineOperation({
    name: 'cert.login',
    summary: 'Exchanges the client certificate of the connection for a token',
    pathTemplate: 'auth/{mount}/login',
    capability: 'update',
    auth,
    request: {
      mount: mountField,
      name: { ...nameField, about: 'The role; by default, the first that accepts the certificate' },
    },
    response: authResponse,
    run: {
      kind: 'login',
      onAnyNode: true,
      findRole: (c, name) => roles.read(c, name),
      // Other roles were only tried, and the lists have a version that stands for all of them.
      isIncidental: ([kind, [name]], role) =>
        kind === kinds.crl || (kind === kinds.role && name !== role),
      async prove(c, request) {
        const presented = await checker.presented(c);
        const questions = checker.questions(c);
        const area = c.mount.area(kinds.role);
        const names =
          request.name === ''
            ? (await c.storage.list(area, [], { limit: ROLES_TRIED_MAX })).names
            : [request.name.toLowerCase()];
        const faults = new Set<string>();
        for (const name of names) {
          const role = roles.read(c, name);
          const fault = role && (await checker.faultFor(c, role, presented, questions));
          if (fault !== undefined) faults.add(fault);
          if (role === undefined || fault !== undefined) continue;
          const [{ der, commonName, commonNames }] = presented;
          const aliasName = aliasNameOf(presented[0]);
          const meta = { ...metadataOf(role, presented[0]), cert_name: name };
          const { enableIdentityAliasMetadata } = config.current(c);
          const metadata = enableIdentityAliasMetadata ? meta : {};
          const [first = ''] = commonNames;
          const misread = first === commonName ? {} : { misreadAs: first };
          const grant: TokenGrant = {
            ...grantOf(role),
            role: name,
            meta,
            displayName: role.displayName,
            subject: fingerprint(der),
            ...(aliasName === '' ? {} : { alias: { name: aliasName, metadata, ...misread } }),
          };
          return (login) => login.issueToken(grant);
        }
        throw wrongCredentials([...faults].join('. ') || 'There is no such role');
      },
      async renew(c, { meta, policies, subject }) {
        const presented = await checker.presented(c);
        const role = roles.read(c, meta['cert_name'] ?? '');
        if (role === undefined) throw wrongCredentials('The role was deleted');
        const fault = await checker.faultFor(c, role, presented, checker.questions(c));
        if (fault !== undefined) throw wrongCredentials(fault);
        const shown = metadataOf(role, presented[0]);
        const isSame =
          subject === IMPORTED_LOGIN
            ? IDENTIFYING.every((name) => shown[name] === (meta[name] ?? ''))
            : fingerprint(presented[0].der) === subject;
        if (isSame && 'common_name' in meta && shown['common_name'] !== meta['common_name'])
          throw wrongCredentials('The token has the entity of another common name: log in again');
        if (!isSame && !config.current(c).disableBinding)
          throw wrongCredentials('The certificate differs from the one used to log in');
        requireSamePolicies(role, policies);
        return grantOf(role);
      },
    },
  });
}

/** The common name, or else the only URI, such as a SPIFFE ID. A role may have checked just one of several URIs. */
function aliasNameOf({ commonName, uris }: Certificate): string {
  // CAs and roles check an SVID's URI, so its common name must not lead to another workload's entity.
  const isOtherId =
    commonName.startsWith('spiffe://') && uris.length > 0 && !uris.includes(commonName);
  if (commonName !== '' && !isOtherId) return commonName;
  const [uri = ''] = uris;
  return uris.length === 1 && uri.includes('://') ? uri : '';
}

/** The metadata by which a token of HashiCorp Vault names its certificate. */
const IDENTIFYING = ['serial_number', 'authority_key_id', 'subject_key_id', 'common_name'];

function fingerprint(der: Uint8Array): string {
  return hex(createHash('sha256').update(der).digest());
}

const config = new MountSetting<CertConfig>({
  type: auth,
  path: 'auth/{mount}/config',
  kind: kinds.config,
  fields: {
    disableBinding: {
      type: 'bool',
      about: 'Tokens can be renewed with another certificate that the role accepts',
    },
    enableIdentityAliasMetadata: {
      type: 'bool',
      about: 'The alias gets the names in the certificate as metadata, which policies can use',
    },
  },
  ifUnset: 'defaults',
});
