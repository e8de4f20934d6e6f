/** A program that uses a build's TypeScript client: `main.ts CLIENT follow|ask FILE=PATH...`. It writes each login to its file. */
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import type * as Client from '../../../src/client/index.ts';

const ASK_EVERY_MS = 100;

const [module = '', mode, ...wanted] = process.argv.slice(2);
const { connect } = (await import(module)) as typeof Client;
const client = await connect({
  addresses: process.env['STRONGROOM_ADDR']?.split(',') ?? [],
  ca: readFileSync('ca.pem', 'utf8'),
  login: { method: 'approle', path: 'client', roleId: 'app', secretIdFile: 'secret-id' },
});
const copies = client.copies();
const log = (text: string) => void process.stdout.write(`${new Date().toISOString()} ${text}\n`);
// Stands for the program's server, because the client's timers don't keep a process alive.
setInterval(() => {}, 60_000);
await Promise.all(wanted.map(supply));

async function supply(pair: string): Promise<void> {
  const [file = '', path = ''] = pair.split('=');
  let written = '';
  for await (const { username, password } of mode === 'follow'
    ? copies.followLogin(path)
    : ask(path)) {
    if (password === written) continue;
    written = password;
    writeFileSync('new', `${username} ${password}`);
    renameSync('new', file);
    log(`${file}: ${username}`);
  }
}

async function* ask(path: string) {
  for (; ; await setTimeout(ASK_EVERY_MS)) {
    try {
      yield await copies.login(path);
    } catch (error) {
      log(`${path}: ${String(error)}`);
    }
  }
}
