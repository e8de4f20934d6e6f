// Generates src/lib/wire/generated from proto/: static protobufjs modules, and the table of all methods with their
// types. There is one module for the public API, one for the protocol between nodes, one for external plug-ins, and one
// for the gRPC standards.
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { copyFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { transform } from 'esbuild';
import { writeMethodTable } from './method-table.mjs';

const out = 'src/lib/wire/generated';
const descriptors = 'proto/descriptors.binpb';
const protosIn = (folder) =>
  readdirSync(folder)
    .filter((name) => name.endsWith('.proto'))
    .sort()
    .map((name) => join(folder, name));

const bundles = {
  api: protosIn('proto/strongroom/v1'),
  internal: protosIn('proto/strongroom/internal/v1'),
  hosted: protosIn('proto/hosted/v1'),
  standard: [
    ...protosIn('proto/google/rpc'),
    ...protosIn('proto/grpc/health/v1'),
    ...protosIn('proto/grpc/reflection/v1'),
  ],
};

const fingerprint = createHash('sha256');
for (const file of Object.values(bundles).flat())
  fingerprint.update(file).update(readFileSync(file));
fingerprint.update(readFileSync(descriptors)).update(readFileSync('proto/repeats.json'));
fingerprint.update(readFileSync(new URL(import.meta.url)));
fingerprint.update(readFileSync(new URL('method-table.mjs', import.meta.url)));
const stamp = fingerprint.digest('hex');
const stampFile = join(out, 'stamp');
mkdirSync(out, { recursive: true });
try {
  if (readFileSync(stampFile, 'utf8') === stamp) process.exit(0);
} catch {
  // Never generated.
}

const run = (name, ...args) => promisify(execFile)(join('node_modules', '.bin', name), args);
await Promise.all(Object.entries(bundles).map(([name, files]) => generate(name, files)));
copyFileSync(descriptors, join(out, 'descriptors.binpb'));
writeMethodTable(out);
writeFileSync(stampFile, stamp);

async function generate(name, files) {
  const js = join(out, `${name}.js`);
  const skipped = ['verify', 'delimited', 'service', 'typeurl'].map((one) => `--no-${one}`);
  const options = ['-t', 'static-module', '-w', 'es6', '--force-number', ...skipped];
  await run('pbjs', ...options, '--root', `strongroom-${name}`, '-p', 'proto', '-o', js, ...files);
  writeFileSync(js, withoutUnused(shareEmptyBytes(readFileSync(js, 'utf8'))));
  // Reading the comments of the public API would take most of the time. `writeMethodTable` generates its types.
  if (name !== 'api') {
    const types = join(out, `${name}.d.ts`);
    await run('pbts', '-o', types, js);
    // It runs a helper process, and reports success even if that was killed.
    if (!readFileSync(types, 'utf8').includes('namespace '))
      throw new Error(`Cannot generate ${types}: it came out empty; try again`);
  }
  // Minified, because nobody reads it, but each process that starts has to.
  const { code } = await transform(madeLate(readFileSync(js, 'utf8')), { minify: true });
  writeFileSync(js, code);
}

/**
 * Removes a third of the code, which every process would read at its start. Nothing here creates messages
 * from objects in this way.
 */
function withoutUnused(code) {
  return code.replace(
    /^([ \t]*)\/\*\*\n(?:\1 \*.*\n)+\1[\w$.]+\.(?:fromObject|toJSON) = function[\s\S]*?\n\1\};\n/gm,
    '',
  );
}

/**
 * The generated code creates a new empty buffer as the default of each bytes field, even if the message has a
 * value. That is half of the cost of reading a call. An empty buffer can't change, so all fields share one.
 */
function shareEmptyBytes(code) {
  const aliases = /^const .*\$util = \$protobuf\.util;$/m;
  if (!aliases.test(code)) throw new Error('The generated code names its utilities otherwise');
  return code
    .replace(aliases, (line) => `${line}\nconst $noBytes = $util.newBuffer([]);`)
    .replace(/(object\.\w+) = \$util\.newBuffer\(\1\);/g, '$1 = $noBytes;');
}

/**
 * Creates each message class on first use. A process needs few of the hundreds, and every command would wait
 * for all of them.
 */
function madeLate(code) {
  const late = [
    'const $late = (scope, name, make) =>',
    '    $Object.defineProperty(scope, name, { configurable: true, enumerable: true, get() {',
    '        const value = make();',
    '        $Object.defineProperty(scope, name, { value, enumerable: true });',
    '        return value;',
    '    } });',
  ].join('\n');
  let count = 0;
  const made = code
    .replace(
      /^([ \t]+)(\w+)\.([A-Z]\w*) = \(function\(\) \{\n([\s\S]*?\n)\1\}\)\(\);$/gm,
      (...match) => {
        const [, indent, scope, name, body] = match;
        count++;
        return `${indent}$late(${scope}, '${name}', function() {\n${body}${indent}});`;
      },
    )
    .replace(/^const \$Object = .*$/m, (line) => `${line}\n${late}`);
  if (count === 0 || !made.includes(late)) throw new Error('The generated code looks otherwise');
  return made;
}
