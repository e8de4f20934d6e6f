import { generateKeyPairSync } from 'node:crypto';
import { stepList } from '../step.ts';

const tokens = {
  token_ttl: '1h',
  token_max_ttl: 7200,
  token_policies: 'a,b',
  token_bound_cidrs: ['127.0.0.0/8'],
  token_num_uses: 3,
  token_type: 'default',
};
const nothing = { token_policies: null, token_bound_cidrs: null, token_num_uses: null };

const APP = 'auth/app/role/web';

export const approle = stepList('programs with a role', [
  ['POST sys/auth/app', { type: 'approle' }],
  ['LIST auth/app/role'],
  [`GET ${APP}`],
  [`POST ${APP}`, { ...tokens, secret_id_ttl: '10m', secret_id_num_uses: 2 }],
  [`GET ${APP}`],
  [`POST ${APP}`, nothing],
  [`GET ${APP}`],
  [`POST ${APP}`, { token_type: 'nonsense' }],
  [`POST ${APP}`, { token_bound_cidrs: 'nowhere' }],
  [`GET ${APP}/role-id`, undefined, { keep: { role: 'data.role_id' } }],
  [
    `POST ${APP}/secret-id`,
    { metadata: '{"a":"b"}' },
    { keep: { secret: 'data.secret_id', accessor: 'data.secret_id_accessor' } },
  ],
  [`POST ${APP}/secret-id`, { cidr_list: 'nowhere' }],
  [`LIST ${APP}/secret-id`],
  [`POST ${APP}/secret-id/lookup`, { secret_id: '{secret}' }],
  [`POST ${APP}/secret-id/lookup`, { secret_id: 'none' }],
  [`POST ${APP}/secret-id-accessor/lookup`, { secret_id_accessor: '{accessor}' }],
  [`POST ${APP}/secret-id-accessor/lookup`, { secret_id_accessor: 'none' }],
  ['POST auth/app/login', { role_id: '{role}', secret_id: '{secret}' }, { as: '' }],
  ['POST auth/app/login', { role_id: '{role}', secret_id: 'wrong' }, { as: '' }],
  ['POST auth/app/login', { role_id: 'wrong', secret_id: '{secret}' }, { as: '' }],
  ['POST auth/app/login', {}, { as: '' }],
  [`POST ${APP}/secret-id/destroy`, { secret_id: '{secret}' }],
  [`POST ${APP}/secret-id/destroy`, { secret_id: '{secret}' }],
  [`POST ${APP}/secret-id-accessor/destroy`, { secret_id_accessor: 'none' }],
  [`POST ${APP}/role-id`, { role_id: 'chosen' }],
  [`GET ${APP}/role-id`],
  ...[
    'policies',
    'token-ttl',
    'token-max-ttl',
    'secret-id-num-uses',
    'secret-id-ttl',
    'period',
    'bind-secret-id',
    'token-bound-cidrs',
    'secret-id-bound-cidrs',
    'local-secret-ids',
    'token-num-uses',
  ].map((part) => [`GET ${APP}/${part}`] as const),
  [`DELETE ${APP}/policies`],
  [`GET ${APP}/policies`],
  ['POST auth/app/tidy/secret-id'],
  ['LIST auth/app/role'],
  [`DELETE ${APP}`],
  [`DELETE ${APP}`],
  ['DELETE sys/auth/app'],
]);

const ANN = 'auth/people/users/ann';

export const userpass = stepList('people with a password', [
  ['POST sys/auth/people', { type: 'userpass' }],
  ['LIST auth/people/users'],
  [`GET ${ANN}`],
  [`POST ${ANN}`, { ...tokens, password: 'correct horse' }],
  [`GET ${ANN}`],
  [`POST ${ANN}`, nothing],
  [`GET ${ANN}`],
  ['POST auth/people/users/bob', { policies: 'x', ttl: '5m' }],
  ['POST auth/people/users/bob', { password: 'correct horse', policies: 'x', ttl: '5m' }],
  ['GET auth/people/users/bob'],
  ['POST auth/people/login/ann', { password: 'correct horse' }, { as: '' }],
  ['POST auth/people/login/ANN', { password: 'correct horse' }, { as: '' }],
  ['POST auth/people/login/ann', { password: 'wrong' }, { as: '' }],
  ['POST auth/people/login/ann', {}, { as: '' }],
  ['POST auth/people/login/nobody', { password: 'wrong' }, { as: '' }],
  [`POST ${ANN}/password`, { password: 'battery staple' }],
  [`POST ${ANN}/password`, {}],
  [`POST ${ANN}/policies`, { token_policies: ['c'] }],
  [`GET ${ANN}`],
  ['LIST auth/people/users'],
  [`DELETE ${ANN}`],
  [`DELETE ${ANN}`],
  ['DELETE auth/people/users/of%20nobody'],
  ['DELETE sys/auth/people'],
]);

const issuer = generateKeyPairSync('ec', { namedCurve: 'P-256' }).publicKey;
const key = issuer.export({ type: 'spki', format: 'pem' }).toString();
const claims = { role_type: 'jwt', user_claim: 'sub', bound_audiences: 'a' };

export const jwt = stepList('tokens of another issuer', [
  ['POST sys/auth/ci', { type: 'jwt' }],
  ['GET auth/ci/config'],
  ['POST auth/ci/config', {}],
  ['POST auth/ci/config', { jwt_validation_pubkeys: 'nonsense' }],
  ['POST auth/ci/config', { jwt_validation_pubkeys: key, bound_issuer: 'i', default_role: 'r' }],
  ['GET auth/ci/config'],
  ['LIST auth/ci/role'],
  ['GET auth/ci/role/none'],
  ['POST auth/ci/role/r', { ...tokens, ...claims, bound_claims: { a: ['b'] }, groups_claim: 'g' }],
  ['GET auth/ci/role/r'],
  ['POST auth/ci/role/r', { ...claims, ...nothing, bound_claims: null, groups_claim: null }],
  ['GET auth/ci/role/r'],
  ['POST auth/ci/role/w', { role_type: 'jwt' }],
  ['POST auth/ci/role/w', { ...claims, role_type: 'nonsense' }],
  ['LIST auth/ci/role'],
  ['POST auth/ci/login', { role: 'r', jwt: 'nonsense' }, { as: '' }],
  ['POST auth/ci/login', { role: 'none', jwt: 'nonsense' }, { as: '' }],
  ['POST auth/ci/login', {}, { as: '' }],
  ['DELETE auth/ci/role/r'],
  ['DELETE auth/ci/role/r'],
  ['DELETE sys/auth/ci'],
]);

const pods = { bound_service_account_names: 'a', bound_service_account_namespaces: 'b' };

export const kubernetes = stepList('service accounts of Kubernetes', [
  ['POST sys/auth/pods', { type: 'kubernetes' }],
  ['GET auth/pods/config'],
  ['POST auth/pods/config', {}],
  ['POST auth/pods/config', { kubernetes_host: 'https://127.0.0.1:1', kubernetes_ca_cert: 'x' }],
  ['LIST auth/pods/role'],
  ['GET auth/pods/role/none'],
  ['POST auth/pods/role/r', { ...tokens, ...pods, audience: 'x' }],
  ['GET auth/pods/role/r'],
  ['POST auth/pods/role/r', { ...nothing, ...pods, audience: null }],
  ['GET auth/pods/role/r'],
  ['POST auth/pods/role/w', {}],
  ['POST auth/pods/login', { role: 'none', jwt: 'nonsense' }, { as: '' }],
  ['DELETE auth/pods/role/r'],
  ['DELETE auth/pods/role/r'],
  ['DELETE sys/auth/pods'],
]);

export const ldap = stepList('people of a directory', [
  ['POST sys/auth/staff', { type: 'ldap' }],
  ['GET auth/staff/config'],
  ['POST auth/staff/config', { url: 'ldaps://127.0.0.1:1', userdn: 'ou=a', userattr: 'uid' }],
  ['GET auth/staff/config'],
  ['LIST auth/staff/groups'],
  ['POST auth/staff/groups/g', { policies: 'a,b' }],
  ['GET auth/staff/groups/g'],
  ['POST auth/staff/users/u', { policies: ['a'], groups: 'g,h' }],
  ['GET auth/staff/users/u'],
  ['POST auth/staff/users/u', { policies: null, groups: null }],
  ['GET auth/staff/users/u'],
  ['LIST auth/staff/users'],
  ['GET auth/staff/users/none'],
  ['DELETE auth/staff/users/u'],
  ['DELETE auth/staff/users/u'],
  ['DELETE auth/staff/groups/g'],
  ['DELETE sys/auth/staff'],
]);

export const certificates = stepList('certificates of clients', [
  ['POST sys/auth/machines', { type: 'cert' }],
  ['GET auth/machines/config'],
  ['LIST auth/machines/certs'],
  ['GET auth/machines/certs/none'],
  ['POST auth/machines/certs/c', {}],
  ['POST auth/machines/certs/c', { certificate: 'nonsense' }],
  ['POST auth/machines/login', {}, { as: '' }],
  ['DELETE auth/machines/certs/none'],
  ['DELETE sys/auth/machines'],
]);
