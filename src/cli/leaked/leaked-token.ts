import { ANY_CODE, rethrowUnless } from '../../lib/index.ts';
import type { messages } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import { safeForTerminal } from '../output/table.ts';
import { timeText } from '../output/times.ts';
import type { Remedy } from './remedy.ts';
import { reportLeak } from './report-leak.ts';

/** Maximum number of client addresses that are listed for a leaked token. */
const NAMED_MAX = 5;

export function isOurToken(text: string): boolean {
  return /^(?:srt|hvs|hvb)\.[\w.-]+$/.test(text);
}

/** Revokes a token first, and then finds out who owned it and who used it. */
export async function revokeToken(cli: Cli, token: string): Promise<Remedy> {
  const sinceMs = cli.io.nowMs();
  const known = await unlessFailed(() => cli.call('token.lookup', { token }, {}));
  const response = await cli.call('token.revoke', { token });
  if (response.hadEnded)
    return { done: 'The token had already expired or been revoked', hadEnded: true };
  if (known === undefined) return { done: 'Revoked the token' };
  const { accessor } = known;
  await reportLeak(cli, { path: `auth/token/${accessor}`, sinceMs, ended: true });
  const owner = `It was the token of ${safeForTerminal(known.displayName)}, created ${timeText(known.createdAtMs)}.`;
  const found = await unlessFailed(() => cli.call('audit.search', { who: accessor }, {}));
  return {
    done: 'Revoked the token',
    uses: [owner, ...usesIn(found?.records ?? [], accessor)].join('\n'),
  };
}

/** Returns where requests with the token came from, according to the audit log of one node. */
function usesIn(records: readonly messages.AuditFound[], accessor: string): readonly string[] {
  const more = `See everything that was done with it: strongroom audit search --who ${accessor}`;
  if (records.length === 0) return [more];
  const counts = new Map<string, number>();
  for (const { remoteAddress } of records)
    counts.set(remoteAddress, (counts.get(remoteAddress) ?? 0) + 1);
  const named = [...counts]
    .slice(0, NAMED_MAX)
    .map(([address, count]) => `${safeForTerminal(address)} (${count})`);
  const others = counts.size > NAMED_MAX ? ` and ${counts.size - NAMED_MAX} more addresses` : '';
  return [`Requests came from ${named.join(', ')}${others}.`, more];
}

/** Runs a request for extra information about a revoked token, and returns undefined if it fails. */
async function unlessFailed<T>(query: () => Promise<T>): Promise<T | undefined> {
  try {
    return await query();
  } catch (error) {
    // No failure may hide that the token was revoked.
    rethrowUnless(error, ANY_CODE);
    return undefined;
  }
}
