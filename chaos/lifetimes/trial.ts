import type { NodeShim } from '../environments/processes/fault-shim.ts';
import { stateOf } from '../environments/processes/node-faults.ts';
import type { Consumer, ConsumerSetting } from './consumers.ts';
import type { History, Refusal } from './judge.ts';
import { pathOf } from './operator.ts';
import {
  type ConsumerFault,
  type Credential,
  leaseNames,
  type PlannedFault,
  RUN_MS,
  tokenSpan,
} from './plan.ts';
import type { Prober } from './prober.ts';
import type { Timeline } from './timeline.ts';

const PROBE_EVERY_MS = 500;
/** A consumer that has held this many values of a credential is stopped, so that its flood spares the others. */
const VALUES_MAX = 40;
/** The vault removes a half-created account after a minute, and retries a failed removal after growing pauses. */
const CLEANUP = { looks: 120, pauseMs: 1_000 };
/** What would take longer to expire is revoked at the end. */
const EXPIRY_SECONDS_MAX = 20;

interface TrialParts {
  readonly timeline: Timeline;
  readonly prober: Prober;
  readonly clock: NodeShim;
}

/** Records the history of one consumer. */
export class Trial {
  readonly #consumer: Consumer;
  readonly #setting: ConsumerSetting;
  readonly #parts: TrialParts;
  readonly #startedAtMs: number;
  readonly #faults: History['faults'][number][] = [];
  readonly #refusals: Refusal[] = [];
  readonly #unproven: Credential[] = [];
  #isFlooding = false;

  constructor(consumer: Consumer, setting: ConsumerSetting, parts: TrialParts) {
    this.#consumer = consumer;
    this.#setting = setting;
    this.#parts = parts;
    this.#startedAtMs = parts.timeline.nowMs;
  }

  untilSupplied(): Promise<void> {
    return this.#parts.timeline.repeat(async () => {
      for (const credential of this.#consumer.credentials)
        if (!this.#consumer.process.hasExited && (await this.#consumer.held(credential)) === '')
          throw new Error(`${this.#setting.plan.name} got no ${credential}`);
    });
  }

  async play(): Promise<Omit<History, 'outages' | 'stalls'>> {
    const consumer = this.#consumer;
    const { timeline } = this.#parts;
    const { plan, operator, server } = this.#setting;
    const { name, lifetimes } = plan;
    await Promise.all([
      ...consumer.credentials.map((credential) => this.#probe(credential)),
      ...plan.faults.map((fault) => this.#inject(fault)),
    ]);
    const { hasExited } = consumer.process;
    await consumer.process[Symbol.asyncDispose]();
    const durationMs = timeline.nowMs - this.#startedAtMs;
    const leftOver = await this.#leftOver();
    const paths = await server.servedPaths();
    const served = (credential: Credential) =>
      paths.filter((path) => path === pathOf(name, credential)).length;
    const counts = await timeline.repeat(async () => ({
      token: served('token'),
      lease: (await operator.accounts(name, 'lease')).length,
      'long-lease': (await operator.accounts(name, 'long-lease')).length,
      certificate: served('certificate'),
      start: (await consumer.starts?.()) ?? 0,
    }));
    this.#note(`caused ${JSON.stringify(counts)}`);
    if (counts.token === 0 && !hasExited)
      throw new Error(`The audit logs show no login of ${name}`);
    return {
      name,
      lifetimes,
      durationMs,
      faults: this.#faults,
      refusals: this.#refusals,
      unproven: this.#unproven,
      counts,
      leftOver,
      hasExited,
    };
  }

  async #probe(credential: Credential): Promise<void> {
    const { timeline, prober } = this.#parts;
    const endMs = timeline.nowMs + RUN_MS;
    let previous = '';
    let values = 0;
    let answers = 0;
    let open: (Refusal & { toMs: number }) | undefined;
    for (; timeline.nowMs < endMs; await timeline.wait(PROBE_EVERY_MS)) {
      if (this.#isFlooding || this.#consumer.process.hasExited) return;
      const value = await this.#consumer.held(credential);
      if (value !== previous) {
        this.#note(`holds ${credential} ${++values}`);
        this.#isFlooding ||= values > VALUES_MAX;
        previous = value;
        open = undefined;
      }
      const reason = await timeline
        .timed(() => prober.refusal(credential, value), { needsServer: credential === 'token' })
        .catch(() => null);
      if (reason === null) continue;
      answers++;
      const atMs = timeline.nowMs;
      // A value that was replaced during its use may rightly be refused.
      if (reason === undefined || (await this.#consumer.held(credential)) !== value)
        open = undefined;
      else if (open !== undefined) open.toMs = atMs;
      else {
        open = { credential, reason, fromMs: atMs, toMs: atMs };
        this.#refusals.push(open);
        this.#note(`has its ${credential} refused: ${reason}`);
      }
    }
    if (answers < RUN_MS / PROBE_EVERY_MS / 5) this.#unproven.push(credential);
  }

  async #inject({ kind, afterMs, lastsMs, stepMs }: PlannedFault<ConsumerFault>): Promise<void> {
    const { timeline, clock } = this.#parts;
    const { plan, operator } = this.#setting;
    await timeline.wait(afterMs);
    const fromMs = timeline.nowMs;
    this.#note(`${kind} begins`);
    if (kind === 'step-own-clock') {
      await clock.set(stateOf([{ clock: { offsetMs: stepMs } }]));
      await timeline.wait(lastsMs);
      await clock.set(stateOf([]));
    } else if (kind === 'rotate') {
      // It is not repeated, because two rotations in a row would end the passwords of both accounts.
      await operator
        .write(`database/rotate-role/${plan.name}`, {}, { retriesMax: 0 })
        .catch((error: unknown) => this.#note(String(error)));
    } else {
      const what = leaseNames.find((lease) => kind === `revoke-${lease}`) ?? 'token';
      await timeline.repeat(() => operator.revoke(plan.name, what));
    }
    this.#faults.push({ kind, fromMs, toMs: timeline.nowMs });
    this.#note(`${kind} ends`);
  }

  /** Lets the stopped consumer's tokens expire, or revokes them. Its accounts must end with them. */
  async #leftOver(): Promise<readonly string[]> {
    const { timeline } = this.#parts;
    const { plan, operator } = this.#setting;
    const { name, lifetimes } = plan;
    const { ttl } = tokenSpan(lifetimes);
    if (ttl <= EXPIRY_SECONDS_MAX) await timeline.wait(ttl * 1_000);
    else
      for (const what of lifetimes.token.type === 'batch' ? leaseNames : (['token'] as const))
        await timeline.repeat(() => operator.revoke(name, what));
    for (let looks = 1; ; looks++) {
      const left = await timeline.repeat(async () => {
        const accounts = await Promise.all(
          leaseNames.map((lease) => operator.accounts(name, lease)),
        );
        return [
          ...accounts.flat().flatMap((one) => (one.exists ? [`the account ${one.name}`] : [])),
          ...(await operator.tokens(name)).map(() => 'a token'),
        ];
      });
      if (left.length === 0 || looks === CLEANUP.looks) return left;
      await timeline.wait(CLEANUP.pauseMs);
    }
  }

  #note(text: string): void {
    this.#parts.timeline.note(`${this.#setting.plan.name} ${text}`);
  }
}
