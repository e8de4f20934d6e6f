import { VAULT_CURRENT, VAULT_SPOKEN } from '../../lib/index.ts';
import type { Check } from './check.ts';

export const vaultVersionCheck: Check = {
  id: 'vault-version',
  fromDay: 0,
  isOfCluster: true,
  isAdvice: true,
  subject: 'the reported version of Vault',
  about: 'The cluster reports a current version of Vault',
  problem: 'The cluster reports an old version of Vault',
  why: "Terraform's provider silently omits newer fields, such as the name constraints of a CA",
  applies: async (facts) =>
    (await facts.query('config.getVaultVersion', {})).version === VAULT_SPOKEN,
  look: () =>
    Promise.resolve([
      {
        found: `Clients take the cluster for Vault ${VAULT_SPOKEN}`,
        mend: `update all nodes, and run: strongroom write sys/config/vault-version version=${VAULT_CURRENT}`,
      },
    ]),
};
