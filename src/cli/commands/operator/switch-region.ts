import { setTimeout } from 'node:timers/promises';
import { hasCode, StrongroomError } from '../../../lib/index.ts';
import type { messages } from '../../../lib/wire/index.ts';
import type { Cli } from '../../cli.ts';
import type { CommandTable } from '../../command-table.ts';
import { renderTable, safeForTerminal } from '../../output/table.ts';
import { lagText } from './member-text.ts';
import { inOneRound } from './one-round.ts';

/** The smallest number of voters that survives the loss of one. */
const SAFE_VOTERS = 3;
/** How long a node may need to become fit, because it has just restarted. */
const FIT_MS = 10_000;
const LOOK_MS = 300;

export const switchRegionCommand: CommandTable = {
  'operator switch-region': {
    about: 'move voters and leader to another region, without loss or interruption',
    args: { '<region>': 'its read replicas become voters, and the current voters become learners' },
    run: switchTo,
  },
};

async function switchTo(cli: Cli, region: string): Promise<void> {
  const here = await whenFit(cli, region);
  const { switchRegion } = await import('../../../client/index.ts');
  const { io } = cli;
  const report = (name: string, does: string) => io.err(`${safeForTerminal(name)} ${does}\n`);
  await switchRegion(await cli.client(), region, report, io.signal).catch(
    async (error: unknown) => {
      if (hasCode(error, 'seal.consent-needed')) await askForAll(cli, here);
      throw error;
    },
  );
  if (here.length < SAFE_VOTERS) {
    cli.io.err(
      `Warning: ${safeForTerminal(region)} has ${here.length} ${here.length === 1 ? 'voter' : 'voters'}: writes stop when one is lost. Run ${SAFE_VOTERS} nodes there\n`,
    );
  }
  const members = await all(cli);
  cli.print({
    document: { region, members },
    table: () =>
      renderTable(
        ['Name', 'Region', 'Kind', 'Role', 'Lag'],
        members.map((member) => [
          member.name,
          member.region,
          member.kind,
          member.role,
          lagText(member),
        ]),
      ),
  });
}

/** Asks for the consent to every promotion now, so that the custodians are needed only once. */
async function askForAll(cli: Cli, members: readonly messages.ClusterMember[]): Promise<void> {
  const replicas = members.filter(({ kind }) => kind === 'replica');
  await inOneRound(replicas, ({ node }) => cli.call('cluster.promote', { node }));
}

/** Returns the members of the new region. @throws StrongroomError `cluster.change-refused` unless all can take over. */
async function whenFit(cli: Cli, region: string): Promise<readonly messages.ClusterMember[]> {
  const limit = AbortSignal.timeout(FIT_MS);
  for (;;) {
    const members = (await all(cli)).filter((member) => member.region === region);
    const unfit = members.find((member) => !member.healthy);
    if (unfit === undefined) return members;
    if (limit.aborted) {
      throw new StrongroomError(
        'cluster.change-refused',
        `Nothing was changed: ${unfit.name} cannot take over: ${unfit.reason}; repair it, or remove it from the cluster`,
      );
    }
    await setTimeout(LOOK_MS, undefined, { signal: cli.io.signal });
  }
}

async function all(cli: Cli): Promise<readonly messages.ClusterMember[]> {
  return (await cli.call('cluster.status', {})).members;
}
