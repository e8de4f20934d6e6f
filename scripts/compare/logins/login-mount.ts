// What the areas of all auth methods share: a login is compared by the token and the entity that it leads to.
import fc from 'fast-check';
import {
  type Reply,
  type RequestOptions,
  type Side,
  seconds,
  type Tools,
} from '../search/index.ts';

/** Values that are usually left as they are, so that most logins pass the other checks. */
export const usually = <T>(usual: T, ...others: readonly T[]): fc.Arbitrary<T> =>
  fc.oneof({ arbitrary: fc.constant(usual), weight: 6 }, fc.constantFrom(...others));

/** A short list, as an array or separated by commas. */
export const listOf = (...items: readonly string[]): fc.Arbitrary<string | string[]> => {
  const list = fc.array(fc.constantFrom(...items), { maxLength: 3 });
  return fc.oneof({ arbitrary: list, weight: 3 }, list.map(String));
};

/** Logins come from addresses in 127.1.0.0/16 and 127.2.0.0/16. */
export const networks = listOf(
  '127.0.0.0/8',
  '127.1.0.0/16',
  '127.2.0.0/16',
  '127.1.0.9/16',
  '127.1.0.0/17',
  '0.0.0.0/0',
  '10.0.0.0/8',
  '127.0.0.1',
  '127.0.0.1/32',
  '::1/128',
  '::/0',
  '::ffff:127.1.0.0/112',
);
const policies = listOf('a', 'b', 'B', ' a', 'default');
const duration = fc.constantFrom<unknown>(0, '10m', 1800, '1h', '5h', '48h', '1000h');
const uses = fc.constantFrom(0, 1, 5);

/** Values for the token settings of a role, under their current names. */
export const tokenValues = {
  token_policies: policies,
  token_ttl: duration,
  token_max_ttl: duration,
  token_explicit_max_ttl: duration,
  token_period: duration,
  token_num_uses: uses,
  token_bound_cidrs: networks,
  token_type: fc.constantFrom('default', 'service', 'batch'),
};

/** The same settings under their older names. */
export const olderValues = {
  policies,
  ttl: duration,
  max_ttl: duration,
  period: duration,
  num_uses: uses,
  bound_cidrs: networks,
};

/** Settings that only we have, and those that the manual lists as refused. */
const NOT_COMPARED =
  `cas explicit_max_ttl token_strictly_bind_ip alias_metadata provider_config namespace_in_state
  override_allowed_server_names verbose_oidc_logging callback_mode oidc_disable_confirmation oauth2_metadata
  token_policies_template_claims use_pre111_group_cn_behavior dereference_aliases max_page_size`.split(
    /\s+/,
  );

/**
 * Generates bodies from the declarations of an auth method.
 * @param ignored older names that we accept for every method, and that Vault ignores for this one.
 */
export function declaredBodies({ fields }: Tools, type: string, ignored: readonly string[] = []) {
  const isCompared = ([name]: [string, unknown]) => ![...NOT_COMPARED, ...ignored].includes(name);
  return async (path: string, options: Parameters<Tools['fields']>[2] = {}) =>
    (await fields(`auth/${type}`, path, options)).map((body) =>
      Object.fromEntries(Object.entries(body).filter(isCompared)),
    );
}

/** An auth method of one case. */
export class LoginMount {
  readonly path: string;
  readonly #side: Side;
  readonly #accessor: string;
  /** The name of each external group's alias, by the group's id. */
  readonly #groups = new Map<string, string>();
  /** The first entity of each alias name. */
  readonly #entities = new Map<string, string>();
  #latest: { auth?: Reply['auth']; about?: unknown } = {};

  constructor(side: Side, { path, accessor }: Awaited<ReturnType<Side['auth']>>) {
    this.path = path;
    this.#side = side;
    this.#accessor = accessor;
  }

  /** An address for this case alone, because a node limits the failed logins of each. */
  addressIn(network: 1 | 2): string {
    const number = Number(this.#side.id.replace(/\D/g, ''));
    return `127.${network}.${Math.floor(number / 250) % 100}.${(number % 250) + 1}`;
  }

  /** Creates an external group for each name that the auth method may report. */
  async addGroups(names: readonly string[]): Promise<void> {
    const side = this.#side;
    for (const name of names) {
      const { data } = await side.must('POST', 'identity/group', { type: 'external' });
      side.defer(() => side.send('DELETE', `identity/group/id/${data.id}`));
      const alias = { name, mount_accessor: this.#accessor, canonical_id: data.id };
      await side.must('POST', 'identity/group-alias', alias);
      this.#groups.set(data.id, name);
    }
  }

  /** Logs in, and records who the caller then is. Deliberate differences also see the name of the alias. */
  async login(path: string, body: unknown, options: RequestOptions): Promise<boolean> {
    const side = this.#side;
    const caller = { token: '', from: this.addressIn(1), ...options };
    const { ok, message, auth } = await side.send('POST', `${this.path}/${path}`, body, caller);
    const entity = await this.#entityOf(auth);
    const about = { ...Object(options.about), alias: entity.alias };
    this.#latest = { auth, about };
    side.verdict('log in', ok, message, { ...options, about });
    if (!ok) return false;
    const { data } = await side.must('POST', 'auth/token/lookup', { token: auth.client_token });
    side.observe('token', {
      policies: sorted(auth.token_policies),
      metadata: withValues(auth.metadata),
      ttl: seconds(auth.lease_duration),
      explicitMaxTtl: data.explicit_max_ttl,
      isRenewable: auth.renewable,
      type: auth.token_type,
      uses: data.num_uses,
      displayName: data.display_name,
      networks: sorted(data.bound_cidrs?.map(networkText)),
    });
    side.observe('entity', entity);
    return true;
  }

  /** Renews the token of the latest login, which must not be a probe. Root asks, so its uses and networks don't matter. */
  async renew(options: RequestOptions = {}): Promise<void> {
    const { auth, about } = this.#latest;
    if (auth?.renewable !== true) return;
    const body = { token: auth.client_token, increment: '100h' };
    const reply = await this.#side.ask('renew', 'POST', 'auth/token/renew', body, {
      ...options,
      about,
    });
    if (!reply.ok) return;
    const { groups } = await this.#entityOf(auth);
    this.#side.observe('renewed token', { ttl: seconds(reply.auth.lease_duration), groups });
  }

  /** Two logins share an entity if, and only if, they show the same alias and neither has a second entity. */
  async #entityOf({ entity_id: id }: Reply['auth']) {
    const data = id ? (await this.#side.must('GET', `identity/entity/id/${id}`)).data : {};
    const { name = '', metadata } = data.aliases?.[0] ?? {};
    if (!this.#entities.has(name)) this.#entities.set(name, id);
    return {
      alias: name,
      isSecond: name !== '' && this.#entities.get(name) !== id,
      metadata: withValues(metadata),
      groups: sorted(data.direct_group_ids?.map((group: string) => this.#groups.get(group))),
    };
  }
}

function sorted(names: readonly string[] | null | undefined): readonly string[] {
  return [...new Set(names)].sort();
}

/** A policy takes an empty value for a missing one. */
function withValues(metadata: object | null | undefined): object {
  return Object.fromEntries(Object.entries(metadata ?? {}).filter(([, value]) => value !== ''));
}

/** Vault rewrites networks, and we keep their spelling. */
function networkText(network: string): string {
  if (network === '::ffff:127.1.0.0/112') return '127.1.0.0/16';
  return network.replace(network.includes(':') ? /\/128$/ : /\/32$/, '');
}
