import type { Importer } from '../../../../vault/index.ts';
import { deleteRecord, readRecord, writeRecord } from '../mount-records.ts';
import { readAccountKey, storedKey } from './account-key.ts';
import { extendAccount } from './accounts.ts';
import type { AccountRecord, BindingRecord } from './acme-records.ts';
import { type DirectoryRef, directoryId, directoryPath } from './directory.ts';

type ImportedAccount = Pick<AccountRecord, 'status' | 'contacts' | 'createdAtMs' | 'bindingId'> & {
  readonly jwk: object;
  readonly directory: DirectoryRef;
};

/** An account of another vault keeps its id, because clients don't register again by themselves. */
const acmeAccount: Importer<ImportedAccount> = {
  async put(c, id, account) {
    const { jwk, thumbprint } = readAccountKey(account.jwk);
    const directory = directoryId(account.directory);
    await acmeAccount.remove(c, id);
    extendAccount(c, { id, record: { ...account, jwk, directory, endsAtMs: 0 } }, c.nowMs);
    writeRecord(c, 'acmeAccountKey', [directory, thumbprint], { accountId: id });
  },
  remove(c, id) {
    const record = readRecord(c, 'acmeAccount', [id]);
    if (record === undefined) return;
    deleteRecord(c, 'acmeAccountKey', [record.directory, storedKey(record.jwk).thumbprint]);
    deleteRecord(c, 'acmeAccount', [id]);
  },
};

const acmeBinding: Importer<
  Pick<BindingRecord, 'key' | 'createdAtMs'> & { readonly directory: DirectoryRef }
> = {
  put(c, id, { directory, ...binding }) {
    const record: BindingRecord = {
      ...binding,
      directory: directoryId(directory),
      directoryPath: directoryPath(directory),
    };
    writeRecord(c, 'acmeBinding', [id], record);
  },
  remove: (c, id) => deleteRecord(c, 'acmeBinding', [id]),
};

export const acmeImporters = { acmeAccount, acmeBinding };
