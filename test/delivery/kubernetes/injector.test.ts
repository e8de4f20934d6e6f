import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { readAgentConfig } from '../../../src/delivery/index.ts';
import { KubernetesApi, runInjector } from '../../../src/delivery/kubernetes/index.ts';
import { type Clock, SystemRandom, waitingClock } from '../../../src/lib/index.ts';
import { quietLogger } from '../../../src/lib/telemetry/index.ts';
import { type ApiServer, startApiServer } from '../../harness/kubernetes/api-server.ts';
import { installChart, chartNamespace as namespace } from '../../harness/kubernetes/chart.ts';
import type { Thing } from '../../harness/kubernetes/places.ts';
import { SteppedClock } from '../../harness/stepped-clock.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

const P = 'vault.hashicorp.com/';
const name = 'strongroom-injector';

/** Runs a replica of the injector until the test ends. @returns its port. */
function startInjector(cluster: ApiServer, clock: Clock = waitingClock): Promise<number> {
  const token = cluster.tokenOf(namespace, name);
  const api = new KubernetesApi({ host: cluster.host, ca: cluster.ca, token: () => token });
  const end = new AbortController();
  onTestFinished(() => {
    end.abort();
    api[Symbol.dispose]();
  });
  const addresses = ['https://vault-1:8200', 'https://vault-2:8200'];
  const options = {
    api,
    settings: { image: 'strongroom:1', addresses, ca: undefined },
    service: { namespace, name },
    listen: { host: '127.0.0.1', port: 0 },
    clock,
    random: new SystemRandom(),
    log: quietLogger,
  };
  return new Promise((onListening, reject) => {
    runInjector({ ...options, onListening }, end.signal).catch(reject);
  });
}

it('the API server trusts every injector during a renewal, and again after their registration was replaced', async () => {
  await using cluster = await startApiServer();
  installChart(cluster);
  const path = `/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations/${name}`;
  const { webhooks } = structuredClone(cluster.get(path));
  using person = new KubernetesApi({
    host: cluster.host,
    ca: cluster.ca,
    token: () => cluster.token,
  });
  const admitAt = (port: number) => {
    cluster.services.set(`${namespace}/${name}`, port);
    const body = {
      metadata: { name: `pod-${randomUUID()}` },
      spec: { containers: [{ name: 'app' }] },
    };
    return person.request('Cannot create the pod', {
      method: 'POST',
      path: '/api/v1/namespaces/shop/pods',
      body,
    });
  };
  const secret = () =>
    cluster.get(`/api/v1/namespaces/${namespace}/secrets/${name}`).data['tls.crt'];
  // The first replica creates a certificate that is due for renewal, and never looks again.
  const past = new SteppedClock();
  past.nowMs = Date.now() - 300 * 86_400_000;
  const older = await startInjector(cluster, past);
  const first = secret();
  const hurried: Clock = {
    ...waitingClock,
    after: (_, callback) => waitingClock.after(50, callback),
  };
  const newer = await startInjector(cluster, hurried);
  expect(secret()).not.toBe(first);
  for (const port of [older, newer]) await admitAt(port);

  cluster.put(path, { ...cluster.get(path), webhooks });
  expect(cluster.get(path).webhooks[0].clientConfig.caBundle).toBeUndefined();
  for (const port of [older, newer]) await expect.poll(() => admitAt(port)).toBeDefined();
});

it('the injector answers the API server, which trusts its certificate, with a pod that has a valid agent', async () => {
  await using cluster = await startApiServer();
  installChart(cluster);
  const { host, ca } = cluster;
  using person = new KubernetesApi({ host, ca, token: () => cluster.token });
  cluster.services.set(`${namespace}/${name}`, await startInjector(cluster));
  const pods = '/api/v1/namespaces/shop/pods';
  const create = async (name: string, annotations: object): Promise<Thing> => {
    const body = { metadata: { name, annotations }, spec: { containers: [{ name: 'app' }] } };
    return await person.request('Cannot create the pod', { method: 'POST', path: pods, body });
  };
  expect((await create('plain', {})).spec).toEqual({ containers: [{ name: 'app' }] });
  const wish = { [`${P}agent-inject`]: 'true', [`${P}agent-inject-secret-db`]: 'secret/shop/db' };
  await expect(create('odd', wish)).rejects.toThrow(`${P}role`);
  expect(cluster.get(`${pods}/odd`)).toBeUndefined();
  const { metadata, spec } = await create('web', {
    ...wish,
    [`${P}role`]: 'shop',
    [`${P}agent-inject-token`]: 'true',
    [`${P}agent-revoke-on-shutdown`]: 'true',
    [`${P}agent-inject-template-db`]: '[[ with secret "secret/shop/db" ]][[ .Data ]][[ end ]]',
    [`${P}agent-template-left-delim-db`]: '[[',
    [`${P}agent-template-right-delim-db`]: ']]',
  });
  expect(spec.initContainers).toMatchObject([{ restartPolicy: 'Always' }]);
  const file = join(temporaryFolder(), 'agent.json');
  writeFileSync(file, metadata.annotations['secrets.strongroom/agent-config']);
  const { config, faults } = readAgentConfig([file], {}, {});
  expect(faults).toEqual([]);
  expect(config.templates).toMatchObject([{ template: { left: '[[', right: ']]' } }]);
  expect(config.connection.addresses).toEqual(['https://vault-1:8200', 'https://vault-2:8200']);
  // The pod's program may run as another user.
  expect(config.sinks).toMatchObject([{ path: '/vault/secrets/token', mode: 0o644 }]);
  expect(config.revokesOnShutdown).toBe(true);
  expect(config.readyFile).toBeDefined();
});
