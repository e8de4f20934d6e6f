import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import type { Logger } from '../../../lib/telemetry/index.ts';
import type { Store } from '../../../store/index.ts';
import { isSignedByCa, signAsCa } from '../records/ca-signature.ts';
import type { Identity } from '../records/identity.ts';
import { memberSchema } from '../records/member.ts';
import type { Members } from '../records/members.ts';
import type { SystemRecords } from '../records/system-records.ts';
import type { NoticeFile, SignedNotice } from './notice-file.ts';
import {
  firstRevisionOf,
  RECOVERIES_RECORD,
  type Recoveries,
  readRecoveries,
  recoveriesSchema,
} from './recoveries.ts';

const DOMAIN = 'strongroom/recovery-notice/v1';

const noticeSchema = z.object({
  /** The revision of the state that the notice describes. */
  revision: z.number(),
  recoveries: recoveriesSchema,
  members: z.array(memberSchema),
});

interface KnownRecoveriesDeps {
  readonly identity: Pick<Identity, 'clusterId' | 'node' | 'kind'>;
  readonly store: Pick<Store, 'revision'>;
  readonly records: Pick<SystemRecords, 'get' | 'onChange'>;
  readonly members: Pick<Members, 'all' | 'override'>;
  /** The CAs that this node trusts, in PEM. */
  readonly trusted: () => string;
  readonly file: Pick<NoticeFile, 'read' | 'write'>;
  readonly log: Logger;
}

/**
 * The recoveries that this node knows of, from its state or from a notice. A survivor's state names only the lost
 * voters, so a notice has the present members, too, which count until the recovered state arrives. The CA signs the
 * notice, because the new leader may have been a read replica, and a replica's stolen disk must not take over the others.
 */
export class KnownRecoveries {
  readonly #deps: KnownRecoveriesDeps;
  readonly #listeners = new Set<() => void>();
  #stored: Recoveries;
  #notice: z.infer<typeof noticeSchema> | undefined;

  constructor(deps: KnownRecoveriesDeps) {
    this.#deps = deps;
    // A source that sent a recovery beyond its own state must not make this node refuse all honest ones.
    const read = () =>
      readRecoveries(deps.records).filter((one) => one.firstRevision <= deps.store.revision);
    this.#stored = read();
    deps.records.onChange(RECOVERIES_RECORD, () => {
      this.#stored = read();
      if (!this.isPending || deps.store.revision < this.firstRevision) return;
      this.#notice = undefined;
      deps.file.write(undefined);
      deps.members.override(undefined);
    });
  }

  /** Takes up the notice that a replica had before its restart. */
  async resume(): Promise<void> {
    const { file, identity } = this.#deps;
    const signed = await file.read();
    if (signed === undefined) return;
    if (identity.kind === 'replica') this.receive(signed);
    if (!this.isPending) file.write(undefined);
  }

  get all(): Recoveries {
    return this.#notice?.recoveries ?? this.#stored;
  }

  /** The first revision of the present history. A state below it is from before the last recovery. */
  get firstRevision(): number {
    return firstRevisionOf(this.all);
  }

  /** Whether this node still waits for the recovered state. */
  get isPending(): boolean {
    return this.#notice !== undefined;
  }

  isWrittenOff(node: number): boolean {
    return this.all.some(({ gone }) => gone.includes(node));
  }

  /** Calls `listener` after each notice that was accepted. */
  onNotice(listener: () => void): void {
    this.#listeners.add(listener);
  }

  /** Describes the recoveries and members of this node's state. */
  sign(caKeyPem: string): SignedNotice {
    const { identity, store, members } = this.#deps;
    const { revision } = store;
    const notice = JSON.stringify({ revision, recoveries: this.#stored, members: members.all() });
    return { notice, signature: signAsCa([DOMAIN, identity.clusterId, notice], caKeyPem) };
  }

  /** Accepts a notice if the CA signed it, and it is about a recovery that this node's state lacks. */
  receive({ notice: text, signature }: SignedNotice): void {
    const { identity, store, members, trusted, log } = this.#deps;
    if (!isSignedByCa([DOMAIN, identity.clusterId, text], signature, trusted())) return;
    const notice = noticeSchema.parse(JSON.parse(text));
    if (firstRevisionOf(notice.recoveries) <= store.revision) return;
    if (notice.revision <= (this.#notice?.revision ?? 0)) return;
    if (!notice.members.some(({ node }) => node === identity.node)) return;
    // Two recoveries that did not know of each other made two clusters, and only the operator can choose between them.
    if (!isDeepStrictEqual(notice.recoveries.slice(0, this.#stored.length), this.#stored)) return;
    if (!this.isPending && store.revision > 0) {
      const on = notice.recoveries.at(-1)?.node;
      log.warn({ on }, 'The cluster was recovered on another node; this node fetches its state');
    }
    this.#notice = notice;
    this.#deps.file.write({ notice: text, signature });
    members.override(notice.members);
    for (const listener of this.#listeners) listener();
  }
}
