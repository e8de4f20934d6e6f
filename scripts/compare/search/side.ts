import { contentType, sendRequest } from '../send-request.ts';
import type { Json, Observation } from './observations.ts';
import type { Server } from './servers.ts';

export interface Reply {
  /** Whether the request was allowed. */
  readonly ok: boolean;
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Json;
  /** Parts of the body; empty objects if it lacks them. */
  readonly data: Json;
  readonly auth: Json;
  /** The errors of a refusal. */
  readonly message: string;
}

interface VerdictOptions {
  /** Nothing later in the case depends on this request, so the comparison continues if the verdicts differ. */
  readonly isProbe?: boolean;
  /** The request's data for the matchers of deliberate differences. The default is its body. */
  readonly about?: unknown;
}

export interface RequestOptions extends VerdictOptions {
  /** By default the root token, and "" for none. */
  readonly token?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** A client certificate and its key, in PEM. */
  readonly certificate?: { readonly cert: string; readonly key: string };
  /** The client's address, in 127.0.0.0/8. */
  readonly from?: string;
}

/** One server as one case sees it. It records what the case observes, and removes the case's mounts afterwards. */
export class Side implements AsyncDisposable {
  readonly name: Server['name'];
  /** Unique for each play of a case, and the same on both sides. */
  readonly id: string;
  readonly address: string;
  readonly token: string;
  readonly observations: Observation[] = [];
  readonly requests: {
    method: string;
    path: string;
    body: string;
    options: RequestOptions;
    reply: Reply;
  }[] = [];
  readonly #server: Server;
  readonly #cleanUps: (() => Promise<unknown>)[] = [];
  readonly #ordinals = new Map<unknown, number>();
  readonly #mounts = new Map<string, number>();

  constructor(server: Server, id: string) {
    this.#server = server;
    this.name = server.name;
    this.id = id;
    this.address = server.address;
    this.token = server.token;
  }

  /** Sends a request to a path below `/v1/`, without comparing anything. A string is sent unchanged. */
  async send(
    method: string,
    path: string,
    body?: unknown,
    options: RequestOptions = {},
  ): Promise<Reply> {
    const { token = this.token, certificate, from } = options;
    const text = typeof body === 'string' ? body : (JSON.stringify(body) ?? '');
    const headers = {
      'content-type': contentType(method),
      'content-length': Buffer.byteLength(text),
      ...(token !== '' && { 'x-vault-token': token }),
      ...options.headers,
    };
    const isOwnConnection = certificate !== undefined || from !== undefined;
    const connection = isOwnConnection ? { agent: false, localAddress: from, ...certificate } : {};
    const request = { method, headers, ca: this.#server.ca, ...connection };
    const answer = await sendRequest(`${this.address}/v1/${path}`, request, text);
    const json: Json = answer.body;
    const ok = answer.status > 0 && answer.status < 400;
    const message = ok ? '' : errorsOf(json) || `status ${answer.status}`;
    const reply = { ...answer, ok, data: json?.data ?? {}, auth: json?.auth ?? {}, message };
    this.requests.push({ method, path, body: text, options, reply });
    this.mark('token', reply.auth.client_token);
    this.mark('wrapping token', json?.wrap_info?.token);
    if (this.name === 'ours' && answer.status >= 500 && /internal/i.test(message))
      this.fail('internal error', `${method} ${path}: ${message}`);
    return reply;
  }

  /** Sends a request of the set-up. A refusal ends the case, and is reported. */
  async must(
    method: string,
    path: string,
    body?: unknown,
    options?: RequestOptions,
  ): Promise<Reply> {
    const reply = await this.send(method, path, body, options);
    if (!reply.ok) throw new Error(`${method} ${path}: ${reply.message}`);
    return reply;
  }

  /** Sends a request, and compares whether it is allowed. Differences are grouped by the label, so it has no values. */
  async ask(
    label: string,
    method: string,
    path: string,
    body?: unknown,
    options?: RequestOptions,
  ): Promise<Reply> {
    const reply = await this.send(method, path, body, options);
    this.verdict(label, reply.ok, reply.message, { about: body, ...options });
    return reply;
  }

  /** Compares a verdict that isn't the status of a request, such as that of an item in a batch. */
  verdict(label: string, ok: boolean, message = '', options: VerdictOptions = {}): void {
    const { about = {}, isProbe = false } = options;
    const sent = this.requests.length;
    this.observations.push({ kind: 'verdict', label, ok, message, isProbe, about, sent });
  }

  /** Compares a value exactly, except for `seconds`. */
  observe(label: string, value: unknown, about: unknown = this.#lastAbout()): void {
    this.observations.push({ kind: 'value', label, value, about, sent: this.requests.length });
  }

  /** Reports a fault, whatever the other side does. */
  fail(label: string, message: string): void {
    const sent = this.requests.length;
    this.observations.push({ kind: 'failure', label, message, about: this.#lastAbout(), sent });
  }

  /** Numbers random ids by their first appearance, so that both sides can be compared. */
  ordinal(id: unknown): number {
    const ordinal = this.#ordinals.get(id) ?? this.#ordinals.size + 1;
    this.#ordinals.set(id, ordinal);
    return ordinal;
  }

  /** Marks a secret that the server has generated, so that it is looked for in the audit log. */
  mark(name: string, value: unknown): void {
    if (typeof value === 'string') this.#server.marks.add(name, value);
  }

  /** @returns the path of a new secrets engine. */
  async mount(type: string, settings: object = {}): Promise<string> {
    return await this.#enable('sys/mounts', type, settings);
  }

  /** @returns the path of a new auth method, with "auth/". */
  async auth(type: string, settings: object = {}): Promise<{ path: string; accessor: string }> {
    const name = await this.#enable('sys/auth', type, settings);
    const { data } = await this.must('GET', `sys/auth/${name}`);
    return { path: `auth/${name}`, accessor: data.accessor };
  }

  /** @returns the name of a new policy. */
  async policy(prefix: string, policy: string): Promise<string> {
    const name = `${prefix}-${this.id}`;
    await this.must('PUT', `sys/policies/acl/${name}`, { policy });
    this.defer(() => this.send('DELETE', `sys/policies/acl/${name}`));
    return name;
  }

  defer(cleanUp: () => Promise<unknown>): void {
    this.#cleanUps.unshift(cleanUp);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const cleanUp of this.#cleanUps) await cleanUp();
  }

  async #enable(table: string, type: string, settings: object): Promise<string> {
    const count = (this.#mounts.get(type) ?? 0) + 1;
    this.#mounts.set(type, count);
    const name = `${type}${count === 1 ? '' : count}-${this.id}`;
    await this.must('POST', `${table}/${name}`, { type, ...settings });
    this.defer(() => this.send('DELETE', `${table}/${name}`));
    return name;
  }

  #lastAbout(): unknown {
    return this.observations.findLast(({ kind }) => kind === 'verdict')?.about ?? {};
  }
}

function errorsOf(body: Json): string {
  const errors = Array.isArray(body?.errors) ? body.errors.join('; ') : (body?.data?.error ?? '');
  return String(errors).replace(/\s+/g, ' ').trim();
}
