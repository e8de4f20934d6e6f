import {
  levelDbPatch,
  listProgramFolder,
  nativeFault,
  packageFolder,
  programVersion,
  readProgramFile,
  sourceCommit,
  VAULT_SPOKEN,
} from '../../lib/index.ts';
import type { http } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { CommandFailure } from '../vault-compat/failures.ts';
import { printed } from '../vault-compat/flags.ts';
import { vaultForm, vaultOnly } from '../vault-compat/form.ts';

export const versionCommand: CommandTable = {
  version: {
    about: 'print the version and build of this program',
    flags: { '--licenses': 'print the licences of everything that it contains' },
    run: async (cli) => (cli.options.flag('licenses') ? printLicences(cli) : printVersion(cli)),
    isLocal: true,
    vault: vaultForm({
      about: 'print the version of this program',
      run: async (c) => c.out.line(`Vault v${VAULT_SPOKEN} (Strongroom ${programVersion()})`),
    }),
  },
  'version-history': vaultOnly({
    about: 'list the versions that this vault has run',
    flags: { format: printed.format },
    request: () => ['GET', 'sys/version-history?list=true'],
    async print(
      c,
      body: http.Envelope<
        http.List<{ readonly timestamp_installed: string; readonly build_date?: string }>
      >,
    ) {
      const { keys, key_info: info } = body.data ?? {};
      if (keys === undefined) throw new CommandFailure('No version has been recorded yet');
      const rows = keys.map((version) => [
        version,
        String(info?.[version]?.timestamp_installed),
        info?.[version]?.build_date || 'n/a',
      ]);
      await c.out.rows(body, ['Version', 'Installation Time', 'Build Date'], rows);
    },
  }),
};

/** Native code is loaded, so that it is only listed if it works on this machine. */
function printVersion(cli: Cli): void {
  const [version, commit, node] = [programVersion(), sourceCommit(), process.versions.node];
  const hasConsole = listProgramFolder(new URL('dist/console/', packageFolder)).length > 0;
  const levelDb = levelDbPatch();
  const faults = Object.entries({
    console: hasConsole ? undefined : 'it was not built',
    'patched LevelDB': levelDb.fault,
    'PKCS#11': nativeFault('pkcs11'),
  });
  const builtIn = faults.filter(([, fault]) => fault === undefined).map(([part]) => part);
  const missing = faults.flatMap(([part, fault]) => (fault ? [`${part}, because ${fault}`] : []));
  const lines = [
    `Strongroom ${version} (Node ${node})`,
    `Commit: ${commit ?? 'unknown'}`,
    `Built in: ${builtIn.join(', ')}`,
    ...missing.map((part) => `Missing: ${part}`),
  ];
  cli.print({
    document: {
      version,
      node,
      commit: commit ?? '',
      builtIn,
      missing,
      levelDbPatchLevel: levelDb.level,
    },
    table: () => `${lines.join('\n')}\n`,
  });
}

function printLicences(cli: Cli): void {
  const licenses = readProgramFile(new URL('dist/LICENSES.txt', packageFolder)).toString();
  cli.print({ document: { licenses }, table: () => licenses });
}
