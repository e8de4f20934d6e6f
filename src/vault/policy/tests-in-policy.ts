import { allowable, type Capability } from './policy-rule.ts';

/** A test in a comment of a policy, such as "test: allow read on secret/data/team/db". */
export interface PolicyTest {
  /** The line number, counted from 1. */
  readonly line: number;
  readonly text: string;
  readonly isAllowed: boolean;
  readonly capability: Capability;
  readonly path: string;
}

/** A comment that begins like a test, but isn't one. */
export interface BrokenTest extends Pick<PolicyTest, 'line' | 'text'> {
  readonly problem: string;
}

const COMMENT = /^\s*(?:#|\/\/)\s*test:\s*(?!\s)(.*)$/;
const TEST = /^(allow|deny)\s+([a-z]+)\s+on\s+\/?(\S.*)$/;

/** Finds the tests of a policy in its own text, so that they are stored, copied and reviewed with it. */
export function testsInPolicy(policy: string): readonly (PolicyTest | BrokenTest)[] {
  if (!policy.includes('test:')) return [];
  return policy.split('\n').flatMap((line, at): readonly (PolicyTest | BrokenTest)[] => {
    const [, text] = COMMENT.exec(line.trimEnd()) ?? [];
    if (text === undefined) return [];
    const [, verdict, word, path] = TEST.exec(text) ?? [];
    const capability = allowable.find((known) => known === word);
    const shared = { line: at + 1, text };
    if (path === undefined)
      return [{ ...shared, problem: 'write "allow" or "deny", a capability, "on" and a path' }];
    if (capability === undefined)
      return [{ ...shared, problem: `"${word}" is not a capability: ${allowable.join(', ')}` }];
    return [{ ...shared, isAllowed: verdict === 'allow', capability, path }];
  });
}
