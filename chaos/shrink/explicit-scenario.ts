import { parseDocument, stringify } from 'yaml';
import type { Payload } from '../../src/lib/index.ts';
import { occurrencesOf } from '../runner/injector.ts';
import { parseScenario } from '../scenario/parse-scenario.ts';
import type { Scenario } from '../scenario/scenario.ts';
import type { Vocabulary } from '../scenario/vocabulary.ts';

/** A scenario as pieces that can be left out. Each injection of a fault is one entry. */
export interface Pieces {
  readonly steps: readonly Payload[];
  readonly durationMs: number;
  /** Number of clients of every workload that has the parameter. If undefined, the values in the file apply. */
  readonly clients: number | undefined;
}

/**
 * Writes out everything that the seed decides. Each injection of a fault becomes a separate step with its time and its
 * random seed, so some can be left out and the others still do exactly the same.
 */
export function piecesOf(scenario: Scenario, seed: number): Pieces {
  const raw = plainOf(scenario);
  const written = raw['timeline'] as readonly Payload[] | undefined;
  const steps = occurrencesOf(scenario.timeline, seed).map((occurrence) => {
    const at = scenario.timeline.indexOf(occurrence.step);
    const { from: _from, every: _every, until: _until, ...step } = written?.[at] ?? {};
    return { ...step, at: `${occurrence.atMs}ms`, draw: occurrence.seed };
  });
  return { steps, durationMs: scenario.durationMs, clients: undefined };
}

/**
 * Builds a scenario file from these pieces.
 * @throws StrongroomError `config.invalid` if the result is invalid.
 */
export function assembleScenario(scenario: Scenario, pieces: Pieces, words: Vocabulary): Scenario {
  const raw = plainOf(scenario);
  const workloads = (raw['workloads'] as readonly Payload[]).map((use) =>
    pieces.clients === undefined
      ? use
      : { ...use, with: { ...(use['with'] as Payload | undefined), clients: pieces.clients } },
  );
  const text = stringify({
    ...raw,
    duration: `${pieces.durationMs}ms`,
    workloads,
    timeline: pieces.steps,
  });
  return parseScenario(scenario.file, text, words);
}

const plainOf = (scenario: Scenario): Payload => parseDocument(scenario.text).toJS() as Payload;
