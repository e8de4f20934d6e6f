import { createHash } from 'node:crypto';
import { type PinSource, pinFromPrompt } from '../../../hsm/index.ts';
import {
  hasCode,
  hex,
  SecretBytes,
  StrongroomError,
  utf8Bytes,
  utf8Text,
} from '../../../lib/index.ts';
import type { SealedBox } from '../folder.ts';
import { sealFor } from '../identity.ts';
import { reopenedBy } from '../reopened-secret.ts';
import { tokenSlots, withToken } from '../tokens.ts';
import type { Person } from '../transcript/index.ts';
import type { Action, Work } from '../work.ts';

/** The length of a new PIN: 128 bits in hex, if the token accepts that many characters. */
const PIN_CHARS = 32;

/** Sets a random PIN that nobody has seen. It is sealed to the officer first, so that it cannot be lost. */
export const changePin: Action<'change-pin'> = async (work) => {
  const [slot] = tokenSlots(work);
  const officer = work.people.find(({ role }) => role === 'officer');
  if (slot === undefined || officer === undefined) {
    throw new StrongroomError(
      'ceremony.stopped',
      'The script has no officer to hold the new PIN: add one to its roles',
    );
  }
  const before = work.folder.boxes().find((box) => box.set === 'pin' && box.slot === slot.name);
  const box = before ?? (await drawPin(work, officer, slot.name));
  using pin = await reopenedBy(work, officer, box, 'set the new PIN, which is sealed to you');
  const next = pinFromPrompt(async () => utf8Text(pin.reveal()));
  const isSet = before !== undefined && (await opens(work, next));
  try {
    if (!isSet) await withToken(work, slot, (token) => token.changePin(pin));
  } catch (error) {
    // The token keeps its PIN. The unused one is discarded, because trying it later would count as a wrong PIN.
    if (hasCode(error, 'hsm.policy-violation'))
      work.folder.saveBoxes(work.folder.boxes().filter(({ sealed }) => sealed !== box.sealed));
    throw error;
  }
  work.run.pinChangedAtMs.set(slot.name, work.clock.monotonicMs());
  const serial = await withToken(work, slot, async (token) => token.info.serial, next);
  const file = await work.environment.putPin(slot.name, pin);
  work.table.report([
    [`Token of slot ${slot.name}`, 'has a new PIN, and has accepted it'],
    ['On this machine', file === undefined ? 'no file holds the PIN' : `it is in ${file}`],
    ['For every other node', `strongroom ceremony open ${work.folder.path}, by ${officer.name}`],
  ]);
  return { slot: slot.name, serial, keeper: officer.name };
};

/** Generates a PIN from random bytes of the token and of this machine. */
async function drawPin(work: Work, officer: Person, slot: string): Promise<SealedBox> {
  const [config] = tokenSlots(work);
  if (config === undefined) throw new StrongroomError('ceremony.stopped', 'There is no token');
  const drawn = await withToken(work, config, async (token) => {
    const { pinCharsMax } = await token.inventory();
    const chance = createHash('sha256').update(await token.randomBytes(32));
    const digits = chance.update(work.random.bytes(32)).digest('hex');
    // NetHSM reports a limit of 0, which means that it is unknown.
    return digits.slice(0, pinCharsMax > 0 ? Math.min(PIN_CHARS, pinCharsMax) : PIN_CHARS);
  });
  using pin = SecretBytes.take(utf8Bytes(drawn));
  const sealed = hex(await sealFor(officer, pin.reveal()));
  const what = `the PIN of slot ${slot}`;
  const box: SealedBox = { name: officer.name, what, slot, set: 'pin', index: 0, sealed };
  work.folder.saveBoxes([...work.folder.boxes(), box]);
  return box;
}

/** After an interruption: whether the token already has the new PIN. This uses at most one try. */
async function opens(work: Work, next: PinSource): Promise<boolean> {
  const [slot] = tokenSlots(work);
  if (slot === undefined) return false;
  try {
    await withToken(work, slot, async () => {}, next);
    return true;
  } catch (error) {
    if (hasCode(error, 'hsm.pin-rejected')) return false;
    throw error;
  }
}
