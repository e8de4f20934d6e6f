/**
 * Ends a compromise: afterwards, an earlier backup with its root key opens nothing new. `barrier/own-keys.ts` lists the keys.
 *
 * One write replaces the root key, the shares, the epoch, the authentication key and the wrapping key, deletes the join
 * tokens, and records the compromise. It comes first, so no new key is ever encrypted under a leaked one, and it is the
 * only step that needs the custodians. The leader then replaces the CA, moves the namespaces' keys under the new wrapping
 * key, and drops the leaked epochs as soon as the sweep has emptied them.
 *
 * This is safe with
 *
 * - a lost disk or a replaced leader, because each later step follows from replicated records, and can be repeated. A
 *   node without the new root key encrypts nothing (`Barrier.markLeaked`).
 * - a restore, because its fence refuses these writes, and it retains the record, the seal, the CA and the authentication
 *   key. The wrapping keys and epochs that it brings back are dropped again.
 * - a wrong clock, because time only decides how long the CA waits for clients and absent nodes.
 */
import { OWN_KEYS, type OwnKey, type ReplacementStep } from '../../barrier/index.ts';
import {
  type Cancellation,
  invalidRequest,
  invariant,
  KeyedMutex,
  utf8Text,
} from '../../lib/index.ts';
import type { Seal } from '../../seal/index.ts';
import { COMPROMISE_RECORD, type Compromise, type SealControls } from '../../vault/index.ts';
import type { Needs } from '../cluster/needs.ts';
import { readAuthority } from '../cluster/records/authority.ts';
import {
  encodeJson,
  RESTORED_RECORD,
  RESTORING_RECORD,
} from '../cluster/records/system-records.ts';
import { type CaRotation, requirePreviousCaMs } from '../members/ca-rotation/ca-rotation.ts';
import { joinTokenRecord, TOKENS_MAX } from '../members/joining/join-tokens.ts';
import { COMPROMISE_RECORDS, ENDED_RECORD, readCompromise } from './compromise-records.ts';
import type { DualControl } from './dual-control/dual-control.ts';
import { handOut } from './dual-control/hand-out.ts';
import type { KeyringKeeper } from './keyring-keeper.ts';

/** Names the compromise and the restore after which the older wrapping keys were dropped. */
const REWRAPPED_RECORD = `${COMPROMISE_RECORDS}rewrapped`;
/** A damaged key of a namespace is tried again after this time, because each attempt adds a wrapping key. */
const DAMAGED_REST_MS = 600_000;
const WRITE_MS = 15_000;

const WAITS_FOR: Readonly<Record<ReplacementStep, string>> = {
  root: 'the leader does not have the new root key yet',
  wrapping: "the keys of namespaces are being encrypted again; the leader's log names damaged ones",
  epochs:
    'older values are being encrypted again; "operator rotate status" shows how many are left',
  ca: 'not every node has switched to the new CA',
};

type EndRequest = Parameters<SealControls['endCompromise']>[1];
type Parts = Needs<'records'> & {
  readonly seal: Seal;
  readonly keyring: KeyringKeeper;
  readonly caRotation: Pick<CaRotation, 'replaceLeaked' | 'status'>;
};

/** Runs on the leader. */
export class CompromiseEnd {
  readonly #parts: Parts;
  readonly #mutex = new KeyedMutex();
  #restsUntilMs = 0;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Whether a request starts anything. @throws StrongroomError if it could not. */
  starts(request: EndRequest, dualControl: DualControl): boolean {
    const { records } = this.#parts;
    if ((readCompromise(records)?.epoch ?? 0) !== request.previous) return false;
    requirePreviousCaMs(request.keepFormerMs);
    this.#sharesFor(request, dualControl);
    return true;
  }

  async start(request: EndRequest, dualControl: DualControl, signal: Cancellation) {
    const { keyring } = this.#parts;
    const result = await keyring.exclusively(async () =>
      this.starts(request, dualControl)
        ? await this.#replaceRoot(request, dualControl)
        : { warnings: ['No further keys were replaced: "previous" is not the last compromise'] },
    );
    // The response has the new CA, because the caller needs it for its next connection.
    await this.#replaceCa();
    return { ...(await this.status(signal)), ...result };
  }

  /** Takes the steps after the first write. Cheap if none is left. */
  async advance(): Promise<void> {
    const { records, keyring, seal, clock } = this.#parts;
    if (readCompromise(records) === undefined || keyring.barrier() === undefined) return;
    if (keyring.isRootLeaked() || records.get(RESTORING_RECORD) !== undefined) return;
    await this.#replaceCa();
    if (this.#isRewrapped() || clock.monotonicMs() < this.#restsUntilMs) return;
    await keyring.exclusively(async () => {
      const done = new Map([[REWRAPPED_RECORD, encodeJson(this.#round())]]);
      await seal.rotateSealWrap(keyring.stored);
      if (await keyring.namespaceKeys.rewrapAll())
        await records.update(done, AbortSignal.timeout(WRITE_MS));
      else this.#restsUntilMs = clock.monotonicMs() + DAMAGED_REST_MS;
    });
  }

  async status(signal: Cancellation) {
    const { records, keyring, seal, caRotation } = this.#parts;
    const compromise = readCompromise(records);
    if (compromise === undefined) return {};
    const { epoch, leakedRootId, startedAtMs, slots } = compromise;
    const { authority, trusted, nodes } = await caRotation.status(signal);
    const isDone: Readonly<Record<ReplacementStep, boolean>> = {
      root: (keyring.epochs.at(-1) ?? 0) >= epoch,
      wrapping: this.#isRewrapped(),
      epochs: (keyring.epochs[0] ?? 0) >= epoch,
      ca: authority?.compromise === epoch && authority.pins === undefined,
    };
    const awaited = nodes.flatMap(({ member: { node, name, region }, progress, proven }) => {
      if (isDone.ca && authority?.leftBehind?.includes(node) !== true) return [];
      if (progress === 'unreachable') return [{ node, name, region, state: 'unreachable' }];
      // Proofs are no longer checked, but this node needed one to get its certificate.
      if (isDone.ca && progress === 'moved') return [];
      if (proven === undefined) return [{ node, name, region, state: 'old-keys' }];
      return progress === 'moved' ? [] : [{ node, name, region, state: 'old-certificate' }];
    });
    const present = seal.status().slots.map(({ name }) => name);
    return {
      epoch,
      leakedRootId,
      startedAtMs,
      finished: Object.values(isDone).every(Boolean) && awaited.length === 0,
      keys: Object.entries<OwnKey>(OWN_KEYS).map(([name, key]) => ({
        name,
        ...stateOf(key, isDone),
      })),
      awaited,
      waitsForClients: !isDone.ca && authority?.stage === 'trust' && !authority.isFinishing,
      caCertificates: trusted,
      dropped: slots.map(({ name }) => name).filter((name) => !present.includes(name)),
    };
  }

  async #replaceRoot(request: EndRequest, dualControl: DualControl) {
    const { records, keyring, seal, clock, log } = this.#parts;
    const { holders, keepFormerMs } = request;
    const { slot, threshold = 0 } = this.#sharesFor(request, dualControl) ?? {};
    let custodians: Uint8Array | undefined;
    const { counts, response } = handOut({ shares: holders.length, threshold, holders }, (made) => {
      if (dualControl.isDualControlOn()) custodians = dualControl.pin(made);
      return new Map();
    });
    const joinTokens = await records.list(joinTokenRecord(''), TOKENS_MAX);
    const leakedRootId = seal.status().rootId;
    const slots = seal.status().slots.map(({ name, kind }) => ({ name, kind }));
    const { dropped } = await seal.rotateRoot({
      compromise: true,
      ...(slot !== undefined && { renew: { slot, counts, isEnough: this.#hasOnlyShares() } }),
      reseal(key, id) {
        invariant(id !== leakedRootId, 'New keys are never sealed under the leaked root key');
        const needsPin = slot !== undefined && dualControl.isDualControlOn();
        invariant(!needsPin || custodians !== undefined, 'Leaked shares no longer give consent');
        const epoch = (keyring.epochs.at(-1) ?? 0) + 1;
        const compromise: Compromise = {
          epoch,
          leakedRootId,
          startedAtMs: clock.wallMs(),
          keepFormerMs,
          slots,
        };
        return new Map<string, Uint8Array | undefined>([
          ...keyring.resealedAfterLeak({ key, id }, custodians),
          ...joinTokens.map(({ name }) => [name, undefined] as const),
          [ENDED_RECORD, Uint8Array.of(1)],
          [COMPROMISE_RECORD, encodeJson(compromise)],
        ]);
      },
    });
    log.warn({ dropped }, 'Ending a compromise: replaced the root key, and ended all batch tokens');
    return { boxes: response([]).boxes ?? [] };
  }

  /** The slot that gets new shares; undefined if all slots with shares are dropped. */
  #sharesFor(request: EndRequest, dualControl: DualControl) {
    const refused = (why: string) => invalidRequest(`Cannot end the compromise: ${why}`);
    const quorum = dualControl.quorum();
    if (request.holders.length === 0) {
      if (quorum === undefined && !this.#hasOnlyShares()) return undefined;
      throw refused('this cluster needs new shares; name the cards of their holders with --holder');
    }
    const [found, another] = (quorum === undefined ? dualControl.shamirSlots() : [quorum]).filter(
      ({ slot }) => request.slot === '' || slot === request.slot,
    );
    if (found === undefined) throw refused('there is no such slot with shares for the holders');
    if (another !== undefined) throw refused('several slots have shares; name one with --slot');
    const threshold = request.threshold || found.threshold;
    if (quorum !== undefined && threshold !== quorum.threshold)
      throw refused(`under dual control, the threshold stays ${quorum.threshold}`);
    return { slot: found.slot, threshold };
  }

  #hasOnlyShares(): boolean {
    return this.#parts.seal.status().slots.every(({ kind }) => kind === 'shamir');
  }

  #replaceCa(): Promise<void> {
    const { records, caRotation } = this.#parts;
    return this.#mutex.run('ca', async () => {
      const compromise = readCompromise(records);
      if (compromise !== undefined && readAuthority(records)?.compromise !== compromise.epoch)
        await caRotation.replaceLeaked(compromise);
    });
  }

  #round() {
    const { records } = this.#parts;
    return [readCompromise(records)?.epoch, records.get(RESTORED_RECORD)?.revision];
  }

  #isRewrapped(): boolean {
    const record = this.#parts.records.get(REWRAPPED_RECORD);
    return record !== undefined && utf8Text(record.value) === JSON.stringify(this.#round());
  }
}

function stateOf(key: OwnKey, isDone: Readonly<Record<ReplacementStep, boolean>>) {
  if ('stays' in key) return { state: 'stays', note: key.stays };
  if ('byOperator' in key) return { state: 'by-operator', note: key.byOperator };
  return isDone[key.replacedIn]
    ? { state: 'replaced', note: '' }
    : { state: 'pending', note: WAITS_FOR[key.replacedIn] };
}
