import type { Payload } from '../../src/lib/index.ts';
import { plugins } from '../../src/server/plugins.ts';
import type { Write } from '../../src/store/index.ts';
import type { Operation } from '../../src/vault/index.ts';
import { templateParts } from '../../src/vault/plugin/operations/path-template.ts';
import { ENGINES } from './engine-things.ts';
import { type Outside, startOutside } from './outside.ts';
import { type Given, idIn, moreFor, type Owner, type Thing, textOf, thingsOf } from './things.ts';
import { testIdentity } from './tls.ts';
import { startVault, type VaultFixture } from './vault.ts';

export const METHODS = [
  'approle',
  'userpass',
  'cert',
  'jwt',
  'oidc',
  'kubernetes',
  'aws',
  'gcp',
  'azure',
  'ldap',
  'github',
  'scep',
  'emergency',
];
/** Fields of answers that later requests need. */
export const TOLD =
  'id token accessor secretId secretIdAccessor ciphertext signature backup issuerId keyId'.split(
    ' ',
  );
const ALL = '"create", "read", "update", "delete", "list", "scan", "patch"';

/** A vault with two of everything: mine, and the neighbour's. */
export class Neighbours implements AsyncDisposable {
  readonly vault: VaultFixture;
  readonly #certificate: string;
  readonly #given: Readonly<Record<Owner, Given>> = { mine: new Map(), theirs: new Map() };
  /** Records before any test, by their key. */
  readonly #before = new Map<string, Write>();
  /** Keys of records that only belong to the neighbour's objects. */
  #theirs: ReadonlySet<string> = new Set();
  #seen = 0;

  readonly #outside: Outside;

  private constructor(vault: VaultFixture, certificate: string, outside: Outside) {
    this.vault = vault;
    this.#certificate = certificate;
    this.#outside = outside;
  }

  static async start(): Promise<Neighbours> {
    const vault = await startVault({ plugins: plugins().filter(({ type }) => type !== 'kv') });
    // Deleted namespaces are restored by these tests, and then need their key.
    Object.assign(vault.backend.namespaceKeys, { destroy: () => Promise.resolve() });
    for (const type of METHODS) await vault.call('namespace.enableAuth', { path: type, type });
    for (const type of ['kv1', ...ENGINES])
      await vault.call('namespace.mount', { path: type, type });
    await vault.call('token.putRole', {
      role: 'people',
      allowedPoliciesGlob: { items: ['*'] },
      allowedEntityAliases: { items: ['*'] },
    });
    const both = new Neighbours(vault, (await testIdentity()).certificate, await startOutside());
    for (const owner of ['mine', 'theirs'] as const) both.#theirs = await both.#make(owner);
    return both;
  }

  /** @returns the keys of new records. */
  async #make(owner: Owner): Promise<ReadonlySet<string>> {
    const given = this.#given[owner];
    const { accessor } = await this.vault.call('namespace.getAuth', { path: 'userpass' });
    given.set('accessor', accessor);
    for (const [name, place] of this.#outside.places) given.set(name, place);
    const requester = await this.tokenOf(
      `asker-${owner}`,
      'path "*" { capabilities = ["update"] }',
    );
    this.remember();
    for (const [operation, payload] of thingsOf(owner, this.#certificate)) {
      const by = operation === 'emergency.ask' ? { token: requester } : { consumer: textOf(owner) };
      const answer = await this.vault.call(operation, payloadOf(payload, given), by);
      for (const name of TOLD)
        if (typeof answer[name] === 'string') given.set(`${operation}.${name}`, answer[name]);
    }
    // A node does this every half second.
    const { deliveries } = this.vault;
    await deliveries.store(deliveries.take(1000), new AbortController().signal);
    return this.remember();
  }

  /** The token of a person with this name and only this policy. */
  async tokenOf(person: string, policy: string): Promise<string> {
    const name = `of-${person}`;
    await this.vault.call('policy.put', { name, policy });
    const asked = { role: 'people', entityAlias: person, policies: [name], noDefaultPolicy: true };
    return (await this.vault.call('token.create', asked)).token;
  }

  /**
   * A policy that allows everything except the neighbour's objects.
   * @param more text within its first rule.
   */
  policy({ sudo = false, more = '' } = {}): string {
    const paths = [...this.vault.vault.operations.values()]
      .filter(namesObject)
      .map((one) => one.policyPath(this.requestFor(one, 'theirs')));
    // The external group isn't the one in these paths.
    const outside = `identity/group/id/${this.#given.theirs.get('identity.putGroup.id')}`;
    const denied = [...new Set([...paths, outside])].map(
      (path) => `path "${path}" { capabilities = ["deny"] }`,
    );
    const capabilities = sudo ? `${ALL}, "sudo"` : ALL;
    return [`path "*" { capabilities = [${capabilities}]\n${more} }`, ...denied].join('\n');
  }

  /** A typical request of an owner for their own object. */
  requestFor(operation: Operation, owner: Owner): Payload {
    return typicalRequest(operation, owner, this.#given[owner], this.#certificate);
  }

  /** Values of this field that might refer to the neighbour's objects. */
  namesOfTheirs({ name, pathTemplate }: Operation, field: string): readonly string[] {
    if (field === 'mount') return [];
    const [group] = name.split('.');
    const given = [...this.#given.theirs].flatMap(([from, value]) => {
      const isOfPerson =
        /entit|group/i.test(field) && /^identity\.put(Entity|Group)ByName\.id$/.test(from);
      return value !== '' && (isOfPerson || from.startsWith(`${group}.`)) ? [value] : [];
    });
    // If case doesn't matter to the operation, it must not matter to policies either.
    const spelled = fieldsIn(pathTemplate).includes(field) ? ['THEIRS'] : [];
    return ['theirs', ...spelled, ...new Set(given)];
  }

  /**
   * Reverts all writes since the last call.
   * @returns whether they changed the neighbour's objects.
   */
  async undo(): Promise<boolean> {
    const { proposals, backend } = this.vault;
    const writes = proposals.slice(this.#seen).flatMap((one) => one.writes);
    if (writes.length === 0) return false;
    const keys = new Set(writes.flatMap((write) => this.#keysOf(write)));
    const former = [...keys].map(
      (key): Write => this.#before.get(key) ?? { kind: 'delete', key: Buffer.from(key, 'hex') },
    );
    await backend.commit({ reads: [], writes: former }, new AbortController().signal);
    this.#seen = proposals.length;
    return [...keys].some((key) => this.#theirs.has(key));
  }

  /**
   * Keeps all writes since the last call.
   * @returns the keys of new records.
   */
  remember(): ReadonlySet<string> {
    const { proposals } = this.vault;
    const made = new Set<string>();
    for (const write of proposals.slice(this.#seen).flatMap(({ writes }) => writes))
      for (const key of this.#keysOf(write)) {
        if (write.kind === 'put') {
          if (!this.#before.has(key)) made.add(key);
          this.#before.set(key, write);
        } else if (write.kind !== 'rewrap') this.#before.delete(key);
      }
    this.#seen = proposals.length;
    return made;
  }

  #keysOf(write: Write): readonly string[] {
    if (write.kind !== 'delete-range') return [hexOf(write.key)];
    const [start, end] = [hexOf(write.start), hexOf(write.end)];
    return [...this.#before.keys()].filter((key) => key >= start && key < end);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.vault[Symbol.asyncDispose]();
    await this.#outside[Symbol.asyncDispose]();
  }
}

/** A request for one of the objects that `thingsOf` describes. */
export function typicalRequest(
  operation: Operation,
  owner: Owner,
  given: Given,
  certificate: string,
): Payload {
  const { pathTemplate, request, engine, name } = operation;
  const inPath = fieldsIn(pathTemplate).map((field): [string, unknown] => {
    if (field === 'mount') return [field, engine === 'kv' ? 'secret' : engine];
    if (request[field]?.type !== 'string') return [field, owner === 'mine' ? 1 : 2];
    return [field, field === 'id' ? (given.get(idIn(pathTemplate)) ?? owner) : owner];
  });
  const things: readonly Thing[] = [...moreFor(owner), ...thingsOf(owner, certificate)];
  const [, more = {}] = things.find(([one]) => one === name) ?? [];
  return { ...Object.fromEntries(inPath), ...payloadOf(more, given) };
}

/** Whether policies can allow an operation for a single object. */
export function namesObject({ pathTemplate, access, capability }: Operation): boolean {
  if (access === 'anonymous' || capability === 'none') return false;
  return fieldsIn(pathTemplate).some((field) => field !== 'mount');
}

function fieldsIn(template: string): readonly string[] {
  return templateParts(template).filter((_, at) => at % 2 === 1);
}

export function payloadOf(payload: Thing[1], given: Given): Payload {
  return typeof payload === 'function' ? payload(given) : payload;
}

function hexOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('hex');
}
