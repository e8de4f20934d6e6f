import { type MessageSpec } from '../../../vault/index.ts';
import { flag } from '../common-fields.ts';

const text = (about: string) => ({ type: 'string', max: 2048, about }) as const;
const secret = (about: string) =>
  ({ type: 'string', max: 16_384, sensitive: true, isTyped: true, about }) as const;

export const configFields = {
  directoryUrl: { ...text("The CA's ACME directory"), address: 'url' },
  email: text('Where the CA may send notices; "": nowhere'),
  termsAgreed: flag("You agree to the CA's terms of service"),
  caCert: {
    type: 'string',
    max: 65_536,
    about: 'The CA of the ACME server itself, in PEM; "": those of the system',
  },
} as const satisfies MessageSpec;

export const zoneFields = {
  provider: text('rfc2136, aws, google or azure'),
  nameservers: {
    type: { list: 'string' },
    max: 16,
    itemMax: 260,
    about: 'Servers that must have a record before the CA is asked; default: the NS records',
    address: 'url',
  },
  propagationDelayMs: {
    type: 'uint64',
    max: 3_600_000,
    about: 'Time to wait after a record is written. Without `nameservers`, it replaces the check',
  },
  server: { ...text('The primary DNS server, as HOST or HOST:PORT (rfc2136)'), address: 'url' },
  // It is hidden in the audit log, because other tools take the name and the key as one text.
  tsigName: { ...text('The name of the TSIG key (rfc2136)'), sensitive: true },
  tsigAlgorithm: text('hmac-sha256, hmac-sha384 or hmac-sha512; "": the first (rfc2136)'),
  zoneId: text('The id of the hosted zone (aws), or the name of the managed zone (google)'),
  region: text('The region for which requests are signed; "": us-east-1 (aws)'),
  credentialSource: text('Where the node finds its own identity (aws)'),
  projectId: text('The project of the zone; "": that of the credentials (google)'),
  subscriptionId: text('The subscription of the zone (azure)'),
  resourceGroup: text('The resource group of the zone (azure)'),
  tenantId: text('The tenant of the application (azure)'),
  clientId: text('The application, or one of several managed identities (azure)'),
  cloud: text('Such as AzureUSGovernmentCloud; "": the public one (azure)'),
  useNodeIdentity: flag("Use the node's own identity in the cloud; needs `sudo`"),
  endpoint: {
    ...text('Another address of the cloud\'s API; "": its own'),
    sensitive: true,
    address: 'url',
  },
} as const satisfies MessageSpec;

/** The settings of a zone that are stored, but never returned. */
export const credentialFields = {
  tsigSecret: secret('The TSIG key in base64 (rfc2136)'),
  accessKey: secret('The id of an access key (aws)'),
  secretKey: secret('Its secret (aws)'),
  credentials: secret("The JSON file with a service account's key (google)"),
  clientSecret: secret('A secret of the application (azure)'),
} as const satisfies MessageSpec;

export const certFields = {
  domains: {
    type: { list: 'string' },
    max: 100,
    itemMax: 253,
    about: 'The names in the certificate, such as www.example.com or *.example.com',
  },
  keyType: text('ecdsa-p256, ecdsa-p384, rsa-2048, rsa-3072 or rsa-4096; default: the first'),
  secret: {
    ...text('The KV secret that gets the certificate and its key, with its mount'),
    sensitive: true,
    approversRead: true,
  },
} as const satisfies MessageSpec;

export const statusFields = {
  state: { type: 'string', about: 'ordering, issued or failing' },
  problem: { type: 'string', sensitive: true, about: 'Why it is failing; otherwise ""' },
  serialNumber: { type: 'string', about: 'Of the last certificate that was issued, in hex' },
  expiresAtMs: { type: 'uint64', about: 'When that expires' },
  renewsAtMs: { type: 'uint64', about: 'When its renewal begins, or began' },
  nextStepAtMs: { type: 'uint64', about: 'When the vault next works on it' },
} as const satisfies MessageSpec;
