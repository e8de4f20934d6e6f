import { z } from 'zod';
import type { Cluster, VaultClient } from '../environments/environment.ts';
import { TROUBLED_MOUNT } from '../environments/fault-controls.ts';
import { pluginGone, pluginTroubled } from '../evidence/services.ts';
import { control, defineFault, repeatUntilSeen } from './fault.ts';

const CALL_MS = 1_000;

const ofPlugin = {
  danger: 'disruptive' as const,
  lasting: true,
  needs: () => ['plugin.program'] as const,
};

export const pluginFault = defineFault({
  ...ofPlugin,
  name: 'plugin-fault',
  summary:
    'lets the external plug-in of one mount crash, hang in three requests, or flood its node',
  targets: 'none',
  parameters: z.strictObject({ is: z.enum(['crash', 'hang', 'flood']) }),
  evidence: pluginTroubled,
  async inject(injection) {
    const { cluster, parameters, undo } = injection;
    // A flood never ends by itself. After the other faults, the node has to restart the plug-in.
    if (parameters.is === 'flood')
      undo('reload the plug-in', () =>
        attempt(cluster, (client) =>
          client.call('namespace.reloadPlugins', { mounts: [TROUBLED_MOUNT] }),
        ),
      );
    const requests = Array.from({ length: parameters.is === 'hang' ? 3 : 1 });
    await repeatUntilSeen(injection, () =>
      Promise.all(requests.map(() => provoke(cluster, parameters.is))),
    );
  },
});

export const pluginMissing = defineFault({
  ...ofPlugin,
  name: 'plugin-missing',
  summary: 'removes the file of an external plug-in from nodes, and lets its process crash',
  targets: 'nodes',
  parameters: z.strictObject({}),
  evidence: pluginGone,
  async inject(injection) {
    const { cluster, nodes, undo } = injection;
    const plugins = control(cluster, 'plugins');
    for (const node of nodes) {
      undo('put the file back', () => plugins.install(node));
      await plugins.remove(node);
    }
    await repeatUntilSeen(injection, () => provoke(cluster, 'crash'));
  },
});

function provoke(cluster: Cluster, fault: string): Promise<void> {
  const request = { mount: TROUBLED_MOUNT, path: `fault/${fault}` };
  return attempt(cluster, (client) => client.call('plugin.read', request, { timeoutMs: CALL_MS }));
}

/** Sends a request that is expected to fail, or that another fault may prevent. */
async function attempt(cluster: Cluster, send: (client: VaultClient) => Promise<unknown>) {
  const client = await cluster.client();
  await send(client).catch(() => {});
  await client.close();
}
