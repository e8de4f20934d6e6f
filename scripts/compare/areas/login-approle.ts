// AppRole: roles, secret ids and logins in any order.
import fc from 'fast-check';
import { ofAllLogins } from '../logins/deliberate.ts';
import {
  declaredBodies,
  LoginMount,
  networks,
  olderValues,
  tokenValues,
  usually,
} from '../logins/login-mount.ts';
import {
  type Body,
  type Deliberate,
  defineArea,
  marked,
  type Reply,
  type Side,
  seconds,
} from '../search/index.ts';

type Spelling = keyof typeof spellings;

/** `secret` counts back from the latest secret id. */
type Step =
  | { do: 'write role' | 'create secret id'; role: string; body: Body }
  | { do: 'write setting' | 'reset setting'; name: string; body: Body }
  | { do: 'log in'; secret: number; network: 1 | 2; roleId: Spelling; secretId: Spelling }
  | { do: 'look up' | 'destroy'; secret: number; by: 'secret_id' | 'secret_id_accessor' }
  | { do: 'change role id'; roleId: string }
  | { do: 'renew' | 'delete role' };

interface Case {
  role: Body;
  roleId: string;
  steps: readonly Step[];
}

const spellings = {
  exact: (text: string) => text,
  upper: (text: string) => text.toUpperCase(),
  lower: (text: string) => text.toLowerCase(),
  'from a file': (text: string) => `${text}\n`,
  indented: (text: string) => ` ${text}`,
  empty: () => '',
};

const uses = fc.constantFrom(0, 1, 2, 3);
const ttl = fc.constantFrom<unknown>(0, '10m', 3600, '5h', '1000h');
const roleIds = usually(
  'shop',
  'Shop',
  'SHOP',
  '5f3c0f0e-7d7c-4b1e-9c58-0a4c3f1d2e6b',
  'team/shop',
  'shop@bank.example',
  'urn:shop:web',
  'c2hvcA+/8w==',
  'магазин',
  'my shop',
  ' shop',
  'a.b_c',
  '..',
);
const roleValues = {
  ...tokenValues,
  ...olderValues,
  secret_id_bound_cidrs: networks,
  bound_cidr_list: networks,
  secret_id_num_uses: uses,
  secret_id_ttl: ttl,
};
const secretValues = {
  cidr_list: networks,
  token_bound_cidrs: networks,
  num_uses: uses,
  ttl,
  metadata: fc.constantFrom(
    '{"team":"a"}',
    '{"Team":"Ä, b=c","env":"prod"}',
    '{"role_name":"other"}',
    '{"team":""}',
    '{"id":7}',
    '{"a":{"b":"c"}}',
    '{"a":null}',
    '{}',
    '',
    'team=a',
    'team=a,env=prod',
    'a',
    btoa('{"team":"a"}'),
  ),
};
const customIds = fc.constantFrom(
  marked('secret'),
  marked('secret').toUpperCase(),
  ` ${marked('secret')}\n`,
  'pass word',
  'пароль',
  'a/b+c==',
  'x'.repeat(300),
);
/** The settings that have a path of their own. */
const settings = fc.oneof(
  ...Object.entries({
    'bind-secret-id': fc.record({ bind_secret_id: fc.boolean() }),
    policies: fc.record({ token_policies: tokenValues.token_policies }),
    period: fc.record({ token_period: tokenValues.token_period }),
    'secret-id-bound-cidrs': fc.record({ secret_id_bound_cidrs: networks }),
    'secret-id-num-uses': fc.record({ secret_id_num_uses: uses }),
    'secret-id-ttl': fc.record({ secret_id_ttl: ttl }),
    'token-bound-cidrs': fc.record({ token_bound_cidrs: networks }),
    'token-max-ttl': fc.record({ token_max_ttl: tokenValues.token_max_ttl }),
    'token-num-uses': fc.record({ token_num_uses: uses }),
    'token-ttl': fc.record({ token_ttl: tokenValues.token_ttl }),
  }).map(([name, body]) => (body as fc.Arbitrary<Body>).map((body) => ({ name, body }))),
);

const deliberate: readonly Deliberate<Case>[] = [
  ...ofAllLogins,
  {
    request: 'The metadata of an AppRole secret id',
    vault: 'replaces that of the alias at each login',
    ours: 'is seen only by the policies of its own service tokens',
    why: 'one login must not change the rights of all others with the role',
    matches: ({ label, at, ours }) =>
      label === 'entity' && at.startsWith('metadata.') && at !== 'metadata.role_name' && !ours,
  },
  {
    request: 'A secret id with a TTL above the maximum of its mount',
    vault: 'expires at that maximum',
    ours: 'keeps its TTL',
    why: 'the role allows it, and could also allow secret ids that never expire',
    matches: ({ label, at, ours, vault }) =>
      label.endsWith('secret id') && at === 'ttl' && vault === 768 * 3600 && ours > vault,
  },
  {
    request: 'Creating a secret id for a role with `bind_secret_id=false`',
    vault: '400',
    ours: 'creates it',
    why: 'it adds no right, and lets programs get theirs before the role requires one',
    matches: ({ vaultMessage }) => vaultMessage.startsWith('bind_secret_id is not set'),
  },
  {
    request: 'An AppRole login that is refused for its address',
    vault: 'may take a use of the secret id',
    ours: 'takes none',
    why: 'no token was issued, and others must not use up the secret id',
    matches: ({ label, about, vaultMessage }) =>
      about.hasRefusedUse &&
      (label === 'stored secret id' || vaultMessage === 'invalid role or secret ID'),
  },
  {
    request: 'A login outside `token_bound_cidrs` of a role with `bind_secret_id=false`',
    vault: 'gets a token',
    ours: '400',
    why: 'the networks are all that the login proves',
    matches: ({ label, direction, input }) =>
      label === 'log in' &&
      direction === 'we refuse' &&
      [/"bind_secret_id":"?false/, /"token_bound_cidrs":\[?"[^"]/].every((setting) =>
        setting.test(JSON.stringify(input)),
      ),
  },
  {
    request: "A secret id whose `cidr_list` is no longer within its role's networks",
    vault: 'never logs in',
    ours: 'logs in from addresses that are in both',
    why: 'each login is checked against both lists',
    matches: ({ label, about, vaultMessage }) =>
      label === 'log in' &&
      vaultMessage.startsWith('failed to verify subset relationship') &&
      ['0.0.0.0/0', '127.0.0.0/8', `127.${about.network}.`].some((one) =>
        about.networks.includes(one),
      ),
  },
  {
    request: 'Spaces around a custom role id or secret id',
    vault: 'stores them, so no login matches',
    ours: 'refuses the role id, and trims the secret id',
    why: 'a login trims both',
    matches: ({ direction, message, vaultMessage, about, label, input }) =>
      (direction === 'we refuse' &&
        message.startsWith('invalid role_id') &&
        about.role_id === ' shop') ||
      (vaultMessage === 'invalid role or secret ID' && about.isPadded) ||
      (message.includes('already registered') && JSON.stringify(input).includes('" marked')) ||
      (label === 'stored secret id' && about.isPadded),
  },
  {
    request:
      'A single address as a network of AppRole, empty metadata or networks, or the same `local_secret_ids` again',
    vault: '400 or 500',
    ours: 'accepted',
    why: 'each has only one meaning',
    matches: ({ direction, vaultMessage }) =>
      direction === 'we allow' &&
      /invalid CIDR address: 127.0.0.1$|invalid value for key|^missing (?:token_)?bound_cidr|^local_secret_ids can/.test(
        vaultMessage,
      ),
  },
];

export const area = defineArea<Case>({
  async start(tools) {
    const fields = declaredBodies(tools, 'approle', ['ttl', 'max_ttl', 'num_uses', 'bound_cidrs']);
    const role = await fields('role/{name}', {
      values: roleValues,
      without: ['role_id', 'bind_login_to_token_cidrs'],
    });
    const secret = await tools.fields('auth/approle', 'role/{name}/secret-id', {
      without: ['token_strictly_bind_ip'],
      values: secretValues,
      fieldsMax: 2,
    });
    const custom = fc.tuple(secret, customIds).map(([body, secret_id]) => ({ ...body, secret_id }));
    const name = usually('web', 'Web', 'WEB');
    const spelling = usually<Spelling>('exact', ...(Object.keys(spellings) as Spelling[]));
    const index = usually(0, 1, 2);
    const create = fc.record({
      do: fc.constant('create secret id' as const),
      role: name,
      body: fc.oneof(secret, custom),
    });
    const login = fc.record({
      do: fc.constant('log in' as const),
      secret: index,
      network: usually<1 | 2>(1, 2),
      roleId: spelling,
      secretId: spelling,
    });
    const step = fc.oneof<fc.MaybeWeightedArbitrary<Step>[]>(
      { arbitrary: login, weight: 12 },
      { arbitrary: create, weight: 3 },
      {
        arbitrary: fc.record({ do: fc.constant('write role'), role: name, body: role }),
        weight: 3,
      },
      { arbitrary: fc.constant({ do: 'renew' }), weight: 5 },
      { arbitrary: settings.map((setting) => ({ do: 'write setting', ...setting })), weight: 2 },
      settings.map(({ name }) => ({ do: 'reset setting', name, body: {} })),
      fc.record({
        do: fc.constantFrom('look up', 'look up', 'destroy'),
        secret: index,
        by: fc.constantFrom('secret_id', 'secret_id_accessor'),
      }),
      fc.record({ do: fc.constant('change role id'), roleId: roleIds }),
      fc.constant({ do: 'delete role' }),
    );
    const steps = fc
      .tuple(create, fc.array(step, { minLength: 1, maxLength: 16, size: 'max' }))
      .map(([first, others]) => [first, ...others]);
    return { cases: fc.record({ role, roleId: roleIds, steps }), play };
  },
  deliberate,
});

async function play({ role, roleId: firstId, steps }: Case, side: Side): Promise<void> {
  const mount = new LoginMount(side, await side.auth('approle'));
  const web = `${mount.path}/role/web`;
  let roleId = firstId;
  const write = (name: string, body: Body) =>
    side.ask('write role', 'POST', `${mount.path}/role/${name}`, { ...body, role_id: roleId });
  if (!(await write('web', role)).ok) return;
  const secrets: Reply['data'][] = [];
  for (const step of steps) {
    switch (step.do) {
      case 'write role':
        await write(step.role, step.body);
        break;
      case 'write setting':
        await side.ask(step.do, 'POST', `${web}/${step.name}`, step.body);
        break;
      case 'reset setting':
        await side.ask(step.do, 'DELETE', `${web}/${step.name}`, undefined, { about: step });
        break;
      case 'change role id': {
        const { ok } = await side.ask(step.do, 'POST', `${web}/role-id`, { role_id: step.roleId });
        if (ok) roleId = step.roleId;
        break;
      }
      case 'delete role':
        await side.must('DELETE', web);
        await mount.renew({ isProbe: true });
        await write('web', {});
        break;
      case 'create secret id': {
        const kind = 'secret_id' in step.body ? 'custom-secret-id' : 'secret-id';
        const path = `${mount.path}/role/${step.role}/${kind}`;
        const { ok, data } = await side.ask(step.do, 'POST', path, step.body);
        if (!ok) break;
        if (kind === 'secret-id') side.mark('generated', data.secret_id);
        secrets.unshift({ ...data, ...step.body });
        side.observe('secret id', limitsIn(data));
        break;
      }
      case 'log in': {
        const secret = secrets[step.secret] ?? secrets[0] ?? {};
        const body = {
          role_id: spellings[step.roleId](roleId),
          secret_id: spellings[step.secretId](secret.secret_id ?? ''),
        };
        const options = {
          from: mount.addressIn(step.network),
          about: { ...step, ...stateOf(secret), networks: String(secret.cidr_list) },
        };
        if (!(await mount.login('login', body, options))) secret.wasRefused = true;
        break;
      }
      case 'look up':
      case 'destroy': {
        const path = `${web}/${step.by.replaceAll('_', '-')}`;
        const body = { [step.by]: secrets[step.secret]?.[step.by] ?? 'none' };
        if (step.do === 'destroy') await side.send('POST', `${path}/destroy`, body);
        const { data } = await side.send('POST', `${path}/lookup`, body);
        side.observe(
          'stored secret id',
          { ...limitsIn(data), metadata: data.metadata ?? {} },
          stateOf(secrets[step.secret]),
        );
        break;
      }
      case 'renew':
        await mount.renew({ isProbe: true });
    }
  }
}

function stateOf({ secret_id = '', secret_id_num_uses, wasRefused }: Reply['data'] = {}) {
  return { isPadded: /^\s/.test(secret_id), hasRefusedUse: wasRefused && secret_id_num_uses > 0 };
}

function limitsIn(data: Reply['data']) {
  return { uses: data.secret_id_num_uses ?? 'none', ttl: seconds(data.secret_id_ttl ?? 0) };
}
