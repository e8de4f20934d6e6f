import { seesLeader } from '../../api/doctor/queries/index.ts';
import { StrongroomError } from '../../lib/index.ts';
import type { SignedHead } from '../../plugins/audit-sinks/index.ts';
import type { Cli } from '../cli.ts';
import { usageError } from '../errors/usage.ts';
import { readTextFile } from '../input/secret-text.ts';
import { type MemberOptions, queryMembers } from './query-members.ts';

/**
 * Attempts to get equal audit heads from all nodes. They can differ for a moment, because new ones are committed every
 * few seconds.
 */
const ROUNDS_MAX = 5;

/** The committed heads of the cluster's audit chains, read from the cluster or from a file. */
export interface KnownHeads {
  readonly clusterId: string;
  readonly heads: readonly SignedHead[];
  /** The public key that signs each node's audit heads. */
  readonly keys: ReadonlyMap<number, Uint8Array>;
}

/** The audit heads that the nodes report, and how they differ. */
export interface ComparedHeads extends KnownHeads {
  readonly nodesCompared: number;
  readonly differences: readonly string[];
}

/**
 * Requests the audit heads from every member. All have applied the same log, so if their heads differ, somebody has
 * added or removed one on a machine.
 * @param of the node whose heads are returned. Default: the heads of all members.
 */
export async function fetchHeads(cli: Cli, of?: number): Promise<ComparedHeads> {
  const status = await cli.call('cluster.status', {}, { members: [{}] });
  const { clusterId } = status;
  const nodes = of === undefined ? status.members.map(({ node }) => node) : [of];
  const own = status.members.find(({ node }) => node === status.node);
  const isCutOff = own?.serves === 'allowed-mounts' && !seesLeader(status);
  // Without a leader, nodes cannot catch up, and a node that lags would look as if it had been tampered with.
  const members = status.members.filter(({ applied }) => !isCutOff || applied === own.applied);
  const skipped = status.members.filter((member) => !members.includes(member));
  const consistency = isCutOff ? {} : ({ consistency: { kind: 'linearizable' } } as const);
  for (let round = 1; ; round++) {
    const { results, failures } = await queryMembers(cli, members, async (member) => {
      const response = [];
      // The heads are requested for one node at a time, because those of a large cluster would not fit into one
      // message.
      for (const node of nodes)
        response.push(await headsAt(cli, clusterId, { ...member, ...consistency }, node));
      return joined(clusterId, response);
    });
    const warnings = [
      ...[...failures].map(([name, error]) => `Node ${name} was not compared: ${error.message}`),
      ...skipped.map(
        ({ name }) => `Node ${name} was not compared: it is unreachable, or at another revision`,
      ),
    ];
    const all = joined(clusterId, [...results.values()]);
    const differences = differencesOf(all, results);
    if (results.size === 0) throw new StrongroomError('client.unreachable', warnings.join('; '));
    if (differences.length > 0 && round < ROUNDS_MAX) continue;
    if (isCutOff)
      warnings.push(`Node ${own.name} is cut off, so the heads are from before the outage`);
    for (const warning of warnings) cli.io.err(`Warning: ${warning}\n`);
    return { ...all, nodesCompared: results.size, differences };
  }
}

async function headsAt(
  cli: Cli,
  clusterId: string,
  options: MemberOptions,
  node: number,
): Promise<KnownHeads> {
  const client = await cli.client();
  const { heads, keys } = await client.call('audit.heads', { node }, options);
  return {
    clusterId,
    heads: heads.map(({ node: of, sink, sequence, head: hash, committedAtMs, ...signed }) => ({
      clusterId,
      node: of,
      sink,
      sequence,
      hash,
      committedAtMs,
      signature: signed.signature,
      publicKey: signed.publicKey,
    })),
    keys: new Map(keys.map((key) => [key.node, key.publicKey])),
  };
}

const nameOf = ({ node, sink, sequence, hash }: SignedHead) =>
  `${node} ${sink} ${sequence} ${hash}`;

function joined(clusterId: string, responses: readonly KnownHeads[]): KnownHeads {
  const heads = new Map(
    responses.flatMap((response) => response.heads.map((head) => [nameOf(head), head])),
  );
  const keys = new Map(responses.flatMap((response) => [...response.keys]));
  return { clusterId, heads: [...heads.values()], keys };
}

function differencesOf(all: KnownHeads, responses: ReadonlyMap<string, KnownHeads>): string[] {
  return [...responses].flatMap(([name, { heads, keys }]) => {
    const has = new Set(heads.map(nameOf));
    const lacks = all.heads.filter((head) => !has.has(nameOf(head)));
    const sentences = [];
    if (lacks.length > 0) {
      const chains = [...new Set(lacks.map(({ node, sink }) => `"${sink}" of node ${node}`))];
      sentences.push(
        `Node ${name} is missing ${lacks.length} audit heads of chain ${chains.join(', ')} that other nodes have: they were tampered with`,
      );
    }
    if (keys.size < all.keys.size)
      sentences.push(`Node ${name} is missing keys that sign audit heads`);
    return sentences;
  });
}

/** Formats the audit heads for storage outside the cluster, where nobody in the cluster can change them. */
export function headsAsText({ clusterId, heads, keys }: KnownHeads): string {
  const base64 = (bytes: Uint8Array) => Buffer.from(bytes).toString('base64');
  const document = {
    clusterId,
    heads: heads.map(({ clusterId: _cluster, signature, publicKey, ...head }) => ({
      ...head,
      signature: base64(signature),
      publicKey: base64(publicKey),
    })),
    keys: [...keys].map(([node, publicKey]) => ({ node, publicKey: base64(publicKey) })),
  };
  return `${JSON.stringify(document, undefined, 1)}\n`;
}

/** @throws StrongroomError `cli.file-unreadable`, `cli.usage` */
export function headsFromFile(path: string): KnownHeads {
  const bytes = (text: unknown) => new Uint8Array(Buffer.from(String(text), 'base64'));
  try {
    const { clusterId, heads, keys } = JSON.parse(readTextFile(path)) as {
      readonly clusterId: string;
      readonly heads: readonly SignedHead[];
      readonly keys: readonly { readonly node: number; readonly publicKey: string }[];
    };
    return {
      clusterId,
      heads: heads.map((head) => ({
        ...head,
        clusterId,
        signature: bytes(head.signature),
        publicKey: bytes(head.publicKey),
      })),
      keys: new Map(keys.map(({ node, publicKey }) => [node, bytes(publicKey)])),
    };
  } catch (cause) {
    if (cause instanceof StrongroomError) throw cause;
    throw usageError(`Cannot use ${path}: it was not written by "strongroom audit heads"`, {
      cause,
    });
  }
}
