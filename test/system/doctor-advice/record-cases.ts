/** Findings about stored records, which need neither several nodes nor an HSM. */
import { AS_WRITER } from './access-cases.ts';
import type { Case } from './case.ts';
import type { SmallCluster } from './small-cases.ts';

export const recordCases: readonly Case<SmallCluster>[] = [
  {
    name: 'a policy of a namespace allows every path',
    checks: ['broad-rights'],
    async play(c, mend) {
      await c.start();
      await c.type(`strongroom namespace create team
        echo 'path "*" { capabilities = ["create", "read", "update", "patch", "delete", "list", "sudo"] }' > all.hcl
        echo 'path "shop/*" { capabilities = ["read"] }' > narrow.hcl
        strongroom policy write all --namespace team all.hcl`);
      await mend('broad-rights', /"all" allows/, (advice) => advice.run({ FILE: 'narrow.hcl' }), {
        doctor: () => 'strongroom doctor --namespace team',
      });
    },
  },
  {
    name: 'a secret has no owner',
    checks: ['unowned-secrets'],
    async play(c, mend) {
      await c.start();
      await c.type("strongroom kv put 'secret/shop db' password=a");
      await mend('unowned-secrets', /shop db has no owner/, (advice) =>
        advice.run({ NAME: 'ben' }),
      );
    },
  },
  {
    name: 'a secret has leaked',
    checks: ['leaks'],
    async play(c, mend) {
      await c.start();
      await c.type("strongroom kv put 'secret/shop db' password=first");
      await c.type("strongroom write 'sys/leaks/found/secret/shop db' source=person");
      await mend('leaks', /shop db is still in use/, (advice) =>
        advice.says(AS_WRITER).run({ FIELD: 'password' }, { typed: 'second' }),
      );
    },
  },
  {
    name: 'the key of another system has leaked',
    checks: ['leaks'],
    async play(c, mend) {
      await c.start();
      await c.type('strongroom write sys/leaks/found/mail/api-key source=person');
      await mend('leaks', /api-key is still in use/, (advice) =>
        advice.says(/If you have revoked it yourself/).run({}, { only: /ended/ }),
      );
    },
  },
  {
    name: 'a join token is left over',
    checks: ['join-tokens'],
    async play(c, mend) {
      await c.start();
      await c.type('strongroom operator members join-token --name spare --ttl 24h');
      await mend('join-tokens', /can still be used/, (advice) => advice.run());
    },
  },
];
