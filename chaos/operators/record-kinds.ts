import type { CallOptions } from '../../src/client/index.ts';
import type { CallOperation } from '../../src/lib/wire/index.ts';
import { decodeJson, encodeJson, isDenied } from '../workloads/actor.ts';
import { ABSENT } from './ledger.ts';

export type Call = CallOperation<[options?: Pick<CallOptions, 'namespace'>]>;
type Written = Promise<{ readonly revision: number }>;

/** Something that clients store. Each record has a number as its value, which is 1 at first. */
export interface RecordKind {
  readonly name: string;
  readonly isRevocable?: boolean;
  /** Whether its handler computes for long, with its transaction open. */
  readonly isSlow?: boolean;
  /** Whether the leader removes one that a restore or a crash has left unfinished, at a time of its choice. */
  readonly isSwept?: boolean;
  readonly needsHsm?: boolean;
  /** Whether the vault chooses the id, which `create` then returns as `issued`. */
  readonly isIssued?: boolean;
  readonly prepare?: (call: Call) => Promise<unknown>;
  readonly create: (
    call: Call,
    id: string,
    value: number,
  ) => Promise<{ readonly revision: number; readonly issued?: string }>;
  readonly update?: (call: Call, id: string, value: number) => Written;
  readonly remove?: (call: Call, id: string) => Written;
  /** May also throw that the record was not found. */
  readonly read: (call: Call, id: string) => Promise<unknown>;
}

const HOUR_MS = 3_600_000;
/** Longer than the time that passes in a run. */
const LIFE_HOURS = 48;
const lifeMs = (value: number) => (LIFE_HOURS + value) * HOUR_MS;

function secrets(name: string, mount: string, namespace = ''): RecordKind {
  const put: RecordKind['create'] = (call, path, value) =>
    call('kv.put', { mount, path, data: encodeJson({ value }) }, { namespace });
  return {
    name,
    create: put,
    update: put,
    remove: (call, path) => call('kv.deleteMetadata', { mount, path }, { namespace }),
    async read(call, path) {
      const { data } = await call('kv.get', { mount, path }, { namespace });
      return (decodeJson(data) as { readonly value: number } | undefined)?.value ?? 'without data';
    },
  };
}

const putUser: RecordKind['create'] = (call, user, value) =>
  call('userpass.putUser', { mount: 'userpass', user, password: user, tokenNumUses: value });
const role = { mount: 'approle', role: 'service' };
const KV_2 = { type: 'kv', options: { version: '2' } };

export const plainSecrets = secrets('secret', 'secret');

/** Writes of one transaction and of several, quick ones and slow ones, under each kind of key. */
export const recordKinds: readonly RecordKind[] = [
  plainSecrets,
  {
    ...secrets('tenant-secret', 'notes', 'team'),
    async prepare(call) {
      await call('namespace.create', { path: 'team' });
      await call('namespace.mount', { ...KV_2, path: 'notes' }, { namespace: 'team' });
    },
  },
  {
    ...secrets('wrapped-secret', 'wrapped'),
    needsHsm: true,
    prepare: (call) => call('namespace.mount', { ...KV_2, path: 'wrapped', sealWrap: true }),
  },
  {
    name: 'user',
    isSlow: true,
    prepare: (call) => call('namespace.enableAuth', { path: 'userpass', type: 'userpass' }),
    create: putUser,
    update: putUser,
    remove: (call, user) => call('userpass.deleteUser', { mount: 'userpass', user }),
    read: async (call, user) =>
      (await call('userpass.getUser', { mount: 'userpass', user })).tokenNumUses,
  },
  {
    name: 'transit-key',
    isSlow: true,
    prepare: (call) => call('namespace.mount', { path: 'transit', type: 'transit' }),
    create: (call, name) => call('transit.createKey', { mount: 'transit', name, type: 'rsa-3072' }),
    read: async (call, name) =>
      (await call('transit.getKey', { mount: 'transit', name })).latestVersion,
  },
  {
    name: 'namespace',
    create: (call, path) => call('namespace.create', { path }),
    remove: (call, path) => call('namespace.delete', { path }),
    async read(call, path) {
      await call('namespace.get', { path });
      // This needs the namespace's key.
      await call('policy.list', {}, { namespace: path });
      return 1;
    },
  },
  {
    name: 'token',
    isRevocable: true,
    isIssued: true,
    async create(call, _, value) {
      // The first token only gives the leader something to expire.
      await call('token.create', { policies: ['default'], ttlMs: 2_000 });
      const { revision, token } = await call('token.create', {
        policies: ['default'],
        ttlMs: lifeMs(value),
      });
      return { revision, issued: token };
    },
    update: (call, token, value) => call('token.renew', { token, incrementMs: lifeMs(value) }),
    remove: (call, token) => call('token.revoke', { token }),
    async read(call, token) {
      try {
        const { expiresAtMs, lastRenewedAtMs, createdAtMs } = await call('token.lookup', { token });
        return Math.round((expiresAtMs - (lastRenewedAtMs || createdAtMs)) / HOUR_MS) - LIFE_HOURS;
      } catch (error) {
        if (isDenied(error)) return ABSENT;
        throw error;
      }
    },
  },
  {
    name: 'secret-id',
    isRevocable: true,
    isIssued: true,
    async prepare(call) {
      await call('namespace.enableAuth', { path: 'approle', type: 'approle' });
      await call('approle.putRole', role);
    },
    async create(call) {
      const { revision, secretId } = await call('approle.createSecretId', role);
      return { revision, issued: secretId };
    },
    remove: (call, secretId) => call('approle.destroySecretId', { ...role, secretId }),
    read: (call, secretId) => call('approle.lookupSecretId', { ...role, secretId }).then(() => 1),
  },
  {
    name: 'lease',
    isSwept: true,
    isIssued: true,
    async prepare(call) {
      const ofMount = { mount: 'pki', keyType: 'ec' };
      await call('namespace.mount', { path: 'pki', type: 'pki' });
      await call('pki.generateRoot', { ...ofMount, exported: 'internal', commonName: 'chaos' });
      await call('pki.putRole', {
        ...ofMount,
        name: 'leased',
        allowAnyName: true,
        generateLease: true,
      });
    },
    async create(call, commonName) {
      const request = { mount: 'pki', role: 'leased', commonName, ttlMs: lifeMs(1) };
      const { revision, leaseId } = await call('pki.issue', request);
      return { revision, issued: leaseId };
    },
    remove: (call, leaseId) => call('lease.revoke', { leaseId }),
    read: async (call, leaseId) =>
      (await call('lease.lookup', { leaseId })).ttlMs > 0 ? 1 : ABSENT,
  },
];
