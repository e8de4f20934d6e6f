import { closeSync, openSync } from 'node:fs';
import type { SupervisedProgram } from './supervised-program.ts';

/** Signals that people and supervisors send to programs. */
const passed = [
  'SIGINT',
  'SIGTERM',
  'SIGHUP',
  'SIGQUIT',
  'SIGUSR1',
  'SIGUSR2',
  'SIGCONT',
  'SIGWINCH',
  'SIGTSTP',
] as const satisfies readonly NodeJS.Signals[];

/** The terminal or its shell sends these to the whole foreground group, so the program has already received them. */
const ofTerminal: ReadonlySet<string> = new Set(['SIGINT', 'SIGQUIT', 'SIGWINCH', 'SIGCONT']);

/**
 * Forwards the signals of this process to the program, each once, and keeps them from ending this process. Ctrl-Z stops
 * both, as the shell expects.
 */
export function passSignals(
  program: Pick<SupervisedProgram, 'sharesTerminal' | 'signal'>,
): Disposable {
  const heard = passed
    // SIGTSTP gets no listener, so that it stops this process, too.
    .filter((name) => !(program.sharesTerminal && name === 'SIGTSTP'))
    .map((name) => {
      const pass = () =>
        program.signal(name, { isHeard: program.sharesTerminal && reachedWholeGroup(name) });
      process.on(name, pass);
      return () => process.off(name, pass);
    });
  return {
    [Symbol.dispose]() {
      for (const stop of heard) stop();
    },
  };
}

/** Whether the whole group got a SIGHUP, as when the terminal closes. Otherwise only this process has received it. */
function reachedWholeGroup(name: NodeJS.Signals): boolean {
  if (name !== 'SIGHUP') return ofTerminal.has(name);
  try {
    closeSync(openSync('/dev/tty', 'r'));
    return false;
  } catch {
    return true;
  }
}
