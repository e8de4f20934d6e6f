import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { initSoftHsmToken } from '../../../hsm/index.ts';
import { SecretBytes, SystemRandom, systemClock } from '../../../lib/index.ts';
import {
  type ActionName,
  type CeremonyEnvironment,
  clusterEnvironment,
  createRehearsalRoots,
  ENGINE_HSM,
  isOffline,
  offlineEnvironment,
  type Script,
} from '../../../seal/ceremony/index.ts';
import { readHsmsConfig } from '../../../server/config/index.ts';
import { usageError } from '../../errors/usage.ts';
import type { CliIo } from '../../io.ts';
import { missingForToken } from '../../local-cluster/index.ts';
import { nodeActions } from './node-actions.ts';
import { engineTokens, tokensOfConfig } from './node-slots.ts';
import { type EngineHsms, type Slots, TemporaryNode } from './temporary-node.ts';

/** Starts a cluster of one node with SoftHSM tokens. A rehearsal runs on it like the ceremony will on the real one. */
export async function rehearsalEnvironment(
  io: CliIo,
  script: Script,
): Promise<CeremonyEnvironment & AsyncDisposable> {
  const missing = missingForToken();
  if (missing !== undefined) throw usageError(`Cannot rehearse: ${missing.why}; ${missing.remedy}`);
  const node = new TemporaryNode(io);
  try {
    if (isOffline(script)) {
      // The node is never started. Only its temporary folder is used.
      const offline = await offlineRehearsal(io, script, node.folder);
      return { ...offline, [Symbol.asyncDispose]: () => node[Symbol.asyncDispose]() };
    }
    const { before, added } = await slotsFor(node.folder, script);
    await node.start(before, await hsmsFor(node.folder, script));
    const isFounded = script.kind !== 'found-cluster';
    const own = isFounded ? await node.initialise() : undefined;
    // A node needs a new slot in its configuration before the cluster adds it.
    if (added.length > 0) await node.start([...before, ...added]);
    const open = (token: string | undefined, newCaPem?: string) =>
      node.connect(token ?? own, newCaPem);
    const duties = {
      ...nodeActions(io, node.configFile, open),
      officerPin: async (slot: string) =>
        SecretBytes.take(readFileSync(officerPinFile(node.folder, slot))),
    };
    const environment = clusterEnvironment(await tokensOfConfig(io, node.configFile), open, duties);
    return {
      ...environment,
      async [Symbol.asyncDispose]() {
        await environment[Symbol.asyncDispose]();
        await node[Symbol.asyncDispose]();
      },
    };
  } catch (error) {
    await node[Symbol.asyncDispose]();
    throw error;
  }
}

async function offlineRehearsal(
  io: CliIo,
  script: Script,
  folder: string,
): Promise<CeremonyEnvironment> {
  const config = join(folder, 'hsms.json');
  writeFileSync(config, JSON.stringify({ hsms: await hsmsFor(folder, script) }));
  const environment = offlineEnvironment(await engineTokens(io, readHsmsConfig(config)), folder);
  await createRehearsalRoots({
    environment,
    script,
    clock: systemClock,
    random: new SystemRandom(),
  });
  return environment;
}

/** Creates the slots that the script names. A slot for shares is added only if there are custodians. */
async function slotsFor(
  folder: string,
  { kind, steps, roles }: Script,
): Promise<{ readonly before: Slots; readonly added: Slots }> {
  const slotsOf = (...names: readonly ActionName[]) =>
    steps.filter(({ action }) => names.includes(action)).map(({ slot }) => slot);
  const [ofShares = ''] = slotsOf('new-shares', 'end-compromise', 'prove-shares');
  const added = [...slotsOf('add-slot'), ...steps.flatMap(({ to }) => (to === '' ? [] : to))];
  const named = steps
    .map(({ slot }) => slot)
    .filter((slot) => !['', ofShares].includes(slot) && !slot.startsWith(ENGINE_HSM));
  // Whether the rehearsal needs a second seal slot, because one can only be added or removed while another exists.
  const isBeside = kind === 'retire-hsm' || added.length > 0 || named.length === 0;
  const beside = [...added, ...slotsOf('remove-slot')].includes('hsm') ? 'other-hsm' : 'hsm';
  const before: Slots = [];
  const others = named.filter((name) => !added.includes(name));
  for (const name of new Set([...(isBeside ? [beside] : []), ...others])) {
    before.push(await tokenSlot(folder, name));
  }
  if (roles.some((role) => role.name === 'custodian')) {
    before.push({ name: ofShares === '' ? 'shares' : ofShares, kind: 'shamir' });
  }
  return { before, added: await Promise.all(added.map((name) => tokenSlot(folder, name))) };
}

/** Creates HSMs for engines, each with its own token. */
async function hsmsFor(folder: string, { steps }: Script): Promise<EngineHsms> {
  const named = steps.map(({ slot }) => slot).filter((slot) => slot.startsWith(ENGINE_HSM));
  const hsms: EngineHsms = [];
  for (const name of new Set(named.map((slot) => slot.slice(ENGINE_HSM.length)))) {
    const { kind: _, ...token } = await tokenSlot(folder, `engines-${name}`);
    hsms.push({ ...token, name });
  }
  return hsms;
}

const officerPinFile = (folder: string, slot: string) => join(folder, `softhsm-${slot}`, 'so-pin');

async function tokenSlot(folder: string, name: string) {
  const directory = join(folder, `softhsm-${name}`);
  mkdirSync(directory, { mode: 0o700 });
  const pin = randomBytes(16).toString('hex');
  const soPin = randomBytes(16).toString('hex');
  const label = `rehearsal-${name}`.slice(0, 32);
  const { module, environment } = await initSoftHsmToken({ directory, label, pin, soPin });
  const pinFile = join(directory, 'pin');
  writeFileSync(pinFile, `${pin}\n`, { mode: 0o400 });
  writeFileSync(officerPinFile(folder, name), soPin, { mode: 0o400 });
  const kind = 'pkcs11' as const;
  return { name, kind, module, token: label, pinFile, environment: { ...environment } };
}
