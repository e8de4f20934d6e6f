import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { caText, shellWord, splitAddress } from '../../lib/index.ts';
import type { NodeConfigInput } from '../../server/config/index.ts';
import type { Options } from '../input/options.ts';
import { readTextFile } from '../input/secret-text.ts';
import type { CliIo, Target } from '../io.ts';
import { deviceFolders, isForTestSuites, isOwnMachine } from '../requests/own-machine.ts';
import { forgetToken, storedToken, storeToken } from '../vault-compat/token-file.ts';

export type DevFlags = Partial<ReturnType<typeof devFlagsOf>> & {
  readonly logLevel?: 'debug' | 'info' | 'warn' | 'error' | undefined;
};

export function devFlagsOf(
  options: Options<`dev-${'root-token-id' | 'listen-address' | 'kv-v1' | 'tls' | 'tls-cert-dir' | 'no-store-token' | 'plugin-dir'}`>,
) {
  return {
    devRootTokenId: options.text('dev-root-token-id'),
    devListenAddress: options.text('dev-listen-address'),
    devKvV1: options.flag('dev-kv-v1'),
    devTls: options.flag('dev-tls'),
    devTlsCertDir: options.text('dev-tls-cert-dir'),
    devPluginDir: options.text('dev-plugin-dir'),
    devNoStoreToken: options.flag('dev-no-store-token'),
  };
}

/** A node for development. It starts empty, serves plain HTTP, and deletes everything when it ends. */
export interface DevNode extends Disposable {
  readonly foldersBegin: string;
  readonly config: NodeConfigInput;
  /** The root token that the user chose, if any. It is valid as soon as the node is healthy. */
  readonly firstRootToken: string | undefined;
  /** Initialises the vault, before clients can connect. */
  readonly setUp: (address: string) => Promise<void>;
  /** Prints how to use the vault. */
  greet(): Promise<void>;
}

/** Prefix of the temporary folders of development servers. */
const FOLDER_PREFIX = 'strongroom-dev-';
const LISTEN = '127.0.0.1:8200';
/** The Raft tick of a development server. It is short, because a single node waits for no votes. */
const TICK_MS = 5;

/**
 * Configures a development server like `vault server -dev`, with the flags, variables and output that scripts expect.
 */
export function devNode(io: CliIo, flags: DevFlags): DevNode {
  const setting = (flag: string | undefined, name: string) => {
    const value = flag ?? io.env[`STRONGROOM_DEV_${name}`] ?? io.env[`VAULT_DEV_${name}`];
    return value === '' ? undefined : value;
  };
  const listen = setting(flags.devListenAddress, 'LISTEN_ADDRESS') ?? LISTEN;
  const rootToken = setting(flags.devRootTokenId, 'ROOT_TOKEN_ID');
  const { host, port } = splitAddress(listen);
  const isCompat = isOwnMachine(host) || isForTestSuites(io.env);
  const isSecure = flags.devTls === true;
  const folder = mkdtempSync(join(tmpdir(), FOLDER_PREFIX));
  let restoreToken = () => {};
  let greetingText = '';
  return {
    firstRootToken: rootToken,
    foldersBegin: FOLDER_PREFIX,
    config: {
      name: 'dev',
      dataDir: join(folder, 'data'),
      // A development server accepts TLS 1.2, because clients that are tested with it may not support 1.3.
      api: { listen, insecurePlaintext: !isSecure, tlsMin: '1.2' },
      peer: { listen: `${host.includes(':') ? `[${host}]` : host}:${port + 1}` },
      bootstrap: true,
      standalone: true,
      ...(isCompat
        ? {
            profile: {
              name: 'vault-compat',
              auditFolders: deviceFolders(),
              reachableByOthers: !isOwnMachine(host),
            },
          }
        : {}),
      ...(flags.logLevel === undefined ? {} : { log: { level: flags.logLevel } }),
      ...(flags.devPluginDir === undefined
        ? {}
        : { plugins: { folder: resolve(flags.devPluginDir), sandbox: 'auto' } }),
      raft: { tickMs: TICK_MS },
      seal: { slots: [{ name: 'main', kind: 'shamir' }] },
      audit: {
        // The audit file has another name than "file", because clients may enable a device of that name.
        files: [
          {
            name: isCompat ? 'own' : 'file',
            path: join(folder, 'audit.log'),
          },
        ],
      },
    },
    async setUp(setUpAddress) {
      const address = listen.replace(/^0\.0\.0\.0:/, '127.0.0.1:').replace(/^\[::\]:/, '[::1]:');
      const target = {
        addresses: [setUpAddress],
        ca: isSecure ? readTextFile(join(folder, 'data', 'tls', 'ca.pem')) : undefined,
        insecurePlaintext: !isSecure,
        token: undefined,
        namespace: '',
        region: undefined,
        deadlineMs: 30_000,
      };
      const client = await io.connect(target);
      try {
        const initialized = await client.call('seal.init', { shares: 1, threshold: 1 });
        const [share = ''] = initialized.shares;
        const token = initialized.rootToken;
        if (flags.devKvV1 === true) await dropVersions(io, { ...target, token });
        if (flags.devNoStoreToken !== true) restoreToken = lendToken(io, token);
        const caFile =
          target.ca === undefined
            ? undefined
            : writeCa(caText(target.ca), flags.devTlsCertDir ?? folder);
        greetingText = greeting({ address, caFile, share, token });
      } finally {
        await client[Symbol.asyncDispose]();
      }
    },
    greet: async () => io.out(greetingText),
    [Symbol.dispose]() {
      restoreToken();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

/**
 * Stores the root token where `vault` expects it, because scripts for development call `vault` without a token.
 * @returns a function that restores the previous token.
 */
function lendToken(io: CliIo, token: string): () => void {
  const before = storedToken(io);
  try {
    storeToken(io, token);
  } catch (error) {
    io.err(`Warning: the root token was not stored for "vault": ${(error as Error).message}\n`);
    return () => {};
  }
  return () => {
    // The previous token is not restored if somebody has logged in since.
    if (storedToken(io) !== token) return;
    if (before === undefined) forgetToken(io);
    else storeToken(io, before);
  };
}

/** Writes the CA under the file name that scripts expect. @returns its path. */
function writeCa(pem: string, folder: string): string {
  const file = resolve(folder, 'vault-ca.pem');
  mkdirSync(folder, { recursive: true });
  writeFileSync(file, pem);
  return file;
}

/** Makes `secret/` an engine without versions, as older programs expect. */
async function dropVersions(io: CliIo, target: Target): Promise<void> {
  const client = await io.connect(target);
  try {
    await client.call('namespace.unmount', { path: 'secret' });
    await client.call('deleted.purge', { items: ['secret'] });
    await client.call('namespace.mount', { path: 'secret', type: 'kv1' });
  } finally {
    await client[Symbol.asyncDispose]();
  }
}

interface Greeting {
  readonly address: string;
  /** The file with the server's CA. Undefined without TLS. */
  readonly caFile: string | undefined;
  readonly share: string;
  readonly token: string;
}

function greeting({ address, caFile, share, token }: Greeting): string {
  const variables =
    caFile === undefined
      ? [
          `STRONGROOM_ADDR='http://${address}' STRONGROOM_INSECURE_PLAINTEXT=1`,
          `VAULT_ADDR='http://${address}'`,
        ]
      : [
          `STRONGROOM_ADDR='https://${address}' STRONGROOM_CACERT=${shellWord(caFile)}`,
          `VAULT_ADDR='https://${address}' VAULT_CACERT=${shellWord(caFile)}`,
        ];
  return `==> Strongroom server started! Log data will stream in below:

WARNING! dev mode is enabled! In this mode, Strongroom keeps nothing: all
secrets are gone when it ends. It starts unsealed with a single unseal key.

You may need to set the following environment variables:

${variables.map((variable) => `    $ export ${variable}\n`).join('')}
The unseal key and root token are displayed below in case you want to
seal/unseal the Vault or re-authenticate.

Unseal Key: ${Buffer.from(share).toString('base64')}
Root Token: ${token}

Development mode should NOT be used in production installations!

`;
}
