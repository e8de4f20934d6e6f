import { exitStatus, exitStatusOf } from './errors/exit-status.ts';
import { explainFailure } from './errors/explain.ts';
import type { CliIo } from './io.ts';
import { OutputWatch } from './output/output-watch.ts';
import { processIo } from './process-io.ts';
import { endLookups } from './requests/name-lookup.ts';

/** Runs the command of this process, and ends it. */
export async function runProcess(): Promise<never> {
  // Deprecation warnings are off, because users can do nothing about those of our libraries.
  process.noDeprecation = true;

  // SIGUSR1 is ignored, because otherwise Node would open its debugger, which gives everybody on this machine access to
  // its memory.
  process.on('SIGUSR1', () => {});

  const stopping = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    // The handler runs only once, so that a second Ctrl-C ends the process immediately.
    process.once(signal, () => stopping.abort(new Error(signal)));
  }
  const output = new OutputWatch(process.stdout, process.stderr);
  // A closed output pipe acts like Ctrl-C, so that a local cluster or injected faults are cleaned up.
  output.onReaderGone(() => stopping.abort(new Error('the output was closed')));

  let status = await run(process.argv.slice(2), processIo(stopping.signal));
  // Waits until a slow pipe has taken all output.
  const lost = await output.finish();
  if (lost !== undefined && status === exitStatus.ok) {
    process.stderr.write(explainFailure(lost, 'table'));
    status = exitStatusOf(lost);
  }
  // If the reader of a pipe ends early (`| head`), that is not a failure.
  if (output.isReaderGone && status === exitStatus.interrupted) status = exitStatus.ok;
  // Exits explicitly, because open connections and lookups of dead nodes' names are no longer needed.
  endLookups();
  process.exit(status);
}

/** Runs a command. `strongroom vault ...` has its own parser, which imitates Vault's command line. Only one is loaded. */
async function run(args: readonly string[], io: CliIo): Promise<number> {
  const [first, ...rest] = args;
  if (first === 'vault')
    return await (await import('./vault-compat/run-vault.ts')).runVault(rest, io);
  return await (await import('./program.ts')).runCli(args, io);
}
