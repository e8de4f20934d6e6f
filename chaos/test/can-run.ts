import { requirement } from '../../test/harness/requirements.ts';
import { hasPostgres } from '../../test/harness/servers/postgres.ts';
import type { Capability } from '../environments/capabilities.ts';
import { missingFor } from '../environments/processes/interposers.ts';
import type { ClusterShape } from '../scenario/scenario.ts';

/** Whether this machine can run such a cluster as processes. If not, the end of the run says what `name` lacks. */
export function canRun(
  name: string,
  seal: ClusterShape['seal'],
  needs: Iterable<Capability>,
): boolean {
  const needed = new Set(needs);
  const missing = missingFor({ seal, nodes: [], betweenRegions: undefined }, needed);
  const hasDatabase = hasPostgres || !needed.has('database.server');
  return requirement(name, missing === undefined, String(missing)) && hasDatabase;
}
