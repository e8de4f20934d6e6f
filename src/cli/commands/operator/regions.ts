import { exactDurationText } from '../../../lib/index.ts';
import type { messages, ResponseOf } from '../../../lib/wire/index.ts';
import type { Cli } from '../../cli.ts';
import type { CommandTable } from '../../command-table.ts';
import { usageError } from '../../errors/usage.ts';
import { flag } from '../../input/flag.ts';
import { renderTable, safeForTerminal } from '../../output/table.ts';
import { durationText } from '../../output/times.ts';
import { clusterStatus } from '../../requests/cluster-status.ts';
import { contactText, lagText, sourceText, stateText } from './member-text.ts';

export const regionsCommands: CommandTable = {
  'operator regions': {
    about: 'show what each region serves now, and which node feeds which replica',
    run: showRegions,
  },
  'operator prefer-region': {
    about: 'keep the leader in a region while a voter there is healthy',
    args: { '[region]': 'a region with a voter' },
    flags: {
      '--hold-down <duration>': flag.duration(
        'how long the voter must be healthy first, from 1s to 1h; initially 30s',
      ),
      '--clear': flag.switch('prefer no region'),
    },
    run: preferRegion,
  },
};

async function preferRegion(cli: Cli, region = ''): Promise<void> {
  if (cli.options.flag('clear') === (region !== ''))
    throw usageError(
      'Name either a region or --clear; "strongroom operator regions" shows the present choice',
    );
  const holdDownMs = cli.options.number('hold-down');
  if (holdDownMs === 0) throw usageError('Invalid --hold-down: it must be from 1s to 1h');
  const response = await cli.call('cluster.preferRegion', { region, holdDownMs: holdDownMs ?? 0 });
  cli.warn(response);
  const done = `Region ${safeForTerminal(region)} leads once a voter there has been healthy for the hold-down time`;
  cli.printDone(region === '' ? 'No region is preferred' : done, response);
}

async function showRegions(cli: Cli): Promise<void> {
  const status = await clusterStatus(cli);
  cli.print({ document: status, table: () => regionTables(status) });
}

function regionTables(status: ResponseOf<'cluster.status'>): string {
  const { regions, members, preferredRegion, holdDownMs } = status;
  const nodes = regions.flatMap(({ name, tree }) =>
    tree.flatMap(({ node, depth }, at) =>
      members
        .filter((member) => member.node === node)
        .map((member) => [
          at === 0 ? name : '',
          depth === 0 ? member.name : `${'   '.repeat(depth - 1)}└─ ${member.name}`,
          member.role,
          sourceText(member, members),
          lagText(member),
          contactText(member),
          stateText(member),
        ]),
    ),
  );
  const preference = `Preferred for the leader: ${safeForTerminal(preferredRegion)}, with a hold-down time of ${exactDurationText(holdDownMs)}\n`;
  return [
    renderTable(
      ['Region', 'Serves now'],
      regions.map((region) => [region.name, servesText(region)]),
    ),
    renderTable(['Region', 'Node', 'Role', 'Source', 'Lag', 'Last contact', 'State'], nodes),
    ...(preferredRegion === '' ? [] : [preference]),
  ].join('\n');
}

function servesText({ serves, outageLeftMs }: messages.ClusterRegion): string {
  const allowed = `allowed mounts for up to ${durationText(outageLeftMs)}, no writes`;
  if (serves === 'all') return 'reads and writes';
  if (serves === 'allowed-mounts') return allowed;
  return serves === 'unknown' && outageLeftMs > 0
    ? `unknown; if it is cut off, ${allowed}`
    : serves;
}
