import { systemClock } from '../../src/lib/index.ts';
import { learnOperations } from '../../src/lib/wire/index.ts';
import type { Deliveries } from '../../src/plugins/features/index.ts';
import type { Features } from '../../src/server/plugins.ts';
import { MainLink } from '../../src/server/workers/main-link.ts';
import { MainPort } from '../../src/server/workers/main-port.ts';
import { ReadLink } from '../../src/server/workers/read-link.ts';
import { workerAccess, workerVault } from '../../src/server/workers/worker-vault.ts';
import { createVault, type RunningVault, type VaultOptions } from '../../src/vault/index.ts';

/**
 * Puts a worker in front of a vault, for the API. Both run in this process and share the store, so that a test keeps its
 * clock and its plug-ins. Requests, refusals, watches and audit records travel between them over the node's own sockets.
 */
export async function behindWorker(
  main: RunningVault,
  options: VaultOptions<Features>,
  { dataDir, deliveries }: { readonly dataDir: string; readonly deliveries: Deliveries },
): Promise<RunningVault> {
  const { backend, log, metrics } = options;
  await learnOperations(main.operations.values());
  const port = await MainPort.open({
    dataDir,
    node: 1,
    vault: main,
    deliveries,
    forwardTo: () => Promise.reject(new Error('This vault has no other nodes')),
    snapshots: {} as never,
    readIndex: () => Promise.resolve(backend.store.revision),
    state: () => ({ ...backend.stateAge(), revision: backend.store.revision }),
    feed() {},
    clock: systemClock,
    log,
  });
  const link = new MainLink({ socket: port.path, clock: systemClock, onLost() {} });
  const own = createVault({
    ...options,
    backend: {
      ...workerAccess(backend.node ?? 0, {
        freshen: (...wanted) => backend.freshen(...wanted),
        stateAge: () => backend.stateAge(),
      }),
      store: backend.store,
      barrier: () => backend.barrier(),
      deliveries,
    },
    sinks: [new ReadLink(port.readPath, () => {})],
  });
  const worker = workerVault(own, link, { isTraced: false, metrics });
  return {
    ...worker,
    start: () => main.start(),
    lead: () => main.lead(),
    makeRootToken: (...how) => main.makeRootToken(...how),
    authorise: (...stream) => main.authorise(...stream),
    ruleUses: main.ruleUses,
    // A node keeps its clients in the main process while answers say what is left of a quota.
    handle: (request) => (main.reportsAllowances() ? main : worker).handle(request),
    allowanceOf: (signal) => main.allowanceOf(signal),
    forget() {
      worker.forget();
      main.forget();
    },
    async stop() {
      await Promise.all([own.stop(), main.stop()]);
      link.channel.close();
      await port[Symbol.asyncDispose]();
    },
  };
}
