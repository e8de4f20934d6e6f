// Logins with signed tokens: a role, tokens whose claims look alike, and a renewal after the role has changed.
import { once } from 'node:events';
import { createServer } from 'node:http';
import fc from 'fast-check';
import { freePort } from '../../../../test/harness/free-port.ts';
import {
  declaredBodies,
  LoginMount,
  listOf,
  olderValues,
  tokenValues,
  usually,
} from '../../logins/login-mount.ts';
import { type Area, type Body, type Side } from '../../search/index.ts';
import {
  claimNames,
  exactJson,
  GROUPS,
  newSigners,
  type Signers,
  signToken,
  type Token,
  tokensOfFamily,
} from './tokens.ts';

export interface Case {
  keys: 'jwks_url' | 'jwt_validation_pubkeys';
  config: Body;
  role: Body;
  logins: readonly { role: string; token: Token }[];
  /** The change of the role before the renewal. */
  change: Body;
}

const leeway = fc.constantFrom<unknown>(0, -1, 30, '2m', '300');
const configValues = {
  bound_issuer: usually('https://idp.example', 'https://idp.example/', ''),
  default_role: usually('web', 'Web', 'none'),
  jwt_supported_algs: fc.subarray(['ES256', 'RS256', 'PS256', 'EdDSA']),
};
const roleValues = {
  ...tokenValues,
  ...olderValues,
  bound_audiences: listOf('vault', 'vault', 'other', 'Vault', 'vault/', '*'),
  bound_subject: usually('ana', 'Ana', 'an*', ''),
  clock_skew_leeway: leeway,
  expiration_leeway: leeway,
  not_before_leeway: leeway,
  max_age: fc.constant('1h'),
};
/** Only logins with a browser use these, or they are set by the case itself. */
const withoutInConfig = [
  'oidc_discovery_url',
  'oidc_discovery_ca_pem',
  'oidc_client_id',
  'oidc_client_secret',
  'oidc_response_mode',
  'oidc_response_types',
  'jwks_url',
  'jwks_ca_pem',
  'jwt_validation_pubkeys',
];
const withoutInRole = [
  'role_type',
  'user_claim',
  'user_claim_json_pointer',
  'groups_claim',
  'bound_claims',
  'bound_claims_type',
  'claim_mappings',
];

export const game: Omit<Area<Case>, 'deliberate'> = {
  async start(tools) {
    const fields = declaredBodies(tools, 'jwt');
    const signers = newSigners();
    const sources = await keySources(signers, tools.stack);
    const config = await fields('config', {
      values: configValues,
      without: withoutInConfig,
      fieldsMax: 2,
    });
    const settings = await fields('role/{name}', {
      values: roleValues,
      without: withoutInRole,
      fieldsMax: 3,
    });
    const cases = tokensOfFamily().chain(({ values, tokens }) => {
      const rules = claimRules(values);
      const login = fc.record({ role: usually('web', 'Web', 'WEB', ''), token: tokens });
      return fc.record({
        keys: fc.constantFrom('jwt_validation_pubkeys', 'jwks_url'),
        config,
        role: fc.tuple(settings, rules).map(([first, second]) => ({ ...first, ...second })),
        logins: fc.array(login, { minLength: 1, maxLength: 12, size: 'max' }),
        change: fc.oneof({ arbitrary: settings, weight: 3 }, rules),
      });
    });
    return { cases, play: (input, side) => play(input, side, signers, sources) };
  },
};

/** The settings of a role that name claims. */
function claimRules(values: fc.Arbitrary<unknown>): fc.Arbitrary<Body> {
  const pattern = fc
    .tuple(values, fc.nat(6), fc.constantFrom('prefix', 'suffix', 'middle'))
    .map(([value, at, kind]) => {
      const text = String(value).replace(/^#/, '');
      if (kind === 'middle') return `${text.slice(0, at)}*${text.slice(at + 1)}`;
      return kind === 'prefix' ? `${text.slice(0, at)}*` : `*${text.slice(at)}`;
    });
  const bound = fc.oneof(values, values, pattern, fc.array(values, { maxLength: 2 }));
  const target = usually('team', 'Team', 'a b', 'role', '');
  const all = {
    user_claim: claimNames,
    user_claim_json_pointer: usually(true, false),
    groups_claim: usually('groups', '/realm/roles', '/groups', 'none'),
    bound_claims: fc.dictionary(claimNames, bound, { maxKeys: 2, noNullPrototype: true }),
    bound_claims_type: fc.constantFrom('string', 'glob'),
    claim_mappings: fc.dictionary(claimNames, target, { maxKeys: 2, noNullPrototype: true }),
  };
  const names = fc.subarray(Object.keys(all), { maxLength: 4 });
  return fc
    .tuple(fc.record(all), names)
    .map(([rules, names]) => Object.entries(rules).filter(([name]) => names.includes(name)))
    .map(Object.fromEntries);
}

/** The issuer's public keys, in each form that a configuration can name. */
async function keySources({ ES256, RS256, EdDSA }: Signers, stack: AsyncDisposableStack) {
  const own = [ES256, RS256, EdDSA];
  const keys = own.map(({ publicKey, kid }) => ({ ...publicKey.export({ format: 'jwk' }), kid }));
  const server = createServer((_, response) => {
    response.writeHead(200, { 'content-type': 'application/json', connection: 'close' });
    response.end(JSON.stringify({ keys }));
  });
  const port = await freePort();
  await once(stack.use(server).listen(port, '127.0.0.1'), 'listening');
  return {
    jwks_url: `http://127.0.0.1:${port}/keys`,
    jwt_validation_pubkeys: own.map((key) => key.publicKey.export({ type: 'spki', format: 'pem' })),
  };
}

async function play(input: Case, side: Side, signers: Signers, sources: Body): Promise<void> {
  const mount = new LoginMount(side, await side.auth('jwt'));
  const config = { ...input.config, [input.keys]: sources[input.keys] };
  await side.must('POST', `${mount.path}/config`, config);
  const write = (label: string, role: Body) =>
    side.ask(label, 'POST', `${mount.path}/role/web`, exactJson(role), { about: role });
  const role = { role_type: 'jwt', user_claim: 'sub', bound_audiences: 'vault', ...input.role };
  if (!(await write('write role', role)).ok) return;
  if ('groups_claim' in role) await mount.addGroups(GROUPS);
  for (const [at, { role, token }] of input.logins.entries()) {
    const body = { role, jwt: signToken(token, signers) };
    side.mark('jwt', body.jwt);
    await mount.login('login', body, { isProbe: at < input.logins.length - 1, about: token });
  }
  await write('change role', { role_type: 'jwt', ...input.change });
  await mount.renew();
}
