import { hasCode, type Payload, sleep, systemClock } from '../../../lib/index.ts';
import { type AzureCredentials, azureToken } from '../../../outbound/azure/index.ts';
import { type ProofContext, wrongCredentials } from '../../../vault/index.ts';
import { type Cloud, requestCloud } from '../outside/request-cloud.ts';
import { type AzureConfig, cloudOf, pauseAfter } from './config.ts';
import { unavailable } from './unavailable.ts';

/**
 * Reads an Azure resource. Returns undefined if it does not exist.
 * @param permission the permission that the vault's own identity needs for this.
 */
export type AzureClient = (path: string, permission: string) => Promise<Payload | undefined>;

/** The limit of all pauses between retries. A login is aborted after 15 seconds. */
const PAUSED_MS_MAX = 12_000;
const azure: Cloud = { name: 'Azure', principal: 'identity', unavailable };

/** Returns a client for Azure Resource Manager with the vault's own identity; undefined if none is configured. */
export function azureClient(
  config: AzureConfig,
  { nowMs, mount, signal, log }: Pick<ProofContext, 'nowMs' | 'mount' | 'signal' | 'log'>,
): AzureClient | undefined {
  const { tenantId, clientId, clientSecret, useManagedIdentity } = config;
  if (clientSecret === '' && !useManagedIdentity) return undefined;
  const { authority, management } = cloudOf(config);
  const credentials: AzureCredentials = useManagedIdentity
    ? { kind: 'managed-identity', clientId }
    : { kind: 'client-secret', tenantId, clientId, clientSecret, authority };
  // Tokens are for the cloud's own address, even if it is reached at another one.
  const resource = cloudOf({ ...config, customEndpoint: {} }).management;
  const reach = mount.egress.reachOfCloud(Object.values(config.customEndpoint));
  const read: AzureClient = async (path, permission) => {
    const { token } = await azureToken(credentials, resource, { nowMs, reach }).catch(
      (error: unknown) => {
        log.warn(
          { error: String(error) },
          "Cannot get an access token for the vault's own Azure identity",
        );
        throw hasCode(error, 'account.refused')
          ? wrongCredentials("Azure rejected the credentials in the method's configuration")
          : unavailable();
      },
    );
    const url = new URL(`${management}${path}`);
    const request = { headers: { authorization: `Bearer ${token}` }, permission, reach };
    return await requestCloud(azure, url, request, { signal, log });
  };
  return async (path, permission) => {
    let pausedMs = 0;
    for (let failures = 1; ; failures++) {
      try {
        return await read(path, permission);
      } catch (error) {
        const pauseMs = hasCode(error, 'auth.wrong-credentials')
          ? undefined
          : pauseAfter(failures, config);
        if (pauseMs === undefined || pausedMs + pauseMs > PAUSED_MS_MAX) throw error;
        pausedMs += pauseMs;
        await sleep(systemClock, pauseMs, signal);
        signal.throwIfAborted();
      }
    }
  };
}
