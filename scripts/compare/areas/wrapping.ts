/** Response wrapping: what is wrapped, for how long, and who can look at it, unwrap it and wrap it again, how often. */
import fc from 'fast-check';
import {
  type Deliberate,
  defineArea,
  marked,
  type Reply,
  type Side,
  seconds,
} from '../search/index.ts';

const SECRET = { password: marked('wrapped'), count: 1, nested: { list: ['é', null, 1.5] } };
const TOKEN = { policies: ['default'], ttl: '2h' };
/** The requests whose responses are wrapped. All cases share their mounts. */
const SOURCES = {
  secret: ['GET', 'kv-shared/a'],
  missing: ['GET', 'kv-shared/none'],
  list: ['LIST', 'kv-shared'],
  folder: ['GET', 'kv-shared/?list=true'],
  write: ['POST', 'kv-shared/b', SECRET],
  forbidden: ['GET', 'sys/mounts'],
  self: ['GET', 'auth/token/lookup-self'],
  data: ['POST', 'sys/wrapping/wrap', SECRET],
  nothing: ['POST', 'sys/wrapping/wrap', {}],
  token: ['POST', 'auth/token/create', TOKEN],
  batchToken: ['POST', 'auth/token/create', { ...TOKEN, type: 'batch' }],
  secretId: ['POST', 'auth/approle-shared/role/r/secret-id', {}],
  login: ['POST', 'auth/approle-shared/login', { role_id: 'r', secret_id: marked('secretid') }],
} as const;
const RULE_PATHS = [
  'kv-shared/*',
  'auth/token/create',
  'auth/approle-shared/role/*',
  'sys/wrapping/wrap',
];
const USES = [
  'lookup',
  'unwrap',
  'rewrap',
  'cubbyhole',
  'lookup accessor',
  'revoke accessor',
  'other path',
] as const;
/** With `itself`, the wrapping token is only in the header. All others send it in the body. */
const CALLERS = ['root', 'itself', 'user', 'itself twice', 'nobody', 'invalid'] as const;
const TTLS = ['5m', '600', '1h', '1h30m', '0.5h', '2d', '800h', '0', '', '-5', 'soon'];

interface Case {
  /** Of the caller's policy. */
  readonly limits: { readonly min_wrapping_ttl?: string; readonly max_wrapping_ttl?: string };
  readonly wraps: readonly Wrap[];
}

interface Wrap {
  readonly source: keyof typeof SOURCES;
  readonly ttl: string;
  readonly format: string;
  readonly uses: readonly Use[];
}

interface Use {
  readonly use: (typeof USES)[number];
  readonly caller: (typeof CALLERS)[number];
  /** The token of the first wrapping, although it may have been wrapped again. */
  readonly isFirst: boolean;
}

const limit = fc.constantFrom('10m', '1h', '0');
const step = fc.record({
  use: fc.constantFrom(...USES),
  caller: fc.oneof(fc.constantFrom('root', 'itself'), fc.constantFrom(...CALLERS)),
  isFirst: fc.boolean(),
});
const wrap = fc.record({
  uses: fc.array(step, { maxLength: 5 }),
  source: fc.constantFrom(...(Object.keys(SOURCES) as Wrap['source'][])),
  ttl: fc.constantFrom(...TTLS),
  format: fc.constantFrom('', '', 'jwt'),
});
const cases: fc.Arbitrary<Case> = fc.record({
  wraps: fc.array(wrap, { minLength: 1, maxLength: 8 }),
  limits: fc.oneof(
    { withCrossShrink: true },
    fc.constant({}),
    fc.record({ min_wrapping_ttl: limit, max_wrapping_ttl: limit }, { requiredKeys: [] }),
  ),
});

const isOwnData = ({ source }: Wrap) => SOURCES[source][1] === 'sys/wrapping/wrap';

const deliberate: readonly Deliberate<Case>[] = [
  {
    request: 'Unwrapping or rewrapping with a valid wrapping token in the body',
    vault: 'needs a second token that may do so',
    ours: 'needs only the wrapping token',
    why: 'whoever has it can unwrap it in Vault, too, and it still works once',
    matches: ({ label, direction, about, vaultMessage }) =>
      direction === 'we allow' &&
      ['unwrap', 'rewrap'].includes(label) &&
      about.caller !== 'root' &&
      about.isUnused &&
      /permission denied|use.count|not valid|internal error/.test(vaultMessage),
  },
  {
    request: 'A refused request with a wrapping token as its token',
    vault: 'uses the wrapping token up',
    ours: 'leaves it valid',
    why: 'nobody has seen the response, and a client may look itself up before it unwraps',
    matches: ({ direction, about }) =>
      direction === 'we allow' && about.isUnused && about.wasRefused,
  },
  {
    request: 'The accessor of a wrapping token that has been used',
    vault: 'may be known for a while',
    ours: 'is unknown at once',
    why: 'a sender must not take a used token for an unused one',
    matches: ({ label, direction, about }) =>
      !about.isUnused &&
      label === (direction === 'we refuse' ? 'lookup accessor' : 'revoke accessor'),
  },
  {
    request: '`cubbyhole/response` with a wrapping token in the form of a JWT',
    vault: '500',
    ours: 'unwraps it',
    why: 'it is the same token',
    matches: ({ label, direction, about }) =>
      direction === 'we allow' && label === 'cubbyhole' && about.isUnused && about.isJwt,
  },
  {
    request: '`sys/wrapping/wrap` with `X-Vault-Wrap-Format: jwt`',
    vault: 'returns a signed JWT',
    ours: 'returns a plain wrapping token',
    why: "a caller's own data must not look like a signed response",
    matches: ({ at, ours, about }) => at === 'wrapping.isJwt' && !ours && isOwnData(about),
  },
  {
    request: '`X-Vault-Wrap-TTL: 0` under a rule with only `max_wrapping_ttl`',
    vault: 'returns the response unwrapped',
    ours: '403',
    why: 'the rule requires wrapping',
    matches: ({ label, direction, about, input }) =>
      direction === 'we refuse' &&
      label === 'wrap' &&
      about.ttl === '0' &&
      (input.limits.max_wrapping_ttl ?? '0') !== '0',
  },
  {
    request: 'Wrapping a response against the rule for `sys/wrapping/wrap`',
    vault: 'only checks the rule for the request',
    ours: '403',
    why: 'a wrapped response is stored and can be handed on, so one rule limits that for all paths',
    matches: ({ label, direction, message, about, input }) =>
      direction === 'we refuse' &&
      label === 'wrap' &&
      message.includes('permission denied') &&
      ['self', 'login'].includes(about.source) &&
      Object.values(input.limits).some((time) => time !== '0'),
  },
];

export const area = defineArea<Case>({
  async start({ ours, vault }) {
    for (const side of [ours, vault]) {
      const kv = await side.mount('kv');
      for (const name of ['a', 'b']) await side.must('POST', `${kv}/${name}`, SECRET);
      const role = `${(await side.auth('approle')).path}/role/r`;
      await side.must('POST', role, { role_id: 'r', token_ttl: '2h' });
      await side.must('POST', `${role}/custom-secret-id`, { secret_id: marked('secretid') });
    }
    return { cases, play };
  },
  deliberate,
});

async function play({ limits, wraps }: Case, side: Side): Promise<void> {
  const rule = { capabilities: ['create', 'read', 'update', 'list'], ...limits };
  const policy = JSON.stringify({ path: Object.fromEntries(RULE_PATHS.map((one) => [one, rule])) });
  const path = `sys/policies/acl/${side.id}`;
  side.defer(() => side.send('DELETE', path));
  if (!(await side.ask('write policy', 'PUT', path, { policy })).ok) return;
  const { auth } = await side.must('POST', 'auth/token/create', { policies: [side.id] });
  for (const one of wraps) await playWrap(one, auth.client_token, side);
}

async function playWrap(about: Wrap, user: string, side: Side): Promise<void> {
  const [method, path, body] = SOURCES[about.source];
  const headers = { 'x-vault-wrap-ttl': about.ttl, 'x-vault-wrap-format': about.format };
  const wrapped = await side.ask('wrap', method, path, body, { token: user, headers, about });
  if (!wrapped.ok) return;
  side.observe('response', meaning(wrapped, side));
  if (!wrapped.body?.wrap_info) return;
  const first = wrappingIn(wrapped, about.format === 'jwt');
  let latest = first;
  for (const one of about.uses) {
    const wrapping = one.isFirst ? first : latest;
    const reply = await use(one, wrapping, user, side);
    // Clients recognise a used token by this phrase.
    if (one.use === 'unwrap' && one.caller === 'root')
      side.observe(
        'used token',
        reply.message.includes('wrapping token is not valid or does not exist'),
      );
    if (!reply.ok) continue;
    if (!one.use.startsWith('lookup')) wrapping.isUnused = false;
    side.observe(`after ${one.use}`, meaning(reply, side));
    if (reply.body?.wrap_info) latest = wrappingIn(reply, false);
  }
}

/** A wrapping token, and what has happened to it, so that no deliberate difference excuses a second use. */
function wrappingIn({ body }: Reply, isJwt: boolean) {
  const { token, accessor }: { token: string; accessor: string } = body.wrap_info;
  return { token, accessor, isJwt, isUnused: true, wasRefused: false };
}

async function use(
  one: Use,
  wrapping: ReturnType<typeof wrappingIn>,
  user: string,
  side: Side,
): Promise<Reply> {
  const { token, accessor, ...state } = wrapping;
  const about = { ...one, ...state };
  const ask = (method: string, path: string, body: unknown, caller: string) =>
    side.ask(one.use, method, path, body, { token: caller, about });
  switch (one.use) {
    case 'cubbyhole':
      return await ask('GET', 'cubbyhole/response', undefined, token);
    case 'other path':
      wrapping.wasRefused = true;
      return await ask('GET', 'auth/token/lookup-self', undefined, token);
    case 'lookup accessor':
    case 'revoke accessor':
      return await ask('POST', `auth/token/${one.use.replace(' ', '-')}`, { accessor }, side.token);
    default: {
      const callers = {
        root: side.token,
        itself: token,
        user,
        'itself twice': token,
        nobody: '',
        invalid: 'none',
      };
      const body = one.caller === 'itself' ? {} : { token };
      return await ask('POST', `sys/wrapping/${one.use}`, body, callers[one.caller]);
    }
  }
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
    lookup: { path: data?.creation_path, ttl: data?.creation_ttl, policies: data?.policies },
  };
}
