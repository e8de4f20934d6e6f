import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { NodeShim, otherBuild } from '../../../chaos/index.ts';
import type { ProductionCluster } from '../../harness/production/production-cluster.ts';
import { hasMonitoring, startMonitoring } from '../../harness/servers/monitoring.ts';
import type { Case } from './case.ts';
import { DAY_MS, passDays, REPLICA, restart, VOTERS } from './chores.ts';

export const nodeCases: readonly Case<ProductionCluster>[] = [
  {
    name: 'a certificate for clients expires soon',
    checks: ['api-certificates'],
    async play(c, mend) {
      const certify = async (days?: number) => {
        await c.company.certify(REPLICA, c.hostOf(REPLICA), days);
        await c.node(REPLICA).signal('SIGHUP');
      };
      await certify(10);
      await mend('api-certificates', /on node vault-4 is valid until/, async (advice) => {
        advice.says(/replace its two files.*SIGHUP/);
        await certify();
      });
    },
  },
  {
    name: 'a node has a profile for testing',
    checks: ['profile'],
    async play(c, mend) {
      const undo = await restart(c, REPLICA, { profile: { name: 'vault-compat' } });
      await mend('profile', /vault-4 has the profile/, async (advice) => {
        advice.says(/remove "profile" from its configuration.*restart it/);
        await undo();
      });
    },
  },
  {
    name: 'a node runs another build',
    checks: ['builds'],
    async play(c, mend) {
      const undo = await restart(c, REPLICA, {}, { program: await otherBuild(c.folder) });
      await mend('builds', /vault-4 runs/, async (advice) => {
        advice.says(/install the same build on all nodes, and restart them/);
        await undo();
      });
    },
  },
  {
    name: 'the clock of a node is wrong, and then that of the terminal',
    checks: ['clocks'],
    async play(c, mend) {
      const clock = await ownShim(c);
      const file = clock.environment['STRONGROOM_CHAOS_CONTROL'];
      const undo = await restart(c, REPLICA, {}, { environment: clock.environment });
      const wrongClock = async (found: RegExp, doctor: string) => {
        await clock.setPassed(c.passedMs);
        await clock.setBehind(120_000);
        const looking = { doctor: () => doctor };
        await mend(
          'clocks',
          found,
          async (advice) => {
            advice.says(/repair the time service of the machine that is wrong/);
            await clock.setBehind(0);
          },
          looking,
        );
      };
      await wrongClock(/node vault-4 is .* behind/, 'strongroom doctor');
      await undo();
      await wrongClock(
        /ahead of this machine's/,
        `STRONGROOM_CHAOS_CONTROL=${file} strongroom doctor`,
      );
    },
  },
  {
    name: 'a node has no audit target, cannot write an audit file, or finds the log server full',
    checks: ['audit'],
    async play(c, mend) {
      const { audit } = c.node(REPLICA).config;
      const path = join(c.node(REPLICA).dataDir, 'audit.log');
      const files = [...(audit?.files ?? []), { name: 'second', path }];
      const disk = await ownShim(c);
      const undo = await restart(
        c,
        REPLICA,
        { audit: { files } },
        { environment: disk.environment },
      );
      const rest = { offsetMs: 0, drift: 0, syncFails: false, syncDelayMs: 0 };
      await disk.set({ ...rest, audit: 'full' });
      await mend('audit', /second is unhealthy/, async (advice) => {
        advice.says(/free some space for .*audit.log.*SIGHUP/);
        await disk.set({ ...rest, audit: 'well' });
        await c.node(REPLICA).signal('SIGHUP');
      });
      await mend('audit', /records of vault-4 are only on the nodes/, async (advice) => {
        advice.says(/add a log server to audit.targets .* restart/);
        await undo();
      });
      c.company.isLogServerFull = true;
      await mend('audit', /siem is unhealthy/, async (advice) => {
        advice.says(/free some space there/);
        c.company.isLogServerFull = false;
      });
    },
  },
  {
    name: 'Prometheus is at another address, and lacks the alert rules',
    checks: ['alerts'],
    canRun: hasMonitoring,
    async play(c, mend) {
      const start = async (rules: string) => {
        await c.type(`echo 'rule_files: [${rules}]' > prometheus.yaml`);
        const flags = ['config.file=prometheus.yaml', 'storage.tsdb.path=metrics'];
        return startMonitoring(
          'prometheus',
          flags.map((flag) => `--${flag.replace('=', `=${c.folder}/`)}`),
        );
      };
      let prometheus = await start('');
      await using _running = { [Symbol.asyncDispose]: () => prometheus[Symbol.asyncDispose]() };
      let page = '/metrics';
      const looking = { doctor: () => `strongroom doctor --prometheus ${prometheus.url}${page}` };
      await mend(
        'alerts',
        /Cannot query Prometheus/,
        async (advice) => {
          advice.says(/check the --prometheus URL/);
          page = '';
        },
        looking,
      );
      await mend(
        'alerts',
        /are missing/,
        async (advice) => {
          advice.says(/\*\.rules\.yaml files of deploy\/prometheus to its rule_files/);
          await prometheus[Symbol.asyncDispose]();
          prometheus = await start(`"${process.cwd()}/deploy/prometheus/*.rules.yaml"`);
        },
        looking,
      );
    },
  },
  {
    name: 'a node is stopped',
    checks: ['voters', 'tls'],
    async play(c, mend) {
      await c.node(REPLICA).stop();
      await mend('voters', /vault-4 is unhealthy: it is unreachable/, (advice) =>
        mend('tls', /vault-4 is unreachable/, async (same) => {
          for (const one of [advice, same]) one.says(/^start it/);
          await c.node(REPLICA).start();
        }),
      );
    },
  },
  {
    name: 'the terminal reaches only a region that is cut off',
    checks: ['tls'],
    async play(c, mend) {
      await Promise.all(VOTERS.map((name) => c.node(name).stop()));
      await mend(
        'tls',
        /vault-4 reaches no leader/,
        async (advice) => {
          await advice.says(/^start the voters/).run();
          await Promise.all(VOTERS.map((name) => c.node(name).start()));
        },
        { doctor: () => 'strongroom doctor --timeout 5s' },
      );
    },
  },
  {
    name: 'a node cannot store its renewed certificate',
    passesDays: true,
    checks: ['certificates'],
    async play(c, mend) {
      const obstacle = join(c.node(REPLICA).dataDir, 'tls', 'node.pem.new');
      mkdirSync(obstacle);
      const [{ certificateEndsMs }] = JSON.parse(
        await c.type('strongroom operator members list --format json'),
      ).members;
      await passDays(c, Math.floor((certificateEndsMs - Date.now() - c.passedMs) / DAY_MS) - 15);
      await mend('certificates', /node vault-4 expires/, async (advice) => {
        advice.says(/fix the cause of "A background job failed" in its log/);
        await c.type(
          `grep 'A background job failed' ${c.node(REPLICA).logFile} | grep ${obstacle}`,
        );
        rmSync(obstacle, { recursive: true });
      });
    },
  },
];

/** A clock and disk for the replica alone. It begins with the cluster's time. */
async function ownShim(c: ProductionCluster): Promise<NodeShim> {
  const library = c.clockEnvironment['LD_PRELOAD'] ?? '';
  const shim = await NodeShim.create(library, join(c.folder, 'own-shim'), c.node(REPLICA).dataDir);
  await shim.setPassed(c.passedMs);
  return shim;
}
