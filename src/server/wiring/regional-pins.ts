import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { jsonObjectIn } from '../../lib/index.ts';
import { BackgroundJob } from '../../lib/jobs/index.ts';
import { RegionalPinGuard } from '../../seal/index.ts';
import { writeAtomically } from '../certificates/index.ts';
import type { LastContacts } from '../cluster/last-contacts.ts';
import { pinAttemptSchema } from '../cluster/peer-request.ts';
import type { Closers } from './closers.ts';
import type { Foundation } from './foundation.ts';

const CHECK_MS = 500;
const RESPONSE_MS = 2_000;

/** A damaged file counts as a lost disk: the node knows no accepted PIN. */
const fileSchema = z
  .record(z.string(), pinAttemptSchema.extend({ acceptedTag: z.string().optional() }))
  .catch({});

/**
 * Connects the guard for HSM logins during an outage to the data directory and the other replicas.
 * @param outageMs the greatest outage limit; undefined while the node is sealed.
 */
export async function openRegionalPins(
  foundation: Foundation,
  contacts: Pick<LastContacts, 'query'>,
  outageMs: () => number | undefined,
  closers: Closers,
): Promise<RegionalPinGuard> {
  const { config, identity, participation, members } = foundation;
  const file = join(config.dataDir, 'pin-attempts.json');
  const text = await readFile(file, 'utf8').catch(() => '{}');
  const stored = fileSchema.parse(jsonObjectIn(text));
  // A sealed node cannot read the limit, but it has stored a tag only if there was one.
  const hasTag = Object.values(stored).some(({ acceptedTag }) => acceptedTag !== undefined);
  let obstacle: string | undefined = hasTag
    ? undefined
    : 'it has no record that the token accepted this PIN';
  const guard = new RegionalPinGuard({
    // A voter that knows a leader is only slow. Replicas never know one.
    isCutOff: () => participation.stateAge().inOutage && participation.leader() === 0,
    whyNotAllowed() {
      if (participation.raft !== undefined) return 'only read replicas log in without a majority';
      const limitMs = outageMs();
      if (limitMs !== undefined)
        obstacle =
          limitMs > 0 ? undefined : '"strongroom operator consistency set" has not allowed outages';
      return obstacle;
    },
    otherReplicas: () =>
      members
        .all()
        .filter(({ kind, node }) => kind === 'replica' && node !== identity.node)
        .map(({ node, name, region }) => ({
          name,
          isInRegion: region === identity.region,
          async attempts() {
            const { details } = await contacts.query(node, AbortSignal.timeout(RESPONSE_MS));
            return details.pinAttempts;
          },
        })),
    stored,
    store: (attempts) => writeAtomically(file, `${JSON.stringify(attempts)}\n`, 0o600),
  });
  const job = new BackgroundJob(foundation, {
    name: 'restart-readiness',
    everyMs: CHECK_MS,
    run: () => guard.check(),
  });
  closers.own('restart readiness', job);
  return guard;
}
