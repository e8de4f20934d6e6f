import { accountKey } from '../../../../formats/ldap-names/index.ts';
import {
  type Importer,
  importedToken,
  leaseImporter,
  type MessageOf,
  type TokenName,
} from '../../../../vault/index.ts';
import { firstAccount } from '../../../account-rotation/index.ts';
import { requireAccess } from '../config/config.ts';
import { claimAccount } from '../owners.ts';
import { accounts, kinds } from '../records.ts';
import { dropAccount } from './put-set.ts';
import { checkOuts, passwordHash, type setFields, sets } from './set-records.ts';

interface ImportedLibrary extends Omit<MessageOf<typeof setFields>, 'serviceAccountNames'> {
  readonly members: readonly {
    readonly username: string;
    readonly password: string;
    readonly checkOut?: {
      readonly lease: string;
      readonly entityId: string;
      readonly token?: TokenName;
    };
  }[];
}

/** A library of another vault, with its passwords and borrowers. The directory is not contacted. */
const library: Importer<ImportedLibrary> = {
  // A borrower's token may arrive only with a later run.
  isAlwaysStored: true,
  async put(c, input, { members, ...settings }) {
    const name = sets.spelled(input);
    const root = requireAccess(c).root.login.username;
    await library.remove(c, name);
    for (const { username, password, checkOut } of members) {
      const path = [accountKey(username)];
      claimAccount(c, { username, dn: '' }, { kind: 'library', name }, root);
      accounts.write(c, path, firstAccount(username, password));
      if (checkOut === undefined) continue;
      const { token, ...borrower } = checkOut;
      checkOuts.write(c, path, {
        ...borrower,
        token: (token && importedToken(c.storage, token)?.hash) ?? '',
        accessor: token?.accessor ?? '',
        passwordHash: passwordHash(password),
      });
    }
    sets.write(c, name, {
      ...settings,
      serviceAccountNames: members.map(({ username }) => username),
      foundAt: {},
    });
  },
  remove(c, name) {
    const set = sets.read(c, name);
    for (const username of set?.serviceAccountNames ?? []) {
      checkOuts.delete(c, accountKey(username));
      dropAccount(c, username, set);
    }
    c.storage.delete(c.mount.area(kinds.set), [sets.spelled(name)]);
  },
};

export const libraryImporters = {
  library,
  // Borrowers are imported with their library, so replacing a lease changes nothing else.
  checkOut: leaseImporter('lent', {}, (_, username: string) => ({ username })),
};
