import { allOperations } from '../../../src/server/plugins.ts';
import { ENGINES } from '../../harness/engine-things.ts';
import { METHODS, payloadOf, TOLD, typicalRequest } from '../../harness/neighbours.ts';
import { type Given, type Thing, thingsOf } from '../../harness/things.ts';
import { testIdentity } from '../../harness/tls.ts';
import { http, type Step, withoutBytes } from './steps.ts';

/** Operations that only return what is stored. Others create something, or describe the node. */
const READS =
  /^(?!seal|audit|recovery|counter|inventory|drift|why|leaver|cluster\.(?!.*Quota))\w+\.(?:get|list(?!Plugins|Ending)|lookup|static|export(?!Wrapped)|library|decrypt|verify|keys)/;

/**
 * Stores one object of each kind: those of `test/harness/things.ts`, which grows with every engine and auth method.
 *
 * @param given the addresses of the servers that the engines use.
 * @returns steps that read the objects, by gRPC and by HTTP.
 */
export async function storeObjects(
  given: Given,
  kept: ReadonlyMap<string, string>,
  run: (step: Step) => Promise<unknown>,
): Promise<readonly Step[]> {
  const { certificate } = await testIdentity();
  const things: readonly Thing[] = [
    ...METHODS.map((type): Thing => ['namespace.enableAuth', { path: type, type }]),
    ...['kv1', ...ENGINES].map((type): Thing => ['namespace.mount', { path: type, type }]),
    ['namespace.getAuth', { path: 'userpass' }],
    ['policy.put', { name: 'asker', policy: 'path "*" { capabilities = ["update"] }' }],
    [
      'userpass.putUser',
      { mount: 'userpass', user: 'asker', password: 'any', tokenPolicies: { items: ['asker'] } },
    ],
    ['userpass.login', { mount: 'userpass', user: 'asker', password: 'any' }],
    ...thingsOf('mine', certificate),
  ];
  for (const [call, payload] of things) {
    const keep = Object.fromEntries(TOLD.map((field) => [`${call}.${field}`, field]));
    const token = call === 'emergency.ask' ? 'userpass.login.token' : 'root';
    await run({ call, request: withoutBytes(payloadOf(payload, given)), keep, token });
    for (const [name, value] of kept) given.set(name, value);
    given.set('accessor', kept.get('namespace.getAuth.accessor') ?? '');
  }
  return [...allOperations().values()]
    .filter(({ name, effect, portClient }) => effect === 'read' && !portClient && READS.test(name))
    .flatMap((operation) => {
      const request = typicalRequest(operation, 'mine', given, certificate);
      const call = { call: operation.name, request: withoutBytes(request) };
      const query = operation.capability === 'list' ? '?list=true' : '';
      try {
        return [call, http(`GET ${operation.policyPath(request)}${query}`)];
      } catch {
        // The request lacks a part of the path, so it names no object.
        return [];
      }
    });
}
