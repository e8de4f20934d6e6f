import { utf8Bytes } from '../../../lib/index.ts';
import type { HttpCall } from '../http-call.ts';
import { type HttpRequest, type HttpResponse, onlyHeader } from '../message.ts';
import type { ClientAddresses, NodeFacts } from '../vault-api/seal.ts';

/** Matches "host:port" strictly, because any other text could add a rule to the page's Content-Security-Policy. */
const HOST = /^(?:[\w.-]+|\[[\da-f:.]+\]):\d{1,5}$/i;

/**
 * Returns the origins of the other nodes, where a page can continue if its own node is lost. Nodes with this node's host
 * name keep the name by which the browser came, because the session's cookie belongs to it.
 */
export function otherOrigins(
  { scheme, own, others }: ClientAddresses,
  request: HttpRequest,
): readonly string[] {
  const reached = hostOf(onlyHeader(request, 'host') ?? own);
  return others
    .map((address) =>
      hostOf(address) === hostOf(own) ? reached + address.slice(hostOf(address).length) : address,
    )
    .filter((address) => HOST.test(address))
    .map((address) => `${scheme}://${address}`);
}

function hostOf(address: string): string {
  return address.replace(/:\d+$/, '');
}

/**
 * Reports to console pages of other nodes whether this node serves requests, and why not. Like `sys/health`, it is
 * open to everybody.
 */
export async function reportServing(
  call: HttpCall,
  {
    leaderAddress,
    isReplica,
    isLoneLearner,
  }: Pick<NodeFacts, 'leaderAddress' | 'isReplica' | 'isLoneLearner'>,
): Promise<HttpResponse> {
  const { initialized, sealed, refusal = '' } = await call.invoke('seal.status');
  const lacksLeader = leaderAddress === undefined && !isReplica && isLoneLearner !== true;
  const headers = { 'access-control-allow-origin': '*', 'cache-control': 'no-store' };
  const refusing = (why: string) => ({ status: 503, headers, body: utf8Bytes(why) });
  if (sealed === true) return refusing(initialized === true ? 'sealed' : 'uninitialised');
  if (lacksLeader) return refusing('leaderless');
  return refusal === '' ? { status: 204, headers } : refusing('refusing');
}
