import { packageFolder, programFile, readProgramFile } from './program-files.ts';

/** The version of Vault whose command line and plug-in protocol this program supports. */
export const VAULT_SPOKEN = '1.17.0';
/** The version that clusters report. Terraform's provider silently omits fields for an earlier one. */
export const VAULT_CURRENT = '2.0.3';

/**
 * The version of Vault that this program is compatible with, and its own version as build metadata. Some clients split
 * the text at its dots and expect three parts, so there are only hyphens after the `+`.
 *
 * Terraform's provider sends the fields of Vault Enterprise if the metadata contains "ent". It comes last, because
 * programs recognise us by "+strongroom", and others ask for a licence if they find "+ent".
 */
export function vaultVersion(version = ''): string {
  return `${VAULT_CURRENT}+strongroom-${version.replace(/[.+]/g, '-')}-ent`;
}

/** The release of Strongroom that a text of `vaultVersion` names. Undefined for the version of another product. */
export function versionInVaultVersion(text: string): string | undefined {
  return /\+strongroom[-.](\d+)[-.](\d+)[-.](\d+)/.exec(text)?.slice(1).join('.');
}

/**
 * The version of this program and the identity of its build, as in `0.1.0+5d41402abc4b`: two nodes with the same text
 * run the same modules. Without a build identity, the program runs from its sources.
 *
 * @throws Error if the package is incomplete.
 */
export function programVersion(): string {
  const text = readProgramFile(new URL('package.json', packageFolder)).toString();
  const { version } = JSON.parse(text) as { readonly version: string };
  const build = textOfBuild('build-id');
  return build === undefined ? version : `${version}+${build}`;
}

/** When the sources of this build were last changed. Undefined if the program runs from its sources. */
export function sourceDateMs(): number | undefined {
  const ms = Date.parse(textOfBuild('source-date') ?? '');
  return Number.isNaN(ms) ? undefined : ms;
}

/** The commit that this build was made from, with `-dirty` if files were changed. Undefined if it is not known. */
export function sourceCommit(): string | undefined {
  return textOfBuild('commit') || undefined;
}

/** Reads a file that `scripts/build.mjs` writes. */
function textOfBuild(name: 'build-id' | 'commit' | 'source-date'): string | undefined {
  try {
    return readProgramFile(programFile(name)).toString().trim();
  } catch {
    return undefined;
  }
}
