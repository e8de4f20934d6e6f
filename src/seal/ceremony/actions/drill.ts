import { setTimeout as pause } from 'node:timers/promises';
import { ANY_CODE, rethrowUnless } from '../../../lib/index.ts';
import type { Action } from '../work.ts';

const TRIES_MAX = 60;
const TRY_MS = 500;

/** Seals the cluster manually, and lets the HSM unseal it. */
export const drill: Action<'drill'> = async ({ environment, firstToken, table }) => {
  const token = await firstToken();
  const before = await environment.call('seal.status', {}, token);
  // An interrupted drill may have sealed the cluster already.
  const { sealed } = before.manuallySealed
    ? before
    : await environment.call('seal.seal', {}, token);
  table.report([['The cluster', sealed ? 'is sealed' : 'did not seal']]);
  for (let tried = 1; ; tried++) {
    const status = await environment
      .call('seal.unseal', { auto: true }, token)
      .catch((error: unknown) => {
        // The last attempt reports the failure, whatever it is.
        rethrowUnless(error, ANY_CODE);
        if (tried < TRIES_MAX) return undefined;
        throw error;
      });
    const unsealed = status?.sealed === false;
    if (unsealed || tried === TRIES_MAX) {
      table.report([['The HSM', unsealed ? 'has unsealed it again' : 'did not unseal it again']]);
      return { sealed, unsealed };
    }
    await pause(TRY_MS);
  }
};
