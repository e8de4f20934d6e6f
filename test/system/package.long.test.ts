import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { loadedIn } from '../harness/release.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

const modules = resolve('node_modules');

/** An application in which the package from `npm pack` is installed. It uses the dependencies of this checkout. */
function application(): string {
  const folder = temporaryFolder();
  const home = join(folder, 'node_modules');
  mkdirSync(join(home, 'strongroom'), { recursive: true });
  for (const name of readdirSync(modules)) {
    if (!name.startsWith('.')) symlinkSync(join(modules, name), join(home, name));
  }
  // The build already exists, because the tests need it.
  execFileSync('npm', ['pack', '--ignore-scripts', '--silent', '--pack-destination', folder]);
  const [file = ''] = readdirSync(folder).filter((name) => name.endsWith('.tgz'));
  const into = ['-C', join(home, 'strongroom'), '--strip-components=1'];
  execFileSync('tar', ['-xzf', join(folder, file), ...into]);
  writeFileSync(join(folder, 'package.json'), '{"type":"module"}');
  return folder;
}

test('a package has the command, and a client whose documented use compiles', () => {
  const folder = application();
  const run = (...args: string[]) =>
    execFileSync(process.execPath, args, { cwd: folder, encoding: 'utf8' });
  const { bin } = JSON.parse(readFileSync('package.json', 'utf8')) as {
    readonly bin: { readonly strongroom: string };
  };
  expect(run(join('node_modules/strongroom', bin.strongroom), 'version')).toMatch(/^Strongroom /);
  const names = "const { connect, StrongroomError } = await import('strongroom')";
  const printed = run('-e', `${names}; console.log(typeof connect, StrongroomError.name)`);
  expect(printed).toBe('function StrongroomError\n');

  const pages = ['clients', 'functions'].map((name) =>
    readFileSync(`docs/guides/delivery/${name}.md`, 'utf8'),
  );
  const examples = [...pages.join('\n').matchAll(/```js\n([\s\S]*?)```/g)].map(([, code = '']) =>
    code.replaceAll('strongroom-client', 'strongroom'),
  );
  expect(examples.length).toBeGreaterThan(0);
  const files = examples.map((code, at) => {
    writeFileSync(join(folder, `example-${at}.ts`), code);
    return `example-${at}.ts`;
  });
  const compilerOptions = {
    target: 'es2022',
    lib: ['es2022', 'esnext.disposable'],
    module: 'nodenext',
    noEmit: true,
    strict: true,
    exactOptionalPropertyTypes: true,
    noUncheckedIndexedAccess: true,
    skipLibCheck: false,
    types: ['node'],
  };
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions, files }));
  const compiler = join(modules, '.bin', 'tsc');
  expect(execFileSync(compiler, ['-p', folder], { encoding: 'utf8' })).toBe('');
});

test('importing the client loads no part of the server', () => {
  const folder = temporaryFolder();
  const env = { ...process.env, NODE_V8_COVERAGE: folder };
  execFileSync(
    process.execPath,
    ['--input-type=module', '-e', `import '${resolve('dist/client/index.js')}'`],
    { env },
  );
  expect(loadedIn(folder).folders).toEqual(['client', 'client/own-identity', 'lib', 'lib/wire']);
});
