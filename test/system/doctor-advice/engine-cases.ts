import { createHash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { launchBy } from '../../../src/cli/local-cluster/index.ts';
import type { ProductionCluster } from '../../harness/production/production-cluster.ts';
import { hasBubblewrap } from '../../harness/requirements.ts';
import { hasKnot, startKnot } from '../../harness/servers/knot.ts';
import { hasPebble, startPebble } from '../../harness/servers/pebble.ts';
import type { Case } from './case.ts';
import { passDays, REPLICA, removeMount, restart, VOTERS, withRightsIn } from './chores.ts';

const CRASHING_PLUGIN = '#!/bin/sh\nexit 7\n';
/** Runs a program that finds no bubblewrap, in a mount namespace of its own. */
const WITHOUT_BUBBLEWRAP = [
  'unshare',
  '-rm',
  'sh',
  '-c',
  'mount --bind /bin/false "$(command -v bwrap)" && exec "$@"',
  'sh',
];

export const engineCases: readonly Case<ProductionCluster>[] = [
  {
    name: 'the DNS server of a public certificate is down',
    checks: ['acme-renewals'],
    canRun: hasPebble && hasKnot,
    async play(c, mend) {
      await using knot = await startKnot();
      await using pebble = await startPebble(knot.address);
      const write = (path: string, fields: object) =>
        c.type(`strongroom write ${path} -`, { typed: JSON.stringify(fields) });
      await c.type('strongroom secrets enable acme --path web/acme');
      await c.type('strongroom secrets enable kv-v2 --path web/kv');
      await withRightsIn(c, 'web', async () => {
        await write('web/acme/config', pebble.config);
        await write('web/acme/zones/example.com', knot.zone);
        await knot.stop();
        await write('web/acme/certs/web', { domains: ['www.example.com'], secret: 'web/kv/tls' });
        await mend('acme-renewals', /acme\/certs\/web \(not issued yet\)/, async (advice) => {
          await knot.start();
          await advice.says(/^correct that/).run();
        });
      });
      for (const mount of ['web/acme', 'web/kv']) await removeMount(c, mount);
    },
  },
  {
    name: 'a KMIP port is not set up, its certificates expire, and its mount is deleted',
    checks: ['kmip-ports', 'kmip-expiry'],
    async play(c, mend) {
      const undo = await restart(c, REPLICA, { kmip: { listen: `${c.hostOf(REPLICA)}:5696` } });
      await withRightsIn(c, 'kmip', async () => {
        await mend('kmip-ports', /cannot serve "kmip"/, (advice) =>
          advice.run({ CLIENT: 'mongodb', SCOPE: 'orders' }),
        );
        await c.type('strongroom kmip connect mysql stock --ttl 9d --out stock');
        await c.type('strongroom write kmip/ca/short/generate key_type=ec key_bits=256 ttl=216h');
        await passDays(c, 7);
        await mend('kmip-expiry', /KMIP client stock/, (advice) =>
          advice.run({ CLIENT: 'mysql', FOLDER: 'stock' }),
        );
        await mend('kmip-expiry', /kmip\/ca\/short/, (advice) => advice.run());
        await c.type('strongroom secrets disable kmip --yes');
        await mend('kmip-ports', /cannot serve "kmip"/, (advice) => advice.says(/deleted/).run());
      });
      await undo();
      await removeMount(c, 'kmip');
    },
  },
  {
    name: 'a node lacks the file of a plug-in, another its sandbox, and the plug-in crashes',
    checks: ['plugins'],
    canRun: hasBubblewrap(),
    async play(c, mend) {
      const install = (name: string) =>
        writeFileSync(join(c.etcOf(name), 'plugins', 'crash'), CRASHING_PLUGIN, { mode: 0o755 });
      const plugins = { folder: 'plugins' };
      const undos: (() => Promise<void>)[] = [];
      for (const name of VOTERS) {
        mkdirSync(join(c.etcOf(name), 'plugins'));
        install(name);
        const start = name === 'vault-3' ? { launch: launchBy.bind(null, WITHOUT_BUBBLEWRAP) } : {};
        undos.push(await restart(c, name, { plugins }, start));
        await c.logIn();
      }
      await mend('plugins', /vault-3 cannot run bubblewrap/, async (advice) => {
        advice.says(/^install bubblewrap.*restart the node/);
        await restart(c, 'vault-3');
      });
      const sha256 = createHash('sha256').update(CRASHING_PLUGIN).digest('hex');
      await c.type(`strongroom plugin register secret crash --sha256 ${sha256}`);
      await c.type('rm vault-2/plugins/crash');
      await mend('plugins', /vault-2 cannot run .*crash/, async (advice) => {
        advice.says(/put the registered file into plugins.folder/);
        install('vault-2');
      });
      await c.type('strongroom secrets enable crash');
      await withRightsIn(c, 'crash', () => c.run('strongroom read crash/any'));
      await mend('plugins', /crash failed for crash\//, async (advice) => {
        advice.says(/reported for 10 minutes/);
        await c.type('strongroom secrets disable crash --yes');
        await c.pass(600_000);
      });
      await c.type('strongroom deleted purge crash --yes');
      await c.type('strongroom plugin deregister secret crash');
      for (const undo of undos) await undo();
    },
  },
];
