import { SystemRandom, systemClock } from '../../src/lib/index.ts';
import {
  createCertificateRequest,
  createClusterCa,
  hostNamesOf,
  issueNodeCertificate,
} from '../../src/server/cluster/certificates/index.ts';

export interface TestIdentity {
  readonly ca: string;
  readonly certificate: string;
  readonly privateKey: string;
}

export const testClusterId = '0123456789abcdef0123456789abcdef';

/** Node 1's certificate for localhost and 127.0.0.1, or for other hosts, with its authority. */
export async function testIdentity(
  addresses: readonly string[] = ['localhost:1', '127.0.0.1:1'],
): Promise<TestIdentity> {
  const clusterId = testClusterId;
  const tools = { clock: systemClock, random: new SystemRandom() };
  const ca = await createClusterCa({ clusterId, ...tools });
  const request = await createCertificateRequest({ name: 'node-1' });
  const certificate = await issueNodeCertificate(ca, {
    csrPem: request.csrPem,
    clusterId,
    node: 1,
    ...hostNamesOf(addresses),
    ...tools,
  });
  return { ca: ca.certificatePem, certificate, privateKey: request.privateKeyPem };
}
