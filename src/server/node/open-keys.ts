import { createPinGuard, MixedRandom, type PinGuard } from '../../hsm/index.ts';
import { equalBytes } from '../../lib/index.ts';
import { BackgroundJob, runGuarded } from '../../lib/jobs/index.ts';
import { createSeal, proofOfRoot, type Seal } from '../../seal/index.ts';
import type { Revision } from '../../store/index.ts';
import { KEYRING_RECORD } from '../../vault/index.ts';
import { ReplacedStates } from '../backups/replaced/replaced-states.ts';
import { ForeignSeals } from '../backups/snapshots/foreign-seal.ts';
import type { Needs } from '../cluster/needs.ts';
import type { LastContacts } from '../cluster/peers/last-contacts.ts';
import { removed } from '../cluster/records/members.ts';
import { askVoters } from '../keys/ask-voters.ts';
import { Hsms } from '../keys/hsms.ts';
import { noteKeyTimes } from '../keys/key-times.ts';
import { type KeyringKeeper, opensKeyring } from '../keys/keyring-keeper.ts';
import { markSecretsIn } from '../keys/mark-secrets.ts';
import { ReplicatedSealRecords } from '../keys/seal-records.ts';
import { isSealWrapUnused } from '../keys/seal-wrapped-mounts.ts';
import { slotConfigOf } from '../keys/slots.ts';
import { retire } from '../members/removal/removal.ts';
import { openOutageRestarts } from '../regions/outage-restarts.ts';
import { openRegionalPins } from '../regions/regional-pins.ts';
import { Gate } from '../serving/gate.ts';
import { isSealersToken } from '../serving/operations/seal-controls.ts';
import type { Foundation } from './foundation.ts';

const HSM_RANDOM_MS = 5_000;

export type Keys = Awaited<ReturnType<typeof openKeys>>;
type SealDeps = Pick<
  Parameters<typeof createSeal>[0],
  'records' | 'pinGuard' | 'regionalPins' | 'restartObstacle'
>;

/** Builds the keyring, and the seal that opens it. Nothing unseals before `seal.start()`. */
export async function openKeys(foundation: Foundation, contacts: LastContacts) {
  const { closers, late } = foundation;
  const keyRandom = new MixedRandom();
  const gate = closers.own('gate', openGate(foundation, keyRandom));
  const { keyring } = gate;
  const records = openSealRecords(foundation, keyring);
  const pinGuard = createPinGuard(foundation.random);
  const outageMs = () => keyring.barrier() && late.vault.ifSet()?.ageLimits().outageMs;
  const restarts = openOutageRestarts(foundation, keyring, outageMs, closers);
  const region = await openRegionalPins(foundation, contacts, outageMs, closers);
  const slotGuards = openSlotGuards(foundation, pinGuard);
  const guards = {
    ...slotGuards,
    regionalPins: region.regionalPins,
    restartObstacle: restarts.obstacle,
  };
  const seal = openSeal(foundation, keyring, { ...guards, records });
  closers.add('key times', noteKeyTimes(foundation, records));
  const hsms = closers.own('HSMs', openHsms(foundation, seal));
  // Opened last, so it closes before the tokens.
  closers.own('logins in an outage', region.regionalPins);
  keyring.onSecrets((barrier) => foundation.keys.use(barrier));
  const foreignSeals = new ForeignSeals(foundation, keyring, seal, pinGuard);
  return {
    ...region,
    keyRandom,
    gate,
    keyring,
    sealRecords: records,
    restarts,
    slotGuards,
    seal,
    hsms,
    foreignSeals,
    replaced: new ReplacedStates({ ...foundation, ...foundation.identity, keyring, seal }),
  };
}

function openGate({ records, identity, random, log, late }: Foundation, keyRandom: MixedRandom) {
  return new Gate({
    records,
    clusterId: identity.clusterId,
    random,
    keyRandom,
    sealWrapKey: (epoch) => late.seal.get().sealWrapKey(epoch),
    log,
  });
}

function openSealRecords(foundation: Foundation, keyring: KeyringKeeper) {
  const { records, participation, late } = foundation;
  return new ReplicatedSealRecords(records, {
    isLeader: () => participation.isLeader(),
    callLeader: async (request) => void (await late.exchange.get().callLeader(request)),
    isSealersToken: (proof) => isSealersToken(records, proof),
    isProof: (proof) =>
      keyring.root !== undefined && equalBytes(proofOfRoot(keyring.root.key), proof),
    async catchUp(signal) {
      const index = await participation.readIndex(signal);
      await foundation.store.whenApplied(index as Revision, signal);
    },
  });
}

/** What guards every login of this node to the token of a slot. */
function openSlotGuards(foundation: Foundation, pinGuard: PinGuard) {
  const { config, identity, random } = foundation;
  return {
    pinGuard,
    markSecrets: markSecretsIn(config.dataDir, random),
    onWrittenOff() {
      void runGuarded(foundation, 'retirement', () => retire(config.dataDir, identity.node)).then(
        () => foundation.end(removed(identity.node)),
      );
    },
  };
}

function openSeal(foundation: Foundation, keyring: KeyringKeeper, deps: SealDeps): Seal {
  const { identity, clock, random, log, metrics, closers, late } = foundation;
  const config = foundation.live.current;
  const seal = createSeal({
    clusterId: identity.clusterId,
    nodeId: identity.node,
    slots: config.seal.slots.map((slot) => slotConfigOf(slot, config, foundation.askPin)),
    ...deps,
    clock,
    random,
    log: log.child({ part: 'seal' }),
    metrics,
    retainedRoot: foundation.retainedRoot,
    prestarted: foundation.prestarted,
    askVoters: (slot, envelope) => askVoters(foundation, late.exchange.get().calls, slot, envelope),
    isSealWrapUnused: (isEpoch) => isSealWrapUnused(foundation, keyring, isEpoch),
    opensKeyring: (key, id) =>
      opensKeyring(identity.clusterId, { key, id }, deps.records.read(KEYRING_RECORD)),
    isRootLeaked: () => keyring.isRootLeaked(),
    onShares: async (key, id) => await late.onShares.ifSet()?.({ key, id }),
  });
  closers.own('seal', seal);
  seal.onUnsealed((key, id) => keyring.open({ key, id }));
  seal.onSealed(() => keyring.close());
  return late.seal.set(seal);
}

/** The HSMs whose keys engines use. While the node is sealed, it is not logged in there. */
function openHsms(foundation: Foundation, seal: Seal): Hsms {
  const { config, clock, random, log, metrics, askPin } = foundation;
  const hsms = new Hsms(config.hsms, {
    clock,
    random,
    log: log.child({ part: 'hsms' }),
    metrics,
    askPin,
    isKek: (fingerprint) => seal.status().slots.some((slot) => slot.kekFingerprint === fingerprint),
    guardOf: (hsm) => seal.pinGuardOfHsm(hsm),
  });
  seal.onSealed(() => hsms.rest());
  return hsms;
}

/** Mixes HSM randomness into new keys once the node is unsealed. Before that, it only logs in for its seal. */
export function mixInHsm(parts: Needs, { keyring, hsms, keyRandom }: Keys): BackgroundJob {
  return new BackgroundJob(parts, {
    name: 'hsm-randomness',
    everyMs: HSM_RANDOM_MS,
    async run() {
      if (parts.config.hsms.length === 0) return 'done';
      if (keyring.barrier() === undefined) return 'again';
      keyRandom.mixIn(await hsms.randomBytes(MixedRandom.keyBytes));
      return 'done';
    },
  });
}
