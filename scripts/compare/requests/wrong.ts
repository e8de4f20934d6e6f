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
