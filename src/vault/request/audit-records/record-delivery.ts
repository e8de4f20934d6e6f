import { type Clock, hex, type Random, StrongroomError } from '../../../lib/index.ts';
import type { NamespaceRegistry } from '../../namespaces/namespace-registry.ts';
import type { Delivery } from '../../plugin/hooks/outlet.ts';
import type { Auditor } from './auditor.ts';
import { TouchedSecrets } from './touched-secrets.ts';

const ID_BYTES = 8;
const fields = {
  target: { type: 'string', about: 'Where the value goes' },
  version: { type: 'uint64', about: 'The version of the secret' },
} as const;

interface DeliveryDeps {
  readonly auditor: Auditor;
  readonly namespaces: NamespaceRegistry;
  readonly clock: Clock;
  readonly random: Random;
}

/**
 * Records a delivery like a request without a caller that has read the secret, so that the secret's trail has it.
 * @throws StrongroomError `audit.sink-failed`, `barrier.no-namespace-key`: the value must not be sent.
 */
export async function recordDelivery(
  { auditor, namespaces, clock, random }: DeliveryDeps,
  { operation: name, at, mount, path, sources, ...details }: Delivery,
): Promise<void> {
  const namespace = namespaces.byUuid(mount.area(0).namespace);
  if (namespace === undefined)
    throw new StrongroomError(
      'barrier.no-namespace-key',
      'The namespace of the secret was deleted',
    );
  const touched = new TouchedSecrets();
  touched.add({ mount, path }, 'read');
  for (const source of sources) touched.add({ mount, path: source }, 'read', 'link');
  const audit = auditor.of({
    operation: { name, pathTemplate: '{at}', request: fields, response: {} },
    namespace,
    caller: undefined,
    payload: { at, ...details },
    request: { correlationId: hex(random.bytes(ID_BYTES)), remoteAddress: '', token: undefined },
    nowMs: clock.wallMs(),
    touched,
  });
  await audit.both(undefined);
}
