import {
  MountRecords,
  MountSetting,
  type OutsideOnly,
  type ReadsMount,
  type WritesMount,
} from '../../../vault/index.ts';
import type { RotatingAccount, RotationPlan } from '../../account-rotation/index.ts';
import { lifetimeFields } from '../common-fields.ts';

/** The numbers of the RabbitMQ engine's kinds of records. They are stored on disk, so never change them. */
export const kinds = {
  /** The current broker, and by id the previous ones that still have logins. */
  broker: 1,
  /** The login with which the vault manages others, by the broker's id. */
  root: 2,
  /** Roles, by name. */
  role: 3,
  /** The lease of each login, by the broker's id and the login's name. */
  login: 4,
  /** The configured lifetime of logins. */
  times: 5,
} as const;

/** A RabbitMQ server or cluster. */
export interface Broker {
  /** The broker's id, which leases refer to. It changes when the address does. */
  readonly id: string;
  /** A random text that changes with every write, so that open connections are replaced. */
  readonly version: string;
  /** The URL of the management API. */
  readonly uri: string;
  /** The CA certificate of the broker in PEM; "" for the system's CAs. */
  readonly tlsCa: string;
  readonly verifyConnection: boolean;
  readonly usernameTemplate: string;
  readonly passwordPolicy: string;
  /** The schedule for rotating the password of the vault's own login. */
  readonly rotation: Required<RotationPlan>;
  readonly isOutsideOnly?: OutsideOnly;
}

/** The key of the current broker, which creates new logins. */
export const CURRENT = 'current';

export const brokers = new MountRecords<Broker>(kinds.broker);
export const roots = new MountRecords<RotatingAccount>(kinds.root);
export const loginLeases = new MountRecords<{ readonly lease: string }>(kinds.login);
export const times = new MountSetting<{ readonly ttlMs: number; readonly maxTtlMs: number }>({
  type: 'rabbitmq',
  path: '{mount}/config/lease',
  kind: kinds.times,
  what: 'Times',
  onlyName: 'times',
  fields: lifetimeFields,
});

/** A broker and the vault's login there. */
export interface KnownBroker {
  readonly broker: Broker;
  readonly root: RotatingAccount;
}

/** Reads a broker with the vault's login there. @param id of a previous broker; default: the current one. */
export function knownBroker(c: ReadsMount, id = CURRENT): KnownBroker | undefined {
  const broker = brokers.read(c, id);
  const root = broker && roots.read(c, broker.id);
  return broker === undefined || root === undefined ? undefined : { broker, root };
}

/** Deletes a previous broker after its last login has ended. */
export async function deletePreviousBroker(c: WritesMount, id: string): Promise<void> {
  if (brokers.read(c, id) === undefined) return;
  const { names } = await c.storage.list(c.mount.area(kinds.login), [id], { limit: 1 });
  if (names.length > 0) return;
  brokers.delete(c, id);
  roots.delete(c, id);
}

export const brokerCredentials = {
  fields: ['password'],
  boundTo: { uri: 'host', tlsCa: 'ca' },
} as const;
