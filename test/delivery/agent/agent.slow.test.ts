import { execFileSync } from 'node:child_process';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { kv1Engine } from '../../../src/plugins/engines/index.ts';
import { AgentGround, newText, startAgent, textOf, until } from './agent-ground.ts';

let ground: AgentGround;
beforeAll(async () => {
  ground = await AgentGround.start([kv1Engine()]);
});
afterAll(() => ground[Symbol.asyncDispose]());

/** A template that writes one field of a secret. */
function field(folder: string, secret: string, more = '', name = secret): string {
  return `template {
    contents = "{{ with secret \\"secret/${secret}\\" }}{{ .Data.data.value }}{{ end }}"
    destination = "${folder}/out/${name}"
    ${more}
  }\n`;
}

describe('an agent', () => {
  it('logs in, writes the token and a file, and exits if nothing else is configured', async () => {
    await ground.put('once', { value: 'p&<w>' });
    const { folder, login } = await ground.role();
    const agent = startAgent(folder, `exit_after_auth = true\n${login}\n${field(folder, 'once')}`);
    expect(await agent.ended).toBe(0);
    expect(textOf(join(folder, 'out/once'))).toBe('p&<w>');
    expect(textOf(join(folder, 'token'))).toMatch(/^\S{20,}$/);
    expect(statSync(join(folder, 'token')).mode & 0o777).toBe(0o600);
    expect(statSync(join(folder, 'out/once')).mode & 0o777).toBe(0o600);
    expect(textOf(join(folder, 'secret-id'))).not.toBe('');
    expect(agent.said.join()).not.toContain('p&<w>');
  });

  it('renders a version whose time of deletion has not come', async () => {
    await ground.write('secret/metadata/ending', { delete_version_after: '1h' });
    await ground.put('ending', { value: 'still here' });
    const { folder, login } = await ground.role();
    const agent = startAgent(
      folder,
      `exit_after_auth = true\n${login}\n${field(folder, 'ending')}`,
    );
    expect(await agent.ended).toBe(0);
    expect(textOf(join(folder, 'out/ending'))).toBe('still here');
  });

  it('renders the keys of a secret without their values', async () => {
    await ground.put('keys', { user: 'a', password: 'b' });
    const { folder, login } = await ground.role();
    const template = field(folder, 'subkeys/keys', '', 'keys').replace(
      '{{ .Data.data.value }}',
      '{{ range $name, $_ := .Data.subkeys }}{{ $name }} {{ end }}',
    );
    expect(await startAgent(folder, `exit_after_auth = true\n${login}\n${template}`).ended).toBe(0);
    expect(textOf(join(folder, 'out/keys'))).toBe('password user ');
  });

  it('reads its template, CA and credentials in UTF-16', async () => {
    await ground.put('wide', { value: 'é' });
    const { folder, login } = await ground.role();
    writeFileSync(
      join(folder, 'source'),
      'ü={{ with secret "secret/wide" }}{{ .Data.data.value }}{{ end }}',
    );
    for (const path of ['source', 'ca.pem', 'role-id', 'secret-id'].map((name) =>
      join(folder, name),
    ))
      writeFileSync(path, `\ufeff${textOf(path)}`, 'utf16le');
    const template = `template { source = "${folder}/source" destination = "${folder}/wide" }`;
    expect(await startAgent(folder, `exit_after_auth = true\n${login}\n${template}`).ended).toBe(0);
    expect(textOf(join(folder, 'wide'))).toBe('ü=é');
  });

  it('keeps the last file while a field is missing', async () => {
    await ground.put('gap', { value: 'first' });
    const { folder, login } = await ground.role();
    const agent = startAgent(folder, `${login}\n${field(folder, 'gap')}`);
    const file = join(folder, 'out/gap');
    expect(await newText(file)).toBe('first');
    await ground.put('gap', { other: 'x' });
    await expect.poll(() => agent.said.join()).toContain('has no key');
    expect(textOf(file)).toBe('first');
    await ground.put('gap', { value: 'second' });
    expect(await newText(file, 'first')).toBe('second');
  });

  it('warns of a secret that adds lines to a .env file, and does not show it', async () => {
    await ground.put('env', { value: 'A=p&<w>\nADMIN=1' });
    const { folder, login } = await ground.role();
    const template = field(folder, 'env', '', 'app.env');
    const agent = startAgent(folder, `exit_after_auth = true\n${login}\n${template}`);
    expect(await agent.ended).toBe(0);
    expect(textOf(join(folder, 'out/app.env'))).toBe('A=p&<w>\nADMIN=1');
    expect(agent.said.filter((line) => line.includes('toEnvValue'))).toHaveLength(1);
    expect(agent.said.join()).not.toMatch(/p&<w>|ADMIN/);
  });

  it('writes a change and then runs the command, and does nothing while the text is the same', async () => {
    await ground.put('live', { value: 'one', other: 1 });
    const { folder, login } = await ground.role();
    const often = 'template_config { static_secret_render_interval = "1s" }';
    const command = `command = "cat ${folder}/out/live >> ${folder}/runs"`;
    startAgent(folder, `${login}\n${often}\n${field(folder, 'live', command)}`);
    expect(await newText(join(folder, 'out/live'))).toBe('one');
    expect(await newText(join(folder, 'runs'))).toBe('one');
    const before = statSync(join(folder, 'out/live'));
    const earlier = ground.reads();
    await ground.put('live', { value: 'one', other: 2 });
    await until(() => ground.reads(earlier).size > 0);
    expect(statSync(join(folder, 'out/live'))).toMatchObject({
      ino: before.ino,
      mtimeMs: before.mtimeMs,
    });
    await ground.put('live', { value: 'two' });
    expect(await newText(join(folder, 'out/live'), 'one')).toBe('two');
    expect(await newText(join(folder, 'runs'), 'one')).toBe('onetwo');
  });

  it('writes a changed secret of an engine without versions at once, and not at the next comparison', async () => {
    await ground.write('sys/mounts/plain', { type: 'kv', options: { version: '1' } });
    const policy = 'path "plain/*" { capabilities = ["read"] }';
    await ground.write('sys/policies/acl/plain', { policy });
    await ground.write('auth/approle/role/plain', { token_policies: 'plain' });
    await ground.write('plain/db', { value: 'one' });
    const { folder, login } = await ground.role('plain');
    const never = 'template_config { static_secret_render_interval = "24h" }';
    const contents = '{{ with secret \\"plain/db\\" }}{{ .Data.value }}{{ end }}';
    const template = `template { contents = "${contents}" destination = "${folder}/out/db" }`;
    startAgent(folder, `${login}\n${never}\n${template}`);
    expect(await newText(join(folder, 'out/db'))).toBe('one');
    await ground.write('plain/db', { value: 'two' });
    expect(await newText(join(folder, 'out/db'), 'one')).toBe('two');
  });

  it('continues other templates if one fails, and repeats no request for it', async () => {
    const names = Array.from({ length: 9 }, (_, at) => `many/${at}`);
    for (const name of names) await ground.put(name, { value: name });
    const { folder, login } = await ground.role();
    const templates = names.map((name) => field(folder, name)).join('');
    const before = ground.reads();
    const agent = startAgent(folder, `${login}\n${templates}${field(folder, 'many/none')}`);
    for (const name of names) expect(await newText(join(folder, 'out', name))).toBe(name);
    const counts = () => [...ground.reads(before).values()];
    await until(() => (counts().at(-1) ?? 0) >= 2);
    expect(counts().slice(0, -1)).toEqual(names.map(() => 1));
    expect(agent.said.join('\n')).toMatch(/Cannot render the template.*many\/none.*not found/);
    await ground.put('many/none', { value: 'late' });
    expect(await newText(join(folder, 'out/many/none'))).toBe('late');
  });

  it('watches a secret that a template needs later, without reading the others again', async () => {
    await ground.put('first', { next: '' });
    await ground.put('second', { value: 'a' });
    const { folder, login } = await ground.role();
    const text = `{{ with secret "secret/first" }}{{ with .Data.data.next }}{{ (secret .).Data.data.value }}{{ end }}{{ end }}.`;
    const template = `template { destination = "${folder}/text" contents = ${JSON.stringify(text)} }`;
    const before = ground.reads();
    const agent = startAgent(folder, `${login}\n${template}`);
    expect(await newText(join(folder, 'text'))).toBe('.');
    await ground.put('first', { next: 'secret/second' });
    expect(await newText(join(folder, 'text'), '.')).toBe('a.');
    await ground.put('second', { value: 'b' });
    expect(await newText(join(folder, 'text'), 'a.')).toBe('b.');
    expect([...ground.reads(before).values()]).toEqual([2, 2]);
    expect(agent.said.join('\n')).not.toContain('polling instead');
  });

  it('exits on a template with a permanent error, if configured to', async () => {
    await ground.put('partly', { value: 'a' });
    const { folder, login } = await ground.role();
    const ending = 'exit_after_auth = true\ntemplate_config { exit_on_retry_failure = true }';
    const template = field(folder, 'partly', 'error_on_missing_key = true').replace(
      '.value',
      '.other',
    );
    const agent = startAgent(folder, `${ending}\n${login}\n${template}`);
    expect(await agent.ended).toBe(1);
    expect(agent.said.at(-1)).toMatch(/exit_on_retry_failure.*has no key .*other/);
  });

  it('reads a secret once for hundreds of templates', async () => {
    await ground.put('shared', { value: 'all' });
    const { folder, login } = await ground.role();
    const names = Array.from({ length: 300 }, (_, at) => `shared-${at}`);
    const templates = names.map((name) => field(folder, 'shared', '', name)).join('');
    const before = ground.reads();
    startAgent(folder, `${login}\n${templates}`);
    for (const name of names) expect(await newText(join(folder, 'out', name))).toBe('all');
    expect([...ground.reads(before).values()]).toEqual([1]);
  });

  it('revokes its token when it is stopped, if configured to', async () => {
    await ground.put('stopped', { value: 'a' });
    const stoppedWith = async (setting: string) => {
      const { folder, login } = await ground.role();
      const own = login.replace('auto_auth {', `auto_auth { ${setting}`);
      const agent = startAgent(folder, `${own}\n${field(folder, 'stopped')}`);
      await newText(join(folder, 'out/stopped'));
      const token = textOf(join(folder, 'token'));
      expect(await agent.stop()).toBe(0);
      return (await ground.vault.ask('POST auth/token/lookup', { token })).status;
    };
    expect(await stoppedWith('revoke_on_shutdown = true')).toBe(403);
    expect(await stoppedWith('')).toBe(200);
  });

  it('logs in again when somebody has revoked its token', async () => {
    await ground.put('revoked', { value: 'a' });
    const { folder, login } = await ground.role();
    const often = 'template_config { static_secret_render_interval = "1s" }';
    startAgent(folder, `${login}\n${often}\n${field(folder, 'revoked')}`);
    const token = await newText(join(folder, 'token'));
    await newText(join(folder, 'out/revoked'));
    await ground.write('auth/token/revoke', { token });
    await ground.put('revoked', { value: 'b' });
    expect(await newText(join(folder, 'out/revoked'), 'a')).toBe('b');
    expect(textOf(join(folder, 'token'))).not.toBe(token);
  });

  it('tries again when it cannot log in, and says why', async () => {
    const { folder, login } = await ground.role();
    const right = textOf(join(folder, 'secret-id'));
    writeFileSync(join(folder, 'secret-id'), 'wrong');
    const agent = startAgent(folder, login);
    await until(() => agent.said.some((line) => line.startsWith('Cannot log in')));
    writeFileSync(join(folder, 'secret-id'), right);
    expect(await newText(join(folder, 'token'))).not.toBe('');
    expect(agent.said.join()).toContain('invalid role or secret ID');
    expect(agent.said.join()).not.toContain(right.trim());
  });

  it('writes a matching certificate and key, and keeps them after a restart', async () => {
    await ground.write('sys/mounts/pki', { type: 'pki' });
    const ec = { key_type: 'ec', key_bits: 256 };
    await ground.write('pki/root/generate/internal', { common_name: 'Company CA', ...ec });
    await ground.write('pki/roles/web', { allow_any_name: true, max_ttl: '24h', ...ec });
    const policy = 'path "pki/issue/web" { capabilities = ["update"] }';
    await ground.write('sys/policies/acl/pki', { policy });
    await ground.write('auth/approle/role/web', { token_policies: 'pki', token_ttl: '1h' });
    const { folder, login } = await ground.role('web');
    const part = (name: string) => `template {
      contents = "{{ with pkiCert \\"pki/issue/web\\" \\"common_name=web.example\\" }}{{ .${name} }}{{ end }}"
      destination = "${folder}/tls/${name}"
      file_set = "tls"
    }\n`;
    const texts = () => ['Cert', 'Key'].map((name) => textOf(join(folder, 'tls', name)));
    const start = () =>
      startAgent(folder, `exit_after_auth = true\n${login}\n${part('Cert')}${part('Key')}`);
    expect(await start().ended).toBe(0);
    const [certificate = '', key = ''] = texts();
    expect(new X509Certificate(certificate).checkPrivateKey(createPrivateKey(key))).toBe(true);
    expect(await start().ended).toBe(0);
    expect(texts()).toEqual([certificate, key]);
  });

  it('reuses a certificate after a restart only for the request that it answered', async () => {
    await ground.write('sys/mounts/ca', { type: 'pki' });
    await ground.write('ca/root/generate/internal', { common_name: 'CA', key_type: 'ec' });
    await ground.write('ca/roles/any', { allow_any_name: true, ttl: '1h', key_type: 'ec' });
    await ground.write('sys/policies/acl/ca', {
      policy: 'path "ca/*" { capabilities = ["update"] }',
    });
    await ground.write('auth/approle/role/both', { token_policies: 'ca', token_ttl: '1h' });
    const { folder, login } = await ground.role('both');
    const request = 'req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=signed';
    execFileSync('openssl', `${request} -keyout key -out csr`.split(' '), {
      cwd: folder,
      stdio: 'ignore',
    });
    const pemOf = (name: string) =>
      `{{ with pkiCert "ca/issue/any" "common_name=${name}" }}{{ .Cert }}{{ .Key }}{{ end }}`;
    const signed = `{{ with file "${folder}/csr" }}{{ (pkiCert "ca/sign/any" (print "csr=" .)).Cert }}{{ end }}`;
    const destination = join(folder, 'all.pem');
    const certificates = async (second: string) => {
      const contents = JSON.stringify([pemOf('server'), pemOf(second), signed].join('|'));
      const template = `template {\ncontents = ${contents}\ndestination = "${destination}"\n}`;
      expect(await startAgent(folder, `exit_after_auth = true\n${login}\n${template}`).ended).toBe(
        0,
      );
      return textOf(destination).split('|');
    };
    const first = await certificates('client');
    const subjectOf = (pem = '') => new X509Certificate(pem).subject;
    expect(first.map(subjectOf)).toEqual(['CN=server', 'CN=client', 'CN=signed']);
    expect(await certificates('client')).toEqual(first);
    const [server, renamed, same] = await certificates('renamed');
    expect([server, subjectOf(renamed), same]).toEqual([first[0], 'CN=renamed', first[2]]);
    rmSync(destination);
    expect((await certificates('renamed')).filter((pem) => first.includes(pem))).toEqual([]);
  });
});
