import { jwtVerify } from 'jose';
import { claimsIn, claimValues } from '../../../formats/claims/index.ts';
import type { Payload } from '../../../lib/index.ts';
import { isOwnCluster, ofPod, safeAddress } from '../../../outbound/egress/index.ts';
import {
  type Egress,
  type ProofContext,
  pluginError,
  wrongCredentials,
} from '../../../vault/index.ts';
import { isJoseError } from '../outside/jose-errors.ts';
import { keysOfPem } from '../outside/pem-keys.ts';
import { type JsonResponse, requestJson } from '../outside/request-json.ts';
import type { KubernetesConfig } from './config.ts';
import type { Labels } from './namespace-selector.ts';

const SKEW_SECONDS = 60;
/** The accepted algorithms. All are asymmetric, as anybody who verifies a shared secret could sign (RFC 8725 3.2). */
const ALGORITHMS = ['RS256', 'RS384', 'RS512', 'ES256', 'ES384', 'ES512'];

export interface ServiceAccount {
  readonly name: string;
  readonly namespace: string;
  /** An id that changes if the account is deleted and created again. */
  readonly uid: string;
}

/**
 * Verifies a token with the cluster, and returns its service account. The API server rejects tokens of deleted accounts
 * and pods. If only the cluster's keys are configured, a token is valid until it expires.
 *
 * @param audiences the token must name one of them; none: that of the API server.
 * @throws StrongroomError `auth.wrong-credentials`, `kubernetes.unavailable`
 */
export async function accountOf(
  c: Pick<ProofContext, 'nowMs' | 'signal' | 'log' | 'mount'>,
  config: KubernetesConfig,
  token: string,
  audiences: readonly string[],
): Promise<ServiceAccount> {
  const signed =
    config.pemKeys.length === 0 ? undefined : await verifyWithKeys(c, config, token, audiences);
  if (config.kubernetesHost === '') {
    if (signed !== undefined) return signed;
    throw wrongCredentials(
      'The auth method has neither keys nor an API server to verify the token with',
    );
  }
  const account = await reviewed(c, config, token, audiences);
  if (signed !== undefined && signed.uid !== account.uid)
    throw wrongCredentials('The account was created again after the token was signed');
  return account;
}

/** The audiences that a token names. The signature is not checked. */
export function audiencesOf(token: string): readonly string[] {
  return claimValues(claimsIn(token)?.['aud']).filter((audience) => typeof audience === 'string');
}

/** Builds the error for a token whose audience the role lacks, the most common reason why pods are rejected. */
function wrongAudience(token: string, audiences: readonly string[]): string {
  const wanted = audiences.length === 0 ? 'the API server' : audiences.join();
  const named = audiencesOf(token).join().slice(0, 256);
  return named === ''
    ? `or it is not for ${wanted}`
    : `or it is not for ${wanted}: its audience is "${named}", which you can set as the role's "audience"`;
}

/** Verifies a token with the cluster's public keys. */
async function verifyWithKeys(
  { nowMs }: Pick<ProofContext, 'nowMs'>,
  { pemKeys, issuer, disableIssValidation, kubernetesHost }: KubernetesConfig,
  token: string,
  audiences: readonly string[],
): Promise<ServiceAccount> {
  // Without an API server, nothing else would notice that the token is for another service.
  if (audiences.length === 0 && kubernetesHost === '')
    throw wrongCredentials(
      'The role names no audience, which is required if only keys are configured',
    );
  const options = {
    algorithms: ALGORITHMS,
    currentDate: new Date(nowMs),
    clockTolerance: SKEW_SECONDS,
    requiredClaims: ['exp', 'sub'],
    ...(issuer === '' || disableIssValidation === true ? {} : { issuer }),
    ...(audiences.length === 0 ? {} : { audience: [...audiences] }),
  };
  for (const pem of pemKeys) {
    try {
      const { payload } = await jwtVerify(token, keysOfPem([pem]), options);
      const { serviceaccount, namespace } = objectIn(payload['kubernetes.io']);
      const { name, uid } = objectIn(serviceaccount);
      const account = accountFrom(
        `system:serviceaccount:${String(namespace)}:${String(name)}`,
        uid,
      );
      if (account !== undefined && payload.sub === userOf(account)) return account;
    } catch (error) {
      if (!isJoseError(error)) throw error;
    }
  }
  throw wrongCredentials(
    `None of the keys has signed the token, it has expired, ${wrongAudience(token, audiences)}`,
  );
}

/** Whether a namespace has all of these labels now. @throws StrongroomError `kubernetes.unavailable` */
export async function hasLabels(
  c: Pick<ProofContext, 'signal' | 'log' | 'mount'>,
  config: KubernetesConfig,
  token: string,
  namespace: string,
  wanted: Labels,
): Promise<boolean> {
  if (config.kubernetesHost === '')
    throw wrongCredentials('The role has a namespace selector, which needs kubernetes_host');
  const request = {
    path: `api/v1/namespaces/${namespace}`,
    signal: c.signal,
    egress: c.mount.egress,
  };
  const found = await requestApi(config, token, request).catch(() => undefined);
  const status = found?.answer.status;
  if (status === 404) return false;
  if (status === 401 || status === 403)
    throw wrongCredentials('The namespace selector needs the permission to get namespaces');
  if (status !== 200) {
    c.log.warn({ mount: c.mount.path, status }, 'The API server does not show namespaces');
    throw unavailable();
  }
  const labels = objectIn(objectIn(found?.answer.json?.['metadata'])['labels']);
  return Object.entries(wanted).every(([name, value]) => labels[name] === value);
}

interface ApiRequest {
  readonly path: string;
  readonly body?: string;
  readonly signal: AbortSignal;
  readonly egress: Egress;
}

interface ApiResponse {
  readonly answer: JsonResponse;
  /** Whether the token that logs in had to authenticate the request. */
  readonly isOwnReviewer: boolean;
  readonly isFallback: boolean;
}

/** Sends a token to the API server (TokenReview). @throws Error without a response */
export function requestReview(
  config: KubernetesConfig,
  token: string,
  audiences: readonly string[],
  sender: Pick<ApiRequest, 'signal' | 'egress'>,
): Promise<ApiResponse> {
  const body = JSON.stringify({
    apiVersion: 'authentication.k8s.io/v1',
    kind: 'TokenReview',
    spec: { token, ...(audiences.length === 0 ? {} : { audiences }) },
  });
  const path = 'apis/authentication.k8s.io/v1/tokenreviews';
  return requestApi(config, token, { path, body, ...sender });
}

/** Calls the API server as the reviewer, or else with the token that logs in. @throws Error without a response */
async function requestApi(
  config: KubernetesConfig,
  token: string,
  { path, body, signal, egress }: ApiRequest,
): Promise<ApiResponse> {
  const address = safeAddress(`${config.kubernetesHost.replace(/\/$/, '')}/${path}`);
  if (address === undefined) throw new Error('The address does not use TLS');
  const reach = egress.reach(config, [config.kubernetesHost]);
  // The node's own token only goes to its own cluster, or whoever writes the configuration could steal it.
  const isOwn = !config.disableLocalCaJwt && isOwnCluster(config.kubernetesHost, reach.isUnlimited);
  const [ca, own] = isOwn ? await Promise.all(['ca.crt', 'token'].map((file) => ofPod(file))) : [];
  const askAs = async (reviewer: string) => ({
    isOwnReviewer: reviewer === token,
    isFallback: reviewer === token && !config.tokenReviewerJwt && Boolean(own),
    answer: await requestJson(address, {
      ...(body === undefined ? {} : { method: 'POST', body }),
      headers: { authorization: `Bearer ${reviewer}`, 'content-type': 'application/json' },
      ca: config.kubernetesCaCert || ca,
      reach,
      signal,
    }),
  });
  if (config.tokenReviewerJwt || !own) return await askAs(config.tokenReviewerJwt || token);
  // The node's own account may lack the permission, which the token's account can have.
  const first = await askAs(own);
  return first.answer.status === 403 ? await askAs(token) : first;
}

/** Verifies a token with the API server. The result is never cached. */
async function reviewed(
  c: Pick<ProofContext, 'signal' | 'log' | 'mount'>,
  config: KubernetesConfig,
  token: string,
  audiences: readonly string[],
): Promise<ServiceAccount> {
  const { answer, isOwnReviewer, isFallback } = await requestReview(config, token, audiences, {
    signal: c.signal,
    egress: c.mount.egress,
  }).catch((error: unknown) => {
    c.log.warn({ mount: c.mount.path, error: String(error) }, 'The API server is unreachable');
    throw unavailable();
  });
  // The request was authenticated with the token itself, so the cluster does not accept it.
  if (answer.status === 401 && isOwnReviewer) {
    if (isFallback)
      c.log.warn(
        { mount: c.mount.path },
        "The node's account may not review tokens: bind it to system:auth-delegator",
      );
    throw wrongCredentials('The API server does not recognise the token');
  }
  if (answer.status !== 200 && answer.status !== 201) {
    c.log.warn(
      { mount: c.mount.path, status: answer.status },
      'The API server does not review tokens',
    );
    throw unavailable();
  }
  const { authenticated, error, user, audiences: accepted } = objectIn(answer.json?.['status']);
  const isForUs =
    audiences.length === 0 ||
    (Array.isArray(accepted) && audiences.some((audience) => accepted.includes(audience)));
  const { username, uid } = objectIn(user);
  const account = accountFrom(username, uid);
  const isKnown = authenticated === true && (error === undefined || error === '') && isForUs;
  if (!isKnown || account === undefined)
    throw wrongCredentials(`The API server rejects the token, ${wrongAudience(token, audiences)}`);
  return account;
}

function accountFrom(username: unknown, uid: unknown): ServiceAccount | undefined {
  const [, namespace, name] =
    /^system:serviceaccount:([a-z0-9.-]+):([a-z0-9.-]+)$/.exec(String(username)) ?? [];
  if (namespace === undefined || name === undefined) return undefined;
  return typeof uid === 'string' && uid !== '' ? { namespace, name, uid } : undefined;
}

function userOf({ namespace, name }: ServiceAccount): string {
  return `system:serviceaccount:${namespace}:${name}`;
}

function objectIn(value: unknown): Payload {
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {};
}

function unavailable() {
  return pluginError(
    'kubernetes.unavailable',
    'Cannot verify the login: the cluster API server does not review tokens for this vault',
  );
}
