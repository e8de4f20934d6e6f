/** Trials of single keys. Each returns a remark for the operator, or throws. Ceremonies judge by the same rules. */
import { createPublicKey, verify } from 'node:crypto';
import type { KeyPairType } from '../../../formats/key-pairs/index.ts';
import { type KekInfo, type KeyPair, type Token, tokenKey } from '../../../hsm/index.ts';
import { hex, StrongroomError } from '../../../lib/index.ts';
import {
  faultsOfAuthorityKey,
  faultsOfKey,
  possessionBytes,
  possessionHash,
  sha256Hex,
} from '../../../seal/ceremony/transcript/index.ts';

type Probe = Awaited<ReturnType<Token['probeKek']>>;

const CEREMONY = { ceremony: 'check-hsm', rehearsal: true, key: 'trial' };

export async function trySigning(token: Token, label: string, type: KeyPairType): Promise<string> {
  await token.generateKeyPair(label, type, 'sign');
  const pair = await pairCalled(token, label);
  const key = createPublicKey({ key: Buffer.from(pair.publicKey), format: 'der', type: 'spki' });
  if (verify(possessionHash(type), possessionBytes(CEREMONY), key, await sign(token, pair)))
    return '';
  throw new StrongroomError('hsm.key-mismatch', 'The signature does not match the public key');
}

export async function inspectKek(token: Token, kek: KekInfo): Promise<string> {
  await token.proveKek(kek);
  const attributes = await token.attributesOf(kek);
  const probe = await token.probeKek(kek);
  const fingerprint = hex(kek.fingerprint);
  const faults = faultsOfKey({
    ...evidenceOf(token, kek.label, probe),
    mechanism: kek.mechanism,
    fingerprint,
    clusterFingerprint: fingerprint,
    attributes,
  });
  return verdict(faults, probe);
}

export async function inspectAuthorityKey(token: Token, label: string): Promise<string> {
  const pair = await pairCalled(token, label);
  const { attributes, probe } = await token.examineKeyPair(pair);
  const fingerprint = sha256Hex(pair.publicKey);
  const evidence = {
    ...evidenceOf(token, label, probe),
    key: CEREMONY.key,
    id: hex(pair.id),
    type: pair.type,
    fingerprint,
    registered: fingerprint,
    publicKey: Buffer.from(pair.publicKey).toString('base64'),
    attributes,
    signature: hex(await sign(token, pair)),
  };
  return verdict(faultsOfAuthorityKey(evidence, CEREMONY), probe);
}

function evidenceOf(token: Token, label: string, findings: Probe) {
  const probe = findings.map(({ check, answer, passed }) => ({ check, answer, refused: passed }));
  return { slot: '', serial: token.info.serial, label, probe };
}

function verdict(faults: readonly string[], probe: Probe): string {
  if (faults.length > 0)
    throw new StrongroomError(
      'hsm.policy-violation',
      `A ceremony refuses the key: ${faults.join(', ')}`,
    );
  const untried = probe.filter(({ isUntried }) => isUntried === true);
  return untried.map(({ check, answer }) => `${check}: ${answer}`).join(', ');
}

async function pairCalled(token: Token, label: string): Promise<KeyPair> {
  const pair = await token.findKeyPair({ label });
  if (pair !== undefined) return pair;
  throw new StrongroomError('hsm.key-missing', 'The token does not find the new key by its label');
}

async function sign(token: Token, pair: KeyPair): Promise<Uint8Array> {
  const hash = possessionHash(pair.type);
  return await tokenKey(token, pair).sign(
    possessionBytes(CEREMONY),
    hash === undefined ? {} : { hash },
  );
}
