import { readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import type { FileView } from './file-view.ts';
import { type GitConfigEntry, namedPath, settingsAt, userGitFolder } from './git-command.ts';
import { isAddressKey, isPreference, withoutCredentials } from './harmless-settings.ts';
import { HIDDEN_TEXT } from './hidden-in-git.ts';
import { entryAt, isInside, realPath, stepsTo } from './reach.ts';
import { workTreeOf } from './repositories.ts';

const FILTER = 'strongroom-hidden';
/** Keeps `git add --force` and `git stash --all` from storing a stand-in. Other files at the same path pass. */
const CLEAN = `if grep -qsxF '${HIDDEN_TEXT.trim()}' -- %f; then git cat-file blob :%f 2>/dev/null || { echo %f is hidden in this sandbox, and cannot be added >&2; exit 1; }; else cat; fi`;
const sshAddress =
  /^(?:ssh:\/\/(?:[\w.-]+@)?([\w.-]+)(?::\d+)?\/|(?:[\w.-]+@)?([\w.-]+):(?!\/\/|:))/;

/**
 * Returns the files that stand for the user's own settings of Git in the sandbox, by name. `gitconfig` names the others.
 * @param hosts hosts that the program reaches over HTTPS.
 * @param folder where the program finds the files.
 */
export function innerGitFiles(
  view: Pick<FileView, 'reach' | 'top' | 'hidden' | 'emptied'>,
  hosts: readonly string[],
  folder: string,
): Readonly<Record<string, string>> {
  const settings = settingsAt(view.reach, view.top);
  const folders = view.emptied.map((path) => ({
    path,
    top: workTreeOf(path, view.reach.writable) ?? view.top,
  }));
  const patterns = [...view.hidden.filter(({ hash }) => hash === undefined), ...folders].map(
    ({ top, path }) => `/${relative(top, path).replace(/[\\*?["\t\n\r ]/g, '?')}`,
  );
  const own: readonly GitConfigEntry[] = [
    ...settings.filter(([key, value]) => isPreference(key) || isLargeFileFilter(key, value)),
    ['core.excludesFile', join(folder, 'gitignore')],
    ['core.attributesFile', join(folder, 'gitattributes')],
    [`filter.${FILTER}.clean`, CLEAN],
    [`filter.${FILTER}.smudge`, 'cat'],
    [`filter.${FILTER}.required`, 'true'],
    ...overHttps(settings, hosts),
  ];
  const attributes = patterns.map((pattern) => `${pattern} filter=${FILTER}`);
  return {
    gitconfig: own.map(settingText).join(''),
    gitignore: [userFile(view, settings, 'core.excludesfile', 'ignore'), ...patterns, ''].join(
      '\n',
    ),
    gitattributes: [
      userFile(view, settings, 'core.attributesfile', 'attributes'),
      ...attributes,
      '',
    ].join('\n'),
  };
}

/** Without Git LFS's filter, large files would be committed whole. */
function isLargeFileFilter(key: string, value: string): boolean {
  return key.startsWith('filter.lfs.') && /^(?:true|git-lfs [\w %-]+)$/.test(value);
}

/** The sandbox has no SSH keys, so such addresses go to the broker, which adds a token. */
function overHttps(
  settings: readonly GitConfigEntry[],
  hosts: readonly string[],
): readonly GitConfigEntry[] {
  const usual = hosts.flatMap((host) => [`git@${host}:`, `ssh://git@${host}/`]);
  const remotes = settings.filter(([key]) => isAddressKey(key)).map(([, address]) => address);
  return [...usual, ...remotes].flatMap((address) => {
    const [start, ofUrl, host = ofUrl] = sshAddress.exec(address) ?? [];
    if (start === undefined) return [];
    // The program sees other users than "git" only in addresses without a scheme.
    return [[`url.https://${host}/.insteadOf`, withoutCredentials(start)] as const];
  });
}

/** The text of the user's list of ignored files, or of attributes. */
function userFile(
  { reach, top }: Pick<FileView, 'reach' | 'top'>,
  settings: readonly GitConfigEntry[],
  key: string,
  name: string,
): string {
  const value = settings.findLast(([other]) => other === key)?.[1];
  const path =
    value === undefined ? join(userGitFolder(reach), name) : namedPath(reach, top, value);
  // An earlier program may have put a link to a secret there.
  const isTrusted = !stepsTo(path)
    .slice(0, -1)
    .some((link) => isInside(link, reach.writable));
  return isTrusted && entryAt(realPath(path))?.isFile() ? readFileSync(path, 'utf8') : '';
}

function settingText([key, value]: GitConfigEntry): string {
  const quoted = (text: string) => `"${text.replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n')}"`;
  const [section, ...rest] = key.split('.');
  const name = rest.pop();
  return `[${section}${rest.length > 0 ? ` ${quoted(rest.join('.'))}` : ''}]\n\t${name} = ${quoted(value)}\n`;
}
