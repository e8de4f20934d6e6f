/** Response wrapping: what is wrapped, for how long, and who can look at it, unwrap it and wrap it again, how often. */
import fc from 'fast-check';
import { defineArea, marked, type Reply, type Side, seconds } from '../search/index.ts';

const SECRET = { password: marked('wrapped'), count: 1, nested: { list: ['é', null, 1.5] } };
/** The requests whose responses are wrapped. `kv` and `approle` are shared mounts. */
const SOURCES = {
  secret: ['GET', 'kv-shared/a'],
  missing: ['GET', 'kv-shared/none'],
  list: ['LIST', 'kv-shared'],
  write: ['POST', 'kv-shared/b', SECRET],
  forbidden: ['GET', 'sys/mounts'],
  data: ['POST', 'sys/wrapping/wrap', SECRET],
  nothing: ['POST', 'sys/wrapping/wrap', {}],
  token: ['POST', 'auth/token/create', { policies: ['default'], ttl: '2h' }],
  batchToken: ['POST', 'auth/token/create', { policies: ['default'], ttl: '2h', type: 'batch' }],
  secretId: ['POST', 'auth/approle-shared/role/r/secret-id', {}],
  login: ['POST', 'auth/approle-shared/login', { role_id: 'r', secret_id: marked('secretid') }],
} as const;
const USES = ['unwrap', 'lookup', 'rewrap', 'cubbyhole', 'other path', 'revoke accessor'] as const;
const CALLERS = ['itself', 'itself twice', 'user', 'root', 'nobody', 'invalid'] as const;
const TTLS = ['5m', '600', '1h', '1h30m', '0.5h', '2d', '800h', '0', '', '-5', 'soon'];

interface Case {
  readonly source: keyof typeof SOURCES;
  readonly ttl: string;
  readonly format: string;
  /** Of the caller's policy. */
  readonly limits: { readonly min_wrapping_ttl?: string; readonly max_wrapping_ttl?: string };
  readonly uses: readonly Use[];
}

interface Use {
  readonly use: (typeof USES)[number];
  readonly caller: (typeof CALLERS)[number];
  /** The token of the first wrapping, although it may have been wrapped again. */
  readonly isFirst: boolean;
}

const limit = fc.constantFrom('10m', '1h', '0');
const cases: fc.Arbitrary<Case> = fc.record({
  source: fc.constantFrom(...(Object.keys(SOURCES) as Case['source'][])),
  ttl: fc.constantFrom(...TTLS),
  format: fc.constantFrom('', '', 'jwt'),
  limits: fc.oneof(
    { withCrossShrink: true },
    fc.constant({}),
    fc.record({ min_wrapping_ttl: limit, max_wrapping_ttl: limit }, { requiredKeys: [] }),
  ),
  uses: fc.array(
    fc.record({
      use: fc.constantFrom(...USES),
      caller: fc.constantFrom(...CALLERS),
      isFirst: fc.boolean(),
    }),
    { maxLength: 6 },
  ),
});

export const area = defineArea<Case>({
  async start({ ours, vault }) {
    for (const side of [ours, vault]) {
      await side.must('POST', `${await side.mount('kv')}/a`, SECRET);
      await side.must('POST', 'kv-shared/b', SECRET);
      const role = `${(await side.auth('approle')).path}/role/r`;
      await side.must('POST', role, { role_id: 'r', token_ttl: '2h' });
      await side.must('POST', `${role}/custom-secret-id`, { secret_id: marked('secretid') });
    }
    return { cases, play };
  },
  deliberate: [],
});

async function play({ source, ttl, format, limits, uses }: Case, side: Side): Promise<void> {
  const [method, path, body] = SOURCES[source];
  const rule = { capabilities: ['create', 'read', 'update', 'list'], ...limits };
  const paths = [
    'kv-shared/*',
    'auth/token/create',
    'auth/approle-shared/role/*',
    'sys/wrapping/wrap',
  ];
  const policy = JSON.stringify({ path: Object.fromEntries(paths.map((one) => [one, rule])) });
  const name = `wrap-${side.id}`;
  side.defer(() => side.send('DELETE', `sys/policies/acl/${name}`));
  if (!(await side.ask('write policy', 'PUT', `sys/policies/acl/${name}`, { policy })).ok) return;
  const { auth } = await side.must('POST', 'auth/token/create', { policies: [name], ttl: '900h' });
  const user: string = auth.client_token;

  const headers = { 'x-vault-wrap-ttl': ttl, 'x-vault-wrap-format': format };
  const wrapped = await side.ask('wrap', method, path, body, { token: user, headers });
  if (!wrapped.ok) return;
  side.observe('response', meaning(wrapped, side));
  const first = wrapped.body?.wrap_info;
  if (!first) return;
  let latest = first;
  for (const step of uses) {
    const reply = await use(step, step.isFirst ? first : latest, user, side);
    if (reply.ok) side.observe(`after ${step.use}`, meaning(reply, side));
    latest = reply.body?.wrap_info ?? latest;
  }
}

function use(
  step: Use,
  wrapping: { token: string; accessor: string },
  user: string,
  side: Side,
): Promise<Reply> {
  const { token, accessor } = wrapping;
  const callers = {
    itself: token,
    'itself twice': token,
    user,
    root: side.token,
    nobody: '',
    invalid: 'none',
  };
  const options = { token: callers[step.caller], about: step };
  const own = { token, about: step };
  if (step.use === 'cubbyhole')
    return side.ask(step.use, 'GET', 'cubbyhole/response', undefined, own);
  if (step.use === 'other path')
    return side.ask(step.use, 'GET', 'auth/token/lookup-self', undefined, own);
  if (step.use === 'revoke accessor')
    return side.ask(step.use, 'POST', 'auth/token/revoke-accessor', { accessor });
  const body = step.caller === 'itself' ? {} : { token };
  return side.ask(
    `${step.use} as ${step.caller}`,
    'POST',
    `sys/wrapping/${step.use}`,
    body,
    options,
  );
}

function meaning(reply: Reply, side: Side): unknown {
  const body = reply.data.response === undefined ? reply.body : JSON.parse(reply.data.response);
  const { wrap_info: wrapping, auth, data } = body ?? {};
  side.mark('secret id', data?.secret_id);
  return {
    wrapping: wrapping
      ? {
          ttl: wrapping.ttl,
          path: wrapping.creation_path,
          isJwt: wrapping.token.startsWith('eyJ'),
          hasInnerAccessor: Boolean(wrapping.wrapped_accessor),
        }
      : null,
    token: auth ? { policies: auth.policies, ttl: seconds(auth.lease_duration) } : null,
    secret: data?.password === undefined ? null : data,
    keys: data?.keys,
    hasSecretId: data?.secret_id !== undefined,
    lookup: { path: data?.creation_path, ttl: data?.creation_ttl },
  };
}
