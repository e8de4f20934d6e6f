import { Setting } from './setting.ts';

/** The version of Vault that the cluster reports. Absent in a cluster of an earlier release, until an operator sets it. */
export const reportedVersion = new Setting<{ readonly version: string }>('vault-version');
