import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { pinFromFile } from '../../../src/hsm/index.ts';
import { fromHex, utf8Text } from '../../../src/lib/index.ts';
import {
  type CeremonyDeps,
  type CeremonyEnvironment,
  type CeremonyRecord,
  checkLive,
  type Player,
  readTranscript,
  receiptsOf,
  shippedScript,
  type Table,
  unlockIdentity,
} from '../../../src/seal/ceremony/index.ts';
import { slotChangesIn } from '../../../src/seal/ceremony/slot-history.ts';
import { lineOf, recordsOf } from '../../../src/seal/ceremony/transcript/index.ts';
import { run } from '../../cli/fake-io.ts';
import {
  beginCeremony,
  CeremonyGround,
  makePlayers,
  resumeCeremony,
  type TokenSlot,
  tableOf,
} from '../../harness/ceremony.ts';
import { SoftHsm, softHsmInstalled } from '../../harness/softhsm.ts';

describe.skipIf(!softHsmInstalled).each(['off', 'on'])(
  'the chain of ceremonies with dual control %s',
  (mode) => {
    const isDual = mode === 'on';
    const held: CeremonyDeps[] = [];
    /** The first token and the current shares, by their holders. */
    const secrets = new Map<string, string>();
    let founding: string;
    let hsm: SoftHsm;
    let tokens: readonly TokenSlot[];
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
      founding = (
        await run(['ceremony', 'script', 'found-cluster', ...(isDual ? ['--dual-control'] : [])])
      ).out;
      hsm = new SoftHsm();
      players = await makePlayers([
        ['Ana', 'administrator'],
        ['Bob', 'witness'],
        ['Olga', 'officer'],
        ['Cleo', 'custodian'],
        ['Dov', 'custodian'],
        ['Eve', 'custodian'],
      ]);
      tokens = [{ name: 'hsm', address: await hsm.makeToken('chain'), pinFile: hsm.pinFile() }];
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

    it('has papers with threshold, holders, versions, interruptions and duties', async () => {
      const print = async (paper: string, source = held[0]?.folder.path ?? '') => {
        const out = join(hsm.directory, `${paper}.html`);
        expect(await run(['ceremony', paper, source, '--out', out])).toMatchObject({ status: 0 });
        return readFileSync(out, 'utf8');
      };
      const [records = []] = transcripts();
      const page = await print('page');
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
      expect((await print('receipts')).match(/part of what the custodian signed/g)).toHaveLength(3);
      expect(() => receiptsOf(records.slice(0, -1))).toThrow('invalid transcript');
      // Eight steps, two approvals, the start and the end.
      expect((await print('checklist', 'found-cluster')).match(/class="box"/g)).toHaveLength(12);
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
      expect(await checkLive(transcripts().slice(1, 2), call)).toMatchObject({
        faults: [],
        chainChecked: false,
      });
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
          expect.stringMatching(/outside these ceremonies, before ceremony \w+: 2$/),
        ]);
        // Showing only the last transcript does not hide it.
        expect(await faults(transcripts().slice(-1))).not.toEqual([]);
      },
    );

    it.runIf(isDual)(
      'holds the other shipped scripts, with consent where slots change',
      async () => {
        const pinFile = hsm.pinFile(undefined, 'pin-b');
        const added: TokenSlot[] = [];
        for (const name of ['hsm-b', 'hsm-copy'])
          added.push({ name, address: await hsm.makeToken(name), pinFile });
        await cluster.node.stop();
        cluster.reach([...tokens, ...added]);
        await cluster.node.start();
        const slots = [
          ...cluster.ground.slots,
          ...added.map(({ name, address }) => ({
            name,
            kind: 'pkcs11' as const,
            token: address,
            pin: pinFromFile(pinFile),
          })),
        ];
        const needed = { 'add-hsm': 1, 'retire-hsm': 1, 'destroy-kek': 0, 'export-kek': 1 };
        for (const [kind, count] of Object.entries(needed)) {
          const deps = prepare();
          const { records } = await begin(
            { ...deps, environment: { ...deps.environment, slots } },
            kind,
          );
          expect(recordsOf(records, 'done').flatMap(({ consents = [] }) => consents)).toHaveLength(
            count,
          );
          expect(await faults()).toEqual([]);
        }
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

    it.runIf(isDual)(
      'fails once dual control is turned off, also if it is turned on again',
      async () => {
        for (const enabled of [false, true]) {
          const set = () => call('seal.setDualControl', { enabled });
          await set().catch((error: { details: { id: string } }) => agree(error.details.id));
          await set();
          expect(await faults()).toEqual([expect.stringContaining('Dual control was turned off')]);
        }
      },
    );

    it('is valid again after ceremonies have renewed every slot and then the root key', async () => {
      for (const kind of ['rotate-kek', 'replace-custodian', 'rotate-root']) {
        expect(await faults()).toHaveLength(1);
        await begin(prepare(), kind);
      }
      expect(await checkLive(transcripts(), call)).toMatchObject({
        faults: [],
        pastGaps: [expect.any(String)],
        chainChecked: true,
      });
    });
  },
);
