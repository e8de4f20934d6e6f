import { http, type Step } from '../recording/steps.ts';
import { type Choices, type Dice, type Trial, times } from './trial.ts';

interface Route {
  /** `*` stands for a new name. */
  readonly path: string;
  readonly required?: Choices;
  readonly optional: Choices;
  /** Names that a rule may use although no body has them, such as those in `proto/`. */
  readonly otherNames: Choices;
}

const SECRET = {
  required: { user: ['app', 'root'] },
  optional: { admin: ['true', true], path: ['a'], data: ['a'] },
  otherNames: { data: [], body: [], mount: [] },
};
const POLICIES = [['default'], ['web'], ['web', 'default'], 'web,default'];

const ROUTES: readonly Route[] = [
  { path: 'plain/*', ...SECRET },
  { path: 'cubbyhole/*', ...SECRET },
  { path: 'sys/wrapping/wrap#wrap=1h', ...SECRET },
  {
    path: 'secret/data/*',
    required: { data: [{ user: 'app' }] },
    optional: { options: [{}, { cas: 0 }] },
    otherNames: { cas: [0, 1], user: [], path: [] },
  },
  {
    path: 'secret/metadata/*',
    optional: {
      max_versions: [0, 2, '2'],
      cas_required: [true, false, 'true'],
      custom_metadata: [{ a: 'b' }],
    },
    otherNames: { mount: [] },
  },
  {
    path: 'sys/mounts/*',
    required: { type: ['kv', 'kv', 'kv-v2', 'transit'] },
    optional: { options: [{ version: '1' }, { version: '2' }], config: [{ max_lease_ttl: '1h' }] },
    otherNames: { path: [], max_ttl: ['1h'] },
  },
  {
    path: 'auth/token/create',
    optional: {
      policies: [['default']],
      ttl: ['1h', 3600, '2h'],
      renewable: [true, false],
      type: ['batch', 'service'],
    },
    otherNames: { ttl_ms: [3_600_000] },
  },
  {
    path: 'auth/apps/role/*',
    optional: { token_policies: POLICIES, policies: POLICIES, token_ttl: ['1h', 7200] },
    otherNames: { name: [], role_name: [] },
  },
  {
    path: 'crypto/keys/*',
    optional: { type: ['aes256-gcm96', 'ed25519'], exportable: [true, false, 'true'] },
    otherNames: { name: [] },
  },
  {
    path: 'identity/entity/name/*',
    optional: { policies: POLICIES, disabled: [true, false], metadata: [{ a: 'b' }] },
    otherNames: { name: [] },
  },
  {
    path: 'sys/capabilities-self',
    optional: { path: ['plain/a'], paths: [['plain/a'], ['plain/a', 'plain/b']] },
    otherNames: {},
  },
];

/** For each route, policies with each kind of parameter rule. */
export function parameterTrials(dice: Dice, newName: () => string): readonly Trial[] {
  return ROUTES.flatMap((route) =>
    ['allowed', 'denied', 'required'].map((kind) => {
      const name = newName();
      const rule = `${kind}_parameters = ${parameters(dice, route, kind)}`;
      const pattern = route.path.replace(/#.*/, '');
      const policy = `path "${pattern}" { capabilities = ["create", "update"], ${rule} }`;
      const sequences = times(3, (at) => {
        const body = {
          ...dice.fields(route.required ?? {}, 1),
          ...dice.fields(route.optional, at / 4),
        };
        const path = route.path.replace('*', `${name}-{round}-${at}`);
        return [http(`POST ${path}`, body, { token: name })];
      });
      return { about: `${pattern} with ${rule}`, setUp: holderOf(name, [policy]), sequences };
    }),
  );
}

function parameters(dice: Dice, route: Route, kind: string): string {
  const choices = { ...route.required, ...route.optional, ...route.otherNames };
  const known = Object.keys(choices);
  const names = [
    ...new Set([dice.one(known), ...dice.some(known, kind === 'allowed' ? 0.4 : 0.1)]),
  ];
  if (kind === 'required') return JSON.stringify(names);
  const entries = [...names, ...dice.some(['*'], 0.1)].map((name) => {
    const values = (choices[name] ?? []).flat().filter((value) => typeof value !== 'object');
    return `"${name}" = ${JSON.stringify(dice.some([...new Set(values)]))}`;
  });
  return `{ ${entries.join(', ')} }`;
}

const CAPABILITIES = ['create', 'read', 'update', 'patch', 'delete', 'list', 'sudo'];
const WRAPPING = [', min_wrapping_ttl = "10m"', ', max_wrapping_ttl = "10m"'];
/** Paths that lead to the same objects, and a body that writes one. */
const AREAS = [
  { folders: ['plain'], body: { a: 'b' } },
  { folders: ['secret/data', 'secret/metadata', 'secret/subkeys'], body: { data: { a: 'b' } } },
  {
    folders: ['sys/policies/acl', 'sys/policy'],
    body: { policy: 'path "a" { capabilities = ["read"] }' },
  },
] as const;

/** Tokens whose policies have overlapping paths. */
export function pathTrials(dice: Dice, newName: () => string): readonly Trial[] {
  return AREAS.map(({ folders, body }) => {
    const name = newName();
    const policies = times(3, () => {
      const end = dice.one(['*', '*', '+', '+/', '+/a', '+/*', '+/a*', `${name}*`]);
      const capabilities = dice.below(6) === 0 ? ['deny'] : dice.some(CAPABILITIES, 0.6);
      return `path "${dice.one(folders)}/${end}" { capabilities = ${JSON.stringify(capabilities)}${dice.some(WRAPPING, 0.1).join('')} }`;
    });
    const requests = times(6, () => {
      const method = dice.one(['GET', 'POST', 'PATCH', 'DELETE', 'LIST']);
      const end =
        method === 'LIST' ? dice.one(['', '/']) : dice.one(['/a', '/a', '/ab', '/a#wrap=1h']);
      const line = `${method} ${dice.one(folders)}/${name}-{round}${end}`;
      return http(line, method.startsWith('P') ? body : undefined, { token: name });
    });
    return {
      about: policies.join(' '),
      setUp: holderOf(name, policies),
      sequences: [[http(`POST ${folders[0]}/${name}-{round}/a`, body), ...requests]],
    };
  });
}

function holderOf(name: string, policies: readonly string[]): readonly Step[] {
  const token = {
    policies: policies.map((_, at) => `${name}-${at}`),
    no_default_policy: true,
    ttl: '99h',
  };
  return [
    ...policies.map((policy, at) => http(`PUT sys/policies/acl/${name}-${at}`, { policy })),
    http('POST auth/token/create', token, { keep: { [name]: 'auth.client_token' } }),
  ];
}
