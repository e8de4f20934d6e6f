import { type DeclaredKeys } from '../../../vault/index.ts';
import { caAccount, certs, kinds, renewals } from './records.ts';

/** Lists the account's key, and those of the ordered certificates. */
export const declaredKeys: DeclaredKeys = async function* (at) {
  if (caAccount.read(at) !== undefined)
    yield { seenAt: 'config', algorithm: 'ecdsa-p256', purpose: 'ACME account' };
  for await (const { path, value } of at.storage.walk(at.mount.area(kinds.cert), [])) {
    const name = path.join('/');
    const { keyType, domains, destination } = certs.decode(value);
    const renewal = renewals.read(at, name);
    yield {
      seenAt: `certs/${name}`,
      algorithm: keyType,
      purpose: `TLS for ${domains[0] ?? ''}, as ordered by ACME`,
      place: `KV secret ${destination.mountPath}/${destination.path}`,
      state: renewal?.issued === undefined ? 'pending' : 'active',
      rotatesAtMs: renewal?.renewsAtMs,
      endsAtMs: renewal?.issued?.expiresAtMs,
    };
  }
};
