import { execFile, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdir, readFile } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { isExecutable } from '../../../src/lib/index.ts';
import { chaosFile, listChaosFolder, unpackChaosFile } from '../../heal/program-files.ts';

/** The name of the plug-in's file. Its argument "auth" or "database" makes it something else than a secrets engine. */
export const PLUGIN_FILE = 'accounts';

/** Leaves out debugging data, and optimises only the standard library, which has the cryptography. */
const QUICK_BUILD = ['-gcflags=all=-N -l -dwarf=false', '-gcflags=std=-dwarf=false', '-ldflags=-s'];

export function missingForPlugin(): string | undefined {
  return spawnSync('go', ['version']).status === 0 ? undefined : 'building a plug-in needs Go';
}

/** Builds the program in `plugin/` into a folder. The first build downloads the SDK. @returns its checksum. */
export async function buildPlugin(folder: string): Promise<string> {
  const file = join(folder, PLUGIN_FILE);
  await mkdir(folder, { recursive: true });
  await promisify(execFile)('go', ['build', '-buildvcs=false', ...QUICK_BUILD, '-o', file, '.'], {
    cwd: sourcesFor(folder),
    env: {
      ...process.env,
      // Tests have a home folder of their own, but Go's caches are in the real one.
      HOME: userInfo().homedir,
      XDG_CACHE_HOME: '',
      CGO_ENABLED: '0',
      // The compiler collects its garbage less often.
      GOGC: '400',
    },
  });
  return createHash('sha256')
    .update(await readFile(file))
    .digest('hex');
}

function sourcesFor(folder: string): string {
  const path = 'environments/processes/plugin';
  if (!isExecutable) return chaosFile(path);
  const copy = join(folder, 'sources');
  for (const name of listChaosFolder(path)) unpackChaosFile(`${path}/${name}`, copy);
  return copy;
}
