import type { ProductionCluster } from '../../harness/production/production-cluster.ts';
import type { Advice, Case } from './case.ts';
import { REPLICA, restart } from './chores.ts';

export const memberCases: readonly Case<ProductionCluster>[] = [
  {
    name: 'the rules for outages are missing, and then name somebody who has left',
    checks: ['local-reads', 'outage-roles', 'outage-rules'],
    async play(c, mend) {
      await c.type('strongroom operator consistency reset');
      await mend('local-reads', /Reads in west wait/, (advice) => advice.run());
      await mend('outage-roles', /No auth method/, (advice) =>
        advice.run({ METHOD: 'userpass', NAMES: 'ana,zoe' }),
      );
      await mend('outage-rules', /"zoe" does not exist/, (advice) =>
        advice.run({ FLAGS: '--outage-roles ana,ben' }),
      );
    },
  },
  {
    name: "a replica uses the other region's HSM",
    checks: ['regional-hsms'],
    async play(c, mend) {
      const { slots } = c.node(REPLICA).config.seal;
      const east = { name: 'hsm', kind: 'pkcs11', ...c.reach(REPLICA, 'east') } as const;
      const undo = await restart(c, REPLICA, { seal: { slots: [east, ...slots] } });
      await mend('regional-hsms', /west reports the same HSM token as east/, async (advice) => {
        advice.says(/its own token/);
        await undo();
      });
    },
  },
  {
    name: 'a voter was demoted',
    checks: ['voters'],
    async play(c, mend) {
      await c.type('strongroom operator members demote vault-3');
      await mend('voters', /There are 2 voters/, (advice) => advice.says(/promote/).run());
    },
  },
];

/** These leave the cluster with other members. */
export const lastingMemberCases: readonly Case<ProductionCluster>[] = [
  {
    name: 'a voter was removed, and the machine of its successor is lost',
    checks: ['voters'],
    async play(c, mend) {
      await c.type('strongroom operator members remove vault-3');
      await mend('voters', /There are 2 voters/, (advice) => admit(c, advice, 'vault-5'));
      await c.node('vault-5').stop('SIGKILL');
      await mend('voters', /vault-5 is unhealthy/, (advice) => admit(c, advice, 'vault-6'));
    },
  },
  {
    name: 'the only node of a region votes, is preferred, and votes no more',
    checks: ['outage-restarts', 'preferred-region'],
    async play(c, mend) {
      await c.type(`strongroom operator members promote ${REPLICA}`);
      await mend('outage-restarts', /Region west has only voters/, (advice) =>
        admit(c, advice, 'vault-7', 'west'),
      );
      await c.type('strongroom operator prefer-region west');
      await c.type(`strongroom operator members demote ${REPLICA}`);
      await mend('preferred-region', /west has no healthy voter/, (advice) => advice.run());
    },
  },
];

async function admit(c: ProductionCluster, advice: Advice, name: string, region = 'east') {
  await advice
    .says(/start the new node with that token/)
    .run({ NAME: name, FILE: `${name}.token` });
  const node = await c.install(name);
  if (region === 'west') {
    const slots = node.config.seal.slots.filter((slot) => slot.name !== 'hsm');
    node.configure({ ...node.config, region, kind: 'replica', seal: { slots } });
  }
  await c.join(name, `${name}.token`);
}
