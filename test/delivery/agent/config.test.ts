import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { planOf, readAgentConfig } from '../../../src/delivery/index.ts';
import { bytesOfText } from '../../../src/formats/go-template/index.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

/** @returns the configuration, and its problems without the name of the folder. */
function read(
  text: string | Uint8Array,
  env: Readonly<Record<string, string>> = {},
  name = 'a.hcl',
) {
  const folder = temporaryFolder();
  writeFileSync(join(folder, name), text);
  const { config, faults } = readAgentConfig([join(folder, name)], {}, env);
  const told = faults.map(({ place, why }) => `${place.replace(`${folder}/`, '')}: ${why}`);
  return { config, told };
}

const LOGIN = 'auto_auth { method "token_file" { config { token_file_path = "t" } } }\n';
const TEMPLATE = 'template { contents = "x" destination = "/tmp/x" }\n';

describe('a configuration of another agent', () => {
  it('works unchanged, in each way that people write it', () => {
    const { config, told } = read(`
      pid_file = "./pidfile"
      vault = { address = "http://127.0.0.1:1111" retry { num_retries = -1 } }
      auto_auth {
        method {
          type = "approle"
          mount_path = "auth/own/"
          config = { role_id_file_path = "r" secret_id_file_path = "s" remove_secret_id_file_after_reading = false }
        }
        sink = { type = "file" config = { path = "/tmp/sink" mode = 0640 } }
        sink "file" { wrap_ttl = "5m" config { path = "/tmp/other" mode = "440" } }
      }
      template { source = "/dev/null" destination = "/tmp/a" perms = 0644 error_on_missing_key = true }
      template {
        contents = "a" destination = "/tmp/b" perms = "0400" left_delimiter = "<<"
        exec { command = ["reload", "now"] timeout = "10s" }
      }
      listener "tcp" { address = "127.0.0.1:8300" tls_disable = true }
      listener { type = "unix" address = "/tmp/s" socket_mode = "0660" }
      cache {}
      api_proxy { use_auto_auth_token = "force" }`);
    expect(told).toEqual([]);
    expect(config).toMatchObject({
      connection: { addresses: ['http://127.0.0.1:1111'] },
      sinks: [
        { path: '/tmp/sink', mode: 0o640 },
        { path: '/tmp/other', mode: 0o440, wrapTtlMs: 300_000 },
      ],
      templates: [
        { mode: 0o644, template: { isStrict: true } },
        { mode: 0o400, command: { command: ['reload', 'now'], timeoutMs: 10_000 } },
      ],
      listeners: [
        { kind: 'tcp', address: '127.0.0.1:8300' },
        { kind: 'unix', mode: 0o660 },
      ],
      proxy: { ownToken: 'always', hasCache: true },
    });
  });

  it('may be JSON, in which file modes are texts or numbers', () => {
    const text = JSON.stringify({
      auto_auth: {
        method: [{ type: 'token_file', config: { token_file_path: 't' } }],
        sinks: [{ sink: { type: 'file', config: { path: '/tmp/s', mode: 416 } } }],
      },
      template: [
        { contents: 'a', destination: '/tmp/a', perms: '0600' },
        { contents: 'b', destination: '/tmp/b' },
      ],
    });
    const { config, told } = read(text, {}, 'a.json');
    expect(told).toEqual([]);
    expect(config.sinks).toMatchObject([{ mode: 0o640 }]);
    expect(config.templates.map(({ destination }) => destination)).toEqual(['/tmp/a', '/tmp/b']);
  });

  it('may be in several files: later blocks replace earlier ones, and templates add up', () => {
    const folder = temporaryFolder();
    mkdirSync(join(folder, 'more'));
    writeFileSync(join(folder, 'a.hcl'), `vault { address = "http://a:1" }\n${LOGIN}${TEMPLATE}`);
    writeFileSync(join(folder, 'more/1.hcl'), `vault { address = "http://b:1" }\n${TEMPLATE}`);
    writeFileSync(join(folder, 'more/notes.txt'), '{{{');
    const { config, faults } = readAgentConfig(
      [join(folder, 'a.hcl'), join(folder, 'more')],
      {},
      {},
    );
    expect(faults).toEqual([]);
    expect(config.connection.addresses).toEqual(['http://b:1']);
    expect(config.templates).toHaveLength(2);
  });

  it('is overridden by the environment, which is overridden by flags', () => {
    const folder = temporaryFolder();
    const file = join(folder, 'a.hcl');
    writeFileSync(file, `vault { address = "http://file:1" }\n${LOGIN}${TEMPLATE}`);
    const env = { VAULT_ADDR: 'http://env:1', VAULT_NAMESPACE: 'team' };
    const address = (flags: { address?: string }) =>
      readAgentConfig([file], flags, env).config.connection.addresses;
    expect([address({}), address({ address: 'http://flag:1' })]).toEqual([
      ['http://env:1'],
      ['http://flag:1'],
    ]);
    expect(readAgentConfig([file], {}, env).config.connection.namespace).toBe('team');
  });

  it.each(['', ' ', '0', 'false'])('uses TLS with STRONGROOM_INSECURE_PLAINTEXT="%s"', (value) => {
    const file = join(temporaryFolder(), 'a.hcl');
    writeFileSync(file, LOGIN);
    const env = { STRONGROOM_ADDR: 'a.example:1', STRONGROOM_INSECURE_PLAINTEXT: value };
    expect(readAgentConfig([file], {}, env).config.connection.addresses).toEqual([
      'https://a.example:1',
    ]);
  });

  it('has no unknown name among the overridable and derived settings', () => {
    const folder = temporaryFolder();
    const file = join(folder, 'a.hcl');
    const pem = `"${join(folder, 'pem')}"`;
    writeFileSync(join(folder, 'pem'), '');
    writeFileSync(
      file,
      `exit_after_auth = true log_level = "warn" log_format = "json" log_file = "/tmp/l"
      vault {
        address = "http://file:1" ca_cert = ${pem} ca_path = "${folder}" client_cert = ${pem} client_key = ${pem}
        tls_server_name = "a" tls_skip_verify = true retry { num_retries = 1 }
      }
      ${LOGIN} template {
        contents = "x" destination = "/tmp/x" user = "0" group = "0" uid = 1 gid = 1
        command = "a" command_timeout = "1s" exec { command = ["b"] timeout = "2s" }
      }`,
    );
    const given = { exitAfterAuth: true, logLevel: 'info', logFormat: 'json', logFile: '/tmp/m' };
    const env = {
      VAULT_ADDR: 'http://env:1',
      BAO_CACERT: join(folder, 'pem'),
      VAULT_CAPATH: folder,
    };
    expect(readAgentConfig([file], {}, {}).faults).toEqual([]);
    expect(readAgentConfig([file], given, env).faults).toEqual([]);
  });

  it('keeps each byte of a template that is a file', () => {
    const folder = temporaryFolder();
    const source = join(folder, 'source');
    const bytes = Buffer.from([0xef, 0xbb, 0xbf, 0x67, 0x72, 0xfc, 0x6e, 0x0d, 0x0a]);
    writeFileSync(source, bytes);
    const { config } = read(`${LOGIN}template { source = "${source}" destination = "/tmp/x" }`);
    expect(bytesOfText(config.templates[0]?.template.text ?? '')).toEqual(bytes);
  });
});

describe('an error in a configuration', () => {
  it.each([
    [
      'template {\n  contents = "x"\n  destination = "/x"\n  perm = 0600\n}',
      'a.hcl:5: unknown setting perm of template: did you mean perms?',
    ],
    [
      'template { contents = "x" destination = "/x" perms = 640 }',
      'a.hcl:2: perms of template is not a file mode: write 0640, or "0640" in JSON',
    ],
    [
      'template { contents = "x" }',
      'a.hcl:2: destination of template is missing: the file to write',
    ],
    [
      'template { contents = "x" destination = "/x" user = "no-such" }',
      'a.hcl:2: this system has no user no-such: use the numeric id if it comes from a directory service',
    ],
    [
      'template { destination = "/x" source = "/no/such" }',
      'a.hcl:2: the file /no/such does not exist: create it, or correct the path',
    ],
    [
      'exec { command = ["x"] }',
      "a.hcl:2: exec needs an env_template, which defines the program's secrets",
    ],
    [
      'exit_after_auth = true exec { command = ["x"] } env_template "A" { contents = "x" }',
      'a.hcl:2: exit_after_auth has no effect: the agent exits with its program',
    ],
    [
      'cache { use_auto_auth_token = true }',
      'a.hcl:2: use_auto_auth_token of cache needs a listener for programs to connect to',
    ],
    [
      'listener "tcp" { address = "127.0.0.1:1" }',
      'a.hcl:2: the listener needs tls_cert_file and tls_key_file, or tls_disable = true for local programs',
    ],
    [
      'telemetry {}',
      'a.hcl:2: telemetry has no effect: a listener serves metrics at /agent/v1/metrics',
    ],
    ['vault { addres = "x" }', 'a.hcl:2: unknown setting addres of vault: did you mean address?'],
    ['template {', 'a.hcl: syntax error: line 2, column 11: a "}" is missing'],
  ])('is reported with its position and a remedy: %s', (text, fault) => {
    expect(read(`${LOGIN}${text}`).told).toContain(fault);
  });

  it("is reported before anything starts, also in a template's text or for an inaccessible folder", () => {
    const broken = 'template { contents = "{{ nosuch }}" destination = "/proc/x/y" }';
    const { config } = read(`${LOGIN}${broken}`);
    const { faults } = planOf(config, {});
    expect(faults.map(({ why }) => why).join('\n')).toMatch(/nosuch/);
  });

  it('is reported for a file that a template reads, unless another template writes it', () => {
    const reads = (path: string) =>
      `template { destination = "/tmp/to-${path}" contents = "{{ file \\"/tmp/${path}\\" }}" }\n`;
    const { config } = read(`${LOGIN}${reads('none')}${reads('to-none')}`);
    const why =
      'it waits for the file /tmp/none, which does not exist: create it, or correct the path';
    expect(planOf(config, {}).faults).toEqual([
      { place: expect.stringMatching(/a.hcl:2$/), why, isHarmless: true },
    ]);
  });
});

it('a configuration may be in UTF-16 or have any line ends, and an unknown encoding is reported', () => {
  const text = `# é\n${LOGIN}${TEMPLATE}`;
  for (const saved of [Buffer.from(`\ufeff${text}`, 'utf16le'), text.replaceAll('\n', '\r')]) {
    const { config, told } = read(saved);
    expect([config.templates.length, told]).toEqual([1, []]);
  }
  expect(read(Buffer.from(text, 'latin1')).told).toEqual([
    expect.stringContaining('line 1, column 3 is not UTF-8'),
  ]);
});

it('a template and a CA in UTF-16 without a byte order mark are refused with the cause', () => {
  const file = join(temporaryFolder(), 'wide');
  writeFileSync(file, '{{ env "A" }}', 'utf16le');
  const template = `template { source = "${file}" destination = "/tmp/x" }`;
  const vault = `vault { address = "https://127.0.0.1:1" ca_cert = "${file}" }\n`;
  for (const text of [LOGIN + template, LOGIN + vault + TEMPLATE])
    expect(read(text).told).toEqual([expect.stringContaining('without a byte order mark')]);
});
