import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { buildPlugin, PLUGIN_FILE } from '../../../chaos/index.ts';
import { bootMachines, type Machine } from '../../harness/machines.ts';
import { hasBubblewrap, hasRoot } from '../../harness/requirements.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';
import { hasGo } from './plugin-node.ts';

const PROGRAM = '/usr/bin/node /checkout/dist/cli/main.js';
const CLIENT = `STRONGROOM_ADDR=127.0.0.1:8200 STRONGROOM_INSECURE_PLAINTEXT=1 STRONGROOM_TOKEN=root ${PROGRAM}`;
const DEVELOPMENT_NODE = `[Service]
LoadCredential=
ExecStart=
ExecStart=${PROGRAM} server --dev --dev-root-token-id root --dev-plugin-dir /plugins
`;

test.runIf(hasGo && hasRoot() && hasBubblewrap())(
  'a plug-in has its sandbox under the systemd unit, and the node sees the load of the processors',
  async () => {
    const [plugins, overrides] = [temporaryFolder(), temporaryFolder()];
    chmodSync(plugins, 0o755);
    const sha256 = await buildPlugin(plugins);
    writeFileSync(join(overrides, 'development.conf'), DEVELOPMENT_NODE);
    const [{ sh }] = (await bootMachines(['vault.example.org'], {
      '/checkout': process.cwd(),
      '/plugins': plugins,
      '/usr/bin/node': process.execPath,
      '/usr/bin/bwrap': '/usr/bin/bwrap',
      '/etc/systemd/system/strongroom.service.d': overrides,
    })) as [Machine];
    await sh(`useradd --system strongroom
      cp /checkout/deploy/systemd/strongroom.service /etc/systemd/system`);

    await sh('systemctl daemon-reload; systemctl start strongroom');
    await expect.poll(() => sh(`${CLIENT} secrets list`), { interval: 1_000 }).toContain('kv');
    await sh(`${CLIENT} plugin register secret ${PLUGIN_FILE} --sha256 ${sha256} --mount own
      ${CLIENT} write own/notes/first text=hello`);
    expect((await sh(`${CLIENT} read --field sandbox sys/plugins/status`)).trim()).toBe('on');
    const root = '/proc/$(systemctl show --property MainPID --value strongroom)/root';
    expect(await sh(`cat ${root}/proc/stat`)).toContain('cpu0');
  },
);
