import type { Case } from './case.ts';
import type { SmallCluster } from './small-cases.ts';

export const versionCase: Case<SmallCluster> = {
  name: 'a cluster that reports an old version of Vault gets the current one',
  checks: ['vault-version'],
  async play(c, mend) {
    await c.start();
    await c.type('strongroom write sys/config/vault-version version=1.17.0');
    await mend('vault-version', /for Vault 1\.17/, (advice) => advice.run());
  },
};
