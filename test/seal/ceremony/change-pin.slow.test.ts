import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { pinFromFile } from '../../../src/hsm/index.ts';
import { type Clock, deferred, SecretBytes, systemClock } from '../../../src/lib/index.ts';
import {
  type CeremonyDeps,
  CeremonyFolder,
  offlineEnvironment,
  shippedScript,
} from '../../../src/seal/ceremony/index.ts';
import {
  beginCeremony,
  CeremonyGround,
  makePlayers,
  random,
  resumeCeremony,
  tableOf,
} from '../../harness/ceremony.ts';
import { compilerInstalled, FaultyModule, type PlayedDevice } from '../../harness/faulty-module.ts';
import { SoftHsm, softHsmInstalled } from '../../harness/softhsm.ts';

const wanted = { script: shippedScript('change-pin') ?? '', source: '', rehearsal: false };
const players = await makePlayers([
  ['Ana', 'administrator'],
  ['Bob', 'witness'],
  ['Olga', 'officer'],
]);

/** A ceremony that stops once the token has accepted the new PIN, so that it needs no cluster. */
async function ceremonyOn(hsm: SoftHsm, device: PlayedDevice): Promise<CeremonyDeps> {
  const { address } = new FaultyModule(await hsm.makeToken('alpha'), hsm.directory, device);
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

  it.each([true, false])(
    'vouches for a node only if it has logged in with the new PIN: %s',
    async (hasPin) => {
      using hsm = new SoftHsm();
      const tokens = [
        { name: 'hsm', address: await hsm.makeToken('alpha'), pinFile: hsm.pinFile() },
      ];
      const slots = { tokens, shares: [] };
      await using cluster = await CeremonyGround.start(
        join(hsm.directory, 'cluster'),
        slots,
        slots,
      );
      await expect
        .poll(() => cluster.ground.call('seal.status', {}))
        .toMatchObject({ nodes: [{ restartReady: true }] });
      const deps = cluster.parts(tableOf(players), 'ceremony');
      const newPin = deferred<SecretBytes>();
      const putPin = async (_: string, pin: SecretBytes) => {
        newPin.resolve(SecretBytes.copy(pin.reveal()));
        return undefined;
      };
      const show = ({ title }: { title: string }) => {
        if (title === 'nodes') throw new Error('A pause');
      };
      const table = tableOf(players, { show }, 'a test');
      await expect(
        beginCeremony({ ...deps, table, environment: { ...cluster.ground, putPin } }, wanted),
      ).rejects.toThrow('A pause');

      const clock: Clock = {
        ...systemClock,
        after: (_, callback) => systemClock.after(0, callback),
      };
      // Only a login since the resume counts, so the node restarts when the check begins.
      let restarted: Promise<void> | undefined;
      const restart = async () => {
        await cluster.node.stop();
        await cluster.ground.putPin('hsm', await newPin.promise);
        await cluster.node.start();
      };
      const call = (async (...input: Parameters<typeof deps.environment.call>) => {
        if (input[0] === 'seal.status') await (restarted ??= restart());
        return await deps.environment.call(...input);
      }) as typeof deps.environment.call;
      const report = vi.spyOn(deps.table, 'report');
      const environment = { ...deps.environment, call };
      await resumeCeremony(hasPin ? { ...deps, environment } : { ...deps, clock });
      const verdict = expect.stringContaining(hasPin ? 'would unseal' : 'NOT CHECKED');
      expect(report).toHaveBeenCalledWith([[expect.stringMatching(/^Node /), verdict]]);
    },
  );

  it('discards the new PIN if the HSM cannot set one', async () => {
    using hsm = new SoftHsm();
    const deps = await ceremonyOn(hsm, 'yubihsm');
    const refusal = { code: 'hsm.policy-violation' };
    await expect(beginCeremony(deps, wanted)).rejects.toMatchObject(refusal);
    expect(deps.folder.boxes()).toEqual([]);
    await expect(resumeCeremony(deps)).rejects.toMatchObject(refusal);
  });
});
