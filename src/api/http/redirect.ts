import { movedAway } from '../../vault/index.ts';
import { responseOf } from './envelope.ts';
import { refusalOf } from './failure.ts';
import type { HttpCallDeps } from './http-call.ts';
import { type HttpResponse, onlyHeader } from './message.ts';
import { isOfNode } from './open-paths.ts';
import type { NodeFacts } from './vault-api/seal.ts';

/**
 * Redirects a client from a follower to the leader if only the leader can answer, or if the client doesn't
 * want its request forwarded. A read replica always answers reads itself.
 * @param facts only computed if needed, because they cost as much as a read.
 * @returns undefined when the request is answered here.
 */
export function redirectOf(
  { request, content, location }: Pick<HttpCallDeps, 'request' | 'content' | 'location'>,
  isOfLeader: boolean,
  facts: () => NodeFacts,
): HttpResponse | undefined {
  const isForwarded = (onlyHeader(request, 'x-vault-no-request-forwarding') ?? '') === '';
  if (!isOfLeader && (isForwarded || isOfNode(location.path))) return undefined;
  const { isLeader, isReplica, isLoneLearner = false, leaderAddress } = facts();
  const { verb } = content;
  const isRead = verb === 'read' || verb === 'list' || verb === 'scan';
  if (isLeader || ((isReplica || isLoneLearner) && isRead && !isOfLeader)) return undefined;
  if (leaderAddress === undefined)
    return responseOf({ status: 503, body: { errors: ['no active Vault instance found'] } });
  return { status: 307, headers: { location: `${leaderAddress}${request.target}` } };
}

/** Redirects a request for a namespace that has moved. The body is for clients that follow no redirects. */
export function toOtherCluster({ target }: HttpCallDeps['request'], address: string): HttpResponse {
  const refusal = refusalOf(movedAway(address), '');
  return responseOf({ ...refusal, status: 307, headers: { location: address + target } });
}
