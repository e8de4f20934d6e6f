import { hasCode, hex, invalidRequest, type Random, type Reach } from '../../../lib/index.ts';
import { type Egress, type MountRef } from '../../../vault/index.ts';
import { type Login, loginVersion, ServerConnections } from '../../account-rotation/index.ts';
import { Management } from './management.ts';
import type { Broker, KnownBroker } from './records.ts';

const CHECK_MS = 10_000;

/** The connections of this node to brokers. After a broker did not answer, requests to it fail at once for a while. */
export class Brokers {
  readonly #random: Random;
  readonly #open = new ServerConnections<Management>();

  constructor(random: Random) {
    this.#random = random;
  }

  /** Runs `work` with the management API of a broker. @throws StrongroomError `account.server-unreachable` */
  async use<T>(
    mount: Pick<MountRef, 'uuid' | 'egress'>,
    { broker, root }: KnownBroker,
    work: (management: Management) => Promise<T>,
  ): Promise<T> {
    const reach = reachOf(mount.egress, broker);
    const version = `${broker.version} ${loginVersion(root)} ${reach.id}`;
    const open = async () => {
      const management = new Management(broker, root.login, this.#random, reach);
      if (root.next === undefined) return management;
      // After an interrupted change of the vault's own password, either the old or the new one works.
      const response = await management.tryLogin(root.next, AbortSignal.timeout(CHECK_MS));
      if (response !== 'accepted') return management;
      return new Management(broker, root.next, this.#random, reach);
    };
    return await this.#open.use(`${hex(mount.uuid)}/${broker.id}`, version, open, work);
  }

  drop(mount: Pick<MountRef, 'uuid'>, { id }: Pick<Broker, 'id'>): void {
    this.#open.drop(`${hex(mount.uuid)}/${id}`);
  }

  /** Tests a connection before it is stored. @throws StrongroomError `request.invalid` with the reason. */
  async check(egress: Egress, broker: Broker, login: Login): Promise<void> {
    const management = new Management(broker, login, this.#random, reachOf(egress, broker));
    try {
      await management.check(AbortSignal.timeout(CHECK_MS));
    } catch (error) {
      if (!hasCode(error, 'account.refused', 'account.server-unreachable')) throw error;
      throw invalidRequest(`failed to validate the connection: ${error.message}`);
    }
  }
}

function reachOf(egress: Egress, { isOutsideOnly, uri }: Broker): Reach {
  return egress.reach({ isOutsideOnly }, [uri]);
}
