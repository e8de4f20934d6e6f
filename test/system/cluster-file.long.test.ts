import { randomInt } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { eventually, launchHere } from '../../src/cli/local-cluster/index.ts';
import { initSoftHsmToken } from '../../src/hsm/index.ts';
import { Company } from '../harness/production/company.ts';
import { clusterFileOfPage } from '../harness/production/manual.ts';
import { PASSWORDS, People, SO_PIN } from '../harness/production/people.ts';
import { Terminal } from '../harness/production/terminal.ts';
import { softHsmInstalled } from '../harness/softhsm.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

const { settings } = parse(clusterFileOfPage());
const LOG_IN = 'strongroom login --method userpass username=ana';
const INIT = 'strongroom operator init --cluster-file cluster.yaml --out init.json';

/** A voter and a replica that read one cluster file, as pods do. */
async function site() {
  const folder = temporaryFolder();
  const network = `127.${randomInt(1, 255)}.${randomInt(1, 255)}`;
  const hosts = { a: `${network}.1`, b: `${network}.2` };
  const write = (name: string, text: string | Buffer) =>
    writeFileSync(join(folder, name), text, { mode: 0o600 });
  const pin = 'a-long-pin-271828';
  const { module, environment } = await initSoftHsmToken({
    directory: join(folder, 'hsm'),
    label: 'one',
    pin,
    soPin: SO_PIN,
  });
  write('pin', pin);
  write('join-key', 'k'.repeat(32));
  const hsm = { name: 'hsm', kind: 'pkcs11', module, token: 'one', pinFile: 'pin', environment };
  const member = (name: keyof typeof hosts) => {
    const host = hosts[name];
    return {
      name,
      host,
      dataDir: name,
      api: { listen: `${host}:8200` },
      peer: { listen: `${host}:8201` },
    };
  };
  const describeWith = (fields: object) =>
    stringify({
      regions: [
        { name: 'east', voters: [member('a')] },
        { name: 'west', replicas: [member('b')] },
      ],
      metrics: null,
      join: { keyFile: 'join-key', hosts: ['vault.example.org'] },
      seal: { slots: [hsm] },
      settings,
      ...fields,
    });
  const client = {
    STRONGROOM_ADDR: `${hosts.a}:8200`,
    STRONGROOM_CACERT: join(folder, 'a/tls/ca.pem'),
  };
  const terminal = new Terminal(folder, 'ana', { ...client, ...PASSWORDS, STRONGROOM_MEMBER: 'a' });
  const start = async (name: string, file = 'cluster.yaml') => {
    const node = await launchHere({
      args: [resolve('dist/cli/main.js'), 'server', '-c', join(folder, file)],
      environment: { STRONGROOM_MEMBER: name },
      logFile: join(folder, `${name}.log`),
    });
    onTestFinished(async () => {
      await node.signal('SIGKILL');
      await node.ended;
    });
  };
  const until = (command: string, text: string) =>
    eventually(async () => (await terminal.run(command)).out.includes(text), `${command}: ${text}`);
  const people = await People.gather(folder, client);
  return { folder, hosts, hsm, write, describeWith, terminal, people, start, until };
}

describe.runIf(softHsmInstalled)('a cluster file', () => {
  test('founds a cluster without custodians, continues after a refused setting, and then changes nothing', async () => {
    const { folder, write, describeWith, terminal, start, until } = await site();
    const refused = { 'sys/config/consistency/mounts/nothing': { outage: '1h' } };
    write('cluster.yaml', describeWith({ settings: { ...settings, ...refused } }));
    await Promise.all([start('a'), start('b')]);
    await until('strongroom operator init --status', 'Not init');
    expect((await terminal.run(`BEN_PASSWORD= ${INIT}`)).err).toContain(
      'env:BEN_PASSWORD is missing',
    );
    await until('strongroom operator init --status', 'Not init');

    expect((await terminal.run(INIT)).err).toMatch(/Cannot apply the settings: \S+mounts\/nothing/);
    const saved = readFileSync(join(folder, 'init.json'), 'utf8');
    const { rootToken } = JSON.parse(saved);
    // As an editor on Windows saves it.
    write(
      'cluster.yaml',
      Buffer.from(`\ufeff${describeWith({}).replaceAll('\n', '\r\n')}`, 'utf16le'),
    );
    expect(await terminal.type(INIT)).toBe('The cluster is founded.');
    expect(existsSync(join(folder, 'init.json'))).toBe(false);
    expect(
      (await terminal.run(`STRONGROOM_TOKEN=${rootToken} strongroom token lookup`)).err,
    ).toContain('was revoked');
    // As after an interruption that follows the revocation.
    write('init.json', saved);
    write('init.json.unfinished', '');
    await terminal.type(`${INIT}; test ! -e init.json`);
    // As after a crash before the root token was saved.
    write('init.json.unfinished', '');
    expect((await terminal.run(INIT)).err).toContain('its root token is not in init.json');
    await terminal.type('rm init.json.unfinished');
    await terminal.type(`${LOG_IN}; strongroom config diff --partial cluster.yaml`);
    await until('strongroom operator members list', 'west');

    await terminal.type('strongroom delete auth/userpass/users/ben');
    expect(await terminal.type(INIT)).toContain('Nothing was changed');
    expect((await terminal.run('strongroom config diff --partial cluster.yaml')).status).toBe(3);
  });

  test('keeps the root token if its users may write policies only with approval, and invites members without a join key', async () => {
    const { folder, write, describeWith, terminal, start, until } = await site();
    const reader = {
      'sys/auth/userpass': { type: 'userpass' },
      'sys/policies/acl/administrator': {
        policy: `path "sys/policies/*" {
          capabilities = ["update"]
          control_group { factor "two" { identity { group_names = ["nobody"] \n approvals = 1 } } }
        }`,
      },
      'auth/userpass/users/ana': {
        password: 'env:ANA_PASSWORD',
        token_policies: ['administrator'],
      },
    };
    write('cluster.yaml', describeWith({ join: { tokenFile: 'b.token' }, settings: reader }));
    await start('a');
    await until('strongroom operator init --status', 'Not init');
    expect((await terminal.run(INIT)).err).toContain('The root token stays in init.json');
    await start('b');
    const { rootToken } = JSON.parse(readFileSync(join(folder, 'init.json'), 'utf8'));
    const asRoot = `STRONGROOM_TOKEN=${rootToken} strongroom`;
    await until(`${asRoot} operator members list`, 'west');

    // As after an interruption that follows the settings.
    await terminal.type(`${asRoot} delete auth/userpass/users/ana`);
    write('init.json.unfinished', '{"administrator":""}');
    await terminal.type(INIT);
    expect((await terminal.run(`${asRoot} read auth/userpass/users/ana`)).status).not.toBe(0);
  });

  test('is applied by a ceremony, which asks for consent only to nodes that ask for what the file says', async () => {
    const { folder, hsm, write, describeWith, terminal, people, start, until } = await site();
    const seal = { slots: [hsm, { name: 'shares', kind: 'shamir' }] };
    const agreed = describeWith({ seal });
    write('cluster.yaml', agreed);
    write(
      'other.yaml',
      agreed
        .replace('name: b\n', 'name: c\n')
        .replace('dataDir: b', 'dataDir: c')
        .replaceAll(/(?<=127\.\d+\.\d+\.)2\b/g, '3'),
    );
    await Promise.all([start('a'), start('b'), start('c', 'other.yaml')]);
    await until('strongroom operator init --status', 'Not init');
    expect((await terminal.run(INIT)).err).toContain('without its custodians');
    await terminal.type(
      'strongroom ceremony script found-cluster --dual-control --cluster-file cluster.yaml > found.yaml',
    );
    people.seat(readFileSync(join(folder, 'found.yaml'), 'utf8'), { excuse: 'not rehearsed' });
    const hold = 'strongroom ceremony run found.yaml -c cluster.yaml';
    write('cluster.yaml', agreed.replace('8h', '9h'));
    expect((await terminal.run(hold)).err).toContain('has changed since the script was made');
    write('cluster.yaml', agreed);

    let isKilled = false;
    const crashed = await terminal.run(`echo $$ > pid; exec ${hold}`, {
      onOutput(all) {
        // The ceremony applies the file that was agreed on, whatever is written to it meanwhile.
        if (existsSync(join(folder, 'ceremony')))
          write('cluster.yaml', agreed.replaceAll('users/ben', 'users/eve'));
        if (all.includes('operator consent'))
          isKilled ||= process.kill(Number(readFileSync(join(folder, 'pid'), 'utf8')), 'SIGKILL');
      },
    });
    expect(crashed.status).not.toBe(0);
    const resume = 'strongroom ceremony resume ceremony -c cluster.yaml';
    expect((await terminal.run(resume)).err).toContain('has changed since the script was made');
    write('cluster.yaml', agreed);

    let consents: Promise<void> | undefined;
    const held = await terminal.run(resume, {
      onOutput(all) {
        const [, ids] = /operator consent (.+) --identity/.exec(all) ?? [];
        if (ids !== undefined) consents ??= people.consent(ids.split(' '));
      },
    });
    await consents;
    expect(held).toMatchObject({
      status: 0,
      err: expect.stringMatching(/b: joined.*first token: is revoked/s),
    });
    await terminal.type(LOG_IN);
    expect(await terminal.type('strongroom list auth/userpass/users')).toMatch(/ben(?!.*eve)/s);
    const { members } = JSON.parse(
      await terminal.type('strongroom operator members list --format json'),
    );
    expect(members).toMatchObject([{ name: 'a' }, { name: 'b', kind: 'replica', region: 'west' }]);
    await until('strongroom operator dual-control requests', 'cluster.join');
    await terminal.type('strongroom ceremony verify ceremony --roster people.cards --live');
    await terminal.type('strongroom ceremony page ceremony/transcript.jsonl --out page.html');
    expect(readFileSync(join(folder, 'page.html'), 'utf8')).toContain('b, replica in west');
    expect(
      (await terminal.run('strongroom ceremony open ceremony --identity ana.json')).err,
    ).toContain('There is nothing for ana');
  });

  test("shows a machine's mistakes before its node starts", async () => {
    const { folder, hosts, write, describeWith, terminal, start, until } = await site();
    await using company = await Company.start(folder, terminal);
    const siem = { name: 'siem', kind: 'http', to: `https://${company.logServer}/a` };
    const fields = (target: object) => ({
      api: { tls: { certificateFile: 'fullchain.pem', keyFile: 'key.pem' } },
      backups: { to: 'share/backups' },
      audit: { targets: [target] },
    });
    const check = async (flags = '') => {
      const { status, out } = await terminal.run(
        `${flags} strongroom operator check-machine -c cluster.yaml --format json`,
      );
      const checks: readonly Record<string, string>[] = JSON.parse(out).checks;
      return {
        status,
        ...Object.fromEntries(
          checks.map((one) => [one['check'], `${one['result']}: ${one['detail']}`]),
        ),
      };
    };
    const like = (pattern: RegExp) => expect.stringMatching(pattern);
    write('cluster.yaml', describeWith(fields(siem)));
    write('join-key', 'short');
    expect(await check()).toMatchObject({
      status: 3,
      'slot hsm': like(/^ok: logged in: SoftHSM/),
      'api.tls': like(/^trouble: the certificate is not for 127/),
      'join.keyFile': like(/^trouble: .*fewer than 32/),
      [`peer ${hosts.b}:8200`]: like(/^unknown/),
      'backups.to': like(/^trouble: .*does not exist, and cannot be created/),
      'audit target siem': like(/^trouble: .*certificate/),
    });

    write('cluster.yaml', describeWith(fields({ ...siem, caFile: 'company-ca.pem' })));
    write('join-key', 'k'.repeat(32));
    mkdirSync(join(folder, 'share'));
    await company.certify('.', hosts.a);
    expect(await check()).toMatchObject({ status: 0, 'audit target siem': like(/^ok/) });
    expect([...(company.records.get('/a') ?? [])]).toEqual([]);
    for (const made of ['a', 'share/backups']) expect(existsSync(join(folder, made))).toBe(false);

    write('cluster.yaml', describeWith({}));
    await Promise.all([start('a'), start('b')]);
    await until('strongroom operator init --status', 'Not init');
    write('pin', 'a-wrong-pin');
    expect(await check('STRONGROOM_MEMBER=b')).toMatchObject({
      'slot hsm': like(/^trouble: .*PIN/),
      listeners: like(/^ok: .* waits to join/),
      [`peer ${hosts.a}:8200`]: like(/^ok: it answers/),
      clock: `ok: it agrees with that of ${hosts.a}:8200`,
    });
  });
});
