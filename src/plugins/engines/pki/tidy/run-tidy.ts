import { readCertificate } from '../../../../formats/x509/index.ts';
import type { RecordKind } from '../../../../vault/index.ts';
import { expireIfIdle } from '../acme/accounts.ts';
import type { CrlContext } from '../crl/build-crl.ts';
import { TIDIED } from '../crl/crl-state.ts';
import { scheduleCrl } from '../crl/schedule-crl.ts';
import { allIssuers, linkChains } from '../issuers.ts';
import { someSerials } from '../listed-serials.ts';
import {
  deleteRecord,
  readRecord,
  someNames,
  type WriteIn,
  writeRecord,
} from '../mount-records.ts';
import { issuersConfig } from '../pki-setting.ts';
import type { CertificateRecord } from '../records.ts';
import { deleteNamed } from '../references.ts';
import { folderOfHour, pathOfSerial } from '../serial-number.ts';
import {
  type AutoTidy,
  autoTidy,
  type TidyOptions,
  type TidyStatus,
  tidyStatus,
  writeTidyStatus,
} from './tidy-config.ts';

const AT_ONCE = 1000;
/** Fewer, because the orders of each account are looked up. */
const ACCOUNTS_AT_ONCE = 100;
const RUN = 'run';
const AUTO = 'auto';
/** The setting that marks a mount with imported certificates, whose serial numbers don't say when they end. */
export const FOREIGN_SERIALS = ['foreign-serials'] as const;

type TidyContext = CrlContext & { readonly earliestMs: number };

/** Starts a tidy run on the leader. */
export function startTidy(at: WriteIn, options: TidyOptions, nowMs: number): void {
  const status: TidyStatus = {
    options,
    state: 'Running',
    startedAtMs: nowMs,
    finishedAtMs: 0,
    certificates: 0,
    revocations: 0,
    issuers: 0,
    step: 'certificates',
    after: '',
  };
  writeTidyStatus(at, status);
  writeRecord(at, 'tidy', [RUN], { startedAtMs: nowMs }, { expiresAtMs: nowMs });
}

/** Schedules automatic tidy runs, or stops them. */
export function scheduleTidy(at: WriteIn, config: AutoTidy, nowMs: number): void {
  if (!config.enabled) deleteRecord(at, 'tidy', [AUTO]);
  else {
    const nextMs = nowMs + config.intervalDurationMs;
    writeRecord(at, 'tidy', [AUTO], { nextMs }, { expiresAtMs: nextMs });
  }
}

/** The background job of a tidy run. It processes a thousand records at a time, so that other work can run. */
export const tidyOn: NonNullable<RecordKind['ended']> = async (c, [name]) => {
  if (name === AUTO) {
    await c.settle((storage) => {
      const at = { storage, mount: c.mount };
      const config = autoTidy.read(at);
      if (config?.enabled !== true) return deleteRecord(at, 'tidy', [AUTO]);
      if (tidyStatus(at)?.state !== 'Running') startTidy(at, config, c.nowMs);
      scheduleTidy(at, config, c.nowMs);
    });
    return;
  }
  const status = await c.transact((storage) => tidyStatus({ storage, mount: c.mount }));
  const next = status?.state === 'Running' ? await tidySome(c, status) : status;
  await c.settle((storage) => {
    const at = { storage, mount: c.mount };
    if (next?.state !== 'Running') return deleteRecord(at, 'tidy', [RUN]);
    const atMs = c.nowMs + next.options.pauseDurationMs;
    writeRecord(at, 'tidy', [RUN], { step: next.step, after: next.after }, { expiresAtMs: atMs });
  });
};

async function tidySome(c: TidyContext, status: TidyStatus): Promise<TidyStatus | undefined> {
  const { options, step } = status;
  const isWanted = {
    certificates: options.tidyCertStore,
    revocations: options.tidyRevokedCerts,
    issuers: options.tidyExpiredIssuers,
    acme: options.tidyAcme,
  }[step];
  const done = isWanted ? await steps[step](c, status) : { ...status, after: '' };
  return await c.transact((storage) => {
    const at = { storage, mount: c.mount };
    // The run may have been cancelled in the meantime.
    if (tidyStatus(at)?.state !== 'Running') return undefined;
    const next = done.after === '' ? nextStep(done, c.nowMs) : done;
    writeTidyStatus(at, next);
    return next;
  });
}

function nextStep(status: TidyStatus, nowMs: number): TidyStatus {
  switch (status.step) {
    case 'certificates':
      return { ...status, step: 'revocations' };
    case 'revocations':
      return { ...status, step: 'issuers' };
    case 'issuers':
      if (status.options.tidyAcme) return { ...status, step: 'acme' };
      break;
    case 'acme':
      break;
  }
  return { ...status, state: 'Finished', finishedAtMs: nowMs };
}

type Step = (c: TidyContext, status: TidyStatus) => Promise<TidyStatus>;

const steps: Readonly<Record<TidyStatus['step'], Step>> = {
  /** Deletes expired certificates. They are stored by the hour in which they expire, so later hours are not read. */
  async certificates(c, status) {
    const endedMs = c.earliestMs - status.options.safetyBufferMs;
    const { names, more } = await nextSerials(c, 'certificate', status.after);
    const readsAll = await c.transact(
      (storage) => readRecord({ storage, mount: c.mount }, 'config', FOREIGN_SERIALS) !== undefined,
    );
    const due = names.filter(
      (serial) => readsAll || pathOfSerial(serial)[0] <= folderOfHour(endedMs),
    );
    const certificates = await c.transact((storage) => {
      const at = { storage, mount: c.mount };
      const gone = due.filter((serial) => {
        const record = readRecord(at, 'certificate', pathOfSerial(serial));
        return record !== undefined && endOf(record) <= endedMs;
      });
      for (const serial of gone) forgetCertificate(at, serial);
      return gone.length;
    });
    const isOver = !more || due.length < names.length;
    return {
      ...status,
      certificates: status.certificates + certificates,
      after: isOver ? '' : (names.at(-1) ?? ''),
    };
  },
  /** Deletes expired revocations with their certificates, and removes their entries from the next revocation list. */
  async revocations(c, status) {
    const endedMs = c.earliestMs - status.options.revokedSafetyBufferMs;
    const { names, more } = await nextSerials(c, 'revocation', status.after);
    const revocations = await c.transact((storage) => {
      const at = { storage, mount: c.mount };
      const lists = new Set<string>();
      let gone = 0;
      for (const serial of names) {
        const path = pathOfSerial(serial);
        const record = readRecord(at, 'revocation', path);
        if (record === undefined || record.notAfterMs > endedMs) continue;
        deleteRecord(at, 'revocation', path);
        forgetCertificate(at, serial);
        lists.add(record.crlId);
        gone++;
      }
      for (const crlId of lists) {
        writeRecord(at, 'crlNews', [crlId, TIDIED], {});
        scheduleCrl(at, crlId, c.nowMs, `tidy ${status.after}`);
      }
      return gone;
    });
    return {
      ...status,
      revocations: status.revocations + revocations,
      after: more ? (names.at(-1) ?? '') : '',
    };
  },
  async issuers(c, status) {
    const endedMs = c.earliestMs - status.options.issuerSafetyBufferMs;
    const issuers = await c.transact(async (storage) => {
      const at = { storage, mount: c.mount };
      const { defaultId } = issuersConfig.current(at);
      const ended = (await allIssuers(at)).filter(
        ({ id, certificate }) => id !== defaultId && certificate.notAfterMs <= endedMs,
      );
      for (const { id } of ended) deleteNamed(at, 'issuer', id);
      if (ended.length > 0) await linkChains(at);
      return ended.length;
    });
    return { ...status, issuers: status.issuers + issuers, after: '' };
  },
  /** Deletes idle ACME accounts. Orders and authorizations expire by themselves. */
  async acme(c, status) {
    const sinceMs = c.earliestMs - status.options.acmeAccountSafetyBufferMs;
    const ids = await c.transact((storage) =>
      someNames(
        { storage, mount: c.mount },
        'acmeAccount',
        [],
        ACCOUNTS_AT_ONCE,
        status.after || undefined,
      ),
    );
    const removed = await c.transact(async (storage) => {
      let count = 0;
      for (const id of ids)
        if (await expireIfIdle({ storage, mount: c.mount }, id, sinceMs)) count++;
      return count;
    });
    return {
      ...status,
      acmeAccounts: (status.acmeAccounts ?? 0) + removed,
      after: ids.length === ACCOUNTS_AT_ONCE ? (ids.at(-1) ?? '') : '',
    };
  },
};

function forgetCertificate(at: WriteIn, serial: string): void {
  const path = pathOfSerial(serial);
  const { namesId = '' } = readRecord(at, 'certificate', path) ?? {};
  deleteRecord(at, 'certificate', path);
  if (namesId !== '' && readRecord(at, 'latest', [namesId])?.serial === serial)
    deleteRecord(at, 'latest', [namesId]);
}

/** Lists the next serial numbers to tidy, in a separate transaction so that new certificates cause no conflict. */
const nextSerials = (c: CrlContext, kind: 'certificate' | 'revocation', after: string) =>
  c.transact((storage) =>
    someSerials({ storage, mount: c.mount }, kind, { after, limit: AT_ONCE }),
  );

const endOf = ({ certificate }: CertificateRecord) =>
  readCertificate(Buffer.from(certificate, 'base64')).notAfterMs;
