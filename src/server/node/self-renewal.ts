import { StrongroomError } from '../../lib/index.ts';
import { runGuarded } from '../../lib/jobs/index.ts';
import { hasExpired, type NodeTls } from '../cluster/certificates/index.ts';
import { LoginsWithoutLeader } from '../keys/logins-without-leader.ts';
import { SigningSeal, withBarrier } from '../keys/signing-seal.ts';
import { slotConfigOf } from '../keys/slots.ts';
import type { AuthorityFollower } from '../members/ca-rotation/authority-follower.ts';
import { askMembers, votersOf } from '../members/renewal/ask-members.ts';
import { SelfRenewal } from '../members/renewal/self-renewal.ts';
import { TemporaryCertificate } from '../members/renewal/temporary-certificate.ts';
import type { Core } from './open-core.ts';

/**
 * Lets the node replace an expired certificate, and answer others that do. Call it before clients can connect.
 * @param show replaces the node's certificate on the clients' port.
 */
export async function openSelfRenewal(
  core: Core,
  authority: AuthorityFollower,
  show: (tls: NodeTls) => void,
): Promise<void> {
  const { config, live, records, peers, keyring, issuer, clock, closers } = core;
  const logins = await LoginsWithoutLeader.open(config.dataDir, records, async () => {
    const { statements, obstacle } = await askMembers(core);
    if (obstacle === undefined) return statements;
    throw new StrongroomError('replication.unreachable', `Cannot log in yet: ${obstacle}`);
  });
  peers.port.answerExpired(() => ({
    wallMs: clock.machineMs(),
    voters: [...votersOf(core)],
    logins: logins.report(core.seal.status().slots.map(({ name }) => name)),
  }));
  const barrier = () => keyring.barrier();
  const temporary = new TemporaryCertificate(core, () => barrier() === undefined, show);
  await temporary.update();
  const signingSeal = new SigningSeal(core, {
    ...core.slotGuards,
    slots: () => live.current.seal.slots.map((slot) => slotConfigOf(slot, config, core.askPin)),
    logins,
  });
  const renewal = new SelfRenewal(core, { authority, issuer, temporary, barrier, signingSeal });
  closers.own('self-renewal', renewal);
  // It is closed first, because that ends a call to the HSM that the job may be waiting for.
  closers.own('signing seal', signingSeal);
  core.late.onShares.set(async (root) => {
    if (!hasExpired(peers.tls().certificatePem, clock.wallMs())) return;
    await runGuarded(core, 'expired-certificate', async () => {
      // No majority is needed, because custodians may visit the nodes one after the other.
      if ((await askMembers(core)).isContradicted) return;
      await withBarrier(core, root, (own) => renewal.renewWith(own));
    });
  });
}
