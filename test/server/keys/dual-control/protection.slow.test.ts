import { expect, test } from 'vitest';
import { softHsmInstalled } from '../../../harness/softhsm.ts';
import { askedBy, foundGuarded } from './guarded-cluster.ts';

test.runIf(softHsmInstalled)('a root token lowers no protection without consent', async () => {
  const { root, consented } = await foundGuarded();
  const protect = (enabled: boolean) => root.call('config.putProtection', { enabled });
  await consented(() => protect(false));
  expect(await root.call('config.getProtection', {})).toMatchObject({ enabled: false });
  // Programs repeat their settings.
  await protect(false);
  await protect(true);
  await askedBy(protect(false));

  const shortened = await consented(() =>
    root.call('deleted.putConfig', { waitingTimeMs: 60_000 }),
  );
  expect(shortened).toMatchObject({ waitingTimeMs: 60_000 });
});
