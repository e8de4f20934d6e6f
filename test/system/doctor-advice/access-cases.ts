import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ProductionCluster } from '../../harness/production/production-cluster.ts';
import type { Case } from './case.ts';
import { logInWith, passDays, withRightsIn } from './chores.ts';

export const AS_WRITER = /with a token that may change it/;

export const accessCases: readonly Case<ProductionCluster>[] = [
  {
    name: 'the custodians have generated a root token',
    checks: ['root-tokens'],
    async play(c, mend) {
      const shares = (await c.people.openShares()).map((file) => `@${file}`).join(' ');
      await c.type(`strongroom operator generate-root --shares-from ${shares}`);
      await mend('root-tokens', /is a root token/, (advice) => advice.says(/^strongroom/).run());
    },
  },
  {
    name: 'nobody has changed a secret or used a rule for 90 days',
    passesDays: true,
    checks: ['old-secrets', 'unused-rights'],
    play: (c, mend) =>
      withRightsIn(c, 'secret', async () => {
        await c.type('strongroom kv put secret/mail password=first');
        const rule = (path: string) => `path "${path}" { capabilities = ["read"] }\n`;
        writeFileSync(
          join(c.folder, 'mailer.hcl'),
          rule('secret/data/mail') + rule('secret/data/fax'),
        );
        await c.type('strongroom policy write mailer mailer.hcl');
        // A new cluster begins to record uses after the first step. The nodes renew their certificates in between.
        for (const days of [1, 23, 23, 23, 23]) {
          await passDays(c, days);
          await c.type(
            'STRONGROOM_TOKEN=$(strongroom token create --policy mailer --field token) strongroom kv get secret/mail',
          );
          await c.type('strongroom operator backup');
        }
        await mend('old-secrets', /mail has not changed/, (advice) =>
          advice.says(AS_WRITER).run({ FIELD: 'password' }, { typed: 'second' }),
        );
        await mend('unused-rights', /"mailer"/, async (advice) => {
          const unused = await advice.run({}, { only: /breadth/ });
          const kept = ['secret/data/mail', 'secret/data/fax'].filter((at) => !unused.includes(at));
          writeFileSync(join(c.folder, 'mailer.hcl'), kept.map(rule).join(''));
          await advice.run({ FILE: 'mailer.hcl' }, { only: /policy write/ });
        });
        await c.type(
          'strongroom policy delete mailer && strongroom kv metadata delete secret/mail',
        );
      }),
  },
  {
    name: 'the token may not read what a check needs',
    checks: ['kmip-expiry'],
    async play(c, mend) {
      await c.type('strongroom secrets enable kmip');
      await mend('kmip-expiry', /Permission denied/, async (advice) => {
        await advice.says(/use a token that also has this policy/).run();
        await logInWith(c, 'doctor');
      });
      await logInWith(c);
      await c.type('strongroom policy delete doctor && strongroom secrets disable kmip --yes');
    },
  },
];
