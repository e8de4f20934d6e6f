import {
  copyChange,
  decodePair,
  describeChange,
  type Label,
  type MirrorRule,
  type MountState,
  mountedKind,
  type RecordAddress,
  recordIn,
  settingItem,
} from '../../../vault/index.ts';
import type { AccountUse } from '../../account-rotation/index.ts';
import { type Broker, brokers, CURRENT, kinds } from './records.ts';

const BROKER: Label = ['RabbitMQ connection', 'config/connection'];

export const brokerItem = settingItem<Broker>(BROKER, {
  only: CURRENT,
  widenedBy: { version: 'anything' },
  parts: ({ id }, _, source) => (id === source?.id ? [{ kind: kinds.root, path: [id] }] : []),
  replacing: (c, { source, target }) =>
    source?.id !== target.id && brokers.write(c, [target.id], target),
});

/** A broker with another id has its own password and leases, so both stay. */
export const brokerRule: MirrorRule = {
  isNeededBy: (pair, newer) =>
    brokerIdOf(pair.source, newer) === decodePair<Broker>(pair).source?.id,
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
  isNeededBy: ({ source, path: [id] }, newer) => brokerIdOf(source, newer) === id,
  describe: (c) => ({
    noun: 'root password of the broker',
    name: c.mount.path,
    policyPath: 'config/connection',
  }),
  repair: (mount) =>
    `strongroom write ${mount}/config/connection connection_uri=URI username=NAME password=-`,
};

/** The id of the broker that a record belongs to. */
function brokerIdOf(c: MountState, { kind, path }: RecordAddress): string | undefined {
  if (kind === mountedKind.lease)
    return recordIn<{ readonly data?: { readonly brokerId: string } }>(c, kind, path)?.data
      ?.brokerId;
  return kind === kinds.root ? path[0] : brokers.read(c, ...path)?.id;
}
