import {
  type Cancellation,
  invalidRequest,
  KeyedMutex,
  StrongroomError,
  utf8Bytes,
  utf8Text,
} from '../../../lib/index.ts';
import { type PreparedShares, requireFitCounts, type Seal } from '../../../seal/index.ts';
import { permits, type SealControls } from '../../../vault/index.ts';
import type { SystemRecords } from '../../cluster/records/system-records.ts';
import {
  type DualControl,
  notAllowed as notWithDualControl,
} from '../dual-control/dual-control.ts';
import {
  Attempt,
  type AttemptDeps,
  isAuthorised,
  isNonce,
  newNonce,
  notAllowed,
  requireNonce,
  requireOpen,
} from './attempt.ts';
import { type Reader, readerOf } from './pgp.ts';

type RekeyControls = SealControls['rekey'];

/** The record with the new shares, encrypted for their holders. */
const BACKUP_RECORD = 'cluster/rekey-backup';
const WRITE_MS = 15_000;

interface Settings {
  readonly slot: string;
  /** The custodians' set of shares when the attempt began; undefined without dual control. */
  readonly custodians: string | undefined;
  readonly shares: number;
  readonly threshold: number;
  /** The PGP key for each share. If there are none, the shares are returned in clear. */
  readonly readers: readonly Reader[];
  readonly backup: boolean;
  readonly requireVerification: boolean;
}

interface SealedShare {
  readonly fingerprint: string;
  readonly share: string;
}

/** New shares that were handed out. They take effect once enough of them were entered again. */
interface Proof {
  nonce: string;
  readonly prepared: PreparedShares;
  readonly sealed: readonly SealedShare[];
}

interface RekeyDeps extends AttemptDeps {
  readonly seal: Pick<Seal, 'status' | 'prepareShares' | 'onSealed'>;
  readonly dualControl?: Pick<DualControl, 'quorum' | 'recordsFor' | 'changingShares'>;
  readonly records: Pick<SystemRecords, 'get' | 'update'>;
}

/** Share holders replace the shares. The present shares stay valid until the new ones are in use. */
export class Rekey implements RekeyControls, Disposable {
  readonly #deps: RekeyDeps;
  /** Serialises submissions, because several people may send a share at the same time. */
  readonly #mutex = new KeyedMutex();
  #attempt: Attempt<Settings> | undefined;
  #proof: Proof | undefined;

  constructor(deps: RekeyDeps) {
    this.#deps = deps;
    deps.seal.onSealed(() => this.#end());
  }

  async status() {
    return this.#progress();
  }

  start(...[context, request]: Parameters<RekeyControls['start']>) {
    return this.#exclusively(async () => {
      if (!isAuthorised(this.#deps, context) && request.share === '')
        throw notAllowed('start a rekey', 'one of the current shares');
      requireOpen(this.#deps.seal.status().sealed);
      if (this.#attempt !== undefined) throw refused('a rekey is already in progress');
      const quorum = this.#deps.dualControl?.quorum();
      const settings = {
        ...(await settingsOf(request)),
        slot: this.#slot(request.slot || (quorum?.slot ?? '')),
        custodians: quorum?.shareSet,
      };
      if (quorum !== undefined) requireShared(settings, quorum.slot);
      const attempt = new Attempt(this.#deps, settings, () => this.#end());
      try {
        // Throws if the cluster has no shares.
        attempt.agreement.state();
        if (request.share !== '') await attempt.submitShare(request.share, attempt.nonce);
      } catch (error) {
        attempt[Symbol.dispose]();
        throw error;
      }
      this.#attempt = attempt;
      return this.#progress();
    });
  }

  cancel(...[context, { nonce }]: Parameters<RekeyControls['cancel']>) {
    return this.#exclusively(async () => {
      const attempt = this.#attempt;
      if (attempt === undefined) return this.#progress();
      if (!isAuthorised(this.#deps, context) && !isNonce(attempt.nonce, nonce))
        throw notAllowed('cancel the rekey', 'the nonce of the attempt');
      this.#end();
      return this.#progress();
    });
  }

  submitShare(...[context, { share, nonce }]: Parameters<RekeyControls['submitShare']>) {
    return this.#exclusively(async () => {
      const attempt = this.#attempt;
      if (attempt === undefined || this.#proof !== undefined)
        throw refused('no rekey is waiting for current shares');
      const { isReached } = await attempt.submitShare(share, nonce);
      if (!isReached) return this.#progress();
      const { settings } = attempt;
      const prepared = await this.#deps.seal.prepareShares(settings.slot, {
        ...settings,
        along: async (made) => this.#deps.dualControl?.recordsFor(made) ?? new Map(),
      });
      const sealed = await sealedFor(settings.readers, prepared.shares);
      const newShares =
        sealed.length > 0 ? sealed.map((sealedShare) => sealedShare.share) : prepared.shares;
      this.#proof = { nonce: newNonce(this.#deps.random), prepared, sealed };
      const status = { ...this.#progress(), complete: true, newShares };
      if (!settings.requireVerification) {
        await this.#adopt(attempt, this.#proof, context.signal);
        return { ...status, verificationNonce: '' };
      }
      return status;
    });
  }

  async proof() {
    const { attempt, proof } = this.#underProof();
    const { given } = proof.prepared.agreement.state();
    return {
      started: true,
      nonce: proof.nonce,
      shares: attempt.settings.shares,
      threshold: attempt.settings.threshold,
      sharesNeeded: attempt.settings.threshold,
      sharesGiven: given,
    };
  }

  prove(...[context, { share, nonce }]: Parameters<RekeyControls['prove']>) {
    return this.#exclusively(async () => {
      const { attempt, proof } = this.#underProof();
      requireNonce(proof.nonce, nonce);
      const { isReached } = await proof.prepared.agreement.submit(share);
      attempt.touch();
      if (!isReached) return this.proof();
      await this.#adopt(attempt, proof, context.signal);
      return { nonce, complete: true };
    });
  }

  restartProof(...[context, { nonce }]: Parameters<RekeyControls['restartProof']>) {
    return this.#exclusively(async () => {
      const { proof } = this.#underProof();
      if (!isAuthorised(this.#deps, context) && !isNonce(proof.nonce, nonce))
        throw notAllowed('restart the verification', 'its nonce');
      proof.prepared.agreement.reset();
      proof.nonce = newNonce(this.#deps.random);
      return this.proof();
    });
  }

  async backup() {
    const found = this.#deps.records.get(BACKUP_RECORD);
    if (found === undefined) throw invalidRequest('no backed-up keys found');
    return JSON.parse(utf8Text(found.value)) as {
      readonly nonce: string;
      readonly sealed: readonly SealedShare[];
    };
  }

  async deleteBackup({ signal }: Parameters<RekeyControls['deleteBackup']>[0]) {
    await this.#write(undefined, signal);
    return {};
  }

  [Symbol.dispose](): void {
    this.#end();
  }

  #exclusively<T>(task: () => Promise<T>): Promise<T> {
    return this.#mutex.run('', task);
  }

  #progress() {
    const attempt = this.#attempt;
    if (attempt === undefined)
      return { started: false, sharesNeeded: this.#deps.seal.status().sharesNeeded };
    const { nonce, settings, agreement } = attempt;
    const { needed, given } = agreement.state();
    return {
      started: true,
      nonce,
      shares: settings.shares,
      threshold: settings.threshold,
      sharesNeeded: needed,
      sharesGiven: given,
      pgpFingerprints: settings.readers.map(({ fingerprint }) => fingerprint),
      backup: settings.backup,
      verificationRequired: settings.requireVerification,
      verificationNonce: this.#proof?.nonce ?? '',
    };
  }

  #underProof(): { readonly attempt: Attempt<Settings>; readonly proof: Proof } {
    if (this.#attempt !== undefined && this.#proof !== undefined)
      return { attempt: this.#attempt, proof: this.#proof };
    throw refused('no new shares are waiting for verification');
  }

  /** Puts the new shares into use. From here on the previous ones are invalid. */
  async #adopt(attempt: Attempt<Settings>, proof: Proof, signal: Cancellation): Promise<void> {
    const { nonce, settings } = attempt;
    const { dualControl } = this.#deps;
    try {
      if (dualControl?.quorum()?.shareSet !== settings.custodians)
        throw refused('dual control or its custodians have changed since it began; start again');
      if (settings.backup)
        await this.#write(utf8Bytes(JSON.stringify({ nonce, sealed: proof.sealed })), signal);
      const adopt = () => proof.prepared.adopt();
      // The custodians have consented by entering their shares.
      if (settings.custodians === undefined) await adopt();
      else
        await permits.run({ effects: [`slot:${settings.slot}`] }, () =>
          dualControl?.changingShares(adopt),
        );
    } finally {
      this.#end();
    }
  }

  async #write(value: Uint8Array | undefined, signal: Cancellation): Promise<void> {
    const limit = AbortSignal.timeout(WRITE_MS);
    signal.throwIfAborted();
    if (await this.#deps.records.update(new Map([[BACKUP_RECORD, value]]), limit)) return;
    throw refused('somebody else changed the backup at the same time');
  }

  #slot(wanted: string): string {
    const slot = this.#deps.seal
      .status()
      .slots.find(({ kind, name }) => kind === 'shamir' && (wanted === '' || wanted === name));
    if (slot !== undefined) return slot.name;
    throw refused(`this cluster has no shamir slot${wanted === '' ? '' : ` "${wanted}"`}`);
  }

  #end(): void {
    this.#proof?.prepared.agreement[Symbol.dispose]();
    this.#proof = undefined;
    this.#attempt?.[Symbol.dispose]();
    this.#attempt = undefined;
  }
}

/** Under dual control, whoever enters the last share must neither read the new ones nor be able to withhold them. */
function requireShared(
  { slot, shares, threshold, readers, requireVerification }: Settings,
  ofCustodians: string,
): void {
  // The status of an attempt does not show its slot.
  if (slot !== ofCustodians)
    throw notWithDualControl(
      'start this rekey',
      `under dual control, use "strongroom operator rotate kek ${slot}"`,
    );
  const people = new Set(readers.map(({ fingerprint }) => fingerprint)).size;
  if (threshold > 1 && people === shares && requireVerification) return;
  throw notWithDualControl(
    'start this rekey',
    'dual control needs a threshold of 2 or more, another PGP key for each share, and verification',
  );
}

async function settingsOf(
  request: Parameters<RekeyControls['start']>[1],
): Promise<Omit<Settings, 'slot' | 'custodians'>> {
  const { shares, threshold, pgpKeys, backup, requireVerification } = request;
  requireFitCounts(shares, threshold);
  if (pgpKeys.length > 0 && pgpKeys.length !== shares)
    throw refused(`there are ${pgpKeys.length} PGP keys for ${shares} shares`);
  if (backup && pgpKeys.length === 0)
    throw refused('only encrypted shares can be backed up: provide PGP keys');
  const readers = await Promise.all(pgpKeys.map(readerOf));
  return { shares, threshold, readers, backup, requireVerification };
}

/** Encrypts the share as hex text, as Vault does. */
export function sealedFor(
  readers: readonly Reader[],
  shares: readonly string[],
): Promise<readonly SealedShare[]> {
  return Promise.all(
    readers.map(async (reader, at) => ({
      fingerprint: reader.fingerprint,
      share: await reader.encrypt(Buffer.from(shares[at] ?? '').toString('hex')),
    })),
  );
}

function refused(why: string): StrongroomError {
  return invalidRequest(`Invalid rekey request: ${why}`);
}
