import { spawn } from 'node:child_process';
import { once } from 'node:events';

/** Runs a job while no other process runs one with this name. Test files use it to build what they share. */
export async function exclusively<T>(name: string, job: () => Promise<T>): Promise<T> {
  using _held = await lock(name);
  return await job();
}

/** Waits until no other process has the lock with this name, and takes it. */
export async function lock(name: string, folder = 'node_modules'): Promise<Disposable> {
  // The lock ends with the pipe, so also if this process is killed.
  const holder = spawn('flock', [`${folder}/.${name}.lock`, 'sh', '-c', 'echo; cat']);
  await once(holder.stdout, 'data');
  return { [Symbol.dispose]: () => void holder.stdin.end() };
}
