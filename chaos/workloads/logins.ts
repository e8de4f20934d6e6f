import { z } from 'zod';
import { hasCode, sleep } from '../../src/lib/index.ts';
import type { UsesInput, UsesOutput } from '../checkers/counted-uses.ts';
import { duration } from '../scenario/units.ts';
import { type Actor, type ActorBounds, type ActorOptions, concludeAs, orAbsent } from './actor.ts';
import { courseOf, orRefused, SharedUses } from './counted-uses.ts';
import { defineWorkload, type Work } from './workload.ts';

const parameters = z.strictObject({
  clients: z.int().min(1).max(50).default(2),
  /** Pause between two logins of a client, because failed logins are rate-limited for each address. */
  pause: duration().default(200),
  timeout: duration().default(10_000),
});

/** Lifetime of a login's token. The leader must end all of them, even if it has changed since. */
const TOKEN_TTL_MS = 2_000;
const ENDED_MS = 60_000;
const LOOK_MS = 500;
const USES_MAX = 4;
const mount = 'approle';

interface SecretId {
  readonly secretId: string;
  readonly roleId: string;
}

/** Programs that share secret ids with a few uses each. The check is `logins-counted`. */
export const logins = defineWorkload<ActorBounds>({
  name: 'logins',
  summary: 'AppRole logins with secret ids of few uses, which are shared, used up and destroyed',
  parameters: parameters as z.ZodType<ActorBounds>,
  async prepare({ cluster, label: role }) {
    const client = await cluster.client();
    const { mounts } = await client.call('namespace.listAuth', {});
    if (!mounts.some((one) => one.path.replace(/\/$/, '') === mount))
      await client.call('namespace.enableAuth', { path: mount, type: 'approle' });
    await client.call('approle.putRole', { mount, role, tokenTtlMs: TOKEN_TTL_MS });
    await client.close();
  },
  ...courseOf((work) => new Logins(work)),
});

class Logins {
  readonly #work: Work<ActorBounds>;
  readonly #secretIds: SharedUses<SecretId>;
  /** Accessors of the issued tokens. */
  readonly #accessors = new Set<string>();

  constructor(work: Work<ActorBounds>) {
    const role = work.label;
    this.#work = work;
    this.#secretIds = new SharedUses(work, {
      usesMax: USES_MAX,
      async make({ client }, numUses, options) {
        const { roleId } = await client.call('approle.getRoleId', { mount, role }, options);
        const request = { mount, role, numUses };
        const { secretId } = await client.call('approle.createSecretId', request, options);
        return { secretId, roleId };
      },
      use: ({ client }, held, options) =>
        orRefused(
          client
            .call('approle.login', { mount, ...held }, options)
            .then(({ accessor }) => this.#accessors.add(accessor)),
          (error) => hasCode(error, 'auth.wrong-credentials'),
        ),
      end: ({ client }, { secretId }, options) =>
        orAbsent(client.call('approle.destroySecretId', { mount, role, secretId }, options), {}),
      async inspect({ client }, { secretId }, options) {
        const pending = client.call('approle.lookupSecretId', { mount, role, secretId }, options);
        return (await orAbsent(pending, { secretIdNumUses: 0 })).secretIdNumUses;
      },
    });
  }

  run(): Promise<void> {
    return this.#secretIds.run();
  }

  async conclude(): Promise<void> {
    await this.#secretIds.conclude();
    await concludeAs(this.#work, (actor) => this.#untilAllEnded(actor));
  }

  /**
   * Waits until all tokens have expired. They must do so, however often the leader has changed since they were issued.
   */
  async #untilAllEnded(actor: Actor): Promise<void> {
    const { clock } = this.#work.cluster;
    await actor.act<UsesOutput>({
      effect: 'read',
      input: { kind: 'outlive', item: 'tokens' } satisfies UsesInput,
      call: async (options) => {
        for (const until = clock.monotonicMs() + ENDED_MS; ; ) {
          const uses = await this.#stillThere(actor, options);
          if (uses === 0 || clock.monotonicMs() > until) return { kind: 'left', uses };
          await sleep(clock, LOOK_MS);
        }
      },
    });
  }

  async #stillThere({ client }: Actor, options: ActorOptions): Promise<number> {
    let found = 0;
    for (let after = ''; ; ) {
      const { accessors, more } = await client.call('token.listAccessors', { after }, options);
      found += accessors.filter((one) => this.#accessors.has(one)).length;
      const last = accessors.at(-1);
      if (!more || last === undefined) return found;
      after = last;
    }
  }
}
