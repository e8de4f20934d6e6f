// Everything that a secrets engine or an auth method can request from the node.

import {
  CancelSource,
  invalidRequest,
  KeyedMutex,
  RequestPace,
  StrongroomError,
  VAULT_SPOKEN,
} from '../../../lib/index.ts';
import { runTask } from '../../../lib/jobs/index.ts';
import {
  activePerson,
  lifeTimes,
  type MountRef,
  NEW_DATA,
  newPassword,
  type StorageTransaction,
  type StorageView,
  type VaultCore,
} from '../../../vault/index.ts';
import { kinds, TICK_PATH } from '../mount-messages.ts';
import { MARK, pathOf, VALUE_BYTES_MAX } from '../storage-keys.ts';
import type { Callback } from './callback-server.ts';
import type { Term } from './supervised.ts';
import { type Codec, framed, nsOf, type Received, unframed, wire } from './wire.ts';

const KEYS_MAX = 100_000;
/** A list reads a whole folder, so lists run one at a time, and read 50,000 short names a second at most. */
const LIST_PACE = { perSecondMax: 50, savedMs: 2000 };
const NAMES_OF_TURN = 1000;
const SHORT_NAME_LENGTH = 64;

/** The mount that a plug-in's calls reach. */
interface ServedMount {
  readonly mount: MountRef;
  readonly namespace: Uint8Array;
  /** The entities that the plug-in may look up. */
  readonly callers: readonly string[];
}

export const NEVER_CANCELLED = new CancelSource();

/** Methods for which the empty response is right: "no", "none", or an event that nobody receives. */
const EMPTY = [
  ...[
    'Tainted',
    'CachingDisabled',
    'ReplicationState',
    'MlockEnabled',
    'LocalMount',
    'ClusterInfo',
    'DeregisterRotationJob',
  ].map((name) => `/pb.SystemView/${name}`),
  '/pb.Storage/IsTransactional',
  '/pb.Events/SendEvent',
  '/pb.Observations/RecordObservation',
];

/** The methods for the plug-in of one mount, by their paths in gRPC. */
export function callbacks(
  core: VaultCore,
  job: ServedMount,
  term: Term,
): ReadonlyMap<string, Callback> {
  const nothing = framed(wire.Nothing, {});
  return new Map([
    ...EMPTY.map((name) => [name, () => nothing] as const),
    ...Object.entries({ ...storageMethods(core, job, term), ...systemMethods(core, job) }),
  ]);
}

function storageMethods(core: VaultCore, job: ServedMount, term: Term): Record<string, Callback> {
  const area = job.mount.area(kinds.entry);
  const write = async (change: (storage: StorageTransaction) => void) => {
    const namespace = core.namespaces.byUuid(area.namespace);
    const checks = namespace && (await core.tenants.writes.checksOf(namespace, NEW_DATA));
    const fenced = (storage: StorageTransaction) => {
      // Reading the record causes a conflict if the mount is removed at the same time, so no data is left behind.
      if (term.isOver() || storage.get(job.mount.area(kinds.tick), TICK_PATH) === undefined)
        throw new StrongroomError('raft.not-leader', 'This process no longer serves the mount');
      change(storage);
    };
    // A restore ends the term, so the plug-in has read nothing of an earlier state.
    await runTask(() => core.runner.run(fenced, { signal: NEVER_CANCELLED, checks }));
    return {};
  };
  return {
    '/pb.Storage/Get': method(wire.Text, wire.Stored, ({ value: key }) => {
      using storage = core.storage.view();
      const value = storage.get(area, pathOf(key));
      return value === undefined ? {} : { entry: { key, value } };
    }),
    '/pb.Storage/Put': method(wire.Stored, wire.Nothing, ({ entry }) => {
      if (entry === undefined || entry.value.length > VALUE_BYTES_MAX)
        throw invalidRequest(`A value must have at most ${VALUE_BYTES_MAX} bytes`);
      core.backend.requireDiskSpace?.();
      return write((storage) => storage.put(area, pathOf(entry.key), entry.value));
    }),
    '/pb.Storage/Delete': method(wire.Text, wire.Nothing, ({ value: key }) =>
      write((storage) => storage.delete(area, pathOf(key))),
    ),
    '/pb.Storage/List': listMethod(core, job),
  };
}

function listMethod(core: VaultCore, job: ServedMount): Callback {
  const area = job.mount.area(kinds.entry);
  const [mutex, pace] = [new KeyedMutex(), new RequestPace(LIST_PACE, core.clock)];
  /** The names that earlier lists have read, and for which none has waited yet. */
  let namesRead = 0;
  return method(wire.Text, wire.Keys, async ({ value: prefix }) => {
    const folder = pathOf(prefix);
    // A prefix may end in the middle of a name.
    const start = folder.pop() ?? MARK;
    const isShown = (name: string) => {
      namesRead += Math.ceil(name.length / SHORT_NAME_LENGTH);
      return name.startsWith(start);
    };
    await mutex.acquire('list');
    try {
      for (; namesRead >= NAMES_OF_TURN; namesRead -= NAMES_OF_TURN) await pace.turn();
      using storage = core.storage.view();
      const { names, more } = await storage.list(area, folder, { limit: KEYS_MAX, isShown });
      if (more) throw invalidRequest(`Cannot list more than ${KEYS_MAX} keys`);
      return { keys: names.map((name) => name.slice(start.length)) };
    } finally {
      mutex.release('list');
    }
  });
}

function systemMethods(core: VaultCore, job: ServedMount): Record<string, Callback> {
  const times = () => lifeTimes(job.mount.tuning ?? {});
  const read = <T>(work: (storage: StorageView) => T) => {
    using storage = core.storage.view();
    return work(storage);
  };
  const caller = (id: string) =>
    id !== '' && job.callers.includes(id)
      ? read((storage) => activePerson(storage, job.namespace, id))
      : undefined;
  return {
    '/pb.SystemView/DefaultLeaseTTL': method(wire.Nothing, wire.Integer, () => ({
      value: nsOf(times().defaultMs),
    })),
    '/pb.SystemView/MaxLeaseTTL': method(wire.Nothing, wire.Integer, () => ({
      value: nsOf(times().maxMs),
    })),
    '/pb.SystemView/PluginEnv': method(wire.Nothing, wire.Environment, () => ({
      release: { version: VAULT_SPOKEN },
    })),
    '/pb.SystemView/GeneratePasswordFromPolicy': method(wire.Text, wire.Text, ({ value: name }) => {
      if (name === '') throw invalidRequest('The name of the password policy is missing');
      const from = { namespace: { uuid: job.namespace }, random: core.random };
      return { value: read((storage) => newPassword({ ...from, storage }, name, '')) };
    }),
    '/pb.SystemView/EntityInfo': method(wire.Text, wire.FoundEntity, ({ value: id }) => {
      const found = caller(id);
      if (found === undefined) return {};
      const aliases = found.aliases.map((alias) => ({ ...alias, mountAccessor: alias.accessor }));
      return { entity: { id: found.id, name: found.name, metadata: found.metadata, aliases } };
    }),
    '/pb.SystemView/GroupsForEntity': method(wire.Text, wire.FoundGroups, ({ value: id }) => ({
      groups: [...(caller(id)?.groups ?? [])],
    })),
  };
}

function method<Request, Response>(
  requestType: Codec<Request>,
  responseType: Codec<Response>,
  handle: (request: Received<Request>) => NoInfer<Response> | Promise<NoInfer<Response>>,
): Callback {
  return async (frame) => framed(responseType, await handle(unframed(requestType, frame)));
}
