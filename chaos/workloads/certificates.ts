import { z } from 'zod';
import type { CertificateInput, CertificateOutput } from '../checkers/certificates.ts';
import { mountOnce } from '../environments/mount-once.ts';
import { nodeAddresses } from '../environments/node-addresses.ts';
import { duration } from '../scenario/units.ts';
import { Actor, concludeAs, runActors } from './actor.ts';
import { OcspRequests, plainSerial, serialsIn, statusIn } from './ocsp.ts';
import { defineWorkload, type Work } from './workload.ts';

const parameters = z.strictObject({
  clients: z.int().min(1).max(50).default(2),
  /**
   * Time after which every node's list must contain a revocation. A leader needs two seconds, but after a failover the
   * next leader must first be elected.
   */
  listed: duration().default(10_000),
  /** Timeout of a request to one specific node. */
  probe: duration().default(1_000),
  pause: duration().default(60),
  timeout: duration().default(10_000),
});

type Parameters = z.output<typeof parameters>;

const mount = 'chaos-pki';
const role = 'any';
const TTL_MS = 24 * 3_600_000;
/** One in this many steps revokes a certificate. */
const REVOKE_EVERY = 8;
/** Maximum number of certificates to check. The oldest are dropped. */
const KNOWN_MAX = 40;

/** Issues and revokes certificates and queries each node. The checks are `serials-unique` and `revocations-told`. */
export const certificates = defineWorkload<Parameters>({
  name: 'certificates',
  summary: 'certificates issued and revoked, with every node asked for its list and by OCSP',
  parameters: parameters as z.ZodType<Parameters>,
  async prepare({ cluster }) {
    const client = await cluster.client();
    if (await mountOnce(client, mount, 'pki')) {
      const request = { commonName: 'Chaos', keyType: 'ec', ttlMs: 30 * TTL_MS };
      await client.call('pki.generateRoot', { mount, exported: 'internal', ...request });
      await client.call('pki.putRole', { mount, name: role, allowAnyName: true, keyType: 'ec' });
    }
    await client.close();
  },
  run(work) {
    const holders = new Map<number, Promise<Holder>>();
    return runActors(work, async (actor) => {
      const known = holders.get(actor.id) ?? Holder.of(work, actor);
      holders.set(actor.id, known);
      await (await known).step();
    });
  },
  conclude: (work) =>
    concludeAs(work, async (actor) => {
      await (await Holder.of(work, actor)).queryAll(work.history.entries.map(revokedIn));
    }),
});

const revokedIn = ({ input, outcome }: { readonly input: unknown; readonly outcome: string }) => {
  const request = input as CertificateInput;
  return request.kind === 'revoke' && outcome === 'ok' ? request.serial : undefined;
};

/**
 * One client with its certificates. Queries are recorded under another client, because they also go to nodes that are
 * down.
 */
class Holder {
  readonly #work: Work<Parameters>;
  readonly #maker: Actor;
  readonly #querier: Actor;
  readonly #addresses: ReadonlyMap<string, string>;
  readonly #questions: OcspRequests;
  readonly #good: string[] = [];
  readonly #revoked: string[] = [];

  static async of(work: Work<Parameters>, maker: Actor): Promise<Holder> {
    const addresses = await nodeAddresses(maker.client);
    const { certificate } = await maker.client.call('pki.getCertificate', { mount, serial: 'ca' });
    return new Holder(work, maker, addresses, new OcspRequests(certificate));
  }

  private constructor(
    work: Work<Parameters>,
    maker: Actor,
    addresses: ReadonlyMap<string, string>,
    questions: OcspRequests,
  ) {
    const { client, random } = maker;
    this.#work = work;
    this.#maker = maker;
    this.#querier = new Actor(work, { id: work.parameters.clients + 1 + maker.id, client, random });
    this.#addresses = addresses;
    this.#questions = questions;
  }

  async step(): Promise<void> {
    const { random } = this.#maker;
    if (this.#good.length < 3 || random.below(4) === 0) return this.#issue();
    if (random.below(REVOKE_EVERY) === 0) return this.#revoke();
    if (random.below(4) === 0) return this.#list(this.#anyNode());
    const serials = random.below(2) === 0 ? this.#good : this.#revoked;
    const serial = serials[random.below(Math.max(1, serials.length))];
    if (serial !== undefined) await this.#send(serial, this.#anyNode());
  }

  /** After everything is healed, queries every node about the latest revocations. */
  async queryAll(revoked: readonly (string | undefined)[]): Promise<void> {
    const last = revoked.filter((one) => one !== undefined).slice(-KNOWN_MAX);
    for (const { name } of this.#work.cluster.nodes) {
      for (const serial of last) await this.#send(serial, name);
      await this.#list(name);
    }
    await this.#all();
  }

  async #issue(): Promise<void> {
    const name = `c${this.#maker.id}-${this.#maker.count}.example`;
    const output = await this.#maker.act<CertificateOutput>({
      effect: 'write',
      input: { kind: 'issue', name } satisfies CertificateInput,
      call: async (options) => {
        const request = { mount, role, commonName: name, ttlMs: TTL_MS };
        const { serial } = await this.#maker.client.call('pki.issue', request, options);
        return { kind: 'issued', serial: plainSerial(serial) };
      },
    });
    if (output?.kind === 'issued') remember(this.#good, output.serial);
  }

  async #revoke(): Promise<void> {
    const at = this.#maker.random.below(this.#good.length);
    const [serial] = this.#good.splice(at, 1);
    if (serial === undefined) return;
    // This includes a certificate whose revocation was not answered. Any status is then correct.
    remember(this.#revoked, serial);
    await this.#maker.act<CertificateOutput>({
      effect: 'write',
      input: { kind: 'revoke', serial } satisfies CertificateInput,
      call: async (options) => {
        await this.#maker.client.call('pki.revoke', { mount, serial }, options);
        return { kind: 'revoked' };
      },
    });
  }

  async #send(serial: string, node: string): Promise<void> {
    const request = this.#questions.about(serial);
    await this.#querier.act<CertificateOutput>({
      effect: 'read',
      input: { kind: 'ask', serial, node } satisfies CertificateInput,
      call: async (options) => {
        const callOptions = { ...options, ...this.#only(node) };
        const answer = await this.#querier.client.call(
          'pki.askOcsp',
          { mount, request },
          callOptions,
        );
        return { kind: 'status', status: statusIn(answer.response) };
      },
    });
  }

  async #list(node: string): Promise<void> {
    await this.#querier.act<CertificateOutput>({
      effect: 'read',
      input: { kind: 'list', node } satisfies CertificateInput,
      call: async (options) => {
        const callOptions = { ...options, ...this.#only(node) };
        const { body } = await this.#querier.client.call('pki.readCrlFile', { mount }, callOptions);
        return { kind: 'serials', serials: body.length === 0 ? [] : serialsIn(body) };
      },
    });
  }

  async #all(): Promise<void> {
    await this.#maker.act<CertificateOutput>({
      effect: 'read',
      input: { kind: 'all' } satisfies CertificateInput,
      call: async (options) => {
        const serials: string[] = [];
        for (let after = ''; ; ) {
          const request = { mount, after };
          const page = await this.#maker.client.call('pki.listCertificates', request, options);
          serials.push(...page.keys.map(plainSerial));
          const last = page.keys.at(-1);
          if (!page.more || last === undefined) return { kind: 'serials', serials };
          after = last;
        }
      },
    });
  }

  #anyNode(): string {
    const { nodes } = this.#work.cluster;
    return nodes[this.#querier.random.below(nodes.length)]?.name ?? '';
  }

  #only(node: string) {
    return { address: this.#addresses.get(node), timeoutMs: this.#work.parameters.probe };
  }
}

function remember(serials: string[], one: string): void {
  serials.push(one);
  if (serials.length > KNOWN_MAX) serials.shift();
}
