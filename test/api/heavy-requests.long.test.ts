import { readFileSync, writeFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  type DevelopmentNode,
  rootToken,
  startDevelopmentNode,
} from '../harness/development-node.ts';
import { heavyRequests } from '../harness/heavy-requests.ts';
import { Refusal, tenantSender } from '../harness/tenant-sender.ts';

const TURN_MS_MAX = 50;
/**
 * Processor time doesn't count waiting, but cold code and a busy neighbouring core add to it.
 * They never take anything away, so the best round counts.
 */
const ROUNDS_MAX = 8;

let home: string;
let node: DevelopmentNode;
let tenantCount = 0;

const sender = (namespace: string) =>
  tenantSender({ url: `http://${node.address}`, namespace, token: rootToken });

beforeAll(async () => {
  home = await mkdtemp(join(tmpdir(), 'strongroom-test-'));
  const meter = import.meta.resolve('../harness/longest-turn.mjs');
  const main = join(import.meta.dirname, '../../dist/cli/main.js');
  node = await startDevelopmentNode([`--import=${meter}`, main], home, {
    LONG_TURNS: join(home, 'turns'),
  });
});
afterAll(async () => {
  await node[Symbol.asyncDispose]();
  await rm(home, { recursive: true, force: true, maxRetries: 5 });
});

async function longestTurnMs(send: () => Promise<unknown>): Promise<number> {
  writeFileSync(join(home, 'turns'), '');
  await send().catch((error: unknown) => {
    // On a busy machine, requests may time out behind each other. Their turns until then still count.
    if (!(error instanceof Refusal) || error.code !== 'request.deadline-exceeded') throw error;
  });
  // A turn is noted when it is over, which a later write with its several turns makes sure of.
  await sender('')('POST secret/data/later', { data: {} });
  return Math.max(...readFileSync(join(home, 'turns'), 'utf8').split('\n').map(Number));
}

test.for(Object.keys(heavyRequests) as (keyof typeof heavyRequests)[])(
  '%s leaves the main thread to others every few milliseconds',
  async (name, { annotate }) => {
    const namespace = `tenant-${tenantCount++}`;
    await sender('')(`POST sys/namespaces/${namespace}`, {});
    const send = await heavyRequests[name](sender(namespace));
    const rounds: number[] = [];
    while (rounds.length < ROUNDS_MAX && Math.min(...rounds) > TURN_MS_MAX)
      rounds.push(await longestTurnMs(send));
    await annotate(`Longest turns: ${rounds.map(Math.round).join(', ')} ms`);
    expect(Math.min(...rounds)).toBeLessThanOrEqual(TURN_MS_MAX);
  },
);
