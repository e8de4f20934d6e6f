import type { Notice } from '../../client/index.ts';
import { safeForTerminal } from './table.ts';
import { durationText } from './times.ts';

const REMINDER_MS = 300_000;

/** Prints the warnings of nodes, and the age of their state in an outage. A command with many calls doesn't repeat them. */
export function noticePrinter(err: (text: string) => void): (notice: Notice) => void {
  let remindAtMs = 0;
  let lastWarning: string | undefined;
  return ({ outage, stateAgeMs, warning }) => {
    if (warning !== undefined && warning !== lastWarning) {
      lastWarning = warning;
      err(`Warning: ${safeForTerminal(warning)}\n`);
    }
    if (outage !== true || stateAgeMs === undefined || performance.now() < remindAtMs) return;
    remindAtMs = performance.now() + REMINDER_MS;
    err(`Warning: the node is in an outage, and its state is ${durationText(stateAgeMs)} old\n`);
  };
}

/** The part of a warning header that the response's body does not repeat. */
export function notInBody(warning: string | undefined, body: unknown): string | undefined {
  const { warnings } = (body ?? {}) as { readonly warnings?: unknown };
  const inBody = Array.isArray(warnings) ? warnings.join('; ') : '';
  return (
    warning
      ?.split('; ')
      .filter((part) => !inBody.includes(part))
      .join('; ') || undefined
  );
}
