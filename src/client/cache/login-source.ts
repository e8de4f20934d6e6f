import { invalidRequest, type Life, StrongroomError } from '../../lib/index.ts';
import type { CallOperation, ResponseOf } from '../../lib/wire/index.ts';

/** Credentials for another server, such as a database. For AWS, they are the access key id and its secret. */
export interface Login {
  readonly username: string;
  readonly password: string;
  /** The session token, which only temporary AWS credentials have. */
  readonly sessionToken?: string;
}

/** A login as the vault has issued it. */
export interface IssuedLogin {
  readonly login: Login;
  /** The time until the login ends, or until its password changes. */
  readonly life: Life;
  /** The id of the login's lease. Undefined for a static login, whose password the vault rotates. */
  readonly leaseId: string | undefined;
  /** Whether the lease can be looked up without using up the token. */
  readonly isLookupFree?: boolean;
  /** The revision at which the vault issued the login. */
  readonly revision: number;
}

export interface LoginCallOptions {
  readonly timeoutMs?: number;
  readonly token?: string;
}

export type Call = CallOperation<[options?: LoginCallOptions]>;

type LoginOperation =
  | 'awscredentials.issue'
  | 'awscredentials.staticCredentials'
  | 'database.login'
  | 'database.staticLogin'
  | 'directory.makeAccount'
  | 'directory.staticLogin'
  | 'rabbitmq.login';

/** The operations that issue logins, by engine type and by the first part of the path below the mount. */
const OPERATIONS: Readonly<Record<string, Readonly<Record<string, LoginOperation>>>> = {
  database: { creds: 'database.login', 'static-creds': 'database.staticLogin' },
  directory: { creds: 'directory.makeAccount', 'static-cred': 'directory.staticLogin' },
  rabbitmq: { creds: 'rabbitmq.login' },
  awscredentials: {
    creds: 'awscredentials.issue',
    'static-creds': 'awscredentials.staticCredentials',
  },
};

/** A path that issues logins, such as "database/creds/shop-read". */
export class LoginSource {
  /** The mount of the engine, without slashes at the ends. */
  readonly mount: string;
  readonly name: string;
  readonly #operation: LoginOperation;

  private constructor(mount: string, name: string, operation: LoginOperation) {
    this.mount = mount;
    this.name = name;
    this.#operation = operation;
  }

  /**
   * Looks up the engine at a path.
   * @returns undefined if the engine at this path issues no logins.
   * @throws StrongroomError
   */
  static async find(call: Call, path: string): Promise<LoginSource | undefined> {
    const { path: mount, type } = await call('namespace.findMount', { path });
    const [kind = '', ...name] = path.slice(mount.length + 1).split('/');
    const operation = OPERATIONS[type]?.[kind];
    return operation === undefined ? undefined : new LoginSource(mount, name.join('/'), operation);
  }

  /** Requests a new login, or the password of a static one. @throws StrongroomError */
  async issue(call: Call, nowMs: number): Promise<IssuedLogin> {
    const { mount, name } = this;
    const response = await call(this.#operation, { mount, name });
    const { revision } = response;
    const login = Object.freeze(loginIn(response));
    if (!('leaseId' in response)) {
      const ttlMs =
        'ttlMs' in response ? response.ttlMs : Math.max(0, response.expirationAtMs - nowMs);
      const life = { ttlMs, isRenewable: false };
      return { login, revision, life, leaseId: undefined };
    }
    const { leaseId, leaseTtlMs: ttlMs, leaseRenewable: isRenewable } = response;
    return {
      login,
      revision,
      life: { ttlMs, isRenewable },
      leaseId,
      isLookupFree: response.leaseLookupFree,
    };
  }
}

function loginIn(response: ResponseOf<LoginOperation>): Login {
  if (!('accessKey' in response))
    return { username: response.username, password: response.password };
  const { accessKey: username, secretKey: password } = response;
  const sessionToken = 'sessionToken' in response ? response.sessionToken : '';
  return { username, password, ...(sessionToken ? { sessionToken } : {}) };
}

/**
 * Returns the request for a login if the path looks like one that issues logins. The engine's type is not checked, and
 * secrets may have such paths, too.
 */
export function likelyLogin(
  path: string,
):
  | { readonly operation: LoginOperation; readonly mount: string; readonly name: string }
  | undefined {
  const [, mount, kind = '', name] = /^(.+?)\/(creds|static-creds?)\/(.+)$/.exec(path) ?? [];
  const known = Object.values(OPERATIONS).find((operation) => operation[kind] !== undefined)?.[
    kind
  ];
  if (mount === undefined || name === undefined || known === undefined) return undefined;
  return { operation: known, mount, name };
}

export function noLogins(path: string): StrongroomError {
  return invalidRequest(
    `Cannot get a login from ${JSON.stringify(path)}: write MOUNT/creds/ROLE of an engine for databases, directories, RabbitMQ or AWS, such as database/creds/shop-read`,
  );
}
