import { auditSeed, HeadSigner } from '../audit/heads/head-signer.ts';
import { HeadWatch } from '../audit/heads/head-watch.ts';
import { startBackups } from '../backups/start-backups.ts';
import { noteFormatsInUse } from '../cluster/upgrades/formats-in-use.ts';
import type { NodeAddresses } from '../members/joining/open-identity.ts';
import { MembershipKeeper } from '../members/membership-keeper.ts';
import {
  advertise,
  enterFounder,
  exchangeRecoveryNotices,
  followKind,
  saveContacts,
  watchOwnRemoval,
} from '../members/own-membership.ts';
import {
  renewCertificate,
  requestHosts,
  watchCaKey,
} from '../members/renewal/renew-certificate.ts';
import { takeInventory } from '../monitoring/inventory.ts';
import { refreshContacts } from '../monitoring/reports.ts';
import { probeServing } from '../monitoring/serving-probe.ts';
import { openChangeWebhooks } from '../monitoring/webhooks/change-webhooks.ts';
import { countLag, reportDeliveries } from '../serving/usage-reports/delivery-reports.ts';
import { noticeCuts, reportLogins } from '../serving/usage-reports/login-reports.ts';
import { gatherRuleUses } from '../serving/usage-reports/rule-uses.ts';
import type { Foundation } from './foundation.ts';
import {
  digestRounds,
  fitLeader,
  markGone,
  newestLeads,
  preferredLeads,
  recoverFromBreakGlass,
  rewrap,
  signNotices,
  spreadSealWrap,
} from './leader-jobs.ts';
import type { Service } from './service.ts';

export async function startBackgroundJobs(
  foundation: Foundation,
  service: Service,
  addresses: NodeAddresses,
): Promise<AsyncDisposable> {
  const { participation, members, records, identity, clock, log, metrics } = foundation;
  const jobs: (Disposable | AsyncDisposable)[] = [];
  if (participation.raft !== undefined) {
    const keeper = new MembershipKeeper({
      raft: participation.raft,
      members: () => members.all(),
      clock,
      log,
      metrics,
    });
    service.keeper = keeper;
    members.onChange(() => keeper.nudge());
    jobs.push(
      keeper,
      fitLeader(foundation, service, participation.raft),
      newestLeads(foundation, service, participation.raft),
      preferredLeads(foundation, service, participation.raft),
      digestRounds(foundation, service, participation.raft),
    );
  }
  const { clusterId } = identity;
  jobs.push(
    saveContacts(foundation),
    await HeadWatch.open({ records, clusterId, log: log.child({ part: 'audit heads' }), metrics }),
  );
  jobs.push(
    new HeadSigner({
      sinks: service.sinks,
      identity: foundation.identity,
      seed: await auditSeed(foundation.config.dataDir),
      commit: async (head) =>
        void (await service.exchange.callLeader({ kind: 'audit-head', head })),
      clock,
      log,
      metrics,
    }),
    advertise(foundation, service, addresses),
    enterFounder(foundation),
    renewCertificate(foundation, service),
    requestHosts(foundation, service),
    gatherRuleUses(foundation, service),
    noticeCuts(foundation, service),
    reportLogins(foundation, service),
    reportDeliveries(foundation, service),
    countLag(foundation, service),
    watchOwnRemoval(foundation, service),
    rewrap(foundation, service),
    watchCaKey(foundation, service),
    signNotices(foundation, service),
    markGone(foundation, service),
    recoverFromBreakGlass(foundation, service),
    spreadSealWrap(foundation, service),
    noteFormatsInUse(foundation),
    exchangeRecoveryNotices(foundation, service),
    refreshContacts(foundation, service.contacts),
    followKind(foundation),
    probeServing(foundation, service),
    await openChangeWebhooks(foundation, service),
    await takeInventory(foundation, service),
    ...startBackups(foundation, service),
  );
  const stopLeading = participation.onLeading((leads) => {
    if (leads) service.vault.lead();
  });
  return {
    async [Symbol.asyncDispose]() {
      stopLeading();
      for (const job of jobs.reverse()) {
        if (Symbol.asyncDispose in job) await job[Symbol.asyncDispose]();
        else job[Symbol.dispose]();
      }
    },
  };
}
