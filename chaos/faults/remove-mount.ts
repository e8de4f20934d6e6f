import { z } from 'zod';
import { utf8Text } from '../../src/lib/index.ts';
import type { VaultClient } from '../environments/environment.ts';
import { isMounted } from '../environments/mount-once.ts';
import { mountGone } from '../evidence/mounts.ts';
import { withClient } from '../evidence/readings.ts';
import { duration, formatDuration } from '../scenario/units.ts';
import { defineFault, type Injection } from './fault.ts';

const MESSAGE = 'encrypted before the mistake';

const parameters = z.strictObject({
  /** Longest time from the start of the undelete until the ciphertext is decrypted. */
  within: duration().default(10_000),
});
type Parameters = z.output<typeof parameters>;
type Encrypted = Readonly<Record<'mount' | 'name' | 'ciphertext', string>>;

/** Drills the undoing of a deletion. It only removes a mount that it has created, so no real key is at risk. */
export const removeMount = defineFault<Parameters>({
  name: 'remove-mount',
  summary: 'disables a transit mount of its own, undeletes it, and measures the time',
  danger: 'mild',
  targets: 'none',
  lasting: true,
  parameters: parameters as z.ZodType<Parameters>,
  needs: () => ['cluster.mounts'],
  evidence: mountGone,
  async inject(injection) {
    const { cluster, id, clues, undo } = injection;
    // The mount stays after the heal, so a second run on the cluster needs another path.
    const mount = `chaos-${id.replace(/\W/g, '-')}-${Math.round(cluster.clock.wallMs())}`;
    await withClient(cluster, async (client) => {
      const { waitingTimeMs } = await client.call('deleted.getConfig', {});
      if (waitingTimeMs === 0)
        throw new Error(
          'Deletions are final in this cluster, so only a backup could bring a mount back. Nothing was removed. Run "strongroom deleted waiting-time --set 7d"',
        );
      const encrypted = await encryptInNewMount(client, mount);
      for (const [name, value] of Object.entries(encrypted)) clues?.set(name, value);
      undo('bring the mount back', () =>
        withClient(cluster, (operator) => undelete(injection, operator, encrypted)),
      );
      await client.call('namespace.unmount', { path: mount });
    });
  },
});

async function encryptInNewMount(client: VaultClient, mount: string): Promise<Encrypted> {
  const key = { mount, name: 'drill' };
  await client.call('namespace.mount', { path: mount, type: 'transit' });
  await client.call('transit.createKey', key);
  const plaintext = Buffer.from(MESSAGE);
  const { ciphertext = '' } = await client.call('transit.encrypt', { ...key, plaintext });
  return { ...key, ciphertext };
}

/** Sends the request of `strongroom deleted undelete`, and notes the time until the ciphertext is decrypted. */
async function undelete(
  { cluster: { clock }, parameters: { within }, note }: Injection<Parameters>,
  client: VaultClient,
  encrypted: Encrypted,
): Promise<void> {
  const beganMs = clock.monotonicMs();
  if (await isMounted(client, encrypted.mount)) return;
  await client.call('deleted.undelete', { item: encrypted.mount });
  const { plaintext = new Uint8Array() } = await client.call('transit.decrypt', encrypted);
  if (utf8Text(plaintext) !== MESSAGE) throw new Error('the ciphertext decrypted to other text');
  const tookMs = Math.ceil(clock.monotonicMs() - beganMs);
  note(`the mount was undeleted and its ciphertext decrypted in ${formatDuration(tookMs)}`);
  if (tookMs > within) throw new Error(`it took longer than ${formatDuration(within)}`);
}
