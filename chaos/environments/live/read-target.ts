import { existsSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import {
  caFileOf,
  type LocalCluster,
  readLocalCluster,
  readyOf,
  rootTokenFile,
} from '../../../src/cli/local-cluster/index.ts';
import { isOpenToOthers, unknownWord } from '../../../src/lib/index.ts';
import { type Assertion, parseAssertion } from '../../scenario/assertion.ts';
import { type Measure, measures } from '../../scenario/measures.ts';
import type { Problems } from '../../scenario/problems.ts';
import { parseYaml, readText } from '../../scenario/read-yaml.ts';
import { type HookName, placeholdersIn, wordsOf } from './hook-kinds.ts';
import type { Allowance, Hook, Target, TargetNode } from './target.ts';
import { type TargetFile, targetSchema } from './target-schema.ts';

interface Reading {
  readonly raw: TargetFile;
  readonly problems: Problems;
  /** Resolves a path relative to the folder of the target file. */
  readonly at: (path: string) => string;
  readonly local: LocalCluster | undefined;
}

/**
 * Reads a target file without contacting any node.
 * @param faults the names of all faults.
 * @throws StrongroomError `cli.file-unreadable`; `config.invalid` with every problem as `file:line:column: what would
 * be right`.
 */
export async function readTarget(file: string, faults: readonly string[]): Promise<Target> {
  const text = await readText(file, 'target');
  const { raw, problems } = parseYaml(file, text, targetSchema);
  const folder = dirname(resolve(file));
  const at = (path: string) => resolve(folder, path);
  const local = raw.local === undefined ? undefined : readLocalCluster(at(raw.local));
  if (raw.local !== undefined && local === undefined)
    problems.at(['local'], `no cluster of "strongroom up" is in ${at(raw.local)}`);
  problems.throwIfAny();
  const target = validate(file, { raw, problems, at, local }, faults);
  problems.throwIfAny();
  return target;
}

function validate(file: string, reading: Reading, faults: readonly string[]): Target {
  const { raw, problems, at, local } = reading;
  const data = local?.options.data;
  const nodes = nodesOf(reading);
  const wanted = <Value>(name: keyof TargetFile, value: Value | undefined, of: Value): Value => {
    if (value === undefined) problems.at([], `needs "${name}" (or "local")`);
    return value ?? of;
  };
  const running = local?.nodes.map((node) => readyOf(node)?.clusterId).find((id) => id);
  if (local !== undefined && raw.cluster === undefined && running === undefined)
    problems.at(['local'], 'no node of that cluster runs: start it with "strongroom up --detach"');
  const [kind, second] = (['local', 'systemd', 'kubernetes'] as const).filter((one) => one in raw);
  if (second !== undefined) problems.at([second], `cannot be combined with "${kind}"`);
  // The runner forwards a port to each pod.
  const known = raw.kubernetes === undefined ? local?.nodes.map((one) => one.apiAddress) : [];
  return {
    file,
    name: raw.name,
    clusterId:
      raw.cluster ?? (local === undefined ? wanted('cluster', raw.cluster, '') : (running ?? '')),
    addresses: wanted('addresses', raw.addresses ?? known, []),
    caFile: caFile(reading),
    insecurePlaintext: raw['insecure-plaintext'] || local?.options.insecurePlaintext === true,
    tokenFile: tokenFile(reading, wanted('token-file', tokenPath(reading, data), '')),
    nodes,
    allowed: raw.allow.map((_, index) => readAllowance(reading, index, nodes, faults)),
    mayHarmMajority: raw['may-harm-majority'],
    mayMixBuilds: raw['may-mix-builds'],
    hooks: new Map(
      Object.entries(raw.hooks).flatMap(([name, hook]) =>
        hook === undefined ? [] : [[name as HookName, readHook(reading, name as HookName, hook)]],
      ),
    ),
    systemd: raw.systemd && { user: raw.systemd.user, dataDir: raw.systemd['data-dir'] },
    kubernetes: raw.kubernetes,
    hsmAddresses: raw['hsm-addresses'],
    undoAfterMs: raw['undo-after'],
    stopIf: readLimits(reading, faults),
    local,
    stopFile: raw['stop-file'] === undefined ? undefined : at(raw['stop-file']),
  };
}

function readLimits({ raw, problems }: Reading, faults: readonly string[]): readonly Assertion[] {
  return raw['stop-if'].flatMap((sentence, index) => {
    const parsed = parseAssertion(sentence, faults);
    const problem = parsed.ok ? uselessLimit(parsed.value) : parsed.problem;
    if (problem !== undefined) problems.at(['stop-if', index], problem);
    return parsed.ok ? [parsed.value] : [];
  });
}

/** Returns the reason if a limit could not stop a run reliably. */
function uselessLimit({ measure, forMs = 0, text }: Assertion): string | undefined {
  const { afterFault }: Measure = measures[measure];
  if (afterFault === true)
    return `${measure} is only known after the run: use write-rate or replica-lag`;
  return forMs < 1_000 ? `"${text}" needs a time of 1s or more, such as "for 10s"` : undefined;
}

function nodesOf({ raw, problems, local }: Reading): readonly TargetNode[] {
  if (raw.nodes === undefined && local === undefined) problems.at([], 'needs "nodes" (or "local")');
  const known = (raw.nodes ?? local?.nodes ?? []).map((node) => ({
    name: node.name,
    kind: node.kind,
    region: node.region,
    host: ('host' in node ? node.host : undefined) ?? node.name,
    as: 'as' in node ? node.as : undefined,
  }));
  const taken = new Set<string>();
  known.forEach(({ name, as }, index) => {
    for (const word of new Set([name, as ?? name])) {
      if (taken.has(word)) problems.at(['nodes', index], `two nodes are called "${word}"`);
      taken.add(word);
    }
    if (local !== undefined && !local.nodes.some((node) => node.name === name))
      problems.at(['nodes', index], `the cluster of "local" has no node "${name}"`);
  });
  return known;
}

const tokenPath = ({ raw, at }: Reading, data: string | undefined) => {
  if (raw['token-file'] !== undefined) return at(raw['token-file']);
  return data === undefined ? undefined : rootTokenFile(data);
};

/** The token file must be private, because anyone who can read it can run game days. */
function tokenFile({ problems }: Reading, path: string): string {
  if (path === '') return path;
  if (!existsSync(path)) problems.at(['token-file'], `there is no file ${path}`);
  else if (isOpenToOthers(statSync(path)))
    problems.at(['token-file'], `others may read ${path}: chmod 600 it`);
  return path;
}

function caFile({ raw, problems, at, local }: Reading): string | undefined {
  const own = local === undefined ? undefined : caFileOf(local.options.data);
  const path = raw['ca-file'] === undefined ? own : at(raw['ca-file']);
  if (path !== undefined && !existsSync(path)) problems.at(['ca-file'], `there is no file ${path}`);
  return path;
}

function readAllowance(
  { raw, problems }: Reading,
  index: number,
  nodes: readonly TargetNode[],
  faults: readonly string[],
): Allowance {
  const one = raw.allow[index] ?? { fault: '' };
  const path = ['allow', index, 'fault'];
  if (!faults.includes(one.fault)) problems.at(path, unknownWord('fault', one.fault, faults));
  const check = (field: 'nodes' | 'regions', known: readonly string[]) =>
    one[field]?.forEach((name, nth) => {
      if (!known.includes(name))
        problems.at(['allow', index, field, nth], unknownWord(field.slice(0, -1), name, known));
    });
  check(
    'nodes',
    nodes.map((node) => node.name),
  );
  check('regions', [...new Set(nodes.map((node) => node.region))]);
  return {
    position: problems.locationOf(path),
    fault: one.fault,
    nodes: one.nodes,
    regions: one.regions,
    atOnce: one['at-once'],
    longestMs: one.longest,
  };
}

function readHook(
  { problems }: Reading,
  name: HookName,
  hook: { readonly inject: readonly string[]; readonly heal: readonly string[]; timeout: number },
): Hook {
  const known = wordsOf(name);
  for (const form of ['inject', 'heal'] as const) {
    hook[form].forEach((argument, at) => {
      for (const word of placeholdersIn(argument))
        if (!known.includes(word))
          problems.at(['hooks', name, form, at], unknownWord('word', `{${word}}`, braced(known)));
    });
    if (placeholdersIn(hook[form][0] ?? '').length > 0)
      problems.at(['hooks', name, form, 0], 'the program itself must be written out');
  }
  return { inject: hook.inject, heal: hook.heal, timeoutMs: hook.timeout };
}

const braced = (words: readonly string[]) => words.map((word) => `{${word}}`);

/** Path of a node's audit log in a local cluster. */
export function localAuditFile(local: LocalCluster, node: string): string {
  return join(local.options.data, node, 'audit.log');
}
