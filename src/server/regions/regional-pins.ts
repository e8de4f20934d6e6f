import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { jsonObjectIn, writeAtomically } from '../../lib/index.ts';
import { BackgroundJob } from '../../lib/jobs/index.ts';
import { mayLackLeader } from '../../replication/index.ts';
import { RegionalPinGuard } from '../../seal/index.ts';
import type { Needs } from '../cluster/needs.ts';
import type { LastContacts } from '../cluster/peers/last-contacts.ts';
import { pinAttemptSchema } from '../cluster/peers/peer-request.ts';
import type { Closers } from '../machine/process/closers.ts';
import { Neighbours, outageLoginMembers } from './neighbours.ts';

const CHECK_MS = 500;
const RESPONSE_MS = 2_000;
const NOT_ALLOWED =
  'only read replicas log in without a majority, and learners in a region that has none';

/** A damaged file counts as a lost disk: the node knows no accepted PIN. */
const fileSchema = z
  .record(z.string(), pinAttemptSchema.extend({ acceptedTag: z.string().optional() }))
  .catch({});

type NodeParts = Needs<'members' | 'participation'>;

/**
 * Connects the guard for HSM logins during an outage to the data directory and the other replicas. Demoted voters
 * count as replicas in a region that has none.
 * @param outageMs the greatest outage limit; undefined while the node is sealed.
 */
export async function openRegionalPins(
  parts: NodeParts,
  contacts: Pick<LastContacts, 'query'>,
  outageMs: () => number | undefined,
  closers: Closers,
): Promise<{ readonly regionalPins: RegionalPinGuard; readonly neighbours: Neighbours }> {
  const { config, identity, participation } = parts;
  const file = join(config.dataDir, 'pin-attempts.json');
  const text = await readFile(file, 'utf8').catch(() => '{}');
  const stored = fileSchema.parse(jsonObjectIn(text));
  // A sealed node cannot read the limit, but it has stored a tag only if there was one.
  const hasTag = Object.values(stored).some(({ acceptedTag }) => acceptedTag !== undefined);
  let obstacle: string | undefined = hasTag
    ? undefined
    : 'it has no record that the token accepted this PIN';
  const neighbours = await openNeighbours(parts, contacts);
  const guard = new RegionalPinGuard({
    isCutOff: () => isCutOff(parts),
    whyNotAllowed() {
      if (!mayLogIn(parts)) return NOT_ALLOWED;
      const limitMs = outageMs();
      if (limitMs !== undefined)
        obstacle =
          limitMs > 0 ? undefined : '"strongroom operator consistency set" has not allowed outages';
      return obstacle;
    },
    otherReplicas: () =>
      otherLoginMembers(parts).map((member) => ({
        name: member.name,
        isInRegion: member.region === identity.region,
        attempts: () => neighbours.attemptsOf(member),
      })),
    stored,
    store: (attempts) => writeAtomically(file, `${JSON.stringify(attempts)}\n`, 0o600),
  });
  const job = new BackgroundJob(parts, {
    name: 'restart-readiness',
    everyMs: CHECK_MS,
    async run() {
      await guard.check();
      const { ageMs, inOutage } = participation.stateAge();
      if (!inOutage && Number.isFinite(ageMs)) await neighbours.forget();
    },
  });
  closers.own('restart readiness', job);
  return { regionalPins: guard, neighbours };
}

function openNeighbours(
  parts: NodeParts,
  contacts: Pick<LastContacts, 'query'>,
): Promise<Neighbours> {
  const { config, identity, log } = parts;
  return Neighbours.open({
    dataDir: config.dataDir,
    members: () => otherLoginMembers(parts).filter(({ region }) => region === identity.region),
    query: (node) =>
      contacts.query(node, AbortSignal.timeout(RESPONSE_MS)).then(
        ({ details }) => details.pinAttempts,
        () => undefined,
      ),
    refusal() {
      if (!mayLogIn(parts)) return NOT_ALLOWED;
      return isCutOff(parts)
        ? undefined
        : 'this node is not cut off, or has only just started. With a leader, use "strongroom operator members remove"';
    },
    log,
  });
}

function isCutOff({ participation }: NodeParts): boolean {
  return mayLackLeader(participation) && participation.stateAge().inOutage;
}

function mayLogIn({ members, identity, participation }: NodeParts): boolean {
  if (participation.raft === undefined) return true;
  return outageLoginMembers(members.all()).some(({ node }) => node === identity.node);
}

function otherLoginMembers({ members, identity }: NodeParts) {
  return outageLoginMembers(members.all()).filter(({ node }) => node !== identity.node);
}
