import type { MessageOf, ReplyOf, ResponseFields } from '../../plugin/messages/message.ts';
import type { CallContext } from '../../plugin/operations/contexts.ts';
import type { GuardedAction } from '../../plugin/operations/guarded-action.ts';
import type { OtherNodes } from '../other-nodes.ts';
import type * as messages from './cluster-messages.ts';
import type { DiscoveredNodes } from './discovery.ts';
import type { NodeControls } from './node-operations.ts';

/** The functions behind the operations `cluster.*`. */
export interface ClusterControls {
  readonly nodeItself: NodeControls;
  readonly otherNodes: OtherNodes;
  status(context: CallContext): ReplyOf<typeof messages.clusterStatusResponse>;
  createJoinToken(
    context: CallContext,
    request: MessageOf<typeof messages.createJoinTokenRequest>,
  ): ReplyOf<typeof messages.createJoinTokenResponse>;
  listJoinTokens(): ReplyOf<typeof messages.listJoinTokensResponse>;
  withdrawJoinToken(
    context: CallContext,
    request: MessageOf<typeof messages.withdrawJoinTokenRequest>,
  ): ReplyOf<typeof messages.changeResponse>;
  allowHosts(
    context: CallContext,
    request: MessageOf<typeof messages.allowHostsRequest>,
  ): ReplyOf<typeof messages.changeResponse>;
  join(
    context: CallContext,
    request: MessageOf<typeof messages.joinRequest>,
  ): ReplyOf<typeof messages.joinResponse>;
  /** The URL, without a path, at which clients reach the cluster. It is the same on each node, whichever one leads. */
  address(): Promise<string>;
  discover(context: CallContext): Promise<DiscoveredNodes>;
  locate(): ResponseFields<typeof messages.locateResponse>;
  promote(context: CallContext, request: Member): ReplyOf<typeof messages.changeResponse>;
  demote(context: CallContext, request: Member): ReplyOf<typeof messages.changeResponse>;
  remove(context: CallContext, request: Member): ReplyOf<typeof messages.changeResponse>;
  /** Describes requests for the custodians; undefined if they give a member no new right. */
  readonly actions: {
    promote(node: number): GuardedAction | undefined;
    allowHosts(request: MessageOf<typeof messages.allowHostsRequest>): GuardedAction | undefined;
  };
  finishUpgrade(context: CallContext): ReplyOf<typeof messages.finishUpgradeResponse>;
  scrub(
    context: CallContext,
    request: MessageOf<typeof messages.scrubRequest>,
  ): ReplyOf<typeof messages.scrubResponse>;
  verify(
    context: CallContext,
    request: MessageOf<typeof messages.verifyRequest>,
  ): ReplyOf<typeof messages.verifyResponse>;
  preferRegion(
    context: CallContext,
    request: MessageOf<typeof messages.preferRegionRequest>,
  ): ReplyOf<typeof messages.changeResponse>;
  stepDown(context: CallContext, request: Member): ReplyOf<typeof messages.changeResponse>;
}

type Member = MessageOf<typeof messages.memberRequest>;
