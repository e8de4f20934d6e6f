// Builds the console for browsers: the files of dist/console/, each with a hash of its content in its name, and the page
// that names them.
//
//   node scripts/build-console.mjs [FOLDER]     dist/console when absent
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { brotliCompressSync, gzipSync } from 'node:zlib';
import { build } from 'esbuild';
import { licences } from './licences.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));

/** Turns `url("devicon:NAME")` in a style sheet into a file. The package has all its logos in one JSON file. */
const logos = {
  name: 'logos',
  setup(builder) {
    const folder = join(root, 'node_modules/@iconify-json/devicon');
    const { icons, width, height } = JSON.parse(readFileSync(join(folder, 'icons.json'), 'utf8'));
    builder.onResolve({ filter: /^devicon:/ }, ({ path }) => ({
      path: join(folder, `${path.slice('devicon:'.length)}.svg`),
    }));
    builder.onLoad({ filter: /devicon[\\/]\w+\.svg$/ }, ({ path }) => ({
      contents: `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}">${icons[basename(path, '.svg')].body}</svg>`,
      loader: 'file',
    }));
  },
};

/**
 * Makes everything that is loaded on demand import the shell, which is loaded anyway. esbuild writes a file for each set of
 * pages that share some code, so the shell would otherwise be a dozen files, which compress badly.
 */
const wholeShell = {
  name: 'whole-shell',
  setup(builder) {
    builder.onResolve({ filter: /\.tsx$/ }, ({ kind, path, resolveDir }) =>
      kind === 'dynamic-import'
        ? { path: relative(root, join(resolveDir, path)), namespace: 'on-demand' }
        : undefined,
    );
    builder.onLoad({ filter: /./, namespace: 'on-demand' }, ({ path }) => ({
      contents: `import './console/src/app/app.tsx'; export * from ${JSON.stringify(`./${path}`)};`,
      resolveDir: root,
    }));
  },
};

/** @param folder is deleted and created again. @returns the source files in the bundle. */
export async function buildConsole(folder) {
  const { metafile, outputFiles } = await build({
    absWorkingDir: root,
    entryPoints: ['main.tsx', 'style/main.css', 'icon.svg'].map((name) => `console/src/${name}`),
    outdir: folder,
    entryNames: '[name]-[hash]',
    chunkNames: '[name]-[hash]',
    bundle: true,
    write: false,
    // Pages are loaded when they are first opened.
    splitting: true,
    format: 'esm',
    platform: 'browser',
    target: ['chrome111', 'firefox115', 'safari16.4'],
    jsx: 'automatic',
    jsxImportSource: 'preact',
    loader: { '.svg': 'copy', '.woff2': 'file' },
    plugins: [logos, wholeShell],
    minify: true,
    metafile: true,
    logLevel: 'warning',
  });
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  const names = outputFiles.map(({ path }) => basename(path));
  for (const { path, contents } of outputFiles) {
    const name = basename(path);
    writeFileSync(join(folder, name), contents);
    // Fonts are compressed already.
    if (name.endsWith('.woff2')) continue;
    writeFileSync(join(folder, `${name}.gz`), gzipSync(contents, { level: 9 }));
    writeFileSync(join(folder, `${name}.br`), brotliCompressSync(contents));
  }
  const named = (pattern) => {
    const found = names.find((name) => pattern.test(name));
    if (found === undefined) throw new Error(`The console was built without ${pattern}`);
    return `/ui/files/${found}`;
  };
  writeFileSync(
    join(folder, 'index.html'),
    `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<meta name="color-scheme" content="light dark">
<title>Strongroom</title>
<link rel="icon" href="${named(/^icon-.*\.svg$/)}">
<link rel="stylesheet" href="${named(/^main-.*\.css$/)}">
<link rel="preload" href="${named(/^geist-latin-wght-.*\.woff2$/)}" as="font" crossorigin>
<script type="module" src="${named(/^main-.*\.js$/)}"></script>
<div id="console"><p class="late">The console failed to load. The vault may be updating, so try again in a moment.</p><noscript>The console needs JavaScript. The command line does not: strongroom --help</noscript></div>
</html>
`,
  );
  writeFileSync(join(folder, 'LICENSES.txt'), licences(root, Object.keys(metafile.inputs)));
  return Object.keys(metafile.inputs);
}

if (process.argv[1] === fileURLToPath(import.meta.url))
  await buildConsole(resolve(process.argv[2] ?? join(root, 'dist', 'console')));
