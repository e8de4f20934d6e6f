import type { Cli } from '../../cli.ts';
import type { CommandTable } from '../../command-table.ts';
import { exitStatus } from '../../errors/exit-status.ts';
import { safeForTerminal } from '../../output/table.ts';

export const scrubCommand: CommandTable = {
  'operator scrub': {
    about: 'remove destroyed and overwritten data from the files of every node now',
    run: scrub,
  },
};

/** Starts a scrub, and waits until each node has confirmed it or has failed. */
export async function scrubNodes(cli: Cli) {
  const printed = new Set<string>();
  for (let upTo = 0; ; ) {
    // The server delays its response while a node is running.
    const response = await cli.call('cluster.scrub', { upTo });
    const running = response.nodes.filter(({ state }) => state === 'running');
    if (running.length === 0) return response;
    for (const { node, reason } of running) {
      const line = `Node ${node} is ${safeForTerminal(reason)}\n`;
      if (!printed.has(line)) cli.io.err(line);
      printed.add(line);
    }
    upTo = response.upTo;
  }
}

async function scrub(cli: Cli): Promise<number> {
  const response = await scrubNodes(cli);
  const lines = response.nodes.map(({ node, name, state, reason }) =>
    safeForTerminal(
      `Node ${node} (${name}): ${state === 'done' ? 'scrubbed' : `not confirmed. ${reason}`}`,
    ),
  );
  const isComplete = response.nodes.every(({ state }) => state === 'done');
  const summary = isComplete
    ? `Every node has removed what was destroyed up to revision ${response.upTo}. Backups, saved snapshots and deleted items that can be recovered are unchanged`
    : 'Nodes that have not confirmed may still hold destroyed data. Run the command again when they are ready';
  cli.print({ document: response, table: () => `${[...lines, summary].join('\n')}\n` });
  cli.warn(response);
  return isComplete ? exitStatus.ok : exitStatus.failedCheck;
}
