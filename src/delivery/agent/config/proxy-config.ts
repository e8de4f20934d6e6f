import { POD_TOKEN_PATH } from '../../login/index.ts';
import type { AgentConfig, ListenerConfig, PersistConfig, ProxyConfig } from './agent-config.ts';
import type { ConfigBlock } from './config-block.ts';
import { ownerIn } from './login-config.ts';

const ADDRESS = '127.0.0.1:8200';

export function proxyOf(top: ConfigBlock): Pick<AgentConfig, 'proxy' | 'persist'> {
  const proxy = top.block('api_proxy');
  const cache = top.block('cache');
  const inCache = cache === undefined ? undefined : ownTokenIn(cache);
  const own = (proxy === undefined ? undefined : ownTokenIn(proxy)) ?? inCache ?? 'never';
  const more = {
    enforce_consistency: 'a read after a write is never older than that write',
    when_inconsistent: 'a read after a write is never older than that write',
    prepend_custom_user_agent: 'the consumer is named by X-Strongroom-Consumer',
  };
  proxy?.idle(more);
  cache?.idle({ ...more, cache_static_secrets: 'they always are' });
  cache?.idle({
    disable_caching_dynamic_secrets: 'leave cache out to send every request to the vault',
    static_secret_token_capability_refresh_interval: 'each token reads for itself',
  });
  const persist = cache && persistOf(cache);
  proxy?.finish(true);
  cache?.finish(true);
  if (proxy === undefined && cache === undefined) return { proxy: undefined, persist };
  return { proxy: { ownToken: own, hasCache: cache !== undefined }, persist };
}

/**
 * `persist "kubernetes"` passes the cache from one container of a pod to the next, `persist "file"` from one run to the
 * next.
 */
function persistOf(cache: ConfigBlock): PersistConfig | undefined {
  const [found, ...others] = cache.typed('persist', []);
  if (found === undefined) return undefined;
  if (others.length > 0) cache.fault('cache has more than one persist', 'persist');
  const { type, block } = found;
  const isPod = type === 'kubernetes';
  if (!isPod && type !== 'file')
    block.fault(`the persist type "${type}" is not supported: use "kubernetes" or "file"`);
  const read: PersistConfig = {
    path: block.required('path', 'the folder for the cache'),
    keepsAfterImport: block.flag('keep_after_import') ?? !isPod,
    endsOnFailure: block.flag('exit_on_err') ?? false,
    accountFile: block.text('service_account_token_file') ?? (isPod ? POD_TOKEN_PATH : undefined),
    keyFile: block.text('key_file'),
  };
  block.finish(true);
  return read;
}

function ownTokenIn(block: ConfigBlock): ProxyConfig['ownToken'] | undefined {
  const text = block.text('use_auto_auth_token')?.toLowerCase();
  if (text === undefined) return undefined;
  if (text === 'force') return 'always';
  return block.flag('use_auto_auth_token') === true ? 'without' : 'never';
}

export function listenersOf(top: ConfigBlock): readonly ListenerConfig[] {
  return top
    .typed('listener', ['agent_api', 'proxy_api', 'telemetry', 'profiling'])
    .flatMap(({ type, block }): readonly ListenerConfig[] => {
      const api = block.block('agent_api') ?? block.block('proxy_api');
      const common = {
        requiresHeader: block.flag('require_request_header') ?? false,
        isMetricsOnly: block.text('role') === 'metrics_only',
        canQuit: api?.flag('enable_quit') ?? false,
      };
      api?.finish(true);
      const address = block.text('address');
      const read = type === 'unix' ? unixOf(block, address) : tcpOf(block, address);
      if (type !== 'unix' && type !== 'tcp')
        block.fault(`the listener type "${type}" is not supported: use "tcp" or "unix"`);
      block.finish(true);
      return [{ ...common, ...read }];
    });
}

function tcpOf(block: ConfigBlock, address = ADDRESS) {
  const isPlain = block.flag('tls_disable') ?? false;
  const certificateFile = block.text('tls_cert_file');
  const keyFile = block.text('tls_key_file');
  if (!isPlain && (certificateFile === undefined || keyFile === undefined))
    block.fault(
      'the listener needs tls_cert_file and tls_key_file, or tls_disable = true for local programs',
    );
  if (!/:\d{1,5}$/.test(address))
    block.fault(`${address} is not a valid listen address: use HOST:PORT`, 'address');
  const tls =
    isPlain || certificateFile === undefined || keyFile === undefined
      ? undefined
      : { certificateFile, keyFile };
  const names = [address.replace(/:\d+$/, ''), ...(block.list('allowed_hosts') ?? [])];
  // With TLS, a browser accepts only the names in the certificate.
  const hosts = tls === undefined ? names.map((name) => name.toLowerCase()) : 'any';
  return { kind: 'tcp', address, tls, hosts } as const;
}

function unixOf(block: ConfigBlock, address: string | undefined) {
  if (address === undefined)
    block.fault("the listener has no address: set it to the socket's path");
  block.flag('tls_disable');
  return {
    kind: 'unix',
    hosts: 'any',
    path: address ?? '',
    mode: block.mode('socket_mode'),
    uid: ownerIn(block, 'socket_user', 'uid'),
    gid: ownerIn(block, 'socket_group', 'gid'),
  } as const;
}
