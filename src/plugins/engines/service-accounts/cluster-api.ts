import {
  invalidRequest,
  type Payload,
  podApiServer,
  type Reach,
  utf8Text,
  whyNoResponse,
} from '../../../lib/index.ts';
import { isOwnCluster, ofPod, sendOutside } from '../../../outbound/egress/index.ts';
import type { Egress } from '../../../vault/index.ts';
import { serverRefused, serverUnreachable } from '../../account-rotation/index.ts';
import type { ClusterConfig } from './clusters.ts';

const HINTS: Readonly<Record<number, string>> = {
  401: 'the token of the configuration is no longer valid',
  403: "the token's service account lacks this permission, or would grant permissions that it does not have",
  404: 'there is no such namespace or account',
  409: 'an object with this name already exists',
  422: "it rejects the role's settings as invalid",
};

/** A client for the API server of a cluster. */
export class ClusterApi {
  readonly #host: string;
  readonly #ca: string | undefined;
  readonly #token: string;
  readonly #reach: Reach;

  private constructor(host: string, ca: string | undefined, token: string, reach: Reach) {
    this.#host = host;
    this.#ca = ca;
    this.#token = token;
    this.#reach = reach;
  }

  /**
   * Creates a client for a configured cluster.
   * @throws StrongroomError `request.invalid` if no address is configured and the vault does not run in a pod.
   */
  static async of(config: ClusterConfig, egress: Egress): Promise<ClusterApi> {
    const { isOutsideOnly, serviceAccountJwt } = config;
    if (serviceAccountJwt === '')
      egress.requireIdentity('kubernetes', { instead: 'service_account_jwt' });
    const host = config.kubernetesHost || podApiServer();
    if (host === undefined)
      throw invalidRequest(
        'kubernetes_host is not set, and the vault does not run in a cluster that it could use instead',
      );
    const reach = egress.reach({ isOutsideOnly }, [host]);
    // The pod's own token is only sent to its own cluster, because a user with the right to configure the mount could
    // otherwise steal it.
    const isOwn = !config.disableLocalCaJwt && isOwnCluster(host, reach.isUnlimited);
    const [ca, token] = isOwn
      ? await Promise.all(['ca.crt', 'token'].map((file) => ofPod(file)))
      : [];
    const bearer = serviceAccountJwt || token;
    if (bearer === undefined)
      throw invalidRequest('service_account_jwt is not set, and the pod has none for this address');
    return new ClusterApi(
      host.replace(/\/$/, ''),
      config.kubernetesCaCert || ca,
      bearer.trim(),
      reach,
    );
  }

  /** @throws StrongroomError `account.refused`, `account.server-unreachable` */
  async make(what: string, path: string, object: Payload, signal: AbortSignal): Promise<Payload> {
    const { status, answer } = await this.#send(what, 'POST', path, signal, object);
    if (status !== 200 && status !== 201) throw serverRefused(what, String(status), HINTS[status]);
    return answer;
  }

  /** Whether an object exists in the cluster. Also false if the vault may not read it. */
  async has(what: string, path: string, signal: AbortSignal): Promise<boolean> {
    return (await this.#send(what, 'GET', path, signal)).status === 200;
  }

  async read(what: string, path: string, signal: AbortSignal): Promise<Payload> {
    const { status, answer } = await this.#send(what, 'GET', path, signal);
    if (status !== 200) throw serverRefused(what, String(status), HINTS[status]);
    return answer;
  }

  /** Asks the cluster to delete an object. @returns false if the cluster itself says that it doesn't exist. */
  async remove(what: string, path: string, signal: AbortSignal): Promise<boolean> {
    const { status, answer } = await this.#send(what, 'DELETE', path, signal);
    if (status === 404 && answer['reason'] === 'NotFound') return false;
    if (status === 200 || status === 202) return true;
    throw serverRefused(what, String(status), HINTS[status]);
  }

  async #send(
    what: string,
    method: 'GET' | 'POST' | 'DELETE',
    path: string,
    signal: AbortSignal,
    body?: Payload,
  ): Promise<{ readonly status: number; readonly answer: Payload }> {
    const request = {
      method,
      headers: {
        accept: 'application/json',
        authorization: `Bearer ${this.#token}`,
        ...(body === undefined ? {} : { 'content-type': 'application/json' }),
      },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
      ca: this.#ca,
      reach: this.#reach,
      signal,
    };
    const found = await sendOutside(new URL(`${this.#host}${path}`), request).catch(
      (error: unknown) => {
        throw serverUnreachable(what, whyNoResponse(error));
      },
    );
    // These statuses count as unreachable, because the API server is starting or overloaded.
    if (found.status >= 500 || found.status === 429)
      throw serverUnreachable(what, `the API server responded with ${found.status}`);
    return { status: found.status, answer: objectOf(found.bytes) };
  }
}

function objectOf(bytes: Uint8Array): Payload {
  try {
    const found: unknown = JSON.parse(utf8Text(bytes));
    return typeof found === 'object' && found !== null ? (found as Payload) : {};
  } catch {
    return {};
  }
}
