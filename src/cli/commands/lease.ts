import type { Input, ResponseOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { usageError } from '../errors/usage.ts';
import { flag } from '../input/flag.ts';
import { trimSlashes } from '../input/secret-path.ts';
import { printNames } from '../output/print-items.ts';
import { renderTable } from '../output/table.ts';
import { durationText, timeText } from '../output/times.ts';
import { listAll, paging } from '../requests/list-all.ts';
import { sendPathRequest } from '../requests/path-request.ts';
import { increment, printed } from '../vault-compat/flags.ts';
import { type VaultCall, vaultForm } from '../vault-compat/form.ts';

const id = { '<lease>': 'its id, as returned with the credentials' };

export const leaseCommands: CommandTable = {
  lease: { about: 'look up, renew and revoke leases, such as database logins' },
  'lease lookup': {
    about: 'show when a lease expires',
    args: id,
    operation: 'lease.lookup',
    request: (_, lease) => ({ leaseId: lease }),
    print: (cli, response) =>
      cli.printResponse(response, {
        lease: response.leaseId,
        issued: timeText(response.issuedAtMs),
        expires: timeText(response.expiresAtMs),
        ttl: durationText(response.ttlMs),
        renewable: response.renewable,
        last_renewed: timeText(response.lastRenewalAtMs),
        ...(response.failures === 0 ? {} : { failed_to_end: response.failures, why: response.why }),
      }),
    vault: vaultForm({
      about: 'show a lease',
      flags: printed,
      request: (_, lease_id) => ['PUT', 'sys/leases/lookup', { lease_id }],
    }),
  },
  'lease renew': {
    about: 'renew a lease',
    args: id,
    flags: {
      '--increment <duration>': flag.duration('the new TTL, such as 1h; default: the original TTL'),
    },
    operation: 'lease.renew',
    request: ({ options }, lease) => ({
      leaseId: lease,
      incrementMs: options.number('increment') ?? 0,
    }),
    print: (cli, response) => {
      cli.printDone(`The lease expires in ${durationText(response.leaseTtlMs)}`, response);
      cli.warn(response);
    },
    vault: vaultForm({
      flags: { ...printed, increment },
      request: (c, lease_id) => [
        'PUT',
        'sys/leases/renew',
        { lease_id, increment: c.options.text('increment') },
      ],
      failure: 'renewing $1',
    }),
  },
  'lease revoke': {
    about: 'revoke a lease and its credentials',
    args: { '<lease>': 'its id; with --prefix, a prefix of lease ids' },
    flags: {
      '--prefix': 'all leases and tokens that were issued below a path',
      '--force': 'with --prefix: delete the leases even if revocation fails',
      '--background': 'do not wait for the revocation to finish',
    },
    run: revoke,
    vault: vaultForm({
      about: 'revoke a lease, or all below a prefix',
      flags: {
        prefix: flag.switch('revoke all leases that begin with the argument'),
        force: flag.switch('delete them even if their engine fails to revoke them', { short: 'f' }),
        sync: flag.switch('wait until the revocation has finished'),
      },
      run: revokeOverHttp,
      failure: 'revoking lease $1',
    }),
  },
  'lease list': {
    about: 'list leases and tokens by the path that issued them',
    args: { '[prefix]': 'such as database/creds' },
    flags: {
      ...paging('name'),
      '--stuck': 'only leases whose revocation keeps failing, with the reason',
    },
    run: list,
  },
  'lease sweep': {
    about: 'compare the accounts on a server with the leases of an engine',
    args: { '<path>': 'MOUNT or MOUNT/CONNECTION, such as database/app' },
    flags: {
      '--remove': 'remove accounts without a lease, and revoke leases whose account is gone',
    },
    run: sweep,
  },
};

async function revoke(cli: Cli, argument = ''): Promise<void> {
  const { options } = cli;
  const inBackground = options.flag('background');
  const isForced = options.flag('force');
  const path = trimSlashes(argument);
  if (!options.flag('prefix')) {
    if (isForced)
      throw usageError('--force requires --prefix, because it deletes all leases below a path');
    const response = await cli.call('lease.revoke', { leaseId: path, inBackground });
    cli.printDone('Revoked', response);
    return;
  }
  const response = isForced
    ? await cli.call('lease.revokeForce', { prefix: path })
    : await cli.call('lease.revokePrefix', { prefix: path, inBackground });
  const isAny = response.warnings.length === 0;
  cli.printDone(isAny ? `Revoked all below ${path}/` : 'Nothing was revoked', response);
  cli.warn(response);
}

async function list(cli: Cli, prefix = ''): Promise<void> {
  if (cli.options.flag('stuck')) {
    printStuck(cli, await cli.call('lease.listStuck', {}));
    return;
  }
  printNames('keys')(
    cli,
    await listAll(cli, 'lease.list', { prefix: trimSlashes(prefix) }, 'keys'),
  );
}

async function sweep(cli: Cli, argument = ''): Promise<void> {
  const whole = trimSlashes(argument);
  const { path } = await cli.call('namespace.findMount', { path: whole });
  const mount = path.replace(/\/$/, '');
  const remove = cli.options.flag('remove');
  const body = JSON.stringify({ name: whole.slice(mount.length + 1), remove });
  const request = { method: 'PUT', path: `${mount}/sweep`, body } as const;
  // Each engine has its own sweep operation with the same fields, so the request goes by its HTTP path.
  const response = (await sendPathRequest<Input<ResponseOf<'database.sweep'>>>(cli, request)) ?? {};
  const rows = (response.data?.servers ?? []).flatMap(({ name = '', why, unknown, gone, more }) => [
    ...(why ? [[name, '', `not compared: ${why}`]] : []),
    ...(unknown ?? []).map((account) => [name, account, 'account without a lease']),
    ...(gone ?? []).map((account) => [name, account, 'lease without an account']),
    ...(more === true ? [[name, '...', 'there are more: sweep again']] : []),
  ]);
  cli.print({
    document: response,
    table: () =>
      rows.length === 0
        ? 'Accounts and leases agree.\n'
        : `${renderTable(['Server', 'Account', 'What'], rows)}${remove ? 'These were removed.\n' : ''}`,
  });
  cli.warn(response);
}

/**
 * Prints the leases that can't be revoked. Those that wait for the same server share a row, because there may be
 * thousands.
 */
function printStuck(cli: Cli, response: ResponseOf<'lease.listStuck'>): void {
  const { servers, leases } = response;
  const alone = leases.filter((lease) => !lease.waits);
  const tables = [
    servers.length > 0 &&
      renderTable(
        ['Mount', 'Leases', 'Waiting since', 'Why'],
        servers.map((server) => [
          server.mount,
          String(server.leases),
          timeText(server.sinceMs),
          server.why,
        ]),
      ),
    alone.length > 0 &&
      renderTable(
        ['Lease', 'Why'],
        alone.map((lease) => [lease.leaseId, lease.why]),
      ),
  ].filter((table) => table !== false);
  cli.print({
    document: response,
    table: () => (tables.length === 0 ? 'None.\n' : `${tables.join('\n')}\n${ADVICE}`),
  });
}

const ADVICE = `Revocation is retried until it succeeds. If a server is gone permanently, delete its leases:
  strongroom lease revoke --prefix PATH --force
`;

async function revokeOverHttp(
  c: VaultCall<'force' | 'prefix' | 'sync'>,
  lease_id: string,
): Promise<void> {
  const isForced = c.options.flag('force');
  const isPrefix = c.options.flag('prefix');
  if (isForced && !isPrefix) throw usageError('Specifying -force requires also specifying -prefix');
  const sync = c.options.value('sync');
  if (isForced) await c.api.send('PUT', `sys/leases/revoke-force/${lease_id}`);
  else if (isPrefix) await c.api.send('PUT', `sys/leases/revoke-prefix/${lease_id}`, { sync });
  else await c.api.send('PUT', 'sys/leases/revoke', { lease_id, sync });
  const what = isPrefix ? 'any leases with prefix' : 'lease';
  c.out.line(
    isForced || c.options.flag('sync')
      ? `Success! ${isForced ? 'Force revoked' : 'Revoked'} ${what}: ${lease_id}`
      : 'All revocation operations queued successfully!',
  );
}
