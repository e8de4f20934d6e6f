import type { Random } from '../../../lib/index.ts';
import { type Operation, type RegisteredAccount, sweepOperation } from '../../../vault/index.ts';
import { formOfNames } from '../../account-rotation/index.ts';
import { accountOf, knownRoot } from './accounts.ts';
import type { AwsDeps } from './aws-account.ts';
import { dropUser } from './iam-users.ts';
import { DEFAULT_TEMPLATE, lengthMaxOf, moreFor } from './names.ts';
import { userLeases } from './records.ts';

/** Finds users without a lease, for example after a restore of an old snapshot, and leases without a user. */
export function sweepUsers(deps: AwsDeps, random: Random): Operation {
  return sweepOperation('awscredentials', async (c) => {
    const { mount } = c;
    const { result: known } = await c.transact((storage) => knownRoot({ storage, mount }));
    const account = accountOf(deps, known);
    return [
      {
        name: known.root.account || 'aws',
        async accounts(signal) {
          const { start, lengthMin } = formOfNames(
            known.root.usernameTemplate || DEFAULT_TEMPLATE,
            random,
            lengthMaxOf('IAM'),
            moreFor('IAM'),
          );
          const names = await account.list('ListUsers', {}, 'Users/member/UserName', signal);
          return names.filter((name) => name.startsWith(start) && name.length >= lengthMin);
        },
        async registered(storage) {
          const booked: RegisteredAccount[] = [];
          for await (const [{ lease }, path] of userLeases.walk({ storage, mount })) {
            booked.push({ account: path[0] ?? '', lease, isHere: true });
          }
          return booked;
        },
        async remove(username, signal) {
          await dropUser(account, username, signal);
        },
      },
    ];
  });
}
