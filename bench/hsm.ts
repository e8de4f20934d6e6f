// Measures signatures a second with a key in an HSM (SoftHSM here), through the agent as engines use it. For
// comparison, it makes the same PKCS#11 calls directly, one after the other in one process.
//
//   npm run bench -- hsm                         3 rounds of 4,000 signatures for each
//   npm run bench -- hsm --type rsa-2048
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import pkcs11 from 'pkcs11js';
import { keyPairTypes } from '../src/formats/key-pairs/index.ts';
import {
  createPinGuard,
  initSoftHsmToken,
  openToken,
  pinFromFile,
  tokenKey,
} from '../src/hsm/index.ts';
import { invariant, SystemRandom, systemClock } from '../src/lib/index.ts';
import { quietLogger, quietMetrics } from '../src/lib/telemetry/index.ts';
import { median } from './measure.ts';

const PIN = '271828';
const DIGEST = new Uint8Array(32).fill(7);

const { values: flags } = parseArgs({
  options: {
    type: { type: 'string', default: 'ecdsa-p256' },
    rounds: { type: 'string', default: '3' },
    signatures: { type: 'string', default: '4000' },
  },
});
const type = keyPairTypes.find((one) => one === flags.type);
invariant(type !== undefined, 'a type of key pairs', { known: keyPairTypes.join(', ') });
const count = Number(flags.signatures);

const directory = mkdtempSync(join(tmpdir(), 'strongroom-bench-'));
const address = await initSoftHsmToken({ directory, label: 'bench', pin: PIN, soPin: '31415926' });
const pinFile = join(directory, 'pin');
writeFileSync(pinFile, PIN, { mode: 0o400 });
const random = new SystemRandom();
const token = await openToken(address, pinFromFile(pinFile), {
  clock: systemClock,
  random,
  log: quietLogger,
  metrics: quietMetrics,
  guard: createPinGuard(random),
});
const pair = await token.generateKeyPair('bench', type, 'sign');
const key = tokenKey(token, pair);

/** Signatures a second: the median of the rounds. */
async function rate(sign: () => Promise<void>): Promise<number> {
  const rates: number[] = [];
  for (let round = 0; round < Number(flags.rounds); round++) {
    const began = performance.now();
    await sign();
    rates.push((count * 1000) / (performance.now() - began));
  }
  return median(rates);
}

async function throughAgent(atOnce: number): Promise<void> {
  let left = count;
  const signer = async () => {
    while (left-- > 0) await key.sign(DIGEST, { hash: 'sha256', isHashed: true });
  };
  await Promise.all(Array.from({ length: atOnce }, signer));
}

/** Signs in this process, which no node does. */
function bareSigner(): () => Promise<void> {
  Object.assign(process.env, address.environment);
  const module = new pkcs11.PKCS11();
  module.load(address.module);
  module.C_Initialize({ flags: pkcs11.CKF_OS_LOCKING_OK });
  const slot = module
    .C_GetSlotList(true)
    .find((one) => module.C_GetTokenInfo(one).label.trim() === 'bench');
  invariant(slot !== undefined, 'the token is there');
  const session = module.C_OpenSession(slot, pkcs11.CKF_SERIAL_SESSION);
  module.C_Login(session, pkcs11.CKU_USER, PIN);
  module.C_FindObjectsInit(session, [
    { type: pkcs11.CKA_CLASS, value: pkcs11.CKO_PRIVATE_KEY },
    { type: pkcs11.CKA_ID, value: Buffer.from(pair.id) },
  ]);
  const [handle] = module.C_FindObjects(session, 1);
  module.C_FindObjectsFinal(session);
  invariant(handle !== undefined, 'the key is there');
  const mechanism = type?.startsWith('rsa')
    ? pkcs11.CKM_RSA_PKCS
    : type === 'ed25519'
      ? 0x1057
      : pkcs11.CKM_ECDSA;
  return async () => {
    for (let at = 0; at < count; at++) {
      module.C_SignInit(session, { mechanism }, handle);
      module.C_Sign(session, Buffer.from(DIGEST), Buffer.alloc(512));
    }
  };
}

const bare = await rate(bareSigner());
const rows: [what: string, perSecond: number][] = [['bare, one after the other', bare]];
for (const atOnce of [1, 16, 256])
  rows.push([`through the agent, ${atOnce} at once`, await rate(() => throughAgent(atOnce))]);
for (const [what, perSecond] of rows)
  console.log(
    `${what.padEnd(32)} ${perSecond.toFixed(0).padStart(7)}/s  ${(perSecond / bare).toFixed(2)} of bare`,
  );
await token[Symbol.asyncDispose]();
rmSync(directory, { recursive: true, force: true });
process.exit();
