import {
  consistencyIn,
  durationMs,
  errorMessage,
  invalidRequest,
  readCaFile,
} from '../lib/index.ts';
import type { ClientOptions, ConnectOptions } from './options.ts';

/** The longest delay of a Node timer. A longer one would fire immediately. */
const TIMEOUT_MS_MAX = 2 ** 31 - 1;

/**
 * Fills in the options from the variables of the command line, unless they name addresses. The token in the environment
 * belongs to the cluster in the environment, and must not be sent to another one.
 *
 * @throws StrongroomError `request.invalid`. The message does not repeat the token.
 */
export function withEnvironment(
  options: ConnectOptions,
  environment: Readonly<Record<string, string | undefined>>,
): ClientOptions {
  const ca = options.ca ?? caIn(options.caFile, '"caFile"');
  if (options.addresses !== undefined) return { ...options, ca, addresses: options.addresses };
  const variable = (name: string) => environment[`STRONGROOM_${name}`]?.trim() || undefined;
  const insecurePlaintext =
    options.insecurePlaintext ?? ['1', 'true'].includes(variable('INSECURE_PLAINTEXT') ?? '');
  const caFile = variable('CACERT');
  return {
    ...options,
    addresses: addressesIn(variable('ADDR'), insecurePlaintext),
    insecurePlaintext,
    ...(ca === undefined ? { ca: caIn(caFile, 'STRONGROOM_CACERT'), caFile } : { ca }),
    token: options.token ?? (options.login === undefined ? tokenIn(variable('TOKEN')) : undefined),
    namespace: options.namespace ?? variable('NAMESPACE')?.replace(/^\/+|\/+$/g, ''),
    region: options.region ?? variable('REGION'),
    consistency: options.consistency ?? consistencyIn(environment),
    consumer: options.consumer ?? variable('CONSUMER'),
    timeoutMs: options.timeoutMs ?? timeoutIn(variable('TIMEOUT')),
  };
}

function addressesIn(text: string | undefined, allowsPlaintext: boolean): readonly string[] {
  if (text === undefined)
    throw invalidRequest(
      'Cannot connect: no address is set. Set STRONGROOM_ADDR, such as vault.example:8200, or the option "addresses"',
    );
  return text.split(',').map((item) => {
    const address = item.trim().replace(/\/$/, '');
    if (address.startsWith('http://') && !allowsPlaintext)
      throw invalidRequest(
        `Cannot use ${address} in STRONGROOM_ADDR: an address without TLS needs STRONGROOM_INSECURE_PLAINTEXT=1`,
      );
    return address === '' || /:\d+$/.test(address) ? address : `${address}:8200`;
  });
}

function caIn(path: string | undefined, setting: string): string | undefined {
  try {
    return path === undefined ? undefined : readCaFile(path);
  } catch (error) {
    throw invalidRequest(`Cannot read the CA in ${setting}: ${errorMessage(error)}`);
  }
}

function tokenIn(text: string | undefined): string | undefined {
  if (text === undefined || /^[\x21-\x7e]+$/.test(text)) return text;
  throw invalidRequest('STRONGROOM_TOKEN contains a space or another invalid character');
}

function timeoutIn(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const ms = durationMs(text);
  if (ms !== undefined) return Math.min(ms, TIMEOUT_MS_MAX);
  throw invalidRequest(`Invalid duration "${text}" in STRONGROOM_TIMEOUT: use a form such as 90s`);
}
