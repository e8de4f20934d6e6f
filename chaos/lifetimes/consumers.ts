import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePortRow } from '../../src/cli/local-cluster/index.ts';
import { VaultHttp } from '../../src/client/vault-http/index.ts';
import { dataOf, HOST_NAME, type Operator, pathOf } from './operator.ts';
import { type ConsumerPlan, type Credential, isOfVault, leaseNames } from './plan.ts';
import { Program, type ProgramOptions, VAULT_PROGRAM, writeFiles } from './program.ts';
import type { Server } from './servers.ts';

/** A running consumer, as the program that it supplies sees it. */
export interface Consumer {
  readonly process: Program;
  readonly credentials: readonly Credential[];
  /** "USER PASSWORD", a certificate with its key, or a token. Empty before the first. */
  held(credential: Credential): Promise<string>;
  /** How often it has started its program. */
  starts?(): Promise<number>;
}

export interface ConsumerSetting extends ProgramOptions {
  readonly plan: ConsumerPlan;
  readonly server: Server;
  readonly operator: Operator;
  /** The main module of the build. */
  readonly program: string;
  /** Disposed of when the seed ends. */
  readonly stack: AsyncDisposableStack;
}

export const LOGINS = [...leaseNames, 'static'] as const;
const PROXY_CALL_MS = 4_000;

/** Our agent or Vault's, with a file for each credential. */
export async function startAgent(setting: ConsumerSetting): Promise<Consumer> {
  const template = Object.entries(templatesOf(setting.plan)).map(([name, contents]) => ({
    contents,
    destination: join(setting.folder, name),
  }));
  return {
    process: await startWithAutoAuth(setting, 'agent', { template }),
    credentials: [...LOGINS, 'certificate', 'token'],
    held: fileReader(setting),
  };
}

/** A caching proxy. Its program requests the login before each use, and keeps the last one if that fails. */
export async function startProxy(setting: ConsumerSetting): Promise<Consumer> {
  const { name } = setting.plan;
  const address = `127.0.0.1:${await freePortRow(1)}`;
  const http = setting.stack.use(
    new VaultHttp({ addresses: [`http://${address}`], timeoutMs: PROXY_CALL_MS }),
  );
  const last = new Map<Credential, string>();
  return {
    process: await startWithAutoAuth(setting, isOfVault(name) ? 'proxy' : 'agent', {
      cache: {},
      api_proxy: { use_auto_auth_token: true },
      listener: [{ tcp: { address, tls_disable: true } }],
    }),
    credentials: LOGINS,
    async held(credential) {
      const response = await http
        .send({ method: 'GET', path: pathOf(name, credential) })
        .catch(() => undefined);
      if (response?.status === 200) {
        const { username, password } = dataOf(response);
        last.set(credential, `${String(username)} ${String(password)}`);
      }
      return last.get(credential) ?? '';
    },
  };
}

/** `run --watch`, whose program copies its variables to files. */
export async function startRun(setting: ConsumerSetting): Promise<Consumer> {
  const { plan, folder, program } = setting;
  await createAppRole(setting);
  const secrets = LOGINS.map((login, at) => ({
    path: pathOf(plan.name, login),
    prefix: `db${at}_`,
  }));
  const script = [
    'date +%T.%N >> starts',
    ...LOGINS.map(
      (login, at) => `printf %s "$db${at}_username $db${at}_password" > new; mv new ${login}`,
    ),
    'exec setpriv --pdeathsig=KILL sleep 3600',
  ];
  writeFiles(folder, {
    '.strongroom.yaml': JSON.stringify({ secrets, command: script.join('\n') }),
  });
  const flags = `run --watch --login approle path=${plan.name} role_id=app secret_id=@secret-id`;
  const read = fileReader(setting);
  return {
    process: new Program([process.execPath, program, ...flags.split(' ')], setting),
    credentials: LOGINS,
    held: read,
    starts: async () => (await read('starts')).split('\n').length - 1,
  };
}

export async function startClient(setting: ConsumerSetting): Promise<Consumer> {
  const { plan, program } = setting;
  await createAppRole(setting);
  const args = [
    join(import.meta.dirname, 'client/main.ts'),
    join(program, '../../client/index.js'),
    plan.isVariant ? 'follow' : 'ask',
    ...LOGINS.map((login) => `${login}=${pathOf(plan.name, login)}`),
  ];
  return {
    process: new Program([process.execPath, ...args], setting),
    credentials: LOGINS,
    held: fileReader(setting),
  };
}

export function templatesOf({ name, isVariant }: ConsumerPlan): Readonly<Record<string, string>> {
  const issue = `"${pathOf(name, 'certificate')}" "common_name=${HOST_NAME}"`;
  const logins = LOGINS.map(
    (login) =>
      [
        login,
        `{{ with secret "${pathOf(name, login)}" }}{{ .Data.username }} {{ .Data.password }}{{ end }}`,
      ] as const,
  );
  const certificate = isVariant
    ? `{{ with pkiCert ${issue} }}{{ .Cert }}\n{{ .Key }}{{ end }}`
    : `{{ with secret ${issue} }}{{ .Data.certificate }}\n{{ .Data.private_key }}{{ end }}`;
  return { ...Object.fromEntries(logins), certificate };
}

async function startWithAutoAuth(
  setting: ConsumerSetting,
  command: string,
  blocks: object,
): Promise<Program> {
  const { plan, folder, server, program } = setting;
  await createAppRole(setting);
  const addresses = isOfVault(plan.name) ? server.addresses.slice(0, 1) : server.addresses;
  const files = {
    role_id_file_path: 'role-id',
    secret_id_file_path: 'secret-id',
    remove_secret_id_file_after_reading: false,
  };
  const config = {
    log_level: 'debug',
    vault: { address: addresses.join(), ca_cert: 'ca.pem' },
    auto_auth: {
      method: [{ type: 'approle', mount_path: `auth/${plan.name}`, config: files }],
      sink: [{ type: 'file', config: { path: join(folder, 'token') } }],
    },
    ...blocks,
  };
  writeFiles(folder, { 'config.json': JSON.stringify(config) });
  const executable = isOfVault(plan.name) ? [VAULT_PROGRAM] : [process.execPath, program];
  return new Program([...executable, command, '--config=config.json'], setting);
}

async function createAppRole({ plan, operator, folder }: ConsumerSetting): Promise<void> {
  const role = `auth/${plan.name}/role/app`;
  await operator.createLogin(plan, 'approle', {});
  await operator.write(`${role}/role-id`, { role_id: 'app' });
  const { secret_id: secretId } = await operator.write(`${role}/secret-id`);
  writeFiles(folder, { 'role-id': 'app', 'secret-id': String(secretId) });
}

function fileReader({ folder }: ConsumerSetting) {
  return (name: string) => {
    const file = join(folder, name);
    return Promise.resolve(existsSync(file) ? readFileSync(file, 'utf8') : '');
  };
}
