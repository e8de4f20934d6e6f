import { readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { text } from 'node:stream/consumers';
import type { LocalCluster } from '../../chaos/index.ts';
import type { StrongroomClient } from '../../src/client/index.ts';

const SECRETS = 100;
/** Enough that the secrets' versions and a node's 10,000 recent changes have their full size from the start. */
const VERSIONS = 110;
/** How many tenants exist at a time. */
const TENANTS = 5;
/** Tokens expire this soon, so that their number is steady after the first minute. */
const ROLE = { token_ttl: '20s', token_policies: 'reader' };
const READER = { policy: 'path "secret/*" { capabilities = ["read", "list"] }' };

interface Caller {
  readonly token?: string;
  readonly namespace?: string;
  /** The status that the request must get, instead of one of success. */
  readonly status?: number;
  /** Whether the request opens and closes a connection of its own. */
  readonly isAlone?: boolean;
}

interface Response {
  readonly data: Readonly<Record<string, string>>;
  readonly auth: { readonly client_token: string };
}

/** The requests of the soak test. They go to all nodes in turn, and leave nothing behind that should last. */
export class SoakRequests implements Disposable {
  count = 0;
  readonly #cluster: LocalCluster;
  readonly #client: StrongroomClient;
  readonly #ca: Buffer;
  readonly #agent = new Agent({ keepAlive: true });
  #login: object = {};

  constructor(cluster: LocalCluster, client: StrongroomClient) {
    this.#cluster = cluster;
    this.#client = client;
    this.#ca = readFileSync(cluster.caFile);
  }

  async prepare(): Promise<void> {
    this.#login = await this.#allowLogins({});
    await this.#send('POST', 'sys/mounts/transit', { type: 'transit' });
    await this.#send('POST', 'transit/keys/soak', {});
    for (let version = 0; version < VERSIONS; version++)
      await Promise.all(Array.from({ length: SECRETS }, (_, at) => this.#put(at)));
  }

  /** The work of one second. Every tenth round replaces a tenant. */
  async round(number: number): Promise<void> {
    const secret = (at: number) => `secret/data/soak/${(number * 7 + at) % SECRETS}`;
    const { auth } = await this.#send('POST', 'auth/approle/login', this.#login, { token: '' });
    const caller = { token: auth.client_token };
    for (let at = 0; at < 3; at++) await this.#send('GET', secret(at), undefined, caller);
    await this.#send('GET', 'secret/metadata/soak?list=true', undefined, caller);
    await this.#send('POST', secret(0), { data: {} }, { ...caller, status: 403 });
    await this.#send('GET', `secret/data/missing/${number}`, undefined, { status: 404 });
    await this.#send('POST', 'transit/encrypt/soak', { plaintext: btoa(`${number}`) });
    await this.#send('GET', secret(3), undefined, { ...caller, isAlone: true });
    // The other tokens expire.
    if (number % 2 === 0) await this.#send('POST', 'auth/token/revoke-self', {}, caller);
    await this.#put(number % SECRETS);
    await this.#client.call('kv.get', { mount: 'secret', path: `soak/${number % SECRETS}` });
    this.count++;
    if (number % 10 === 0) await this.#replaceTenant(number / 10);
  }

  [Symbol.dispose](): void {
    this.#agent.destroy();
  }

  async #put(secret: number): Promise<void> {
    const data = Buffer.from(JSON.stringify({ password: `${this.count++}`.padEnd(240, 'x') }));
    await this.#client.call('kv.put', { mount: 'secret', path: `soak/${secret}`, data });
  }

  async #replaceTenant(number: number): Promise<void> {
    const namespace = `tenant-${number}`;
    await this.#send('POST', `sys/namespaces/${namespace}`, {});
    await this.#send('POST', 'sys/mounts/secret', { type: 'kv-v2' }, { namespace });
    await this.#send('POST', 'secret/data/db', { data: { password: namespace } }, { namespace });
    const login = await this.#allowLogins({ namespace });
    const { auth } = await this.#send('POST', 'auth/approle/login', login, {
      namespace,
      token: '',
    });
    await this.#send('GET', 'secret/data/db', undefined, { namespace, token: auth.client_token });
    if (number < TENANTS) return;
    const oldest = `sys/namespaces/tenant-${number - TENANTS}`;
    await this.#send('DELETE', oldest);
    await this.#send('POST', 'sys/deleted/purge', { items: [oldest] });
  }

  /** @returns the body of a login. */
  async #allowLogins(caller: Caller): Promise<object> {
    const role = 'auth/approle/role/soak';
    await this.#send('POST', 'sys/policies/acl/reader', READER, caller);
    await this.#send('POST', 'sys/auth/approle', { type: 'approle' }, caller);
    await this.#send('POST', role, ROLE, caller);
    const id = await this.#send('GET', `${role}/role-id`, undefined, caller);
    const secret = await this.#send('POST', `${role}/secret-id`, {}, caller);
    return { role_id: id.data['role_id'], secret_id: secret.data['secret_id'] };
  }

  async #send(method: string, path: string, body?: object, caller: Caller = {}): Promise<Response> {
    const { addresses, rootToken } = this.#cluster;
    const { token = rootToken, namespace = '', status, isAlone = false } = caller;
    const url = `https://${addresses[this.count++ % addresses.length]}/v1/${path}`;
    const headers = { 'x-vault-token': token, 'x-vault-namespace': namespace };
    const options = { method, headers, ca: this.#ca, agent: !isAlone && this.#agent };
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request(url, options, resolve).on('error', reject).end(JSON.stringify(body));
    });
    const [{ statusCode = 0 }, answer] = [response, await text(response)];
    if (status === undefined ? statusCode >= 300 : statusCode !== status)
      throw new Error(`${method} ${path}: ${statusCode} ${answer}`);
    return JSON.parse(answer || '{}') as Response;
  }
}
