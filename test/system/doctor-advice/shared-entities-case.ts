import type { Case } from './case.ts';
import type { SmallCluster } from './small-cases.ts';

export const sharedEntitiesCase: Case<SmallCluster> = {
  name: "an entity under a container's name is reported until it is given to one person",
  checks: ['shared-entities'],
  async play(c, mend) {
    await c.start();
    await c.type('strongroom write sys/auth/cert type=cert');
    const accessor = (await c.type('strongroom read sys/auth/cert --field accessor')).trim();
    // An imported alias is stored like one of an earlier release.
    const times = { metadata: {}, createdAtMs: 1, updatedAtMs: 1 };
    const aliases = [{ id: 'alias', name: 'Users', accessor, customMetadata: {}, ...times }];
    const value = { name: 'old', policies: [], disabled: false, mergedIds: [], aliases, ...times };
    const items = btoa(
      JSON.stringify({ items: [{ importer: 'identity.entity', name: 'old', value }] }),
    );
    await c.type('strongroom write sys/import/begin source=old index=1');
    await c.type(`strongroom write sys/import/store mount=sys run=1 items=${items}`);
    await mend('shared-entities', /alias "Users"/, (advice) =>
      advice.run({ NAME: 'ana' }, { only: / write / }),
    );
  },
};
