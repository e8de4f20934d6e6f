import { unpacked } from '../releases.ts';
import type { RecordedNode, RecordedNodeOptions } from './recorded-node.ts';
import { type Exchange, nameOf } from './steps.ts';
import { misfits } from './still-fits.ts';
import type { Undoable } from './undoable.ts';

/** What a release was asked and answered. It contains its steps, so the lists of steps may change for later releases. */
export interface Recording {
  /** When the node was killed. */
  readonly atMs: number;
  readonly hsm: RecordedNodeOptions['hsm'];
  readonly shares: readonly string[];
  /** Tokens and other values that steps use. */
  readonly kept: Readonly<Record<string, string>>;
  /** Paths of backups among the node's files. */
  readonly backups: readonly string[];
  /** Steps that any new vault can repeat. */
  readonly filled: readonly Exchange[];
  /** Steps that read and use the stored data. */
  readonly read: readonly Exchange[];
  /** What `readKmipObjects` returned, if the release serves KMIP. */
  readonly kmip?: Readonly<Record<string, string>>;
  readonly hasDualControl?: boolean;
  /** Deleted items that wait for their purge. */
  readonly deleted?: readonly Undoable[];
  /** The state that a restore has replaced. */
  readonly replaced?: Undoable;
}

/** The secret that was written after the backups, just before the node was killed. No step reads its mount. */
export const LAST_WRITE = 'last/write';

export function recordingOf(release: string): Recording {
  return JSON.parse(unpacked(release, 'answers.json').toString()) as Recording;
}

/**
 * Repeats the steps with another node.
 *
 * @param onlyForm whether values may differ, because that node has other data.
 * @returns a line for each difference that could break a program.
 */
export async function replay(
  exchanges: readonly Exchange[],
  node: RecordedNode,
  onlyForm = false,
): Promise<readonly string[]> {
  const lines: string[] = [];
  for (const { step, answer: then } of exchanges) {
    const now = await node.run(step);
    const found =
      now.status === then.status
        ? misfits(then.out, now.out, onlyForm || step.ofTheMoment)
        : [`: status was ${then.status}, is ${now.status} ${JSON.stringify(now.out)}`];
    lines.push(...found.map((what) => `${nameOf(step)} ${what}`));
  }
  return lines;
}
