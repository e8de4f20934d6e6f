import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { requirement } from '../../../../test/harness/requirements.ts';
import { Strongroom } from '../../../../test/harness/strongroom-process.ts';
import { readRecord } from '../../../runner/read-record.ts';
import type { NetworkedCluster } from './networked-cluster.ts';

const VOTERS = ['voter-1', 'voter-2', 'voter-3'];
const hand = fileURLToPath(new URL('./network-hand.sh', import.meta.url));
const fixture = fileURLToPath(new URL('./networked-cluster.ts', import.meta.url));
const cli = fileURLToPath(new URL('../../../../dist/cli/main.js', import.meta.url));

/** Tests whether separate networks with a firewall are possible. They need root and a kernel that supports both. */
const probe =
  'ip link add link0 type veth peer name link1 && ip link add hub type bridge && iptables -w -A INPUT -s 10.77.0.1 -j DROP';
const { status: probed, stderr: why } = spawnSync('unshare', ['--net', 'sh', '-c', probe], {
  encoding: 'utf8',
});
const isMissing = !requirement('a network of its own', probed === 0, String(why).trim());

describe.skipIf(isMissing)("a network that an operator's hooks control", () => {
  let folder = '';
  let host: ChildProcess;
  let cluster: NetworkedCluster;
  const file = (name: string) => join(folder, name);

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'strongroom-network-'));
    const program = [process.execPath, fixture, folder];
    host = spawn('unshare', ['--net', ...program], { stdio: ['pipe', 'pipe', 'inherit'] });
    if (host.stdout === null) throw new Error('It has no standard output');
    for await (const line of createInterface({ input: host.stdout })) {
      cluster = JSON.parse(line) as NetworkedCluster;
      break;
    }
    writeFileSync(file('token'), cluster.rootToken, { mode: 0o600 });
  });

  afterAll(async () => {
    const gone = once(host, 'exit');
    host.stdin?.end();
    await gone;
    rmSync(folder, { recursive: true, force: true });
  });

  /** Arguments for running a command in a network that reaches the nodes. */
  const inside = (...command: readonly string[]) => [
    `--net=/proc/${cluster.pid}/ns/net`,
    ...command,
  ];

  /** @param idle the hook that succeeds without doing anything. */
  function target(idle?: 'inject' | 'heal'): string {
    const shell = (hook: string) => (hook === idle ? '/bin/true' : '/bin/sh');
    const nodes = cluster.nodes.map(({ name, host: at }) => `{ name: ${name}, host: ${at} }`);
    writeFileSync(
      file('target.yaml'),
      `name: trial
cluster: ${cluster.clusterId}
addresses: [${cluster.nodes.map(({ api }) => api).join(', ')}]
ca-file: ${cluster.caFile}
token-file: token
nodes: [${nodes.join(', ')}]
allow: [{ fault: partition, at-once: 1, longest: 10s }]
hooks:
  network.cut:
    inject: [${shell('inject')}, ${hand}, inject, ${folder}, "{to}", "{from-host}"]
    heal: [${shell('heal')}, ${hand}, heal, ${folder}, "{to}", "{from-host}"]
`,
    );
    return file('target.yaml');
  }

  function scenario(): string {
    writeFileSync(
      file('cut.yaml'),
      `name: cut
title: A leader is cut off
purpose: To see hooks of an operator felt and healed.
cluster: { voters: 3 }
grounds: [live]
steady: { for: 3s, expect: [leaders == 1, down-nodes == 0] }
duration: 13s
settle: 4s
timeline:
  - { at: 200ms, for: 10s, fault: partition, on: leader }
workloads: [{ use: register, with: { clients: 3, keys: 2 } }]
checks: [linearizable, same-state]
`,
    );
    return file('cut.yaml');
  }

  /** The current firewall rules of a node. */
  function rulesOf(node: string): string {
    const at = readFileSync(file(`${node}.network`), 'utf8');
    const args = [`--net=/proc/${at}/ns/net`, 'iptables', '-w', '-S', 'INPUT'];
    return execFileSync('nsenter', args, { encoding: 'utf8' }).trim();
  }

  function play(name: string, targetFile: string) {
    const words = ['chaos', 'run', scenario(), '--on', 'live', '--target', targetFile];
    const run = inside(process.execPath, cli, ...words, '--yes', 'trial', '--out', file(name));
    return Strongroom.startBy('nsenter', run).ended();
  }

  test('replaces a leader that its firewall cuts off, which rejoins after the heal', async () => {
    const { out, err } = await play('cut', target());
    expect(out + err).toContain('Verdict: PASSED');
  });

  test('drops packets in both directions during the cut, so the previous leader steps down', async () => {
    const { faults, samples } = await readRecord(file('cut'));
    const [fault] = faults;
    const [cut = ''] = fault?.nodes ?? [];
    const others = VOTERS.filter((name) => name !== cut);
    const leads = samples
      .filter(({ at }) => at > (fault?.effectiveAt ?? 0))
      .map(({ observation }) => observation.leader ?? '');
    expect(leads.some((name) => others.includes(name))).toBe(true);
    const hosts = new Map(cluster.nodes.map((node) => [node.name, node.host]));
    const log = readFileSync(file('hand.log'), 'utf8');
    for (const name of others) {
      expect(log).toMatch(new RegExp(`^${cut} dropped [1-9]\\d* from ${hosts.get(name)}$`, 'm'));
      expect(log).toMatch(new RegExp(`^${name} dropped [1-9]\\d* from ${hosts.get(cut)}$`, 'm'));
    }
  });

  test('has no firewall rules left after the heal', () => {
    expect(VOTERS.map(rulesOf)).toEqual(VOTERS.map(() => '-P INPUT ACCEPT'));
  });

  test('fails the run and names the fault if the inject hook does nothing', async () => {
    const { out, err, status } = await play('uncut', target('inject'));
    expect(out + err).toMatch(/no evidence of partition voter-\d: voter-\d still reached/);
    expect(status).toBe(3);
  });

  test('fails the run and names the voter that stays cut off if the heal hook does nothing', async () => {
    const { out, err, status } = await play('unhealed', target('heal'));
    const [cut = ''] = (await readRecord(file('unhealed'))).faults[0]?.nodes ?? [];
    expect(out + err).toContain(`no evidence that partition ${cut} was healed`);
    expect(out + err).toMatch(new RegExp(`not every member is back: .*${cut}`));
    expect(status).toBe(3);
  });
});
