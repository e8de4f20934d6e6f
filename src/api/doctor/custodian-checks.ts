import type { Check } from './check.ts';
import { newShares } from './seal-advice.ts';

/** Finds slots that one person opens. */
export const sharesCheck: Check = {
  id: 'shares',
  fromDay: 0,
  isOfCluster: true,
  subject: 'the thresholds of key shares',
  about: 'No single key share opens the root key',
  problem: 'A single key share opens the root key',
  why: 'Its holder can read every snapshot alone, without the HSM',
  applies: async (facts) => (await facts.query('seal.status', {})).hasShares,
  async look(facts) {
    const { singleShareSlots } = await facts.query('seal.getDualControl', {});
    return await Promise.all(
      singleShareSlots.map(async (slot) => ({
        found: `Slot ${slot} has a threshold of 1`,
        mend: `remove it, or: ${await newShares(facts, slot)}`,
      })),
    );
  },
};

/** Only advice, because existing clusters may stay as they are. */
export const dualControlCheck: Check = {
  id: 'dual-control',
  fromDay: 0,
  isOfCluster: true,
  isAdvice: true,
  subject: 'dual control',
  about: 'Custodians must consent to changes of keys and members',
  problem: 'Dual control is off',
  why: 'One administrator can add a way to the root key, or destroy keys',
  async applies(facts) {
    const { slots } = await facts.query('seal.status', {});
    return slots.some(({ kind }) => kind !== 'dev');
  },
  async look(facts) {
    if ((await facts.query('seal.getDualControl', {})).enabled) return [];
    const { hasShares } = await facts.query('seal.status', {});
    const shares = hasShares
      ? ''
      : 'give key shares to custodians: strongroom operator slot add shares --kind shamir --holder ROSTER --key-threshold COUNT, then: ';
    return [
      {
        found: 'A token is enough to change the seal',
        mend: `${shares}strongroom operator dual-control enable, with the consent of the custodians`,
      },
    ];
  },
};
