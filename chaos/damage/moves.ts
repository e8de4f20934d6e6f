import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type Random, sleep } from '../../src/lib/index.ts';
import type { NodeProcess } from '../environments/processes/node-process.ts';
import { pick } from '../operators/search-run.ts';
import { calling, type DamageRun, saveSnapshot } from './damage-run.ts';
import type { Copy } from './record-damage.ts';

const POLL_MS = 100;
/** A backup that takes longer is checked in a later round. */
const BACKUP_POLLS = 30;
const TRANSFER_TRIES = 10;

export interface Turn extends DamageRun {
  readonly random: Random;
  readonly victim: NodeProcess;
  /** The snapshots that this round has saved. */
  readonly copies: Copy[];
}

/** Something that happens while a node is damaged. It may fail. */
export interface Move {
  readonly name: string;
  readonly weight: number;
  /** Whether it takes a second voter away. That is only fair while the victim has its log and its vote. */
  readonly needsVictimsVote?: boolean;
  /** Whether it copies a state. No write comes first then, because it might replace the wrong record. */
  readonly copiesState?: boolean;
  readonly play: (turn: Turn) => Promise<unknown>;
}

export const lead: Move = { name: 'damaged-node-leads', weight: 2, play: transferToVictim };

export const moves: readonly Move[] = [
  lead,
  { name: 'scrub', weight: 3, play: scrub },
  { name: 'backup', copiesState: true, weight: 2, play: backUp },
  {
    name: 'snapshot',
    copiesState: true,
    weight: 3,
    play: async (turn) => turn.copies.push(await saveSnapshot(turn, turn.victim)),
  },
  { name: 'fail-over', weight: 2, play: failOver },
  {
    name: 'rebuild-another',
    copiesState: true,
    weight: 2,
    needsVictimsVote: true,
    play: rebuildAnother,
  },
  { name: 'restart-all', weight: 1, needsVictimsVote: true, play: restartAll },
];

async function transferToVictim(turn: Turn): Promise<void> {
  if (turn.victim.config.kind === 'replica') throw new Error('A replica cannot lead');
  const { node } = turn.victim.ready;
  await calling(turn, undefined, async (call) => {
    for (let left = TRANSFER_TRIES; ; left--) {
      try {
        return await call('cluster.stepDown', { node });
      } catch (error) {
        if (left === 0) throw error;
        await sleep(turn.cluster.clock, POLL_MS, turn.signal);
      }
    }
  });
}

function scrub(turn: Turn): Promise<unknown> {
  return calling(turn, undefined, (call) => call('cluster.scrub', { upTo: 0 }));
}

function backUp(turn: Turn): Promise<void> {
  return calling(turn, undefined, async (call) => {
    const request = await call('cluster.makeBackup', {});
    for (let left = BACKUP_POLLS; left > 0; left--) {
      const { last } = await call('cluster.backups', {});
      if (last !== undefined && last.attempt >= request.attempt) return;
      await sleep(turn.cluster.clock, POLL_MS, turn.signal);
    }
  });
}

async function failOver(turn: Turn): Promise<void> {
  const { leader } = await calling(turn, undefined, (call) => call('cluster.status', {}));
  await turn.supervisor.stop(turn.local.node(leader), 'kill');
  await turn.supervisor.start(turn.local.node(leader));
}

/** After a scrub, the node needs a copy of the state, and may request it from the victim. */
async function rebuildAnother({ local, supervisor, random, victim }: Turn): Promise<void> {
  const node = pick(
    random,
    local.nodes.filter((one) => one !== victim),
  );
  await supervisor.stop(node, 'kill');
  await rm(join(node.dataDir, 'state'), { recursive: true });
  await supervisor.start(node);
}

async function restartAll({ local, supervisor }: Turn): Promise<void> {
  await Promise.all(local.nodes.map((node) => supervisor.stop(node, 'power-cut')));
  await Promise.all(local.nodes.map((node) => supervisor.start(node)));
}
