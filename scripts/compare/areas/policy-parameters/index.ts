/** Allowed, denied and required parameters, in several policies, for secrets and for requests with declared fields. */
import fc from 'fast-check';
import { defineArea, type Side } from '../../search/index.ts';
import { type Body, type Case, deliberate } from './deliberate.ts';

const value = fc.constantFrom<unknown>(
  'a',
  'ab',
  'A',
  'b',
  'a,b',
  '',
  1,
  '1',
  true,
  ['a'],
  ['a', 'b'],
  [],
);
const secrets = fc.dictionary(fc.constantFrom('user', 'env', 'ENV', 'data'), value, {
  minKeys: 1,
  maxKeys: 3,
});
const versioned = fc.record(
  {
    data: fc.constantFrom({ user: 'a' }, { env: 'b' }),
    options: fc.constantFrom({}, { cas: 0 }, { cas: 9 }),
  },
  { requiredKeys: ['data'] },
);
const names = fc.constantFrom<unknown>(['a'], ['ab'], ['a', 'b'], ['b', 'ab'], 'a', 'a,b');

export const area = defineArea<Case>({
  async start({ ours, vault, fields }) {
    for (const side of [ours, vault]) {
      await side.mount('kv');
      await side.mount('kv-v2');
      await side.mount('transit');
      await side.mount('pki');
    }
    const routes = {
      'kv-shared/*': secrets,
      'cubbyhole/*': secrets,
      'kv-v2-shared/data/*': versioned,
      'kv-v2-shared/metadata/*': await fields('kv', 'metadata/{path}'),
      'auth/token/roles/*': await fields('auth/token', 'roles/{name}', {
        values: { allowed_policies: names },
      }),
      'pki-shared/roles/*': await fields('pki', 'roles/{name}', {
        values: { allowed_domains: names },
      }),
      'transit-shared/keys/*/config': await fields('transit', 'keys/{name}/config'),
      'identity/entity/name/*': await fields('identity', 'entity/name/{name}', {
        values: { policies: names },
      }),
    };
    const cases = fc.oneof(
      ...Object.entries(routes).map(([path, bodies]) => casesAt(path, bodies)),
    );
    return { cases, play };
  },
  deliberate,
});

/** The rules and the requests take their fields from the same few bodies, so that they meet. */
function casesAt(path: string, bodies: fc.Arbitrary<Body>): fc.Arbitrary<Case> {
  return fc.array(bodies, { minLength: 3, maxLength: 5 }).chain((some) => {
    const members = some.flatMap((body) => Object.entries(body));
    const name = fc.constantFrom('other', ...members.map(([field]) => field.toLowerCase()));
    const member = fc.constantFrom<readonly [string, unknown]>(['other', 'a'], ...members);
    const listed = member.chain(([field, sent]) =>
      fc.constantFrom(...patternsFor(sent)).map((patterns) => [field, patterns] as const),
    );
    const values = (maxLength: number) =>
      fc
        .uniqueArray(
          fc.oneof(
            { arbitrary: listed, weight: 9 },
            { arbitrary: fc.constant(['*', []] as const), weight: 1 },
          ),
          {
            minLength: 1,
            maxLength,
            selector: ([field]) => field.toLowerCase(),
          },
        )
        .map((entries) => Object.fromEntries(entries));
    const limits = fc.oneof(
      fc.record({ allowed_parameters: values(8) }),
      fc.record({ denied_parameters: values(2) }),
      fc.record({ required_parameters: fc.array(name, { minLength: 1, maxLength: 1 }) }),
      fc.record({ allowed_parameters: values(8), denied_parameters: values(2) }),
      fc.constant({}),
    );
    const body = fc
      .subarray(members, { maxLength: Math.min(3, members.length) })
      .map((entries) => Object.fromEntries(entries));
    return fc.record({
      path: fc.constant(path),
      limits: fc.array(limits, { minLength: 1, maxLength: 3 }),
      bodies: fc.array(body, { minLength: 1, maxLength: 25, size: 'max' }),
    });
  });
}

function patternsFor(sent: unknown): readonly (readonly unknown[])[] {
  if (Array.isArray(sent)) return [[], [sent], sent, ['a*']];
  if (typeof sent === 'object') return [[]];
  const globs =
    typeof sent === 'string' && /^[a-z]/i.test(sent)
      ? [[`${sent.charAt(0)}*`], [`*${sent.slice(-1)}`]]
      : [];
  return [[], [sent], [sent], ...globs];
}

async function play({ path, limits, bodies }: Case, side: Side): Promise<void> {
  const own = path.replace('*', side.id);
  const policies: string[] = [];
  for (const [at, one] of limits.entries()) {
    const lines = Object.entries(one).map(([key, rule]) => `${key} = ${hcl(rule)}`);
    // The comment makes `data` a field of a KV 1 secret, as in Vault.
    const text = `# parameters: 0.2.1\npath "${own}" {\ncapabilities = ["create", "update"]\n${lines.join('\n')}\n}`;
    policies.push(await side.policy(`limits${at}`, text));
  }
  if (own.startsWith('transit')) await side.must('POST', own.replace('/config', ''));
  const token = (await side.must('POST', 'auth/token/create', { policies })).auth.client_token;
  for (const body of bodies) {
    const { status, message } = await side.send('POST', own, body, { token });
    side.verdict('write', status !== 403, message, { isProbe: true, about: { body, status } });
  }
}

const hcl = (rule: unknown): string => JSON.stringify(rule).replaceAll('":', '" = ');
