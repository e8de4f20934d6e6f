import {
  type Clock,
  hex,
  invalidRequest,
  type Random,
  type Reach,
  systemClock,
} from '../../../lib/index.ts';
import { isOpenToOthers, urlsOf } from '../../../outbound/ldap/index.ts';
import { type Egress, type MountRef } from '../../../vault/index.ts';
import {
  type Login,
  loginVersion,
  type RotatingAccount,
  ServerConnections,
} from '../../account-rotation/index.ts';
import { type DirectoryAccess, formOf, type ReachedConfig, settingsOf } from './config/config.ts';
import { Directory } from './server/directory.ts';

const CHECK_MS = 10_000;

/** The connections of this node to directories. Each mount has one directory. */
export class Directories {
  /** Whether connections without TLS or without a verified certificate are allowed. */
  readonly isLenient: boolean;
  readonly #random: Random;
  readonly #open: ServerConnections<Directory>;

  constructor(random: Random, isLenient: boolean, clock: Clock = systemClock) {
    this.#random = random;
    this.isLenient = isLenient;
    this.#open = new ServerConnections(clock);
  }

  /** Runs `work` with the directory of a mount. @throws StrongroomError `account.server-unreachable` */
  async use<T>(
    mount: Pick<MountRef, 'uuid' | 'egress'>,
    { config, root }: DirectoryAccess,
    work: (directory: Directory) => Promise<T>,
  ): Promise<T> {
    // Insecure connections are checked again on use, because the node's setting may have changed, or differ from that
    // of the node that accepted the configuration.
    if (isOpenToOthers(settingsOf(config, root.login)) && !this.isLenient)
      throw invalidRequest(
        'the directory is reached without TLS, or with insecure_tls: that needs the profile vault-compat',
      );
    const { egress } = mount;
    const version = `${config.version} ${loginVersion(root)} ${reachOf(egress, config).id}`;
    const open = async () =>
      this.#directory(egress, config, await this.#workingLogin(egress, config, root));
    return await this.#open.use(hex(mount.uuid), version, open, work);
  }

  drop(mount: Pick<MountRef, 'uuid'>): void {
    this.#open.drop(hex(mount.uuid));
  }

  /** Tests the vault's own login. @throws StrongroomError `account.refused`, `account.server-unreachable` */
  async check(egress: Egress, config: ReachedConfig, login: Login): Promise<void> {
    await using directory = this.#directory(egress, config, login);
    await directory.check(AbortSignal.timeout(CHECK_MS));
  }

  /** Returns the first of some entries that exists in the directory of a configuration that is not stored yet. */
  async taken(egress: Egress, config: ReachedConfig, login: Login, dns: readonly string[]) {
    await using directory = this.#directory(egress, config, login);
    return await directory.taken(dns, AbortSignal.timeout(CHECK_MS));
  }

  /** Finds out whether the vault's old or new password works, which is unknown after an interrupted rotation. */
  async #workingLogin(
    egress: Egress,
    config: ReachedConfig,
    { login, next }: RotatingAccount,
  ): Promise<Login> {
    if (next === undefined) return login;
    const isSet = await this.check(egress, config, next).then(
      () => true,
      () => false,
    );
    return isSet ? next : login;
  }

  #directory(egress: Egress, config: ReachedConfig, login: Login): Directory {
    const reach = reachOf(egress, config);
    return new Directory({ ...settingsOf(config, login), reach }, formOf(config), this.#random);
  }
}

function reachOf(egress: Egress, config: ReachedConfig): Reach {
  return egress.reach(config, urlsOf(config));
}
