import type { Cli } from '../../cli.ts';
import type { CommandTable } from '../../command-table.ts';
import { exitStatus } from '../../errors/exit-status.ts';
import { safeForTerminal } from '../../output/table.ts';

export const verifyCommand: CommandTable = {
  'operator verify': {
    about: 'make every node check its whole state now',
    run: verify,
  },
};

async function verify(cli: Cli): Promise<number> {
  let response = await cli.call('cluster.verify', {});
  // The server delays its response while a node is running.
  while (response.nodes.some(({ state }) => state === 'running')) {
    // A result is final, because a node that missed the start would later report an earlier check.
    const before = response.nodes;
    const next = await cli.call('cluster.verify', { progressOnly: true });
    const nodes = next.nodes.map(
      (one) => before.find(({ node, state }) => node === one.node && state !== 'running') ?? one,
    );
    response = { ...next, nodes };
  }
  const lines = response.nodes.map(({ node, name, state, reason }) =>
    safeForTerminal(
      `Node ${node} (${name}): ${state === 'done' ? 'intact' : `not confirmed. ${reason}`}`,
    ),
  );
  const isIntact = response.nodes.every(({ state }) => state === 'done');
  if (!isIntact)
    lines.push('A damaged node rebuilds its state. Run the command again when all nodes are ready');
  cli.print({ document: response, table: () => `${lines.join('\n')}\n` });
  return isIntact ? exitStatus.ok : exitStatus.failedCheck;
}
