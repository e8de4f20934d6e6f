import { DAY_MS } from '../../../lib/index.ts';
import {
  defineOperation,
  type Ending,
  type Endings,
  message,
  type Operation,
  revision,
} from '../../../vault/index.ts';
import { mountField } from '../common-fields.ts';
import { certificatesIn } from './certificates.ts';
import { allCas } from './declared-keys.ts';
import { credentials } from './records.ts';

const CA_NAME = 'KMIP CA';
const CLIENT_WARNING_MS = 30 * DAY_MS;
/** A new CA needs a new certificate in every client. */
const CA_WARNING_MS = 180 * DAY_MS;
/** Programs replace certificates with a shorter life, and seldom revoke them. */
const SHORT_MS = 6 * DAY_MS;

/**
 * Lists all CAs and clients' certificates, because their first warning comes earlier than others. A certificate stays
 * listed until it is revoked, even if it was renewed or has expired. Its database may still use it, and then only fails
 * at its next start.
 */
export const endingCertificates: Endings = async function* (c) {
  const { storage, mount, signal } = c;
  const common = { kind: 'kmip-certificate', owner: '' } as const;
  const issuers = new Set<string>();
  const latestShort = new Map<string, Ending>();
  for await (const [stored, path] of credentials.walk({ storage, mount })) {
    signal.throwIfAborted();
    const [scope, role, serial] = path;
    const { createdAtMs, expiresAtMs: endsAtMs, caCertificate } = stored;
    issuers.add(caCertificate);
    const folder = `${mount.path}/scope/${scope}/role/${role}/credential`;
    const seenBy = { path: folder, capability: 'list' } as const;
    const name = `KMIP client ${scope}/${role}`;
    const ending = { ...common, path: `${folder}/${serial}`, seenBy, name, createdAtMs, endsAtMs };
    if (endsAtMs - createdAtMs >= SHORT_MS) yield ending;
    else if (endsAtMs > (latestShort.get(name)?.endsAtMs ?? 0)) latestShort.set(name, ending);
  }
  yield* latestShort.values();
  for await (const { at, ca } of allCas(c)) {
    // The default CA cannot be deleted, so it only counts while it has clients.
    if (at === 'ca' && !issuers.has(ca.certificate)) continue;
    const [{ notBeforeMs: createdAtMs, notAfterMs: endsAtMs }] = certificatesIn(ca.certificate);
    const path = `${mount.path}/${at}`;
    const seenBy = { path, capability: 'read' } as const;
    yield { ...common, path, seenBy, name: CA_NAME, createdAtMs, endsAtMs };
  }
};

const LISTED_MAX = 1000;

const listed = message('KmipEndingCertificate', {
  path: { type: 'string', about: 'The CA or credential' },
  name: { type: 'string', about: 'A name for people' },
  endsAtMs: { type: 'uint64', about: 'When it expires' },
});

export const listEnding: Operation = defineOperation({
  name: 'kmip.listEnding',
  summary:
    "Lists clients' certificates in their last 30 days and CAs in their last 180, but at most a third of their life",
  engine: 'kmip',
  pathTemplate: '{mount}/kmip-expiry',
  capability: 'read',
  request: { mount: mountField },
  response: {
    revision,
    certificates: { type: { list: { message: listed } }, about: 'The first 1,000, by expiry' },
  },
  run: {
    kind: 'read',
    async handle(c) {
      const due = [];
      for await (const { path, name, createdAtMs, endsAtMs } of endingCertificates(c, Infinity)) {
        const warningMs = name === CA_NAME ? CA_WARNING_MS : CLIENT_WARNING_MS;
        if (endsAtMs - c.nowMs <= Math.min(warningMs, (endsAtMs - createdAtMs) / 3))
          due.push({ path, name, endsAtMs });
      }
      return { certificates: due.sort((a, b) => a.endsAtMs - b.endsAtMs).slice(0, LISTED_MAX) };
    },
  },
});
