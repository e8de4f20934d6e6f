import { StrongroomError } from '../../lib/index.ts';
import type { Capability, PolicyVerdict } from '../../vault/index.ts';
import { usageError } from '../errors/usage.ts';
import { capabilities } from '../show-policy/capabilities.ts';
import { policyRules, policyWarningsOf } from '../show-policy/show-policy.ts';
import type { Expectation } from './read-expectations.ts';

const known: ReadonlySet<string> = new Set(capabilities);

/** An expectation that the policies do not meet. */
export interface Miss {
  readonly expectation: Expectation;
  readonly verdict: PolicyVerdict;
  /** The path as policies write it. */
  readonly path: string;
  readonly capability: string;
}

export interface Checked {
  readonly misses: readonly Miss[];
  /** Explanations of the expectations that any policy meets, because no request uses their path. */
  readonly pointless: readonly string[];
}

/**
 * Checks the policies against expectations.
 * @param textOf returns the text of a policy by its name.
 * @param mounts the type of the engine at each mount.
 * @throws StrongroomError `cli.usage`, `policy.invalid`
 */
export async function checkExpectations(
  expected: readonly Expectation[],
  textOf: (name: string) => string,
  mounts: ReadonlyMap<string, string>,
): Promise<Checked> {
  const { testPolicy } = await import('../../vault/index.ts');
  const { testedRequest } = await import('../../server/index.ts');
  const warningsOf = await policyWarningsOf(mounts);
  const misses: Miss[] = [];
  const pointless: string[] = [];
  for (const expectation of expected) {
    const { file, line, what, on } = expectation;
    if (known.has(what)) {
      const [why] = /\*|(?:^|\/)\+(?:\/|$)/.test(on)
        ? [`path ${JSON.stringify(on)} is taken literally here: "*" and "+" are not wildcards`]
        : warningsOf([{ path: on.replace(/^\//, ''), capabilities: [what as Capability] }]);
      if (why !== undefined) pointless.push(`${file}:${line} proves nothing: ${why}`);
    }
    const policies = new Map(expectation.as.map((name) => [name, textOf(name)]));
    for (const { path, capability, sudo } of await permissionsOf(expectation)) {
      const request = testedRequest(what, path, expectation.with, mounts);
      const verdict = testPolicy(policies, path, capability, { sudo, mounts, ...request });
      if (verdict.allowed === expectation.isAllowed) continue;
      misses.push({ expectation, verdict, path, capability });
      break;
    }
  }
  return { misses, pointless };
}

interface Permission {
  readonly path: string;
  readonly capability: Capability;
  readonly sudo: boolean;
}

/**
 * Returns the permissions to check. A capability is checked at the given path, an operation at the path that it uses
 * for a secret.
 */
async function permissionsOf(expectation: Expectation): Promise<readonly Permission[]> {
  const { what, on } = expectation;
  if (known.has(what)) return [{ path: on, capability: what as Capability, sudo: false }];
  if (!what.includes('.')) {
    throw usage(
      expectation,
      `"${what}" is neither a capability (${capabilities.join(', ')}) nor an operation such as kv.get`,
    );
  }
  const policyRuleFor = await policyRules();
  const bare = on.replace(/^\//, '');
  const [mount = '', ...inside] = bare.split('/');
  // A KV path may contain "data/" or "metadata/" as in policies, so that capabilities and operations can share it.
  if (what.startsWith('kv.') && /^(?:meta)?data$/.test(inside[0] ?? '')) inside.shift();
  const secret = { mount, path: inside.join('/') };
  const rule = policyRuleFor(what, { ...secret, name: bare, ...expectation.with });
  if (rule === undefined) throw usage(expectation, `${what} needs no policy`);
  const required = rule.capabilities.filter(
    (capability) => capability !== 'sudo',
  ) as readonly Capability[];
  const sudo = rule.capabilities.includes('sudo');
  return required.map((capability) => ({ path: rule.path, capability, sudo }));
}

function usage({ file, line }: Expectation, why: string): StrongroomError {
  return usageError(`Cannot check the expectation in ${file}, line ${line}: ${why}`);
}
