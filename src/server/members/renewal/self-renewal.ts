/**
 * Lets a node sign its own certificate once that has expired, because no other node accepts it then, and so no leader can.
 *
 * The CA's key is in every node's state, behind the barrier. So signing takes the root key, whose holder could always
 * sign anything, and the other nodes check the result like any certificate. This is safe with
 *
 * - a stolen or lost disk, because an expired certificate only gets a statement (`expired-callers.ts`), and a state
 *   without an HSM or shares signs nothing.
 * - a removed node or a replaced CA, because `PeerGate` refuses them whatever they sign. They don't log in to the HSM
 *   either, because a majority of the voters must respond, and one refusal is enough (`ask-members.ts`).
 * - a wrong clock, because that majority must have the same time, and the certificate is also valid by the time before.
 * - a replaced leader or a restore, because nothing replicated is written, and a restore retains the CA. The certificate
 *   has the names and the role of the expired one, so an old state grants nothing new.
 */
import type { Barrier } from '../../../barrier/index.ts';
import { errorMessage } from '../../../lib/index.ts';
import { BackgroundJob } from '../../../lib/jobs/index.ts';
import { hasExpired } from '../../cluster/certificates/index.ts';
import type { Needs } from '../../cluster/needs.ts';
import { removed } from '../../cluster/records/members.ts';
import type { AuthorityFollower } from '../ca-rotation/authority-follower.ts';
import type { CertificateIssuer } from '../certificate-issuer.ts';
import { retire } from '../removal/removal.ts';
import { askMembers } from './ask-members.ts';
import type { TemporaryCertificate } from './temporary-certificate.ts';

const LOOK_MS = 1_000;

type NodeParts = Needs<'members' | 'participation' | 'peers' | 'end'>;

export interface SelfRenewalDeps {
  readonly authority: Pick<AuthorityFollower, 'renewExpired'>;
  readonly issuer: Pick<CertificateIssuer, 'reissue'>;
  readonly temporary: Pick<TemporaryCertificate, 'update'>;
  /** The barrier of an unsealed node. */
  readonly barrier: () => Barrier | undefined;
  /** Opens the root key of a sealed node for one signature. */
  readonly signingSeal: {
    /** @returns why no slot opened; undefined if `use` has run. */
    open(use: (barrier: Barrier) => Promise<void>): Promise<string | undefined>;
    forget(): Promise<void>;
  };
}

export class SelfRenewal implements AsyncDisposable {
  readonly #parts: NodeParts;
  readonly #deps: SelfRenewalDeps;
  readonly #job: BackgroundJob;
  #reported: string | undefined;

  constructor(parts: NodeParts, deps: SelfRenewalDeps) {
    this.#parts = parts;
    this.#deps = deps;
    this.#job = new BackgroundJob(parts, {
      name: 'expired-certificate',
      everyMs: LOOK_MS,
      run: () => this.#round(),
    });
  }

  /** Signs a certificate if the present one has expired. The caller has asked the other members. */
  async renewWith(barrier: Barrier): Promise<void> {
    const { authority, issuer, temporary } = this.#deps;
    const machineMs = this.#parts.clock.machineMs();
    await authority.renewExpired(machineMs, (csrPem, expiredPem) =>
      issuer.reissue(expiredPem, csrPem, barrier, machineMs),
    );
    await temporary.update();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#job[Symbol.asyncDispose]();
  }

  async #round(): Promise<number | 'again'> {
    const { peers, clock, random, log } = this.#parts;
    await this.#deps.temporary.update();
    // TLS uses the machine's clock, and the voters can't confirm a jump over connections that it refuses.
    if (!hasExpired(peers.tls().certificatePem, clock.machineMs())) {
      this.#reported = undefined;
      await this.#deps.signingSeal.forget();
      return 'again';
    }
    const because = await this.#renew().catch(errorMessage);
    if (because !== undefined && because !== this.#reported)
      log.warn({ because }, 'The certificate has expired, and cannot be renewed yet');
    this.#reported = because;
    // The pause is random, so that nodes that gave way to each other at the HSM don't meet again.
    return because === undefined ? 0 : LOOK_MS / 2 + random.below(LOOK_MS);
  }

  /** @returns why the certificate was not renewed. */
  async #renew(): Promise<string | undefined> {
    const { config, identity, end } = this.#parts;
    const { obstacle, isRemoved } = await askMembers(this.#parts);
    if (isRemoved) {
      await retire(config.dataDir, identity.node);
      end(removed(identity.node));
    }
    if (obstacle !== undefined) return obstacle;
    const barrier = this.#deps.barrier();
    if (barrier === undefined) return this.#deps.signingSeal.open((own) => this.renewWith(own));
    await this.renewWith(barrier);
    return undefined;
  }
}
