import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, expect, it } from 'vitest';
import { SystemRandom } from '../../../../src/lib/index.ts';
import { anywhere } from '../../../../src/outbound/reach/index.ts';
import { Management } from '../../../../src/plugins/engines/rabbitmq/management.ts';

const login = { username: 'app', password: 'any' };

/** The result of a login that a broker refuses with this reason. */
async function refusedWith(reason: string) {
  const broker = createServer((_, answer) => {
    answer.writeHead(401, { 'content-type': 'application/json' });
    answer.end(JSON.stringify({ error: 'not_authorized', reason }));
  });
  broker.listen(0, '127.0.0.1');
  await once(broker, 'listening');
  const uri = `http://127.0.0.1:${(broker.address() as AddressInfo).port}`;
  const management = new Management({ uri, tlsCa: '' }, login, new SystemRandom(), anywhere);
  const signal = AbortSignal.timeout(60_000);
  try {
    const answer = await management.tryLogin(login, signal);
    const told = await management.check(signal).catch((error: Error) => error.message);
    return { answer, told };
  } finally {
    broker.close();
  }
}

describe('a login that RabbitMQ refuses', () => {
  it.each(['Login failed', 'Not_Authorized'])('has a wrong password after %j', async (reason) => {
    const { answer, told } = await refusedWith(reason);
    expect(answer).toBe('refused');
    expect(told).toContain('the password of the connection is wrong');
  });

  it.each([
    ['accepted', 'Not management user'],
    ['accepted', 'User can only log in via localhost'],
    ['undecided', 'HTTP access denied: basic auth disabled'],
  ])('has a password that is %s after %j', async (expected, reason) => {
    expect((await refusedWith(reason)).answer).toBe(expected);
  });
});
