import { spawnSync } from 'node:child_process';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { fromHex, utf8Text } from '../../../src/lib/index.ts';
import {
  abandonCeremony,
  type CeremonyDeps,
  type CeremonyEnvironment,
  checkLive,
  checkTranscript,
  identityText,
  type Player,
  pageOf,
  shippedScript,
  type Table,
  unlockIdentity,
} from '../../../src/seal/ceremony/index.ts';
import { run } from '../../cli/fake-io.ts';
import {
  beginCeremony,
  CeremonyGround,
  elsewhere,
  makePlayers,
  resumeCeremony,
  tableOf,
} from '../../harness/ceremony.ts';
import { SoftHsm, softHsmInstalled } from '../../harness/softhsm.ts';

describe.skipIf(!softHsmInstalled)('ceremonies on bad days, under dual control', () => {
  const held: CeremonyDeps[] = [];
  /** The first token and the shares, by their holders. */
  const secrets = new Map<string, string>();
  const giveUp = { reason: 'a fire alarm', isForced: false };
  let first: SoftHsm;
  let second: SoftHsm;
  let cluster: CeremonyGround;
  let players: readonly Player[];

  const call: CeremonyEnvironment['call'] = (operation, payload, token) =>
    cluster.ground.call(operation, payload, token ?? secrets.get('Ana'));
  const faults = async () => {
    const transcripts = held.map(({ folder }) => folder.records());
    const own = transcripts.flatMap((records) => checkTranscript(records).faults);
    return [...own, ...(await checkLive(transcripts, call)).faults];
  };
  async function agree(): Promise<void> {
    const id = held.at(-1)?.folder.awaitedConsent()?.id ?? '';
    for (const name of ['Cleo', 'Eve'])
      await call('consent.agree', { id, share: secrets.get(name) ?? '' });
  }
  function prepare(overrides: Partial<Table> = {}, ownCall = call): CeremonyDeps {
    const table = tableOf(players, { wait: agree, ...overrides }, 'a test');
    const environment = { ...cluster.ground, call: ownCall };
    const deps = cluster.parts(table, `ceremony-${held.length}`, { environment });
    held.push(deps);
    return deps;
  }
  const begin = (deps: CeremonyDeps, kind: string) =>
    beginCeremony(deps, { script: shippedScript(kind) ?? kind, source: '', rehearsal: false });
  const pauseAt = (step: string): Partial<Table> => ({
    show({ title }) {
      if (title === step) throw new Error('A pause');
    },
  });
  const strongroom = (...words: string[]) =>
    spawnSync(process.execPath, [resolve('dist/cli/main.js'), ...words], {
      encoding: 'utf8',
      env: {
        ...process.env,
        STRONGROOM_FORMAT: 'table',
        STRONGROOM_TOKEN: secrets.get('Ana'),
        STRONGROOM_ADDR: cluster.node.ready.apiAddress,
        STRONGROOM_CACERT: join(cluster.node.dataDir, 'tls', 'ca.pem'),
      },
    });

  beforeAll(async () => {
    first = new SoftHsm();
    second = new SoftHsm();
    players = await makePlayers([
      ['Ana', 'administrator'],
      ['Bob', 'witness'],
      ['Olga', 'officer'],
      ['Cleo', 'custodian'],
      ['Dov', 'custodian'],
      ['Eve', 'custodian'],
    ]);
    const tokens = [
      { name: 'hsm', address: await first.makeToken('first'), pinFile: first.pinFile() },
      { name: 'hsm-b', address: await second.makeToken('second'), pinFile: second.pinFile() },
    ];
    const folder = join(first.directory, 'cluster');
    cluster = await CeremonyGround.start(folder, { tokens, shares: ['shares'] });
    const founding = prepare();
    const script = await run(['ceremony', 'script', 'found-cluster', '--dual-control']);
    await begin(founding, script.out);
    for (const { name, sealed } of founding.folder.boxes()) {
      const { locked, passphrase } = players.find((one) => one.locked.name === name) as Player;
      using identity = await unlockIdentity(locked, await passphrase());
      secrets.set(name, utf8Text(identity.open(fromHex(sealed)).reveal()));
    }
  }, 120_000);
  afterAll(async () => {
    await cluster?.[Symbol.asyncDispose]();
    first?.[Symbol.dispose]();
    second?.[Symbol.dispose]();
  });

  it('a new root key leaves the seal healthy, and the chain valid', async () => {
    await begin(prepare(), 'rotate-root');
    expect(strongroom('doctor').stdout).toMatch(/ok +An HSM protects the root key/);
    const { slots } = await call('seal.status', {});
    expect(slots.map(({ health }) => health)).toEqual(['ok', 'ok', 'ok']);
    expect(await faults()).toEqual([]);
  });

  it('abandoning withdraws the awaited consent, and leaves the chain valid', async () => {
    const deps = prepare({ wait: () => Promise.reject(new Error('A pause')) });
    await expect(begin(deps, 'rotate-kek')).rejects.toThrow('A pause');
    await agree();
    expect(await faults()).not.toEqual([]);
    const file = (name: string, content: string) => {
      writeFileSync(join(first.directory, name), content, { mode: 0o600 });
      return join(first.directory, name);
    };
    const passphraseFile = file('passphrase', (await players[0]?.passphrase()) ?? '');
    const people = players.slice(0, 2).map(({ role, locked }) => ({
      role,
      identity: file(locked.name, identityText(locked)),
      passphraseFile,
    }));
    const answers = file('answers', JSON.stringify({ people }));
    const flags = ['a fire alarm', '--answers', answers];
    expect(strongroom('ceremony', 'abandon', deps.folder.path, ...flags)).toMatchObject({
      status: 0,
    });
    expect((await call('consent.list', {})).requests).toEqual([]);
    const folders = held.map(({ folder }) => folder.path);
    expect(strongroom('ceremony', 'verify', ...folders, '--live')).toMatchObject({
      status: 0,
      stdout: expect.stringMatching(/abandoned +true/),
      stderr: expect.stringContaining('abandoned: a fire alarm'),
    });
    await expect(resumeCeremony(deps)).rejects.toThrow('it was abandoned');
  });

  it('abandoning removes a ceremony in which nobody has signed', async () => {
    const deps = prepare({ seat: () => Promise.reject(new Error('Nobody came')) });
    await expect(begin(deps, 'rotate-root')).rejects.toThrow('Nobody came');
    await abandonCeremony(deps, giveUp);
    expect(existsSync(deps.folder.path)).toBe(false);
    held.pop();
  });

  it('an abandoned ceremony vouches for no key that it has not inspected', async () => {
    const lossy: typeof call = async (operation, payload) => {
      const response = await call(operation, payload);
      if (operation === 'seal.rotateKek') throw new Error('A lost response');
      return response;
    };
    const deps = prepare(pauseAt('new-key'), lossy);
    await expect(begin(deps, 'rotate-kek')).rejects.toThrow('A lost response');
    await expect(abandonCeremony(deps, giveUp)).rejects.toThrow('resume it');
    await expect(resumeCeremony(deps)).rejects.toThrow('A pause');
    await abandonCeremony({ ...deps, table: tableOf(players.map(elsewhere)) }, giveUp);
    expect(await faults()).toEqual([
      expect.stringContaining('abandoned before it had checked slot "hsm"'),
    ]);
    const next = prepare(pauseAt('nodes'));
    await expect(begin(next, 'rotate-kek')).rejects.toThrow('A pause');
    await abandonCeremony(next, giveUp);
    expect(await faults()).toEqual([]);
  });

  it('only the retirement of a lost HSM goes on without it, and only with a signed reason', async () => {
    rmSync(join(second.directory, 'tokens'), { recursive: true });
    const other = prepare();
    await expect(begin(other, 'rotate-root')).rejects.toMatchObject({
      code: expect.stringMatching(/^hsm\./),
    });
    await abandonCeremony(other, giveUp);

    const deps = prepare({ excuse: async (what) => (/gone/.test(what) ? undefined : 'a test') });
    await expect(begin(deps, 'retire-hsm')).rejects.toThrow('the HSM of slot "hsm-b" is gone');
    const table = tableOf(players, { wait: agree }, 'it burnt');
    const { records } = await resumeCeremony({ ...deps, table });
    const verdict = checkTranscript(records);
    expect(verdict.deviations.join()).toMatch(/its keys were not destroyed.*: it burnt/);
    expect(pageOf(records, verdict)).not.toMatch(/Left there|cannot be read/);
    const { slots } = await call('seal.status', {});
    expect(slots.map(({ name }) => name)).toEqual(['hsm', 'shares']);
    expect(await faults()).toEqual([]);
  });
});
