import type { Cli } from '../cli.ts';
import { exitStatus } from '../errors/exit-status.ts';
import { safeForTerminal } from '../output/table.ts';
import { mentionBasis } from './basis.ts';
import { makePlan, type Plan, requireFeasible } from './plan.ts';
import { planDocument, planText } from './plan-text.ts';
import { PlanWriter } from './plan-writer.ts';

/** Prints how the cluster differs from a file. @returns the exit status. */
export async function diffConfig(cli: Cli, file: string): Promise<number> {
  const plan = await makePlan(cli, file, {
    others: cli.options.flag('partial') ? 'ignore' : 'report',
  });
  printPlan(cli, plan, '');
  if (plan.unchecked.length > 0) return exitStatus.server;
  return plan.changes.length > 0 ? exitStatus.failedCheck : exitStatus.ok;
}

/** Prints the plan for a file, and applies it with `--yes`. @returns the exit status. */
export async function applyConfig(cli: Cli, file: string): Promise<number> {
  const plan = await makePlan(cli, file, {
    others: cli.options.flag('prune') ? 'prune' : 'mention',
    resent: cli.options.list('send-credentials'),
  });
  requireFeasible(plan);
  if (plan.unchecked.length > 0) {
    printPlan(cli, plan, 'Nothing was changed, because the plan is incomplete.\n');
    return exitStatus.server;
  }
  for (const change of plan.changes) mentionBasis(cli, change);
  const writer = new PlanWriter(cli, plan);
  if (!cli.options.flag('yes')) {
    printPlan(
      cli,
      plan,
      writer.outcomes.size > 0 ? 'Nothing was changed. Add --yes to apply this plan.\n' : '',
    );
    return exitStatus.ok;
  }
  await writer.prepare();
  if (cli.format === 'table') printPlan(cli, plan, '');
  try {
    await writer.write();
  } finally {
    printOutcomes(cli, plan, writer);
  }
  const results = [...writer.outcomes.values()].map(({ result }) => result);
  if (results.includes('failed')) return exitStatus.server;
  return results.every((result) => result === 'done') ? exitStatus.ok : exitStatus.failedCheck;
}

function printPlan(cli: Cli, plan: Plan, ending: string): void {
  cli.print({ document: planDocument(plan), table: () => planText(plan) + ending });
}

function printOutcomes(cli: Cli, plan: Plan, writer: PlanWriter): void {
  const outcomes = [...writer.outcomes].map(([{ key, file }, outcome]) => ({
    path: key,
    line: file?.line ?? null,
    ...outcome,
  }));
  const open = outcomes.filter(({ result }) => result !== 'done');
  const lines = open.map(({ path, line, result, reason }) =>
    safeForTerminal(
      `${result}: ${path}${line ? ` (line ${line})` : ''}${reason ? `: ${reason}` : ''}`,
    ),
  );
  const summary = `Applied ${outcomes.length - open.length} of ${outcomes.length} changes.\n`;
  const document = { ...planDocument(plan), outcomes };
  // Programs get one document, which the submitted requests are added to.
  if (cli.format !== 'table' && cli.approvals.submitted.length > 0)
    cli.approvals.document = document;
  else cli.print({ document, table: () => [...lines, summary].join('\n') });
}
