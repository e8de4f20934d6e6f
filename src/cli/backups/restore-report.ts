import { carryCommand, linesOf } from '../../api/doctor/queries/index.ts';
import type { messages } from '../../lib/wire/index.ts';
import { safeForTerminal } from '../output/table.ts';
import { durationText } from '../output/times.ts';

type Group = messages.ClusterRestoreGroup;

const OF_DATA = ['setting', 'secret', 'count'];

export function renderGroups(groups: readonly Group[]): string {
  return groups
    .map((group) => `${[`${safeForTerminal(group.title)}:`, ...linesOf(group)].join('\n  ')}\n\n`)
    .join('');
}

/** Whether a restore only does what every restore does. */
export function isOnlyData({ groups }: messages.ClusterRestoreReport): boolean {
  return groups.every(({ meaning }) => OF_DATA.includes(meaning));
}

export function renderDryRun(report: messages.ClusterRestoreReport): string {
  const found =
    renderGroups(report.groups) +
    (isOnlyData(report) ? 'Found no newer key, password, lease or revocation.\n' : '');
  const kept =
    report.keptForMs > 0
      ? `be kept for ${durationText(report.keptForMs)}`
      : `not be kept, because ${safeForTerminal(report.whyNotKept)}`;
  return `${found}Secrets and other data would go back. The replaced state would ${kept}.\nThis was a dry run: nothing was changed.\n`;
}

/** The parts of a restore's report that are not among its warnings, and the next steps. */
export function renderAftermath(report: messages.ClusterRestoreReport): string {
  const { groups, replacedState: id, keptForMs, whyNotKept, statesToCarry } = report;
  const lines =
    id === ''
      ? [`The replaced state was not kept, because ${whyNotKept}.`]
      : [
          `The replaced state is kept for ${durationText(keptForMs)}. To return to it: strongroom operator snapshot take-back ${id} --yes`,
        ];
  for (const state of statesToCarry.toReversed()) {
    const lost =
      state === id
        ? 'its keys, passwords, leases and revocations'
        : 'what an earlier restore has lost';
    lines.push(`To bring back ${lost}: ${carryCommand(state)}`);
  }
  const others = groups.filter(
    ({ isCarried, meaning }) =>
      isCarried || ['excepted', 'credential', ...OF_DATA].includes(meaning),
  );
  return renderGroups(others) + lines.map((line) => `${safeForTerminal(line)}\n`).join('');
}
