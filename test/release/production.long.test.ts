import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { bootMachines, type Machine } from '../harness/machines.ts';
import { Company, logServerScript } from '../harness/production/company.ts';
import { clusterFileOfPage, samplesIn } from '../harness/production/manual.ts';
import { PASSPHRASE, PASSWORDS, People } from '../harness/production/people.ts';
import { PAGE, PIN } from '../harness/production/production-cluster.ts';
import { Terminal } from '../harness/production/terminal.ts';
import { releaseFile, releaseFolder } from '../harness/release.ts';
import { hasRoot } from '../harness/requirements.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

const commandsOf = (section: string) => samplesIn(`${PAGE}#${section}`, 'sh')[0]?.text ?? '';

/** Boots machines that have what the page says they need. They share `/carried`, which stands for `scp`. */
async function prepare(names: readonly string[]) {
  const [tokens, carried, backups] = [temporaryFolder(), temporaryFolder(), temporaryFolder()];
  for (const folder of [tokens, backups]) chmodSync(folder, 0o777);
  await using company = await Company.start(carried, new Terminal(carried, 'company', {}));
  for (const name of names) {
    mkdirSync(join(carried, name));
    await company.certify(name, `${name}.example.org`);
    for (const label of ['east', 'west'])
      writeFileSync(join(carried, name, `${label}.pin`), PIN, { mode: 0o600 });
    writeFileSync(join(carried, name, 'cluster.yaml'), clusterFileOfPage());
  }
  const machines = await bootMachines(
    names.map((name) => `${name}.example.org`),
    {
      '/release': await releaseFolder(),
      '/var/lib/softhsm/tokens': tokens,
      '/carried': carried,
      '/mnt/backups': backups,
      '/opt/node': dirname(process.execPath),
    },
  );
  const nodes = machines
    .filter(({ host }) => host.startsWith('vault-'))
    .map(({ host, sh }) => {
      const [name = ''] = host.split('.');
      return {
        host,
        sh: (script: string) => sh(`hostname ${name}; cd /carried/${name}\n${script}`),
      };
    });
  for (const { sh } of nodes)
    await sh(`apt-get install -y /release/${basename(await releaseFile('deb'))}
      mkdir /opt/hsm; ln -s /usr/lib/softhsm/libsofthsm2.so /opt/hsm/pkcs11.so
      install -D -m 644 /usr/share/strongroom/hsm/softhsm.conf /etc/systemd/system/strongroom.service.d/hsm.conf
      systemctl daemon-reload`);
  const first = nodes[0] as Machine;
  for (const label of ['east', 'west'])
    await first.sh(
      `runuser -u strongroom -g softhsm -- softhsm2-util --init-token --free --label ${label} --pin ${PIN} --so-pin 87654321`,
    );
  writeFileSync(join(carried, 'siem.cjs'), logServerScript('/carried/siem'));
  await machines
    .find(({ host }) => host.startsWith('siem.'))
    ?.sh('systemd-run /opt/node/node /carried/siem.cjs');
  return { nodes, first, carried };
}

describe.runIf(hasRoot())('with the package under systemd', () => {
  test('the page on production gives a cluster in which doctor finds no trouble', async () => {
    const { nodes, first, carried } = await prepare([
      'vault-1',
      'vault-2',
      'vault-3',
      'vault-4',
      'siem',
    ]);
    const [install = '', setUp = ''] = commandsOf('Start the first node').split('\n');
    await first.sh(`${install}; chmod 755 /mnt/backups`);
    await expect(first.sh(setUp)).rejects.toThrow(/backups.to +trouble.*Nothing was changed/s);
    await first.sh(
      'test ! -e /etc/strongroom/node.yaml; install -d -o strongroom /mnt/backups/strongroom',
    );
    expect(await first.sh(`${setUp} --check`)).toMatch(/backups.to +ok.*audit target siem +ok/s);
    expect(await first.sh(setUp)).toContain('waits for the founding ceremony');

    const folder = join(carried, 'vault-1');
    const people = await People.gather(folder, {});
    const [address = '', script = '', ...holding] = commandsOf('Found the cluster')
      .trim()
      .split('\n');
    const passwords = Object.entries(PASSWORDS).map(([name, value]) => `${name}='${value}'`);
    // The HSM's binding cannot be unpacked in /tmp, which is mounted with `noexec`.
    const ana = (command: string) =>
      first.sh(`${address} STRONGROOM_TIMEOUT=2m TMPDIR=/root ${passwords.join(' ')}\n${command}`);
    await ana(script);
    people.seat(readFileSync(join(folder, 'found.yaml'), 'utf8'));
    const held = ana(
      `(${holding.map((command) => `${command} --answers answers.json`).join('; ')}) > held 2>&1 || ! cat held`,
    );
    const consent = () => first.sh("grep -o 'strongroom operator consent .* --identity' held");
    const untilAsked = async () => {
      await expect.poll(consent, { interval: 1_000, timeout: 600_000 }).toBeTruthy();
    };
    await Promise.race([held, untilAsked()]);
    for (const name of people.custodians.slice(0, 2))
      await ana(`${(await consent()).trim()} ${name}.json --passphrase-from @passphrase --yes`);
    await held;

    for (const { host, sh } of nodes.slice(1)) {
      const [name = ''] = host.split('.');
      await expect(sh(`${install}; ${setUp}`)).rejects.toThrow(`add --join ${name}.token`);
      const joins = commandsOf('Start the other nodes').replace('vault-2', name);
      expect(await sh(`cp ../vault-1/${name}.token .; ${joins}`)).toContain('is unsealed');
      expect(await sh('systemctl show --value -p NRestarts strongroom')).toBe('0\n');
    }
    await ana(`${commandsOf('Let administrators log in').trim()} password=@passphrase`);
    const checks = () => ana(commandsOf('Check it')).catch(String);
    await expect.poll(checks, { interval: 10_000, timeout: 600_000 }).not.toMatch(/^Error/);

    await first.sh("sed -i 's/^backups.*/&\\nlog: { level: warn }/' cluster.yaml");
    expect(await first.sh(`${setUp} 2>&1`)).toMatch(/systemctl restart strongroom.*is unsealed/s);
    await first.sh('echo "processes: 1" >> /etc/strongroom/node.yaml');
    await expect(first.sh(setUp)).rejects.toThrow('changed by hand');
  }, 1_800_000);

  test('setup founds a cluster without custodians, and a removed or purged package says what it leaves', async () => {
    const { first, carried } = await prepare(['vault-1']);
    const { seal, settings } = parse(clusterFileOfPage());
    const regions = [{ name: 'east', voters: [first.host] }];
    const slots = [{ ...seal.slots[0], pinFile: '/run/credentials/strongroom.service/hsm-pin' }];
    const file = { regions, api: { listen: '0.0.0.0:443' }, seal: { slots }, settings };
    writeFileSync(join(carried, 'vault-1/cluster.yaml'), JSON.stringify(file));
    const printed = await first.sh(`cp east.pin /etc/strongroom/hsm-pin
      ANA_PASSWORD='${PASSPHRASE}' BEN_PASSWORD='${PASSPHRASE}' strongroom setup cluster.yaml 2>&1; test ! -e init.json`);
    expect(printed).toMatch(/root token is revoked.*serves at vault-1.example.org:443/s);
    await first.sh(
      `echo '${PASSPHRASE}' | strongroom -a ${first.host}:443 --ca-cert /var/lib/strongroom/tls/ca.pem login --method userpass username=ana password=-`,
    );

    await first.sh(
      'test -s /usr/share/strongroom/prometheus/strongroom.rules.yaml; apt-get remove -y strongroom',
    );
    expect(
      await first.sh(`apt-get install -y /release/${basename(await releaseFile('deb'))}`),
    ).toContain('systemctl enable --now strongroom');
    expect(
      await first.sh('apt-get purge -y strongroom; test ! -e /etc/strongroom/hsm-pin'),
    ).toContain('/var/lib/strongroom is kept');
  });
});
