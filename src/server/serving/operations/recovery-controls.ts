import { type Clock, type Random, type SecretBytes, StrongroomError } from '../../../lib/index.ts';
import { type Agreement, checkRootProof, rootChallenge, type Seal } from '../../../seal/index.ts';
import { permits, type RecoveryControls } from '../../../vault/index.ts';
import { sealInBackup } from '../../backups/extra-backups.ts';
import type { ControlKey } from '../../cluster/lost-majority/control-key.ts';
import type { Survivors } from '../../cluster/lost-majority/survivors.ts';
import { RESTORING_RECORD, type SystemRecords } from '../../cluster/records/system-records.ts';
import {
  type DualControl,
  notAllowed,
  ROOT_BY_SHARES,
} from '../../keys/dual-control/dual-control.ts';
import type { Neighbours } from '../../regions/neighbours.ts';

const SEAL_PREFIX = 'seal/';
const AFTER_CATCH_UPS = 'seal/catch-up/~';
const RECORDS_MAX = 256;

interface RecoveryDeps {
  readonly seal: Seal;
  readonly records: SystemRecords;
  readonly clusterId: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly newRootToken: (
    ttlMs: number,
  ) => Promise<{ readonly rootToken: string; readonly revision: number }>;
  readonly agreement: Agreement;
  readonly dualControl: Pick<DualControl, 'isDualControlOn'>;
  readonly survivors: Survivors;
  readonly controlKey: ControlKey;
  readonly neighbours: Pick<Neighbours, 'declareGone'>;
  readonly rootAttempt: RecoveryControls['rootAttempt'];
}

/** Implements the `recovery.*` operations. */
export function createRecoveryControls(deps: RecoveryDeps): RecoveryControls {
  const { seal, records, clusterId, clock, random } = deps;
  const held: { root?: SecretBytes } = {};
  // The root is valid until the seal closes, so it is never stored for longer.
  seal.onUnsealed((root) => {
    held.root = root;
  });
  seal.onSealed(() => {
    delete held.root;
  });
  let agreedTtlMs = 0;
  const root = () => {
    if (held.root !== undefined) return held.root;
    throw new StrongroomError('seal.sealed', 'The leader is sealed: unseal the cluster first');
  };
  return {
    rootAttempt: deps.rootAttempt,
    async begin() {
      // Each rotation of the root key can add a catch-up record, and those must not crowd out the slots.
      const first = await records.list(SEAL_PREFIX, RECORDS_MAX);
      const rest = await records.list(SEAL_PREFIX, RECORDS_MAX, AFTER_CATCH_UPS);
      const found = [...first.filter(({ name }) => name < AFTER_CATCH_UPS), ...rest];
      // An administrator can seal before the custodians have fetched their new shares, which they need to unseal.
      const isForBoxes = held.root === undefined && deps.dualControl.isDualControlOn();
      const read = (wanted: string) => found.find(({ name }) => name === wanted)?.value;
      return {
        clusterId,
        records: found.map(({ name, value }) => ({ name, value })),
        sealInBackup: sealInBackup(records),
        challenge: isForBoxes ? new Uint8Array(0) : rootChallenge(root(), clock, random),
        unauthenticatedShares: seal.unauthenticatedShares({ read }),
      };
    },
    async generateRoot({ log, remoteAddress }, request) {
      if (deps.dualControl.isDualControlOn())
        throw notAllowed(
          'create a root token with the root key',
          'under dual control, each custodian runs "strongroom operator generate-root --one-share"',
        );
      const outcome = checkRootProof(root(), request, clock);
      if (outcome !== 'proved') {
        throw new StrongroomError(
          'auth.permission-denied',
          outcome === 'wrong'
            ? 'Cannot create a root token: the proof is not for this root key'
            : 'Cannot create a root token: the proof came more than a minute after the challenge; retry, and check the clocks',
        );
      }
      const made = await deps.newRootToken(request.ttlMs);
      log.warn({ remoteAddress }, 'A new root token was generated for the holder of the root key');
      return made;
    },
    async giveShare({ log, remoteAddress }, { share, ttlMs }) {
      root();
      if (deps.agreement.state().given === 0) agreedTtlMs = ttlMs;
      if (ttlMs !== agreedTtlMs && deps.dualControl.isDualControlOn())
        throw notAllowed(
          'count this share',
          `the other custodians have agreed to --ttl ${agreedTtlMs / 1000}s`,
        );
      const { needed, given, isReached } = await deps.agreement.submit(share);
      const counts = { sharesNeeded: needed, sharesGiven: given };
      if (!isReached) return counts;
      const made = await permits.run(ROOT_BY_SHARES, () => deps.newRootToken(ttlMs));
      log.warn({ remoteAddress }, 'A new root token was generated with key shares');
      return { ...made, ...counts };
    },
    ...survivorControls(deps),
  };
}

/** The operations that a node's control key allows without a majority. */
function survivorControls(deps: RecoveryDeps) {
  const { records, clusterId } = deps;
  return {
    async survey({ signal }, { controlKey }) {
      const found = await deps.survivors.survey(controlKey, signal);
      const { nodes, others, leader, refusal = '' } = found;
      const restoring = records.get(RESTORING_RECORD) !== undefined;
      return {
        clusterId,
        node: deps.survivors.node,
        nodes: [...nodes],
        others: [...others],
        leader,
        refusal,
        restoring,
      };
    },
    async declareGone({ log, remoteAddress }, { controlKey, name }) {
      deps.controlKey.require(controlKey);
      await deps.neighbours.declareGone(name);
      log.warn(
        { replica: name, remoteAddress },
        'A replica was declared gone, so this node logs in to its HSM without that response',
      );
      return {};
    },
    async writeOff({ signal }, { controlKey, nodes }) {
      await deps.survivors.writeOff(controlKey, nodes, signal);
      // Clients take any voter here as a sign that the recovery is complete, but the node has yet to restart.
      return { voters: [] };
    },
  } satisfies Partial<RecoveryControls>;
}
