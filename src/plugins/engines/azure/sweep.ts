import { type Operation, type RegisteredAccount, sweepOperation } from '../../../vault/index.ts';
import { type AzureDeps, AzureDirectory } from './azure-account.ts';
import { knownAzure, secretIds } from './config.ts';
import { PREFIX, removePrincipal } from './principals.ts';

const PAGES_MAX = 100;

/** Finds applications without a lease, for example after a restore of an old snapshot, and leases without one. */
export function sweepApplications(deps: AzureDeps): Operation {
  return sweepOperation('azurecredentials', async (c) => {
    const { mount } = c;
    const { result: known } = await c.transact((storage) => knownAzure({ storage, mount }));
    const directory = new AzureDirectory(deps, known);
    return [
      {
        name: known.config.tenantId || 'azure',
        async accounts(signal) {
          const found: string[] = [];
          const $filter = `startswith(displayName,'${PREFIX}')`;
          let query: Readonly<Record<string, string>> = {
            $filter,
            $select: 'displayName',
            $top: '999',
          };
          for (let page = 0; page < PAGES_MAX; page++) {
            const response = await directory.graph('GET', '/applications', signal, { query });
            const all = (response['value'] ?? []) as readonly { readonly displayName: string }[];
            found.push(...all.map(({ displayName }) => displayName));
            const next = response['@odata.nextLink'];
            if (typeof next !== 'string' || !URL.canParse(next)) break;
            // Only the query of the next page's link is used, so that the access token goes to no other server.
            query = Object.fromEntries(new URL(next).searchParams);
          }
          return found;
        },
        async registered(storage) {
          const booked: RegisteredAccount[] = [];
          for await (const [{ lease }, path] of secretIds.walk({ storage, mount })) {
            if (lease !== undefined) booked.push({ account: path[0] ?? '', lease, isHere: true });
          }
          return booked;
        },
        async remove(name, signal) {
          const nothing = { name, assignments: [], isPermanent: false };
          await removePrincipal(directory, nothing, '', signal);
        },
      },
    ];
  });
}
