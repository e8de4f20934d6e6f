import { type Payload, parseIds, type StrongroomError, utf8Text } from '../../../lib/index.ts';
import { type OutsideRequest, sendOutside } from '../../../outbound/egress/index.ts';
import { type ProofContext, wrongCredentials } from '../../../vault/index.ts';

const RESPONSE_MS_MAX = 5_000;

/** A cloud whose API the vault calls to check a login. */
export interface Cloud {
  readonly name: string;
  /** The cloud's word for the vault's own principal, such as "account". */
  readonly principal: string;
  unavailable(): StrongroomError;
}

/**
 * Calls a cloud's API during a login. Returns undefined if the resource does not exist.
 * @param request.permission the permission that the vault's own principal needs, for the error message.
 */
export async function requestCloud(
  cloud: Cloud,
  url: URL,
  { permission, ...request }: Omit<OutsideRequest, 'signal'> & { readonly permission: string },
  { signal, log }: Pick<ProofContext, 'signal' | 'log'>,
): Promise<Payload | undefined> {
  let status = 0;
  let why: string;
  try {
    const limit = AbortSignal.any([signal, AbortSignal.timeout(RESPONSE_MS_MAX)]);
    const response = await sendOutside(url, { ...request, signal: limit });
    status = response.status;
    if (status === 404) return undefined;
    if (status === 200) return parseIds(utf8Text(response.bytes)) as Payload;
    why = `status ${status}`;
  } catch (error) {
    why = String(error);
  }
  if (status === 401 || status === 403)
    throw wrongCredentials(
      `${cloud.name} rejected the vault's own ${cloud.principal} (status ${status}): it needs the permission ${permission}`,
    );
  log.warn({ host: url.host, error: why }, `${cloud.name} is unreachable`);
  throw cloud.unavailable();
}
