import { assert, expect } from 'vitest';
import { SEALED_SPACE } from '../../../src/barrier/index.ts';
import { quietLogger } from '../../../src/lib/telemetry/index.ts';
import { tryToCarry } from '../../../src/server/backups/restore/compare-states.ts';
import { plugins } from '../../../src/server/plugins.ts';
import {
  type CompareOptions,
  type Difference,
  Exceptions,
  type HsmKeys,
  keepToken,
  RestoreReport,
  reportRemainder,
  type Sight,
  stateMounts,
} from '../../../src/vault/index.ts';
import { storageOf } from '../../../src/vault/storage/storage-of.ts';
import type { SoundView } from '../../../src/vault/storage/storage-view.ts';
import { startHttpVault } from '../../api/http/http-vault.ts';
import type { Json } from '../../harness/everything/vault-api.ts';
import type { VaultFixture } from '../../harness/vault.ts';

const EVERYTHING = { start: Uint8Array.of(0), end: Uint8Array.of(0xff) };
const { signal } = new AbortController();

/** Sets a vault back to saved records, and compares it with the state that this has replaced. */
export function twoStates(v: VaultFixture) {
  const storage = storageOf(v.backend);
  const { goingBack } = v.vault;
  const transact = v.vault.restores.transact(signal);
  const records = async () => {
    using view = v.store.view();
    return await view.range({ ...EVERYTHING, limit: 10_000, deadlines: true });
  };
  let saved: Awaited<ReturnType<typeof records>> = [];
  let replaced: SoundView | undefined;
  let previous = saved;
  let revivedUpTo = 0;
  let restoredAt = 0;
  let isStarted = false;

  async function compare(
    options: Partial<CompareOptions>,
    each: (difference: Difference) => unknown,
  ) {
    assert(replaced !== undefined);
    using view = storage.view();
    const all = {
      nowMs: v.clock.nowMs,
      deletesNamespaces: true,
      sourceKnows: (revision: number) => revision <= restoredAt,
      isRevived: (revision: number) => revision <= revivedUpTo,
      ...options,
    };
    const lines: string[] = [];
    for await (const difference of goingBack.differences(replaced, view, all)) {
      await each(difference);
      const { meaning, what, renamedTo, isAutomatic } = difference;
      if (!isAutomatic)
        lines.push(`${meaning}: ${what}${renamedTo === undefined ? '' : ` as ${renamedTo}`}`);
    }
    return lines.sort();
  }

  async function passwords() {
    using view = storage.view();
    const found = [];
    for await (const mount of stateMounts(view))
      for await (const password of goingBack.passwords(view, mount)) found.push(password);
    return found;
  }

  async function replaceWith(state: typeof saved) {
    previous = await records();
    replaced?.[Symbol.dispose]();
    replaced = storage.view();
    const puts = state.map(({ key, value, expiresAtMs }) => ({
      kind: 'put' as const,
      key,
      value,
      ...(expiresAtMs && { expiresAtMs }),
    }));
    await v.backend.commit(
      { reads: [], rangeReads: [], writes: [{ kind: 'delete-range', ...EVERYTHING }, ...puts] },
      signal,
    );
    restoredAt = v.store.revision;
  }

  async function carryExcept(paths: readonly string[], into = { transact }) {
    const exceptions = new Exceptions(paths);
    const excepted: string[] = [];
    await compare({}, async (one) => {
      if (await exceptions.covers(one, into)) excepted.push(one.what);
      else await one.carry?.(into);
    });
    return { excepted, warnings: exceptions.warnings(true) };
  }

  return {
    transact,
    compare,
    records,
    async mountAt(path: string) {
      using view = storage.view();
      for await (const { mount } of stateMounts(view)) if (mount.path === path) return mount;
      throw new Error(`Nothing is mounted at ${path}`);
    },
    async save() {
      saved = await records();
    },
    async restore() {
      revivedUpTo = 0;
      await replaceWith(saved);
    },
    async takeBack() {
      revivedUpTo = restoredAt;
      await replaceWith(previous);
      // The restored state never had the newer records, and these revisions cannot tell them from older ones.
      restoredAt = 0;
    },
    /** The report of all that still differs. */
    async remainder(sight: Sight = () => true) {
      assert(replaced !== undefined);
      using target = storage.view();
      const report = new RestoreReport(sight);
      const options = { nowMs: v.clock.nowMs, deletesNamespaces: true };
      await reportRemainder(goingBack, report, { source: replaced, target }, options);
      return report.groups();
    },
    /** Adds the token of a restore's caller to the restored state. */
    keepToken(hash = '') {
      const barrier = v.barrier();
      assert(replaced !== undefined && barrier !== undefined);
      const staged = { store: v.store, barrier, transact };
      return keepToken({ goingBack, clock: v.clock }, hash, replaced, staged);
    },
    /** All records of the vault, decrypted. */
    async plaintext() {
      using view = storage.view();
      const locations = (await records())
        .filter(({ key }) => key[0] === SEALED_SPACE)
        .flatMap(({ key }) => view.sealed?.barrier.openLocation(key) ?? []);
      return new Map(
        locations.map((at) => [JSON.stringify(at), String(view.get(at, at.path)?.join())]),
      );
    },
    differences: (options: Partial<CompareOptions> = {}) => compare(options, () => {}),
    /** Carries each difference twice, and requires that the second time writes nothing. */
    carry: (options: Partial<CompareOptions> = {}) =>
      compare(options, async ({ carry, what }) => {
        await carry?.({ transact });
        await carry?.({
          async transact(run) {
            using again = storage.transaction();
            const result = await run(again);
            expect([what, again.toTransaction().writes]).toEqual([what, []]);
            return result;
          },
        });
      }),
    /** Carries what it can, as the command does. @returns the report's lines on the rest. */
    async tryToCarry(before?: (difference: Difference) => unknown) {
      const report = new RestoreReport(() => true);
      await compare({}, async (one) => {
        await before?.(one);
        if (!(await tryToCarry(one, { transact }, quietLogger))) report.add(one);
      });
      return report.groups().flatMap(({ items }) => items.map(({ what }) => what));
    },
    /** Carries with exceptions. @returns the differences that they have let go back, and the warnings. */
    carryExcept: (...paths: readonly string[]) => carryExcept(paths),
    /** Carries with exceptions, but is interrupted after each write. It yields before each repeat. */
    async *interruptions(...paths: readonly string[]) {
      const interruption = new Error('interrupted');
      const interrupted: typeof transact = async (run) => {
        const before = v.store.revision;
        const result = await transact(run);
        if (v.store.revision > before) throw interruption;
        return result;
      };
      for (;;)
        try {
          await carryExcept(paths, { transact: interrupted });
          return;
        } catch (error) {
          if (error !== interruption) throw error;
          yield;
        }
    },
    /** The paths of the stored passwords that their servers refuse. */
    async refused() {
      const paths: string[] = [];
      for (const { works, mount, path } of await passwords()) {
        const c = {
          mount,
          namespace: mount.area(0).namespace,
          nowMs: v.clock.nowMs,
          signal,
          log: quietLogger,
          transact,
          recordDelivery: async () => {},
        };
        if ((await works?.(c)) === false) paths.push(path);
      }
      return paths.sort();
    },
    /** Lets background jobs run until something is true. */
    async until(isSo: () => Promise<boolean>) {
      if (!isStarted) v.vault.start();
      isStarted = true;
      const step = () => {
        v.clock.advance(1000);
        return isSo();
      };
      await expect.poll(step).toBe(true);
    },
    [Symbol.dispose]: () => replaced?.[Symbol.dispose](),
  };
}

export type Rewindable = Awaited<ReturnType<typeof rewindableVault>>;

/** A vault with every plug-in. @param mounts types, each of which is mounted under its name. */
export function rewindableVault(...mounts: readonly string[]) {
  return rewindableWith(undefined, mounts);
}

export async function rewindableWith(hsms: HsmKeys | undefined, mounts: readonly string[]) {
  const http = await startHttpVault(
    plugins(undefined, false, hsms).filter(({ type }) => type !== 'kv'),
  );
  http.vault.clock.nowMs = Date.now();
  const states = twoStates(http.vault);
  const send: typeof http.ask = (line, ...rest) => http.ask(line.replace(' ', ' /v1/'), ...rest);
  const ask = async (...request: Parameters<typeof send>): Promise<Json> => {
    const { status, text, json } = await send(...request);
    if (status >= 300) throw new Error(`${request[0]}: ${status} ${text}`);
    return json?.auth ?? { lease_id: json?.lease_id, ...json?.data };
  };
  for (const path of mounts)
    await ask(`POST sys/${path.startsWith('auth/') ? '' : 'mounts/'}${path}`, {
      type: path.split('/').at(-1),
    });
  return {
    ...states,
    fixture: http.vault,
    send,
    ask,
    write: (path: string, body: object = {}) => ask(`POST ${path}`, body),
    async [Symbol.asyncDispose]() {
      states[Symbol.dispose]();
      await http[Symbol.asyncDispose]();
    },
  };
}
