import fc, { type Arbitrary } from 'fast-check';
import type { Body, Tools } from '../../search/index.ts';

export const METHODS = ['approle', 'userpass'] as const;

/** `token` and `by` count back from the newest token. The first one is the root token. */
export type Step =
  | {
      readonly act: 'tune' | 'tune method' | 'write role' | 'write login role';
      readonly body: Body;
    }
  | { readonly act: 'delete role' | 'log in' }
  | { readonly act: 'create'; readonly by: number; readonly path: string; readonly body: Body }
  | { readonly act: 'renew'; readonly token: number; readonly path: string; readonly body: Body }
  | { readonly act: 'revoke'; readonly token: number; readonly path: string }
  | { readonly act: 'use'; readonly token: number };

export interface Case {
  readonly method: (typeof METHODS)[number];
  readonly steps: readonly Step[];
}

const pick = <Value>(...values: Value[]) => fc.constantFrom(...values);
const duration = pick<unknown>('1h', '10m', 1800, '7200', '24h', '2d', '800h', '87600h', 0);
/** `maker` may create tokens, and `sudoer` may do so with sudo. */
const policy = pick('maker', 'maker', 'sudoer', 'app-a', 'app-b', 'default', 'App-A');
const policies = fc.array(
  fc.oneof(
    { weight: 20, arbitrary: policy },
    { weight: 1, arbitrary: pick('root', 'root', ' app-b', '') },
  ),
  { maxLength: 3 },
);
const globs = fc.array(pick('app-*', '*', '*-b', 'APP*', 'de*', 'maker'), { maxLength: 2 });
const networks = pick<unknown>(['127.0.0.0/8'], '127.0.0.1', '10.0.0.0/8', []);
const token = fc.nat(2);

export async function casesOf(fields: Tools['fields']): Promise<Arbitrary<Case>> {
  const tuning = fc.record(
    { default_lease_ttl: duration, max_lease_ttl: duration },
    { requiredKeys: [] },
  );
  const types = pick('default-service', 'default-batch', 'service', 'batch');
  const typed = fc.oneof(tuning, tuning, fc.record({ token_type: types }));
  const role = await fields('auth/token', 'roles/{role}', {
    values: {
      allowed_policies: policies,
      disallowed_policies: policies,
      allowed_policies_glob: globs,
      disallowed_policies_glob: globs,
      allowed_entity_aliases: pick(['ana'], ['*'], ['Ana', 'b*']),
      token_strictly_bind_ip: fc.boolean(),
      path_suffix: pick('v12', 'v2', 'a/b', ''),
      token_bound_cidrs: networks,
      bound_cidrs: networks,
    },
    without: ['cas'],
  });
  const request = await fields('auth/token', 'create', {
    values: { policies, entity_alias: pick('ana', 'ANA', 'bob', '') },
    // A chosen id could be used only once.
    without: ['id'],
  });
  // The other fields decide who gets in, which the areas of the logins compare.
  const loginRole = fc.oneof(
    fc.record({ token_period: duration, token_max_ttl: duration }),
    await fields('auth/userpass', 'users/{name}', {
      values: {
        token_policies: policies,
        policies,
        token_bound_cidrs: networks,
        bound_cidrs: networks,
      },
      without: ['cas', 'password', 'password_hash'],
    }),
  );
  const body = fc
    .tuple(fc.record({ policies }, { requiredKeys: [] }), request)
    .map(([a, b]) => ({ ...a, ...b }));
  const act = <const Act extends string>(...acts: Act[]) => pick(...acts);
  const create = (...paths: string[]) =>
    fc.record({ act: act('create'), by: token, path: pick(...paths), body });
  const renew = fc.record({
    act: act('renew'),
    token,
    path: pick('renew', 'renew-self', 'renew-accessor'),
    body: fc.record({ increment: duration }, { requiredKeys: [] }),
  });
  const ofToken = [
    renew,
    renew,
    fc.record({ act: act('use'), token }),
    fc.record({
      act: act('revoke'),
      token,
      path: pick('revoke', 'revoke-orphan', 'revoke-accessor', 'revoke-self'),
    }),
  ];
  const tune = fc.record({ act: act('tune'), body: tuning });
  const writeRole = fc.record({ act: act('write role'), body: role });
  const writeLoginRole = fc.record({ act: act('write login role'), body: loginRole });
  const tuneMethod = fc.record({ act: act('tune method'), body: typed });
  const logIn = fc.record({ act: act('log in') });
  const plain = create('create', 'create', 'create-orphan');
  const byRole = create('create/ROLE');
  const story = (first: Arbitrary<Step>[], later: Arbitrary<Step>[]) =>
    fc
      .tuple(fc.tuple(...first), fc.array(fc.oneof(...later, ...ofToken), { maxLength: 8 }))
      .map((parts) => parts.flat());
  return fc.record({
    // Each hash of a password takes as long as a whole case.
    method: fc.oneof(
      { weight: 9, arbitrary: pick(METHODS[0]) },
      { weight: 1, arbitrary: pick(METHODS[1]) },
    ),
    steps: fc.oneof(
      story([plain], [plain, plain, plain]),
      story([tune, writeRole], [plain, byRole, tune]),
      story(
        [writeRole, byRole],
        [byRole, byRole, plain, writeRole, fc.record({ act: act('delete role') })],
      ),
      story([writeLoginRole, logIn], [logIn, plain, writeLoginRole, tuneMethod]),
    ),
  });
}
