import { execFileSync } from 'node:child_process';
import { chmodSync, cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { programVersion } from '../../src/lib/index.ts';
import {
  expectHealedWithoutRunner,
  expectHsmOutageSurvivesRestart,
  expectStandardDayPasses,
  expectStopAtLimit,
} from '../harness/game-day.ts';
import { bootMachines, type Machine } from '../harness/machines.ts';
import { releaseFile, releaseFolder } from '../harness/release.ts';
import { hasRoot } from '../harness/requirements.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';
import { buildRelease } from '../promises/build-release.ts';

const [VERSION = ''] = programVersion().split('+');
const HOSTS = [1, 2, 3].map((at) => `vault-${at}.example.org`);
const ADDRESSES = HOSTS.map((host) => `${host}:8200`).join();
const MODULE = '/usr/lib/softhsm/libsofthsm2.so';
const MAKE_TOKEN =
  'runuser -u strongroom -g softhsm -- softhsm2-util --init-token --free --label strongroom --pin 12345678 --so-pin 87654321';
/** The machines share `/carried`, which stands for `scp`. */
const AS_OPERATOR = `export STRONGROOM_ADDR=${ADDRESSES} STRONGROOM_CACERT=/carried/ca.pem STRONGROOM_TIMEOUT=2m
  export STRONGROOM_TOKEN="$(sed -n 's/.*"rootToken": "\\(.*\\)".*/\\1/p' /carried/init.json)"\n`;
const inRelease = async (kind: 'deb' | 'rpm') => `/release/${basename(await releaseFile(kind))}`;

async function machines(count: number, more: Record<string, string> = {}) {
  const [tokens, carried] = [temporaryFolder(), temporaryFolder()];
  chmodSync(tokens, 0o777);
  const shared = {
    '/release': await releaseFolder(),
    '/var/lib/softhsm/tokens': tokens,
    '/carried': carried,
    ...more,
  };
  const all = await bootMachines([...HOSTS, 'laptop.example.org'].slice(0, count), shared);
  return { all, first: all[0] as Machine, others: all.slice(1), carried };
}

/** Waits until three unsealed voters run these versions. */
async function untilVoters(at: Machine, versions: readonly string[]) {
  const status = async () => {
    const { members } = JSON.parse(
      await at.sh(`${AS_OPERATOR} strongroom operator members list --format json`),
    );
    return members
      .map(
        (one: Record<string, string>) =>
          `${one['kind']} ${one['sealState']} ${one['healthy']} ${one['version']?.split('+')[0]}`,
      )
      .sort();
  };
  await expect
    .poll(status, { interval: 1_000 })
    .toEqual(versions.map((version) => `voter unsealed true ${version}`));
}

/** Follows the manual. @returns the commands that it has run on the first machine. */
async function installCluster(first: Machine, others: readonly Machine[]) {
  const install = `apt-get install -y ${await inRelease('deb')}`;
  for (const { sh } of [first, ...others]) await sh(`test -z "$(which node c++)"; ${install}`);
  await first.sh(MAKE_TOKEN);
  const [found = '', joins = ''] =
    readFileSync('docs/getting-started/first-cluster.md', 'utf8').match(
      /(?<=^sudo )strongroom setup (?:.*\\\n)*.*/gm,
    ) ?? [];
  const withPin = (command: string) => `cd /carried; echo 12345678 | ${command} --hsm-pin - 2>&1`;
  const printed = (await first.sh(withPin(found))).match(/(?<=sudo )strongroom setup .*/g) ?? [];
  expect(printed[0]).toBe(joins.replace(/\\\n */g, ''));
  for (const [at, { sh }] of others.entries())
    expect(await sh(withPin(printed[at] ?? ''))).toContain('is unsealed');
  await untilVoters(first, [VERSION, VERSION, VERSION]);
  return { install, setUp: withPin(found) };
}

describe.runIf(hasRoot())('on a Debian without Node', () => {
  test('the commands of the manual give three nodes that unseal themselves, and a new package keeps them', async () => {
    const { all, first, others } = await machines(3);
    const { install, setUp } = await installCluster(first, others);
    await first.sh(`${AS_OPERATOR} echo -n s3cret | strongroom kv put secret/db password=-`);

    const state =
      'cat /etc/strongroom/node.yaml /etc/strongroom/hsm-pin; systemctl show -p MainPID -p UnitFileState strongroom';
    const before = await first.sh(state);
    expect(await first.sh(`${install} --reinstall`)).toContain('until you restart it');
    expect(await first.sh(setUp)).toContain('Nobody was invited');
    expect(await first.sh(state)).toBe(before);
    // The replaced file is not what the running node starts its processes from.
    await first.sh(`mv /usr/bin/strongroom /usr/bin/kept; cp /bin/false /usr/bin/strongroom
      kill -9 $(grep -l 'strongroom hsm agen[t]' /proc/[0-9]*/cmdline | cut -d/ -f3)`);
    await first.sh(`${AS_OPERATOR} kept operator seal`);
    await expect
      .poll(() =>
        first.sh(`${AS_OPERATOR} kept -a ${first.host} operator unseal --auto --format json`),
      )
      .toContain('"sealed": false');
    await first.sh('mv /usr/bin/kept /usr/bin/strongroom');

    await Promise.all(all.map(({ sh }) => sh('systemctl restart strongroom')));
    await untilVoters(first, [VERSION, VERSION, VERSION]);
    expect(await first.sh(`${AS_OPERATOR} strongroom kv get --field password secret/db`)).toMatch(
      /^s3cret/,
    );

    await first.sh('apt-get purge -y strongroom; ! systemctl is-active strongroom');
    await first.sh('test -s /etc/strongroom/node.yaml; test -s /var/lib/strongroom/format.json');
  });

  test('a game day needs only SSH and sudo, and its faults end without the runner', async () => {
    const { all, first } = await machines(4);
    const nodes = all.slice(0, 3);
    const laptop = all[3] as Machine;
    await installCluster(first, nodes.slice(1));
    await laptop.sh(`install /release/${basename(await releaseFile('executable'))} /usr/local/bin/strongroom
      mkdir -p .ssh; ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519; cp .ssh/id_ed25519.pub /carried
      ssh-keyscan -T 60 -t ed25519 ${HOSTS.join(' ')} > .ssh/known_hosts; echo 'User ops' > .ssh/config`);
    const onNodes = async (script: string) =>
      (await Promise.all(nodes.map(({ sh }) => sh(script)))).join('');
    await onNodes(`useradd --create-home ops
      install -D -m 644 /carried/id_ed25519.pub /home/ops/.ssh/authorized_keys`);
    const sh = (script: string) => laptop.sh(AS_OPERATOR + script);
    const leftovers = () =>
      onNodes("nft list tables; systemctl list-units --all --no-legend 'strongroom-chaos-*'");

    await sh('strongroom chaos target wrong.yaml');
    const day = 'strongroom chaos day --target wrong.yaml';
    expect(await sh(`${day} --dry-run || echo status $?`)).toMatch(
      /sudo: a password is required.*status 3/s,
    );
    await onNodes("echo 'ops ALL=(root) NOPASSWD: ALL' > /etc/sudoers.d/ops");
    await sh("sed -i 's/host: vault-2/host: vault-3/' wrong.yaml");
    await expect(sh(`${day} --yes wrong`)).rejects.toThrow('this host runs another node');

    await expectStandardDayPasses({ sh, leftovers });
    const pause = { at: '85s', after: 'healed', for: '5s', fault: 'pause', on: 'leader' };
    await expectHsmOutageSurvivesRestart({ sh, leftovers }, [pause]);
    await expectHealedWithoutRunner({ sh, leftovers });
    await expectStopAtLimit({ sh, leftovers });
  }, 2_400_000);

  test('an npm installation of 7405ab97 is stopped and upgraded, with its data and its configuration', async () => {
    const old = await buildRelease('7405ab97');
    const { all, first, others, carried } = await machines(3, { '/opt/old': npmInstallation(old) });
    const sample = readFileSync(join(old, 'deploy/systemd/node.yaml'), 'utf8');
    const unit = readFileSync(join(old, 'deploy/systemd/strongroom.service'), 'utf8')
      .replace(/^ExecStart=.*main\.js/m, 'ExecStart=/usr/local/bin/strongroom')
      .replace('ProtectSystem=strict', '$&\nReadWritePaths=/var/lib/softhsm');
    writeFileSync(join(carried, 'unit'), unit);
    const joining = `join: { caFile: /etc/strongroom/ca.pem, addresses: ["${first.host}:8200"] }`;
    for (const { host, sh } of all) {
      const config = sample.replaceAll('vault-1', host.slice(0, 7));
      writeFileSync(
        join(carried, host),
        host === first.host ? config : config.replace('bootstrap: true', joining),
      );
      await sh(`useradd --system -G softhsm --home-dir /var/lib/strongroom strongroom
        ln -s /opt/old/node /opt/old/node_modules/.bin/strongroom /usr/local/bin
        install -D -m 644 /carried/${host} /etc/strongroom/node.yaml
        echo 12345678 | install -m 400 /dev/stdin /etc/strongroom/hsm-pin
        cp /carried/unit /etc/systemd/system/strongroom.service`);
    }
    await first.sh(`${MAKE_TOKEN}; systemctl enable --now strongroom`);
    const atFirst = `cp /var/lib/strongroom/tls/ca.pem /carried; strongroom -a ${first.host} --ca-cert /carried/ca.pem`;
    await expect
      .poll(() => first.sh(`${atFirst} operator init --status || true`), { interval: 1_000 })
      .toContain('Not init');
    await first.sh(`${atFirst} operator init --out /carried/init.json`);
    for (const { sh } of others)
      await sh(`${AS_OPERATOR} strongroom -a ${first.host} operator members join-token --out /etc/strongroom/join-token
        install -m 644 /carried/ca.pem /etc/strongroom; chown strongroom /etc/strongroom/join-token
        systemctl enable --now strongroom`);
    await untilVoters(first, ['0.1.0', '0.1.0', '0.1.0']);

    const write = (path: string) =>
      first.sh(`${AS_OPERATOR} strongroom kv put secret/${path} from=${path}`);
    const steps =
      /## From an npm installation.*?```sh\n(.*?)```/s.exec(
        readFileSync('docs/guides/operations/upgrade.md', 'utf8'),
      )?.[1] ?? '';
    await write('before');
    for (const { sh } of all) await sh('systemctl stop strongroom');
    for (const { sh } of all)
      await sh(
        steps.replaceAll('sudo ', '').replace('apt install ./', 'apt-get install -y /release/'),
      );
    await untilVoters(first, [VERSION, VERSION, VERSION]);
    for (const host of HOSTS) await write(host);
    for (const { sh, host } of all) {
      expect(await sh('readlink /proc/$(systemctl show --value -p MainPID strongroom)/exe')).toBe(
        '/usr/bin/strongroom\n',
      );
      for (const path of ['before', ...HOSTS])
        expect(
          await sh(`${AS_OPERATOR} strongroom -a ${host} kv get --field from secret/${path}`),
        ).toContain(path);
    }
  });

  test('the .rpm has a service, completions and a man page, and set-up says what is wrong', async () => {
    const { first } = await machines(1);
    // Debian's rpm does not know what dpkg has installed.
    await first.sh(
      `rpm --install --nodeps ${await inRelease('rpm')}; rpm --verify --nodeps strongroom`,
    );
    const complete =
      '. /usr/share/bash-completion/completions/strongroom; COMP_WORDS=(strongroom setu); COMP_CWORD=1; _strongroom; echo $COMPREPLY';
    expect(await first.sh(`bash -c '${complete}'`)).toBe('setup\n');
    const page = await first.sh(
      'zcat /usr/share/man/man1/strongroom.1.gz | groff -man -Tascii -ww -P-cbou 2>&1',
    );
    expect(page).toContain('--hsm-module');
    expect(page).not.toContain('troff:');

    await first.sh(MAKE_TOKEN);
    const setUp = (pin: string, module = MODULE) =>
      first.sh(
        `echo ${pin} | strongroom setup --host ${first.host} --hsm-module ${module} --hsm-token strongroom --hsm-group softhsm --hsm-pin -`,
      );
    await expect(setUp('12345678', '/none.so')).rejects.toThrow('/none.so does not exist');
    await expect(setUp('wrong-pin')).rejects.toThrow('CKR_PIN_INCORRECT');
    await first.sh('echo 12345678 > /etc/strongroom/hsm-pin; systemctl restart strongroom');
    expect(await setUp('unused')).toContain('is unsealed');

    await first.sh(
      `rpm --upgrade --force --nodeps ${await inRelease('rpm')}; systemctl is-active strongroom`,
    );
    await first.sh(
      'rpm --erase strongroom; test -s /etc/strongroom/node.yaml; ! systemctl is-active strongroom',
    );
  });
});

/** Installs the package of an earlier release with npm, and puts Node beside it. */
function npmInstallation(checkout: string): string {
  const folder = temporaryFolder();
  chmodSync(folder, 0o755);
  const npm = (...args: string[]) =>
    execFileSync('npm', [...args, '--ignore-scripts', '--silent'], { cwd: folder });
  npm('pack', checkout);
  npm('install', '--prefix', folder, '--no-audit', './strongroom-0.1.0.tgz');
  // Its install script would download Node's headers to compile the same source.
  const binding = 'node_modules/pkcs11js/build/Release';
  mkdirSync(join(folder, binding), { recursive: true });
  cpSync(binding, join(folder, binding), { recursive: true });
  cpSync(process.execPath, join(folder, 'node'));
  return folder;
}
