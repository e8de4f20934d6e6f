import { shellWord } from '../../lib/index.ts';
import type { ResponseOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { usageError } from '../errors/usage.ts';
import { flag } from '../input/flag.ts';
import { trimSlashes } from '../input/secret-path.ts';
import { readRequiredLines, readSecretText } from '../input/secret-text.ts';
import { durationText } from '../output/times.ts';

const mountFlag = {
  '--mount <path>': flag.text('where the engine is mounted', { preset: 'database' }),
} as const;

export const databaseCommands: CommandTable = {
  database: { about: 'connect databases and get logins for them' },
  'database connect': {
    about: 'let the vault create logins for a database',
    args: {
      '<name>': 'a name for the connection',
      '<address>':
        'such as postgresql://admin@db.example/app, with an account that may create users; its password is prompted for, and then rotated',
    },
    flags: {
      ...mountFlag,
      '--password-from <source>':
        "read the account's password from @FILE, or - for standard input; default: prompt for it",
      '--known-account':
        'reuse the account of another connection to this server, whose password only the vault knows',
      '--keep-password': 'do not rotate that password, because others use it too',
      '--replace':
        'use the name even if it is that of another database; its roles then lead to this one',
      '--tls-ca <file>': "the CA of the server's certificate, in PEM",
      '--ttl <duration>': flag.duration('TTL of a login (1h)', {
        preset: '1h',
      }),
      '--max-ttl <duration>': flag.duration('maximum TTL, including renewals (24h)', {
        preset: '24h',
      }),
    },
    run: connect,
  },
  'database login': {
    about: 'get a temporary login for a database',
    args: { '<role>': 'such as app-read' },
    flags: {
      ...mountFlag,
      '--env':
        'print it as shell variables for psql: eval "$(strongroom database login ROLE --env)"',
    },
    run: login,
  },
};

async function connect(cli: Cli, name: string, address: string): Promise<void> {
  const { options, io } = cli;
  const { addressOf, connectDatabase } = await import('../database/connect-database.ts');
  const server = addressOf(address);
  const ca = options.text('tls-ca');
  const password = options.flag('known-account')
    ? undefined
    : await readSecretText(
        io,
        options.text('password-from'),
        `password of ${server.username}`,
        '--password-from',
      );
  const mount = trimSlashes(options.text('mount') ?? 'database');
  const { warnings, roles } = await connectDatabase(
    (operation, payload) => cli.call(operation, payload),
    {
      mount,
      name,
      password,
      server,
      keepsPassword: options.flag('keep-password'),
      replaces: options.flag('replace'),
      tlsCa: ca === undefined ? undefined : readRequiredLines(ca),
      ttlMs: options.number('ttl') ?? 0,
      maxTtlMs: options.number('max-ttl') ?? 0,
    },
  );
  const [first = ''] = roles;
  cli.printDone(
    [
      `Connected ${name}. The roles ${roles.join(' and ')} create its logins:`,
      '',
      `  strongroom database login ${first}`,
      '',
      `Allow it with: path ${JSON.stringify(`${mount}/creds/${first}`)} { capabilities = ["read"] }`,
    ].join('\n'),
    { mount, connection: name, roles, warnings },
  );
  cli.warn({ warnings });
}

async function login(cli: Cli, role: string): Promise<void> {
  const mount = trimSlashes(cli.options.text('mount') ?? 'database');
  const response = await cli.call('database.login', { mount, name: role });
  if (cli.options.flag('env')) {
    if (cli.format !== 'table')
      throw usageError('Cannot use --env with --format, because --env has its own format');
    cli.io.out(settings(response));
    return;
  }
  cli.printResponse(response, {
    username: response.username,
    password: response.password,
    ends_in: durationText(response.leaseTtlMs),
    lease: response.leaseId,
  });
}

/** Formats a login as the environment variables that psql and PostgreSQL's library read. */
function settings({ username, password }: ResponseOf<'database.login'>): string {
  return [
    `export PGUSER=${shellWord(username)}`,
    `export PGPASSWORD=${shellWord(password)}`,
    '',
  ].join('\n');
}
