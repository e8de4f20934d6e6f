import type { Input, ResponseOf } from '../../wire/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { usageError } from '../errors/usage.ts';
import { parseDuration } from '../input/durations.ts';
import { listAll, paging } from '../list-all.ts';
import { renderTable } from '../output/table.ts';
import { durationText, timeText } from '../output/times.ts';
import { sendPathRequest } from '../path-request.ts';
import { printNames } from '../print-items.ts';
import { bare } from './mounts.ts';

const id = { '<lease>': 'its id, as returned with the credentials' };

export const leaseCommands: CommandTable = {
  lease: { about: 'look up, renew and end leases, such as database logins', alias: 'leases' },
  'lease lookup': {
    about: 'show when a lease ends',
    args: id,
    operation: 'lease.lookup',
    request: (_, lease) => ({ leaseId: lease }),
    print: (cli, answer) =>
      cli.printAnswer(answer, {
        lease: answer.leaseId,
        issued: timeText(answer.issuedAtMs),
        expires: timeText(answer.expiresAtMs),
        ttl: durationText(answer.ttlMs),
        renewable: answer.renewable,
        last_renewed: timeText(answer.lastRenewalAtMs),
        ...(answer.failures === 0 ? {} : { failed_to_end: answer.failures, why: answer.why }),
      }),
  },
  'lease renew': {
    about: 'extend a lease',
    args: id,
    flags: {
      '--increment <duration>': {
        about: 'new time left, such as 1h; default: the original lifetime',
        parse: parseDuration,
      },
    },
    operation: 'lease.renew',
    request: ({ options }, lease) => ({
      leaseId: lease,
      incrementMs: options.number('increment') ?? 0,
    }),
    print: (cli, answer) => {
      cli.printDone(`The lease ends in ${durationText(answer.leaseTtlMs)}`, answer);
      cli.warn(answer);
    },
  },
  'lease revoke': {
    about: 'end a lease and revoke what it issued',
    args: { '<lease>': 'its id; with --prefix the path that leases begin with' },
    flags: {
      '--prefix': 'all leases and tokens that were issued below a path',
      '--force': 'with --prefix: forget also what cannot be taken back',
      '--background': 'do not wait until all is taken back',
    },
    run: revoke,
  },
  'lease list': {
    about: 'list leases and tokens by the path that issued them',
    args: { '[prefix]': 'such as database/creds' },
    flags: { ...paging('name'), '--stuck': 'those that could not be ended, and why' },
    run: list,
  },
  'lease sweep': {
    about: 'compare the accounts at a server with the leases of an engine',
    args: { '<path>': 'MOUNT or MOUNT/CONNECTION, such as database/app' },
    flags: {
      '--remove': 'remove accounts that no lease has, and end leases whose account is gone',
    },
    run: sweep,
  },
};

async function revoke(cli: Cli, argument = ''): Promise<void> {
  const { options } = cli;
  const inBackground = options.flag('background');
  const isForced = options.flag('force');
  const path = bare(argument);
  if (!options.flag('prefix')) {
    if (isForced)
      throw usageError('Cannot use --force without --prefix: it drops all leases below a path');
    const answer = await cli.call('lease.revoke', { leaseId: path, inBackground });
    cli.printDone('Revoked', answer);
    return;
  }
  const answer = isForced
    ? await cli.call('lease.revokeForce', { prefix: path })
    : await cli.call('lease.revokePrefix', { prefix: path, inBackground });
  const isAny = answer.warnings.length === 0;
  cli.printDone(isAny ? `Revoked all below ${path}/` : 'Nothing was revoked', answer);
  cli.warn(answer);
}

async function list(cli: Cli, prefix = ''): Promise<void> {
  if (cli.options.flag('stuck')) {
    printStuck(cli, await cli.call('lease.listStuck', {}));
    return;
  }
  printNames('keys')(cli, await listAll(cli, 'lease.list', { prefix: bare(prefix) }, 'keys'));
}

async function sweep(cli: Cli, argument = ''): Promise<void> {
  const whole = bare(argument);
  const { path } = await cli.call('namespace.findMount', { path: whole });
  const mount = path.replace(/\/$/, '');
  const remove = cli.options.flag('remove');
  const body = JSON.stringify({ name: whole.slice(mount.length + 1), remove });
  const request = { method: 'PUT', path: `${mount}/sweep`, body } as const;
  // Each engine has its own sweep operation with the same fields, so the request goes by its HTTP path.
  const answer = (await sendPathRequest<Input<ResponseOf<'database.sweep'>>>(cli, request)) ?? {};
  const rows = (answer.data?.servers ?? []).flatMap(({ name = '', why, unknown, gone, more }) => [
    ...(why ? [[name, '', `not compared: ${why}`]] : []),
    ...(unknown ?? []).map((account) => [name, account, 'no lease has it']),
    ...(gone ?? []).map((account) => [name, account, 'its lease is there, and it is gone']),
    ...(more === true ? [[name, '...', 'there are more: sweep again']] : []),
  ]);
  cli.print({
    document: answer,
    table: () =>
      rows.length === 0
        ? 'Accounts and leases agree.\n'
        : `${renderTable(['Server', 'Account', 'What'], rows)}${remove ? 'These were removed.\n' : ''}`,
  });
  cli.warn(answer);
}

/**
 * Prints the leases that can't be revoked. Those that wait for the same server share a row, because there may be
 * thousands.
 */
function printStuck(cli: Cli, answer: ResponseOf<'lease.listStuck'>): void {
  const { servers, leases } = answer;
  const alone = leases.filter((one) => !one.waits);
  const tables = [
    servers.length > 0 &&
      renderTable(
        ['Mount', 'Leases', 'Wait since', 'Why'],
        servers.map((one) => [one.mount, String(one.leases), timeText(one.sinceMs), one.why]),
      ),
    alone.length > 0 &&
      renderTable(
        ['Lease', 'Why'],
        alone.map((one) => [one.leaseId, one.why]),
      ),
  ].filter((table) => table !== false);
  cli.print({
    document: answer,
    table: () => (tables.length === 0 ? 'None.\n' : `${tables.join('\n')}\n${ADVICE}`),
  });
}

const ADVICE = `All of them are tried until they end. If a server is gone for good, forget its leases:
  strongroom lease revoke --prefix PATH --force
`;
