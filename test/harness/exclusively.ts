import { spawn } from 'node:child_process';
import { once } from 'node:events';

/** Runs a job while no other process runs one with this name. Test files use it to build what they share. */
export async function exclusively<T>(name: string, job: () => Promise<T>): Promise<T> {
  // The lock ends with the pipe, so also if this process is killed.
  const holder = spawn('flock', [`node_modules/.${name}.lock`, 'sh', '-c', 'echo; cat']);
  await once(holder.stdout, 'data');
  try {
    return await job();
  } finally {
    holder.stdin.end();
  }
}
