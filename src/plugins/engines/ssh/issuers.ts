import { randomUUID } from 'node:crypto';
import { type PrivateKey, softwareKey } from '../../../formats/key-pairs/index.ts';
import { invalidRequest } from '../../../lib/index.ts';
import {
  type FieldSpec,
  type ManagedKey,
  type ManagedKeys,
  MountRecords,
  type MountRef,
  type ReadsMount,
  type WritesMount,
} from '../../../vault/index.ts';
import { lineOf, publicKeyOf } from './openssh/public-key.ts';
import { kinds } from './records.ts';

const ISSUERS_MAX = 100;

/** The key of an SSH certificate authority. */
export interface Issuer {
  readonly id: string;
  /** The issuer's name; "" for none. */
  readonly name: string;
  /** A line for `known_hosts` and `TrustedUserCAKeys`, with the comment that was sent. */
  readonly publicKey: string;
  /** The private key as PKCS#8 in base64; absent if it is in an HSM. */
  readonly privateKey?: string;
  /** The id of the key in the HSM. */
  readonly managedKey?: string;
  readonly createdAtMs: number;
}

/** All issuers with their names, so that a reference is resolved with a single read. */
interface IssuerList {
  readonly defaultId: string;
  readonly names: Readonly<Record<string, string>>;
}

const list = new MountRecords<IssuerList>(kinds.config);
const LIST = 'issuers';
export const issuers = new MountRecords<Issuer>(kinds.issuer);
const NONE: IssuerList = { defaultId: '', names: {} };

export function issuerList(c: ReadsMount): IssuerList {
  return list.read(c, LIST) ?? NONE;
}

/** Reads an SSH issuer. @param ref an id, a name, or "default". @throws StrongroomError `request.invalid` */
export function requireIssuer(c: ReadsMount, ref: string): Issuer {
  const id = issuerIdOf(c, ref);
  const found = id === undefined ? undefined : issuers.read(c, id);
  if (found !== undefined) return found;
  throw invalidRequest(
    ref === 'default'
      ? "There is no default issuer, because keys haven't been configured yet: generate or import one at config/ca"
      : `There is no issuer with the id or name ${ref}`,
  );
}

export function issuerIdOf(c: ReadsMount, ref: string): string | undefined {
  const { defaultId, names } = issuerList(c);
  if (ref === 'default') return defaultId === '' ? undefined : defaultId;
  if (Object.hasOwn(names, ref)) return ref;
  return ref === '' ? undefined : Object.keys(names).find((id) => names[id] === ref);
}

/** The other names of the same issuer, so that a policy for one name applies to all of them. */
export const otherNamesOfIssuer: NonNullable<FieldSpec['otherNames']> = (storage, mount, ref) => {
  const at = { storage, mount };
  const id = issuerIdOf(at, ref);
  if (id === undefined) return [];
  const { defaultId, names } = issuerList(at);
  const all = [id, names[id] ?? '', defaultId === id ? 'default' : ''];
  return all.filter((one) => one !== '' && one !== ref);
};

/** Opens an issuer's private key, which may be in an HSM. @throws StrongroomError `hsm.*` */
export function signerOf(
  { storage, mount }: ReadsMount & { readonly mount: MountRef },
  { privateKey, managedKey = '' }: Issuer,
  managed: ManagedKeys,
): PrivateKey {
  return privateKey === undefined
    ? managed.find(storage, mount, managedKey)
    : softwareKey(Buffer.from(privateKey, 'base64'));
}

/**
 * Builds the record of a new SSH issuer.
 * @param key PKCS#8 in DER, or a key in an HSM
 * @param line the public key exactly as it was sent, because Terraform replaces the issuer if anything differs.
 */
export function newIssuer(
  key: Uint8Array | ManagedKey,
  name: string,
  createdAtMs: number,
  line = '',
): Issuer {
  const isOurs = key instanceof Uint8Array;
  const { publicKey } = isOurs ? softwareKey(key) : key;
  return {
    id: randomUUID(),
    name,
    publicKey: line || lineOf(publicKeyOf(publicKey)),
    ...(isOurs ? { privateKey: Buffer.from(key).toString('base64') } : { managedKey: key.id }),
    createdAtMs,
  };
}

/** Adds an issuer. If one with the same key exists, only the comment of its public key changes. */
export function addIssuer(c: WritesMount, issuer: Issuer, isDefault: boolean): Issuer {
  const { names } = issuerList(c);
  const ids = Object.keys(names);
  const same = ids.map((id) => requireIssuer(c, id)).find((other) => hasSameKey(other, issuer));
  if (same !== undefined) {
    const { publicKey } = issuer;
    const stored = publicKey === same.publicKey ? same : { ...same, publicKey };
    if (stored !== same) writeIssuer(c, stored);
    if (isDefault) list.write(c, [LIST], { defaultId: same.id, names });
    return stored;
  }
  if (ids.length >= ISSUERS_MAX)
    throw invalidRequest(`Cannot add an issuer: the limit of ${ids.length} is reached`);
  requireFreeName(c, issuer.name);
  writeIssuer(c, issuer);
  if (isDefault || ids.length === 0) setDefault(c, issuer.id);
  return issuer;
}

/** Stores an issuer under its own id. It takes its name from any other issuer. */
export function replaceIssuer(c: WritesMount, issuer: Issuer, isDefault: boolean): void {
  const holder = issuerIdOf(c, issuer.name);
  if (holder !== undefined) writeIssuer(c, { ...requireIssuer(c, holder), name: '' });
  deleteIssuer(c, issuer.id);
  writeIssuer(c, issuer);
  if (isDefault) setDefault(c, issuer.id);
}

/** Compares the public keys of two issuers, without their comments. */
export function hasSameKey(one: Issuer, other: Issuer): boolean {
  const keyOf = ({ publicKey }: Issuer) => publicKey.trim().split(/\s+/, 2).join(' ');
  return keyOf(one) === keyOf(other);
}

export function renameIssuer(c: WritesMount, issuer: Issuer, name: string): Issuer {
  if (name === issuer.name) return issuer;
  requireFreeName(c, name);
  const renamed = { ...issuer, name };
  writeIssuer(c, renamed);
  return renamed;
}

function writeIssuer(c: WritesMount, issuer: Issuer): void {
  const { defaultId, names } = issuerList(c);
  issuers.write(c, [issuer.id], issuer);
  list.write(c, [LIST], { defaultId, names: { ...names, [issuer.id]: issuer.name } });
}

export function setDefault(c: WritesMount, defaultId: string): void {
  list.write(c, [LIST], { ...issuerList(c), defaultId });
}

export function deleteIssuer(c: WritesMount, id: string): void {
  const { defaultId, names } = issuerList(c);
  const { [id]: _, ...others } = names;
  c.storage.delete(c.mount.area(kinds.issuer), [id]);
  list.write(c, [LIST], { defaultId: defaultId === id ? '' : defaultId, names: others });
}

export function deleteAllIssuers(c: WritesMount): void {
  c.storage.deleteBelow(c.mount.area(kinds.issuer), []);
  list.delete(c, LIST);
}

/** Rejects an issuer name that is taken, or that looks like an id and could be mistaken for another issuer. */
function requireFreeName(c: ReadsMount, name: string): void {
  if (name === '') return;
  if (name.toLowerCase() === 'default')
    throw invalidRequest('Invalid name: "default" means the default issuer');
  if (!/^\w[\w.-]{0,127}$/.test(name) || /^[0-9a-f]{8}-[0-9a-f-]{27}$/.test(name))
    throw invalidRequest(
      'Invalid name: it may contain only letters, digits, "_", "." and "-", and must not look like an id',
    );
  if (issuerIdOf(c, name) !== undefined) throw invalidRequest('Another issuer has this name');
}
