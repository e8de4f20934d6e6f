/**
 * Programs also depend on the status of a deletion, a refusal or an odd request. These requests are derived from a
 * release's routes, so they include those that nobody thought of.
 */
import { existsSync } from 'node:fs';
import type { Facts } from '../interfaces/index.ts';
import { recordedFile, unpacked } from '../releases.ts';
import { RecordedNode, type RecordedNodeOptions } from './recorded-node.ts';
import { replay } from './recording.ts';
import { type Answer, type Exchange, http, nameOf, type Step } from './steps.ts';

export type Statuses = readonly (readonly [Step, Answer['status']])[];

/** The mounts of a filled vault, by the name that routes have for them. None of them contacts another server. */
const MOUNTS: Readonly<Record<string, string>> = {
  kv: 'secret',
  kv1: 'plain',
  transit: 'crypto',
  pki: 'authority',
  totp: 'codes',
  approle: 'apps',
  userpass: 'people',
};
const INCLUDED = new RegExp(
  `^(?:(?:auth/)?(?:${Object.values(MOUNTS).join('|')}|token)/|cubbyhole|identity/(?:entity|group|alias|lookup|oidc)|sys/(?:auth/|mounts|namespaces|polic|leases|wrapping|tools|capabilities|quotas))`,
);
/** These would revoke the root token, contact other servers, or generate RSA keys, which is slow. */
const EXCLUDED = /revoke-self|acme|^secret\/rotat|^authority\/.*(?:generate|root\/rotate)/;
/** Deletions come last, so that the other requests find their objects. */
const METHODS = ['GET', 'POST', 'PATCH', 'DELETE'];

/** Gives more routes an object with the name "web". */
const objects: readonly Step[] = [
  http('POST secret/data/web', { data: { a: 'b' } }),
  http('POST plain/web', { a: 'b' }),
  http('POST cubbyhole/web', { a: 'b' }),
  http('POST crypto/keys/web', {}),
  http('PATCH authority/issuer/default', { issuer_name: 'web' }),
  http('POST authority/key/default', { key_name: 'web' }),
  http('POST sys/mounts/codes', { type: 'totp' }),
  http('POST codes/keys/web', { generate: true, issuer: 'shop', account_name: 'web' }),
  http('POST sys/mounts/web', { type: 'kv' }),
  http('POST sys/auth/web', { type: 'approle' }),
  http('POST auth/people/users/web', { password: 'correct horse' }),
  http('POST auth/token/roles/web', { orphan: true }),
  http('POST identity/entity/name/web', { policies: ['web'] }),
  http('POST identity/group/name/web', { policies: ['web'] }),
];

/**
 * Records the statuses with which a new vault of a release answers after `filled`.
 * @param facts those of its node, with its routes.
 */
export async function recordStatuses(
  options: RecordedNodeOptions,
  filled: readonly Exchange[],
  facts: Facts,
): Promise<Statuses> {
  await using node = await RecordedNode.prepare(options);
  await node.found();
  await replay(filled, node);
  const usual = [...filled.map(({ step }) => step), ...objects];
  const steps = [
    ...objects,
    ...usual.flatMap(oddForms),
    ...METHODS.flatMap((method) => routeRequests(facts, method)),
  ];
  const statuses: Statuses[number][] = [];
  for (const step of steps) statuses.push([step, (await node.run(step)).status]);
  return statuses;
}

/** Repeats a release's requests in a vault that its steps have filled. @returns a line for each other status. */
export async function changedStatuses(
  release: string,
  node: RecordedNode,
): Promise<readonly string[]> {
  // The first three releases have none.
  if (!existsSync(recordedFile(release, 'statuses.json.br'))) return [];
  const lines: string[] = [];
  for (const [step, then] of JSON.parse(
    unpacked(release, 'statuses.json').toString(),
  ) as Statuses) {
    const { status } = await node.run(step);
    if (status === then) continue;
    const body = 'body' in step ? ` ${JSON.stringify(step.body)}` : '';
    lines.push(
      `${nameOf(step)}${body} as ${step.token ?? 'root'}: status was ${then}, is ${status}`,
    );
  }
  return lines;
}

/** A write with no object as its body, with each field null and of a wrong type, with an unknown field, and once more. */
function oddForms(step: Step): readonly Step[] {
  if (!('http' in step) || step.body === undefined || EXCLUDED.test(step.http.split(' ')[1] ?? ''))
    return [];
  const body = step.body as object;
  const changed = Object.keys(body).flatMap((field) =>
    [null, [{}]].map((value) => ({ ...body, [field]: value })),
  );
  return ['text', ...changed, { ...body, unknown: 1 }, body].map((odd) => http(step.http, odd));
}

/** Each route without fields: with an invalid token, with one that has few rights, and for a present and an absent name. */
function routeRequests(facts: Facts, method: string): readonly Step[] {
  const start = `route ${method} /`;
  const paths = Object.keys(facts)
    .filter((name) => name.startsWith(start))
    .map((name) =>
      name.slice(start.length).replace(/\{(\w+)_mount_path\}/, (all, type) => MOUNTS[type] ?? all),
    )
    .filter((path) => INCLUDED.test(path) && !EXCLUDED.test(path))
    // The parts of an object come before the object.
    .sort()
    .reverse();
  const body = method === 'POST' || method === 'PATCH' ? {} : undefined;
  return paths.flatMap((path) => {
    const line = (name: string) =>
      `${method} ${path.replaceAll('{}', name).replace(/\/$/, '?list=true')}`;
    return [
      ...['invalid', 'reader'].map((token) => http(line('web'), body, { token })),
      ...[...new Set([line(`absent-${method.toLowerCase()}`), line('web')])].map((one) =>
        http(one, body),
      ),
    ];
  });
}
