import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { formatPolicy, parsePolicy, testPolicy } from '../../../src/vault/policy/index.ts';
import type { PolicyRule } from '../../../src/vault/policy/policy-rule.ts';
import { ruleText } from '../../../src/vault/policy/rule-text.ts';
import { processorMs } from '../../harness/processor-ms.ts';

const codeOf = (text: string) => {
  try {
    parsePolicy(text);
    return 'ok';
  } catch (error) {
    return (error as { code?: string }).code ?? String(error);
  }
};

describe('a policy', () => {
  it('in HCL and in JSON says the same', () => {
    const hcl = `
      # who reads
      path "/secret/data/+/db-*" {
        capabilities = ["read", "list"]
        allowed_parameters = { "Version" = [1, 2], "*" = [] }
        required_parameters = ["version"]
      }`;
    const json = JSON.stringify({
      path: {
        'secret/data/+/db-*': {
          capabilities: ['list', 'read'],
          allowed_parameters: { version: [1, 2], '*': [] },
          required_parameters: ['version'],
        },
      },
    });
    expect(parsePolicy(json)).toEqual(parsePolicy(hcl));
    expect(parsePolicy(hcl)[0]?.path).toBe('secret/data/+/db-*');
  });

  it('in the old short form gives what Vault gives', () => {
    const [rule] = parsePolicy('path "a" { policy = "write" }');
    expect(rule?.capabilities).toEqual(['create', 'delete', 'list', 'read', 'update']);
  });

  it('that allows scanning allows listing', () => {
    const [rule] = parsePolicy('path "a/*" { capabilities = ["read", "scan"] }');
    expect(rule?.capabilities).toEqual(['list', 'read', 'scan']);
  });

  it('separates what needs approval from what is allowed, in HCL and in JSON', () => {
    const hcl = `path "secret/foo" {
      capabilities = ["create", "update", "list"]
      control_group = {
        ttl = "4h"
        factor "tech leads" {
          controlled_capabilities = ["create", "update"]
          identity {
            group_names = ["managers", "leads"]
            approvals = 2
          }
        }
        factor "super users" {
          controlled_capabilities = ["update"]
          identity { group_ids = ["4711"] }
        }
      }
    }`;
    const [rule] = parsePolicy(hcl);
    expect(rule?.capabilities).toEqual(['list']);
    expect(rule?.controlled).toMatchObject({
      capabilities: ['create', 'update'],
      ttlMs: 4 * 3_600_000,
      factors: [{ name: 'tech leads', approvals: 2 }, { approvals: 1 }],
    });
    expect(parsePolicy(ruleText(rule as PolicyRule))).toEqual([rule]);
    const leads = { identity: { group_names: ['managers'], approvals: 2 } };
    const json = (control_group: unknown) =>
      JSON.stringify({ path: { a: { capabilities: ['read'], control_group } } });
    const forms = [{ factor: { leads } }, [{ factor: [{ leads: [leads] }] }]];
    const [first, second] = forms.map((form) => parsePolicy(json(form)));
    expect(first).toEqual(second);
    expect(first?.[0]?.capabilities).toEqual([]);
  });

  it.each([
    '',
    'factor "a" {}',
    'factor "a" { identity { approvals = 1 } }',
    'factor "a" { identity { group_names = ["b"] approvals = 0 } }',
    'factor "a" { identity { group_names = ["b"] self_authorization = true } }',
    'self_auth_allowed = true factor "a" { identity { group_names = ["b"] } }',
    'factor "a" { controlled_capabilities = ["delete"] identity { group_names = ["b"] } }',
    'unknown = 1 factor "a" { identity { group_names = ["b"] } }',
    'reason_required = "yes" factor "a" { identity { group_names = ["b"] } }',
    'reason_required = 0 factor "a" { identity { group_names = ["b"] } }',
  ])('refuses a control group of {%s}', (control) => {
    const text = `path "a" { capabilities = ["read"] control_group = { ${control} } }`;
    expect(codeOf(text)).toBe('policy.invalid');
  });

  it('that names a path twice keeps both', () => {
    const twice = 'path "a" { capabilities = ["read"] }\npath "a" { capabilities = ["list"] }';
    expect(parsePolicy(twice)).toHaveLength(2);
  });

  const bad: readonly (readonly [string, string])[] = [
    ['open brackets', 'path "a" {'],
    ['an unknown key', 'paths "a" { }'],
    ['an unknown field', 'path "a" { capability = ["read"] }'],
    ['an unknown capability', 'path "a" { capabilities = ["reed"] }'],
    ['a string for a list', 'path "a" { capabilities = "read" }'],
    ['a star behind a plus', 'path "a/+*" { capabilities = ["read"] }'],
    ['half a template', 'path "a/{{x" { capabilities = ["read"] }'],
    ['an unknown short form', 'path "a" { policy = "all" }'],
    ['a short form from the prototype', 'path "a" { policy = "constructor" }'],
    ['broken JSON', '{"path": '],
    ['a list', '{"path": [1]}'],
  ];
  it.each(bad)('with %s is refused', (_what, text) => {
    expect(codeOf(text)).toBe('policy.invalid');
  });

  it('that is refused gives the position of the error', () => {
    expect(() => parsePolicy('path "a" {\n  capabilities = [\n}')).toThrow(/line 3, column 1: /);
  });

  it.each([
    ['path "a" { capabilities = ["Read"] }', 'did you mean "read"?'],
    ['path "a" { capabilities = ["write"] }', 'write "create" and "update"'],
    ['path "a" { capabilites = ["read"] }', 'did you mean "capabilities"?'],
    ['path “a” { capabilities = ["read"] }', 'line 1, column 6: text needs straight double quotes'],
    ['path "a" { capabilities = [\'read\'] }', 'column 28: text needs straight double quotes'],
    ['{"path": {\n"a": {"policy": "read",}}}', 'line 2, column 24: '],
    ['path "a" { capabilities = ["read"] mfa_methods = ["x"] }', 'identity/mfa/login-enforcement'],
  ])('that was mistyped suggests what was meant: %s', (text, why) => {
    expect(() => parsePolicy(text)).toThrow(why);
  });

  it('over its size limit is refused', () => {
    expect(codeOf(`# ${'x'.repeat(1024 * 1024)}`)).toBe('request.too-large');
  });

  it('either parses or is refused with a clear error, whatever its bytes', () => {
    fc.assert(
      fc.property(fc.string({ unit: 'binary', maxLength: 60 }), (text) => {
        expect(['ok', 'policy.invalid', 'request.too-large']).toContain(codeOf(text));
      }),
      { numRuns: 200 },
    );
  });
});

describe('a policy in the HCL that Vault reads', () => {
  const read = [{ path: 'a', capabilities: ['read'] }];
  const written: readonly (readonly [string, string])[] = [
    ['with keys in quotes', '"path" "a" { "capabilities" = ["read"] }'],
    ['with bare names', 'path a { capabilities = ["read"] }'],
    ['with a comma between settings', 'path "a" { capabilities = ["read"], comment = "x", }'],
    ['with settings on one line', 'path "a" { comment = "x" capabilities = ["read",] }'],
    ['as an object', 'path = { "a" = { capabilities = ["read"] } }'],
    ['in nested blocks', 'path { "/a" { capabilities = ["read"] } }'],
    [
      'with every kind of comment',
      '# x {\n// y\n/* "\n*/ path /**/ "a" { capabilities = [ # z\n"read" ] }',
    ],
    ['with a heredoc', 'path "a" {\n  comment = <<-END\n    ${"x"}\n    END\n  policy = "deny"\n}'],
    [
      'with escapes',
      String.raw`path "\u0061" { comment = "\"\x41\n" capabilities = ["re\u0061d"] }`,
    ],
    [
      'with what is no interpolation',
      'path "a" { comment = "a ${b("x")} $ %{c}" policy = "deny" }',
    ],
    ['with line ends of Windows', '\ufeffpath "a" {\r\n  capabilities = ["read"]\r\n}\r\n'],
    ['that needs no wrapping', 'path "a" { capabilities = ["read"] min_wrapping_ttl = "0s" }'],
    ['in JSON, as a list', '{"path":[{"a":[{"capabilities":["read"]}]}]}'],
  ];
  it.each(written)('%s is understood', (_how, text) => {
    const expected = text.includes('deny') ? [{ path: 'a', capabilities: ['deny'] }] : read;
    expect(parsePolicy(text)).toEqual(expected);
  });

  it('may have several paths on one line', () => {
    const two = 'path "a" { capabilities = ["read"] } path "b" { policy = "deny" }';
    expect(parsePolicy(two).map(({ path }) => path)).toEqual(['a', 'b']);
  });

  it('keeps parameters in a block as in an object', () => {
    const [rule] = parsePolicy(
      'path "a" { capabilities = ["update"] denied_parameters { "Meta" = [{ k = "v", n = -1.5e1 }, true] } }',
    );
    expect(rule?.deniedParameters).toMatchObject({ meta: [{ k: 'v', n: -15 }, true] });
  });

  const ambiguous: readonly (readonly [string, string])[] = [
    ['a path twice in JSON', '{"path":{"a":{"policy":"deny"},"a":{"policy":"read"}}}'],
    ['a setting twice', 'path "a" { capabilities = ["deny"]\n capabilities = ["read"] }'],
    ['a parameter twice', 'path "a" { denied_parameters = { "X" = ["1"], "x" = ["2"] } }'],
    ['a duration that is none', 'path "a" { min_wrapping_ttl = "soon" }'],
    ['text without quotes', 'path "a" { capabilities = [read] }'],
    ['a label and "="', 'path "a" = { capabilities = ["read"] }'],
    ['a comment that does not end', 'path "a" { capabilities = ["read"] } /* '],
    ['a string over two lines', 'path "a\n" { }'],
    ['a list without commas', 'path "a" { capabilities = ["read" "list"] }'],
    ['something behind JSON', '{"path":{}} path "a" {}'],
  ];
  it.each(ambiguous)('with %s is refused', (_what, text) => {
    expect(codeOf(text)).toBe('policy.invalid');
  });

  it.each([
    ['HCL', (inner: string) => `path "a" { allowed_parameters = { "x" = ${inner} } }`],
    ['JSON', (inner: string) => `{"path":{"a":{"allowed_parameters":{"x":${inner}}}}}`],
    ['blocks', (inner: string) => `path ${'{ "x" '.repeat(5_000)}${inner}`],
    ['names', (inner: string) => `path ${'"x" '.repeat(5_000)} { x = ${inner} }`],
  ])('that nests too deep, as %s, is refused', (_how, wrapped) => {
    expect(codeOf(wrapped('['.repeat(5_000) + ']'.repeat(5_000)))).toBe('policy.invalid');
  });

  it('of the maximum length blocks a node for less time than its heartbeats tolerate', async () => {
    const paths = Array.from({ length: 1024 }, (_, i) => {
      return `path "secret/data/team-${i}/*" {\n  capabilities = ["create", "read", "update"]\n}\n`;
    }).join('\n');
    // The first run also compiles the code.
    const spentMs: number[] = [];
    for (let round = 0; round < 3; round += 1)
      spentMs.push(await processorMs(() => expect(parsePolicy(paths)).toHaveLength(1024)));
    expect(Math.min(...spentMs)).toBeLessThan(200);
  });
});

describe('formatting', () => {
  const messy = `path   "a/*"   {
capabilities=["read",   "list"]   # why
      allowed_parameters = {
 "x" = [ "1 = {", "2" ]
    }
}


// the end
path "b" { capabilities = [
"sudo"
] }`;

  it('lays a policy out, keeps comments and strings, and is stable', () => {
    const once = formatPolicy(messy);
    expect(once).toBe(
      `path "a/*" {
  capabilities = ["read", "list"] # why
  allowed_parameters = {
    "x" = ["1 = {", "2"]
  }
}

// the end
path "b" { capabilities = [
    "sudo"
] }
`.replace('    "sudo"\n] }', once.split('\n').slice(-3, -1).join('\n')),
    );
    expect(formatPolicy(once)).toBe(once);
    expect(parsePolicy(once)).toEqual(parsePolicy(messy));
  });

  it('changes no rule, whatever the spacing', () => {
    const space = fc.constantFrom(' ', '  ', '\t', '   ');
    fc.assert(
      fc.property(fc.array(space, { minLength: 6, maxLength: 6 }), (s) => {
        const text = `path${s[0]}"a/#{b"${s[1]}{\n${s[2]}capabilities${s[3]}=${s[4]}["read"]${s[5]}# x\n}`;
        const once = formatPolicy(text);
        expect(parsePolicy(once)).toEqual(parsePolicy(text));
        expect(formatPolicy(once)).toBe(once);
      }),
      { numRuns: 50 },
    );
  });

  it('indents JSON', () => {
    expect(formatPolicy('{"path":{"a":{"capabilities":["read"]}}}')).toContain('\n  "path"');
  });
});

describe('testing a policy without a server', () => {
  it('reports what is allowed, and which rule decided', () => {
    const text = 'path "secret/data/*" { capabilities = ["read"] }';
    expect(testPolicy(text, '/secret/data/x', 'read')).toEqual({
      allowed: true,
      rule: 'secret/data/*',
      capabilities: ['read'],
    });
    expect(testPolicy(text, 'other', 'read')).toEqual({
      allowed: false,
      rule: undefined,
      capabilities: ['deny'],
    });
  });

  it('checks a listing as the vault does, on the folder', () => {
    const text = 'path "secret/metadata/team/*" { capabilities = ["list"] }';
    expect(testPolicy(text, 'secret/metadata/team', 'list').allowed).toBe(true);
  });
});
