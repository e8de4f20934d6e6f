import type { ResponseOf } from '../../lib/wire/index.ts';
import type { CommandTable } from '../command-table.ts';
import { flag } from '../input/flag.ts';
import { renderTable } from '../output/table.ts';

const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB'] as const;

export const usageCommand: CommandTable = {
  'namespace usage': {
    about: 'show what each tenant uses of its limits; in a namespace, only its own',
    flags: { '--limit <count>': flag.count('maximum number of tenants') },
    async run(cli) {
      const response = await cli.call('tenant.usage', { limit: cli.options.number('limit') ?? 0 });
      cli.print({ document: response, table: () => tableOf(response) });
    },
  },
};

function tableOf({ tenants, more, isCounting, silentNodes }: ResponseOf<'tenant.usage'>): string {
  if (tenants.length === 0) return 'None.\n';
  const table = renderTable(
    ['Tenant', 'Profile', 'Stored', 'Mounts', 'Tokens', 'Leases', 'Watches', 'Requests/s'],
    tenants.map((one) => [
      one.tenant,
      one.profile,
      usedOf(one.bytes, one.maxBytes, inUnits),
      usedOf(one.mounts, one.maxMounts),
      usedOf(one.tokens, one.maxTokens),
      usedOf(one.leases, one.maxLeases),
      usedOf(one.watches, one.maxWatches),
      usedOf(one.requestsPerSecond, one.maxRequestsPerSecond),
    ]),
  );
  const notes = [
    more && 'There are more tenants: raise --limit',
    isCounting && 'The node is still counting after its start, so the numbers may be too low',
    silentNodes.length > 0 &&
      `Requests to node ${silentNodes.join(', ')} are not included, because it did not respond`,
  ];
  return [table, ...notes.flatMap((note) => (note ? [`${note}\n`] : []))].join('\n');
}

function usedOf(used: number, max: number, format: (count: number) => string = String): string {
  return max === 0 ? format(used) : `${format(used)} of ${format(max)}`;
}

function inUnits(bytes: number): string {
  const power = Math.min(UNITS.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return `${Number((bytes / 1024 ** power).toFixed(1))} ${UNITS[power]}`;
}
