import type { Cancellation } from '../../lib/index.ts';
import { runGuarded } from '../../lib/jobs/index.ts';
import type { FileSink } from '../../plugins/audit-sinks/index.ts';
import { openAuditLog } from '../audit/audit-log.ts';
import { LastContacts } from '../cluster/peers/last-contacts.ts';
import type { NodeReport } from '../cluster/peers/peer-request.ts';
import { Scrubber } from '../cluster/scrub/scrubber.ts';
import { CompromiseEnd } from '../keys/end-compromise.ts';
import { StopTurn } from '../members/stop-turn.ts';
import { NodeHealth } from '../monitoring/node-health.ts';
import { collectReports, reportOf } from '../monitoring/reports.ts';
import { OwnCertificate } from '../serving/ports/api-certificate.ts';
import { openCaRotation, openMembership } from './authority.ts';
import { openClockWatch } from './clock-watch.ts';
import { openExchange } from './exchange.ts';
import type { Foundation } from './foundation.ts';
import { type Keys, openKeys } from './open-keys.ts';

/** Everything that the vault builds on: the foundation, the keys, the audit log and the other nodes. */
export type Core = Awaited<ReturnType<typeof openCore>>;

export async function openCore(foundation: Foundation) {
  const { clock, closers, late } = foundation;
  const contacts = new LastContacts(clock, (node, signal) =>
    late.exchange.get().calls.report(node, signal),
  );
  const keys = await openKeys(foundation, contacts);
  const audit = await openAuditLog(foundation, closers);
  const certificate = await openCertificate(foundation, keys, audit.sinks);
  const membership = openMembership(foundation, keys.keyring);
  const status = openStatus(foundation, keys, audit.sinks, contacts);
  const scrubber = await Scrubber.open({
    ...foundation,
    scrubWorkers: (order, signal) => late.workers.ifSet()?.scrub(order, signal),
  });
  closers.own('scrubber', scrubber);
  const parts = { ...keys, ...audit, ...membership, ...status, contacts, certificate, scrubber };
  const exchange = closers.own('exchange', late.exchange.set(openExchange(foundation, parts)));
  closers.own('clock watch', openClockWatch(foundation, exchange.calls));
  const caRotation = openCaRotation(foundation, keys.keyring, exchange);
  const compromise = new CompromiseEnd({ ...foundation, ...keys, caRotation });
  return { ...foundation, ...parts, exchange, compromise, caRotation };
}

/** Opens the configured certificate for clients. From then on, SIGHUP reloads it, the seal and the audit files. */
async function openCertificate(foundation: Foundation, { seal }: Keys, sinks: readonly FileSink[]) {
  const { tls } = foundation.config.api;
  const certificate = tls && (await OwnCertificate.open(tls, foundation));
  foundation.reload.serves({
    sinks,
    seal,
    certificate: certificate && {
      follow: () => runGuarded(foundation, 'api-certificate', () => certificate.follow()),
    },
  });
  return certificate;
}

/** This node's health, its report about itself, and the reports of all nodes. */
function openStatus(
  foundation: Foundation,
  keys: Keys,
  sinks: readonly FileSink[],
  contacts: LastContacts,
) {
  const { closers, late } = foundation;
  const vault = () => late.vault.ifSet();
  const isBootstrapped = () => vault()?.isBootstrapped() === true;
  const health = new NodeHealth(foundation, { ...keys, sinks, isBootstrapped, vault });
  closers.own('health', late.health.set(health));
  const isSealing = () => late.workers.ifSet()?.isSealing === true;
  const report = (): NodeReport =>
    reportOf(foundation, {
      ...keys,
      health,
      vault: vault(),
      isSealing: isSealing(),
      stopPhase: stopTurn.phase,
      migration: late.migration.ifSet(),
    });
  const reports = (signal: Cancellation, timeoutMs?: number) =>
    collectReports(foundation, report, contacts, signal, timeoutMs);
  const stopTurn = new StopTurn(foundation, reports);
  return { health, isBootstrapped, report, reports, stopTurn };
}
