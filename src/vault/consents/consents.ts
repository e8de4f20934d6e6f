/**
 * The custodians' consent to one action: an export of keys, or a change that dual control guards.
 *
 * A request names its token and every fact of the action, and its id is their hash. So repeating the same request finds
 * the consent, and any other request does not. The seal checks each share, and only its number is stored. So progress
 * survives a replaced leader or a lost disk, unless the set has yet to open the root key (`seal/share-check.ts`).
 * For some actions, a series of tokens takes the place of the token (`next-run.ts`).
 *
 * A restore or a recovery can bring back a record that was used up. Both change the `basis`, and a record with another
 * basis counts as absent. Expiry uses the cluster's time, and nothing is permitted while a jump of it is undecided.
 */
import { createHash, createHmac } from 'node:crypto';
import type { Barrier } from '../../barrier/index.ts';
import {
  type Cancellation,
  type Clock,
  hex,
  invalidRequest,
  invariant,
  StrongroomError,
} from '../../lib/index.ts';
import type { Logger } from '../../lib/telemetry/index.ts';
import type { GuardedAction, Permit, Quorum, Terms } from '../plugin/operations/guarded-action.ts';
import type { Caller } from '../records/caller.ts';
import type { NamespaceRef } from '../records/namespace-record.ts';
import {
  decodeRecord,
  encodeRecord,
  ROOT_NAMESPACE,
  systemArea,
  systemKind,
} from '../records/record-areas.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';
import type { StorageAccess } from '../storage/storage-access.ts';
import type { TransactionRunner } from '../storage/transaction-runner.ts';
import { factsAsText } from './facts.ts';
import { seriesOfRuns } from './next-run.ts';

const CONSENT_MS = 24 * 3_600_000;
const CONSENTS_IN_FOLDER_MAX = 16;
/** An id begins with digits of its namespace, so that no tenant can use up the limit of another. */
const FOLDER_DIGITS = 8;
const FOLDER_OF_NODES = 'f'.repeat(FOLDER_DIGITS);
const area = systemArea(ROOT_NAMESPACE, systemKind.exportConsent);

/** What the node's seal knows about the holders of key shares. */
export interface Custodians {
  readonly clusterId: string;
  isDualControlOn(): boolean;
  /** The shares that count under dual control; undefined while it is off. */
  quorum(): Quorum | undefined;
  /** Changes with the custodians, and with each restore and recovery. */
  basis(): string;
  /** @throws StrongroomError `seal.slot-unknown`, `seal.share-invalid`, `seal.share-foreign`, `seal.share-wrong` */
  checkShare(share: string): Promise<CountedShare>;
}

interface CountedShare extends Quorum {
  readonly index: number;
  /** Absent under dual control, where the `basis` names the set. */
  readonly setFingerprint?: string;
  /** While the seal cannot vouch for the set: the only shares that count. They are fewer than the threshold. */
  readonly unproven?: readonly number[];
}

/** A stored request. That of an export has its own fields instead of `operation`, `consequence` and `facts`. */
export interface Consent extends Partial<Quorum> {
  readonly id: string;
  readonly tokenHash: string;
  readonly requester: string;
  readonly accessor: string;
  readonly expiresAtMs: number;
  readonly isGranted: boolean;
  /** The numbers of the shares that were given. */
  readonly given?: readonly number[];
  readonly setFingerprint?: string;
  /** Absent for an export that was requested without dual control. Any set of shares may consent to that. */
  readonly basis?: string;
  /** Absent in a request that an earlier release has stored. */
  readonly terms?: Terms;
  readonly operation?: string;
  readonly consequence?: string;
  readonly facts?: Readonly<Record<string, string>>;
}

/** Who asks; undefined for a node that has proved the join key. */
type Requester = { readonly caller: Caller; readonly namespace: NamespaceRef } | undefined;

interface ConsentsDeps {
  /** Absent in a vault without a seal. */
  readonly custodians: Custodians | undefined;
  readonly storage: StorageAccess;
  readonly runner: TransactionRunner;
  readonly barrier: () => Barrier;
  readonly clock: Clock;
  readonly log: Logger;
}

export class Consents {
  readonly #deps: ConsentsDeps;

  constructor(deps: ConsentsDeps) {
    this.#deps = deps;
  }

  get clusterId(): string {
    return this.#deps.custodians?.clusterId ?? '';
  }

  get isDualControlOn(): boolean {
    return this.#deps.custodians?.isDualControlOn() === true;
  }

  /**
   * On the leader: returns the permit for an action that the custodians have consented to. Otherwise it asks them.
   * @throws StrongroomError `seal.consent-needed`
   */
  async require(
    operation: string,
    action: GuardedAction,
    by: Requester,
    signal: Cancellation,
  ): Promise<Permit> {
    const { runner, storage, clock, log } = this.#deps;
    if (clock.undecidedJump?.() !== undefined)
      throw new StrongroomError(
        'raft.no-leader',
        "Cannot check the custodians' consent: the voters do not agree on the time. Retry, and check their clocks",
      );
    const { effects, consequence, along } = action;
    const subject = { operation, consequence, facts: this.#factsOf(action) };
    const outcome = await runner.run((tx) => this.ask(tx, by, subject, action), { signal });
    invariant(outcome.kind === 'done', 'Only requests with an id are replayed');
    const { id, given = [] } = outcome.result;
    using spending = storage.transaction();
    if (this.find(spending, id)?.isGranted !== true) throw consentNeeded(outcome.result);
    this.withdraw(spending, id);
    const { reads, writes } = spending.toTransaction();
    log.warn({ id, operation, given }, 'Running an action that the custodians have consented to');
    return {
      effects,
      consent: id,
      along: {
        reads: [...reads, ...(along?.reads ?? [])],
        writes: [...writes, ...(along?.writes ?? [])],
      },
    };
  }

  /** Stores a request, unless the same one is open. */
  async ask<Subject extends object>(
    storage: StorageTransaction,
    by: Requester,
    subject: Subject,
    action: Pick<GuardedAction, 'terms' | 'quorum' | 'reachesNextRun'>,
  ): Promise<Consent & Subject> {
    const { custodians, clock } = this.#deps;
    const { terms, quorum = custodians?.quorum(), reachesNextRun } = action;
    const bound = quorum && custodians && { ...quorum, basis: custodians.basis() };
    const asked = { tokenHash: by?.caller.hash ?? '', ...subject, ...bound };
    const folder =
      by === undefined ? FOLDER_OF_NODES : hex(by.namespace.uuid).slice(0, FOLDER_DIGITS);
    const idOf = (request: object) =>
      folder + createHash('sha256').update(encodeRecord(request)).digest('hex').slice(0, 24);
    const series = reachesNextRun && by && seriesOfRuns(storage, by.caller);
    const id = idOf({ ...asked, tokenHash: series ?? asked.tokenHash, terms });
    // Earlier releases have no series or no terms, and their open requests survive an upgrade.
    const ids = [id, idOf({ ...asked, terms }), idOf(asked)];
    let open = 0;
    for await (const { path, value } of storage.walk(area, [folder])) {
      const other = decodeRecord<Consent & Subject>(value);
      if (!this.#isValid(other)) storage.delete(area, path);
      else if (ids.includes(other.id)) return other;
      else open++;
    }
    if (open >= CONSENTS_IN_FOLDER_MAX)
      throw invalidRequest(
        `Cannot ask for consent: ${open} requests are open in this namespace; withdraw one, or wait until it expires ("strongroom operator dual-control requests" lists them)`,
      );
    const { displayName: requester = 'a node with the join key', accessor = '' } =
      by?.caller.record ?? {};
    const consent = {
      id,
      ...asked,
      terms,
      requester,
      accessor,
      expiresAtMs: clock.wallMs() + CONSENT_MS,
      isGranted: false,
    };
    storage.put(area, pathOf(id), encodeRecord(consent));
    return consent;
  }

  find(storage: StorageView, id: string): Consent | undefined {
    const bytes = storage.get(area, pathOf(id));
    const consent = bytes && decodeRecord<Consent>(bytes);
    return consent !== undefined && this.#isValid(consent) ? consent : undefined;
  }

  get(id: string): Consent | undefined {
    using storage = this.#deps.storage.view();
    return this.find(storage, id);
  }

  /** The open requests of a namespace. Those of nodes belong to the root namespace. */
  async list(storage: StorageView, { uuid, path }: NamespaceRef): Promise<readonly Consent[]> {
    const folders = new Set([
      hex(uuid).slice(0, FOLDER_DIGITS),
      ...(path === '' ? [FOLDER_OF_NODES] : []),
    ]);
    const found: Consent[] = [];
    for (const folder of folders)
      for await (const { value } of storage.walk(area, [folder])) found.push(decodeRecord(value));
    return found.filter((consent) => this.#isValid(consent));
  }

  /** Counts a custodian's share. @returns undefined if there is no such request. */
  async agree(id: string, share: string, call: Call): Promise<Consent | undefined> {
    const found = await this.#change(id, call, (consent) => consent);
    if (found === undefined || found.isGranted) return found;
    const { index, unproven, ...set } = await this.#checkShare(share);
    const { shareSet, threshold, setFingerprint } = set;
    return await this.#change(id, call, (consent) => {
      requireSet(consent, { shareSet, index });
      const isContinued =
        shareSet === consent.shareSet &&
        (consent.setFingerprint ?? setFingerprint) === setFingerprint;
      const entered = new Set([...(isContinued ? (consent.given ?? []) : []), index]);
      const given = [...entered].filter((one) => unproven?.includes(one) ?? true);
      return { ...consent, ...set, given, isGranted: given.length >= threshold };
    });
  }

  /** Grants an export for somebody who has proved the root key. @throws StrongroomError `seal.dual-control` */
  grantByRootKey(id: string, call: Call): Promise<Consent | undefined> {
    return this.#change(id, call, (consent) => {
      if (consent.basis === undefined) return { ...consent, isGranted: true };
      throw new StrongroomError(
        'seal.dual-control',
        "Cannot consent with the HSM: under dual control, only the custodians' shares count; use --one-share or --identity",
      );
    });
  }

  withdraw(storage: StorageTransaction, id: string): void {
    storage.delete(area, pathOf(id));
  }

  /**
   * Ends a request for a custodian, whose share is the proof. The shares that were given count for no later request.
   * @returns the number of the share; undefined if there is no such request, so the action may have run.
   */
  async takeBack(id: string, share: string, call: Call): Promise<number | undefined> {
    const { runner, log } = this.#deps;
    if ((await this.#change(id, call, (consent) => consent)) === undefined) return undefined;
    const counted = await this.#checkShare(share);
    const outcome = await runner.run(
      (storage) => {
        const consent = this.find(storage, id);
        if (consent === undefined) return undefined;
        requireSet(consent, counted);
        this.withdraw(storage, id);
        return counted.index;
      },
      { signal: call.signal },
    );
    invariant(outcome.kind === 'done', 'Only requests with an id are replayed');
    if (outcome.result !== undefined)
      log.warn({ id, remoteAddress: call.remoteAddress }, 'A custodian has withdrawn a consent');
    return outcome.result;
  }

  async #checkShare(share: string): Promise<CountedShare> {
    const { custodians } = this.#deps;
    if (custodians !== undefined) return await custodians.checkShare(share);
    throw new StrongroomError(
      'seal.slot-unknown',
      'This vault has no seal, so it accepts no shares',
    );
  }

  async #change(
    id: string,
    { signal, remoteAddress }: Call,
    change: (consent: Consent) => Consent,
  ) {
    const { runner, log } = this.#deps;
    let wasGranted = false;
    const outcome = await runner.run(
      (storage) => {
        const before = this.find(storage, id);
        wasGranted = before?.isGranted === true;
        if (before === undefined || wasGranted) return before;
        const after = change(before);
        if (after !== before) storage.put(area, pathOf(id), encodeRecord(after));
        return after;
      },
      { signal },
    );
    invariant(outcome.kind === 'done', 'Only requests with an id are replayed');
    const { isGranted, operation = 'an export of keys' } = outcome.result ?? {};
    if (isGranted === true && !wasGranted)
      log.warn({ id, remoteAddress }, `The custodians have consented to ${operation}`);
    return outcome.result;
  }

  #isValid({ expiresAtMs, basis }: Consent): boolean {
    const { clock, custodians } = this.#deps;
    if (expiresAtMs <= clock.wallMs()) return false;
    return basis === undefined ? !this.isDualControlOn : basis === custodians?.basis();
  }

  #factsOf({ facts = {}, secretFacts = {} }: GuardedAction): Record<string, string> {
    using key = this.#deps.barrier().deriveSecret('facts of consents');
    const hidden = Object.entries(factsAsText(secretFacts)).map(
      ([name, text]) =>
        [
          name,
          `hidden, digest ${createHmac('sha256', key.reveal()).update(text).digest('hex')}`,
        ] as const,
    );
    return { ...Object.fromEntries(hidden), ...factsAsText(facts) };
  }
}

interface Call {
  readonly signal: Cancellation;
  readonly remoteAddress: string;
}

function requireSet(
  consent: Consent,
  { shareSet, index }: Pick<CountedShare, 'shareSet' | 'index'>,
): void {
  if (shareSet === consent.shareSet || consent.basis === undefined) return;
  throw new StrongroomError(
    'seal.share-foreign',
    `Share ${index} of set ${shareSet} belongs to another set: shares of set ${consent.shareSet} are needed`,
  );
}

function consentNeeded({
  id,
  operation,
  threshold = 0,
  given = [],
  expiresAtMs,
}: Consent): StrongroomError {
  return new StrongroomError(
    'seal.consent-needed',
    `Cannot run ${operation} yet: dual control needs the consent of ${threshold} custodians, and has ${given.length}. Each runs "strongroom operator consent ${id} --identity FILE" on their own machine, or with --one-share if they hold their share as text. Then repeat the same request with the same token, before ${new Date(expiresAtMs).toISOString().slice(0, 16)}Z`,
    { details: { id, needed: threshold, given: given.length } },
  );
}

function pathOf(id: string): readonly string[] {
  if (!/^[0-9a-f]{32}$/.test(id))
    throw invalidRequest('Invalid request: the id of a consent has 32 hexadecimal digits');
  return [id.slice(0, FOLDER_DIGITS), id];
}
