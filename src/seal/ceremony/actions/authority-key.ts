import { createPublicKey } from 'node:crypto';
import { existsSync } from 'node:fs';
import { type KeyPair, tokenKey } from '../../../hsm/index.ts';
import { hasCode, hex, StrongroomError } from '../../../lib/index.ts';
import type { Pkcs11SlotConfig } from '../../index.ts';
import { authorityPath } from '../offline-ca/environment.ts';
import { probeEvidence, tokenSlots, withToken } from '../tokens.ts';
import {
  describeProbe,
  ENGINE_HSM,
  evidenceFrom,
  faultsOfAuthorityKey,
  grouped,
  isOffline,
  possessionBytes,
  possessionHash,
  privateKeyCalled,
  sha256Hex,
  spoken,
} from '../transcript/index.ts';
import type { Action, Work } from '../work.ts';

/**
 * Creates the key pair of an authority in the inspected HSM, and registers it in the vault if there is one. After an
 * interruption, the ceremony finds the existing key and does not create a second one.
 */
export const makeAuthorityKey: Action<'make-authority-key'> = async (work) => {
  const { step, table, environment, firstToken } = work;
  const hsm = hsmOf(work);
  requireUnused(work);
  const hasVault = !isOffline(work.script);
  if (!hasVault && existsSync(authorityPath(work)))
    throw stopped(`${authorityPath(work)} already exists: move it away, or choose another name`);
  const registered = hasVault ? await registeredKey(work) : undefined;
  const { pair, serial } = await withToken(work, hsm, async (token) => {
    const found = await token.findKeyPair({ label: step.key });
    // The vault's key of this name is checked before a key is created, because the vault would not replace it.
    if (registered !== undefined && registered !== (found && fingerprintOf(found))) {
      throw stopped(`the managed key "${step.key}" already exists: choose another name`);
    }
    const created = found ?? (await token.generateKeyPair(step.key, step.type, 'sign'));
    return { pair: created, serial: token.info.serial };
  });
  if (pair.type !== step.type) {
    throw stopped(`key "${step.key}" in the HSM is of type ${pair.type}, and not ${step.type}`);
  }
  const id = hex(pair.id);
  const library = hsm.name.slice(ENGINE_HSM.length);
  const managed = { name: step.key, library, keyLabel: step.key, keyId: id };
  if (hasVault) await environment.call('hsm.putKey', managed, await firstToken());
  const fingerprint = fingerprintOf(pair);
  table.report([
    [
      `Key ${step.key}`,
      `is in token "${hsm.token.label}"${hasVault ? ', and the vault may sign with it' : ''}`,
    ],
    ['Type', pair.type],
    ['Fingerprint', grouped(fingerprint)],
  ]);
  const { slot, key } = step;
  return { slot, serial, key, label: pair.label, id, type: pair.type, fingerprint };
};

/** Inspects the key over a separate login, tries to extract it, and lets it sign the name of this ceremony. */
export const inspectAuthorityKey: Action<'inspect-authority-key'> = async (work) => {
  const { step, table, ceremony, rehearsal } = work;
  const { slot, key } = step;
  const registered = isOffline(work.script) ? null : ((await registeredKey(work)) ?? '');
  const evidence = await withToken(work, hsmOf(work), async (token) => {
    const pair = await token.findKeyPair({ label: key });
    if (pair === undefined) throw stopped(`the HSM has no key "${key}"`);
    const { attributes, probe } = await token.examineKeyPair(pair);
    const hash = possessionHash(pair.type);
    const bytes = possessionBytes({ ceremony, rehearsal, key });
    const signature = await tokenKey(token, pair).sign(bytes, hash === undefined ? {} : { hash });
    return {
      slot,
      serial: token.info.serial,
      key,
      label: pair.label,
      id: hex(pair.id),
      type: pair.type,
      fingerprint: fingerprintOf(pair),
      publicKey: Buffer.from(pair.publicKey).toString('base64'),
      registered,
      attributes,
      probe: probeEvidence(probe),
      signature: hex(signature),
    };
  });
  table.report([
    [`CA key ${key}`, `${evidence.type}, id ${evidence.id || 'none'}`],
    ['Fingerprint', grouped(evidence.fingerprint)],
    ['Aloud', spoken(evidence.fingerprint)],
    ...describeProbe(evidence.probe),
    ['Faults', faultsOfAuthorityKey(evidence, { ceremony, rehearsal }).join(', ') || 'none'],
  ]);
  return evidence;
};

function hsmOf(work: Work): Pkcs11SlotConfig {
  const [hsm] = tokenSlots(work);
  if (hsm !== undefined) return hsm;
  throw stopped(`there is no HSM "${work.step.slot}"`);
}

/** Throws if the key existed when people inspected the token, because then this ceremony did not create it. */
function requireUnused({ records, step }: Work): void {
  const seen = evidenceFrom(records, 'inspect-token')
    .flatMap(({ tokens }) => tokens)
    .findLast(({ slot }) => slot === step.slot);
  if (seen === undefined) {
    throw stopped(
      `the HSM was not inspected: the script needs "do: inspect-token" with "slot: ${step.slot}" before this step`,
    );
  }
  if (seen.objects.includes(privateKeyCalled(step.key))) {
    throw stopped(`the key "${step.key}" already exists in the HSM: choose another name`);
  }
}

/** Returns the fingerprint of the vault's key of this name. Undefined if there is none. */
async function registeredKey({ environment, step, firstToken }: Work): Promise<string | undefined> {
  try {
    const { publicKey } = await environment.call(
      'hsm.getKey',
      { name: step.key },
      await firstToken(),
    );
    const spki = createPublicKey(publicKey).export({ type: 'spki', format: 'der' });
    return sha256Hex(spki);
  } catch (error) {
    if (hasCode(error, 'hsm.key-not-found')) return undefined;
    throw error;
  }
}

const fingerprintOf = ({ publicKey }: KeyPair): string => sha256Hex(publicKey);

const stopped = (why: string) =>
  new StrongroomError('ceremony.stopped', `Cannot create the CA key: ${why}`);
