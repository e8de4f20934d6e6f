import { spawnSync } from 'node:child_process';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { fromHex, utf8Text } from '../../../src/lib/index.ts';
import {
  type CeremonyDeps,
  type CeremonyEnvironment,
  type CeremonyRecord,
  checkLive,
  checklistOf,
  checkTranscript,
  type Player,
  pageOf,
  readTranscript,
  receiptsOf,
  shippedScript,
  type Table,
  unlockIdentity,
} from '../../../src/seal/ceremony/index.ts';
import { slotChangesIn } from '../../../src/seal/ceremony/slot-history.ts';
import { lineOf, recordsOf } from '../../../src/seal/ceremony/transcript/index.ts';
import {
  beginCeremony,
  CeremonyGround,
  makePlayers,
  resumeCeremony,
  tableOf,
} from '../../harness/ceremony.ts';
import { SoftHsm, softHsmInstalled } from '../../harness/softhsm.ts';

describe.skipIf(!softHsmInstalled).each(['off', 'on'])(
  'the chain of ceremonies with dual control %s',
  (mode) => {
    const isDual = mode === 'on';
    const founding = `${shippedScript('found-cluster')}dualControl: ${isDual}\n`;
    const held: CeremonyDeps[] = [];
    /** The first token and the current shares, by their holders. */
    const secrets = new Map<string, string>();
    let hsm: SoftHsm;
    let cluster: CeremonyGround;
    let players: readonly Player[];

    const call: CeremonyEnvironment['call'] = (operation, payload, token) =>
      cluster.ground.call(operation, payload, token ?? secrets.get('Ana'));
    const transcripts = () => held.map(({ folder }) => folder.records());
    const faults = async (some = transcripts()) => (await checkLive(some, call)).faults;
    const agree = async (id = '') => {
      for (const name of ['Cleo', 'Eve'])
        await call('consent.agree', { id, share: secrets.get(name) ?? '' });
    };
    const agreeToCeremony = () => agree(held.at(-1)?.folder.awaitedConsent()?.id);
    function prepare(overrides: Partial<Table> = {}, ownCall = call): CeremonyDeps {
      const table = tableOf(
        players,
        { isAttended: true, wait: agreeToCeremony, ...overrides },
        'a test',
      );
      const deps = cluster.parts(table, `ceremony-${held.length}`, {
        environment: { ...cluster.ground, call: ownCall },
      });
      held.push(deps);
      return deps;
    }
    const begin = (deps: CeremonyDeps, kind: string) =>
      beginCeremony(deps, { script: shippedScript(kind) ?? kind, source: '', rehearsal: false });
    async function openBoxes({ folder }: CeremonyDeps): Promise<void> {
      for (const { locked, passphrase } of players) {
        using identity = await unlockIdentity(locked, await passphrase());
        const box = folder.boxes().find(({ name }) => name === locked.name);
        if (box !== undefined)
          secrets.set(box.name, utf8Text(identity.open(fromHex(box.sealed)).reveal()));
      }
    }

    beforeAll(async () => {
      hsm = new SoftHsm();
      players = await makePlayers([
        ['Ana', 'administrator'],
        ['Bob', 'witness'],
        ['Cleo', 'custodian'],
        ['Dov', 'custodian'],
        ['Eve', 'custodian'],
      ]);
      const tokens = [
        { name: 'hsm', address: await hsm.makeToken('chain'), pinFile: hsm.pinFile() },
      ];
      cluster = await CeremonyGround.start(join(hsm.directory, 'cluster'), {
        tokens,
        shares: ['shares'],
      });
    });
    afterAll(async () => {
      await cluster?.[Symbol.asyncDispose]();
      hsm?.[Symbol.dispose]();
    });

    it('begins with a founding, which asks again if a person takes two seats', async () => {
      const plain = tableOf(players);
      let seats = 0;
      const deps = prepare({
        seat: (role, number) => plain.seat(role, ++seats === 4 ? 1 : number),
        show({ title }) {
          if (title === 'shares') throw new Error('A pause');
        },
      });
      await expect(begin(deps, founding)).rejects.toThrow('A pause');
      await resumeCeremony({ ...deps, table: { ...deps.table, show() {} } });
      await openBoxes(deps);
      expect(seats).toBe(6);
      expect(await faults()).toEqual([]);
    });

    it('has papers with threshold, holders, versions, interruptions and duties', () => {
      const [records = []] = transcripts();
      const page = pageOf(records, checkTranscript(records));
      for (const fact of [
        '<b>2 of 3</b>',
        '<td>2</td><td>Dov</td>',
        process.version,
        'Words at the stop',
        'read the key value',
        `Dual control</th><td>${mode}`,
      ])
        expect(page).toContain(fact);
      expect(page).not.toMatch(/<details|cannot be read/);
      expect(receiptsOf(records).match(/part of what the custodian signed/g)).toHaveLength(3);
      expect(() => receiptsOf(records.slice(0, -1))).toThrow('invalid transcript');
      // Eight steps, two approvals, the start and the end.
      expect(checklistOf(founding, '').match(/class="box"/g)).toHaveLength(12);
    });

    it.each(['"name"', '"n\\u0061me"'])('refuses a transcript with a second field %s', (name) => {
      const text = (transcripts()[0] ?? [])
        .map(lineOf)
        .join('\n')
        .replace('"name":"Eve"', `${name}:"Mallory","name":"Eve"`);
      expect(() => readTranscript(text, 'altered')).toThrow('a field appears twice');
    });

    it('follows new keys and shares, from transcripts in any order', async () => {
      await begin(prepare(), 'rotate-kek');
      const deps = prepare();
      await begin(deps, 'replace-custodian');
      await openBoxes(deps);
      await call('seal.rotateRoot', {});
      const folders = held.map(({ folder }) => folder.path).reverse();
      const env = {
        ...process.env,
        STRONGROOM_FORMAT: 'json',
        STRONGROOM_ADDR: cluster.node.ready.apiAddress,
        STRONGROOM_CACERT: join(cluster.node.dataDir, 'tls', 'ca.pem'),
      };
      const result = spawnSync(
        process.execPath,
        [resolve('dist/cli/main.js'), 'ceremony', 'verify', ...folders, '--live'],
        { env, encoding: 'utf8' },
      );
      expect(result).toMatchObject({
        status: 0,
        stderr: expect.stringContaining('The signers were not checked'),
      });
      const [, ...origins] = transcripts().map(([first]) => ({ ceremony: first?.ceremony }));
      expect(JSON.parse(result.stdout)).toMatchObject({ valid: true, slots: origins });
      expect((await faults(transcripts().slice(0, 2))).join()).toMatch(
        /replace-custodian \w+ is missing.*Slot "shares" uses set/,
      );
    });

    it("finds the same keys in the records of earlier releases, which lack the seal's state", () => {
      const keys = (records: readonly CeremonyRecord[]) =>
        slotChangesIn(records).map(({ created, count }) => ({ created, count }));
      for (const records of transcripts()) {
        const older = JSON.stringify(records, (name, value: unknown) =>
          name === 'seal' ? undefined : value,
        );
        expect(keys(JSON.parse(older) as CeremonyRecord[])).toEqual(keys(records));
      }
    });

    it.runIf(!isDual)(
      'fails for a slot that no ceremony made, also after it was removed',
      async () => {
        await call('seal.addSlot', { name: 'mine', kind: 'shamir', shares: 1, threshold: 1 });
        expect((await faults()).join()).toMatch(/Slot "mine" uses set \w+ of shares \(1 of 1\)/);
        await call('seal.removeSlot', { name: 'mine' });
        await begin(prepare(), 'replace-custodian');
        expect(await faults()).toEqual([
          expect.stringMatching(/outside these ceremonies, up to ceremony \w+: 2$/),
        ]);
      },
    );

    it.runIf(isDual)(
      'records a consent from a pause, and loses no share with a response',
      async () => {
        const lossy: typeof call = async (operation, payload) => {
          const response = await call(operation, payload);
          if (operation === 'seal.rotateKek') throw new Error('A lost response');
          return response;
        };
        const deps = prepare({ wait: () => Promise.reject(new Error('A pause')) }, lossy);
        await expect(begin(deps, 'replace-custodian')).rejects.toThrow('A pause');
        await agreeToCeremony();
        await expect(resumeCeremony(deps)).rejects.toThrow('A lost response');
        const { records } = await resumeCeremony(deps);
        await openBoxes(deps);
        expect(recordsOf(records, 'done').flatMap(({ consents = [] }) => consents)).toMatchObject([
          { given: [1, 3] },
        ]);
        expect(await faults()).toEqual([]);
      },
    );

    it.runIf(isDual)('fails once dual control is turned off', async () => {
      const disable = () => call('seal.setDualControl', { enabled: false });
      await disable().catch((error: { details: { id: string } }) => agree(error.details.id));
      await disable();
      expect(await faults()).toEqual([expect.stringContaining('has been turned off since')]);
    });
  },
);
