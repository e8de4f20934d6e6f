import { createHash, X509Certificate } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { certificatesOf } from '../../../src/cli/commands/ceremony/certificates.ts';
import { StrongroomError } from '../../../src/lib/index.ts';
import {
  type AuthorityKeyEvidence,
  authorityKeysIn,
  type CeremonyRecord,
  checkLive,
  checkTranscript,
  type Player,
  pageOf,
  parseScript,
  shippedScript,
  spoken,
} from '../../../src/seal/ceremony/index.ts';
import { probeEvidence } from '../../../src/seal/ceremony/tokens.ts';
import { describeProbe, faultsOfLast } from '../../../src/seal/ceremony/transcript/index.ts';
import {
  beginCeremony,
  CeremonyGround,
  elsewhere,
  makePlayers,
  resumeCeremony,
  tableOf,
} from '../../harness/ceremony.ts';
import { SoftHsm, softHsmInstalled } from '../../harness/softhsm.ts';

const script = shippedScript('make-authority-key') ?? '';
const wanted = { script, source: 'make-authority-key', rehearsal: false };

describe.skipIf(!softHsmInstalled)('the key of an authority', () => {
  let hsm: SoftHsm;
  let cluster: CeremonyGround;
  let players: readonly Player[];
  let records: readonly CeremonyRecord[];

  beforeAll(async () => {
    hsm = new SoftHsm();
    players = await makePlayers([
      ['Ana', 'administrator'],
      ['Bob', 'witness'],
    ]);
    const pinFile = hsm.pinFile();
    const seal = { name: 'seal', address: await hsm.makeToken('seal'), pinFile };
    const engines = [{ name: 'hsm', address: await hsm.makeToken('authorities'), pinFile }];
    const slots = { tokens: [seal], shares: [], engines };
    cluster = await CeremonyGround.start(join(hsm.directory, 'cluster'), slots, slots);
    records = await heldWithAPause();
  });
  afterAll(async () => {
    await cluster?.[Symbol.asyncDispose]();
    hsm?.[Symbol.dispose]();
  });

  /** The terminal is closed after the key was created, but before anything is recorded. */
  async function heldWithAPause() {
    const gone = new StrongroomError('ceremony.stopped', 'The terminal was closed');
    let confirmed = 0;
    const confirm = async () => {
      confirmed += 1;
      if (confirmed === 4) throw gone;
      return { kind: 'as-expected' } as const;
    };
    const seats = players.map((one) => (one.role === 'witness' ? elsewhere(one) : one));
    const parts = cluster.parts(tableOf(seats, { confirm }, 'a test'), 'held');
    await expect(beginCeremony(parts, wanted)).rejects.toBe(gone);
    return (await resumeCeremony(parts)).records;
  }

  const made = (): AuthorityKeyEvidence => {
    const [key] = authorityKeysIn(records);
    if (key === undefined) throw new Error('The ceremony made no key');
    return key;
  };

  /** The transcript with changed evidence, as an attacker without anybody's identity could write it. */
  const faultsWith = (change: Partial<AuthorityKeyEvidence>): string => {
    const changed = records.map((record) =>
      record.kind === 'done' && record.action === 'inspect-authority-key'
        ? { ...record, evidence: { ...made(), ...change } }
        : record,
    ) as readonly CeremonyRecord[];
    return checkTranscript(changed).faults.join('\n');
  };

  it('is created once even if the ceremony is interrupted right after, and an auditor accepts it', async () => {
    expect(checkTranscript(records)).toMatchObject({
      faults: [],
      deviations: ['Nobody was asked: the answers came from a file', 'no rehearsal: a test'],
    });
    expect(await checkLive([records], cluster.ground.call)).toMatchObject({
      faults: [],
      chainChecked: false,
      notes: expect.arrayContaining(['Not checked: who created slot "seal"']),
    });
    expect(made()).toMatchObject({ key: 'root-ca', type: 'ecdsa-p384' });
    expect(pageOf(records, checkTranscript(records))).toContain(spoken(made().fingerprint));
  });

  it('matches the root certificate, as a file with its chain or its public key shows', async () => {
    const { call } = cluster.ground;
    await call('namespace.mount', { path: 'pki', type: 'pki' });
    const asked = { mount: 'pki', exported: 'kms', managedKeyName: 'root-ca', commonName: 'Root' };
    await expect(call('pki.generateRoot', asked)).rejects.toMatchObject({
      code: 'hsm.key-not-allowed',
    });
    const allowed = { path: 'pki', allowedManagedKeys: { items: ['root-ca'] } };
    await call('namespace.tuneMount', allowed);
    const root = String((await call('pki.generateRoot', asked))['certificate']);
    const other = String(
      (await call('pki.generateRoot', { ...asked, exported: 'internal' }))['certificate'],
    );
    const foundIn = (text: string) => {
      const file = join(hsm.directory, 'shown.pem');
      writeFileSync(file, text);
      return certificatesOf(records, file);
    };
    expect(foundIn(`${other}\n${root}\n`)).toEqual({
      checked: [
        { subject: 'CN=Root', key: null },
        { subject: 'CN=Root', key: 'root-ca' },
      ],
      faults: [],
    });
    const { publicKey } = new X509Certificate(root);
    const pem = String(publicKey.export({ type: 'spki', format: 'pem' }));
    expect(foundIn(pem).checked).toEqual([{ subject: 'public key', key: 'root-ca' }]);
    expect(foundIn(other).faults).toEqual([expect.stringContaining('has a key of this ceremony')]);
    expect(() => foundIn('nothing')).toThrow('no X.509 certificate and no public key');
  });

  it('cannot be exchanged in the transcript, or described as better than it is', () => {
    const { attributes, probe } = made();
    const other = Buffer.from('another key');
    const fingerprint = createHash('sha256').update(other).digest('hex');
    const swapped = faultsWith({ publicKey: other.toString('base64'), fingerprint });
    expect(swapped).toContain('it is not the one that was created in this ceremony');
    expect(swapped).toContain('the HSM did not sign with its private key');
    expect(faultsWith({ registered: fingerprint })).toContain('the vault would sign with');
    expect(faultsWith({ attributes: { ...attributes, local: false } })).toContain(
      '"local" is false',
    );
    expect(faultsWith({ probe: probe.slice(1) })).toContain('nobody tried to read the key value');
    const allowed = probe.map((one) => ({ ...one, refused: false }));
    expect(faultsWith({ probe: allowed })).toContain('allowed to make it extractable');
    // A signature from another ceremony.
    const foreign = records.map((record) => ({ ...record, ceremony: '00'.repeat(16) }));
    expect(checkTranscript(foreign).faults.join()).toContain('did not sign with its private key');
  });

  it('needs a signed reason if a use could not be tried, or the token does not confirm its origin', () => {
    const check = 'wrap it under another key';
    const probe = [
      ...made().probe.filter((finding) => finding.check !== check),
      ...probeEvidence([{ check, answer: 'no helper key', passed: true, isUntried: true }]),
    ];
    const evidence = { ...made(), probe, attributes: { ...made().attributes, local: false } };
    const changed = records.map((record) =>
      record.kind === 'done' && record.step === 'key' ? { ...record, evidence } : record,
    );
    expect(faultsOfLast(parseScript(script, ''), changed)).toEqual({
      grave: [],
      excusable: [
        expect.stringContaining('"local" is false'),
        expect.stringContaining('could not be tried'),
      ],
    });
    expect(describeProbe(probe).filter(([, text]) => text.includes(check))).toEqual([
      ['Could not be tried', `${check} (no helper key)`],
    ]);
  });

  it('is never an existing key: the next ceremony requires another name, and creates nothing', async () => {
    const parts = cluster.parts(tableOf(players, {}, 'a test'), 'again');
    await expect(beginCeremony(parts, wanted)).rejects.toThrow(
      '"root-ca" already exists in the HSM',
    );
    const renamed = script.replaceAll('root-ca', 'next-ca').replace('ecdsa-p384', 'ed25519');
    const next = cluster.parts(tableOf(players, {}, 'a test'), 'next');
    const held = await beginCeremony(next, { ...wanted, script: renamed });
    // By now, the first key belongs to the vault, so it needs no explanation.
    expect(checkTranscript(held.records)).toMatchObject({ faults: [] });
    expect(authorityKeysIn(held.records)).toMatchObject([{ key: 'next-ca', type: 'ed25519' }]);
  });
});

describe('the script for the key of an authority', () => {
  it.each([
    ['type: ecdsa-p384', 'type: ecdsa-p348', 'did you mean "ecdsa-p384"?'],
    ['key: root-ca #', 'key: Root CA #', 'up to 32 lower-case letters, digits and dashes'],
    ['    key: root-ca # What it is called, in the HSM and in the vault.\n', '', 'needs "key"'],
    ['slot: hsm/hsm\n    key', 'slot: hsm\n    key', 'needs an HSM of "hsms"'],
    ['do: check-clock', 'do: check-clock\n    key: x', '"check-clock" takes no "key"'],
  ])('with "%s" as "%s" is refused: %s', (right, wrong, why) => {
    expect(script).toContain(right);
    expect(() => parseScript(script.replace(right, wrong), 'mine.yaml')).toThrow(why);
  });

  it('leaves the keys of engines to the steps that handle them', () => {
    const text = (shippedScript('change-pin') ?? '').replace(
      'do: change-pin\n    by: officer\n    slot: hsm',
      'do: change-pin\n    by: officer\n    slot: hsm/hsm',
    );
    expect(() => parseScript(text, 'mine.yaml')).toThrow('works on slots of the seal');
  });
});
