import { expect, it } from 'vitest';
import { Databases } from '../../../../src/plugins/engines/database/databases.ts';
import { postgresql } from '../../../../src/plugins/engines/database/postgresql/postgresql.ts';
import { closedEgress } from '../../../../src/vault/egress/egress.ts';
import { ROOT_NAMESPACE } from '../../../../src/vault/records/record-areas.ts';
import { SteppedClock } from '../../../harness/stepped-clock.ts';

it('a connection is opened again for each password, even if their rotations have the same time', async () => {
  const opened: string[] = [];
  const kind: typeof postgresql = {
    ...postgresql,
    endpoints: () => [],
    unsupported: () => undefined,
    open({ login }) {
      opened.push(login.password);
      return Promise.resolve({ [Symbol.asyncDispose]: () => Promise.resolve() } as never);
    },
  };
  const external = { builtInDatabases: new Set() };
  const databases = new Databases([kind], external as never, new SteppedClock());
  const at = {
    mount: { uuid: new Uint8Array(16), egress: closedEgress.of(ROOT_NAMESPACE) },
    name: 'own',
  };
  const connection = { id: 'a', version: 1, plugin: kind.plugins[0] };
  for (const password of ['first', 'first', 'second']) {
    const root = { login: { username: 'vault', password }, rotatedAtMs: 1, dueAtMs: 0 };
    await databases.use(at, connection as never, root, () => Promise.resolve());
  }
  expect(opened).toEqual(['first', 'second']);
});
