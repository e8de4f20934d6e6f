import { statSync } from 'node:fs';
import { join } from 'node:path';
import {
  CaFile,
  type Consistency,
  consistencyIn,
  errorMessage,
  homePath,
  parseConsistency,
  shellWord,
} from '../../lib/index.ts';
import { usageError } from '../errors/usage.ts';
import { parseDuration } from '../input/durations.ts';
import type { Options } from '../input/options.ts';
import { readLines, readRequiredLines } from '../input/secret-text.ts';
import type { CliIo, Target } from '../io.ts';
import { maySend } from './token-issuer.ts';

const DEFAULT_ADDRESS = '127.0.0.1:8200';
const DEFAULT_TIMEOUT = '30s';
const OTHERS = 0o077;
/** The longest delay of a Node timer. A longer one would fire immediately. */
const TIMEOUT_MS_MAX = 2 ** 31 - 1;

/** The file that `strongroom login` writes and every command reads. Undefined if the user has no home folder. */
export function tokenFile(io: CliIo): string | undefined {
  return io.homeDir === undefined ? undefined : join(io.homeDir, '.strongroom-token');
}

/**
 * Returns the cluster to connect to, and the credentials. Flags come first, then environment variables, then defaults.
 * The token has no flag: it comes from STRONGROOM_TOKEN, or from the token file if it is for this cluster.
 *
 * @throws StrongroomError `cli.usage`, `cli.file-unreadable`
 */
export function resolveTarget(io: CliIo, options: Options): Target {
  const environment = (name: string) => {
    const value = io.env[`STRONGROOM_${name}`];
    return value === undefined || value === '' ? undefined : value;
  };
  const written = options.text('address') ?? environment('ADDR') ?? DEFAULT_ADDRESS;
  const parsed = written.split(',').map((item) => parseAddress(item.trim()));
  const caFile = options.text('ca-cert') ?? environment('CACERT');
  const insecure =
    options.flag('insecure-plaintext') ||
    ['1', 'true'].includes(environment('INSECURE_PLAINTEXT') ?? '');
  if (!insecure && parsed.some((address) => address.scheme === 'http'))
    throw usageError(`Cannot use ${written}: an address without TLS needs --insecure-plaintext`);
  const readCa = insecure ? readLines : readRequiredLines;
  const pem = caFile === undefined ? undefined : readCa(caFile);
  const addresses = parsed.map((address) => address.address);
  const urls = httpAddresses({ addresses, insecurePlaintext: insecure });
  return {
    addresses,
    ca: caFile && pem && !insecure ? new CaFile(homePath(caFile), [pem]) : pem,
    // The name belongs to the environment's CA.
    serverName: options.text('ca-cert') === undefined ? environment('TLS_SNI') : undefined,
    insecurePlaintext: insecure,
    token: checkedToken(environment('TOKEN')?.trim() ?? storedTokenFor(io, urls)),
    namespace: (options.text('namespace') ?? environment('NAMESPACE') ?? '').replace(
      /^\/+|\/+$/g,
      '',
    ),
    region: options.text('region') ?? environment('REGION'),
    consistency: chosenConsistency(io, options.text('consistency')),
    consumer: environment('CONSUMER'),
    deadlineMs: Math.min(
      parseDuration(options.text('timeout') ?? environment('TIMEOUT') ?? DEFAULT_TIMEOUT),
      TIMEOUT_MS_MAX,
    ),
  };
}

/** The consistency of the flag, or else of the variable. @throws StrongroomError `cli.usage` */
export function chosenConsistency({ env }: CliIo, flag?: string): Consistency | undefined {
  try {
    return flag === undefined ? consistencyIn(env) : parseConsistency(flag, '--consistency');
  } catch (error) {
    throw usageError(errorMessage(error));
  }
}

/** Returns the target's addresses as URLs, for the HTTP API. */
export function httpAddresses({
  addresses,
  insecurePlaintext,
}: Pick<Target, 'addresses' | 'insecurePlaintext'>): readonly string[] {
  return addresses.map((address) => `${insecurePlaintext ? 'http' : 'https'}://${address}`);
}

function parseAddress(text: string): { readonly scheme: string; readonly address: string } {
  const match = /^(?:(https?):\/\/)?((?:\[[0-9a-fA-F:.]+\]|[^\s:[\]/@]+)(?::\d{1,5})?)\/?$/.exec(
    text,
  );
  const host = match?.[2];
  if (host === undefined) {
    throw usageError(
      `Invalid address ${JSON.stringify(text)}: use host:port, or several separated by commas`,
    );
  }
  return {
    scheme: match?.[1] ?? '',
    address: /:\d+$/.test(host) ? host : `${host}:8200`,
  };
}

/**
 * Rejects a token with invalid characters here, because the cluster's refusal would not give this reason.
 * @throws StrongroomError `cli.usage`. The message does not repeat the token.
 */
function checkedToken(token: string | undefined): string | undefined {
  if (token === undefined || /^[\x21-\x7e]*$/.test(token)) return token;
  throw usageError(
    'Invalid token: it contains a space, a line break or another invalid character; copy it again',
  );
}

/**
 * Reads the stored token. Undefined if there is no file. If other users can read the file, the token is used with a
 * warning.
 */
export function storedToken(io: CliIo): string | undefined {
  const file = tokenFile(io);
  const mode = file === undefined ? undefined : modeOf(file);
  if (file === undefined || mode === undefined) return undefined;
  const token = readLines(file).trim();
  if ((mode & OTHERS) !== 0)
    io.err(
      `Warning: other users of this machine may read the token in ${file}: chmod 600 ${shellWord(file)}\n`,
    );
  return token === '' ? undefined : token;
}

function storedTokenFor(io: CliIo, urls: readonly string[]): string | undefined {
  const file = tokenFile(io);
  const token = storedToken(io);
  return file !== undefined && token !== undefined && maySend(file, token, urls)
    ? token
    : undefined;
}

function modeOf(file: string): number | undefined {
  try {
    return statSync(file).mode;
  } catch {
    return undefined;
  }
}
