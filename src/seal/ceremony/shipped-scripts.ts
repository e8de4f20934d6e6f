import { programFile, readProgramFile } from '../../lib/index.ts';
import { kindNames } from './transcript/index.ts';

/** Returns the text of a shipped script. Undefined if there is none of this name. */
export function shippedScript(kind: string): string | undefined {
  if (!(kindNames as readonly string[]).includes(kind)) return undefined;
  return readProgramFile(programFile(`seal/ceremony/scripts/${kind}.yaml`)).toString();
}
