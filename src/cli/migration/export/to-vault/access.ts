/** Reads who can log in to one namespace, and with which policies. Both sides are read in the same way. */
import { pemBlocks, readCrl } from '../../../../formats/x509/index.ts';
import { type Payload, StrongroomError } from '../../../../lib/index.ts';
import type { http } from '../../../../lib/wire/index.ts';
import { eachAtOnce } from '../../each-at-once.ts';
import type { Collection } from '../../settings/collections.ts';
import { collectionsOf, itemOf, listed, type Mount } from '../exported-collections.ts';
import { AT_ONCE } from '../exported-namespace.ts';
import { text, texts } from './plan.ts';
import { type PathRule, rulesOf } from './policy-reach.ts';
import { readSettings } from './settings-form.ts';
import { type Reader, type Target, unlessRejected } from './target.ts';

/** An item that decides about access. */
export interface Entry {
  /** A `login` issues tokens. A `guard`, such as a CRL or a configuration, affects all logins of its method. */
  readonly kind: 'login' | 'guard' | 'entity' | 'group' | 'policy';
  readonly path: string;
  readonly name: string;
  /** The path of its auth method, or "". */
  readonly at: string;
  /** The policies that it grants, which can contain "*". */
  readonly policies: readonly string[];
  /** With names in place of ids, so that the two sides can be compared. */
  readonly settings: Payload;
  readonly response: Payload;
}

export interface Alias {
  readonly at: string;
  readonly name: string;
  readonly custom_metadata: unknown;
}

export interface Token {
  readonly accessor: string;
  readonly path: string;
  readonly policies: readonly string[] | null;
  readonly entity_id: string;
  readonly meta: Readonly<Record<string, string>> | null;
}

export const POLICIES = 'sys/policies/acl';
const BUILT_IN = ['root', 'response-wrapping', 'control-group'];
const POLICY_FIELDS = 'token_policies policies value allowed_policies allowed_policies_glob';
/** Where methods that this product doesn't know, such as Okta and RADIUS, name policies. */
const USUAL = [
  { item: 'config' },
  ...['role', 'roles', 'users', 'groups'].map((one) => listed(one)),
];
const TEMPLATE_ID = /(?<=identity\.(?:entity\.aliases|groups\.ids)\.)[^.}]+/g;

export class Access {
  /** By `keyOf` their paths. */
  readonly entries = new Map<string, Entry>();
  readonly methods = new Map<string, Mount & { readonly described: http.Mount }>();
  /** The paths of methods, entities and groups, by their accessors and ids. */
  readonly paths = new Map<string, string>();
  /** The rules of each policy. */
  readonly rules = new Map<string, readonly PathRule[]>();
  /** The keys of the groups of each entity and group. */
  readonly parents = new Map<string, string[]>();
  /** The keys of the entities and groups that have an alias, by method, and by method and alias name. */
  readonly owners = new Map<string, string[]>();
  /** The login enforcements, by the key of a method, entity or group, and by the type of a method. */
  readonly factors = new Map<string, string>();
  /** The ids of the entities of AI agents with a ceiling. */
  readonly limited = new Set<string>();
  /** Without root tokens and the exporting token. */
  readonly tokens: Token[] = [];
  /** False if only the policies were read, so anybody may hold each of them. */
  knowsClients = false;
  readonly #vault: Reader;

  /** Creates it empty. */
  constructor(vault: Reader) {
    this.#vault = vault;
  }

  get(path: string): Entry | undefined {
    return this.entries.get(keyOf(path));
  }

  ofKind(...kinds: readonly Entry['kind'][]): readonly Entry[] {
    return [...this.entries.values()].filter(({ kind }) => kinds.includes(kind));
  }

  get hasClients(): boolean {
    return this.tokens.length > 0 || this.ofKind('login').length > 0;
  }

  /** @param wants selects the auth methods whose roles are read. */
  async read(wants: (at: string) => boolean = () => true): Promise<void> {
    this.knowsClients = true;
    await this.readMethods();
    for (const method of this.methods.values())
      if (wants(method.at)) await this.#readLogins(method);
    await this.#readIdentities();
    await this.readPolicies();
    await this.#each('identity/mfa/login-enforcement', async (_, path) => {
      const rule = (await this.#vault.read(path)) ?? {};
      const fields = ['auth_method_accessors', 'identity_entity_ids', 'identity_group_ids'];
      const named = fields.flatMap((field) => this.#pathsOf(rule[field]));
      for (const one of [...named, ...texts(rule['auth_method_types'])])
        this.factors.set(one, path);
    });
  }

  async readPolicies(): Promise<void> {
    await this.#each(POLICIES, async (name, path) => {
      const response = BUILT_IN.includes(name) ? undefined : await this.#vault.read(path);
      if (response === undefined) return;
      this.rules.set(name, rulesOf(text(response['policy'])));
      this.#add({
        kind: 'policy',
        path,
        name,
        at: '',
        response,
        settings: this.policyOf(response),
      });
    });
  }

  async readMethods(): Promise<void> {
    const table = await this.#vault.read<Record<string, http.Mount>>('sys/auth');
    for (const [path, described] of Object.entries(table ?? {})) {
      const at = `auth/${path.replace(/\/$/, '')}`;
      const type = described.type.replace(/^ns_/, '');
      this.methods.set(at, { at, type, isVersioned: false, described });
      this.paths.set(described.accessor, at);
    }
  }

  /** Call this before `read`. */
  readCeilings(): Promise<void> {
    return this.#each('agent-registry/registration/id', async (_, path) => {
      const agent = (await this.#vault.read(path)) ?? {};
      if (texts(agent['ceiling_policies']).some((name) => !/^default(?:-ceiling)?$/.test(name)))
        this.limited.add(text(agent['entity_id']));
    });
  }

  readTokens(target: Target, exporter: string): Promise<void> {
    return this.#each('auth/token/accessors', async (accessor) => {
      if (accessor === exporter) return;
      try {
        const token = await target.write('auth/token/lookup-accessor', { accessor });
        if (!texts(token['policies']).some((name) => BUILT_IN.includes(name)))
          this.tokens.push(token as unknown as Token);
      } catch (error) {
        // Only a token that has expired since the listing may be skipped.
        if ((await target.list('auth/token/accessors')).includes(accessor)) throw error;
      }
    });
  }

  /** The settings of a policy. */
  policyOf(response: Payload): Payload {
    return { policy: this.portable(String(response['policy'])) };
  }

  /** Replaces the accessors and group ids in templates with paths between NUL characters. */
  portable(template: string): string {
    return template.replace(TEMPLATE_ID, (id) => {
      const path = this.paths.get(id);
      return path === undefined ? id : `\0${path}\0`;
    });
  }

  /** The settings of an entity or a group. */
  identityOf(kind: Entry['kind'], response: Payload): Payload {
    const { type, metadata } = response;
    const aliases = storedAliases(response)
      .flatMap(({ name, mount_accessor, custom_metadata }): Alias[] => {
        const method = this.methods.get(this.paths.get(text(mount_accessor)) ?? '');
        return method ? [{ at: method.at, name: String(name), custom_metadata }] : [];
      })
      .sort((a, b) => (`${a.at} ${a.name}` < `${b.at} ${b.name}` ? -1 : 1));
    const common = { policies: policiesIn(response), metadata, aliases };
    if (kind === 'entity')
      return {
        ...common,
        disabled:
          response['disabled'] ||
          response['stopped_agent'] ||
          this.limited.has(text(response['id'])),
      };
    // The entities of an external group follow from logins.
    const entities = type === 'external' ? [] : this.#pathsOf(response['member_entity_ids']);
    return { ...common, type, entities, groups: this.#pathsOf(response['member_group_ids']) };
  }

  async #readLogins(method: Mount): Promise<void> {
    const { at, type } = method;
    const known = collectionsOf(method);
    const skip = (error: unknown) => {
      const isDenied = error instanceof StrongroomError && error.details['status'] === 403;
      if (known !== undefined || isDenied) throw error;
      unlessRejected(error);
    };
    for (const collection of known ?? USUAL) {
      if (collection.partOf !== undefined) continue;
      const kind = known === undefined ? 'login' : kindIn(method, collection);
      const add = async (name: string) => {
        const found = await readSettings(this.#vault, method, collection, name);
        if (found)
          this.#add({ kind, path: `${at}/${itemOf(collection, name)}`, name, at, ...found });
      };
      const { list } = collection;
      await (list === undefined ? add('') : this.#each(`${at}/${list}`, add)).catch(skip);
    }
    if (type !== 'cert') return;
    await this.#each(`${at}/crls`, async (name, path) => {
      const response = (await this.#vault.read(path)) ?? {};
      this.#add({ kind: 'guard', path, name, at, response, settings: revocationsOf(response) });
    });
  }

  async #readIdentities(): Promise<void> {
    const found: Omit<Entry, 'settings' | 'policies'>[] = [];
    for (const kind of ['entity', 'group'] as const)
      await this.#each(`identity/${kind}/name`, async (name, path) => {
        const response = await this.#vault.read(path);
        if (response === undefined) return;
        this.paths.set(text(response['id']), keyOf(path));
        found.push({ kind, path, name, at: '', response });
      });
    for (const identity of found) {
      const { kind, response } = identity;
      const key = keyOf(identity.path);
      const settings = this.identityOf(kind, response);
      this.#add({ ...identity, settings });
      for (const alias of aliasesIn(settings))
        for (const by of [alias.at, aliasKey(kind, alias)]) append(this.owners, by, key);
      for (const field of ['member_entity_ids', 'member_group_ids'])
        for (const member of this.#pathsOf(response[field])) append(this.parents, member, key);
    }
  }

  #add(entry: Omit<Entry, 'policies'>): void {
    const { kind, path, response } = entry;
    const hasDefault = kind === 'login' && response['token_no_default_policy'] !== true;
    const policies = [...policiesIn(response), ...(hasDefault ? ['default'] : [])];
    this.entries.set(keyOf(path), { ...entry, policies });
  }

  #pathsOf(ids: unknown): readonly string[] {
    return texts(ids).flatMap((id) => this.paths.get(id) ?? []);
  }

  async #each(list: string, read: (name: string, path: string) => Promise<void>): Promise<void> {
    await eachAtOnce(await this.#vault.list(list), AT_ONCE, (name) =>
      read(name, `${list}/${name}`),
    );
  }
}

/** The names of entities and groups are case-insensitive. */
export function keyOf(path: string): string {
  return path.startsWith('identity/') ? path.toLowerCase() : path;
}

export function aliasKey(kind: string, { at, name }: Pick<Alias, 'at' | 'name'>): string {
  return `${kind} ${at} ${name.toLowerCase()}`;
}

export function aliasesIn(settings: Payload): readonly Alias[] {
  return (settings['aliases'] ?? []) as readonly Alias[];
}

/** The aliases in the response about an entity or a group. */
export function storedAliases({ aliases, alias }: Payload): readonly Payload[] {
  return ((aliases ?? [alias ?? {}]) as readonly Payload[]).filter((one) => 'name' in one);
}

/** LDAP and GitHub have no roles. Their configuration lets people in, and their lists add policies. */
export function kindIn({ type }: Mount, { list }: Collection): 'login' | 'guard' {
  if (type === 'ldap' || type === 'github') return list === undefined ? 'login' : 'guard';
  return list === undefined || list.startsWith('config') ? 'guard' : 'login';
}

/** The settings of a CRL. Strongroom returns its text, and other vaults return its serial numbers in decimal. */
export function revocationsOf({ crl, serials }: Payload): Payload {
  const [block] = pemBlocks(text(crl));
  if (block === undefined) return { serials: Object.keys(serials ?? {}) };
  const { nextUpdateMs, ...list } = readCrl(block.der);
  return { serials: [...list.serials].map((hex) => String(BigInt(`0x0${hex}`))), nextUpdateMs };
}

export function revokesAll(inSource: Payload, inTarget: Payload): boolean {
  const revoked = new Set(texts(inTarget['serials']));
  return texts(inSource['serials']).every((serial) => revoked.has(serial));
}

function policiesIn(response: Payload): readonly string[] {
  const names = POLICY_FIELDS.split(' ').flatMap((field) => texts(response[field]));
  return [...new Set(names.map((name) => name.toLowerCase()))];
}

export function append<Value>(map: Map<string, Value[]>, key: string, value: Value): void {
  const values = map.get(key) ?? [];
  values.push(value);
  map.set(key, values);
}
