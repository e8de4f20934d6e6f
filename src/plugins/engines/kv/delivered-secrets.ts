import type { Delivering, MessageOf, ResponseFields } from '../../../vault/index.ts';
import type { getRequest, getResponse } from './messages.ts';
import { states } from './rotation/rotation-records.ts';
import { Secret } from './secret.ts';

/** Tracks which program has received which version of a secret. */
export const deliveredSecrets: Delivering<
  MessageOf<typeof getRequest>,
  ResponseFields<typeof getResponse>
> = {
  engine: 'kv',
  operation: 'kv.get',
  delivered({ path, version }, { data, version: returned }) {
    if (version !== 0 || data === undefined || returned?.version === undefined) return undefined;
    return { path, version: returned.version, createdAtMs: returned.createdAtMs };
  },
  current(storage, mount, path) {
    const record = new Secret(storage, mount, path).record();
    // During a trial of a new value, programs with the previous one are up to date, too.
    const canary = record?.isChanging && states.read({ storage, mount }, path)?.canary;
    const inForce = canary ? canary.formerVersion : record?.currentVersion;
    const version = record?.versions.find((candidate) => candidate.version === inForce);
    return version && { version: version.version, sinceMs: version.createdAtMs };
  },
};
