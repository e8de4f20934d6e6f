/** Keeps the security model's list of the files that use cryptography in step with the sources. */

export const SECURITY_MODEL = 'docs/concepts/security-model.md';
const HEADING = '## Where cryptography is used';

/** What any file may import by name: plain hashes, randomness, constants, and the readers of keys and certificates. */
const UNRESTRICTED =
  /^(?:createHash|hash|random\w+|timingSafeEqual|constants|[A-Z_]+|createP\w+Key|KeyObject|X509Certificate|loadSodium)$/;
/** The libraries, and the barrier's files that pass on libsodium's functions. */
const LIBRARY =
  /^(?:(?:node:)?crypto$|jose|libsodium|@noble\/|age-encryption|openpgp|shamir-|bcrypt)|\/(?:sodium|message-buffer|committing-aead)\.ts$/;
const IMPORT = /^(?:import|export) (?!type )([^;']*?) from '([^']+)'/gm;
const DYNAMIC_IMPORT = /(?<!typeof )\b(?:import|require|getBuiltinModule)\(\s*'([^']+)'/g;
const CALL = /\.(deriveSecret(?=\()|subtle\b)/g;

/** @param sources the text of each file of the product, by its path. */
export function cryptographyProblems(
  sources: ReadonlyMap<string, string>,
  model: string,
): readonly string[] {
  const stale = listedIn(model);
  const where = `"${HEADING.slice(3)}" in ${SECURITY_MODEL}`;
  const problems: string[] = [];
  for (const [path, source] of sources) {
    const [use] = usesIn(source);
    if (use !== undefined && !stale.delete(path))
      problems.push(
        `${path} uses ${use}. Call a file that is listed under ${where}, or add it there`,
      );
  }
  for (const path of stale)
    problems.push(`${path} is gone or uses no cryptography. Remove it from ${where}`);
  return problems;
}

/** Each line of the list has a folder, its files in braces, and then their purpose. */
function listedIn(model: string): Set<string> {
  const section = model.split(HEADING)[1]?.split('\n## ')[0] ?? '';
  return new Set(
    [...section.matchAll(/^(\S+\/)\{(.+?)\}/gm)].flatMap(([, folder, names = '']) =>
      names.split(',').map((name) => `${folder}${name.trim()}.ts`),
    ),
  );
}

function usesIn(source: string): readonly string[] {
  const imported = [...source.matchAll(IMPORT)].flatMap(([, clause = '', from = '']) => {
    if (!LIBRARY.test(from)) return [];
    const isOfNames = clause.startsWith('{') && /^\.|crypto$/.test(from);
    return clause
      .split(/[{},]/)
      .map((name) => name.trim().replace(/ as .*/, ''))
      .filter((name) => name !== '' && !name.startsWith('type '))
      .filter((name) => !(isOfNames && UNRESTRICTED.test(name)))
      .map((name) => `${name} of ${from}`);
  });
  const loaded = [...source.matchAll(DYNAMIC_IMPORT)].map(([, from = '']) => from);
  const called = [...source.matchAll(CALL)].map(([, name = '']) => name);
  return [...imported, ...loaded.filter((from) => LIBRARY.test(from)), ...called];
}
