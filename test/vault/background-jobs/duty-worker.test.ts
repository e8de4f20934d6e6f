import { describe, expect, it } from 'vitest';
import { StrongroomError } from '../../../src/lib/index.ts';
import type { Plugin } from '../../../src/vault/index.ts';
import { reminders } from '../../harness/reminders.ts';
import { storedTokens } from '../../harness/stored-tokens.ts';
import { startVault, type VaultFixture } from '../../harness/vault.ts';

const SECOND = 1000;

async function startWith(...plugins: readonly Plugin[]): Promise<VaultFixture> {
  const v = await startVault({ plugins });
  for (const { type } of plugins) await v.call('namespace.mount', { path: type, type });
  return v;
}

function remind(v: VaultFixture, type: string, path: string, atMs = v.clock.nowMs) {
  return v.call(`${type}.set`, { mount: type, path, text: 'water the plants', atMs });
}

/** Advances the clock, a second at a time, until the condition holds. */
async function secondsUntil(v: VaultFixture, isSo: () => boolean | Promise<boolean>) {
  for (let seconds = 0; seconds < 500; seconds++) {
    for (let turn = 0; turn < 20; turn++) await new Promise((resolve) => setImmediate(resolve));
    if (await isSo()) return seconds;
    v.clock.advance(SECOND);
  }
  throw new Error('It did not come to that');
}

async function expectAllEnded(v: VaultFixture): Promise<void> {
  await secondsUntil(v, async () => (await v.store.expired(v.clock.nowMs, 1)).length === 0);
}

describe('while a jump of the clock is in doubt', () => {
  const DAY = 86_400 * SECOND;

  it('only records that the jump has skipped wait, and each other one is ended at the time of its own clock', async () => {
    const ended = new Map<string, number>();
    const engine = reminders((c, path) => {
      ended.set(path.join('/'), Math.round((c.nowMs - v.clock.nowMs) / DAY));
      return c.transact((storage) => storage.delete(c.mount.area(7), path));
    });
    await using v = await startWith(engine);
    await remind(v, 'reminders', 'soon', v.clock.nowMs + 20 * SECOND);
    await remind(v, 'reminders', 'skipped', v.clock.nowMs + DAY);
    v.clock.jumpBy(400 * DAY);
    await remind(v, 'reminders', 'since', v.clock.wallMs() + 5 * SECOND);
    v.vault.start();
    await secondsUntil(v, () => ended.size >= 2);
    expect(Object.fromEntries(ended)).toEqual({ since: 400, soon: 0 });
    v.clock.landedAtMs = undefined;
    await secondsUntil(v, () => ended.has('skipped'));
  });

  it('tokens are refused but not deleted, and one that was issued meanwhile does not outlive the jump', async () => {
    await using v = await startWith(reminders());
    const make = async () =>
      (await v.call('token.create', { policies: ['default'], ttlMs: DAY })).token;
    const use = (token: string) => v.codeOf('token.lookupSelf', {}, { token });
    const before = await make();
    v.clock.jumpBy(400 * DAY);
    const during = await make();
    v.vault.start();
    const untilMs = v.clock.nowMs + 60 * SECOND;
    await secondsUntil(v, () => v.clock.nowMs >= untilMs);
    expect([await use(before), await use(during)]).toEqual(['auth.permission-denied', 'ok']);
    v.clock.jumpBy(0);
    expect([await use(before), await use(during)]).toEqual(['ok', 'auth.permission-denied']);
    v.clock.jumpBy(-400 * DAY);
    expect(await use(before)).toBe('ok');
  });
});

describe('an expired record', () => {
  it('goes to its engine with its path, and only when it is due', async () => {
    const shown: string[] = [];
    const engine = reminders((c, path) => {
      shown.push(`${c.mount.path}: ${path.join('/')}`);
      return c.transact((storage) => storage.delete(c.mount.area(7), path));
    });
    await using v = await startWith(engine);
    await remind(v, 'reminders', 'later', v.clock.nowMs + 3_600 * SECOND);
    await remind(v, 'reminders', 'soon', v.clock.nowMs + 10 * SECOND);
    v.vault.start();
    expect(await secondsUntil(v, () => shown.length > 0)).toBeGreaterThanOrEqual(10);
    expect(shown).toEqual(['reminders: soon']);
    // The engine was notified, and its writes are still on their way to the disk.
    await expectAllEnded(v);
    expect((await v.call('reminders.get', { mount: 'reminders', path: 'soon' }))['text']).toBe('');
  });

  it('is processed however many there are', async () => {
    await using v = await startWith(reminders());
    for (let at = 0; at < 1_100; at++) await remind(v, 'reminders', `${at}`);
    v.vault.start();
    await expectAllEnded(v);
  });

  it('shares a log entry with others that expire at the same time, as long as each is quick', async () => {
    await using v = await startWith(reminders());
    for (let at = 0; at < 1_000; at++) await remind(v, 'reminders', `${at}`);
    const before = v.store.revision;
    v.vault.start();
    await expectAllEnded(v);
    expect(v.store.revision - before).toBeLessThan(100);
  });

  it('shares no log entry with one that cannot be ended', async () => {
    const engine = reminders((c, path) =>
      c.transact((storage) => {
        storage.delete(c.mount.area(7), path);
        if (path[0] === 'stuck') throw new StrongroomError('node.internal', 'It is still in use');
      }),
    );
    await using v = await startWith(engine);
    for (const path of ['a', 'stuck', 'b']) await remind(v, 'reminders', path);
    v.vault.start();
    const textOf = async (path: string) =>
      (await v.call('reminders.get', { mount: 'reminders', path }))['text'];
    await secondsUntil(v, async () => (await textOf('a')) === '' && (await textOf('b')) === '');
    expect(await textOf('stuck')).not.toBe('');
  });

  it('that cannot be ended is retried with growing pauses, and blocks no other', async () => {
    const tries: number[] = [];
    const broken = reminders(() => {
      tries.push(v.clock.nowMs / SECOND);
      return Promise.reject(new StrongroomError('node.internal', 'The database is gone'));
    }, 'broken');
    await using v = await startWith(broken);
    await remind(v, 'broken', 'a');
    const before = await storedTokens(v);
    await v.call('token.create', { ttlMs: SECOND });
    v.vault.start();
    await secondsUntil(v, async () => (await storedTokens(v)) === before);
    await secondsUntil(v, () => tries.length === 6);
    for (const [index, at] of tries.slice(1).entries())
      expect(at - (tries[index] ?? 0)).toBeGreaterThanOrEqual(2 ** index);
  });

  it('that takes forever to end blocks no other', async () => {
    let begun = 0;
    const slow = reminders(() => {
      begun++;
      return new Promise(() => {});
    }, 'slow');
    await using v = await startWith(slow, reminders());
    // More than one query returns, and all of them are due before the others.
    for (let at = 0; at < 1_100; at++) await remind(v, 'slow', `${at}`);
    v.clock.advance(SECOND);
    await remind(v, 'reminders', 'a');
    const before = await storedTokens(v);
    await v.call('token.create', { ttlMs: SECOND });
    v.vault.start();
    const isKept = async () =>
      (await v.call('reminders.get', { mount: 'reminders', path: 'a' }))['text'] !== '';
    await secondsUntil(v, async () => !(await isKept()) && (await storedTokens(v)) === before);
    expect(begun).toBeGreaterThan(0);
    expect(begun).toBeLessThan(10);
  });

  it('is settled once, even if an abandoned attempt continues', async () => {
    let goOn = () => {};
    const isLate = new Promise<void>((resolve) => {
      goOn = resolve;
    });
    let tries = 0;
    const settled: (string | undefined)[] = [];
    const engine = reminders(async (c, path) => {
      if (++tries === 1) await isLate;
      const shown = await c.settle((storage) => {
        storage.delete(c.mount.area(7), path);
        return path[0];
      });
      settled.push(shown);
    });
    await using v = await startWith(engine);
    await remind(v, 'reminders', 'a');
    v.vault.start();
    await secondsUntil(v, () => settled.length === 1);
    goOn();
    await secondsUntil(v, () => settled.length === 2);
    expect(settled).toEqual(['a', undefined]);
  });

  it('is not settled when a request has changed it meanwhile', async () => {
    let tries = 0;
    const engine = reminders(async (c, path) => {
      if (tries === 0) await remind(v, 'reminders', path.join('/'), c.nowMs + 3_600 * SECOND);
      await c.settle((storage) => storage.delete(c.mount.area(7), path));
      tries++;
    });
    await using v = await startWith(engine);
    await v.call('reminders.set', { mount: 'reminders', path: 'a', text: 'old', atMs: 1 });
    v.vault.start();
    await secondsUntil(v, () => tries > 0);
    const left = await v.call('reminders.get', { mount: 'reminders', path: 'a' });
    expect(left['text']).toBe('water the plants');
  });

  it('from the term of another leader is ended by the next', async () => {
    let isBroken = true;
    const engine = reminders((c, path) =>
      isBroken
        ? Promise.reject(new StrongroomError('raft.not-leader', 'Leadership went elsewhere'))
        : c.transact((storage) => storage.delete(c.mount.area(7), path)),
    );
    await using v = await startWith(engine);
    await remind(v, 'reminders', 'a');
    v.vault.start();
    v.clock.advance(SECOND);
    await v.vault.stop();
    isBroken = false;
    v.other.start();
    await expectAllEnded(v);
  });

  it('is found though its deadline had passed long before it was written', async () => {
    await using v = await startWith(reminders());
    v.vault.start();
    for (let second = 0; second < 10; second++) {
      v.clock.advance(SECOND);
      await new Promise((resolve) => setImmediate(resolve));
    }
    await remind(v, 'reminders', 'a', v.clock.nowMs - 3_600 * SECOND);
    await expectAllEnded(v);
  });

  it('waits while the state is being restored, and is ended afterwards', async () => {
    await using v = await startWith(reminders());
    await remind(v, 'reminders', 'a');
    v.set.sealed = true;
    v.vault.start();
    for (let second = 0; second < 3; second++) v.clock.advance(SECOND);
    v.set.sealed = false;
    await expectAllEnded(v);
  });
});
