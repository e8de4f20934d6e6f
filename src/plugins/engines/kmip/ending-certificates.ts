import { decodeRecord, type Endings } from '../../../vault/index.ts';
import { certificatesIn } from './certificates.ts';
import { allCas } from './declared-keys.ts';
import { type Credential, kinds } from './records.ts';

/** The CAs and clients' certificates that expire soon. */
export const endingCertificates: Endings = async function* (c, untilMs) {
  const { storage, mount, nowMs, signal } = c;
  const isSoon = (atMs: number) => atMs > nowMs && atMs <= untilMs;
  for await (const { at, ca } of allCas(c)) {
    const [{ notBeforeMs, notAfterMs }] = certificatesIn(ca.certificate);
    if (!isSoon(notAfterMs)) continue;
    const path = `${mount.path}/${at}`;
    yield {
      kind: 'certificate',
      path,
      seenBy: { path, capability: 'read' },
      name: 'KMIP CA',
      owner: '',
      createdAtMs: notBeforeMs,
      endsAtMs: notAfterMs,
    };
  }
  for await (const { path, value } of storage.walk(mount.area(kinds.credential), [])) {
    signal.throwIfAborted();
    const { createdAtMs, expiresAtMs } = decodeRecord<Credential>(value);
    if (!isSoon(expiresAtMs)) continue;
    const [scope = '', role = '', serial = ''] = path;
    const folder = `${mount.path}/scope/${scope}/role/${role}/credential`;
    yield {
      kind: 'certificate',
      path: `${folder}/${serial}`,
      seenBy: { path: folder, capability: 'list' },
      name: `KMIP client ${scope}/${role}`,
      owner: '',
      createdAtMs,
      endsAtMs: expiresAtMs,
    };
  }
};
