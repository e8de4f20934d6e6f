import { type Clock, type Reach, StrongroomError } from '../../../lib/index.ts';
import {
  type AwsCredentials,
  type AwsEndpoint,
  AwsError,
  assumeWithToken,
  CREDENTIAL_SOURCES,
  callQueryService,
  endpointOf,
  GLOBAL_STS,
  iamOf,
  nodeCredentials,
  partitionOf,
  type QueryResponse,
} from '../../../outbound/aws/index.ts';
import { requireGone, serverRefused, serverUnreachable } from '../../account-rotation/index.ts';
import type { AwsRoot } from './records.ts';
import { RETRIES_BY_DEFAULT } from './root-fields.ts';

/** The most items that are read from a list of IAM. An account has at most 5,000 users, unless AWS raises the quota. */
const LISTED_MAX = 50_000;

type Fields = Readonly<Record<string, string>>;

/** The dependencies that the clients of all AWS accounts share. */
export interface AwsDeps {
  readonly clock: Clock;
  /** The environment variables in which the node's AWS identity is found. */
  readonly environment: Readonly<Record<string, string | undefined>>;
}

type AccountDeps = AwsDeps & { readonly reach: Reach };

/** The error codes with which AWS rejects an access key itself, as opposed to the requested action. */
const UNKNOWN_KEY: ReadonlySet<string> = new Set([
  'InvalidClientTokenId',
  'SignatureDoesNotMatch',
  'AuthFailure',
  'InvalidAccessKeyId',
  'UnrecognizedClientException',
]);

/** Signs an identity token of the mount. */
export type MountTokens = (audience: string, ttlMs: number, nowMs: number) => Promise<string>;

const TOKEN_MS = 3_600_000;
const ASSUME_MS_MAX = 10_000;

/** A client for IAM and STS of one AWS account, with the rights of the vault's user. */
export class AwsAccount {
  readonly #deps: AccountDeps;
  readonly #root: AwsRoot;
  readonly #own: () => Promise<AwsCredentials>;

  /** Without an access key, the client assumes the role that trusts `tokens`, or uses the node's identity. */
  constructor(
    deps: AccountDeps,
    root: AwsRoot,
    key: AwsCredentials | undefined,
    tokens?: MountTokens,
  ) {
    this.#deps = deps;
    this.#root = root;
    let session: Promise<AwsCredentials> | undefined;
    this.#own = () => {
      if (key !== undefined) return Promise.resolve(key);
      if (tokens === undefined) return this.#identityOfNode();
      session ??= this.#federated(tokens);
      return session;
    };
  }

  /** Exchanges an identity token of the mount for temporary credentials of the AWS role that trusts it. */
  async #federated(tokens: MountTokens): Promise<AwsCredentials> {
    const {
      roleArn: role,
      identityTokenAudience: audience,
      identityTokenTtlMs: ttlMs,
    } = this.#root;
    const { clock, reach } = this.#deps;
    const token = await tokens(audience, ttlMs || TOKEN_MS, clock.wallMs());
    const what = 'Cannot call sts:AssumeRoleWithWebIdentity in AWS';
    const found = await assumeWithToken(
      stsAt(this.#root).url,
      { role, token, sessionName: 'strongroom' },
      { signal: AbortSignal.timeout(ASSUME_MS_MAX), clock, reach },
    ).catch((error: unknown) => {
      throw error instanceof AwsError ? serverUnreachable(what, error.message) : error;
    });
    if (typeof found !== 'string') return found;
    const hint =
      'the role must trust the identity provider of the vault, for this audience and subject';
    throw serverRefused(what, found, hint);
  }

  async #identityOfNode(): Promise<AwsCredentials> {
    const source = CREDENTIAL_SOURCES.find(
      (candidate) => candidate === this.#root.credentialSource,
    );
    try {
      return await nodeCredentials(this.#deps.reach, this.#deps.environment, source);
    } catch (cause) {
      throw new StrongroomError(
        'account.refused',
        'The vault has no credentials for AWS: set access_key and secret_key in config/root, or run its nodes with a role',
        { cause },
      );
    }
  }

  /**
   * Calls an action of IAM.
   * @param fields the parameters of the action. Those that are "" are left out.
   * @param options.once the action creates something each time that it runs.
   * @throws StrongroomError `account.refused` with the code in its details, `account.server-unreachable`
   */
  async iam(
    action: string,
    fields: Fields,
    signal: AbortSignal,
    options: { readonly once?: boolean } = {},
  ): Promise<QueryResponse> {
    return await this.#send('iam', action, fields, signal, await this.#own(), options.once);
  }

  /** Collects the texts at a path from all pages of an IAM list. AWS may return pages shorter than their limit. */
  async list(
    action: string,
    fields: Fields,
    path: string,
    signal: AbortSignal,
  ): Promise<readonly string[]> {
    const found: string[] = [];
    const result = `${action}Response/${action}Result`;
    for (let marker = ''; found.length < LISTED_MAX; ) {
      const response = await this.iam(action, { ...fields, Marker: marker }, signal);
      found.push(...response.textsAt(`${result}/${path}`));
      marker = response.textAt(`${result}/Marker`) ?? '';
      if (response.textAt(`${result}/IsTruncated`) !== 'true' || marker === '') return found;
    }
    return found;
  }

  /** Waits until IAM shows a removal. @throws StrongroomError `account.refused` */
  async requireGone(
    what: string,
    isThere: () => Promise<boolean>,
    signal: AbortSignal,
  ): Promise<void> {
    const check = async () => (await unlessAbsent(isThere())) === true;
    await requireGone(what, check, { clock: this.#deps.clock, signal });
  }

  async sts(action: string, fields: Fields, signal: AbortSignal): Promise<QueryResponse> {
    return await this.#send('sts', action, fields, signal, await this.#own());
  }

  /** Returns the ARN of an access key's owner; undefined if AWS doesn't know the key. This call needs no permission. */
  async whoHas(key: AwsCredentials | undefined, signal: AbortSignal): Promise<string | undefined> {
    try {
      const own = key ?? (await this.#own());
      const response = await this.#send('sts', 'GetCallerIdentity', {}, signal, own);
      return textIn(response, 'GetCallerIdentity', 'Arn');
    } catch (error) {
      if (UNKNOWN_KEY.has(codeOf(error))) return undefined;
      throw error;
    }
  }

  async #send(
    service: 'iam' | 'sts',
    action: string,
    fields: Fields,
    signal: AbortSignal,
    credentials: AwsCredentials,
    isOnce = false,
  ): Promise<QueryResponse> {
    const { maxRetries } = this.#root;
    const parameters = Object.fromEntries(
      Object.entries(fields).filter(([, value]) => value !== ''),
    );
    try {
      return await callQueryService(service, action, parameters, {
        credentials,
        endpoint: service === 'iam' ? iamAt(this.#root) : stsAt(this.#root),
        signal,
        clock: this.#deps.clock,
        retries: maxRetries === RETRIES_BY_DEFAULT ? undefined : maxRetries,
        isRepeatable: !isOnce,
        reach: this.#deps.reach,
      });
    } catch (error) {
      if (!(error instanceof AwsError)) throw error;
      const what = `Cannot call ${service}:${action} in AWS`;
      if (!error.isRefusal) throw serverUnreachable(what, error.message);
      throw serverRefused(
        what,
        error.code || String(error.status),
        hintFor(error.code, `${service}:${action}`),
      );
    }
  }
}

function hintFor(code: string, action: string): string | undefined {
  if (UNKNOWN_KEY.has(code))
    return "AWS does not recognise the vault's key: write config/root again";
  if (code === 'DeleteConflict')
    return "the user has a password, an MFA device or another credential that the vault's key may not delete";
  if (code === 'ValidationError')
    return 'the TTL, name or policy is invalid; also check the maximum session duration of the AWS role';
  if (!code.startsWith('AccessDenied')) return undefined;
  const trust = action === 'sts:AssumeRole' ? ', and the role must trust it' : '';
  return `the vault's key needs the permission ${action}${trust}`;
}

/** Returns AWS's error code of a refusal; "" for other errors. */
export function codeOf(error: unknown): string {
  const { code, details } = (error ?? {}) as {
    readonly code?: unknown;
    readonly details?: Readonly<Record<string, unknown>>;
  };
  const refusal = details?.['code'];
  return code === 'account.refused' && typeof refusal === 'string' ? refusal : '';
}

/** Awaits a request. @returns undefined if IAM says that its object doesn't exist. */
export async function unlessAbsent<T>(work: Promise<T>): Promise<T | undefined> {
  try {
    return await work;
  } catch (error) {
    if (codeOf(error).startsWith('NoSuchEntity')) return undefined;
    throw error;
  }
}

/** Returns a text that AWS's response must contain. @throws StrongroomError `account.server-unreachable` */
export function textIn(response: QueryResponse, action: string, path: string): string {
  const text = response.textAt(`${action}Response/${action}Result/${path}`);
  if (text !== undefined) return text;
  throw serverUnreachable(`Cannot use the response to ${action}`, 'it does not come from AWS');
}

/** Returns the IAM endpoint for a configuration. All regions of a partition share one. */
export function iamAt({
  iamEndpoint,
  region,
  stsRegion,
}: Pick<AwsRoot, 'iamEndpoint' | 'region' | 'stsRegion'>): AwsEndpoint {
  const defaultEndpoint = iamOf(partitionOf(region || stsRegion));
  return {
    region: defaultEndpoint?.region ?? GLOBAL_STS.region,
    url: iamEndpoint || (defaultEndpoint?.url ?? ''),
  };
}

export function stsAt({
  stsEndpoint,
  region,
  stsRegion,
}: Pick<AwsRoot, 'stsEndpoint' | 'region' | 'stsRegion'>): AwsEndpoint {
  const own = endpointOf('sts', stsRegion || region) ?? GLOBAL_STS;
  return stsEndpoint === '' ? own : { url: stsEndpoint, region: stsRegion || region || own.region };
}
