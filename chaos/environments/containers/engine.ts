import type { ContainerRuntimeClient } from 'testcontainers';
import { endEngine } from '../../heal/engine-leftovers.ts';
import { type EngineFiles, missingForDockerd, ownEngine, startDockerd } from './dockerd.ts';
import { answers } from './ping.ts';
import { holdSignals } from './signals.ts';

const usualSocket = '/var/run/docker.sock';
const scheme = 'unix://';

export type Runtime = ContainerRuntimeClient;

export interface Engine extends AsyncDisposable {
  readonly socket: string;
  readonly runtime: Runtime;
}

/**
 * Returns why this machine has no engine and cannot start one, or undefined if it can. Tries `DOCKER_HOST` or otherwise
 * the usual socket, and then the socket of an engine that this suite has started.
 */
export async function missingForEngine(): Promise<string | undefined> {
  if (process.platform !== 'linux')
    return 'containers need Linux: their network is reached directly';
  if (process.getuid?.() !== 0) return 'containers need root: run as root';
  const configured = process.env['DOCKER_HOST'];
  if (configured !== undefined && !configured.startsWith(`${scheme}/`))
    return `containers need an engine on this machine, and DOCKER_HOST is ${configured}`;
  const hasLibrary = await import('testcontainers').then(
    () => true,
    () => false,
  );
  if (!hasLibrary)
    return 'containers need a clone of Strongroom with the npm package "testcontainers": npm install';
  if ((await answeringSocket()) !== undefined) return undefined;
  if (configured !== undefined) return `no container engine answers at ${configured}`;
  return missingForDockerd();
}

/**
 * Opens the engine of this machine, or starts one that runs as long as it is needed.
 * @param planned is called with the files of the suite's own engine before it is started or used.
 * @throws Error with the end of the engine's log if it does not start.
 */
export async function openEngine(
  say: (line: string) => void,
  planned: (engine: Pick<EngineFiles, 'socket' | 'pidFile'>) => void = () => undefined,
): Promise<Engine> {
  const found = await answeringSocket();
  if (found === undefined || found === ownEngine.socket) planned(ownEngine);
  if (found !== undefined) return engineAt(found);
  say('starting a container engine');
  await startDockerd(ownEngine);
  return engineAt(ownEngine.socket);
}

async function engineAt(socket: string): Promise<Engine> {
  // Another run may have started this engine. The last run that uses it stops it.
  const pidFile = socket === ownEngine.socket ? ownEngine.pidFile : undefined;
  const held = holdSignals();
  return {
    socket,
    runtime: await runtimeAt(socket),
    async [Symbol.asyncDispose]() {
      held[Symbol.dispose]();
      if (pidFile !== undefined && (await endEngine(socket, pidFile))) await untilSilent(socket);
    },
  };
}

/** The library reads the engine's address from the environment when its client is first requested. */
async function runtimeAt(socket: string): Promise<Runtime> {
  const { getContainerRuntimeClient } = await import('testcontainers');
  const before = process.env['DOCKER_HOST'];
  process.env['DOCKER_HOST'] = `${scheme}${socket}`;
  process.env['TESTCONTAINERS_HOST_OVERRIDE'] = 'localhost';
  try {
    return await getContainerRuntimeClient();
  } finally {
    if (before === undefined) delete process.env['DOCKER_HOST'];
    else process.env['DOCKER_HOST'] = before;
  }
}

/** Returns the socket of a running engine, or undefined if there is none. */
export async function answeringSocket(): Promise<string | undefined> {
  const configured = process.env['DOCKER_HOST']?.slice(scheme.length);
  const candidates = [
    ...(configured === undefined ? [usualSocket] : [configured]),
    ownEngine.socket,
  ];
  for (const socket of candidates) if (await answers(socket)) return socket;
  return undefined;
}

const END_MS = 15_000;
const POLL_MS = 100;

async function untilSilent(socket: string): Promise<void> {
  for (let waited = 0; waited < END_MS && (await answers(socket)); waited += POLL_MS)
    await new Promise((resolve) => {
      setTimeout(resolve, POLL_MS);
    });
}
