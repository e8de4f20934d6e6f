/**
 * Decides whether shares are this cluster's. The layout, the envelopes and the shares' digests are stored in clear, so
 * anybody who can write to the state can add shares of their own. Only the root key in memory tells them apart:
 *
 * - Enough shares must open that key, if necessary through catch-up records.
 * - A single share counts if that key has tagged its set. A set gets its tag when it is created, and a new one in each
 *   rotation. An earlier release ignores tags and creates none, so its sets must open the key once on each leader.
 *
 * A lost disk or a replaced leader only forgets shares, which people then enter again. A restore retains the seal's
 * records. The clock only limits how long shares stay in memory.
 */
import { equalBytes, hex, rethrowUnless, type SecretBytes, StrongroomError } from '../lib/index.ts';
import { Agreement, noShamirSlot } from './agreement.ts';
import { type Envelope, openEnvelope } from './envelope.ts';
import { changedMeanwhile, type SealLayout, type SealRecords } from './records.ts';
import { currentRoot, type Root, readEnvelope, readLayout } from './root.ts';
import type { SealOptions } from './seal.ts';
import { usableEnvelopes } from './shamir-slots.ts';
import { checkedShare, ShareCollector } from './share-collector.ts';
import { isSharesTag, sharesTag } from './share-tag.ts';
import type { CheckedShare } from './shares.ts';
import { shareSetOf } from './slots/shamir-slot.ts';

/** As long as a request for consent is open. */
const UNPROVEN_MS = 24 * 3_600_000;

type ShareCheckDeps = Pick<SealOptions, 'clusterId' | 'records' | 'clock'>;

export class ShareCheck {
  readonly #deps: ShareCheckDeps;
  readonly #held: { readonly root: Root | undefined };
  readonly #unproven: ShareCollector;
  /** The tag of the set that last opened the root key here. */
  #provenTag: string | undefined;

  constructor(deps: ShareCheckDeps, held: { readonly root: Root | undefined }) {
    this.#deps = deps;
    this.#held = held;
    this.#unproven = new ShareCollector(deps.clock, UNPROVEN_MS);
  }

  /** See `Seal.newAgreement`. */
  newAgreement(counts?: (set: Uint8Array) => boolean): Agreement {
    const { records, clusterId, clock } = this.#deps;
    return new Agreement(
      () => usableEnvelopes(records, readLayout(records, clusterId), counts),
      (envelope, secret) => this.#requireOpensRoot(envelope, secret),
      clock,
    );
  }

  /** See `Seal.checkShare`. */
  async check(text: string): Promise<CheckedShare> {
    const { records, clusterId } = this.#deps;
    const envelopes = usableEnvelopes(records, readLayout(records, clusterId));
    const sets = envelopes.map(shareSetOf);
    const { share, set } = checkedShare(text, sets);
    share.value[Symbol.dispose]();
    const envelope = set && envelopes[sets.indexOf(set)];
    if (set === undefined || envelope === undefined) throw noShamirSlot();
    const { kekFingerprint } = envelope.context;
    const checked = {
      shareSet: set.id,
      threshold: set.threshold,
      index: share.index,
      setFingerprint: hex(kekFingerprint),
    };
    if (this.#isTagged(readLayout(records, clusterId), envelope, this.#root())) return checked;
    using secret = await this.#unproven.submit(text, [set]);
    if (secret === undefined) return { ...checked, unproven: this.#unproven.indexes };
    this.#requireOpensRoot(envelope, secret);
    this.#provenTag = sharesTag(this.#root(), envelope);
    return checked;
  }

  /** See `Seal.unauthenticatedShares`. */
  unauthenticated(records: Pick<SealRecords, 'read'>): readonly string[] {
    const { root } = this.#held;
    const layout = readLayout(records, this.#deps.clusterId);
    const isAuthentic = (slot: string) => {
      try {
        const envelope = readEnvelope(records, layout, slot, 'shamir');
        return root !== undefined && this.#isTagged(layout, envelope, root);
      } catch (error) {
        rethrowUnless(error, ['seal.envelope-corrupt']);
        return false;
      }
    };
    return layout.slots
      .filter(({ name, kind }) => kind === 'shamir' && !isAuthentic(name))
      .map(({ name }) => name);
  }

  /** Overwrites the shares in memory, because the node was sealed. */
  forget(): void {
    this.#unproven.reset();
  }

  #isTagged({ slots }: SealLayout, envelope: Envelope, root: Root): boolean {
    const stored = slots.find(({ name }) => name === envelope.context.slot);
    return [stored?.sharesTag, this.#provenTag].some((tag) => isSharesTag(tag, root, envelope));
  }

  #requireOpensRoot(envelope: Envelope, secret: SecretBytes): void {
    const { records, clusterId } = this.#deps;
    const held = this.#root();
    const layout = readLayout(records, clusterId);
    using opened = currentRoot(records, layout, envelope, openEnvelope(envelope, secret)).secret;
    if (equalBytes(opened.reveal(), held.secret.reveal())) return;
    if (held.generation < layout.rootGeneration) throw changedMeanwhile();
    const { slot } = envelope.context;
    throw new StrongroomError(
      'seal.root-mismatch',
      `The shares of slot "${slot}" open another root key than the one that this node uses: the records of the seal were replaced; find out who can write to the nodes' disks`,
      { details: { slot } },
    );
  }

  #root(): Root {
    if (this.#held.root !== undefined) return this.#held.root;
    throw new StrongroomError('seal.sealed', 'Cannot check shares: this node is sealed');
  }
}
