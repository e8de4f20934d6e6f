import type { Clock } from '../../../lib/index.ts';
import type { Login, LoginMemory } from '../../login/index.ts';
import { type AgentCache, YEAR_MS } from './agent-cache.ts';

interface CachedLogin {
  readonly login: Login;
  readonly endsAtMs: number | undefined;
}

/**
 * Stores the agent's token for the next agent, even after the token has expired. While the vault is unavailable, copies
 * are found by the token that they were read with.
 */
export function cachedLogin(cache: AgentCache, clock: Clock): LoginMemory {
  const stored = cache.take('login', '')?.value as CachedLogin | undefined;
  return {
    previous: stored && { ...stored.login, ttlMs: leftMs(stored, clock) },
    store(login) {
      // A wrapped token belongs to another program.
      if (login.token === '') return;
      const endsAtMs = login.ttlMs === Infinity ? undefined : clock.wallMs() + login.ttlMs;
      const value: CachedLogin = { login, endsAtMs };
      cache.store('login', '', value, { lifeMs: YEAR_MS });
    },
    forget: () => cache.drop('login', ''),
  };
}

function leftMs({ endsAtMs }: CachedLogin, clock: Clock): number {
  return endsAtMs === undefined ? Infinity : Math.max(0, endsAtMs - clock.wallMs());
}
