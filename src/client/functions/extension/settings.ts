import { posix } from 'node:path';
import { durationMs, isTrue, StrongroomError, splitAddress } from '../../../lib/index.ts';
import type { CacheOptions } from '../cached-responses.ts';
import { addressesIn, connectionIn, type Environment } from '../connection.ts';
import type { SessionOptions } from '../vault-session.ts';
import { LEVELS, type Level } from './log.ts';
import { functionLogin } from './login.ts';

/** A secret that is written to a file before the function starts. */
export interface SecretFile {
  readonly path: string;
  readonly file: string;
}

export interface ExtensionSettings {
  readonly session: SessionOptions;
  readonly cache: CacheOptions;
  /** Whether the proxy caches answers for programs that don't ask for it. */
  readonly cachesByDefault: boolean;
  /** Paths that are read with the login, and that the proxy serves while they are fresh. */
  readonly prefetched: readonly string[];
  readonly files: readonly SecretFile[];
  /** Where the proxy listens; undefined without one. */
  readonly proxy: { readonly host: string; readonly port: number } | undefined;
}

const PROXY = '127.0.0.1:8200';
const FOLDER = '/tmp/vault';
const FILE = 'secret.json';
/** How long secrets stay fresh. A function usually starts within this time after its extension has read them. */
const REFRESH_MS = 60_000;

/**
 * The settings of HashiCorp's Lambda extension, by the same variables, and some of our own.
 * @throws StrongroomError `config.invalid`
 */
export function settingsIn(environment: Environment): ExtensionSettings {
  const of = (name: string) => environment[name]?.trim() ?? '';
  const own = addressesIn(of('VLE_VAULT_ADDR'));
  const connection = connectionIn(environment);
  const addresses = own.length > 0 ? own : connection.addresses;
  const [provider, role] = [of('VAULT_AUTH_PROVIDER'), of('VAULT_AUTH_ROLE')];
  if (addresses.length === 0 || provider === '' || role === '')
    throw new StrongroomError(
      'config.invalid',
      'Set VAULT_ADDR (or VLE_VAULT_ADDR), VAULT_AUTH_PROVIDER and VAULT_AUTH_ROLE',
    );
  const mode = of('VAULT_RUN_MODE').toLowerCase();
  const ttlMs = durationMs(of('VAULT_DEFAULT_CACHE_TTL')) ?? 0;
  const files = mode === 'proxy' ? [] : filesIn(environment);
  const prefetched = of('STRONGROOM_PREFETCH')
    .split(',')
    .map((item) => item.trim())
    .filter((path) => path !== '');
  return {
    session: {
      ...connection,
      addresses,
      login: functionLogin({ provider, role }, environment),
      skipsVerification: isTrue(of('VAULT_SKIP_VERIFY')),
      timeoutMs: durationMs(of('VAULT_CLIENT_TIMEOUT')) || undefined,
      stalenessMs: durationMs(of('STRONGROOM_STALENESS')),
    },
    cache: {
      refreshMs: ttlMs || REFRESH_MS,
      offlineMs: durationMs(of('STRONGROOM_OFFLINE_TTL')) ?? 0,
      paths: [...files.map(({ path }) => path), ...prefetched],
    },
    cachesByDefault: ttlMs > 0 && isTrue(of('VAULT_DEFAULT_CACHE_ENABLED')),
    prefetched,
    files,
    proxy: mode === 'file' ? undefined : splitAddress(of('STRONGROOM_PROXY_LISTEN') || PROXY),
  };
}

export function logLevelIn(environment: Environment): Level {
  const level = environment['VAULT_LOG_LEVEL']?.trim().toLowerCase() ?? '';
  return LEVELS.find((candidate) => candidate === level) ?? 'info';
}

/**
 * `VAULT_SECRET_PATH` and `VAULT_SECRET_FILE`, and further pairs whose names end alike, such as `VAULT_SECRET_PATH_DB`.
 * @throws StrongroomError `config.invalid`
 */
function filesIn(environment: Environment): readonly SecretFile[] {
  const endings = new Set(
    Object.keys(environment).flatMap(
      (name) => /^VAULT_SECRET_(?:PATH|FILE)(_.+)$/.exec(name)?.[1] ?? [],
    ),
  );
  const of = (name: string) => environment[name]?.trim() ?? '';
  const first = of('VAULT_SECRET_PATH');
  const found =
    first === '' ? [] : [{ path: first, file: pathOf(of('VAULT_SECRET_FILE') || FILE) }];
  for (const ending of endings) {
    const [path, file] = [of(`VAULT_SECRET_PATH${ending}`), of(`VAULT_SECRET_FILE${ending}`)];
    if (path === '' || file === '')
      throw new StrongroomError(
        'config.invalid',
        `Set both VAULT_SECRET_PATH${ending} and VAULT_SECRET_FILE${ending}`,
      );
    found.push({ path, file: pathOf(file) });
  }
  const files = found.map(({ file }) => file);
  const double = files.find((file, at) => files.indexOf(file) !== at);
  if (double === undefined) return found;
  throw new StrongroomError('config.invalid', `Two secrets would be written to ${double}`);
}

function pathOf(file: string): string {
  return posix.isAbsolute(file) ? file : posix.join(FOLDER, file);
}
