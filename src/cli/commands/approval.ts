import { type Payload, parseExactly, StrongroomError } from '../../lib/index.ts';
import type { messages, ResponseOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { exitStatus } from '../errors/exit-status.ts';
import { printItems } from '../output/print-items.ts';
import { renderKeyValues, renderTable, textOf } from '../output/table.ts';
import { timeText } from '../output/times.ts';
import { NOT_SUBMITTED } from '../requests/approval-requests.ts';
import { listRequests } from '../requests/list-requests.ts';
import { printEnvelope, sendPathRequest } from '../requests/path-request.ts';
import { promotionOutcome } from './kv-promote.ts';
import { unwrap } from './path.ts';

const OF_KV = /^kv1?\.(?!get|list|scan)/;
const ofRequest = { '<accessor>': 'the accessor of the request' };

/** Commands for requests that need the approval of others because a policy says so. */
export const approvalCommands: CommandTable = {
  approval: { about: 'request secrets that need approval, approve and review requests' },
  'approval ask': {
    about: 'request to read a path; prints an accessor for the approvers, and a token for you',
    noPolicy: 'it needs the policy rule that requires approval',
    args: {
      '<path>': 'a path as in policies, such as secret/data/team/db',
      '<reason>': 'why you need access',
    },
    async run(cli, path: string, reason: string) {
      const response = await sendPathRequest(cli, { method: 'GET', path, reason }).catch(
        (error: unknown) => {
          throw withWayOut(error);
        },
      );
      const wrapped = response?.wrap_info;
      if (wrapped == null) {
        cli.warn({
          warnings: ['This read needed no approval. For a write, add --reason to its command'],
        });
        return printEnvelope(cli, response, 'Nothing.');
      }
      const { token, accessor, ttl } = wrapped;
      cli.printResponse({ token, accessor, ttl });
    },
  },
  'approval open': {
    about: 'fetch the response of an approved request',
    noPolicy: "it needs only the request's token",
    args: { '[token]': '"-" (standard input) or @FILE; prompted for if omitted' },
    flags: { '-f, --field <name>': 'print only this field of the response' },
    run: unwrap,
  },
  'approval apply': {
    about: 'run approved writes that you have requested with --reason',
    noPolicy: 'it needs the policy rule that requires approval',
    args: { '<accessors...>': 'the accessors of the requests' },
    run: apply,
  },
  'approval approve': {
    about: "approve somebody else's request",
    args: ofRequest,
    operation: 'approval.approve',
    print: (cli, response) => printState(cli, response),
  },
  'approval refuse': {
    about: "deny a request that hasn't been used yet",
    args: ofRequest,
    operation: 'approval.refuse',
    done: (accessor) => `Refused ${accessor}`,
  },
  'approval review': {
    about: 'close a used request after reviewing what was done',
    args: { ...ofRequest, '[note]': 'your findings' },
    operation: 'approval.review',
    request: (_, accessor, note = '') => ({ accessor, note }),
    done: (accessor) => `Reviewed ${accessor}`,
  },
  'approval show': {
    about: 'show a request, what it changes, and who has approved it',
    args: ofRequest,
    operation: 'approval.get',
    flags: { '--values': 'also show the old and new values that you may read' },
    print: printRequest,
  },
  'approval list': {
    about: 'list requests and what they are waiting for',
    run: async (cli) => {
      const page = (last?: messages.ApprovalAsked) =>
        cli.call('approval.list', { after: last?.accessor ?? '' });
      printRequests(cli, await listRequests(page));
    },
  },
};

const printRequests = printItems<Pick<ResponseOf<'approval.list'>, 'requests'>, 'requests'>(
  'requests',
  {
    Accessor: 'accessor',
    State: 'state',
    Asked: (request) => `${textOf(request.asked?.name)} ${timeText(request.asked?.atMs)}`,
    For: (request) => `${request.capability} ${request.path}`,
    Waits: (request) => unmetOf(request),
    Reason: 'reason',
  },
  'None.\n',
);

/** Says what works instead, for a path that cannot be read or is a stream. */
function withWayOut(cause: unknown): unknown {
  if (!(cause instanceof StrongroomError)) return cause;
  const { code, message } = cause;
  if (code === 'request.invalid')
    return new StrongroomError(
      code,
      `${message.trim()}. This command only requests reads: for a write, add --reason to its own command`,
      { cause },
    );
  if (code !== 'auth.approval-needed') return cause;
  return new StrongroomError(code, message, { details: { next: NOT_SUBMITTED }, cause });
}

async function apply(cli: Cli, ...accessors: string[]): Promise<number> {
  let status: number = exitStatus.ok;
  for (const accessor of accessors) {
    const { operation, request, body } = await cli.call('approval.apply', { accessor });
    const { data } = JSON.parse(body);
    if (operation === 'kv.promote') {
      const { text, ...document } = promotionOutcome(cli, JSON.parse(request), data);
      cli.print({ document, table: () => text });
    } else if (data.passedOver?.length > 0 || data.more === true) {
      cli.printResponse(data);
      cli.io.err('The request was applied only in part\n');
      status = exitStatus.server;
    } else if (OF_KV.test(operation)) cli.printDone(`Applied ${accessor}`, data);
    else cli.printResponse(data);
    cli.warn(data);
  }
  return status;
}

async function printRequest(cli: Cli, response: ResponseOf<'approval.get'>): Promise<void> {
  const values = cli.options.flag('values');
  const changes = await changesOf(cli, response, values);
  if (changes.length === 0) return cli.printResponse(response, requestFields(response));
  const { fields: _, ...others } = requestFields(response);
  const titles = ['Secret', 'Field', 'Action', ...(values ? ['Before', 'After'] : [])];
  const rows = changes.map(({ path, field, action, before, after }) =>
    [path, field, action, before, after].slice(0, titles.length),
  );
  cli.print({
    document: { ...response, changes },
    table: () => `${renderKeyValues(others)}\n${renderTable(titles, rows)}`,
  });
}

async function changesOf(
  cli: Cli,
  { accessor, operation }: ResponseOf<'approval.get'>,
  values: boolean,
) {
  if (!OF_KV.test(operation)) return [];
  try {
    const { changes, truncated } = await cli.call('approval.getChanges', { accessor, values });
    if (truncated) cli.warn({ warnings: ['The request has more changes than can be shown'] });
    return changes;
  } catch (error) {
    // The request itself is still shown.
    if (!(error instanceof StrongroomError)) throw error;
    cli.warn({ warnings: [`Cannot show the changes: ${error.message}`] });
    return [];
  }
}

/** Formats a request for the person who has to approve or reject it. */
function requestFields(response: ResponseOf<'approval.get'>): Payload {
  const { state, operation, capability, path, reason, details, asked, note } = response;
  const needs = response.factors.map(
    ({ approvals, groups, isMet }) =>
      `${approvals} of ${groups.join(', ')}${isMet ? ' (met)' : ''}`,
  );
  return {
    state,
    asked_by: textOf(asked?.name),
    asked_at: timeText(asked?.atMs),
    reason,
    request: `${capability} ${path} (${operation})`,
    // The request's fields get a row of their own, so that the requester can't imitate other rows with their names.
    fields: details === '' ? '' : parseExactly(details),
    needs: needs.join('; '),
    approved_by: response.approved.map(({ name }) => name).join(', '),
    ends: timeText(response.endsAtMs),
    used: timeText(response.usedAtMs),
    reviewed_by: textOf(response.reviewed?.name),
    note,
  };
}

/** Returns the approval factors of a request that still lack approvals. */
function unmetOf({ factors }: Pick<messages.ApprovalAsked, 'factors'>): string {
  const unmet = factors.filter(({ isMet }) => !isMet);
  return unmet.map(({ name }) => name).join(', ');
}

function printState(cli: Cli, response: ResponseOf<'approval.approve'>): void {
  const unmet = unmetOf(response);
  cli.printDone(unmet === '' ? 'Approved' : `Approved; still needs ${unmet}`, response);
}
