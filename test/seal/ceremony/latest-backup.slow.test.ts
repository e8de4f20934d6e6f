import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { checkTranscript, shippedScript } from '../../../src/seal/ceremony/index.ts';
import {
  beginCeremony,
  CeremonyGround,
  makePlayers,
  resumeCeremony,
  tableOf,
} from '../../harness/ceremony.ts';
import { SoftHsm, softHsmInstalled } from '../../harness/softhsm.ts';

it.skipIf(!softHsmInstalled)(
  'no ceremony leaves the latest backup without a key that opens it',
  async () => {
    using hsm = new SoftHsm();
    const to = join(hsm.directory, 'backups');
    const pinFile = hsm.pinFile();
    const first = { name: 'hsm-b', address: await hsm.makeToken('first'), pinFile };
    const second = { name: 'hsm', address: await hsm.makeToken('second'), pinFile };
    const slots = { tokens: [first, second], shares: ['shares'], backups: { to } };
    const founded = { tokens: [first], shares: ['shares'] };
    await using cluster = await CeremonyGround.start(
      join(hsm.directory, 'cluster'),
      slots,
      founded,
    );
    const { call } = cluster.ground;
    const officers = await makePlayers([
      ['Ana', 'administrator'],
      ['Bob', 'witness'],
    ]);
    const partsOf = (name: string, players = officers) =>
      cluster.parts(tableOf(players, {}, 'a test'), name);
    const hold = (source: string, players = officers) =>
      beginCeremony(partsOf(source, players), {
        script: shippedScript(source) ?? '',
        source,
        rehearsal: false,
      });
    const latest = async () => {
      const { sealTrial, lacksKeys } = await call('cluster.backups', { trySeal: true });
      return `${sealTrial?.result}${lacksKeys ? ', outdated' : ''}`;
    };
    await vi.waitFor(async () => expect(await latest()).toBe('opened'), { timeout: 60_000 });
    await call('namespace.mount', { path: 'wrapped', type: 'kv', sealWrap: true });
    await call('seal.addSlot', { name: 'hsm', kind: 'pkcs11' });
    await hold('retire-hsm');
    expect(await latest()).toBe('opened');

    await call('seal.rotateKek', { slot: 'hsm' });
    await call('seal.rotateRoot', {});
    renameSync(to, `${to}-away`);
    writeFileSync(to, '');
    expect(await latest()).toBe('unreadable, outdated');
    await expect(hold('destroy-kek')).rejects.toThrow('Cannot continue without a backup');
    rmSync(to);
    renameSync(`${to}-away`, to);
    expect(await latest()).toBe('previous-key, outdated');
    const { records } = await resumeCeremony(partsOf('destroy-kek'));
    expect(checkTranscript(records).faults).toEqual([]);
    expect(await latest()).toBe('opened');

    const custodians = await makePlayers(
      ['Cem', 'Dia', 'Eva'].map((name) => [name, 'custodian'] as const),
    );
    await hold('replace-custodian', [...officers, ...custodians]);
    expect(await latest()).toBe('opened');

    await hold('rotate-root');
    expect(await latest()).toBe('opened');

    // The node still has the root key in memory, which must not count.
    rmSync(join(hsm.directory, 'tokens'), { recursive: true });
    expect(await latest()).toBe('closed');
  },
  360_000,
);
