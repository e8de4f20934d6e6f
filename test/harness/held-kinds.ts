import { generateKeyPairSync, X509Certificate } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { TokenAddress } from '../../src/hsm/index.ts';
import {
  type AttestedKey,
  type CeremonyRecord,
  checkAttestation,
  checkLive,
  checkTranscript,
  type Player,
  shippedScript,
} from '../../src/seal/ceremony/index.ts';
import { sha256Hex } from '../../src/seal/ceremony/transcript/index.ts';
import { beginCeremony, CeremonyGround, makePlayers, type TokenSlot, tableOf } from './ceremony.ts';
import { SoftHsm } from './softhsm.ts';
import { YubiHsmMaker } from './yubihsm-maker.ts';

const DER = { type: 'spki', format: 'der' } as const;

/** In an order in which each finds what it needs. The last one restores the original state. */
const kinds = [
  'add-hsm',
  'rotate-kek',
  'rotate-root',
  'change-pin',
  'destroy-kek',
  'replace-custodian',
] as const;
const lastKinds = ['retire-hsm', 'export-kek'] as const;

/**
 * Runs every kind of ceremony for an existing cluster, one after the other, on a second HSM.
 *
 * @param makeToken creates the token of that HSM.
 * @param remarks warnings about its keys that people accept and sign.
 */
export function holdsEveryKind(makeToken: () => Promise<TokenAddress>, remarks = /^$/): void {
  const home = mkdtempSync(join(tmpdir(), 'strongroom-kinds-'));
  let players: readonly Player[];
  let hsm: SoftHsm;
  let cluster: CeremonyGround;
  let copy: TokenSlot;
  const transcripts: (readonly CeremonyRecord[])[] = [];
  beforeAll(async () => {
    hsm = new SoftHsm();
    players = await makePlayers([
      ['Ana', 'administrator'],
      ['Bob', 'witness'],
      ['Olga', 'officer'],
      ['Cleo', 'custodian'],
      ['Dov', 'custodian'],
      ['Eve', 'custodian'],
    ]);
    const first = { name: 'hsm', address: await hsm.makeToken('first'), pinFile: hsm.pinFile() };
    const pinFile = hsm.pinFile(undefined, 'pin-b');
    // Manufacturers only attest public keys.
    const mechanism = 'rsa-oaep-sha1' as const;
    const second = { name: 'hsm-b', address: await makeToken(), pinFile, mechanism };
    const copyAddress = await hsm.makeToken('copy');
    copy = { name: 'hsm-copy', address: copyAddress, pinFile: hsm.pinFile(undefined, 'pin-c') };
    const shares = ['shares'];
    const founded = { tokens: [first], shares };
    const tokens = [first, second, copy];
    cluster = await CeremonyGround.start(home, { tokens, shares }, founded);
  });
  afterAll(async () => {
    await cluster?.[Symbol.asyncDispose]();
    hsm?.[Symbol.dispose]();
    rmSync(home, { recursive: true, force: true });
  });

  const hold = async (kind: (typeof kinds | typeof lastKinds)[number] | 'end-compromise') => {
    const shipped = shippedScript(kind) ?? '';
    // Only SoftHSM lets a trusted key export another one.
    const script =
      kind === 'export-kek' ? shipped : shipped.replaceAll('slot: hsm\n', 'slot: hsm-b\n');
    const parts = cluster.parts(
      tableOf(players, {}, 'this is a test'),
      `${kind}-${transcripts.length}`,
    );
    const { records } = await beginCeremony(parts, { script, source: kind, rehearsal: false });
    const { faults, deviations: shown } = checkTranscript(records);
    const deviations = shown.filter((one) => !remarks.test(one));
    transcripts.push(records);
    const { faults: live } = await checkLive([records], cluster.ground.call);
    const { slots } = await checkLive(transcripts, cluster.ground.call);
    // No ceremony founded this cluster, so its first slots are unexplained until one replaces their keys.
    if (kind === 'export-kek')
      expect(slots.filter(({ ceremony }) => ceremony === null)).toEqual([]);
    return { faults, deviations, live };
  };
  const accepted = {
    faults: [],
    deviations: ['Nobody was asked: the answers came from a file', 'no rehearsal: this is a test'],
    live: [],
  };

  it.each(kinds)('holds a ceremony of kind %s that an auditor accepts', async (kind) => {
    expect(await hold(kind)).toEqual(accepted);
  });

  it("stores the HSM maker's attestation of the key, for an auditor to check", async () => {
    const maker = await YubiHsmMaker.create();
    const file = async () => {
      const facts = await cluster.ground.sealFacts();
      const key = facts?.slots.find(({ name }) => name === 'hsm-b')?.kek?.publicKey;
      const written = join(home, 'attestation.pem');
      writeFileSync(written, await maker.attest(key ?? new Uint8Array(0)));
      return written;
    };
    const script = `${shippedScript('rotate-kek')?.replaceAll('slot: hsm\n', 'slot: hsm-b\n')}
  - { id: attestation, do: attest-key, slot: hsm-b, by: witness, say: Name the file. }
`;
    const table = tableOf(players, { file }, 'this is a test');
    const parts = cluster.parts(table, 'attested');
    const { records } = await beginCeremony(parts, { script, source: '', rehearsal: false });
    expect(checkTranscript(records).faults).toEqual([]);
    transcripts.push(records);
    const done = records.find((one) => one.kind === 'done' && one.action === 'attest-key');
    const { evidence } = done as unknown as { readonly evidence: AttestedKey };
    const roots = [new X509Certificate(maker.rootPem)];
    expect(checkAttestation(evidence, roots)).toMatchObject({ unchecked: [], faults: [] });
    // An attestation that is added later belongs to another key.
    const other = await maker.attest(generateKeyPairSync('ed25519').publicKey.export(DER));
    const attestation = { sha256: sha256Hex(other), base64: btoa(other) };
    const changed = records.map((one) =>
      one === done ? { ...one, evidence: { ...evidence, attestation } } : one,
    );
    expect(checkTranscript(changed).faults.join()).toContain('It is for another key');
  });

  it.each(lastKinds)('holds a ceremony of kind %s that an auditor accepts', async (kind) => {
    expect(await hold(kind)).toEqual(accepted);
  });

  it('starts a chain without a founding, once every slot and the root key are renewed', async () => {
    const live = () => checkLive(transcripts, cluster.ground.call);
    expect((await live()).faults).toEqual(['None of these ceremonies founded the cluster']);
    await hold('rotate-root');
    expect(await live()).toMatchObject({ faults: [], chainChecked: true });
  });

  it('ends a compromise in a ceremony that continues the chain', async () => {
    expect(await hold('end-compromise')).toMatchObject({ faults: [], live: [] });
    const { call } = cluster.ground;
    expect(await call('seal.getCompromise', {})).toMatchObject({ finished: true, dropped: [] });
    expect(await checkLive(transcripts, call)).toMatchObject({ faults: [], chainChecked: true });
  });

  it('can be unsealed by either of two HSMs after an export', async () => {
    await cluster.node.stop();
    cluster.reach([{ ...copy, name: 'hsm' }]);
    await cluster.node.start();
    await expect
      .poll(() => cluster.ground.call('seal.status', {}))
      .toMatchObject({ sealed: false });
  });
}
