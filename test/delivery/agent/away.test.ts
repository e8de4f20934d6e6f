import { once } from 'node:events';
import { get } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, it } from 'vitest';
import { SteppedClock } from '../../harness/stepped-clock.ts';
import { AgentGround, newText, startAgent, textOf } from './agent-ground.ts';
import { valueAt, wayTo } from './way-to-vault.ts';

it("programs keep their secrets through an hour's outage of the vault, and do not flood it afterwards", async () => {
  await using ground = await AgentGround.start();
  using way = await wayTo(ground.vault.address);
  const { folder, login } = await ground.role();
  const names = Array.from({ length: 20 }, (_, at) => `program-${at}`);
  for (const name of names) await ground.put(name, { value: 'old' });
  const templates = names.map(
    (name) =>
      `template { destination = "${join(folder, name)}" contents = "{{ with secret \\"secret/${name}\\" }}{{ .Data.data.value }}{{ end }}" }`,
  );
  const socket = join(folder, 's');
  const config = login.replace(ground.vault.address, `127.0.0.1:${way.port}`);
  const proxy = `api_proxy { use_auto_auth_token = true }\ncache {}\nlistener "unix" { address = "${socket}" }`;
  const clock = new SteppedClock();
  clock.nowMs = Date.now();
  // The time passes quickly, but in steps that leave everybody some time to work.
  const ticking = setInterval(() => clock.advance(stepMs), 5);
  let stepMs = 5;
  try {
    const agent = startAgent(folder, [config, ...templates, proxy].join('\n'), undefined, clock);
    for (const name of names) expect(await newText(join(folder, name))).toBe('old');
    expect(await valueAt(socket, 'secret/data/program-0')).toEqual({ value: 'old' });

    way.leave();
    for (const name of names) await ground.put(name, { value: 'new' });
    const untilMs = clock.nowMs + 3_600_000;
    stepMs = 15_000;
    await expect.poll(() => clock.nowMs).toBeGreaterThan(untilMs);
    for (const name of names) expect(textOf(join(folder, name))).toBe('old');
    expect(await valueAt(socket, 'secret/data/program-0')).toEqual({ value: 'old' });
    expect(agent.said.join('\n')).toMatch(/Secrets may be out of date \{"count":20,/);
    const [metrics] = await once(
      get({ socketPath: socket, path: '/agent/v1/metrics' }),
      'response',
    );
    const seconds = /^strongroom_agent_stale_seconds (\d+)$/m.exec(await text(metrics))?.[1];
    expect(Number(seconds)).toBeGreaterThan(3_000);
    // Waiting agents only retry from time to time.
    expect(way.state.refused).toBeLessThan(1_000);

    const before = ground.reads();
    stepMs = 500;
    way.state.isAway = false;
    for (const name of names) expect(await newText(join(folder, name), 'old')).toBe('new');
    const reads = [...ground.reads(before).values()].reduce((sum, one) => sum + one, 0);
    expect(reads).toBeLessThanOrEqual(2 * names.length);
  } finally {
    clearInterval(ticking);
  }
});
