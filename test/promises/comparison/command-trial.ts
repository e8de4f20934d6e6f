import { type Answer, command, http, type Step } from '../recording/steps.ts';
import type { Trial } from './trial.ts';

/** Both command lines have these. FLAGS marks the place for flags. */
const COMMON = [
  'kv get FLAGS kv/dev/app',
  'kv get FLAGS kv/absent',
  'kv put FLAGS kv/{round} a=1',
  'kv list FLAGS kv/dev',
  'kv metadata get FLAGS kv/dev/app',
  'read FLAGS auth/apps/role/web',
  'read FLAGS identity/entity/name/ana',
  'read FLAGS auth/apps/role/absent',
  'list FLAGS auth/apps/role',
  'write FLAGS auth/apps/login role_id=web',
  'write FLAGS auth/apps/login role_id=absent',
  'token create FLAGS --policy=web --ttl=1h',
  'token capabilities FLAGS kv/data/dev/app',
  'policy read FLAGS web',
  'policy list FLAGS',
  'secrets list FLAGS',
  'auth list FLAGS',
  'namespace list FLAGS',
];
const LINES = [
  ...COMMON,
  ...COMMON.map((line) => `vault ${line}`),
  'kv diff FLAGS kv/dev/app kv/prod/app',
  'kv diff FLAGS --names-only kv/dev/ kv/prod/',
  'vault list FLAGS -detailed identity/entity/id',
  'vault list FLAGS -detailed identity/group/id',
  'vault kv get FLAGS -wrap-ttl=1h kv/dev/app',
  'vault token lookup FLAGS {member}',
  'vault token renew FLAGS {member}',
];

/** Commands as scripts run them. They have a namespace of their own, so that lists don't depend on other trials. */
export function commandTrial(name: string): Trial {
  const write = (path: string, body: object) => http(`POST ${name}/${path}`, body);
  const run = (line: string) => command(line.replace('FLAGS', `--namespace=${name} --format=json`));
  return {
    about: 'commands',
    setUp: [
      http(`POST sys/namespaces/${name}`, {}),
      write('sys/namespaces/lab', {}),
      write('sys/mounts/kv', { type: 'kv-v2' }),
      write('kv/data/dev/app', { data: { user: 'app', port: 5432, tags: ['a'], DEBUG: true } }),
      write('kv/data/prod/app', { data: { user: 'app', port: 5433, tags: ['a'] } }),
      write('kv/metadata/dev/app', { custom_metadata: { environment_fields: 'DEBUG' } }),
      write('sys/policies/acl/web', { policy: 'path "kv/*" { capabilities = ["read"] }' }),
      write('sys/auth/apps', { type: 'approle' }),
      write('auth/apps/role/web', {
        bind_secret_id: false,
        secret_id_bound_cidrs: '127.0.0.0/8',
        token_ttl: '1h',
      }),
      write('auth/apps/role/web/role-id', { role_id: 'web' }),
      write('identity/entity', { name: 'ana', policies: ['web'] }),
      write('identity/group', { name: 'devs' }),
      http(
        `POST ${name}/auth/token/create`,
        { policies: ['web'], ttl: '2h' },
        { keep: { member: 'auth.client_token' } },
      ),
    ],
    sequences: LINES.map((line) => [run(line)]),
  };
}

/** Returns the command with `--field` for each row of the table that it prints. */
export async function fieldCommands(
  step: Step,
  run: (step: Step) => Promise<Answer>,
): Promise<readonly Step[]> {
  if (!('command' in step)) return [];
  const withFlag = (flag: string) => command(step.command.replace('--format=json', flag));
  const { status, out } = await run(withFlag('--format=table'));
  if (status !== 0) return [];
  const names = new Set(String(out).match(/^[a-z]\w*(?=:? {2})/gm));
  const steps = [...names].map((name) => withFlag(`--format=table --field=${name}`));
  const offered: Step[] = [];
  for (const one of steps) if ((await run(one)).status === 0) offered.push(one);
  return offered;
}
