import { type ReadIn, readRecord, someNames, type WriteIn, writeRecord } from '../mount-records.ts';
import {
  type AuthorizationRecord,
  type ChallengeType,
  challengeTypes,
  type ValidationRecord,
} from './acme-records.ts';
import type { Directory } from './directory.ts';
import { AcmeProblem, malformed } from './problem.ts';
import { accountOf } from './sender.ts';
import type { AcmeReply, AcmeRequest } from './serve.ts';

/** The most pending challenges of one ACME account. The leader has capacity for several such accounts. */
const UNDER_WAY_MAX = 250;
const ID = /^[0-9a-f-]{36}$/;

/** @throws AcmeProblem */
export function requireAuthorization(
  at: ReadIn,
  accountId: string,
  id: string,
): AuthorizationRecord {
  const found = ID.test(id) ? readRecord(at, 'acmeAuthorization', [accountId, id]) : undefined;
  if (found !== undefined) return found;
  throw new AcmeProblem('malformed', 'There is no such authorization', { status: 404 });
}

/** Returns an authorization, or deactivates it (RFC 8555 7.5.2). */
export async function authorization(r: AcmeRequest): Promise<AcmeReply> {
  const { id, sender, directory, nowMs } = r;
  const { id: accountId } = accountOf(sender);
  const isDeactivation = sender.fields?.['status'] === 'deactivated';
  if (sender.fields !== undefined && !isDeactivation)
    throw malformed('An authorization can only be "deactivated"');
  return await r.transact((at) => {
    const found = requireAuthorization(at, accountId, id);
    if (!isDeactivation) return describeAuthorization(directory, id, found, nowMs);
    const changed: AuthorizationRecord = { ...found, status: 'deactivated' };
    writeRecord(at, 'acmeAuthorization', [accountId, id], changed);
    return describeAuthorization(directory, id, changed, nowMs);
  });
}

/** Starts the check of a challenge, or returns its state (RFC 8555 7.5.1). */
export async function challenge(r: AcmeRequest): Promise<AcmeReply> {
  const { id, part, sender, directory, nowMs } = r;
  const { id: accountId } = accountOf(sender);
  if (sender.fields !== undefined) await requireFewUnderWay(r, accountId);
  return await r.transact((at) => {
    const found = requireAuthorization(at, accountId, id);
    const type = typesFor(found).find((candidate) => candidate === part);
    if (type === undefined)
      throw new AcmeProblem('malformed', 'There is no such challenge', { status: 404 });
    const isBegun = found.chosen !== undefined || found.status !== 'pending';
    if (sender.fields === undefined || isBegun) return reply(directory, id, found, type);
    if (found.endsAtMs <= nowMs)
      throw malformed('The authorization has expired: place a new order');
    const chosen: AuthorizationRecord = { ...found, chosen: type };
    writeRecord(at, 'acmeAuthorization', [accountId, id], chosen);
    writeValidation(at, [accountId, id], { type, failures: 0 }, nowMs);
    return reply(directory, id, chosen, type);
  });
}

/** Limits an account's pending challenges, in a separate transaction so that concurrent ones don't conflict. */
async function requireFewUnderWay(r: AcmeRequest, accountId: string): Promise<void> {
  const names = await r.transact((at) =>
    someNames(at, 'acmeValidation', [accountId], UNDER_WAY_MAX),
  );
  if (names.length < UNDER_WAY_MAX) return;
  throw new AcmeProblem(
    'rateLimited',
    `${names.length} names of this account are being validated`,
    {
      headers: { 'retry-after': '10' },
    },
  );
}

/** Schedules the validation of a challenge. @param atMs when it runs. */
export function writeValidation(
  at: WriteIn,
  path: readonly string[],
  record: ValidationRecord,
  atMs: number,
): void {
  writeRecord(at, 'acmeValidation', path, record, { expiresAtMs: atMs });
}

/** Types of challenges that can prove control of a name (RFC 8555 8, RFC 8738 4). */
function typesFor({ identifier, isWildcard }: AuthorizationRecord): readonly ChallengeType[] {
  if (identifier.type === 'ip') return ['http-01'];
  return isWildcard ? ['dns-01'] : challengeTypes;
}

function reply(
  directory: Directory,
  id: string,
  record: AuthorizationRecord,
  type: ChallengeType,
): AcmeReply {
  return {
    json: describeChallenge(directory, id, record, type),
    headers: { link: `<${directory.base}authorization/${id}>;rel="up"`, ...retryHeaders(record) },
  };
}

function describeAuthorization(
  directory: Directory,
  id: string,
  record: AuthorizationRecord,
  nowMs: number,
): AcmeReply {
  const { identifier, isWildcard, status, endsAtMs, chosen } = record;
  const isOver = status === 'pending' && endsAtMs <= nowMs;
  // Once an authorization is decided, only the challenge that decided it is returned (RFC 8555 7.1.4).
  const types = status === 'pending' || chosen === undefined ? typesFor(record) : [chosen];
  return {
    headers: retryHeaders(record),
    json: {
      identifier,
      status: isOver ? 'invalid' : status,
      expires: new Date(endsAtMs).toISOString(),
      challenges: types.map((type) => describeChallenge(directory, id, record, type)),
      ...(isWildcard ? { wildcard: true } : {}),
    },
  };
}

/** Adds a Retry-After header while a challenge is being validated, so that the client polls again. */
const retryHeaders = ({ status, chosen }: AuthorizationRecord): Readonly<Record<string, string>> =>
  status === 'pending' && chosen !== undefined ? { 'retry-after': '1' } : {};

function describeChallenge(
  { base }: Directory,
  id: string,
  record: AuthorizationRecord,
  type: ChallengeType,
): object {
  const { status, chosen, token, validatedAtMs, error } = record;
  const decided = status === 'valid' || status === 'invalid' ? status : 'processing';
  return {
    type,
    url: `${base}challenge/${id}/${type}`,
    status: chosen === type ? decided : 'pending',
    token,
    ...(chosen !== type || validatedAtMs === undefined
      ? {}
      : { validated: new Date(validatedAtMs).toISOString() }),
    ...(chosen !== type || error === undefined ? {} : { error }),
  };
}
