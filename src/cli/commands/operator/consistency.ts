import { exactDurationText } from '../../../lib/index.ts';
import type { messages } from '../../../lib/wire/index.ts';
import type { Cli } from '../../cli.ts';
import type { CommandTable } from '../../command-table.ts';
import { usageError } from '../../errors/usage.ts';
import { parseDuration } from '../../input/durations.ts';
import { safeForTerminal } from '../../output/table.ts';

type Rule = Omit<messages.ConsistencyOverride, 'mount'>;

export const consistencyCommands: CommandTable = {
  'operator consistency': {
    about: 'how fresh reads must be, and how long a cut-off region serves',
  },
  'operator consistency show': {
    about: 'show the rule of the cluster, and of each mount that has its own',
    operation: 'consistency.get',
    print(cli, response) {
      cli.print({
        document: response,
        table: () =>
          [
            ruleText('', response),
            ...response.mounts.map((rule) => ruleText(rule.mount, rule)),
          ].join(''),
      });
      cli.warn(response);
    },
  },
  'operator consistency set': {
    about: 'let nodes respond from their own state, which delays revocations',
    flags: {
      '--mount <path>': 'such as team/secret or auth/approle; default: the cluster',
      '--staleness <duration>': 'how old the state may be, at most 1h; 0: linearizable',
      '--outage <duration>': 'how old it may be while a node is cut off, at most 7d',
      '--outage-roles <names>': 'roles that can log in meanwhile, with commas; "*": all',
      '--outage-token-ttl <duration>': 'longest lifetime of their tokens, at most 1h; at first 15m',
      '--outage-lease-grace <duration>':
        'keep leases that expire in a cut-off region until this long after it heals, at most 1h; 0: off',
    },
    run: set,
  },
  'operator consistency reset': {
    about: 'remove all rules, so that reads are linearizable',
    flags: { '--mount <path>': "remove only this mount's rule, so that the cluster's applies" },
    async run(cli) {
      const mount = mountOf(cli);
      const response = await cli.call('consistency.delete', { mount });
      cli.printDone(
        mount === '' ? 'Removed all rules' : "The cluster's rule now applies to the mount",
        response,
      );
    },
  },
};

async function set(cli: Cli): Promise<void> {
  const duration = (name: string) => {
    const text = cli.options.text(name);
    return text === undefined ? undefined : parseDuration(text);
  };
  const mount = mountOf(cli);
  const roles = cli.options.text('outage-roles');
  const rule = await cli.call('consistency.set', {
    mount,
    stalenessMs: duration('staleness'),
    outageMs: duration('outage'),
    outageRoles: roles === undefined ? undefined : { items: roles.split(',') },
    outageTokenTtlMs: duration('outage-token-ttl'),
    outageLeaseGraceMs: duration('outage-lease-grace'),
  });
  const limitMs = Math.max(rule.stalenessMs, rule.outageMs);
  const price = `A node that is cut off accepts a revoked token, and serves a deleted secret, for up to ${exactDurationText(limitMs)}.\n`;
  cli.print({ document: rule, table: () => ruleText(mount, rule) + (limitMs > 0 ? price : '') });
  cli.warn(rule);
}

/** An empty variable in a script must not change the rule of the whole cluster. */
function mountOf(cli: Cli): string {
  const mount = cli.options.text('mount');
  if (mount === '')
    throw usageError('--mount is empty: name a mount, or leave it out for the cluster');
  return mount ?? '';
}

function ruleText(
  mount: string,
  { stalenessMs, outageMs, outageRoles, outageTokenTtlMs, outageLeaseGraceMs }: Rule,
): string {
  const limitMs = Math.max(stalenessMs, outageMs);
  const lines = [
    mount === '' ? 'Cluster' : `Mount ${mount}`,
    `  reads:         ${stalenessMs === 0 ? 'linearizable' : `local, up to ${exactDurationText(stalenessMs)} old`}`,
    `  in an outage:  ${limitMs === 0 ? 'refused' : `up to ${exactDurationText(limitMs)} old`}`,
    `  outage roles:  ${outageRoles.length === 0 ? 'none' : `${outageRoles.join(', ')} (tokens for ${exactDurationText(outageTokenTtlMs)})`}`,
  ];
  if (outageLeaseGraceMs > 0 && outageMs > 0)
    lines.push(
      `  leases:        last until ${exactDurationText(outageLeaseGraceMs)} after an outage, at most ${exactDurationText(outageMs)} past their expiry`,
    );
  return lines.map((line) => `${safeForTerminal(line)}\n`).join('');
}
