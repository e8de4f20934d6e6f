import {
  certificateBag,
  certificatePem,
  commonNameIn,
  readCertificate,
  readRequestPem,
} from '../../../../formats/x509/index.ts';
import {
  defineOperation,
  type Operation,
  type ProcedureContext,
  revision,
  type StorageTransaction,
  takeUse,
} from '../../../../vault/index.ts';
import { roleField } from '../../common-fields.ts';
import { csrFields, namesIn } from '../carried-names.ts';
import { certificateNames } from '../certificate-names.ts';
import { refreshCrl } from '../crl/crl-job.ts';
import { failure, refused } from '../errors.ts';
import { issueCertificate } from '../issue-certificate.ts';
import { requireIssuer } from '../issuers.ts';
import { requireFitting } from '../key-choice.ts';
import { endingSerials } from '../listed-serials.ts';
import { markLost, requireNotLost } from '../lost-devices.ts';
import { csr, mount } from '../messages.ts';
import { readRecord } from '../mount-records.ts';
import { issuersConfig } from '../pki-setting.ts';
import { chainOf } from '../plan-certificate.ts';
import { revocationOf, revoke } from '../revocations.ts';
import { requireRole } from '../roles.ts';
import { folderOfHour, formatSerial, pathOfSerial, serialIn } from '../serial-number.ts';
import { issuing } from './issue.ts';

/** The most certificates that one transaction reads while it searches for those of a device. */
const READS_MAX = 500;

const bag = { type: 'bytes', about: 'The certificates in PKCS #7, for devices' } as const;
const role = roleField;

export const enrollResponse = {
  revision,
  certificate: { type: 'string', about: 'In PEM' },
  bag,
  serial: {
    type: 'string',
    httpName: 'serial_number',
    about: 'Its serial number, such as "4f:01:…"',
  },
  endsAtMs: { type: 'uint64', about: 'When it expires' },
} as const;

/**
 * Issues a certificate to a device. A token that belongs to one device can only get certificates for that one: the
 * metadata `device` names it, or the certificate by which the device logged in.
 */
export const enroll: Operation = defineOperation({
  name: 'pki.enroll',
  summary: 'Issues or renews the certificate of a device',
  pathTemplate: '{mount}/enroll/{role}',
  capability: 'update',
  engine: 'pki',
  addsData: true,
  makesNew: true,
  takesUse: true,
  request: { mount, role, csr },
  carriedFields: csrFields,
  response: enrollResponse,
  run: {
    kind: 'procedure',
    async handle(c, input) {
      const request = readRequestPem(input.csr);
      c.requireCarried(...namesIn(request));
      const commonName = commonNameIn(request.subject);
      const { dns, emails, ips, uris, others } = request.altNames;
      if (others.length > 0)
        throw refused('The request has a type of name that is not allowed for devices');
      const names = [commonName, ...dns, ...emails, ...ips, ...uris].filter((name) => name !== '');
      // Each transaction checks the device, so one that is cut off during this request gets no certificate.
      const transact: ProcedureContext['transact'] = (run, options) =>
        c.transact((storage) => {
          requireOwnNames(c, { storage, mount: c.mount }, names);
          return run(storage);
        }, options);
      const { result: rules } = await transact((storage) =>
        requireRole({ storage, mount: c.mount }, input.role),
      );
      requireFitting(rules, request.key);
      const wanted = {
        role: rules,
        publicKey: request.publicKey,
        names: { commonName, isCommonNameAlt: true, altNames: request.altNames },
      };
      const commit =
        c.caller.record.usesLeft > 0
          ? (storage: StorageTransaction) => takeUse(storage, c.caller)
          : undefined;
      const issued = await issueCertificate(
        { ...issuing(c), transact, commit },
        wanted,
        responseOf,
      );
      return responseOf(issued);
    },
  },
});

type Issued = Awaited<ReturnType<typeof issueCertificate>>;

const responseOf = ({ certificate, serial, notAfterMs }: Issued) => ({
  certificate: certificatePem(certificate),
  bag: certificateBag([certificate]),
  serial: formatSerial(serial),
  endsAtMs: notAfterMs,
});

type ReadAt = Parameters<typeof revocationOf>[0];

/** @throws StrongroomError `request.invalid` */
function requireOwnNames({ caller }: ProcedureContext, at: ReadAt, names: readonly string[]): void {
  const { meta, createdAtMs } = caller.record;
  const { device, common_name: commonName, serial_number: number = '' } = meta;
  const own = device ?? commonName;
  if (own === undefined) return requireNotLost(at, names, 0);
  const present = device === undefined ? presentCertificate(at, own, number) : undefined;
  const issuedAtMs = device === undefined ? (present?.issuedAtMs ?? 0) : createdAtMs;
  requireNotLost(at, [own, ...names], issuedAtMs);
  const allowed = present?.names ?? [own];
  if (names.length > 0 && names.every((name) => allowed.includes(name))) return;
  throw refused(
    `This device can only get a certificate for its own name, which is ${JSON.stringify(own)}`,
  );
}

/**
 * The certificate by which a device has logged in, if this mount has issued it.
 * @param number its serial number, in decimal.
 * @throws StrongroomError `request.invalid` if it was revoked.
 */
function presentCertificate(at: ReadAt, commonName: string, number: string) {
  const serial = /^\d+$/.test(number) ? serialIn(BigInt(number).toString(16)) : undefined;
  if (serial === undefined) return undefined;
  if (revocationOf(at, serial) !== undefined)
    throw refused('The certificate of this device was revoked, so it cannot be renewed');
  const record = readRecord(at, 'certificate', pathOfSerial(serial));
  if (record === undefined) return undefined;
  const names = certificateNames(Buffer.from(record.certificate, 'base64'));
  // The certificate must also have the device's name, because a manufacturer chooses its own serial numbers, and the
  // same number can belong to another device.
  return names.includes(commonName) ? { names, issuedAtMs: record.issuedAtMs } : undefined;
}

export const readAuthorities: Operation = defineOperation({
  name: 'pki.readAuthorities',
  summary: 'Returns the certificates that devices have to trust, in PKCS #7',
  pathTemplate: '{mount}/enroll-authorities',
  capability: 'read',
  access: 'anonymous',
  engine: 'pki',
  request: { mount },
  response: { revision, bag },
  run: {
    kind: 'read',
    handle(c) {
      if (issuersConfig.current(c).defaultId === '') return { bag: certificateBag([]) };
      return { bag: certificateBag(chainOf(c, requireIssuer(c, 'default'))) };
    },
  },
});

/** Cuts off a device that was lost: its certificates are revoked, and it needs a new code to get another one. */
export const revokeDevice: Operation = defineOperation({
  name: 'pki.revokeDevice',
  summary: 'Revokes all certificates with a name, such as those of a lost device',
  pathTemplate: '{mount}/revoke-device',
  capability: 'update',
  onlyRemoves: true,
  engine: 'pki',
  request: {
    mount,
    name: { type: 'string', max: 512, about: 'A common name or alternative name' },
  },
  response: {
    revision,
    serials: {
      type: { list: 'string' },
      httpName: 'serial_numbers',
      about: 'The serial numbers of the revoked certificates',
    },
  },
  run: {
    kind: 'procedure',
    async handle(c, { name }) {
      if (name === '') throw refused('name is required: the name of the lost device');
      // The device is marked as lost first, so that it can't renew a certificate during the search.
      await c.transact((storage) => markLost({ storage, mount: c.mount }, name, c.nowMs));
      const serials: string[] = [];
      const lists = new Set<string>();
      for (let after = folderOfHour(c.nowMs); after !== ''; ) {
        const { result } = await c.transact(async (storage) => {
          const at = { storage, mount: c.mount, nowMs: c.nowMs };
          const page = { after, limit: READS_MAX, last: folderOfHour(Number.MAX_SAFE_INTEGER) };
          const { names, more } = await endingSerials(at, 'certificate', page);
          const found = names.flatMap((serial) => {
            const record = readRecord(at, 'certificate', pathOfSerial(serial));
            const isOurs =
              record !== undefined &&
              certificateNames(Buffer.from(record.certificate, 'base64')).some(
                (one) => one.toLowerCase() === name.toLowerCase(),
              );
            if (!isOurs) return [];
            const { notAfterMs } = readCertificate(Buffer.from(record.certificate, 'base64'));
            return { serial, crlId: record.crlId, notAfterMs };
          });
          for (const one of found) revoke(at, one);
          return { found, next: more ? (names.at(-1) ?? '') : '' };
        });
        for (const { serial, crlId } of result.found) {
          serials.push(formatSerial(serial));
          lists.add(crlId);
        }
        after = result.next;
      }
      // The name stays blocked, because a device may have a manufacturer's certificate or a code, and none of ours.
      if (serials.length === 0)
        throw failure(
          'pki.not-found',
          `No certificate was revoked: no valid one has the name ${JSON.stringify(name)}, so check its spelling. A device with this name now needs a new code to enroll`,
        );
      for (const list of lists) await refreshCrl(c, list);
      return { serials };
    },
  },
});
