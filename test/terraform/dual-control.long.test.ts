import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { SoftHsm } from '../harness/softhsm.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';
import { foundGuarded } from '../server/keys/dual-control/guarded-cluster.ts';
import { hasTerraform, Workspace } from './workspace.ts';

async function consentsOf(run: Promise<string>): Promise<readonly string[]> {
  const output = await run.catch(String);
  const ids = output.match(/(?<=consent\s+)[\da-f]{32}/g);
  if (ids === null) throw new Error(output);
  return ids;
}

test.runIf(hasTerraform)(
  "a consent reaches the next run of Terraform, but not another person's",
  async () => {
    using hsm = new SoftHsm();
    const { module, label, environment } = await hsm.makeToken('keys');
    const directory = temporaryFolder();
    writeFileSync(join(directory, 'tally'), 'never run', { mode: 0o755 });
    const { root, anybody, grant, target, folder } = await foundGuarded({
      audit: { devices: {} },
      plugins: { folder: directory },
      hsms: [{ name: 'keys', module, token: label, environment, pinFile: hsm.pinFile() }],
    });
    const policy =
      'path "*" { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }';
    await root.call('policy.put', { name: 'admin', policy });
    await root.call('namespace.enableAuth', { path: 'userpass', type: 'userpass' });
    const account = { mount: 'userpass', password: 'a long password' };
    for (const user of ['ana', 'ben'])
      await root.call('userpass.putUser', {
        ...account,
        user,
        tokenPolicies: { items: ['admin'] },
      });
    await using terraform = await Workspace.start(['guarded']);
    async function runAs(user: string, command: 'apply' | 'destroy') {
      const { token } = await anybody.call('userpass.login', { ...account, user });
      await terraform.connect(
        `https://${target.addresses[0]}`,
        String(token),
        join(folder, 'n0/tls/ca.pem'),
      );
      return await terraform[command]();
    }

    for (const id of await consentsOf(runAs('ana', 'apply'))) await grant(id);
    await runAs('ana', 'apply');
    expect(await terraform.plan()).toEqual([]);

    const [id = ''] = await consentsOf(runAs('ana', 'destroy'));
    await grant(id);
    expect(await consentsOf(runAs('ben', 'destroy'))).not.toContain(id);
    expect(await runAs('ana', 'destroy')).toContain('1 destroyed');
  },
);
