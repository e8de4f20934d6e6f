import { existsSync } from 'node:fs';
import { fileURLToPath, pathToFileURL } from 'node:url';

/** Whether Node runs the TypeScript sources directly, and not the build. */
const isSource = import.meta.url.endsWith('.ts');

/** The folder of `package.json`, which holds `src/`, `dist/` or both. */
export const packageFolder = findPackage(new URL('.', import.meta.url));

/** The folder of the running program: `src/` or `dist/`. */
const programFolder = new URL(isSource ? 'src/' : 'dist/', packageFolder);

/** A file that comes with the program. @param path below `src/`; the build copies the file to that path in `dist/`. */
export function programFile(path: string): URL {
  return new URL(path, programFolder);
}

/**
 * The path of a module that runs as a process of its own. Tests run the sources, and name the folder of a build in
 * `STRONGROOM_COMPILED`, from which a process starts five times as fast.
 *
 * @param name below `src/`, such as "hsm/agent-main".
 */
export function childProgram(name: string): string {
  if (!isSource) return fileURLToPath(programFile(`${name}.js`));
  const build = process.env['STRONGROOM_COMPILED'] ?? '';
  if (build === '') return fileURLToPath(programFile(`${name}.ts`));
  return fileURLToPath(new URL(`${name}.js`, pathToFileURL(`${build}/`)));
}

/** A bundler decides how deep below the package a module lies, so the package is searched upwards. */
function findPackage(folder: URL): URL {
  if (existsSync(new URL('package.json', folder))) return folder;
  const parent = new URL('..', folder);
  if (parent.href === folder.href)
    throw new Error('The package of this program has no package.json');
  return findPackage(parent);
}
