import { decrypt, generateKey, readKey, readMessage, readPrivateKey } from 'openpgp';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { SystemRandom, utf8Bytes } from '../../../../src/lib/index.ts';
import type { Agreement, Seal } from '../../../../src/seal/index.ts';
import { Rekey } from '../../../../src/server/keys/rekey/rekey.ts';
import { RootAttempt } from '../../../../src/server/keys/rekey/root-attempt.ts';
import type { RecoveryControls, SealControls } from '../../../../src/vault/index.ts';
import { nodeSeal } from '../../../harness/seal.ts';
import { MemorySealRecords } from '../../../harness/seal-records.ts';
import { SteppedClock } from '../../../harness/vault.ts';

type RekeyControls = SealControls['rekey'];
type RootAttemptControls = RecoveryControls['rootAttempt'];

const random = new SystemRandom();
const slots = [{ kind: 'shamir' as const, name: 'people' }];
const who = (isTrusted: boolean) =>
  ({
    isTrusted: () => isTrusted,
    signal: new AbortController().signal,
    log: { warn() {} },
    remoteAddress: '192.0.2.1:1',
  }) as never;
const admin = who(true);
const stranger = who(false);
const wish = {
  shares: 3,
  threshold: 2,
  pgpKeys: [] as readonly Uint8Array[],
  backup: false,
  requireVerification: false,
  share: '',
  slot: '',
};

/** An unsealed node, and its three shares. */
describe('holders of shares', () => {
  let records: MemorySealRecords;
  let clock: SteppedClock;
  let seals: Seal[];
  let shares: readonly string[];
  let attempts: {
    clock: SteppedClock;
    random: SystemRandom;
    newAgreement: () => Agreement;
  };

  const node = () => {
    const made = nodeSeal(records, slots, { nodeId: seals.length + 1 });
    seals.push(made);
    return made;
  };
  beforeEach(async () => {
    records = new MemorySealRecords();
    clock = new SteppedClock();
    seals = [];
    const leader = node();
    const made = await leader.initialize({ shares: 3, threshold: 2 });
    made.root[Symbol.dispose]();
    shares = made.shares;
    attempts = {
      clock,
      random,
      newAgreement: () => leader.newAgreement(),
    };
  });
  afterEach(async () => {
    for (const seal of seals) await seal[Symbol.asyncDispose]();
  });

  /** Whether these shares unseal a node that starts now. */
  const opensWith = async ([first = '', second = '']: readonly string[]) => {
    const restarted = node();
    try {
      await restarted.submitShare(first);
      await restarted.submitShare(second);
    } catch {
      return false;
    }
    return restarted.state() === 'unsealed';
  };

  describe('create new shares', () => {
    const desk = (): RekeyControls & Disposable => {
      const stored = new Map<string, Uint8Array>();
      return new Rekey({
        ...attempts,
        seal: seals[0] as Seal,
        records: {
          get: (name) => {
            const value = stored.get(name);
            return value === undefined ? undefined : { value, revision: 1 as never };
          },
          update: async (changes) => {
            for (const [name, value] of changes)
              if (value === undefined) stored.delete(name);
              else stored.set(name, value);
            return true;
          },
        },
      });
    };
    const agree = async (rekey: RekeyControls, nonce = '') => {
      await rekey.submitShare(stranger, { share: shares[0] ?? '', nonce });
      return rekey.submitShare(stranger, { share: shares[2] ?? '', nonce });
    };

    it('which unseal after a restart, while the previous ones do not', async () => {
      using rekey = desk();
      const { nonce } = await rekey.start(admin, wish);
      expect(
        await rekey.submitShare(stranger, { share: shares[0] ?? '', nonce: nonce ?? '' }),
      ).toMatchObject({
        started: true,
        sharesNeeded: 2,
        sharesGiven: 1,
      });
      // A repeated share only counts once.
      await rekey.submitShare(stranger, { share: shares[0] ?? '', nonce: nonce ?? '' });
      const made = await rekey.submitShare(stranger, {
        share: shares[1] ?? '',
        nonce: nonce ?? '',
      });
      expect(made).toMatchObject({ complete: true });
      expect(made.newShares).toHaveLength(3);
      expect(await rekey.status()).toMatchObject({ started: false });
      expect(await opensWith(made.newShares ?? [])).toBe(true);
      expect(await opensWith(shares)).toBe(false);
    });

    it('which take effect only after they are confirmed, if that is required', async () => {
      using rekey = desk();
      const { nonce } = await rekey.start(admin, { ...wish, requireVerification: true });
      const { newShares = [], verificationNonce = '' } = await agree(rekey, nonce);
      expect(await opensWith(shares)).toBe(true);
      await rekey.prove(stranger, { share: newShares[0] ?? '', nonce: verificationNonce });
      await expect(
        rekey.prove(stranger, { share: shares[1] ?? '', nonce: verificationNonce }),
      ).rejects.toMatchObject({ code: 'seal.share-foreign' });
      // A new start gets another nonce, and deletes the collected shares.
      const anew = await rekey.restartProof(stranger, { nonce: verificationNonce });
      expect(anew).toMatchObject({ sharesGiven: 0, sharesNeeded: 2 });
      expect(anew.nonce).not.toBe(verificationNonce);
      await rekey.prove(stranger, { share: newShares[0] ?? '', nonce: anew.nonce ?? '' });
      expect(await opensWith(shares)).toBe(true);
      expect(
        await rekey.prove(stranger, { share: newShares[2] ?? '', nonce: anew.nonce ?? '' }),
      ).toMatchObject({ complete: true });
      expect(await opensWith(shares)).toBe(false);
      expect(await opensWith(newShares)).toBe(true);
    });

    it('in an attempt that no unauthenticated client can start or cancel', async () => {
      using rekey = desk();
      const denied = { code: 'auth.permission-denied' };
      await expect(rekey.start(stranger, wish)).rejects.toMatchObject(denied);
      await expect(rekey.start(stranger, { ...wish, share: 'guess' })).rejects.toMatchObject({
        code: 'seal.share-invalid',
      });
      expect(await rekey.status()).toMatchObject({ started: false });
      const { nonce = '', sharesGiven } = await rekey.start(stranger, {
        ...wish,
        share: shares[1] ?? '',
      });
      expect(sharesGiven).toBe(1);
      await expect(rekey.cancel(stranger, { nonce: '' })).rejects.toMatchObject(denied);
      await expect(rekey.start(admin, wish)).rejects.toThrow('a rekey is already in progress');
      await rekey.cancel(stranger, { nonce });
      expect(await rekey.status()).toMatchObject({ started: false });
    });

    it('only with the right nonce, and within a time limit', async () => {
      using rekey = desk();
      await rekey.start(admin, wish);
      await expect(agree(rekey, 'other')).rejects.toThrow('The nonce does not belong');
      clock.advance(15 * 60_000);
      expect(await rekey.status()).toMatchObject({ started: false });
    });

    it.each(['armored', 'binary'])('each encrypted for its holder (%s)', async (form) => {
      const { privateKey, publicKey } = await generateKey({
        userIDs: [{ name: 'Ana' }],
        format: 'armored',
      });
      using rekey = desk();
      const binary = (await readKey({ armoredKey: publicKey })).write();
      const pgpKeys = [form === 'armored' ? utf8Bytes(publicKey) : binary];
      const asked = { ...wish, shares: 1, threshold: 1, pgpKeys, backup: true };
      await expect(rekey.start(admin, { ...asked, shares: 2, threshold: 2 })).rejects.toThrow(
        '1 PGP keys for 2 shares',
      );
      await expect(rekey.start(admin, { ...asked, pgpKeys: [utf8Bytes('none')] })).rejects.toThrow(
        'not an OpenPGP public key',
      );
      const { nonce, pgpFingerprints } = await rekey.start(admin, asked);
      const { newShares = [] } = await agree(rekey, nonce);
      const { data } = await decrypt({
        message: await readMessage({ binaryMessage: Buffer.from(newShares[0] ?? '', 'base64') }),
        decryptionKeys: await readPrivateKey({ armoredKey: privateKey }),
      });
      const share = Buffer.from(String(data), 'hex').toString();
      const restarted = node();
      await restarted.submitShare(share);
      expect(restarted.state()).toBe('unsealed');
      expect(await rekey.backup()).toEqual({
        nonce,
        sealed: [{ fingerprint: pgpFingerprints?.[0], share: newShares[0] }],
      });
      await rekey.deleteBackup(admin);
      await expect(rekey.backup()).rejects.toThrow('no backed-up keys found');
    });
  });

  describe('create a root token', () => {
    const made: string[] = [];
    const desk = (isOpenToAll = false): RootAttemptControls & Disposable =>
      new RootAttempt({
        ...attempts,
        isOpenToAll,
        isSealed: () => false,
        onSealed() {},
        async newRootToken(text) {
          made.push(text);
          return { revision: 7 };
        },
      });
    const uncovered = (encoded: string, pad: string) =>
      Buffer.from(encoded, 'base64')
        .map((byte, at) => byte ^ pad.charCodeAt(at))
        .toString();

    it('in an attempt that unauthenticated clients may start and cancel only if the configuration allows it', async () => {
      const asked = { otp: '', pgpKey: new Uint8Array(), share: '' };
      using closed = desk();
      await expect(closed.start(stranger, asked)).rejects.toThrow('requires a token');
      using open = desk(true);
      expect(await open.start(stranger, asked)).toMatchObject({ started: true });
      expect(await open.cancel(stranger, { nonce: '' })).toMatchObject({ started: false });
    });

    it.each([
      ['of their own', 'BMjzW3wAsEzINXCM05Wbas3u9zSl'],
      ['of the older length', 'RSMGkAqBH5WnVLrDTbZ+UQ=='],
      ['that is made for them', ''],
    ])('for the caller who has the one-time pad %s', async (_, otp) => {
      using desk1 = desk();
      const begun = await desk1.start(admin, { otp, pgpKey: new Uint8Array(), share: '' });
      const nonce = begun.nonce ?? '';
      const pad = otp === '' ? (begun.otp ?? '') : otp;
      expect(begun.otpLength).toBe(pad.length);
      expect(await desk1.submitShare(stranger, { share: shares[0] ?? '', nonce })).toMatchObject({
        sharesGiven: 1,
        sharesNeeded: 2,
      });
      const { encodedToken = '', complete } = await desk1.submitShare(stranger, {
        share: shares[1] ?? '',
        nonce,
      });
      expect(complete).toBe(true);
      expect(uncovered(encodedToken, pad)).toBe(made.at(-1));
      expect(made.at(-1)).toMatch(/^[A-Za-z0-9]{24,28}$/);
      expect(await desk1.status()).toMatchObject({ started: false });
    });

    it('but not for an unauthenticated client, or with a pad that is too short', async () => {
      using desk1 = desk();
      const asked = { otp: '', pgpKey: new Uint8Array(), share: '' };
      await expect(desk1.start(stranger, asked)).rejects.toMatchObject({
        code: 'auth.permission-denied',
      });
      await expect(desk1.start(admin, { ...asked, otp: 'short' })).rejects.toThrow('wrong length');
      await desk1.start(admin, asked);
      await expect(desk1.cancel(stranger, { nonce: 'guess' })).rejects.toMatchObject({
        code: 'auth.permission-denied',
      });
      await desk1.cancel(admin, { nonce: '' });
      expect(await desk1.status()).toMatchObject({ started: false });
    });
  });
});
