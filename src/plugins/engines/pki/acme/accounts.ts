import { DAY_MS, newUuid } from '../../../../lib/index.ts';
import {
  deleteRecord,
  readRecord,
  someNames,
  type WriteIn,
  writeRecord,
} from '../mount-records.ts';
import { type AccountKey, readAccountKey, requireSignature } from './account-key.ts';
import type { AccountRecord } from './acme-records.ts';
import { useBinding } from './bindings.ts';
import { type Directory } from './directory.ts';
import { AcmeProblem, malformed } from './problem.ts';
import { type Account, accountOf, accountUrl, requireAccount } from './sender.ts';
import type { AcmeReply, AcmeRequest } from './serve.ts';
import { fieldsIn, signedMessageOf } from './signed-message.ts';

/**
 * How long an account without a certificate is stored. It may be abandoned, but it may also belong to a client whose
 * names are not ready yet, and clients don't register again by themselves.
 */
const UNUSED_MS = 90 * DAY_MS;
/** How long an ACME account is stored after its last certificate has expired, because its owner may come back. */
const IDLE_MS = 365 * DAY_MS;
const CONTACTS_MAX = 10;
const fromOneAddress = { atOnce: 50, perHour: 50 };
const fromAll = { atOnce: 1_000, perHour: 1_000 };

/** Creates an account for a key, or finds the existing one (RFC 8555 7.3). */
export async function newAccount(r: AcmeRequest): Promise<AcmeReply> {
  const { sender, directory, nowMs } = r;
  const { key, fields = {} } = sender;
  if (sender.account !== undefined) throw malformed('A request for a new account needs "jwk"');
  const contacts = contactsIn(fields['contact']) ?? [];
  const id = newUuid(r.random);
  let isCounted = false;
  return await r.transact(async (at) => {
    const known = accountFor(at, directory, key);
    if (known !== undefined) return accountReply(directory, known);
    if (fields['onlyReturnExisting'] === true)
      throw new AcmeProblem('accountDoesNotExist', 'No account has this key');
    const binding = await useBinding(at, directory, {
      binding: fields['externalAccountBinding'],
      key,
    });
    if (!isCounted) {
      r.allowances.take(`account ${r.place} ${r.address}`, fromOneAddress, nowMs);
      r.allowances.take(`account ${r.place}`, fromAll, nowMs);
      isCounted = true;
    }
    const record: AccountRecord = {
      jwk: key.jwk,
      directory: directory.id,
      status: 'valid',
      contacts,
      createdAtMs: nowMs,
      ...binding,
      endsAtMs: nowMs + (binding === undefined ? UNUSED_MS : IDLE_MS),
    };
    writeAccount(at, { id, record });
    writeRecord(at, 'acmeAccountKey', [directory.id, key.thumbprint], { accountId: id });
    return { ...accountReply(directory, { id, record }), status: 201 };
  });
}

function accountFor(at: WriteIn, directory: Directory, key: AccountKey): Account | undefined {
  const found = readRecord(at, 'acmeAccountKey', [directory.id, key.thumbprint]);
  return found && requireAccount(at, directory, found.accountId);
}

export function writeAccount(at: WriteIn, { id, record }: Account): void {
  writeRecord(at, 'acmeAccount', [id], record, { expiresAtMs: record.endsAtMs });
}

/** Extends the life of an account beyond that of its latest certificate. */
export function extendAccount(
  at: WriteIn,
  { id, record }: Account,
  certificateEndsAtMs: number,
): void {
  const endsAtMs = certificateEndsAtMs + IDLE_MS;
  // The account's end is only updated in steps of a day, so that issuing many certificates doesn't write it each time.
  if (record.endsAtMs + DAY_MS < endsAtMs)
    writeAccount(at, { id, record: { ...record, endsAtMs } });
}

/**
 * Lets an account expire now if it has no orders, and has been without a valid certificate since this time.
 * @returns whether it expires.
 */
export async function expireIfIdle(at: WriteIn, id: string, sinceMs: number): Promise<boolean> {
  const record = readRecord(at, 'acmeAccount', [id]);
  if (record === undefined) return false;
  // The latest time at which its last certificate can expire: see `extendAccount`.
  const usedUntilMs = Math.max(record.createdAtMs, record.endsAtMs - IDLE_MS + DAY_MS);
  if (usedUntilMs > sinceMs || (await someNames(at, 'acmeOrder', [id], 1)).length > 0) return false;
  writeAccount(at, { id, record: { ...record, endsAtMs: sinceMs } });
  return true;
}

/** Returns an account, changes its contacts, or deactivates it (RFC 8555 7.3.2, 7.3.6). */
export async function changeAccount(r: AcmeRequest): Promise<AcmeReply> {
  const own = accountOf(r.sender);
  if (own.id !== r.id)
    throw new AcmeProblem('unauthorized', 'The message is signed by another account');
  const { fields } = r.sender;
  if (fields === undefined) return accountReply(r.directory, own);
  const contacts = contactsIn(fields['contact']);
  const { status } = fields;
  if (status !== undefined && status !== 'deactivated' && status !== 'valid')
    throw malformed('An account can only be "deactivated"');
  return await r.transact((at) => {
    const { record } = requireAccount(at, r.directory, own.id);
    const changed: AccountRecord = {
      ...record,
      contacts: contacts ?? record.contacts,
      status: status ?? record.status,
    };
    writeAccount(at, { id: own.id, record: changed });
    return accountReply(r.directory, { id: own.id, record: changed });
  });
}

/** Replaces the key of an account. The new key signs the request, too (RFC 8555 7.3.5). */
export async function changeKey(r: AcmeRequest): Promise<AcmeReply> {
  const { directory, sender } = r;
  const own = accountOf(sender);
  const inner = signedMessageOf(sender.fields);
  const key = readAccountKey(inner.jwk);
  await requireSignature(key, inner);
  const { account, oldKey } = fieldsIn(inner) ?? {};
  const isMeant =
    inner.url === r.url &&
    account === accountUrl(directory, own.id) &&
    readAccountKey(oldKey).thumbprint === sender.key.thumbprint;
  if (!isMeant) throw malformed('The inner message is about another URL, account or old key');
  return await r.transact((at) => {
    const { record } = requireAccount(at, directory, own.id);
    if (record.jwk !== sender.key.jwk)
      throw new AcmeProblem('unauthorized', 'The account has another key by now');
    const taken = readRecord(at, 'acmeAccountKey', [directory.id, key.thumbprint]);
    if (taken !== undefined)
      throw new AcmeProblem('malformed', 'Another account has this key', {
        status: 409,
        headers: { location: accountUrl(directory, taken.accountId) },
      });
    deleteRecord(at, 'acmeAccountKey', [directory.id, sender.key.thumbprint]);
    writeRecord(at, 'acmeAccountKey', [directory.id, key.thumbprint], { accountId: own.id });
    const changed = { id: own.id, record: { ...record, jwk: key.jwk } };
    writeAccount(at, changed);
    return accountReply(directory, changed);
  });
}

function accountReply(directory: Directory, { id, record }: Account): AcmeReply {
  const url = accountUrl(directory, id);
  const { status, contacts } = record;
  return {
    json: {
      status,
      ...(contacts.length === 0 ? {} : { contact: contacts }),
      orders: `${url}/orders`,
    },
    headers: { location: url },
  };
}

/** Validates the contact addresses of an ACME account. @throws AcmeProblem */
function contactsIn(input: unknown): readonly string[] | undefined {
  if (input === undefined) return undefined;
  const isList = Array.isArray(input) && input.length <= CONTACTS_MAX;
  if (!isList || !input.every((item) => typeof item === 'string'))
    throw malformed(`"contact" has to be a list of up to ${CONTACTS_MAX} texts`);
  for (const item of input as readonly string[]) {
    if (!item.startsWith('mailto:'))
      throw new AcmeProblem(
        'unsupportedContact',
        'Contacts may be addresses of e-mail: "mailto:…"',
      );
    if (!/^mailto:[^\s,?@]{1,64}@[\w.-]{1,255}$/.test(item))
      throw new AcmeProblem('invalidContact', 'A contact is not a single e-mail address');
  }
  return input as readonly string[];
}
