import { readdirSync } from 'node:fs';
import { type ClientRequest, type IncomingMessage } from 'node:http';
import { type RequestOptions } from 'node:https';
import { join } from 'node:path';
import {
  apiPath,
  bodyHeaders,
  callerHeaders,
  noticeIn,
  openRequest,
  RESPONSE_BYTES_MAX,
  sniOptions,
  tlsOptions,
} from '../../client/vault-http/index.ts';
import {
  connectFailureIn,
  consistencyHeader,
  isSameToken,
  isTrue,
  type Payload,
  parseExactly,
  responseText,
  stringifyExactly,
  whyLost,
} from '../../lib/index.ts';
import type { http } from '../../lib/wire/index.ts';
import type { Invocation } from '../cli.ts';
import { usageError } from '../errors/usage.ts';
import { parseDuration } from '../input/durations.ts';
import { Options } from '../input/options.ts';
import { readLines, readRequiredLines } from '../input/secret-text.ts';
import type { CliIo } from '../io.ts';
import { noticePrinter } from '../output/notices.ts';
import { chosenConsistency, httpAddresses, resolveTarget } from '../requests/target.ts';
import { maySend } from '../requests/token-issuer.ts';
import { CommandFailure, Refused, required, Wrapped } from './failures.ts';
import type { Connection } from './flags.ts';
import { storedToken, tokenFile, vaultToken } from './token-file.ts';
import { NotSent, type RequestPrinter, requestPrinterOf, type Unsent } from './unsent-request.ts';

interface Response<Body> {
  readonly status: number;
  /** The parsed JSON body. Undefined for a response without one. */
  readonly body: Body | undefined;
}

/** Returns the value of a flag, or else of its environment variable. */
type Lookup = (name: Connection) => string | undefined;

/** Writes the body of a request and ends it. After a redirect, it is called again. */
type WriteBody = (request: ClientRequest) => unknown;

/** The header that keeps a response from being wrapped, even if the user has passed -wrap-ttl. */
export const UNWRAPPED = { 'x-vault-wrap-ttl': '' };

/**
 * The HTTP API of a server, with the address and credentials from the flags and variables of `vault`. Unlike
 * `VaultHttp`, it follows redirects, streams snapshots, times out only on silence and keeps Node's error texts.
 */
export class Api {
  address: URL;
  /** The addresses that the user has named for the cluster, even if requests go through an agent. */
  readonly clusterUrls: readonly string[];
  readonly token: string | undefined;
  /** The variable that has the token, if one does. */
  readonly tokenVariable: string | undefined;
  /** Further nodes, which are tried in turn while `address` is down. */
  readonly #otherNodes: URL[];
  /** Whether the stored token is not sent, because another cluster has issued it. */
  readonly #isTokenWithheld: boolean;
  readonly #io: CliIo;
  readonly #printNotice = noticePrinter((text) => this.#io.err(text));
  readonly #options: RequestOptions;
  readonly #sni: string | undefined;
  readonly #headers: Readonly<Record<string, string | string[]>>;
  readonly #printRequest: RequestPrinter | undefined;
  readonly #followsRedirects: boolean;

  /** @throws StrongroomError `cli.usage` for invalid settings. */
  constructor({ io, options }: Invocation<Connection>, setting: Lookup) {
    const file = (flag: Connection, read = readLines) => {
      const path = setting(flag);
      return path === undefined ? undefined : read(path);
    };
    this.#io = io;
    this.#printRequest = requestPrinterOf(options);
    this.#followsRedirects = !isTrue(setting('disable-redirects'));
    // An agent's address comes first, because users of an agent want all requests to go through it.
    const named = setting('agent-address') ?? setting('address');
    // The settings of `strongroom` only count together, so that its token never goes to another server.
    const own =
      named === undefined && io.env['STRONGROOM_ADDR']
        ? resolveTarget(io, new Options({}))
        : undefined;
    const [first = named ?? 'https://127.0.0.1:8200', ...others] = own ? httpAddresses(own) : [];
    this.address = addressOf(first);
    this.#otherNodes = others.map(addressOf);
    this.tokenVariable = ['VAULT_TOKEN', ...(own ? ['STRONGROOM_TOKEN'] : [])].find(
      (name) => io.env[name],
    );
    this.clusterUrls = [setting('address') ?? first, ...others];
    const stored = this.tokenVariable === undefined ? storedToken(io) : undefined;
    this.#isTokenWithheld =
      stored !== undefined && !maySend(tokenFile(io) ?? '', stored, this.clusterUrls);
    this.token =
      io.env['VAULT_TOKEN'] || (this.#isTokenWithheld ? undefined : stored) || own?.token;
    this.#headers = headersOf({ io, options }, setting, own?.namespace);
    const folder = setting('ca-path');
    const readCa = this.address.protocol === 'http:' ? readLines : readRequiredLines;
    const ca = file('ca-cert', readCa) ?? (folder === undefined ? own?.ca : filesIn(folder));
    const serverName = setting('tls-server-name');
    this.#sni = serverName === undefined ? own?.serverName : undefined;
    this.#options = {
      agent: false,
      timeout: parseDuration(io.env['VAULT_CLIENT_TIMEOUT'] || '60s'),
      ...tlsOptions({
        ca,
        certificate: file('client-cert'),
        privateKey: file('client-key'),
        serverName,
        skipsVerification: isTrue(setting('tls-skip-verify')),
      }),
    };
  }

  /**
   * Sends the main request of a command.
   *
   * @param path below "/v1/".
   * @returns the response, also for 404, which is not always a failure.
   * @throws Refused
   * @throws Wrapped
   * @throws NotSent if the request should be printed and not sent.
   */
  async send<Body = http.Envelope>(
    method: string,
    path: string,
    body?: object,
    headers: object = {},
  ): Promise<Response<Body>> {
    const text = body === undefined ? undefined : stringifyExactly(body);
    await this.#printIfRequested({ method, path, body: text, headers });
    const response = await this.#exchange<Body & http.Envelope>(method, path, text, headers);
    if (response.body?.wrap_info) throw new Wrapped(response.body, response.body.wrap_info.token);
    return response;
  }

  /**
   * Sends a command's main request like `send`, and returns the response's body, which must exist.
   * @returns that body.
   */
  async fetch<Body = http.Envelope>(...request: Parameters<Api['send']>): Promise<Body> {
    return required((await this.send<Body>(...request)).body);
  }

  /** Reads something that a command needs for its main request. The response is never wrapped. */
  async get<Body = http.Envelope>(path: string, headers: object = {}): Promise<Body | undefined> {
    return (await this.#exchange<Body>('GET', path, undefined, { ...UNWRAPPED, ...headers })).body;
  }

  /** Reads a path for a command's own use, and returns only the `data` of the response. */
  async getData<Data = Payload>(path: string): Promise<Data | undefined> {
    return (await this.get<http.Envelope<Data>>(path))?.data ?? undefined;
  }

  /** Reads the response that is stored under a wrapping token. */
  async unwrap(token: string): Promise<http.Envelope> {
    const headers = { ...UNWRAPPED, 'x-vault-token': token };
    const path = 'sys/wrapping/unwrap';
    return required((await this.#exchange<http.Envelope>('PUT', path, undefined, headers)).body);
  }

  /** Reads a response that may be larger than memory. @throws Refused */
  async download(path: string): Promise<AsyncIterable<Uint8Array>> {
    await this.#printIfRequested({ method: 'GET', path });
    return await this.#stream('GET', path, (request) => request.end());
  }

  /** Sends a request with a large body. `write` sends the bytes of `file`. @throws Refused */
  async upload(
    path: string,
    file: string,
    write: (request: ClientRequest) => Promise<void>,
  ): Promise<void> {
    await this.#printIfRequested({ method: 'POST', path, file });
    // A failed upload is ignored, because the server may answer with an error before the whole body was sent.
    const response = await this.#stream('POST', path, (request) => write(request).catch(() => {}));
    for await (const _ of response);
  }

  async #printIfRequested(
    unsent: Omit<Unsent, 'url' | 'headers' | 'tokenCommand'> & { headers?: object },
  ) {
    if (this.#printRequest === undefined) return;
    const url = this.#urlOf(unsent.path);
    const isOwnToken = !('x-vault-token' in (unsent.headers ?? {}));
    const isOfVault = isSameToken(this.token, vaultToken(this.#io));
    const program = isOfVault ? 'vault' : 'strongroom';
    const tokenCommand = isOwnToken ? `${program} print token` : undefined;
    const headers = { ...this.#headers, ...this.#ownToken(), ...unsent.headers };
    throw new NotSent(await this.#printRequest({ ...unsent, url, headers, tokenCommand }));
  }

  #urlOf(path: string): URL {
    const [pathname = '', query] = path.split('?');
    return new URL(apiPath(pathname) + (query === undefined ? '' : `?${query}`), this.address);
  }

  #ownToken(): Readonly<Record<string, string>> {
    return this.token === undefined ? {} : { 'x-vault-token': this.token };
  }

  async #exchange<Body>(
    method: string,
    path: string,
    body: string | undefined,
    headers: object,
  ): Promise<Response<Body>> {
    const { response } = await this.#openAnyNode(
      method,
      () => this.#urlOf(path),
      { ...bodyHeaders(method, body), ...headers },
      (request) =>
        request.on('timeout', () => request.destroy(new Error('the request timed out'))).end(body),
    );
    const text = (await responseText(response, RESPONSE_BYTES_MAX)).trim();
    const { statusCode: status = 0 } = response;
    const parsed = text === '' ? undefined : parse<Body>(text);
    if (status < 400 || (status === 404 && (parsed?.errors ?? []).length === 0))
      return { status, body: parsed };
    if (status === 403 && this.#isTokenWithheld && this.token === undefined)
      this.#io.err('The stored token is from another cluster, so it was not sent: log in here.\n');
    throw new Refused(status, parsed?.errors ?? [text], method, this.#urlOf(path));
  }

  async #stream(method: string, path: string, write: WriteBody): Promise<IncomingMessage> {
    const first = () => new URL(`/v1/${path}`, this.address);
    const { response, url } = await this.#openAnyNode(method, first, {}, write);
    const { statusCode: status = 0 } = response;
    if (status < 300) return response;
    const text = await responseText(response, RESPONSE_BYTES_MAX);
    throw new Refused(status, parse(text)?.errors ?? [text], method, url);
  }

  /** Sends a request to the first node that accepts a connection. A request that may have arrived is never repeated. */
  async #openAnyNode(method: string, urlOf: () => URL, headers: object, write: WriteBody) {
    for (;;) {
      try {
        return await this.#open(method, urlOf(), headers, write);
      } catch (error) {
        const next = isUnconnected(error) ? this.#otherNodes.shift() : undefined;
        if (next === undefined) throw error;
        this.address = next;
      }
    }
  }

  /** Sends a request, and follows one redirect, such as that of a follower to the leader. @throws CommandFailure */
  async #open(
    method: string,
    url: URL,
    ownHeaders: object,
    write: WriteBody,
    mayRedirect = this.#followsRedirects,
  ): Promise<{ readonly response: IncomingMessage; readonly url: URL }> {
    const headers = { ...this.#headers, ...this.#ownToken(), ...ownHeaders };
    const { signal } = this.#io;
    const options = {
      ...this.#options,
      ...sniOptions(this.#sni, url.hostname),
      method,
      signal,
      headers,
    };
    const response = await openRequest(url, options, {
      write,
      failure: (cause) => explained(cause, url),
    });
    const { location } = response.headers;
    const { warning, ...age } = noticeIn(response.headers);
    // A response with a body has its warnings there, too, except those about regions.
    const shown = response.statusCode === 204 ? warning : /Regions? ".*/s.exec(warning ?? '')?.[0];
    this.#printNotice({ ...age, warning: shown });
    const { statusCode: status = 0 } = response;
    if (status < 300 || status >= 400 || location === undefined) return { response, url };
    response.resume();
    const next = new URL(location, url);
    if (!mayRedirect)
      throw new CommandFailure(`The server redirects to ${next.href}, which is not followed`);
    // Following a redirect from HTTPS to HTTP would send the token in plain text.
    if (url.protocol === 'https:' && next.protocol !== 'https:')
      throw new CommandFailure(`The server redirects to an address without TLS: ${next.href}`);
    return await this.#open(method, next, ownHeaders, write, false);
  }
}

/**
 * Explains the failure if one side expects TLS and the other does not. Other messages stay the same, because scripts
 * know them.
 */
function explained(error: Error, { host, protocol }: URL): Error {
  const failure = connectFailureIn(error.message);
  const why = failure?.isLasting === true ? failure.why : whyLost(error, protocol === 'http:');
  return why === error.message ? error : new Error(`${host}: ${why}`, { cause: error });
}

function isUnconnected(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  if (error instanceof AggregateError) return error.errors.every(isUnconnected);
  const { syscall } = error as NodeJS.ErrnoException;
  return syscall === 'connect' || syscall === 'getaddrinfo' || isUnconnected(error.cause);
}

/** @throws StrongroomError `cli.usage` */
function addressOf(text: string): URL {
  const isHttp = /^https?:\/\//i.test(text) && URL.canParse(text);
  if (isHttp) return new URL(text);
  throw usageError(`Invalid address ${JSON.stringify(text)}: use https://HOST:PORT`);
}

function filesIn(folder: string): string[] {
  return readdirSync(folder, { withFileTypes: true })
    .filter((entry) => !entry.isDirectory())
    .map(({ name }) => readLines(join(folder, name)));
}

/** @throws StrongroomError `cli.usage` */
function headersOf(
  { io, options }: Invocation<Connection>,
  setting: Lookup,
  defaultNamespace = '',
): Record<string, string | string[]> {
  const own = Object.entries(options.pairs('header'));
  const ours = own.find(([name]) => /^x-vault-/i.test(name));
  if (ours !== undefined)
    throw usageError(`Cannot send the header ${ours[0]}: set it with a flag or variable instead`);
  const namespace = setting('namespace') ?? defaultNamespace;
  const wrap = setting('wrap-ttl') ?? '';
  const codes = options.list('mfa');
  if (codes.length === 0 && io.env['VAULT_MFA']) codes.push(io.env['VAULT_MFA']);
  return {
    ...consistencyHeader(chosenConsistency(io)),
    ...Object.fromEntries(own),
    ...callerHeaders({ namespace }),
    ...(wrap === '' ? {} : { 'x-vault-wrap-ttl': wrap }),
    ...(codes.length === 0 ? {} : { 'x-vault-mfa': codes }),
    ...(options.flag('policy-override') ? { 'x-vault-policy-override': 'true' } : {}),
  };
}

/** Parses a response body. A text that is not JSON, such as the error page of a proxy, becomes an error message. */
function parse<Body>(text: string): (Body & Pick<http.Envelope, 'errors'>) | undefined {
  let body: unknown;
  try {
    body = parseExactly(text);
  } catch {
    body = { errors: [text] };
  }
  return body as Body & http.Envelope;
}
