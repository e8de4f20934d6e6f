import { eachAtOnce } from '../../each-at-once.ts';
import { AT_ONCE } from '../exported-namespace.ts';
import { type Plan, STAGES, type Step } from './plan.ts';
import type { Rules } from './rules.ts';

/** Writes the steps that the rules allow. After a failure they decide again, so nothing arrives without what it needs. */
export async function apply(plan: Plan, rules: Rules): Promise<void> {
  rules.decide();
  // New items come first, because a replacement takes effect at once and may rely on them.
  for (const stage of STAGES)
    for (const isNew of [true, false]) {
      const steps = [...plan.steps.values()].filter(
        (step) =>
          step.stage === stage &&
          step.state === 'planned' &&
          (step.difference?.kind === 'missing') === isNew,
      );
      await eachAtOnce(steps, AT_ONCE, (step) =>
        write(plan, rules, step).catch((error: unknown) => {
          step.state = plan.source.failed(step.item.path, error);
          step.tally.left++;
        }),
      );
      if (steps.some(({ state }) => state === 'left')) rules.decide();
    }
}

async function write(plan: Plan, rules: Rules, step: Step): Promise<void> {
  const { item, tally } = step;
  const current = await item.compare();
  if (current === undefined && item.isWriteOnly !== true) {
    step.state = 'written';
    return void tally.same++;
  }
  const outdated = rules.whyOutdated(step, current);
  if (outdated !== undefined) {
    step.difference = current;
    return plan.leave(step, outdated);
  }
  await item.write(current?.kind === 'missing');
  if (current?.remaining !== undefined) {
    step.difference = current.remaining;
    const why = `it was written, but ${current.remaining.why}`;
    return plan.leave(step, { why, next: '--overwrite replaces them' });
  }
  const left = item.isExact === true ? undefined : await item.compare();
  if (left !== undefined) return plan.leave(step, { why: `it was written, but ${left.why}` });
  step.state = 'written';
  tally.brought++;
}
