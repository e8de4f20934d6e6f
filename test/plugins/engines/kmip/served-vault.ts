import { onTestFinished, vi } from 'vitest';
import { ConnectionGate } from '../../../../src/api/index.ts';
import { SystemRandom } from '../../../../src/lib/index.ts';
import { type Logger, quietLogger, quietMetrics } from '../../../../src/lib/telemetry/index.ts';
import type { RequestOf } from '../../../../src/lib/wire/index.ts';
import { kmipEngine } from '../../../../src/plugins/engines/index.ts';
import { KmipPort } from '../../../../src/plugins/engines/kmip/port/kmip-port.ts';
import { startVault, type VaultFixture } from '../../../harness/vault.ts';
import { WireClient } from './wire-client.ts';

export const mount = 'kmip';
export const inRole = { mount, scope: 'db', role: 'app' };

/** A vault with a KMIP port, and a connected client that may do everything in the scope "db". */
export async function servedVault({
  namespace = '',
  sealWrap = false,
  config = { tlsCaKeyBits: 256, defaultTlsClientKeyBits: 256 },
  mounted,
}: {
  /** A vault that already has the mount. */
  mounted?: VaultFixture;
  namespace?: string;
  sealWrap?: boolean;
  config?: RequestOf<'kmip.putConfig'>;
} = {}) {
  const v = mounted ?? (await startVault({ plugins: [kmipEngine()] }));
  if (!mounted) onTestFinished(async () => await v[Symbol.asyncDispose]());
  // TLS checks certificates by the machine's clock.
  if (!mounted) v.clock.nowMs = Date.now();
  if (namespace !== '') await v.call('namespace.create', { path: namespace });
  if (!mounted)
    await v.call('namespace.mount', { path: mount, type: 'kmip', sealWrap }, { namespace });
  await v.call('kmip.putConfig', { mount, ...config }, { namespace });
  const deps = {
    vault: v.vault,
    core: v.other.features.core,
    clock: v.clock,
    random: new SystemRandom(),
    log: { ...quietLogger, warn: vi.fn<Logger['warn']>() },
    metrics: quietMetrics,
  };
  const ports: KmipPort[] = [];
  const listen = (listener: string) => {
    const gate = new ConnectionGate(
      'kmip',
      { connectionsMax: 8, addressConnectionsMax: 8, greetingMsMax: 10_000 },
      deps,
    );
    const port = new KmipPort(
      { listen: '127.0.0.1:0', namespace, mount, listener, hosts: [] },
      { ...deps, gate },
    );
    onTestFinished(async () => {
      const stopped = port[Symbol.asyncDispose]();
      v.clock.advance(3_000);
      await stopped;
    });
    ports.push(port);
    return port.listen();
  };
  const address = await listen('');
  const enrol = async (scope: string) => {
    await v.call('kmip.putScope', { mount, scope }, { namespace });
    await v.call('kmip.putRole', { ...inRole, scope, operationAll: true }, { namespace });
    const credential = await v.call('kmip.generateCredential', { ...inRole, scope }, { namespace });
    return { credential, client: await WireClient.open(address, credential) };
  };
  const first = await enrol('db');
  // The server has finished the handshake once it responds.
  await first.client.call('query');
  return { v, address, listen, enrol, ports, log: deps.log, ...first };
}
