import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryFolder } from '../../test/harness/temporary-folder.ts';
import { readTarget } from '../environments/live/read-target.ts';
import type { Target } from '../environments/live/target.ts';
import { parseScenario } from '../scenario/parse-scenario.ts';
import type { Scenario } from '../scenario/scenario.ts';
import { vocabulary } from '../vocabulary.ts';

/** Creates a folder with a token file that only its owner can read. */
export function newFolder(): string {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'token'), 'hvs.x\n', { mode: 0o600 });
  return folder;
}

/** A target with three voters and a replica, followed by `rest`. */
export const staging = (rest: string) => `name: staging
cluster: 0a1b
addresses: [10.0.0.1:8200]
token-file: token
nodes:
  - { name: a1, host: 10.0.0.1, as: voter-1 }
  - { name: a2, host: 10.0.0.2 }
  - { name: a3, host: 10.0.0.3, region: west }
  - { name: r1, kind: replica, region: west }
${rest}`;

/** Parses a target as `chaos run` does. */
export function targetOf(folder: string, text: string): Promise<Target> {
  const file = join(folder, 'staging.yaml');
  writeFileSync(file, text);
  return readTarget(
    file,
    vocabulary.faults.map((fault) => fault.name),
  );
}

/** A scenario with three voters and this timeline. Its first step is in line 8. */
export function scenarioOf(timeline: string): Scenario {
  const text = `name: s
title: S
purpose: To be refused, or not.
cluster: { voters: 3 }
grounds: [live]
duration: 20s
timeline:
${timeline}
workloads: [{ use: register }]
checks: [linearizable]
`;
  return parseScenario('s.yaml', text, vocabulary);
}
