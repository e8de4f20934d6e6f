import { vi } from 'vitest';
import { plugins } from '../../../src/server/plugins.ts';
import type { VaultFixture } from '../../harness/vault.ts';

export const DAY_MS = 86_400_000;
export const DENIED = 'auth.permission-denied';

export const allow = (path: string, ...capabilities: string[]) =>
  `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }\n`;

export const pluginsOf = (...types: string[]) =>
  plugins().filter(({ type }) => types.includes(type));

export async function waitingPaths(v: VaultFixture, token = v.rootToken): Promise<string[]> {
  return (await v.call('deleted.list', {}, { token })).items.map(({ path }) => path).sort();
}

/** Lets the leader's jobs run until the check passes. */
export function afterJobs(v: VaultFixture, check: () => unknown): Promise<void> {
  v.vault.start();
  return vi.waitFor(async () => {
    v.clock.advance(5_000);
    await check();
  });
}
