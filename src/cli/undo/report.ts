import { ANY_CODE, hasCode, rethrowUnless } from '../../lib/index.ts';
import type { Cli } from '../cli.ts';
import { exitStatus } from '../errors/exit-status.ts';
import { safeForTerminal } from '../output/table.ts';
import { timeText } from '../output/times.ts';
import { AwaitingApproval } from '../requests/approval-requests.ts';
import type { Change, Outcome, Selection } from './selection.ts';

/** An undo in one namespace. */
export interface Undoing {
  readonly cli: Cli;
  readonly selection: Selection;
  readonly report: Report;
  /** Whether somebody else may write here under the author's name. */
  readonly hasNamesake?: boolean;
}

type Line = Record<'namespace' | 'path' | 'action' | 'by' | 'detail', string> & {
  atMs: number;
  result: Outcome[0];
};

export class Report {
  items: Line[] = [];

  add({ namespace }: Cli, path: string, [result, detail]: Outcome, change?: Change): void {
    const { action = '', writtenAtMs: atMs = 0, writtenBy: by = '' } = change ?? {};
    this.items.push({ namespace, path, action, atMs, by, result, detail: detail.trimEnd() });
  }

  /** Waits for a read, and reports its subject as unchecked if it fails. */
  async look<T>(cli: Cli, subject: string, read: Promise<T>): Promise<T | undefined> {
    return await read.catch((error: unknown) => {
      this.add(cli, subject, ['unchecked', failure(error)[1]]);
      return undefined;
    });
  }

  /** @returns the exit status. */
  print(cli: Cli, warnings: readonly string[]): number {
    const { items } = this;
    const lines = items.map(({ namespace, path, action, atMs, by, result, detail }) => {
      const origin =
        atMs === 0 ? 'at an unknown time' : `${timeText(atMs)} by ${by || '(unknown)'}`;
      const where = namespace === cli.namespace ? path : `${path} in namespace ${namespace}`;
      const text = safeForTerminal(`${where}${action && `: ${action} ${origin}`}\n${detail}`);
      return `${result.padEnd(10)}${text.replaceAll('\n', '\n'.padEnd(11))}\n`;
    });
    const document = { items, warnings };
    cli.approvals.document = document;
    if (cli.format === 'table' || cli.approvals.submitted.length === 0)
      cli.print({ document, table: () => lines.join('') || 'Found nothing to undo\n' });
    cli.warn(document);
    const results = new Set(items.map(({ result }) => result));
    if (results.has('planned')) cli.io.err('Nothing was changed: add --yes to undo\n');
    if (results.has('failed')) return exitStatus.server;
    for (const result of ['planned', 'undone', 'unchanged'] as const) results.delete(result);
    return items.length > 0 && results.size === 0 ? exitStatus.ok : exitStatus.failedCheck;
  }
}

/** Takes a way back if the user has confirmed it. */
export async function take(
  cli: Cli,
  way: string,
  write: () => Promise<{ readonly warnings?: readonly string[] }>,
): Promise<Outcome> {
  if (!cli.options.flag('yes')) return ['planned', way];
  const { warnings = [] } = await write();
  return ['undone', [way.trimEnd(), ...warnings].join('\n')];
}

/** One refusal doesn't stop the other ways back, but a lost connection or login does. */
export function failure(error: unknown, way = ''): Outcome {
  if (error instanceof AwaitingApproval) return ['waiting', 'it was submitted for approval'];
  rethrowUnless(error, ANY_CODE);
  if (hasCode(error, 'client.unreachable', 'request.cancelled', 'auth.bad-token')) throw error;
  return ['failed', `${way}\n${error.message}`.trim()];
}

/** Returns undefined instead of these failures, which may have the codes of plug-ins. */
export function unless<T>(read: Promise<T>, ...codes: string[]): Promise<T | undefined> {
  return read.catch((error: unknown) => {
    rethrowUnless(error, ANY_CODE);
    if (!codes.includes(error.code)) throw error;
    return undefined;
  });
}
