import { z } from 'zod';
import { StrongroomError, utf8Bytes, utf8Text } from '../../src/lib/index.ts';
import type { MessageInput, MessageOutput } from '../checkers/messages-open.ts';
import { mountOnce } from '../environments/mount-once.ts';
import { duration } from '../scenario/units.ts';
import { type Actor, type ActorOptions, concludeAs, runActors } from './actor.ts';
import { defineWorkload, type Work } from './workload.ts';

const parameters = z.strictObject({
  clients: z.int().min(1).max(50).default(3),
  /** One in this many steps rotates a key. */
  rotate: z.int().min(2).max(10_000).default(15),
  pause: duration().default(40),
  timeout: duration().default(10_000),
});

type Parameters = z.output<typeof parameters>;

const mount = 'chaos-transit';
/** Number of messages that are checked repeatedly. At the end all of them are checked. */
const SAVED_MAX = 400;

interface Stored {
  readonly kind: 'open' | 'verify';
  readonly key: string;
  readonly message: string;
  /** Ciphertext or signature: "vault:v1:...". */
  readonly made: string;
}

const begun = new WeakMap<object, Stored[]>();

/** Encrypts, signs and rotates keys, and checks earlier results again. The check is `messages-open`. */
export const transit = defineWorkload<Parameters>({
  name: 'transit',
  summary:
    'messages encrypted and signed by keys that are rotated, and opened and verified much later',
  parameters: parameters as z.ZodType<Parameters>,
  readsFromLeader: () => true,
  async prepare({ cluster, label }) {
    const client = await cluster.client();
    await mountOnce(client, mount, 'transit');
    for (const [name, type] of Object.entries(keysOf(label)))
      await client.call('transit.createKey', { mount, name, type });
    await client.close();
  },
  run(work) {
    const stored = storedIn(work);
    return runActors(work, (actor) => step(work, actor, stored));
  },
  conclude: (work) =>
    concludeAs(work, async (actor) => {
      for (const one of storedIn(work)) await inspect(actor, one);
    }),
});

const keysOf = (label: string) => ({
  [`${label}-cipher`]: 'aes256-gcm96',
  [`${label}-signer`]: 'ed25519',
});

function storedIn({ history }: Pick<Work, 'history'>): Stored[] {
  const stored = begun.get(history) ?? [];
  begun.set(history, stored);
  return stored;
}

async function step(
  { label, parameters: wanted }: Work<Parameters>,
  actor: Actor,
  stored: Stored[],
) {
  const { random, id, count } = actor;
  const isCipher = random.below(2) === 0;
  const key = `${label}-${isCipher ? 'cipher' : 'signer'}`;
  if (random.below(wanted.rotate) === 0) return await rotate(actor, key);
  const known = stored[random.below(Math.max(1, stored.length))];
  if (known !== undefined && random.below(2) === 0) return await inspect(actor, known);
  const made = await make(actor, key, `m${id}-${count}`, isCipher);
  // Some old messages stay, so that keys of every age are used.
  if (made !== undefined && stored.length < SAVED_MAX) stored.push(made);
  else if (made !== undefined) stored[random.below(SAVED_MAX)] = made;
}

async function make(
  actor: Actor,
  key: string,
  message: string,
  isCipher: boolean,
): Promise<Stored | undefined> {
  const bytes = utf8Bytes(message);
  const { client } = actor;
  let made = '';
  await actor.act<MessageOutput>({
    effect: 'read',
    input: { kind: isCipher ? 'encrypt' : 'sign', key, message } satisfies MessageInput,
    async call(options) {
      const request = { mount, name: key };
      if (isCipher) {
        const answer = await client.call(
          'transit.encrypt',
          { ...request, plaintext: bytes },
          options,
        );
        made = answer.ciphertext ?? '';
        return { kind: 'made', version: answer.keyVersion ?? 0 };
      }
      const answer = await client.call('transit.sign', { ...request, input: bytes }, options);
      made = answer.signature ?? '';
      return { kind: 'made', version: answer.keyVersion ?? 0 };
    },
  });
  return made === '' ? undefined : { kind: isCipher ? 'open' : 'verify', key, message, made };
}

async function inspect(actor: Actor, { kind, key, message, made }: Stored): Promise<void> {
  await actor.act<MessageOutput>({
    effect: 'read',
    input: { kind, key, message } satisfies MessageInput,
    call: (options) =>
      orFinal(async () => ({
        kind: 'told',
        isRight: await isAsMade(actor, { kind, key, message, made }, options),
      })),
  });
}

async function isAsMade(
  { client }: Actor,
  { kind, key: name, message, made }: Stored,
  options: ActorOptions,
): Promise<boolean> {
  if (kind === 'verify') {
    const request = { mount, name, input: utf8Bytes(message), signature: made };
    return (await client.call('transit.verify', request, options)).valid === true;
  }
  const input = { mount, name, ciphertext: made };
  const { plaintext } = await client.call('transit.decrypt', input, options);
  return plaintext !== undefined && utf8Text(plaintext) === message;
}

/** Records a permanent refusal, which means that a node has lost a key. A node that is down proves nothing. */
async function orFinal(answer: () => Promise<MessageOutput>): Promise<MessageOutput> {
  try {
    return await answer();
  } catch (error) {
    const isFinal =
      error instanceof StrongroomError &&
      ['INVALID_ARGUMENT', 'NOT_FOUND'].includes(error.traits.grpc);
    if (isFinal) return { kind: 'refused', code: error.code };
    throw error;
  }
}

async function rotate(actor: Actor, key: string): Promise<void> {
  await actor.act<MessageOutput>({
    effect: 'write',
    input: { kind: 'rotate', key } satisfies MessageInput,
    async call(options) {
      const request = { mount, name: key };
      const { latestVersion } = await actor.client.call('transit.rotateKey', request, options);
      return { kind: 'rotated', version: latestVersion };
    },
  });
}
