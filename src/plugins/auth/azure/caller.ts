import type { JWTPayload } from 'jose';
import { claimInside, claimsIn } from '../../../formats/claims/index.ts';
import { type ProofContext, wrongCredentials } from '../../../vault/index.ts';
import { verifiedClaims } from '../jwt/verify.ts';
import type { AzureConfig } from './config.ts';
import type { TenantKeys } from './tenant-keys.ts';
import { unavailable } from './unavailable.ts';

/** The resource that uses a managed identity, such as a virtual machine. */
export interface Resource {
  /** The resource id, as Azure spells it. */
  readonly id: string;
  readonly subscription: string;
  readonly group: string;
  /** The resource type in lower case, such as "microsoft.compute/virtualmachines". */
  readonly type: string;
  readonly name: string;
}

export interface Caller {
  /** Id of the service principal. */
  readonly objectId: string;
  readonly applicationId: string;
  /** The caller's groups; undefined if the token doesn't list them. */
  readonly groups?: readonly string[] | undefined;
  readonly resource?: Resource | undefined;
}

const RESOURCE =
  /^\/subscriptions\/([^/?#]+)\/resourcegroups\/([^/?#]+)\/providers\/([^/?#]+\/[^/?#]+)\/([^/?#]+)/i;
const IDENTITY = 'microsoft.managedidentity/userassignedidentities';
const SKEW_SECONDS = 60;

/**
 * Verifies a token that Microsoft Entra ID has issued for the vault.
 * @throws StrongroomError `auth.wrong-credentials`, `azure.unavailable`
 */
export async function callerOf(
  tenants: TenantKeys,
  { nowMs, log, mount }: Pick<ProofContext, 'nowMs' | 'log' | 'mount'>,
  config: AzureConfig,
  jwt: string,
): Promise<Caller> {
  const { resource } = config;
  const unverified = claimsIn(jwt);
  if (unverified === undefined) throw wrongCredentials('The token is not a valid JWT');
  const keysOf = (isMissing: boolean) =>
    tenants
      .keysOf(mount.egress, config, unverified['ver'] === '2.0', nowMs, isMissing)
      .catch((error: unknown) => {
        log.warn({ mount: mount.path, error: String(error) }, 'Azure publishes no usable keys');
        throw unavailable();
      });
  const { claims } = await verifiedClaims(jwt, keysOf, (keys) => ({
    algorithms: ['RS256'],
    requiredClaims: ['exp'],
    currentDate: new Date(nowMs),
    clockTolerance: SKEW_SECONDS,
    issuer: keys.issuer?.issuer ?? [],
    // Tokens for a URI may end with "/", depending on how they were requested.
    audience: [resource.replace(/\/$/, ''), `${resource.replace(/\/$/, '')}/`],
  }));
  const objectId = claims['oid'];
  if (typeof objectId !== 'string' || objectId === '')
    throw wrongCredentials('The token names no service principal (oid)');
  // From 200 groups on, Entra only says where they are. A login without them would escape policies that deny access.
  const hasMore = claimInside(claims, ['_claim_names', 'groups']) ?? claims['hasgroups'];
  if (claims['groups'] === undefined && hasMore)
    throw wrongCredentials('The caller is in more groups than fit into the token');
  const { groups } = claims;
  return {
    objectId,
    applicationId: textOf(claims['appid'] ?? claims['azp']),
    groups: Array.isArray(groups) ? groups.map(String) : undefined,
    resource: resourceIn(claims),
  };
}

/**
 * `xms_az_rid` is the resource that uses an identity. Without it, `xms_mirid` is that resource, unless the identity is a
 * resource itself, which can be assigned to many.
 */
function resourceIn(claims: JWTPayload): Resource | undefined {
  const claimed = textOf(claims['xms_az_rid'] ?? claims['xms_mirid']);
  const [id = '', subscription = '', group = '', type = '', name = ''] =
    RESOURCE.exec(claimed) ?? [];
  if (name === '' || type.toLowerCase() === IDENTITY) return undefined;
  return { id, subscription, group, type: type.toLowerCase(), name };
}

function textOf(claim: unknown): string {
  return typeof claim === 'string' ? claim : '';
}
