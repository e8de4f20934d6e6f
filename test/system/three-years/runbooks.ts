import assert from 'node:assert/strict';
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../../../src/cli/local-cluster/index.ts';
import { commandIn } from '../../harness/production/manual.ts';
import { ALL, DAY_MS, type Events, type Life, VOTERS } from './life.ts';

const MEMBERS = 'operations/members.md';
const BACKUPS = 'operations/backups.md';
const GONE = 'problems/gone-or-wrong.md';
const UNSEAL = 'operations/unseal.md';

/** The manual's procedures for a running cluster, each after the trouble that calls for it. */
export const runbooks: Events = {
  async 'all nodes are restarted in turn'(life) {
    await life.manual(UNSEAL, 'step-down');
    await life.restart(ALL.toReversed());
  },

  async 'the cluster is sealed in an emergency'(life) {
    await life.manual(`${UNSEAL}#Seal the cluster in an emergency`, 'operator seal');
    await life.manual(UNSEAL, 'unseal --auto');
  },

  async 'the first node is lost and replaced'(life) {
    await life.lose('vault-1');
    await life.manual(MEMBERS, 'members remove', { NODE: 'vault-1' });
    await life.admit('vault-1');
  },

  async 'a disk is stolen'(life) {
    await life.lose('vault-3');
    await life.manual(MEMBERS, 'members remove', { NODE: 'vault-3' });
    await life.manual('operations/tls.md#Replacing the CA', 'rotate ca');
    await life.manual('operations/tls.md#Replacing the CA', '--finish');
    await life.admit('vault-3');
  },

  async 'two voters are lost'(life) {
    for (const name of ['vault-1', 'vault-2']) await life.lose(name);
    const recover = () =>
      life.manual(
        'problems/lost-majority.md',
        'operator recover',
        { recover: 'recover --yes' },
        { on: 'vault-3' },
      );
    // The command refuses while the node still counts on its leader.
    await eventually(async () => (await recover()) !== '', 'the remaining voter recovers');
    for (const name of ['vault-1', 'vault-2']) await life.admit(name);
  },

  async "a node's state is damaged"(life) {
    const node = life.cluster.node('vault-2');
    await node.stop();
    rmSync(join(node.dataDir, 'state'), { recursive: true });
    await node.start();
  },

  async 'the second region takes over, and hands back'(life) {
    await life.manual('operations/second-site.md#Planned failover', 'switch-region');
    await life.programs.work();
    await life.manual('operations/second-site.md#Planned failover', 'switch-region', {
      west: 'east',
    });
  },

  async 'the second region is on its own for hours'(life) {
    const { cluster } = life;
    const section = 'operations/regions.md#Work in a region that is cut off';
    // A month has just passed at once. Until the voters have judged that jump, a node that lost contact counts it as age.
    await eventually(async () => {
      const file = join(cluster.node('vault-4').dataDir, 'state-age.json');
      const { atMs, ageMs } = JSON.parse(readFileSync(file, 'utf8'));
      return atMs - ageMs > Date.now() + cluster.passedMs - 60_000;
    }, 'the second region has recorded a recent state');
    for (const name of VOTERS) await cluster.node(name).stop('SIGKILL');
    await cluster.pass(3 * 3_600_000);
    await cluster.node('vault-4').stop();
    await cluster.node('vault-4').start();
    await cluster.logIn('batch');
    await life.manual(section, 'operator regions');
    await life.manual(section, 'audit search');
    const password = await cluster.type('strongroom kv get --field password secret/shop/db');
    assert.equal(password, life.programs.passwords.at(-1));
    await Promise.all(VOTERS.map((name) => cluster.node(name).start()));
    await life.untilHealthy();
    await cluster.logIn();
  },

  async 'the cluster is off for half a year'(life) {
    const { cluster } = life;
    for (const name of ALL) await cluster.node(name).stop();
    await cluster.pass(180 * DAY_MS);
    await life.certify();
    await Promise.all(ALL.map((name) => cluster.node(name).start()));
    await cluster.logIn();
    // Nobody has used a permission for 90 days, until the nodes' hourly report says otherwise.
    await life.untilHealthy();
    await life.programs.work();
    await cluster.pass(3_600_000);
  },

  async 'no HSM works after a power cut'(life) {
    const { cluster } = life;
    const folders = ['east', life.west].map((label) => join(cluster.folder, `hsm-${label}`));
    for (const name of ALL) await cluster.node(name).stop('SIGKILL');
    for (const folder of folders) renameSync(folder, `${folder}.away`);
    await Promise.all(ALL.map((name) => cluster.node(name).start()));
    for (const name of ALL)
      for (const custodian of cluster.people.custodians.slice(0, 2))
        await life.manual('problems/lost-custodians.md', 'ceremony open', {
          'cleo.json': `${custodian}.json`,
          'vault-1.example.org': `${name}.example.org`,
        });
    await life.programs.work();
    for (const folder of folders) renameSync(`${folder}.away`, folder);
  },

  async 'a wrong PIN is rolled out'(life) {
    const { cluster } = life;
    const file = `vault-4/${life.west}.pin`;
    const right = life.read(file);
    await cluster.node('vault-4').stop();
    writeFileSync(join(cluster.folder, file), 'a-wrong-pin');
    await cluster.node('vault-4').start();
    await untilStatusSays(life, 'pin-rejected');
    writeFileSync(join(cluster.folder, file), right);
    await life.manual('operations/hsm-failures.md', 'forget-pins', { SLOT: `hsm-${life.west}` });
  },

  async 'the keyring is rotated, and the disks are scrubbed'(life) {
    await life.cluster.follow('operations/key-rotation.md#Rotate the keyring');
    await life.manual('operations/scrub.md', 'operator scrub');
    await life.manual('operations/verify.md', 'operator verify');
  },

  async 'an engine is removed by mistake'(life) {
    await life.manual(GONE, 'secrets disable', { payments: 'transit' });
    await life.manual(GONE, 'deleted undelete', { payments: 'transit' });
  },

  async 'a policy is deleted, and restored from a backup'(life) {
    await life.manual(BACKUPS, 'operator backup');
    await life.cluster.type('strongroom policy delete shop');
    await life.manual(GONE, 'restore secret secret/app/db', {
      'secret secret/app/db': 'policy shop',
      'backup.snapshot': life.latestBackup(),
    });
    // The agent's watch was refused meanwhile, and it tries again at its next poll.
    await life.cluster.pass(300_000);
  },

  async 'the whole cluster goes back by a week'(life) {
    const file = { 'backup.snapshot': life.fresh('snapshot') };
    await life.manual(BACKUPS, 'snapshot save', file);
    // The shop rests meanwhile, because it would rightly miss a password that it stored after the snapshot.
    await life.cluster.pass(7 * DAY_MS);
    await life.cluster.logIn();
    await life.untilHealthy();
    await life.cluster.type(`strongroom write transit/keys/cards/rotate
      strongroom write --field ciphertext transit/encrypt/cards plaintext=bmV3ZXI= > ciphertext
      strongroom kv metadata delete secret/shop/db`);
    await life.manual(GONE, 'backup.snapshot --dry-run', file);
    await life.manual(GONE, 'restore backup.snapshot --yes', file);
    const decrypt =
      'strongroom write --field plaintext transit/decrypt/cards ciphertext=$(cat ciphertext)';
    assert.equal(await life.cluster.type(decrypt), 'bmV3ZXI=');
    // The restore has ended the programs' newer tokens, which they notice by their expiry at the latest.
    await life.wait(2);
  },

  async 'nobody can log in, so the custodians make a root token'(life) {
    const { cluster } = life;
    const shares = (await cluster.people.openShares()).map((file) => `@${file}`).join(' ');
    await cluster.type('strongroom write auth/userpass/users/ana password=forgotten');
    const file = life.fresh('root');
    await cluster.type(`strongroom operator generate-root --shares-from ${shares} --out ${file}`);
    writeFileSync(join(cluster.folder, 'root-token'), JSON.parse(life.read(file)).rootToken);
    await cluster.type(`(set -a; STRONGROOM_TOKEN=$(cat root-token)
      strongroom write auth/userpass/users/ana password=@passphrase
      strongroom token revoke --self)`);
    await cluster.logIn();
  },

  async 'a password leaks'(life) {
    writeFileSync(join(life.cluster.folder, 'new-password'), 'replaced');
    const command = commandIn('problems/leaks-and-offboarding.md', 'leaked secret/app/mail');
    // It may report that the shop lags, which reads its password only when it works.
    await life.cluster.run(command.replace('app/mail', 'shop/db --wait 1s'));
    await eventually(
      async () => life.read('password') === 'replaced',
      'the agent has the new password',
    );
  },

  async 'an administrator leaves'(life) {
    const login = 'strongroom write auth/userpass/login/ben password=@passphrase';
    await life.cluster.type(login);
    await life.manual('access/offboarding.md', 'leaver anna --yes', { anna: 'ben' });
    assert.notEqual((await life.cluster.run(login)).status, 0);
  },

  async 'the log server is full for a day'(life) {
    life.cluster.company.isLogServerFull = true;
    await life.wait(1);
    await life.restart(['vault-2']);
    life.cluster.company.isLogServerFull = false;
  },
};

function untilStatusSays({ cluster }: Life, words: string): Promise<void> {
  return eventually(
    async () => (await cluster.run('strongroom status --format json')).out.includes(words),
    `the status says ${words}`,
  );
}
