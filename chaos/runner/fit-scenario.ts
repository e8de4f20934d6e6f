import { capabilitiesOf, deadlineOf, isBuiltIn } from '../environments/live/live-capabilities.ts';
import type { Allowance, Target } from '../environments/live/target.ts';
import { faultNamed } from '../faults/catalogue.ts';
import { invalidFile } from '../scenario/problems.ts';
import type { Scenario, TimelineStep } from '../scenario/scenario.ts';
import { impossibleNode } from '../scenario/timeline-steps.ts';
import { formatDuration } from '../scenario/units.ts';
import { blastRadiusOf, minorityOf, mostAtOnce, votersHarmed } from './blast-radius.ts';

/**
 * Adapts a scenario to a target: the target's nodes replace the planned ones, and its limits for clients are added.
 * Does not contact any node.
 * @throws StrongroomError `config.invalid` with every step that the target does not support or allow, as
 * `scenario:line:column: why`.
 */
export function fitScenario(scenario: Scenario, target: Target): Scenario {
  const timeline = scenario.timeline.map((step) => renamed(step, target));
  const aborts = [...new Set([...scenario.aborts, ...target.stopIf])];
  const fitted = {
    ...scenario,
    timeline,
    aborts,
    cluster: { ...scenario.cluster, nodes: target.nodes },
  };
  const problems = [
    ...tooSmall(scenario, target).map((why) => `${scenario.file}:1:1: ${why}`),
    ...fitted.timeline.flatMap((step) => {
      const why = refusal(step, fitted, target);
      return why === undefined ? [] : [`${locate(scenario, step)}: ${why}`];
    }),
    ...harmsMajority(fitted, target),
  ];
  if (problems.length > 0) throw invalidFile(problems);
  return { ...fitted, timeline: timeline.map((step) => withLongest(step, fitted, target)) };
}

/** The runner prolongs a fault until it has seen it, but must stay within what the target allows. */
function withLongest(step: TimelineStep, scenario: Scenario, target: Target): TimelineStep {
  const limits = target.allowed
    .filter((one) => one.fault === step.fault && beyond(one, step, scenario, target) === undefined)
    .map((one) => one.longestMs ?? Number.POSITIVE_INFINITY);
  const longestMs = Math.max(...limits);
  return Number.isFinite(longestMs) ? { ...step, longestMs } : step;
}

const locate = ({ file }: Scenario, { position }: TimelineStep) =>
  `${file}:${position.line}:${position.column}`;

/** Replaces the scenario's name for a node with the operator's name. */
function renamed(step: TimelineStep, target: Target): TimelineStep {
  const { on } = step;
  if (on?.kind !== 'node') return step;
  const node = target.nodes.find((one) => one.as === on.name);
  return node === undefined ? step : { ...step, on: { ...on, name: node.name } };
}

function tooSmall({ cluster }: Scenario, { name, nodes }: Target): readonly string[] {
  const count = (kind: string, some: Scenario['cluster']['nodes']) =>
    some.filter((node) => node.kind === kind).length;
  return ['voter', 'replica'].flatMap((kind) => {
    const [wanted, has] = [count(kind, cluster.nodes), count(kind, nodes)];
    // If the scenario needs replicas, one is enough.
    const needed = kind === 'replica' ? Math.min(1, wanted) : wanted;
    if (has >= needed) return [];
    return [`the scenario needs ${needed} ${kind}${needed === 1 ? '' : 's'}, "${name}" has ${has}`];
  });
}

function refusal(step: TimelineStep, scenario: Scenario, target: Target): string | undefined {
  const { nodes, name, file } = target;
  const impossible = step.on === undefined ? undefined : impossibleNode(step.on, nodes);
  if (impossible !== undefined) return impossible;
  const allowances = target.allowed.filter((one) => one.fault === step.fault);
  if (allowances.length === 0) {
    const allowed = [...new Set(target.allowed.map((one) => one.fault))];
    return `"${name}" does not allow ${step.fault} (${file} allows ${allowed.join(', ') || 'nothing'})`;
  }
  // One allowance that permits the step is enough.
  const reasons = allowances.map((one) => beyond(one, step, scenario, target));
  if (reasons.every((why) => why !== undefined)) return reasons[0];
  const capabilities = capabilitiesOf(target);
  const lacking = faultNamed(step.fault)
    .needs(step.parameters)
    // A platform can block an HSM, but cannot delay it.
    .filter(
      (need) => !capabilities.has(need) || (step.fault === 'hsm-slow' && isBuiltIn(target, need)),
    );
  if (lacking.length === 0) return withoutDeadline(step, target);
  return `there is no hook for ${step.fault} on "${name}": give ${file} "hooks" for ${lacking.join(', ')}`;
}

/** On a platform, every fault must end without the runner, except for the team's own hooks. */
function withoutDeadline({ fault, parameters }: TimelineStep, target: Target): string | undefined {
  const platform = (['systemd', 'kubernetes'] as const).find((one) => target[one] !== undefined);
  const needs = faultNamed(fault).needs(parameters);
  if (platform === undefined || needs.every((need) => deadlineOf(target, fault, need) !== 'none'))
    return undefined;
  return `${fault} has no deadline, so it would stay if the runner died. To accept that, use a target file with "addresses" and without "${platform}"`;
}

/** Returns the reason if a step exceeds an allowance. */
function beyond(
  allowance: Allowance,
  step: TimelineStep,
  scenario: Scenario,
  { file, name, nodes }: Target,
): string | undefined {
  const { position, longestMs, atOnce } = allowance;
  const where = `${file}:${position.line}`;
  const radius = blastRadiusOf(step, nodes);
  const isAllowed = (node: (typeof nodes)[number]) =>
    (allowance.nodes?.includes(node.name) ?? true) &&
    (allowance.regions?.includes(node.region) ?? true);
  const outside = nodes.filter((node) => radius.nodes.includes(node.name) && !isAllowed(node));
  if (outside.length > 0) {
    const names = outside.map((node) => node.name).join(', ');
    return `${step.fault} could be done to ${names}, where "${name}" does not allow it (${where})`;
  }
  const lastsMs = step.forMs ?? Math.max(0, scenario.durationMs - step.atMs);
  if (longestMs !== undefined && faultNamed(step.fault).lasting && lastsMs > longestMs)
    return `${step.fault} lasts ${formatDuration(lastsMs)}, "${name}" allows ${formatDuration(longestMs)} (${where})`;
  if (atOnce === undefined) return undefined;
  const same = scenario.timeline.filter((one) => one.fault === step.fault);
  const most = mostAtOnce(same, scenario.durationMs, (one) => blastRadiusOf(one, nodes).atOnce);
  return most > atOnce
    ? `${step.fault} may be on ${most} nodes at once, "${name}" allows ${atOnce} (${where})`
    : undefined;
}

function harmsMajority(scenario: Scenario, target: Target): readonly string[] {
  const { nodes, mayHarmMajority, name } = target;
  if (mayHarmMajority) return [];
  const voters = nodes.filter((node) => node.kind === 'voter').length;
  const { timeline, durationMs } = scenario;
  const harm = (step: TimelineStep) => votersHarmed(step, nodes);
  if (mostAtOnce(timeline, durationMs, harm) <= minorityOf(voters)) return [];
  const worst = timeline.reduce((most, step) => (harm(step) > harm(most) ? step : most));
  return [
    `${locate(scenario, worst)}: this scenario may keep a majority of "${name}" from its work: its operator must say "may-harm-majority: true"`,
  ];
}
