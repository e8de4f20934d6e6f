import { realpathSync } from 'node:fs';
import { expect, it } from 'vitest';
import { buildPlugin, PLUGIN_FILE } from '../../../chaos/index.ts';
import { ExternalPlugins, hostingPlugins } from '../../../src/plugins/external/index.ts';
import { NO_PLUGINS } from '../../../src/plugins/external/plugin-settings.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';
import { startVault } from '../../harness/vault.ts';
import { BUILD_MS, hasGo } from './plugin-node.ts';

it.runIf(hasGo && process.platform === 'linux')(
  "a tenant's plug-in is stopped while its profile has networks",
  { timeout: BUILD_MS },
  async () => {
    const folder = realpathSync(temporaryFolder());
    const sha256 = await buildPlugin(folder);
    using external = new ExternalPlugins({
      ...NO_PLUGINS,
      folder,
      sandbox: 'off',
      inNamespaces: true,
      timeoutMs: 600_000,
      processesMax: 2,
    });
    await using v = await startVault({ plugins: hostingPlugins(external) });
    external.attach(v.core);
    const inside = { namespace: 'tenant' };
    const read = () => v.call('plugin.read', { mount: 'own', path: 'self' }, inside);
    const limit = (...items: readonly string[]) =>
      v.call('tenant.putProfile', { name: 'own', networks: { items } });
    const processes = async () => (await (await external.host()).status()).processes;
    await v.call('catalog.register', { kind: 'secret', name: PLUGIN_FILE, sha256 });
    await v.call('namespace.create', { path: 'tenant' });
    await v.call('namespace.mount', { path: 'own', type: PLUGIN_FILE }, inside);
    await read();
    await limit('10.0.0.0/8');
    await v.call('tenant.putAssignment', { name: 'tenant', profile: 'own' });
    expect(await processes()).toBe(1);
    v.clock.advance(2000);
    await expect.poll(processes).toBe(0);
    await v.call('namespace.reloadPlugins', { mounts: ['own/'] }, inside);
    expect(await processes()).toBe(0);
    await limit();
    await read();
    expect(await processes()).toBe(1);
  },
);
