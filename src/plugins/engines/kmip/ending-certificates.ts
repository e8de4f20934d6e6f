import {
  decodeRecord,
  defineOperation,
  type Endings,
  message,
  type Operation,
  revision,
} from '../../../vault/index.ts';
import { mountField } from '../common-fields.ts';
import { certificatesIn, DAY_MS } from './certificates.ts';
import { allCas } from './declared-keys.ts';
import { type Credential, kinds } from './records.ts';

const CA_NAME = 'KMIP CA';
const CLIENT_WARNING_MS = 30 * DAY_MS;
/** A new CA needs a new certificate in every client. */
const CA_WARNING_MS = 180 * DAY_MS;

/**
 * Lists all CAs and clients' certificates, because their first warning comes earlier than others. A renewed certificate
 * stays listed until it is revoked, because its client may still use it. An expired one stays while its role has no
 * valid one, because a running database only fails at its next start.
 */
export const endingCertificates: Endings = async function* (c) {
  const { storage, mount, nowMs, signal } = c;
  const common = { kind: 'kmip-certificate', owner: '' } as const;
  for await (const { at, ca } of allCas(c)) {
    const [{ notBeforeMs: createdAtMs, notAfterMs: endsAtMs }] = certificatesIn(ca.certificate);
    // The default CA cannot be deleted, and its clients expire with it.
    if (at === 'ca' && endsAtMs <= nowMs) continue;
    const path = `${mount.path}/${at}`;
    yield {
      ...common,
      path,
      seenBy: { path, capability: 'read' },
      name: CA_NAME,
      createdAtMs,
      endsAtMs,
    };
  }
  const endingOf = ([scope, role, serial]: readonly string[], stored: Credential) => {
    const folder = `${mount.path}/scope/${scope}/role/${role}/credential`;
    return {
      ...common,
      path: `${folder}/${serial}`,
      seenBy: { path: folder, capability: 'list' },
      name: `KMIP client ${scope}/${role}`,
      createdAtMs: stored.createdAtMs,
      endsAtMs: stored.expiresAtMs,
    } as const;
  };
  const latestByRole = new Map<string, ReturnType<typeof endingOf>>();
  for await (const { path, value } of storage.walk(mount.area(kinds.credential), [])) {
    signal.throwIfAborted();
    const ending = endingOf(path, decodeRecord<Credential>(value));
    if (ending.endsAtMs > nowMs) yield ending;
    if (ending.endsAtMs > (latestByRole.get(ending.name)?.endsAtMs ?? 0))
      latestByRole.set(ending.name, ending);
  }
  yield* [...latestByRole.values()].filter(({ endsAtMs }) => endsAtMs <= nowMs);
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
