import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import {
  removeLocalPostgres,
  startLocalPostgres,
  stopLocalPostgres,
} from '../../../src/cli/local-cluster/index.ts';
import { hasPostgres } from '../../harness/servers/postgres.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

it.runIf(hasPostgres)(
  'the PostgreSQL of a cluster is stopped once by concurrent callers, and never while it is needed again',
  async () => {
    const data = join(temporaryFolder(), 'cluster');
    mkdirSync(data);
    const start = () => startLocalPostgres(data, () => {});
    try {
      await start();
      const stop = () => stopLocalPostgres(data);
      expect(new Set(await Promise.all([stop(), stop()]))).toEqual(new Set([false, true]));
      // Two commands start it while a third one is going to stop it.
      await Promise.all([start(), start(), stopLocalPostgres(data, 'fast', () => true)]);
      expect(await stop()).toBe(true);
    } finally {
      await removeLocalPostgres(data);
    }
  },
);
