import type { RecordKind } from '../../../vault/index.ts';
import { healthGate } from '../canary/health-gate.ts';
import { waitForTrial, watchTrial } from '../canary/password-trials.ts';
import { accountInRestore } from '../in-restore.ts';
import { rotationWithTrial, trialOf } from './managed-account.ts';
import type { StaticRoleEngine } from './static-role-engine.ts';
import type { StaticRoleSettings } from './static-roles.ts';

type Job = NonNullable<RecordKind['ended']>;

/** Many accounts are rotated at the same time, so that a slow server doesn't hold up the others. */
const atOnce = { all: 32, inFolder: 32 };

/** Background jobs that rotate due passwords, complete interrupted rotations, and watch canary trials. */
export function backgroundJobs<Settings extends StaticRoleSettings, Role extends Settings>(
  engine: StaticRoleEngine<Settings, Role>,
) {
  const { roles, rotator } = engine;
  const find = (
    { mount, namespace, transact }: Parameters<Job>[0],
    [key = '']: readonly string[],
  ) => transact((storage) => engine.account({ storage, mount, namespace }, key));

  const rotate: Job = async (c, path) => {
    const managed = await find(c, path);
    if (managed === undefined) return;
    const trial = trialOf(roles.trials, managed);
    if (trial && (await c.transact((storage) => waitForTrial(storage, trial, c.nowMs)))) return;
    await rotator.rotateWhenDue(c, rotationWithTrial(roles.trials, managed, 'scheduled'));
  };
  const watch: Job = async (c, path) => {
    const managed = await find(c, path);
    const trial = managed && trialOf(roles.trials, managed);
    if (trial === undefined) return;
    const gate = healthGate(
      trial.settings,
      managed?.canary?.canaryCa ?? '',
      c.mount.egress.outside(),
    );
    await watchTrial(c, trial, rotator, gate);
  };
  const { kinds } = roles.options;
  const inRestore = accountInRestore({
    ...engine.use,
    server: (at, key) => engine.account(at, key)?.rotation('requested').server,
    replacing: (c, key) => c.copy(kinds.trial, [key]),
  });

  return {
    account: { inRestore, atOnce, changesOutside: () => true, ended: rotate },
    trial: {
      inRestore: { partOf: kinds.account },
      atOnce,
      changesOutside: () => true,
      ended: watch,
    },
  };
}
