import { errorMessage } from '../../../lib/index.ts';
import {
  type HttpResponse,
  isOutsideAddress,
  type OutsideRequest,
  sendOutside,
} from '../../../outbound/egress/index.ts';
import type { OutsideOnly, ProofContext } from '../../../vault/index.ts';
import { type Certificate, type CertificateReader, readBundle } from './certificate.ts';

/** Maximum number of responders for one certificate, and the timeout for each. */
const RESPONDERS_MAX = 4;
const QUESTION_MS = 3_000;
const RESPONSE_BYTES_MAX = 64 * 1024;
/** Maximum number of queries in one login, which roles share. Any further query counts as `unknown`. */
const QUESTIONS_MAX = 16;
/** How far the clock of a responder may be ahead. */
const AHEAD_MS = 5 * 60_000;

/** Settings of a role for OCSP (RFC 6960). */
export interface OcspSettings {
  readonly ocspEnabled?: boolean;
  /** OCSP responders that are queried instead of those that the certificate names. */
  readonly ocspServersOverride?: readonly string[];
  readonly ocspFailOpen?: boolean;
  readonly ocspQueryAllServers?: boolean;
  readonly ocspThisUpdateMaxAgeMs?: number;
  /** PEM: certificates that may sign responses besides the certificate's own CA. */
  readonly ocspCaCertificates?: string;
  readonly isOutsideOnly?: OutsideOnly;
}

/** The addresses at which OCSP responders are accepted. */
export interface ResponderRules {
  /** Whether certificates may name responders on this machine. */
  readonly allowsLoopback: boolean;
}

/** `silent`: no trustworthy response. An attacker who can forge a response can also block the real one. */
type Status = 'good' | 'revoked' | 'unknown' | 'silent';

/**
 * Checks by OCSP whether a certificate was revoked, for one login. The certificate must already chain to a CA that the
 * role trusts, because otherwise any client could choose which addresses the node connects to.
 */
export class OcspQueries {
  readonly #reader: CertificateReader;
  readonly #c: Pick<ProofContext, 'signal' | 'nowMs' | 'log' | 'mount'>;
  readonly #rules: ResponderRules;
  readonly #pending = new Map<string, Promise<Status>>();

  constructor(
    reader: CertificateReader,
    c: Pick<ProofContext, 'signal' | 'nowMs' | 'log' | 'mount'>,
    rules: ResponderRules,
  ) {
    this.#reader = reader;
    this.#c = c;
    this.#rules = rules;
  }

  /** @param authority issuer of the certificate; undefined if unknown. */
  async allow(
    ocsp: OcspSettings,
    certificate: Certificate,
    authority: Certificate | undefined,
  ): Promise<boolean> {
    if (ocsp.ocspEnabled !== true) return true;
    const { ocspServersOverride: chosen = [], ocspCaCertificates: pem = '' } = ocsp;
    const others = pem === '' ? [] : await readBundle(this.#reader, pem);
    const signer = authority ?? others.find((candidate) => hasIssued(candidate, certificate));
    const addresses = (chosen.length > 0 ? chosen : certificate.responders).slice(
      0,
      RESPONDERS_MAX,
    );
    if (signer === undefined || addresses.length === 0) return false;
    const isChosen = chosen.length > 0;
    const query = (address: string) =>
      this.#once(ocsp, { address, isChosen, certificate, authority: signer, others });
    const found: Status[] = [];
    if (ocsp.ocspQueryAllServers === true) {
      found.push(...(await Promise.all(addresses.map(query))));
      if (found.every((status) => status === 'good')) return true;
      if (found.some((status) => status === 'revoked' || status === 'unknown')) return false;
    } else {
      for (const address of addresses) {
        const status = await query(address);
        if (status === 'good' || status === 'revoked') return status === 'good';
        found.push(status);
      }
      if (found.includes('unknown')) return false;
    }
    if (ocsp.ocspFailOpen !== true) return false;
    const { log, mount } = this.#c;
    log.warn(
      { mount: mount.path },
      'Accepted a certificate although its revocation status is unknown',
    );
    return true;
  }

  #once(ocsp: OcspSettings, request: RequestedResponder): Promise<Status> {
    const { address, isChosen, authority } = request;
    const about = [address, isChosen, ocsp.ocspCaCertificates, ocsp.ocspThisUpdateMaxAgeMs];
    const key = JSON.stringify([
      ...about,
      ocsp.isOutsideOnly,
      Buffer.from(authority.der).toString('base64'),
    ]);
    let status = this.#pending.get(key);
    if (status === undefined) {
      if (this.#pending.size >= QUESTIONS_MAX) return Promise.resolve('unknown');
      status = this.#query(ocsp, request).catch((error: unknown) => {
        this.#c.signal.throwIfAborted();
        const { log, mount } = this.#c;
        const why = errorMessage(error);
        log.warn({ mount: mount.path, responder: address, why }, 'An OCSP query failed');
        return 'silent';
      });
      this.#pending.set(key, status);
    }
    return status;
  }

  async #query(
    { ocspThisUpdateMaxAgeMs: ageMsMax = 0, isOutsideOnly }: OcspSettings,
    { address, isChosen, ...request }: RequestedResponder,
  ): Promise<Status> {
    const { signal, nowMs, mount } = this.#c;
    const url = responderAt(address);
    if (url === undefined) throw new Error('It is not an HTTP URL');
    const isBound = !isChosen && !this.#rules.allowsLoopback;
    const reach = mount.egress.reach({ isOutsideOnly }, [address]);
    const query: OutsideRequest = {
      method: 'POST',
      headers: {
        'content-type': 'application/ocsp-request',
        accept: 'application/ocsp-response',
      },
      body: await this.#reader.statusQuestion(request),
      answerBytesMax: RESPONSE_BYTES_MAX,
      reach: isBound ? reach.within(isOutsideAddress) : reach,
      mayUseProxy: !isBound,
      signal: AbortSignal.any([signal, AbortSignal.timeout(QUESTION_MS)]),
    };
    const response: HttpResponse = await sendOutside(url, query);
    if (response.status !== 200) throw new Error(`It responded with status ${response.status}`);
    const status = await this.#reader.status(response.bytes, { ...request, nowMs });
    const isTimely =
      status.thisUpdateMs <= nowMs + AHEAD_MS &&
      (status.nextUpdateMs ?? Number.POSITIVE_INFINITY) > nowMs &&
      (ageMsMax === 0 || nowMs - status.thisUpdateMs <= ageMsMax);
    if (!isTimely) throw new Error('Its response is outdated or not valid yet');
    return status.status;
  }
}

interface RequestedResponder {
  readonly address: string;
  /** Whether the address comes from the role, not from the certificate. */
  readonly isChosen: boolean;
  readonly certificate: Certificate;
  readonly authority: Certificate;
  readonly others: readonly Certificate[];
}

/** The URL of a responder; undefined if it is invalid. Plain HTTP is safe, because responses are signed. */
export function responderAt(text: string): URL | undefined {
  if (!URL.canParse(text)) return undefined;
  const url = new URL(text);
  const isPlain = url.username === '' && url.password === '';
  return /^https?:$/.test(url.protocol) && isPlain ? url : undefined;
}

export function hasIssued(authority: Certificate, certificate: Certificate): boolean {
  const { node } = certificate;
  return node.checkIssued(authority.node) && node.verify(authority.node.publicKey);
}
