import { isDeepStrictEqual } from 'node:util';
import { hex, invalidRequest, type Payload, type Random, unknownWord } from '../../../lib/index.ts';
import { safeAddress } from '../../../outbound/egress/index.ts';
import {
  CallerRights,
  changedFields,
  type MessageOf,
  type ProcedureContext,
} from '../../../vault/index.ts';
import { faultOfNetworks, networkFields } from './allowed-networks.ts';
import { connectionFields, credentialFields, HIDDEN, optionFields } from './sync-messages.ts';
import type { Destination } from './sync-records.ts';
import { type ConnectionField, granularities, type StoreKind } from './sync-store.ts';
import { checkTemplate } from './wanted-syncs.ts';

const DIGEST_KEY_BYTES = 32;
/** The settings with addresses that get credentials, or tokens for them. */
const ADDRESSES = ['endpoint', 'enterpriseUrl', 'keyVaultUri', 'stsEndpoint'] as const;
const KEY_VAULT = /^https:\/\/[\w-]+\.vault\.(?:azure\.net|azure\.cn|usgovcloudapi\.net)\/*$/;
const UNSET = changedFields(connectionFields, {}, undefined);

type Fields = MessageOf<typeof connectionFields> & MessageOf<typeof optionFields>;

/**
 * Returns the destination after a change. Fields that the request leaves out keep their values.
 * @throws StrongroomError `request.invalid`
 */
export function changedDestination(
  kind: StoreKind,
  request: Payload,
  before: Destination | undefined,
  random: Random,
): Destination {
  const input = Object.fromEntries(
    // Masked values are dropped, because programs that read a destination and write it back send them.
    Object.entries(request).filter(([, value]) => value !== HIDDEN),
  );
  const isRedirected =
    before !== undefined &&
    ADDRESSES.some((name) => (input[name] ?? before[name]) !== before[name]);
  // A new address needs the credentials again, or people who can't read them could have them sent to their server.
  const known = isRedirected ? withoutCredentials(before) : before;
  const fields: Fields = changedFields({ ...connectionFields, ...optionFields }, input, known);
  const isKeyLost = isRedirected && before.accessKeyId !== '' && !isSet(input, 'accessKeyId');
  if (isKeyLost) throw refused('a new address needs access_key_id and secret_access_key again');
  const usable: readonly string[] = ['endpoint', 'caCert', ...networkFields, ...kind.fields];
  const other = (Object.keys(connectionFields) as ConnectionField[]).find(
    (name) => !usable.includes(name) && !isDeepStrictEqual(plain(fields[name]), plain(UNSET[name])),
  );
  if (other !== undefined)
    throw refused(`${httpNameOf(other)} is not a setting of this type of destination`);
  const fault =
    faultOfAddresses(fields) ??
    kind.faultOf(fields) ??
    faultOfNetworks(fields, kind.addressOf(fields));
  if (fault !== undefined) throw refused(fault);
  const granularity = granularities.find(
    (candidate) => candidate === (fields.granularity || kind.granularity),
  );
  if (granularity === undefined)
    throw invalidRequest(unknownWord('granularity', fields.granularity, granularities));
  const isUsual = before?.secretNameTemplate === kind.template[before?.granularity ?? granularity];
  const wanted = isUsual && !isSet(input, 'secretNameTemplate') ? '' : fields.secretNameTemplate;
  const secretNameTemplate = wanted || kind.template[granularity];
  checkTemplate(secretNameTemplate, granularity, kind);
  const dropped = (input['tagsToRemove'] ?? []) as readonly string[];
  const tags = Object.entries(fields.customTags).filter(([name]) => !dropped.includes(name));
  return {
    ...fields,
    customTags: Object.fromEntries(tags),
    endpoint: fields.endpoint.replace(/\/+$/, ''),
    granularity,
    secretNameTemplate,
    digestKey: before?.digestKey ?? hex(random.bytes(DIGEST_KEY_BYTES)),
  };
}

/**
 * Limits the node's own identity at a cloud to its operators, because its rights there are not those of the caller.
 * @throws StrongroomError `request.invalid`, `auth.permission-denied`
 */
export function requireOperator(
  c: Pick<ProcedureContext, 'caller' | 'egress' | 'namespace' | 'wrapMs'>,
  kind: StoreKind,
  destinationId: string,
  destination: Destination,
): void {
  const identity = kind.usesNode?.(destination);
  if (identity === undefined) return;
  const servers = ADDRESSES.map((name) => destination[name]).filter((one) => !KEY_VAULT.test(one));
  c.egress.requireIdentity(identity, { instead: 'credentials', servers });
  new CallerRights(c).demand(`sys/sync/destinations/${destinationId}`, 'update', true);
}

function withoutCredentials(before: Destination): Partial<Destination> {
  const isOpen = ([name]: readonly [string, unknown]) => !credentialFields.has(name);
  return Object.fromEntries(Object.entries(before).filter(isOpen));
}

function isSet(input: Payload, name: string): boolean {
  return input[name] !== undefined;
}

/** Returns why an address is unsafe for credentials. It must use TLS, unless it is on this machine. */
function faultOfAddresses(fields: Fields): string | undefined {
  const wrong = ADDRESSES.find((name) => {
    const url = safeAddress(fields[name]);
    return fields[name] !== '' && (url === undefined || `${url.search}${url.hash}` !== '');
  });
  return wrong && `the ${httpNameOf(wrong)} must be a URL such as https://store.example.com`;
}

/** Whether the copies would belong to the account of other credentials. */
export function changesAccount(kind: StoreKind, before: Destination, after: Destination): boolean {
  return (kind.account ?? []).some((name) => before[name] !== after[name]);
}

/** Whether a change of settings would move the copies to another location. */
export function isMoved(kind: StoreKind, before: Destination, after: Destination): boolean {
  const names: readonly ConnectionField[] = ['endpoint', ...kind.location];
  return names.some((name) => !isDeepStrictEqual(plain(before[name]), plain(after[name])));
}

/** Reduces a setting to a form in which the order of a list or map doesn't matter. */
function plain(value: Destination[ConnectionField]): unknown {
  if (typeof value !== 'object') return value;
  return new Set(Array.isArray(value) ? value : Object.entries(value).map(String));
}

function httpNameOf(name: ConnectionField): string {
  const field = connectionFields[name];
  return 'httpName' in field
    ? field.httpName
    : name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}

function refused(why: string) {
  return invalidRequest(`Cannot use the destination: ${why}`);
}
