import { createReadStream } from 'node:fs';
import { createInterface } from 'node:readline';
import { z } from 'zod';
import { hasCode, sleep } from '../../src/lib/index.ts';
import type { VaultClient } from '../environments/environment.ts';
import { nodeAddresses } from '../environments/node-addresses.ts';
import { openedByShares } from '../evidence/seals.ts';
import { control, defineFault, type Injection } from './fault.ts';
import { newCustodians } from './new-custodians.ts';
import { type SealView, untilSeal } from './seal.ts';

const CALL_MS = 20_000;
const SLOT = 'glass';

const parameters = z
  .strictObject({
    shares: z.int().min(2).max(16).default(5),
    threshold: z.int().min(2).max(16).default(3),
    /** Number of shares that are lost with their holders. The other holders open the nodes and then replace them. */
    lost: z.int().min(0).max(14).default(0),
  })
  .refine(
    ({ shares, threshold, lost }) => threshold <= shares - lost,
    'a threshold is at most all shares that are left',
  );

type Parameters = z.output<typeof parameters>;

/**
 * The HSM is gone, every node restarts, and people open the nodes with shares of a recovery slot that was added in
 * advance. Wrong shares are tried first and must be refused, and the audit logs must show the shares that opened each
 * node. If custodians are gone, the others make a new set of shares, after which the previous set opens nothing.
 */
export const breakGlass = defineFault<Parameters>({
  name: 'break-glass',
  summary: 'restarts nodes while the HSM is away, and opens them with shares of a recovery slot',
  danger: 'disruptive',
  targets: 'nodes',
  lasting: true,
  parameters: parameters as z.ZodType<Parameters>,
  needs: () => ['cluster.seal', 'hsm.link', 'process.kill'],
  evidence: openedByShares(SLOT),
  async inject(injection) {
    const { cluster, id, nodes, undo, parameters: wanted } = injection;
    const link = control(cluster, 'hsm');
    const processes = control(cluster, 'process');
    const client = await cluster.client();
    const addresses = await nodeAddresses(client);
    let isSwept = false;
    // Runs last, because a slot can only be removed when the HSM opens the nodes again.
    undo('take the recovery slot away', async () => {
      if (isSwept) return;
      await removeSlot(injection, client);
      isSwept = true;
      cluster.aftermath?.done(id);
      await client.close();
    });
    cluster.aftermath?.plan(id, 'take the recovery slot away', {
      args: ['operator', 'slot', 'remove', SLOT],
      unless: 'seal.slot-unknown',
    });
    const { lost, ...counts } = wanted;
    const { shares } = await client.call('seal.addSlot', { name: SLOT, kind: 'shamir', ...counts });
    for (const node of nodes) undo(`start ${node}`, () => processes.start(node));
    undo('let the HSM be reached', () => link.removeLayer(id));
    await link.addLayer(id, [...addresses.keys()], { blocked: 'refuse' });
    const view = { cluster, client, addresses };
    await reopen(injection, view, shares.slice(lost), [withChangedLetter(shares[0] ?? '')]);
    if (lost === 0) return;
    const next = await newCustodians(client, SLOT, counts);
    await reopen(injection, view, next, shares);
    injection.note(
      `${lost} of ${counts.shares} custodians were gone; the others opened every node, and all shares of the previous set are refused`,
    );
  },
});

/**
 * Restarts the nodes without the HSM and opens them with shares.
 * @param wrong shares that every node must refuse first.
 */
async function reopen(
  injection: Injection<Parameters>,
  view: SealView,
  shares: readonly string[],
  wrong: readonly string[],
): Promise<void> {
  const { cluster, id, nodes, parameters } = injection;
  const { client, addresses } = view;
  const processes = control(cluster, 'process');
  await Promise.all(nodes.map((node) => processes.kill(node)));
  await Promise.all(nodes.map((node) => processes.start(node)));
  await untilSeal(view, nodes, 'sealed');
  for (const node of nodes) {
    const address = addresses.get(node) ?? '';
    for (const share of wrong) await refuses(client, address, share);
    const opening = `${id}-${node}`;
    for (const share of shares.slice(0, parameters.threshold))
      await client.call(
        'seal.unseal',
        { share },
        { address, timeoutMs: CALL_MS, correlationId: opening },
      );
    await untilSeal(view, [node], 'unsealed');
    await requireAudited(injection, node, opening);
  }
}

function withChangedLetter(share: string): string {
  const at = Math.floor(share.length / 2);
  return `${share.slice(0, at)}${share[at] === 'a' ? 'b' : 'a'}${share.slice(at + 1)}`;
}

/** Checks that a wrong share is refused at once and does not count towards the threshold. */
async function refuses(client: VaultClient, address: string, share: string): Promise<void> {
  const options = { address, timeoutMs: CALL_MS };
  const answer = await client.call('seal.unseal', { share }, options).catch((error: unknown) => {
    if (hasCode(error, 'seal.share-invalid', 'seal.share-foreign', 'seal.share-wrong'))
      return undefined;
    throw error;
  });
  if (answer !== undefined) throw new Error('An invalid share was accepted');
  const { sharesGiven } = await client.call('seal.status', {}, options);
  if (sharesGiven !== 0) throw new Error('A wrong share counts');
}

/** Checks that the audit log shows the shares that opened the node, if the log can be read. */
async function requireAudited(
  { cluster }: Injection<Parameters>,
  node: string,
  correlationId: string,
): Promise<void> {
  const files = await cluster.auditFiles?.(node);
  if (files === undefined) return;
  for (const file of files) {
    const input = createReadStream(file, 'utf8');
    try {
      for await (const line of createInterface({ input }))
        if (line.includes(correlationId) && line.includes('seal.unseal')) return;
    } finally {
      input.destroy();
    }
  }
  throw new Error(`The audit log of ${node} does not show that shares have opened it`);
}

/** Retries until every remaining node has proved that the HSM opens it, because the removal is refused before that. */
async function removeSlot({ cluster }: Injection<Parameters>, client: VaultClient): Promise<void> {
  const deadline = cluster.clock.monotonicMs() + REMOVE_MS;
  for (;;) {
    try {
      await client.call('seal.removeSlot', { name: SLOT }, { timeoutMs: CALL_MS });
      return;
    } catch (error) {
      if (hasCode(error, 'seal.slot-unknown')) return;
      if (cluster.clock.monotonicMs() > deadline) throw error;
      await sleep(cluster.clock, AGAIN_MS);
    }
  }
}

const REMOVE_MS = 60_000;
const AGAIN_MS = 500;
