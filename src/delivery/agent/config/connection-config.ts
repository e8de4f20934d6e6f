import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import type { VaultHttpOptions } from '../../../client/vault-http/index.ts';
import {
  blankFault,
  CaFile,
  type Consistency,
  consistencyIn,
  errorMessage,
  faultOfConsumer,
  homePath,
  isTrue,
  parseConsistency,
  readCaFolder,
  savedLines,
} from '../../../lib/index.ts';
import type { ConfigBlock } from './config-block.ts';

/** Flags of the command line. They override the environment, which overrides the files. */
export interface AgentFlags {
  readonly address?: string | undefined;
  readonly caCert?: string | undefined;
  readonly caPath?: string | undefined;
  readonly clientCert?: string | undefined;
  readonly clientKey?: string | undefined;
  readonly tlsServerName?: string | undefined;
  readonly tlsSkipVerify?: boolean | undefined;
  readonly namespace?: string | undefined;
  readonly consistency?: string | undefined;
  readonly exitAfterAuth?: boolean | undefined;
  readonly logLevel?: string | undefined;
  readonly logFormat?: string | undefined;
  readonly logFile?: string | undefined;
}

export type Environment = Readonly<Record<string, string | undefined>>;

const ADDRESS = 'https://127.0.0.1:8200';

export function connectionOf(
  top: ConfigBlock,
  flags: AgentFlags,
  env: Environment,
): VaultHttpOptions & { readonly retriesMax: number } {
  const vault = top.block('vault');
  const override = (flag: string | undefined, variable: string, setting: string) => {
    // The file's value is read even if it is overridden, because otherwise it would be reported as unknown.
    const inFile = vault?.text(setting);
    return flag ?? (env[`BAO_${variable}`] || env[`VAULT_${variable}`] || inFile);
  };
  const pem = (path: string | undefined, setting: string) =>
    path === undefined ? undefined : textAt(path, (why) => (vault ?? top).fault(why, setting));
  const addresses = addressesOf(override(flags.address, 'ADDR', 'address'), env, top, vault);
  const caFile =
    override(flags.caCert, 'CACERT', 'ca_cert') ?? (env['STRONGROOM_CACERT'] || undefined);
  const caFolder = override(flags.caPath, 'CAPATH', 'ca_path');
  const skips = override(undefined, 'SKIP_VERIFY', 'tls_skip_verify');
  const consumer = env['STRONGROOM_CONSUMER'] || top.text('consumer');
  const fault = consumer === undefined ? undefined : faultOfConsumer(consumer);
  if (fault !== undefined) top.fault(`the name of the consumer ${fault}`, 'consumer');
  const retries = vault?.block('retry');
  const retriesMax = retries?.count('num_retries') ?? 0;
  const ca =
    caFile === undefined
      ? undefined
      : caAt(caFile, addresses, (why) => (vault ?? top).fault(why, 'ca_cert'));
  const read = {
    addresses,
    ca: ca ?? (caFolder === undefined ? undefined : pemsIn(caFolder, vault ?? top)),
    certificate: pem(override(flags.clientCert, 'CLIENT_CERT', 'client_cert'), 'client_cert'),
    privateKey: pem(override(flags.clientKey, 'CLIENT_KEY', 'client_key'), 'client_key'),
    serverName: override(flags.tlsServerName, 'TLS_SERVER_NAME', 'tls_server_name'),
    skipsVerification: flags.tlsSkipVerify ?? isTrue(skips),
    namespace:
      flags.namespace ??
      (env['BAO_NAMESPACE'] || env['VAULT_NAMESPACE'] || env['STRONGROOM_NAMESPACE'] || undefined),
    consumer,
    consistency: consistencyOf(flags, env, top, vault),
    // In Vault, 0 or nothing means 12 retries, and -1 means none.
    retriesMax: retriesMax === 0 ? 12 : Math.max(0, retriesMax),
  };
  retries?.finish(true);
  vault?.finish(true);
  return read;
}

function consistencyOf(
  flags: AgentFlags,
  env: Environment,
  top: ConfigBlock,
  vault: ConfigBlock | undefined,
): Consistency | undefined {
  const inFile = vault?.text('consistency');
  try {
    if (flags.consistency !== undefined)
      return parseConsistency(flags.consistency, '--consistency');
    return consistencyIn(env) ?? (inFile ? parseConsistency(inFile) : undefined);
  } catch (error) {
    (vault ?? top).fault(errorMessage(error), 'consistency');
    return undefined;
  }
}

function addressesOf(
  fromFlag: string | undefined,
  env: Environment,
  top: ConfigBlock,
  vault: ConfigBlock | undefined,
): readonly string[] {
  // The variable has HOST:PORT of several nodes, as for the other commands.
  const plaintext = env['STRONGROOM_INSECURE_PLAINTEXT']?.trim() ?? '';
  const scheme = /^(?:0|false|no|off)?$/i.test(plaintext) ? 'https' : 'http';
  const addresses = (fromFlag ?? (env['STRONGROOM_ADDR'] || ADDRESS))
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '')
    .map((item) => (/^[a-z]+:\/\//i.test(item) ? item : `${scheme}://${item}`));
  const wrong = addresses.find(
    (address) => !/^(?:https?|unix):/i.test(address) || !URL.canParse(address),
  );
  if (wrong !== undefined)
    (vault ?? top).fault(`${wrong} is not a valid address: use https://HOST:PORT`, 'address');
  return wrong === undefined ? addresses : [ADDRESS];
}

function pemsIn(folder: string, block: ConfigBlock): CaFile | undefined {
  try {
    return new CaFile(homePath(folder), readCaFolder(homePath(folder)));
  } catch {
    block.fault(`the folder ${folder} cannot be read`, 'ca_path');
    return undefined;
  }
}

/** Reads the CA of the vault. The file may only be blank if no address uses TLS. */
export function caAt(
  path: string,
  addresses: readonly string[],
  fault: (why: string) => void,
): CaFile | undefined {
  const text = textAt(path, fault);
  const blank = text === undefined ? undefined : blankFault(text);
  if (blank !== undefined && addresses.some((address) => /^https:/i.test(address)))
    fault(`the file ${path} has no certificate, because ${blank}`);
  return text === undefined || blank !== undefined ? undefined : new CaFile(homePath(path), [text]);
}

function textAt(path: string, fault: (why: string) => void): string | undefined {
  const bytes = bytesAt(path, fault);
  return bytes && savedLines(bytes);
}

export function bytesAt(path: string, fault: (why: string) => void): Buffer | undefined {
  const whole = resolve(homePath(path));
  try {
    return readFileSync(whole);
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code;
    const why =
      code === 'ENOENT'
        ? 'does not exist: create it, or correct the path'
        : `cannot be read (${code ?? 'unknown'})`;
    fault(`the file ${whole} ${why}`);
    return undefined;
  }
}
