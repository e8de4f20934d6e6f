// Short-lived jobs, as a CI system runs them. Each logs in by AppRole, and writes, reads and erases a secret of its own.
// Then its token expires, so nothing of a job stays alive.
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:tls';
import { type HttpCluster, send } from '../peers/hashicorp.ts';
import { jsonValue } from './calls.ts';
import { exchange, HEAD_END, requestText } from './http1-requests.ts';

const JOBS_AT_ONCE = 16;
const JOB_TOKEN_SECONDS = 5;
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

/** @throws Error if a request fails. */
export async function runJobs(
  { url, ca, login }: { readonly url: string; readonly ca: string; readonly login: string },
  jobs: number,
): Promise<void> {
  const { hostname: host, port } = new URL(url);
  let started = 0;
  const runInTurn = async () => {
    const socket = connect({ host, port: Number(port), ca });
    try {
      await once(socket, 'secureConnect');
      socket.setNoDelay(true).setEncoding('latin1');
      while (started < jobs) {
        started++;
        await runJob((request) => exchange(socket, request), login);
      }
    } finally {
      socket.destroy();
    }
  };
  await Promise.all(Array.from({ length: JOBS_AT_ONCE }, runInTurn));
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
