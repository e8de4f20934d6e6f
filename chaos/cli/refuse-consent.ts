import { StrongroomError } from '../../src/lib/index.ts';
import { connectTo } from '../environments/live/connection.ts';
import { hasDualControl } from '../environments/live/run-namespace.ts';
import type { Target } from '../environments/live/target.ts';
import type { Scenario, TimelineStep } from '../scenario/scenario.ts';

/** Refuses faults that change slots under dual control, because they would stop halfway. @throws StrongroomError `cli.usage` */
export async function refuseConsent({ timeline }: Scenario, target: Target): Promise<void> {
  const step = timeline.find(changesSlot);
  if (step === undefined) return;
  await using connection = await connectTo(target);
  if (await hasDualControl(connection.admin))
    throw new StrongroomError(
      'cli.usage',
      `Nothing was done: this ${step.fault} changes a slot, which needs the custodians under dual control. Play it on a cluster without dual control`,
    );
}

/** Only the rotation of a KEK names a slot. */
const changesSlot = ({ fault, parameters }: TimelineStep) =>
  fault === 'break-glass' || (fault === 'rotate' && Object.hasOwn(parameters ?? {}, 'slot'));
