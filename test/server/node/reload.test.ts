import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import type { SlotConfig } from '../../../src/seal/index.ts';
import { LiveConfig, readNodeConfig } from '../../../src/server/config/index.ts';
import { Reload } from '../../../src/server/node/reload.ts';
import { recordingLogger } from '../../harness/seal.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

const config = {
  name: 'n1',
  dataDir: 'data',
  api: { listen: '127.0.0.1:1' },
  peer: { listen: '127.0.0.1:2' },
  seal: { slots: [{ name: 'old', kind: 'dev', path: 'old.key' }] },
};
const fresh = { name: 'fresh', kind: 'dev', path: 'fresh.key' };

describe('a node that gets SIGHUP', () => {
  let file: string;
  let live: LiveConfig;
  let lines: string[];
  let learned: SlotConfig[];
  let reopened: number;
  let followed: number;
  let begin: (reload: Reload) => void;
  const write = (changed: object) => writeFileSync(file, JSON.stringify({ ...config, ...changed }));

  beforeEach(() => {
    file = join(temporaryFolder(), 'node.json');
    write({});
    live = new LiveConfig(() => readNodeConfig(file));
    learned = [];
    reopened = 0;
    followed = 0;
    const logger = recordingLogger();
    lines = logger.lines;
    const reload = new Reload(live, async () => undefined, logger.log);
    onTestFinished(() => reload[Symbol.dispose]());
    const reopen = async () => void (reopened += 1);
    const seal = { learn: (slot: SlotConfig) => void learned.push(slot) };
    const certificate = { follow: async () => void (followed += 1) };
    begin = (one) => one.serves({ sinks: [{ name: 'main', reopen }], seal, certificate });
    begin(reload);
  });

  it('handles a signal that arrived while it was starting', () => {
    const { log } = recordingLogger();
    const own = new LiveConfig(() => readNodeConfig(file));
    using starting = new Reload(own, async () => undefined, log);
    write({ seal: { slots: [...config.seal.slots, fresh] } });
    starting.run();
    expect(learned).toEqual([]);
    begin(starting);
    expect(learned.map(({ name }) => name)).toEqual(['fresh']);
    expect(reopened).toBe(1);
  });

  it('loads new seal slots from its configuration, and says which changes need a restart', () => {
    const moved = { name: 'old', kind: 'dev', path: 'elsewhere.key' };
    write({ seal: { slots: [moved, fresh] }, raft: { tickMs: 99 }, region: 'west' });
    process.emit('SIGHUP');
    expect(learned.map(({ name }) => name)).toEqual(['fresh']);
    expect(live.current.seal.slots.map(({ name }) => name)).toEqual(['old', 'fresh']);
    expect(live.current.raft.tickMs).toBe(50);
    expect(lines.join('\n')).toContain('"newSlots":["fresh"]');
    const [told] = lines.filter((line) => line.includes('take effect at the next start'));
    for (const name of ['seal.slots (old)', 'raft.tickMs', 'region']) expect(told).toContain(name);
    expect(told).not.toContain('dataDir');

    process.emit('SIGHUP');
    expect(learned).toHaveLength(1);
  });

  it('names each changed file that it reads only at the start, and no other', () => {
    const to = 'https://127.0.0.1:1';
    const files = (name: string) => ({ caFile: `${name}.pem`, tokenFile: `${name}.token` });
    write({
      api: { ...config.api, clientCaFile: 'clients.pem' },
      tracing: { to, ...files('traces') },
      emergency: { webhooks: [{ name: 'pager', to, ...files('pager') }] },
      audit: { targets: [{ name: 'siem', kind: 'http', to, ...files('siem') }] },
      backups: { to: 's3://bucket/folder', s3: { caFile: 'store.pem' } },
    });
    const beside = (name: string) => join(file, '..', name);
    const writeAll = (text: string) => {
      for (const name of ['clients', 'traces', 'pager', 'siem', 'store'])
        for (const end of ['pem', 'token']) writeFileSync(beside(`${name}.${end}`), text);
    };
    writeAll('old');
    const own = new LiveConfig(() => readNodeConfig(file));
    expect(own.readAgain().later).toEqual([]);
    writeAll('replaced');
    expect(own.readAgain().later.toSorted((a, b) => a.localeCompare(b))).toEqual([
      `api.clientCaFile (${beside('clients.pem')})`,
      `audit.targets.0.caFile (${beside('siem.pem')})`,
      `emergency.webhooks.0.caFile (${beside('pager.pem')})`,
      `tracing.caFile (${beside('traces.pem')})`,
    ]);
  });

  it('opens its audit files and its own certificate again and keeps its configuration when the file is wrong', () => {
    write({ tpyo: 1 });
    process.emit('SIGHUP');
    expect([reopened, followed]).toEqual([1, 1]);
    expect(learned).toEqual([]);
    expect(lines.join('\n')).toMatch(/Kept the previous configuration.*config\.invalid.*tpyo/);
  });
});
