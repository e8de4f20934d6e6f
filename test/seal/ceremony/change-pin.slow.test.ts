import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { pinFromFile } from '../../../src/hsm/index.ts';
import { systemClock } from '../../../src/lib/index.ts';
import {
  type CeremonyDeps,
  CeremonyFolder,
  offlineEnvironment,
  shippedScript,
} from '../../../src/seal/ceremony/index.ts';
import {
  beginCeremony,
  makePlayers,
  random,
  resumeCeremony,
  tableOf,
} from '../../harness/ceremony.ts';
import { compilerInstalled, FaultyModule, type PlayedDevice } from '../../harness/faulty-module.ts';
import { SoftHsm, softHsmInstalled } from '../../harness/softhsm.ts';

const wanted = { script: shippedScript('change-pin') ?? '', source: '', rehearsal: false };

/** A ceremony that stops once the token has accepted the new PIN, so that it needs no cluster. */
async function ceremonyOn(hsm: SoftHsm, device: PlayedDevice): Promise<CeremonyDeps> {
  const { address } = new FaultyModule(await hsm.makeToken('alpha'), hsm.directory, device);
  const players = await makePlayers([
    ['Ana', 'administrator'],
    ['Bob', 'witness'],
    ['Olga', 'officer'],
  ]);
  return {
    environment: {
      ...offlineEnvironment([], hsm.directory),
      slots: [{ name: 'hsm', kind: 'pkcs11', token: address, pin: pinFromFile(hsm.pinFile()) }],
      putPin: (_, pin) => Promise.reject(new Error(`Accepted ${pin.reveal().length} characters`)),
    },
    folder: new CeremonyFolder(join(hsm.directory, 'ceremony')),
    table: tableOf(players, {}, 'a test'),
    clock: systemClock,
    random,
  };
}

describe.skipIf(!softHsmInstalled || !compilerInstalled)('change-pin', () => {
  it('sets a PIN of full length on an HSM that reports no maximum', async () => {
    using hsm = new SoftHsm();
    await expect(beginCeremony(await ceremonyOn(hsm, 'nethsm'), wanted)).rejects.toThrow(
      'Accepted 32 characters',
    );
  });

  it('discards the new PIN if the HSM cannot set one', async () => {
    using hsm = new SoftHsm();
    const deps = await ceremonyOn(hsm, 'yubihsm');
    const refusal = { code: 'hsm.policy-violation' };
    await expect(beginCeremony(deps, wanted)).rejects.toMatchObject(refusal);
    expect(deps.folder.boxes()).toEqual([]);
    await expect(resumeCeremony(deps)).rejects.toMatchObject(refusal);
  });
});
