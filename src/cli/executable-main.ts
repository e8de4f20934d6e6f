/**
 * The start of the single executable. Its assets are the files of the npm package, and appear below the executable's own
 * path, where no real file can be. Modules are loaded from there alone, so nothing is unpacked, and a `node_modules` folder
 * near the executable is never searched.
 */
import { createRequire, isBuiltin, type RegisterHooksOptions, registerHooks } from 'node:module';
import { basename, join } from 'node:path';
import { getAsset } from 'node:sea';
import { pathToFileURL } from 'node:url';
import { enableCompileCache } from './compile-cache.ts';
import { everydayCommand } from './everyday/everyday-command.ts';
import { runEveryday } from './everyday/run-everyday.ts';
import { trustSystemCas } from './system-cas.ts';

const root = pathToFileURL(`${process.execPath}/`).href;
/** Only a module that Node has loaded itself may use `import()`. */
const IMPORTER = `${root}import.cjs`;
const MAIN = 'dist/cli/main.js';

const hooks: RegisterHooksOptions = {
  resolve(specifier, context, next) {
    if (isBuiltin(specifier)) return next(specifier, context);
    const path = specifier === 'openpgp' ? `${root}openpgp.mjs` : specifier;
    if (/^(?:\.\.?\/|file:)/.test(path))
      return { url: new URL(path, context.parentURL).href, shortCircuit: true };
    throw Object.assign(new Error(`Cannot find module '${specifier}'`), {
      code: 'MODULE_NOT_FOUND',
    });
  },
  load(url, context, next) {
    if (isBuiltin(url)) return next(url, context);
    if (url === IMPORTER) {
      const source = 'module.exports = (url) => import(url)';
      return { format: 'commonjs', source, shortCircuit: true };
    }
    const source = getAsset(url.slice(root.length), 'utf8');
    return { format: 'module', source, shortCircuit: true };
  },
};

trustSystemCas(process.env['NODE_OPTIONS']);
const [module, args] = requested(process.argv.slice(2));
process.argv = [process.execPath, join(process.execPath, module), ...args];
const command = module === MAIN ? everydayCommand(args) : undefined;
if (command === undefined) {
  registerHooks(hooks);
  const load = createRequire(process.execPath)(IMPORTER) as (url: string) => Promise<unknown>;
  void load(root + module);
} else {
  void runEveryday(command, {
    folder: join(process.execPath, 'dist/everyday'),
    read: (name) => Buffer.from(getAsset(`dist/everyday/${name}`)),
    cacheFolder: enableCompileCache(root + MAIN),
  });
}

/** The program starts its child processes like Node scripts: with Node's flags, if any, and the path of a module. */
function requested(words: readonly string[]): readonly [module: string, args: readonly string[]] {
  const at = words.findIndex((word) => !word.startsWith('--'));
  const child = /\/(dist\/[a-z/-]+main\.js)$/.exec(words[at]?.replaceAll('\\', '/') ?? '')?.[1];
  if (child !== undefined) return [child, words.slice(at + 1)];
  // A link with Vault's name is a drop-in replacement for it.
  const isVault = basename(process.argv0, '.exe') === 'vault';
  return [MAIN, isVault ? ['vault', ...words] : words];
}
