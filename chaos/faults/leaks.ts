import { z } from 'zod';
import { sleep } from '../../src/lib/index.ts';
import type { Cluster, VaultClient } from '../environments/environment.ts';
import type { DatabaseControl, DatabaseLogin } from '../environments/fault-controls.ts';
import { loginWorks } from '../evidence/services.ts';
import { duration } from '../scenario/units.ts';
import { control, defineFault, type Injection } from './fault.ts';

const LOOK_MS = 50;
/** The database engine that the workload `database-logins` mounts. */
const mount = 'chaos-database';

const parameters = z.strictObject({
  /** Longest time until the leaked credentials are refused. */
  within: duration().default(10_000),
});
type Parameters = z.output<typeof parameters>;

/** Drills the response to a leaked database login. The run fails if the revocation takes too long. */
export const leakedLogin = defineFault<Parameters>({
  name: 'leaked-login',
  summary: 'leaks a database login, revokes it as "strongroom leaked" does, and measures the time',
  danger: 'mild',
  targets: 'none',
  lasting: false,
  parameters: parameters as z.ZodType<Parameters>,
  needs: () => ['database.server', 'cluster.admin'],
  evidence: loginWorks,
  async inject(injection) {
    const { cluster } = injection;
    const database = control(cluster, 'database');
    const client = await cluster.client();
    const login = await client.call('database.login', { mount, name: 'reader' });
    const takesBack = async () => {
      const { leases } = await client.call('leak.findLogin', { username: login.username });
      for (const leaseId of leases) await client.call('lease.revoke', { leaseId });
    };
    revokeLater(injection, login, async () => {
      await timed(injection, 'the leaked login', takesBack, () => isRefused(database, login));
      await client.close();
    });
  },
});

export const leaver = defineFault<Parameters>({
  name: 'leaver',
  summary: 'ends all that a person has, as "strongroom leaver" does, and measures the time',
  danger: 'mild',
  targets: 'none',
  lasting: false,
  parameters: parameters as z.ZodType<Parameters>,
  needs: () => ['database.server', 'cluster.admin'],
  evidence: loginWorks,
  async inject(injection) {
    const { cluster, id } = injection;
    const database = control(cluster, 'database');
    const client = await cluster.client();
    // A person who has left stays locked out, so a second run on the cluster needs another name.
    const name = `leaver-${id.toLowerCase().replace(/[^a-z0-9]/g, '')}-${Math.round(cluster.clock.wallMs())}`;
    const theirs = await clientOf(cluster, client, name);
    const login = await theirs.call('database.login', { mount, name: 'reader' });
    const isOut = async () =>
      (await isRefused(database, login)) &&
      (await theirs.call('token.lookupSelf', {}).then(
        () => false,
        () => true,
      ));
    revokeLater(injection, login, async () => {
      await timed(injection, 'the leaver', () => client.call('leaver.end', { name }), isOut);
      await Promise.all([theirs.close(), client.close()]);
    });
  },
});

/** The revocation is the heal, so it begins as soon as the database has shown that the login works. */
function revokeLater(
  { clues, undo }: Injection,
  login: DatabaseLogin,
  revoke: () => Promise<void>,
): void {
  let revoking: Promise<void> | undefined;
  undo('revoke the login', () => {
    revoking ??= revoke();
    return revoking;
  });
  clues?.set('username', login.username).set('password', login.password);
}

/** Returns a client for a new user who may get database logins. */
async function clientOf(cluster: Cluster, client: VaultClient, name: string): Promise<VaultClient> {
  const { mounts } = await client.call('namespace.listAuth', {});
  if (!mounts.some(({ path }) => path.replace(/\/$/, '') === 'userpass'))
    await client.call('namespace.enableAuth', { path: 'userpass', type: 'userpass' });
  const policy = `path "${mount}/creds/*" { capabilities = ["read"] }`;
  await client.call('policy.put', { name, policy });
  const password = 'for a drill';
  await client.call('userpass.putUser', {
    mount: 'userpass',
    user: name,
    password,
    tokenPolicies: { items: [name] },
  });
  const { token } = await client.call('userpass.login', {
    mount: 'userpass',
    user: name,
    password,
  });
  return await cluster.client({ token });
}

async function isRefused(database: DatabaseControl, login: DatabaseLogin): Promise<boolean> {
  return await database.query('SELECT 1', [], login).then(
    () => false,
    (error: { readonly code?: string }) => error.code === '28P01',
  );
}

async function timed(
  { cluster: { clock }, parameters: { within }, note, signal }: Injection<Parameters>,
  who: string,
  remedy: () => Promise<unknown>,
  isOver: () => Promise<boolean>,
): Promise<void> {
  const beganMs = clock.monotonicMs();
  await remedy();
  while (!(await isOver())) {
    if (clock.monotonicMs() - beganMs > within)
      throw new Error(`After ${within} ms ${who} is still accepted`);
    await sleep(clock, LOOK_MS, signal);
  }
  note(`${who} was refused after ${Math.round(clock.monotonicMs() - beganMs)} ms`);
}
