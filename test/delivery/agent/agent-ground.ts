import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { VaultHttp } from '../../../src/client/vault-http/index.ts';
import { readAgentConfig, runAgent, statusOf } from '../../../src/delivery/index.ts';
import type { Clock } from '../../../src/lib/index.ts';
import { type LogFields, type Logger } from '../../../src/lib/telemetry/index.ts';
import { approle } from '../../../src/plugins/auth/index.ts';
import { pkiEngine } from '../../../src/plugins/engines/index.ts';
import { managedKeys, noHsms, type Plugin } from '../../../src/vault/index.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';
import { startTlsVault, type TlsVault } from '../../harness/tls-vault.ts';

const ENDED = 'the test has ended';

type Reads = ReadonlyMap<string, number>;

/** A vault with secrets, a role for logins, and a folder for the files of agents. */
export class AgentGround implements AsyncDisposable {
  readonly vault: TlsVault;

  readonly #ticking: NodeJS.Timeout;

  private constructor(vault: TlsVault) {
    this.vault = vault;
    // Agents use the real time, and so does their vault.
    let lastMs = Date.now();
    vault.vault.clock.nowMs = lastMs;
    this.#ticking = setInterval(() => {
      const nowMs = Date.now();
      vault.vault.clock.advance(nowMs - lastMs);
      lastMs = nowMs;
    }, 20);
  }

  static async start(more: readonly Plugin[] = []): Promise<AgentGround> {
    const vault = await startTlsVault([pkiEngine(managedKeys(noHsms)), approle(), ...more]);
    const ground = new AgentGround(vault);
    await ground.write('sys/auth/approle', { type: 'approle' });
    const policy = 'path "secret/*" { capabilities = ["read", "list", "create", "update"] }';
    await ground.write('sys/policies/acl/app', { policy });
    await ground.write('auth/approle/role/app', { token_policies: 'app', token_ttl: '1h' });
    return ground;
  }

  /** @returns the answer's data. */
  async write(path: string, body: unknown): Promise<Readonly<Record<string, string>>> {
    const { status, json } = await this.vault.ask(`POST ${path}`, body);
    if (status >= 300) throw new Error(`POST ${path}: ${status} ${JSON.stringify(json)}`);
    return json?.data ?? {};
  }

  put(path: string, data: Readonly<Record<string, unknown>>) {
    return this.write(`secret/data/${path}`, { data });
  }

  /** @returns the wrapping token of the answer. */
  async wrapped(path: string): Promise<string> {
    const { address, identity, vault } = this.vault;
    const options = { addresses: [`https://${address}`], ca: identity.ca, token: vault.rootToken };
    using http = new VaultHttp(options);
    const headers = { 'x-vault-wrap-ttl': '60s' };
    const { body } = await http.send({ method: 'POST', path, body: {}, headers });
    return (body as { readonly wrap_info: { readonly token: string } }).wrap_info.token;
  }

  /**
   * How often each secret was read, sorted by count.
   * @param since an earlier result of this method.
   */
  reads(since: Reads = new Map()): Reads {
    const reads = new Map<string, number>();
    for (const { type, fields } of this.vault.vault.audit) {
      if (type !== 'response' || fields['operation'] !== 'kv.get') continue;
      // The name is hashed.
      const path = String(fields['path']);
      reads.set(path, (reads.get(path) ?? 0) + 1);
    }
    const more = [...reads].map(([path, count]) => [path, count - (since.get(path) ?? 0)] as const);
    return new Map(more.filter(([, count]) => count > 0).sort(([, a], [, b]) => a - b));
  }

  /** A folder with the files of the role, and the part of a configuration that logs in with them. */
  async role(role = 'app'): Promise<{ readonly folder: string; readonly login: string }> {
    const folder = temporaryFolder();
    const { json } = await this.vault.ask(`GET auth/approle/role/${role}/role-id`);
    const { secret_id } = await this.write(`auth/approle/role/${role}/secret-id`, {});
    writeFileSync(join(folder, 'role-id'), json.data.role_id);
    writeFileSync(join(folder, 'secret-id'), `${secret_id}\n`);
    writeFileSync(join(folder, 'ca.pem'), this.vault.identity.ca);
    const login = `
      vault { address = "https://${this.vault.address}" ca_cert = "${folder}/ca.pem" }
      auto_auth {
        method "approle" {
          min_backoff = "100ms"
          config { role_id_file_path = "${folder}/role-id" secret_id_file_path = "${folder}/secret-id" }
        }
        sink "file" { config { path = "${folder}/token" } }
      }`;
    return { folder, login };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#ticking);
    await this.vault[Symbol.asyncDispose]();
  }
}

export interface TestAgent {
  /** Its log lines, with their fields. */
  readonly said: readonly string[];
  readonly ended: Promise<number>;
  stop(): Promise<number>;
}

/** Runs an agent in this process until the test has finished. */
export function startAgent(
  folder: string,
  text: string,
  env: NodeJS.ProcessEnv = agentEnvironment(),
  clock?: Clock,
): TestAgent {
  const file = join(folder, 'agent.hcl');
  writeFileSync(file, text);
  const { config, faults } = readAgentConfig([file], {}, {});
  if (faults.length > 0) throw new Error(JSON.stringify(faults));
  const said: string[] = [];
  const stopping = new AbortController();
  const ports = {
    env,
    log: heard(said),
    signal: stopping.signal,
    ...(clock === undefined ? {} : { clock }),
  };
  const ended = runAgent(config, ports).then(statusOf);
  const stop = () => {
    stopping.abort(new Error(ENDED));
    return ended;
  };
  onTestFinished(async () => void (await stop()));
  return { said, ended, stop };
}

export function heard(said: string[]): Logger {
  const hear = (fields: LogFields, message: string) =>
    void said.push(`${message} ${JSON.stringify(fields)}`);
  const log: Logger = { debug: hear, info: hear, warn: hear, error: hear, child: () => log };
  return log;
}

/** The text of a file as soon as it differs from `before`. */
export async function newText(path: string, before = ''): Promise<string> {
  for (;;) {
    const text = textOf(path);
    if (text !== before) return text;
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
}

export function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

export async function until(isSo: () => boolean): Promise<void> {
  while (!isSo()) await new Promise((resolve) => setTimeout(resolve, 5));
}

/** Caches have their keys in a folder of the agent's user, so the tests use another folder. */
function agentEnvironment(): NodeJS.ProcessEnv {
  const { PATH, XDG_RUNTIME_DIR } = process.env;
  return { PATH, XDG_RUNTIME_DIR };
}
