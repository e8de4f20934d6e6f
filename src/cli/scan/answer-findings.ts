import type { Finding } from '../../formats/leak-scanner/index.ts';
import { ANY_CODE, rethrowUnless } from '../../lib/index.ts';
import type { Cli } from '../cli.ts';
import { remedyOf } from '../commands/leaked.ts';
import { isOurToken, revokeToken } from '../leaked/leaked-token.ts';
import type { Remedy } from '../leaked/remedy.ts';
import { safeForTerminal } from '../output/table.ts';
import { durationText } from '../output/times.ts';
import type { StoredFinding } from './stored-secrets.ts';

/** A finding, and how the leak was ended. */
export interface Answered {
  readonly what: string;
  readonly done: string;
  /** The users of the leaked secret, as far as the caller may know them. */
  readonly uses?: string;
  readonly isOver: boolean;
  readonly tookMs: number;
}

/** Revokes or changes each finding that is in use, once. It returns what a person has to do for the others. */
export async function answerFindings(
  cli: Cli,
  findings: readonly (Finding | StoredFinding)[],
): Promise<readonly Answered[]> {
  const tokens = new Set(findings.map(({ secret }) => secret).filter(isOurToken));
  const paths = new Set(
    findings.flatMap((finding) => ('inUse' in finding && finding.inUse ? [finding.storedAt] : [])),
  );
  const all: Answered[] = [];
  for (const token of tokens)
    all.push(await answered(cli, 'a token', () => revokeToken(cli, token)));
  for (const path of paths)
    all.push(
      path === ''
        ? {
            what: 'a secret',
            done: 'You may not list it: tell somebody who may',
            isOver: false,
            tookMs: 0,
          }
        : await answered(cli, path, () => remedyOf(cli, path)),
    );
  return all;
}

async function answered(cli: Cli, what: string, answer: () => Promise<Remedy>): Promise<Answered> {
  const beganMs = performance.now();
  const took = () => Math.round(performance.now() - beganMs);
  try {
    const remedy = await answer();
    const tookMs = took();
    const uses = remedy.uses ?? (await programsWith(cli, remedy));
    return {
      what,
      done: remedy.done,
      isOver: true,
      tookMs,
      ...(uses === undefined ? {} : { uses }),
    };
  } catch (error) {
    rethrowUnless(error, ANY_CODE);
    return { what, done: error.message, isOver: false, tookMs: took() };
  }
}

/** Lists programs that had the leaked secret, and need the new one. */
async function programsWith(cli: Cli, { read }: Remedy): Promise<string | undefined> {
  if (read === undefined) return undefined;
  try {
    const { holdings } = await cli.call('drift.get', { path: read });
    const names = holdings.map(({ consumer }) => consumer);
    return names.length === 0
      ? undefined
      : `It was used by ${names.map(safeForTerminal).join(', ')}.`;
  } catch (error) {
    // No failure may hide that the secret was replaced.
    rethrowUnless(error, ANY_CODE);
    return undefined;
  }
}

export function answersText(responses: readonly Answered[]): string {
  return responses
    .map(({ what, done, uses, tookMs, isOver }) => {
      const summary = isOver ? `${done} after ${durationText(tookMs)}` : done;
      return `${safeForTerminal(what)}: ${summary}.\n${uses === undefined ? '' : `${uses}\n`}`;
    })
    .join('');
}
