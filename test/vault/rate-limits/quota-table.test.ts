import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { QuotaTable } from '../../../src/vault/rate-limits/quota-table.ts';
import { RateLimiter } from '../../../src/vault/rate-limits/rate-limiter.ts';
import type { QuotaScope, RateQuota } from '../../../src/vault/records/quota-record.ts';
import { SteppedClock } from '../../harness/vault.ts';

const scope = (path: string, more: Partial<QuotaScope> = {}): QuotaScope => ({
  name: `${path}|${Object.values(more).join()}`,
  path,
  namespace: '',
  inheritable: true,
  role: '',
  identity: '',
  address: '',
  ...more,
});
const ask = (path: string, more: Partial<{ role: string; who: string; address: string }> = {}) => ({
  path,
  namespace: path.startsWith('team/') ? 'team' : '',
  address: more.address ?? '192.0.2.1',
  identities: () => [more.who ?? 'somebody'],
  role: () => more.role ?? '',
});

describe('the most specific of several quotas applies', () => {
  const quotas = [
    scope(''),
    scope('team/', { namespace: 'team' }),
    scope('team/kv/', { namespace: 'team' }),
    scope('team/kv/data/db', { namespace: 'team' }),
    scope('team/kv/data/app-*', { namespace: 'team' }),
    scope('auth/approle/', { role: 'ci' }),
    scope('', { address: '10.0.0.0/8' }),
    scope('', { address: '10.1.0.0/16' }),
    scope('', { identity: 'ana' }),
  ];
  const table = new QuotaTable(quotas);

  it.each([
    ['kv/data/x', {}, '|'],
    ['team/other/x', {}, 'team/|team'],
    ['team/kv/data/x', {}, 'team/kv/|team'],
    ['team/kv/data/db', {}, 'team/kv/data/db|team'],
    ['team/kv/data/db/more', {}, 'team/kv/|team'],
    ['team/kv/data/app-1', {}, 'team/kv/data/app-*|team'],
    ['auth/approle/login', { role: 'ci' }, 'auth/approle/|ci'],
    ['auth/approle/login', { role: 'web' }, '|'],
    ['team/kv/data/db', { address: '10.2.0.1' }, '|10.0.0.0/8'],
    ['team/kv/data/db', { address: '::ffff:10.1.0.1' }, '|10.1.0.0/16'],
    ['team/kv/data/db', { address: '10.1.0.1', who: 'ana' }, '|ana'],
  ])('%s %j: %s', (path, more, name) => {
    expect(table.find(ask(path, more))?.name).toBe(name);
  });

  it('and one for a namespace alone does not apply to those below it', () => {
    const own = new QuotaTable([scope('team/', { namespace: 'team', inheritable: false })]);
    expect(own.find({ ...ask('team/kv/x'), namespace: 'team' })).toBeDefined();
    expect(own.find({ ...ask('team/sub/kv/x'), namespace: 'team/sub' })).toBeUndefined();
  });

  it('as a linear search would find', () => {
    const word = fc.constantFrom('a', 'b', 'ab');
    const path = fc.array(word, { minLength: 1, maxLength: 4 }).map((parts) => parts.join('/'));
    const written = fc.oneof(
      path,
      path.map((one) => `${one}/`),
      path.map((one) => `${one}*`),
      fc.constant(''),
    );
    fc.assert(
      fc.property(fc.uniqueArray(written, { maxLength: 12 }), path, (paths, asked) => {
        const fitting = paths.filter((one) =>
          one === '' || one.endsWith('/')
            ? asked.startsWith(one)
            : one.endsWith('*')
              ? asked.startsWith(one.slice(0, -1))
              : asked === one,
        );
        const found = new QuotaTable(paths.map((one) => scope(one))).find(ask(asked));
        const longest = Math.max(-1, ...fitting.map((one) => one.length));
        expect(found?.path.length ?? -1).toBe(longest);
      }),
    );
  });
});

describe('a rate', () => {
  const quota = (more: Partial<RateQuota> = {}): RateQuota => ({
    ...scope(''),
    rate: 2,
    intervalMs: 1000,
    blockMs: 0,
    groupBy: 'ip',
    ...more,
  });

  it('is counted for each client separately, and again in each interval', () => {
    const clock = new SteppedClock();
    const limiter = new RateLimiter(clock);
    const take = (who: string) => limiter.take(quota(), who).isAllowed;
    expect([take('a'), take('a'), take('a'), take('b')]).toEqual([true, true, false, true]);
    clock.advance(400);
    expect(limiter.take(quota(), 'a')).toMatchObject({ isAllowed: false, left: 0, resetMs: 600 });
    clock.advance(600);
    expect(limiter.take(quota(), 'a')).toMatchObject({ isAllowed: true, limit: 2, left: 1 });
  });

  it('blocks a client that exceeds it for the configured time, which retries do not extend', () => {
    const clock = new SteppedClock();
    const limiter = new RateLimiter(clock);
    const take = () => limiter.take(quota({ blockMs: 5000 }), 'a');
    take();
    take();
    expect(take()).toMatchObject({ isAllowed: false, resetMs: 5000 });
    clock.advance(4999);
    expect(take()).toMatchObject({ isAllowed: false, resetMs: 1 });
    clock.advance(1);
    expect(take().isAllowed).toBe(true);
  });
});
