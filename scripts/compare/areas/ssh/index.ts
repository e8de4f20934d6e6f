/** SSH: who gets a certificate or a one-time password from a role, and what `ssh-keygen` reads in the certificate. */
import { spawnSync } from 'node:child_process';
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { defineArea, type Side, seconds } from '../../search/index.ts';
import { AUTHORITIES, CALLERS, type Case, casesOf, KEYS, type Signing } from './cases.ts';
import { deliberate } from './deliberate.ts';

export const area = defineArea<Case>({
  async start({ fields, stack, ours, vault }) {
    const folder = stack.use(mkdtempDisposableSync(join(tmpdir(), 'compare-ssh-'))).path;
    const keys = new Map(KEYS.map((type) => [type, keyForms(join(folder, type), type)]));
    const tokens = { ours: await setUp(ours), vault: await setUp(vault) };
    return {
      cases: await casesOf(fields),
      async play(input, side) {
        if ('passwords' in input) return await passwords(input, side);
        const role = `${input.authority}/roles/${side.id}`;
        side.defer(() => side.send('DELETE', role));
        if (!(await side.ask('write role', 'POST', role, input.role)).ok) return;
        for (const signing of input.signings) {
          const { caller, key, body } = signing;
          const path = `${input.authority}/${key ? 'sign' : 'issue'}/${side.id}`;
          const sent = { ...body, ...(key && { public_key: keys.get(key.type)?.[key.form] }) };
          const options = {
            token: tokens[side.name].get(caller) ?? side.token,
            isProbe: true,
            about: signing,
          };
          const { ok, data } = await side.ask('certify', 'POST', path, sent, options);
          side.mark('private key', data.private_key?.split('\n')[2]);
          if (ok) side.observe('certificate', certificateOf(data.signed_key, signing));
        }
      },
    };
  },
  deliberate,
});

/** Mounts the CAs, and returns the tokens of the callers that have an entity. */
async function setUp(side: Side): Promise<ReadonlyMap<string, string>> {
  for (const [type, config] of Object.entries(AUTHORITIES)) {
    await side.must('POST', `sys/mounts/${type}`, { type: 'ssh', config });
    await side.must('POST', `${type}/config/ca`, {
      key_type: type,
      key_bits: type === 'rsa' ? 2048 : 0,
    });
  }
  const rule = { capabilities: ['update'] };
  const policy = await side.policy(
    'sign',
    JSON.stringify({ path: { '+/sign/*': rule, '+/issue/*': rule } }),
  );
  await side.must('POST', 'auth/token/roles/people', { allowed_entity_aliases: '*' });
  const tokens = new Map<string, string>();
  for (const [name, metadata] of Object.entries(CALLERS)) {
    const request = {
      display_name: name,
      ...(metadata && { entity_alias: name }),
      policies: [policy],
    };
    const { auth } = await side.must('POST', 'auth/token/create/people', request);
    if (metadata)
      await side.must('POST', `identity/entity/id/${auth.entity_id}`, { name, metadata });
    tokens.set(name, auth.client_token);
  }
  return tokens;
}

function keyForms(file: string, typeAndBits: string) {
  const [type = '', bits = ''] = typeAndBits.split(' ');
  keygen(['-q', '-t', type, '-b', bits, '-N', '', '-C', 'my laptop', '-f', file]);
  keygen(['-q', '-s', file, '-I', 'old', `${file}.pub`]);
  const line = readFileSync(`${file}.pub`, 'utf8');
  return {
    line,
    bare: line.split(' ')[1],
    indented: `  ${line.trim()}\r\n`,
    options: `no-pty ${line}`,
    'two lines': line + line,
    certificate: readFileSync(`${file}-cert.pub`, 'utf8'),
    cut: line.slice(0, 60),
  };
}

function keygen(options: readonly string[], input = '') {
  const env = { PATH: process.env['PATH'], TZ: 'UTC', LC_ALL: 'C.UTF-8' };
  return spawnSync('ssh-keygen', options, { input, env, encoding: 'utf8' });
}

/** Reads a certificate with OpenSSH, which also verifies its signature. */
function certificateOf(signed: string, { key }: Signing) {
  const { stdout: text, stderr: error } = keygen(['-L', '-f', '-'], signed);
  const part = (name: string) =>
    new RegExp(`^ {8}${name}: ?(.*(?:\n {16}.*)*)`, 'm').exec(text)?.[1] ?? '';
  const list = (name: string) =>
    part(name)
      .split(/\n {16}/)
      .slice(1)
      .sort();
  const [from, to] = (part('Valid').match(/\d{4}-\S+/g) ?? []).map((time) =>
    seconds(Date.parse(`${time}Z`) / 1000),
  );
  return {
    error,
    type: part('Type'),
    key: key && part('Public key'),
    signer: part('Signing CA').replace(/SHA256:\S+/, ''),
    id: key ? part('Key ID') : part('Key ID').replace(/[\da-f]{64}/, 'HASH'),
    from,
    to,
    principals: list('Principals'),
    options: list('Critical Options'),
    extensions: list('Extensions'),
  };
}

async function passwords(input: Extract<Case, { passwords: unknown }>, side: Side): Promise<void> {
  const mount = await side.mount('ssh');
  if (!(await side.ask('write role', 'POST', `${mount}/roles/r`, input.role)).ok) return;
  if (input.isAnywhere) await side.must('POST', `${mount}/config/zeroaddress`, { roles: 'r' });
  for (const body of input.passwords) {
    const found = await side.ask(
      'look up',
      'POST',
      `${mount}/lookup`,
      { ip: body['ip'] },
      { isProbe: true },
    );
    if (found.ok) side.observe('roles of the host', [...new Set(found.data.roles ?? [])]);
    const made = await side.ask('password', 'POST', `${mount}/creds/r`, body, { isProbe: true });
    if (!made.ok) continue;
    const { key: otp, username, ip, port } = made.data;
    side.mark('one-time password', otp);
    const verify = () => side.send('POST', `${mount}/verify`, { otp }, { token: '' });
    const verified = (await verify()).data;
    const worksTwice = (await verify()).ok;
    side.observe('login', {
      username,
      ip,
      port,
      ttl: seconds(made.body.lease_duration),
      verified,
      worksTwice,
    });
  }
}
