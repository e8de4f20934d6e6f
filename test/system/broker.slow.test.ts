import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { type BrokeredShop, canary, startBrokeredShop } from '../harness/brokered-shop.ts';
import { startSharedBroker } from '../harness/shared-broker.ts';

interface RunningBroker extends AsyncDisposable {
  readonly address: string;
  readonly caCert: string;
  /** Sends a request with curl, as the program with this token. */
  curl(token: string, ...words: readonly string[]): Promise<{ status: string; body: string }>;
}

async function startBroker({ env, home }: BrokeredShop, name: string): Promise<RunningBroker> {
  const broker = await startSharedBroker(env, '--authority=secret/broker/authority');
  const { address } = broker;
  const run = promisify(execFile);
  const { stdout: caCert } = await run('curl', [
    '-sS',
    '--noproxy',
    '*',
    `http://${address}/ca.pem`,
  ]);
  const caFile = join(home, `${name}.pem`);
  writeFileSync(caFile, caCert);
  return {
    address,
    caCert,
    async curl(token, ...words) {
      const proxy = ['--proxy', `http://agent:${token}@${address}`, '--cacert', caFile];
      const { stdout } = await run('curl', ['-s', '-w', '\n%{http_code}', ...proxy, ...words], {
        env: { PATH: env['PATH'] },
      }).catch((error: { stdout: string }) => error);
      const at = stdout.lastIndexOf('\n');
      return { status: stdout.slice(at + 1), body: stdout.slice(0, at) };
    },
    [Symbol.asyncDispose]: () => broker[Symbol.asyncDispose](),
  };
}

test('a shared broker gives each program what its own token may use, until that is revoked', async () => {
  await using shop = await startBrokeredShop();
  const { strongroom, host, service } = shop;
  const policy = join(shop.home, 'agent.hcl');
  writeFileSync(policy, 'path "secret/data/shop" { capabilities = ["use"] }');
  await strongroom('policy', 'write', 'agent', policy);
  const tokenWith = async (name: string) => {
    const flags = [`--policy=${name}`, '--format=json'];
    const answer = JSON.parse(await strongroom('token', 'create', ...flags)) as {
      readonly token: string;
    };
    return answer.token;
  };
  const [agent, stranger] = [await tokenWith('agent'), await tokenWith('default')];
  await using broker = await startBroker(shop, 'one');
  await using second = await startBroker(shop, 'two');
  expect(second.caCert).toBe(broker.caCert);

  for (const one of [broker, second]) {
    const { status, body } = await one.curl(agent, `https://${host}/orders`);
    expect([status, body]).toEqual(['200', expect.stringContaining('/orders')]);
    expect(body).not.toContain(canary);
  }
  expect(service.received.map(({ headers }) => headers.authorization)).toEqual([
    `Bearer ${canary}`,
    `Bearer ${canary}`,
  ]);
  // No service for this program, and other hosts are blocked.
  expect((await broker.curl(stranger, `https://${host}/orders`)).status).toBe('000');
  expect((await broker.curl('no-such-token', `https://${host}/orders`)).status).toBe('000');
  expect(service.received).toHaveLength(2);

  // A mistyped name must not look as if somebody was stopped.
  await expect(strongroom('broker', 'stop', 'nobody')).rejects.toThrow('nothing has changed');

  const tokenFile = join(shop.home, 'token');
  writeFileSync(tokenFile, agent);
  await strongroom('token', 'revoke', `@${tokenFile}`);
  expect((await broker.curl(agent, `https://${host}/orders`)).status).not.toBe('200');
  expect(service.received).toHaveLength(2);
});
