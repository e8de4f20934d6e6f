import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, test } from 'vitest';

const signals = new URL('../../../environments/containers/signals.ts', import.meta.url);

// Behaves like the command line, which listens for the signal once and then heals.
const runner = `
process.once('SIGINT', () => { setTimeout(() => { console.log('healed'); process.exit(0); }, 300); });
await import('testcontainers');
const { holdSignals } = await import(${JSON.stringify(signals.href)});
const held = holdSignals();
setInterval(() => {}, 1000);
console.log('up');
`;

test('Ctrl-C leaves the runner the time to heal, whatever libraries do with it', async () => {
  const child = spawn(process.execPath, ['--input-type=module', '-e', runner], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  let output = '';
  child.stdout.on('data', (chunk: Buffer) => {
    output += chunk.toString('utf8');
    if (output === 'up\n') child.kill('SIGINT');
  });
  const [code] = (await once(child, 'exit')) as [number | null];
  expect({ code, said: output }).toEqual({ code: 0, said: 'up\nhealed\n' });
});
