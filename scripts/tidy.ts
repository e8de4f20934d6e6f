/** Checks that no other tool has: error docs and protocol that match the code, links that work, no leftovers. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { errorTable } from '../src/lib/index.ts';
import { allPlugins } from '../src/server/plugins.ts';
import { catchAlls } from './catch-alls.ts';
import { deadLinks, deadReferences, unlistedPages } from './dead-links.ts';
import { unclearFolders } from './plain-comments.ts';
import { compileDescriptors, DESCRIPTORS } from './protocol/descriptors.ts';
import { staleFiles } from './protocol/stale-files.ts';
import { wrongFigures } from './readme-figures.ts';
import { unmarkedWrites } from './unmarked-writes.ts';

const problems: string[] = [];

const files = (folder: string, ending: string): string[] =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.name.endsWith(ending))
    .map((entry) => join(entry.parentPath, entry.name))
    .filter((path) => !path.includes('wire/generated') && !path.includes('node_modules/'));

const sources = [...files('src', '.ts'), ...files('console', '.ts')];

/** A section may describe several codes, which are then all in its heading. */
function errorDocsInStep(): void {
  const headings = readFileSync('docs/reference/errors.md', 'utf8').match(/^### .+$/gm) ?? [];
  const documented = new Set(
    headings.flatMap((line) => [...line.matchAll(/`([a-z.-]+)`/g)].map(([, code = '']) => code)),
  );
  const ofPlugins = allPlugins().flatMap(({ errors }) => Object.keys(errors ?? {}));
  for (const code of new Set([...Object.keys(errorTable), ...ofPlugins])) {
    if (!documented.delete(code))
      problems.push(`docs/reference/errors.md: no section for \`${code}\``);
  }
  for (const code of documented)
    problems.push(`docs/reference/errors.md: \`${code}\` is no error code`);
}

const overviews = readdirSync('src').map((folder) => join('src', folder, 'README.md'));
const maps = [...overviews.filter(existsSync), 'console/README.md'];

const pages = [
  ...maps,
  ...files('docs', '.md'),
  ...files('deploy', '.md'),
  'README.md',
  'CHANGELOG.md',
  'CONTRIBUTING.md',
  'SECURITY.md',
];

function oneTitleAPage(): void {
  for (const page of pages) {
    const outsideCode = readFileSync(page, 'utf8').replace(/^```[\s\S]*?^```/gm, '');
    const titles = [...outsideCode.matchAll(/^# .+$/gm)];
    if (titles.length !== 1) problems.push(`${page}: ${titles.length} top-level titles`);
  }
}

/** A newcomer can take in the folders of src/ at a glance, and each explains itself on one screen. */
function foldersHaveOverviews(): void {
  if (overviews.length > 16) problems.push(`src: ${overviews.length} entries, at most 16`);
  for (const page of overviews) {
    const lines = existsSync(page) ? readFileSync(page, 'utf8').trimEnd().split('\n').length : 0;
    if (lines < 10 || lines > 40) problems.push(`${page}: ${lines} lines, not 10 to 40`);
  }
}

/** A file or folder that moves also has to move on the maps. A path begins beside its page, in src/ or at the root. */
function mapsInStep(): void {
  const paths = /`(?!dist|index\.ts)([\w.][\w./-]*(?:\/|\.(?:tsx?|[cm]js|json)))`/g;
  for (const page of ['docs/architecture.md', ...maps]) {
    const bases = [dirname(page), join(dirname(page), 'src'), 'src', '.'];
    for (const [, path = ''] of readFileSync(page, 'utf8').matchAll(paths)) {
      if (!bases.some((base) => existsSync(join(base, path))))
        problems.push(`${page}: there is no ${path}`);
    }
  }
}

function noLeftovers(): void {
  const marks = new RegExp(
    ['TO' + 'DO', 'FIX' + 'ME', 'XX' + 'X'].map((mark) => `\\b${mark}\\b`).join('|'),
  );
  for (const folder of ['src', 'console', 'test', 'chaos', 'bench', 'scripts']) {
    for (const file of files(folder, '.ts')) {
      const lines = readFileSync(file, 'utf8').split('\n');
      lines.forEach((line, at) => {
        if (marks.test(line)) problems.push(`${file}:${at + 1}: a leftover mark`);
      });
    }
  }
}

/**
 * A URL's pathname has `%20` for a space, so it isn't a valid path if a folder has a space or an umlaut in
 * its name.
 */
function noUrlForAPath(): void {
  for (const folder of ['src', 'console', 'test', 'chaos', 'bench', 'scripts']) {
    for (const file of [...files(folder, '.ts'), ...files(folder, '.mjs')]) {
      const text = readFileSync(file, 'utf8');
      if (/new URL\([^;]*?\)\s*\.pathname/.test(text))
        problems.push(`${file}: a URL's pathname taken for a path, use fileURLToPath`);
    }
  }
}

const SECRET = String.raw`[\w.#?]*(?:[tT]oken|[sS]ecret|[pP]assword|[pP]assphrase|[nN]once|[oO]tp|\bpin|Pin|[sS]hare)`;
const OTHER = String.raw`(?!undefined\b|null\b|true\b|false\b|typeof\b)[a-z#][\w.#?]*`;
const COMPARED = new RegExp(
  String.raw`(?<![\w.#?])(?:${SECRET}\s*[!=]==\s*${OTHER}|${OTHER}\s*[!=]==\s*${SECRET}(?![\w(.?]))`,
);
/** Both sides have the same origin, or aren't secret. */
const HARMLESS: ReadonlySet<string> = new Set([
  'a.token === b.token',
  'again !== passphrase',
  'found.secret !== found.groups',
  'kind === systemKind.ofToken',
  'location.kind === systemKind.token',
  'other.secret === secret',
  'password === PLACEHOLDERS.password',
  'reviewer === token',
  'token !== bearer',
  'token === next',
  'value === PLACEHOLDERS.password',
]);

/**
 * The duration of "===" reveals how much of a secret was guessed. `isSameSecret` and `timingSafeEqual` take
 * constant time.
 */
function secretsComparedInConstantTime(): void {
  for (const file of sources) {
    readFileSync(file, 'utf8')
      .split('\n')
      .forEach((line, at) => {
        const [found] = COMPARED.exec(line) ?? [];
        if (found !== undefined && !HARMLESS.has(found))
          problems.push(
            `${file}:${at + 1}: a secret compared in a time that tells of it: ${found}`,
          );
      });
  }
}

/**
 * V8 allocates a function in the old generation if it is written directly after `object.property =`. There it keeps its
 * whole request alive until a full collection, which costs a write a tenth of its time.
 */
function noFunctionAssignedInRequests(): void {
  const assigned = /\.#?\w+ (?:\?\?)?= (?:async )?(?:\([^()]*\)|\w+) =>/;
  const ofRequests = /^src\/(?:api\/(?:calls|grpc|http)|vault\/(?:request|storage|tenants))\//;
  for (const file of sources.filter((path) => ofRequests.test(path)))
    for (const [at, line] of readFileSync(file, 'utf8').split('\n').entries())
      if (assigned.test(line))
        problems.push(`${file}:${at + 1}: assign this function to a constant first`);
}

/** Checks that the protocol files match the declared operations. */
function protocolInStep(): void {
  for (const file of staleFiles().keys())
    problems.push(`${file}: not what the operations declare, run "npm run generate"`);
  if (!compileDescriptors().equals(readFileSync(DESCRIPTORS)))
    problems.push(`${DESCRIPTORS}: not what proto/ compiles to, run "npm run generate"`);
}

errorDocsInStep();
protocolInStep();
problems.push(...unmarkedWrites(allPlugins()));
oneTitleAPage();
problems.push(...deadLinks(pages));
problems.push(...unlistedPages(pages));
problems.push(
  ...wrongFigures(
    readFileSync('README.md', 'utf8'),
    readFileSync('docs/guides/operations/performance.md', 'utf8'),
  ),
);
problems.push(...deadReferences([...sources, ...files('deploy', '.yaml')]));
foldersHaveOverviews();
mapsInStep();
noLeftovers();
problems.push(...unclearFolders(sources));
noUrlForAPath();
secretsComparedInConstantTime();
noFunctionAssignedInRequests();
for (const file of sources)
  for (const line of catchAlls(readFileSync(file, 'utf8')))
    problems.push(`${file}:${line}: every failure is discarded, name the codes with rethrowUnless`);
for (const problem of problems) console.log(problem);
process.exitCode = problems.length > 0 ? 1 : 0;
