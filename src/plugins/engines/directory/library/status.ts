import { accountKey } from '../../../../formats/ldap-names/index.ts';
import {
  defineOperation,
  message,
  type Operation,
  type ResponseFields,
  revision,
} from '../../../../vault/index.ts';
import { mountField } from '../../common-fields.ts';
import { setField } from '../names.ts';
import { checkOuts, freeAccount, requireSet, sets } from './set-records.ts';

const account = message('LibraryAccount', {
  username: { type: 'string', about: 'The account' },
  available: { type: 'bool', about: 'Whether the account can be checked out' },
  borrowerEntityId: { type: 'string', about: 'The entity of the borrower, if known' },
  borrowerAccessor: { type: 'string', about: "The accessor of the borrower's token" },
});

const status = message(
  'LibraryAccounts',
  {
    revision,
    accounts: {
      type: { list: { message: account } },
      httpName: [],
      about: 'The accounts that were checked in',
    },
  },
  // Over HTTP, the accounts are an object with their names as keys.
  ({ accounts = [] }: { readonly accounts?: readonly ResponseFields<typeof account>[] }) =>
    Object.fromEntries(
      accounts.map(({ username = '', available = false, borrowerEntityId, borrowerAccessor }) => [
        username,
        {
          available,
          ...(borrowerEntityId ? { borrower_entity_id: borrowerEntityId } : {}),
          ...(borrowerAccessor ? { borrower_client_token: borrowerAccessor } : {}),
        },
      ]),
    ),
);

export function setStatus(): Operation {
  return defineOperation({
    name: 'directory.libraryStatus',
    summary: 'Shows which accounts of a library are checked out, and by whom',
    pathTemplate: `${sets.path}/status`,
    capability: 'read',
    engine: 'directory',
    request: { mount: mountField, name: setField },
    response: status,
    run: {
      kind: 'read',
      handle: (c, { name }) => ({
        accounts: requireSet(c, name).serviceAccountNames.map((username) => {
          const lent = checkOuts.read(c, accountKey(username));
          return {
            username,
            available: freeAccount(c, username) !== undefined,
            borrowerEntityId: lent?.entityId ?? '',
            borrowerAccessor: lent?.accessor ?? '',
          };
        }),
      }),
    },
  });
}
