import type { Operation } from '../../src/vault/index.ts';
import { type Group, upperFirst } from './collect.ts';
import { callOf } from './proto-file.ts';

/** Libraries allow five attempts. Together, their pauses outlast an election. */
const retryPolicy = {
  maxAttempts: 5,
  initialBackoff: '0.5s',
  maxBackoff: '8s',
  backoffMultiplier: 3,
  // Nodes stop the retries of a lasting failure (`grpcPushbackMs`).
  retryableStatusCodes: ['UNAVAILABLE', 'ABORTED', 'RESOURCE_EXHAUSTED'],
};

/**
 * The gRPC service configs (gRFC A6), by file. There are two, because a library cannot know whether its caller sends
 * request ids, without which a retry would repeat a write.
 */
export function serviceConfigs(groups: readonly Group[]): readonly (readonly [string, string])[] {
  const namesOf = (isRetried: (operation: Operation) => boolean) =>
    groups.flatMap(({ name, operations }) =>
      operations
        .filter((operation) => operation.streams === undefined && isRetried(operation))
        .map((operation) => ({
          service: `strongroom.v1.${upperFirst(name)}Service`,
          method: callOf(operation),
        })),
    );
  const reads = { retryPolicy, name: namesOf(({ repeat }) => repeat === 'always') };
  // Changes to a node are left out, because their retry might reach another one.
  const name = namesOf(({ repeat, run }) => repeat === 'by-id' && run.kind !== 'node');
  // Nodes rely on this timeout (`LIBRARY_RETRY_MS`).
  const writes = { retryPolicy, timeout: '30s', name };
  return [
    ['proto/service-config.json', configText([reads])],
    ['proto/service-config-with-request-ids.json', configText([reads, writes])],
  ];
}

function configText(methodConfig: readonly object[]): string {
  const config = {
    // A client stays with one node, because that is where it is sure to read its own writes.
    loadBalancingConfig: [{ pick_first: {} }],
    healthCheckConfig: { serviceName: '' },
    methodConfig,
  };
  const text = JSON.stringify(config, undefined, 2);
  return `${text.replace(/\{\s+("service": \S+)\s+("method": \S+)\s+\}/g, '{ $1 $2 }')}\n`;
}
