import { unreachable } from '../../../lib/index.ts';
import type { SalvageReport } from '../../../server/index.ts';
import type { Cli } from '../../cli.ts';
import type { CommandTable } from '../../command-table.ts';
import { exitStatus } from '../../errors/exit-status.ts';
import { ownNodeFlags } from './own-node.ts';

const LISTED_MAX = 20;

export const salvageCommand: CommandTable = {
  'operator salvage': {
    about: 'save what is intact on a stopped node whose damaged data is the last copy',
    flags: {
      ...ownNodeFlags,
      '--last-copy': 'confirm that all other members are lost; this node can never rejoin them',
      '--accept-risks': 'continue although the reported losses may bring back access',
    },
    isLocal: true,
    run: salvage,
  },
};

async function salvage(cli: Cli): Promise<number> {
  const { io, options } = cli;
  const { loadSalvage, readNodeConfig } = await import('../../../server/index.ts');
  const { salvageNode } = await loadSalvage();
  const report = await salvageNode(readNodeConfig(String(options.text('config'))), {
    isLastCopy: options.flag('lastCopy'),
    acceptsRisks: options.flag('acceptRisks'),
    signal: io.signal,
  });
  cli.print({ document: report, table: () => reportText(report) });
  return report.outcome === 'salvaged' || report.outcome === 'intact'
    ? exitStatus.ok
    : exitStatus.failedCheck;
}

function reportText(report: SalvageReport): string {
  const { savedRecords, repairedRecords, damagedRecords } = report;
  const lines = [
    ...(report.isIdentityRestored
      ? ['Before the check, the missing identity.json was restored from its spare.']
      : []),
    ...section('Damage:', shortened(report.damage)),
    `Records: ${savedRecords} readable (${repairedRecords} of them repaired), ${damagedRecords.length} damaged`,
    ...section('Damaged records, by their ids:', shortened(damagedRecords)),
    ...section(
      'Risks, because a lost record or write may have revoked or forbidden something:',
      report.risks,
    ),
    '',
    ...nextSteps(report),
    ...(report.isRestoreUnfinished && report.hasKeys
      ? ['A restore is unfinished, and has to be run again once the node is unsealed.']
      : []),
  ];
  return `${lines.join('\n')}\n`;
}

function section(title: string, items: readonly string[]): readonly string[] {
  return items.length === 0 ? [] : [title, ...items.map((item) => `  - ${item}`)];
}

/** Never use this for risks, because the operator must see all that they accept. */
function shortened(items: readonly string[]): readonly string[] {
  const more = items.length - LISTED_MAX;
  return more > 0
    ? [...items.slice(0, LISTED_MAX), `and ${more} more, which the report in JSON has`]
    : items;
}

function nextSteps({
  outcome,
  otherMembers,
  originals,
  damagedRecords,
  risks,
}: SalvageReport): readonly string[] {
  switch (outcome) {
    case 'intact':
      return ['Nothing was changed, because no damage needs a salvage. Start the node.'];
    case 'keys-lost':
      return [
        'Nothing was changed: the keyring or the seal is lost, so no record can be decrypted.',
        'Keep this data directory, and restore a backup into a new cluster.',
      ];
    case 'has-other-members':
      return [
        `Nothing was changed, because the cluster has other members: ${otherMembers.join(', ')}.`,
        'If one of them has its data, start both nodes, and this one repairs itself. If all are lost, add --last-copy.',
      ];
    case 'has-risks':
      return [
        'Nothing was changed. To continue with these risks, add --accept-risks: see docs/guides/problems/salvage.md.',
      ];
    case 'salvaged':
      return [
        `Salvaged. The damaged files and this report are in ${originals}.`,
        risks.length > 0 &&
          'Keep clients away until you have checked policies, and repeated recent revocations.',
        otherMembers.length === 0
          ? 'Start the node.'
          : 'Start the node, and run "strongroom operator recover".',
        damagedRecords.length > 0 &&
          'Requests that need a damaged record fail. "strongroom operator damaged list" shows their paths.',
      ].filter((line) => line !== false);
    default:
      return unreachable(outcome);
  }
}
