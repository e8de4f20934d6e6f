import { invalidRequest } from '../../../lib/index.ts';
import {
  isOutsideOnlyAfter,
  type MessageOf,
  type MessageSpec,
  type Operation,
} from '../../../vault/index.ts';
import { loginRoles } from '../login-records.ts';
import {
  readableTokenSettings,
  settingsFrom,
  type TokenSettings,
  tokenSettings,
} from '../token-settings.ts';
import { type Certificate, type CertificateReader, readBundle } from './certificate.ts';
import { hasIssued, type OcspSettings, responderAt } from './status.ts';

/** The kinds of records. They are stored on disk, so never renumber them. */
export const kinds = { role: 1, crl: 2, config: 3 } as const;

const pem = (about: string) => ({ type: 'string', max: 64 * 1024, about }) as const;
const texts = (about: string) => ({ type: { list: 'string' }, about }) as const;
const patterns = (of: string) =>
  texts(`${of}. "*" matches any text, and one pattern must match; none: any`);

/** The role's list settings: restrictions on certificates (empty: none), and the extensions to copy into metadata. */
const lists = {
  allowedNames: patterns('Allowed common names, DNS names or e-mail addresses'),
  allowedCommonNames: patterns('Allowed common names'),
  allowedDnsSans: patterns('Allowed DNS names'),
  allowedEmailSans: patterns('Allowed e-mail addresses'),
  allowedUriSans: patterns('Allowed URIs'),
  allowedOrganizationalUnits: patterns('Allowed organizational units'),
  allowedOrganizations: patterns('Allowed organizations'),
  requiredExtensions: texts(
    'Required extensions, such as "1.3.6.1.4.1.9:team-*" or "hex:OID:BYTES"',
  ),
  allowedMetadataExtensions: texts("Extensions whose text is added to the token's metadata"),
} as const satisfies MessageSpec;

const fields = {
  certificate: pem('A CA whose certificates are accepted, or a single client certificate, in PEM'),
  displayName: { type: 'string', max: 128, about: 'Display name of its tokens' },
  ...lists,
  ocspEnabled: { type: 'bool', about: "Query OCSP servers for a certificate's revocation status" },
  ocspServersOverride: {
    ...texts('OCSP servers to query instead of those named in the certificate'),
    address: 'url',
  },
  ocspFailOpen: { type: 'bool', about: 'Accept the certificate if no OCSP server responds' },
  ocspQueryAllServers: { type: 'bool', about: 'Query all OCSP servers, which must agree' },
  ocspThisUpdateMaxAgeMs: {
    type: 'uint64',
    about: 'Maximum age of an OCSP response; 0: unlimited',
  },
  ocspCaCertificates: pem('Additional CAs that may sign OCSP responses, in PEM'),
} as const satisfies MessageSpec;

export type CertRole = TokenSettings &
  Omit<MessageOf<typeof fields>, 'allowedOrganizations'> &
  Partial<Pick<MessageOf<typeof fields>, 'allowedOrganizations'>> &
  Pick<OcspSettings, 'isOutsideOnly'>;

export const roles = loginRoles<CertRole>('cert', kinds.role, {
  isCreatedByEither: true,
  setting: { defaults: ({ name }) => ({ displayName: String(name).toLowerCase() }) },
  path: 'auth/{mount}/certs/{name}',
  readableFields: { ...fields, ...readableTokenSettings },
});

/** Operations on roles, which define the accepted certificates and what their tokens can do. */
export function roleOperations(reader: CertificateReader): readonly Operation[] {
  return [
    roles.merge({
      summary: 'Creates a role for certificates, or changes the given settings',
      fields,
      moreFields: { ...tokenSettings, leaseMs: tokenSettings.ttlMs },
      async checked(own, { c, request, before, name }) {
        await requireReachable(reader, own.certificate, own);
        // Without an override, the certificates of this CA name the responders.
        const addresses = [
          own.ocspServersOverride.length > 0 ? 'ocspServersOverride' : 'certificate',
        ] as const;
        // Clients send every setting back, with "" for a display name that they did not set.
        return {
          ...settingsFrom(request, before),
          ...own,
          displayName: own.displayName || name,
          isOutsideOnly: isOutsideOnlyAfter(c, {
            addresses,
            isLocal: addresses[0] === 'certificate' ? () => true : undefined,
            boundTo: ['ocspEnabled', 'ocspServersOverride'],
            request,
            before,
            after: own,
          }),
        };
      },
      warnings: async ({ nowMs }, { certificate }) =>
        (await readBundle(reader, certificate)).flatMap((issuer) => warningOf(issuer, nowMs)),
    }),
    ...roles.others({ describe: (role) => ({ allowedOrganizations: [], ...role }) }),
  ];
}

/** Warns about a certificate in the role that can't be used for logins. */
function warningOf(
  { node, uris, fault, notAfterMs }: Certificate,
  nowMs: number,
): readonly string[] {
  const why = fault ?? (notAfterMs <= nowMs ? 'it has expired' : undefined);
  // Node has no `subject` for an empty one, which SPIFFE allows.
  const name = (node.subject || uris.join('\n')).replaceAll('\n', ', ');
  return why === undefined ? [] : [`The certificate "${name}" cannot be used to log in: ${why}`];
}

/** @throws StrongroomError `request.invalid` if no OCSP query could succeed, because every login would be rejected. */
async function requireReachable(
  reader: CertificateReader,
  pem: string,
  ocsp: OcspSettings,
): Promise<void> {
  const [trusted] = await readBundle(reader, pem);
  const { ocspServersOverride = [], ocspCaCertificates = '' } = ocsp;
  const others = ocspCaCertificates === '' ? [] : await readBundle(reader, ocspCaCertificates);
  const odd = ocspServersOverride.find((address) => responderAt(address) === undefined);
  if (odd !== undefined)
    throw invalidRequest(
      `Cannot use ${JSON.stringify(odd)}: an OCSP responder needs a URL such as "http://ocsp.example"`,
    );
  const isPinned = trusted !== undefined && trusted.authoritiesBelowMax === undefined;
  if (
    ocsp.ocspEnabled === true &&
    isPinned &&
    !others.some((certificate) => hasIssued(certificate, trusted))
  )
    throw invalidRequest(
      'Cannot check whether this certificate was revoked: put the certificate of its issuer into ocsp_ca_certificates',
    );
}
