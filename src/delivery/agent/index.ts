export { runAgent } from './agent.ts';
export { agentLog } from './agent-log.ts';
export { planOf } from './check-agent.ts';
export type { AgentConfig } from './config/agent-config.ts';
export type { ConfigFault } from './config/config-block.ts';
export type { AgentFlags } from './config/connection-config.ts';
export { readAgentConfig } from './config/read-config.ts';
export { logNotices } from './log-notices.ts';
