import type { ReadIn } from '../mount-records.ts';
import { readRecord } from '../mount-records.ts';
import { type AccountKey, readAccountKey, requireSignature, storedKey } from './account-key.ts';
import type { AccountRecord } from './acme-records.ts';
import type { Directory } from './directory.ts';
import { madeAt } from './nonces.ts';
import { AcmeProblem, malformed } from './problem.ts';
import { fieldsIn, type SignedMessage } from './signed-message.ts';

/** An ACME account, which clients identify by its URL. */
export interface Account {
  readonly id: string;
  readonly record: AccountRecord;
}

/** The sender of a message whose signature is valid. */
export interface Sender {
  readonly key: AccountKey;
  /** The sender's account; undefined if the message has a key instead. */
  readonly account: Account | undefined;
  /** The message's payload; undefined for a message that only reads. */
  readonly fields: Readonly<Record<string, unknown>> | undefined;
  readonly nonce: { readonly text: string; readonly madeAtMs: number };
}

/**
 * Checks a message (RFC 8555 6.2 to 6.5), except for whether its nonce was used.
 * @param url the URL of the request.
 * @throws AcmeProblem
 */
export async function senderOf(
  at: ReadIn,
  message: SignedMessage,
  to: { readonly directory: Directory; readonly url: string; readonly nowMs: number },
): Promise<Sender> {
  const { directory, url, nowMs } = to;
  const account = message.kid === undefined ? undefined : accountAt(at, directory, message.kid);
  const key = account === undefined ? readAccountKey(message.jwk) : storedKey(account.record.jwk);
  await requireSignature(key, message);
  if (message.url !== url)
    throw new AcmeProblem('unauthorized', `The message is for another URL than ${url}`);
  const madeAtMs = madeAt(directory.nonceKey, message.nonce, nowMs);
  if (madeAtMs === undefined) throw badNonce();
  return { key, account, fields: fieldsIn(message), nonce: { text: message.nonce, madeAtMs } };
}

export const badNonce = (): AcmeProblem =>
  new AcmeProblem('badNonce', 'The nonce is unknown, too old, or was used: use the new one');

export const accountUrl = ({ base }: Directory, id: string): string => `${base}account/${id}`;

function accountAt(at: ReadIn, directory: Directory, kid: string): Account {
  const start = accountUrl(directory, '');
  if (!kid.startsWith(start)) throw noAccount();
  return requireAccount(at, directory, kid.slice(start.length));
}

const ID = /^[0-9a-f-]{36}$/;

/** Reads an ACME account. @throws AcmeProblem if it is unknown, deactivated, or lacks a required binding. */
export function requireAccount(at: ReadIn, directory: Directory, id: string): Account {
  const record = ID.test(id) ? readRecord(at, 'acmeAccount', [id]) : undefined;
  if (record === undefined || record.directory !== directory.id) throw noAccount();
  if (record.status !== 'valid')
    throw new AcmeProblem('unauthorized', 'The account was deactivated');
  if (directory.config.eabPolicy === 'always-required' && record.bindingId === undefined)
    throw new AcmeProblem(
      'externalAccountRequired',
      'The account is bound to no external account: register again with one',
    );
  return { id, record };
}

const noAccount = () =>
  new AcmeProblem('accountDoesNotExist', 'There is no such account in this directory');

/** Returns the account that signed a message. @throws AcmeProblem if the message has a key instead of an account. */
export function accountOf({ account }: Sender): Account {
  if (account === undefined) throw malformed('The message has to name its account: send "kid"');
  return account;
}
