import { createHash } from 'node:crypto';
import { hex, invalidRequest, StrongroomError } from '../../../lib/index.ts';
import {
  decodeRecord,
  defineOperation,
  encodeRecord,
  type MessageOf,
  message,
  type Operation,
  pluginError,
  type ReadContext,
  ROOT_NAMESPACE,
  revision,
  type StorageView,
  systemKind,
  type WriteContext,
} from '../../../vault/index.ts';
import { systemArea } from '../../../vault/records/index.ts';
import type { ExportDeps, ShareAgreement } from './export-deps.ts';
import { identifyScope, pathField, scopeFields, scopeOf } from './export-scope.ts';

const CONSENT_MS = 24 * 3_600_000;
const CONSENTS_IN_NAMESPACE_MAX = 16;
const AGREEMENTS_MAX = 16;
/** An id begins with digits of its namespace, so that no tenant can use up the limit of another. */
const NAMESPACE_DIGITS = 8;
const area = systemArea(ROOT_NAMESPACE, systemKind.exportConsent);
const PATH = 'sys/export/consent';

/** The request for the custodians' consent to one export: by one token, of one scope, to one destination. */
export interface Consent extends MessageOf<typeof destinationFields> {
  readonly id: string;
  readonly tokenHash: string;
  readonly requester: string;
  readonly accessor: string;
  readonly namespace: string;
  readonly mount: string;
  /** In hex; "" for a namespace. Another mount can be moved to the same path. */
  readonly mountId: string;
  readonly folder: string;
  readonly expiresAtMs: number;
  readonly isGranted: boolean;
}

export const consentField = { type: 'string', max: 64, about: 'The id of the consent' } as const;
export const destinationFields = {
  to: { type: 'string', max: 16, about: '"archive", "vault" or "cluster"' },
  recipient: {
    type: 'string',
    max: 16_384,
    about: 'The age keys of an archive, the address of a vault, or the age key of a cluster',
  },
  newAddress: {
    type: 'string',
    max: 256,
    about: 'For a namespace that moves to a cluster: where its requests are redirected',
  },
} as const;
const response = message('ExportConsent', {
  revision,
  id: consentField,
  requester: { type: 'string', sensitive: true, about: 'The display name of the token' },
  accessor: { type: 'string', sensitive: true, about: 'The accessor of the token' },
  ...scopeFields,
  ...destinationFields,
  expiresAtMs: { type: 'uint64', about: 'When the request and the consent expire' },
  isGranted: { type: 'bool', about: 'Whether the custodians have consented' },
  sharesNeeded: { type: 'uint32', about: 'Number of required shares, once one was entered' },
  sharesGiven: { type: 'uint32', about: 'Number of shares entered' },
});
const agreeRequest = {
  id: consentField,
  share: { type: 'string', max: 256, sensitive: true, about: 'A key share' },
  challenge: { type: 'bytes', max: 256, about: 'Instead: the challenge of recovery.begin' },
  proof: { type: 'bytes', max: 256, sensitive: true, about: "The root key's answer to it" },
} as const;

/**
 * The consent of the custodians to an export. Requests and consents are stored, so they survive a change of the leader.
 * Shares stay in the leader's memory, and the person who exports never gets them or the root key.
 */
export class Consents {
  readonly #deps: ExportDeps;
  readonly #agreements = new Map<string, ShareAgreement>();

  constructor(deps: ExportDeps) {
    this.#deps = deps;
  }

  /** Overwrites the shares that were entered. */
  forget(): void {
    for (const key of this.#agreements.keys()) this.#drop(key);
  }

  operations(): readonly Operation[] {
    const named = { pathTemplate: `${PATH}/{id}`, request: { id: consentField } } as const;
    return [
      defineOperation({
        name: 'export.askConsent',
        summary: 'Asks the custodians to let keys leave; the same request returns the same id',
        pathTemplate: PATH,
        capability: 'update',
        needsSudo: () => true,
        request: { path: pathField, ...destinationFields },
        response,
        run: { kind: 'write', handle: async (c, request) => shown(await this.#ask(c, request)) },
      }),
      defineOperation({
        ...named,
        name: 'export.getConsent',
        summary: 'Shows what the custodians are asked to consent to',
        capability: 'read',
        access: 'anonymous',
        response,
        run: { kind: 'node', at: 'leader', handle: (c, { id }) => this.#state(id, c.nowMs) },
      }),
      defineOperation({
        ...named,
        name: 'export.agree',
        summary: "Submits a custodian's key share as their consent to an export",
        capability: 'update',
        access: 'anonymous',
        repeat: 'never',
        request: agreeRequest,
        response,
        run: {
          kind: 'node',
          at: 'leader',
          handle: async ({ nowMs, signal, log, remoteAddress }, request) => {
            const { id } = request;
            const consent = this.#stored(id, nowMs);
            if (!consent.isGranted && (await this.#isAgreed(consent, request))) {
              await this.#deps.core.runner.run(
                (storage) => {
                  const granted = { ...requireStored(storage, id, nowMs), isGranted: true };
                  storage.put(area, pathOf(id), encodeRecord(granted));
                },
                { signal },
              );
              log.warn({ id, remoteAddress }, 'The custodians have consented to an export of keys');
            }
            return this.#state(id, nowMs);
          },
        },
      }),
      defineOperation({
        ...named,
        name: 'export.withdrawConsent',
        summary: 'Ends a consent, or the request for one; any token that knows its id may',
        capability: 'none',
        pathTemplate: `${PATH}/{id}/withdraw`,
        response: { revision },
        run: {
          kind: 'write',
          handle({ storage }, { id }) {
            storage.delete(area, pathOf(id));
            return {};
          },
        },
      }),
    ];
  }

  async #ask(c: WriteContext, request: MessageOf<typeof destinationFields> & { path: string }) {
    const { storage, caller, nowMs } = c;
    const { to, recipient, newAddress } = request;
    requireDestination(request);
    const scope = scopeOf(this.#deps.core, c, request.path);
    const asked = { tokenHash: caller.hash, ...identifyScope(scope), to, recipient, newAddress };
    const folder = hex(c.namespace.uuid).slice(0, NAMESPACE_DIGITS);
    const id = folder + createHash('sha256').update(encodeRecord(asked)).digest('hex').slice(0, 24);
    let open = 0;
    for await (const { path, value } of storage.walk(area, [folder])) {
      const other = decodeRecord<Consent>(value);
      if (other.expiresAtMs <= nowMs) storage.delete(area, path);
      else if (other.id === id) return other;
      else open++;
    }
    if (open >= CONSENTS_IN_NAMESPACE_MAX)
      throw invalidRequest(
        `Cannot ask for consent: ${open} requests are open in this namespace; withdraw one, or wait until it expires`,
      );
    const { displayName: requester, accessor } = caller.record;
    const expiresAtMs = nowMs + CONSENT_MS;
    const consent: Consent = { id, ...asked, requester, accessor, expiresAtMs, isGranted: false };
    storage.put(area, pathOf(id), encodeRecord(consent));
    return consent;
  }

  async #isAgreed(consent: Consent, request: MessageOf<typeof agreeRequest>): Promise<boolean> {
    const controls = this.#deps.controls();
    if (request.share === '') {
      if (controls.isRootProof(request)) return true;
      throw new StrongroomError(
        'auth.permission-denied',
        'Cannot consent: the request has neither a share nor a valid proof of the root key',
      );
    }
    const key = keyOf(consent);
    const agreement = this.#agreements.get(key) ?? controls.newAgreement();
    this.#agreements.set(key, agreement);
    let isOver = true;
    try {
      const { isReached } = await agreement.submit(request.share);
      isOver = isReached;
      // Only a valid share displaces another agreement.
      const [oldest = ''] = this.#agreements.keys();
      if (this.#agreements.size > AGREEMENTS_MAX) this.#drop(oldest);
      return isReached;
    } catch (error) {
      // A mistyped share must not discard those of the other custodians.
      isOver = givenTo(agreement) === 0;
      throw error;
    } finally {
      if (isOver) this.#drop(key);
    }
  }

  #drop(key: string): void {
    this.#agreements.get(key)?.[Symbol.dispose]();
    this.#agreements.delete(key);
  }

  #stored(id: string, nowMs: number): Consent {
    using storage = this.#deps.core.storage.view();
    return requireStored(storage, id, nowMs);
  }

  #state(id: string, nowMs: number) {
    const consent = this.#stored(id, nowMs);
    const { needed = 0, given = 0 } = this.#agreements.get(keyOf(consent))?.state() ?? {};
    return { ...shown(consent), sharesNeeded: needed, sharesGiven: given };
  }
}

/** The consent that the custodians have given to this caller. @throws StrongroomError `export.no-consent` */
export function requireConsent(
  { storage, caller, nowMs }: Pick<ReadContext, 'storage' | 'caller' | 'nowMs'>,
  id: string,
  covers: (consent: Consent) => boolean,
): Consent {
  const consent = requireStored(storage, id, nowMs);
  if (consent.isGranted && consent.tokenHash === caller.hash && covers(consent)) return consent;
  throw pluginError(
    'export.no-consent',
    'Cannot export keys: the custodians have not consented to this export by this token',
  );
}

function requireStored(storage: StorageView, id: string, nowMs: number): Consent {
  const bytes = storage.get(area, pathOf(id));
  const consent = bytes && decodeRecord<Consent>(bytes);
  if (consent !== undefined && consent.expiresAtMs > nowMs) return consent;
  throw pluginError(
    'export.no-consent',
    'Cannot find the request for consent: it does not exist, has expired or was withdrawn',
  );
}

function requireDestination({ to, recipient, newAddress }: MessageOf<typeof destinationFields>) {
  if (!['archive', 'vault', 'cluster'].includes(to))
    throw invalidRequest('Invalid request: "to" must be "archive", "vault" or "cluster"');
  if (to === 'cluster' && !/^age1[a-z0-9]{58}$/.test(recipient))
    throw invalidRequest('Invalid request: "recipient" must be the age key of the other cluster');
  if (newAddress === '') return;
  const isOrigin = /^https?:\/\/[\w.:[\]-]+$/.test(newAddress) && URL.canParse(newAddress);
  // Clients send their tokens to this address.
  const isSafe = /^(?:https:|http:\/\/(?:localhost|127(?:\.\d+){3}|\[::1\])(?::\d+)?$)/.test(
    newAddress,
  );
  if (to !== 'cluster' || !isOrigin || !isSafe)
    throw invalidRequest('Invalid request: "newAddress" must be https://HOST:PORT of a cluster');
}

function pathOf(id: string): readonly string[] {
  if (!/^[0-9a-f]{32}$/.test(id))
    throw invalidRequest('Invalid request: the id of a consent has 32 hexadecimal digits');
  return [id.slice(0, NAMESPACE_DIGITS), id];
}

/** Shares for a request that was withdrawn don't count for the next one with the same id. */
function keyOf({ id, expiresAtMs }: Consent): string {
  return `${id} ${expiresAtMs}`;
}

function givenTo(agreement: ShareAgreement): number {
  try {
    return agreement.state().given;
  } catch {
    // The cluster has no shares.
    return 0;
  }
}

function shown(consent: Consent): Omit<Consent, 'tokenHash' | 'mountId'> {
  const { tokenHash: _, mountId: _id, ...rest } = consent;
  return rest;
}
