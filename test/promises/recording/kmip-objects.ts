import { item } from '../../../src/plugins/engines/kmip/protocol/ttlv.ts';
import {
  creation,
  type Step as KmipRequest,
  named,
  reason,
  secretRegistration,
  uid,
  WireClient,
} from '../../plugins/engines/kmip/wire-client.ts';
import { KMIP_PORT, type RecordedNode } from './recorded-node.ts';

/** TLS checks a client's certificate by the real time, so it must outlast the recording. */
const TTL_MS = 99 * 365 * 86_400_000;

/** Opens the node's KMIP port, and stores through it an active key, a compromised one and a secret. */
export async function storeKmipObjects(node: RecordedNode): Promise<void> {
  const { mount, listener } = KMIP_PORT;
  const ca = 'lasting';
  const role = { mount, scope: 'disks', role: 'array' };
  const settings = { operationAll: true, tlsClientKeyBits: 256, tlsClientTtlMs: TTL_MS };
  for (const [call, request] of [
    ['namespace.mount', { path: mount, type: 'kmip' }],
    ['kmip.generateCa', { mount, name: ca, keyType: 'ec', keyBits: 256, ttlMs: TTL_MS }],
    ['kmip.putListener', { mount, name: listener, ca, address: '127.0.0.1:5696' }],
    ['kmip.putScope', { mount, scope: role.scope }],
    ['kmip.putRole', { ...role, ca, ...settings }],
  ] as const)
    await node.must({ call, request });
  const keep = { kmipCertificate: 'certificate', kmipKey: 'privateKey' };
  await node.must({ call: 'kmip.generateCredential', request: role, keep });
  await node.process.stop();
  await node.start();
  await node.untilUnsealed();

  using client = await connectTo(node);
  const active = await must(client, creation(named('active')));
  await must(client, ['activate', uid(active.id)]);
  const compromised = await must(client, creation(named('compromised')));
  await must(client, ['revoke', uid(compromised.id), reason(2)]);
  await must(client, secretRegistration(Buffer.from('a passphrase')));
}

/** Reads all objects over KMIP, with the certificate from the recording. @returns their names, states and bytes by id. */
export async function readKmipObjects(node: RecordedNode): Promise<Record<string, string>> {
  using client = await connectTo(node);
  const objects: Record<string, string> = {};
  for (const id of (await must(client, ['locate'])).ids) {
    const { bytes } = await must(client, ['get', uid(id)]);
    const name = item('AttributeName', 'text', 'Name');
    const { all } = await must(client, ['getAttributes', uid(id), name]);
    const material = Buffer.from(bytes('KeyMaterial')).toString('hex');
    objects[id] = [...(all('NameValue') as string[]), await client.stateOf(id), material].join(' ');
  }
  return objects;
}

function connectTo({ process, kept }: RecordedNode): Promise<WireClient> {
  const certificate = kept.get('kmipCertificate') ?? '';
  const privateKey = kept.get('kmipKey') ?? '';
  return WireClient.open(
    process.config.kmip?.listen ?? '',
    { certificate, privateKey, caChain: [] },
    // The node dates its own certificate by the time of the recording.
    { rejectUnauthorized: false },
  );
}

async function must(client: WireClient, request: KmipRequest) {
  const response = await client.call(...request);
  if (response.outcome !== 'ok') throw new Error(`KMIP ${request[0]} failed: ${response.message}`);
  return response;
}
