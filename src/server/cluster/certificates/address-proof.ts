import { createSecureContext, TLSSocket } from 'node:tls';
import { type Cancellation, TcpPort } from '../../../lib/index.ts';
import { chainOf } from './pinned-ca.ts';
import { selfSigned } from './self-signed.ts';

const HANDSHAKE_MS = 10_000;
const COMMON_NAME = 'Strongroom node that joins';

/**
 * Listens at a node's addresses before it has a certificate, so that the issuer can connect there and recognize the
 * node by its key. No data is exchanged.
 *
 * @param listen `host:port` for each address, and what the node will use it for
 * @throws StrongroomError `node.address-unavailable`. No port stays open then.
 */
export async function openAddressProof(
  privateKeyPem: string,
  listen: readonly { readonly address: string; readonly purpose: string }[],
): Promise<Disposable> {
  const context = createSecureContext({
    key: privateKeyPem,
    cert: await selfSigned(privateKeyPem, COMMON_NAME),
    minVersion: 'TLSv1.3',
  });
  const opened = await Promise.allSettled(
    listen.map(({ address, purpose }) =>
      TcpPort.open(address, purpose, (socket) => {
        const secure = new TLSSocket(socket, { isServer: true, secureContext: context });
        secure.setTimeout(HANDSHAKE_MS, () => secure.destroy());
        secure.on('error', () => secure.destroy());
      }),
    ),
  );
  const ports = opened.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
  const close = () => {
    for (const port of ports) port[Symbol.dispose]();
  };
  const failed = opened.find((result) => result.status === 'rejected');
  if (failed === undefined) return { [Symbol.dispose]: close };
  close();
  throw failed.reason;
}

/** Whether the listener at `address` says that it is such a proof. Nothing verifies this. */
export async function isAddressProofAt(address: string, signal: Cancellation): Promise<boolean> {
  const [leaf] = await chainOf(address, signal).catch(() => []);
  return leaf?.subject === `CN=${COMMON_NAME}`;
}
