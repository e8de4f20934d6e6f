export { ConsistencyGate } from './consistency/consistency-gate.ts';
export { Freshness } from './consistency/freshness.ts';
export { type EntrySource, raftSource } from './feed/entry-source.ts';
export { FeedServer, type FeedServerOptions } from './feed/feed-server.ts';
export type { ProvenSource } from './feed/followed-source.ts';
export { RecentEntries } from './feed/recent-entries.ts';
export { ReplicaFollower, type ReplicaStatus, type Source } from './feed/replica-follower.ts';
export { requireMember } from './peer-member.ts';
export { SharedRound } from './shared-round.ts';
