import { join } from 'node:path';
import { expect, it } from 'vitest';
import { type CeremonyEnvironment, shippedScript } from '../../../src/seal/ceremony/index.ts';
import {
  beginCeremony,
  CeremonyGround,
  makePlayers,
  resumeCeremony,
  tableOf,
} from '../../harness/ceremony.ts';
import { SoftHsm, softHsmInstalled } from '../../harness/softhsm.ts';

const sha256 = 'ab'.repeat(32);
const script = `${shippedScript('found-cluster')}
  - { id: file, do: apply-cluster-file, file: a.yaml, sha256: ${sha256}, by: witness, say: Apply it., expect: It is applied. }`;

it.runIf(softHsmInstalled)(
  "a founding finishes after the response to the first token's revocation was lost, but not at another cluster",
  async () => {
    using hsm = new SoftHsm();
    const tokens = [{ name: 'hsm', address: await hsm.makeToken('one'), pinFile: hsm.pinFile() }];
    const slots = { tokens, shares: ['shares'] };
    await using cluster = await CeremonyGround.start(join(hsm.directory, 'cluster'), slots);
    await using other = await CeremonyGround.start(join(hsm.directory, 'other'), slots);
    const players = await makePlayers([
      ['Ana', 'administrator'],
      ['Bob', 'witness'],
      ...['Cleo', 'Dov', 'Eve'].map((name) => [name, 'custodian'] as const),
    ]);
    const deps = cluster.parts(tableOf(players, {}, 'a test'), 'ceremony');
    const environment: CeremonyEnvironment = {
      ...cluster.ground,
      founding: async () => ({
        sha256,
        hasSettings: true,
        applySettings: async () => ({ failures: [], administrator: 'ana' }),
        admitMembers: async () => [],
      }),
      async call(operation, payload, token) {
        const response = await cluster.ground.call(operation, payload, token);
        if (operation === 'token.revokeSelf') throw new Error('The response was lost');
        return response;
      },
    };
    const wanted = { script, source: '', rehearsal: false };
    await expect(beginCeremony({ ...deps, environment }, wanted)).rejects.toThrow('was lost');
    await expect(resumeCeremony({ ...deps, environment: other.ground })).rejects.toThrow(
      'at this address',
    );
    await resumeCeremony(deps);
    expect(deps.folder.boxes().map(({ name }) => name)).toEqual(['Cleo', 'Dov', 'Eve']);
  },
);
