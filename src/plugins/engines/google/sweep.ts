import { type Operation, type RegisteredAccount, sweepOperation } from '../../../vault/index.ts';
import { kinds, knownGoogle } from './config.ts';
import { GoogleAccounts, type GoogleDeps } from './google-account.ts';
import { accountLeases, PREFIX, removeAccount } from './rolesets.ts';

/** Finds service accounts without a roleset, for example after a restore of an old snapshot. */
export function sweepAccounts(deps: GoogleDeps): Operation {
  return sweepOperation('gcpcredentials', async (c) => {
    const { mount } = c;
    const { result: found } = await c.transact(async (storage) => {
      const known = knownGoogle({ storage, mount });
      const projects = new Set(known.key === undefined ? [] : [known.key.projectId]);
      for await (const { path } of storage.walk(mount.area(kinds.account), []))
        projects.add(projectOf(path[0]));
      return { known, projects };
    });
    const accounts = new GoogleAccounts(deps, found.known);
    return [...found.projects].map((project) => ({
      name: project,
      accounts: async (signal) =>
        (await accounts.list(project, signal)).filter((email) => email.startsWith(PREFIX)),
      async registered(storage) {
        const booked: RegisteredAccount[] = [];
        for await (const [{ lease }, path] of accountLeases.walk({ storage, mount })) {
          const [account = ''] = path;
          booked.push({ account, lease, isHere: projectOf(account) === project });
        }
        return booked;
      },
      async remove(email, signal) {
        await removeAccount(accounts, email, [], { clock: deps.clock, signal });
      },
    }));
  });
}

function projectOf(email = ''): string {
  return /@([^.]+)\./.exec(email)?.[1] ?? '';
}
