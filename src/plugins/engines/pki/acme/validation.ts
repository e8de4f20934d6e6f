import { decodeRecord, type Plugin } from '../../../../vault/index.ts';
import {
  deleteRecord,
  type ReadIn,
  readRecord,
  type WriteIn,
  writeRecord,
} from '../mount-records.ts';
import { storedKey } from './account-key.ts';
import { acmeConfig } from './acme-config.ts';
import type { AuthorizationRecord, ValidationRecord } from './acme-records.ts';
import { writeValidation } from './authorizations.ts';
import { checkChallenge } from './challenges/check-challenge.ts';
import { Outside, type OutsideOptions } from './outside.ts';
import { AcmeProblem } from './problem.ts';

type EndedContext = Parameters<NonNullable<NonNullable<Plugin['records']>[string]['ended']>>[0];

/** Pauses between attempts, because a new DNS record or file may take a while to be visible everywhere. */
const PAUSES_MS: readonly number[] = [1_000, 2_000, 4_000, 8_000];
/** The timeout for one validation attempt. It is well below the leader's time limit for one record's background job. */
const TRY_MS = 10_000;

/** Reads what is needed to validate a challenge; undefined if its authorization was decided or deleted. */
function findTask(at: ReadIn, [accountId = '', id = '']: readonly string[], nowMs: number) {
  const account = readRecord(at, 'acmeAccount', [accountId]);
  const found = readRecord(at, 'acmeAuthorization', [accountId, id]);
  const isOpen = found?.status === 'pending' && found.endsAtMs > nowMs;
  if (!isOpen || account?.status !== 'valid') return undefined;
  const { thumbprint } = storedKey(account.jwk);
  const keyAuthorization = `${found.token}.${thumbprint}`;
  const { dnsResolver, isOutsideOnly } = acmeConfig(at);
  return { ...found, keyAuthorization, dnsResolver, isOutsideOnly };
}

/**
 * Checks whether a client has completed its challenge (RFC 8555 8). The leader calls this for each record that is due.
 * It limits the number for each mount, so that names that don't answer hold up nobody else.
 */
export async function validate(
  c: EndedContext,
  path: readonly string[],
  value: Uint8Array,
  options: OutsideOptions,
): Promise<void> {
  const { mount, nowMs, signal } = c;
  const { type, failures } = decodeRecord<ValidationRecord>(value);
  const task = await c.transact((storage) => findTask({ storage, mount }, path, nowMs));
  const problem =
    task &&
    (await problemOf(() =>
      checkChallenge(type, task, {
        outside: new Outside(options, mount.egress, task),
        signal,
        tryMs: TRY_MS,
      }),
    ));
  await c.settle((storage) => {
    const at: WriteIn = { storage, mount };
    const pauseMs = PAUSES_MS[failures];
    if (problem !== undefined && pauseMs !== undefined) {
      writeValidation(at, path, { type, failures: failures + 1 }, nowMs + pauseMs);
      return;
    }
    deleteRecord(at, 'acmeValidation', path);
    const found = readRecord(at, 'acmeAuthorization', path);
    if (task === undefined || found?.status !== 'pending') return;
    const decided: AuthorizationRecord =
      problem === undefined
        ? { ...found, status: 'valid', validatedAtMs: nowMs }
        : { ...found, status: 'invalid', error: problem.document };
    writeRecord(at, 'acmeAuthorization', path, decided);
  });
}

async function problemOf(check: () => Promise<void>): Promise<AcmeProblem | undefined> {
  try {
    await check();
    return undefined;
  } catch (error) {
    if (error instanceof AcmeProblem) return error;
    throw error;
  }
}
