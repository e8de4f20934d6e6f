import {
  findRunFile,
  hasJobIdentity,
  type LoginSettings,
  type RunSettings,
  readRunFile,
  runSettings,
} from '../../delivery/run/index.ts';
import { caText, homePath } from '../../lib/index.ts';
import type { Cli } from '../cli.ts';
import { usageError } from '../errors/usage.ts';
import type { Options } from '../input/options.ts';
import type { CliIo, Target } from '../io.ts';
import { httpAddresses, resolveTarget, storedToken, tokenFile } from '../requests/target.ts';
import { isIssuerAt, storedIssuer } from '../requests/token-issuer.ts';

/** The program that `strongroom run` starts, and the vault that it is for. */
export interface ProgramPlan {
  readonly command: string;
  readonly args: readonly string[];
  readonly target: Target;
  readonly login: LoginSettings | undefined;
  /** Whether the login comes from this command's flags, and not from the project's file. */
  readonly isLoginExplicit: boolean;
  /** The variables through which other programs find the same cluster, without a token. */
  readonly connection: Readonly<Record<string, string>>;
}

/**
 * Reads the settings that all forms of `run` share.
 * @param file the settings of the project, if there are any.
 * @throws StrongroomError before any request is sent or any program is started.
 */
export function programPlan(
  { io, options }: Cli,
  words: readonly string[],
  file: RunSettings | undefined,
): ProgramPlan {
  const [command = '', ...args] = commandOf(words, file);
  const loginFlags = options.list('login');
  const fromFile = connectionOf(io, options, file);
  const env = { ...io.env, ...fromFile };
  env['STRONGROOM_CONSISTENCY'] = options.text('consistency') ?? env['STRONGROOM_CONSISTENCY'];
  const target = resolveTarget({ ...io, env }, options);
  const login = loginFlags.length > 0 ? loginOf(loginFlags) : file?.login;
  if ('STRONGROOM_ADDR' in fromFile && hasOwnCredential(io, target, login))
    requireOwnCluster(io, target, 'STRONGROOM_CACERT' in fromFile);
  return {
    command,
    args,
    target,
    login,
    isLoginExplicit: loginFlags.length > 0,
    connection: Object.fromEntries(
      [
        'STRONGROOM_ADDR',
        'STRONGROOM_CACERT',
        'STRONGROOM_NAMESPACE',
        'STRONGROOM_CONSISTENCY',
      ].flatMap((name) => (env[name] ? [[name, env[name]]] : [])),
    ),
  };
}

/**
 * Whether the project's address could get a credential of the user. A `login` counts, because it can name any variable or
 * file. It doesn't in a CI job, whose identity is the project's own.
 */
function hasOwnCredential(io: CliIo, target: Target, login: LoginSettings | undefined): boolean {
  if (storedToken(io) !== undefined || target.token !== undefined) return true;
  const isJob = hasJobIdentity(io.env) || io.env['GITHUB_ACTIONS'] === 'true';
  return login !== undefined && !isJob;
}

/** Lets a project name only the cluster that has issued the token in use. @throws StrongroomError `cli.usage` */
function requireOwnCluster(io: CliIo, target: Target, isCaOfProject: boolean): void {
  const { token } = target;
  const issuer = token === undefined ? undefined : storedIssuer(tokenFile(io) ?? '', token);
  const ca = isCaOfProject ? caText(target.ca) : undefined;
  if (issuer !== undefined && isIssuerAt(issuer, httpAddresses(target), ca)) return;
  throw usageError(
    `Cannot use the project's cluster ${target.addresses.join()}: you have not logged in there${isCaOfProject ? " with the project's CA" : ''}`,
    { next: 'if you trust it, run "strongroom login" with its --address, or set STRONGROOM_ADDR' },
  );
}

/** Reads the project's settings file for `run`. */
export function settingsOf(io: CliIo, options: Options): RunSettings | undefined {
  const named = options.text('file');
  const file = named === undefined ? findRunFile('.') : readRunFile(homePath(named));
  const environment = options.text('environment') ?? io.env['STRONGROOM_ENVIRONMENT'];
  return file === undefined ? undefined : runSettings(file, environment || undefined);
}

function commandOf(words: readonly string[], file: RunSettings | undefined): readonly string[] {
  if (words.length > 0) return words;
  const { command } = file ?? {};
  if (typeof command === 'string') return ['/bin/sh', '-c', command];
  if (command !== undefined) return command;
  throw usageError(
    'No program to run: put the command after "--", or set "command" in .strongroom.yaml',
  );
}

/** Parses the values of `--login`. */
export function loginOf([method = '', ...args]: readonly string[]): LoginSettings {
  const mount = args.find((argument) => argument.startsWith('path='));
  return {
    method,
    path: mount?.slice('path='.length) ?? method,
    args: args.filter((argument) => argument !== mount),
  };
}

/**
 * Combines the connection settings. The user's own override the project's file. A CA is used only with the address that
 * it belongs to.
 */
function connectionOf(
  io: CliIo,
  options: Options,
  file: RunSettings | undefined,
): Readonly<Record<string, string>> {
  const isSet = (name: string) => (io.env[name] ?? '') !== '';
  const hasOwnAddress = options.has('address') || isSet('STRONGROOM_ADDR');
  const fromFile = {
    ...(hasOwnAddress ? {} : { STRONGROOM_ADDR: file?.address, STRONGROOM_CACERT: file?.caCert }),
    ...(isSet('STRONGROOM_NAMESPACE') ? {} : { STRONGROOM_NAMESPACE: file?.namespace }),
  };
  return Object.fromEntries(
    Object.entries(fromFile).flatMap(([name, value]) =>
      value === undefined ? [] : [[name, value]],
    ),
  );
}
