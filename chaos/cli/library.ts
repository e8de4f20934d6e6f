import { basename } from 'node:path';
import { StrongroomError, unknownWord } from '../../src/lib/index.ts';
import { chaosFile, listChaosFolder, readChaosFile } from '../heal/program-files.ts';
import { parseScenario, readScenario } from '../scenario/parse-scenario.ts';
import type { Scenario } from '../scenario/scenario.ts';
import { vocabulary } from '../vocabulary.ts';

const ENDING = '.yaml';

/** Names of all scenarios that come with this program. */
export function libraryNames(): readonly string[] {
  return listChaosFolder('scenarios')
    .filter((file) => file.endsWith(ENDING))
    .map((file) => basename(file, ENDING))
    .sort();
}

/**
 * Finds a scenario by its name in the library, or by its file path.
 * @throws StrongroomError `cli.usage` for an unknown name; `config.invalid` with each problem.
 */
export async function findScenario(nameOrFile: string): Promise<Scenario> {
  if (/[/.]/.test(nameOrFile)) return await readScenario(nameOrFile, vocabulary);
  if (!libraryNames().includes(nameOrFile))
    throw new StrongroomError('cli.usage', unknownWord('scenario', nameOrFile, libraryNames()));
  const path = `scenarios/${nameOrFile}${ENDING}`;
  return parseScenario(chaosFile(path), readChaosFile(path).toString(), vocabulary);
}
