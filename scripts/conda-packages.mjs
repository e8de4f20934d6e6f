// Installs the servers and tools that tests take from conda-forge.
import { execFile } from 'node:child_process';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { promisify } from 'node:util';

const REASON_MAX = 500;

/** Installations run one by one, because they share micromamba's cache. */
let previous = Promise.resolve();

/**
 * Installs packages into a folder of `node_modules/` after the rest of the set-up, unless it has them.
 * @param {string} name
 * @param {readonly string[]} packages
 * @param {(text: string) => void} say
 */
export function installFromConda(name, packages, say) {
  const folder = `node_modules/${name}`;
  // It is written last, because an interrupted installation leaves some of its programs.
  const stamp = `${folder}/.strongroom-packages`;
  const wanted = packages.join(', ');
  if (existsSync(stamp) && readFileSync(stamp, 'utf8') === wanted) return;
  const flags = ['--yes', '--quiet', '--prefix', folder, '--channel', 'conda-forge'];
  previous = previous.then(async () => {
    try {
      await promisify(execFile)('micromamba', ['create', ...flags, ...packages]);
      writeFileSync(stamp, wanted);
    } catch (error) {
      const isMissing = error.code === 'ENOENT';
      if (!isMissing) rmSync(folder, { recursive: true, force: true });
      const why = isMissing ? 'micromamba is missing' : error.message.trim().slice(-REASON_MAX);
      say(`cannot install ${wanted} from conda-forge: ${why}`);
    }
  });
}
