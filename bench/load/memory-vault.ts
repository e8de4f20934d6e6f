import { join } from 'node:path';
import { addNamespaceKey, createBarrier, loadSodium, newKeyring } from '../../src/barrier/index.ts';
import { SystemRandom, systemClock } from '../../src/lib/index.ts';
import { quietLogger, quietMetrics } from '../../src/lib/telemetry/index.ts';
import { openFileSink } from '../../src/plugins/audit-sinks/index.ts';
import { KeyedDigest } from '../../src/server/audit/keyed-digest.ts';
import type { Tracing } from '../../src/server/monitoring/tracing.ts';
import { features } from '../../src/server/plugins.ts';
import {
  createVault,
  type Plugin,
  ROOT_NAMESPACE,
  type RunningVault,
  type VaultBackend,
} from '../../src/vault/index.ts';
import { MemoryBackend } from './memory-backend.ts';

interface MemoryVault extends AsyncDisposable {
  readonly vault: RunningVault;
  readonly rootToken: string;
}

/** Wrappers copy a backend's own properties, so it must be a plain object. */
function withoutClass(backend: MemoryBackend): VaultBackend {
  return {
    store: backend.store,
    stateAge: () => backend.stateAge(),
    namespaceKeys: backend.namespaceKeys,
    barrier: () => backend.barrier(),
    isLeader: () => backend.isLeader(),
    commit: (transaction) => backend.commit(transaction),
    freshen: () => backend.freshen(),
    forward: () => backend.forward(),
  };
}

/** A vault whose state is in memory, with an audit log in `folder`. It measures the cost of a request above Raft. */
export async function startMemoryVault(
  folder: string,
  engines: readonly Plugin[],
  tracing?: Tracing,
): Promise<MemoryVault> {
  await loadSodium();
  const random = new SystemRandom();
  using empty = newKeyring(random);
  const keyring = addNamespaceKey(empty, ROOT_NAMESPACE, random);
  const sealWrapKey = random.bytes(32);
  const barrier = createBarrier({ keyring, random, sealWrapKey: () => sealWrapKey });
  const digest = new KeyedDigest(random.bytes(32));
  const parts = { clock: systemClock, log: quietLogger, metrics: quietMetrics };
  const sink = await openFileSink({ ...parts, path: join(folder, 'audit.log'), name: 'file' });
  const none = () => Promise.reject(new Error('This bench asks for no such thing'));
  const backend = new MemoryBackend(barrier);
  const own = createVault({
    ...parts,
    random,
    backend: tracing?.backend(withoutClass(backend)) ?? backend,
    seal: new Proxy({} as never, { get: () => none }),
    cluster: new Proxy({} as never, { get: () => none }),
    recovery: new Proxy({} as never, { get: () => none }),
    audit: {
      list: none,
      hash: none,
      heads: none,
      search: none,
      hashOf: (value) => `hmac-sha256:${digest.hex(value)}`,
    },
    sinks: [sink],
    ...(tracing === undefined ? {} : { traceAudit: tracing.audit }),
    engines,
    features,
  });
  const vault = tracing?.vault(own) ?? own;
  const { rootToken } = await vault.bootstrap();
  return {
    vault,
    rootToken,
    async [Symbol.asyncDispose]() {
      await vault.stop();
      await sink.close();
      digest[Symbol.dispose]();
      barrier[Symbol.dispose]();
      keyring[Symbol.dispose]();
    },
  };
}
