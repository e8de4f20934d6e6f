import { hasCode, hex, invalidRequest, type Random, type Reach } from '../../../lib/index.ts';
import type { MountRef } from '../../../vault/index.ts';
import { type Login, loginVersion, ServerConnections } from '../../account-rotation/index.ts';
import { Management } from './management.ts';
import type { Broker, KnownBroker } from './records.ts';

const CHECK_MS = 10_000;

/** The connections of this node to brokers. After a broker did not answer, requests to it fail at once for a while. */
export class Brokers {
  readonly #random: Random;
  readonly #open = new ServerConnections<Management>();
  readonly #outside: Reach;

  /** @param outside the network addresses that tenants' brokers may have. */
  constructor(random: Random, outside: Reach) {
    this.#random = random;
    this.#outside = outside;
  }

  /** Runs `work` with the management API of a broker. @throws StrongroomError `account.server-unreachable` */
  async use<T>(
    mount: Pick<MountRef, 'uuid'>,
    { broker, root }: KnownBroker,
    work: (management: Management) => Promise<T>,
  ): Promise<T> {
    const version = `${broker.version} ${loginVersion(root)}`;
    const open = async () => {
      const management = this.#management(broker, root.login);
      if (root.next === undefined) return management;
      // After an interrupted change of the vault's own password, either the old or the new one works.
      const response = await management.tryLogin(root.next, AbortSignal.timeout(CHECK_MS));
      if (response !== 'accepted') return management;
      return this.#management(broker, root.next);
    };
    return await this.#open.use(`${hex(mount.uuid)}/${broker.id}`, version, open, work);
  }

  drop(mount: Pick<MountRef, 'uuid'>, { id }: Pick<Broker, 'id'>): void {
    this.#open.drop(`${hex(mount.uuid)}/${id}`);
  }

  /** Tests a connection before it is stored. @throws StrongroomError `request.invalid` with the reason. */
  async check(broker: Broker, login: Login): Promise<void> {
    const management = this.#management(broker, login);
    try {
      await management.check(AbortSignal.timeout(CHECK_MS));
    } catch (error) {
      if (!hasCode(error, 'account.refused', 'account.server-unreachable')) throw error;
      throw invalidRequest(`failed to validate the connection: ${error.message}`);
    }
  }

  #management(broker: Broker, login: Login): Management {
    const reach = broker.isOutsideOnly === true ? this.#outside : undefined;
    return new Management(broker, login, this.#random, reach);
  }
}
