import { type Row, stepList } from '../step.ts';

const created = (name: string, settings: object = {}): Row => [
  'POST auth/token/create',
  { policies: ['default'], ...settings },
  { keep: { [name]: 'auth.client_token' } },
];

/** The requests of Vault's agent, proxy and command line. Their errors decide whether it logs in again. */
const usedAs = (as: string): readonly Row[] => [
  ['GET auth/token/lookup-self', undefined, { as }],
  ['PUT auth/token/renew-self', {}, { as }],
  ['GET sys/internal/ui/mounts/secret/a', undefined, { as }],
  ['GET secret/data/a', undefined, { as }],
  ['LIST secret/metadata', undefined, { as }],
  ['PUT secret/data/a', { data: { a: 1 } }, { as }],
  ['PUT sys/leases/renew', { lease_id: 'none' }, { as }],
  ['POST sys/capabilities-self', { path: 'secret/a' }, { as }],
  ['GET none/a', undefined, { as }],
];

export const refusedTokens = stepList('refused tokens', [
  created('weak'),
  ...usedAs('weak'),
  created('revoked'),
  ['POST auth/token/revoke', { token: '{revoked}' }],
  ...usedAs('revoked'),
  ...usedAs(''),
  created('once', { num_uses: 1 }),
  ['GET cubbyhole/none', undefined, { as: 'once' }],
  ['GET cubbyhole/none', undefined, { as: 'once' }],
  created('fixed', { renewable: false }),
  ['PUT auth/token/renew-self', {}, { as: 'fixed' }],
  ['POST auth/token/roles/bound', { token_bound_cidrs: '127.9.9.9/32' }],
  [
    'POST auth/token/create/bound',
    { policies: ['default'] },
    { keep: { bound: 'auth.client_token' } },
  ],
  ['GET auth/token/lookup-self', undefined, { as: 'bound' }],
  ['DELETE auth/token/roles/bound'],
  ...['weak', 'fixed', 'bound'].map(
    (name): Row => ['POST auth/token/revoke', { token: `{${name}}` }],
  ),
]);

const RULES = {
  nothing: { denied_parameters: { '*': [] } },
  only: { allowed_parameters: { user: [] } },
  required: { required_parameters: ['user'] },
  options: { required_parameters: ['options'] },
  // The rule's comment makes `data` a field of a KV 1 secret, as in Vault.
  data: { allowed_parameters: { data: [] }, comment: 'parameters: 0.2.1' },
  version: { denied_parameters: { version: [] } },
};
const REQUESTS: readonly Row[] = [
  ['GET ruled/none'],
  ['DELETE ruled/a'],
  ['PUT secret/data/ruled', { data: { admin: 1 } }],
  ['PUT secret/data/ruled', { data: { user: 'a' }, options: {} }],
  ['PUT secret/data/ruled', { data: { user: 'a' }, options: { cas: 99 } }],
  ['PATCH secret/data/none', { data: { user: 'a' }, options: { cas: 1 } }],
  ['GET secret/data/none'],
  ['GET secret/data/none?version=1'],
];

export const parameters = stepList('rules about parameters', [
  ['POST sys/mounts/ruled', { type: 'kv' }],
  ...Object.entries(RULES).flatMap(([as, limits]): readonly Row[] => {
    const rule = { capabilities: ['create', 'update', 'patch', 'read', 'delete'], ...limits };
    const path = { 'ruled/*': rule, 'secret/data/*': rule };
    return [
      ['PUT sys/policies/acl/ruled', { policy: JSON.stringify({ path }) }],
      created(as, { policies: ['ruled'] }),
      ...REQUESTS.map(([line, body]): Row => [line, body, { as }]),
      ['POST auth/token/revoke', { token: `{${as}}` }],
      ['DELETE secret/metadata/ruled'],
    ];
  }),
  ['DELETE sys/policies/acl/ruled'],
  ['DELETE sys/mounts/ruled'],
]);
