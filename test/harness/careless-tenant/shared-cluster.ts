/** A cluster of 200 tenants with the same profile, one of which is careless. The game day and the benchmark share it. */
import { on } from 'node:events';
import { readFileSync } from 'node:fs';
import { Worker } from 'node:worker_threads';
import type { LocalCluster } from '../../../chaos/index.ts';
import { range } from '../heavy-requests.ts';
import { inBatches } from '../in-batches.ts';
import { type Send, type TenantAccess, tenantSender } from '../tenant-sender.ts';
import type { ActReport } from './careless-work.ts';

const TENANTS = 200;
const PROFILE = {
  max_bytes: '32MiB',
  max_mounts: 150,
  max_tokens: 500,
  max_leases: 500,
  max_watches: 1_000,
  max_requests_per_second: 200,
};
const ALL_RIGHTS =
  'path "*" { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }';
/** The others send their requests at fixed times, so that a stalled node doesn't hide by receiving fewer. */
const REQUEST_GAP_MS = 20;
const REQUESTS_PER_NEW_KEY = 300;
const READS_PER_WRITE = 9;

/** What the other tenants have experienced during one act. */
export interface Experience {
  /** The times of their reads and writes of secrets. */
  readonly latenciesMs: number[];
  readonly errors: string[];
}

export interface SharedCluster {
  /** Runs `during`, while the other tenants work. */
  withOthers(during: () => Promise<unknown>): Promise<Experience>;
  /** Runs all careless acts, while the other tenants work. */
  carelessActs(): AsyncIterable<Required<ActReport> & Experience>;
  /** The Raft term, which each election increases. */
  term(): Promise<number>;
}

/**
 * Creates the tenants. The careless one talks to the leader, and the others to all nodes.
 * @param niceness of the careless tenant's client, which in real life doesn't compete for the nodes' processors.
 */
export async function shareCluster(cluster: LocalCluster, niceness = 0): Promise<SharedCluster> {
  const client = await cluster.client();
  const ca = readFileSync(cluster.caFile, 'utf8');
  const { members } = await client.call('cluster.status', {});
  const leader = members.find(({ role }) => role === 'leader')?.apiAddress ?? '';
  const root = { url: urlOf(leader), ca, namespace: '', token: cluster.rootToken };
  await tenantSender(root)('POST sys/tenants/profiles/team', PROFILE);
  await tenantSender(root)('POST sys/tenants/config', { default_profile: 'team' });
  const careless = await addTenant(root, 'careless');
  const others: Send[] = [];
  await inBatches(range(TENANTS - 1), async (at) => {
    const url = urlOf(cluster.addresses[at % cluster.addresses.length] ?? '');
    others.push(tenantSender({ ...(await addTenant(root, `team-${at}`)), url }));
  });
  const [withKeys = tenantSender(root)] = others;
  await withKeys('POST sys/mounts/transit', { type: 'transit' });
  await withKeys('POST sys/auth/people', { type: 'userpass' });
  return {
    async withOthers(during) {
      const work = startWork(others, withKeys);
      await during();
      return await work.stop();
    },
    async *carelessActs() {
      const thread = new Worker(new URL('careless-work.ts', import.meta.url), {
        workerData: { ...careless, niceness },
      });
      let work: ReturnType<typeof startWork> | undefined;
      try {
        for await (const [report] of on(thread, 'message', { close: ['exit'] })) {
          const { act, outcome } = report as ActReport;
          if (outcome === undefined) work = startWork(others, withKeys);
          else if (work !== undefined) yield { act, outcome, ...(await work.stop()) };
          thread.postMessage('continue');
        }
      } finally {
        await thread.terminate();
        await work?.stop();
      }
    },
    term: async () => (await client.call('cluster.status', {})).term,
  };
}

function urlOf(address: string): string {
  return address.includes('://') ? address : `https://${address}`;
}

async function addTenant(root: Required<TenantAccess>, namespace: string): Promise<TenantAccess> {
  await tenantSender(root)(`POST sys/namespaces/${namespace}`, {});
  const send = tenantSender({ ...root, namespace });
  await send('POST sys/mounts/kv', { type: 'kv-v2' });
  await send('POST kv/data/db', { data: { password: 'first' } });
  await send('PUT sys/policies/acl/admin', { policy: ALL_RIGHTS });
  const { auth } = await send('POST auth/token/create', { policies: ['admin'], no_parent: true });
  return { ...root, namespace, token: auth.client_token };
}

let requestCount = 0;

/** The other tenants read and write their secrets in turn. One also needs the queues for keys and passwords. */
function startWork(others: readonly Send[], withKeys: Send) {
  const experience: Experience = { latenciesMs: [], errors: [] };
  const pending = new Set<Promise<unknown>>();
  const track = (request: Promise<unknown>) => {
    const ended = request
      .catch((error: unknown) => experience.errors.push(String(error)))
      .finally(() => pending.delete(ended));
    pending.add(ended);
  };
  const useSecret = async (at: number) => {
    const startMs = performance.now();
    const isWrite = at % (READS_PER_WRITE + 1) === 0;
    const body = isWrite ? { data: { password: `number ${at}` } } : undefined;
    await others[at % others.length]?.(`${isWrite ? 'POST' : 'GET'} kv/data/db`, body);
    experience.latenciesMs.push(performance.now() - startMs);
  };
  const useQueues = async (name: string) => {
    await withKeys(`POST transit/keys/${name}`, { type: 'rsa-2048' });
    await withKeys(`POST auth/people/users/${name}`, { password: name, token_type: 'batch' });
    await withKeys(`POST auth/people/login/${name}`, { password: name });
  };
  const timer = setInterval(() => {
    track(useSecret(++requestCount));
    if (requestCount % REQUESTS_PER_NEW_KEY === 0) track(useQueues(`name-${requestCount}`));
  }, REQUEST_GAP_MS);
  return {
    async stop(): Promise<Experience> {
      clearInterval(timer);
      await Promise.all(pending);
      return experience;
    },
  };
}
