import { deleteRecord, readRecord, type WriteIn } from '../mount-records.ts';
import { type AccountKey, readAccountKey } from './account-key.ts';
import type { AccountRecord } from './acme-records.ts';
import type { Directory } from './directory.ts';
import { AcmeProblem } from './problem.ts';
import { fieldsIn, isSignedWith, signedMessageOf } from './signed-message.ts';

/** Stands in for the key of an unknown id. */
const NO_KEY = 'AAAA';

/**
 * Uses up the external account for a new ACME account (RFC 8555 7.3.4).
 * @returns its id and creator; undefined if there is none, and none is required.
 * @throws AcmeProblem
 */
export async function useBinding(
  at: WriteIn,
  directory: Directory,
  { binding, key }: { readonly binding: unknown; readonly key: AccountKey },
): Promise<Pick<AccountRecord, 'bindingId' | 'madeBy'> | undefined> {
  if (binding === undefined) {
    if (directory.config.eabPolicy === 'not-required') return undefined;
    throw new AcmeProblem(
      'externalAccountRequired',
      'A new account needs an external one here: ask the operator of this server for its id and key',
    );
  }
  const message = signedMessageOf(binding);
  const id = message.kid ?? '';
  const found = /^[\w-]{1,64}$/.test(id) ? readRecord(at, 'acmeBinding', [id]) : undefined;
  // Unknown ids get the same response as used ones, so that nobody can find out which ids exist.
  const isSigned = await isSignedWith(Buffer.from(found?.key ?? NO_KEY, 'base64url'), message);
  const isMeant =
    isSigned &&
    found !== undefined &&
    found.directory === directory.id &&
    message.url === `${directory.base}new-account` &&
    readAccountKey(fieldsIn(message)).thumbprint === key.thumbprint;
  if (!isMeant)
    throw new AcmeProblem(
      'unauthorized',
      'The external account is not known, was used, is for another directory, or its key is another',
    );
  deleteRecord(at, 'acmeBinding', [id]);
  return { bindingId: id, ...(found.madeBy === undefined ? {} : { madeBy: found.madeBy }) };
}
