import { statfs } from 'node:fs/promises';
import { cpus, freemem, hostname, loadavg, platform, release, totalmem, uptime } from 'node:os';
import { type Clock, systemClock, utf8Bytes } from '../../../lib/index.ts';
import type { Logger, LogLevels, PromMetrics } from '../../../lib/telemetry/index.ts';
import type { ClusterControls } from '../../../vault/index.ts';
import type { SystemRecords } from '../../cluster/records/system-records.ts';
import { knownVersions, VERSIONS_RECORD } from '../../cluster/upgrades/known-versions.ts';
import type { LiveConfig } from '../../config/index.ts';
import type { KmipStates } from '../ports/kmip.ts';
import { describeConfig } from './describe-config.ts';

/** Number of program versions in the cluster's history. Older ones are deleted. */
const VERSIONS_MAX = 100;
const WRITE_MS = 15_000;
/** Game days take evidence from these, with a token that may only read the cluster's status. */
const STATUS_METRICS = [
  'process_start_time_seconds',
  'strongroom_audit_sink_healthy',
  'strongroom_hsm_call_seconds',
];

interface NodeDeps {
  readonly dataDir: string;
  readonly live: Pick<LiveConfig, 'current'>;
  readonly metrics: Pick<PromMetrics, 'text' | 'textOf' | 'contentType'>;
  readonly records: Pick<SystemRecords, 'get' | 'update'>;
  readonly version: string;
  readonly clock: Clock;
  readonly log: Logger;
  readonly logLevels: LogLevels;
  readonly certificate: { readonly endsAtMs: number } | undefined;
  readonly kmipStates: () => KmipStates | undefined;
}

/** Information about a node and its machine. */
export function createNodeControls(deps: NodeDeps): ClusterControls['nodeItself'] {
  return {
    logLevels: deps.logLevels,
    get lifeTimes() {
      return deps.live.current.lifeTimes;
    },
    async metrics() {
      return { contentType: deps.metrics.contentType, text: await deps.metrics.text() };
    },
    async statusMetrics() {
      const text = await deps.metrics.textOf(STATUS_METRICS);
      return { contentType: deps.metrics.contentType, text };
    },
    async host() {
      const disk = await statfs(deps.dataDir);
      const [first] = cpus();
      return {
        // The machine's own clock, which `doctor` compares with the others.
        takenAtMs: systemClock.wallMs(),
        hostname: hostname(),
        system: platform(),
        release: release(),
        uptimeMs: Math.round(uptime() * 1000),
        cpus: cpus().length,
        cpuModel: first?.model ?? '',
        load: loadavg().join(' '),
        memoryBytes: totalmem(),
        memoryFreeBytes: freemem(),
        diskBytes: disk.blocks * disk.bsize,
        diskFreeBytes: disk.bavail * disk.bsize,
        nodeRelease: process.versions.node,
      };
    },
    configuration: async () => ({
      ...describeConfig(deps.live.current, deps.kmipStates()),
      apiCertificateEndsMs: deps.certificate?.endsAtMs ?? 0,
    }),
    async versions() {
      return { versions: knownVersions(deps.records) };
    },
  };
}

/** Records that the cluster is led by this version now. If that fails, the next leader does it. */
export async function noteVersion({
  records,
  version,
  clock,
}: Pick<NodeDeps, 'records' | 'version' | 'clock'>): Promise<void> {
  const known = knownVersions(records);
  if (known.at(-1)?.version === version) return;
  const now = [...known, { version, installedAtMs: clock.wallMs() }].slice(-VERSIONS_MAX);
  const changes = new Map([[VERSIONS_RECORD, utf8Bytes(JSON.stringify(now))]]);
  await records.update(changes, AbortSignal.timeout(WRITE_MS));
}
