import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';

/** An import or a re-export, which the compiler writes on one line. */
const LINK = /^(?:import|export) (?:type )?(?:\{(.*)\}|\* as (\w+)) from '(.*)';$/;

/**
 * The declarations that the entries reach, by their paths below `src/`.
 * @param scratch an empty folder for the compiler.
 */
export function clientTypes(
  root: string,
  entries: readonly string[],
  scratch: string,
): Map<string, string> {
  const compiler = join(root, 'node_modules/.bin/tsc');
  execFileSync(compiler, ['-p', join(root, 'tsconfig.build.json'), '--outDir', scratch], {
    stdio: ['ignore', 2, 2],
  });
  const files = new Map<string, Map<number, string>>();
  const visit = (file: string, wanted?: readonly string[]): void => {
    // The compiler does not copy declarations that were generated.
    const path = existsSync(join(scratch, file)) ? join(scratch, file) : join(root, 'src', file);
    const lines = files.get(file) ?? new Map<number, string>();
    files.set(file, lines);
    for (const [at, line] of readFileSync(path, 'utf8').split('\n').entries()) {
      if (lines.has(at)) continue;
      const [, list, namespace, from] = LINK.exec(line) ?? [];
      const names = (list ?? namespace ?? '')
        .split(',')
        .flatMap((name) => name.replace('type ', '').trim() || []);
      // An index only keeps what is imported from it, because `lib/` has much that the client doesn't use.
      const isWanted = names.some((name) => wanted?.includes(name.replace(/.* as /, '')));
      if (wanted !== undefined && file.endsWith('/index.d.ts') && !isWanted) continue;
      // Bundled packages are not installed, and only appear in parts that nodes use among themselves.
      const isBundled = from !== undefined && !/^(?:\.|node:)/.test(from);
      lines.set(at, isBundled ? names.map((name) => `type ${name} = unknown;`).join(' ') : line);
      const imported = names.map((name) => name.replace(/ as .*/, ''));
      if (from?.startsWith('.')) visit(declarationOf(file, from), imported);
      for (const [, inline = '', name = ''] of line.matchAll(/import\(["'](\..*?)["']\)\.(\w+)/g))
        visit(declarationOf(file, inline), [name]);
    }
  };
  for (const entry of entries) visit(entry);
  return new Map(
    [...files].map(([file, lines]) => {
      const sorted = [...lines].sort(([a], [b]) => a - b).map(([, line]) => line);
      const text = sorted.join('\n').replace(/(["']\.[\w./-]+?)(?:\.d)?\.ts(["'])/g, '$1.js$2');
      return [file, file.endsWith('/methods.d.ts') ? compact(text) : text.replace(/^ +/gm, '')];
    }),
  );
}

function declarationOf(importer: string, path: string): string {
  return posix.join(posix.dirname(importer), path.replace(/(?:\.d)?\.[jt]s$/, '.d.ts'));
}

/** Shortens the types of the messages and methods, which would be more than a third of the package. */
function compact(messages: string): string {
  const names = new Map<string, string>();
  return messages
    .replace(/^export type (\w+) = \{\n([^}]*)\};/gm, (_, name: string, fields: string) => {
      const same = names.get(fields);
      if (same === undefined) names.set(fields, name);
      const short = fields.replace(/ {2}readonly (\w+\??): (.*)\n/g, '$1:$2');
      // A declaration file without a list of exports exports all its types.
      return `type ${name}=${same ?? `Readonly<{${short}}>`}`;
    })
    .replace(/^ {2}readonly ('.*'): Method<\1, (.*)>;/gm, '$1:Method<string,$2>')
    .replace(/ ?([|,]) /g, '$1')
    .replaceAll("Method<string,'unary',", 'Unary<')
    .replaceAll('|undefined;', '|U;')
    .replaceAll('readonly string[]', 'Texts')
    .replace(/:string(?=[;|])/g, ':S')
    .replace(/:number(?=[;|])/g, ':N')
    .replace(/:boolean(?=[;|])/g, ':B')
    .concat('\ntype S=string\ntype N=number\ntype B=boolean\ntype U=undefined\n')
    .concat('type Texts=readonly string[]\n')
    .concat("type Unary<Request,Response>=Method<string,'unary',Request,Response>\n");
}
