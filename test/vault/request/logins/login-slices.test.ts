import { expect, it } from 'vitest';
import { nextSlice } from '../../../../src/lib/index.ts';
import { defineOperation } from '../../../../src/vault/index.ts';
import type { ListedPage } from '../../../../src/vault/storage/storage.ts';
import { riddle } from '../../../harness/riddle.ts';
import { startVault } from '../../../harness/vault.ts';

/** So many that a list also pauses between two names of one read, when no slice passes while the disk works. */
const ROLES = 800;
const NAMES_BEFORE_PAUSES = 48;
const BACKGROUND_SLICES = 100;

/** Keeps background work waiting during a list. @returns the most slices of it that a pause of the list overtook. */
async function overtakenBy(list: (page: ListedPage) => Promise<unknown>): Promise<number> {
  // The transaction has repeated the proof's list, whose background work is still waiting.
  await nextSlice();
  let waiting = 0;
  let names = 0;
  let most = 0;
  const isShown = () => {
    if (++names > NAMES_BEFORE_PAUSES && waiting < BACKGROUND_SLICES)
      most = Math.max(most, waiting);
    for (; waiting < BACKGROUND_SLICES; waiting++) void nextSlice().then(() => waiting--);
    return true;
  };
  await list({ limit: ROLES, isShown });
  await nextSlice();
  return most;
}

it("a login lists its roles in its tenant's turn, and not behind all background work", async () => {
  const overtaken: number[] = [];
  const declared = {
    summary: 'Uses the roles',
    capability: 'update',
    auth: 'riddle',
    request: { mount: { type: 'string', about: 'Its name' } },
    response: {},
  } as const;
  const fill = defineOperation({
    ...declared,
    name: 'riddle.fill',
    pathTemplate: 'auth/{mount}/fill',
    run: {
      kind: 'write',
      handle({ storage, mount }) {
        for (let at = 0; at < ROLES; at++) storage.put(mount.area(1), [`r${at}`], Uint8Array.of(1));
        return {};
      },
    },
  });
  const login = defineOperation({
    ...declared,
    name: 'riddle.login',
    pathTemplate: 'auth/{mount}/login',
    run: {
      kind: 'login',
      async prove({ storage, mount }) {
        overtaken.push(await overtakenBy((page) => storage.list(mount.area(1), [], page)));
        return async (c) => {
          overtaken.push(await overtakenBy((page) => c.storage.list(mount.area(1), [], page)));
          return {};
        };
      },
    },
  });
  await using v = await startVault({ plugins: [{ ...riddle(), operations: [fill, login] }] });
  await v.call('namespace.enableAuth', { path: 'gate', type: 'riddle' });
  await v.call('riddle.fill', { mount: 'gate' });
  await v.call('riddle.login', { mount: 'gate' }, { token: undefined });
  expect(overtaken).toHaveLength(2);
  expect(Math.min(...overtaken)).toBeGreaterThan(BACKGROUND_SLICES / 2);
});
