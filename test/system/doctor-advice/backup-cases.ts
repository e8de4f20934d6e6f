import { join } from 'node:path';
import type { ProductionCluster } from '../../harness/production/production-cluster.ts';
import { damage, rewrite } from '../../harness/rewritten-snapshot.ts';
import type { Case } from './case.ts';
import { hide, passDays, REPLICA, removeMount, restart, VOTERS, withRightsIn } from './chores.ts';
import { HSM_RETRY_MS } from './seal-cases.ts';

/** It comes first, when few writes are enough, because the cluster takes a backup itself after two minutes. */
export const outgrownBackup: Case<ProductionCluster> = {
  name: 'most changes are newer than the backup',
  checks: ['backups'],
  async play(c, mend) {
    await c.type('strongroom operator backup');
    const { revision } = JSON.parse(await c.type('strongroom status --format json'));
    const url = `https://vault-1.example.org:8200/v1/cubbyhole/note-[0-${revision + 100}]`;
    await c.type(
      `curl -fsS --noproxy '*' --cacert company-ca.pem -H "X-Vault-Token: $(strongroom print token)" -d '{"a":1}' '${url}'`,
    );
    await mend('backups', /lacks most changes/, (advice) => advice.run());
  },
};

export const backupCases: readonly Case<ProductionCluster>[] = [
  {
    name: 'the latest backup is deleted, and then lacks a key',
    checks: ['backup-seal'],
    async play(c, mend) {
      await c.type('rm backups/*.snapshot');
      await mend('backup-seal', /No node can read/, (advice) => advice.run());
      await c.type('strongroom secrets enable transit');
      await withRightsIn(c, 'transit', async () => {
        // The cluster's own backup of a new key begins two minutes after this one.
        await c.type('strongroom operator backup && strongroom transit create cards');
        await mend('backup-seal', /are newer than/, (advice) => advice.run());
      });
      await removeMount(c, 'transit');
    },
  },
  {
    name: 'one node takes backups, and then none',
    checks: ['backups'],
    async play(c, mend) {
      const without = async (name: string) => {
        const undo = await restart(c, name, { backups: undefined });
        await c.logIn();
        return undo;
      };
      const ofVoters: (() => Promise<void>)[] = [];
      for (const name of VOTERS) ofVoters.push(await without(name));
      const ofReplica = await without(REPLICA);
      await mend('backups', /No node creates backups/, async (advice) => {
        advice.says(/set backups.to .* restart/);
        await ofReplica();
      });
      await mend('backups', /Only node vault-4 creates backups/, async (advice) => {
        advice.says(/set backups.to in the configuration of the other voters/);
        for (const undo of ofVoters) await undo();
      });
    },
  },
  {
    name: 'the folder of the backups is away for days',
    passesDays: true,
    checks: ['backups'],
    async play(c, mend) {
      const putBack = hide(join(c.folder, 'backups'));
      await c.type('touch backups');
      await passDays(c, 3);
      await mend('backups', /too old: ./, async (advice) => {
        await c.type('rm backups');
        putBack();
        await advice.says(/^fix the cause/).run();
      });
    },
  },
  {
    name: 'a deleted key waits for its purge',
    passesDays: true,
    checks: ['purges-overdue'],
    async play(c, mend) {
      await c.type('strongroom secrets enable transit');
      await withRightsIn(c, 'transit', () => c.type('strongroom transit create cards'));
      await c.type('strongroom secrets disable transit --yes');
      await passDays(c, 8);
      await mend('purges-overdue', /transit.*due since/, (advice) => advice.run());
    },
  },
  {
    name: 'a restore has lost a key',
    checks: ['replaced-states'],
    async play(c, mend) {
      await c.type('strongroom secrets enable transit');
      await withRightsIn(c, 'transit', async () => {
        await c.type('strongroom operator snapshot save before.snapshot');
        await c.type('strongroom transit create cards');
        await c.type(
          'strongroom operator snapshot restore before.snapshot --no-carry-forward --yes',
        );
        await mend('replaced-states', /cards/, (advice) => advice.run());
      });
      await removeMount(c, 'transit');
    },
  },
  {
    name: "a policy is damaged, which the operator's token needs",
    checks: ['records', 'backups'],
    async play(c, mend) {
      const policy = 'strongroom doctor --show-policy | strongroom policy write examiner -';
      const { revision } = JSON.parse(await c.type(`${policy} --format json`));
      const token = await c.type('strongroom token create --policy examiner --field token');
      await c.type('strongroom operator snapshot save damaged.snapshot');
      await rewrite(c.node('vault-1').configFile, join(c.folder, 'damaged.snapshot'), (store) =>
        damage(store, (written) => written === revision),
      );
      await c.type(
        'strongroom operator snapshot restore damaged.snapshot --no-carry-forward --yes',
      );
      let doctor = `STRONGROOM_TOKEN=${token} strongroom doctor`;
      await mend(
        'records',
        /Even the records that this request needs/,
        async (advice) => {
          advice.says(/^try another token/);
          doctor = 'strongroom doctor';
        },
        { doctor: () => doctor },
      );
      await c.type('strongroom operator backup');
      await mend('backups', /records that no key decrypts/, async (advice) => {
        advice.says(/^repair these records/);
        // The write has stored a second record beside the policy.
        for (const found of [/^policy "examiner"/, /./])
          await mend('records', found, (ofRecord) => ofRecord.run());
        await advice.run();
      });
    },
  },
  {
    name: 'no HSM opens a seal-wrapped mount, or the latest backup',
    checks: ['records', 'backup-seal'],
    async play(c, mend) {
      await c.type('strongroom secrets enable kv --path bank --seal-wrap');
      await withRightsIn(c, 'bank', async () => {
        await c.type('strongroom kv put bank/safe code=1 && strongroom operator backup');
        const putBack = ['east', 'west'].map((label) =>
          hide(join(c.folder, `hsm-${label}`, 'tokens')),
        );
        await c.pass(3_700_000);
        await mend('backup-seal', /seal does not open/, async (ofBackup) => {
          await mend('records', /all seal-wrapped records in bank/, async (advice) => {
            advice.says(/^repair its HSM/);
            for (const one of putBack) one();
            await c.pass(HSM_RETRY_MS);
          });
          await ofBackup.run({}, { only: /operator backup/ });
        });
      });
      await removeMount(c, 'bank');
    },
  },
];
