import type { messages, ResponseOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { holdersTable } from '../output/holders-table.ts';
import { renderKeyValues, renderSection, safeForTerminal } from '../output/table.ts';
import { timeText } from '../output/times.ts';

export const whyCommand: CommandTable = {
  why: {
    about: 'explain why a request was denied, and what would allow it',
    args: { '<id>': 'the id from the error message' },
    operation: 'why.get',
    request: (_, id) => ({ id: id.trim() }),
    print: printWhy,
  },
  'who-can': {
    about: 'list everyone who may do something with a path: policies, users, groups, roles, tokens',
    args: { '<capability>': 'read, create, update, patch, delete, list or use', '<path>': '' },
    run: whoCan,
  },
};

async function whoCan(cli: Cli, capability: string, path: string): Promise<void> {
  const holders: messages.WhoCanHolder[] = [];
  let requestedPath = path;
  for (let after = ''; ; ) {
    const response = await cli.call('why.whoCan', { path, capability, after });
    holders.push(...response.holders);
    requestedPath = response.path || path;
    after = response.next;
    if (after === '') break;
  }
  cli.print({
    document: { path: requestedPath, holders },
    table: () =>
      holders.length === 0
        ? `Only root tokens may ${capability} ${safeForTerminal(requestedPath)}\n`
        : holdersTable(holders),
  });
}

function printWhy(cli: Cli, response: ResponseOf<'why.get'>): void {
  cli.print({
    document: response,
    table: () => {
      const facts = {
        request: response.operation,
        path: response.path,
        needs: response.capabilities,
        namespace: response.namespace,
        token: response.displayName,
        accessor: response.accessor,
        policies: response.policies,
        from: response.remoteAddress,
        times: response.times,
        last: timeText(response.lastAtMs),
        correlation_id: response.correlationId,
      };
      return [
        `${safeForTerminal(response.explanation)}\n`,
        renderSection('Request', renderKeyValues(facts)),
        changeOf(response),
      ].join('\n');
    },
  });
}

function changeOf(response: ResponseOf<'why.get'>): string {
  const { change, remedy, changePolicies, policyNamespace: inside } = response;
  if (response.allowedByNow) return "The token's policies have changed since, and now allow it.\n";
  if (remedy !== '') return `${safeForTerminal(remedy)}.\n`;
  if (change === '')
    return response.rule === '' && response.because !== 'no-rule'
      ? 'No policy change is needed.\n'
      : 'No rule can be written for a path like this.\n';
  const policies = changePolicies.map((policy) => `"${policy}"`);
  const where = `${policies.join(' or ') || 'a policy of the token'}${inside === '' ? '' : ` of the namespace ${inside}`}`;
  const how = response.replaces
    ? `To allow it, replace the rule for the same path in ${where} with:`
    : `To allow it, add this to ${where}:`;
  return `${safeForTerminal(how)}\n\n${change}`;
}
