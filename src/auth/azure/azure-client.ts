import { type AzureCredentials, azureToken } from '../../azure/index.ts';
import { sendOutside } from '../../egress/index.ts';
import { hasCode, utf8Text } from '../../lib/index.ts';
import { type ProofContext, wrongCredentials } from '../../vault/index.ts';
import { type AzureConfig, cloudOf } from './config.ts';
import { unavailable } from './unavailable.ts';

type Json = Readonly<Record<string, unknown>>;

/**
 * Reads an Azure resource. Returns undefined if it does not exist.
 * @param permission the permission that the vault's own identity needs for this.
 */
export type AzureClient = (path: string, permission: string) => Promise<Json | undefined>;

const ANSWER_MS_MAX = 5_000;

/** Returns a client for Azure Resource Manager with the vault's own identity; undefined if none is configured. */
export function azureClient(
  config: AzureConfig,
  { nowMs, signal, log }: Pick<ProofContext, 'nowMs' | 'signal' | 'log'>,
): AzureClient | undefined {
  const { tenantId, clientId, clientSecret, useManagedIdentity } = config;
  if (clientSecret === '' && !useManagedIdentity) return undefined;
  const { authority, management } = cloudOf(config);
  const credentials: AzureCredentials = useManagedIdentity
    ? { kind: 'managed-identity', clientId }
    : { kind: 'client-secret', tenantId, clientId, clientSecret, authority };
  // Tokens are for the cloud's own address, even if it is reached at another one.
  const resource = cloudOf({ ...config, customEndpoint: {} }).management;
  return async (path, permission) => {
    const { token } = await azureToken(credentials, resource, { nowMs }).catch((error: unknown) => {
      log.warn({ error: String(error) }, "The vault's own identity for Azure gets no access token");
      throw hasCode(error, 'account.refused')
        ? wrongCredentials("Azure refuses the credentials in the method's configuration")
        : unavailable();
    });
    const url = new URL(`${management}${path}`);
    let why: string;
    try {
      const { status, bytes } = await sendOutside(url, {
        headers: { authorization: `Bearer ${token}` },
        signal: AbortSignal.any([signal, AbortSignal.timeout(ANSWER_MS_MAX)]),
      });
      if (status === 404) return undefined;
      if (status === 401 || status === 403)
        throw wrongCredentials(
          `Azure refuses the vault's own identity (status ${status}): it needs the permission ${permission}`,
        );
      if (status === 200) return JSON.parse(utf8Text(bytes)) as Json;
      why = `status ${status}`;
    } catch (error) {
      if (hasCode(error, 'auth.wrong-credentials')) throw error;
      why = String(error);
    }
    log.warn({ host: url.host, error: why }, 'Azure does not answer');
    throw unavailable();
  };
}
