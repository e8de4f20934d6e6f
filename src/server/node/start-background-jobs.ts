import { hex, invalidRequest } from '../../lib/index.ts';
import { BackgroundJob } from '../../lib/jobs/index.ts';
import type { RaftNode } from '../../raft/index.ts';
import { watchForNode } from '../../vault/index.ts';
import { auditSeed, HeadSigner } from '../audit/heads/head-signer.ts';
import { HeadWatch } from '../audit/heads/head-watch.ts';
import { startBackups } from '../backups/start-backups.ts';
import { surplusNoticeChanges } from '../cluster/lost-majority/sign-notices.ts';
import { RESTORING_RECORD } from '../cluster/records/system-records.ts';
import { noteFormatsInUse } from '../cluster/upgrades/formats-in-use.ts';
import { keyJobs } from '../keys/key-jobs.ts';
import { MembershipKeeper } from '../members/membership-keeper.ts';
import {
  advertise,
  enterFounder,
  exchangeRecoveryNotices,
  followKind,
  saveContacts,
  watchOwnRemoval,
} from '../members/own-membership.ts';
import { retireSurplus } from '../members/removal/retire-surplus.ts';
import { renewCertificate, requestHosts } from '../members/renewal/renew-certificate.ts';
import { wantedMembersFile } from '../members/wanted-members.ts';
import { takeInventory } from '../monitoring/inventory.ts';
import { refreshContacts } from '../monitoring/reports.ts';
import { probeServing } from '../monitoring/serving-probe.ts';
import { openChangeWebhooks } from '../monitoring/webhooks/change-webhooks.ts';
import { removeMember, takeVote } from '../serving/operations/cluster-controls.ts';
import { countLag, reportDeliveries } from '../serving/usage-reports/delivery-reports.ts';
import { noticeCuts, reportLogins } from '../serving/usage-reports/login-reports.ts';
import { gatherRuleUses } from '../serving/usage-reports/rule-uses.ts';
import {
  digestRounds,
  fitLeader,
  newestLeads,
  openMigration,
  preferredLeads,
} from './leader-jobs.ts';
import { clusterControlsDeps } from './open-controls.ts';
import type { Service } from './service.ts';
import { watchVoterSpace } from './voter-space-watch.ts';

/** Starts the recurring work of a node. Each job is owned at once, so it stops if a later one can't start. */
export async function startBackgroundJobs(service: Service): Promise<void> {
  const { participation, keyring, vault, deliveries, features, backend, engines } = service;
  const own = (job: Disposable | AsyncDisposable) => service.closers.own('duties', job);
  service.closers.own('room watch', watchVoterSpace(service, service.exchange.calls));
  own(service.late.migration.set(openMigration(service)));
  const { raft } = participation;
  if (raft !== undefined) {
    own(keepMembership(service, raft));
    own(fitLeader(service, raft));
    own(newestLeads(service, raft));
    own(preferredLeads(service, raft));
    own(digestRounds(service, raft));
    const file = wantedMembersFile();
    if (file !== undefined) own(followOrchestrator(service, raft, file));
  }
  own(service.stopTurn);
  own(saveContacts(service));
  own(await watchAuditHeads(service));
  own(await signAuditHeads(service));
  own(advertise(service, service.addresses));
  own(enterFounder(service));
  own(renewCertificate(service, service.authority, keyring));
  own(requestHosts(service));
  own(gatherRuleUses(service, vault));
  own(noticeCuts(service, vault));
  own(reportLogins(service, vault));
  own(reportDeliveries(service, deliveries));
  own(countLag(service, keyring, deliveries, features.due));
  own(watchOwnRemoval(service));
  for (const job of keyJobs(service)) own(new BackgroundJob(service, job));
  own(noteFormatsInUse(service));
  own(exchangeRecoveryNotices(service, keyring));
  own(refreshContacts(service, service.contacts));
  own(followKind(service));
  own(probeServing(service, service.health));
  own(await openChangeWebhooks(service, (request) => watchForNode(backend, engines, request)));
  own(await takeInventory(service, keyring, features.inventory));
  for (const job of startBackups(service, keyring, service.seal)) own(job);
  const stopLeading = participation.onLeading((leads) => {
    if (leads) vault.lead();
  });
  service.closers.add('duties', stopLeading);
}

function keepMembership({ members, clock, log, metrics, late }: Service, raft: RaftNode) {
  const keeper = new MembershipKeeper({ raft, members: () => members.all(), clock, log, metrics });
  members.onChange(() => keeper.nudge());
  return late.keeper.set(keeper);
}

/** A removal rests on the members' reports, so it is decided again after a slow audit record. */
const DECISION_MS_MAX = 2_000;

function followOrchestrator(service: Service, raft: RaftNode, file: string) {
  const controls = clusterControlsDeps(service);
  const audited = async (operation: string, node: number, change: () => Promise<void>) => {
    const call = {
      correlationId: hex(service.random.bytes(8)),
      remoteAddress: '',
      token: undefined,
    };
    const decidedAtMs = service.clock.monotonicMs();
    const ended = await service.vault.auditWithoutCaller(operation, call, { node });
    try {
      const isLate = service.clock.monotonicMs() - decidedAtMs > DECISION_MS_MAX;
      if (isLate || service.records.get(RESTORING_RECORD))
        throw invalidRequest(
          'Cannot retire the member yet: the cluster may have changed while the audit record was written',
        );
      await change();
    } catch (error) {
      await ended(error);
      throw error;
    }
    await ended();
  };
  return retireSurplus(
    {
      ...service,
      raft,
      demote: (member, signal) =>
        audited('cluster.demote', member.node, () => takeVote(controls, member, signal)),
      async remove(node, signal) {
        // A member that has stopped needs this proof, because the voters that it knows may be gone when it returns.
        const notice = await surplusNoticeChanges(service.records, node, service.clock.wallMs());
        await audited('cluster.remove', node, () => removeMember(controls, node, signal, notice));
      },
    },
    file,
  );
}

function watchAuditHeads({ records, identity: { clusterId }, log, metrics }: Service) {
  return HeadWatch.open({ records, clusterId, log: log.child({ part: 'audit heads' }), metrics });
}

async function signAuditHeads(service: Service) {
  return new HeadSigner({
    ...service,
    seed: await auditSeed(service.config.dataDir),
    commit: async (head) => void (await service.exchange.callLeader({ kind: 'audit-head', head })),
  });
}
