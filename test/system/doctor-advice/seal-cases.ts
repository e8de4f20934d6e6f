import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { wrongPinFor } from '../../../chaos/index.ts';
import { eventually } from '../../../src/cli/local-cluster/index.ts';
import { PIN, type ProductionCluster } from '../../harness/production/production-cluster.ts';
import type { Case } from './case.ts';
import { CONFIG, hide, REPLICA, restart, VOTERS } from './chores.ts';

/** The longest pause before a node tries a failed HSM again. */
export const HSM_RETRY_MS = 60_000;

export const sealCases: readonly Case<ProductionCluster>[] = [
  {
    name: 'a wrong PIN was rolled out',
    checks: ['hsm'],
    async play(c, mend) {
      const rollOut = (pin: string) => {
        for (const name of VOTERS) writeFileSync(join(c.etcOf(name), 'east.pin'), pin);
      };
      const { clusterId } = JSON.parse(
        await c.type('strongroom operator members list --format json'),
      );
      rollOut(await wrongPinFor(join(c.folder, 'hsm-east'), clusterId, PIN));
      await mend('hsm', /Slot hsm is pin-rejected/, async (advice) => {
        advice.says(/write the right PIN into its PIN file/);
        rollOut(PIN);
      });
    },
  },
  {
    name: 'an HSM is away, and a node restarts meanwhile',
    checks: ['hsm', 'restart', 'voters'],
    async play(c, mend) {
      const putBack = hide(join(c.folder, 'hsm-west', 'tokens'));
      await restart(c, REPLICA);
      await mend('hsm', /Slot hsm-west is unreachable/, (ofSlot) =>
        mend('restart', /hsm-west/, (ofRestart) =>
          mend('voters', /vault-4 is unhealthy/, async (ofNode) => {
            ofSlot.says(/^repair the connection/);
            // A node that has just started may be too busy to report in time, and is then shown as unreachable.
            await eventually(async () => {
              const tls = (await c.findings()).find(({ id }) => id === 'tls');
              assert.match(tls?.troubles[0]?.found ?? '', /^Node vault-4 is sealed/);
              return true;
            }, 'the check of TLS says why it left the node out');
            for (const advice of [ofRestart, ofNode]) advice.says(/fix the cause above/);
            putBack();
            await c.pass(HSM_RETRY_MS);
          }),
        ),
      );
    },
  },
  {
    name: 'a node has no HSM in its configuration, and needs shares',
    checks: ['voters', 'restart'],
    async play(c, mend) {
      const { config } = c.node(REPLICA);
      await restart(c, REPLICA, {
        seal: { slots: [{ name: 'shares', kind: 'shamir' }] },
      });
      await mend('restart', /^Node/, async (ofRestart) => {
        await mend('voters', /vault-4 is unhealthy/, async (advice) => {
          for (const file of await c.people.openShares()) {
            const typed = `${readFileSync(join(c.folder, file), 'utf8').trim()}\n`;
            await advice.run({}, { only: /--address/, typed });
          }
        });
        ofRestart.says(/add an HSM slot of the cluster to its configuration \(SIGHUP/);
        c.node(REPLICA).configure(config);
        await c.node(REPLICA).signal('SIGHUP');
      });
    },
  },
  {
    name: 'the cluster was sealed by hand',
    checks: ['voters', 'restart'],
    async play(c, mend) {
      const looking = { doctor: () => 'strongroom doctor --timeout 5s' };
      for (const check of ['voters', 'restart']) {
        await c.type('strongroom operator seal');
        await mend(check, /sealed/, (advice) => advice.run({}, { only: /--auto/ }), looking);
      }
    },
  },
];

/** These leave the cluster with other slots or keys. */
export const lastingSealCases: readonly Case<ProductionCluster>[] = [
  {
    name: "somebody has deleted an HSM's key",
    checks: ['hsm'],
    async play(c, mend) {
      await c.type("find hsm-east/tokens -name '*.object' ! -name token.object -delete");
      await mend('hsm', /Slot hsm is tampered/, (advice) =>
        advice.run({ CONFIG }, { seats: { excuse: 'The key is gone' } }),
      );
    },
  },
  {
    name: 'a compromise was ended',
    checks: ['compromise'],
    async play(c, mend) {
      await c.type('strongroom ceremony script end-compromise > end.yaml');
      await c.type('strongroom ceremony rehearse end.yaml');
      await c.type(`strongroom ceremony run end.yaml -c ${CONFIG}`);
      await mend('compromise', /^auth\/token:/, async (advice) => {
        await advice.says(/revoke your own token and log in again/).run();
        await c.type('strongroom token revoke --self');
        await c.logIn();
      });
      for (const found of [
        /^sys\/seal\/slots\/hsm-west:/,
        /^sys\/members:/,
        /: settings of the approle/,
      ])
        await mend('compromise', found, (advice) => advice.run());
      // Only ten items are named, and backups come last.
      const { list } = JSON.parse(
        await c.type('strongroom operator compromise status --format json'),
      );
      for (const { path } of list.items)
        if (path !== 'sys/backups')
          await c.type(`strongroom operator compromise dismiss '${path}'`);
      await mend('compromise', /^sys\/backups:/, (advice) => advice.run());
    },
  },
];
