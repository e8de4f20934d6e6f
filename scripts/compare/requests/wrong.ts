import { stepList } from '../step.ts';

const form = { headers: { 'content-type': 'application/x-www-form-urlencoded' } };

export const bodies = stepList('bodies that clients get wrong', [
  ['POST secret/data/a', '{"data":{"a":1}'],
  ['POST secret/data/a', 'nonsense'],
  ['POST secret/data/a', '[1]'],
  ['POST secret/data/a', 'null'],
  ['POST secret/data/a', '{"data":{"a":1},"data":{"a":2}}'],
  ['DELETE secret/metadata/a'],
  ['POST secret/data/a', '{"data":{"a":12345678901234567890,"b":1.10}}'],
  ['GET secret/data/a'],
  ['POST secret/data/a', 'data=1', form],
  ['POST sys/tools/hash', 'input=YQ==', form],
  ['PATCH secret/data/a', { data: { a: 2 } }, { headers: { 'content-type': 'application/json' } }],
  ['POST secret/metadata/a', { max_versions: 'x' }],
  ['POST secret/metadata/a', { max_versions: [1] }],
  ['POST secret/metadata/a', { cas_required: 'x' }],
  ['POST auth/token/create', { policies: { a: 1 } }],
  ['POST auth/token/create', { ttl: {} }],
  ['POST auth/token/create', { nonsense: 1, ttl: '1m' }],
  ['POST sys/policies/acl/odd', { policy: 5 }],
  ['DELETE secret/metadata/a'],
]);

export const looseForms = stepList('loose forms of values', [
  [
    'POST sys/mounts/loose',
    { type: 'ssh', config: [{ default_lease_ttl: '.5h' }, { max_lease_ttl: '+1.h' }] },
  ],
  ['GET sys/mounts/loose/tune'],
  [
    'POST loose/roles/a',
    {
      key_type: 'ca',
      allow_user_certificates: 'T',
      default_extensions: [{ 'permit-pty': '' }],
      default_critical_options: [{ a: '1' }, { a: 2, b: '3' }],
      allowed_user_key_lengths: [{ rsa: [2048, '4096'] }],
    },
  ],
  ['GET loose/roles/a'],
  ['DELETE sys/mounts/loose'],
  ['POST secret/data/loose', { data: [{ a: 1 }, { b: [{ c: 2 }] }], options: [{ cas: 0 }] }],
  ['POST secret/data/loose', { data: { a: 2 }, options: [{ cas: 0 }] }],
  ['POST secret/metadata/loose', { custom_metadata: [{ a: 'b' }], max_versions: '0x10' }],
  ['GET secret/data/loose'],
  ['DELETE secret/metadata/loose'],
  ['POST identity/group/name/org/devs', { metadata: [{ a: null }], policies: {} }],
  ['POST identity/group/name/org/devs', { metadata: [{ a: '1' }, 'b=2'] }],
  ['GET identity/group/name/org/devs'],
  ['DELETE identity/group/name/org/devs'],
]);

export const paths = stepList('paths that clients get wrong', [
  ['GET secret/data/../metadata/a'],
  ['GET secret/data/%2e%2e/a'],
  ['GET secret/data/a%2fb'],
  ['GET secret/data/a%00b'],
  ['GET secret/data/%zz'],
  ['GET secret/data/a?version=1&version=2'],
  ['OPTIONS secret/data/a'],
  ['HEAD secret/data/a'],
  ['POST sys/health', {}],
  ['DELETE sys/health'],
  ['GET auth/none/login'],
  ['POST auth/none/login', {}, { as: '' }],
  ['GET identity/none'],
  ['GET cubbyhole'],
  ['LIST sys/none'],
]);
