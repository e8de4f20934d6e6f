import { type ChaosConsole, exitStatus, renderTable } from '../../src/cli/index.ts';
import { safeForTerminal } from '../../src/cli/output/table.ts';
import { type Connection, connectTo } from '../environments/live/connection.ts';
import { checkNodes, runChecks } from '../environments/live/preflight.ts';
import { type Preview, previewsOf } from '../environments/live/preview.ts';
import type { Target } from '../environments/live/target.ts';
import { tokenChecks } from '../environments/live/token-policy.ts';
import { faultNamed } from '../faults/catalogue.ts';
import { blastRadiusOf } from '../runner/blast-radius.ts';
import type { Scenario, TimelineStep } from '../scenario/scenario.ts';
import { formatDuration } from '../scenario/units.ts';

/**
 * Shows what a scenario would do to the target that it is fitted to, and checks the permissions. Changes nothing.
 * @returns the exit status.
 */
export async function dryRun(
  { timeline, aborts }: Scenario,
  target: Target,
  console: ChaosConsole,
): Promise<number> {
  await using connection = await connectTo(target);
  const faults = timeline.map(({ fault }) => fault);
  const checks = [
    ...(await runChecks('token', tokenChecks(connection.admin, faults))),
    ...(await checkNodes(connection, new Set(timeline.flatMap(needsOf)))),
  ];
  const steps = timeline.map((step) => describeStep(step, connection));
  const stopIf = aborts.map(({ text }) => text);
  const ready = checks.every(({ problem }) => problem === undefined);
  const paragraphs = [
    ...steps.map(({ title, actions }, at) =>
      [`${at + 1}. ${title}`, ...actions.map(actionText)].join('\n'),
    ),
    stopIf.length === 0
      ? 'No limit for clients stops this run: set stop-if.'
      : `The run stops if ${stopIf.join(', or ')}.`,
    renderTable(
      ['On', 'Check', 'Result'],
      checks.map(({ on, what, problem }) => [on, what, problem === undefined ? 'ok' : 'FAILED']),
    ).trimEnd(),
    ...checks.flatMap(({ on, what, problem }) =>
      problem === undefined ? [] : `${on}: cannot ${what}: ${problem}`,
    ),
    `Nothing was changed. ${ready ? 'All checks have passed.' : 'Correct what has failed before the run.'}\n`,
  ];
  console.print({
    document: { ready, steps, stopIf, checks },
    table: () => safeForTerminal(paragraphs.join('\n\n')),
  });
  return ready ? exitStatus.ok : exitStatus.failedCheck;
}

const needsOf = ({ fault, parameters }: TimelineStep) => faultNamed(fault).needs(parameters);

function describeStep(step: TimelineStep, connection: Connection) {
  const { fault, on, forMs, everyMs, parameters } = step;
  const { nodes, atOnce } = blastRadiusOf(step, connection.target.nodes);
  const title = [
    fault,
    ...(on === undefined ? [] : ['on', ...Object.values(on)]),
    ...(forMs === undefined ? [] : ['for', formatDuration(forMs)]),
    ...(everyMs === undefined ? [] : ['every', formatDuration(everyMs)]),
    `(at most ${atOnce} of ${nodes.join(', ')})`,
  ].join(' ');
  const actions = needsOf(step).flatMap((need) =>
    previewsOf(connection, fault, need, nodes[0] ?? '', parameters ?? {}),
  );
  return { title, fault, nodes, actions };
}

const actionText = (preview: Preview) =>
  Object.entries(preview)
    .map(([label, text]) => `   ${label.padEnd(9)}${text.replaceAll('\n', `\n${' '.repeat(12)}`)}`)
    .join('\n');
