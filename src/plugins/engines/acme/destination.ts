/** The KV secrets to which certificates are written. */
import { createHash } from 'node:crypto';
import { pemBlocks, readCertificate } from '../../../formats/x509/index.ts';
import { hex, invalidRequest, jsonObjectIn } from '../../../lib/index.ts';
import {
  MountRecords,
  type MountRef,
  mountAt,
  mountsOf,
  pathSegments,
  type StorageView,
  type WriteContext,
  type WritesMount,
} from '../../../vault/index.ts';
import { dataNow, type SecretRef } from '../kv/rotation/changing-secret.ts';
import { type Destination, kinds } from './records.ts';

const owners = new MountRecords<{ readonly name: string }>(kinds.destination);
const keyOf = ({ mountId, path }: Destination) =>
  createHash('sha256').update(`${mountId}/${path}`).digest('hex');

/**
 * Reserves a secret for a certificate. The vault later writes it without a token, so the caller must be allowed to.
 * @throws StrongroomError `request.invalid`, `auth.permission-denied`
 */
export function claimDestination(c: WriteContext, name: string, secret: string): Destination {
  const found = secret === '' ? undefined : mountAt(c.storage, c.namespace.uuid, secret);
  if (found?.mount.type !== 'kv' || found.path === '')
    throw invalidRequest(
      'secret must be a path in a KV mount of version 2, such as secret/web/tls',
    );
  const { mount, path } = found;
  pathSegments(path, 'path');
  for (const creates of [true, false])
    c.secrets.write(found, { as: 'put', creates, isUnwrapped: true });
  const destination = { mountId: hex(mount.uuid), mountPath: mount.path, path };
  if ((owners.read(c, keyOf(destination))?.name ?? name) !== name)
    throw invalidRequest('Another certificate is written to this secret: choose another one');
  owners.write(c, [keyOf(destination)], { name });
  return destination;
}

export function releaseDestination(c: WritesMount, destination: Destination): void {
  owners.delete(c, keyOf(destination));
}

export const isSameDestination = (a: Destination, b: Destination): boolean => keyOf(a) === keyOf(b);

export const MOUNT_GONE =
  'The KV mount of the secret was removed: write the certificate with its domains and another secret';

/** Finds the secret, also after its mount was moved; undefined if the mount was removed. */
export async function secretOf(
  storage: StorageView,
  namespace: MountRef['uuid'],
  { mountId, mountPath, path }: Destination,
): Promise<SecretRef | undefined> {
  const usual = mountAt(storage, namespace, mountPath)?.mount;
  if (usual !== undefined && hex(usual.uuid) === mountId) return { mount: usual, path };
  for await (const mount of mountsOf(storage, namespace, 'kv'))
    if (hex(mount.uuid) === mountId) return { mount, path };
  return undefined;
}

/** The serial number of the certificate that a secret has now; undefined if it has none. */
export function serialIn(storage: StorageView, secret: SecretRef, nowMs: number) {
  const pem = jsonObjectIn(dataNow(storage, secret, nowMs) ?? '')?.['certificate'];
  const [first] = pemBlocks(typeof pem === 'string' ? pem : '');
  try {
    return first && readCertificate(first.der).serial;
  } catch {
    return undefined;
  }
}
