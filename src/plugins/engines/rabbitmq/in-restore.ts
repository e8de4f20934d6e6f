import {
  copyChange,
  decodePair,
  describeChange,
  type Label,
  type RestoreRule,
} from '../../../vault/index.ts';
import type { AccountUse } from '../../account-rotation/index.ts';
import { type Broker, brokers } from './records.ts';

const BROKER: Label = ['RabbitMQ connection', 'config/connection'];

/** The settings of a broker go back. But one with another id has its own password and leases, so both stay. */
export const brokerRule: RestoreRule = {
  compare(pair) {
    const { source, target } = decodePair<Broker>(pair);
    if (source === undefined || source.id === target?.id) return undefined;
    if (target === undefined) return copyChange(pair, BROKER);
    if (!pair.isSourceLater && brokers.read(pair.target, source.id)) return undefined;
    const previous = pair.isSourceLater ? target : source;
    return {
      ...describeChange(BROKER, [], 'replaced'),
      async carry(c) {
        brokers.write(c, [previous.id], previous);
        if (pair.isSourceLater) await c.copy(pair.kind, pair.path);
      },
    };
  },
};

export const rootUse: AccountUse = {
  describe: (c) => ({
    noun: 'root password of the broker',
    name: c.mount.path,
    policyPath: 'config/connection',
  }),
  repair: (mount) =>
    `strongroom write ${mount}/config/connection connection_uri=URI username=NAME password=-`,
};
