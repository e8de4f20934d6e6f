// The long procedures of `strongroom vault`. Rows name them with `onDemand`.
export { generateAgentConfig } from './agent-config.ts';
export { generateRoot, rekey } from './key-attempts.ts';
export { login } from './login.ts';
export { listAuditDevices, listAuthMethods, listEngines } from './mount-list.ts';
export { autopilotConfig, autopilotState, keyStatus, rotateKey, usage } from './operator.ts';
export { issue, listIntermediates, reissue, verifySign } from './pki.ts';
export { checkHealth } from './pki-health.ts';
export { ssh } from './ssh.ts';
export { importKey, importVersion } from './transit.ts';
