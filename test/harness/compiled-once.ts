import { enableCompileCache, registerHooks } from 'node:module';
import { resolve } from 'node:path';

/** Each process would strip the types from the same sources again. Node checks an entry against its source's content. */
export const compiledSources: string = resolve('node_modules/.cache/tests/compiled');

enableCompileCache(compiledSources);

const imports = new Map<string, number>();
/** Vitest sends each import to its main process, which only watch mode needs, and looks for mocks, if they are on. */
const isResolvedHere = process.env['VITEST_MODE'] === 'RUN' && !('__vitest_mocker__' in globalThis);

registerHooks({
  resolve(specifier, context, next) {
    if (isResolvedHere && /^\.\.?\/.*\.ts$/.test(specifier)) {
      const url = new URL(specifier, context.parentURL).href;
      return { url, format: 'module-typescript', shortCircuit: true };
    }
    const resolved = next(specifier, context);
    // Vitest adds the time to a file that must run again. A counter does the same without new entries in every run.
    const [, file, time = ''] = /^(.*\?vitest=)(\d+)$/.exec(resolved.url) ?? [];
    if (file === undefined) return resolved;
    imports.set(file, (imports.get(file) ?? 0) + 1);
    return { ...resolved, url: `${file}${String(imports.get(file)).padStart(time.length, '0')}` };
  },
});
