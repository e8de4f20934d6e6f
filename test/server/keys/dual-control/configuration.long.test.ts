import { hash } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { startKeyServices } from '../../../harness/key-services.ts';
import { softHsmInstalled } from '../../../harness/softhsm.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';
import { askedBy, foundGuarded, SLOWLY } from './guarded-cluster.ts';

const PROGRAM = '#!/bin/sh\n';

test.runIf(softHsmInstalled)(
  "configured slots and plug-ins wait for consent, and no sync gets a slot's identity",
  async () => {
    await using services = await startKeyServices();
    vi.stubEnv('METADATA_SERVER_DETECTION', 'none');
    vi.stubEnv('IDENTITY_ENDPOINT', '');
    vi.stubEnv('GCE_METADATA_HOST', services.url);
    vi.stubEnv('AZURE_POD_IDENTITY_AUTHORITY_HOST', services.url);
    const received: unknown[] = [];
    await using store = createServer(({ headers }, response) => {
      received.push(headers.authorization);
      response.writeHead(403, { connection: 'close' }).end('{}');
    }).listen(0, '127.0.0.1');
    await once(store, 'listening');
    const endpoint = `http://127.0.0.1:${(store.address() as AddressInfo).port}`;
    const identity = 'instance';
    const clouds = [
      {
        slot: {
          name: 'google',
          kind: 'gcpckms',
          key: services.googleKey,
          endpoint: services.url,
          identity,
        },
        destination: { type: 'gcp-sm', endpoint, useInstanceIdentity: true, projectId: 'shop' },
      },
      {
        slot: { name: 'azure', kind: 'azurekeyvault', key: services.azureKey, identity },
        destination: { type: 'azure-kv', keyVaultUri: endpoint, useManagedIdentity: true },
      },
    ];
    const folder = temporaryFolder();
    writeFileSync(join(folder, 'own'), PROGRAM, { mode: 0o700 });

    const c = await foundGuarded();
    const { root } = c;
    await c.founder.kill();
    c.start(0, {
      seal: { slots: [...c.slots, ...clouds.map(({ slot }) => slot)] },
      rotation: { allowAddresses: ['127.0.0.1'] },
      plugins: { folder },
    });
    await expect.poll(() => root.kv.put('a', { b: 1 }), SLOWLY).toBeDefined();
    const slots = async () => (await root.call('seal.status', {})).slots;
    expect(await slots()).toMatchObject([{ name: 'hsm' }, { name: 'people' }]);

    for (const { slot, destination } of clouds) {
      const sync = () => root.call('sync.testDestination', { name: 'own', ...destination });
      await expect(sync()).rejects.toMatchObject({ code: 'request.invalid' });
      expect(received.splice(0)).toContain('Bearer of-the-node');
      await c.consented(() => root.call('seal.addSlot', { name: slot.name, kind: slot.kind }));
      await expect(sync()).rejects.toThrow('dual control reserves it');
      expect(received).toEqual([]);
    }
    services.addVersion();
    await root.call('seal.rotateRoot', {});
    const moved = { health: 'ok', kekGeneration: 2 };
    expect((await slots()).slice(2)).toMatchObject([moved, moved]);

    const plugin = { kind: 'secret', name: 'own', command: 'own', sha256: hash('sha256', PROGRAM) };
    await c.consented(() => root.call('catalog.register', plugin));
    await askedBy(root.call('catalog.register', plugin));

    // Custodians who have saved no copy of their boxes can still lift a seal.
    await root.call('seal.seal', {});
    const [one = '', two = ''] = await c.shares();
    await c.anybody.call('seal.unseal', { share: one });
    expect(await c.anybody.call('seal.unseal', { share: two })).toMatchObject({ sealed: false });
  },
);
