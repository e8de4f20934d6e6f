/** A client for an ACME server (RFC 8555). Its requests go through `sendOutside`, so proxies and limits on addresses apply. */
import { createHash, createPrivateKey, createPublicKey, type KeyObject } from 'node:crypto';
import type { JWSHeaderParameters, KeyInput } from 'jose';
import * as z from 'zod';
import { newKeyPair } from '../../../formats/key-pairs/index.ts';
import {
  hasCode,
  invalidRequest,
  jsonObjectIn,
  latin1Text,
  StrongroomError,
  whyNoResponse,
} from '../../../lib/index.ts';
import {
  type HttpResponse,
  type OutsideRequest,
  safeAddress,
  sendOutside,
} from '../../../outbound/egress/index.ts';
import { isRefusal, serverUnreachable } from '../../account-rotation/index.ts';
import type { Account, MountDeps } from './records.ts';

const REQUEST_MS_MAX = 15_000;
/** A server may reject any nonce, and then sends a new one (6.5). */
const NONCE_TRIES = 10;
const RETRY_AFTER_MS_MAX = 24 * 3_600_000;
/** A CA's error may end with a long link, such as the one that unpauses an account at Let's Encrypt. */
const DETAIL_LENGTH_MAX = 4096;
const PROBLEM_TYPE = /^urn:ietf:params:acme:error:(\w{1,64})$/;

const address = z.string().max(2048);
const problem = z.object({ type: z.string().optional(), detail: z.string().optional() });
const directory = z.object({
  newNonce: address,
  newAccount: address,
  newOrder: address,
  revokeCert: address.optional(),
  meta: z.object({ termsOfService: address.optional() }).optional(),
});
const order = z.object({
  status: z.enum(['pending', 'ready', 'processing', 'valid', 'invalid']),
  authorizations: z.array(address).max(200),
  finalize: address,
  certificate: address.optional(),
  error: problem.nullish(),
});
const authorization = z.object({
  status: z.string(),
  identifier: z.object({ value: z.string() }),
  challenges: z
    .array(
      z.object({
        type: z.string(),
        url: address,
        token: z.string().optional(),
        error: problem.nullish(),
      }),
    )
    .nullish(),
});

export type RemoteOrder = z.infer<typeof order>;

/** An external account, with its key in base64url (7.3.4). */
interface Binding {
  readonly id: string;
  readonly key: string;
}

const base64url = (bytes: Uint8Array | string) => Buffer.from(bytes).toString('base64url');
const digestOf = (text: string) => createHash('sha256').update(text).digest('base64url');

/**
 * Updates the known account, or registers a new one if the CA has none that works.
 * @throws StrongroomError `request.invalid`, `account.refused`, `account.server-unreachable`
 */
export async function openAccount(
  deps: MountDeps,
  settings: Omit<Account, 'key' | 'accountUrl'>,
  {
    known,
    binding,
  }: { readonly known: Account | undefined; readonly binding: Binding | undefined },
  signal: AbortSignal,
): Promise<Account> {
  if (known !== undefined) {
    const account = { ...known, ...settings };
    if (await new Authority(deps, account, signal).update()) return account;
  }
  const key = Buffer.from(await newKeyPair('ecdsa-p256')).toString('base64');
  const account = { ...settings, key, accountUrl: '' };
  return { ...account, accountUrl: await new Authority(deps, account, signal).register(binding) };
}

/** Each method throws StrongroomError `account.refused` or, if waiting may help, `account.server-unreachable`. */
export class Authority {
  readonly #deps: MountDeps;
  readonly #account: Account;
  readonly #signal: AbortSignal;
  readonly #key: KeyObject;
  /** The public key, with its members in the order of its thumbprint (RFC 7638 3.2). */
  readonly #jwk: object;
  #known: z.infer<typeof directory> | undefined;
  #nonce = '';

  constructor(deps: MountDeps, account: Account, signal: AbortSignal) {
    this.#deps = deps;
    this.#account = account;
    this.#signal = signal;
    const key = Buffer.from(account.key, 'base64');
    this.#key = createPrivateKey({ key, format: 'der', type: 'pkcs8' });
    const { crv, kty, x, y } = createPublicKey(this.#key).export({ format: 'jwk' });
    this.#jwk = { crv, kty, x, y };
  }

  /** @returns the address of the new account. */
  async register(binding: Binding | undefined): Promise<string> {
    const what = 'Cannot register at the CA';
    const { newAccount: url, meta } = await this.#directory(what);
    const { termsAgreed } = this.#account;
    if (meta?.termsOfService !== undefined && !termsAgreed)
      throw invalidRequest(
        `${what}: read its terms at ${printable(meta.termsOfService)}, and set terms_agreed=true`,
      );
    const response = await this.#post(what, url, {
      contact: this.#contact(),
      termsOfServiceAgreed: termsAgreed,
      externalAccountBinding:
        binding &&
        (await jws(
          { alg: 'HS256', kid: binding.id, url },
          this.#jwk,
          Buffer.from(binding.key, 'base64'),
        )),
    });
    return parsed(what, address, response.headers.location);
  }

  /** Sets the account's e-mail address. @returns false if the account no longer exists, or is deactivated. */
  async update(): Promise<boolean> {
    try {
      const what = 'Cannot update the account at the CA';
      await this.#post(what, this.#account.accountUrl, { contact: this.#contact() });
      return true;
    } catch (error) {
      const code = isRefusal(error) ? error.details['code'] : '';
      if (code === 'accountDoesNotExist' || code === 'unauthorized') return false;
      throw error;
    }
  }

  async newOrder(domains: readonly string[]): Promise<RemoteOrder & { readonly url: string }> {
    const what = 'Cannot order the certificate';
    const identifiers = domains.map((value) => ({ type: 'dns', value }));
    const response = await this.#post(what, (await this.#directory(what)).newOrder, {
      identifiers,
    });
    const url = parsed(what, address, response.headers.location);
    return { ...parsed(what, order, jsonIn(response)), url };
  }

  /** @returns with `waitMs`, how long the CA asks to wait before the next look. */
  async order(url: string): Promise<RemoteOrder & { readonly waitMs: number }> {
    const what = 'Cannot read the order';
    const response = await this.#post(what, url);
    return { ...parsed(what, order, jsonIn(response)), waitMs: this.#retryAfterMs(response) };
  }

  async authorization(url: string): Promise<z.infer<typeof authorization>> {
    const what = 'Cannot read a challenge';
    return parsed(what, authorization, jsonIn(await this.#post(what, url)));
  }

  /** The text of the TXT record that answers a challenge (8.4). */
  answerTo(token: string): string {
    return digestOf(`${token}.${digestOf(JSON.stringify(this.#jwk))}`);
  }

  /** Asks the CA to check a challenge, unless an earlier attempt has done so: some CAs refuse a second request. */
  async requestCheck(url: string): Promise<void> {
    const what = 'Cannot answer a challenge';
    const status = jsonIn(await this.#post(what, url))?.['status'];
    if (status === 'pending') await this.#post(what, url, {});
  }

  async finalize({ finalize }: RemoteOrder, request: Uint8Array): Promise<void> {
    await this.#post('Cannot request the certificate', finalize, { csr: base64url(request) });
  }

  /** @returns the certificate and its chain, in PEM. */
  async certificate({ certificate = '' }: RemoteOrder): Promise<string> {
    return latin1Text((await this.#post('Cannot download the certificate', certificate)).bytes);
  }

  async revoke(certificate: Uint8Array): Promise<void> {
    const what = 'Cannot revoke the certificate';
    const { revokeCert = '' } = await this.#directory(what);
    try {
      await this.#post(what, revokeCert, { certificate: base64url(certificate) });
    } catch (error) {
      if (!isRefusal(error) || error.details['code'] !== 'alreadyRevoked') throw error;
    }
  }

  #contact(): readonly string[] {
    const { email } = this.#account;
    return email === '' ? [] : [`mailto:${email}`];
  }

  async #directory(what: string): Promise<z.infer<typeof directory>> {
    this.#known ??= parsed(
      what,
      directory,
      jsonIn(await this.#send(what, this.#account.directoryUrl)),
    );
    return this.#known;
  }

  /** Sends a signed request. Without a payload, it only reads (6.3). */
  async #post(what: string, url: string, payload?: object): Promise<HttpResponse> {
    const { accountUrl: kid } = this.#account;
    const sender = kid === '' ? { jwk: this.#jwk } : { kid };
    for (let tries = 1; ; tries++) {
      if (this.#nonce === '') await this.#send(what, (await this.#directory(what)).newNonce);
      const header = { alg: 'ES256', nonce: this.#nonce, url, ...sender };
      const message = await jws(header, payload, this.#key);
      try {
        return await this.#send(what, url, { method: 'POST', body: JSON.stringify(message) });
      } catch (error) {
        const isStale =
          hasCode(error, 'account.server-unreachable') && error.details['code'] === 'badNonce';
        if (!isStale || tries === NONCE_TRIES) throw error;
      }
    }
  }

  async #send(
    what: string,
    to: string,
    request: Pick<OutsideRequest, 'method' | 'body'> = {},
  ): Promise<HttpResponse> {
    const { directoryUrl, caCert } = this.#account;
    const { egress } = this.#deps;
    const url = safeAddress(to);
    if (url === undefined) throw serverUnreachable(what, 'the CA named no address with https://');
    // The CA chooses all addresses but the first, so it must not be able to name the node's own machine.
    const isChosen = url.origin === new URL(directoryUrl).origin;
    const response = await sendOutside(url, {
      ...request,
      headers: {
        'user-agent': 'strongroom',
        ...(request.body === undefined ? {} : { 'content-type': 'application/jose+json' }),
      },
      ca: caCert,
      reach: isChosen ? egress.reach(this.#account, [directoryUrl]) : egress.outside(),
      signal: AbortSignal.any([this.#signal, AbortSignal.timeout(REQUEST_MS_MAX)]),
    }).catch((error: unknown) => {
      throw serverUnreachable(what, `${url.host}: ${whyNoResponse(error)}`);
    });
    const { status, headers } = response;
    this.#nonce = String(headers['replay-nonce'] ?? '');
    if (status < 300) return response;
    const found = problem.safeParse(jsonIn(response)).data;
    const [, code = ''] = PROBLEM_TYPE.exec(found?.type ?? '') ?? [];
    const isPassing =
      code === '' ? status !== 404 : status === 429 || status >= 500 || code === 'badNonce';
    throw new StrongroomError(
      isPassing ? 'account.server-unreachable' : 'account.refused',
      `${what}: the CA responded with ${describeProblem(found) ?? `status ${status}`}`,
      { details: { code, waitMs: this.#retryAfterMs(response) } },
    );
  }

  #retryAfterMs({ headers }: HttpResponse): number {
    const text = headers['retry-after'] ?? '';
    const ms = /^\d+$/.test(text)
      ? Number(text) * 1000
      : Date.parse(text) - this.#deps.clock.wallMs();
    return ms > 0 ? Math.min(ms, RETRY_AFTER_MS_MAX) : 0;
  }
}

/** The type and text of a CA's error (6.7); undefined for any other. The CA never gets a secret that it could repeat. */
export function describeProblem(found: z.infer<typeof problem> | null | undefined) {
  const [, code] = PROBLEM_TYPE.exec(found?.type ?? '') ?? [];
  return code && `${code}: ${printable(found?.detail ?? '')}`;
}

function printable(text: string): string {
  return text.slice(0, DETAIL_LENGTH_MAX).replace(/[^ -~]/g, ' ');
}

async function jws(header: JWSHeaderParameters, content: object | undefined, key: KeyInput) {
  const { FlattenedSign } = await import('jose');
  const payload = Buffer.from(content === undefined ? '' : JSON.stringify(content));
  return await new FlattenedSign(payload).setProtectedHeader(header).sign(key);
}

function jsonIn({ bytes }: HttpResponse) {
  return jsonObjectIn(Buffer.from(bytes).toString());
}

function parsed<T>(what: string, schema: z.ZodType<T>, value: unknown): T {
  const { data } = schema.safeParse(value);
  if (data === undefined)
    throw serverUnreachable(what, 'the response is not that of an ACME server');
  return data;
}
