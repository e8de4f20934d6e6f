import { spawnSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { DiskSpace, missingForFullDisk } from '../../../chaos/index.ts';
import { fromHex, hex, StrongroomError, utf8Bytes, utf8Text } from '../../../src/lib/index.ts';
import { sealFor } from '../../../src/seal/ceremony/identity.ts';
import {
  type CeremonyEnvironment,
  CeremonyFolder,
  type CeremonyRecord,
  checkLive,
  checkTranscript,
  type Player,
  pageOf,
  shippedScript,
  signingMachineOf,
  unlockIdentity,
} from '../../../src/seal/ceremony/index.ts';
import { type CanonicalJson, digestOf } from '../../../src/seal/ceremony/transcript/index.ts';
import {
  beginCeremony,
  CeremonyGround,
  elsewhere,
  makePlayers,
  resumeCeremony,
  tableOf,
} from '../../harness/ceremony.ts';
import { requirement } from '../../harness/requirements.ts';
import { PIN, pkcs11ToolInstalled, SoftHsm, softHsmInstalled } from '../../harness/softhsm.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

const script = shippedScript('found-cluster') ?? '';
const wanted = { script, source: 'found-cluster', rehearsal: false };

/** Records as an attacker would write them who can compute the chain, but has nobody's key. */
function rechained(records: readonly CeremonyRecord[]): readonly CeremonyRecord[] {
  const out: CeremonyRecord[] = [];
  for (const record of records) {
    const before = out.at(-1);
    const prev = before === undefined ? '' : digestOf(before);
    out.push({ ...record, seq: out.length, prev });
  }
  return out;
}

/** The secret that a ceremony has encrypted for one of its people. */
async function openedBy(player: Player, folder: CeremonyFolder): Promise<string> {
  using identity = await unlockIdentity(player.locked, await player.passphrase());
  const own = folder.boxes().find((box) => box.name === player.locked.name);
  using secret = identity.open(fromHex(own?.sealed ?? ''));
  return utf8Text(secret.reveal());
}

describe.skipIf(!softHsmInstalled)('founding a cluster', () => {
  let home: string;
  let hsm: SoftHsm;
  let players: readonly Player[];
  let rehearsal: readonly CeremonyRecord[];
  let real: readonly CeremonyRecord[];
  let cluster: CeremonyGround;
  let folder: CeremonyFolder;
  const space = new DiskSpace();
  const canFillDisk = requirement(
    'full disks',
    missingForFullDisk() === undefined,
    'run the tests as root',
  );
  let wasFull = false;

  const start = async (label: string) => {
    const address = await hsm.makeToken(label);
    const slot = { name: 'hsm', address, pinFile: hsm.pinFile() };
    return CeremonyGround.start(join(home, label), { tokens: [slot], shares: ['shares'] });
  };

  beforeAll(async () => {
    home = await mkdtemp(join(tmpdir(), 'strongroom-founding-'));
    hsm = new SoftHsm();
    players = await makePlayers([
      ['Ana', 'administrator'],
      ['Bob', 'witness'],
      ['Cleo', 'custodian'],
      ['Dov', 'custodian'],
      ['Eve', 'custodian'],
    ]);
    await using passing = await start('rehearsal');
    const parts = passing.parts(tableOf(players), 'rehearsal');
    rehearsal = (await beginCeremony(parts, { ...wanted, rehearsal: true })).records;
    cluster = await start('real');
    const held = await leftAtEveryStep();
    real = held.records;
    folder = held.folder;
  }, 240_000);
  afterAll(async () => {
    space.unmountAll();
    await cluster?.[Symbol.asyncDispose]();
    hsm?.[Symbol.dispose]();
    rmSync(home, { recursive: true, force: true });
  });

  /** The worst case: people interrupt it at every step, a record is only half written, and the disk is full. */
  async function leftAtEveryStep() {
    const disk = join(home, 'disk');
    if (canFillDisk) await space.mount('disk', disk);
    const fill = async () => {
      if (canFillDisk) await space.limit('others', ['disk'], 0);
    };
    const call: CeremonyEnvironment['call'] = async (...args) => {
      const answer = await cluster.ground.call(...args);
      // Secrets that are only shown once must not be lost, even on a full disk.
      if (args[0] === 'seal.init') await fill();
      return answer;
    };
    let confirmed = 0;
    const stopped = new StrongroomError('ceremony.stopped', 'Stopped');
    const confirm = async () => {
      confirmed += 1;
      if (confirmed % 2 === 1) throw stopped;
      return { kind: 'as-expected' } as const;
    };
    const stored = new CeremonyFolder(join(disk, 'ceremony'));
    // One person signs on another machine, one proves a share there, and one provides the first token from there.
    const apart = ['Ana', 'Bob', 'Cleo'];
    const seats = players.map((one) => (apart.includes(one.locked.name) ? elsewhere(one) : one));
    const parts = cluster.parts(tableOf(seats, { confirm }), '', {
      folder: stored,
      environment: { ...cluster.ground, call },
    });
    await expect(beginCeremony(parts, { ...wanted, rehearsed: rehearsal })).rejects.toBe(stopped);
    expect(await cluster.ground.call('seal.status', {})).toMatchObject({ initialized: false });
    writeFileSync(stored.transcript, '{"v":1,"half', { flag: 'a' });
    for (let round = 1; round < 20; round++) {
      try {
        const { records } = await resumeCeremony(parts);
        const copy = new CeremonyFolder(join(home, 'kept'));
        copy.create();
        copy.saveBoxes(stored.boxes());
        return { records, folder: copy };
      } catch (error) {
        if (error === stopped) continue;
        expect(String(error)).toContain('the disk is full (ENOSPC)');
        wasFull = true;
        await space.unlimit('others');
      }
    }
    throw new Error('It came to no end');
  }

  it.runIf(canFillDisk)(
    'continues after its disk was full, and keeps the secrets that were shown once',
    () => {
      expect(wasFull).toBe(true);
      expect(folder.boxes()).not.toEqual([]);
    },
  );

  it('verifies for an auditor and for the running cluster, even if it was interrupted at every step', async () => {
    expect(checkTranscript(rehearsal)).toMatchObject({ rehearsal: true, faults: [] });
    expect(checkTranscript(real)).toMatchObject({
      rehearsal: false,
      faults: [],
      deviations: ['Nobody was asked: the answers came from a file'],
    });
    expect((await checkLive([real], cluster.ground.call)).faults).toEqual([]);
    expect((await checkLive([rehearsal], cluster.ground.call)).faults.join()).toContain(
      'The cluster has no record of this ceremony',
    );
  });

  it("detects a dishonest administrator's changes to its transcript", () => {
    const at = (step: string) => real.findIndex((one) => one.kind === 'done' && one.step === step);
    const with_ = (place: number, change: object) =>
      real.map((one, index) => (index === place ? { ...one, ...change } : one)) as CeremonyRecord[];
    const without = (place: number) => real.filter((_, index) => index !== place);
    const faults = (records: readonly CeremonyRecord[]) =>
      checkTranscript(records).faults.join('\n');

    const changed = with_(at('clock'), { confirmed: ['Bob'] });
    expect(faults(changed)).toContain(`Record ${at('clock')} was changed`);
    expect(faults(rechained(changed))).toContain(
      'the signed digest is not that of the previous record',
    );

    expect(faults(without(at('token')))).toContain(`Record ${at('token')} was dropped`);
    expect(faults(rechained(without(at('token'))))).toContain('Step "token" was not done');
    expect(faults(real.slice(0, -2))).toContain('It was not closed');

    const disguised = rechained(rehearsal.map((one) => ({ ...one, rehearsal: false })));
    // Even if every signature is moved to the changed records, it belongs to a rehearsal.
    const moved = rehearsal.map((one) => ({ ...one, rehearsal: false }));
    expect(faults(moved)).toContain('Ana signed a rehearsal, and it is shown as the real one');
    expect(faults(disguised)).not.toBe('');

    const key = real[at('key')] as unknown as { evidence: { keys: { serial: string }[] } };
    const keys = key.evidence.keys.map((one) => ({ ...one, serial: 'another' }));
    const swapped = with_(at('key'), {
      evidence: { ...key.evidence, keys } as unknown as CanonicalJson,
    });
    expect(faults(rechained(swapped))).toContain('the token of slot "hsm" was swapped');

    const closing = real.length - 1;
    const { signatures } = real[closing] as Extract<CeremonyRecord, { kind: 'signed' }>;
    const [first] = signatures;
    const twice = with_(closing, { signatures: [first, first, ...signatures.slice(2)] });
    expect(faults(twice)).toContain('Ana signed twice');
    expect(faults(twice)).toContain('0 as witness signed, but the quorum is 1');

    const seated = real.findIndex((one) => one.kind === 'seated');
    const { people } = real[seated] as Extract<CeremonyRecord, { kind: 'seated' }>;
    const alone = with_(seated, { people: people.map((one) => ({ ...one, key: people[0]?.key })) });
    expect(faults(alone)).toContain('have the same key: one person took part and signed twice');
  });

  it('records who signed on their own machine, and accepts no other claim about it', () => {
    const { people, faults } = checkTranscript(real);
    expect(faults).toEqual([]);
    const places = people.map((person) => [person.name, signingMachineOf(real, person)]);
    expect(Object.fromEntries(places)).toEqual({
      Ana: 'own machine',
      Bob: 'own machine',
      Cleo: 'own machine',
      Dov: 'machine of the ceremony',
      Eve: 'machine of the ceremony',
    });
    expect(pageOf(real, checkTranscript(real))).toMatch(/Bob<\/td>.*<td>own machine<\/td>/);
    const closing = real.at(-1) as Extract<CeremonyRecord, { kind: 'signed' }>;
    const claimed = closing.signatures.map(({ key, signature }) => ({
      key,
      signature,
      elsewhere: true as const,
    }));
    const { faults: found } = checkTranscript([
      ...real.slice(0, -1),
      { ...closing, signatures: claimed },
    ]);
    expect(found.join()).toMatch(/signature of Dov .*signature of Eve /);
    expect(found.join()).not.toContain('signature of Bob');
  });

  it('creates a page that escapes its text, whatever people are called', () => {
    const named = JSON.parse(
      JSON.stringify(real).replaceAll('Bob', '<script>alert(1)</script>'),
    ) as readonly CeremonyRecord[];
    const page = pageOf(named, checkTranscript(named));
    expect(page).toContain('&#60;script&#62;alert(1)');
    expect(page).not.toContain('<script');
    expect(page).not.toMatch(/(?:src|href)=/);
    expect(page).toContain('This transcript proves nothing');
    expect(pageOf(rehearsal, checkTranscript(rehearsal))).toContain('REHEARSAL');
  });

  it('gives each custodian a share that opens the vault, and that nobody else can read', async () => {
    const boxes = folder.boxes();
    const opened = async (name: string) => {
      const player = players.find(({ locked }) => locked.name === name);
      if (player === undefined) throw new Error(`There is no ${name}`);
      using identity = await unlockIdentity(player.locked, await player.passphrase());
      const foreign = boxes.find((box) => box.name !== name)?.sealed ?? '';
      expect(() => identity.open(fromHex(foreign))).toThrow('sealed to somebody else');
      return openedBy(player, folder);
    };
    const token = await opened('Ana');
    await cluster.ground.call('seal.seal', {}, token);
    for (const name of ['Cleo', 'Eve']) {
      const share = await opened(name);
      expect(JSON.stringify(real)).not.toContain(share.slice(-24));
      await cluster.ground.call('seal.unseal', { share });
    }
    expect(await cluster.ground.call('seal.status', {})).toMatchObject({ sealed: false });
    // Keys that are changed later don't belong to this ceremony. The node replaces a root key that shares have opened.
    const live = () => checkLive([real], cluster.ground.call);
    await expect
      .poll(async () => (await live()).notes.join())
      .toContain('The root key was rotated');
    expect((await live()).faults).toEqual([]);
    await cluster.ground.call('seal.rotateKek', { slot: 'hsm' }, token);
    expect((await live()).faults.join()).toContain('Slot "hsm" uses key');
  });

  it('warns a custodian about a share that is not theirs', async () => {
    const text = shippedScript('replace-custodian') ?? '';
    const own = new StrongroomError('ceremony.stopped', 'Stopped before the proof');
    let isLeft = false;
    const show = ({ title }: { readonly title: string }) => {
      if (title === 'shares' && !isLeft) {
        isLeft = true;
        throw own;
      }
    };
    const token = players[0] === undefined ? '' : await openedBy(players[0], folder);
    const call: CeremonyEnvironment['call'] = (operation, payload) =>
      cluster.ground.call(operation, payload, token);
    const ground = { ...cluster.ground, call };
    const parts = cluster.parts(tableOf(players, { show }, 'a test'), 'replaced', {
      environment: ground,
    });
    const other = { script: text, source: 'replace-custodian', rehearsal: false };
    await expect(beginCeremony(parts, other)).rejects.toBe(own);

    const made = parts.folder.boxes();
    const [, second] = made;
    const cleo = players.find(({ locked }) => locked.name === 'Cleo');
    const dov = players.find(({ locked }) => locked.name === 'Dov');
    if (cleo === undefined || dov === undefined || second === undefined) throw new Error('Nobody');
    const put = async (share: string) => {
      const sealed = hex(await sealFor(cleo.locked, utf8Bytes(share)));
      parts.folder.saveBoxes(made.map((box) => (box.name === 'Cleo' ? { ...box, sealed } : box)));
    };
    await put(await openedBy(dov, parts.folder));
    await expect(resumeCeremony(parts)).rejects.toThrow('Cleo should have share 1 and got share 2');
    await put(await openedBy(cleo, folder));
    await expect(resumeCeremony(parts)).rejects.toThrow(
      /Share 1 of set \w+ belongs to another set/,
    );
    await put('srshare1-nonsense');
    await expect(resumeCeremony(parts)).rejects.toThrow('This is not a valid share');
    parts.folder.saveBoxes(made);
    const { records } = await resumeCeremony(parts);
    expect(checkTranscript(records).faults).toEqual([]);
  });

  it('is required for new shares if one person has only a token', async () => {
    const token = players[0] === undefined ? '' : await openedBy(players[0], folder);
    const before = await cluster.ground.call('seal.status', {});
    const asked = { slot: 'shares', shares: 3, threshold: 2 };
    const ask = (ceremony: readonly CeremonyRecord[]) => {
      const text = ceremony.map((record) => JSON.stringify(record)).join('\n');
      return cluster.ground.call('seal.rotateKek', { ...asked, ceremony: text }, token);
    };
    const refused = (why: string) => ({
      code: 'seal.shares-needed',
      message: expect.stringContaining(why),
    });
    await expect(ask([])).rejects.toMatchObject(refused('a token alone is not enough'));
    await expect(ask(rehearsal)).rejects.toMatchObject(refused('is a rehearsal'));
    // The records of the previous test, which anybody may read.
    const held = new CeremonyFolder(join(home, 'real', 'replaced')).records();
    await expect(ask(held)).rejects.toMatchObject(refused('has ended'));
    const renamed = held.map((one) => ({ ...one, ceremony: '00'.repeat(16) }));
    await expect(ask(rechained(renamed))).rejects.toMatchObject(refused('its ceremony is invalid'));
    // The creation time of the current shares is public.
    expect(Number(before.sharesMadeAtMs)).toBeGreaterThan(Date.parse(real[0]?.at ?? ''));
    const { shareSet } = await cluster.ground.call('seal.status', {});
    expect(shareSet).toBe(before.shareSet);
  });

  it('does not begin without a rehearsal of the same script, unless all sign why', async () => {
    const other = { ...wanted, script: script.replace('people: 3', 'people: 4') };
    const parts = cluster.parts(tableOf(players), 'unrehearsed');
    await expect(beginCeremony(parts, { ...other, rehearsed: rehearsal })).rejects.toThrow(
      'it followed another script',
    );
    await expect(beginCeremony(parts, wanted)).rejects.toThrow('Cannot begin without a rehearsal');
    const excused = cluster.parts(tableOf(players, {}, 'no time'), 'excused');
    await expect(beginCeremony(excused, wanted)).rejects.toThrow('is already initialised');
    expect(checkTranscript(excused.folder.records()).deviations).toContain('no rehearsal: no time');
  });

  it.skipIf(!pkcs11ToolInstalled)('stops at a token that holds unknown objects', async () => {
    await using fresh = await start('foreign');
    const slot = fresh.ground.slots.find(({ kind }) => kind === 'pkcs11');
    if (slot?.kind !== 'pkcs11') throw new Error('There is no token');
    const login = ['--module', slot.token.module, '--token-label', 'foreign', '--login'];
    const make = ['--pin', PIN, '--keygen', '--key-type', 'aes:32', '--label', 'backdoor'];
    const environment = { ...process.env, ...slot.token.environment };
    expect(spawnSync('pkcs11-tool', [...login, ...make], { env: environment }).status).toBe(0);
    const parts = fresh.parts(tableOf(players), 'ceremony');
    await expect(beginCeremony(parts, { ...wanted, rehearsed: rehearsal })).rejects.toThrow(
      'step "token": the token of slot "hsm" contains objects that do not belong to this cluster: secret key "backdoor"',
    );
    expect(await fresh.ground.call('seal.status', {})).toMatchObject({ initialized: false });
  });

  it("creates no keys if the node reaches another HSM than the ceremony's machine", async () => {
    await using fresh = await start('elsewhere');
    const call: CeremonyEnvironment['call'] = (operation, payload, token) => {
      const isInit = operation === 'seal.init';
      const asked = isInit ? { ...payload, tokenSerials: { hsm: 'another' } } : payload;
      return fresh.ground.call(operation, asked, token);
    };
    const parts = fresh.parts(tableOf(players), 'here', { environment: { ...fresh.ground, call } });
    await expect(beginCeremony(parts, { ...wanted, rehearsed: rehearsal })).rejects.toMatchObject({
      code: 'hsm.token-exchanged',
    });
    expect(await fresh.ground.call('seal.status', {})).toMatchObject({ initialized: false });
  });

  it('refuses a wrong clock, and a person who takes part twice', async () => {
    const { clock } = cluster.parts(tableOf(players), '');
    const yesterday = { ...clock, wallMs: () => Date.now() - 86_400_000 };
    const late = cluster.parts(tableOf(players), 'late', { clock: yesterday });
    const rehearsed = { ...wanted, rehearsed: rehearsal };
    await expect(beginCeremony(late, rehearsed)).rejects.toThrow(
      'The clock of this machine is wrong',
    );

    const [ana] = players;
    const twice = players.map((one) =>
      one.role === 'witness' && ana ? { ...ana, role: one.role } : one,
    );
    const parts = cluster.parts(tableOf(twice), 'twice');
    await expect(beginCeremony(parts, rehearsed)).rejects.toThrow(
      'Ana already takes part as administrator: a person can have only one role',
    );
  });

  it('is held in one terminal at a time', async () => {
    const held = new CeremonyFolder(join(temporaryFolder(), 'held'));
    held.create();
    writeFileSync(
      held.transcript,
      `${real
        .slice(0, 6)
        .map((one) => JSON.stringify(one))
        .join('\n')}\n`,
    );
    using _other = held.hold();
    const parts = cluster.parts(tableOf(players), '', { folder: held });
    await expect(resumeCeremony(parts)).rejects.toThrow('it is running in another terminal');
  });

  it('does not continue with a transcript that was changed', async () => {
    const changed = new CeremonyFolder(join(temporaryFolder(), 'changed'));
    changed.create();
    const lines = real.slice(0, 6).map((one) => JSON.stringify(one));
    writeFileSync(changed.transcript, `${lines.join('\n').replace('Bob', 'Rob')}\n`);
    const parts = cluster.parts(tableOf(players), '', { folder: changed });
    await expect(resumeCeremony(parts)).rejects.toThrow('was changed');
    expect(readFileSync(changed.transcript, 'utf8')).toContain('Rob');
  });
});
