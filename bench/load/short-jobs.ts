// Short-lived jobs, as a CI system runs them. Each logs in by AppRole, and writes, reads and erases a secret of its own.
// Then its token expires, so nothing of a job stays alive.
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'node:tls';
import { type HttpCluster, leaderOf, retry, send, stateOf } from '../peers/hashicorp.ts';
import { jsonValue } from './calls.ts';
import { exchange, HEAD_END, requestText } from './http1-requests.ts';

export const JOBS_AT_ONCE = 16;
const JOB_TOKEN_SECONDS = 5;
/** Longer than the ten seconds for which Strongroom puts the removal of a token off. */
const REMOVED_AFTER_MS = 12_000;
const QUIET_MS = 1_500;
const QUIET_WRITES_MAX = 3;
const POLICY = `
path "secret/data/jobs/*" { capabilities = ["create", "update", "read"] }
path "secret/metadata/jobs/*" { capabilities = ["delete"] }`;
const SECRET = `{"data":${new TextDecoder().decode(jsonValue(256))}}`;

type Access = Pick<HttpCluster, 'ca' | 'token'>;

/** Creates the jobs' role. @returns the body of their login. */
export async function admitJobs(access: Access, url: string): Promise<string> {
  const role = 'auth/approle/role/job';
  const ttl = `${JOB_TOKEN_SECONDS}s`;
  await send(access, url, 'sys/policies/acl/job', { policy: POLICY });
  await send(access, url, 'sys/auth/approle', { type: 'approle' });
  await send(access, url, role, { token_policies: ['job'], token_ttl: ttl, token_max_ttl: ttl });
  type Ids = { readonly data: { readonly role_id?: string; readonly secret_id?: string } };
  const { role_id } = (await send<Ids>(access, url, `${role}/role-id`)).data;
  const { secret_id } = (await send<Ids>(access, url, `${role}/secret-id`, {})).data;
  return JSON.stringify({ role_id, secret_id });
}

/**
 * Starts jobs until their number or the time is reached.
 * @returns the number of jobs, and the time until the last has ended.
 * @throws Error if a request fails.
 */
export async function runJobs(
  { url, ca, login }: { readonly url: string; readonly ca: string; readonly login: string },
  { jobs = Number.POSITIVE_INFINITY, seconds = Number.POSITIVE_INFINITY },
): Promise<{ readonly jobs: number; readonly seconds: number }> {
  const { hostname: host, port } = new URL(url);
  const startMs = performance.now();
  const elapsed = () => (performance.now() - startMs) / 1000;
  let started = 0;
  const runInTurn = async () => {
    const socket = connect({ host, port: Number(port), ca });
    try {
      await once(socket, 'secureConnect');
      socket.setNoDelay(true).setEncoding('latin1');
      while (started < jobs && elapsed() < seconds) {
        started++;
        await runJob((request) => exchange(socket, request), login);
      }
    } finally {
      socket.destroy();
    }
  };
  await Promise.all(Array.from({ length: JOBS_AT_ONCE }, runInTurn));
  return { jobs: started, seconds: elapsed() };
}

/** Waits until the cluster has removed the tokens of all jobs, which a busy one may put off. */
export async function untilExpired(cluster: HttpCluster): Promise<void> {
  await sleep(JOB_TOKEN_SECONDS * 1000 + REMOVED_AFTER_MS);
  const { url } = await leaderOf(cluster);
  // Listing the tokens would cost processor time, too. Removing them is the only reason for so many writes.
  await retry(async () => {
    const before = await stateOf(cluster, url);
    await sleep(QUIET_MS);
    const after = await stateOf(cluster, url);
    if (after.raft_applied_index - before.raft_applied_index > QUIET_WRITES_MAX)
      throw new Error(`${url} is still removing tokens`);
  });
}

async function runJob(call: (request: string) => Promise<string>, login: string): Promise<void> {
  const response = await call(requestText('POST', 'auth/approle/login', {}, login));
  const body = response.slice(response.indexOf(HEAD_END));
  const { auth } = JSON.parse(body) as { auth: { client_token: string } };
  const headers = { 'x-vault-token': auth.client_token };
  const name = `jobs/${randomUUID()}`;
  await call(requestText('POST', `secret/data/${name}`, headers, SECRET));
  await call(requestText('GET', `secret/data/${name}`, headers));
  await call(requestText('DELETE', `secret/metadata/${name}`, headers));
}
