import { ProtocolValue } from './parameter-values.ts';
import { type Controlled, everyCapability, type Factor, type PolicyRule } from './policy-rule.ts';

/** A rule as HCL that can be pasted into a policy. */
export function ruleText(rule: PolicyRule): string {
  const { controlled, partial } = rule;
  const lines = [`  capabilities = ${literal(everyCapability(rule))}`];
  if (partial !== undefined && partial.fields.length > 0)
    lines.push(`  readable_fields = ${literal(partial.fields)}`);
  for (const { text } of partial?.filters ?? [])
    lines.push(`  list_scan_response_keys_filter_path = ${literal(text)}`);
  if (controlled !== undefined) lines.push(...controlText(controlled));
  if (rule.requiredParameters !== undefined && rule.requiredParameters.length > 0) {
    lines.push(`  required_parameters = ${literal(rule.requiredParameters)}`);
  }
  for (const [name, values] of [
    ['allowed_parameters', rule.allowedParameters],
    ['denied_parameters', rule.deniedParameters],
  ] as const) {
    const entries = Object.entries(values ?? {});
    if (entries.length === 0) continue;
    const inside = entries.map(([key, list]) => `    ${JSON.stringify(key)} = ${literal(list)}`);
    lines.push(`  ${name} = {`, ...inside, '  }');
  }
  const { minMs = 0, maxMs = 0 } = rule.wrapping ?? {};
  if (minMs > 0) lines.push(`  min_wrapping_ttl = "${minMs}ms"`);
  if (maxMs > 0) lines.push(`  max_wrapping_ttl = "${maxMs}ms"`);
  return `path ${JSON.stringify(rule.path)} {\n${lines.join('\n')}\n}\n`;
}

function controlText({ ttlMs, needsReason, factors }: Controlled): readonly string[] {
  return [
    '  control_group = {',
    ...(ttlMs === 0 ? [] : [`    ttl = "${ttlMs}ms"`]),
    ...(needsReason === true ? ['    reason_required = true'] : []),
    ...factors.flatMap(factorText),
    '  }',
  ];
}

function factorText(factor: Factor): readonly string[] {
  const { name, capabilities, groupNames, groupIds, approvals, ttlMs } = factor;
  return [
    `    factor ${JSON.stringify(name)} {`,
    ...(capabilities === undefined
      ? []
      : [`      controlled_capabilities = ${literal(capabilities)}`]),
    '      identity {',
    ...(groupNames.length === 0 ? [] : [`        group_names = ${literal(groupNames)}`]),
    ...(groupIds.length === 0 ? [] : [`        group_ids = ${literal(groupIds)}`]),
    `        approvals = ${approvals}`,
    ...(ttlMs === undefined ? [] : [`        ttl = "${ttlMs}ms"`]),
    '      }',
    '    }',
  ];
}

function literal(value: unknown): string {
  if (value instanceof ProtocolValue) return literal(value.text);
  if (Array.isArray(value)) return `[${value.map(literal).join(', ')}]`;
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  const items = Object.entries(value).map(
    ([key, item]) => `${JSON.stringify(key)} = ${literal(item)}`,
  );
  return `{ ${items.join(', ')} }`;
}
