import type { Check } from './check.ts';
import type { Facts } from './facts.ts';
import { mountsOf } from './renewals-check.ts';

export const importedWrapCheck: Check = {
  id: 'imported-wrap',
  fromDay: 0,
  isAdvice: true,
  subject: 'the seal wrap of imported mounts',
  about: 'Every mount that shows seal_wrap is seal-wrapped',
  problem: 'An imported mount shows seal_wrap, but is not seal-wrapped',
  why: 'The flag only keeps Terraform from replacing the mount, and an auditor may take it for protection by an HSM',
  applies: async (facts) => (await unwrappedMounts(facts)).length > 0,
  look: async (facts) =>
    (await unwrappedMounts(facts)).map(({ path }) => ({
      found: `${path} is not seal-wrapped`,
      mend: 'if it needs seal wrap, create a mount with it, move the contents there, and disable this one',
    })),
};

async function unwrappedMounts(facts: Facts) {
  const engines = await mountsOf(facts);
  const methods = await facts.query('namespace.listAuth', {});
  const all = [
    ...engines.mounts,
    ...methods.mounts.map((one) => ({ ...one, path: `auth/${one.path}` })),
  ];
  return all.filter(({ sealWrap, inertFlags }) => !sealWrap && inertFlags.includes('seal_wrap'));
}
