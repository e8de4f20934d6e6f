import { constants } from 'node:os';
import { textOfBytes } from '../../../formats/go-template/index.ts';
import { encodingFault, savedText } from '../../../lib/index.ts';
import type {
  CommandConfig,
  ProgramConfig,
  ReadsConfig,
  SignalConfig,
  TemplateConfig,
  TemplateText,
  VariableConfig,
} from './agent-config.ts';
import type { ConfigBlock } from './config-block.ts';
import { bytesAt } from './connection-config.ts';
import { ownerIn } from './login-config.ts';

const COMMAND_MS = 30_000;
const EVERY_MS = 300_000;
const PER_SECOND_MAX = 50;
const AT_ONCE_MAX = 10;

export function templatesOf(top: ConfigBlock): readonly TemplateConfig[] {
  return top.blocks('template').map((block) => {
    const template = templateTextOf(block);
    const wait = block.block('wait');
    const minMs = wait?.durationMs('min') ?? 0;
    const read: TemplateConfig = {
      template,
      destination: block.required('destination', 'the file to write'),
      // A mode of 0 means the same as no setting.
      mode: block.mode('perms') || undefined,
      uid: ownerIn(block, 'user', 'uid'),
      gid: ownerIn(block, 'group', 'gid'),
      makesFolders: block.flag('create_dest_dirs') ?? true,
      keepsFormer: block.flag('backup') ?? false,
      fileSet: block.text('file_set'),
      wait: { minMs, maxMs: wait?.durationMs('max') ?? minMs * 4 },
      command: commandOf(block),
      signal: signalOf(block),
    };
    block.idle({ error_fatal: 'a failing template does not stop the others' });
    wait?.finish(false);
    block.finish(false);
    return read;
  });
}

function templateTextOf(block: ConfigBlock): TemplateText {
  const source = block.text('source');
  const contents = block.text('contents');
  if (source !== undefined && contents !== undefined)
    block.fault('contents and source are both set: keep one of them', 'source');
  if (source === undefined && contents === undefined)
    block.fault(`${block.name} is empty: set contents, or source for a file`);
  const bytes =
    source === undefined ? undefined : bytesAt(source, (why) => block.fault(why, 'source'));
  const left = block.text('left_delimiter');
  const text = contents ?? (bytes && templateIn(bytes, left || '{{', block));
  return {
    name: source ?? block.place,
    text: text ?? '',
    left,
    right: block.text('right_delimiter'),
    isStrict: block.flag('error_on_missing_key'),
    forbidden: [
      ...(block.list('function_denylist') ?? []),
      ...(block.list('function_blacklist') ?? []),
    ],
    sandbox: block.text('sandbox_path'),
  };
}

function commandOf(block: ConfigBlock): CommandConfig | undefined {
  const exec = block.block('exec');
  const env = exec?.block('env');
  const custom = Object.fromEntries(
    (env?.list('custom') ?? []).map((pair) => {
      const at = pair.indexOf('=');
      return [pair.slice(0, at), pair.slice(at + 1)];
    }),
  );
  env?.finish(false);
  const isOn = exec?.flag('enabled') ?? true;
  exec?.idle({
    kill_signal: 'SIGTERM is sent, and SIGKILL after it',
    kill_timeout: 'it has 5 seconds to exit after its timeout',
    reload_signal: 'write signal { pid_file = "..." signal = "HUP" } in the template',
    splay: 'changes do not reach all programs at once',
  });
  const own = exec?.command('command');
  const usualMs = block.durationMs('command_timeout');
  const timeoutMs = exec?.durationMs('timeout') || usualMs;
  const usual = block.command('command');
  const command = own ?? usual;
  exec?.finish(false);
  if (command === undefined || !isOn) return undefined;
  return { command, timeoutMs: timeoutMs || COMMAND_MS, env: custom };
}

/**
 * Preserves every byte, because a program may need another encoding than UTF-8, or a byte order mark. Only a template in
 * UTF-16 becomes UTF-8, because its actions would not be found otherwise.
 */
function templateIn(bytes: Buffer, left: string, block: ConfigBlock): string {
  const wide = Buffer.from(left, 'utf16le');
  if (!bytes.includes(wide) && !bytes.includes(wide.swap16())) return textOfBytes(bytes);
  const text = savedText(bytes);
  if (text === undefined) block.fault(encodingFault(bytes), 'source');
  return text ?? '';
}

/** Reads a block such as `signal { pid_file = "/run/nginx.pid" signal = "HUP" }`. */
function signalOf(block: ConfigBlock): SignalConfig | undefined {
  const signal = block.block('signal');
  if (signal === undefined) return undefined;
  const read = {
    pidFile: signal.required('pid_file', 'the file with the process id'),
    signal: signalIn(signal, 'signal') ?? 'SIGHUP',
  };
  signal.finish(false);
  return read;
}

function signalIn(block: ConfigBlock, setting: string): NodeJS.Signals | undefined {
  const text = block.text(setting)?.toUpperCase();
  if (text === undefined) return undefined;
  const name = text.startsWith('SIG') ? text : `SIG${text}`;
  if (Object.hasOwn(constants.signals, name)) return name as NodeJS.Signals;
  block.fault(`unknown signal ${text}: use a name such as SIGHUP`, setting);
  return undefined;
}

/** Reads the blocks `env_template "NAME" { ... }`. */
export function variablesOf(top: ConfigBlock): readonly VariableConfig[] {
  const found = top.blocks('env_template').flatMap((group) =>
    group.names().flatMap((name) => {
      const blocks = group.blocks(name);
      return blocks.map((block) => ({ name, block }));
    }),
  );
  const seen = new Set<string>();
  return found.map(({ name, block }) => {
    if (!/^[A-Za-z_][\w.-]*$/.test(name))
      block.fault(`${JSON.stringify(name)} is not a valid name for an environment variable`);
    if (seen.has(name)) block.fault(`the variable ${name} has two templates: keep one of them`);
    seen.add(name);
    const template = templateTextOf(block);
    block.idle({ error_fatal: 'a failing template does not stop the others' });
    block.finish(false);
    return { name, template };
  });
}

export function programOf(top: ConfigBlock): ProgramConfig | undefined {
  const exec = top.block('exec');
  if (exec === undefined) return undefined;
  const command = exec.command('command');
  if (command === undefined) exec.fault('exec needs a command to run');
  const restarts = exec.text('restart_on_secret_changes') ?? 'always';
  if (restarts !== 'always' && restarts !== 'never')
    exec.fault('write "always" or "never"', 'restart_on_secret_changes');
  const stopSignal = signalIn(exec, 'restart_stop_signal') ?? 'SIGTERM';
  exec.finish(false);
  return { command: command ?? [], restarts: restarts === 'always', stopSignal };
}

export function readsOf(top: ConfigBlock, failuresMax: number): ReadsConfig {
  const block = top.block('template_config');
  const read: ReadsConfig = {
    everyMs: block?.durationMs('static_secret_render_interval') || EVERY_MS,
    endsOnFailure: block?.flag('exit_on_retry_failure') ?? false,
    failuresMax,
    perSecondMax: Math.max(1, block?.count('reads_per_second_max') ?? PER_SECOND_MAX),
    atOnceMax: Math.max(1, block?.count('max_connections_per_host') || AT_ONCE_MAX),
  };
  block?.idle({
    lease_renewal_threshold: 'leases are replaced when a tenth of their TTL is left',
  });
  block?.finish(true);
  return read;
}
