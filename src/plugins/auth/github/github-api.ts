import { type Payload, type Reach, utf8Text } from '../../../lib/index.ts';
import { safeAddress, sendOutside } from '../../../outbound/egress/index.ts';
import { type ProofContext, pluginError, wrongCredentials } from '../../../vault/index.ts';

const GITHUB = 'https://api.github.com/';
const RESPONSE_MS_MAX = 10_000;
const RESPONSE_BYTES_MAX = 4 * 1024 * 1024;
/** A page has 100 organizations or teams. */
const PAGES_MAX = 20;

export interface GithubServer {
  /** Ends with "/"; "" for github.com. */
  readonly baseUrl: string;
  /** The addresses that it may have; undefined: all. */
  readonly reach: Reach;
}

export interface Organization {
  readonly id: number;
  readonly login: string;
}

/** A member of the organization. */
export interface Member {
  readonly login: string;
  /** The present name of the organization. */
  readonly organization: string;
  /** The names and slugs of their teams in it. */
  readonly teams: readonly string[];
}

type Context = Pick<ProofContext, 'log' | 'signal'>;

/** GitHub's REST API, as far as logins need it. Every method throws `github.unavailable` without a usable response. */
export class GithubApi {
  readonly #c: Context;
  readonly #server: GithubServer;
  readonly #token: string;

  /** @param token "" for public information. */
  constructor(c: Context, server: GithubServer, token: string) {
    this.#c = c;
    this.#server = server;
    this.#token = token;
  }

  /** The id of an organization; undefined if GitHub doesn't show one of that name. */
  async organizationId(name: string): Promise<number | undefined> {
    const found = await this.#get(`orgs/${encodeURIComponent(name)}`);
    const { id } = objectIn(found?.json);
    return Number.isSafeInteger(id) && Number(id) > 0 ? Number(id) : undefined;
  }

  /**
   * The owner of the token. The organization is recognised by its id, because somebody else can take its name after it
   * was renamed or deleted.
   * @throws StrongroomError `auth.wrong-credentials`
   */
  async member(wanted: Organization): Promise<Member> {
    const { login } = objectIn((await this.#get('user'))?.json);
    if (typeof login !== 'string' || login === '')
      throw wrongCredentials('GitHub does not accept the token, or it belongs to no user');
    const listed = await this.#all('user/orgs');
    // GitHub lists no organizations for a fine-grained token.
    const organizations = listed.length > 0 ? listed : await this.#joined(wanted.login);
    const organization = organizations.find(({ id }) => id === wanted.id);
    if (organization === undefined)
      throw wrongCredentials('The user is not in the organization, or the token may not show that');
    const teams = (await this.#all('user/teams'))
      .filter((team) => objectIn(team['organization'])['id'] === wanted.id)
      .flatMap(({ name, slug }) => [name, slug].filter((text) => typeof text === 'string'));
    return { login, organization: String(organization['login']), teams: [...new Set(teams)] };
  }

  /** The organization of that name, if the user is in it. Being invited is not enough. */
  async #joined(name: string): Promise<readonly Payload[]> {
    const found = await this.#get(`user/memberships/orgs/${encodeURIComponent(name)}`);
    const { state, organization } = objectIn(found?.json);
    return state === 'active' ? [objectIn(organization)] : [];
  }

  /** Reads all pages of a list. It counts them itself, so that the token never goes to an address from a response. */
  async #all(path: string): Promise<readonly Payload[]> {
    const items: Payload[] = [];
    for (let page = 1; page <= PAGES_MAX; page++) {
      const found = await this.#get(`${path}?per_page=100${page === 1 ? '' : `&page=${page}`}`);
      if (found === undefined)
        throw wrongCredentials('The token may not list organizations and teams: it needs read:org');
      if (!Array.isArray(found.json)) throw this.#unavailable('the response is not a list');
      items.push(...found.json.map(objectIn));
      if (!found.hasMore) return items;
    }
    throw wrongCredentials(`The user is in more than ${PAGES_MAX * 100} organizations or teams`);
  }

  /** @returns undefined if GitHub refuses the request, or has no such thing. */
  async #get(path: string) {
    const { baseUrl, reach } = this.#server;
    try {
      const url = safeAddress((baseUrl || GITHUB) + path);
      if (url === undefined) throw new Error('the address does not use TLS');
      const { status, headers, bytes } = await sendOutside(url, {
        headers: {
          accept: 'application/vnd.github+json',
          // GitHub refuses requests without it.
          'user-agent': 'strongroom',
          ...(this.#token === '' ? {} : { authorization: `Bearer ${this.#token}` }),
        },
        answerBytesMax: RESPONSE_BYTES_MAX,
        reach,
        signal: AbortSignal.any([this.#c.signal, AbortSignal.timeout(RESPONSE_MS_MAX)]),
      });
      // An exceeded rate limit also has the status 403, but says nothing about the token.
      const isLimited = headers['x-ratelimit-remaining'] === '0' || 'retry-after' in headers;
      if (status === 401 || status === 404 || (status === 403 && !isLimited)) return undefined;
      if (status !== 200) throw new Error(`status ${status}`);
      const json: unknown = JSON.parse(utf8Text(bytes));
      return { json, hasMore: String(headers['link']).includes('rel="next"') };
    } catch (error) {
      // The message of a syntax error quotes the response, which might repeat the token.
      throw this.#unavailable(
        error instanceof SyntaxError ? 'the response is not JSON' : String(error),
      );
    }
  }

  #unavailable(why: string) {
    this.#c.log.warn({ error: why }, 'GitHub is unreachable');
    return pluginError(
      'github.unavailable',
      'Cannot ask GitHub: it is unreachable, limits requests, or sends invalid responses',
    );
  }
}

function objectIn(value: unknown): Payload {
  return typeof value === 'object' && value !== null ? (value as Payload) : {};
}
