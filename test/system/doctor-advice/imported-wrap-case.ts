import type { Case } from './case.ts';
import type { SmallCluster } from './small-cases.ts';

export const importedWrapCase: Case<SmallCluster> = {
  name: 'an imported mount that only shows seal_wrap is reported, and tune accepts its flags',
  checks: ['imported-wrap'],
  async play(c, mend) {
    await c.start();
    const value = {
      id: 'old',
      accessor: 'kv_0123abcd',
      type: 'kv1',
      description: '',
      options: {},
      tuning: {},
      inertFlags: ['seal_wrap', 'local'],
      staysUnwrapped: true,
    };
    const items = btoa(
      JSON.stringify({ items: [{ importer: 'import.mount', name: 'old', value }] }),
    );
    await c.type('strongroom write sys/import/begin source=old index=1');
    await c.type(`strongroom write sys/import/store mount=sys run=1 items=${items}`);
    await c.type('strongroom write sys/mounts/old/tune seal_wrap=true local=true');
    await mend('imported-wrap', /^old is not/, (advice) => {
      advice.says(/disable this one/);
      return c.type('strongroom delete sys/mounts/old');
    });
  },
};
