import { spawnSync } from 'node:child_process';
import { join, resolve } from 'node:path';
import { entryAt, type Reach, realPath, trustedPath } from './reach.ts';

/** A setting of Git. The section and the name in its key are in lower case. */
export type GitConfigEntry = readonly [key: string, value: string];

const OUTPUT_BYTES_MAX = 16 * 1024 * 1024;
const RUN_MS_MAX = 30_000;
/** Git would otherwise run commands of the repository, or fetch missing objects. */
const QUIET = ['core.fsmonitor=', 'core.hooksPath=/dev/null', 'protocol.allow=never'];
/** Variables that would lead Git to another repository than the one that is named. */
const ofRepository = /^GIT_(?:DIR|WORK_TREE|COMMON_DIR|INDEX_FILE|OBJECT_DIRECTORY|CONFIG)$/;

/** Runs the user's Git outside of the sandbox. @returns its output; undefined if it fails or isn't installed. */
export function runGit(reach: Reach, args: readonly string[], input = ''): Buffer | undefined {
  const variables = Object.entries(process.env).filter(([name]) => !ofRepository.test(name));
  const { status, stdout } = spawnSync('git', [...QUIET.flatMap((one) => ['-c', one]), ...args], {
    cwd: '/',
    input,
    env: { ...Object.fromEntries(variables), HOME: reach.home, PATH: trustedPath(reach) },
    maxBuffer: OUTPUT_BYTES_MAX,
    timeout: RUN_MS_MAX,
  });
  return status === 0 ? stdout : undefined;
}

/** The settings in one file, without those that it includes. Undefined if Git can't read it. */
export function settingsIn(reach: Reach, file: string): readonly GitConfigEntry[] | undefined {
  const entry = entryAt(realPath(file));
  if (entry === undefined) return [];
  // Git would wait for ever at a named pipe.
  if (!entry.isFile()) return undefined;
  return parsed(runGit(reach, ['config', '--file', file, '--no-includes', '--list', '-z']));
}

/** The settings that apply in a folder, from all files. Later ones override earlier ones. */
export function settingsAt(reach: Reach, folder: string): readonly GitConfigEntry[] {
  return parsed(runGit(reach, ['-C', folder, 'config', '--list', '-z'])) ?? [];
}

/** The folder of the user's files `config`, `ignore` and `attributes`. */
export function userGitFolder({ home }: Reach): string {
  return join(process.env['XDG_CONFIG_HOME'] || join(home, '.config'), 'git');
}

/** The file that a setting names. @param folder the folder to which it may be relative. */
export function namedPath({ home }: Reach, folder: string, value: string): string {
  return resolve(
    folder,
    value.replace(/^(?:~|\$HOME|\$\{HOME\})(?=\/)/, () => home),
  );
}

function parsed(output: Buffer | undefined): readonly GitConfigEntry[] | undefined {
  const entries = output?.toString().split('\0').slice(0, -1);
  return entries?.map((entry) => {
    const [key = '', ...lines] = entry.split('\n');
    // A key alone is a switch that is on.
    return [key, lines.length === 0 ? 'true' : lines.join('\n')];
  });
}
