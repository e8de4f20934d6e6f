import { accessSync, constants, existsSync, writeFileSync } from 'node:fs';
import { parse, resolve } from 'node:path';
import { type Document, parseDocument } from 'yaml';
import type { ChaosConsole, TargetOptions } from '../../src/cli/index.ts';
import { writeSecret } from '../../src/cli/local-cluster/index.ts';
import { parseAddress } from '../../src/client/address.ts';
import type { ResponseOf } from '../../src/client/index.ts';
import {
  errorMessage,
  exactDurationText,
  StrongroomError,
  shellWord,
} from '../../src/lib/index.ts';
import { runTool } from '../environments/live/platforms/run-tool.ts';
import { type TargetFile, targetSchema } from '../environments/live/target-schema.ts';
import { policyFor } from '../environments/live/token-policy.ts';
import { parseYaml, readText } from '../scenario/read-yaml.ts';

type Member = ResponseOf<'cluster.status'>['members'][number];

const TOKEN_MS = 8 * 3_600_000;
const DEFAULTS = `# What a game day may do. Everything else is refused.
allow:
  - transfer-leadership
  - rolling-restart
  - { fault: kill, at-once: 1, longest: 5m }
  - { fault: partition, at-once: 1, longest: 5m }
  - { fault: bandwidth, at-once: 1, longest: 5m }
  - { fault: loss, at-once: 1, longest: 5m }
  - { fault: hsm-unreachable, at-once: 1, longest: 5m }

# A run stops and heals as soon as its clients see one of these.
stop-if:
  - write-rate < 1/s for 30s
  - error-rate > 25% for 30s

# A node undoes its faults if it has not heard from the runner for this long.
undo-after: 60s
`;

/**
 * Writes a target file from the cluster's members, with the CA and a new token beside it. An existing file keeps the
 * team's settings and comments.
 * @throws StrongroomError `cli.usage`, `cli.file-unwritable` or `config.invalid` before any change; errors of the cluster.
 */
export async function writeTarget(options: TargetOptions, console: ChaosConsole): Promise<void> {
  const { file, cli, caPem } = options;
  const { dir, name: stem } = parse(resolve(file));
  const text = existsSync(file) ? await readText(file, 'target') : undefined;
  const previous = text === undefined ? undefined : parseYaml(file, text, targetSchema).raw;
  requireWritable(dir);
  if (text !== undefined) requireWritable(file);
  const { clusterId, members } = await cli.call('cluster.status', {});
  if (previous !== undefined && previous.cluster !== clusterId)
    throw refused(`${file} is not for the cluster ${clusterId}: name another file`);

  const name =
    previous?.name ??
    (stem
      .toLowerCase()
      .match(/[a-z0-9]+/g)
      ?.join('-') ||
      'cluster');
  // Other files that the target names may hold the team's own token or CAs.
  const tokenFile = `${stem}.token`;
  const caFile = `${stem}-ca.pem`;
  const writesCa = caPem !== undefined && (previous?.['ca-file'] ?? caFile) === caFile;
  const taken = [tokenFile, ...(writesCa ? [caFile] : [])]
    .filter((one) => one !== previous?.['token-file'] && one !== previous?.['ca-file'])
    .map((one) => resolve(dir, one))
    .find((one) => existsSync(one) || one === resolve(file));
  if (taken !== undefined)
    throw refused(`${taken} would be overwritten: remove it, or name another file`);
  await requireFreePrefix(cli);
  const document: Document = parseDocument(text ?? `name: new\n\n${DEFAULTS}`);
  document.set('name', name);
  document.set('cluster', clusterId);
  document.set('token-file', tokenFile);
  if (writesCa) document.set('ca-file', caFile);
  if (options.insecurePlaintext) document.set('insecure-plaintext', true);
  if (options.hsm.length > 0) document.set('hsm-addresses', options.hsm);
  await describeMembers(document, members, previous, options);
  const written = document.toString({ lineWidth: 0 });
  const { allow } = parseYaml(file, written, targetSchema).raw;

  const policy = `game-day-${name}`;
  await cli.call('policy.put', {
    name: policy,
    // Game days are months apart, so `doctor` must not report these rights as unused.
    policy: `# standby\n${policyFor(allow.map(({ fault }) => fault))}`,
  });
  const { token, ttlMs } = await cli.call('token.create', {
    policies: [policy],
    displayName: policy,
    ttlMs: TOKEN_MS,
    renewable: false,
  });
  writeSecret(resolve(dir, tokenFile), token);
  if (writesCa) writeFileSync(resolve(dir, caFile), caPem);
  writeFileSync(file, written);
  console.print({
    document: { file, name, nodes: members.map((one) => one.name), policy, tokenFile, ttlMs },
    table: () => `Wrote ${file} for the ${members.length} members of "${name}". Read what it allows.
Its token has the policy ${policy}, and expires in ${exactDurationText(ttlMs)}. Next:

  strongroom chaos day --target ${shellWord(file)} --dry-run\n`,
  });
}

/** The policy opens every path that begins like the namespace of a run. */
async function requireFreePrefix(cli: TargetOptions['cli']): Promise<void> {
  const { namespaces } = await cli.call('namespace.list', {});
  const { mounts } = await cli.call('namespace.listMounts', {});
  const exposed = [...namespaces, ...mounts].find(({ path }) =>
    /^chaos-(?![\da-f]{12}\/?$)/.test(path),
  );
  if (exposed !== undefined)
    throw refused(
      `the token would also get access to ${exposed.path}: rename that, or write the policy and the target file yourself`,
    );
}

async function describeMembers(
  document: Document,
  members: readonly Member[],
  previous: TargetFile | undefined,
  { ssh, context }: TargetOptions,
): Promise<void> {
  const hostOf = ({ apiAddress }: Member) => parseAddress(apiAddress).host;
  // The chart's pods advertise POD.RELEASE-internal.NAMESPACE.svc.
  const namespaces = new Set(
    members.map((one) => /^[^.]+\.[^.]+-internal\.([^.]+)\.svc$/.exec(hostOf(one))?.[1]),
  );
  const [namespace] = namespaces;
  // A file without a platform has hooks, which it keeps.
  const setsPlatform = previous === undefined || (ssh ?? context) !== undefined;
  if (setsPlatform && namespaces.size > 1)
    throw refused(
      'the members are neither all machines nor all pods of one namespace: write a target file with hooks',
    );
  if (namespace === undefined ? context !== undefined : ssh !== undefined)
    throw refused(
      `the members are ${namespace === undefined ? 'not pods of the chart: leave out --context' : 'pods: leave out --ssh'}`,
    );
  if (setsPlatform && namespace === undefined)
    document.set('systemd', { ...previous?.systemd, user: ssh });
  else if (setsPlatform)
    document.set('kubernetes', {
      ...previous?.kubernetes,
      context: context ?? (await currentContext()),
      namespace,
    });

  if (!document.has('kubernetes'))
    document.set(
      'addresses',
      members.map((one) => one.apiAddress),
    );
  const listed = (member: Member) => previous?.nodes?.find(({ name }) => name === member.name);
  // Scenarios call the voters by these names.
  const aliases = members
    .map((_, at) => `voter-${at + 1}`)
    .filter((alias) => !members.some((one) => one.name === alias || listed(one)?.as === alias));
  const nodes = members
    .toSorted((a, b) => a.name.localeCompare(b.name))
    .map((member) => {
      const { name, kind, region } = member;
      const needsAlias = kind === 'voter' && !/^voter-\d+$/.test(name);
      return {
        name,
        host: listed(member)?.host ?? (document.has('kubernetes') ? undefined : hostOf(member)),
        // A learner must not count towards a majority.
        kind: kind === 'voter' ? 'voter' : 'replica',
        region: region || undefined,
        as: listed(member)?.as ?? (needsAlias ? aliases.shift() : undefined),
      };
    });
  document.set(
    'nodes',
    nodes.map((node) => document.createNode(node, { flow: true })),
  );
}

/** The file names the context, so a run stays with its cluster if somebody switches to another one. */
async function currentContext(): Promise<string | undefined> {
  const config = ['kubectl', 'config', 'view', '-o', 'jsonpath={.current-context}'];
  const context = await runTool(config).catch((error: unknown) => {
    throw refused(errorMessage(error));
  });
  // In a pod, kubectl needs none.
  return context.trim() || undefined;
}

function requireWritable(path: string): void {
  try {
    accessSync(path, constants.W_OK);
  } catch (cause) {
    throw new StrongroomError('cli.file-unwritable', `Cannot write to ${path}`, { cause });
  }
}

const refused = (why: string) => new StrongroomError('cli.usage', `Nothing was written: ${why}`);
