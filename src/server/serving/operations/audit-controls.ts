import { invalidRequest, utf8Text } from '../../../lib/index.ts';
import type { FileSink, Shipper } from '../../../plugins/audit-sinks/index.ts';
import type { AuditControls } from '../../../vault/index.ts';
import type { AuditDevices } from '../../audit/audit-devices.ts';
import type { AuditKey } from '../../audit/audit-key.ts';
import { findRecords } from '../../audit/audit-search.ts';
import {
  HEAD_KEYS_PREFIX,
  HEADS_PREFIX,
  headKeyRecord,
  headsOfNode,
  parseStoredHead,
  signedHead,
} from '../../audit/heads/head-records.ts';
import type { SystemRecords } from '../../cluster/records/system-records.ts';

const HEADS_MAX = 10_000;

/** Implements the `audit.*` operations. */
export function createAuditControls(deps: {
  readonly sinks: readonly FileSink[];
  readonly targets: readonly Shipper[];
  readonly devices: AuditDevices | undefined;
  readonly key: AuditKey;
  readonly records: SystemRecords;
}): AuditControls {
  const all = () => [...deps.sinks, ...deps.targets, ...(deps.devices?.sideDevices ?? [])];
  return {
    async list() {
      return {
        sinks: all().map((sink) => ({
          name: sink.name,
          kind: sink.kind,
          target: sink.target,
          healthy: sink.isHealthy,
          behind: 'behind' in sink ? sink.behind : 0,
          description: '',
          ...deps.devices?.notesOf(sink.name),
          sync: 'isSynced' in sink && sink.isSynced === true,
        })),
      };
    },
    devices: deps.devices,
    async hash(_context, request) {
      const isThere = all().some(({ name }) => name === request.sink);
      if (request.sink !== '' && !isThere) throw invalidRequest('unknown audit backend');
      return { hash: deps.key.hashOf(request.value) };
    },
    async search({ signal, nowMs }, request, isWanted) {
      const [sink] = deps.sinks;
      if (sink === undefined) return { records: [], before: 0 };
      const hash = (value: string) => deps.key.hashOf(value);
      const newest = { sequence: sink.head().sequence, atMs: nowMs };
      return await findRecords(sink.target, request, hash, isWanted, { signal, newest });
    },
    async heads(_context, { node }) {
      const { records } = deps;
      const found = await records.list(node === 0 ? HEADS_PREFIX : headsOfNode(node), HEADS_MAX);
      const stored = found.flatMap(({ value }) => parseStoredHead(value) ?? []);
      // The first head of an hour or a day is stored twice.
      const heads = new Map(stored.map(({ head }) => [`${head.signature} ${head.sequence}`, head]));
      const keyed = node === 0 ? HEAD_KEYS_PREFIX : headKeyRecord(node);
      const keys = await records.list(keyed, HEADS_MAX);
      return {
        heads: [...heads.values()]
          .sort((a, b) => b.committedAtMs - a.committedAtMs)
          .map((head) => {
            const { signature, publicKey } = signedHead(head, '');
            return { ...head, signature, publicKey };
          }),
        keys: keys.map(({ name, value }) => ({
          node: Number(name.slice(HEAD_KEYS_PREFIX.length)),
          publicKey: new Uint8Array(Buffer.from(utf8Text(value), 'base64')),
        })),
      };
    },
    hashOf: (value, isName) => deps.key.hashOf(value, isName),
  };
}
