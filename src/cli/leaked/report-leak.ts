import { hasCode, StrongroomError } from '../../lib/index.ts';
import type { RequestOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';

/**
 * Records a leak, so that the cluster knows how long it lasted. A missing right is ignored, because the secret
 * has to be replaced in any case.
 */
export async function reportLeak(cli: Cli, leak: RequestOf<'leak.report'>): Promise<void> {
  try {
    await cli.call('leak.report', { source: 'person', ...leak }, {});
  } catch (error) {
    if (!(error instanceof StrongroomError)) throw error;
    if (hasCode(error, 'auth.permission-denied')) return;
    cli.warn({ warnings: [`The leak was not recorded: ${error.message}`] });
  }
}
