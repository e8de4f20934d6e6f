import { existsSync, readFileSync } from 'node:fs';
import { connect, type ResponseOf, type StrongroomClient } from '../../../src/client/index.ts';
import { encodingFault, plainLines, StrongroomError, savedText } from '../../../src/lib/index.ts';
import { differingBuilds } from '../differing-builds.ts';
import type { VaultClient } from '../environment.ts';
import type { Target } from './target.ts';

const CALL_MS = 10_000;

/**
 * Sends cluster-wide operations outside the run's namespace. Other calls are linearizable unless they say otherwise,
 * because the checks rely on that, and the cluster's operator may have allowed local reads.
 * @param routes replaces the advertised address in a call to one node.
 */
export function withinNamespace(
  client: StrongroomClient,
  routes: ReadonlyMap<string, string>,
): VaultClient {
  const route = (options?: { readonly address?: string | undefined }) =>
    options?.address === undefined
      ? {}
      : { address: routes.get(options.address) ?? options.address };
  const call: VaultClient['call'] = (operation, payload, options) =>
    client.call(
      operation,
      payload,
      /^(?:cluster|seal|audit)\./.test(operation)
        ? { ...options, ...route(options), namespace: '' }
        : {
            ...options,
            ...route(options),
            consistency: options?.consistency ?? { kind: 'linearizable' },
          },
    );
  return {
    call,
    watch: (request, options) => client.watch(request, { ...options, ...route(options) }),
    saveSnapshot: (options) => client.saveSnapshot({ ...options, namespace: '' }),
    close: () => client.close(),
  };
}

/** Returns a client of a target. The token is read from its file each time. */
export function clientOf(
  { addresses, caFile, insecurePlaintext, tokenFile }: Target,
  {
    first,
    region,
    namespace,
    token,
  }: {
    readonly first?: string;
    readonly region?: string;
    readonly token?: string;
    readonly namespace?: string;
  } = {},
): Promise<StrongroomClient> {
  return connect({
    addresses: [...new Set([...(first === undefined ? [] : [first]), ...addresses])],
    ...(caFile === undefined ? {} : { ca: textIn(caFile) }),
    insecurePlaintext,
    token: token ?? textIn(tokenFile).trim(),
    ...(region === undefined ? {} : { region }),
    ...(namespace === undefined ? {} : { namespace }),
  });
}

/** @throws StrongroomError `cli.usage` if the file is not text; the error of `readFileSync` if it cannot be read. */
function textIn(file: string): string {
  const bytes = readFileSync(file);
  const text = savedText(bytes);
  if (text !== undefined) return plainLines(text);
  throw new StrongroomError('cli.usage', `Cannot use ${file}: ${encodingFault(bytes)}`);
}

/**
 * Verifies the cluster's identity and that its nodes match the target file.
 * @returns its members.
 * @throws StrongroomError `cli.usage` if they differ; other errors come from the cluster.
 */
export async function verifyTarget(
  target: Target,
  admin: StrongroomClient,
): Promise<ResponseOf<'cluster.status'>['members']> {
  const { name, file, clusterId, nodes, stopFile } = target;
  if (stopFile !== undefined && existsSync(stopFile))
    throw refused(`${stopFile} is there: remove it to allow runs again`);
  const { clusterId: actual, members } = await admin.call(
    'cluster.status',
    {},
    { timeoutMs: CALL_MS, consistency: { kind: 'eventual' } },
  );
  if (actual !== clusterId)
    throw refused(`"${name}" should be cluster ${clusterId}, but it is ${actual}`);
  for (const node of nodes) {
    const member = members.find((one) => one.name === node.name);
    if (member === undefined)
      throw refused(`${node.name} of ${file} is not a member of the cluster`);
    // A learner is listed as either kind, because a switch of regions turns read replicas and voters into learners.
    if (member.kind !== 'learner' && member.kind !== node.kind)
      throw refused(`${node.name} is a ${member.kind} and not a ${node.kind}, as ${file} says`);
  }
  // Unknown members are rejected, because a majority could not be computed without them.
  const unknown = members.filter((member) => !nodes.some((node) => node.name === member.name));
  if (unknown.length > 0)
    throw refused(`${file} does not name ${unknown.map((one) => one.name).join(', ')}`);
  const unlike = differingBuilds(members.map((one) => ({ node: one.name, build: one.version })));
  if (unlike !== undefined && !target.mayMixBuilds)
    throw refused(
      `the nodes of "${name}" run differing builds (${unlike}): bring all to one, or say "may-mix-builds: true" in ${file}`,
    );
  return members;
}

const refused = (why: string) => new StrongroomError('cli.usage', `Nothing was done: ${why}`);
