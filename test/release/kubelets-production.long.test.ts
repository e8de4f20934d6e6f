import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { programVersion } from '../../src/lib/index.ts';
import { eventually, KubeletVault, WAIT } from '../harness/kubernetes/kubelet-vault.ts';
import { HOST } from '../harness/kubernetes/machines/daemon.ts';
import {
  hasKubelets,
  type RealCluster,
  startRealCluster,
} from '../harness/kubernetes/real-cluster.ts';
import { Company, logServerScript } from '../harness/production/company.ts';
import { clusterFileOfPage, samplesIn } from '../harness/production/manual.ts';
import { PASSWORDS, People } from '../harness/production/people.ts';
import { PIN } from '../harness/production/production-cluster.ts';
import { answeringCommand, Terminal } from '../harness/production/terminal.ts';
import { releaseFile } from '../harness/release.ts';

const PAGE = 'operations/production-kubernetes.md';
const commandsOf = (section: string) => samplesIn(`${PAGE}#${section}`, 'sh')[0]?.text ?? '';

/** Provides what the page says that the operator has, and writes its two files. */
async function prepare(cluster: RealCluster): Promise<void> {
  const { folder } = cluster;
  const write = (name: string, text: string, mode = 0o600) =>
    writeFileSync(join(folder, name), text, { mode });
  await using company = await Company.start(folder, new Terminal(folder, 'company', {}));
  for (const name of ['east', 'west', 'siem', 'hsm', 'backups', 'bin'])
    mkdirSync(join(folder, name));
  await company.certify('siem', HOST);
  for (const region of ['east', 'west']) {
    await company.certify(region, `*.${region}-internal.vault.svc`);
    write(`${region}.pin`, PIN);
  }
  write('bin/strongroom', answeringCommand(join(folder, 'executable')), 0o755);
  write('siem.cjs', logServerScript(join(folder, 'siem')));
  write('softhsm.conf', `directories.tokendir = ${folder}/hsm/tokens\n`);
  write('hsm/softhsm.conf', 'directories.tokendir = /opt/hsm/tokens\n', 0o644);

  const file = clusterFileOfPage()
    .replaceAll('/opt/hsm/pkcs11.so', '/usr/lib/softhsm/libsofthsm2.so')
    .replace('siem.example.org', HOST);
  write('cluster.yaml', stringify({ ...parse(file), ...parse(samplesIn(PAGE)[0]?.text ?? '') }));
  const { server } = parse(samplesIn(`${PAGE}#Install both regions`, 'yaml')[0]?.text ?? '');
  server.image = { repository: 'strongroom', tag: programVersion() };
  server.volumes[0].hostPath.path = join(folder, 'hsm');
  server.extraEnvironmentVars = { SOFTHSM2_CONF: '/opt/hsm/softhsm.conf' };
  server.resources = { requests: { cpu: '100m' } };
  write('values.yaml', stringify({ server }));

  const [accessModes, storage] = [['ReadWriteMany'], '1Gi'];
  const items = Object.entries({
    PersistentVolume: {
      accessModes,
      capacity: { storage },
      hostPath: { path: `${folder}/backups` },
    },
    PersistentVolumeClaim: { accessModes, resources: { requests: { storage } } },
  }).map(([kind, spec]) => ({ apiVersion: 'v1', kind, metadata: { name: 'backups' }, spec }));
  await cluster.shell(
    `kubectl apply -f -
    mkdir hsm/tokens unpacked
    install '${await releaseFile('executable')}' executable
    tar -xf '${await releaseFile('chart')}' -C unpacked; mv unpacked/* chart
    cp *.pin east; cp west.pin west
    for label in east west; do
      SOFTHSM2_CONF=softhsm.conf softhsm2-util --init-token --free --label $label --pin ${PIN} --so-pin 87654321
    done
    chown -R 10001:10001 hsm backups
    '${process.execPath}' siem.cjs > /dev/null 2>&1 &`,
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
  );
}

test.runIf(hasKubelets())(
  'the page on production with the chart gives a cluster in which doctor finds no trouble',
  async () => {
    const cluster = await startRealCluster(await releaseFile('image'));
    onTestFinished(() => cluster[Symbol.asyncDispose]());
    const vault = await KubeletVault.open(cluster);
    await prepare(cluster);
    const sh = (script: string) => cluster.shell(script);
    await sh(commandsOf('Install both regions'));
    try {
      await eventually(() => sh(`{ ${commandsOf('Check the pods')} } >&2`)).toBe('');
      await found(cluster);
    } catch (error) {
      await vault.printState('east,west');
      throw error;
    }
    const restarts =
      "kubectl get pods -o jsonpath='{.items[*].status.containerStatuses[0].restartCount}'";
    expect(await sh(restarts)).toBe('0 0 0 0');
  },
  1_800_000,
);

async function found(cluster: RealCluster): Promise<void> {
  const { folder } = cluster;
  const shell = (script: string) => cluster.shell(script);
  const [ca = '', forward = '', exported = ''] = commandsOf('Connect to the first pod').split('\n');
  await eventually(() => shell(ca)).toBe('');
  await shell(`while sleep 2; do ${forward} wait; done > /dev/null 2>&1 &`);
  const passwords = Object.entries(PASSWORDS).map(([name, value]) => `${name}='${value}'`);
  const ana = (script: string) =>
    shell(`${exported} PATH=$PWD/bin:$PATH SOFTHSM2_CONF=$PWD/softhsm.conf STRONGROOM_TIMEOUT=2m ${passwords.join(' ')}
      ${script}`);
  await eventually(() => ana('strongroom operator init --status 2>&1 || true')).toContain(
    'Not init',
  );

  const people = await People.gather(folder, {});
  const [script = '', ...holding] = commandsOf('Found the cluster').trim().split('\n');
  await ana(script);
  people.seat(readFileSync(join(folder, 'found.yaml'), 'utf8'));
  const held = ana(`(${holding.join(' && ')}) > held 2>&1 || { cat held >&2; exit 1; }; cat held`);
  const consent = () => shell("grep -o 'strongroom operator consent .* --identity' held");
  const untilAsked = async () => await eventually(consent).toBeTruthy();
  await Promise.race([held, untilAsked()]);
  for (const name of people.custodians.slice(0, 2))
    await ana(`${(await consent()).trim()} ${name}.json --yes`);
  expect(await held).toContain('first token: is revoked');

  for (const set of ['east', 'west-replica'])
    await shell(`kubectl rollout status statefulset/${set} ${WAIT}`);
  // `doctor` waits for the first verified backup.
  const checks = () => ana(`{ ${commandsOf('Check it')} } >&2`);
  await expect.poll(checks, { interval: 15_000, timeout: 600_000 }).toBe('');
}
