import { readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { isBelow } from './credential-paths.ts';
import { type GitConfigEntry, namedPath, settingsIn, userGitFolder } from './git-command.ts';
import { entryAt, isInside, type Reach, realPath, stepsTo } from './reach.ts';
import type { Repository } from './repositories.ts';
import { filesBelow } from './saved-files.ts';

/** A file or folder that decides what the user's Git runs. It may be missing. */
export interface GitProgram {
  readonly path: string;
  /** Hooks run at a commit or a checkout. Settings and the commands in them apply even to `git status`. */
  readonly kind: 'hooks' | 'settings' | 'command';
  readonly repository: Repository;
}

/** Git stops at the same depth. */
const INCLUDE_DEPTH_MAX = 10;
const HOOK_BYTES_MAX = 1024 * 1024;
const words = (text: string) => text.trim().split(/\s+/);
const withEndings = (names: string, endings: string) =>
  words(names).flatMap((name) => words(endings).map((ending) => `${name}.${ending}`));

/** The settings of git-config(1) whose value is a command. */
const commandKeys = new RegExp(
  `^(?:${words(String.raw`
    core\.(?:fsmonitor|sshcommand|editor|pager|askpass|gitproxy|alternaterefscommand) sequence\.editor alias\..+ pager\..+
    diff\.external interactive\.difffilter uploadpack\.packobjectshook gpg\.ssh\.defaultkeycommand submodule\..+\.update
    .+\.(?:clean|smudge|process|command|textconv|driver|cmd|helper|program|uploadpack|receivepack) (?:diff|merge)tool\..+\.path`).join(
    '|',
  )})$`,
);
const interpreters = /(?:^|\/)(?:sh|bash|node|python3?|ruby|perl|php)$/;
const scriptNames = /\.(?:sh|bash|py|[cm]?[jt]s|rb|pl|php)$/;

/** The names of githooks(5). They only matter if the folder of hooks is a whole project. */
const hookNames = words(`
  applypatch-msg pre-applypatch post-applypatch pre-commit pre-merge-commit prepare-commit-msg commit-msg post-commit
  pre-rebase post-checkout post-merge pre-push pre-receive update proc-receive post-receive post-update pre-auto-gc
  reference-transaction push-to-checkout post-rewrite sendemail-validate fsmonitor-watchman post-index-change`);

/** Programs that hooks start, with the files from which they take their commands. */
const hookManagers: readonly (readonly [RegExp, readonly string[]])[] = [
  [
    /husky/,
    words('.husky .huskyrc').concat(withEndings('.huskyrc husky.config', 'js cjs json yaml yml')),
  ],
  [
    /lefthook/,
    withEndings(
      'lefthook .lefthook .config/lefthook lefthook-local .lefthook-local .config/lefthook-local',
      'yml yaml toml json jsonc',
    ).concat(words('.lefthook .lefthook-local .git/info/lefthook-remotes')),
  ],
  [
    /pre_commit|pre-commit run|prek/,
    words('.pre-commit-config.yaml .pre-commit-config.yml prek.toml'),
  ],
  [
    /lint-staged/,
    [
      '.lintstagedrc',
      ...withEndings('.lintstagedrc lint-staged.config', 'js cjs mjs ts json yaml yml'),
    ],
  ],
  [/overcommit/, words('.overcommit.yml .local-overcommit.yml .git-hooks')],
];

/** Returns the paths within the program's reach whose content the user's Git would run or obey. */
export function gitPrograms(
  reach: Reach,
  repositories: readonly Repository[],
): readonly GitProgram[] {
  const read = new Map<string, readonly GitConfigEntry[]>();
  const settingsOf = (file: string) => {
    if (!read.has(file)) read.set(file, settingsIn(reach, file) ?? []);
    return read.get(file) ?? [];
  };
  // Conditions are ignored, because the program can make them true, for example by changing the branch.
  const includedBy = (files: readonly string[], depth: number): readonly string[] => {
    const included = files.flatMap((file) =>
      valuesOf(settingsOf(file), /^include(?:if\..+)?\.path$/s).map((value) =>
        namedPath(reach, dirname(file), value),
      ),
    );
    if (included.length === 0 || depth === 0) return [];
    return [...included, ...includedBy([...new Set(included)], depth - 1)];
  };
  return repositories.flatMap((repository) => {
    const { top, own, common } = repository;
    const local = [join(common, 'config'), join(own, 'config.worktree')];
    const global = userFiles(reach);
    const others = [...global, ...includedBy([...global, ...local], INCLUDE_DEPTH_MAX)];
    const settings = [...others, ...local].flatMap(settingsOf);
    const commands = valuesOf(settings, commandKeys).flatMap((line) => scriptsIn(reach, top, line));
    const ofKind = (kind: GitProgram['kind'], paths: readonly string[]) =>
      paths
        .flatMap(stepsTo)
        .filter((path) => isInside(path, reach.writable))
        .map((path) => ({ path, kind, repository }));
    return [
      ...ofKind('settings', others),
      ...ofKind('command', commands),
      ...ofKind('hooks', hooksOf(reach, repository, settings)),
    ];
  });
}

function userFiles(reach: Reach): readonly string[] {
  const named = ['GIT_CONFIG_SYSTEM', 'GIT_CONFIG_GLOBAL'].flatMap(
    (name) => process.env[name] || [],
  );
  return [
    '/etc/gitconfig',
    join(userGitFolder(reach), 'config'),
    join(reach.home, '.gitconfig'),
    ...named,
  ];
}

function valuesOf(settings: readonly GitConfigEntry[], keys: RegExp): readonly string[] {
  return settings.filter(([key]) => keys.test(key)).map(([, value]) => value);
}

/** The words of a command that name a program. Other files, as in "!git add package.json", are the program's to change. */
function scriptsIn(reach: Reach, top: string, line: string): readonly string[] {
  const plain = line.replace(/^!/, '').replace(/\$\(git rev-parse --show-toplevel\)|\$PWD/g, '.');
  const parts = plain.match(/(?:"[^"]*"|'[^']*'|[^\s;&|()<>"'])+/g) ?? [];
  // Some settings name one file, even if it has spaces.
  const whole = entryAt(namedPath(reach, top, plain)) === undefined ? [] : [plain];
  return [...parts, ...whole].flatMap((part, at) => {
    const word = part.replace(/["']/g, '');
    const path = namedPath(reach, top, word);
    const entry = entryAt(realPath(path));
    if (entry?.isDirectory()) return [];
    const isStarted = word.includes('/') && (at === 0 || ((entry?.mode ?? 0) & 0o111) !== 0);
    const isInterpreted = scriptNames.test(word) || interpreters.test(parts[at - 1] ?? '');
    return isStarted || isInterpreted ? [path] : [];
  });
}

function hooksOf(
  reach: Reach,
  { top, own, common }: Repository,
  settings: readonly GitConfigEntry[],
): readonly string[] {
  const named = valuesOf(settings, /^core\.hookspath$|^init\.templatedir$/)
    .map((value) => namedPath(reach, top, value))
    // Husky's hooks are in "_", and start the scripts beside it.
    .flatMap((folder) => (basename(folder) === '_' ? [folder, dirname(folder)] : [folder]));
  const folders = [join(common, 'hooks'), ...named];
  const isProject = (folder: string) =>
    [top, own, ...reach.writable].some((one) => isBelow(one, realPath(folder)));
  // The files are listed, too, because they can be links to scripts elsewhere.
  const hooks = folders.flatMap((folder) =>
    isProject(folder)
      ? hookNames.map((name) => join(folder, name))
      : [folder, ...filesBelow(folder).filter((file) => !file.endsWith('.sample'))],
  );
  const text = hooks.map(textOf).join('\n');
  const managed = hookManagers.flatMap(([name, files]) => (name.test(text) ? files : []));
  const chosen = [...text.matchAll(/--config=([\w./-]+)/g)].map(([, file = '']) => file);
  return [...hooks, ...[...managed, ...chosen].map((file) => join(top, file))];
}

function textOf(file: string): string {
  const entry = entryAt(realPath(file));
  try {
    return entry?.isFile() && entry.size < HOOK_BYTES_MAX ? readFileSync(file, 'utf8') : '';
  } catch {
    return '';
  }
}
