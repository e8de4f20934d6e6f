import type { Plugin } from '../../plugin/plugin.ts';
import { aiAgentOperations } from './agent-operations.ts';

/** The plug-in `registry.*`, for the programs that act on their own or for people, and their limits. */
export function aiAgentPlugin(): Plugin {
  return {
    kind: 'system',
    type: 'registry',
    about: 'AI agents: programs that act on their own or for people, within a ceiling.',
    forms: { putAgentByName: { title: 'AI agent', section: 'Integrations' } },
    actions: ['release'],
    operations: aiAgentOperations(),
    errors: { 'registry.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' } },
  };
}
