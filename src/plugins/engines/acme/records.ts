import type { KeyPairType } from '../../../formats/key-pairs/index.ts';
import { type Clock, invalidRequest } from '../../../lib/index.ts';
import {
  type Egress,
  type MessageOf,
  MountRecords,
  MountSetting,
  message,
  NamedRecords,
  type OutsideOnly,
  type ReadsMount,
  storeOf,
  type WritesMount,
} from '../../../vault/index.ts';
import { mountField, recordNames } from '../common-fields.ts';
import { certFields, configFields, credentialFields, statusFields, zoneFields } from './fields.ts';

/** The numbers of the ACME engine's kinds of records. They are stored on disk, so never change them. */
export const kinds = {
  account: 1,
  zone: 2,
  cert: 3,
  /** The progress of each certificate. It is due when its next step is. */
  renewal: 4,
  /** A TXT record that may exist in DNS. It is due when that must be removed. */
  txtRecord: 5,
  /** The certificate that each KV secret belongs to. */
  destination: 6,
} as const;

export interface AcmeDeps {
  readonly clock: Clock;
  /** The environment variables in which the node's own cloud identity is found. */
  readonly environment: Readonly<Record<string, string | undefined>>;
}

/** The same for one mount. */
export interface MountDeps extends AcmeDeps {
  readonly egress: Egress;
}

/** Whether a tenant chose the addresses. They may then not lead to the node's own machine. */
interface Limited {
  readonly isOutsideOnly: OutsideOnly;
}

export interface Account extends MessageOf<typeof configFields>, Limited {
  /** The account's P-256 key, as PKCS#8 in base64. */
  readonly key: string;
  /** Its address at the CA; "" until it is registered. */
  readonly accountUrl: string;
}

export type ZoneSettings = MessageOf<typeof zoneFields> & MessageOf<typeof credentialFields>;
export type Zone = ZoneSettings & Limited;

/** A KV secret. Its mount is known by its id, so another mount at the same path never gets the key. */
export interface Destination {
  readonly mountId: string;
  /** Where the mount was when the destination was set. */
  readonly mountPath: string;
  readonly path: string;
}

export interface Cert {
  readonly domains: readonly string[];
  readonly keyType: KeyPairType;
  readonly destination: Destination;
}

export interface TxtRecord {
  readonly zone: string;
  readonly name: string;
  readonly value: string;
}

/** A DNS-01 challenge, and how far its answer has come. */
export interface Proof extends TxtRecord {
  readonly challengeUrl: string;
  readonly stage: 'planned' | 'written' | 'visible' | 'answered';
  readonly writtenAtMs: number;
  /** The provider's id for the change that wrote the record. */
  readonly changeId?: string | undefined;
}

export interface Order {
  readonly url: string;
  readonly accountUrl: string;
  /** The certificate's key, as PKCS#8 in base64. It is only stored here until the certificate is published. */
  readonly key: string;
  readonly beganAtMs: number;
  /** The addresses of the authorizations that have not been read yet. */
  readonly unread: readonly string[];
  readonly proofs: readonly Proof[];
}

export interface Renewal {
  /** Counts the changes of the record, so that a step that was overtaken by a request is never stored. */
  readonly edition: number;
  readonly nextStepAtMs: number;
  readonly renewsAtMs: number;
  readonly issued?: { readonly serialNumber: string; readonly expiresAtMs: number } | undefined;
  readonly order?: Order | undefined;
  /** Failed steps since the last certificate. */
  readonly failures: number;
  /** Why the last of them failed. */
  readonly problem: string;
}

/** The time within which all names of an order must be proved. It covers the longest `propagation_delay`. */
export const PROVING_MS_MAX = 2 * 3_600_000;
/** By then, a step that is running has ended. */
const STEP_OVER_MS = 60_000;

const LABEL = '[a-z\\d](?:[a-z\\d-]{0,61}[a-z\\d])?';
const DOMAIN = new RegExp(`^(?:${LABEL}\\.)+${LABEL}$`);
/** The longest name that leaves room for "_acme-challenge." within the 253 characters of DNS. */
const DOMAIN_LENGTH_MAX = 237;

/** Only one spelling is accepted, so that policies see the name that is used. */
export const isDomain = (name: string): boolean =>
  name.length <= DOMAIN_LENGTH_MAX && DOMAIN.test(name) && !/\.\d+$/.test(name);

/** A challenge's name may be a zone of its own, so that the vault needs no right to change other records. */
const isZone = (name: string): boolean => isDomain(name.replace(/^_acme-challenge\./, ''));

/** The name of the TXT record that proves a domain or its wildcard (RFC 8555 8.4). */
export const challengeName = (domain: string): string =>
  `_acme-challenge.${domain.replace(/^\*\./, '')}`;

export const caAccount = new MountSetting<Account>({
  type: 'acme',
  path: '{mount}/config',
  kind: kinds.account,
  onlyName: 'account',
  fields: configFields,
  readableFields: {
    accountUrl: { type: 'string', about: 'The account, as `accounturi` of a CAA record names it' },
  },
  defaults: { accountUrl: '' },
  ifUnset: 'defaults',
  setting: { credentials: { fields: ['eabKid', 'eabHmacKey'], boundTo: {} } },
});
export const renewals = new MountRecords<Renewal>(kinds.renewal);
export const txtRecords = new MountRecords<TxtRecord & { readonly dueAtMs: number }>(
  kinds.txtRecord,
);

export const zones = new NamedRecords<Zone>({
  type: 'acme',
  what: 'Zone',
  path: '{mount}/zones/{name}',
  request: {
    mount: mountField,
    name: { type: 'string', max: 253, isName: true, about: 'The DNS zone, such as example.com' },
  },
  names: {
    isName: isZone,
    check(name) {
      if (isZone(name)) return name;
      throw invalidRequest(
        'Invalid name: it must be a DNS zone in lower case, such as example.com',
      );
    },
  },
  store: storeOf(kinds.zone),
  readableFields: zoneFields,
  setting: { credentials: { fields: Object.keys(credentialFields), boundTo: {} } },
});

export const certRequest = {
  mount: mountField,
  name: { type: 'string', max: 128, isName: true, about: 'The certificate' },
} as const;

export const certs = new NamedRecords<Cert>({
  type: 'acme',
  what: 'Cert',
  noun: 'certificate',
  path: '{mount}/certs/{name}',
  request: certRequest,
  names: recordNames,
  store: storeOf(kinds.cert),
  readableFields: { ...certFields, ...statusFields },
  listed: message('AcmeListedCert', { name: certRequest.name, ...statusFields }),
});

/** @throws StrongroomError `request.invalid` */
export function requireAccount(c: ReadsMount): Account {
  const found = caAccount.read(c);
  if (found === undefined)
    throw invalidRequest('No CA is configured: write config of this mount first');
  return found;
}

/** The longest configured zone that contains a domain's challenge; undefined if there is none. */
export function zoneOf(c: ReadsMount, domain: string): string | undefined {
  const labels = challengeName(domain).split('.');
  return labels
    .map((_, from) => labels.slice(from).join('.'))
    .find((name) => zones.read(c, name) !== undefined);
}

/** @throws StrongroomError `request.invalid` */
export function requireZoneOf(c: ReadsMount, domain: string): string {
  const zone = zoneOf(c, domain);
  if (zone === undefined)
    throw invalidRequest(`No zone contains ${domain}: write zones/ZONE of this mount first`);
  return zone;
}

export function writeRenewal(c: WritesMount, name: string, renewal: Renewal): void {
  renewals.write(c, [name], { ...renewal, edition: renewal.edition + 1 }, renewal.nextStepAtMs);
}

/** Sets when the TXT records of proofs are removed from DNS. */
export function removeAt(c: WritesMount, proofs: readonly TxtRecord[], dueAtMs: number): void {
  for (const { zone, name, value } of proofs)
    txtRecords.write(c, [zone, value], { zone, name, value, dueAtMs }, dueAtMs);
}

/** Gives an order up from a request. A running step may still write its records, so they are removed after it. */
export function abandon(c: WritesMount & { readonly nowMs: number }, order?: Order): void {
  removeAt(c, order?.proofs ?? [], c.nowMs + STEP_OVER_MS);
}
