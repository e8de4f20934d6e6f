import { existsSync, readdirSync, readFileSync } from 'node:fs';
import sea from 'node:sea';
import { fileURLToPath, pathToFileURL } from 'node:url';

/** Whether Node runs the TypeScript sources directly, and not the build. */
export const isSource = import.meta.url.endsWith('.ts');

/** Whether this is the single executable, whose files are its assets (`cli/executable-main.ts`). */
export const isExecutable = sea.isSea();

/** The folder of `package.json`, which holds `src/`, `dist/` or both. */
export const packageFolder = isExecutable
  ? pathToFileURL(`${process.execPath}/`)
  : findPackage(new URL('.', import.meta.url));

/** The folder of the running program: `src/` or `dist/`. */
const programFolder = new URL(isSource ? 'src/' : 'dist/', packageFolder);

/** A file that comes with the program. @param path below `src/`; the build copies the file to that path in `dist/`. */
export function programFile(path: string): URL {
  return new URL(path, programFolder);
}

/** Reads a file below `packageFolder`. Unlike `node:fs`, this also works in the single executable. */
export function readProgramFile(file: URL): Buffer {
  return isExecutable ? Buffer.from(sea.getAsset(assetOf(file))) : readFileSync(file);
}

/** Returns the names of the files in a folder below `packageFolder`, or none if the folder is missing. */
export function listProgramFolder(folder: URL): readonly string[] {
  if (!isExecutable) return existsSync(folder) ? readdirSync(folder) : [];
  const start = assetOf(folder);
  return sea
    .getAssetKeys()
    .filter((key) => key.startsWith(start) && !key.includes('/', start.length))
    .map((key) => key.slice(start.length));
}

const assetOf = (file: URL) => file.href.slice(packageFolder.href.length);

/**
 * The modules that run as processes of their own: their paths in `dist/` and in `src/`. Those in `dist/` stay the same in
 * all releases, because operators name them in process monitors and security profiles.
 */
const CHILD_PROGRAMS = {
  'cli/main': 'cli/main',
  'functions/extension/main': 'client/functions/extension/main',
  'hsm/agent-main': 'hsm/process-main',
  'sandbox/relay-main': 'delivery/sandbox/relay-main',
  'sandbox/restore-main': 'delivery/sandbox/restore-main',
  'server/prove-main': 'server/backups/prove-main',
  'server/workers/worker-main': 'server/workers/worker-main',
} as const;

export type ChildProgram = keyof typeof CHILD_PROGRAMS;

/**
 * The path of a module that runs as a process of its own. Tests run the sources, and name the folder of a build in
 * `STRONGROOM_COMPILED`, from which a process starts five times as fast.
 */
export function childProgram(name: ChildProgram): string {
  if (!isSource) return fileURLToPath(programFile(`${name}.js`));
  const build = process.env['STRONGROOM_COMPILED'] ?? '';
  if (build === '') return fileURLToPath(programFile(`${CHILD_PROGRAMS[name]}.ts`));
  return fileURLToPath(new URL(`${name}.js`, pathToFileURL(`${build}/`)));
}

/**
 * A bundler decides how deep below the package a module lies, so the package is searched upwards. A user's bundle of the
 * client may have none, and needs none.
 */
function findPackage(folder: URL): URL {
  const parent = new URL('..', folder);
  const isFound = existsSync(new URL('package.json', folder)) || parent.href === folder.href;
  return isFound ? folder : findPackage(parent);
}
