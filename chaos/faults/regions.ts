import { z } from 'zod';
import { type ResponseOf, switchRegion as switchTo } from '../../src/client/index.ts';
import type { VaultClient } from '../environments/environment.ts';
import { regionLeads } from '../evidence/members.ts';
import { defineFault } from './fault.ts';
import { untilAccepted } from './membership.ts';

const options = { timeoutMs: 20_000 };

/** A change of the cluster, as a command of `strongroom operator` and as a call. It is safe to repeat. */
interface Change {
  readonly what: string;
  readonly args: readonly string[];
  readonly call: () => Promise<unknown>;
}

/** Does the same as `strongroom operator switch-region`, and gives the same members their votes back at the heal. */
export const switchRegion = defineFault({
  name: 'switch-region',
  summary: 'lets another region vote and lead, and gives the votes back',
  danger: 'disruptive',
  targets: 'none',
  lasting: true,
  parameters: z.strictObject({ region: z.string().min(1).max(64) }),
  needs: () => ['membership.roles'],
  evidence: regionLeads,
  async inject({ cluster, id, parameters: { region }, undo }) {
    const client = await cluster.client();
    const changes = wayBack(client, await client.call('cluster.status', {}));
    undo('close the client', () => client.close());
    for (const { what, args, call } of changes.toReversed()) {
      let isDone = false;
      undo(what, async () => {
        if (!isDone) await untilAccepted(cluster, call);
        isDone = true;
        cluster.aftermath?.done(`${id} ${what}`);
      });
      cluster.aftermath?.plan(`${id} ${what}`, what, { args: ['operator', ...args] });
    }
    await untilAccepted(cluster, () => switchTo(client, region));
  },
});

/** A switch makes exactly the members of one region voters, so any other layout needs more steps. */
function wayBack(client: VaultClient, before: ResponseOf<'cluster.status'>): readonly Change[] {
  const { members, preferredRegion } = before;
  const home = members.find(({ role }) => role === 'leader')?.region;
  if (home === undefined) throw new Error('No leader to hand over');
  const remoteVoters = members.filter(({ kind, region }) => kind === 'voter' && region !== home);
  const localOthers = members.filter(({ kind, region }) => kind !== 'voter' && region === home);
  const change =
    (verb: 'promote' | 'demote') =>
    ({ node, name }: (typeof members)[number]): Change => ({
      what: `${verb} ${name}`,
      args: ['members', verb, String(node)],
      call: () => client.call(`cluster.${verb}`, { node }, options),
    });
  const switchBack = {
    what: `give the votes back to ${home}`,
    args: ['switch-region', home],
    call: () => switchTo(client, home),
  };
  const prefer = {
    what: `prefer ${preferredRegion} again`,
    args: ['prefer-region', preferredRegion],
    call: () => client.call('cluster.preferRegion', { region: preferredRegion }, options),
  };
  return [
    switchBack,
    ...remoteVoters.map(change('promote')),
    ...localOthers.map(change('demote')),
    ...(preferredRegion && preferredRegion !== home ? [prefer] : []),
  ];
}
