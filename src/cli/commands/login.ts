import { caText, type Payload, utf8Bytes } from '../../lib/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { usageError } from '../errors/usage.ts';
import { flag } from '../input/flag.ts';
import { readLines, readSecretText } from '../input/secret-text.ts';
import type { CliIo, Target } from '../io.ts';
import { loginWith, methods } from '../login/logins.ts';
import { destinationOf } from '../output/destination.ts';
import { writeTo } from '../output/write-file.ts';
import { httpAddresses, resolveTarget, tokenFile } from '../requests/target.ts';
import { storeIssuer } from '../requests/token-issuer.ts';
import { printed } from '../vault-compat/flags.ts';
import { vaultForm } from '../vault-compat/form.ts';
import { onDemand } from '../vault-compat/on-demand.ts';

/** Stores a token for later commands: an existing one, or a new one from a login. */
export const loginCommand: CommandTable = {
  login: {
    about: 'log in, and store the token in ~/.strongroom-token for later commands',
    args: {
      '[given...]':
        'a token as "-" (standard input) or @FILE, prompted for if omitted; with --method, its fields, such as username=ana role=shop',
    },
    flags: {
      '-m, --method <name>': `log in with an auth method: ${methods.join(', ')}, or a plug-in`,
      '--path <name>': "path of the auth method below auth/, if it isn't the name of the method",
      '--client-cert <file>': 'client certificate (PEM), for the method cert',
      '--client-key <file>': 'its private key (PEM)',
    },
    run: login,
    vault: vaultForm({
      about: 'log in, and store the token for later commands',
      args: ['[data...]'],
      flags: {
        ...printed,
        method: flag.text('the auth method: token, userpass, ldap, oidc ...'),
        path: flag.text('the mount path of the auth method'),
        'no-store': flag.switch('do not store the token'),
        'no-print': flag.switch('do not print the token'),
        'token-only': flag.switch('print only the token, and do not store it'),
      },
      modes: { 'no-print': ['method', 'path'], 'token-only': ['method', 'path', 'no-store'] },
      run: onDemand('login'),
      failure: 'authenticating',
    }),
  },
};

async function login(cli: Cli, ...fields: string[]): Promise<void> {
  const { io, options } = cli;
  const file = tokenFile(io);
  if (file === undefined) {
    throw usageError(
      'Cannot store the token: this user has no home folder; set HOME, or pass the token in STRONGROOM_TOKEN',
    );
  }
  const method = options.text('method') ?? 'token';
  const { token, answer } =
    method === 'token'
      ? await checked(cli, fields)
      : await loginWith(io, targetOf(cli), {
          method,
          path: options.text('path') ?? method,
          args: fields,
        });
  const target = { ...targetOf(cli), token };
  await storeIssuer(file, {
    token,
    urls: httpAddresses(target),
    ca: caText(target.ca),
    get: async (path) => JSON.parse(await io.request(target, { method: 'GET', path })),
  });
  // The token is written to a new file, because a previous one may be readable by others.
  const to = { ...destinationOf(file), before: undefined };
  await writeTo(io, to, [utf8Bytes(`${token}\n`)]);
  cli.printDone(`Logged in; the token is stored in ${file}`, answer);
  if ((io.env['STRONGROOM_TOKEN'] ?? '') !== '')
    io.err(
      'Warning: other commands still use the token in STRONGROOM_TOKEN, because the variable takes precedence: unset STRONGROOM_TOKEN\n',
    );
}

/** Returns an existing token after checking it with the cluster. */
async function checked(
  cli: Cli,
  [from, ...more]: readonly string[],
): Promise<{ readonly token: string; readonly answer: Payload }> {
  const { io } = cli;
  if (more.length > 0) throw usageError('Cannot use more than one token');
  const token = await readSecretText(io, from, 'token');
  await using client = await io.connect(targetWithToken(io, cli, token));
  const { token: _, ...answer } = await client.call('token.lookupSelf', {}, { signal: io.signal });
  return { token, answer };
}

/** Returns the target of a login, ignoring the token file, which may be invalid and is about to be replaced. */
function targetWithToken(io: CliIo, { options }: Cli, token: string): Target {
  return resolveTarget({ ...io, env: { ...io.env, STRONGROOM_TOKEN: token } }, options);
}

function targetOf(cli: Cli): Target {
  const { io, options } = cli;
  const [cert, key] = [options.text('client-cert'), options.text('client-key')];
  if ((cert === undefined) !== (key === undefined))
    throw usageError('--client-cert and --client-key must be used together');
  const client =
    cert === undefined || key === undefined
      ? {}
      : { client: { certificate: readLines(cert), privateKey: readLines(key) } };
  return { ...targetWithToken(io, cli, 'none'), token: undefined, ...client };
}
