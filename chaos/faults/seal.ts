import { z } from 'zod';
import { errorMessage, sleep } from '../../src/lib/index.ts';
import type { VaultClient } from '../environments/environment.ts';
import { nodeAddresses } from '../environments/node-addresses.ts';
import { allSealed, keyChanged } from '../evidence/seals.ts';
import { defineFault, type Injection } from './fault.ts';

const CALL_MS = 20_000;
/** A rotation may have to wait for an HSM, a leader, and the proof of a slot. */
const FINISH_MS = 60_000;
const AGAIN_MS = 250;

const kinds = ['keyring', 'root', 'kek'] as const;

const rotateParameters = z
  .strictObject({
    what: z.enum(kinds),
    /** The seal slot whose key-encryption key is rotated. Unused for other rotations. */
    slot: z.string().max(128).optional(),
  })
  .refine(({ what, slot }) => (what === 'kek') === (slot !== undefined), {
    message: 'a "kek" needs the "slot" that it is for, and nothing else has one',
    path: ['slot'],
  });

type Rotation = z.output<typeof rotateParameters>;

/**
 * Starts a rotation without waiting for it, because other faults may interrupt it. The heal starts it again until it
 * completes, as an operator would.
 */
export const rotate = defineFault<Rotation>({
  name: 'rotate',
  summary:
    'begins to rotate the keyring, the root or a KEK; the heal repeats it until it completes',
  danger: 'mild',
  targets: 'none',
  lasting: true,
  parameters: rotateParameters as z.ZodType<Rotation>,
  needs: () => ['cluster.seal'],
  evidence: keyChanged,
  async inject({ cluster, parameters, undo }) {
    const client = await cluster.client();
    let isThrough = false;
    let rotating: Promise<unknown> = Promise.resolve();
    undo(`finish rotating the ${parameters.what}`, async () => {
      if (isThrough) return;
      await rotating;
      const deadline = cluster.clock.monotonicMs() + FINISH_MS;
      for (let failure: unknown; !isThrough; ) {
        if (cluster.clock.monotonicMs() > deadline)
          throw new Error(`It did not complete within ${FINISH_MS} ms: ${errorMessage(failure)}`);
        await begin(client, parameters).then(
          () => {
            isThrough = true;
          },
          (error: unknown) => {
            failure = error;
          },
        );
        if (!isThrough) await sleep(cluster.clock, AGAIN_MS);
      }
      await client.close();
    });
    rotating = begin(client, parameters).then(
      () => {
        isThrough = true;
      },
      () => undefined,
    );
    void rotating.then(() => (isThrough ? client.close() : undefined));
  },
});

function begin(client: VaultClient, { what, slot }: Rotation): Promise<unknown> {
  const options = { timeoutMs: CALL_MS };
  switch (what) {
    case 'keyring':
      return client.call('seal.rotateKeyring', {}, options);
    case 'root':
      return client.call('seal.rotateRoot', {}, options);
    case 'kek':
      return client.call('seal.rotateKek', { slot: slot ?? '' }, options);
  }
}

/** Seals the cluster manually, as after an alarm. The same token lifts the seal. */
export const seal = defineFault({
  name: 'seal',
  summary: 'seals every node by hand, and lifts that; nodes whose seal needs people wait for them',
  danger: 'disruptive',
  targets: 'none',
  lasting: true,
  parameters: z.strictObject({}),
  needs: () => ['cluster.seal'],
  evidence: allSealed,
  async inject({ cluster, id, undo }) {
    const client = await cluster.client();
    const addresses = await nodeAddresses(client);
    let isSealed = true;
    undo('lift the seal', async () => {
      if (!isSealed) return;
      await untilDone(cluster, () =>
        client.call('seal.unseal', { auto: true }, { timeoutMs: CALL_MS }),
      );
      await untilSeal({ cluster, client, addresses }, addresses.keys(), 'unsealed');
      isSealed = false;
      cluster.aftermath?.done(id);
      await client.close();
    });
    cluster.aftermath?.plan(id, 'lift the seal', { args: ['operator', 'unseal', '--auto'] });
    await client.call('seal.seal', {}, { timeoutMs: CALL_MS });
    await untilSeal({ cluster, client, addresses }, addresses.keys(), 'sealed');
  },
});

async function untilDone(
  cluster: Injection['cluster'],
  action: () => Promise<unknown>,
): Promise<void> {
  const deadline = cluster.clock.monotonicMs() + FINISH_MS;
  for (;;) {
    try {
      await action();
      return;
    } catch (error) {
      if (cluster.clock.monotonicMs() > deadline) throw error;
      await sleep(cluster.clock, AGAIN_MS);
    }
  }
}

export interface SealView {
  readonly cluster: Injection['cluster'];
  readonly client: VaultClient;
  /** The API address of each node, which was read while the cluster was healthy. */
  readonly addresses: ReadonlyMap<string, string>;
}

/**
 * Resolves when these nodes report the wanted state.
 * @throws Error after a minute.
 */
export async function untilSeal(
  { cluster, client, addresses }: SealView,
  nodes: Iterable<string>,
  wanted: 'sealed' | 'unsealed',
): Promise<void> {
  for (const node of nodes) {
    await untilDone(cluster, async () => {
      const options = { address: addresses.get(node), timeoutMs: CALL_MS };
      const { sealed } = await client.call('seal.status', {}, options);
      if (sealed !== (wanted === 'sealed')) throw new Error(`${node} is not ${wanted}`);
    });
  }
}
