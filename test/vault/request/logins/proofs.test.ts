import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { deferred, StrongroomError } from '../../../../src/lib/index.ts';
import { type Oracle, oracle } from '../../../harness/oracle.ts';
import { startVault, type VaultFixture } from '../../../harness/vault.ts';

const stranger = { token: undefined };
let v: VaultFixture;
let ask: Oracle;
const asked: string[] = [];

beforeEach(async () => {
  asked.length = 0;
  ask = () => Promise.resolve(true);
  const plugin = oracle((name, signal) => {
    asked.push(name);
    return ask(name, signal);
  });
  v = await startVault({ plugins: [plugin] });
  for (const mount of ['delphi', 'dodona']) {
    await v.call('namespace.enableAuth', { path: mount, type: 'oracle' });
    for (const name of ['ana', 'bob'])
      await v.call('oracle.set', { mount, name, policies: ['first'] });
  }
});
afterEach(() => v[Symbol.asyncDispose]());

const login = (name: string, mount = 'delphi') => v.call('oracle.login', { mount, name }, stranger);
const codeOf = (name: string, mount = 'delphi') =>
  v.codeOf('oracle.login', { mount, name }, stranger);
const from = (at: number) => ({
  ...stranger,
  remoteAddress: `10.${at % 250}.${Math.floor(at / 250)}.1:1`,
});
const renew = async (token: unknown) => v.codeOf('token.renewSelf', {}, { token: String(token) });

describe('an external check before a login', () => {
  it('decides the login, and is not made for an unknown account', async () => {
    expect(await login('ana')).toMatchObject({ policies: ['default', 'first'] });
    ask = () => Promise.resolve(false);
    expect(await codeOf('ana')).toBe('auth.wrong-credentials');
    expect(await codeOf('nobody')).toBe('auth.wrong-credentials');
    expect(asked).toEqual(['ana', 'ana']);
  });

  it('is repeated if the mount was changed meanwhile, so that no withdrawn right is granted', async () => {
    ask = async (name) => {
      const policies = asked.length === 1 ? ['second'] : ['third'];
      if (asked.length < 3) await v.call('oracle.set', { mount: 'delphi', name, policies });
      return true;
    };
    expect(await login('ana')).toMatchObject({ policies: ['default', 'third'] });
    expect(asked).toHaveLength(3);
  });

  it('is repeated if another account was added meanwhile, because a list that it read has changed', async () => {
    ask = async () => {
      const cy = { mount: 'delphi', name: 'cy', policies: ['first'] };
      if (asked.length === 1) await v.call('oracle.set', cy);
      return true;
    };
    await login('ana');
    expect(asked).toHaveLength(2);
  });

  it('has a time limit, and is cancelled after it', async () => {
    const reached = deferred<AbortSignal>();
    ask = (_, signal) => {
      reached.resolve(signal);
      return new Promise(() => {});
    };
    const answer = codeOf('ana');
    const signal = await reached.promise;
    v.clock.advance(15_000);
    expect(await answer).toBe('request.deadline-exceeded');
    expect(signal.aborted).toBe(true);
  });

  it('leaves time for heartbeats when many logins arrive together', async () => {
    const askedInTurn: number[] = [];
    ask = () => {
      if (asked.length === 1) setImmediate(() => askedInTurn.push(asked.splice(0).length));
      return Promise.resolve(true);
    };
    await Promise.all(
      Array.from({ length: 100 }, (_, at) =>
        v.call('oracle.login', { mount: 'delphi', name: 'ana' }, from(at)),
      ),
    );
    await nextTurn();
    expect(askedInTurn.reduce((sum, count) => sum + count)).toBe(100);
    expect(Math.max(...askedInTurn)).toBeLessThan(50);
  });

  it('waits for its turn in a rush, with a limit for each mount, so one that hangs does not block the others', async () => {
    const open = deferred<boolean>();
    ask = (name) => (name === 'ana' ? open.promise : Promise.resolve(true));
    const waiting = Array.from({ length: 642 }, (_, at) =>
      v.codeOf('oracle.login', { mount: 'delphi', name: 'ana' }, from(at)),
    );
    const first = await Promise.race(waiting);
    expect(first).toBe('request.overloaded');
    expect(await codeOf('bob', 'dodona')).toBe('ok');
    open.resolve(true);
    const codes = await Promise.all(waiting);
    expect(codes.filter((code) => code === 'ok')).toHaveLength(640);
  });
});

describe('a renewal', () => {
  it('repeats the checks of the login, and the token ends if they fail', async () => {
    const token = String((await login('ana'))['token']);
    expect(await renew(token)).toBe('ok');
    ask = () => Promise.resolve(false);
    expect(await renew(token)).toBe('token.not-renewable');
    expect(await v.codeOf('token.renew', { token })).toBe('token.not-renewable');
    const looked = await v.call('token.lookup', { token });
    expect(JSON.stringify(looked)).not.toContain('subject');
  });

  it('that waits for an answer holds up no other', async () => {
    const [ana, bob] = [await login('ana'), await login('bob')];
    const open = deferred<boolean>();
    ask = (name) => (name === 'ana' ? open.promise : Promise.resolve(true));
    const slow = renew(ana['token']);
    expect(await renew(bob['token'])).toBe('ok');
    open.resolve(true);
    expect(await slow).toBe('ok');
  });

  it('passes on a failure of the other server, which says nothing about the token', async () => {
    const { token } = await login('ana');
    ask = () => Promise.reject(new StrongroomError('request.overloaded', 'Too many'));
    expect(await renew(token)).toBe('request.overloaded');
  });
});

it('a login is given up after four proofs, if its account changes during each', async () => {
  ask = async () => {
    await v.call('oracle.set', { mount: 'delphi', name: 'ana', policies: [`p${asked.length}`] });
    return true;
  };
  expect(await codeOf('ana')).not.toBe('ok');
  expect(asked).toHaveLength(4);
});

it('no auth method can issue a root token, or skip a second factor by naming no person', async () => {
  await v.call('oracle.set', { mount: 'delphi', name: 'boss', policies: ['Root'] });
  await expect(login('boss')).rejects.toThrow('a login cannot issue a root token');
  const { id } = await v.call('mfa.putMethod', { name: 'app', issuer: 'Shop' });
  await v.call('mfa.putRule', { name: 'all', methodIds: [id], types: ['oracle'] });
  expect(await codeOf('ana')).toBe('auth.wrong-credentials');
});
