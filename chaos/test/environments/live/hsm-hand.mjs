// A hook for the nodes' connections to their HSM, like one that an operator would name in a target file.
//
//   node hsm-hand.mjs relay FRONT BACK PID-FILE     forwards one node's bytes between two sockets
//   node hsm-hand.mjs inject FOLDER NODE drop       the relay falls silent
//   node hsm-hand.mjs inject FOLDER NODE refuse     the relay ends and refuses connections
//   node hsm-hand.mjs heal FOLDER NODE              the relay forwards again
import { spawn } from 'node:child_process';
import { appendFileSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

const [, script, what, ...words] = process.argv;
const deeds = { relay, inject, heal };
await deeds[what](...words);

function relay(front, back, pidFile) {
  const server = createServer((near) => {
    const far = connect(back);
    near.pipe(far).pipe(near);
    for (const [one, other] of [
      [near, far],
      [far, near],
    ])
      one.on('error', () => other.destroy()).on('close', () => other.destroy());
  });
  server.listen(front, () => writeFileSync(pidFile, String(process.pid)));
}

function inject(folder, node, how) {
  const pid = runningPid(folder, node);
  const signal = { drop: 'SIGSTOP', refuse: 'SIGKILL' }[how];
  if (signal === undefined) throw new Error(`There is no hand for ${how}`);
  if (pid !== undefined) process.kill(pid, signal);
  note(folder, `${how} ${node}`);
}

async function heal(folder, node) {
  const pid = runningPid(folder, node);
  if (pid !== undefined) process.kill(pid, 'SIGCONT');
  else await start(folder, node);
  note(folder, `heal ${node}`);
}

async function start(folder, node) {
  const [front, pidFile] = ['sock', 'pid'].map((ending) => join(folder, `${node}.${ending}`));
  for (const file of [front, pidFile]) rmSync(file, { force: true });
  const args = [script, 'relay', front, join(folder, 'p11-kit.sock'), pidFile];
  spawn(process.execPath, args, { detached: true, stdio: 'ignore' }).unref();
  while (!existsSync(pidFile)) await sleep(20);
}

function runningPid(folder, node) {
  try {
    const pid = Number(readFileSync(join(folder, `${node}.pid`), 'utf8'));
    process.kill(pid, 0);
    return pid;
  } catch {
    return undefined;
  }
}

function note(folder, line) {
  appendFileSync(join(folder, 'hand.log'), `${line}\n`);
}
