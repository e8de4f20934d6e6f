import { systemClock } from '../../../lib/index.ts';
import type { Plugin } from '../../../vault/index.ts';
import type { CloudEngineOptions } from '../cloud-engine-options.ts';
import { forLeases, mountSetup, recordKinds } from '../record-kinds.ts';
import { configOperations, kinds } from './config.ts';
import { roleOperations } from './roles.ts';
import { type GithubDeps, issueToken, tokenLease } from './tokens.ts';

/** Issues tokens of a GitHub App. */
export function githubEngine({ clock = systemClock }: CloudEngineOptions = {}): Plugin {
  const deps: GithubDeps = { clock };
  return {
    kind: 'secrets',
    type: 'github',
    about: 'Short-lived tokens for repositories on GitHub.',
    forms: { issue: { title: 'Get credentials', of: 'putRole' } },
    records: recordKinds(kinds, { role: mountSetup, config: forLeases, token: forLeases }),
    errors: { 'github.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' } },
    leases: { token: tokenLease(deps) },
    actions: ['issue'],
    operations: [...configOperations(), ...roleOperations(), issueToken(deps)],
  };
}
