/** Which rule decides about a path: wildcards, priorities, several policies, wrapping TTLs and identity templates. */
import { defineArea, type Side } from '../../search/index.ts';
import { type Case, cases, type Rule } from './cases.ts';
import { deliberate } from './deliberate.ts';

export const area = defineArea<Case>({
  async start({ ours, vault }) {
    const accessors = new Map<string, string>();
    for (const side of [ours, vault]) {
      await side.mount('kv');
      const { data } = await side.must('GET', 'sys/auth/token');
      accessors.set(side.name, data.accessor);
      const role = { allowed_entity_aliases: '*', allowed_policies_glob: '*' };
      await side.must('POST', 'auth/token/roles/any', role);
    }
    return { cases, play: (input, side) => play(input, side, accessors.get(side.name) ?? '') };
  },
  deliberate,
});

async function play(input: Case, side: Side, accessor: string): Promise<void> {
  const folder = `kv-shared/${side.id}`;
  const ruleText = ({ path, ...settings }: Rule) => {
    const filled = path.replaceAll('ACCESSOR', accessor).replaceAll('GROUP', side.id);
    const lines = Object.entries(settings).map(
      ([key, value]) => `${key} = ${JSON.stringify(value)}`,
    );
    return `path "${folder}/${filled}" {\n${lines.join('\n')}\n}\n`;
  };
  const policies: string[] = [];
  for (const [at, rules] of input.policies.entries())
    policies.push(await side.policy(`paths${at}`, rules.map(ruleText).join('')));
  const token = await tokenFor(input, policies, side, accessor);

  for (const probe of input.probes) {
    const { method, path, wrapTtl } = probe;
    // A write creates the secret on one side only if the verdicts differ, so each begins without it.
    const headers = wrapTtl === '' ? {} : { 'x-vault-wrap-ttl': wrapTtl };
    const send = async (label: string) => {
      const body = method === 'PUT' ? { a: 1 } : undefined;
      const reply = await side.send(method, `${folder}/${path}`, body, { token, headers });
      side.verdict(label, reply.status !== 403, reply.message, { isProbe: true, about: probe });
    };
    await send(method);
    if (method !== 'PUT') continue;
    await side.must('PUT', `${folder}/${path}`, { a: 0 });
    await send('PUT again');
    await side.must('DELETE', `${folder}/${path}`);
  }

  const asked = [
    ...new Set(input.probes.map(({ method, path }) => (method === 'LIST' ? `${path}/` : path))),
  ];
  const paths = asked.map((path) => `${folder}/${path}`);
  const { data } = await side.must('POST', 'sys/capabilities', { token, paths });
  for (const path of asked)
    side.observe('capabilities', data[`${folder}/${path}`].toSorted().join(), { path });
}

async function tokenFor(
  { team, holder }: Case,
  all: readonly string[],
  side: Side,
  accessor: string,
): Promise<string> {
  if (team === null)
    return (await side.must('POST', 'auth/token/create', { policies: all })).auth.client_token;
  const name = side.id;
  const metadata = { team };
  const policiesOf = (one: Case['holder']) => (holder === one ? all.slice(-1) : []);
  const entity = { name, metadata, policies: policiesOf('entity') };
  const { id } = (await side.must('POST', 'identity/entity', entity)).data;
  const alias = {
    name,
    canonical_id: id,
    mount_accessor: accessor,
    custom_metadata: team === '' ? {} : metadata,
  };
  await side.must('POST', 'identity/entity-alias', alias);
  const group = { name, metadata, member_entity_ids: [id], policies: policiesOf('group') };
  await side.must('POST', 'identity/group', group);
  const policies = ['default', ...all.slice(0, -1), ...policiesOf('token')];
  const { auth } = await side.must('POST', 'auth/token/create/any', {
    policies,
    entity_alias: name,
  });
  return auth.client_token;
}
