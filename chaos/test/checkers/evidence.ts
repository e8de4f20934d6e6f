import type { Checker, Evidence, Judgement } from '../../checkers/checker.ts';
import type { Cluster } from '../../environments/environment.ts';
import { observationOf } from '../../environments/observation.ts';
import type { Entry } from '../../history/history.ts';

/** Runs a checker on one history, as the runner would. */
export function judge(
  checker: Checker,
  entries: readonly Entry[],
  parameters: unknown = {},
  more: Partial<Evidence> = {},
): Promise<Judgement> {
  return checker.check({
    histories: [{ workload: checker.judges[0] ?? '', label: 'tried', parameters, entries }],
    cluster: {} as Cluster,
    faults: [],
    final: observationOf([]),
    signal: new AbortController().signal,
    ...more,
  });
}

/** Returns "ok", "undecided", or the message of the violation with the number of operations that show it. */
export async function verdict(
  checker: Checker,
  entries: readonly Entry[],
  parameters: unknown = {},
): Promise<string> {
  const judgement = await judge(checker, entries, parameters);
  return judgement.kind === 'violation'
    ? `${judgement.because} (${judgement.history.length})`
    : judgement.kind;
}

/** Builds histories. Time advances by itself, and each operation returns before the next call. */
export class Scribe<Input, Output> {
  readonly entries: Entry<Input, Output>[] = [];
  now = 0;

  ok(client: number, effect: Entry['effect'], input: Input, output: Output): this {
    return this.add({ client, effect, input, outcome: 'ok', output });
  }

  maybe(client: number, effect: Entry['effect'], input: Input): this {
    return this.add({ client, effect, input, outcome: 'maybe', error: 'client.unreachable' });
  }

  /** Advances the time. */
  wait(ms: number): this {
    this.now += ms;
    return this;
  }

  add(entry: Omit<Entry<Input, Output>, 'calledAt' | 'returnedAt'>): this {
    this.entries.push({ ...entry, calledAt: this.now + 1, returnedAt: this.now + 5 });
    this.now += 10;
    return this;
  }
}
