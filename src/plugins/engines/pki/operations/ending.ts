import { readCertificate } from '../../../../formats/x509/index.ts';
import {
  defineOperation,
  type Endings,
  message,
  type Operation,
  revision,
} from '../../../../vault/index.ts';
import { certificateNames } from '../certificate-names.ts';
import { endingSerials } from '../listed-serials.ts';
import { mount } from '../messages.ts';
import { type ReadIn, readRecord } from '../mount-records.ts';
import { revocationOf } from '../revocations.ts';
import { folderOfHour, formatSerial, pathOfSerial } from '../serial-number.ts';

const WITHIN_MS = 30 * 86_400_000;
/**
 * The most certificates that one request for expiring certificates reads. Most of them were renewed and are not
 * returned, and other requests have to wait meanwhile.
 */
const READS_MAX = 500;

const endingCertificate = message('PkiEndingCertificate', {
  serial: { type: 'string', httpName: 'serial_number', about: 'Serial number' },
  names: { type: { list: 'string' }, about: 'The subject' },
  endsAtMs: { type: 'uint64', about: 'When it expires' },
  holder: { type: 'string', about: 'The display name of the requester' },
  role: { type: 'string', about: 'The role with which it was issued' },
});

export const listEnding: Operation = defineOperation({
  name: 'pki.listEnding',
  summary:
    'Lists certificates that expire soon and were neither renewed nor revoked, with their requesters',
  pathTemplate: '{mount}/certs/ending',
  capability: 'read',
  engine: 'pki',
  request: {
    mount,
    withinMs: { type: 'uint64', about: 'Time until they expire; 0: 30 days' },
    after: { type: 'string', max: 64, about: 'The `after` of the previous response' },
  },
  response: {
    revision,
    certificates: { type: { list: { message: endingCertificate } }, about: 'Sorted by expiry' },
    next: { type: 'string', about: 'Pass it as `after` to get more; empty: there are no more' },
  },
  run: {
    kind: 'read',
    async handle(c, request) {
      const untilMs = c.nowMs + (request.withinMs || WITHIN_MS);
      const last = folderOfHour(untilMs);
      const after = request.after || folderOfHour(c.nowMs);
      const page = { after, limit: READS_MAX, last };
      const { names, more } = await endingSerials(c, 'certificate', page);
      const due = names.filter((serial) => pathOfSerial(serial)[0] <= last);
      const certificates = due
        .flatMap((serial) => endingOne(c, serial) ?? [])
        .filter(({ endsAtMs }) => endsAtMs > c.nowMs && endsAtMs <= untilMs)
        .map(({ serial, names: of, endsAtMs, holder, role }) => ({
          serial,
          names: of,
          endsAtMs,
          holder,
          role,
        }));
      const isOver = !more || due.length < names.length;
      return { certificates, next: isOver ? '' : (names.at(-1) ?? '') };
    },
  },
});

/** Lists expiring certificates for the inventory, which notifies people before they end. */
export const endingCertificates: Endings = async function* (at, untilMs) {
  const last = folderOfHour(untilMs);
  for (let after = folderOfHour(at.nowMs); ; ) {
    at.signal.throwIfAborted();
    const page = { after, limit: READS_MAX, last };
    const { names, more } = await endingSerials(at, 'certificate', page);
    for (const serial of names) {
      const found = endingOne(at, serial);
      if (found === undefined || found.endsAtMs <= at.nowMs || found.endsAtMs > untilMs) continue;
      const { endsAtMs, holder, issuedAtMs } = found;
      yield {
        kind: 'certificate',
        path: `${at.mount.path}/cert/${found.serial}`,
        seenBy: { path: `${at.mount.path}/certs/ending`, capability: 'read' },
        name: found.names.join(', '),
        owner: holder,
        createdAtMs: issuedAtMs,
        endsAtMs,
      };
    }
    after = names.at(-1) ?? '';
    if (!more || after === '') return;
  }
};

function endingOne(at: ReadIn, serial: string) {
  const record = readRecord(at, 'certificate', pathOfSerial(serial));
  if (record === undefined || revocationOf(at, serial) !== undefined) return undefined;
  const { namesId = '', holder = '', role = '', issuedAtMs } = record;
  const latest = namesId === '' ? undefined : readRecord(at, 'latest', [namesId])?.serial;
  if (latest !== undefined && latest !== serial) return undefined;
  const der = Buffer.from(record.certificate, 'base64');
  const { notAfterMs } = readCertificate(der);
  const facts = { names: certificateNames(der), endsAtMs: notAfterMs, holder, role };
  return { serial: formatSerial(serial), ...facts, issuedAtMs };
}
