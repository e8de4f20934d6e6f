import { spawnSync } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { savedText } from '../../src/lib/index.ts';
import { endProcesses } from './end-processes.ts';
import { endEngine, removeRun, runLabel } from './engine-leftovers.ts';
import { strongroomProgram } from './program-files.ts';

interface Described {
  readonly id: string;
  /** A description for the operator who reads the script. */
  readonly what: string;
}

/** One idempotent undo step. It is plain data, so another process can run it. */
export type HealStep = Described &
  (
    | {
        /** Kills every process of this user that has an argument below `folder`. */
        readonly kind: 'end-processes';
        readonly folder: string;
      }
    | { readonly kind: 'remove-folder'; readonly folder: string }
    | {
        /** Removes everything with the run's label from the container engine on this socket. */
        readonly kind: 'remove-containers';
        readonly socket: string;
        readonly run: string;
      }
    | {
        /** Stops an engine that was started for a run, unless another run now uses it. */
        readonly kind: 'end-engine';
        readonly socket: string;
        readonly pidFile: string;
      }
    /** Runs a program without a shell and ignores its exit status. */
    | { readonly kind: 'command'; readonly command: readonly [string, ...string[]] }
    /** Runs a program of the cluster's operator without a shell. It must succeed. */
    | {
        readonly kind: 'hook';
        readonly command: readonly [string, ...string[]];
        readonly timeoutMs: number;
        /** The program may wait for the node, which may depend on other undo steps. */
        readonly startsNode?: boolean;
        /** Its standard input. */
        readonly input?: string;
        /** A failure whose output matches this pattern counts as success, because there is nothing to undo. */
        readonly unless?: string;
      }
    /** Runs strongroom itself. It must succeed. */
    | {
        readonly kind: 'strongroom';
        readonly args: readonly string[];
        /** File with the token to use. The token itself is never written here. */
        readonly tokenFile?: string;
        /** An error with this code counts as success, because there is nothing to undo. */
        readonly unless?: string;
      }
  );

const STRONGROOM_MS = 120_000;

/**
 * Runs one undo step.
 * @returns the reason if it failed, otherwise undefined.
 */
export async function runStep(step: HealStep): Promise<string | undefined> {
  switch (step.kind) {
    case 'end-processes':
      return await endProcesses(step.folder);
    case 'remove-folder':
      rmSync(step.folder, { recursive: true, force: true });
      return undefined;
    case 'remove-containers':
      await removeRun(step.socket, step.run);
      // Reports what is left, because otherwise nobody would look for it.
      return (await removeRun(step.socket, step.run)) > 0
        ? `the engine at ${step.socket} keeps containers or networks of it`
        : undefined;
    case 'end-engine':
      await endEngine(step.socket, step.pidFile);
      return undefined;
    case 'command': {
      const [program, ...args] = step.command;
      spawnSync(program, args, { stdio: 'ignore' });
      return undefined;
    }
    case 'hook': {
      const [program, ...args] = step.command;
      const failure = failureOf(
        spawnSync(program, args, {
          env: hookEnvironment(),
          input: step.input ?? '',
          stdio: ['pipe', 'ignore', 'pipe'],
          timeout: step.timeoutMs,
          killSignal: 'SIGKILL',
        }),
      );
      return step.unless !== undefined && new RegExp(step.unless).test(failure ?? '')
        ? undefined
        : failure;
    }
    case 'strongroom':
      return runStrongroom(step);
  }
}

/**
 * The shell that started the game day may contain our token, which other programs must not get. `VAULT_TOKEN` stays,
 * because hooks and the login helpers of `ssh` and `kubectl` may get their credentials with it.
 */
export function hookEnvironment(): NodeJS.ProcessEnv {
  const { STRONGROOM_TOKEN: _, ...env } = process.env;
  return env;
}

function runStrongroom(step: HealStep & { readonly kind: 'strongroom' }): string | undefined {
  const { args, tokenFile, unless } = step;
  let token: string | undefined;
  try {
    token = tokenFile === undefined ? undefined : savedText(readFileSync(tokenFile))?.trim();
  } catch {
    return `cannot read ${tokenFile}`;
  }
  if (tokenFile !== undefined && token === undefined) return `${tokenFile} does not contain text`;
  const failure = failureOf(
    spawnSync(process.execPath, [strongroomProgram, ...args, '--format', 'json'], {
      stdio: ['ignore', 'ignore', 'pipe'],
      timeout: STRONGROOM_MS,
      env: { ...process.env, ...(token === undefined ? {} : { STRONGROOM_TOKEN: token }) },
    }),
  );
  return unless !== undefined && failure?.includes(unless) === true ? undefined : failure;
}

const STDERR_MAX = 400;

function failureOf(result: ReturnType<typeof spawnSync>): string | undefined {
  if (result.status === 0) return undefined;
  const how = result.error?.message ?? `exit status ${result.status ?? result.signal}`;
  const output = String(result.stderr ?? '').trim();
  return output === '' ? how : `${how}: ${output.slice(-STDERR_MAX)}`;
}

/** Returns an undo step as a shell command. */
export function shellOf(step: HealStep): string {
  switch (step.kind) {
    case 'end-processes':
      // Processes are identified by their arguments, because a process id may have been reused.
      return [
        "killed=''",
        'for process in /proc/[0-9]*; do',
        `  tr '\\0' '\\n' < "$process/cmdline" 2>/dev/null | grep -q ${quote(`^${patternOf(`${step.folder}/`)}`)} || continue`,
        '  [ "$process" != "/proc/$$" ] && kill -9 "${process#/proc/}" 2>/dev/null && killed="$killed $process/status"',
        'done',
        // They may write into their folder until they have exited.
        'for try in $(seq 300); do',
        `  grep -qs '^State:[[:space:]]*[^Z[:space:]]' /dev/null $killed || break`,
        '  sleep 0.1',
        'done',
      ].join('\n');
    case 'remove-folder':
      return `rm -rf -- ${quote(step.folder)}`;
    case 'remove-containers': {
      const docker = `docker -H ${quote(`unix://${step.socket}`)}`;
      const label = `--filter ${quote(`label=${runLabel}=${step.run}`)}`;
      return [
        `${docker} ps -aq ${label} 2>/dev/null | xargs -r ${docker} rm -fv`,
        `${docker} network ls -q ${label} 2>/dev/null | xargs -r ${docker} network rm`,
      ].join('\n');
    }
    case 'end-engine': {
      const docker = `docker -H ${quote(`unix://${step.socket}`)}`;
      const others = `${docker} ps -aq --filter label=${runLabel} 2>/dev/null`;
      return `[ -n "$(${others})" ] || pkill -F ${quote(step.pidFile)} dockerd 2>/dev/null || true`;
    }
    case 'command':
    case 'hook': {
      const input = 'input' in step ? `printf %s ${quote(step.input ?? '')} | ` : '';
      return `${input}${step.command.map(quote).join(' ')} || true`;
    }
    case 'strongroom': {
      const { args, tokenFile } = step;
      const token = tokenFile === undefined ? '' : `STRONGROOM_TOKEN="$(cat ${quote(tokenFile)})" `;
      return `${token}${[process.execPath, strongroomProgram, ...args].map(quote).join(' ')} || true`;
    }
  }
}

const quote = (text: string) => `'${text.replaceAll("'", `'\\''`)}'`;
const patternOf = (text: string) => text.replaceAll(/[.*[\]^$\\]/g, '\\$&');
