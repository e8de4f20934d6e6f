import { join } from 'node:path';
import {
  type PinSource,
  pinFromDescriptor,
  pinFromFile,
  pinFromPrompt,
  type TokenAddress,
} from '../../hsm/index.ts';
import { KeyedMutex, StrongroomError, unreachable } from '../../lib/index.ts';
import type { Pkcs11SlotConfig, SlotConfig } from '../../seal/index.ts';
import type { HsmConfig, NodeConfig, SealSlotConfig } from '../config/index.ts';

/** Asks the person at the terminal, without showing what they type; undefined without a terminal. */
export type AskPin = (question: string) => Promise<string | undefined>;

/** The PIN prompts. Each PIN is asked for once per process, even if a node restarts several times in it. */
const prompts = new Map<string, PinSource>();
/** Serialises prompts, because there is one terminal. */
const terminal = new KeyedMutex();

/** Converts a slot of the configuration file to the form that the seal takes. */
export function slotConfigOf(slot: SealSlotConfig, config: NodeConfig, askPin: AskPin): SlotConfig {
  switch (slot.kind) {
    case 'shamir':
      return { kind: 'shamir', name: slot.name };
    case 'dev':
      return {
        kind: 'dev',
        name: slot.name,
        path: slot.path ?? join(config.dataDir, 'dev-seal.key'),
      };
    case 'pkcs11':
      return {
        kind: 'pkcs11',
        name: slot.name,
        token: addressOf(slot),
        pin: pinSourceOf(slot, `seal slot "${slot.name}"`, askPin),
        mechanism: slot.mechanism,
        allowLaxToken: slot.allowLaxToken === true,
      };
    case 'awskms':
    case 'gcpckms':
    case 'azurekeyvault':
      return { kind: slot.kind, name: slot.name, service: slot, environment: process.env };
    default:
      return unreachable(slot);
  }
}

/** An HSM whose keys engines use, in the form of a slot, so that its token can be inspected like that of a slot. */
export function engineHsmOf(hsm: HsmConfig, askPin: AskPin): Pkcs11SlotConfig {
  const pin = pinSourceOf(hsm, `HSM "${hsm.name}"`, askPin);
  return { kind: 'pkcs11', name: hsm.name, token: addressOf(hsm), pin };
}

/** The tokens of all seal slots in the configuration. */
export function tokenAddresses(config: NodeConfig): readonly TokenAddress[] {
  return config.seal.slots.flatMap((slot) => (slot.kind === 'pkcs11' ? [addressOf(slot)] : []));
}

export function addressOf(
  slot: Omit<HsmConfig, 'name'> & { readonly rsaBits?: number | undefined },
): TokenAddress {
  return {
    module: slot.module,
    label: slot.token,
    ...(slot.timeouts === undefined ? {} : { deadlines: slot.timeouts }),
    ...(slot.rsaBits === undefined ? {} : { rsaBits: slot.rsaBits }),
    ...(slot.serial === undefined ? {} : { serial: slot.serial }),
    ...(slot.environment === undefined ? {} : { environment: slot.environment }),
    ...(slot.passEnvironment === undefined ? {} : { passEnvironment: slot.passEnvironment }),
    ...(slot.libraryParameters === undefined ? {} : { libraryParameters: slot.libraryParameters }),
  };
}

/** @param what the slot or HSM that the PIN belongs to, as people call it. */
export function pinSourceOf(
  { pinFile, pinFd }: Pick<HsmConfig, 'pinFile' | 'pinFd'>,
  what: string,
  askPin: AskPin,
): PinSource {
  if (pinFile !== undefined) return pinFromFile(pinFile);
  if (pinFd !== undefined) return pinFromDescriptor(pinFd);
  const prompt = prompts.get(what) ?? pinFromPrompt(() => promptFor(what, askPin));
  prompts.set(what, prompt);
  return prompt;
}

function promptFor(what: string, askPin: AskPin): Promise<string> {
  return terminal.run('', async () => {
    const typed = await askPin(`PIN of ${what}: `);
    if (typed !== undefined && typed !== '') return typed;
    throw new StrongroomError(
      'hsm.pin-unreadable',
      `Cannot read the PIN of ${what}: ${typed === '' ? 'nothing was typed' : 'there is no terminal, name a pinFile or a pinFd'}`,
    );
  });
}
