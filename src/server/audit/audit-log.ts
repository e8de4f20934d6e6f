import { invariant } from '../../lib/index.ts';
import { BackgroundJob } from '../../lib/jobs/index.ts';
import { type FileSink, type Shipper, stdoutReceiver } from '../../plugins/audit-sinks/index.ts';
import type { Needs } from '../cluster/needs.ts';
import type { Closers } from '../machine/process/closers.ts';
import { AuditDevices } from './audit-devices.ts';
import { AuditRotation } from './audit-rotation.ts';
import { isRotated, openSink, openSinks, type SinkDeps } from './audit-sinks.ts';
import { forgetTarget, openTarget, openTargets } from './audit-targets.ts';

const DEVICES_LOOK_MS = 1_000;
const ROTATION_LOOK_MS = 1_000;
/** The pause after a failed compression, which may have run for a while before the disk was full. */
const COMPRESSION_RETRY_MS = 60_000;

/** Opens this node's audit log, and the targets to which its records are forwarded. */
export async function openAuditLog(parts: Needs<'records'>, closers: Closers) {
  const { config, identity, records, clock, log, metrics } = parts;
  const deps = { config, node: identity.node, records, clock, log, metrics };
  const sinks = await openSinks(deps, closers);
  const targets: Shipper[] = [];
  const devices = openDevices(deps, { sinks, targets }, closers);
  await openTargets({ ...deps, sinks }, (target) => {
    closers.add('audit target', () => target.close());
    targets.push(target);
  });
  for (const sink of sinks.filter((file) => isRotated(config, file))) {
    const own = targets.filter((target) => target.sink === sink);
    const settings = config.audit.files.find(({ name }) => name === sink.name);
    const rotation = new AuditRotation({
      sink,
      targets: own,
      ageMinMs: settings?.ageMinMs,
      log: log.child({ part: 'audit' }),
      metrics,
    });
    const job = { name: 'audit-rotation', everyMs: ROTATION_LOOK_MS, run: () => rotation.run() };
    closers.own('audit rotation', new BackgroundJob(parts, job));
    if (settings?.compress === false) continue;
    const compression = new BackgroundJob(parts, {
      name: 'audit-compression',
      everyMs: COMPRESSION_RETRY_MS,
      run: (signal) => rotation.compress(signal).then(() => ROTATION_LOOK_MS),
    });
    closers.own('audit compression', compression);
  }
  return { sinks, devices, targets };
}

function openDevices(
  deps: SinkDeps,
  { sinks, targets }: { readonly sinks: FileSink[]; readonly targets: readonly Shipper[] },
  closers: Closers,
): AuditDevices | undefined {
  const { profile, audit } = deps.config;
  if (profile === undefined && audit.devices === undefined) return undefined;
  if (profile !== undefined)
    deps.log.warn(
      { profile: profile.name },
      'Anybody who reaches this node may start and cancel ceremonies, because its configuration allows it',
    );
  const open = (file: Parameters<typeof openSink>[1]) => openSink(deps, file);
  const devices = new AuditDevices({
    ...deps,
    folders: [...(audit.devices?.folders ?? []), ...(profile?.auditFolders ?? [])],
    sinks,
    isTaken: (name) => targets.some((target) => target.name === name),
    open,
    async openStdout(name) {
      const [sink] = sinks;
      invariant(sink !== undefined, 'A node has an audit file', {});
      const target = { name, kind: 'file', target: 'stdout', sink, receiver: stdoutReceiver() };
      return await openTarget(deps, target);
    },
    forgetStdout: (name) => forgetTarget(deps, name),
  });
  return closers.own('audit devices', devices);
}

/** A client configures audit devices at one node, and every node writes to them. */
export function followDevices(parts: Needs, devices: AuditDevices): BackgroundJob {
  return new BackgroundJob(parts, {
    name: 'audit-devices',
    everyMs: DEVICES_LOOK_MS,
    async run() {
      await devices.follow();
    },
  });
}

export function onHealthOf(sinks: readonly FileSink[], listener: () => void): () => void {
  const stops = sinks.map((sink) => sink.onHealthChange(listener));
  return () => {
    for (const stop of stops) stop();
  };
}
