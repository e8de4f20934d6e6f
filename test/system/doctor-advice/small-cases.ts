/** Findings that cannot arise on the production cluster. Each case says why, and starts the nearest cluster with one node. */
import assert from 'node:assert/strict';
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { ClassicLevel } from 'classic-level';
import {
  buildShim,
  LocalCluster,
  type LocalClusterOptions,
  NodeShim,
} from '../../../chaos/index.ts';
import { eventually } from '../../../src/cli/local-cluster/index.ts';
import { initSoftHsmToken } from '../../../src/hsm/index.ts';
import { catchUpRecord, slotRecord } from '../../../src/seal/records.ts';
import { decodeData, encodeData } from '../../../src/store/codec/records.ts';
import { samplesIn } from '../../harness/production/manual.ts';
import { PASSPHRASE, People, SO_PIN } from '../../harness/production/people.ts';
import { PIN } from '../../harness/production/production-cluster.ts';
import { type Outcome, outputOf, Terminal } from '../../harness/production/terminal.ts';
import { SLOW_CHECKS, writeFiller } from '../../harness/slow-checks.ts';
import { buildRelease, programIn } from '../../promises/build-release.ts';
import { nextRelease } from '../../promises/next-release.ts';
import { tempDirectory } from '../../store/harness.ts';
import { writeWithoutSums } from '../../store/state-files.ts';
import type { Case, Site } from './case.ts';
import { DAY_MS } from './chores.ts';

const FIRST_RELEASE = 'e124c21';

/** A node that was founded with `operator init`, and a terminal with its root token. */
export class SmallCluster implements Site, AsyncDisposable {
  local!: LocalCluster;
  people!: People;
  #terminal!: Terminal;

  async start(options: Omit<LocalClusterOptions, 'voters'> = {}): Promise<void> {
    this.local = await LocalCluster.start({ voters: 1, ...options });
    const { folder, caFile, rootToken } = this.local;
    const environment = { ...options.environment, STRONGROOM_CACERT: caFile };
    this.#terminal = new Terminal(folder, 'ana', { ...environment, STRONGROOM_TOKEN: rootToken });
    this.people = await People.gather(folder, { ...environment, STRONGROOM_ADDR: this.#address });
  }

  get #address(): string {
    return this.local.addresses.join();
  }

  /** The custodians consent to what a command asks for, and it is repeated. */
  async run(command: string, { typed = PASSPHRASE } = {}): Promise<Outcome> {
    const [, script] = /ceremony (?:run|rehearse) (\S+)/.exec(command) ?? [];
    if (script !== undefined)
      this.people.seat(readFileSync(join(this.local.folder, script), 'utf8'));
    const line = `STRONGROOM_ADDR=${this.#address}; declare -x STRONGROOM_ADDR; ${command}`;
    const first = await this.#terminal.run(line, { typed });
    const [, id] = /operator consent ([\w-]+) --/.exec(first.err) ?? [];
    if (id === undefined) return first;
    await this.people.consent([id]);
    return await this.#terminal.run(line, { typed });
  }

  async type(command: string): Promise<string> {
    return outputOf(command, await this.run(command));
  }

  /** Restarts the node, by default with this build. */
  async upgrade(program = programIn('.')): Promise<void> {
    const node = this.local.node(1);
    await node.stop();
    node.useProgram(program);
    await node.start();
    await this.local.untilSettled();
  }

  /** Creates a token, and adds it to the node's configuration. */
  async configureHsm(name: string): Promise<void> {
    const directory = join(this.local.folder, name);
    const token = await initSoftHsmToken({ directory, label: name, pin: PIN, soPin: SO_PIN });
    const pinFile = join(directory, 'pin');
    writeFileSync(pinFile, PIN, { mode: 0o600 });
    const access = { module: token.module, environment: { ...token.environment }, pinFile };
    const node = this.local.node(1);
    const slot = { name, kind: 'pkcs11', token: name, ...access } as const;
    node.configure({ ...node.config, seal: { slots: [...node.config.seal.slots, slot] } });
    await node.signal('SIGHUP');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.local?.[Symbol.asyncDispose]();
  }
}

/** Empties a record in the node's state as if under an earlier release, so that the node does not repair it. */
async function damage({ local }: SmallCluster, record: string): Promise<void> {
  const node = local.node(1);
  await node.stop();
  {
    await using db = new ClassicLevel<Buffer, Buffer>(join(node.dataDir, 'state', 'state-1'), {
      keyEncoding: 'buffer',
      valueEncoding: 'buffer',
    });
    const records = await db.iterator({ gte: Buffer.of(2), lt: Buffer.of(3) }).all();
    const [key, value] = records.find(([at]) => at.includes(record)) ?? assert.fail(record);
    const damaged = { ...decodeData(key, value), value: Uint8Array.of(0) };
    await db.put(key, Buffer.from(encodeData(key, damaged)), { sync: true });
  }
  await writeWithoutSums(join(node.dataDir, 'state'));
  await node.start();
  await local.untilSettled();
}

export const smallCases: readonly Case<SmallCluster>[] = [
  {
    // Dual control refuses a dev slot and a threshold of 1, and turning it off breaks the chain of ceremonies.
    name: 'the seal of a trial grows into one with an HSM and dual control',
    checks: ['hsm', 'restart', 'shares', 'dual-control'],
    async play(c, mend) {
      await c.start();
      const addHsm = /^add a pkcs11 slot to the configuration of each node \(SIGHUP/;
      await mend('hsm', /stored next to the data/, async (advice) => {
        await c.configureHsm('first');
        await advice.says(addHsm).run({ NAME: 'first' });
      });
      await c.type("find first/tokens -name '*.object' ! -name token.object -delete");
      await mend('hsm', /Slot first is tampered/, (advice) => advice.run());

      const one = await c.type(
        'strongroom operator slot add glass --kind shamir --key-shares 1 --key-threshold 1 --format json',
      );
      const typed = `${JSON.parse(one).shares[0]}\n`;
      await mend('shares', /glass has a threshold of 1/, (advice) => advice.run({}, { typed }));
      await c.type('strongroom operator slot remove first');
      await mend('restart', /will need shares/, (ofRestart) =>
        mend('hsm', /Only key shares/, async (advice) => {
          ofRestart.says(addHsm);
          await c.configureHsm('second');
          await advice.says(addHsm).run({ NAME: 'second' });
        }),
      );

      await c.type('strongroom operator slot remove glass');
      await c.type(
        'for name in cleo dirk eva; do strongroom ceremony card $name.json; done > roster',
      );
      await mend('dual-control', /A token is enough/, (advice) =>
        advice.run({ ROSTER: 'roster', COUNT: '2' }),
      );
    },
  },
  {
    // A voter whose state differs from that of a majority is rebuilt. A restore keeps the slots.
    name: 'a slot of shares is damaged',
    checks: ['hsm'],
    async play(c, mend) {
      await c.start();
      await c.configureHsm('first');
      await c.type('strongroom operator slot add first --kind pkcs11');
      await c.type('strongroom operator slot remove dev');
      await c.type(
        'for name in cleo dirk eva; do strongroom ceremony card $name.json; done > roster',
      );
      const holders = '--holder roster --key-threshold 2';
      for (const slot of ['glass', 'shares'])
        await c.type(`strongroom operator slot add ${slot} --kind shamir ${holders}`);

      await damage(c, slotRecord('glass'));
      await mend('hsm', /Slot glass is tampered/, async (advice) => {
        const ofIntactSlot = await c.run(`strongroom operator rotate kek shares ${holders}`);
        assert.match(ofIntactSlot.err, /a token alone is not enough/);
        await advice.run();
      });

      await c.type('strongroom operator dual-control enable --slot shares');
      for (const slot of ['glass', 'shares']) {
        await damage(c, slotRecord(slot));
        await mend('hsm', new RegExp(`Slot ${slot} is tampered`), (advice) =>
          advice.run({ ROSTER: 'roster', COUNT: '2' }),
        );
      }
    },
  },
  {
    // As above.
    name: 'a slot of shares is damaged after a ceremony',
    checks: ['hsm'],
    async play(c, mend) {
      await c.start();
      await c.configureHsm('first');
      await c.type('strongroom operator slot add first --kind pkcs11');
      await c.type('strongroom operator slot remove dev');
      await c.type(
        'strongroom operator slot add shares --kind shamir --key-shares 1 --key-threshold 1',
      );
      const CONFIG = c.local.node(1).configFile;
      await c.type('strongroom ceremony script replace-custodian > first.yaml');
      await c.type(
        `strongroom ceremony rehearse first.yaml && strongroom ceremony run first.yaml -c ${CONFIG}`,
      );

      await c.type('strongroom operator rotate root');
      await damage(c, catchUpRecord(2));
      await mend('hsm', /Slot shares is tampered/, (advice) =>
        advice.says(/ceremony run/).run({ CONFIG }),
      );

      await damage(c, slotRecord('shares'));
      await mend('hsm', /Slot shares is tampered/, (advice) =>
        advice.says(/start a new chain/).run(),
      );
    },
  },
  {
    // The production cluster's state is so small that its nodes check it before they serve.
    name: 'a node has not checked its state yet, and lacks our LevelDB',
    checks: ['state-checks', 'leveldb'],
    async play(c, mend) {
      await using copy = await tempDirectory();
      cpSync('dist', join(copy.path, 'dist'), {
        recursive: true,
        filter: (file) => !file.endsWith('leveldb.node'),
      });
      for (const name of ['node_modules', 'package.json', 'proto'])
        symlinkSync(resolve(name), join(copy.path, name));
      await c.start({ program: programIn(copy.path), config: SLOW_CHECKS });
      await writeFiller(await c.local.client());
      await mend('leveldb', /n1 lacks the fixes/, async (advice) => {
        advice.says(/^install a release/);
        await c.upgrade();
      });
      await mend('state-checks', /n1 is still checking/, (advice) => advice.run());
    },
  },
  {
    // The production cluster has revoked its root token.
    name: 'the operator works with the root token',
    checks: ['root-tokens'],
    async play(c, mend) {
      await c.start();
      await mend('root-tokens', /is a root token/, async (advice) => {
        advice.says(/^first create another administrator .* and log in as them/);
        await c.type(`strongroom auth enable userpass
          echo 'path "*" { capabilities = ["read", "list", "update", "sudo"] }' | strongroom policy write administrator -
          strongroom write auth/userpass/users/ana password=@passphrase token_policies=administrator
          unset STRONGROOM_TOKEN
          strongroom login --method userpass username=ana
          export STRONGROOM_TOKEN=$(strongroom print token)`);
        await advice.run();
      });
    },
  },
  {
    // Only an upgrade to a release with a new data format has to be finished.
    name: 'an upgrade is not finished',
    checks: ['upgrade'],
    async play(c, mend) {
      await c.start();
      await c.upgrade(await nextRelease(c.local.folder));
      await mend('upgrade', /has data format/, (advice) => advice.run());
    },
  },
  {
    // A cluster refuses to rehearse with its own snapshot.
    name: 'a copy for a rehearsal is to serve',
    checks: ['rehearsal'],
    async play(c, mend) {
      await using original = new SmallCluster();
      await original.start();
      const { folder, slots, rootToken } = original.local;
      const file = join(folder, 'original.snapshot');
      await original.type(`strongroom operator snapshot save ${file}`);
      await c.start({ slots });
      await c.type(`strongroom operator snapshot restore ${file} --foreign --rehearsal --yes
        export STRONGROOM_TOKEN=${rootToken}`);
      await mend('rehearsal', /jobs rest/, async (advice) => {
        await advice.run({ FILE: file });
        await mend('rehearsal', /on hold/, (next) => next.run());
      });
    },
  },
  {
    // Only the first release loses the key: it dropped the epoch that encrypted it.
    name: "the key of the cluster's CA is lost",
    checks: ['ca-key'],
    async play(c, mend) {
      await c.start({ program: programIn(await buildRelease(FIRST_RELEASE)) });
      const client = await c.local.client();
      for (let rotation = 0; rotation < 2; rotation++) await client.call('seal.rotateKeyring', {});
      await eventually(async () => {
        const lines = (await c.local.node(1).log()).split('\n');
        return lines.filter((line) => /"epoch":3.*The keyring is open/.test(line)).length > 1;
      }, 'the first epoch is dropped');
      await c.upgrade();
      await mend('ca-key', /cannot be decrypted/, async (advice) => {
        await advice.says(/give the new CA to clients/).run();
      });
    },
  },
  {
    // The company's own CA would expire, too.
    name: 'the default CA of KMIP is almost ten years old',
    checks: ['kmip-expiry'],
    async play(c, mend) {
      await using folder = await tempDirectory();
      const clock = await NodeShim.create(
        buildShim(folder.path),
        join(folder.path, 'clock'),
        '/nowhere',
      );
      await c.start({ environment: clock.environment });
      const connect = 'strongroom kmip connect mongodb orders --out orders --server kmip.example';
      await c.type(connect);
      await clock.setPassed(3_500 * DAY_MS);
      await mend('kmip-expiry', /^KMIP CA/, async (advice) => {
        advice.says(/kmip.md#replace-the-ca.*revoke their previous certificates/);
        for (const sample of samplesIn('engines/kmip.md#Replace the CA', 'sh'))
          await c.type(sample.text);
        await mend('kmip-expiry', /^KMIP client/, (ofClient) =>
          ofClient.run({ CLIENT: 'mongodb', FOLDER: 'orders' }),
        );
      });
    },
  },
  {
    // Clients of the production cluster refuse a node without TLS, so that it counts as unreachable.
    name: 'a node has no TLS',
    checks: ['tls'],
    async play(c, mend) {
      await c.start();
      const node = c.local.node(1);
      const { api } = node.config;
      const restart = async (insecurePlaintext: boolean) => {
        await node.stop();
        node.configure({ ...node.config, api: { ...api, insecurePlaintext } });
        await node.start();
      };
      await restart(true);
      let doctor = 'STRONGROOM_CACERT= strongroom doctor --insecure-plaintext';
      await mend(
        'tls',
        /without TLS/,
        async (advice) => {
          advice.says(/remove api.insecurePlaintext from its configuration, and restart it/);
          await restart(false);
          doctor = 'strongroom doctor';
        },
        { doctor: () => doctor },
      );
    },
  },
];
