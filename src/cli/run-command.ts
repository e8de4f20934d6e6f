import type { Payload } from '../lib/index.ts';
import { Cli, type Invocation } from './cli.ts';
import type { OperationRow, StrongroomRow } from './command-table.ts';
import { exitStatus } from './errors/exit-status.ts';
import { usageError } from './errors/usage.ts';
import { AwaitingApproval } from './requests/approval-requests.ts';
import { listAll } from './requests/list-all.ts';
import { printEnvelope, sendPathRequest } from './requests/path-request.ts';
import { showPolicy } from './show-policy/show-policy.ts';

/** Runs a command of `strongroom`, or prints its policy for `--show-policy`. @returns the exit status. */
export async function runCommand(
  row: StrongroomRow,
  { io, options }: Invocation,
  args: readonly string[],
): Promise<number> {
  if (row.flags?.['-f, --field <name>'] !== undefined) requireUsableField(options);
  let status: number = exitStatus.ok;
  const run = async (invocation: Invocation) => {
    await using cli = await Cli.open(invocation, row);
    try {
      if ('run' in row) status = (await row.run(cli, ...args)) ?? exitStatus.ok;
      else await runOperation(row as OperationRow<string>, cli, args);
    } catch (error) {
      if (!(error instanceof AwaitingApproval)) throw cli.approvals.explained(error);
    } finally {
      // Submitted requests are also printed if a later step has failed.
      if (cli.approvals.submitted.length > 0) {
        cli.warn({ warnings: [...cli.approvals.warnings] });
        cli.print(cli.approvals.view((...words) => cli.commandLine(...words)));
        status = exitStatus.failedCheck;
      }
    }
  };
  if ('start' in row) await row.start({ io, options });
  else if (options.flag('show-policy')) {
    await showPolicy({ io, options }, run);
    // The command's own status comes from assumed responses.
    return exitStatus.ok;
  } else await run({ io, options });
  return status;
}

/** Refuses a `--field` that no response can have, before a request creates a secret that nobody would see. */
function requireUsableField(options: Invocation['options']): void {
  const field = options.text('field');
  if (field === undefined) return;
  if (!/^[^-=]/.test(field)) throw usageError('--field needs the name of a field');
  if (options.has('wrap-ttl') && !/^wrap(?:ping|ped)_/.test(field))
    throw usageError(`Cannot print the field ${JSON.stringify(field)} of a wrapped response`, {
      next: 'use --field wrapping_token, or leave out --wrap-ttl',
    });
}

async function runOperation(
  row: OperationRow<string>,
  cli: Cli,
  args: readonly string[],
): Promise<void> {
  if (row.refusal !== undefined && !cli.options.flag('yes')) throw usageError(row.refusal(...args));
  if (row.wrapped !== undefined && cli.options.has('wrap-ttl')) {
    if (!cli.options.flag('show-policy')) {
      const response = await sendPathRequest(cli, await row.wrapped(cli, ...args));
      return printEnvelope(cli, response, 'Done.');
    }
    await cli.call('wrapping.wrap', {}, {});
  }
  const request = (await row.request?.(cli, ...args)) ?? byName(row, args);
  const response =
    row.pages === undefined
      ? await cli.call(row.operation, request)
      : await listAll(cli, row.operation, request, row.pages);
  if (row.print !== undefined) await row.print(cli, response, ...args);
  else if (row.done !== undefined) {
    cli.printDone(row.done(...args), response);
    cli.warn(response);
  } else {
    cli.printResponse(response);
    cli.warn(response);
  }
  row.undo?.(cli, ...args);
}

function byName({ args = {} }: StrongroomRow, values: readonly string[]): Payload {
  const names = Object.keys(args).map((arg) => arg.replace(/[<>]/g, ''));
  return Object.fromEntries(names.map((name, at) => [name, values[at]]));
}
