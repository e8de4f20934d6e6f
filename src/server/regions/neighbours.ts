import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { jsonObjectIn, KeyedMutex, StrongroomError, writeAtomically } from '../../lib/index.ts';
import type { Logger } from '../../lib/telemetry/index.ts';
import { pinAttemptSchema } from '../cluster/peers/peer-request.ts';
import type { Member } from '../cluster/records/member.ts';

const attemptsSchema = z.record(z.string(), pinAttemptSchema);
/** By node id. A damaged file declares nobody gone. */
const fileSchema = z
  .record(z.string(), z.object({ isGone: z.boolean(), failures: attemptsSchema }))
  .catch({});

type Attempts = z.infer<typeof attemptsSchema>;
type Notes = z.infer<typeof fileSchema>;
type Neighbour = Pick<Member, 'node' | 'name'>;

interface NeighboursOptions {
  readonly dataDir: string;
  /** The other `outageLoginMembers` of this region. */
  readonly members: () => readonly Neighbour[];
  /** A node's last HSM logins; undefined if it does not report them. */
  readonly query: (node: number) => Promise<Attempts | undefined>;
  /** Why this node does not log in to an HSM without the leader now. */
  readonly refusal: () => string | undefined;
  readonly log: Logger;
}

const INTERRUPTED: Attempts[string] = { state: 'open' };

/**
 * The members that may log in to an HSM without the leader: replicas, and learners in a region without any. So no
 * replica has to wait for a learner.
 */
export function outageLoginMembers<T extends Pick<Member, 'kind' | 'region'>>(
  members: readonly T[],
): readonly T[] {
  const replicas = members.filter(({ kind }) => kind === 'replica');
  const regions = new Set(replicas.map(({ region }) => region));
  const learners = members.filter(({ kind, region }) => kind === 'learner' && !regions.has(region));
  return [...replicas, ...learners];
}

const fileIn = (dataDir: string) => join(dataDir, 'neighbours.json');

/**
 * The HSM logins of the region's other replicas during an outage. An operator can declare a silent one gone. That
 * excuses only its silence: it is still queried, and the failed logins that it has reported still count, also after a
 * restart. See docs/design/region-outages.md.
 */
export class Neighbours {
  readonly #options: NeighboursOptions;
  readonly #mutex = new KeyedMutex();
  #notes: Notes;

  private constructor(options: NeighboursOptions, notes: Notes) {
    this.#options = options;
    this.#notes = notes;
  }

  static async open(options: NeighboursOptions): Promise<Neighbours> {
    const text = await readFile(fileIn(options.dataDir), 'utf8').catch(() => '{}');
    return new Neighbours(options, fileSchema.parse(jsonObjectIn(text)));
  }

  /** @returns undefined if the node is silent, and was not declared gone. */
  async attemptsOf({ node, name }: Neighbour): Promise<Attempts | undefined> {
    const attempts = await this.#options.query(node);
    const note = this.#notes[node];
    if (attempts === undefined) return note?.isGone === true ? note.failures : undefined;
    // If this report is the node's last, a login in progress was interrupted.
    const failed = Object.entries(attempts)
      .filter(([, { state }]) => state !== 'idle')
      .map(([id, attempt]) => [id, attempt.state === 'claimed' ? INTERRUPTED : attempt] as const);
    if (note === undefined && failed.length === 0) return attempts;
    const failures = Object.fromEntries(failed);
    await this.#change((notes) => ({ ...notes, [node]: { isGone: false, failures } }));
    if (note?.isGone === true)
      this.#options.log.warn({ replica: name }, 'A replica that was declared gone responds again');
    return attempts;
  }

  /** @throws StrongroomError `cluster.change-refused` */
  async declareGone(name: string): Promise<void> {
    const { members, query, refusal } = this.#options;
    const refused = (because: string) =>
      new StrongroomError('cluster.change-refused', `Cannot declare ${name} gone: ${because}`);
    const node = members().find((member) => member.name === name)?.node;
    if (node === undefined) throw refused("it is not another replica of this node's region");
    if ((await query(node)) !== undefined) throw refused('it responds');
    const because = refusal();
    if (because !== undefined) throw refused(because);
    await this.#change((notes) => ({
      ...notes,
      [node]: { isGone: true, failures: notes[node]?.failures ?? {} },
    }));
  }

  /** Call it when the outage has ended. */
  forget(): Promise<void> {
    return this.#change(() => ({}));
  }

  #change(change: (notes: Notes) => Notes): Promise<void> {
    return this.#mutex.run('file', async () => {
      const notes = change(this.#notes);
      const text = JSON.stringify(notes);
      if (text === JSON.stringify(this.#notes)) return;
      await writeAtomically(fileIn(this.#options.dataDir), `${text}\n`, 0o600);
      this.#notes = notes;
    });
  }
}
