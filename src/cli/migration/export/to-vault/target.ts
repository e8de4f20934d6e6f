import {
  requireResponse,
  type VaultHttp,
  type VaultHttpRequest,
} from '../../../../client/vault-http/index.ts';
import { invalidRequest, type Payload, StrongroomError } from '../../../../lib/index.ts';
import type { http } from '../../../../lib/wire/index.ts';
import { withNameInBody } from '../../pathless-names.ts';
import { bodyOf, dataOf } from '../../source-vault.ts';
import { joined } from '../exported-namespace.ts';

/** One namespace of the source or the target. */
export interface Reader {
  read<Data = Payload>(path: string): Promise<Data | undefined>;
  list(path: string): Promise<readonly string[]>;
}

interface Server {
  readonly client: VaultHttp;
  readonly signal: AbortSignal;
  readonly product: 'vault' | 'openbao' | 'strongroom';
  /** Vault's community edition ignores namespace headers and control groups instead of rejecting them. */
  readonly isCommunity: boolean;
  readonly clusterId: string | undefined;
}

type Health = { version: string; enterprise: boolean; cluster_id: string };

/** One namespace of the vault that receives an export. */
export class Target implements Reader {
  readonly server: Server;
  readonly namespace: string;

  private constructor(server: Server, namespace: string) {
    this.server = server;
    this.namespace = namespace;
  }

  /** Finds out which product the target is. @throws StrongroomError `request.invalid` unless it has the namespace. */
  static async open(client: VaultHttp, namespace: string, signal: AbortSignal): Promise<Target> {
    const query = { standbyok: 'true', perfstandbyok: 'true' };
    const health = await client.send({ method: 'GET', path: 'sys/health', query, signal });
    const { version, enterprise, cluster_id: clusterId } = bodyOf<Health>(health);
    if (version === undefined)
      throw invalidRequest('Cannot identify the target: its sys/health returns no version');
    // OpenBao began with version 2, and Vault has reported `enterprise` since before its own.
    const isVault = enterprise !== undefined || /^[01]\./.test(version);
    const product = version.includes('strongroom') ? 'strongroom' : isVault ? 'vault' : 'openbao';
    const isCommunity = product === 'vault' && enterprise !== true && !version.includes('+ent');
    const target = new Target({ client, signal, product, isCommunity, clusterId }, namespace);
    if (namespace !== '') await target.#requireNamespace();
    return target;
  }

  at(namespace: string): Target {
    return new Target(this.server, namespace);
  }

  inside(name: string): Target {
    return this.at(joined(this.namespace, name));
  }

  read<Data = Payload>(path: string, query = {}): Promise<Data | undefined> {
    return this.#send({ method: 'GET', path, query }, 'read');
  }

  async list(path: string): Promise<readonly string[]> {
    return (await this.read<http.List>(path, { list: 'true' }))?.keys ?? [];
  }

  async write(path: string, body: Payload): Promise<Payload> {
    return (await this.#send<Payload>({ method: 'POST', path, body }, 'write')) ?? {};
  }

  async delete(path: string): Promise<void> {
    await this.#send({ method: 'DELETE', path }, 'delete');
  }

  /** A server or a proxy that drops the namespace header would send every write to the root namespace. */
  async #requireNamespace(): Promise<void> {
    const { namespace, server } = this;
    const table = await this.read<Record<string, http.Mount>>('sys/mounts').catch(unlessRejected);
    if (table?.['sys/']?.type === 'ns_system') return;
    // Some servers name the type as in the root namespace, and some tokens may not read it. The server must then at least
    // reject a namespace that can't exist.
    const probe = table === undefined ? 'auth/token/lookup-self' : 'sys/mounts';
    const exists = async (target: Target) =>
      (await target.read(probe).catch(unlessRejected)) !== undefined;
    const absent = this.inside(crypto.randomUUID());
    if (!server.isCommunity && (await exists(this)) && !(await exists(absent))) return;
    throw invalidRequest(
      `Cannot export into the namespace "${namespace}": the target has no such namespace, or ignores namespaces like Vault's community edition. Nothing was written`,
    );
  }

  async #send<Data>(request: VaultHttpRequest, verb: string): Promise<Data | undefined> {
    const { client, signal } = this.server;
    const response = await client.send({
      ...withNameInBody(request),
      namespace: this.namespace,
      signal,
    });
    const { status, body } = response;
    if (status === 404 && request.method !== 'POST') return undefined;
    const what = `Cannot ${verb} ${request.path} in the target`;
    requireResponse(response, what);
    if (status === 204 || (status < 300 && body !== undefined)) return dataOf(response);
    // A redirect or a proxy's page must not count as a missing item, which would be written.
    throw new StrongroomError(
      'client.unreachable',
      `${what}: the response (status ${status}) is not from an active vault`,
    );
  }
}

/** Turns a request that the server has rejected into undefined, and rethrows other failures. */
export function unlessRejected(error: unknown): undefined {
  const status = error instanceof StrongroomError ? error.details['status'] : undefined;
  if (status === 400 || status === 403 || status === 405) return undefined;
  throw error;
}
