import { parseAddress } from '../../../src/client/address.ts';
import type { ResponseOf, StrongroomClient } from '../../../src/client/index.ts';
import { hasCode, StrongroomError } from '../../../src/lib/index.ts';
import type { VaultClient } from '../environment.ts';
import { callOnly } from '../instruments.ts';
import { missingRule } from './token-policy.ts';

type Member = ResponseOf<'cluster.status'>['members'][number];

const SCRAPE_MS = 5_000;

/**
 * Returns a function that calls one member at `address`. Nodes of 0b370333e and earlier lack `cluster.statusMetrics`,
 * so their metrics come from `sys/metrics`, or else from their metrics port.
 * Its calls throw StrongroomError `auth.permission-denied` if neither works.
 */
export function nodeCalls(
  admin: StrongroomClient,
  member: Member,
  address: string,
): VaultClient['call'] {
  const call = callOnly(async () => admin, address);
  // Stored, because each refusal would be a record in the audit log.
  let usesPort = false;
  const metrics = async () => {
    if (usesPort) return scrape(member);
    try {
      return await call('cluster.statusMetrics', {});
    } catch (error) {
      if (!hasCode(error, 'request.unknown-operation')) throw error;
    }
    try {
      return await call('cluster.metrics', {});
    } catch (error) {
      if (!hasCode(error, 'auth.permission-denied')) throw error;
    }
    const scraped = await scrape(member).catch((cause: unknown) => {
      const why = `it runs an earlier release, has no metrics port within reach, and ${missingRule('sys/metrics')}`;
      throw new StrongroomError('auth.permission-denied', why, { cause });
    });
    usesPort = true;
    return scraped;
  };
  return (operation, payload) =>
    operation === 'cluster.statusMetrics'
      ? (metrics() as Promise<ResponseOf<typeof operation>>)
      : call(operation, payload);
}

async function scrape({ name, apiAddress, metricsAddress }: Member) {
  const port = /:\d+$/.exec(metricsAddress)?.[0];
  if (port === undefined) throw new Error(`${name} has no metrics port`);
  // The host is that of the API, because a node may advertise its metrics on its own loopback.
  const url = `http://${parseAddress(apiAddress).target.replace(/:\d+$/, port)}/metrics`;
  const response = await fetch(url, { redirect: 'error', signal: AbortSignal.timeout(SCRAPE_MS) });
  const text = await response.text();
  if (!/^strongroom_/m.test(text)) throw new Error(`${url} has no metrics of ${name}`);
  return { text };
}
