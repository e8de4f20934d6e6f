import { existsSync, readdirSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { join, resolve } from 'node:path';
import { splitAddress, withBrackets } from '../../../lib/index.ts';
import type { NodeConfigInput } from '../../../server/config/index.ts';
import { deviceFolders, isForTestSuites, LOG_FOLDERS } from '../../requests/own-machine.ts';
import { auditOf } from './audit-log.ts';
import { lifeTimesOf } from './life-times.ts';
import { listenersOf } from './listeners.ts';
import { logLevelOf } from './log-level.ts';
import { refused, type Settings } from './settings.ts';

export interface Translated {
  readonly config: NodeConfigInput;
  /** Notes about harmless differences from the file. One sentence for each. */
  readonly notes: readonly string[];
  readonly storage: string;
}

export interface Surroundings {
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Creates the temporary folder of a server that stores nothing permanently. */
  readonly temporaryFolder: () => string;
}

const NAME = 'vault';
/** File names by which a folder with Vault's or OpenBao's data is recognised. */
const FOREIGN = ['core', 'logical', 'vault.db', 'raft'];
const OWN = 'ready.json';

/** Settings that are ignored without a note, because nothing depends on them. */
const IGNORED_SILENTLY = ['disable_mlock', 'disable_cache', 'cache_size', 'disable_clustering'];

/** Translates a configuration of Vault for one node. @throws StrongroomError `config.invalid` */
export function nodeConfigOf(settings: Settings, around: Surroundings): Translated {
  const notes: string[] = [];
  const { env } = around;
  const setting = (variable: string, ...names: readonly string[]) =>
    env[variable] || settings.text(...names);
  const listener = listenersOf(settings, notes);
  const storage = storageOf(settings, around);
  refuseSeals(settings);
  refuseLockouts(settings);
  const api = advertised(
    setting('VAULT_API_ADDR', 'api_addr', 'redirect_addr'),
    listener.api.listen,
  );
  const file = settings.text('log_file');
  const plugins = settings.text('plugin_directory');
  const sandbox = settings.text('plugin_sandbox') === 'off' ? 'off' : 'required';
  if (settings.flag('ui') === false)
    notes.push('The web console is always served: "ui = false" has no effect');
  for (const name of IGNORED_SILENTLY) settings.text(name);
  const peer = advertised(setting('VAULT_CLUSTER_ADDR', 'cluster_addr'), listener.peerListen);
  const config: NodeConfigInput = {
    name: storage.name,
    dataDir: storage.folder,
    api: { ...listener.api, advertise: api },
    peer: { listen: listener.peerListen, advertise: peer },
    bootstrap: true,
    // The node starts without default mounts, because users of Vault mount their own engines at those paths.
    emptyAtFirst: true,
    standalone: storage.kind !== 'raft',
    lifeTimes: lifeTimesOf(settings),
    seal: { slots: [{ name: 'main', kind: 'shamir' }] },
    audit: { ...auditOf(settings, storage.folder, notes), devices: { folders: LOG_FOLDERS } },
    ...(plugins === undefined ? {} : { plugins: { folder: resolve(plugins), sandbox } }),
    log: {
      level: logLevelOf(setting('VAULT_LOG_LEVEL', 'log_level')),
      ...(file === undefined ? {} : { file: resolve(file) }),
    },
    ...(isForTestSuites(env)
      ? {
          profile: {
            name: 'vault-compat',
            auditFolders: deviceFolders(),
            reachableByOthers: true,
          },
        }
      : {}),
    ...(listener.requestBytesMax === undefined
      ? {}
      : { limits: { requestBytesMax: listener.requestBytesMax } }),
  };
  if (listener.api.insecurePlaintext !== true && listener.api.tls === undefined)
    notes.push(
      `No tls_cert_file is set, so the server uses its own certificate: its CA is in ${join(storage.folder, 'tls', 'ca.pem')}`,
    );
  notes.push(
    ...settings.unread.map((name) => `The setting ${name} is not supported and has no effect`),
  );
  return { config, notes, storage: storage.kind };
}

function storageOf(settings: Settings, { env, temporaryFolder }: Surroundings) {
  if (settings.kinds('ha_storage', 'ha_backend').length > 0)
    throw refused(
      'ha_storage is not supported, because every node stores the data itself: remove it',
    );
  const [first, ...others] = settings.kinds('storage', 'backend');
  if (first === undefined || others.length > 0)
    throw refused('the configuration needs one "storage"');
  const { kind, settings: own } = first;
  if (kind === 'inmem') return { kind, name: NAME, folder: temporaryFolder() };
  if (kind !== 'file' && kind !== 'raft')
    throw refused(
      `storage "${kind}" is not supported, because every node stores the data itself: use storage "raft" { path = "/var/lib/strongroom" }`,
    );
  if (own.has('retry_join'))
    throw refused(
      'retry_join is not supported, because nodes join with a token: start the node with "strongroom server -c FILE", as docs/guides/operations/members.md explains',
    );
  const path = (kind === 'raft' ? env['VAULT_RAFT_PATH'] : undefined) || own.text('path');
  if (path === undefined) throw refused(`storage "${kind}" has no path`);
  const folder = resolve(path);
  refuseForeign(folder);
  const id = env['VAULT_RAFT_NODE_ID'] || own.text('node_id') || NAME;
  // Vault's node id is converted, because it may have characters that our node names don't allow.
  const name = id
    .toLowerCase()
    .replace(/[^a-z0-9._-]/g, '-')
    .slice(0, 63);
  return { kind, name, folder };
}

/**
 * Rejects a folder with the data of another vault, because this server cannot read it and would mix its own files with
 * it.
 */
function refuseForeign(folder: string): void {
  if (!existsSync(folder)) return;
  const names = readdirSync(folder);
  if (names.includes('identity.json') || names.includes(OWN)) return;
  const found = FOREIGN.find((name) => names.includes(name));
  if (found === undefined) return;
  throw refused(
    `${folder} contains the data of another vault ("${found}"), which Strongroom cannot read: use an empty folder, and import the secrets as docs/getting-started/migrate.md describes`,
  );
}

/** Rejects settings for lockouts, because ignoring them would make the server less secure. */
function refuseLockouts(settings: Settings): void {
  if (settings.kinds('user_lockout').length === 0) return;
  throw refused(
    'user_lockout is set per mount: remove it, and use "vault auth tune -user-lockout-threshold=..." once the server is running. By default, five failed logins lock a user out for 15 minutes',
  );
}

function refuseSeals(settings: Settings): void {
  const other = settings
    .kinds('seal')
    .find(({ kind, settings: own }) => kind !== 'shamir' && own.flag('disabled') !== true);
  if (other === undefined) return;
  throw refused(
    `seal "${other.kind}" is not supported in this file, so the vault would be unsealed by key shares: configure an HSM in Strongroom's own format, see docs/guides/operations/hsm.md`,
  );
}

/**
 * Returns the address that other servers use: the configured one, or an address of this machine if the server listens
 * on all.
 */
function advertised(configured: string | undefined, listen: string): string {
  const { host, port } = splitAddress(listen);
  if (configured === undefined) {
    const isAll = host === '0.0.0.0' || /^[:0]+$/.test(host);
    return isAll ? `${withBrackets(ownAddress())}:${port}` : listen;
  }
  if (!URL.canParse(configured))
    throw refused(`${configured} is not a valid address: use https://HOST:PORT`);
  const { hostname, port: named, protocol } = new URL(configured);
  return `${hostname}:${named || (protocol === 'http:' ? 80 : 443)}`;
}

function ownAddress(): string {
  const outer = Object.values(networkInterfaces())
    .flatMap((addresses) => addresses ?? [])
    .find(({ internal, family }) => !internal && family === 'IPv4');
  return outer?.address ?? '127.0.0.1';
}
