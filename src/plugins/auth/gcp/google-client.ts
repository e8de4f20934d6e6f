import { hasCode, type Payload, type Reach } from '../../../lib/index.ts';
import {
  type GoogleCredentials,
  googleKeyIn,
  googleToken,
} from '../../../outbound/google/index.ts';
import { type ProofContext, wrongCredentials } from '../../../vault/index.ts';
import { type Cloud, requestCloud } from '../outside/request-cloud.ts';
import { type GcpConfig, serverOf } from './config.ts';
import { unavailable } from './unavailable.ts';

export interface GoogleRequest {
  readonly server: Parameters<typeof serverOf>[1];
  /** The request's path, beginning with "/". */
  readonly path: string;
  /** If there is a body, the request is a POST. */
  readonly body?: object;
  /** The permission that the vault's own account needs. */
  readonly permission: string;
}

/** Sends a request to one of Google's APIs. Returns undefined if the resource does not exist. */
export type GoogleClient = (request: GoogleRequest) => Promise<Payload | undefined>;

const SCOPES = ['https://www.googleapis.com/auth/cloud-platform'];
const google: Cloud = { name: 'Google', principal: 'account', unavailable };

/** Returns a client for Google's APIs with the vault's own account; undefined if none is configured. */
export function googleClient(
  config: GcpConfig,
  { nowMs, mount, signal, log }: Pick<ProofContext, 'nowMs' | 'mount' | 'signal' | 'log'>,
): GoogleClient | undefined {
  const { credentials: json, useInstanceIdentity } = config;
  if (json === '' && !useInstanceIdentity) return undefined;
  const credentials: GoogleCredentials = json === '' ? { kind: 'instance' } : googleKeyIn(json);
  const issuer = credentials.kind === 'key' ? [credentials.tokenUri] : [];
  const reach = mount.egress.reachOfCloud([...issuer, ...Object.values(config.customEndpoint)]);
  return async ({ server, path, body, permission }) => {
    const { token } = await tokenFor(credentials, { nowMs, reach, log });
    const url = new URL(`${serverOf(config, server)}${path}`);
    const request = {
      method: body === undefined ? 'GET' : 'POST',
      headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
      permission,
      reach,
    } as const;
    return await requestCloud(google, url, request, { signal, log });
  };
}

async function tokenFor(
  credentials: GoogleCredentials,
  { nowMs, reach, log }: Pick<ProofContext, 'nowMs' | 'log'> & { readonly reach: Reach },
) {
  try {
    return await googleToken(credentials, SCOPES, { nowMs, reach });
  } catch (error) {
    log.warn(
      { error: String(error) },
      "Cannot get an access token for the vault's own Google service account",
    );
    throw hasCode(error, 'account.refused')
      ? wrongCredentials("Google rejected the credentials in the method's configuration")
      : unavailable();
  }
}
