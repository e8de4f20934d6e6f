export type { ApprovalRequest } from './approvals/approval-request.ts';
export { namespaceId } from './identity/namespace-id.ts';
export { NamedHeaders } from './named-headers.ts';
export { forOthers, type OtherNodes } from './other-nodes.ts';
export type { Refusals, RefusedRequest } from './refusals.ts';
export type { Traffic, TrafficContext } from './traffic/traffic.ts';
export { MANY, type TrafficRow } from './traffic/traffic-window.ts';
