import { hash } from 'node:crypto';
import { type Clock, invalidRequest, StrongroomError } from '../../../lib/index.ts';
import {
  type AlongWithRoot,
  boxesRecord,
  decodeShareSet,
  type Seal,
  type ShareCounts,
  shareSetsOf,
} from '../../../seal/index.ts';
import {
  DATA_FORMAT,
  KEYRING_RECORD,
  permits,
  ROOT_NAMESPACE,
  type SealControls,
} from '../../../vault/index.ts';
import type { ControlKey } from '../../cluster/lost-majority/control-key.ts';
import type { SystemRecords } from '../../cluster/records/system-records.ts';
import { formatNote } from '../../cluster/upgrades/formats-in-use.ts';
import type { NodeConfig } from '../../config/index.ts';
import { type DualControl, notAllowed } from '../../keys/dual-control/dual-control.ts';
import { handOut } from '../../keys/dual-control/hand-out.ts';
import { requireShared } from '../../keys/dual-control/seal-actions.ts';
import { firstEpochNote } from '../../keys/epoch-times.ts';
import type { KeyringKeeper } from '../../keys/keyring-keeper.ts';
import { holdersOf } from '../../keys/rekey/holders.ts';

export interface InitialiseDeps {
  readonly seal: Seal;
  readonly records: SystemRecords;
  readonly keyring: KeyringKeeper;
  readonly dualControl: DualControl;
  readonly config: () => NodeConfig;
  readonly clock: Clock;
  readonly controlKey: Pick<ControlKey, 'matches'>;
  /** Creates the first content of a new vault. @param beforeToken runs when only the first token is missing. */
  readonly bootstrap: (beforeToken: () => Promise<void>) => Promise<{ readonly rootToken: string }>;
  /** Whether the vault's first content exists. Only an unsealed node knows. */
  readonly isBootstrapped: () => boolean;
}

type InitContext = Parameters<SealControls['init']>[0];
type InitRequest = Parameters<SealControls['init']>[1];

/** A vault without its first token is empty, so nobody has to consent. */
const FOUNDING = { effects: ['switch', 'root-token'] } as const;

/** A hash of the threshold and holders of the founding's shares. The stored boxes don't say which keys open them. */
const RECIPIENTS_RECORD = 'cluster/founding-recipients';

/** Implements `seal.init`. Dual control is on before the first token exists. */
export async function initialise(
  deps: InitialiseDeps,
  request: InitRequest,
  { signal, token = '' }: InitContext,
  sealBy: (token: string) => Promise<unknown>,
) {
  const { seal, dualControl } = deps;
  if (request.holders.length > 0 && request.pgpKeys.length > 0)
    throw invalidRequest('Cannot initialise the cluster: give holders or PGP keys, not both');
  if (request.dualControl) requireCustodians(deps.config(), request);
  const { counts, response } = handOut(request, ({ set }) =>
    request.holders.length === 0
      ? new Map()
      : new Map([[RECIPIENTS_RECORD, recipientsHash(request, decodeShareSet(set))]]),
  );
  const readers = await holdersOf(request);
  const isRepeat = isCutShort(deps);
  // Anybody may send this request, and it would replace the custodians' shares.
  if (isRepeat && dualControl.isDualControlOn())
    throw notAllowed(
      'initialise the cluster again',
      "dual control is already on. If its first initialisation was interrupted, empty the node's data directory",
    );
  if (isRepeat) requireMayRepeat(deps, request, token);
  const shares = await (isRepeat
    ? replaceShares(seal, counts)
    : found(deps, counts, request.tokenSerials));
  // There is no other token yet. If the caller is gone, a new token would be lost, and the vault with it.
  signal.throwIfAborted();
  const { rootToken } = await permits.run(request.dualControl ? FOUNDING : undefined, () =>
    deps.bootstrap(() => dualControl.set({ enabled: request.dualControl, slot: '' })),
  );
  if (request.sealAgain) await sealBy(rootToken);
  const encrypted = await readers.encryptFor(rootToken, shares);
  return { ...encrypted, ...response(encrypted.shares), clusterId: seal.status().clusterId };
}

/**
 * Anybody may fetch sealed shares. Their holders can know the root key, which new shares would not replace, so a repeat
 * needs the same ones. Their cards are public, so it also needs the node's control key. Otherwise the holders would trust
 * a cluster whose first token somebody else has.
 */
function requireMayRepeat(
  { records, controlKey }: InitialiseDeps,
  request: InitRequest,
  token: string,
): void {
  const read = (name: string) => records.get(name)?.value;
  const stored = read(RECIPIENTS_RECORD);
  for (const [slot, set] of shareSetsOf({ read })) {
    if (stored === undefined && read(boxesRecord(slot)) === undefined) continue;
    if (stored === undefined || set === undefined || !recipientsHash(request, set).equals(stored))
      throw invalidRequest(
        "Cannot initialise the cluster again: an interrupted initialisation may have sealed shares to other holders; repeat it with the same holders and threshold, or empty the node's data directory and start over",
      );
    if (!controlKey.matches(token))
      throw new StrongroomError(
        'auth.permission-denied',
        'Cannot complete the interrupted initialisation from here: repeat the command on the node\'s machine, with "-c CONFIG"',
      );
  }
}

/** Includes the id of the shares, because an earlier release replaces them and leaves the record. */
function recipientsHash(
  { threshold, holders }: InitRequest,
  { id }: { readonly id: string },
): Buffer {
  const cards = holders.map(({ box, name }) => `${box} ${name}`).sort();
  return hash('sha256', JSON.stringify([id, threshold, cards]), 'buffer');
}

function requireCustodians({ seal }: NodeConfig, request: InitRequest): void {
  const action = 'initialise the cluster';
  if (!seal.slots.some(({ kind }) => kind === 'shamir'))
    throw notAllowed(action, 'dual control needs a shamir slot in seal.slots');
  for (const { kind } of seal.slots) requireShared(action, kind, request);
}

/** Initializes the seal. @returns the shares of a shamir slot. @throws StrongroomError `seal.already-initialized` */
async function found(
  { seal, keyring, clock }: InitialiseDeps,
  counts: ShareCounts,
  serials: Readonly<Record<string, string>>,
) {
  const firstRecords: AlongWithRoot = (key, id) =>
    new Map([
      [KEYRING_RECORD, keyring.firstKeyring({ key, id }, ROOT_NAMESPACE)],
      firstEpochNote(clock.wallMs()),
      formatNote(DATA_FORMAT),
    ]);
  const { root, shares } = await seal.initialize(
    counts,
    firstRecords,
    new Map(Object.entries(serials)),
  );
  root[Symbol.dispose]();
  return shares;
}

/**
 * Whether the seal was created, but not the first token. The vault is empty then, so its setup can be repeated. A
 * sealed node does not know this, and then nobody gets a token.
 */
function isCutShort({ seal, isBootstrapped }: InitialiseDeps): boolean {
  return seal.state() === 'unsealed' && !isBootstrapped();
}

/** Replaces the shares. They are returned together with the first token, so nobody has the previous ones. */
async function replaceShares(seal: Seal, counts: ShareCounts): Promise<readonly string[]> {
  const slot = seal.status().slots.find(({ kind }) => kind === 'shamir');
  return slot === undefined ? [] : (await seal.rotateKek(slot.name, counts)).shares;
}
