import type { HealPlan } from '../../heal/heal-plan.ts';
import type { ClusterShape } from '../../scenario/scenario.ts';
import type { SecondCluster, VaultClient } from '../environment.ts';
import type { Interposers } from './interposers.ts';
import { LocalCluster } from './local-cluster.ts';

/**
 * Starts a second cluster with as many voters in a separate folder. It shares no disks with the first, but its nodes
 * reach the same HSM, or the same key file if the development seal is used.
 */
export async function startSecondCluster(
  shape: ClusterShape,
  first: LocalCluster,
  interposers: Interposers,
  healPlan: HealPlan,
): Promise<SecondCluster> {
  const slots = (await interposers.slots('elsewhere')) ?? first.slots;
  const second = await LocalCluster.start({
    voters: shape.nodes.filter((node) => node.kind === 'voter').length,
    slots,
    program: first.program,
    created: (folder) => {
      healPlan.add({ id: 'elsewhere', what: `remove ${folder}`, kind: 'remove-folder', folder });
      healPlan.add({
        id: 'processes elsewhere',
        what: `end the nodes that run from ${folder}`,
        kind: 'end-processes',
        folder,
      });
    },
  });
  return {
    async restore(snapshot): Promise<VaultClient> {
      const young = await second.client();
      await young.restoreSnapshot(snapshot, { foreign: true });
      return second.client({ token: first.rootToken });
    },
    async [Symbol.asyncDispose]() {
      await second[Symbol.asyncDispose]();
      healPlan.remove('processes elsewhere');
      healPlan.remove('elsewhere');
    },
  };
}
