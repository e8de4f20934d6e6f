import { utf8Bytes } from '../../lib/index.ts';
import type { http } from '../../lib/wire/index.ts';
import { usageError } from '../errors/usage.ts';
import { trimSlashes } from '../input/secret-path.ts';
import { destinationOf } from '../output/destination.ts';
import { writeTo } from '../output/write-file.ts';
import { CommandFailure } from './failures.ts';
import type { VaultCall } from './form.ts';
import { addressOf, pathIn, type SecretAddress } from './kv.ts';
import { noValue } from './paths.ts';
import { tokenFile } from './token-file.ts';

/** Writes a configuration with which an agent runs a program with KV secrets in its environment. */
export async function generateAgentConfig(c: VaultCall<'type' | 'path' | 'exec'>): Promise<void> {
  if (!c.options.text('type')) throw usageError('The flag -type=env-template is required');
  const [file = 'agent.hcl'] = c.args;
  const templates = new Map<string, string>();
  for (const typed of c.options.list('path')) {
    for (const secret of await secretsAt(c, trimSlashes(typed))) {
      for (const [variable, template] of await templatesOf(c, secret)) {
        if ((templates.get(variable) ?? template) !== template)
          throw new CommandFailure(`Two values would both be in the variable ${variable}`);
        templates.set(variable, template);
      }
    }
  }
  const command = (c.options.text('exec')?.trim() || 'env').split(/ +/);
  await writeTo(c.io, destinationOf(file), [utf8Bytes(configOf(c, templates, command))]);
  c.out.line(`Successfully generated ${JSON.stringify(file)} configuration file!`);
  c.io.err('Warning: it uses your own token. In production, give the agent its own login.\n');
}

async function secretsAt(c: VaultCall, typed: string): Promise<readonly SecretAddress[]> {
  const found = await addressOf(c, typed.replace(/\/\*$/, ''));
  const path = found.isVersioned ? found.path.replace(/^(?:meta)?data(?:\/|$)/, '') : found.path;
  if (!typed.endsWith('/*')) return [{ ...found, path }];
  return await secretsBelow(c, { ...found, path: path && `${path}/` });
}

async function secretsBelow(c: VaultCall, folder: SecretAddress): Promise<SecretAddress[]> {
  const at = pathIn(folder, 'folder');
  const { keys } = (await c.api.getData<http.List>(`${at}/?list=true`)) ?? {};
  if (keys === undefined) throw noValue(c, at);
  const secrets: SecretAddress[] = [];
  for (const key of keys) {
    const child = { ...folder, path: folder.path + key };
    secrets.push(...(key.endsWith('/') ? await secretsBelow(c, child) : [child]));
  }
  return secrets;
}

async function templatesOf(c: VaultCall, secret: SecretAddress): Promise<[string, string][]> {
  const at = pathIn(secret, 'data');
  const { body } = await c.api.send<http.Envelope<http.KvSecret>>('GET', at);
  if (!body?.data) throw noValue(c, at);
  const fields = Object.keys((secret.isVersioned ? body.data.data : body.data) ?? {});
  const data = secret.isVersioned ? '.Data.data' : '.Data';
  return fields.sort().map((field) => {
    const words = `${at.split('/').at(-1)} ${field}`.match(/[\p{L}\p{N}]+/gu) ?? [];
    // Anybody who writes the secret chooses these names, so they must not become template code.
    const value = /^[a-z_]\w*$/i.test(field) ? `${data}.${field}` : `index ${data} ${quote(field)}`;
    const template = `{{ with secret ${quote(at)} }}{{ ${value} }}{{ end }}`;
    return [words.join('_').toUpperCase(), template];
  });
}

/** Quotes a text for HCL or a Go template. In HCL, a dollar sign could begin an interpolation. */
function quote(text: string): string {
  return JSON.stringify(text).replaceAll('$', '\\u0024');
}

function configOf(c: VaultCall, templates: Map<string, string>, command: string[]): string {
  const tokenPath = tokenFile(c.io);
  if (tokenPath === undefined)
    throw usageError('Cannot find your token file without a home folder: set HOME');
  const blocks = [...templates].map(
    ([variable, template]) => `env_template ${quote(variable)} {
  contents             = ${quote(template)}
  error_on_missing_key = true
}
`,
  );
  const namespace = c.setting('namespace');
  return `vault {
  address = ${quote(c.api.address.origin)}${namespace ? `\n  namespace = ${quote(namespace)}` : ''}
}

auto_auth {
  method "token_file" {
    config = { token_file_path = ${quote(tokenPath)} }
  }
}

template_config {
  exit_on_retry_failure = true
}

${blocks.join('\n')}
exec {
  command = [${command.map(quote).join(', ')}]
}
`;
}
