import { DeliveryReports } from '../../../client/index.ts';
import { requireResponse, type VaultHttp } from '../../../client/vault-http/index.ts';
import type { Clock, Random } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import type { LoginSession } from '../../login/index.ts';
import type { AgentCache } from '../cache/agent-cache.ts';
import { CachedResponses } from '../cache/cached-responses.ts';
import type { FollowedChanges } from '../changes/followed-changes.ts';
import type { AgentConfig } from '../config/agent-config.ts';
import type { StaleMonitor } from '../reads/stale-monitor.ts';
import { listen } from './listen.ts';
import { Proxy } from './proxy.ts';
import { ResponseCache } from './response-cache.ts';

export interface ListenersOptions {
  readonly http: VaultHttp;
  readonly session: LoginSession | undefined;
  readonly changes: FollowedChanges | undefined;
  readonly diskCache: AgentCache | undefined;
  readonly stale: StaleMonitor;
  readonly quit: () => void;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

/** Answers local programs until it is disposed of. @throws StrongroomError if an address is in use. */
export async function startListeners(
  { listeners, proxy, connection: { addresses, namespace } }: AgentConfig,
  options: ListenersOptions,
): Promise<AsyncDisposable> {
  const config = proxy ?? { ownToken: 'never', hasCache: false };
  const { http, session, clock } = options;
  const diskCache = options.diskCache && new CachedResponses(options.diskCache);
  const reports =
    session === undefined || !config.hasCache
      ? undefined
      : deliveryReports(http, () => session.current?.token, clock);
  const cache = config.hasCache
    ? new ResponseCache({ ...options, diskCache, reports, namespace })
    : undefined;
  session?.onLogin((login, previous) => previous && cache?.replaceToken(previous, login.token));
  const vaultAddress = addresses.find((address) => /^https?:/i.test(address));
  const responses = new Proxy({ ...options, vaultAddress, config, cache });
  const open: AsyncDisposable[] = [];
  const close = async () => {
    cache?.close();
    await reports?.close();
    await Promise.all(open.map((asyncDisposable) => asyncDisposable[Symbol.asyncDispose]()));
  };
  try {
    for (const listener of listeners)
      open.push(await listen(listener, responses.server(listener), options));
  } catch (error) {
    await close();
    throw error;
  }
  return { [Symbol.asyncDispose]: close };
}

/**
 * Reports to the vault which programs received a version of a secret from the cache, so that `strongroom drift` lists
 * them. The vault already knows about the requests that it has answered itself.
 */
function deliveryReports(
  http: VaultHttp,
  token: () => string | undefined,
  clock: Clock,
): DeliveryReports {
  const client = {
    async call(_: string, body: Readonly<Record<string, unknown>>) {
      const response = await http.send({ method: 'POST', path: 'sys/drift', body, token: token() });
      requireResponse(response, 'Cannot report which program has which version');
      return {};
    },
  };
  return new DeliveryReports(client, { clock });
}
