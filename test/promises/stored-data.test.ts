import { execFileSync } from 'node:child_process';
import {
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { NodeProcess } from '../../chaos/index.ts';
import { SystemRandom, systemClock } from '../../src/lib/index.ts';
import { eventually, freePorts } from '../../src/local-cluster/index.ts';
import {
  createCertificateRequest,
  hostNamesOf,
  issueNodeCertificate,
  loadNodeTls,
  saveNodeTls,
} from '../../src/server/certificates/index.ts';
import { readIdentity } from '../../src/server/cluster/identity.ts';
import { softHsmInstalled } from '../harness/softhsm.ts';
import { inProcess } from './in-process.ts';
import { type OldCommand, readingCommands } from './old-commands.ts';
import { type Outcome, type RunOne, runCommands } from './run-commands.ts';
import { misfits } from './still-fits.ts';
import { recordedConfig } from './stored-node.ts';

interface Recorded {
  readonly shares: readonly string[];
  readonly kept: Readonly<Record<string, string>>;
  readonly read: readonly Outcome[];
}

const releases = readdirSync('test/promises', { withFileTypes: true })
  .filter((entry) => entry.isDirectory())
  .map((entry) => entry.name);

const run = (line: string): OldCommand => ({ args: line.split(' ') });

describe.each(releases)('what a node of %s stored', (release) => {
  const recorded = join('test/promises', release);
  const answers = JSON.parse(readFileSync(join(recorded, 'answers.json'), 'utf8')) as Recorded;
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'strongroom-stored-')));
  const stored = new Map(Object.entries({ ...answers.kept, folder }));
  let node: NodeProcess;
  let runOne: RunOne;

  beforeAll(async () => {
    execFileSync('tar', ['-xzf', join(recorded, 'store.tar.gz'), '-C', folder]);
    const softHsm = join(folder, 'softhsm');
    writeFileSync(join(softHsm, 'softhsm2.conf'), `directories.tokendir = ${softHsm}/tokens\n`);
    const config = recordedConfig(folder, await freePorts(2));
    await renewCertificate(folder, config.dataDir);
    const slots = config.seal.slots.filter((slot) => softHsmInstalled || slot.kind === 'shamir');
    node = new NodeProcess(folder, { ...config, seal: { slots } });
    await node.start();
    runOne = inProcess({
      STRONGROOM_ADDR: config.api.listen,
      STRONGROOM_CACERT: join(config.dataDir, 'tls/ca.pem'),
    });
    await eventually(async () => {
      // An HSM unseals it automatically. Without one, shares do.
      if (!softHsmInstalled) {
        for (const share of answers.shares) {
          await runCommands([{ ...run('operator unseal -'), input: share }], stored, runOne);
        }
      }
      const [status] = await runCommands([run('status')], stored, runOne);
      return status?.status === 0;
    }, 'the node is unsealed');
  });
  afterAll(async () => {
    await node.stop();
    rmSync(folder, { recursive: true });
  });

  test('is complete, and reads as it did', async () => {
    expect(await differences(readingCommands)).toEqual([]);
  });

  test('comes back from a backup of that time', async () => {
    await runCommands([run('kv put secret/team/db since=then')], stored, runOne);
    const restore = run('operator snapshot restore --yes {folder}/backup.snap');
    expect(await runCommands([restore], stored, runOne)).toMatchObject([{ status: 0 }]);
    expect(await differences(readingCommands)).toEqual([]);
  });

  async function differences(commands: readonly OldCommand[]) {
    const now = await runCommands(commands, stored, runOne);
    return now.flatMap(({ command, status, out }, at) => {
      const then = answers.read[at];
      const is = { status, out };
      const was = { status: then?.status, out: then?.out };
      return misfits(was, is, commands[at]?.ofTheMoment).map((what) => `${command} ${what}`);
    });
  }
});

/** Renews the certificate of a node that was off until it expired, like an operator. */
async function renewCertificate(folder: string, dataDir: string): Promise<void> {
  const [tls, identity] = [await loadNodeTls(dataDir), await readIdentity(dataDir)];
  if (tls === undefined || identity === undefined)
    throw new Error('The recorded node is not whole');
  const request = await createCertificateRequest({ name: identity.name });
  const ca = {
    certificatePem: tls.caPem,
    privateKeyPem: readFileSync(join(folder, 'ca.key'), 'utf8'),
  };
  const certificatePem = await issueNodeCertificate(ca, {
    clusterId: identity.clusterId,
    node: identity.node,
    ...hostNamesOf(['127.0.0.1:1']),
    csrPem: request.csrPem,
    clock: systemClock,
    random: new SystemRandom(),
  });
  await saveNodeTls(dataDir, { ...tls, certificatePem, privateKeyPem: request.privateKeyPem });
}
