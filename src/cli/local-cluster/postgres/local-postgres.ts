import { execFile } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import {
  chownSync,
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { StrongroomError, sleep, systemClock, takeProcessLock } from '../../../lib/index.ts';
import { freePorts } from '../free-ports.ts';
import { writeSecret, writeWhole } from '../write-files.ts';
import { postgresPrograms } from './programs.ts';

/** A PostgreSQL server next to a local cluster, for trying out database logins. */
export interface LocalPostgres {
  readonly port: number;
  /** The folder with the server's files. */
  readonly folder: string;
  /** The folder with PostgreSQL's programs. */
  readonly programs: string;
}

/** The account with which the vault manages the others. */
export interface FirstLogin {
  readonly username: string;
  readonly password: string;
}

/** The home of PostgreSQL's user, if its package is installed. */
const HOME = '/var/lib/postgresql';
const NOBODY = { uid: 65_534, gid: 65_534 };
const ADMIN = 'strongroom';
const LOOK_AGAIN_MS = 50;
/** Sample data. The statements can be repeated after an interrupted start. */
const SAMPLE = `SELECT 'CREATE DATABASE shop' WHERE NOT EXISTS (SELECT FROM pg_database WHERE datname = 'shop') \\gexec
\\connect shop
CREATE TABLE IF NOT EXISTS orders (id serial PRIMARY KEY, customer text NOT NULL, paid boolean NOT NULL DEFAULT false);
INSERT INTO orders (customer, paid) SELECT * FROM (VALUES ('Ana', true), ('Bo', false), ('Chi', true)) AS given
  WHERE NOT EXISTS (SELECT FROM orders);
`;

const noteOf = (data: string) => join(data, 'postgres.json');
/** The file with the first password, which exists until the vault has taken the password over. */
const passwordOf = (data: string) => join(data, 'postgres-password');

/** Reads the server of the cluster in a folder. Undefined if there is none. */
export function readLocalPostgres(data: string): LocalPostgres | undefined {
  if (!existsSync(noteOf(data))) return undefined;
  return JSON.parse(readFileSync(noteOf(data), 'utf8')) as LocalPostgres;
}

/**
 * Starts the server. The first time, it is created.
 * @returns the first login, until `handOver` was called.
 */
export async function startLocalPostgres(
  data: string,
  say: (text: string) => void,
): Promise<{ readonly postgres: LocalPostgres; readonly first: FirstLogin | undefined }> {
  using _turn = await lockServer(data);
  const postgres = readLocalPostgres(data) ?? (await made(data, say));
  if (!(await isRunning(postgres))) {
    const options = `-p ${postgres.port} -c listen_addresses=127.0.0.1 -k ''`;
    const log = join(postgres.folder, 'log');
    await run(postgres, 'pg_ctl', [
      'start',
      '-w',
      '-D',
      dataOf(postgres),
      '-l',
      log,
      '-o',
      options,
    ]);
  }
  if (!existsSync(passwordOf(data))) return { postgres, first: undefined };
  const password = readFileSync(passwordOf(data), 'utf8').trim();
  await fill(postgres, password);
  return { postgres, first: { username: ADMIN, password } };
}

/** Deletes the stored password, because the vault has replaced it. */
export function handOver(data: string): void {
  rmSync(passwordOf(data), { force: true });
}

/**
 * @param isWanted called when no other process starts or stops the server. It keeps running if it is still needed,
 *   for example by another "strongroom up".
 * @returns false if no server was running, or if it keeps running.
 */
export async function stopLocalPostgres(
  data: string,
  how: 'fast' | 'immediate' = 'fast',
  isWanted: () => boolean = () => false,
): Promise<boolean> {
  if (readLocalPostgres(data) === undefined) return false;
  using _turn = await lockServer(data);
  const postgres = readLocalPostgres(data);
  if (postgres === undefined || isWanted() || !(await isRunning(postgres))) return false;
  await run(postgres, 'pg_ctl', ['stop', '-w', '-m', how, '-D', dataOf(postgres)]);
  return true;
}

/** Stops the server and removes its files. */
export async function removeLocalPostgres(data: string): Promise<void> {
  const { folder } = readLocalPostgres(data) ?? {};
  await stopLocalPostgres(data, 'immediate');
  if (folder !== undefined) rmSync(folder, { recursive: true, force: true });
  rmSync(noteOf(data), { force: true });
  handOver(data);
}

/** Locks the server, because several commands may start and stop it at the same time. */
async function lockServer(data: string): Promise<Disposable> {
  for (;;) {
    const lock = takeProcessLock(join(data, 'postgres.lock'));
    if (lock !== undefined) return lock;
    await sleep(systemClock, LOOK_AGAIN_MS);
  }
}

const dataOf = ({ folder }: LocalPostgres) => join(folder, 'data');

async function made(data: string, say: (text: string) => void): Promise<LocalPostgres> {
  const programs = postgresPrograms(say);
  say('Creating a PostgreSQL server with the database "shop"');
  const [port = 0] = await freePorts(1);
  const folder = folderFor(data);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const password = randomBytes(18).toString('base64url');
  const file = join(folder, 'first-password');
  writeFileSync(file, password, { mode: 0o600 });
  changeOwner(folder, file);
  const postgres = { port, folder, programs };
  const options = [
    '-U',
    ADMIN,
    `--pwfile=${file}`,
    '-A',
    'scram-sha-256',
    '-E',
    'UTF8',
    '--no-locale',
  ];
  await run(postgres, 'initdb', ['-D', dataOf(postgres), ...options]);
  rmSync(file);
  writeSecret(passwordOf(data), password);
  writeWhole(noteOf(data), `${JSON.stringify(postgres, undefined, 2)}\n`);
  return postgres;
}

/** Returns the server's folder. PostgreSQL does not run as root, and its own user cannot enter root's folders. */
function folderFor(data: string): string {
  if (process.getuid?.() !== 0) return join(data, 'postgres');
  const name = createHash('sha256').update(data).digest('hex').slice(0, 12);
  return existsSync(HOME) ? `${HOME}/strongroom-${name}` : `/var/lib/strongroom-postgres-${name}`;
}

/** The user who runs the server for root. */
function ownerOf(folder: string): { readonly uid: number; readonly gid: number } {
  return folder.startsWith(`${HOME}/`) ? statSync(HOME) : NOBODY;
}

function changeOwner(folder: string, file: string): void {
  if (process.getuid?.() !== 0) return;
  const { uid, gid } = ownerOf(folder);
  for (const path of [folder, file]) chownSync(path, uid, gid);
}

async function fill({ port, programs }: LocalPostgres, password: string): Promise<void> {
  const args = [
    '-h',
    '127.0.0.1',
    '-p',
    String(port),
    '-U',
    ADMIN,
    '-d',
    'postgres',
    '-q',
    '-v',
    'ON_ERROR_STOP=1',
  ];
  const child = promisify(execFile)(join(programs, 'psql'), args, {
    env: { PATH: process.env['PATH'], PGPASSWORD: password },
  });
  child.child.stdin?.end(SAMPLE);
  await child;
}

async function isRunning(postgres: LocalPostgres): Promise<boolean> {
  const { status } = await attempt(postgres, 'pg_ctl', ['status', '-D', dataOf(postgres)]);
  return status === 0;
}

/** @throws StrongroomError `cluster.start-failed` */
async function run(
  postgres: LocalPostgres,
  program: string,
  args: readonly string[],
): Promise<void> {
  const { status, stderr } = await attempt(postgres, program, args);
  if (status === 0) return;
  throw new StrongroomError(
    'cluster.start-failed',
    `Cannot run PostgreSQL's ${program}: ${stderr.trim().split('\n').at(-1) ?? 'no output'}; see ${join(postgres.folder, 'log')}`,
  );
}

async function attempt(
  { folder, programs }: LocalPostgres,
  program: string,
  args: readonly string[],
): Promise<{ readonly status: number; readonly stderr: string }> {
  const path = join(programs, program);
  const owner = process.getuid?.() === 0 ? ownerOf(folder) : undefined;
  const [command, all] =
    owner === undefined
      ? [path, args]
      : [
          'setpriv',
          [`--reuid=${owner.uid}`, `--regid=${owner.gid}`, '--clear-groups', path, ...args],
        ];
  return await new Promise((resolve) => {
    execFile(command, [...all], { cwd: folder }, (error, _, stderr) => {
      const { code } = (error ?? {}) as { readonly code?: unknown };
      resolve({ status: error === null ? 0 : typeof code === 'number' ? code : 1, stderr });
    });
  });
}
