import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { claimsIn } from '../../../formats/claims/index.ts';
import { savedLines } from '../../../lib/index.ts';
import type { AgentConfig } from '../config/agent-config.ts';
import { AgentCache, type AgentCacheOptions } from './agent-cache.ts';

/** @throws StrongroomError `config.invalid` if the cache can't be used and the agent has to end. */
export async function openAgentCache(
  { connection, login, persist }: AgentConfig,
  ports: Omit<AgentCacheOptions, 'config' | 'owner'>,
): Promise<AgentCache | undefined> {
  if (persist === undefined || login === undefined) return undefined;
  const { method } = login;
  return await AgentCache.open({
    ...ports,
    config: persist,
    owner: async () => [
      connection.addresses,
      connection.namespace ?? '',
      [method.type, ...((await method.account?.()) ?? [])],
      persist.accountFile === undefined ? '' : accountIn(persist.accountFile),
    ],
  });
}

/** Identifies the service account, because Kubernetes replaces the token of a running pod. */
function accountIn(path: string): string {
  const token = savedLines(readFileSync(path)).trim();
  const subject = claimsIn(token)?.['sub'];
  // A file that is not a JWT is identified by its text.
  return typeof subject === 'string' ? subject : createHash('sha256').update(token).digest('hex');
}
