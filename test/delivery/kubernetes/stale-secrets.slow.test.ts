import { expect, it, onTestFinished } from 'vitest';
import { freePorts } from '../../../src/cli/local-cluster/index.ts';
import { STALE_CHECK_MS, StaleMonitor } from '../../../src/delivery/index.ts';
import { PodVolumes } from '../../../src/delivery/kubernetes/csi/pod-volumes.ts';
import { runController, serveMetrics } from '../../../src/delivery/kubernetes/index.ts';
import { type Clock, systemClock } from '../../../src/lib/index.ts';
import { heard } from '../agent/agent-ground.ts';
import { wayTo } from '../agent/way-to-vault.ts';
import { startVaultInCluster } from './vault-in-cluster.ts';

const OUTAGE_MS = 420_000;
const SYNCED = '/apis/secrets.strongroom/v1/namespaces/shop/syncedsecrets/db';

/** A vault with a secret, behind a connection that can be cut, and a clock that can skip time. */
async function startOutage(account: string) {
  const all = await startVaultInCluster(account);
  onTestFinished(async () => await all[Symbol.asyncDispose]());
  const way = await wayTo(all.vault.address);
  await all.put('shop/db', { password: 'old' });
  let skippedMs = 0;
  const clock: Clock = {
    wallMs: () => Date.now() + skippedMs,
    monotonicMs: () => performance.now() + skippedMs,
    after: (ms, done) => systemClock.after(ms === STALE_CHECK_MS ? 20 : ms, done),
  };
  const lines: string[] = [];
  const log = heard(lines);
  const stale = new StaleMonitor({ clock, log });
  const vault = { ...all.ports.vault, addresses: [`https://127.0.0.1:${way.port}`] };
  const ports = { ...all.ports, vault, clock, log, stale };
  const [port] = await freePorts(1);
  const metrics = await serveMetrics(`127.0.0.1:${port}`, ports);
  onTestFinished(async () => {
    way[Symbol.dispose]();
    stale[Symbol.dispose]();
    await metrics[Symbol.asyncDispose]();
  });
  const skip = () => {
    skippedMs += OUTAGE_MS;
  };
  return {
    all,
    way,
    ports,
    skip,
    log: () => lines.join('\n'),
    seconds: async () => {
      const text = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
      return Number(/^strongroom_agent_stale_seconds (\d+)$/m.exec(text)?.[1]);
    },
    control() {
      const end = new AbortController();
      const done = runController({ ...ports, audience: '' }, end.signal);
      const stop = () => {
        end.abort();
        return done;
      };
      onTestFinished(stop);
      return stop;
    },
    ready: () => all.cluster.get(SYNCED).status?.conditions?.[0],
  };
}

const spec = { role: 'shop', serviceAccountName: 'web', path: 'secret/shop/db' };

it('status, log and metric of the controller say how old a Secret may be during an outage', async () => {
  const outage = await startOutage('strongroom-controller');
  const { all, way, ready } = outage;
  all.cluster.put(SYNCED, { metadata: {}, spec });
  const stop = outage.control();
  await expect.poll(() => ready()?.status).toBe('True');

  way.leave();
  await all.put('shop/db', { password: 'new' });
  outage.skip();
  await expect.poll(ready).toMatchObject({
    status: 'False',
    reason: 'Stale',
    message: expect.stringMatching(/out of date since 20\S+Z: the vault is unreachable/),
  });
  expect(await outage.seconds()).toBeGreaterThanOrEqual(OUTAGE_MS / 1_000);
  await expect.poll(outage.log).toMatch(/Secrets may be out of date .*"shop\/db","seconds":\d{3}/);

  // The next controller can't log in, so it only has the status to go by.
  await stop();
  outage.control();
  outage.skip();
  await expect.poll(outage.seconds).toBeGreaterThanOrEqual(OUTAGE_MS / 1_000);

  way.state.isAway = false;
  await expect.poll(() => ready()?.status).toBe('True');
  await expect.poll(outage.seconds).toBe(0);
  await expect.poll(outage.log).toContain('All secrets are up to date again');
});

it('a SyncedSecret whose secret was deleted in the vault is not ready', async () => {
  const outage = await startOutage('strongroom-controller');
  const { all, ready } = outage;
  all.cluster.put(SYNCED, { metadata: {}, spec });
  outage.control();
  await expect.poll(() => ready()?.status).toBe('True');
  const reads = all.count('kv.get');
  await all.vault.ask('DELETE secret/metadata/shop/db');
  await expect.poll(() => all.count('kv.get')).toBeGreaterThan(reads);
  outage.skip();
  await expect.poll(() => ready()?.message).toMatch(/out of date since .* not found/);
  await all.put('shop/db', { password: 'new' });
  await expect.poll(() => ready()?.status).toBe('True');
});

it('log and metric of the CSI provider say how old a volume may be, until its pod is gone', async () => {
  const outage = await startOutage('strongroom-csi-provider');
  const { cluster } = outage.all;
  const pod = '/api/v1/namespaces/shop/pods/web';
  cluster.put(pod, { spec: { serviceAccountName: 'web' } });
  const { uid } = cluster.get(pod).metadata;
  await using volumes = new PodVolumes(outage.ports);
  const attributes = JSON.stringify({
    roleName: 'shop',
    objects: '- { objectName: db, secretPath: secret/data/shop/db }',
    'csi.storage.k8s.io/pod.name': 'web',
    'csi.storage.k8s.io/pod.namespace': 'shop',
    'csi.storage.k8s.io/pod.uid': uid,
    'csi.storage.k8s.io/serviceAccount.name': 'web',
  });
  await volumes.mount({ attributes, target: '', permission: '' });
  outage.way.leave();
  outage.skip();
  await expect.poll(outage.seconds).toBeGreaterThanOrEqual(OUTAGE_MS / 1_000);
  await expect.poll(outage.log).toMatch(/Secrets may be out of date .*secret\/data\/shop\/db/);
  volumes.forget(uid);
  expect(await outage.seconds()).toBe(0);
});
