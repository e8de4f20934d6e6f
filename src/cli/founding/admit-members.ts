import { existsSync, rmSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { hasCode, StrongroomError } from '../../lib/index.ts';
import type { ResponseOf } from '../../lib/wire/index.ts';
import type { Admission } from '../../seal/ceremony/index.ts';
import type { ClusterMember, NodeConfig } from '../../server/config/index.ts';
import type { Cli } from '../cli.ts';
import { newDestination, writeNewSecret } from '../output/write-file.ts';

/** Long enough to reach every machine, because another token needs the custodians again. */
const TOKEN_TTL_MS = 24 * 3_600_000;

type Progress = Pick<Admission, 'state' | 'consent'>;

/**
 * Takes each member one step further. One with a join key asks by itself. Any other gets a join token for its name,
 * kind and region, as `NAME.token` in the current folder.
 */
export async function admitMembers(
  cli: Cli,
  listed: readonly ClusterMember[],
): Promise<readonly Admission[]> {
  const { requests } = await cli.call('consent.list', {});
  const { members } = await cli.call('cluster.status', {});
  const admissions: Admission[] = [];
  for (const { config } of listed) {
    const { name, kind, region = '', api, join } = config;
    const progress: Progress = members.some(
      (member) => member.name === name && member.apiAddress === api.advertise,
    )
      ? { state: 'joined' }
      : join?.keyFile === undefined
        ? await invite(cli, config)
        : requestOf(config, requests);
    admissions.push({ name, kind, region, ...progress });
  }
  return admissions;
}

async function invite(cli: Cli, { name, kind, region = '' }: NodeConfig): Promise<Progress> {
  const file = `${name}.token`;
  const { joinTokens } = await cli.call('cluster.listJoinTokens', {});
  const earlier = joinTokens.find((token) => token.name === name);
  if (earlier !== undefined && existsSync(file)) return { state: 'invited' };
  // The response with that token was lost.
  if (earlier !== undefined) await cli.call('cluster.withdrawJoinToken', { id: earlier.id });
  // The token in an existing file has expired, or is of another cluster.
  rmSync(file, { force: true });
  newDestination(file);
  try {
    const request = { name, kind, region, ttlMs: TOKEN_TTL_MS };
    const { joinToken } = await cli.call('cluster.createJoinToken', request);
    await writeNewSecret(cli.io, file, `${joinToken}\n`);
    return { state: 'invited' };
  } catch (error) {
    if (!hasCode(error, 'seal.consent-needed')) throw error;
    return { state: 'waiting', consent: String(error.details['id']) };
  }
}

/** Finds the request of a node with the join key. It counts only if all that it asks for is what the file says. */
function requestOf(
  { name, kind, region, api, peer, join }: NodeConfig,
  requests: ResponseOf<'consent.list'>['requests'],
): Progress {
  const hosts = (join?.hosts ?? []).map((host, at) => [`hosts ${at + 1}`, host]);
  const addresses = { apiAddress: api.advertise, peerAddress: peer.advertise };
  const listed = { name, kind, region, ...addresses, ...Object.fromEntries(hosts) };
  const [own, another] = requests.filter(({ operation, facts }) => {
    const { keyFingerprint: _, ...requested } = facts;
    return operation === 'cluster.join' && isDeepStrictEqual(requested, listed);
  });
  if (own === undefined) return { state: 'absent' };
  if (another === undefined) return { state: 'waiting', consent: own.id };
  throw new StrongroomError(
    'cluster.join-refused',
    `Cannot admit "${name}": two machines ask for it, with the ids ${own.id} and ${another.id}. A custodian ends the one that is not in its log: strongroom operator consent ID --withdraw --identity FILE`,
  );
}
