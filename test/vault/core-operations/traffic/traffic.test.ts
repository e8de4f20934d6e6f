import { describe, expect, it } from 'vitest';
import { Traffic } from '../../../../src/vault/core-operations/traffic/traffic.ts';
import { SteppedClock } from '../../../harness/vault.ts';

/** Tokens of the form "ana-1" are Ana's; others are unknown. */
const authenticator = {
  find: (token: string) =>
    token.startsWith('ana')
      ? { record: { accessor: token, entityId: 'ana', displayName: 'Ana' } }
      : { record: { accessor: token, displayName: 'token' } },
} as never;

const counting = () => {
  const clock = new SteppedClock();
  const traffic = new Traffic(clock, authenticator);
  const ask = (token: string, address: string, operation = 'kv.get', isFailure = false) =>
    traffic.end(
      traffic.begin({
        operation,
        namespace: '',
        token,
        payload: { mount: 'kv', path: 'four' },
        remoteAddress: address,
      } as never),
      isFailure ? undefined : { data: new Uint8Array(10) },
    );
  const sum = () => traffic.now().rows.reduce((total, row) => total + row.requests, 0);
  return { clock, traffic, ask, sum };
};

describe('the traffic of clients', () => {
  it('is reported by identity across its tokens, with failures and bytes', () => {
    const { clock, traffic, ask } = counting();
    for (let at = 0; at < 10; at++) ask(`ana-${at}`, `192.0.2.1:${5000 + at}`, 'kv.get', at === 0);
    clock.advance(2000);
    expect(traffic.now()).toEqual({
      ms: 7000,
      rows: [
        {
          who: { entityId: 'ana', accessor: 'ana-0', name: 'Ana' },
          address: '192.0.2.1',
          namespace: '',
          mount: 'kv',
          operation: 'kv.get',
          requests: 10,
          failures: 1,
          bytes: 10 * 6 + 9 * 10,
        },
      ],
    });
  });

  it('covers the last seconds', () => {
    const { clock, ask, sum } = counting();
    ask('a', '192.0.2.1:1');
    clock.advance(5000);
    ask('b', '192.0.2.1:1');
    expect(sum()).toBe(2);
    clock.advance(5000);
    expect(sum()).toBe(1);
    clock.advance(60_000);
    expect(sum()).toBe(0);
  });

  it('shows a client that uses a new token each time, and loses no request', () => {
    const { traffic, ask, sum } = counting();
    for (let at = 0; at < 20_000; at++) {
      ask(`new-${at}`, '198.51.100.7:1', 'userpass.login');
      if (at % 100 === 0) ask('steady', '192.0.2.1:1');
    }
    for (let at = 0; at < 10_000; at++) ask('', `203.0.${at >> 8}.${at & 255}:1`, 'kv.list');
    expect(sum()).toBe(30_200);
    const { rows } = traffic.now();
    expect(rows.length).toBeLessThanOrEqual(2_000);
    const [first, second] = [...rows].sort((a, b) => b.requests - a.requests);
    expect(first).toMatchObject({ address: '198.51.100.7', operation: 'userpass.login' });
    expect(first?.requests).toBeGreaterThan(15_000);
    expect(second).toMatchObject({ address: '*', operation: 'kv.list' });
    expect(rows.find(({ who }) => who.accessor === 'steady')?.requests).toBe(200);
  });
});
