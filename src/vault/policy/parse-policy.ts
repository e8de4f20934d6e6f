import {
  type HclBlock,
  HclError,
  type HclValue,
  isBlock,
  parseHclInSteps,
} from '../../formats/hcl/index.ts';
import { atOnce, mapInSteps, type Steps, StrongroomError } from '../../lib/index.ts';
import { controlGroupOf } from './control-group.ts';
import {
  block,
  capabilitiesOf,
  durationOf,
  invalid,
  isList,
  listed,
  lower,
  onlyOnce,
  printable,
  strings,
  suggestion,
} from './hcl-values.ts';
import { partialRightsOf } from './parse-partial.ts';
import type {
  Capability,
  Controlled,
  ParameterRules,
  PartialRights,
  PolicyRule,
} from './policy-rule.ts';
import { declaredRelease, hasLimits } from './rule-limits.ts';

/** As in Vault's integrated storage. */
export const POLICY_BYTES_MAX = 1024 * 1024;
export const POLICY_PATHS_MAX = 16_384;
const PARAMETERS_MAX = 256;

/** The capabilities of the short form `policy = "read"` in Vault's first policies. */
const LEGACY: Readonly<Record<string, readonly Capability[]>> = {
  deny: ['deny'],
  read: ['read', 'list'],
  write: ['create', 'read', 'update', 'delete', 'list'],
  sudo: ['create', 'read', 'update', 'delete', 'list', 'sudo'],
};

/**
 * Parses a policy in HCL or JSON. The result is stored next to the text, so that requests don't wait for the parser.
 * @throws StrongroomError `policy.invalid` with the position; `request.too-large`.
 */
export function parsePolicy(text: string): readonly PolicyRule[] {
  return atOnce(parsePolicyInSteps(text));
}

export function* parsePolicyInSteps(text: string): Steps<readonly PolicyRule[]> {
  if (Buffer.byteLength(text) > POLICY_BYTES_MAX) {
    throw new StrongroomError(
      'request.too-large',
      `Cannot read the policy: it is over ${POLICY_BYTES_MAX} bytes`,
    );
  }
  const rules: PolicyRule[] = [];
  for (const { key, value } of (yield* read(text)).items) {
    if (key === 'name') continue;
    if (key !== 'path')
      throw invalid(
        `"${printable(key)}" is not known here, only "path" is: path "secret/data/app/*" { ... }`,
      );
    for (const paths of listed(value)) {
      for (const { key: path, value: bodies } of block(paths, '"path"').items) {
        for (const body of listed(bodies)) {
          rules.push(ruleOf(path, body));
          yield;
        }
      }
    }
  }
  if (rules.length > POLICY_PATHS_MAX) throw invalid(`it has over ${POLICY_PATHS_MAX} paths`);
  const release = declaredRelease(text);
  if (release === undefined) return rules;
  return yield* mapInSteps(rules, (rule) => (hasLimits(rule) ? { ...rule, release } : rule));
}

function* read(text: string): Steps<HclBlock> {
  try {
    return yield* parseHclInSteps(text);
  } catch (error) {
    if (error instanceof HclError) throw invalid(error.message);
    throw error;
  }
}

function ruleOf(rawPath: string, body: HclValue): PolicyRule {
  const path = rawPath.replace(/^\//, '');
  const where = `path "${printable(path)}"`;
  if (path.includes('+*')) throw invalid(`${where}: "+*" is not allowed`);
  const templated = checkTemplates(path, where);
  const capabilities = new Set<Capability>();
  const wrapping = { minMs: 0, maxMs: 0 };
  const parameters: {
    allowedParameters?: ParameterRules;
    deniedParameters?: ParameterRules;
    requiredParameters?: readonly string[];
  } = {};
  let control: HclValue | undefined;
  const settings = onlyOnce(block(body, where), where);
  for (const [key, value] of settings) {
    switch (key) {
      case 'capabilities':
        for (const capability of capabilitiesOf(value, `${where}: capabilities`))
          capabilities.add(capability);
        break;
      case 'policy':
        for (const capability of legacyOf(value, where)) capabilities.add(capability);
        break;
      case 'allowed_parameters':
        parameters.allowedParameters = parameterRules(value, `${where}: ${key}`);
        break;
      case 'denied_parameters':
        parameters.deniedParameters = parameterRules(value, `${where}: ${key}`);
        break;
      case 'required_parameters':
        parameters.requiredParameters = strings(value, `${where}: ${key}`).map(lower);
        break;
      case 'min_wrapping_ttl':
        wrapping.minMs = durationOf(value, `${where}: ${key}`);
        break;
      case 'max_wrapping_ttl':
        wrapping.maxMs = durationOf(value, `${where}: ${key}`);
        break;
      case 'control_group':
        control = value;
        break;
      case 'readable_fields':
      case 'list_scan_response_keys_filter_path':
      case 'subscribe_event_types':
      case 'comment':
        break;
      default:
        throw invalid(`${where}: "${printable(key)}" ${unknownKey(key)}`);
    }
  }
  const { minMs, maxMs } = wrapping;
  if (maxMs > 0 && minMs > maxMs)
    throw invalid(`${where}: max_wrapping_ttl cannot be less than min_wrapping_ttl`);
  const controlled =
    control === undefined
      ? undefined
      : controlGroupOf(control, `${where}: control_group`, capabilities);
  return {
    path,
    ...rightsOf(capabilities, controlled, partialRightsOf(settings, where, capabilities)),
    ...parameters,
    ...(minMs + maxMs === 0 ? {} : { wrappedOnly: true, wrapping }),
    ...(templated ? { templated } : {}),
  };
}

/** Stores each capability in one place: with those that show a part, those that need approval, or the others. */
function rightsOf(
  all: ReadonlySet<Capability>,
  controlled: Controlled | undefined,
  partial: PartialRights | undefined,
): Pick<PolicyRule, 'capabilities' | 'controlled' | 'partial'> {
  // `deny` overrides everything else.
  if (all.has('deny')) return { capabilities: ['deny'] };
  const whole = [...all].filter((one) => partial?.capabilities.includes(one) !== true).sort();
  const waiting = whole.filter((one) => controlled?.capabilities.includes(one));
  return {
    capabilities: whole.filter((one) => !waiting.includes(one)),
    ...(controlled === undefined ? {} : { controlled: { ...controlled, capabilities: waiting } }),
    ...(partial === undefined ? {} : { partial }),
  };
}

const KEYS = [
  'capabilities',
  'policy',
  'allowed_parameters',
  'denied_parameters',
  'required_parameters',
  'min_wrapping_ttl',
  'max_wrapping_ttl',
  'control_group',
  'readable_fields',
  'list_scan_response_keys_filter_path',
  'comment',
];

/** Settings of Vault and OpenBao that aren't supported. If they were ignored, a rule would allow more than it says. */
const UNSUPPORTED_SETTINGS: Readonly<Record<string, string>> = {
  mfa_methods:
    'is not supported: require a second factor at the login, with identity/mfa/login-enforcement',
  expiration: 'is not supported: give tokens a TTL, or grant temporary access by approval',
  pagination_limit: 'is not supported: responses are limited for everybody',
};

function unknownKey(key: string): string {
  const hint = Object.hasOwn(UNSUPPORTED_SETTINGS, key) ? UNSUPPORTED_SETTINGS[key] : undefined;
  return hint ?? `is not known, ${suggestion(key, KEYS) ?? `these are: ${KEYS.join(', ')}`}`;
}

function legacyOf(value: HclValue, where: string): readonly Capability[] {
  const found =
    typeof value === 'string' && Object.hasOwn(LEGACY, value) ? LEGACY[value] : undefined;
  if (found === undefined) throw invalid(`${where}: "policy" must be deny, read, write or sudo`);
  return found;
}

function parameterRules(value: HclValue, where: string): ParameterRules {
  const rules: Record<string, readonly unknown[]> = Object.create(null) as Record<string, []>;
  for (const part of listed(value)) {
    for (const { key, value: values } of block(part, where).items) {
      const name = lower(key);
      if (!isList(values)) throw invalid(`${where}: each parameter needs a list of values`);
      if (rules[name] !== undefined) throw invalid(`${where}: a parameter is given twice`);
      rules[name] = values.map(plain);
    }
  }
  if (Object.keys(rules).length > PARAMETERS_MAX) {
    throw invalid(`${where}: over ${PARAMETERS_MAX} parameters`);
  }
  return rules;
}

/** Validates the templates in a rule's path. @returns whether the path contains templates. */
function checkTemplates(path: string, where: string): boolean {
  const rest = path.replace(/\{\{[^{}]*\}\}/g, '');
  if (rest.includes('{{') || rest.includes('}}')) {
    throw invalid(`${where}: "{{" and "}}" do not pair`);
  }
  return rest !== path;
}

/** Converts a value to plain JSON, to compare it with the values in requests. */
function plain(value: HclValue): unknown {
  if (isList(value)) return value.map(plain);
  if (!isBlock(value)) return value;
  return Object.fromEntries(value.items.map((item) => [item.key, plain(item.value)]));
}
