// Parts of the agent, for code that delivers secrets by other means than files.
export { FollowedChanges } from './agent/changes/followed-changes.ts';
export {
  type AgentConfig,
  type AgentFlags,
  agentLog,
  type ConfigFault,
  logNotices,
  planOf,
  readAgentConfig,
  runAgent,
} from './agent/index.ts';
export { listen } from './agent/proxy/listen.ts';
export { ReadGate } from './agent/reads/read-gate.ts';
export type { ReadingPorts } from './agent/reads/reading.ts';
export { SharedReads } from './agent/reads/shared-reads.ts';
export { SharedResponses } from './agent/reads/shared-responses.ts';
export {
  oldestCopy,
  STALE_CHECK_MS,
  type StaleCopy,
  StaleMonitor,
} from './agent/reads/stale-monitor.ts';
export { Rendering } from './agent/templates/rendering.ts';
export {
  appRole,
  CredentialFile,
  certificateLogin,
  isSameToken,
  type LoginMethod,
  LoginSession,
} from './login/index.ts';
export { endAlike, statusOf } from './program/end-alike.ts';
export { passSignals } from './program/pass-signals.ts';
export {
  type Ending,
  type ProgramOptions,
  SupervisedProgram,
} from './program/supervised-program.ts';
export {
  BARE_LINE_BREAK,
  ConsulTemplate,
  hasBareLineBreak,
  isEnvFile,
  type Known,
  keyOfNeed,
  type Need,
} from './templates/index.ts';
