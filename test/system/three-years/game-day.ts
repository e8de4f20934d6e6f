import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { TcpProxy } from '../../../chaos/index.ts';
import { type Hook, prepareGameDay } from '../../harness/production/game-day.ts';
import { ALL, type Life } from './life.ts';

const PAGE = 'game-days/README.md#On a running cluster';
/** A node replaces an HSM process that hangs, so new ones are paused, too. */
const PAUSE_EVERY_MS = 200;

/** Plays all five exercises. The machines have neither systemd nor a network of their own, so the target has hooks. */
export async function playStandardDay(life: Life): Promise<void> {
  const { cluster } = life;
  const links = await routeThroughProxies(life);
  const cut: Hook = (isInjected, from, to) =>
    links.get(`${from}/${to}`)?.set({ kind: isInjected ? 'cut' : 'pass' });
  const withoutHsm = new Set<string>();
  const signalHsms = (names: Iterable<string>, signal: string) => {
    const parents = [...names].map((name) => cluster.node(name).pid).join();
    if (parents !== '') spawnSync('pkill', [signal, '-P', parents, '-f', 'hsm[ /]agent']);
  };
  const hang: Hook = (isInjected, name) =>
    isInjected ? withoutHsm.add(name) : withoutHsm.delete(name) && signalHsms([name], '-CONT');
  using _pauses = setInterval(() => signalHsms(withoutHsm, '-STOP'), PAUSE_EVERY_MS);
  await using _hooks = await prepareGameDay(cluster, {
    allow: ['partition', 'hsm-unreachable'],
    hooks: { 'network.cut': cut, 'hsm.link': hang },
  });
  await life.manual(PAGE, '--dry-run', { 'staging.yaml': 'production.yaml' });
  const report = await life.manual(PAGE, 'chaos day', {
    'staging.yaml --dry-run': 'production.yaml --yes production',
  });
  assert.match(report, /Verdict: PASSED, 5 of 5 /);

  for (const name of ALL) life.configure(name, ({ peer }) => ({ peer: { ...peer, routes: {} } }));
  await life.restart(ALL);
  for (const link of links.values()) await link[Symbol.asyncDispose]();
}

async function routeThroughProxies(life: Life): Promise<ReadonlyMap<string, TcpProxy>> {
  const links = new Map<string, TcpProxy>();
  for (const from of ALL) {
    const routes: Record<string, string> = {};
    for (const to of ALL.filter((name) => name !== from)) {
      const link = await TcpProxy.listen({ host: life.cluster.hostOf(to), port: 8201 });
      links.set(`${from}/${to}`, link);
      routes[to] = `127.0.0.1:${link.port}`;
    }
    life.configure(from, ({ peer }) => ({ peer: { ...peer, routes } }));
  }
  await life.restart(ALL);
  return links;
}
